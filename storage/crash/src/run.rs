//! Runs a workload from one crash to the next, and checks what each recovery finds.
//!
//! Each lifetime of the store, from its opening to the next crash, runs as one simulated process.
use std::{
    panic::{self, AssertUnwindSafe},
    rc::Rc,
};

use crate::{
    Durability, Error, Fault, Rng, SimFolder, Subject,
    disk::{Disk, Kept},
};

const HINT: &str = "\nan earlier recovery showed more: sync that in `open`, or set `SYNCS_ON_OPEN` to false";

/// A workload between two processes. The tester copies it to try several futures.
pub(crate) struct Run<'a, S: Subject> {
    subject: &'a S,
    ops: &'a [S::Op],
    /// The index of the next operation.
    next: usize,
    pub(crate) disk: Disk,
    /// The states that recovery may find: the last durable one first, and then one for each later operation.
    allowed: Vec<Rc<S::Model>>,
    /// The earlier states that only [`Subject::SYNCS_ON_OPEN`] rules out.
    superseded: Vec<Rc<S::Model>>,
    /// Descriptions of the crashes so far.
    pub(crate) crashes: Vec<Rc<str>>,
}

/// The file operations of one process.
pub(crate) struct Trace {
    /// For each operation, whether it changes the disk.
    pub(crate) changes: Vec<bool>,
    /// The number of operations that recovery took.
    pub(crate) recovery: usize,
    /// The numbers of the operations that make a file longer.
    pub(crate) growths: Vec<usize>,
    /// The process has ended with a power failure, and the caller must call [`Run::lose_power`].
    pub(crate) has_lost_power: bool,
}

/// A fault, and the number of its file operation.
#[derive(Clone, Copy)]
pub(crate) enum Event {
    Fault(Fault, usize),
    FullDisk(usize),
}

impl<'a, S: Subject> Run<'a, S> {
    pub(crate) fn new(subject: &'a S, ops: &'a [S::Op]) -> Self {
        let (disk, superseded, crashes) = Default::default();
        Run { subject, ops, next: 0, disk, allowed: vec![Rc::default()], superseded, crashes }
    }

    pub(crate) fn fork(&self) -> Self {
        let allowed = self.allowed.clone();
        let superseded = self.superseded.clone();
        Run { disk: self.disk.clone(), allowed, superseded, crashes: self.crashes.clone(), ..*self }
    }

    /// Drops the rest of the workload, so that later processes only recover.
    pub(crate) fn end_workload(&mut self) {
        self.ops = &self.ops[..self.next];
    }

    /// Runs one process: it recovers, and goes on with the workload. The power fails after its last
    /// operation, unless the fault has ended it before. An error says which guarantee the store has violated.
    pub(crate) fn process(&mut self, event: Option<Event>, rng: &mut Rng) -> Result<Trace, String> {
        let folder = SimFolder::with(std::mem::take(&mut self.disk));
        match event {
            Some(Event::Fault(fault, at)) => folder.inject(fault, at, rng.next_u64()),
            Some(Event::FullDisk(at)) => folder.state().fills = Some((at, rng.next_u64())),
            None => {}
        }
        let mut recovery = 0;
        let mut current_op = None;
        let mut store: Option<S::Store> = None;
        let ended = panic::catch_unwind(AssertUnwindSafe(|| {
            folder.begin_call();
            let store = store.insert(self.subject.open(folder.clone())?);
            recovery = folder.state().changes.len();
            self.work(store, &folder, &mut current_op)
        }));
        // A crash runs no destructor, so the store's destructor must not reach the disk, and its panic does
        // not count.
        folder.state().is_dead = true;
        let _ = panic::catch_unwind(AssertUnwindSafe(|| drop(store)));
        let ended = ended.unwrap_or_else(|panic| {
            let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
            Err(Error::Wrong(format!("a panic: {}", text.unwrap_or("no message"))))
        });
        let state = std::mem::take(&mut *folder.state());
        self.disk = state.disk;
        // The process may have ended before the planned fault.
        let planned = state.plan.filter(|_| state.hit.is_some()).map(|(fault, ..)| fault);
        let fault = planned.or(state.is_full.then_some(Fault::IoError));
        if let (Some(fault), Some(hit)) = (fault, state.hit) {
            let what = match fault {
                Fault::PowerFailure => "the power fails before",
                Fault::Kill => "the process is killed before",
                Fault::IoError if state.is_full => "the disk is too full for",
                Fault::IoError => "an I/O error hits",
            };
            let current_op = current_op.map_or("recovery".into(), |index| format!("operation {}", index + 1));
            self.crashes.push(format!("in {current_op}, {what}: {hit}").into());
        }
        let has_lost_power =
            fault == Some(Fault::PowerFailure) || (fault != Some(Fault::Kill) && ended.is_ok());
        match (ended, fault) {
            // A real process would have done nothing after its crash, so its last result does not count.
            (_, Some(Fault::PowerFailure | Fault::Kill)) => {}
            (Err(Error::Wrong(what)), _) => return Err(what),
            (Err(Error::Store(what)), None) => return Err(format!("an error without a fault: {what}")),
            (Err(_), Some(Fault::IoError)) => self.crashes.push("the process restarts".into()),
            (Ok(()), _) => self.crashes.push("the power fails while the store is idle".into()),
        }
        Ok(Trace { changes: state.changes, recovery, growths: state.growths, has_lost_power })
    }

