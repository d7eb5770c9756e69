//! The interface through which the debugger drives a cluster of any algorithm. `stage::live` implements and
//! re-exports it.
use std::{ops::Range, time::Duration};

use serde_json::Value as Json;
use synod_film::{FilmBuilder, Look};
use synod_protocol::{ClientId, NodeId, Violation, verdicts::Verdicts};
use synod_simulator::untimed::Address;

use super::Line;

/// The nodes, network and clients of a run in which the debugger chooses each delivery, timer and crash.
#[doc(hidden)]
pub trait Cluster {
    /// Executes an action, given in JSON as in a replay file. `at_us` replaces its time. Returns the line to
    /// record for it, or `None` if the action is invalid or not enabled.
    fn act(&mut self, action: &str, at_us: Option<u64>) -> Option<Line>;
    /// Returns the time of the last action, in microseconds.
    fn now_us(&self) -> u64;
    /// Passes the steps since the last call to `film_builder`. Returns the number of all steps so far.
    fn record(&mut self, film_builder: &mut FilmBuilder) -> u64;
    /// Returns the packets in flight, oldest first. Each has a stable number, and the `Address` by which an
    /// action selects it.
    fn packets(&self) -> Vec<(u64, Address)>;
    /// Returns the payload of a packet, or `None` if no such packet is in flight.
    fn content(&self, packet: &Address) -> Option<Content>;
    fn timers(&self) -> Vec<Timer>;
    fn is_up(&self, node: NodeId) -> bool;
    /// Returns the node at which a client last tried its open call, or `None` if it has no open call.
    fn asked_last(&self, client: ClientId) -> Option<NodeId>;
    /// Draws the client's next request from the algorithm's workload, with small values that no call has
    /// written.
    fn request(&self, client: ClientId, seed: u64) -> Json;
    /// Returns the violation of an invariant, or of the guarantee to clients.
    fn violation(&self) -> Option<Violation>;
    /// Returns the same violation under its most precise name, such as "Strict Serializability", which
    /// [`verdicts`](Cluster::verdicts) uses. Replay files keep the name that `violation` gives.
    fn shown_violation(&self) -> Option<Violation>;
    /// Says for each property whether it holds so far, is violated, or was not checked.
    fn verdicts(&self) -> Verdicts;
}

/// The payload of a packet in flight, as the debugger shows it.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Content {
    pub text: String,
    pub value: Json,
    /// The label and the style of the message's arrow, if the algorithm defines them.
    pub look: Option<(String, Look)>,
    /// `Some` if the packet redirects the client's current attempt. The inner value is the node to try next,
    /// if the sender knows one.
    pub redirect: Option<Option<NodeId>>,
}

/// A timer that is armed.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub struct Timer {
    pub node: NodeId,
    pub value: Json,
    pub name: String,
    /// The step that set it, and the index of that effect.
    pub set_by: (u64, usize),
    /// The range of the timer's delay.
    pub after: Range<Duration>,
}
