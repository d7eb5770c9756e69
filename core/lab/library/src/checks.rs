//! The invariants over all nodes of a third-party library under test: agreement, election safety, membership
//! and convergence.
use std::{collections::BTreeMap, sync::atomic::Ordering::Relaxed, time::Duration};

use synod_lab_core::{
    differing,
    protocol::{
        Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation,
        fault::{FaultEvent, Phase},
    },
};

use crate::{
    data::{Event, Timer, View, node_names},
    library::LibraryKind,
    node::Hosted,
};

pub(crate) const AGREEMENT: &str = "Agreement";
pub(crate) const ELECTION_SAFETY: &str = "Election Safety";
pub(crate) const VALIDITY: &str = "Validity";
pub(crate) const APPLIED_IN_ORDER: &str = "Entries are applied in order";
pub(crate) const DECIDED_NEVER_FALLS: &str = "The decided index never falls";
pub(crate) const EDITS_CHANGE_VALUE: &str = "Edits change the value";
pub(crate) const LIVE_MEMBERS: &str = "Members are the live nodes";

/// Returns the names of what Synod checks after each step of such a library.
pub(crate) fn properties(kind: LibraryKind) -> &'static [&'static str] {
    match kind {
        LibraryKind::Log => &[AGREEMENT, ELECTION_SAFETY, VALIDITY, APPLIED_IN_ORDER, DECIDED_NEVER_FALLS],
        LibraryKind::Service => &[ELECTION_SAFETY],
        LibraryKind::Membership => &[LIVE_MEMBERS],
        LibraryKind::DataType => &[EDITS_CHANGE_VALUE],
    }
}

/// Checks that nodes that have applied equally many entries have executed the same calls, and that no term
/// has two leaders. This observer also forwards the violations that a single node detects, such as a decided
/// index that falls.
#[derive(Clone, Default)]
pub(crate) struct Agreement {
    /// The first node that reached each index.
    first_at_index: BTreeMap<u64, FirstReport>,
    /// The leader of each term. Its `state` is unused.
    leaders: BTreeMap<u64, FirstReport>,
    /// How many records each node has written.
    records_written: BTreeMap<NodeId, u64>,
}

/// The first node that reported an index or a term. `state` is a digest of the calls that it had executed.
#[derive(Clone, Copy)]
struct FirstReport {
    node: NodeId,
    state: u64,
    /// The number of records that the node had begun to sync.
    records_before: u64,
}

