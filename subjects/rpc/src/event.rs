//! The events that callers and servers report to observers.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};
use synod_rpc_policies::Circuit;

use crate::{AttemptId, CallId, Failure, Outcome, Receipt};

/// Something that happened inside a caller or a server. It never influences behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum RpcEvent {
    /// A caller takes on a part of a client's call, or an attempt from the layer above.
    #[event(action = "Open")]
    Opened {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// This caller's own number for the call, counted from 1 after each boot.
        serial: u64,
    },
    /// A caller sends a first attempt, a retry or a hedge.
    #[event(action = "Attempt")]
    Attempted {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// Its `nth` is above 1 for a retry or a hedge.
        attempt: AttemptId,
        /// The next caller in the chain, or a server.
        to: NodeId,
    },
    /// An attempt was answered, or has timed out.
    Settled {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// The ID from the matching `Attempted`.
        attempt: AttemptId,
        /// `None` means that the attempt has succeeded.
        failure: Option<Failure>,
    },
    /// A caller closes a call, and abandons any attempts that are still under way.
    #[event(action = "End")]
    Ended {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// The number from the matching `Opened`.
        serial: u64,
        /// The result that is passed up, towards the client.
        outcome: Outcome,
    },
    /// No call waits for this message, or it came from the wrong layer.
    Ignored {
        /// The call that the dropped message names.
        call: CallId,
    },
    /// The breaker of a callee let an attempt pass.
    #[event(action = "Admit")]
    Admitted {
        /// The callee that this breaker guards.
        to: NodeId,
        /// The attempt that is sent next.
        attempt: AttemptId,
    },
    /// The breaker of a callee let no attempt pass.
    #[event(action = "Reject")]
    Rejected {
        /// The callee that this breaker guards.
        to: NodeId,
    },
    /// A breaker recorded the outcome of an attempt.
    #[event(action = "Report")]
    Reported {
        /// The callee that this breaker guards.
        to: NodeId,
        /// The ID from the matching `Admitted`.
        attempt: AttemptId,
        /// Only a transient failure makes this false: see [`Failure::is_transient`].
        ok: bool,
        /// The breaker's state before the event.
        was: Circuit,
        /// Its state afterwards, which may be the same.
        is: Circuit,
    },
    /// The timer of a breaker fired.
    #[event(action = "Tick")]
    Ticked {
        /// The callee that this breaker guards.
        to: NodeId,
        /// The breaker's state before the event.
        was: Circuit,
        /// Its state afterwards, which may be the same.
        is: Circuit,
    },
    /// A worker of a server takes an attempt, whose service time starts.
    #[event(action = "Begin")]
    Began {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// The server's own number for this work, counted from 1 after each boot.
        job: u64,
    },
    /// The service time is over, so the call takes effect and is answered.
    #[event(action = "Execute")]
    Executed {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// The number from the matching `Began`.
        job: u64,
    },
    /// A server answered a duplicate from its ledger.
    #[event(action = "Replay")]
    Replayed {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// The result of the earlier execution.
        receipt: Receipt,
    },
    /// A server answers an attempt with a failure, and spends no service time on it.
    Refused {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// The failure that the caller is told.
        why: Failure,
    },
}

impl RpcEvent {
    /// Returns the call that the event is about, unless it is about a breaker.
    pub fn call(&self) -> Option<CallId> {
        match *self {
            Self::Opened { call, .. }
            | Self::Attempted { call, .. }
            | Self::Settled { call, .. }
            | Self::Ended { call, .. }
            | Self::Ignored { call }
            | Self::Began { call, .. }
            | Self::Executed { call, .. }
            | Self::Replayed { call, .. }
            | Self::Refused { call, .. } => Some(call),
            Self::Admitted { .. } | Self::Rejected { .. } | Self::Reported { .. } | Self::Ticked { .. } => {
                None
            }
        }
    }
}
