//! Figure 3: "Raft guarantees that each of these properties is true at all times."
//!
//! Five functions check them on the current states of all servers. [`crate::Watch`] covers what those states
//! cannot show, because it happened earlier or on a server that is down. Where a snapshot has replaced
//! entries, the resulting state is compared instead.
use alloc::{format, vec::Vec};

use synod_protocol::{NodeId, Nodes, StateMachine, Violation};

use crate::{AsServer, Evidence, Index, RaftEvent, Server};

/// The names of the properties, as they appear in violations.
pub mod name {
    /// At most one leader is elected in a term (§5.2).
    pub const ELECTION_SAFETY: &str = "Election Safety";
    /// A leader never overwrites or deletes entries in its log (§5.3).
    pub const LEADER_APPEND_ONLY: &str = "Leader Append-Only";
    /// Logs that share an entry's index and term are equal up to it (§5.3).
    pub const LOG_MATCHING: &str = "Log Matching";
    /// A committed entry is in the log of every later leader (§5.4).
    pub const LEADER_COMPLETENESS: &str = "Leader Completeness";
    /// No two servers apply different entries at one index (§5.4.3).
    pub const STATE_MACHINE_SAFETY: &str = "State Machine Safety";
}

/// The names of the checked properties, as they appear in violations.
pub const PROPERTIES: &[&str] = &[
    name::ELECTION_SAFETY,
    name::LEADER_APPEND_ONLY,
    name::LOG_MATCHING,
    name::LEADER_COMPLETENESS,
    name::STATE_MACHINE_SAFETY,
];

/// The result of a check: the first violation found, if any.
pub type Checked = Result<(), Violation>;

/// Checks every property that the current states can show.
///
/// # Errors
/// The first violation.
pub fn check<S: StateMachine>(nodes: Nodes<'_, impl AsServer<S>>) -> Checked {
    let nodes: Vec<&Server<S>> = nodes.iter().map(|(_, node)| node.server()).collect();
    for (position, a) in nodes.iter().enumerate() {
        for b in &nodes[position + 1..] {
            election_safety(a, b)?;
            log_matching(a, b)?;
            state_machine_safety(a, b)?;
            leader_completeness(a, b)?;
            leader_completeness(b, a)?;
        }
    }
    Ok(())
}

/// Fails if this event of the server `at` reports a message that proves a violation. The check needs no
/// server's state, so it suits any node that embeds Raft.
pub fn check_event(at: NodeId, event: &RaftEvent) -> Checked {
    let RaftEvent::SawViolation { from, evidence } = event else { return Ok(()) };
    Err(match evidence {
        Evidence::SecondLeader(term) => {
            Violation::new(name::ELECTION_SAFETY, format!("{from} and {at} both lead term {term}"))
        }
        Evidence::ReplacesCommitted(term) => Violation::new(
            name::LEADER_COMPLETENESS,
            format!("{from} leads term {term}, and would replace an entry that {at} has committed"),
        ),
    })
}

/// 1. "At most one leader can be elected in a given term" (§5.2).
///
/// # Errors
/// Both lead the same term.
pub fn election_safety<S: StateMachine>(a: &Server<S>, b: &Server<S>) -> Checked {
    if a.is_leader() && b.is_leader() && a.current_term() == b.current_term() {
        let message = format!("{} and {} both lead term {}", a.id(), b.id(), a.current_term());
        return Err(Violation::new(name::ELECTION_SAFETY, message));
    }
    Ok(())
}

/// 2. "A leader never overwrites or deletes entries in its log; it only appends new entries" (§5.3).
///
/// # Errors
/// A server that led a term before and after a step lost or changed an entry in it.
pub fn leader_append_only<S: StateMachine>(before: &Server<S>, after: &Server<S>) -> Checked {
    let stayed_leader =
        before.is_leader() && after.is_leader() && before.current_term() == after.current_term();
    let (base, up_to) = (later_base(before, after), before.log().last_index());
    if stayed_leader && after.log().slice(base, up_to) != before.log().slice(base, up_to) {
        let message = format!("{} changed its log while it led term {}", after.id(), after.current_term());
        return Err(Violation::new(name::LEADER_APPEND_ONLY, message));
    }
    Ok(())
}

