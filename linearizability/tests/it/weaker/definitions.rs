//! The models by their definitions: all orders are tried, and all ways in which reads may have seen writes.
//!
//! This is the oracle for the weaker consistency models, after Biswas & Enea (2019). `so` is session order,
//! and `wr` is reads-from. An *arbitration* is a total order that contains both, and in which every other
//! write of the key that must be visible to a read precedes the write that it saw.
use synod_linearizability::{Consistency, History, Op, Operation, Output, Value};

use crate::brute_force::{self, Objects};

pub(super) fn satisfies(history: &History, model: Consistency) -> bool {
    match model {
        Consistency::Linearizable => brute_force::is_linearizable(history),
        Consistency::Sequential => is_sequential(history),
        _ => completions(history)
            .any(|operations| readings(&operations).iter().any(|reading| arbitration_exists(reading, model))),
    }
}

fn is_sequential(history: &History) -> bool {
    let operations = history.operations().collect::<Vec<_>>();
    let mut objects = Objects::new(history.data_type());
    let in_session = |one, other| is_before(&operations, one, other);
    brute_force::explains(&operations, &in_session, &mut vec![false; operations.len()], &mut objects)
}

/// Session order. Histories here have no two operations of a client at one moment.
fn is_before(operations: &[Operation], one: usize, other: usize) -> bool {
    operations[one].client == operations[other].client && operations[one].call < operations[other].call
}

/// Returns all ways in which operations without a response may have taken effect or not.
fn completions(history: &History) -> impl Iterator<Item = Vec<Operation>> {
    let all = history.operations().collect::<Vec<_>>();
    let open = (0..all.len()).filter(|&number| all[number].returned.is_none()).collect::<Vec<_>>();
    (0..1_u32 << open.len()).map(move |mask| {
        let took_place = |number: &usize| match open.iter().position(|other| other == number) {
            Some(bit) => mask >> bit & 1 == 1,
            None => true,
        };
        (0..all.len()).filter(took_place).map(|number| all[number].clone()).collect()
    })
}

/// Operations, with the write that each one saw. `source` is `None` if the operation reads nothing, and
/// `Some(None)` if it saw the initial value.
struct Reading {
    operations: Vec<Operation>,
    source: Vec<Option<Option<usize>>>,
}

/// Returns the value that an operation leaves behind; null is nothing.
pub(super) fn written(operation: &Operation) -> Option<Output> {
    let failed = operation.returned.as_ref().is_some_and(|end| end.output == Output::Bool(false));
    match &operation.op {
        Op::Write(value) | Op::Put(value) => Some(Output::Value(value.clone())),
        Op::Delete => Some(Output::Null),
        Op::Cas { to, .. } if !failed => Some(Output::Value(to.clone())),
        _ => None,
    }
}

/// Returns whether it may have seen this value, or `None` if it sees none.
pub(super) fn may_see(operation: &Operation, value: &Output) -> Option<bool> {
    let output = operation.returned.as_ref().map(|end| &end.output);
    let holds = |from: &Value| *value == Output::Value(from.clone());
    match (&operation.op, output) {
        (Op::Read | Op::Get, Some(seen)) => Some(seen == value),
        (Op::Cas { from, .. }, Some(Output::Bool(false))) => Some(!holds(from)),
        (Op::Cas { from, .. }, _) => Some(holds(from)),
        _ => None,
    }
}

/// Returns every way to choose, for each reading operation, a write or initial value that it may have seen.
fn readings(operations: &[Operation]) -> Vec<Reading> {
    let mut all = vec![Vec::new()];
    for (number, operation) in operations.iter().enumerate() {
        let sees = |value: &Output| may_see(operation, value);
        let choices = if sees(&Output::Null).is_none() {
            vec![None]
        } else {
            let beginning = (sees(&Output::Null) == Some(true)).then_some(Some(None));
            let writes = (0..operations.len()).filter(|&write| {
                let value = written(&operations[write]);
                write != number
                    && operations[write].key == operation.key
                    && value.is_some_and(|value| sees(&value) == Some(true))
            });
            beginning.into_iter().chain(writes.map(|write| Some(Some(write)))).collect()
        };

        let extended =
            |known: &Vec<_>| choices.iter().map(|choice| [&known[..], &[*choice]].concat()).collect();
        all = all.iter().flat_map(|known: &Vec<_>| -> Vec<_> { extended(known) }).collect();
    }
    all.into_iter().map(|source| Reading { operations: operations.to_vec(), source }).collect()
}

/// A relation between operations, and its algebra.
#[derive(Clone)]
struct Pairs(Vec<Vec<bool>>);

impl Pairs {
    fn of(count: usize, contains: impl Fn(usize, usize) -> bool) -> Self {
        Pairs((0..count).map(|one| (0..count).map(|other| contains(one, other)).collect()).collect())
    }

