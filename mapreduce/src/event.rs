//! The events that traces show, and the part of a node's state that observers see.
use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, NodeId, macros::Event};

use crate::{Attempt, BadRecord, JobId, TaskId, WorkerId};

/// Something that happened inside a node. It never influences behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
#[rustfmt::skip]
pub enum MapReduceEvent {
    // ── The coordinator ──
    /// The coordinator opened a job for a client's call.
    #[event(action = "Accept")]
    Accepted {
/// The number that the coordinator gave the job.
job: JobId,
/// The call to answer when the job finishes.
caller: Caller,
/// M, the number of map tasks.
maps: u32,
/// R, the number of reduce tasks.
reduces: u32 },
    /// A client retried its call. It gets the response again, or when the job finishes.
    SawCallAgain {
/// The client that made the call.
client: u32,
/// The call's sequence number in the client's session.
number: u64 },
    /// The job was abandoned, because many later jobs arrived before it started.
    #[event(action = "GiveUp")]
    GaveUp {
/// The number that the coordinator gave the job.
job: JobId },
    /// The client asked for more tasks than a coordinator takes.
    Refused {
/// How many tasks the job has.
tasks: u64 },
    /// A task was assigned. `backup` means that another attempt of it is running.
    #[event(action = "Assign")]
    Assigned {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt,
/// The incarnation of the worker that was given the attempt.
worker: WorkerId,
/// Whether this is a backup task (§3.6).
backup: bool },
    /// The coordinator accepted this attempt's result as that of the task.
    #[event(action = "Commit")]
    Committed {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt },
    /// The last task of the job was committed.
    Finished {
/// The number that the coordinator gave the job.
job: JobId },
    /// A record killed the attempt. From the second time on it is skipped.
    #[event(action = "Kill")]
    Killed {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt,
/// The input on which the user's function failed.
record: BadRecord },
    /// A reduce task waits for a region that is lost, and gives its worker back.
    #[event(action = "GiveWay")]
    GaveWay {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt },
    /// The worker is declared dead. The fields count its aborted attempts, and the completed map tasks that
    /// must run again.
    #[event(action = "LoseWorker")]
    LostWorker {
/// The incarnation that is considered dead.
worker: WorkerId,
/// How many running attempts were aborted.
attempts: u32,
/// How many completed map tasks must run again.
maps: u32 },
    /// A stale attempt reported its result, which was ignored.
    FencedOff {
/// Identifies this execution of the task.
attempt: Attempt,
/// The incarnation of the worker that was given the attempt.
worker: WorkerId },
    /// The attempt numbers are exhausted.
    OutOfAttempts,

    // ── A worker ──
    /// A worker started a new incarnation.
    #[event(action = "Restart")]
    Booted {
/// The worker's incarnation number, which counts its boots.
life: u64 },
    /// A worker started on its assignment.
    #[event(action = "Begin")]
    Began {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt },
    /// A reduce task has all its regions.
    #[event(action = "Read")]
    HasRead {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt },
    /// A worker completed its task. The result counts only if the coordinator commits it.
    #[event(action = "CarryOut")]
    Done {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt },
    /// The user's function failed on a record, which ends the attempt (§4.6).
    #[event(action = "Fail")]
    Crashed {
/// The task that the attempt executes.
task: TaskId,
/// Identifies this execution of the task.
attempt: Attempt,
/// The input on which the user's function failed.
record: BadRecord },
    /// The regions of this many attempts were deleted, because their jobs are finished.
    #[event(action = "Forget")]
    Forgot {
/// How many map attempts had written the deleted regions.
attempts: u32 },

    /// A message that no correct node would have sent to this one.
    IgnoredNonsense {
/// The sender of the message.
from: NodeId },
}

/// The part of a node's state that is shown in traces and to observers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The coordinator's unfinished jobs.
    pub jobs: u32,
    /// The coordinator's attempts in progress.
    pub in_progress: u32,
    /// A worker's current attempt.
    pub attempt: Option<Attempt>,
    /// The number of map attempts whose regions a worker keeps.
    pub keeps: u32,
}
