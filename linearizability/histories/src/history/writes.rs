//! Interprets the response of a write: an acknowledgement, the value that was written, or the value that was
//! there before.
//!
//! One write alone does not tell these apart, so the responses of all writes are looked at together.
use std::sync::Arc;

use super::{Answer, HistoryBuilder, Packed};
use crate::{
    HistoryError, Output, Value,
    format::{
        answers::{is_nothing, other_spellings},
        fields::{is_acknowledgement, is_zero},
        truncate::brief,
    },
    function::Function,
    hash::FastSet,
    symbol::Symbol,
};

impl HistoryBuilder {
    /// Names the field with the responses, which need not be null for a write.
    pub(crate) fn answers_in(&mut self, field: &str) {
        if self.answer_field.as_deref() != Some(field) {
            self.answer_field = Some(field.to_owned());
        }
    }

    /// Sets `output` to null if the operation may return null but not this output. Returns the original
    /// response of a write, which [`Self::interpret_writes`] looks at later.
    pub(super) fn take_write_response(
        &self,
        line: usize,
        function: Function,
        output: &mut Output,
    ) -> Result<Option<Output>, HistoryError> {
        if self.legend.ignore_write_results && function.is_silent() {
            *output = Output::Null;
        }
        let is_surplus = function.admits(output).is_err() && function.admits(&Output::Null).is_ok();
        if !is_surplus {
            return Ok(None);
        }
        let Some(field) = &self.answer_field else { return Ok(None) };

        let reported = match std::mem::replace(output, Output::Null) {
            Output::Value(value) => value,
            other => other.to_string().into(),
        };
        // A write's response may be an acknowledgement or a value, which is decided later. Other updates may
        // only acknowledge.
        if matches!(function, Function::Write | Function::Put) {
            Ok(Some(Output::Value(reported)))
        } else if !function.is_read() && is_acknowledgement(&reported.characters()) {
            Ok(None)
        } else {
            Err(HistoryError::unclear_response(line, function, field, &reported.characters()))
        }
    }

    /// Makes each write a `get-and-set` if writes answer with the old value, and forgets their responses if
    /// these say nothing.
    pub(super) fn interpret_writes(&mut self) -> Result<(), HistoryError> {
        let Some(field) = self.answer_field.as_deref().map(brief) else { return Ok(()) };
        let Some((first, first_response, first_text)) = self.reported_responses().next() else {
            return Ok(());
        };
        let operations = self.history.operations.iter();
        let written: FastSet<_> =
            operations.filter_map(|operation| Some((operation.key, operation.class.put()?))).collect();

        // Return codes, and counts of rows.
        let is_code = is_zero(&first_text) || ["1", "200", "201", "204"].contains(&&*first_text);
        let is_constant = self.write_responses().all(|(_, response, _)| response == first_response);
        // A word such as `done` that an operation wrote may be an old value.
        let may_be_old = |write: &Packed, response| !is_constant && written.contains(&(write.key, response));
        let are_acknowledgements = self
            .reported_responses()
            .all(|(write, response, text)| is_acknowledgement(&text) && !may_be_old(write, response));
        let is_uninformative = are_acknowledgements
            || self.write_responses().all(|(write, response, _)| is_echo(write, response))
            || is_code && is_constant;

        if is_uninformative {
            let is_initial =
                self.initial_or_absent().is_some_and(|initial| initial.characters() == first_text);
            if is_code && is_initial && !first_text.is_empty() {
                // The code could also be the old value, and then it would have to be checked.
                let line = first.line as usize;
                return Err(HistoryError::unclear_response(line, first.class.function, &field, &first_text));
            }
            self.forget_write_responses();
            return Ok(());
        }

        let refuse = |write: &Packed, text: &str| {
            Err(HistoryError::unclear_response(write.line as usize, write.class.function, &field, text))
        };
        if let Some((write, text)) = self.unexplained_response(&written) {
            return refuse(write, &text);
        }
        // If the responses are old values, some write must have found the initial value, and some response
        // must differ from the value that its write wrote.
        let is_plausible =
            self.write_responses().any(|(.., text)| text.is_none_or(|text| self.is_start(&text)))
                && self.reported_responses().any(|(write, response, _)| !is_echo(write, response));
        if !is_plausible {
            return refuse(first, &first_text);
        }

        self.remark(format!("`{field}` of a write counts as the value that was there before"));
        self.convert_writes_to_get_and_set();
        Ok(())
    }

    /// Yields each answered write with its response, and with the text of that unless it is null.
    fn write_responses(&self) -> impl Iterator<Item = (&Packed, Symbol, Option<String>)> {
        self.history.operations.iter().filter(|operation| is_answered_write(operation)).map(|write| {
            let Answer::Value(response) = write.class.answer else {
                unreachable!("a write is answered with a value, or with null")
            };
            (write, response, self.history.interner.value(response).map(|value| value.characters()))
        })
    }

    /// Like `write_responses`, without those that are null.
    fn reported_responses(&self) -> impl Iterator<Item = (&Packed, Symbol, String)> {
        self.write_responses().filter_map(|(write, response, text)| Some((write, response, text?)))
    }

    /// Returns a response that cannot be an old value, because it is not the initial value and was not
    /// written to its key. `written` has each key with each value that was written to it.
    fn unexplained_response(&self, written: &FastSet<(Symbol, Symbol)>) -> Option<(&Packed, String)> {
        let interner = &self.history.interner;
        let is_written = |key: Symbol, response: Symbol| {
            let is_put =
                |value: &Value| interner.known(value).is_some_and(|symbol| written.contains(&(key, symbol)));
            interner
                .value(response)
                .is_some_and(|value| is_put(&value) || other_spellings(&value).iter().any(is_put))
        };

        let unexplained = self
            .reported_responses()
            .filter(|(write, response, text)| !is_written(write.key, *response) && !self.is_start(text));
        // For the error message, prefer a response that is not an acknowledgement.
        let (write, _, text) = unexplained.min_by_key(|(.., text)| is_acknowledgement(text))?;
        Some((write, text))
    }

    /// Returns whether a response may stand for what a key holds before its first write.
    fn is_start(&self, text: &str) -> bool {
        is_nothing(text)
            || self.legend.is_absent(text) == Some(true)
            || self.initial_or_absent().is_some_and(|initial| initial.characters() == text)
    }

    fn initial_or_absent(&self) -> Option<&Value> {
        self.history.initial.as_ref().or(self.absent.as_ref())
    }

    fn forget_write_responses(&mut self) {
        for operation in &mut self.history.operations {
            if is_answered_write(operation) {
                operation.class.answer = Answer::Value(Symbol::NONE);
            }
        }
    }

    fn convert_writes_to_get_and_set(&mut self) {
        let missing = match &self.absent {
            Some(absent) => Arc::make_mut(&mut self.history.interner).symbol(absent),
            None => Symbol::NONE,
        };
        for operation in &mut self.history.operations {
            if !is_answered_write(operation) {
                continue;
            }
            operation.class.function = Function::GetAndSet;
            if operation.class.answer == Answer::Value(Symbol::NONE) {
                operation.class.answer = Answer::Value(missing);
            }
        }
    }
}

fn is_answered_write(operation: &Packed) -> bool {
    matches!(operation.class.function, Function::Write | Function::Put) && !operation.is_open()
}

/// Returns whether a write was answered with the value that it wrote.
fn is_echo(write: &Packed, response: Symbol) -> bool {
    write.class.arguments[0] == response
}
