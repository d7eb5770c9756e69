//! Detects the protocols' coverage goals, and defines the conditions that a scenario can wait for.
//!
//! In their names, a participant has "promised" when it has voted yes.
use std::collections::BTreeMap;

use synod_atomic_commit::{CommitEvent, TxnId, View};
use synod_protocol::{Effect, NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::CommitProtocol;

/// Detects the coverage goals. It keeps the latest view of each live node.
#[derive(Debug, Default)]
pub(super) struct CommitCoverage {
    views: BTreeMap<NodeId, View>,
}

impl<P: CommitProtocol> Sometimes<P> for CommitCoverage {
    fn names(&self) -> &'static [&'static str] {
        P::SOMETIMES
    }

    fn watch(&mut self, step: &Step<'_, P>, nodes: Nodes<'_, P>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        match &step.what {
            StepKind::Handled { effects, view, .. } | StepKind::Booted { effects, view, .. } => {
                self.views.insert(id, *view);
                for effect in effects.iter() {
                    if let Effect::Event(event) = effect {
                        on_event::<P>(id, event, nodes, tally);
                    }
                }
            }
            StepKind::Crashed { .. } => {
                let Some(view) = self.views.remove(&id) else { return };
                if view.open > 0 {
                    reach::<P>(tally, "coordinator_crashed_before_it_decided");
                }
                if view.unacknowledged > 0 {
                    reach::<P>(tally, "coordinator_crashed_between_decision_and_last_ack");
                }
                if view.prepared > 0 {
                    reach::<P>(tally, "participant_crashed_after_it_promised");
                }
            }
            StepKind::Ended { .. } => reach::<P>(tally, "node_ended_for_good"),
            _ => {}
        }
    }
}

/// Counts a coverage goal, if this protocol has it.
fn reach<P: CommitProtocol>(tally: &mut Tally, name: &str) {
    if P::SOMETIMES.contains(&name) {
        tally.reach(name);
    }
}

fn on_event<P: CommitProtocol>(id: NodeId, event: &CommitEvent, nodes: Nodes<'_, P>, tally: &mut Tally) {
    let mut reach = |name| reach::<P>(tally, name);
    match event {
        CommitEvent::InDoubt { txn } => {
            reach("participant_asked_in_doubt");
            if are_blocked(*txn, nodes) {
                reach("participants_were_blocked");
            }
        }
        CommitEvent::Presumed { .. } => reach("abort_was_presumed"),
        CommitEvent::SawCallAgain { .. } => reach("call_was_seen_again"),
        CommitEvent::SentAgain { .. } => reach("commit_was_sent_again"),
        CommitEvent::Refused { holder: Some(_), .. } => reach("transaction_was_refused_for_a_lock"),
        // Without a lock conflict, a participant refuses if it is asked for the outcome before it has voted.
        CommitEvent::Refused { holder: None, .. } => reach("participant_refused_because_another_asked"),
        CommitEvent::Told { to, .. } if *to != id => reach("participant_was_told_by_another"),
        CommitEvent::PreCommitted { .. } => reach("participant_pre_committed"),
        CommitEvent::TookOver { .. } => reach("participant_took_over"),
        CommitEvent::StartedBallot { .. } => reach("later_ballot_was_begun"),
        _ => {}
    }
}

/// Returns whether the participants of a transaction can only wait: its coordinator is down, and all of them
/// that are up are in doubt.
fn are_blocked<P: CommitProtocol>(txn: TxnId, nodes: Nodes<'_, P>) -> bool {
    let in_doubt = nodes.iter().find_map(|(_, node)| Some((node, node.branches().branch(txn)?)));
    let Some((node, branch)) = in_doubt else { return false };
    let mut up = branch.participants.iter().filter_map(|participant| nodes.get(*participant));
    nodes.get(node.config().home(txn.client)).is_none()
        && up.all(|node| node.branches().branch(txn).is_some())
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates<P: CommitProtocol>() -> Predicates<P> {
    fn first<P: CommitProtocol>(nodes: Nodes<'_, P>, condition: impl Fn(View) -> bool) -> Option<NodeId> {
        nodes.iter().find(|(_, node)| condition(node.view())).map(|(id, _)| id)
    }

    let predicates = Predicates::default()
        .with("coordinator_waits_for_votes", |nodes| first(nodes, |view| view.open > 0))
        .with("coordinator_waits_for_acks", |nodes| first(nodes, |view| view.unacknowledged > 0))
        .with("participant_has_promised", |nodes| first(nodes, |view| view.prepared > 0))
        .with("all_participants_have_promised", |nodes| awaited_coordinator(nodes, has_promised));

    // Only three-phase commit has this kind of message.
    if !P::KINDS.contains(&"PreCommit") {
        return predicates;
    }
    predicates
        .with("all_participants_have_pre_committed", |nodes| awaited_coordinator(nodes, P::has_pre_committed))
}

fn has_promised<P: CommitProtocol>(node: &P, txn: TxnId) -> bool {
    node.branches().branch(txn).is_some()
}

/// Returns the coordinator of a transaction whose participants have all reached the given state without
/// learning the decision. In two-phase commit, they block without it.
fn awaited_coordinator<P: CommitProtocol>(
    nodes: Nodes<'_, P>,
    has_reached: fn(&P, TxnId) -> bool,
) -> Option<NodeId> {
    let waits = |txn, id| nodes.get(id).is_some_and(|node| has_reached(node, txn));
    let promised = nodes.iter().flat_map(|(_, node)| node.branches().prepared());
    let mut waiting = promised
        .filter(|(txn, branch)| branch.participants.iter().all(|participant| waits(*txn, *participant)));
    waiting.find_map(|(txn, _)| nodes.iter().find(|(id, node)| node.coordinates(*id, txn)).map(|(id, _)| id))
}
