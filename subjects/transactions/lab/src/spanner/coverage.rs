//! The coverage goals of Spanner. A sweep counts the seeds that reach each goal.
use std::collections::{BTreeMap, BTreeSet};

use synod_protocol::{NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};
use synod_transactions::spanner::{CallId, SpannerEvent, TxnId};

use super::{SpannerNode, node::events};

const FOLLOWER_SERVED: &str = "follower_served_a_read";
const NEW_LEADER_WAITED: &str = "new_leader_took_over_a_commit_wait";
const READ_WAITED: &str = "read_waited_for_a_prepared_transaction";
const READS_CHANGED: &str = "reads_changed_while_their_locks_were_lost";
const REBOOTED_IN_WAIT: &str = "server_rebooted_in_its_commit_wait";
const SECOND_ATTEMPT: &str = "second_attempt_at_a_committed_call_aborted";
const WOUNDED_COMMITTED: &str = "wounded_transaction_committed_later";

#[derive(Debug, Default)]
pub(super) struct CoverageGoals {
    wounded: BTreeSet<CallId>,
    /// The server that has committed each attempt.
    coordinators: BTreeMap<TxnId, NodeId>,
}

impl Sometimes<SpannerNode> for CoverageGoals {
    fn names(&self) -> &'static [&'static str] {
        &[
            FOLLOWER_SERVED,
            NEW_LEADER_WAITED,
            READ_WAITED,
            READS_CHANGED,
            SECOND_ATTEMPT,
            REBOOTED_IN_WAIT,
            WOUNDED_COMMITTED,
        ]
    }

    fn watch(&mut self, step: &Step<'_, SpannerNode>, nodes: Nodes<'_, SpannerNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        for event in events(step.what.effects()) {
            match *event {
                SpannerEvent::Served { by_leader: false, .. } => tally.reach(FOLLOWER_SERVED),
                SpannerEvent::ReadWaits { .. } => tally.reach(READ_WAITED),
                SpannerEvent::ReadsChanged { .. } => tally.reach(READS_CHANGED),
                // A wait that begins during a boot belongs to a commit from before the crash.
                SpannerEvent::Waits { .. } if matches!(step.what, StepKind::Booted { .. }) => {
                    tally.reach(REBOOTED_IN_WAIT)
                }
                // The server that commits begins the wait, so any other server that waits has taken over as
                // the leader.
                SpannerEvent::Waits { txn, .. } if self.coordinators.get(&txn) != Some(&id) => {
                    tally.reach(NEW_LEADER_WAITED)
                }
                // The group has applied a commit of this call, so the aborted attempt is another one.
                SpannerEvent::Aborted { txn }
                    if nodes.get(id).is_some_and(|it| it.as_ref().group().applied(txn.call).is_some()) =>
                {
                    tally.reach(SECOND_ATTEMPT);
                }
                SpannerEvent::Wounded { txn, .. } => _ = self.wounded.insert(txn.call),
                SpannerEvent::Committed { txn, .. } => {
                    self.coordinators.insert(txn, id);
                    if self.wounded.remove(&txn.call) {
                        tally.reach(WOUNDED_COMMITTED);
                    }
                }
                _ => {}
            }
        }
    }
}

/// Finds a leader with a prepared transaction that it has committed as the coordinator, or has not.
fn leader_with(nodes: Nodes<'_, SpannerNode>, has_committed: bool) -> Option<NodeId> {
    let has_one = |node: &SpannerNode| {
        let server = node.as_ref();
        server.leads()
            && server.group().prepared.keys().any(|txn| server.has_committed(*txn) == has_committed)
    };
    nodes.iter().find(|(_, node)| has_one(node)).map(|(id, _)| id)
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates() -> Predicates<SpannerNode> {
    Predicates::default()
        .with("coordinator_waits", |nodes: Nodes<'_, SpannerNode>| leader_with(nodes, true))
        .with("participant_is_prepared", |nodes: Nodes<'_, SpannerNode>| leader_with(nodes, false))
}

/// Picks the step at which the lecture's timeline opens: a commit wait ends and frees a read, or a read shows
/// the anomaly that the wait prevents. The lecture's writer appends to the keys in turn, so the anomaly is a
/// later key's list that is longer than an earlier one's.
pub(super) fn shows_the_wait(step: &Step<'_, SpannerNode>) -> bool {
    events(step.what.effects()).any(|event| match event {
        SpannerEvent::Answered { lists, .. } => {
            !lists.is_sorted_by(|earlier, later| earlier.len() >= later.len())
        }
        SpannerEvent::Released { at, earliest, .. } if earliest > at => {
            events(step.what.effects()).any(|event| matches!(event, SpannerEvent::Served { .. }))
        }
        _ => false,
    })
}
