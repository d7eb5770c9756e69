//! The invariants of the correct replicas.
//!
//! This file checks safety. The last three of `PROPERTIES` concern liveness, and are delegated to `Progress`.
use alloc::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    format,
    string::String,
};

use synod_protocol::{
    Effect, Input, NodeId, Nodes, Observer, Place, StateMachine, Step, StepKind, Violation,
};

use super::{
    Certificate, Config, Message, NewView, Pbft, Phase, Record, Replica, Vote,
    agreement::{MAX_WAITING, call},
    message::seq_of,
    progress::{CATCHES_UP, NO_STARVATION, PRIMARY_STAYS, Progress},
};
use crate::merkle::{Hash, Tree};

const AGREEMENT: &str = "Agreement";
const ONE_PER_VIEW: &str = "One Batch Per View And Number";
const SURVIVES: &str = "Commits Survive View Changes";
const EQUAL_STATES: &str = "Equal Checkpoints";
const VOTES_ONCE: &str = "No Correct Replica Votes Twice";
/// A replica keeps nothing above its high water mark, and one view change of each replica.
const BOUNDED: &str = "Memory Is Bounded";
/// A replica accepts each request once in a view.
const NO_COPIES: &str = "Stored Bytes Follow The Requests";
/// What a replica stores is signed by the primary, or by a quorum of distinct replicas.
const PROVEN: &str = "Every Record Has Its Proof";

/// The names of the invariants. The first four are those of [`Facts`].
pub const PROPERTIES: &[&str] = &[
    AGREEMENT,
    ONE_PER_VIEW,
    SURVIVES,
    EQUAL_STATES,
    VOTES_ONCE,
    BOUNDED,
    NO_COPIES,
    PROVEN,
    NO_STARVATION,
    PRIMARY_STAYS,
    CATCHES_UP,
];

/// Everything that correct replicas have persisted, including what they have since truncated from their logs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Facts {
    /// The digest that was prepared, by number and view.
    prepared: BTreeMap<(u64, u64), Hash>,
    /// The lowest view in which a number was committed, and the digest.
    committed: BTreeMap<u64, (u64, Hash)>,
    checkpoints: BTreeMap<u64, Hash>,
}

pub(super) fn require(
    holds: bool,
    property: &'static str,
    message: core::fmt::Arguments<'_>,
) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation::new(property, format!("{message}"))) }
}

