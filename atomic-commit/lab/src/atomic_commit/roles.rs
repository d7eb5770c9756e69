//! The roles in the timeline: which node coordinates, which has voted yes, and which is blocked.
use std::collections::BTreeMap;

use synod_atomic_commit::{CommitEvent, Decision, TxnId};
use synod_protocol::{Effect, NodeId, Step, StepKind};

use super::CommitProtocol;
use crate::film::{Rank, Role, Roles};

/// A node's role in a transaction that it knows to be open. If a node has several, the timeline shows the
/// greatest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum TxnRole {
    /// It has voted yes, and holds its locks.
    Prepared,
    /// Three-phase commit: it knows that all have voted yes.
    PreCommitted,
    /// The node coordinates the transaction, or has taken it over.
    Leads,
    /// It has voted yes, has timed out, and must not decide alone.
    InDoubt,
}

/// Follows each node through its transactions.
#[derive(Debug, Default)]
pub(super) struct CommitRoles {
    nodes: BTreeMap<NodeId, NodeRoles>,
    /// The node that began each transaction.
    coordinators: BTreeMap<TxnId, NodeId>,
}

#[derive(Debug, Default)]
struct NodeRoles {
    open: BTreeMap<TxnId, TxnRole>,
    /// The last transaction that ended at this node, and how.
    last: Option<(TxnId, &'static str)>,
}

impl<N: CommitProtocol> Roles<N> for CommitRoles {
    fn role(&mut self, id: NodeId, step: &Step<'_, N>) -> Option<Role> {
        let parts = self.nodes.entry(id).or_default();
        let view = match &step.what {
            StepKind::Booted { view, .. } => {
                // After a crash, the node leads no open transaction. Its votes are on its disk, but it may
                // have missed the outcome.
                parts.open.retain(|_, part| *part != TxnRole::Leads);
                for part in parts.open.values_mut() {
                    *part = TxnRole::InDoubt;
                }
                view
            }
            StepKind::Handled { view, .. } => view,
            _ => return None,
        };

        let mut taken_over = None;
        for effect in step.what.effects() {
            let Effect::Event(event) = effect else { continue };
            if let CommitEvent::Began { txn, .. } = event {
                self.coordinators.insert(*txn, id);
            }
            if let CommitEvent::TookOver { txn } = event {
                taken_over = Some(*txn);
            }
            parts.on_event(event);
        }

        // A crash may have lost the record of a yes vote. A node with nothing prepared has no participant
        // roles.
        if view.prepared == 0 {
            parts.open.retain(|_, part| *part == TxnRole::Leads);
        }

        // A takeover is rare, so its step shows it even if the node waits for another transaction.
        if let Some(txn) = taken_over {
            return Some(Role::new("coordinates", Rank::Leads).of(txn));
        }
        Some(parts.role(|txn| self.coordinators.get(&txn).copied().filter(|coordinator| *coordinator != id)))
    }
}

impl NodeRoles {
    fn on_event(&mut self, event: &CommitEvent) {
        use CommitEvent::*;
        let Some(txn) = event.txn() else { return };
        match event {
            Began { .. } | TookOver { .. } | StartedBallot { .. } => {
                self.open.insert(txn, TxnRole::Leads);
            }
            Prepared { .. } => self.promised(txn, TxnRole::Prepared),
            PreCommitted { .. } => self.promised(txn, TxnRole::PreCommitted),
            InDoubt { .. } => self.promised(txn, TxnRole::InDoubt),
            Refused { .. } => self.ended(txn, "voted no"),
            Decided { decision, .. } | Learned { decision, .. } => {
                self.ended(txn, if *decision == Decision::Commit { "committed" } else { "aborted" });
            }
            _ => {}
        }
    }

    /// Records the node's progress as a participant, unless it also leads the transaction.
    fn promised(&mut self, txn: TxnId, part: TxnRole) {
        let role = self.open.entry(txn).or_insert(part);
        if *role != TxnRole::Leads {
            *role = part;
        }
    }

    fn ended(&mut self, txn: TxnId, how: &'static str) {
        self.open.remove(&txn);
        self.last = Some((txn, how));
    }

    /// Returns the role that the timeline shows. If several transactions are open, one for which the node
    /// waits comes first, and then one that it leads.
    fn role(&self, coordinator_of: impl Fn(TxnId) -> Option<NodeId>) -> Role {
        let Some((txn, part)) = self.open.iter().max_by_key(|(_, part)| **part) else {
            return match self.last {
                Some((txn, how)) => Role::new(how, Rank::Plain).of(txn),
                None => Role::new("idle", Rank::Plain),
            };
        };

        let role = match part {
            TxnRole::Leads => Role::new("coordinates", Rank::Leads),
            TxnRole::Prepared => Role::new("prepared", Rank::Tries),
            TxnRole::PreCommitted => Role::new("pre-committed", Rank::Tries),
            TxnRole::InDoubt => match coordinator_of(*txn) {
                Some(coordinator) => Role::new(format!("in doubt, asks {coordinator}"), Rank::Waits),
                None => Role::new("in doubt", Rank::Waits),
            },
        };
        role.of(txn)
    }
}
