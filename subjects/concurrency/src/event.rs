//! The events of a process. Each one is an action of the spec.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};

use crate::{Pid, Reason, Strategy};

/// Something that happened at one place of the tree. It never influences behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum ProcessEvent {
    /// A process begins, linked to this life of its supervisor.
    #[event(action = "Spawn")]
    Spawned {
        /// The new process, whose life is one above the last at this place.
        pid: Pid,
        /// This is 0 for the root, which has no supervisor.
        link: u32,
    },
    /// This life of the supervisor asks for a process, and the place is still taken.
    #[event(action = "Refuse")]
    Refused {
        /// The earlier process that still runs here.
        orphan: Pid,
        /// The life of the supervisor that gets `AlreadyStarted`.
        link: u32,
    },
    /// The process has started, with all of its children.
    #[event(action = "Ack")]
    Ready {
        /// The process that goes from `Starting` to `Running`.
        pid: Pid,
    },
    /// The process handles an exit signal of its supervisor, and begins to stop.
    #[event(action = "Terminate")]
    Terminates {
        /// The reason in the signal, with which this process will exit too.
        reason: Reason,
    },
    /// The process has stopped its children or cleaned up, and ends.
    #[event(action = "Exit")]
    Exited {
        /// The reason that its exit signal gives to the supervisor.
        reason: Reason,
    },
    /// The supervisor's `Kill` ends the process.
    #[event(action = "Die")]
    Killed,
    /// A client's request ends the process.
    #[event(name = "process_crashed", action = "Crash")]
    Crashed {
        /// `Error` or `Normal` for a worker, and `Killed` for a supervisor.
        reason: Reason,
    },
    /// The supervisor asks for a child.
    #[event(action = "StartChild")]
    Starts {
        /// The place that is sent `Start`.
        child: NodeId,
    },
    /// The child has started. The last start ends the supervisor's own start, or a restart.
    #[event(action = "ChildStarted")]
    ChildStarted {
        /// The place that has answered `Started`.
        child: NodeId,
        /// Whether the supervisor has no further child to start.
        is_last: bool,
    },
    /// The child's place was taken, or the child ended before it had started.
    #[event(action = "StartFailed")]
    StartFailed {
        /// The place that was sent `Start`. Later children stay down for now.
        child: NodeId,
    },
    /// The supervisor asks a child to stop.
    #[event(action = "StopChild")]
    Stops {
        /// The place that is sent `Exit`, or `Kill` if its time limit is zero.
        child: NodeId,
    },
    /// The child has reached its time limit.
    #[event(action = "KillChild")]
    Kills {
        /// The place that is sent `Kill`.
        child: NodeId,
    },
    /// The child that was to stop has ended.
    #[event(action = "ChildStopped")]
    ChildStopped {
        /// The place that the supervisor now counts as down.
        child: NodeId,
    },
    /// The supervisor begins a restart for this child.
    #[event(action = "RestartChild")]
    Restarts {
        /// The place whose process has exited, or has failed to start.
        child: NodeId,
        /// Decides which siblings restart with it.
        strategy: Strategy,
    },
    /// A restart for this child would exceed the intensity.
    #[event(action = "GiveUp")]
    GivesUp {
        /// The place whose process has exited, or has failed to start.
        child: NodeId,
    },
    /// The child has ended, and needs no restart.
    #[event(action = "LetGo")]
    LetsGo {
        /// The place that the supervisor now counts as down.
        child: NodeId,
    },
    /// A restart no longer counts towards the intensity.
    #[event(action = "Expire")]
    Expired,
}
