//! Suggests mistakes in the parsing or recording of a history that could explain a violation.
//!
//! Each hint checks the history again under another assumption, such as another initial value.
mod counter;

use synod_linearizability::{
    DataType, History, HistoryBuilder, Op, Operation, Options, Output, Value, Verdict, Violation, check,
    outcomes::{argument, flag},
};

/// Returns whether stores commonly begin with this value, without a write.
fn is_common_initial_value(value: &Value) -> bool {
    match value {
        Value::Number(number) => *number == 0,
        Value::Text(text) => ["", "0", "nil", "null"].contains(&&**text),
    }
}

/// The step limit of the search for a hint, which amounts to a few seconds.
const STEPS: u64 = 3_000_000;

/// Returns a hint to append to the violation: a flag that may make the history linearizable, or the question
/// whether part of it is missing.
pub(super) fn of(
    history: &History,
    violation: &Violation,
    has_initial: bool,
    options: &Options,
) -> Option<String> {
    match history.data_type() {
        DataType::Register | DataType::CasRegister | DataType::KeyValue if !has_initial => {
            initial_value_hint(history, violation, options)
        }
        DataType::Lock => other_lock(history, violation, options),
        // This tries about ten readings of the numbers.
        DataType::Counter => counter::of(history, violation, has_initial, &options.clone().steps(STEPS / 10)),
        DataType::Bank if !has_initial => {
            let each = average_balance(history)?;
            let other = HistoryBuilder::default().data_type(DataType::Bank).initial(each.into());
            explains_blamed(history, violation, other, options)?
                .then(|| format!("; if each account starts with {each}, pass --initial {each}"))
        }
        _ => None,
    }
}

/// Suggests an initial value that explains the blamed response, or asks whether writes are missing.
fn initial_value_hint(history: &History, violation: &Violation, options: &Options) -> Option<String> {
    let blamed = history.operation(violation.stuck);
    let found = match (blamed.op, blamed.returned?.output) {
        (Op::Read | Op::Get | Op::GetAndSet(_), Output::Value(value))
        | (Op::Cas { from: value, .. }, Output::Bool(true)) => value,
        _ => return None,
    };
    // Some formats name the initial value themselves, and then a flag with the same value would not help.
    if history.initial() == Some(&found) {
        return None;
    }

    let may_write = |operation: Operation| match operation.op {
        Op::Write(written) | Op::Put(written) | Op::GetAndSet(written) | Op::Cas { to: written, .. } => {
            written == found
        }
        Op::Append(part) => found.characters().contains(&part.characters()),
        Op::Inc(_) | Op::FetchAdd(_) => true,
        _ => false,
    };
    // If `mistake` is set, the explanation already names a cause, such as a failed write of this value.
    let is_unwritten =
        violation.mistake.is_none() && !history.operations().filter(|it| it.key == blamed.key).any(may_write);

    let other = HistoryBuilder::default().data_type(history.data_type()).initial(found.clone());
    if is_common_initial_value(&found)
        && explains_blamed(history, violation, other, options).unwrap_or(is_unwritten)
    {
        let shown = Some(found.characters()).filter(|text| !text.is_empty()).unwrap_or("''".to_owned());
        return Some(if is_unwritten {
            format!("; no operation wrote {found}: if that is the initial value, pass --initial {shown}")
        } else {
            format!("; if {found} is the initial value, pass --initial {shown}")
        });
    }

    let other = HistoryBuilder::default().data_type(history.data_type()).initial(found.clone());
    let text = found.characters();
    if is_unwritten && text.len() <= 40 && explains_blamed(history, violation, other, options) == Some(true) {
        let absent = flag("value", &text, "absent");
        // A separate word that begins with a hyphen would be taken for a flag.
        let initial =
            format!("--initial{}{}", if text.starts_with('-') { '=' } else { ' ' }, argument(&text));
        return Some(format!(
            "; no operation wrote that value: does the history begin in the middle? If it is the initial value, pass {initial}; \
             if it stands for no value, pass {absent}"
        ));
    }

    // The value itself may be long, and is in the explanation.
    is_unwritten.then(|| {
        "; no operation wrote that value: does the history begin in the middle, or is a client's file missing?"
            .to_owned()
    })
}

