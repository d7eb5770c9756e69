//! The border between a node with its types and the server around it.
use std::{io, sync::Arc, time::Duration};

use serde_json::Value as Json;
use synod_protocol::{
    Answer, Caller, Keys, Loss, Node, NodeId, PacketId, Step, Time,
    deployment::{Report, Settings},
};
use synod_runtime_log::Replay;

use crate::Recorder;

mod context;
pub use context::{Context, Headers};

/// A node whose log is being read.
pub trait Unbooted: Replay {
    /// Gives the node the keys with which it signs and verifies.
    fn set_keys(&mut self, keys: Arc<dyn Keys>) {
        let _ = keys;
    }

    /// Says what the wall clock shows at the boot, in nanoseconds since 1970. The clock of a node with a
    /// [bound](Node::clock_bound) starts from there.
    fn set_wall_clock(&mut self, at_boot: Time) {
        let _ = at_boot;
    }

    /// Boots the node from what was replayed. Its clock reads zero, unless it starts from the wall clock.
    fn boot(self: Box<Self>, boot: Boot, wire: &mut dyn Wire) -> Box<dyn Machine>;

    /// Says whether the node asks for links like TCP, which real nodes do not provide.
    fn needs_connections(&self) -> bool {
        false
    }

    /// Says which settings may change.
    fn settings(&self) -> Settings {
        Settings::default()
    }

    /// Returns the node's [bound on clocks](Node::clock_bound).
    fn clock_bound(&self) -> Option<Duration> {
        None
    }
}

#[derive(Debug)]
pub struct Boot {
    pub id: NodeId,
    /// This number differs between any two boots of the node.
    pub life: u64,
    /// How often the node's disk was replaced.
    pub disk: u64,
    /// How many records the node has ever written.
    pub records: u64,
    /// Timers are drawn from this.
    pub seed: u64,
    pub recorder: Option<Recorder>,
}

/// Encodes a node's durable state. That may take long, so another thread can do it.
pub type Encode = Box<dyn FnOnce() -> Result<Vec<u8>, String> + Send>;

/// The full name of a gRPC method, and a function that names the status code for an answer in JSON.
#[doc(hidden)]
pub type Method = (&'static str, fn(&str) -> &'static str);

/// A node that runs. `now` never decreases.
pub trait Machine {
    /// Hands the node what a peer has sent.
    ///
    /// # Errors
    /// The payload is no message of this algorithm. The node has not seen it.
    fn deliver(
        &mut self,
        now: Time,
        from: NodeId,
        parcel: &Parcel,
        wire: &mut dyn Wire,
    ) -> Result<(), String>;

    /// Hands the node a client's request, as JSON.
    ///
    /// # Errors
    /// It is no request of this algorithm. The node has not seen it.
    fn request(
        &mut self,
        now: Time,
        caller: Caller,
        request: &str,
        parent: Option<Context>,
        wire: &mut dyn Wire,
    ) -> Result<(), String>;

    /// Tells the tracer by which method the next request came.
    #[doc(hidden)]
    fn set_method(&mut self, _: Method) {}

    /// Lets out the outputs that waited for the first so many records.
    fn synced(&mut self, now: Time, records: u64, wire: &mut dyn Wire);

    /// Delivers the node's messages to itself and fires the timers that are due, for a bounded number of steps. Returns when there is
    /// more of that to do.
    fn tick(&mut self, now: Time, wire: &mut dyn Wire) -> Option<Time>;

    /// Writes down the steps so far. Then returns the frames of the records since the last call, and the number of all records.
    ///
    /// The server calls this before anything that it got by its [`Wire`] leaves the process. So a recording has every step that anybody
    /// else has seen, also if the process is killed.
    ///
    /// # Errors
    /// The recording cannot be written.
    fn flush(&mut self, now: Time) -> io::Result<(Vec<u8>, u64)>;

    /// Takes a copy of the state that all records so far come to.
    fn snapshot(&self) -> Encode;

    /// As [`snapshot`](Machine::snapshot), for a state that is too large to be encoded at once.
    fn snapshot_in_parts(&self) -> crate::EncodeParts {
        let encode = self.snapshot();
        Box::new(move || Box::new(std::iter::once(encode())))
    }

    fn status(&self) -> Status;

    /// `None`: the algorithm declares no report.
    fn report(&self) -> Option<Report> {
        None
    }

    /// How many outputs wait for the disk.
    fn waiting(&self) -> usize;
}

/// The way out of a node.
pub trait Wire {
    /// # Errors
    /// The parcel is known not to arrive.
    fn send(&mut self, to: NodeId, parcel: Parcel) -> Result<(), Loss>;

    /// Answers a client of this node, in JSON. Returns whether it still waited.
    fn answer(&mut self, caller: Caller, answer: Answer<String>) -> bool;
}

/// A message, or an answer that another node is to pass on to its client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parcel {
    /// The sender's [`Boot::life`]. Within a life, `sequence` ascends.
    pub life: u64,
    pub sequence: u64,
    /// The message's kind, or [`Parcel::ANSWER`].
    pub kind: std::borrow::Cow<'static, str>,
    pub context: Option<Context>,
    pub payload: Vec<u8>,
}

impl Parcel {
    /// No message is called so, because names of messages have no blank.
    pub const ANSWER: &str = "an answer";
}

/// Names a packet in recordings, so that sender and receiver agree: 8 bits of the node, 24 of its life, 32 of the sequence.
pub fn packet(from: NodeId, life: u64, sequence: u64) -> PacketId {
    PacketId(u64::from(from.0) << 56 | (life & 0xff_ffff) << 32 | sequence & 0xffff_ffff)
}

#[derive(Clone, Debug, PartialEq)]
pub struct Status {
    pub view: Json,
    pub leads: bool,
    /// How often the node began to lead in this life.
    pub elections_won: u64,
    pub steps: u64,
    /// How often the node noted each event in this life.
    pub events: Vec<(&'static str, u64)>,
}

/// Turns the steps of one node into spans.
pub trait Tracer<N: Node> {
    /// `parent` came with the packet that the step takes. If the step sends a packet, the result goes with that.
    fn step(&mut self, step: &Step<'_, N>, parent: Option<Context>) -> Option<Context>;

    #[doc(hidden)]
    fn set_method(&mut self, _: Method) {}

    /// The server calls this at least ten times a second.
    fn flush(&mut self, now: Time);
}