    pub(crate) fn lose_power(&mut self, kept: Kept, has_garbage: bool, rng: &mut Rng) {
        let lost = self.disk.lose_power(kept, has_garbage, rng);
        if !lost.is_empty() {
            self.crashes.push(format!("the disk loses {}", lost.join(", ")).into());
        }
    }

    /// Checks the recovered store, and runs the rest of the workload. `current_op` follows the operations
    /// until the fault has hit one.
    fn work(
        &mut self,
        store: &mut S::Store,
        folder: &SimFolder,
        current_op: &mut Option<usize>,
    ) -> Result<(), Error> {
        let found = self.read(store, folder)?;
        let Some(index) = self.allowed.iter().rposition(|state| **state == found) else {
            let allowed = &self.allowed;
            let was_shown = self.superseded.iter().any(|state| **state == found);
            let hint = if was_shown { HINT } else { "" };
            let problem = format!("recovery finds {found:?}, but must find one of {allowed:?}{hint}");
            return Err(Error::Wrong(problem));
        };
        let mut model = self.allowed[index].clone();
        self.allowed.truncate(index + 1);
        // A store that syncs when it opens has made this state durable, so no later recovery may find an
        // earlier one.
        if S::SYNCS_ON_OPEN {
            self.superseded.extend(self.allowed.drain(..index));
        }
        let first = self.next;
        let mut errors = 0;
        while let Some(op) = self.ops.get(self.next) {
            if folder.state().hit.is_none() {
                *current_op = Some(self.next);
            }
            self.next += 1;
            let mut after = model.clone();
            self.subject.update(Rc::make_mut(&mut after), op);
            if self.allowed.last() != Some(&after) {
                self.allowed.push(after.clone());
            }
            folder.begin_call();
            match self.subject.run(store, op, &after) {
                _ if folder.state().is_dead => return Ok(()),
                Ok(Durability::Synced) => {
                    (self.allowed, self.superseded, model) = (vec![after.clone()], vec![], after)
                }
                Ok(Durability::Unsynced) => model = after,
                // After an I/O error the program goes on. A store that keeps refusing is restarted.
                Err(Error::Store(_)) if errors < 2 && folder.state().hit.is_some() => {
                    errors += 1;
                    model = self.expect(store, folder, &[model, after])?;
                }
                Err(error) => return Err(error),
            }
        }
        if self.next > first { self.expect(store, folder, &[model]).map(drop) } else { Ok(()) }
    }

    /// Returns the one of these states that the running store has.
    fn expect(
        &self,
        store: &mut S::Store,
        folder: &SimFolder,
        states: &[Rc<S::Model>],
    ) -> Result<Rc<S::Model>, Error> {
        let found = self.read(store, folder)?;
        let state = states.iter().find(|state| ***state == found).cloned();
        state.ok_or_else(|| Error::Wrong(format!("the store has {found:?}, but must have one of {states:?}")))
    }

    fn read(&self, store: &mut S::Store, folder: &SimFolder) -> Result<S::Model, Error> {
        if folder.state().is_dead {
            return Err(Error::Store("the process has crashed".into()));
        }
        folder.begin_call();
        // The tester's own reads must neither count as file operations nor fail.
        folder.state().is_paused = true;
        let found = self.subject.read(store);
        folder.state().is_paused = false;
        found
    }
}
