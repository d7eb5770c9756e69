//! Assigns the steps and messages of MapReduce to Jaeger traces. There is a trace for each job: that of the
//! call which asked for it. The heartbeats of each node have one of their own.
//!
//! Each attempt at a task gets a span in its job's trace.
use std::collections::{BTreeMap, BTreeSet};

use synod_mapreduce::{
    Attempt, JobId, MapReduceEvent, Message, TaskId, Timer, View, WorkerId, text::TextJob,
};
use synod_protocol::{Effect, NodeId, Step};
use synod_telemetry::{Milestone, Narrator, Task, TraceKey, Verdict};

use super::{MapReduceNode, clients};

/// Tracks the client of each job, the job of each attempt, and the attempt of each worker.
#[derive(Debug, Default)]
pub(crate) struct MapReduceNarrator {
    jobs: BTreeMap<JobId, TraceKey>,
    attempts: BTreeMap<Attempt, JobId>,
    /// The tasks that were assigned, at least once.
    assigned: BTreeSet<TaskId>,
    under_way: BTreeMap<Attempt, RunningAttempt>,
}

/// An attempt that the coordinator waits for.
#[derive(Debug)]
struct RunningAttempt {
    task: TaskId,
    worker: WorkerId,
    /// The name of its span.
    title: String,
}

impl MapReduceNarrator {
    /// Returns the trace of an attempt's job.
    fn of(&self, attempt: Attempt) -> Option<TraceKey> {
        self.jobs.get(self.attempts.get(&attempt)?).cloned()
    }

    fn begin(&mut self, task: TaskId, attempt: Attempt, worker: WorkerId, is_backup: bool) -> Option<Task> {
        let which = match (self.assigned.insert(task), is_backup) {
            (true, _) => task.phase.to_string(),
            (false, false) => format!("{} again", task.phase),
            (false, true) => format!("backup of {}", task.phase),
        };
        let title = format!("{which} {}, attempt {}", task.number, attempt.0);
        let part_of = self.jobs.get(&task.job)?.clone();
        self.under_way.insert(attempt, RunningAttempt { task, worker, title: title.clone() });
        Some(Task::Begins { title, node: worker.node, part_of })
    }

    /// Closes the spans of the attempts that `ends` selects, with the outcome `how`.
    fn end(
        &mut self,
        ends: impl Fn(Attempt, &RunningAttempt) -> bool,
        how: &'static str,
        is_failure: bool,
    ) -> Vec<Task> {
        let ended = self.under_way.extract_if(.., |attempt, busy| ends(*attempt, busy));
        ended.map(|(_, busy)| Task::Ends { title: busy.title, how, is_failure }).collect()
    }
}

impl Narrator<MapReduceNode> for MapReduceNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("mapreduce-{node}")
    }

    fn watch(&mut self, step: &Step<'_, MapReduceNode>) {
        for effect in step.what.effects() {
            match effect {
                Effect::Event(MapReduceEvent::Accepted { job, caller, .. }) => {
                    self.jobs.insert(*job, TraceKey::call(caller.client, caller.number));
                }
                Effect::Event(MapReduceEvent::Assigned { task, attempt, .. }) => {
                    self.attempts.insert(*attempt, task.job);
                }
                _ => {}
            }
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<MapReduceNode>],
        view: &View,
    ) -> Option<TraceKey> {
        match timer {
            Timer::Work => self.of(view.attempt?),
            Timer::Heartbeat => Some(TraceKey::background(node, format!("heartbeats {node}"))),
            Timer::Lease(worker) => Some(TraceKey::background(node, format!("lease of {worker}"))),
        }
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &Message<TextJob>) -> Vec<TraceKey> {
        let attempt = match message {
            Message::Completed { attempt, .. }
            | Message::Failed { attempt, .. }
            | Message::Release { attempt }
            | Message::Read { attempt, .. }
            | Message::Region { attempt, .. } => *attempt,
            Message::Assign(order) => order.attempt,
            Message::Heartbeat { .. } | Message::Forget { .. } => return Vec::new(),
        };
        self.of(attempt).into_iter().collect()
    }

    fn milestones(&mut self, _: NodeId, event: &MapReduceEvent) -> Vec<Milestone> {
        let trace_key = match event {
            MapReduceEvent::Committed { task, .. }
            | MapReduceEvent::Killed { task, .. }
            | MapReduceEvent::GaveWay { task, .. } => self.jobs.get(&task.job).cloned(),
            MapReduceEvent::HasRead { attempt, .. }
            | MapReduceEvent::Done { attempt, .. }
            | MapReduceEvent::Crashed { attempt, .. } => self.of(*attempt),
            _ => None,
        };
        trace_key.into_iter().map(Milestone::of).collect()
    }

    /// A reduce task waits for the workers that hold its regions.
    fn request_span_name(&self, message: &Message<TextJob>) -> Option<&'static str> {
        matches!(message, Message::Read { .. }).then_some("read")
    }

    fn answer(&self, message: &Message<TextJob>) -> Option<Verdict> {
        matches!(message, Message::Region { .. }).then(Verdict::yes)
    }

    fn tasks(&mut self, _: NodeId, event: &MapReduceEvent) -> Vec<Task> {
        match event {
            MapReduceEvent::Assigned { task, attempt, worker, backup } => {
                self.begin(*task, *attempt, *worker, *backup).into_iter().collect()
            }
            MapReduceEvent::Committed { task, attempt } => {
                let mut ended = self.end(|it, _| it == *attempt, "done", false);
                ended.extend(self.end(|_, busy| busy.task == *task, "another was faster", false));
                ended
            }
            MapReduceEvent::Killed { attempt, .. } => {
                self.end(|it, _| it == *attempt, "killed by a record", true)
            }
            MapReduceEvent::GaveWay { attempt, .. } => {
                self.end(|it, _| it == *attempt, "gave way to a map task", false)
            }
            MapReduceEvent::LostWorker { worker, .. } => {
                self.end(|_, busy| busy.worker == *worker, "worker taken for dead", true)
            }
            _ => Vec::new(),
        }
    }

    fn request_title(&self, job: &TextJob) -> String {
        clients::describe(job)
    }
}
