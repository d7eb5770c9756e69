//! Applies what the user says about values, asks where that is needed, and remembers the values of failed
//! writes.
//!
//! Values compare as they were written. If a read finds `"5"` where 5 was written, or an `N/A` that no client
//! wrote, either the store or the log has changed the value, and only the user knows which. A `Symbol` is an
//! interned value, and `Symbol::NONE` is null.
use std::sync::Arc;

use super::{Answer, HistoryBuilder, Packed, put, wrappers::layers};
use crate::{
    DataType, History, HistoryError, Op, Value,
    format::{
        answers::{self, NO_VALUE, is_nothing, mixed_types, twins},
        csv::is_null,
        edn::brief,
        legend::flag,
    },
    function::{Function, Kind},
    hash::FastSet,
    symbol::Symbol,
};

/// An operation that would have put a value into an object, but did not take effect.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Failed {
    key: Symbol,
    value: Symbol,
    line: u32,
}

impl History {
    /// Returns the lines of the operations that would have put this value into the object with this key, but
    /// failed.
    #[doc(hidden)]
    pub fn failed_writes(&self, key: Symbol, value: Symbol) -> impl Iterator<Item = u32> {
        let found = self.failed.iter().filter(move |failed| failed.key == key && failed.value == value);
        found.map(|failed| failed.line)
    }

    /// Returns remarks on how responses were read, for example that writes return the old value.
    pub fn remarks_on_answers(&self) -> &[String] {
        &self.remarks
    }
}

impl HistoryBuilder {
    /// Records an operation that had no effect. It still constrains the data type, unless that is in doubt.
    pub(crate) fn fail(&mut self, line: usize, key: Option<&Value>, op: &Op) {
        let types = self.types.intersection(op.types(None));
        if !types.is_empty() {
            self.types = types;
        }
        let key = self.whole_key(key.cloned());
        let interner = Arc::make_mut(&mut self.history.interner);
        let mut symbol = |value: Option<&Value>| value.map_or(Symbol::NONE, |value| interner.symbol(value));
        let arguments = op.arguments();
        let arguments = [0, 1, 2].map(|index| symbol(arguments[index].as_ref()));
        if let Some(value) = put(op.function(), arguments) {
            let failed = Failed { key: symbol(key.as_ref()), value, line: line as u32 };
            Arc::make_mut(&mut self.history.failed).push(failed);
        }
    }

    /// Drops an initial value that stands for no value. A word such as `nil` does, unless the user calls it
    /// literal, or operations find that text and never a null.
    pub(super) fn interpret_initial(&mut self) {
        let History { operations, interner, initial, .. } = &mut self.history;
        let Some(value) = initial.as_ref().filter(|_| self.is_from_file) else { return };
        let is_found = |symbol| {
            operations.iter().any(|Packed { class, .. }| match class.function {
                Function::Cas => class.arguments[0] == symbol,
                function => function.finds_values() && class.answer == Answer::Value(symbol),
            })
        };
        let is_text = || interner.known(value).is_some_and(is_found) && !is_found(Symbol::NONE);
        let word = value.characters();
        if self.legend.is_absent(&word).unwrap_or_else(|| !word.is_empty() && is_null(&word) && !is_text()) {
            *initial = None;
        }
    }

    /// Applies the legend to the keys and values of a file, and refuses those that it leaves in doubt.
    pub(super) fn interpret_answers(&mut self) -> Result<(), HistoryError> {
        if self.is_from_file {
            self.unwrap_results();
            self.refuse_wrapped_results()?;
        }

        let is_doubtful =
            |text: &str| answers::number(text).is_some() || is_nothing(text) || text == NO_VALUE;
        let has_work = self.history.interner.texts().any(is_doubtful)
            || !self.legend.values.is_empty()
            || !self.legend.wrappers.is_empty()
            || self.absent.is_some();
        if self.is_from_file && has_work {
            self.respell();
            self.refuse_doubtful_values()?;
            self.name_absence()?;
        }
        Ok(())
    }

    fn has(&self, is_it: fn(Function) -> bool) -> bool {
        self.history.operations.iter().any(|operation| is_it(operation.class.function))
    }

