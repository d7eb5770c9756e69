//! The messages between the coordinator and its workers.
use alloc::{collections::BTreeSet, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, Shared, macros::Message};

use crate::{Attempt, BadRecord, Counters, Job, JobId, TaskId};

/// A message between the coordinator and a worker, or between two workers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
#[serde(bound = "")]
pub enum Message<J: Job> {
    // ── A worker to the coordinator. Each of these renews its lease. ──
    /// Reports that the worker is alive, and its current attempt. An idle worker's heartbeat asks for a task.
    ///
    /// `life` distinguishes it from a heartbeat before a crash, and is durable before the first one is sent.
    /// At worst, a delayed one gets a task assigned to an earlier incarnation. That task is reassigned when
    /// the current incarnation reports.
    Heartbeat {
        /// The worker's incarnation number, which counts its boots.
        life: u64,
        /// The current attempt, or `None` if the worker is idle.
        doing: Option<Doing>,
        /// The oldest job of which the worker still keeps regions.
        keeps: Option<JobId>,
    },
    /// The attempt has done its task. A reduce task has an output; the regions of a map task stay with the
    /// worker.
    ///
    /// `attempt` and `life` identify its assignment. A restarted coordinator never reuses an attempt number,
    /// because the number is durable before the assignment is sent. A lost disk would repeat attempt or
    /// incarnation numbers, so MapReduce does not survive one.
    Completed {
        /// The worker's incarnation number, which counts its boots.
        life: u64,
        /// Identifies this execution of the task.
        attempt: Attempt,
        /// The result of a reduce task. A map task has none.
        output: Option<J::Output>,
        /// What the attempt counted (§4.9). Only committed attempts add to the job's totals.
        counters: Counters,
    },
    /// The "last gasp" of an attempt (§4.6): this record killed it. It identifies its assignment as
    /// `Completed` does, and counts once.
    Failed {
        /// The worker's incarnation number, which counts its boots.
        life: u64,
        /// Identifies this execution of the task.
        attempt: Attempt,
        /// The input on which the user's function failed.
        record: BadRecord,
    },

    // ── The coordinator to a worker ──
    /// Assigns a task, which replaces the worker's current one.
    Assign(Order<J>),
    /// The coordinator has received the result of this attempt, or has cancelled it.
    ///
    /// The attempt's number ties it to the worker's report. No number is used twice, so a late one ends no
    /// other attempt.
    Release {
        /// Identifies this execution of the task.
        attempt: Attempt,
    },
    /// All jobs before this one are finished, so their regions can be deleted.
    Forget {
        /// The oldest job whose regions may still be needed.
        before: JobId,
    },

    // ── Workers among themselves ──
    /// A reduce task asks for its region of a map task.
    Read {
        /// The map attempt that wrote the data.
        attempt: Attempt,
        /// The number of the reduce task, from 0 to R − 1.
        partition: u32,
    },
    /// Attempt and partition tie it to its `Read`. They name one region for ever, so it is right however late
    /// it comes.
    Region {
        /// The map attempt that wrote the data.
        attempt: Attempt,
        /// The number of the reduce task, from 0 to R − 1.
        partition: u32,
        /// The intermediate pairs of that partition.
        region: J::Region,
    },
}

/// An attempt that is under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Doing {
    /// Identifies this execution of the task.
    pub attempt: Attempt,
    /// Whether it is a reduce task that still lacks some regions.
    pub is_reading: bool,
}

/// Everything that a worker needs to carry out a task.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Order<J: Job> {
    /// Identifies this execution of the task.
    pub attempt: Attempt,
    /// The task that the attempt executes.
    pub task: TaskId,
    /// The input and the program, as the client submitted them.
    pub job: Shared<J>,
    /// The numbers of the records that killed two attempts.
    pub skipped: BTreeSet<u64>,
    /// The location of each map task's regions, if this is a reduce task.
    pub sources: Vec<Source>,
}

/// The attempt whose regions count, and the worker that keeps them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Source {
    /// The map attempt that wrote the data.
    pub attempt: Attempt,
    /// The worker to read it from.
    pub node: NodeId,
}
