//! The coverage goals of a chain. A sweep counts the seeds that reach each goal, and reports unreached goals
//! as untested.
//!
//! `acked < last` means that a server has updates which the tail has not acknowledged. A tail has "handed
//! over" when it answers only what the joining server has as well. `Named { was_known: true }` reports that a
//! server has replaced its disk.
use std::collections::{BTreeMap, BTreeSet};

use synod_chain_replication::{ChainEvent, Reads, RoleName, View};
use synod_protocol::{Effect, Node as _, NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::ChainNode;

/// The coverage goals. The last two belong to CRAQ, where every server answers reads.
const NAMES: &[&str] = &[
    "call_was_seen_again",
    "head_failed",
    "middle_failed",
    "new_tail_joined_while_writes_were_under_way",
    "old_epoch_was_ignored",
    "old_tail_lived_on",
    "server_joined_again",
    "server_that_lost_its_disk_joined_again",
    "sent_updates_outlived_the_tail",
    "tail_failed",
    "tail_waited_for_the_one_that_joins",
    "two_servers_believed_to_be_the_tail",
    "dirty_read_asked_the_tail",
    "read_was_clean_before_the_tail",
];

/// Detects the coverage goals, and keeps the history that they need.
#[derive(Debug)]
pub(super) struct ChainCoverage {
    reads: Reads,
    /// The latest view of each live server.
    views: BTreeMap<NodeId, View>,
    /// Each server's latest place in the chain, also of those that are down.
    roles: BTreeMap<NodeId, RoleName>,
    /// Servers that lost their disks and have not joined again.
    lost: BTreeSet<NodeId>,
}

impl ChainCoverage {
    pub(super) fn new(reads: Reads) -> Self {
        ChainCoverage { reads, views: BTreeMap::new(), roles: BTreeMap::new(), lost: BTreeSet::new() }
    }
}

impl Sometimes<ChainNode> for ChainCoverage {
    fn names(&self) -> &'static [&'static str] {
        match self.reads {
            Reads::Tail => &NAMES[..NAMES.len() - 2],
            Reads::Apportioned | Reads::Eventual => NAMES,
        }
    }

    fn watch(&mut self, step: &Step<'_, ChainNode>, nodes: Nodes<'_, ChainNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        match &step.what {
            StepKind::Handled { effects, view, .. } => {
                for effect in &**effects {
                    if let Effect::Event(event) = effect {
                        self.on_event(id, event, nodes, tally);
                    }
                }
                if nodes.get(id).is_some_and(|node| {
                    node.is_tail_of_serving() && node.has_handed_over() && node.acked() < node.last()
                }) {
                    tally.reach("tail_waited_for_the_one_that_joins");
                }
                self.views.insert(id, *view);
                self.roles.insert(id, view.role);
            }
            StepKind::Booted { view, .. } => {
                self.views.insert(id, *view);
            }
            StepKind::Crashed { .. } => {
                self.views.remove(&id);
            }
            _ => {}
        }
    }
}

impl ChainCoverage {
    fn on_event(&mut self, id: NodeId, event: &ChainEvent, nodes: Nodes<'_, ChainNode>, tally: &mut Tally) {
        match event {
            ChainEvent::Excluded { chain, .. } => {
                for (server, role) in self.roles.iter().filter(|(server, _)| !chain.contains(server)) {
                    match role {
                        RoleName::Head | RoleName::Alone => tally.reach("head_failed"),
                        RoleName::Middle => tally.reach("middle_failed"),
                        RoleName::Tail => tally.reach("tail_failed"),
                        RoleName::Joining | RoleName::Outside => {}
                    }
                    // The excluded server is alive, and has not heard that it is no longer the tail.
                    let is_still_tail =
                        self.views.get(server).is_some_and(|view| view.role == RoleName::Tail);
                    if is_still_tail && nodes.get(*server).is_some() {
                        tally.reach("old_tail_lived_on");
                    }
                }
            }
            ChainEvent::Configured { role, .. } => {
                // `views` still has the view from before this step. A server that becomes the tail with
                // unacknowledged updates must finish what the old tail left open.
                let before = self.views.get(&id);
                if matches!(role, RoleName::Tail | RoleName::Alone)
                    && before.is_some_and(|view| {
                        view.acked < view.last && matches!(view.role, RoleName::Head | RoleName::Middle)
                    })
                {
                    tally.reach("sent_updates_outlived_the_tail");
                }
            }
            ChainEvent::Named { server, was_known: true, .. } => {
                self.lost.insert(*server);
            }
            ChainEvent::Promoted { chain, .. } => {
                tally.reach("server_joined_again");
                if chain.last().is_some_and(|tail| self.lost.remove(tail)) {
                    tally.reach("server_that_lost_its_disk_joined_again");
                }
                let under_way =
                    |server: &NodeId| self.views.get(server).is_some_and(|view| view.acked < view.last);
                if chain.iter().any(under_way) {
                    tally.reach("new_tail_joined_while_writes_were_under_way");
                }
            }
            ChainEvent::Committed { .. } => {
                // An excluded tail may still consider itself the tail of a serving chain, in its old epoch.
                let believers = nodes.iter().filter(|(_, node)| node.is_tail_of_serving()).count();
                if believers > 1 {
                    tally.reach("two_servers_believed_to_be_the_tail");
                }
            }
            // The master's messages may overtake each other, so an old one of the master is nothing special.
            ChainEvent::IgnoredOldEpoch { from, .. }
                if !nodes.get(*from).is_some_and(ChainNode::is_master) =>
            {
                tally.reach("old_epoch_was_ignored");
            }
            ChainEvent::SawCallAgain { .. } => tally.reach("call_was_seen_again"),
            ChainEvent::AskedTail { .. } if self.reads == Reads::Apportioned => {
                tally.reach("dirty_read_asked_the_tail");
            }
            ChainEvent::AnsweredReads { clean, .. } if self.reads == Reads::Apportioned && *clean > 0 => {
                let is_tail = nodes.get(id).is_some_and(ChainNode::is_tail_of_serving);
                if !is_tail {
                    tally.reach("read_was_clean_before_the_tail");
                }
            }
            _ => {}
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<ChainNode> {
    let role = |nodes: Nodes<'_, ChainNode>, role: RoleName| {
        nodes.iter().find(|(_, node)| node.view().role == role).map(|(id, _)| id)
    };
    Predicates::default()
        .with("head_has_unanswered_updates", |nodes: Nodes<'_, ChainNode>| {
            let has = |node: &ChainNode| {
                matches!(node.role(), RoleName::Head | RoleName::Alone) && node.acked() < node.last()
            };
            nodes.iter().find(|(_, node)| has(node)).map(|(id, _)| id)
        })
        .with("server_joins", move |nodes: Nodes<'_, ChainNode>| role(nodes, RoleName::Joining))
        .with("server_is_outside", |nodes: Nodes<'_, ChainNode>| {
            let is_out = |node: &ChainNode| node.role() == RoleName::Outside && !node.is_master();
            nodes.iter().find(|(_, node)| is_out(node)).map(|(id, _)| id)
        })
        .with("tail_handed_over", |nodes: Nodes<'_, ChainNode>| {
            nodes.iter().find(|(_, node)| node.has_handed_over()).map(|(id, _)| id)
        })
        .with("two_tails", |nodes: Nodes<'_, ChainNode>| {
            let tails = || nodes.iter().filter(|(_, node)| node.is_tail_of_serving());
            (tails().count() > 1)
                .then(|| tails().min_by_key(|(_, node)| node.epoch()))
                .flatten()
                .map(|(id, _)| id)
        })
}
