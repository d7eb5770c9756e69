//! Invariants over the current states of all servers (van Renesse & Schneider §3.1).
//!
//! The histories of servers of different epochs are not compared: one that was taken out of the chain may
//! have diverged from it, and is given the state before it comes back. Later epochs must preserve only the
//! updates that were answered.
use alloc::format;

use synod_protocol::{Nodes, StateMachine, Violation};

use crate::{Chain, RoleName};

pub(crate) type Checked = Result<(), Violation>;

/// The properties, by the names in the papers where they have one there.
pub mod name {
    /// Nodes in the same epoch agree on the chain.
    pub const ONE_CONFIGURATION: &str = "One Configuration per Epoch";
    /// A server's history is a prefix of its predecessor's (the paper's Update Propagation Invariant).
    pub const UPDATE_PROPAGATION: &str = "Update Propagation";
    /// A server treats as answered only updates that a tail has committed (after the paper's Inprocess
    /// Requests Invariant).
    pub const IN_PROCESS: &str = "In-process Requests";
    /// An update is answered only when every server of the chain has it.
    pub const ALL_HAVE_IT: &str = "No Reply before All Have It";
    /// Servers that have applied the same updates have equal states.
    pub const SAME_STATE: &str = "Same State";
}

/// The names of the checked properties, as they appear in violations.
pub const PROPERTIES: &[&str] = &[
    name::ONE_CONFIGURATION,
    name::UPDATE_PROPAGATION,
    name::IN_PROCESS,
    name::ALL_HAVE_IT,
    name::SAME_STATE,
];

/// Checks every property that the current states can show.
///
/// # Errors
/// The first property that does not hold.
pub fn check<S: StateMachine>(nodes: Nodes<'_, Chain<S>>) -> Checked {
    for (id, node) in nodes.iter() {
        for (_, other) in nodes.iter().filter(|(other, _)| *other > id) {
            compare(node, other)?;
        }
    }
    Ok(())
}

/// Checks every property that the states of two nodes can show.
///
/// # Errors
/// The first property that does not hold between them.
pub fn compare<S: StateMachine>(one: &Chain<S>, other: &Chain<S>) -> Result<(), Violation> {
    one_configuration(one, other)?;
    same_state(one, other)?;
    for (predecessor, node) in [(one, other), (other, one)] {
        if node.configuration().predecessor(node.id()) == Some(predecessor.id()) {
            update_propagation(predecessor, node)?;
        }
    }
    nothing_is_lost(one, other)
}

/// Checks that an epoch has one configuration.
fn one_configuration<S: StateMachine>(one: &Chain<S>, other: &Chain<S>) -> Checked {
    if one.epoch() == other.epoch() && one.configuration() != other.configuration() {
        let message = format!(
            "in epoch {}, {} has the configuration {}, but {} has {}",
            one.epoch(),
            one.id(),
            one.configuration(),
            other.id(),
            other.configuration()
        );
        return Err(Violation::new(name::ONE_CONFIGURATION, message));
    }
    Ok(())
}

/// "For servers i and j such that i ≤ j holds: Hist_j ≼ Hist_i", where `Hist` is a server's history of
/// updates. Also, j has every update that i knows to be at the tail.
pub(crate) fn update_propagation<S: StateMachine>(predecessor: &Chain<S>, node: &Chain<S>) -> Checked {
    let is_out = node.role() == RoleName::Outside || (node.role() == RoleName::Joining && !node.has_copy());
    if is_out || predecessor.epoch() != node.epoch() {
        return Ok(());
    }

    let violation = |what: &str| {
        let message = format!(
            "{} has updates up to {} ({} acknowledged), its predecessor {} up to {} ({} acknowledged): {what}",
            node.id(),
            node.last(),
            node.acked(),
            predecessor.id(),
            predecessor.last(),
            predecessor.acked()
        );
        Err(Violation::new(name::UPDATE_PROPAGATION, message))
    };

    if node.last() > predecessor.last() {
        return violation("a server must not have more updates than its predecessor");
    }
    if node.role() != RoleName::Joining && predecessor.acked() > node.last() {
        return violation("a server must have every update that the tail has");
    }

    // Up to the later of the two `acked` indexes, both histories hold only committed updates, so only the
    // rest is compared.
    let from = node.acked().max(predecessor.acked());
    let mine = node.sent().skip(from.since(node.acked()));
    let theirs = predecessor.sent().skip(from.since(predecessor.acked()));
    if mine.zip(theirs).any(|(mine, theirs)| mine != theirs) {
        return violation(
            "their updates differ, but a server's history must be a prefix of its predecessor's",
        );
    }
    Ok(())
}

/// Checks that a member of the later of the two configurations has every update that the other server knows
/// to be committed, even if that member has not heard of the configuration yet. A server with an empty disk
/// is exempt, because the master will exclude it.
fn nothing_is_lost<S: StateMachine>(one: &Chain<S>, other: &Chain<S>) -> Checked {
    let later = if one.epoch() < other.epoch() { other } else { one }.configuration();
    for (member, witness) in [(one, other), (other, one)] {
        if later.is_member(member.id()) && !member.is_nobody() && member.last() < witness.acked() {
            let message = format!(
                "{} is in the chain of epoch {} with {} updates, but {} knows that {} were answered",
                member.id(),
                later.epoch,
                member.last(),
                witness.id(),
                witness.acked()
            );
            return Err(Violation::new(name::ALL_HAVE_IT, message));
        }
    }
    Ok(())
}

/// Checks that servers that have applied the same number of updates have equal states. Their epochs do not
/// matter, because only committed updates are applied, and those are final. Index 0 is exempt, because a
/// server at that index may hold part of a state transfer.
fn same_state<S: StateMachine>(one: &Chain<S>, other: &Chain<S>) -> Checked {
    if one.acked() == other.acked() && one.acked().0 > 0 && one.replicated() != other.replicated() {
        let message = format!(
            "after {} updates, {} and {} have different states; the same updates must give the same state",
            one.acked(),
            one.id(),
            other.id()
        );
        return Err(Violation::new(name::SAME_STATE, message));
    }
    Ok(())
}
