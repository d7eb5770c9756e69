//! Checks the invariants over a whole run, with a memory of what was answered.
//!
//! If the chain's servers are part of a larger system, report their steps to [`Watch`] through
//! [`Watch::booted`], [`Watch::wrote`], [`Watch::synced`] and [`Watch::wiped`].
use alloc::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    format,
    vec::Vec,
};

use synod_protocol::{
    Data, Effect, NodeId, Nodes, Observer, Place, Replicated, StateMachine, Step, StepKind, Violation,
};

use crate::{
    Chain, Configuration, Entry, Epoch, Index, Persistent,
    event::ChainEvent,
    invariants::{self, Checked, name},
    record::Record,
};

/// The rule of [`name::IN_PROCESS`], which its name does not tell.
const TAIL_FIRST: &str = "an update counts as answered only after the tail has it";

/// Checks each step of a run incrementally, and periodically checks the current states in full.
#[derive(Clone, Debug)]
pub struct Watch<S: StateMachine> {
    /// Each server's history of updates.
    histories: BTreeMap<NodeId, History<S::Command>>,
    /// The updates that a tail committed: they may be answered from then on.
    committed: Vec<Entry<S::Command>>,
    /// The state after these updates.
    replicated: Replicated<S>,
    configurations: BTreeMap<Epoch, Configuration>,
    /// How many records each server has written.
    written: BTreeMap<NodeId, u64>,
    /// Each tail's commits that are not durable yet. They do not count until then: no other node hears of
    /// them, and a crash may undo them.
    unsynced: BTreeMap<NodeId, VecDeque<Commit<S::Command>>>,
    /// Servers that lost their disks and have not been readmitted. They are not expected to have any updates.
    blank: BTreeSet<NodeId>,
    steps: u64,
}

/// A tail's record that commits the updates up to `index`.
#[derive(Clone, Debug)]
struct Commit<C> {
    /// The record's position among the server's records, counted from 1.
    record: u64,
    index: Index,
    /// The history that the record refers to, if the server has since dropped it for a new state.
    dropped: Option<History<C>>,
}

/// The updates that a server has.
#[derive(Clone, Debug)]
struct History<C> {
    entries: Vec<Entry<C>>,
    /// The number of leading entries that match the committed ones. They are not compared again.
    verified: usize,
}

/// A derive would require `C: Default`.
impl<C> Default for History<C> {
    fn default() -> Self {
        History { entries: Vec::new(), verified: 0 }
    }
}

impl<C: Data> History<C> {
    /// Returns the index of the first committed update that is missing or different in this history.
    fn lacks(&mut self, committed: &[Entry<C>]) -> Option<Index> {
        while let Some(entry) = committed.get(self.verified) {
            if self.entries.get(self.verified) != Some(entry) {
                return Some(Index(self.verified as u64).next());
            }
            self.verified += 1;
        }
        None
    }

    /// Checks that a server treats as answered only updates that a tail had, at the same indexes.
    fn learned(&mut self, id: NodeId, index: Index, committed: &[Entry<C>]) -> Checked {
        let last = usize::try_from(index.0).unwrap_or(usize::MAX);
        if last > committed.len() {
            let message = format!(
                "{} treats update {index} as answered, but the tails had only {} updates; {TAIL_FIRST}",
                id,
                committed.len()
            );
            return Err(Violation::new(name::IN_PROCESS, message));
        }

        if let Some(index) = self.lacks(&committed[..last]) {
            let message = format!(
                "{} treats update {index} as answered, but the tail had a different one; {TAIL_FIRST}",
                id
            );
            return Err(Violation::new(name::IN_PROCESS, message));
        }
        Ok(())
    }
}

/// The number of node steps between two full checks.
const MOMENT_EVERY: u64 = 256;
/// After each of the first steps, up to this number, everything is compared, so that short runs are checked
/// as well.
const ONE_BY_ONE: u64 = 64;

/// A derive would require `S: Default`.
impl<S: StateMachine> Default for Watch<S> {
    fn default() -> Self {
        Watch {
            histories: BTreeMap::new(),
            committed: Vec::new(),
            replicated: Replicated::default(),
            configurations: BTreeMap::new(),
            written: BTreeMap::new(),
            unsynced: BTreeMap::new(),
            blank: BTreeSet::new(),
            steps: 0,
        }
    }
}

