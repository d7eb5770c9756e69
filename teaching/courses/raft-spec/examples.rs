//! Pairs of servers that each property must accept or reject. A run of one wrong Raft shows only one way to
//! violate a property.
use synod_raft::{Entry, Index, Payload, Record, Term};
use synod_teaching_judge::library::{Effects, Node, NodeId};

use crate::cluster::{FullNode, settings};

/// Whether a server leads, its term, the terms of its entries, and how many of them it knows to be committed.
#[derive(Clone, Copy)]
pub struct State(bool, u64, &'static [u64], u64);

/// Two states, and whether the property holds for them.
pub type Example = (State, State, bool);

const fn leader(term: u64, log: &'static [u64]) -> State {
    State(true, term, log, 0)
}

const fn follower(term: u64, log: &'static [u64], committed: u64) -> State {
    State(false, term, log, committed)
}

pub const ELECTION_SAFETY: &[Example] = &[
    (leader(2, &[2]), follower(2, &[2], 0), true),
    (follower(2, &[], 0), follower(2, &[], 0), true),
    (leader(1, &[1]), leader(2, &[2]), true),
    (leader(2, &[1, 2]), leader(2, &[2]), false),
];

pub const LEADER_APPEND_ONLY: &[Example] = &[
    (leader(2, &[1, 2]), leader(2, &[1, 2, 2]), true),
    (follower(2, &[1, 1], 0), follower(2, &[1, 2], 0), true),
    // The leader has crashed, and lost an entry that was not on its disk yet.
    (leader(1, &[1, 1]), follower(1, &[1], 0), true),
    (leader(2, &[1, 2, 2]), leader(2, &[1, 2]), false),
    (leader(2, &[1, 2]), leader(2, &[2, 2]), false),
];

pub const LOG_MATCHING: &[Example] = &[
    (follower(3, &[1, 1], 0), follower(3, &[1, 2, 2], 0), true),
    (follower(3, &[1], 0), follower(3, &[2], 0), true),
    (follower(3, &[1, 1, 3], 0), follower(3, &[1, 2, 3], 0), false),
    (follower(3, &[1, 3], 0), follower(3, &[2, 3, 3], 0), false),
    (follower(4, &[1, 3, 3], 0), follower(4, &[2, 3, 4], 0), false),
];

pub const LEADER_COMPLETENESS: &[Example] = &[
    (leader(2, &[1, 2]), follower(1, &[1, 1], 1), true),
    (follower(2, &[], 0), follower(1, &[1], 1), true),
    (leader(1, &[1]), follower(2, &[2], 1), true),
    (leader(3, &[1, 3]), follower(2, &[1, 2], 2), false),
    (leader(2, &[2]), follower(1, &[1, 1], 2), false),
    // The entry was committed in term 1, and the server that knows this has voted in term 2 since.
    (leader(2, &[2]), follower(2, &[1], 1), false),
];

pub const STATE_MACHINE_SAFETY: &[Example] = &[
    (follower(2, &[1, 1], 1), follower(2, &[1, 2], 2), true),
    (follower(2, &[1], 0), follower(2, &[2], 1), true),
    (follower(2, &[1], 1), follower(2, &[2], 1), false),
    (follower(2, &[1, 1], 2), follower(2, &[1, 2, 2], 3), false),
];

impl State {
    pub fn server(self, id: u32) -> FullNode {
        let (State(leads, term, log, committed), out) = (self, &mut Effects::default());
        let mut server = FullNode::boot(NodeId(id), &settings(3), Default::default(), out);
        let voted_for = leads.then_some(NodeId(id));
        server.persistent.write(Record::Vote { current_term: Term(term), voted_for }, out);
        if leads {
            server.become_leader(out);
        }
        if !log.is_empty() {
            let entries =
                log.iter().map(|term| Entry { term: Term(*term), payload: Payload::NoOp }).collect();
            server.persistent.write(Record::Append { after: Index::ZERO, entries }, out);
        }
        server.commit_up_to(Index(committed), out);
        server
    }

    pub fn in_words(self) -> String {
        let State(leads, term, log, committed) = self;
        let role = if leads { "leader" } else { "follower" };
        format!("a {role} in term {term}, with entries of the terms {log:?}, and commit index {committed}")
    }
}
