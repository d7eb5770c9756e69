//! The coverage goals of Multi-Paxos, and the conditions that a scenario can wait for.
use std::collections::BTreeMap;

use synod_paxos::multi::{MultiPaxosEvent, MultiPaxosMessage, RoleName, View};
use synod_protocol::{Effect, Input, NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Partitions, Predicates, Sometimes, Tally};

use super::MultiPaxosNode;

const NAMES: &[&str] = &[
    "acceptors_changed",
    "acceptor_refused_an_earlier_ballot",
    "candidate_lacked_a_quorum_of_the_next_acceptors",
    "command_was_seen_again",
    "follower_lacked_a_chosen_value",
    "hole_was_filled_with_a_no_op",
    "later_slot_was_chosen_before_an_earlier_one",
    "leader_began_again_after_a_refusal",
    "leader_crashed_with_open_slots",
    "leader_left_the_acceptors",
    "leader_lost_its_quorum",
    "lease_answered_a_read",
    "log_was_cut",
    "server_ended_for_good",
    "snapshot_came_with_a_promise",
    "snapshot_was_installed",
    "snapshot_was_installed_during_a_partition",
    "two_candidates_stood",
    "two_servers_led_at_once",
    "votes_of_an_earlier_ballot_were_taken_over",
];

/// Detects the coverage goals, and keeps the history that they need.
#[derive(Debug, Default)]
pub(super) struct MultiPaxosCoverage {
    /// The latest view of each live server.
    views: BTreeMap<NodeId, View>,
    partitions: Partitions,
}

impl Sometimes<MultiPaxosNode> for MultiPaxosCoverage {
    fn names(&self) -> &'static [&'static str] {
        NAMES
    }

    fn watch(
        &mut self,
        step: &Step<'_, MultiPaxosNode>,
        nodes: Nodes<'_, MultiPaxosNode>,
        tally: &mut Tally,
    ) {
        self.partitions.observe(step, nodes);
        let Place::Node(id) = step.place else { return };

        match &step.what {
            StepKind::Handled { input, effects, view, .. } => {
                let before = self.views.insert(id, *view);
                for effect in &**effects {
                    self.on_effect(effect, before, tally);
                }

                if let Input::Message(_, MultiPaxosMessage::Promise(promise)) = &**input
                    && promise.snapshot.is_some()
                {
                    tally.reach("snapshot_came_with_a_promise");
                }
                if matches!(&**input, Input::Request(..)) && is_answered_by_lease(effects) {
                    tally.reach("lease_answered_a_read");
                }

                if let Some(node) = nodes.get(id) {
                    self.on_reconfiguration(node, before, tally);
                }
                if matches!(&**input, Input::Message(_, MultiPaxosMessage::Accepted(_)))
                    && nodes.get(id).is_some_and(MultiPaxosNode::has_chosen_ahead)
                {
                    tally.reach("later_slot_was_chosen_before_an_earlier_one");
                }

                if before.is_some_and(|before| before.role != view.role) {
                    let count_in_role = |role| self.views.values().filter(|view| view.role == role).count();
                    if count_in_role(RoleName::Leader) > 1 {
                        tally.reach("two_servers_led_at_once");
                    }
                    if count_in_role(RoleName::Candidate) > 1 {
                        tally.reach("two_candidates_stood");
                    }
                }
            }
            StepKind::Booted { view, .. } => {
                self.views.insert(id, *view);
            }
            StepKind::Crashed { .. } => {
                let view = self.views.remove(&id);
                if view.is_some_and(|view| view.role == RoleName::Leader && view.chosen < view.last_voted) {
                    tally.reach("leader_crashed_with_open_slots");
                }
            }
            StepKind::Ended { .. } => tally.reach("server_ended_for_good"),
            _ => {}
        }
    }
}

impl MultiPaxosCoverage {
    /// Detects the goals that one effect shows. `before` is the node's view before the step.
    fn on_effect(&self, effect: &Effect<MultiPaxosNode>, before: Option<View>, tally: &mut Tally) {
        match effect {
            Effect::Event(event) => {
                on_event(event, before, tally);
                if matches!(event, MultiPaxosEvent::Installed { .. }) && self.partitions.is_any() {
                    tally.reach("snapshot_was_installed_during_a_partition");
                }
            }
            Effect::Send(_, MultiPaxosMessage::Accepted(accepted)) if accepted.missing.is_some() => {
                tally.reach("follower_lacked_a_chosen_value");
            }
            _ => {}
        }
    }

