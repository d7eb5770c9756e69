//! Looks again at the responses of a history that passed: a pass says nothing if none of them could have been
//! wrong, and a bank may forbid balances that its model allows.
use std::collections::HashSet;

use synod_linearizability::{DataType, History, Op, Operation, Output, Value, Violation};

use super::refusal::Refusal;
use crate::args::LinArgs;

/// Returns the reason if no response could have been wrong: either none reveals any state, or the initial
/// state was inferred from the reads (`is_start_inferred`) and no object is read a second time.
pub(super) fn nothing_to_check(history: &History, args: &LinArgs) -> Option<String> {
    let observes = |Operation { op, returned, .. }: &Operation| {
        returned.as_ref().is_some_and(|end| match op {
            Op::Transfer { .. } if history.is_start_inferred() => false,
            _ => end.output != Output::Null || op.function().finds_values() || op.function().is_read(),
        })
    };
    let mut observations = history.operations().filter(observes).peekable();
    if observations.peek().is_none() {
        return Some("no response could have been wrong, because no read succeeded".to_owned());
    }
    let mut keys = HashSet::new();
    let are_all_first = history.is_start_inferred() && observations.all(|read| keys.insert(read.key));
    if !are_all_first {
        return None;
    }
    let flags = if args.model.is_some() { "--initial" } else { "--model and --initial" };
    Some(format!(
        "no response could have been wrong, because each object is read once and its initial value is unknown; pass {flags}"
    ))
}

/// Returns the first read of a negative balance, if those are forbidden.
///
/// # Errors
/// There is one, and the user has not said whether they are allowed. That is an option of Jepsen's test,
/// which its history lacks.
pub(super) fn negative_balance(
    history: &History,
    are_allowed: Option<bool>,
) -> Result<Option<Violation>, Refusal> {
    if history.data_type() != DataType::Bank || are_allowed == Some(true) {
        return Ok(None);
    }
    let is_overdrawn = |operation: Operation| match operation.returned.map(|end| end.output) {
        Some(Output::Array(balances)) => balances.iter().any(|balance| matches!(balance, Value::Number(..0))),
        _ => false,
    };
    let Some(read) = history.operations().position(is_overdrawn) else { return Ok(None) };
    let reason = format!("line {}: {} has a negative balance", history.line(read), history.describe(read));
    match are_allowed {
        Some(_) => Ok(Some(Violation::new(read, history.operation(read).key, reason, vec![read]))),
        None => Err(Refusal::Ambiguous(format!(
            "{reason}; pass --negative-balances false if that is a violation, as by default in Jepsen, or --negative-balances true \
             if accounts may be overdrawn"
        ))),
    }
}
