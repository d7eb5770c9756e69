//! The run summary of MapReduce: which workers were declared dead, and which tasks ran again.
use serde_json::{Map, Value, json};
use synod_mapreduce::MapReduceEvent;
use synod_protocol::{NodeId, Time};

use super::MapReduceNode;
use crate::summary::{Line, Summary};

/// Reports the events of unusual tasks, and counts the others.
#[derive(Debug, Default)]
pub(crate) struct MapReduceSummary {
    jobs: u64,
    finished: u64,
    /// How many attempts were begun, and how many committed their task.
    attempts: u64,
    committed: u64,
    backups: u64,
    lost_workers: u64,
    /// How many results of stale attempts the coordinator ignored.
    fenced_off: u64,
}

impl Summary<MapReduceNode> for MapReduceSummary {
    /// Counts an event, and returns its line in the summary, if it has one.
    fn tell(&mut self, _: Time, node: NodeId, event: &MapReduceEvent) -> Option<Line> {
        let mut note = event.describe();
        self.attempts += u64::from(matches!(event, MapReduceEvent::Assigned { .. }));
        let (count, report_limit) = match event {
            MapReduceEvent::Accepted { .. } => (&mut self.jobs, 1),
            MapReduceEvent::Finished { .. } => (&mut self.finished, 1),
            MapReduceEvent::Assigned { backup: true, .. } => (&mut self.backups, MAX_REPORTED),
            MapReduceEvent::FencedOff { .. } => (&mut self.fenced_off, MAX_REPORTED),
            MapReduceEvent::Committed { .. } => (&mut self.committed, u64::MAX),
            MapReduceEvent::LostWorker { .. } => (&mut self.lost_workers, u64::MAX),
            _ => return Line::of(node, note),
        };
        *count += 1;
        if *count > report_limit {
            note = note.detail();
        }
        Line::of(node, note)
    }

    fn summary(&self) -> Map<String, Value> {
        let jobs = json!({
            "accepted": self.jobs,
            "finished": self.finished,
            "attempts": self.attempts,
            "committed": self.committed,
            "backups": self.backups,
            "lost_workers": self.lost_workers,
            "fenced_off": self.fenced_off,
        });
        Map::from_iter([("jobs".to_owned(), jobs)])
    }

    fn in_a_line(&self) -> String {
        let MapReduceSummary { jobs, finished, attempts, committed, backups, lost_workers, .. } = self;
        format!(
            "jobs         {jobs} accepted, {finished} finished; {committed} tasks committed in {attempts} attempts, {backups} of \
             them backups; {lost_workers} times a worker was lost"
        )
    }
}

/// The summary reports this many events of each kind. Later ones are similar, and count as details.
const MAX_REPORTED: u64 = 3;
