//! Applies the user's declarations about values, fails with a question where a value is ambiguous, and
//! records the values of failed writes.
//!
//! Values compare as they were written. If a read finds `"5"` where 5 was written, or an `N/A` that no client
//! wrote, either the store or the log has changed the value, and only the user knows which.
use std::sync::Arc;

use super::{Answer, Class, HistoryBuilder, Packed, put, wrappers::layers};
use crate::{
    DataType, History, HistoryError, Legend, Op, Value,
    format::{
        answers::{self, NO_VALUE, is_nothing, mixed_types, other_spellings},
        csv::is_null,
        legend::flag,
        truncate::brief,
    },
    function::{Function, Kind},
    hash::FastSet,
    symbol::{Interner, Symbol},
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

    /// Drops an initial value that stands for no value. A word such as `nil` stands for no value, unless the
    /// user declares it literal, or operations find that text and never a null.
    pub(super) fn interpret_initial(&mut self) {
        let History { operations, interner, initial, .. } = &mut self.history;
        if !self.is_from_file {
            return;
        }
        let Some(value) = initial else { return };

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
        if !self.is_from_file {
            return Ok(());
        }
        self.unwrap_results();
        self.refuse_wrapped_results()?;

        // Skip the passes over all operations unless a text looks like a number or a null, or a spelling is
        // declared.
        let is_doubtful =
            |text: &str| answers::number(text).is_some() || is_nothing(text) || text == NO_VALUE;
        let has_work = self.history.interner.texts().any(is_doubtful)
            || !self.legend.values.is_empty()
            || !self.legend.wrappers.is_empty()
            || self.absent.is_some();
        if has_work {
            self.respell();
            self.refuse_doubtful_values()?;
            self.name_absence()?;
        }
        Ok(())
    }

    fn has_function(&self, is_wanted: fn(Function) -> bool) -> bool {
        self.history.operations.iter().any(|operation| is_wanted(operation.class.function))
    }

    /// Returns whether appends join the values to longer texts.
    fn has_texts(&self) -> bool {
        self.history.data_type == DataType::KeyValue
            && self.has_function(|function| function == Function::Append)
    }

    /// Gives one spelling to the values that the user has declared equal.
    fn respell(&mut self) {
        let is_loose = self.legend.loose_types == Some(true);
        let has_texts = self.has_texts();
        let is_numeric = matches!(self.history.data_type, DataType::Counter | DataType::Bank);
        let History { operations, interner, initial, data_type, .. } = &mut self.history;
        let interner = Arc::make_mut(interner);
        let increments = operations.iter().filter(|operation| operation.class.function.counts());
        let counter_keys: FastSet<Symbol> = increments.map(|operation| operation.key).collect();

        // Go's empty string for a missing value is the initial value of a register, and null elsewhere.
        let absent = self.absent.as_ref();
        let missing = match absent {
            Some(absent) if initial.as_ref() == Some(absent) => interner.symbol(absent),
            _ => Symbol::NONE,
        };
        let is_register = data_type.is_register();
        let mut speller = Speller { interner, legend: &self.legend, absent, missing, is_register, has_texts };

        for Packed { key, class, .. } in operations {
            // A sum is a number however it is spelled, because no operation wrote it.
            let ignores_type = is_loose || is_numeric || counter_keys.contains(key);
            if is_loose && let Some(name) = speller.interner.value(*key) {
                *key = speller.intern(name, true);
            }
            speller.respell_arguments(class, ignores_type);
            if class.function.finds_values() {
                class.answer = speller.respell_answer(class.answer, ignores_type);
            }
        }
    }

    /// Refuses a value that was found but never written, if it may be the log's spelling of another value or
    /// of none.
    fn refuse_doubtful_values(&mut self) -> Result<(), HistoryError> {
        self.respell_initial();

        let asks_for_types = self.legend.loose_types.is_none() && !self.has_texts();
        // Collect the values that were written to each key, also by operations that failed.
        let History { operations, interner, failed, initial, .. } = &self.history;
        let written = operations.iter().filter_map(|operation| Some((operation.key, operation.class.put()?)));
        let written: FastSet<_> =
            written.chain(failed.iter().map(|failed| (failed.key, failed.value))).collect();

        let mut keys = FastSet::default();
        for &Packed { key, class, line, .. } in operations {
            let line = line as usize;
            // Keys can be spelled in two ways too. Each is compared once with the keys before it.
            if asks_for_types
                && let Some(name) = interner.value(key)
                && keys.insert(key)
            {
                refuse_other_spelling(line, &name, interner, |other| keys.contains(&other))?;
            }

            // Get the values that the operation found or expected, and whether they could stand for "no
            // value".
            let (found, may_be_absent) = match (class.function, class.answer) {
                (Function::Cas, answer) => (vec![class.arguments[0]], answer == Answer::Bool(true)),
                (Function::Contains | Function::Remove, _) => (vec![class.arguments[0]], false),
                (function, Answer::Value(found)) if function.finds_values() => (vec![found], true),
                (Function::Read, Answer::Array(node)) => (interner.arrays().symbols(node), false),
                _ => continue,
            };
            // A value that was written, or is the initial one, needs no other explanation.
            let unwritten = found.into_iter().filter(|found| !written.contains(&(key, *found)));
            for value in unwritten.filter_map(|found| interner.value(found)) {
                if initial.as_ref() == Some(&value) {
                    continue;
                }
                if asks_for_types {
                    refuse_other_spelling(line, &value, interner, |other| written.contains(&(key, other)))?;
                }
                if may_be_absent {
                    self.refuse_word_for_absence(line, class.function, &value)?;
                }
            }
        }
        Ok(())
    }

    /// Gives the initial value the type in which reads find it, because a command line cannot give it one.
    fn respell_initial(&mut self) {
        let History { operations, interner, initial, .. } = &mut self.history;
        let is_found = |value: &Value| {
            let answer = interner.known(value).map(Answer::Value);
            operations
                .iter()
                .any(|Packed { class, .. }| class.function.finds_values() && Some(class.answer) == answer)
        };
        if let Some(initial) = initial
            && !is_found(initial)
            && let Some(found) = other_spellings(initial).into_iter().find(is_found)
        {
            *initial = found;
        }
    }

    /// Asks whether a word such as `N/A`, which no operation wrote, stands for no value.
    fn refuse_word_for_absence(
        &self,
        line: usize,
        function: Function,
        value: &Value,
    ) -> Result<(), HistoryError> {
        let text = value.characters();
        // A log with `Ok(Some(5))` also has `Ok(None)`.
        let is_wrapped_nothing =
            !self.legend.wrappers.is_empty() && layers(&text).any(|inner| is_nothing(&text[inner]));
        if !(is_nothing(&text) || is_wrapped_nothing) || self.legend.is_absent(&text).is_some() {
            return Ok(());
        }

        let [absent, literal] = ["absent", "literal"].map(|meaning| flag("value", &text, meaning));
        let reason = format!(
            "this `{}` found {}, which no operation wrote there; pass {absent} if that stands for no value, \
             or {literal} if the store returned it",
            function.name(),
            brief(value)
        );
        if self.legend.lists_readings {
            let readings = ["absent", "literal"].map(|meaning| format!("{text}={meaning}"));
            return Err(HistoryError::DoubtfulValue { line, reason, readings });
        }
        Err(HistoryError::NeedsOption { line, reason })
    }

    /// Represents a missing key by a placeholder value where the model's null cannot: if a compare-and-set
    /// expects a missing key, or reads find Go's empty string.
    fn name_absence(&mut self) -> Result<(), HistoryError> {
        let extends = self.has_function(|function| function.counts() || function == Function::Append);
        let History { operations, interner, initial, data_type, .. } = &mut self.history;
        let interner = Arc::make_mut(interner);
        let placeholder = interner.known(&NO_VALUE.into());
        let is_null = |Packed { class, .. }: &Packed| {
            class.function.finds_values() && class.answer == Answer::Value(Symbol::NONE)
        };
        let has_deleted = |Packed { class, .. }: &Packed, count| {
            class.function == Function::Delete && class.answer == Answer::Value(Symbol(count))
        };

        let absent = match &self.absent {
            _ if !data_type.is_register() => return Ok(()),
            Some(absent) if placeholder.is_some() || !operations.iter().any(is_null) => absent.clone(),
            // Appends and increments take the empty text for a missing key.
            None if placeholder.is_some() => if extends { "" } else { NO_VALUE }.into(),
            _ => return Ok(()),
        };
        if let Some(delete) = operations.iter().find(|operation| has_deleted(operation, 1)) {
            let reason = "the result of a `delete` cannot be checked in a history that compares with missing keys; pass --ignore-write-results";
            return Err(HistoryError::NeedsOption { line: delete.line as usize, reason: reason.to_owned() });
        }

        // A missing key now holds that value, so a delete becomes a write of it.
        let symbol = interner.symbol(&absent);
        initial.get_or_insert(absent);
        for operation in operations {
            let finds_nothing = is_null(operation) || has_deleted(operation, 0);
            let class = &mut operation.class;
            if class.function == Function::Delete {
                class.function = if finds_nothing { Function::GetAndSet } else { Function::Put };
                class.arguments[0] = symbol;
            }
            if finds_nothing {
                class.answer = Answer::Value(symbol);
            }
            for argument in &mut class.arguments {
                if Some(*argument) == placeholder {
                    *argument = symbol;
                }
            }
        }
        Ok(())
    }
}

