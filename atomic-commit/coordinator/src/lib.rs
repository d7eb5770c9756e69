//! Two-phase commit across your own databases or services, from one process.
//!
//! Implement [`Resource`] for each kind of store, and give them to a [`Coordinator`]. After a crash, opening
//! the same folder commits or aborts whatever was left prepared. A transaction whose outcome the log cannot
//! prove stays prepared, and is reported.
//!
//! ```
//! use synod_atomic_commit::{Key, MicroOp, resource::Lists};
//! use synod_atomic_commit_coordinator::{Coordinator, Outcome};
//!
//! # let folder = tempfile::tempdir()?;
//! let resources = [("east", Lists::default()), ("west", Lists::default())];
//! let mut coordinator = Coordinator::open(&folder, resources)?;
//! let ops = |value| vec![MicroOp::Append { key: Key(0), value }, MicroOp::Read { key: Key(0) }];
//! match coordinator.execute([("east", ops(7)), ("west", ops(8))])? {
//!     Outcome::Committed(outputs) => assert_eq!(*outputs["west"][0], [8]),
//!     refused => panic!("{refused:?}"),
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Runs are validated against `tla/atomic-commit/Coordinator.tla`, which has wrong addresses and old copies
//! of the folder. Only tests cover standbys, acknowledgements, eviction, a copy within a transaction,
//! `latest`, `accept_loss` and upgrades.
#![warn(missing_docs)]
use std::{
    collections::BTreeMap,
    fmt,
    hash::{BuildHasher, RandomState},
    mem,
    path::Path,
};

use synod_atomic_commit::{Decision, Run, resource::OutcomeOf};
pub use synod_atomic_commit::{
    TxnId,
    resource::{Outcome, Resource, Vote},
};

mod error;
pub use error::Error;

mod ledger;
mod recovery;

mod member;
use member::{Member, by_name, in_order_of_log};

mod store;
use store::{Change, Store};

mod stored;

/// Runs one transaction at a time across named resources. A coordinator blocks in each call, and starts no
/// thread.
///
/// In each [`TxnId`], the client identifies the log, the number is [`next_number`](Self::next_number), and
/// the run identifies the call of [`open`](Self::open).
///
/// A name that begins with `0-` comes from a log that had no id, and recorded no beginnings. After its
/// upgrade, such a log aborts the name that it would have used next, even if another log or a newer copy has
/// used it. An abort that it has dropped in a checkpoint is [`Error::InDoubt`].
pub struct Coordinator<R: Resource> {
    members: Vec<Member<R>>,
    store: Store<R::Output, R::Refusal>,
    /// The incarnation number is random, because a counter would repeat in two copies of a folder.
    run: Run,
    /// This flag stays set after a panic or a failed write, when the state of the resources or of the log is
    /// unknown.
    is_busy: bool,
}

impl<R: Resource> Coordinator<R> {
    /// Opens or creates the log in `folder`, locks it, and finishes the transactions that a crash has left
    /// prepared.
    ///
    /// The log knows resources by name. Later calls may add resources, and must keep all earlier ones. A
    /// known resource that is down, or that disagrees with the log, does not prevent opening:
    /// [`recover`](Self::recover) reports it.
    ///
    /// The coordinator asks `has_committed` here and after an error, and only for a resource's latest commit.
    /// After an upgrade or `accept_loss`, it has nothing to ask for until the next commit.
    ///
    /// # Errors
    /// The log cannot be opened, or a name is missing or repeated. Or a resource that is new to the log is
    /// down, or has a prepared transaction, whose outcome only another log can know.
    pub fn open(
        folder: impl AsRef<Path>,
        resources: impl IntoIterator<Item = (impl AsRef<str>, R)>,
    ) -> Result<Self, Error<R::Error>> {
        let mut store = Store::open(folder.as_ref())?;
        let members = in_order_of_log(folder.as_ref(), &store.state.names, by_name(resources)?)?;
        store.start(members.iter().map(|member| member.name.clone()).collect())?;

        let run = Run::in_life(RandomState::new().hash_one(0) as u32 % Run::LAST_LIFE);
        let mut coordinator = Coordinator { members, store, run, is_busy: false };
        // A resource that fails here still needs recovery, so the next call that needs it gets the error.
        only_log_errors(coordinator.recover())?;
        Ok(coordinator)
    }

