//! The interface of an application, and the type of its snapshots.
use alloc::{collections::BTreeMap, string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Data, NodeId};

/// The state of one process of a distributed computation that knows nothing of snapshots.
///
/// Its channels are reliable, and a crash undoes only steps that no other process or client has seen. The
/// whole state is persisted at each step, so it should be small.
pub trait Application: Data {
    /// The parameters that all processes share, from which each computes its initial state.
    type Settings: Data;
    /// What a client can ask one process to do.
    type Request: Data;
    /// What travels on the channels. A snapshot keeps those messages that were in flight.
    type Message: Data;

    /// Returns the state before anything has happened. Exactly one process is the first.
    fn start(settings: &Self::Settings, is_first: bool) -> Self;

    /// Serves a client. `neighbours` are the processes to which this one has a channel, and it may send to no
    /// others.
    ///
    /// # Errors
    /// Returns the reason for refusing the request. The state is then unchanged.
    fn on_request(
        &mut self,
        request: &Self::Request,
        neighbours: &[NodeId],
    ) -> Result<Sends<Self::Message>, String>;

    /// Receives a message, and may send others to its `neighbours`.
    fn on_message(&mut self, message: &Self::Message, neighbours: &[NodeId]) -> Sends<Self::Message>;

    /// Checks the invariant of all reachable global states, given the states of all processes and all
    /// messages in flight.
    ///
    /// # Errors
    /// Describes how the invariant is violated.
    fn check(settings: &Self::Settings, states: &[&Self], in_flight: &[&Self::Message])
    -> Result<(), String>;
}

/// Messages, each with its receiver.
pub type Sends<M> = Vec<(NodeId, M)>;

/// A global state: the state of each process, and the messages in each channel.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Cut<A: Application> {
    /// Snapshots are numbered from 1.
    pub snapshot: u64,
    /// What each member has recorded. A complete snapshot has a part of every member.
    pub parts: BTreeMap<NodeId, Part<A>>,
}

/// The part of a snapshot that one process has recorded.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Part<A: Application> {
    /// The application's state at the cut.
    pub state: A,
    /// The messages that were in flight to this process, by their senders.
    pub channels: BTreeMap<NodeId, Vec<A::Message>>,
}

impl<A: Application> Cut<A> {
    /// Returns the recorded state of each process, in the order of their IDs.
    pub fn states(&self) -> Vec<&A> {
        self.parts.values().map(|part| &part.state).collect()
    }

    /// Returns the recorded messages of all channels, ordered by receiver and then by sender.
    pub fn in_flight(&self) -> Vec<&A::Message> {
        self.parts.values().flat_map(|part| part.channels.values().flatten()).collect()
    }
}