/// 3. "If two logs contain an entry with the same index and term, then the logs are identical in all
///    entries up through the given index" (§5.3).
///
/// # Errors
/// If the logs have such an entry, and differ in it or before it.
pub fn log_matching<S: StateMachine>(a: &Server<S>, b: &Server<S>) -> Checked {
    let shared = a.log().last_index().min(b.log().last_index());
    let base = later_base(a, b);
    let last_same =
        (base.next().0..=shared.0).rev().map(Index).find(|&index| a.log().term(index) == b.log().term(index));
    let Some(last_same) = last_same else { return Ok(()) };

    let both = a.log().slice(base, last_same).iter().zip(b.log().slice(base, last_same));
    for ((ours, theirs), position) in both.zip(base.next().0..) {
        if ours != theirs {
            let (ours, theirs) = (ours.label(), theirs.label());
            let message = format!(
                "{} and {} agree on the term at index {last_same}, but differ at index {position}: {ours} and {theirs}",
                a.id(),
                b.id()
            );
            return Err(Violation::new(name::LOG_MATCHING, message));
        }
    }
    Ok(())
}

/// 4. "If a log entry is committed in a given term, then that entry will be present in the logs of the
///    leaders for all higher-numbered terms" (§5.4): a leader has every entry that a server in its term, or
///    in an earlier one, knows to be committed.
///
/// # Errors
/// The leader lacks such an entry.
pub fn leader_completeness<S: StateMachine>(leader: &Server<S>, other: &Server<S>) -> Checked {
    if !leader.is_leader() || other.current_term() > leader.current_term() {
        return Ok(());
    }

    let base = later_base(leader, other);
    let committed = other.log().slice(base, other.commit_index());
    for (entry, position) in committed.iter().zip(base.next().0..) {
        if leader.log().get(Index(position)) != Some(entry) {
            let message = format!(
                "{} leads term {} without entry {position} of term {}, which {} knows to be committed",
                leader.id(),
                leader.current_term(),
                entry.term,
                other.id()
            );
            return Err(Violation::new(name::LEADER_COMPLETENESS, message));
        }
    }
    Ok(())
}

/// 5. "If a server has applied a log entry at a given index to its state machine, no other server will ever
///    apply a different log entry for the same index" (§5.4.3), and so servers that applied as much have
///    equal state machines.
///
/// # Errors
/// They applied different entries, or came to different states.
pub fn state_machine_safety<S: StateMachine>(a: &Server<S>, b: &Server<S>) -> Checked {
    let both = a.commit_index().min(b.commit_index());
    let base = later_base(a, b);
    let applied = a.log().slice(base, both).iter().zip(b.log().slice(base, both));
    for ((ours, theirs), position) in applied.zip(base.next().0..) {
        if ours != theirs {
            let (ours, theirs) = (ours.label(), theirs.label());
            let message =
                format!("at index {position}, {} applied {ours} and {} applied {theirs}", a.id(), b.id());
            return Err(Violation::new(name::STATE_MACHINE_SAFETY, message));
        }
    }

    if a.last_applied() == b.last_applied() && (a.replicated(), &a.expiry) != (b.replicated(), &b.expiry) {
        let both = a.last_applied();
        let message =
            format!("{} and {} applied the same {both} entries and differ in their states", a.id(), b.id());
        return Err(Violation::new(name::STATE_MACHINE_SAFETY, message));
    }
    Ok(())
}

/// Returns the index after which neither log has dropped entries.
fn later_base<S: StateMachine>(a: &Server<S>, b: &Server<S>) -> Index {
    a.log().base().max(b.log().base())
}