    /// Runs a transaction, which takes effect at all the named resources or at none. Returns their outputs,
    /// or the first refusal.
    ///
    /// A resource that fails after the decision does not change the outcome. That resource keeps the
    /// transaction prepared, with its locks, until [`recover`](Self::recover) or its next transaction.
    ///
    /// # Errors
    /// A name is unknown or repeated, or the transaction has aborted because a resource failed or cannot be
    /// recovered. Only after [`Error::Log`] may the transaction have committed.
    pub fn execute(
        &mut self,
        work: impl IntoIterator<Item = (impl AsRef<str>, R::Work)>,
    ) -> Result<OutcomeOf<R, String>, Error<R::Error>> {
        let mut parts = BTreeMap::new();
        for (name, work) in by_name(work)? {
            parts.insert(self.index(&name)?, work);
        }
        self.guarded(|coordinator| coordinator.run_both_phases(&parts))
    }

    /// Tries each failed resource again, and commits or aborts what it has prepared. After `Ok`, no
    /// transaction of this log is prepared at any resource. The call does no I/O if nothing has failed.
    ///
    /// # Errors
    /// A resource is still down, so call this again later. Or it needs an operator: see [`Error::InDoubt`],
    /// [`Error::LostCommit`] and [`Error::UnconfirmedCommit`].
    pub fn recover(&mut self) -> Result<(), Error<R::Error>> {
        self.guarded(|coordinator| {
            let mut errors = Vec::new();
            for index in 0..coordinator.members.len() {
                errors.extend(only_log_errors(coordinator.recover_member(index))?);
            }

            // A resource that is merely down must not hide one that needs an operator.
            errors.into_iter().min_by_key(|error| matches!(error, Error::Resource { .. })).map_or(Ok(()), Err)
        })
    }

    /// Lets a resource take part again after [`Error::LostCommit`] or [`Error::UnconfirmedCommit`]. Repair its
    /// data first, because the log does not have the lost work. Without such an error, the call only recovers
    /// the resource.
    ///
    /// # Errors
    /// The name is unknown, the resource cannot be recovered for another reason, or the log cannot be
    /// written.
    pub fn accept_loss(&mut self, name: &str) -> Result<(), Error<R::Error>> {
        let index = self.index(name)?;
        self.guarded(|coordinator| match coordinator.recover_member(index) {
            Err(Error::LostCommit { name, .. } | Error::UnconfirmedCommit { name, .. }) => {
                coordinator.store.write(vec![Change::LossAccepted(name)])
            }
            other => other,
        })
    }

    /// Returns the number that the next transaction gets. The first one is 1.
    pub fn next_number(&self) -> u64 {
        self.store.state.next_number()
    }

    /// Returns the number and the outcome of the latest decided transaction, also from before a crash.
    ///
    /// To run a job exactly once, store [`next_number`](Self::next_number) with it before you execute it.
    /// After a crash, the job has taken effect if and only if this returns that number and a commit. Ask
    /// before you execute anything else, because the next transaction replaces the outcome, and may get the
    /// number of one that the crash left undecided.
    pub fn latest(&self) -> Option<(u64, &OutcomeOf<R, String>)> {
        self.store.state.latest.as_ref().map(|(number, outcome)| (*number, outcome))
    }

    /// Returns a resource, for work outside of transactions. Only the coordinator may prepare, commit and
    /// abort.
    pub fn resource_mut(&mut self, name: &str) -> Option<&mut R> {
        self.index(name).ok().map(|index| &mut self.members[index].resource)
    }

