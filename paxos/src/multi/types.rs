//! Slots, values and votes.
use core::{fmt, ops::RangeInclusive};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Data, Shared};

use crate::Ballot;

use super::Request;

/// A position in the log: the number of an instance of Paxos. The first is 1; 0 stands for "none yet".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Slot(pub u64);

impl Slot {
    /// The position before the first slot. It never has a value.
    pub const ZERO: Slot = Slot(0);
    /// No correct server reaches this slot. Messages about later slots are invalid, so sums cannot overflow.
    pub const LAST: Slot = Slot(u64::MAX / 2);

    /// Returns the following position. It saturates at `u64::MAX`.
    pub fn next(self) -> Slot {
        Slot(self.0.saturating_add(1))
    }

    /// Returns the position that many places later. It saturates at `u64::MAX`.
    pub fn plus(self, slots: usize) -> Slot {
        Slot(self.0.saturating_add(slots as u64))
    }

    /// Returns the position that many places earlier. It saturates at [`Slot::ZERO`].
    pub(crate) fn minus(self, slots: usize) -> Slot {
        Slot(self.0.saturating_sub(slots as u64))
    }

    /// Returns the slots after this one, up to `last`.
    pub(crate) fn then_to(self, last: Slot) -> impl Iterator<Item = Slot> + use<> {
        (self.0.saturating_add(1)..=last.0).map(Slot)
    }

    /// Returns `slots` slots from this one on, or `None` if the range is empty or out of bounds.
    pub fn run(self, slots: usize) -> Option<RangeInclusive<Slot>> {
        let last = Slot(self.0.checked_add(u64::try_from(slots).ok()?.checked_sub(1)?)?);
        (self > Slot::ZERO && last <= Slot::LAST).then_some(self..=last)
    }
}

impl fmt::Display for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The value of a slot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub enum Value<C> {
    /// Fills a hole: "a special 'no-op' command that leaves the state unchanged" (§3).
    NoOp,
    /// A client's call. Its number makes it take effect once, however many slots it is chosen for. The
    /// command itself is shared by all logs, messages and records that hold it.
    Command {
        /// The client that made the call.
        client: ClientId,
        /// The call's sequence number in the client's session.
        number: u64,
        /// A command of the state machine, or a reconfiguration.
        command: Shared<Request<C>>,
    },
}

/// An acceptor's vote in a slot: a value and its ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub struct Vote<C> {
    /// The ballot in which the vote was cast.
    pub ballot: Ballot,
    /// What was proposed in that ballot.
    pub value: Value<C>,
}

/// A server's role, without its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoleName {
    /// It votes and learns, and has no ballot of its own under way.
    Follower,
    /// In phase 1.
    Candidate,
    /// Phase 1 is done, for all slots.
    Leader,
}