impl<S: StateMachine> Observer<Chain<S>> for Watch<S> {
    fn observe(&mut self, step: &Step<'_, Chain<S>>, nodes: Nodes<'_, Chain<S>>) -> Checked {
        let Place::Node(id) = step.place else { return Ok(()) };
        // Records that survive a crash are durable too, even without an fsync.
        if let StepKind::Synced { records } | StepKind::Crashed { records } = step.what {
            return self.synced(id, records);
        }
        if let StepKind::Wiped = step.what {
            self.wiped(id);
        }

        let Some(node) = nodes.get(id) else { return Ok(()) };
        match &step.what {
            StepKind::Booted { durable, records, .. } => {
                self.booted(node, durable.unwrap_or(node.persistent()), *records);
            }
            StepKind::Handled { .. } => {}
            _ => return Ok(()),
        }

        // Every server writes `Record::Committed`, but only a tail emits the event `Committed` right before
        // it.
        let mut is_tail = false;
        for effect in step.what.effects() {
            match effect {
                Effect::Event(event) => is_tail = matches!(event, ChainEvent::Committed { .. }),
                Effect::Persist(record) => self.wrote(node, record, is_tail, |id| nodes.get(id))?,
                _ => {}
            }
        }

        self.steps += 1;
        if self.steps < ONE_BY_ONE || self.steps.is_multiple_of(MOMENT_EVERY) {
            invariants::check(nodes)?;
            self.same_state(node)?;
        }
        Ok(())
    }
}

impl<S: StateMachine> Watch<S> {
    /// Records that a server booted with this many records on its disk, which lead to the state `durable`.
    pub fn booted(&mut self, node: &Chain<S>, durable: &Persistent<S>, records: u64) {
        self.unsynced.remove(&node.id());
        self.begins_with(node.id(), durable.acked, durable.sent.iter());
        self.written.insert(node.id(), records);
    }

    /// Records that a server lost its disk.
    pub fn wiped(&mut self, id: NodeId) {
        self.blank.insert(id);
    }