    /// Runs one transaction. `parts` maps the index of each participant to its work.
    fn run_both_phases(
        &mut self,
        parts: &BTreeMap<usize, R::Work>,
    ) -> Result<OutcomeOf<R, String>, Error<R::Error>> {
        let txn = TxnId { client: self.store.client, number: self.next_number(), run: self.run };
        let recovered = parts.keys().try_for_each(|&index| self.recover_member(index));
        if let Some(error) = only_log_errors(recovered)? {
            self.store.write(vec![Change::Latest(txn.number, Outcome::Aborted(BTreeMap::new()))])?;
            return Err(error);
        }

        let participants: Vec<_> = parts.keys().map(|&index| self.members[index].name.clone()).collect();
        self.store.write(vec![Change::Began(txn, participants.clone())])?;
        let mut prepared = Vec::new();
        let result = self.collect_votes(txn, parts, &mut prepared);

        let outcome = result.as_ref().map_or(Outcome::Aborted(BTreeMap::new()), Clone::clone);
        // Voting stops at the first refusal or error, so `prepared` is complete only if all voted yes.
        let decision = if prepared.len() == parts.len() { Decision::Commit } else { Decision::Abort };
        let mut changes = vec![Change::Decision(txn, decision), Change::Latest(txn.number, outcome)];
        if decision == Decision::Commit {
            changes.extend(participants.into_iter().map(Change::Unconfirmed));
        }
        self.store.write(changes)?;

        // A failure cannot change the outcome any more. The resource's recovery repeats the decision.
        for index in prepared {
            only_log_errors(self.finish(index, txn, decision))?;
        }
        result
    }

    /// Asks the participants until one refuses or fails, and adds those that vote yes to `prepared`.
    fn collect_votes(
        &mut self,
        txn: TxnId,
        parts: &BTreeMap<usize, R::Work>,
        prepared: &mut Vec<usize>,
    ) -> Result<OutcomeOf<R, String>, Error<R::Error>> {
        let mut outputs = BTreeMap::new();
        for (&index, work) in parts {
            let member = &mut self.members[index];
            match member.call(|resource| resource.prepare(txn, work))? {
                Vote::Yes(output) => outputs.insert(member.name.clone(), output),
                Vote::No(refusal) => return Ok(Outcome::Aborted([(member.name.clone(), refusal)].into())),
                _ => unreachable!("a vote is a yes or a no"),
            };
            prepared.push(index);
        }
        Ok(Outcome::Committed(outputs))
    }

    /// Runs `call`, unless an earlier one has panicked or has failed to write the log.
    fn guarded<T>(
        &mut self,
        call: impl FnOnce(&mut Self) -> Result<T, Error<R::Error>>,
    ) -> Result<T, Error<R::Error>> {
        if mem::replace(&mut self.is_busy, true) {
            return Err(Error::Stopped);
        }
        let result = call(self);
        self.is_busy = matches!(result, Err(Error::Log { .. }));
        result
    }

    fn index(&self, name: &str) -> Result<usize, Error<R::Error>> {
        let names = &self.store.state.names;
        let unknown = || Error::Names(format!("no resource is named {name:?}; use one of {names:?}"));
        names.iter().position(|other| other == name).ok_or_else(unknown)
    }
}

/// Fails if the log has failed, which stops the coordinator. Returns any other error as a value.
fn only_log_errors<E>(result: Result<(), Error<E>>) -> Result<Option<Error<E>>, Error<E>> {
    match result {
        Err(error @ Error::Log { .. }) => Err(error),
        other => Ok(other.err()),
    }
}

impl<R: Resource> fmt::Debug for Coordinator<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Coordinator")
            .field("names", &self.store.state.names)
            .field("latest", &self.latest())
            .finish_non_exhaustive()
    }
}
