//! The durable state, and the records that change it.
use alloc::{collections::BTreeMap, sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Durable, Garbage, Image, StateMachine, StatePart};

use crate::Ballot;

use super::{Schedule, Slot, Value, Vote, large_state};

/// One promise for all slots, a vote per slot, and a snapshot of the chosen slots.
///
/// 1. `promised` never decreases, and no vote is of a later ballot.
/// 2. Every slot in (`cut`, `chosen`] has a vote, and it is for what was chosen.
/// 3. `cut` is at most the snapshot's slot, which is at most `chosen`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Acceptor<S: StateMachine> {
    /// The highest ballot that the acceptor has promised.
    pub promised: Ballot,
    /// The latest vote for each slot after `cut`. There may be holes. With leases, the entry for slot 0 is no
    /// vote: it stores their length.
    pub votes: BTreeMap<Slot, Vote<S::Command>>,
    /// All slots up to here are known to be chosen. The field may lag, because it is written only as part of
    /// other records.
    pub chosen: Slot,
    /// The votes up to here are compacted, and the snapshot replaces them.
    pub cut: Slot,
    /// The latest snapshot that the server took or installed, if any.
    pub snapshot: Option<Arc<Snapshot<S>>>,
}

/// The state after the chosen values up to a slot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Snapshot<S: StateMachine> {
    /// The last slot that the snapshot includes.
    pub through: Slot,
    /// The acceptors of the slots after it.
    pub schedule: Schedule,
    /// The state machine and the client sessions.
    pub image: Image<S>,
}

/// A derive would require `S::Command: Default`.
impl<S: StateMachine> Default for Acceptor<S> {
    fn default() -> Self {
        Acceptor {
            promised: Ballot::ZERO,
            votes: BTreeMap::new(),
            chosen: Slot::ZERO,
            cut: Slot::ZERO,
            snapshot: None,
        }
    }
}

/// One atomic change of [`Acceptor`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Record<S: StateMachine> {
    /// The acceptor votes in no lower ballot from now on (phase 1b).
    Promised(Ballot),
    /// Votes for `values` in the slots from `first` on. A vote is a promise as well.
    Voted {
        /// The leader's ballot.
        ballot: Ballot,
        /// The slot of the first value.
        first: Slot,
        /// One value for each consecutive slot.
        values: Arc<[Value<S::Command>]>,
        /// All slots up to this one are known to be chosen.
        chosen: Slot,
    },
    /// Keeps this snapshot, its own or another server's, and cuts the votes up to `cut`.
    Snapshot {
        /// The state that replaces a prefix of the log.
        snapshot: Arc<Snapshot<S>>,
        /// The last slot whose vote is dropped from the log.
        cut: Slot,
    },
    /// As `Snapshot`, for the snapshot that a server takes of its own large state. A disk may write a
    /// `ShortSnapshot` in its place.
    LargeSnapshot {
        /// The state that replaces a prefix of the log.
        snapshot: Arc<Snapshot<S>>,
        /// The last slot whose vote is dropped from the log.
        cut: Slot,
    },
    /// The [short form](synod_protocol::Node::shortened) of a `LargeSnapshot`, which lacks the image. By
    /// itself it changes nothing.
    ///
    /// With slot 0 as `through`, the record stores the length of this acceptor's leases instead.
    ShortSnapshot {
        /// The last slot that the snapshot includes.
        through: Slot,
        /// The acceptors of the slots after the snapshot.
        schedule: Arc<Schedule>,
        /// The last slot whose vote is dropped from the log.
        cut: Slot,
    },
    /// Adds to the image of the snapshot. Only a [checkpoint](Durable::split) has this record.
    ImagePart(Arc<StatePart<S>>),
}

impl<S: StateMachine> Durable for Acceptor<S> {
    type Record = Record<S>;

    fn apply(&mut self, record: &Record<S>) {
        self.apply_without_freeing(record);
    }

    fn apply_without_freeing(&mut self, record: &Record<S>) -> Option<Garbage> {
        if let Some(length) = record.as_lease_length() {
            self.set_lease_length(length);
            return None;
        }

        match record {
            Record::Promised(ballot) => self.promised = *ballot,
            Record::Voted { ballot, first, values, chosen } => {
                self.promised = *ballot;
                self.chosen = *chosen;
                for (value, slot) in values.iter().zip(first.0..) {
                    self.votes.insert(Slot(slot), Vote { ballot: *ballot, value: value.clone() });
                }
            }
            Record::Snapshot { snapshot, cut } | Record::LargeSnapshot { snapshot, cut } => {
                self.chosen = self.chosen.max(snapshot.through);
                self.cut = *cut;
                let cut_votes = self.take_votes_through(*cut);
                // Freeing the old votes and snapshot may be slow, so it is left to the caller.
                return Some(Arc::new((cut_votes, self.snapshot.replace(snapshot.clone()))));
            }
            Record::ShortSnapshot { .. } => {}
            Record::ImagePart(part) => {
                if let Some(snapshot) = &mut self.snapshot {
                    Arc::make_mut(snapshot).image.rebuild(part);
                }
            }
        }
        None
    }

    fn split(&self) -> Option<(Self, Vec<Record<S>>)> {
        large_state::split(self)
    }
}
