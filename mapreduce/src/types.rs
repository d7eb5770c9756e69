//! The identifiers of jobs, tasks, attempts and workers.
use alloc::{collections::BTreeMap, string::String};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// Jobs are numbered 1, 2, 3, … as the coordinator accepts them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct JobId(pub u64);

/// One execution of a task. Numbers are unique across all tasks, so the number alone distinguishes a stale
/// worker from the current one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Attempt(pub u64);

/// The kind of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Turns one split of the input into intermediate pairs, partitioned by key.
    Map,
    /// Merges the values of each key in one partition.
    Reduce,
}

impl Phase {
    /// Returns the last phase of a job with this many reduce tasks.
    pub(crate) fn last(reduces: u32) -> Phase {
        if reduces == 0 { Phase::Map } else { Phase::Reduce }
    }
}

/// Identifies a task. Map task 0 reads the first split of the input, and reduce task 0 the first partition of
/// the keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TaskId {
    /// The job that the task belongs to.
    pub job: JobId,
    /// Whether it is a map or a reduce task.
    pub phase: Phase,
    /// The number of its split or partition, counted from 0.
    pub number: u32,
}

/// One incarnation of a worker. A restart loses the output of its map tasks, so each incarnation counts as a
/// separate worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct WorkerId {
    /// The worker's address, which a restart does not change.
    pub node: NodeId,
    /// The worker's incarnation number, which counts its boots.
    pub life: u64,
}

/// "The counter facility" (§4.9): named sums that the user's functions add to.
pub type Counters = BTreeMap<String, u64>;