/// Rewrites the symbols of operations, so that values which the user has declared equal have the same one.
struct Speller<'a> {
    interner: &'a mut Interner,
    legend: &'a Legend,
    /// What the format writes for a missing value, if it has no null.
    absent: Option<&'a Value>,
    /// The response of a read that finds no value.
    missing: Symbol,
    is_register: bool,
    /// Whether appends join values. Numbers then become texts, and otherwise texts become numbers.
    has_texts: bool,
}

impl Speller<'_> {
    fn respell_arguments(&mut self, class: &mut Class, ignores_type: bool) {
        for (argument, (_, kind)) in class.arguments.iter_mut().zip(class.function.arguments()) {
            if *kind != Kind::Scalar {
                continue;
            }
            let Some(value) = self.interner.value(*argument) else { continue };
            *argument = if self.is_register && self.is_declared_absent(&value) {
                self.interner.symbol(&NO_VALUE.into())
            } else {
                self.intern(value, ignores_type)
            };
        }
    }

    fn respell_answer(&mut self, answer: Answer, ignores_type: bool) -> Answer {
        match answer {
            Answer::Value(found) => {
                let Some(value) = self.interner.value(found) else { return answer };
                let is_missing =
                    self.is_declared_absent(&value) || !self.is_register && self.absent == Some(&value);
                Answer::Value(if is_missing { self.missing } else { self.intern(value, ignores_type) })
            }
            Answer::Array(node) if ignores_type => {
                let elements = self.interner.array_values(node).into_iter();
                let elements: Vec<Value> = elements.map(|element| self.with_common_type(element)).collect();
                Answer::Array(self.interner.array(&elements))
            }
            _ => answer,
        }
    }

    fn intern(&mut self, value: Value, ignores_type: bool) -> Symbol {
        let value = if ignores_type { self.with_common_type(value) } else { value };
        self.interner.symbol(&value)
    }

    /// Converts `5`, `"5"` and `"5.0"` to the type that the history uses for numbers.
    fn with_common_type(&self, value: Value) -> Value {
        match &value {
            Value::Number(_) if self.has_texts => value.characters().into(),
            Value::Text(text) if !self.has_texts => answers::number(text).map_or(value, Value::Number),
            _ => value,
        }
    }

    fn is_declared_absent(&self, value: &Value) -> bool {
        self.legend.is_absent(&value.characters()) == Some(true)
    }
}

/// Refuses a value that also `occurs` with another type, as `"5"` beside 5.
fn refuse_other_spelling(
    line: usize,
    value: &Value,
    interner: &Interner,
    occurs: impl Fn(Symbol) -> bool,
) -> Result<(), HistoryError> {
    for other in other_spellings(value) {
        if interner.known(&other).is_some_and(&occurs) {
            return Err(mixed_types(line, value, &other));
        }
    }
    Ok(())
}