    fn has(&self, one: usize, other: usize) -> bool {
        self.0[one][other]
    }

    fn count(&self) -> usize {
        self.0.len()
    }

    /// Composes two relations.
    fn then(&self, next: &Pairs) -> Pairs {
        let count = self.count();
        Pairs::of(count, |one, other| {
            (0..count).any(|middle| self.has(one, middle) && next.has(middle, other))
        })
    }

    fn or(&self, more: &Pairs) -> Pairs {
        Pairs::of(self.count(), |one, other| self.has(one, other) || more.has(one, other))
    }

    fn or_same(&self) -> Pairs {
        Pairs::of(self.count(), |one, other| one == other || self.has(one, other))
    }

    fn transitive(&self) -> Pairs {
        (0..self.count()).fold(self.clone(), |closure, _| closure.or(&closure.then(self)))
    }
}

impl Reading {
    fn session(&self) -> Pairs {
        Pairs::of(self.operations.len(), |one, other| is_before(&self.operations, one, other))
    }

    fn reads_from(&self) -> Pairs {
        Pairs::of(self.operations.len(), |one, other| self.source[other] == Some(Some(one)))
    }

    /// Returns which writes must be visible to which reads.
    fn visible(&self, model: Consistency) -> Pairs {
        let so = self.session();
        let wr = self.reads_from();
        let count = self.operations.len();
        let is_write = |number: usize| written(&self.operations[number]).is_some();
        let to_writes = Pairs::of(count, |one, other| so.or_same().has(one, other) && is_write(other));

        match model {
            Consistency::Causal => so.or(&wr).transitive(),
            Consistency::ReadYourWrites => so,
            Consistency::MonotonicReads => wr.then(&so),
            Consistency::MonotonicWrites => so.then(&wr).then(&so.or_same()),
            _ => wr.then(&to_writes).transitive().then(&wr).then(&so.or_same()),
        }
    }

    /// Returns whether an order of these operations is one that the model asks for.
    fn is_arbitration(&self, visible: &Pairs, order: &[usize]) -> bool {
        let index = |number: usize| order.iter().position(|other| *other == number).expect("a whole order");
        let so_wr = self.session().or(&self.reads_from());
        let count = self.operations.len();
        let pairs = || (0..count).flat_map(|one| (0..count).map(move |other| (one, other)));

        let keeps_both = pairs().all(|(one, other)| !so_wr.has(one, other) || index(one) < index(other));
        keeps_both
            && pairs().all(|(write, read)| {
                let Some(source) = self.source[read] else { return true };
                let misses = write != read
                    && source != Some(write)
                    && visible.has(write, read)
                    && written(&self.operations[write]).is_some()
                    && self.operations[write].key == self.operations[read].key;
                !misses || source.is_some_and(|source| index(write) < index(source))
            })
    }
}

fn arbitration_exists(reading: &Reading, model: Consistency) -> bool {
    let visible = reading.visible(model);
    let before = reading.session().or(&reading.reads_from());
    permutations(reading.operations.len(), &before, &mut Vec::new(), &mut |order| {
        reading.is_arbitration(&visible, order)
    })
}

/// Returns whether `found` accepts some completion of `order` that respects `before`.
fn permutations(
    count: usize,
    before: &Pairs,
    order: &mut Vec<usize>,
    found: &mut impl FnMut(&[usize]) -> bool,
) -> bool {
    if order.len() == count {
        return found(order);
    }
    (0..count).any(|next| {
        let waits = (0..count).any(|other| before.has(other, next) && !order.contains(&other));
        if order.contains(&next) || waits {
            return false;
        }
        order.push(next);
        let is_found = permutations(count, before, order, found);
        order.pop();
        is_found
    })
}

/// Returns whether `order` has every answered operation, and is an arbitration for some choice of the writes
/// that the reads saw.
pub(super) fn is_arbitration(history: &History, model: Consistency, order: &[usize]) -> bool {
    let operations = order.iter().map(|&number| history.operation(number)).collect::<Vec<_>>();
    let straight = (0..order.len()).collect::<Vec<_>>();
    let is_complete = (0..history.len())
        .all(|number| history.operation(number).returned.is_none() || order.contains(&number));
    let readings = readings(&operations);
    is_complete && readings.iter().any(|reading| reading.is_arbitration(&reading.visible(model), &straight))
}

/// Returns whether no value is written twice to a key, and no key is deleted.
pub(super) fn is_unambiguous(history: &History) -> bool {
    let writes = history.operations().filter_map(|operation| Some((written(&operation)?, operation.key)));
    let writes = writes.collect::<Vec<_>>();
    let is_repeated =
        |index: usize| writes[index].0 == Output::Null || writes[..index].contains(&writes[index]);
    !(0..writes.len()).any(is_repeated)
}
