//! The type-erased interface between a node and the server around it.
//!
//! The server replays the log into an [`Unbooted`] node, and boots it into a [`Machine`], which is a running
//! node. That sends its encoded outputs, each a [`Parcel`], through the server's [`Wire`].
use std::{io, sync::Arc, time::Duration};

use serde_json::Value as Json;
use synod_protocol::{
    Answer, Caller, DiskId, Keys, Loss, Node, NodeId, PacketId, Step, Time,
    deployment::{Report, Settings},
    host::{Host, MachineFunctions},
    served::RpcEvent,
};
use synod_runtime_log::Replay;

use crate::{DecodedRequest, Recorder, ReplicaMachine};

mod context;
pub use context::{Context, Headers};

/// A node whose log is being read.
pub trait Unbooted: Replay {
    /// Gives the node the keys with which it signs and verifies.
    fn set_keys(&mut self, keys: Arc<dyn Keys>);

    /// Sets the wall-clock time of the boot, in nanoseconds since 1970. The clock of a node with a
    /// [bound](Node::clock_bound) starts from there.
    fn set_wall_clock(&mut self, at_boot: Time);

    /// Sets the [nonce](DiskId::nonce) of the disk that the node boots from: a random number that tells two
    /// replacement disks apart.
    fn set_disk_nonce(&mut self, nonce: u32);

    /// Returns the operations on the user's state machine, if the node replicates one. Such a node takes a
    /// host.
    fn machine_functions(&self) -> Option<MachineFunctions>;

    /// Gives such a node its host.
    fn set_host(&mut self, host: Arc<dyn Host>);

    /// Boots the node from what was replayed. Its clock reads zero, unless it starts from the wall clock.
    fn boot(self: Box<Self>, boot: Boot, wire: &mut dyn Wire) -> Box<dyn Machine>;

    /// Says whether the node asks for links like TCP, which real nodes do not provide.
    fn needs_connections(&self) -> bool;

    /// Says whether the node encodes the names of fields and variants, as all but the built-in algorithms do.
    fn has_names(&self) -> bool;

    /// Returns a snapshot of the replayed state with field names, if the node encodes names and its log has
    /// data without them.
    fn converted(&self) -> Option<crate::Parts>;

    /// Returns [`Node::SHARES_SESSIONS`].
    fn shares_sessions(&self) -> bool;

    /// Says whether the node makes spans.
    fn has_tracer(&self) -> bool;

    /// Says which settings may change.
    fn settings(&self) -> Settings;

    /// Returns how far the algorithm allows a clock to be from the true time: its [bound on
    /// clocks](Node::clock_bound).
    fn clock_bound(&self) -> Option<Duration>;
}

/// The facts about one start of a node that [`Unbooted::boot`] needs.
#[derive(Debug)]
pub struct Boot {
    /// Messages to this id stay in the driver, and never reach the [`Wire`].
    pub id: NodeId,
    /// This number differs between any two boots of the node.
    pub life: u64,
    /// How often the node's disk was replaced.
    pub disk: u64,
    /// How many records the node has ever written.
    pub records: u64,
    /// The seed for the delays of timers.
    pub seed: u64,
    /// With a recorder, every step is written to a file.
    pub recorder: Option<Recorder>,
}

/// A running node. `now` never decreases.
pub trait Machine {
    /// Delivers a peer's parcel. The node may [refuse](Node::fences) it because of its sender's disk, as when a
    /// replaced machine has booted again.
    ///
    /// # Errors
    /// The payload is not a message of this algorithm. The node has not seen it.
    fn deliver(
        &mut self,
        now: Time,
        from: NodeId,
        disk: DiskId,
        parcel: &Parcel,
        wire: &mut dyn Wire,
    ) -> Result<(), String>;

    /// Delivers a client's request, in JSON, to the node.
    ///
    /// # Errors
    /// It is not a request of this algorithm. The node has not seen it.
    fn request(
        &mut self,
        now: Time,
        caller: Caller,
        request: &str,
        parent: Option<Context>,
        wire: &mut dyn Wire,
    ) -> Result<(), String> {
        let decoded = self.decode(request)?;
        self.submit(now, caller, decoded, parent, wire);
        Ok(())
    }

    /// Parses a client's request, in JSON, for [`submit`](Machine::submit).
    ///
    /// # Errors
    /// The text is not a request of this algorithm.
    fn decode(&self, request: &str) -> Result<DecodedRequest, String>;

    /// Says whether a request changes the cluster itself, such as its members.
    fn is_for_operators(&self, request: &DecodedRequest) -> bool;

    /// Returns the node as a replica of a user's state machine, if it is one.
    fn replica(&mut self) -> Option<&mut dyn ReplicaMachine>;

    /// Delivers a request that this or its [`replica`](Machine::replica) has decoded.
    fn submit(
        &mut self,
        now: Time,
        caller: Caller,
        request: DecodedRequest,
        parent: Option<Context>,
        wire: &mut dyn Wire,
    );

    /// Has the next [`tick`](Machine::tick) compact the algorithm's log, if no request of its own does that.
    fn request_compaction(&mut self, now: Time);

