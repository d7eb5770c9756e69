//! The sessions that a node gives out. A session is a client id and a call number, by which the algorithm
//! recognizes a retry.
//!
//! The client ids are a fixed set, so that the replicated table of sessions stays small. They are above the
//! ids that nodes use as clients ([`ClientId::of_node`]), so Raft never forgets them. Each disk has a set of
//! its own, so a replaced disk need not know the numbers of the lost one.
use std::{collections::VecDeque, ops::Range};

use synod_protocol::{ClientId, NodeId};

use super::calls::MAX_CALLS;
use crate::proto::Session;

/// From the top, a client id has one of these markers, 12 bits for the count of disk replacements, 7 for the
/// node, and 10 for its slot. The first release had the marker `0b110`.
const GENERAL: u32 = 0b111;
const READ_ONLY: u32 = 0b101;
const MARKER_SHIFT: u32 = 29;

/// Each boot begins this many slots after the previous one. Calls outlive a restart of the node, and one that
/// began at the same slot would outdate their sessions at once. The golden ratio keeps several boots apart.
const SLOTS_BETWEEN_BOOTS: u64 = MAX_CALLS as u64 * 618 / 1_000;

/// Says whether some node has given this id out for calls that may write.
pub(super) fn is_given_out(client: ClientId) -> bool {
    client.0 >> MARKER_SHIFT > READ_ONLY
}

pub(super) fn is_for_reads(client: ClientId) -> bool {
    client.0 >> MARKER_SHIFT == READ_ONLY
}

pub(super) struct Sessions {
    /// The call numbers that the data folder has reserved.
    pub(super) numbers: Range<u64>,
    highest_number: u64,
    /// The latest session of each client id, with the least recent first.
    general: VecDeque<Session>,
    /// Reads have ids of their own, so that they outdate no write.
    read_only: VecDeque<Session>,
}

impl Sessions {
    pub(super) fn new(id: NodeId, disk: u64, boots: u64, numbers: Range<u64>) -> Sessions {
        let first_slot = boots.wrapping_mul(SLOTS_BETWEEN_BOOTS) % MAX_CALLS as u64;
        let unused = |marker: u32| {
            let first = marker << MARKER_SHIFT | (disk as u32 & 0xfff) << 17 | id.0 << 10;
            let slots = (first_slot..MAX_CALLS as u64).chain(0..first_slot);
            slots.map(|slot| Session { client: first | slot as u32, number: 0 }).collect()
        };
        Sessions {
            highest_number: numbers.start,
            numbers,
            general: unused(GENERAL),
            read_only: unused(READ_ONLY),
        }
    }

    /// Makes a session that no other call has or had.
    pub(super) fn open(&mut self, is_read: bool) -> Session {
        let sessions = if is_read { &mut self.read_only } else { &mut self.general };
        let mut session = sessions.pop_front().expect("each id returns to the queue");
        session.number = self.numbers.start.max(session.number + 1);
        sessions.push_back(session);

        self.highest_number = self.highest_number.max(session.number);
        session
    }

    /// Takes back a session whose call has its answer. Its id is given out next, so the next output replaces
    /// that call's.
    pub(super) fn release(&mut self, finished: Session) {
        if let Some(index) = self.general.iter().rposition(|session| *session == finished) {
            self.general.remove(index);
            self.general.push_front(finished);
        }
    }

    /// Returns how often each id can still be given out.
    pub(super) fn spare_numbers(&self) -> u64 {
        self.numbers.end.saturating_sub(self.highest_number + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_does_not_begin_with_the_ids_of_calls_that_are_still_open() {
        let mut in_use = std::collections::BTreeSet::new();
        for boots in 1..=3 {
            let mut sessions = Sessions::new(NodeId(1), 0, boots, 1..10_000);
            assert!((0..200).all(|_| in_use.insert(sessions.open(false).client)), "boot {boots}");
        }
    }

    #[test]
    fn an_open_session_outlasts_reads_and_calls_that_release_theirs() {
        let mut sessions = Sessions::new(NodeId(1), 0, 1, 1..10_000);
        let first = sessions.open(false);
        sessions.release(first);
        let open = sessions.open(false);
        assert_eq!((open.client, open.number), (first.client, first.number + 1));

        // A repeated release must not take the id from its next call.
        sessions.release(first);
        for _ in 0..3 * MAX_CALLS {
            assert!(is_for_reads(ClientId(sessions.open(true).client)));
            let other = sessions.open(false);
            assert_ne!(other.client, open.client);
            sessions.release(other);
        }

        let until_reused = (1..).find(|_| sessions.open(false).client == open.client);
        assert_eq!(until_reused, Some(MAX_CALLS));
        assert_eq!(sessions.spare_numbers(), 10_000 - 3 * MAX_CALLS as u64 - 2);
    }
}
