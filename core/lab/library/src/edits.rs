//! Checks that the replicas of a data type keep the edits that they have acknowledged.
//!
//! A replica's version is a map of counters, such as a version vector. An edit raises some counters, and a
//! replica includes that edit if its own counts are at least as high.
use std::{collections::BTreeMap, sync::Arc};

use synod_lab_core::protocol::{Answer, Nodes, Observer, Step, StepKind, Violation};

use crate::{checks::Agreement, cluster::cluster_under_test, data::Response, disk::lock, node::Hosted};

type NodeNumber = u64;
type CounterId = u64;
type Version = BTreeMap<CounterId, u64>;

/// The greatest count that a client saw acknowledged, by the node that made the edit and the counter.
pub(crate) type Acknowledged = Arc<BTreeMap<(NodeNumber, CounterId), u64>>;

/// Returns the counters of a version that an edit has raised, with their new counts.
pub(crate) fn raised_counters(before: &Version, after: Version) -> Vec<(CounterId, u64)> {
    after.into_iter().filter(|(counter, count)| *count > before.get(counter).copied().unwrap_or(0)).collect()
}

/// Collects the acknowledged edits, and copies them into each node, because `find_lost_edit` receives only
/// the nodes.
#[derive(Clone, Default)]
pub(crate) struct AcknowledgedEdits {
    acknowledged: Acknowledged,
    /// This observer is used only to forward the violations that a node detects itself.
    node_checks: Agreement,
    has_permanent_failure: bool,
}

impl Observer<Hosted> for AcknowledgedEdits {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Result<(), Violation> {
        if let StepKind::Returned { answer, .. } = &step.what
            && let Answer::Done(Response::Edited { node, raised, .. }) = &**answer
        {
            let acknowledged = Arc::make_mut(&mut self.acknowledged);
            for &(counter, count) in raised {
                let greatest = acknowledged.entry((*node, counter)).or_default();
                *greatest = count.max(*greatest);
            }
        }
        if matches!(step.what, StepKind::Returned { .. } | StepKind::Booted { .. }) {
            for (_, node) in nodes.iter() {
                lock(&node.acknowledged).clone_from(&self.acknowledged);
            }
        }
        self.has_permanent_failure |= matches!(step.what, StepKind::Ended { .. });
        self.node_checks.observe(step, nodes)
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        if property != synod_lab_core::simulator::CONVERGENCE || cluster_under_test().may_lose_edits {
            return None;
        }
        let why = if self.acknowledged.is_empty() {
            "no edit raised a counter (implement `DataType::version`, or declare `Cluster::may_lose_edits`)"
        } else if self.has_permanent_failure {
            "a node failed permanently"
        } else {
            return None;
        };
        Some(format!("{why}, so the replicas were compared, but not searched for lost edits"))
    }
}

/// Names a node that lacks an acknowledged edit. A node that failed permanently may have lost edits on which
/// those of others depend, so such a run is not checked.
pub(crate) fn find_lost_edit(nodes: Nodes<'_, Hosted>) -> Option<String> {
    let nodes_up = nodes.iter().count() as u64;
    let cluster_size = |node: &Hosted| node.observed.nodes;
    nodes.iter().filter(|(_, node)| cluster_size(node) == nodes_up).find_map(|(id, node)| {
        lock(&node.acknowledged).iter().find_map(|(&(origin, counter), &count)| {
            let actual = node.observed.version.get(&counter).copied().unwrap_or(0);
            (actual < count).then(|| {
                format!(
                    "{id} lacks an edit that n{origin} acknowledged: the edit raised counter {counter} to {count}, and {id} has {actual}"
                )
            })
        })
    })
}
