//! Short descriptions of messages and events, for diagrams.
use alloc::{format, string::String};
use core::fmt;

use synod_protocol::{Note, note};

use crate::{Attempt, Job, JobId, MapReduceEvent, Phase, TaskId, WorkerId, message::Message};

/// `job 3`
impl fmt::Display for JobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "job {}", self.0)
    }
}

/// `#17`
impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Phase::Map => "map",
            Phase::Reduce => "reduce",
        })
    }
}

/// `map 0 of job 3`
impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} of {}", self.phase, self.number, self.job)
    }
}

/// `n4`, and after its first restart `n4 (incarnation 2)`
impl fmt::Display for WorkerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.life {
            0 | 1 => self.node.fmt(f),
            incarnation => write!(f, "{} (incarnation {incarnation})", self.node),
        }
    }
}

/// `Assign map 0 of job 3 as attempt #17`
impl<J: Job> fmt::Display for Message<J> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Heartbeat { doing: None, .. } => f.write_str("Heartbeat: idle"),
            Message::Heartbeat { doing: Some(doing), .. } if doing.is_reading => {
                write!(f, "Heartbeat: reads the input of attempt {}", doing.attempt)
            }
            Message::Heartbeat { doing: Some(doing), .. } => {
                write!(f, "Heartbeat: runs attempt {}", doing.attempt)
            }
            Message::Completed { attempt, .. } => write!(f, "Completed attempt {attempt}"),
            Message::Failed { attempt, record, .. } => {
                write!(f, "Failed attempt {attempt}: crash on record {}", record.0)
            }
            Message::Assign(order) => write!(f, "Assign {} as attempt {}", order.task, order.attempt),
            Message::Release { attempt } => write!(f, "Release attempt {attempt}"),
            Message::Forget { before } => write!(f, "Forget jobs before {before}"),
            Message::Read { attempt, partition } => write!(f, "Read region {partition} of attempt {attempt}"),
            Message::Region { attempt, partition, .. } => {
                write!(f, "Region {partition} of attempt {attempt}")
            }
        }
    }
}

impl MapReduceEvent {
    /// Describes the event for diagrams, timelines, summaries and traces.
    pub fn describe(&self) -> Note {
        use MapReduceEvent::*;
        match self {
            Accepted { job, maps, reduces, .. } => {
                let end = |number: u32| if number == 1 { "" } else { "s" };
                note!("takes {job}: {maps} map{}, {reduces} reduce{}", end(*maps), end(*reduces)).major()
            }
            SawCallAgain { .. } => note!("sees a repeated call for this job"),
            GaveUp { job } => note!("abandons {job}"),
            Refused { tasks } => note!("rejects a job of {tasks} tasks"),
            Assigned { task, worker, backup: true, .. } => note!("starts a backup of {task}")
                .because(format!("its worker is slow, so {worker} gets it as well"))
                .major(),
            Assigned { task, worker, .. } => Note::fact(format!("{worker} gets {task}")).implied().detail(),
            Committed { task, attempt } => note!("COMMITS {task}, by attempt {attempt}").detail(),
            Finished { job } => Note::fact(format!("{job} IS FINISHED")).major(),
            Killed { task, record, .. } => Note::fact(format!("{task} has a bad record {}", record.0))
                .because("it makes the task crash")
                .major(),
            GaveWay { task, .. } => Note::fact(format!("{task} is cancelled until the lost maps are redone"))
                .because("its input counts as lost")
                .major(),
            LostWorker { worker, attempts, maps } => {
                let note =
                    note!("DECLARES {worker} DEAD: {attempts} attempts, {maps} completed maps").major();
                if *maps > 0 {
                    note.because("it counts their output as lost, so they run again")
                } else {
                    note
                }
            }
            FencedOff { attempt, worker } => note!("ignores the stale attempt {attempt}")
                .because(format!("{worker} reports its result, which has no effect"))
                .major(),
            OutOfAttempts => note!("has no attempt number left"),
            HasRead { .. } => note!("has all regions"),
            Crashed { record, .. } => note!("crashes on record {}", record.0),
            Forgot { attempts } => note!("deletes the regions of {attempts} attempts"),
            IgnoredNonsense { .. } => note!("ignores an invalid message"),
            Booted { .. } | Began { .. } | Done { .. } => Note::silent(),
        }
    }

    /// Returns the caption for a diagram, or `None` if the messages of the same step say it already.
    pub fn caption(&self) -> Option<String> {
        self.describe().caption()
    }
}
