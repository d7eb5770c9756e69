//! The coverage goals of MapReduce. A sweep counts the seeds that reach each goal, and reports unreached
//! goals as untested.
use synod_mapreduce::{MapReduceEvent, Phase};
use synod_protocol::{Effect, Node as _, NodeId, Nodes, Place, Step, StepKind};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::{COORDINATOR, MapReduceNode};

const NAMES: &[&str] = &[
    "backup_was_begun",
    "completed_map_was_lost",
    "coordinator_crashed_with_open_jobs",
    "job_was_asked_for_again",
    "record_was_skipped",
    "reduce_gave_way_to_lost_maps",
    "stale_attempt_was_fenced_off",
    "worker_ended_for_good",
    "worker_was_lost_in_the_middle_of_a_task",
];

/// Detects the coverage goals. It remembers whether the coordinator had something to do.
#[derive(Debug, Default)]
pub(super) struct MapReduceCoverage {
    has_jobs: bool,
}

impl Sometimes<MapReduceNode> for MapReduceCoverage {
    fn names(&self) -> &'static [&'static str] {
        NAMES
    }

    fn watch(&mut self, step: &Step<'_, MapReduceNode>, nodes: Nodes<'_, MapReduceNode>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        match &step.what {
            StepKind::Handled { effects, view, .. } if id == COORDINATOR => {
                self.has_jobs = view.jobs > 0;
                for effect in effects.iter() {
                    if let Effect::Event(event) = effect {
                        on_event(event, nodes, tally);
                    }
                }
            }
            StepKind::Crashed { .. } if id == COORDINATOR && self.has_jobs => {
                tally.reach("coordinator_crashed_with_open_jobs");
            }
            StepKind::Ended { .. } => tally.reach("worker_ended_for_good"),
            _ => {}
        }
    }
}

fn on_event(event: &MapReduceEvent, nodes: Nodes<'_, MapReduceNode>, tally: &mut Tally) {
    match event {
        MapReduceEvent::Assigned { backup: true, .. } => tally.reach("backup_was_begun"),
        MapReduceEvent::LostWorker { attempts, maps, .. } => {
            if *attempts > 0 {
                tally.reach("worker_was_lost_in_the_middle_of_a_task");
            }
            if *maps > 0 {
                tally.reach("completed_map_was_lost");
            }
        }
        MapReduceEvent::SawCallAgain { .. } => tally.reach("job_was_asked_for_again"),
        MapReduceEvent::GaveWay { .. } => tally.reach("reduce_gave_way_to_lost_maps"),
        MapReduceEvent::FencedOff { .. } => tally.reach("stale_attempt_was_fenced_off"),
        MapReduceEvent::Killed { task, record, .. } => {
            let ledger =
                nodes.get(COORDINATOR).and_then(MapReduceNode::coordinator).map(|node| node.ledger());
            if ledger.is_some_and(|ledger| ledger.skips(*task, *record)) {
                tally.reach("record_was_skipped");
            }
        }
        _ => {}
    }
}

/// Returns the conditions that a scenario can name. Each finds a worker for which it holds.
pub(super) fn predicates() -> Predicates<MapReduceNode> {
    fn worker_with_regions(nodes: Nodes<'_, MapReduceNode>) -> Option<NodeId> {
        nodes.iter().find(|(_, node)| node.view().keeps > 0).map(|(id, _)| id)
    }
    /// Returns the worker that has the first task of this kind.
    fn busy_with(nodes: Nodes<'_, MapReduceNode>, phase: Phase) -> Option<NodeId> {
        let ledger = nodes.get(COORDINATOR)?.coordinator()?.ledger();
        ledger.in_progress().find(|(_, it)| it.task.phase == phase).map(|(_, it)| it.worker.node)
    }
    Predicates::default()
        .with("worker_keeps_regions", worker_with_regions)
        .with("worker_maps", |nodes| busy_with(nodes, Phase::Map))
        .with("worker_reduces", |nodes| busy_with(nodes, Phase::Reduce))
}
