//! Says what may be wrong with the reading or the recording of a history, where that may be the only reason for a violation.
mod counter;

use std::collections::BTreeSet;

use synod_linearizability::{
    DataType, History, HistoryBuilder, Op, Options, Output, Value, Verdict, Violation, check,
};

/// Whether stores commonly begin with this value, without a write.
fn is_usual_start(value: &Value) -> bool {
    match value {
        Value::Number(number) => *number == 0,
        Value::Text(text) => ["", "0", "nil", "null"].contains(&&**text),
    }
}

/// How many steps the search for a hint may take: those of a few seconds.
const STEPS: u64 = 3_000_000;

/// The end of the sentence that says why the history is not linearizable: a flag with which it may be, or the question whether a part
/// of it is missing.
pub(super) fn of(
    history: &History,
    violation: &Violation,
    has_initial: bool,
    options: &Options,
) -> Option<String> {
    match history.data_type() {
        DataType::Register | DataType::CasRegister | DataType::KeyValue if !has_initial => {
            let mut unwritten = unwritten(history, violation);
            // Some formats name the initial value themselves, and then a flag with the same value would not help.
            unwritten.retain(|value| history.initial() != Some(value));
            let Some(start) = unwritten.iter().find(|value| is_usual_start(value)) else {
                // The value itself may be long, and is in the explanation.
                let is_unexplained = !unwritten.is_empty() && violation.mistake.is_none();
                return is_unexplained.then(|| {
                    "; nobody wrote that value: does the history begin in the middle, or is a client's file missing?".to_owned()
                });
            };
            let shown = match start {
                Value::Text(text) if text.is_empty() => "''".to_owned(),
                Value::Text(text) => text.to_string(),
                Value::Number(number) => number.to_string(),
            };
            Some(format!("; nobody wrote {start}: if that is what was there at first, say --initial {shown}"))
        }
        DataType::Lock => {
            let holds = |data_type| is_linearizable(history, data_type, None, options) == Some(true);
            if holds(DataType::FencedLock) {
                Some("; if only its owner may release it, say --model fenced-lock".to_owned())
            } else if holds(DataType::ReentrantLock) {
                Some("; if its owner may take it again, say --model reentrant-lock".to_owned())
            } else {
                None
            }
        }
        // This tries about ten readings of the numbers.
        DataType::Counter => counter::of(history, violation, has_initial, &options.clone().steps(STEPS / 10)),
        DataType::Bank if !has_initial => {
            let each = average_balance(history)?;
            let holds = is_linearizable(history, DataType::Bank, Some(each.into()), options) == Some(true);
            holds.then(|| format!("; if each account has {each} at first, say --initial {each}"))
        }
        _ => None,
    }
}

/// Says that a lock was released by somebody who did not have it, which a plain lock allows.
pub(super) fn on_owners(history: &History, options: &Options) -> Option<String> {
    let is_lock = history.data_type() == DataType::Lock;
    let is_broken = || is_linearizable(history, DataType::FencedLock, None, options) == Some(false);
    (is_lock && is_broken()).then(|| {
        "somebody released the lock who did not have it, which `lock` allows; --model fenced-lock does not".to_owned()
    })
}

/// Judges the history as one of another type, or with another start; `None`: it is no such history, or that takes too long.
fn is_linearizable(
    history: &History,
    data_type: DataType,
    initial: Option<Value>,
    options: &Options,
) -> Option<bool> {
    if !options.has_time() {
        return None;
    }
    let mut other = HistoryBuilder::default().data_type(data_type);
    if let Some(initial) = initial {
        other = other.initial(initial);
    }
    history.operations().try_for_each(|operation| other.push(operation)).ok()?;
    // Nobody reads why it is none.
    match check(&other.finish().ok()?, &options.clone().steps(STEPS).explain(false)) {
        Verdict::Linearizable { .. } => Some(true),
        Verdict::NotLinearizable(_) => Some(false),
        _ => None,
    }
}

/// Returns the average balance of the accounts, if it is a whole number. Transfers do not change it.
fn average_balance(history: &History) -> Option<i64> {
    let read = history.operations().find_map(|operation| match operation.returned?.output {
        Output::Array(balances) if !balances.is_empty() => Some(balances),
        _ => None,
    })?;
    let total = read.iter().try_fold(0_i64, |sum, balance| match balance {
        Value::Number(balance) => sum.checked_add(*balance),
        Value::Text(_) => None,
    })?;
    let accounts = read.len() as i64;
    (total % accounts == 0).then_some(total / accounts)
}

/// The values that the operations of the counterexample read and nobody ever wrote.
fn unwritten(history: &History, violation: &Violation) -> BTreeSet<Value> {
    let found = |&number: &usize| {
        let operation = history.operation(number);
        match (operation.op, operation.returned?.output) {
            (Op::Read | Op::Get, Output::Value(value)) => Some(value),
            (Op::Cas { from, .. }, Output::Bool(true)) => Some(from),
            _ => None,
        }
    };
    let is_written = |value: &Value| {
        history.operations().any(|operation| match &operation.op {
            Op::Write(written) | Op::Put(written) | Op::Append(written) => written == value,
            Op::Cas { to, .. } => to == value,
            _ => false,
        })
    };
    violation.counterexample.iter().filter_map(found).filter(|value| !is_written(value)).collect()
}
