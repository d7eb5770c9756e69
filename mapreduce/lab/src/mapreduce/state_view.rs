//! The coordinator's rows in the timeline and the debugger: the tasks of its oldest open job.
use synod_mapreduce::{Phase, TaskId};

use super::MapReduceNode;
use crate::film::{Cell, Row, Status};

/// No cell counts as committed, because a completed map task runs again if its worker dies.
pub(super) fn tasks(node: &MapReduceNode) -> Vec<Row> {
    let Some(ledger) = node.coordinator().map(|it| it.ledger()) else { return Vec::new() };
    let Some((job, open)) = ledger.jobs().next() else { return Vec::new() };
    let state = |task: TaskId| {
        let running = ledger.in_progress().filter(|(_, it)| it.task == task);
        let workers: Vec<_> = running.map(|(_, it)| it.worker.node.to_string()).collect();
        match open.committed(job).find(|(done, _)| *done == task) {
            Some((_, worker)) => format!("done by {}", worker.node),
            None if workers.is_empty() => "idle".to_owned(),
            None => format!("runs on {}", workers.join(" ")),
        }
    };
    let row = |(name, phase)| {
        let tasks = (0..open.progress(phase).1 as u32).map(|number| TaskId { job, phase, number });
        let cell =
            |task: TaskId| Cell::new(state(task), Status::Held).named(format!("{}/{}", job.0, task.number));
        Row::new(name, tasks.map(cell).collect())
    };
    [("map", Phase::Map), ("reduce", Phase::Reduce)].map(row).into()
}