impl Facts {
    /// Adds a record of a correct replica.
    ///
    /// # Errors
    /// Fails if the record contradicts an earlier one.
    pub fn add<S: StateMachine>(&mut self, node: NodeId, record: &Record<S>) -> Result<(), Violation> {
        match record {
            Record::Prepared(certificate) => {
                let Vote { view, seq, digest, .. } = certificate.vote;
                let other = *self.prepared.entry((seq, view)).or_insert(digest);
                let message = format_args!(
                    "{node} prepares {digest:?} for #{seq} in view {view}, but another replica prepared {other:?}"
                );
                require(other == digest, ONE_PER_VIEW, message)?;
                self.survives(seq)
            }
            Record::Committed(decided) => {
                let Vote { view, seq, digest, .. } = decided.certificate.vote;
                let (first, other) = self.committed.entry(seq).or_insert((view, digest));
                *first = view.min(*first);
                require(
                    *other == digest,
                    AGREEMENT,
                    format_args!(
                        "{node} commits {digest:?} for #{seq}, but another replica committed {other:?}"
                    ),
                )?;
                self.survives(seq)
            }
            Record::Checkpointed(seq, pieces) => {
                let root = Tree::new(pieces.iter()).root();
                let other = *self.checkpoints.entry(*seq).or_insert(root);
                require(
                    other == root,
                    EQUAL_STATES,
                    format_args!(
                        "{node} has the state {root:?} at #{seq}, but another replica has {other:?}; \
                         correct replicas must have the same state at each checkpoint"
                    ),
                )
            }
            Record::Entered(new_view) => {
                let NewView { view, view_changes, pre_prepares } = &new_view.body;
                let start =
                    view_changes.iter().map(|change| seq_of(change.body.stable.as_ref())).max().unwrap_or(0);
                let earlier = self.committed.iter().filter(|(seq, (first, _))| **seq > start && first < view);
                for (seq, (_, digest)) in earlier {
                    let is_carried =
                        pre_prepares.iter().any(|it| (it.body.seq, it.body.digest) == (*seq, *digest));
                    require(
                        is_carried,
                        SURVIVES,
                        format_args!(
                            "{digest:?} is committed for #{seq}, but {node} enters view {view} without it"
                        ),
                    )?;
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Checks that no view prepares another batch for `seq`, from the view in which it was committed on.
    fn survives(&self, seq: u64) -> Result<(), Violation> {
        let Some(&(first, digest)) = self.committed.get(&seq) else { return Ok(()) };
        for ((_, view), other) in self.prepared.range((seq, first)..=(seq, u64::MAX)) {
            let message = format_args!(
                "{digest:?} is committed for #{seq} in view {first}, but view {view} prepares {other:?}"
            );
            require(*other == digest, SURVIVES, message)?;
        }
        Ok(())
    }
}

/// Checks all [`PROPERTIES`]. It must not be shown the steps of Byzantine nodes.
///
/// A record counts once it is durable. A replica counts its own vote before that, but a crash then undoes all
/// that followed.
#[derive(Clone, Debug)]
pub struct Watch<S: StateMachine> {
    facts: Facts,
    /// For each node, the number of its durable records, and the later ones.
    disks: BTreeMap<NodeId, (u64, VecDeque<Record<S>>)>,
    correct: BTreeSet<NodeId>,
    /// The votes of correct replicas that have reached another node, by voter, phase, view and sequence
    /// number.
    votes: BTreeMap<(NodeId, Phase, u64, u64), Hash>,
    progress: Progress,
}

impl<S: StateMachine> Default for Watch<S> {
    fn default() -> Self {
        Watch {
            facts: Facts::default(),
            disks: BTreeMap::new(),
            correct: BTreeSet::new(),
            votes: BTreeMap::new(),
            progress: Progress::default(),
        }
    }
}

impl<S: StateMachine> Observer<Pbft<S>> for Watch<S> {
    fn observe(&mut self, step: &Step<'_, Pbft<S>>, nodes: Nodes<'_, Pbft<S>>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return self.progress.observe(step, nodes, true) };
        self.check_safety(id, step, nodes)?;
        self.progress.observe(step, nodes, self.disks[&id].1.is_empty())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        self.progress.not_checked(property).map(String::from)
    }
}

impl<S: StateMachine> Watch<S> {
    fn check_safety(
        &mut self,
        id: NodeId,
        step: &Step<'_, Pbft<S>>,
        nodes: Nodes<'_, Pbft<S>>,
    ) -> Result<(), Violation> {
        let replica = nodes.get(id).and_then(Pbft::replica);
        let (synced, unsynced) = self.disks.entry(id).or_default();
        for effect in step.what.effects() {
            if let Effect::Persist(record) = effect {
                unsynced.push_back(record.clone());
                if let Some(replica) = replica {
                    has_no_copies(replica, record)?;
                }
            }
        }

        match &step.what {
            StepKind::Booted { .. } => drop(self.correct.insert(id)),
            StepKind::Synced { records } | StepKind::Crashed { records } => {
                while *synced < *records
                    && let Some(record) = unsynced.pop_front()
                {
                    *synced += 1;
                    self.facts.add(id, &record)?;
                    if let Some(replica) = replica {
                        is_proven(id, &replica.config, &record)?;
                    }
                }
                if let StepKind::Crashed { .. } = step.what {
                    unsynced.clear();
                }
            }
            StepKind::Handled { input, .. } => {
                if let Input::Message(from, Message::Vote(vote) | Message::PrePrepare(vote, _)) = &**input
                    && self.correct.contains(from)
                {
                    let Vote { phase, view, seq, digest } = vote.body;
                    let other = *self.votes.entry((*from, phase, view, seq)).or_insert(digest);
                    require(
                        other == digest,
                        VOTES_ONCE,
                        format_args!(
                            "{from} sends {phase:?} {}, but has also voted for {other:?}",
                            vote.body
                        ),
                    )?;
                }
                return replica.map_or(Ok(()), is_bounded);
            }
            _ => {}
        }
        Ok(())
    }
}

/// Checks that the right replicas have signed what a record rests on. A missing check in a handler shows here
/// long before two replicas disagree.
fn is_proven<S: StateMachine>(id: NodeId, config: &Config, record: &Record<S>) -> Result<(), Violation> {
    let is_quorum = |signers: BTreeSet<NodeId>| signers.len() >= config.quorum();
    let is_certified =
        |it: &Certificate| is_quorum(it.signatures.iter().map(|(signer, _)| *signer).collect());

    let (holds, what) = match record {
        Record::Accepted(vote, _) => {
            (vote.signer == config.primary(vote.body.view), "accepts a batch that is not the primary's")
        }
        Record::Prepared(it) | Record::Stable(it) => {
            (is_certified(it), "stores a certificate without a quorum")
        }
        Record::Committed(it) => (is_certified(&it.certificate), "commits without a quorum"),
        Record::Entered(new_view) => {
            let NewView { view, view_changes, .. } = &new_view.body;
            let changes = view_changes.iter().filter(|change| change.body.view == *view);
            let mut prepared = view_changes.iter().flat_map(|change| &change.body.prepared);
            let holds = new_view.signer == config.primary(*view)
                && is_quorum(changes.map(|change| change.signer).collect())
                && prepared.all(|it| is_certified(&it.certificate));
            (
                holds,
                "enters a view without its primary's signature, or without a quorum of valid view changes",
            )
        }
        Record::Checkpointed(..) | Record::LeftFor(_) => return Ok(()),
    };
    let rule = "a replica may log a step only with the signed messages that justify it";
    require(holds, PROVEN, format_args!("{id} {what}; {rule}"))
}

/// A replica's log has each request of a batch that it accepts once in that view, so no primary can make the
/// log outgrow what clients sent.
fn has_no_copies<S: StateMachine>(replica: &Replica<S>, record: &Record<S>) -> Result<(), Violation> {
    let Record::Accepted(vote, batch) = record else { return Ok(()) };
    let id = replica.id;
    let Vote { view, seq, .. } = vote.body;
    let log = &replica.disk.log;
    // A batch that is already committed has been checked by others.
    if log.get(&seq).is_none_or(|slot| slot.committed.is_some()) {
        return Ok(());
    }
    let calls: BTreeSet<_> = batch.iter().map(call).collect();
    let stored = log.values().filter_map(|slot| slot.accepted_in(view)).flat_map(|(_, batch)| batch.iter());
    let copies = stored.filter(|it| calls.contains(&call(it))).count();
    let requests = calls.len();
    let message = format_args!(
        "{id} accepts #{seq} in view {view}, and then stores {copies} copies of its {requests} requests; \
         a replica may store each request only once in a view"
    );
    require(copies == requests, NO_COPIES, message)
}

/// Each number in the window has a slot and three votes of each replica, and each replica has one view
/// change.
fn is_bounded<S: StateMachine>(replica: &Replica<S>) -> Result<(), Violation> {
    let Replica { id, config, votes, view_changes, waiting, disk, .. } = replica;
    let high = disk.low_mark().saturating_add(config.window);
    let last =
        votes.keys().next_back().map(|key| key.0).max(disk.log.keys().next_back().copied()).unwrap_or(0);
    require(
        last <= high,
        BOUNDED,
        format_args!("{id} keeps something for #{last}, above its high water mark {high}"),
    )?;
    let is_small = view_changes.len() <= config.replicas as usize && waiting.len() <= MAX_WAITING;
    require(
        is_small,
        BOUNDED,
        format_args!(
            "{id} keeps {} view changes and {} requests; \
             it may keep one view change for each replica, and {MAX_WAITING} requests",
            view_changes.len(),
            waiting.len()
        ),
    )
}
