//! Two-phase commit across your own databases or services, from one process.
//!
//! Implement [`Resource`] for each kind of store, and give them to a [`Coordinator`]. After a crash, opening the same folder commits or
//! aborts whatever was left prepared.
//!
//! ```
//! use synod_atomic_commit::{Key, MicroOp, resource::Lists};
//! use synod_atomic_commit_coordinator::{Coordinator, Outcome};
//!
//! # let folder = tempfile::tempdir()?;
//! let mut coordinator = Coordinator::open(&folder, [("east", Lists::default()), ("west", Lists::default())])?;
//! let ops = |value| vec![MicroOp::Append { key: Key(0), value }, MicroOp::Read { key: Key(0) }];
//! match coordinator.execute([("east", ops(7)), ("west", ops(8))])? {
//!     Outcome::Committed(outputs) => assert_eq!(*outputs["west"][0], [8]),
//!     refused => panic!("{refused:?}"),
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
#![warn(missing_docs)]
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fmt, mem,
    path::Path,
};

use synod_atomic_commit::{
    Config,
    resource::{Effect, Manager, MessageOf, OutcomeOf, Timer},
    two_phase::{self, TwoPhase},
};
pub use synod_atomic_commit::{
    TxnId,
    resource::{Outcome, Resource, Vote},
};
use synod_protocol::{Answer, Caller, ClientId, Message as _, NodeId};

mod error;
pub use error::Error;

mod store;
use store::{Change, Store};

/// The coordinator is the only client of its managers. The first manager is this client's home, however many there are.
const CLIENT: ClientId = ClientId(0);
const HOME: NodeId = NodeId(0);

/// Runs one transaction at a time across named resources. A coordinator blocks in each call, and starts no thread.
pub struct Coordinator<R: Resource> {
    /// Each resource has a name and a manager, whose id is its index.
    names: Vec<String>,
    managers: Vec<Manager<TwoPhase, R>>,
    store: Store<R::Output, R::Refusal>,
    /// The messages between the managers, each after its sender and its receiver.
    messages: VecDeque<(NodeId, NodeId, MessageOf<TwoPhase, R>)>,
    /// Only crashes lose messages here, so timers fire only in recovery.
    timers: BTreeSet<(NodeId, Timer<two_phase::Timer>)>,
    /// The first error of a resource in the current call.
    failure: Option<Error<R::Error>>,
    /// This flag stays set after a panic or a failed write, when the managers are ahead of the log.
    is_stepping: bool,
}

impl<R: Resource> Coordinator<R> {
    /// Opens or creates the log in `folder`, locks it, and finishes the transactions that a crash has left prepared.
    ///
    /// The log knows resources by name. Later calls may add resources, and must keep all earlier ones. A known resource that is down does
    /// not prevent opening: see [`recover`](Self::recover).
    ///
    /// # Errors
    /// The log cannot be opened, or a name is missing or repeated. Or a resource that is new to the log is down, or has a prepared
    /// transaction, whose outcome only another log can know.
    pub fn open(
        folder: impl AsRef<Path>,
        resources: impl IntoIterator<Item = (impl AsRef<str>, R)>,
    ) -> Result<Self, Error<R::Error>> {
        let mut store = Store::open(folder.as_ref())?;
        let (names, resources): (Vec<String>, Vec<R>) =
            in_order_of_log(folder.as_ref(), &store.state.names, by_name(resources)?)?.into_iter().unzip();
        store.unsynced.push(Change::Names(names.clone()));
        let config = Config::new((0..).map(NodeId).take(names.len()));
        let mut coordinator = Coordinator {
            names,
            managers: Vec::new(),
            store,
            messages: VecDeque::new(),
            timers: BTreeSet::new(),
            failure: None,
            is_stepping: false,
        };
        for (&id, resource) in config.members.iter().zip(resources) {
            let durable = coordinator.store.state.managers.get(&id).cloned().unwrap_or_default();
            let mut effects = Vec::new();
            coordinator.managers.push(Manager::boot(id, &config, durable, resource, &mut effects));
            coordinator.perform(id, effects);
        }
        match coordinator.recover() {
            Ok(()) | Err(Error::Resource { .. }) => Ok(coordinator),
            Err(error) => Err(error),
        }
    }

