//! What a person is told of a run of MapReduce: who was taken for dead, and what had to be done again.
use serde_json::{Map, Value, json};
use synod_mapreduce::{MapReduceEvent, Phase};
use synod_protocol::{NodeId, Time};

use super::MapReduceNode;
use crate::{
    in_words,
    styles::count,
    summary::{Line, Summary},
};

/// Picks the events of tasks that did not go as usual, and counts the others.
#[derive(Debug, Default)]
pub struct MapReduceSummary {
    jobs: u64,
    finished: u64,
    /// How many attempts were begun, and how many committed their task.
    attempts: u64,
    committed: u64,
    backups: u64,
    lost_workers: u64,
    fenced_off: u64,
}

impl Summary<MapReduceNode> for MapReduceSummary {
    fn tell(&mut self, _: Time, node: NodeId, event: &MapReduceEvent) -> Option<Line> {
        match event {
            MapReduceEvent::Accepted { job, caller, maps, reduces } => {
                self.jobs += 1;
                let (maps, reduces) = (count((*maps).into(), "map"), count((*reduces).into(), "reduce"));
                let text = format!("{} asks for {job}: {maps}, {reduces}", caller.client);
                Some(if self.jobs == 1 { Line::new(text) } else { Line::detail(text) })
            }
            MapReduceEvent::Finished { job } => {
                self.finished += 1;
                let text = format!("{job} is over");
                Some(if self.finished == 1 { Line::new(text) } else { Line::detail(text) })
            }
            MapReduceEvent::Assigned { task, worker, backup, .. } => {
                self.attempts += 1;
                self.backups += u64::from(*backup);
                let text = match backup {
                    true => format!("{worker} gets {task} as well: a backup task, for somebody is slow"),
                    false => format!("{worker} gets {task}"),
                };
                Some(if *backup && self.backups <= TOLD { Line::new(text) } else { Line::detail(text) })
            }
            MapReduceEvent::Committed { .. } => {
                self.committed += 1;
                Some(Line::detail(format!("{node} {}", in_words(event))))
            }
            MapReduceEvent::LostWorker { worker, attempts, maps } => {
                self.lost_workers += 1;
                let busy = if *attempts > 0 { "was busy" } else { "was free" };
                let again = match maps {
                    0 => String::new(),
                    1 => {
                        ". A map task that it had completed has to run again, for what it left is lost".into()
                    }
                    maps => format!(
                        ". {maps} map tasks that it had completed have to run again, for what they left is lost"
                    ),
                };
                Some(Line::new(format!("{worker} is taken for dead, and {busy}{again}")))
            }
            MapReduceEvent::FencedOff { attempt, worker } => {
                self.fenced_off += 1;
                let text = format!(
                    "{worker} says how attempt {attempt} ended, for which nobody waits: it has no effect"
                );
                Some(if self.fenced_off <= TOLD { Line::new(text) } else { Line::detail(text) })
            }
            MapReduceEvent::GaveWay { task, .. } => {
                Some(Line::new(format!("{task} gives its worker back, for what it has to read is lost")))
            }
            MapReduceEvent::Killed { task, record, .. } => {
                let what = match task.phase {
                    Phase::Map => "record",
                    Phase::Reduce => "key",
                };
                Some(Line::new(format!("{what} {} makes {task} crash", record.0)))
            }
            _ => None,
        }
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

/// How many events of a kind the story tells. The later ones are details, because they go the same way.
const TOLD: u64 = 3;
