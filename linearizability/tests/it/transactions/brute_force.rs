//! Each isolation level by its definition: try every order of the transactions.
//!
//! This oracle knows no dependencies and no cycles. As in Crooks et al. (PODC 2017), an order of commits gives
//! a sequence of states, and a level says from which of them a transaction may read. A transaction of unknown
//! outcome may be left out.
//!
//! It covers up to six transactions, at all twelve levels.
use synod_linearizability::{
    Value,
    transactions::{Level, Model, Operation, Order, Status, Transaction, TransactionHistory},
};

/// Keys are the numbers below this.
pub(crate) const KEYS: usize = 3;

/// A register is a list of at most one value.
pub(crate) type State = [Vec<Value>; KEYS];

pub(crate) fn index(key: &Value) -> usize {
    let Value::Number(number) = key else { panic!("keys are numbers") };
    *number as usize
}

/// Returns whether the order says that one transaction comes before the other.
pub(crate) fn precedes(transactions: &[Transaction], order: Order, one: usize, other: usize) -> bool {
    let [a, b] = [one, other].map(|number| &transactions[number]);
    // An open transaction is its client's last.
    let moment = |each: &Transaction, number| (each.call, each.returned.unwrap_or(u64::MAX), number);
    let in_session = a.client == b.client && moment(a, one) < moment(b, other);
    let in_time = a.status == Status::Committed && a.returned.is_some_and(|at| at < b.call);
    match order {
        Order::Data => false,
        Order::Session => in_session,
        Order::RealTime => in_session || in_time,
    }
}

pub(crate) fn holds(history: &TransactionHistory, model: Model) -> bool {
    let first = std::array::from_fn(|_| Vec::from_iter(history.initial().cloned()));
    Execution { history, model, commits: Vec::new(), states: vec![first] }.can_finish()
}

struct Execution<'h> {
    history: &'h TransactionHistory,
    model: Model,
    commits: Vec<usize>,
    /// The state before each commit, and the one after the last.
    states: Vec<State>,
}

impl<'h> Execution<'h> {
    fn can_finish(&mut self) -> bool {
        let all = self.history.transactions();
        let left: Vec<usize> = (0..all.len()).filter(|number| !self.commits.contains(number)).collect();
        let is_due = |number: &&usize| all[**number].status == Status::Committed;
        if !left.iter().any(|number| is_due(&number)) && self.explains_dirty_reads() {
            return true;
        }

        for &next in left.iter().filter(|&&next| all[next].status != Status::Aborted) {
            let must_wait = left.iter().filter(is_due).any(|&other| self.precedes(other, next));
            if must_wait || !self.may_commit(next) {
                continue;
            }

            let mut state = self.latest().clone();
            for (key, value) in self.writes(next) {
                self.write(&mut state[key], value);
            }
            self.commits.push(next);
            self.states.push(state);
            if self.can_finish() {
                return true;
            }
            self.commits.pop();
            self.states.pop();
        }
        false
    }

    fn may_commit(&self, number: usize) -> bool {
        match self.model.level {
            Level::ReadUncommitted => true,
            Level::ReadCommitted => self.reads_committed_states(number),
            // Cerone et al. (CONCUR 2015): the snapshot has all predecessors, and all writers of the same keys.
            Level::SnapshotIsolation => (0..self.states.len()).any(|snapshot| {
                let may_miss = |&other: &usize| {
                    let is_shared = |(key, _)| self.writes(other).any(|(same, _)| same == key);
                    !self.precedes(other, number) && !self.writes(number).any(is_shared)
                };
                self.commits[snapshot..].iter().all(may_miss) && self.runs_on(number, &self.states[snapshot])
            }),
            Level::Serializable => self.runs_on(number, self.latest()),
        }
    }

    /// Returns whether the transaction reads what it says, if it runs alone on this state.
    fn runs_on(&self, number: usize, state: &State) -> bool {
        let mut state = state.clone();
        for operation in self.operations(number) {
            let list = &mut state[index(operation.key())];
            match operation {
                Operation::Append { value, .. } => self.write(list, value),
                Operation::Read { list: Some(found), .. } if found != list => return false,
                Operation::Read { .. } => {}
            }
        }
        true
    }

    /// Returns whether each read finds its own transaction's writes to the key, or without any, some earlier
    /// state.
    fn reads_committed_states(&self, number: usize) -> bool {
        let mut own = self.latest().clone();
        let mut is_written = [false; KEYS];
        for operation in self.operations(number) {
            let key = index(operation.key());
            match operation {
                Operation::Append { value, .. } => {
                    self.write(&mut own[key], value);
                    is_written[key] = true;
                }
                Operation::Read { list: Some(found), .. } => {
                    let readable =
                        if is_written[key] { std::slice::from_ref(&own) } else { &self.states[..] };
                    if !readable.iter().any(|state| state[key] == *found) {
                        return false;
                    }
                }
                Operation::Read { list: None, .. } => {}
            }
        }
        true
    }

    /// Checks what even read uncommitted asks (Adya's PL-1): a read finds only what somebody wrote, and a list
    /// shows the committed appends in the order of their commits. This needs the final state.
    fn explains_dirty_reads(&self) -> bool {
        self.commits.iter().flat_map(|&number| self.operations(number)).all(|operation| {
            let Operation::Read { key, list: Some(found) } = operation else { return true };
            let key = index(key);
            let is_written = |value: &Value| {
                self.history.initial() == Some(value)
                    || (0..self.history.len()).any(|number| self.writes(number).any(|it| it == (key, value)))
            };
            let is_single = |value: &Value| found.iter().filter(|other| *other == value).count() == 1;

            let whole = &self.latest()[key];
            let committed = found.iter().filter(|value| whole.contains(value));
            (self.history.has_registers() || committed.zip(whole).all(|(one, other)| one == other))
                && found.iter().all(|value| is_written(value) && is_single(value))
        })
    }

    fn write(&self, list: &mut Vec<Value>, value: &Value) {
        if self.history.has_registers() {
            list.clear();
        }
        list.push(value.clone());
    }

    fn latest(&self) -> &State {
        &self.states[self.commits.len()]
    }

    fn precedes(&self, one: usize, other: usize) -> bool {
        precedes(self.history.transactions(), self.model.order, one, other)
    }

    fn operations(&self, number: usize) -> &'h [Operation] {
        &self.history.transactions()[number].operations
    }

    fn writes(&self, number: usize) -> impl Iterator<Item = (usize, &'h Value)> + use<'h> {
        self.operations(number).iter().filter_map(|operation| match operation {
            Operation::Append { key, value } => Some((index(key), value)),
            Operation::Read { .. } => None,
        })
    }
}
