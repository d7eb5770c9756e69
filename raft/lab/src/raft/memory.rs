//! The invariants and coverage goals that the model checker evaluates at each step of Raft.
use std::{hash::Hash, marker::PhantomData};

use synod_kv::Command;
use synod_model_check::{Moment, Seen, Watch};
use synod_protocol::{Digest, Effect, Names, NodeId, Renamed, Violation};
use synod_raft::{Entry, Index, Payload, RaftEvent, Record, RoleName, Term, invariants};

use super::{EitherNode, FullNode};

/// The history variables for the properties of Figure 3: all leaders that were ever elected, and all entries
/// that were ever committed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct MemoryOf<N> {
    /// The leader of each term, in the order of the terms.
    leaders: Vec<(Term, NodeId)>,
    /// For each index the digest of its committed entry, and the term of the first server that knew it to be
    /// committed.
    committed: Vec<(u64, Term)>,
    node: PhantomData<N>,
}

/// A derive would require `N: Default`.
impl<N> Default for MemoryOf<N> {
    fn default() -> Self {
        MemoryOf { leaders: Vec::new(), committed: Vec::new(), node: PhantomData }
    }
}

const LEADER: &str = "a leader is elected";
const SECOND_LEADER: &str = "another leader takes over";
const SPLIT: &str = "two candidates stand in one term";
const COMMITTED: &str = "a command is committed";
const OLD_TERM: &str = "an entry of an earlier term is committed";
const LOG_TRUNCATED: &str = "a conflicting entry is cut";
const READ: &str = "a read is answered without the log";
const SEEN_AGAIN: &str = "a call that took effect comes again";
const DEPOSED: &str = "a leader hears of a later term";
const INSTALLED: &str = "a snapshot is installed";
const CHANGED: &str = "a change of members is committed";
const JOINT: &str = "a leader is elected in joint consensus";
const AT_FOLLOWER: &str = "a follower answers a read";

impl<N: EitherNode> Watch<N> for MemoryOf<N> {
    const ALWAYS: &'static [&'static str] = invariants::PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[
        LEADER,
        SECOND_LEADER,
        SPLIT,
        COMMITTED,
        OLD_TERM,
        LOG_TRUNCATED,
        READ,
        SEEN_AGAIN,
        DEPOSED,
        INSTALLED,
        CHANGED,
        JOINT,
        AT_FOLLOWER,
    ];

    fn watch(&mut self, moment: &Moment<'_, N>, seen: &mut Seen) -> Result<(), Violation> {
        let after = moment.after.server();
        if let Some(before) = moment.before.map(N::server) {
            invariants::leader_append_only(before, after)?;
            let cuts = |effect: &Effect<N>| match effect {
                Effect::Persist(Record::Append { after, .. }) => *after < before.log().last_index(),
                _ => false,
            };
            if moment.effects.iter().any(cuts) {
                seen.see(LOG_TRUNCATED);
            }
            if before.is_leader() && after.current_term() > before.current_term() {
                seen.see(DEPOSED);
            }
        }

        for other in moment.others().map(|(_, other)| other.server()) {
            invariants::election_safety(after, other)?;
            invariants::log_matching(after, other)?;
            invariants::state_machine_safety(after, other)?;
            invariants::leader_completeness(after, other)?;
            invariants::leader_completeness(other, after)?;
            if [after, other].iter().all(|node| node.role_name() == RoleName::Candidate)
                && after.current_term() == other.current_term()
            {
                seen.see(SPLIT);
            }
        }

        for event in moment.events() {
            match event {
                RaftEvent::AnsweredReads { .. } => seen.see(READ),
                RaftEvent::SawCallAgain { .. } => seen.see(SEEN_AGAIN),
                RaftEvent::InstalledSnapshot { .. } => seen.see(INSTALLED),
                RaftEvent::CommittedMembers { .. } => seen.see(CHANGED),
                RaftEvent::BecameLeader { .. } if after.members().is_joint() => seen.see(JOINT),
                RaftEvent::AnsweredFollowerRead { .. } => seen.see(AT_FOLLOWER),
                _ => {}
            }
        }

        self.check_applied(after, seen)?;
        if after.is_leader() && moment.before.is_none_or(|before| !leads_same(before.server(), after)) {
            self.check_new_leader(after, seen)?;
        }
        Ok(())
    }
}

/// Returns whether the node was the leader of the same term before this step, so this is no election.
fn leads_same(before: &FullNode, after: &FullNode) -> bool {
    before.is_leader() && before.current_term() == after.current_term()
}

impl<N> MemoryOf<N> {
    /// Checks Election Safety and Leader Completeness for a newly elected server: no other server led its
    /// term, and its log has all entries that were committed in earlier terms.
    fn check_new_leader(&mut self, leader: &FullNode, seen: &mut Seen) -> Result<(), Violation> {
        let id = leader.id();
        let term = leader.current_term();
        match self.leaders.binary_search_by_key(&term, |(term, _)| *term) {
            Ok(index) => {
                let (_, first) = self.leaders[index];
                if first != id {
                    let message = format!("{first} and {id} were both elected in term {term}");
                    return Err(Violation::new("Election Safety", message));
                }
            }
            Err(index) => self.leaders.insert(index, (term, id)),
        }
        seen.see(if self.leaders.len() > 1 { SECOND_LEADER } else { LEADER });

        // The entries up to the log's `base` were compacted into a snapshot, and cannot be compared.
        let compacted = leader.log().base().0 as usize;
        for ((digest, committed_in), position) in self.committed.iter().zip(1..).skip(compacted) {
            let has_it = leader.log().get(Index(position)).is_some_and(|entry| digest_of(entry) == *digest);
            if *committed_in < term && !has_it {
                let message = format!(
                    "{id} was elected in term {term} without entry {position}, committed in term {committed_in}"
                );
                return Err(Violation::new("Leader Completeness", message));
            }
        }
        Ok(())
    }

    /// Checks State Machine Safety: "no other server will ever apply a different log entry for the same
    /// index".
    fn check_applied(&mut self, node: &FullNode, seen: &mut Seen) -> Result<(), Violation> {
        let applied = node.log().slice(Index::ZERO, node.commit_index());
        for (entry, position) in applied.iter().zip(node.log().base().0 as usize..) {
            let digest = digest_of(entry);
            match self.committed.get(position) {
                Some((known, _)) if *known == digest => {}
                Some(_) => {
                    let message = format!(
                        "at index {}, {} applied an entry of term {} where another entry had been applied",
                        position + 1,
                        node.id(),
                        entry.term
                    );
                    return Err(Violation::new("State Machine Safety", message));
                }
                None => {
                    self.committed.push((digest, node.current_term()));
                    if matches!(entry.payload, Payload::Command { .. }) {
                        seen.see(COMMITTED);
                    }
                    if entry.term < node.current_term() {
                        seen.see(OLD_TERM);
                    }
                }
            }
        }
        Ok(())
    }
}

fn digest_of(entry: &Entry<Command>) -> u64 {
    let mut digest = Digest::new(3);
    match entry.payload {
        // Server ids inside a digest could not be permuted, so they are left out. Log Matching compares the
        // members.
        Payload::Members(_) => entry.term.hash(&mut digest),
        _ => entry.hash(&mut digest),
    }
    std::hash::Hasher::finish(&digest)
}

impl<N> Renamed for MemoryOf<N> {
    fn renamed(&self, names: &Names) -> Self {
        let leaders = self.leaders.iter().map(|(term, leader)| (*term, names.of(*leader))).collect();
        MemoryOf { leaders, committed: self.committed.clone(), node: PhantomData }
    }
}
