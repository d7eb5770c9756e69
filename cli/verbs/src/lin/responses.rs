//! Looks again at the responses of a history that passed: a pass says nothing if none of them could have been
//! wrong, a bank may forbid balances that its model allows, and a drain has an order that its times do not show.
use std::collections::{BTreeMap, HashMap, HashSet};

use synod_linearizability::{DataType, History, Op, Operation, Output, Return, Value, Violation};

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

/// Returns the first drain that lists a value before one that was enqueued earlier. The search cannot see that,
/// because the dequeues of one drain have the same times.
///
/// # Errors
/// A drain has a value that was enqueued twice, so that its order cannot be checked.
pub(super) fn reversed_drain(history: &History) -> Result<Option<Violation>, &'static str> {
    if history.data_type() != DataType::Queue {
        return Ok(None);
    }
    let mut enqueues = HashMap::<_, Vec<usize>>::new();
    let mut drains = BTreeMap::<_, Vec<_>>::new();
    for (number, Operation { client, key, op, call, returned }) in history.operations().enumerate() {
        match (op, returned) {
            (Op::Enq(value), _) => enqueues.entry((key, value)).or_default().push(number),
            (Op::Deq, Some(Return { at, output: Output::Value(value) })) if at > call => {
                drains.entry((call, history.client_name(client))).or_default().push((number, (key, value)));
            }
            _ => {}
        }
    }

    for drain in drains.values().filter(|drain| drain.len() > 1) {
        // Of the values so far, this one has the enqueue that was called last.
        let mut latest: Option<(u64, usize, usize)> = None;
        for (dequeue, value) in drain {
            let Some(&[enqueue]) = enqueues.get(value).map(Vec::as_slice) else {
                return Err("the order of a `drain` is unknown; enqueue each value once");
            };
            let Operation { key, call, returned, .. } = history.operation(enqueue);
            if let Some((later_call, later_enqueue, earlier_dequeue)) = latest
                && returned.is_some_and(|end| end.at < later_call)
            {
                let line = history.line(*dequeue);
                let reason =
                    format!("line {line}: a `drain` lists {} after a value that was enqueued later", value.1);
                let operations = vec![enqueue, later_enqueue, earlier_dequeue, *dequeue];
                return Ok(Some(Violation::new(*dequeue, key, reason, operations)));
            }
            latest = latest.max(Some((call, enqueue, *dequeue)));
        }
    }
    Ok(None)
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
