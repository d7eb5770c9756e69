//! One key of a key–value store; a register.
use super::{Object, counter::is_valid_response};
use crate::{Op, Output, Value};

/// A register, a cas register, or one key of a store: `read`, `write`, `cas`, `get`, `put`, `append`,
/// `delete`, `inc`, `fetch-add`, `get-and-set`.
#[derive(Clone, Debug, Default)]
pub struct KeyValue {
    /// The initial value.
    pub initial: Option<Value>,
}

impl Object for KeyValue {
    type State = Option<Value>;

    fn initial(&self) -> Option<Value> {
        self.initial.clone()
    }

    fn apply(&self, state: &Option<Value>, op: &Op) -> Option<(Option<Value>, Output)> {
        Some(match op {
            Op::Read | Op::Get => (state.clone(), Output::from(state.clone())),
            Op::Write(value) | Op::Put(value) => (Some(value.clone()), Output::Null),
            Op::GetAndSet(value) => (Some(value.clone()), Output::from(state.clone())),
            Op::Delete => (None, Output::Null),
            Op::Append(value) => (Some(appended(state.as_ref(), value)), Output::Null),
            Op::Cas { from, to } if state.as_ref() == Some(from) => (Some(to.clone()), Output::Bool(true)),
            Op::Cas { .. } => (state.clone(), Output::Bool(false)),
            Op::Inc(amount) | Op::FetchAdd(amount) => {
                (Some(Value::Number(number(state.as_ref())?.wrapping_add(*amount))), Output::Null)
            }
            _ => return None,
        })
    }

    /// Returns the next state if the operation can give the recorded `output`, which is `None` without a
    /// response.
    fn answered(&self, state: &Option<Value>, op: &Op, output: Option<&Output>) -> Option<Option<Value>> {
        let (after, answer) = self.apply(state, op)?;

        // An increment may report the number before or after it, as on a counter.
        if let Op::Inc(_) | Op::FetchAdd(_) = op {
            let sums = [number(state.as_ref())?, number(after.as_ref())?];
            return is_valid_response(op, output, &answer, sums).then_some(after);
        }

        // A delete may report how many keys it removed: 1 if the key existed, and otherwise 0.
        let is_delete_count = |output: &Output| {
            *op == Op::Delete && *output == Output::Value(i64::from(state.is_some()).into())
        };
        output.is_none_or(|output| *output == answer || is_delete_count(output)).then_some(after)
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        match op {
            Op::Read | Op::Get => true,
            // Only a compare-and-set that is known to have failed leaves every state unchanged.
            Op::Cas { .. } => output == Some(&Output::Bool(false)),
            _ => false,
        }
    }

    fn describe(&self, state: &Option<Value>) -> String {
        state.as_ref().map_or("null".to_owned(), Value::to_string)
    }

    fn is_overwritten(&self) -> bool {
        true
    }
}

/// Returns the number that an increment adds to. A string may hold a number, and null is 0. Other values
/// cannot be incremented.
fn number(state: Option<&Value>) -> Option<i64> {
    match state {
        None => Some(0),
        Some(Value::Number(number)) => Some(*number),
        Some(Value::Text(text)) if text.is_empty() => Some(0),
        Some(Value::Text(text)) => text.parse().ok(),
    }
}

/// Concatenates the stored value and `value` as text. A missing key counts as the empty string.
fn appended(state: Option<&Value>, value: &Value) -> Value {
    match (state, value) {
        // The first two cases are shortcuts for values that are text already.
        (None, Value::Text(value)) => Value::Text(value.clone()),
        (Some(Value::Text(text)), Value::Text(value)) => [&**text, value].concat().into(),
        (state, value) => (state.map(Value::characters).unwrap_or_default() + &value.characters()).into(),
    }
}
