//! The properties of atomic commitment (Bernstein, Hadzilacos & Goodman 1987, chapter 7), and of its locks.
//!
//! | | property | |
//! |---|---|---|
//! | AC1 | Agreement | no two nodes decide a transaction differently |
//! | AC2 | Unanimity | it commits only if every participant voted yes |
//! | AC3 | No arbitrary abort | a coordinator that has every yes commits |
//! | AC4 | Stability | no node reverses a decision |
//! | AC5 | Termination | once failures are repaired, every node decides |
//!
//! The first four are about a whole run, and [`crate::Watch`] checks them. In Paxos Commit a leader has a yes
//! when that vote is chosen, and [`Tally`](crate::paxos_commit::Tally) extends AC1 and AC2 to the accepted
//! votes. The fifth is about the end of a run: after the faults are healed, every prepared participant that
//! is up must learn the decision (`Simulated::pending_work`, and `live.cfg` of the specs). This module checks
//! what the current states can show.
//!
//! The book numbers three of them differently: Stability is its AC2, Unanimity its AC3, and No arbitrary
//! abort its AC4.
use alloc::{
    borrow::ToOwned,
    collections::BTreeSet,
    format,
    string::{String, ToString},
    vec::Vec,
};

use synod_protocol::{Nodes, Violation};

use crate::{Branch, Close, Decision, Fact, Locks, MicroOp, Past, Protocol, TxnId};

pub(crate) mod name {
    pub(crate) const AGREEMENT: &str = "AC1 Agreement";
    pub(crate) const UNANIMITY: &str = "AC2 Unanimity";
    pub(crate) const NO_ARBITRARY_ABORT: &str = "AC3 No arbitrary abort";
    pub(crate) const STABILITY: &str = "AC4 Stability";
    pub(crate) const EXACTLY_ONCE: &str = "Exactly once";
    pub(crate) const LOCKS: &str = "Locks are kept";
}

/// The names of the checked properties, as they appear in violations.
pub const PROPERTIES: &[&str] = &[
    name::AGREEMENT,
    name::UNANIMITY,
    name::NO_ARBITRARY_ABORT,
    name::STABILITY,
    name::EXACTLY_ONCE,
    name::LOCKS,
];

/// The result of a check: the first violation found, if any.
pub type Checked = Result<(), Violation>;

/// Checks every property that the current states can show.
///
/// # Errors
/// The first property that does not hold.
pub fn check<N: Protocol>(nodes: Nodes<'_, N>) -> Checked {
    for (id, node) in nodes.iter() {
        if let Err(violation) = locks_are_kept(node) {
            let message = format!("{id}: {}", violation.message());
            return Err(violation.with_message(message));
        }
    }
    Ok(())
}

/// Checks that exactly the prepared transactions have locks, and that no two of them need the same list
/// unless both only read it.
///
/// # Errors
/// The violation, if there is one.
pub fn locks_are_kept<N: Protocol>(node: &N) -> Checked {
    let prepared: Vec<(TxnId, &Branch)> =
        node.branches().prepared().map(|(txn, branch)| (txn, &**branch)).collect();

    // No two prepared transactions may have conflicting operations.
    for (index, (txn, branch)) in prepared.iter().enumerate() {
        for (other, other_branch) in &prepared[..index] {
            let clash =
                branch.ops.iter().find(|op| other_branch.ops.iter().any(|other| conflicts(op, other)));
            if let Some(op) = clash {
                let message = format!(
                    "{other} and {txn} are both prepared with a lock on {}; only readers may share a lock",
                    op.key()
                );
                return Err(Violation::new(name::LOCKS, message));
            }
        }
    }

    // The lock table must equal the one that a restart would rebuild from the prepared branches.
    if *node.locks() != Locks::of(node.branches()) {
        let names: Vec<String> = prepared.iter().map(|(txn, _)| txn.to_string()).collect();
        let message = if names.is_empty() {
            "a node holds locks, but has no prepared transaction".to_owned()
        } else {
            format!("a node has prepared {}, but its locks do not match", names.join(", "))
        };
        let rule = "a node must hold exactly the locks of its prepared transactions";
        return Err(Violation::new(name::LOCKS, format!("{message}; {rule}")));
    }
    Ok(())
}

fn conflicts(one: &MicroOp, other: &MicroOp) -> bool {
    one.key() == other.key() && !(one.is_read() && other.is_read())
}

/// AC1: no two participants have ended a transaction differently.
///
/// # Errors
/// The violation, if two have.
pub fn agreement<N: Protocol>(one: &N, other: &N) -> Checked {
    for (txn, close) in one.branches().closed() {
        if let Past::Closed(theirs) = other.branches().past(txn)
            && theirs.decision() != close.decision()
        {
            let message = format!(
                "for {txn}, one participant decided {}, but another {}",
                close.decision(),
                theirs.decision()
            );
            return Err(Violation::new(name::AGREEMENT, message));
        }
    }
    Ok(())
}

/// AC1 and AC2: the decision in `fact` is not the opposite of what `node` has decided. If it is a commit,
/// this node has not refused, and has voted if it takes part.
///
/// # Errors
/// The violation, if there is one.
pub fn decided_rightly<N: Protocol>(fact: &Fact, takes_part: bool, node: &N) -> Checked {
    let (Fact::Decided { txn, decision } | Fact::Closed { txn, decision }) = fact else { return Ok(()) };
    let branches = node.branches();
    let txn = *txn;

    match branches.past(txn) {
        Past::Closed(Close::Refused) if *decision == Decision::Commit => {
            let message = format!("{txn} commits, but a participant had refused");
            Err(Violation::new(name::UNANIMITY, message))
        }
        Past::Closed(close) if close.decision() != *decision => {
            let message = format!("the decision on {txn} is {decision}, but a participant has the opposite");
            Err(Violation::new(name::AGREEMENT, message))
        }
        Past::Never if takes_part && *decision == Decision::Commit && branches.branch(txn).is_none() => {
            let message = format!("{txn} commits, but a participant has not voted yet");
            Err(Violation::new(name::UNANIMITY, message))
        }
        _ => Ok(()),
    }
}

/// AC4: a participant reverses no decision in one of its steps.
///
/// # Errors
/// The violation, if it does.
pub fn stability<N: Protocol>(before: &N, after: &N) -> Checked {
    for (txn, close) in before.branches().closed() {
        let reversed = match after.branches().past(txn) {
            Past::Closed(now) => now.decision() != close.decision(),
            Past::Never => true,
            // A later transaction of the client has replaced the outcome, which is no reversal.
            Past::Forgotten => false,
        };
        if reversed || after.branches().branch(txn).is_some() {
            let message = format!(
                "{txn} was decided ({}), but that decision is gone; a decision must be final",
                close.decision()
            );
            return Err(Violation::new(name::STABILITY, message));
        }
    }
    Ok(())
}

/// No value is in a list twice, because transactions append distinct values.
///
/// # Errors
/// The violation, if a value is.
pub fn exactly_once<N: Protocol>(node: &N) -> Checked {
    for (key, list) in node.branches().lists() {
        let mut seen = BTreeSet::new();
        if let Some(twice) = list.iter().find(|value| !seen.insert(**value)) {
            return Err(Violation::new(name::EXACTLY_ONCE, format!("{twice} was appended to {key} twice")));
        }
    }
    Ok(())
}
