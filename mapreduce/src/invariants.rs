//! The invariants that hold over all nodes in every state.
//!
//! The first four properties need the history of the coordinator's records, so `Books` checks them.
use alloc::{collections::BTreeSet, format};

use synod_protocol::{NodeId, Nodes, Violation};

use crate::{Assignment, Coordinator, Job, Ledger, MapReduce, Work, Worker};

pub(crate) type Checked = Result<(), Violation>;

/// The properties, by name. Replay files store these texts, so they must not change.
pub mod name {
    /// A task has at most one committed attempt at a time.
    pub(crate) const ONE_COMMIT: &str = "One Attempt Commits a Task";
    /// An attempt that was cancelled, or whose worker was declared dead, never commits.
    pub const FENCED: &str = "Only Who Is Waited for Commits";
    /// A reduce task is assigned only while all map tasks of its job are committed.
    pub(crate) const MAPS_FIRST: &str = "Reduces Begin When Every Map Is Committed";
    /// Attempt numbers are never reused, even after the coordinator restarts.
    pub(crate) const NEW_NUMBERS: &str = "No Two Attempts Have One Number";
    /// A worker has the map output that the coordinator attributes to its incarnation.
    pub(crate) const REGIONS: &str = "Regions Lie Where They Are Looked For";
    /// No worker is assigned two attempts at once.
    pub(crate) const ONE_TASK: &str = "A Worker Has One Task";
    /// A lease runs for each worker with an attempt in progress, so that its failure is noticed.
    pub(crate) const LEASED: &str = "Who Is Waited for Has a Lease";
}

/// The names of the checked properties, as they appear in violations.
pub const PROPERTIES: &[&str] = &[
    name::ONE_COMMIT,
    name::FENCED,
    name::MAPS_FIRST,
    name::NEW_NUMBERS,
    name::REGIONS,
    name::ONE_TASK,
    name::LEASED,
];

/// Checks all invariants that need no history.
///
/// # Errors
/// Returns the first property that does not hold.
pub fn check<W: Work>(nodes: Nodes<'_, MapReduce<W>>) -> Checked {
    let coordinators = nodes.iter().filter_map(|(_, node)| node.coordinator());
    coordinators.into_iter().try_for_each(|coordinator| {
        check_leases(coordinator)?;
        check_ledger(coordinator.ledger(), |id| nodes.get(id).and_then(MapReduce::worker))
    })
}

/// Checks that each busy worker has a lease. Otherwise it would never be declared dead, and its task would
/// never be reassigned.
///
/// # Errors
/// The same as [`check`].
pub fn check_leases<J: Job>(coordinator: &Coordinator<J>) -> Checked {
    let is_leased = |worker| coordinator.workers().any(|leased| leased == worker);
    match coordinator.ledger().in_progress().find(|(_, it)| !is_leased(it.worker)) {
        None => Ok(()),
        Some((attempt, Assignment { worker, .. })) => {
            let message = format!(
                "attempt {attempt} is in progress, but {worker} has no lease; \
                 a worker that was declared dead must have no attempt in progress"
            );
            Err(Violation::new(name::LEASED, message))
        }
    }
}

/// Compares what the coordinator knows with the workers that are up.
///
/// # Errors
/// The same as [`check`].
pub fn check_ledger<'a, W: Work>(
    ledger: &Ledger<W>,
    worker: impl Fn(NodeId) -> Option<&'a Worker<W>>,
) -> Checked {
    let mut busy = BTreeSet::new();
    for (attempt, assignment) in ledger.in_progress() {
        let worker = assignment.worker;
        if !busy.insert(worker) {
            let message = format!("{worker} is assigned both {attempt} and another attempt");
            return Err(Violation::new(name::ONE_TASK, message));
        }
    }
    for (job, open) in ledger.jobs() {
        for (attempt, by) in open.kept() {
            let is_same = |worker: &&Worker<W>| worker.life() == by.life;
            let lacks = worker(by.node).filter(is_same).filter(|it| !it.keeps().any(|kept| kept == attempt));
            if lacks.is_some() {
                let message = format!(
                    "{job} needs the output of attempt {attempt}, but {by} does not have it; \
                     a worker must have the map output that the coordinator expects it to have"
                );
                return Err(Violation::new(name::REGIONS, message));
            }
        }
    }
    Ok(())
}
