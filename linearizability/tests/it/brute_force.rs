//! Linearizability by its definition: is there an order that respects real time and each client's order, and
//! explains every response?
//!
//! All orders are tried, with types of its own that share nothing with the crate.
use synod_linearizability::{DataType, History, Op, Operation, Output, Value};

pub(crate) fn is_linearizable(history: &History) -> bool {
    let operations = history.operations().collect::<Vec<_>>();
    let returns = |number: usize| operations[number].returned.as_ref().map_or(u64::MAX, |end| end.at);
    // A client has one operation at a time, even if two of them have the same times.
    let session_key = |number: usize| (operations[number].call, returns(number), number);
    let is_before = |one: usize, other: usize| {
        returns(one) < operations[other].call
            || operations[one].client == operations[other].client && session_key(one) < session_key(other)
    };
    explains(
        &operations,
        &is_before,
        &mut vec![false; operations.len()],
        &mut Objects::new(history.data_type()),
    )
}

/// Returns whether the operations that are not `done` can follow in an order that respects `is_before`.
pub(crate) fn explains(
    operations: &[Operation],
    is_before: &impl Fn(usize, usize) -> bool,
    done: &mut [bool],
    objects: &mut Objects,
) -> bool {
    if (0..operations.len()).all(|number| done[number] || operations[number].returned.is_none()) {
        return true;
    }

    for next in 0..operations.len() {
        if done[next] || (0..operations.len()).any(|other| !done[other] && is_before(other, next)) {
            continue;
        }
        let before = objects.clone();
        let answer = objects.apply(&operations[next]);
        let fits = operations[next].returned.as_ref().is_none_or(|end| end.output == answer);
        done[next] = true;
        let found = fits && explains(operations, is_before, done, objects);
        done[next] = false;
        *objects = before;
        if found {
            return true;
        }
    }
    false
}

/// What each key holds: the values of a container in the order in which they came, one value of a register, a
/// balance for each account.
#[derive(Clone)]
pub(crate) struct Objects {
    data_type: DataType,
    objects: Vec<(Option<Value>, Vec<Value>)>,
}

/// How many accounts the random histories of a bank have.
pub(crate) const ACCOUNTS: usize = 5;

impl Objects {
    pub(crate) fn new(data_type: DataType) -> Self {
        Objects { data_type, objects: Vec::new() }
    }

    pub(crate) fn apply(&mut self, operation: &Operation) -> Output {
        let index = self.objects.iter().position(|(key, _)| *key == operation.key).unwrap_or_else(|| {
            let initial = match self.data_type {
                // A fenced lock holds its last fence before its owner.
                DataType::Counter | DataType::FencedLock => vec![0.into()],
                DataType::Bank => vec![10.into(); ACCOUNTS],
                _ => Vec::new(),
            };
            self.objects.push((operation.key.clone(), initial));
            self.objects.len() - 1
        });

        let contents = &mut self.objects[index].1;
        let reported = operation.returned.as_ref().map(|end| &end.output);
        match &operation.op {
            // An increment may return a bare acknowledgement.
            op @ (Op::Inc(_) | Op::FetchAdd(_)) => {
                let sum = apply(contents, false, op);
                if reported == Some(&Output::Null) { Output::Null } else { sum }
            }
            Op::Acquire { owner } | Op::Release { owner } => {
                lock(contents, self.data_type, matches!(operation.op, Op::Acquire { .. }), owner, reported)
            }
            op => apply(contents, self.data_type == DataType::AppendLog, op),
        }
    }
}

/// Applies an acquire or a release. `contents` has the last fencing token, if the lock has tokens,
/// and then the owner once for each hold. Any greater token is valid, so the recorded one is returned.
fn lock(
    contents: &mut Vec<Value>,
    kind: DataType,
    is_acquire: bool,
    owner: &Value,
    reported: Option<&Output>,
) -> Output {
    let first = usize::from(kind == DataType::FencedLock);
    let is_mine = kind == DataType::Lock || contents.get(first) == Some(owner);
    let is_free = contents.len() == first;

    if !is_acquire {
        if !is_free && is_mine {
            contents.pop();
        }
        return Output::Bool(!is_free && is_mine);
    }

    if !(is_free || kind == DataType::ReentrantLock && is_mine) {
        return Output::Bool(false);
    }
    contents.push(owner.clone());
    if kind != DataType::FencedLock {
        return Output::Bool(true);
    }

    let next = number(&contents[0]) + 1;
    let fence = match reported {
        Some(Output::Value(fence)) if number(fence) >= next => number(fence),
        _ => next,
    };
    contents[0] = fence.into();
    if reported == Some(&Output::Bool(true)) { Output::Bool(true) } else { Output::Value(fence.into()) }
}

fn apply(contents: &mut Vec<Value>, is_log: bool, op: &Op) -> Output {
    let taken = |value: Option<Value>| value.map_or(Output::Null, Output::Value);

    match op {
        Op::Write(value) | Op::Put(value) => *contents = vec![value.clone()],
        Op::Delete => contents.clear(),
        Op::Append(value) if is_log => contents.push(value.clone()),
        Op::Append(value) => {
            let before = contents.pop().map(|value| text(&value)).unwrap_or_default();
            contents.push((before + &text(value)).into());
        }
        Op::Enq(value) | Op::Push(value) | Op::Insert(value) => contents.push(value.clone()),
        Op::Inc(amount) | Op::FetchAdd(amount) => {
            let before = contents.first().map_or(0, number);
            *contents = vec![(before + amount).into()];
            return Output::Value(if matches!(op, Op::Inc(_)) { before + amount } else { before }.into());
        }
        Op::Read if is_log || contents.len() > 1 => return Output::Array(contents.clone()),
        Op::Read | Op::Get => return taken(contents.first().cloned()),
        Op::Cas { from, to } => {
            let matches = contents.first() == Some(from);
            if matches {
                *contents = vec![to.clone()];
            }
            return Output::Bool(matches);
        }
        Op::Deq if contents.is_empty() => return Output::Null,
        Op::Deq => return Output::Value(contents.remove(0)),
        Op::Pop => return taken(contents.pop()),
        Op::DeleteMin => {
            let min = (0..contents.len()).min_by_key(|&index| contents[index].clone());
            return taken(min.map(|index| contents.remove(index)));
        }
        Op::Contains(value) => return Output::Bool(contents.contains(value)),
        Op::Add(value) | Op::Remove(value) => {
            let had = contents.contains(value);
            contents.retain(|other| other != value);
            if matches!(op, Op::Add(_)) {
                contents.push(value.clone());
            }
            return Output::Bool(had == matches!(op, Op::Remove(_)));
        }
        Op::Transfer { from, to, amount } => {
            let (from, to, amount) = (*from as usize, *to as usize, i64::from(*amount));
            if number(&contents[from]) < amount {
                return Output::Bool(false);
            }
            contents[from] = (number(&contents[from]) - amount).into();
            contents[to] = (number(&contents[to]) + amount).into();
            return Output::Bool(true);
        }
        other => panic!("{other} is unknown here"),
    }
    Output::Null
}

fn number(value: &Value) -> i64 {
    match value {
        Value::Number(number) => *number,
        Value::Text(text) => text.parse().unwrap_or_else(|_| panic!("{text} is not a number")),
    }
}

fn text(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Text(text) => text.to_string(),
    }
}