    /// Detects the goals of reconfiguration. `before` is the node's view before the step.
    fn on_reconfiguration(&self, node: &MultiPaxosNode, before: Option<View>, tally: &mut Tally) {
        let was = |role| before.is_some_and(|view| view.role == role);
        let is_acceptor = node.schedule().eras().any(|era| era.members().contains(&node.id()));
        if was(RoleName::Leader) && !node.is_leader() && !is_acceptor {
            tally.reach("leader_left_the_acceptors");
        }
        // A candidate with a quorum of the current acceptors would lead, unless it still needs a quorum of a
        // later configuration.
        if was(RoleName::Candidate) && node.has_promises_of_the_current_acceptors() {
            tally.reach("candidate_lacked_a_quorum_of_the_next_acceptors");
        }
    }
}

/// Returns whether these effects answer a request by lease: at once, and without a confirmation round. (A
/// leader that is a quorum by itself also answers at once, but without leases it emits the event of such a
/// round.)
fn is_answered_by_lease(effects: &[Effect<MultiPaxosNode>]) -> bool {
    let has = |is_wanted: fn(&MultiPaxosEvent) -> bool| {
        effects.iter().any(|effect| matches!(effect, Effect::Event(event) if is_wanted(event)))
    };
    has(|event| matches!(event, MultiPaxosEvent::AnsweredReads { .. }))
        && !has(|event| matches!(event, MultiPaxosEvent::StartedRound { .. } | MultiPaxosEvent::Chose { .. }))
}

fn on_event(event: &MultiPaxosEvent, before: Option<View>, tally: &mut Tally) {
    match event {
        // Phase 1 has found votes beyond the chosen slots, which the new leader must propose again.
        MultiPaxosEvent::BecameLeader { recovered, .. }
            if before.is_some_and(|view| view.chosen < *recovered) =>
        {
            tally.reach("votes_of_an_earlier_ballot_were_taken_over");
        }
        // A server that already leads has gone back to phase 1, with a higher ballot.
        MultiPaxosEvent::Prepared { .. } if before.is_some_and(|view| view.role == RoleName::Leader) => {
            tally.reach("leader_began_again_after_a_refusal");
        }
        MultiPaxosEvent::Proposed { no_ops: 1.., .. } => tally.reach("hole_was_filled_with_a_no_op"),
        MultiPaxosEvent::Refused { ballot, promised, .. } if promised > ballot => {
            tally.reach("acceptor_refused_an_earlier_ballot");
        }
        MultiPaxosEvent::LostQuorum { .. } => tally.reach("leader_lost_its_quorum"),
        MultiPaxosEvent::SawCallAgain { .. } => tally.reach("command_was_seen_again"),
        MultiPaxosEvent::TookSnapshot { cut, .. } if cut.0 > 0 => tally.reach("log_was_cut"),
        MultiPaxosEvent::Reconfigured { .. } => tally.reach("acceptors_changed"),
        MultiPaxosEvent::Installed { .. } => tally.reach("snapshot_was_installed"),
        _ => {}
    }
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<MultiPaxosNode> {
    Predicates::default()
        .with("leader_has_open_slots", leader_with_open_slots)
        .with("candidate_stands", candidate)
        .with("two_servers_lead", later_of_two_leaders)
        .with("server_lags_behind", lagging_server)
}

fn leader_with_open_slots(nodes: Nodes<'_, MultiPaxosNode>) -> Option<NodeId> {
    nodes.iter().find(|(_, node)| node.is_leader() && node.chosen() < node.last_voted()).map(|(id, _)| id)
}

fn candidate(nodes: Nodes<'_, MultiPaxosNode>) -> Option<NodeId> {
    nodes.iter().find(|(_, node)| node.role_name() == RoleName::Candidate).map(|(id, _)| id)
}

/// Picks the leader with the later ballot. The other has not learned that it was replaced.
fn later_of_two_leaders(nodes: Nodes<'_, MultiPaxosNode>) -> Option<NodeId> {
    let leaders = || nodes.iter().filter(|(_, node)| node.is_leader());
    if leaders().count() < 2 {
        return None;
    }
    leaders().max_by_key(|(_, node)| node.promised()).map(|(id, _)| id)
}

fn lagging_server(nodes: Nodes<'_, MultiPaxosNode>) -> Option<NodeId> {
    let furthest = nodes.iter().map(|(_, node)| node.chosen().0).max()?;
    nodes.iter().find(|(_, node)| node.chosen().0 + 20 < furthest).map(|(id, _)| id)
}