    /// Returns whether appends join the values to longer texts.
    fn has_texts(&self) -> bool {
        self.history.data_type == DataType::KeyValue && self.has(|function| function == Function::Append)
    }

    /// Gives one spelling to the values that the user has declared equal.
    fn respell(&mut self) {
        let is_loose = self.legend.loose_types == Some(true);
        let has_texts = self.has_texts();
        let is_numeric = matches!(self.history.data_type, DataType::Counter | DataType::Bank);
        let History { operations, interner, initial, data_type, .. } = &mut self.history;
        let counted: FastSet<Symbol> =
            operations.iter().filter(|it| it.class.function.counts()).map(|it| it.key).collect();
        let interner = Arc::make_mut(interner);
        let untyped = |value: Value| match &value {
            Value::Number(_) if has_texts => value.characters().into(),
            Value::Text(text) if !has_texts => answers::number(text).map_or(value, Value::Number),
            _ => value,
        };
        // Go's empty string for a missing value is the initial value of a register, and null elsewhere.
        let absent = self.absent.as_ref().filter(|absent| initial.as_ref() == Some(absent));
        let nothing = absent.map_or(Symbol::NONE, |absent| interner.symbol(absent));
        let is_declared = |value: &Value| self.legend.is_absent(&value.characters()) == Some(true);
        for Packed { key, class, .. } in operations {
            // A sum is a number however it is spelled, because no operation wrote it.
            let is_untyped = is_loose || is_numeric || counted.contains(key);
            let respelled = |value| if is_untyped { untyped(value) } else { value };
            if let Some(value) = interner.value(*key).filter(|_| is_loose) {
                *key = interner.symbol(&untyped(value));
            }
            for (argument, (_, kind)) in class.arguments.iter_mut().zip(class.function.arguments()) {
                if let Some(value) = interner.value(*argument).filter(|_| *kind == Kind::Scalar) {
                    let is_absent = data_type.is_register() && is_declared(&value);
                    *argument = interner.symbol(&if is_absent { NO_VALUE.into() } else { respelled(value) });
                }
            }
            class.answer = match class.answer {
                answer if !class.function.finds_values() => answer,
                Answer::Value(found) => Answer::Value(match interner.value(found) {
                    None => found,
                    Some(value) if is_declared(&value) => nothing,
                    Some(value) if !data_type.is_register() && self.absent.as_ref() == Some(&value) => {
                        nothing
                    }
                    Some(value) => interner.symbol(&respelled(value)),
                }),
                Answer::Array(node) if is_untyped => {
                    let elements: Vec<Value> = interner.array_values(node).into_iter().map(untyped).collect();
                    Answer::Array(interner.array(&elements))
                }
                answer => answer,
            };
        }
    }