    /// Passes the event of an RPC to the tracer, with the client's span. For a forwarded RPC, this returns
    /// the parent of the next node's span.
    fn trace_rpc(&mut self, now: Time, event: RpcEvent, parent: Option<Context>) -> Option<Context>;

    /// Reports that the first `records` records are durable, and sends the outputs that waited for them.
    fn synced(&mut self, now: Time, records: u64, wire: &mut dyn Wire);

    /// Delivers the node's messages to itself and fires the timers that are due, for a bounded number of
    /// steps. Returns the time at which to call it again.
    fn tick(&mut self, now: Time, wire: &mut dyn Wire) -> Option<Time>;

    /// Flushes the recording. Then returns the encoded log records since the last call, and the number of all
    /// records.
    ///
    /// The server calls this before any output from its [`Wire`] leaves the process. A recording therefore
    /// has every step whose effects were visible outside, even if the process is killed.
    ///
    /// # Errors
    /// The recording cannot be written, or a record cannot be encoded.
    fn flush(&mut self, now: Time) -> io::Result<(Vec<u8>, u64)>;

    /// Copies the durable state after all records so far.
    fn snapshot(&self) -> crate::EncodeParts;

    /// Returns the node's counters, and serialises its view.
    fn status(&self) -> Status;

    /// Returns the role, term, members and similar facts for probes and metrics, if the algorithm reports
    /// them.
    fn report(&self) -> Option<Report>;

    /// Returns how many outputs wait for the disk.
    fn waiting(&self) -> usize;

    /// Returns the bytes in the driver's queues. They drain without any further input.
    fn held_bytes(&self) -> usize;
}

/// The transport for a node's messages and responses.
pub trait Wire {
    /// # Errors
    /// The parcel is certain to be lost.
    fn send(&mut self, to: NodeId, parcel: Parcel) -> Result<(), Loss>;

    /// Answers a client of this node, in JSON. Returns whether the client was still waiting.
    fn answer(&mut self, caller: Caller, answer: Answer<String>) -> bool;

    /// Returns how many bytes of long answers it takes now.
    #[doc(hidden)]
    fn answer_room(&self) -> usize {
        usize::MAX
    }

    /// Fails a call whose long answer has no room, so that its client tries again.
    #[doc(hidden)]
    fn refuse_for_lack_of_room(&mut self, _caller: Caller) {}

    /// Says whether a connection to this peer is open.
    #[doc(hidden)]
    fn is_connected(&self, _peer: NodeId) -> bool {
        true
    }

    /// Says whether this caller decodes its answer to the algorithm's own type, and so also takes one that
    /// JSON cannot express.
    #[doc(hidden)]
    fn is_typed(&self, _caller: Caller) -> bool {
        false
    }
}

/// A message, or an answer that another node is to pass on to its client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parcel {
    /// The sender's [`Boot::life`]. Within one incarnation, `sequence` ascends.
    pub life: u64,
    /// A number from 1 on. A sender has one counter for all receivers, so each of them sees gaps.
    pub sequence: u64,
    /// The message's kind, or [`Parcel::ANSWER`].
    pub kind: std::borrow::Cow<'static, str>,
    /// The span that has caused the parcel, if the sender traces it.
    pub context: Option<Context>,
    /// The encoded message or answer, which a transport need not understand.
    pub payload: Vec<u8>,
}

impl Parcel {
    /// The kind of an answer. It cannot clash with a message's kind, which has no spaces.
    pub const ANSWER: &str = "an answer";
}

/// Names a packet in recordings, so that sender and receiver agree: 8 bits of the node, 24 of its
/// incarnation, 32 of the sequence.
pub fn packet(from: NodeId, incarnation: u64, sequence: u64) -> PacketId {
    PacketId(u64::from(from.0) << 56 | (incarnation & 0xff_ffff) << 32 | sequence & 0xffff_ffff)
}

/// The state of a running node, for displays and metrics.
#[derive(Clone, Debug, PartialEq)]
pub struct Status {
    /// The node's summary of its state ([`Node::view`]), or null if JSON cannot express that.
    pub view: Json,
    /// Whether the node believed that it leads after its last step. Several nodes may do so at once.
    pub leads: bool,
    /// How often the node began to lead since it booted.
    pub elections_won: u64,
    /// The steps since the boot, as a recording counts them: sends and syncs are steps too.
    pub steps: u64,
    /// How often the node noted each event since it booted.
    pub events: Vec<(&'static str, u64)>,
}

/// Turns the steps of one node into spans.
pub trait Tracer<N: Node> {
    /// Records a step. `parent` comes from the received packet. If the step sends a packet, attach the result
    /// to it.
    fn step(&mut self, step: &Step<'_, N>, parent: Option<Context>) -> Option<Context>;

    /// Implements [`Machine::trace_rpc`].
    fn trace_rpc(&mut self, now: Time, event: RpcEvent, parent: Option<Context>) -> Option<Context>;

    /// Gives the wall clock's reading at the node's time zero, before the first step.
    fn set_wall_clock(&mut self, at_boot: Time);

    /// The server calls this at least ten times a second.
    fn flush(&mut self, now: Time);
}
