//! The coverage goals of a chain, and the conditions that a scenario can wait for.
use std::collections::{BTreeMap, BTreeSet};

use synod_chain_replication::{ChainEvent, Reads, RoleName, View};
use synod_protocol::{Effect, NodeId, Nodes, Place, Step, StepKind};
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

                let waits_for_joining = |node: &ChainNode| {
                    node.is_tail_of_serving() && node.has_handed_over() && node.acked() < node.last()
                };
                if nodes.get(id).is_some_and(waits_for_joining) {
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
            ChainEvent::Excluded { chain, .. } => self.on_excluded(chain, nodes, tally),
            ChainEvent::Configured { role, .. } => {
                // `views` still has the view from before this step. A server that becomes the tail with
                // unacknowledged updates must finish what the old tail left open.
                let had_open_updates = self.views.get(&id).is_some_and(|view| {
                    view.acked < view.last && matches!(view.role, RoleName::Head | RoleName::Middle)
                });
                if matches!(role, RoleName::Tail | RoleName::Alone) && had_open_updates {
                    tally.reach("sent_updates_outlived_the_tail");
                }
            }
            ChainEvent::Named { server, was_known: true, .. } => {
                self.lost.insert(*server);
            }
            ChainEvent::Promoted { chain, .. } => self.on_promoted(chain, tally),
            ChainEvent::Committed { .. } => {
                // An excluded tail may still consider itself the tail of a serving chain, in its old epoch.
                let believers = nodes.iter().filter(|(_, node)| node.is_tail_of_serving()).count();
                if believers > 1 {
                    tally.reach("two_servers_believed_to_be_the_tail");
                }
            }
            // The master's messages may overtake each other, so an old epoch counts for this goal only if
            // another node sent it.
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

    fn on_excluded(&self, chain: &[NodeId], nodes: Nodes<'_, ChainNode>, tally: &mut Tally) {
        for (server, role) in self.roles.iter().filter(|(server, _)| !chain.contains(server)) {
            match role {
                RoleName::Head | RoleName::Alone => tally.reach("head_failed"),
                RoleName::Middle => tally.reach("middle_failed"),
                RoleName::Tail => tally.reach("tail_failed"),
                RoleName::Joining | RoleName::Outside => {}
            }

            // The excluded server is alive, and has not heard that it is no longer the tail.
            let is_still_tail = self.views.get(server).is_some_and(|view| view.role == RoleName::Tail);
            if is_still_tail && nodes.get(*server).is_some() {
                tally.reach("old_tail_lived_on");
            }
        }
    }

    fn on_promoted(&mut self, chain: &[NodeId], tally: &mut Tally) {
        tally.reach("server_joined_again");
        if chain.last().is_some_and(|tail| self.lost.remove(tail)) {
            tally.reach("server_that_lost_its_disk_joined_again");
        }

        let has_open_updates =
            |server: &NodeId| self.views.get(server).is_some_and(|view| view.acked < view.last);
        if chain.iter().any(has_open_updates) {
            tally.reach("new_tail_joined_while_writes_were_under_way");
        }
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<ChainNode> {
    Predicates::default()
        .with("head_has_unanswered_updates", |nodes: Nodes<'_, ChainNode>| {
            find(nodes, |node| {
                matches!(node.role(), RoleName::Head | RoleName::Alone) && node.acked() < node.last()
            })
        })
        .with("server_joins", |nodes: Nodes<'_, ChainNode>| {
            find(nodes, |node| node.role() == RoleName::Joining)
        })
        .with("server_is_outside", |nodes: Nodes<'_, ChainNode>| {
            find(nodes, |node| node.role() == RoleName::Outside && !node.is_master())
        })
        .with("tail_handed_over", |nodes: Nodes<'_, ChainNode>| find(nodes, ChainNode::has_handed_over))
        .with("two_tails", older_of_two_tails)
}

fn find(nodes: Nodes<'_, ChainNode>, is_wanted: impl Fn(&ChainNode) -> bool) -> Option<NodeId> {
    nodes.iter().find(|(_, node)| is_wanted(node)).map(|(id, _)| id)
}

/// Picks the tail of the earlier epoch, which has not learned that it was replaced.
fn older_of_two_tails(nodes: Nodes<'_, ChainNode>) -> Option<NodeId> {
    let tails = || nodes.iter().filter(|(_, node)| node.is_tail_of_serving());
    if tails().count() < 2 {
        return None;
    }
    tails().min_by_key(|(_, node)| node.epoch()).map(|(id, _)| id)
}
