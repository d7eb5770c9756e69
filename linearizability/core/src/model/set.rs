//! A set, element by element or as a whole.
use super::Object;
use crate::{Op, Output, Value};

/// One element of a set: `add`, `remove`, `contains`. Elements are objects of their own, since no operation
/// looks at two of them.
#[derive(Clone, Copy, Debug, Default)]
pub struct Set;

impl Object for Set {
    /// Whether the element is in the set.
    type State = bool;

    fn initial(&self) -> bool {
        false
    }

    fn apply(&self, state: &bool, op: &Op) -> Option<(bool, Output)> {
        match op {
            Op::Add(_) => Some((true, Output::Bool(!state))),
            Op::Remove(_) => Some((false, Output::Bool(*state))),
            Op::Contains(_) => Some((*state, Output::Bool(*state))),
            _ => None,
        }
    }

    fn answered(&self, state: &bool, op: &Op, output: Option<&Output>) -> Option<bool> {
        let (after, answer) = self.apply(state, op)?;
        is_valid_response(op, output, &answer).then_some(after)
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        // An `add` or `remove` that returns false found nothing to change.
        matches!(op, Op::Contains(_)) || output == Some(&Output::Bool(false))
    }

    fn describe(&self, state: &bool) -> String {
        if *state { "a set with that element" } else { "a set without that element" }.to_owned()
    }
}

/// Returns whether the `reported` response agrees with the model's `answer`. An `add` or `remove` may report
/// null, which does not say whether it changed the set.
fn is_valid_response(op: &Op, reported: Option<&Output>, answer: &Output) -> bool {
    let is_change = matches!(op, Op::Add(_) | Op::Remove(_));
    reported.is_none_or(|reported| reported == answer || is_change && *reported == Output::Null)
}

/// A set that is read as a whole: `add`, `remove`, `contains`, `read` of all elements.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WholeSet;

impl Object for WholeSet {
    /// In ascending order.
    type State = Vec<Value>;

    fn initial(&self) -> Vec<Value> {
        Vec::new()
    }

    fn apply(&self, state: &Vec<Value>, op: &Op) -> Option<(Vec<Value>, Output)> {
        let search = |value: &Value| state.binary_search(value);
        Some(match op {
            Op::Add(value) => match search(value) {
                Ok(_) => (state.clone(), Output::Bool(false)),
                Err(index) => {
                    let (less, greater) = state.split_at(index);
                    ([less, std::slice::from_ref(value), greater].concat(), Output::Bool(true))
                }
            },
            Op::Remove(value) => match search(value) {
                Ok(index) => ([&state[..index], &state[index + 1..]].concat(), Output::Bool(true)),
                Err(_) => (state.clone(), Output::Bool(false)),
            },
            Op::Contains(value) => (state.clone(), Output::Bool(search(value).is_ok())),
            Op::Read => (state.clone(), Output::Array(state.clone())),
            _ => return None,
        })
    }

    fn answered(&self, state: &Vec<Value>, op: &Op, output: Option<&Output>) -> Option<Vec<Value>> {
        // Compare a read in place, because `apply` would copy the set twice even for a mismatch.
        if let (Op::Read, Some(Output::Array(values))) = (op, output) {
            return (state == values).then(|| state.clone());
        }
        let (after, answer) = self.apply(state, op)?;
        is_valid_response(op, output, &answer).then_some(after)
    }

    fn is_read_only(&self, op: &Op, output: Option<&Output>) -> bool {
        matches!(op, Op::Contains(_) | Op::Read) || output == Some(&Output::Bool(false))
    }

    fn describe(&self, state: &Vec<Value>) -> String {
        match &state[..] {
            [] => "an empty set".to_owned(),
            [_, ..] if state.len() <= 8 => format!("{state:?}"),
            [min, ..] => format!("a set of size {} with minimum {min}", state.len()),
        }
    }
}
