//! Interprets the response of a write: an acknowledgement, the value that was written, or the value that was
//! there before.
//!
//! One write alone does not tell these apart, so the responses of all writes are looked at together.
//!
//! `class.put()` is the value that an operation stores. `is_acknowledgement` and `is_nothing` recognise words
//! such as `ok` and `nil`, and `twins` lists the other spellings of a value, such as 5 for `"5"`.
use std::sync::Arc;

use super::{Answer, HistoryBuilder, Packed};
use crate::{
    HistoryError, Output, Value,
    format::{
        answers::{is_nothing, twins},
        edn::brief,
        fields::{is_acknowledgement, is_zero},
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
        let Some(field) = self.answer_field.as_ref().filter(|_| is_surplus) else { return Ok(None) };
        let reported = match std::mem::replace(output, Output::Null) {
            Output::Value(value) => value,
            other => other.to_string().into(),
        };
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
        let is_write = |operation: &Packed| {
            matches!(operation.class.function, Function::Write | Function::Put) && !operation.is_open()
        };
        let Some(field) = self.answer_field.as_deref().map(brief) else { return Ok(()) };
        let interner = &self.history.interner;
        let operations = &self.history.operations;
        // Each item is (write, symbol of its response, text of its response). `reported` leaves out the null
        // responses.
        let answers =
            operations.iter().filter(|write| is_write(write)).map(|write| match write.class.answer {
                Answer::Value(reported) => {
                    (write, reported, interner.value(reported).map(|reported| reported.characters()))
                }
                _ => unreachable!("a write is answered with a value, or with null"),
            });
        let reported =
            || answers.clone().filter_map(|(write, reported, text)| Some((write, reported, text?)));
        let Some((first, first_response, first_text)) = reported().next() else { return Ok(()) };
        let is_echo = |write: &Packed, reported: Symbol| write.class.arguments[0] == reported;
        // Return codes, and counts of rows.
        let is_code = is_zero(&first_text) || ["1", "200", "201", "204"].contains(&&*first_text);
        let written: FastSet<_> =
            operations.iter().filter_map(|it| Some((it.key, it.class.put()?))).collect();
        let is_constant = answers.clone().all(|(_, reported, _)| reported == first_response);
        // A word such as `done` that an operation wrote may be an old value.
        let may_be_old = |write: &Packed, reported| !is_constant && written.contains(&(write.key, reported));
        // The responses say nothing if all are acknowledgements, all echo the written value, or all are the
        // same code.
        let is_uninformative = reported()
            .all(|(write, reported, text)| is_acknowledgement(&text) && !may_be_old(write, reported))
            || answers.clone().all(|(write, reported, _)| is_echo(write, reported))
            || is_code && is_constant;
        let initial = self.history.initial.clone().or_else(|| self.absent.clone());
        if !is_uninformative {
            // The responses count as old values only if each is the initial value, or was written to its key.
            let is_written = |key: Symbol, reported: Symbol| {
                let is_put =
                    |value: &Value| interner.known(value).is_some_and(|it| written.contains(&(key, it)));
                interner
                    .value(reported)
                    .is_some_and(|reported| is_put(&reported) || twins(&reported).iter().any(is_put))
            };
            let is_start = |text: &str| {
                is_nothing(text)
                    || self.legend.is_absent(text) == Some(true)
                    || initial.as_ref().is_some_and(|it| it.characters() == text)
            };
            let unexplained = reported()
                .filter(|(write, reported, text)| !is_written(write.key, *reported) && !is_start(text));
            // For the error message, prefer a response that is not an acknowledgement.
            let unexplained = unexplained.min_by_key(|(.., text)| is_acknowledgement(text));
            // Some write must have been the first, and echoes alone prove nothing.
            let is_plausible = answers.clone().any(|(.., text)| text.is_none_or(|text| is_start(&text)))
                && reported().any(|(write, reported, _)| !is_echo(write, reported));
            if let Some((write, _, text)) =
                unexplained.or((!is_plausible).then_some((first, first_response, first_text)))
            {
                return Err(HistoryError::unclear_response(
                    write.line as usize,
                    write.class.function,
                    &field,
                    &text,
                ));
            }
            self.remark(format!("`{field}` of a write counts as the value that was there before"));
        } else if is_code && initial.is_some_and(|it| it.characters() == first_text && !first_text.is_empty())
        {
            self.remark(format!("`{field}` of each write is {first_text}, which counts as a return code, and not as the old value"));
        }
        let symbol = |absent: &Value| Arc::make_mut(&mut self.history.interner).symbol(absent);
        let nothing = self.absent.as_ref().filter(|_| !is_uninformative).map_or(Symbol::NONE, symbol);
        for Packed { class, .. } in self.history.operations.iter_mut().filter(|it| is_write(it)) {
            if is_uninformative || class.answer == Answer::Value(Symbol::NONE) {
                class.answer = Answer::Value(nothing);
            }
            if !is_uninformative {
                class.function = Function::GetAndSet;
            }
        }
        Ok(())
    }
}
