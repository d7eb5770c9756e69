//! What the coordinator and its workers tell each other.
use alloc::{collections::BTreeSet, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, Shared};

use crate::{Attempt, BadRecord, Counters, Job, JobId, TaskId};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Message<J: Job> {
    // ── A worker to the coordinator. Each of these renews its lease. ──
    /// "I am alive", and what the worker is busy with. One that is busy with nothing asks for a task.
    ///
    /// `life` tells it from a heartbeat of before a crash, and is durable before the first one leaves. A late one can at
    /// worst get an earlier life a task, which is given out again when the present life is heard.
    Heartbeat {
        life: u64,
        doing: Option<Doing>,
        /// The oldest job of which the worker still keeps regions.
        keeps: Option<JobId>,
    },
    /// The attempt has done its task. A reduce task has an output; the regions of a map task stay with the worker.
    ///
    /// Attempt and life tie it to its order. No restart of the coordinator repeats an attempt's number, because the number is
    /// durable before the order leaves. A lost disk would repeat numbers or lives, and MapReduce does not survive one.
    Completed { life: u64, attempt: Attempt, output: Option<J::Output>, counters: Counters },
    /// The "last gasp" of an attempt (§4.6): this record killed it. It is tied to its order as `Completed` is, and counts once.
    Failed { life: u64, attempt: Attempt, record: BadRecord },

    // ── The coordinator to a worker ──
    /// Carry this out, and drop what you are busy with.
    Assign(Order<J>),
    /// The coordinator has heard how this attempt ended, or does not want it any more.
    ///
    /// The attempt's number ties it to the worker's report. No number is used twice, so a late one ends no other attempt.
    Release { attempt: Attempt },
    /// All jobs before this one are over: nobody will read their regions.
    Forget { before: JobId },

    // ── Workers among themselves ──
    /// A reduce task asks for its region of a map task.
    Read { attempt: Attempt, partition: u32 },
    /// Attempt and partition tie it to its `Read`. They name one region for ever, so it is right however late it comes.
    Region { attempt: Attempt, partition: u32, region: J::Region },
}

/// An attempt that is under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Doing {
    pub attempt: Attempt,
    /// A reduce task that still lacks some of its regions.
    pub is_reading: bool,
}

/// Everything that a worker needs to carry out a task.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Order<J: Job> {
    pub attempt: Attempt,
    pub task: TaskId,
    pub job: Shared<J>,
    /// The numbers of the records that killed two attempts.
    pub skipped: BTreeSet<u64>,
    /// For a reduce task: where the regions of each map task lie.
    pub sources: Vec<Source>,
}

/// The attempt whose regions count, and the worker that keeps them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Source {
    pub attempt: Attempt,
    pub node: NodeId,
}

impl<J: Job> synod_protocol::Message for Message<J> {
    fn kind(&self) -> &'static str {
        match self {
            Message::Heartbeat { .. } => "Heartbeat",
            Message::Completed { .. } => "Completed",
            Message::Failed { .. } => "Failed",
            Message::Assign(_) => "Assign",
            Message::Release { .. } => "Release",
            Message::Forget { .. } => "Forget",
            Message::Read { .. } => "Read",
            Message::Region { .. } => "Region",
        }
    }
}
