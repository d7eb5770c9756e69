//! A counter.
use super::Object;
use crate::{Op, Output};

/// A number: `inc`, `fetch-add`, `read`. It starts with 0, and wraps around like an `i64`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counter;

impl Object for Counter {
    type State = i64;

    fn initial(&self) -> i64 {
        0
    }

    fn apply(&self, state: &i64, op: &Op) -> Option<(i64, Output)> {
        match op {
            Op::Inc(amount) | Op::FetchAdd(amount) => Some((state.wrapping_add(*amount), Output::Null)),
            Op::Read => Some((*state, Output::Value((*state).into()))),
            _ => None,
        }
    }

    /// Returns the next state if the operation can give the recorded `output`, which is `None` without a
    /// response.
    fn answered(&self, state: &i64, op: &Op, output: Option<&Output>) -> Option<i64> {
        let (after, answer) = self.apply(state, op)?;
        is_valid_response(op, output, &answer, [*state, after]).then_some(after)
    }

    fn is_read_only(&self, op: &Op, _: Option<&Output>) -> bool {
        matches!(op, Op::Read | Op::Inc(0) | Op::FetchAdd(0))
    }

    fn describe(&self, state: &i64) -> String {
        state.to_string()
    }
}

/// Returns whether the `reported` response agrees with the model's `answer`. An increment may report null,
/// or a number: the new value for `inc`, and the old value for `fetch-add`.
pub(super) fn is_valid_response(
    op: &Op,
    reported: Option<&Output>,
    answer: &Output,
    [before, after]: [i64; 2],
) -> bool {
    let Some(reported) = reported else { return true };
    if reported == answer {
        return true;
    }

    // The model answers null to every increment, so a reported number is compared here.
    let expected = match op {
        Op::Inc(_) => after,
        _ => before,
    };
    *answer == Output::Null && *reported == Output::Value(expected.into())
}