impl Observer<Hosted> for Agreement {
    fn observe(&mut self, step: &Step<'_, Hosted>, _: Nodes<'_, Hosted>) -> Result<(), Violation> {
        let Place::Node(node) = step.place else { return Ok(()) };
        if let StepKind::Crashed { records } = step.what {
            // The crash kept only the node's first `records` records. A simulated node runs ahead of its
            // sync, whereas a real one would have crashed while blocked in it. So whatever the node reported
            // after a lost record is forgotten.
            for reports in [&mut self.first_at_index, &mut self.leaders] {
                reports.retain(|_, first| first.node != node || first.records_before <= records);
            }
            self.records_written.insert(node, records);
        }
        for effect in step.what.effects() {
            match effect {
                Effect::Persist(_) => *self.records_written.entry(node).or_default() += 1,
                Effect::Event(Event::Violated(violation)) => return Err(violation.clone()),
                &Effect::Event(Event::LeadsTerm(term)) => {
                    let records_before = self.records_written.get(&node).copied().unwrap_or(0);
                    let first = self
                        .leaders
                        .entry(term)
                        .or_insert(FirstReport { node, state: 0, records_before })
                        .node;
                    if first != node {
                        return Err(Violation::new(
                            ELECTION_SAFETY,
                            format!("{first} and {node} both lead term {term}"),
                        ));
                    }
                }
                &Effect::Event(Event::Applied { index, state, .. } | Event::Restored { index, state }) => {
                    let records_before = self.records_written.get(&node).copied().unwrap_or(0);
                    let first = self.first_at_index.entry(index).or_insert(FirstReport {
                        node,
                        state,
                        records_before,
                    });
                    if first.state != state {
                        let other = match first.node {
                            same if same == node => "it did before a crash".to_owned(),
                            other => format!("{other} did"),
                        };
                        let message =
                            format!("up to entry {index}, {node} has executed different calls than {other}");
                        return Err(Violation::new(AGREEMENT, message));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (property == ELECTION_SAFETY && self.leaders.is_empty())
            .then(|| "no leader reported its `term`".to_owned())
    }
}

/// How long the healed nodes have to find each other, and to give up the others. It must be less than
/// `Simulated::SERVES_WITHIN`.
const FINDS_MEMBERS_WITHIN: Duration = Duration::from_secs(15);

/// After the faults, the simulator heals a majority and cuts off the rest. Each healed node must come to see
/// exactly that majority.
#[derive(Clone)]
pub(crate) struct LiveMembers {
    tick: Duration,
    /// The healed nodes, each with the time since the heal by its ticks. It is empty before the heal and
    /// after the check.
    healed: BTreeMap<NodeId, Duration>,
    has_checked: bool,
}

impl LiveMembers {
    pub(crate) fn new(tick: Duration) -> LiveMembers {
        LiveMembers { tick, healed: BTreeMap::new(), has_checked: false }
    }

    /// Returns a reason to keep the run going until the membership check is due.
    ///
    /// `mark_healed` flags the healed nodes that are up. A node that boots at the heal lacks that flag, so
    /// the run also continues while a node's `idle` time, which counts from its boot or last call, is short.
    pub(crate) fn reason_to_wait(node: &Hosted) -> Option<String> {
        let is_early = matches!(node.observed.view, View::Membership { .. })
            && (node.observed.idle < FINDS_MEMBERS_WITHIN || node.awaits_check.load(Relaxed));
        is_early.then(|| "has not yet had time to find the members".to_owned())
    }

    /// Sets `awaits_check` on the healed nodes and clears it on the others. The run cannot end while
    /// `reason_to_wait` sees the flag.
    fn mark_healed(&self, nodes: Nodes<'_, Hosted>) {
        for (id, node) in nodes.iter() {
            node.awaits_check.store(self.healed.contains_key(&id), Relaxed);
        }
    }
}

impl Observer<Hosted> for LiveMembers {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Result<(), Violation> {
        match (&step.what, step.place) {
            _ if let Some(FaultEvent::Phase(phase)) = step.what.fault_event() => {
                self.healed = match phase {
                    Phase::Liveness { healed, .. } => healed.iter().map(|id| (*id, Duration::ZERO)).collect(),
                    // Once the other nodes are back, the convergence check takes over.
                    _ => BTreeMap::new(),
                };
                self.mark_healed(nodes);
            }
            (StepKind::Handled { input, .. }, Place::Node(id)) if **input == Input::Timer(Timer::Tick) => {
                let Some(since) = self.healed.get_mut(&id) else { return Ok(()) };
                *since += self.tick;
                if *since >= FINDS_MEMBERS_WITHIN {
                    let live: Vec<u64> =
                        std::mem::take(&mut self.healed).keys().map(|id| id.0.into()).collect();
                    self.mark_healed(nodes);
                    self.has_checked = true;
                    if let Some(wrong) = membership_mismatch(nodes, &live) {
                        let message = format!("{FINDS_MEMBERS_WITHIN:?} after the heal, {wrong}");
                        return Err(Violation::new(LIVE_MEMBERS, message));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (property == LIVE_MEMBERS && !self.has_checked)
            .then(|| format!("the run did not last until {FINDS_MEMBERS_WITHIN:?} after the heal"))
    }
}

/// Names a live node whose members are not the live nodes.
fn membership_mismatch(nodes: Nodes<'_, Hosted>, live: &[u64]) -> Option<String> {
    nodes.iter().filter(|(id, _)| live.contains(&id.0.into())).find_map(|(id, node)| {
        match &node.observed.view {
            View::Membership { members } if members != live => Some(format!(
                "{id} sees {}, and the live nodes are {}",
                node_names(members),
                node_names(live)
            )),
            _ => None,
        }
    })
}

/// When all nodes are healed, each must come to see all that are up.
pub(crate) fn wrong_members(nodes: Nodes<'_, Hosted>) -> Option<String> {
    membership_mismatch(nodes, &nodes.iter().map(|(id, _)| id.0.into()).collect::<Vec<_>>())
}

/// When all nodes are healed, they must come to hold one value.
pub(crate) fn different_values(nodes: Nodes<'_, Hosted>) -> Option<String> {
    differing(nodes, |node| match &node.observed.view {
        View::DataType { value } => &**value,
        _ => "",
    })
}