    /// Runs a transaction, which takes effect at all the named resources or at none. Returns their outputs, or the first refusal.
    ///
    /// A resource that fails after the decision does not change the outcome. That resource keeps the transaction prepared, with its locks, until
    /// [`recover`](Self::recover) or its next transaction.
    ///
    /// # Errors
    /// A name is unknown or repeated, or the transaction has aborted because a resource failed. Only after [`Error::Log`] may the
    /// transaction have committed.
    pub fn execute(
        &mut self,
        work: impl IntoIterator<Item = (impl AsRef<str>, R::Work)>,
    ) -> Result<OutcomeOf<R, String>, Error<R::Error>> {
        let mut by_id = BTreeMap::new();
        for (name, work) in by_name(work)? {
            let unknown =
                || Error::Names(format!("no resource is named {name:?}; use one of {:?}", self.names));
            by_id.insert(NodeId(self.index(&name).ok_or_else(unknown)? as u32), work);
        }
        self.begin_steps()?;
        let caller = Caller { client: CLIENT, number: self.next_number(), via: HOME };
        self.step(HOME, |manager, out| manager.on_request(caller, &by_id, out));
        self.deliver_all()?;
        let decided = self.store.state.latest.clone().filter(|(number, _)| *number == caller.number);
        let (_, outcome) = decided.expect("every participant votes, so the transaction is decided");
        match (outcome, self.failure.take()) {
            (Outcome::Aborted(refusals), Some(failure)) if refusals.is_empty() => Err(failure),
            (outcome, _) => Ok(outcome),
        }
    }

    /// Tries each failed resource again, and commits or aborts what it has prepared. After `Ok`, no transaction is prepared anywhere.
    /// The call does no I/O if nothing has failed.
    ///
    /// # Errors
    /// A resource is still down, so call this again later. Or the log cannot be written.
    pub fn recover(&mut self) -> Result<(), Error<R::Error>> {
        self.begin_steps()?;
        for (id, timer) in mem::take(&mut self.timers) {
            self.step(id, |manager, out| manager.on_timer(timer, out));
        }
        self.deliver_all()?;
        self.failure.take().map_or(Ok(()), Err)
    }

    /// Returns the number that the next transaction gets. The first one is 1.
    pub fn next_number(&self) -> u64 {
        self.latest().map_or(1, |(number, _)| number + 1)
    }

    /// Returns the number and the outcome of the latest decided transaction, also from before a crash.
    ///
    /// To run a job exactly once, store [`next_number`](Self::next_number) with it before you execute it. After a crash, the job has
    /// taken effect if and only if this returns that number and a commit. Ask before you execute anything else, because the next
    /// transaction replaces the outcome, and may get the number of one that the crash left undecided.
    pub fn latest(&self) -> Option<(u64, &OutcomeOf<R, String>)> {
        self.store.state.latest.as_ref().map(|(number, outcome)| (*number, outcome))
    }

    /// Returns a resource, for work outside of transactions. Only the coordinator may prepare, commit and abort.
    pub fn resource_mut(&mut self, name: &str) -> Option<&mut R> {
        self.index(name).map(|index| self.managers[index].resource_mut())
    }

