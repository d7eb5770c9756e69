//! A manager's effects, timers and messages.
use alloc::collections::BTreeMap;
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{Answer, Caller, Data, Node, NodeId};

use super::{OutcomeOf, RecordOf, Resource, ResourceProtocol, VoteOf};
use crate::{CommitEvent, TxnId};

/// An action that a [`Manager`](super::Manager) requests. Perform them in order.
#[derive(Debug)]
#[non_exhaustive]
pub enum Effect<P: ResourceProtocol, R: Resource> {
    /// Appends a record to this node's log. **Every later message and reply must wait until the record is
    /// durable.**
    Persist(RecordOf<P, R>),
    /// Sends a message, possibly to this node itself. The network may lose, delay and duplicate it.
    Send(NodeId, MessageOf<P, R>),
    /// Answers a client, or names the node that it must ask.
    Reply(Caller, Answer<OutcomeOf<R>>),
    /// Arms a timer with any delay in the range, or with its start if the range is empty. An armed timer gets
    /// the new deadline.
    SetTimer(Timer<P::Timer>, Range<Duration>),
    /// Disarms a timer.
    CancelTimer(Timer<P::Timer>),
    /// Reports a step of the protocol, for logs and traces.
    Event(CommitEvent),
    /// Reports an error of the resource. The manager recovers by itself.
    ResourceFailed(R::Error),
}

/// A manager's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer<T> {
    /// A timeout of the commit protocol.
    Protocol(T),
    /// The manager tries a failed resource again.
    Recover,
}

/// A message of the commit protocol, with the resources' data that belongs to it. Name the type as
/// [`MessageOf`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Message<M, W, V> {
    pub(super) protocol: M,
    pub(super) payload: Payload<W, V>,
}

/// The messages between managers of the protocol `P` and the resource `R`.
pub type MessageOf<P, R> = Message<<P as Node>::Message, <R as Resource>::Work, VoteOf<R>>;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Payload<W, V> {
    Nothing,
    /// A `Prepare` carries the receiver's work.
    Work(W),
    /// A message that reports votes carries their outputs and reasons.
    Votes(TxnId, BTreeMap<NodeId, V>),
}

impl<M: synod_protocol::Message, W: Data, V: Data> synod_protocol::Message for Message<M, W, V> {
    const KINDS: &'static [&'static str] = M::KINDS;

    fn kind(&self) -> &'static str {
        self.protocol.kind()
    }
}

/// `c1.7 prepare Withdraw(5)`, `c1.7 yes`
impl<M: fmt::Display, W: fmt::Debug, V> fmt::Display for Message<M, W, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.payload {
            Payload::Work(work) => write!(f, "{}{work:?}", self.protocol),
            Payload::Nothing | Payload::Votes(..) => write!(f, "{}", self.protocol),
        }
    }
}
