//! A resource that outlives its manager, fails when it is told to, and asserts the rules that `Resource`
//! promises it.
use std::{
    cell::RefCell,
    collections::{BTreeMap, VecDeque},
    panic::resume_unwind,
    rc::Rc,
};

use synod_atomic_commit::{
    TxnId,
    resource::{Resource, Vote},
};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    /// The call returns an error.
    Error,
    /// The caller's process dies.
    Kill,
}

/// The database stores unique numbers, and refuses negative ones. An output is the number as text.
#[derive(Clone, Default)]
pub(crate) struct Database(pub(crate) Rc<RefCell<State>>);

#[derive(Clone, Default)]
pub(crate) struct State {
    pub(crate) committed: Vec<i64>,
    pub(crate) prepared: BTreeMap<TxnId, i64>,
    /// Each call takes one entry before its effect, and one after it.
    pub(crate) faults: VecDeque<Option<Fault>>,
    /// The ids of the commits, if the database keeps them for `has_committed`.
    pub(crate) journal: Option<Vec<TxnId>>,
    is_connected: bool,
}

impl Database {
    pub(crate) fn with_journal() -> Database {
        Database(Rc::new(RefCell::new(State { journal: Some(Vec::new()), ..State::default() })))
    }

    /// Returns a copy that gets no later changes.
    pub(crate) fn standby(&self) -> Database {
        Database(Rc::new(RefCell::clone(&self.0)))
    }

    fn call<T>(&self, run: impl FnOnce(&mut State) -> T) -> Result<T, String> {
        let state = &mut *self.0.borrow_mut();
        assert!(state.is_connected, "`in_doubt` must be the first call, also after an error");
        state.inject()?;
        let result = run(state);
        state.inject().map(|()| result)
    }
}

impl State {
    fn inject(&mut self) -> Result<(), String> {
        let Some(fault) = self.faults.pop_front().flatten() else { return Ok(()) };
        self.is_connected = false;
        match fault {
            Fault::Error => Err("connection lost".into()),
            Fault::Kill => resume_unwind(Box::new(fault)),
        }
    }
}

impl Resource for Database {
    type Work = i64;
    type Output = String;
    type Refusal = i64;
    type Error = String;

    fn prepare(&mut self, txn: TxnId, value: &i64) -> Result<Vote<String, i64>, String> {
        assert_eq!(TxnId::from_name(&txn.to_name()), Some(txn));
        self.call(|state| {
            if *value < 0 {
                return Vote::No(*value);
            }
            assert_eq!(state.prepared.insert(txn, *value), None, "{txn} is prepared twice");
            Vote::Yes(value.to_string())
        })
    }

    fn commit(&mut self, txn: TxnId) -> Result<(), String> {
        self.call(|state| {
            let value = state.prepared.remove(&txn).expect("only a prepared transaction commits");
            assert!(!state.committed.contains(&value), "{value} commits twice");
            state.committed.push(value);
            if let Some(journal) = &mut state.journal {
                journal.push(txn);
            }
        })
    }

    fn abort(&mut self, txn: TxnId) -> Result<(), String> {
        self.call(|state| {
            assert!(state.prepared.remove(&txn).is_some(), "only a prepared transaction aborts")
        })
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>, String> {
        self.0.borrow_mut().is_connected = true;
        self.call(|state| state.prepared.keys().copied().collect())
    }

    fn has_committed(&mut self, txn: TxnId) -> Result<Option<bool>, String> {
        self.call(|state| state.journal.as_ref().map(|journal| journal.contains(&txn)))
    }
}