    fn index(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|known| known == name)
    }

    fn begin_steps(&mut self) -> Result<(), Error<R::Error>> {
        self.failure = None;
        if mem::replace(&mut self.is_stepping, true) { Err(Error::Stopped) } else { Ok(()) }
    }

    /// Delivers messages until none is left.
    ///
    /// The managers crash together, so their messages need not wait for fsync. Only a `Commit` does, because a resource cannot undo it.
    /// Recovery presumes an abort for any transaction that has no record.
    fn deliver_all(&mut self) -> Result<(), Error<R::Error>> {
        while let Some((from, to, message)) = self.messages.pop_front() {
            let is_decision = |change: &Change<_, _>| matches!(change, Change::Decided(..));
            if message.kind() == "Commit" && self.store.unsynced.iter().any(is_decision) {
                self.store.sync()?;
            }
            self.step(to, |manager, out| manager.on_message(from, &message, out));
        }
        self.store.sync()?;
        self.is_stepping = false;
        Ok(())
    }

    fn step(
        &mut self,
        id: NodeId,
        handle: impl FnOnce(&mut Manager<TwoPhase, R>, &mut Vec<Effect<TwoPhase, R>>),
    ) {
        let mut effects = Vec::new();
        handle(&mut self.managers[id.0 as usize], &mut effects);
        self.perform(id, effects);
    }

    fn perform(&mut self, id: NodeId, effects: Vec<Effect<TwoPhase, R>>) {
        for effect in effects {
            match effect {
                Effect::Persist(record) => self.store.unsynced.push(Change::Manager(id, record)),
                Effect::Send(to, message) => self.messages.push_back((id, to, message)),
                Effect::Reply(caller, Answer::Done(outcome)) => {
                    let outcome = match outcome {
                        Outcome::Committed(outputs) => Outcome::Committed(self.named(outputs)),
                        Outcome::Aborted(refusals) => Outcome::Aborted(self.named(refusals)),
                        _ => unreachable!("`execute` has checked the participants"),
                    };
                    self.store.unsynced.push(Change::Decided(caller.number, outcome));
                }
                Effect::SetTimer(timer, _) => _ = self.timers.insert((id, timer)),
                Effect::CancelTimer(timer) => _ = self.timers.remove(&(id, timer)),
                Effect::ResourceFailed(error) => {
                    self.failure
                        .get_or_insert(Error::Resource { name: self.names[id.0 as usize].clone(), error });
                }
                _ => {}
            }
        }
    }

    fn named<T>(&self, by_id: BTreeMap<NodeId, T>) -> BTreeMap<String, T> {
        by_id.into_iter().map(|(id, value)| (self.names[id.0 as usize].clone(), value)).collect()
    }
}

impl<R: Resource> fmt::Debug for Coordinator<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Coordinator")
            .field("names", &self.names)
            .field("latest", &self.latest())
            .finish_non_exhaustive()
    }
}

fn by_name<T, E>(
    pairs: impl IntoIterator<Item = (impl AsRef<str>, T)>,
) -> Result<BTreeMap<String, T>, Error<E>> {
    let mut map = BTreeMap::new();
    for (name, value) in pairs {
        let name = name.as_ref();
        if map.insert(name.to_owned(), value).is_some() {
            return Err(Error::Names(format!(
                "the resource {name:?} is named twice; give each resource one entry"
            )));
        }
    }
    Ok(map)
}

/// Puts the resources that the log knows first, so that each keeps its manager.
fn in_order_of_log<R: Resource<Error = E>, E>(
    folder: &Path,
    known: &[String],
    mut resources: BTreeMap<String, R>,
) -> Result<Vec<(String, R)>, Error<E>> {
    if resources.is_empty() {
        return Err(Error::Names("a coordinator needs at least one resource".into()));
    }
    let mut ordered = Vec::new();
    for name in known {
        ordered.push(resources.remove_entry(name).ok_or_else(|| {
            Error::Names(format!(
                "the log in {} needs the resource {name:?}; to remove or rename one, let `recover` succeed, and then use a new folder",
                folder.display()
            ))
        })?);
    }
    for (name, mut resource) in resources {
        let prepared = resource.in_doubt().map_err(|error| Error::Resource { name: name.clone(), error })?;
        if let Some(txn) = prepared.first() {
            let why = format!(
                "the resource {name:?} is new to this log, but has prepared {}; open the log that began that transaction",
                txn.to_name()
            );
            return Err(Error::Log { path: folder.into(), why });
        }
        ordered.push((name, resource));
    }
    Ok(ordered)
}
