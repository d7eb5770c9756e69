//! Keeps `true` apart from `"true"` and `1.5` from `"1.5"` in events. A `Value` holds both as the same text.
//! In transactions, they are not told apart.
use std::ops::ControlFlow;

use super::{
    answers::mixed_types,
    edn::Edn,
    events::{Event, Kind},
    jepsen::for_each_event,
};
use crate::{HistoryError, Value, function::Function, hash::FastSet};

/// Remembers which keys and values had quotes, and which had none.
#[derive(Default)]
pub(super) struct Quotes {
    loose_types: Option<bool>,
    quoted: FastSet<Value>,
    unquoted: FastSet<Value>,
}

impl Quotes {
    pub(super) fn new(text: &str, loose_types: Option<bool>) -> Result<Self, HistoryError> {
        let mut quotes = Quotes { loose_types, ..Quotes::default() };
        // A string may come before the same text without quotes, so those must be known in advance.
        if loose_types == Some(false) {
            for_each_event(text, |mut event| quotes.apply(&mut event).map(ControlFlow::Continue))?;
        }
        Ok(quotes)
    }

    /// Asks about a text that occurs with and without quotes. If the user says that the two differ, the
    /// string keeps its quotes.
    pub(super) fn apply(&mut self, event: &mut Event) -> Result<(), HistoryError> {
        if self.loose_types == Some(true) {
            return Ok(());
        }

        // The `true` with which a write or a swap ends is no value.
        let is_data = event.kind == Kind::Invoke
            || event.kind == Kind::Ok && Function::named(event.name()).is_some_and(Function::finds_values);
        let response = event.write_response.as_deref_mut().map(|(_, form)| form);
        for form in event.key.iter_mut().chain([&mut event.value]).chain(response) {
            self.visit(event.line, form, is_data)?;
        }
        Ok(())
    }

    fn visit(&mut self, line: usize, form: &mut Edn, is_data: bool) -> Result<(), HistoryError> {
        let asks = is_data && self.loose_types.is_none();
        match form {
            Edn::Vector(elements) => {
                for element in elements {
                    self.visit(line, element, is_data)?;
                }
            }
            Edn::Map(entries) => {
                for (_, member) in entries {
                    self.visit(line, member, is_data)?;
                }
            }
            // The same characters have occurred without quotes. Ask the user, or keep the quotes if types are
            // strict.
            Edn::Scalar(string @ Value::Text(_)) if self.unquoted.contains(string) => {
                if asks {
                    return Err(mixed_types(line, &*string, &string.characters()));
                }
                if self.loose_types == Some(false) {
                    *string = string.to_string().into();
                }
            }
            // Remember the string, in case its characters occur without quotes later.
            Edn::Scalar(string @ Value::Text(_)) if asks => {
                self.quoted.insert(string.clone());
            }
            // These forms are stored as texts, so they would equal a string of the same characters.
            Edn::Bool(_) | Edn::Keyword(_) | Edn::Other(_) if is_data => {
                let as_string = Value::from(form.to_string());
                if self.quoted.contains(&as_string) {
                    return Err(mixed_types(line, &*form, &as_string));
                }
                self.unquoted.insert(as_string);
            }
            _ => {}
        }
        Ok(())
    }
}