    /// Checks a record that a server wrote, as the tail if it noted [`ChainEvent::Committed`] before. `at`
    /// finds the other servers.
    ///
    /// # Errors
    /// The property that does not hold.
    pub fn wrote<'a>(
        &mut self,
        node: &Chain<S>,
        record: &Record<S>,
        is_tail: bool,
        at: impl Fn(NodeId) -> Option<&'a Chain<S>>,
    ) -> Checked
    where
        S: 'a,
    {
        *self.written.entry(node.id()).or_default() += 1;
        match record {
            Record::Updated { entries } => {
                self.histories.entry(node.id()).or_default().entries.extend(entries.iter().cloned());
                propagated(node, at)
            }
            Record::Restored { index, entries, .. } => {
                self.copied(node.id(), *index, entries)?;
                propagated(node, at)
            }
            Record::Piece(piece) => match &piece.entries {
                Some(entries) => {
                    self.copied(node.id(), piece.index, entries)?;
                    propagated(node, at)
                }
                None => {
                    // Until the last piece of a state transfer arrives, the server has no updates at all.
                    self.begins_with(node.id(), Index::ZERO, [].iter());
                    self.nothing_is_lost()
                }
            },
            Record::Committed { index } if is_tail => self.tail_has(node, *index),
            Record::Committed { index } => {
                self.histories.entry(node.id()).or_default().learned(node.id(), *index, &self.committed)
            }
            Record::Configured(configuration) => {
                if configuration.is_member(node.id()) {
                    self.blank.remove(&node.id());
                }
                self.decided(configuration)?;
                propagated(node, at)?;
                self.nothing_is_lost()
            }
            Record::Decided(_) => {
                self.decided(&node.persistent().configurations.current)?;
                self.nothing_is_lost()
            }
            Record::Booted { .. } | Record::Named { .. } | Record::HandedOver => Ok(()),
        }
    }

    /// Records that a server was given the state after `index`, and these updates.
    fn copied(&mut self, id: NodeId, index: Index, entries: &[Entry<S::Command>]) -> Checked {
        let answered = self.committed.len();
        if index.0 > answered as u64 {
            let message = format!(
                "{id} was given the state after update {index}, but only {answered} were answered; \
                 a copied state may include only answered updates"
            );
            return Err(Violation::new(name::IN_PROCESS, message));
        }
        self.begins_with(id, index, entries.iter());
        self.blank.remove(&id);
        Ok(())
    }

    /// Records a configuration, and checks that no different one was seen for its epoch.
    fn decided(&mut self, configuration: &Configuration) -> Checked {
        let first = self.configurations.entry(configuration.epoch).or_insert_with(|| configuration.clone());
        if first != configuration {
            let message =
                format!("epoch {} has two configurations: {first} and {configuration}", configuration.epoch);
            return Err(Violation::new(name::ONE_CONFIGURATION, message));
        }
        Ok(())
    }

    /// Checks that every server of the tail's chain has the updates that the tail answers, at the same
    /// indexes.
    fn tail_has(&mut self, node: &Chain<S>, index: Index) -> Checked {
        let entry_at = |id: NodeId, position: usize| {
            self.histories.get(&id).and_then(|history| history.entries.get(position))
        };
        for position in self.committed.len()..usize::try_from(index.0).unwrap_or(usize::MAX) {
            let Some(entry) = entry_at(node.id(), position) else { break };
            let lacks = |&&id: &&NodeId| !self.blank.contains(&id) && entry_at(id, position) != Some(entry);
            if let Some(id) = node.configuration().chain.iter().find(lacks) {
                let message = format!(
                    "{} answers update {} in epoch {}, but {id} does not have it",
                    node.id(),
                    position + 1,
                    node.epoch()
                );
                return Err(Violation::new(name::ALL_HAVE_IT, message));
            }
        }

        // The commit counts only once its record is durable.
        let record = self.written.get(&node.id()).copied().unwrap_or_default();
        self.unsynced.entry(node.id()).or_default().push_back(Commit { record, index, dropped: None });
        Ok(())
    }

    /// Notes that this many records of a server are durable. The updates that it committed with them, as the
    /// tail, are final now.
    ///
    /// # Errors
    /// The property that does not hold.
    pub fn synced(&mut self, id: NodeId, records: u64) -> Checked {
        let unsynced = self.unsynced.entry(id).or_default();
        let mut last = None;
        while let Some(commit) = unsynced.pop_front_if(|commit| commit.record <= records) {
            last = Some(commit);
        }
        let Some(Commit { index: last, mut dropped, .. }) = last else { return Ok(()) };

        let history = dropped.as_mut().unwrap_or(self.histories.entry(id).or_default());
        let end = usize::try_from(last.0).unwrap_or(usize::MAX).min(history.entries.len());
        let new = history.entries.get(self.committed.len()..end).unwrap_or_default();
        for entry in new {
            self.replicated.apply(entry.caller.client, entry.caller.number, &entry.command);
        }
        self.committed.extend_from_slice(new);

        history.learned(id, last, &self.committed)?;
        self.nothing_is_lost()
    }

    /// Checks that every server of the latest chain has all updates that were answered, in whichever epoch.
    fn nothing_is_lost(&mut self) -> Checked {
        let Some((epoch, latest)) = self.configurations.last_key_value() else { return Ok(()) };
        for id in latest.chain.iter().filter(|id| !self.blank.contains(id)) {
            let history = self.histories.entry(*id).or_default();
            if let Some(index) = history.lacks(&self.committed) {
                let message = format!(
                    "{id} is in the chain of epoch {epoch} without update {index}, which was answered"
                );
                return Err(Violation::new(name::ALL_HAVE_IT, message));
            }
        }
        Ok(())
    }

    /// Resets a server's history to the committed updates up to `acked`, followed by `sent`. The verified
    /// prefix is kept, because copying it again would take time that grows with the length of the run.
    fn begins_with<'a>(
        &mut self,
        id: NodeId,
        acked: Index,
        sent: impl Iterator<Item = &'a Entry<S::Command>>,
    ) {
        let end = usize::try_from(acked.0).unwrap_or(usize::MAX).min(self.committed.len());
        let history = self.histories.entry(id).or_default();
        // A commit that still awaits its fsync refers to the history that is about to be replaced, so it gets
        // a copy.
        for commit in self.unsynced.entry(id).or_default() {
            commit.dropped.get_or_insert_with(|| history.clone());
        }

        let History { entries, verified } = history;
        entries.truncate(end.min(*verified));
        entries.extend_from_slice(&self.committed[entries.len()..end]);
        entries.extend(sent.cloned());
        *verified = end;
    }

    fn same_state(&self, node: &Chain<S>) -> Checked {
        if node.acked().0 == self.committed.len() as u64 && *node.replicated() != self.replicated {
            let message = format!(
                "{} has a state that does not follow from its {} updates; \
                 the same updates must give the same state",
                node.id(),
                node.acked()
            );
            return Err(Violation::new(name::SAME_STATE, message));
        }
        Ok(())
    }
}

/// Checks a server against its neighbours in the chain.
fn propagated<'a, S: StateMachine + 'a>(
    node: &Chain<S>,
    at: impl Fn(NodeId) -> Option<&'a Chain<S>>,
) -> Checked {
    let configuration = node.configuration();
    let neighbours = [configuration.predecessor(node.id()), configuration.successor(node.id())];
    let [predecessor, successor] = neighbours.map(|neighbour| at(neighbour?));
    if let Some(predecessor) = predecessor {
        invariants::update_propagation(predecessor, node)?;
    }
    if let Some(successor) = successor {
        invariants::update_propagation(node, successor)?;
    }
    Ok(())
}