    /// Refuses a value that was found but never written, if it may be the log's spelling of another value or
    /// of none.
    fn refuse_doubtful_values(&mut self) -> Result<(), HistoryError> {
        let asks_for_types = self.legend.loose_types.is_none() && !self.has_texts();
        let History { operations, interner, failed, initial, .. } = &mut self.history;
        // A command line cannot give the initial value a type, so it takes the one in which reads find it.
        let is_found = |value: &Value| {
            let answer = interner.known(value).map(Answer::Value);
            operations.iter().any(|it| it.class.function.finds_values() && Some(it.class.answer) == answer)
        };
        if let Some(initial) = initial.as_mut().filter(|initial| !is_found(initial)) {
            *initial = twins(initial).into_iter().find(is_found).unwrap_or_else(|| initial.clone());
        }
        let written = operations.iter().filter_map(|operation| Some((operation.key, operation.class.put()?)));
        let written: FastSet<_> =
            written.chain(failed.iter().map(|failed| (failed.key, failed.value))).collect();
        let mut keys = FastSet::default();
        for &Packed { key, class, line, .. } in operations.iter() {
            let line = line as usize;
            let refuse_twin = |value: &Value, occurs: &dyn Fn(Symbol) -> bool| {
                let twin = twins(value)
                    .into_iter()
                    .find(|twin| asks_for_types && interner.known(twin).is_some_and(occurs));
                twin.map_or(Ok(()), |twin| Err(mixed_types(line, value, &twin)))
            };
            if let Some(name) = interner.value(key).filter(|_| keys.insert(key)) {
                refuse_twin(&name, &|twin| keys.contains(&twin))?;
            }
            let (found, may_be_absent) = match (class.function, class.answer) {
                (Function::Cas, answer) => (vec![class.arguments[0]], answer == Answer::Bool(true)),
                (Function::Contains | Function::Remove, _) => (vec![class.arguments[0]], false),
                (function, Answer::Value(found)) if function.finds_values() => (vec![found], true),
                (Function::Read, Answer::Array(node)) => (interner.arrays().symbols(node), false),
                _ => continue,
            };
            let unwritten = found.into_iter().filter(|found| !written.contains(&(key, *found)));
            for value in
                unwritten.filter_map(|found| interner.value(found)).filter(|it| initial.as_ref() != Some(it))
            {
                refuse_twin(&value, &|twin| written.contains(&(key, twin)))?;
                let text = value.characters();
                // A log with `Ok(Some(5))` also has `Ok(None)`.
                let is_wrapped_nothing =
                    !self.legend.wrappers.is_empty() && layers(&text).any(|inner| is_nothing(&text[inner]));
                if may_be_absent
                    && (is_nothing(&text) || is_wrapped_nothing)
                    && self.legend.is_absent(&text).is_none()
                {
                    let [absent, literal] =
                        ["absent", "literal"].map(|meaning| flag("value", &text, meaning));
                    let reason = format!(
                        "this `{}` found {}, which no operation wrote there; pass {absent} if that stands for no value, or {literal} if \
                         the store returned it",
                        class.function.name(),
                        brief(value)
                    );
                    if self.legend.lists_readings {
                        let readings = ["absent", "literal"].map(|meaning| format!("{text}={meaning}"));
                        return Err(HistoryError::DoubtfulValue { line, reason, readings });
                    }
                    return Err(HistoryError::NoOperation { line, reason });
                }
            }
        }
        Ok(())
    }

    /// Gives a missing key a value of its own where the model's null does not serve: if a swap expects it, or
    /// reads find Go's empty string.
    fn name_absence(&mut self) -> Result<(), HistoryError> {
        let extends = self.has(|function| function.counts() || function == Function::Append);
        let History { operations, interner, initial, data_type, .. } = &mut self.history;
        let interner = Arc::make_mut(interner);
        let placeholder = interner.known(&NO_VALUE.into());
        let is_null =
            |it: &Packed| it.class.function.finds_values() && it.class.answer == Answer::Value(Symbol::NONE);
        let is_count = |it: &Packed, count| {
            it.class.function == Function::Delete && it.class.answer == Answer::Value(Symbol(count))
        };
        let absent = match &self.absent {
            _ if !data_type.is_register() => return Ok(()),
            Some(absent) if placeholder.is_some() || !operations.iter().any(is_null) => absent.clone(),
            // Appends and increments take the empty text for a missing key.
            None if placeholder.is_some() => if extends { "" } else { NO_VALUE }.into(),
            _ => return Ok(()),
        };
        if let Some(delete) = operations.iter().find(|it| is_count(it, 1)) {
            let reason = "the result of a `delete` cannot be checked in a history that compares with missing keys; pass --ignore-write-results";
            return Err(HistoryError::NoOperation { line: delete.line as usize, reason: reason.to_owned() });
        }
        let symbol = interner.symbol(&absent);
        initial.get_or_insert(absent);
        for operation in operations {
            let finds_nothing = is_null(operation) || is_count(operation, 0);
            let class = &mut operation.class;
            if class.function == Function::Delete {
                class.function = if finds_nothing { Function::GetAndSet } else { Function::Put };
                class.arguments[0] = symbol;
            }
            if finds_nothing {
                class.answer = Answer::Value(symbol);
            }
            class.arguments = class.arguments.map(|it| if Some(it) == placeholder { symbol } else { it });
        }
        Ok(())
    }
}
