//! The events that callers and servers report to observers.
//!
//! `serial` is a caller's own number for a call, and `job` a server's number for an attempt that it works on. `was` and `is` are a
//! circuit breaker's states before and after the event. `#[event(action = ..)]` names the matching action of the TLA+ specs.
use serde::{Deserialize, Serialize};
use synod_protocol::{NodeId, macros::Event};
use synod_rpc_policies::Circuit;

use crate::{AttemptId, CallId, Failure, Outcome, Receipt};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum RpcEvent {
    #[event(action = "Open")]
    Opened {
        call: CallId,
        serial: u64,
    },
    #[event(action = "Attempt")]
    Attempted {
        call: CallId,
        attempt: AttemptId,
        to: NodeId,
    },
    /// An attempt was answered, or has timed out.
    Settled {
        call: CallId,
        attempt: AttemptId,
        failure: Option<Failure>,
    },
    #[event(action = "End")]
    Ended {
        call: CallId,
        serial: u64,
        outcome: Outcome,
    },
    /// No call waits for this message, or it came from the wrong layer.
    Ignored {
        call: CallId,
    },
    /// The breaker of a callee let an attempt pass.
    #[event(action = "Admit")]
    Admitted {
        to: NodeId,
        attempt: AttemptId,
    },
    /// The breaker of a callee let no attempt pass.
    #[event(action = "Reject")]
    Rejected {
        to: NodeId,
    },
    /// A breaker recorded the outcome of an attempt.
    #[event(action = "Report")]
    Reported {
        to: NodeId,
        attempt: AttemptId,
        ok: bool,
        was: Circuit,
        is: Circuit,
    },
    /// The timer of a breaker fired.
    #[event(action = "Tick")]
    Ticked {
        to: NodeId,
        was: Circuit,
        is: Circuit,
    },
    #[event(action = "Begin")]
    Began {
        call: CallId,
        job: u64,
    },
    #[event(action = "Execute")]
    Executed {
        call: CallId,
        job: u64,
    },
    /// A server answered a duplicate from its ledger.
    #[event(action = "Replay")]
    Replayed {
        call: CallId,
        receipt: Receipt,
    },
    Refused {
        call: CallId,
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