/// Names a lock with owners, if that explains the blamed answer. The history may still go wrong later.
fn other_lock(history: &History, violation: &Violation, options: &Options) -> Option<String> {
    let of_type = |data_type| HistoryBuilder::default().data_type(data_type);
    let explains = |data_type| explains_blamed(history, violation, of_type(data_type), options);
    let is_linearizable_as =
        |data_type| is_linearizable(history.operations(), of_type(data_type), options) == Some(true);

    // A refused release is the only response that a lock with owners allows and a plain lock does not. So if
    // the search is undecided, any refused release counts as evidence of owners.
    let is_refused = |operation: Operation| {
        matches!(operation.op, Op::Release { .. })
            && operation.returned.is_some_and(|answer| answer.output == Output::Bool(false))
    };
    let is_fenced = explains(DataType::FencedLock).unwrap_or_else(|| history.operations().any(is_refused));

    // If a fenced lock explains the blamed response, a reentrant one is suggested only if it alone explains
    // the whole history.
    let is_reentrant = if is_fenced {
        !is_linearizable_as(DataType::FencedLock) && is_linearizable_as(DataType::ReentrantLock)
    } else {
        explains(DataType::ReentrantLock) == Some(true)
    };
    if is_reentrant {
        Some("; if its owner may take it again, pass --model reentrant-lock".to_owned())
    } else {
        is_fenced.then(|| "; if only its owner may release it, pass --model fenced-lock".to_owned())
    }
}

/// Returns whether a lock's history would be wrong if only its owner could release it.
pub(super) fn depends_on_owners(history: &History, options: &Options) -> bool {
    let fenced = HistoryBuilder::default().data_type(DataType::FencedLock);
    history.data_type() == DataType::Lock
        && is_linearizable(history.operations(), fenced, options) == Some(false)
}

/// Checks the history up to the blamed response with the settings of `other`. Later responses count as
/// pending.
fn explains_blamed(
    history: &History,
    violation: &Violation,
    other: HistoryBuilder,
    options: &Options,
) -> Option<bool> {
    let end = history.operation(violation.stuck).returned?.at;
    let called = history.operations().filter(|operation| operation.call <= end);
    let until_then =
        called.map(|it| Operation { returned: it.returned.filter(|answer| answer.at <= end), ..it });
    is_linearizable(until_then, other, options)
}

/// Checks operations with the type and initial value of `other`. Returns `None` if they do not fit it, or the
/// check takes too long.
fn is_linearizable(
    operations: impl Iterator<Item = Operation>,
    mut other: HistoryBuilder,
    options: &Options,
) -> Option<bool> {
    if !options.has_time() {
        return None;
    }
    for operation in operations {
        other.push(operation).ok()?;
    }
    // An explanation would not be shown.
    match check(&other.finish().ok()?, &options.clone().steps(STEPS).explain(false)) {
        Verdict::Linearizable { .. } => Some(true),
        Verdict::NotLinearizable(_) => Some(false),
        _ => None,
    }
}

/// Returns the average balance of the accounts, if it is a whole number and most reads agree on it. Transfers
/// do not change it.
fn average_balance(history: &History) -> Option<i64> {
    let total = |operation: Operation| {
        let Output::Array(balances) = operation.returned?.output else { return None };
        let total = balances.iter().try_fold(0_i64, |sum, balance| match balance {
            Value::Number(balance) => sum.checked_add(*balance),
            Value::Text(_) => None,
        })?;
        Some((total, balances.len() as i64))
    };
    let totals = history.operations().filter_map(total).collect::<Vec<_>>();
    let (default, accounts) = *totals.first()?;
    let is_majority = 2 * totals.iter().filter(|(total, _)| *total == default).count() > totals.len();
    (is_majority && default.checked_rem(accounts)? == 0).then(|| default / accounts)
}
