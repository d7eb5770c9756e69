//! The requests of clients, and the messages between callers and callees.
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, macros::Message};

/// A client's request: do one unit of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Work;

/// The idempotency key: one part of one call of a client. All attempts on all layers carry it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CallId {
    /// The client at the top of the chain, which has one call open at a time.
    pub client: ClientId,
    /// Rises with each new call of the client.
    pub number: u64,
    /// Counts from 0, and is below [`Config::fan_out`](crate::Config::fan_out).
    pub part: u32,
}

/// Names an attempt at its caller. A middle layer may have several calls with one [`CallId`] open, so it
/// numbers them itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct AttemptId {
    /// The caller's number for the call.
    pub serial: u64,
    /// The first attempt is 1.
    pub nth: u32,
}

/// The result of a call: which execution of which server it was.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Receipt {
    /// The node that executed the call, however many layers have relayed the answer.
    pub server: NodeId,
    /// A server's first execution is 1.
    pub number: u64,
}

/// Why an attempt or a call has no result. A call that failed may have been executed all the same, by another
/// attempt or too late.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Failure {
    /// No answer came in time.
    TimedOut,
    /// A queue, a rate limit or a bulkhead had no room.
    Overloaded,
    /// The deadline has passed.
    Expired,
    /// A caller's circuit breaker refused the attempt, so it was not sent.
    BreakerOpen,
    /// The server crashed while it worked on the call, and will not begin it again.
    Lost,
    /// The client has made a later call.
    Stale,
}

impl Failure {
    /// Returns whether a further attempt could end otherwise.
    pub fn is_transient(self) -> bool {
        !matches!(self, Failure::Lost | Failure::Stale)
    }
}

/// How an attempt or a call ends.
pub type Outcome = Result<Receipt, Failure>;

/// A message between neighbouring layers: attempts go down, and answers come up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub enum Message {
    /// One attempt. Two clocks differ, so a deadline travels as the time that is `left`.
    Try {
        /// The client's call, which has this ID in all attempts on all layers.
        call: CallId,
        /// The sender's name for this attempt, by which it recognises the answer.
        attempt: AttemptId,
        /// `None` means that the call has no deadline.
        left: Option<Duration>,
    },
    /// The callee's response to a `Try`. The caller drops it if the attempt has timed out.
    Answer {
        /// Echoes the call of the `Try`.
        call: CallId,
        /// Echoes the attempt of the `Try`.
        attempt: AttemptId,
        /// The receipt of an execution, or the failure at the callee or below it.
        outcome: Outcome,
    },
}
