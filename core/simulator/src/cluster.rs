//! The interface between the engine, which is not generic, and the typed nodes.
//!
//! The engine is compiled once. It refers to messages, requests, answers and timers by numbers, and counts
//! records. All code that needs their types is behind [`Cluster`], which is compiled for each algorithm and
//! should therefore stay small.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::{Answer, Caller, ClientId, NodeId, PacketId, Place, Time, Violation};

use crate::draw::Draws;
use crate::store::{ByteStore, Damage};
use crate::stream::{StepStream, UntypedStep};

/// A handle to a message, request or response that the cluster stores. The engine must deliver or
/// [free](Cluster::free) each one exactly once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Payload(pub(crate) u32);

/// A payload in flight.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Packet {
    pub(crate) id: PacketId,
    pub(crate) payload: Payload,
}

/// Names a timer. Equal timers have the same id on all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct TimerId(pub(crate) u32);

/// The input of a step, without its content.
#[derive(Clone, Copy)]
pub(crate) enum Input {
    Packet(Packet),
    Timer(TimerId),
    /// The node has a new connection to this peer.
    Reconnected(NodeId),
}

/// An effect without its content.
pub(crate) enum Effect {
    Send(NodeId, Payload),
    Reply(Caller, Payload),
    Persist,
    SetTimer(TimerId, Range<Duration>),
    CancelTimer(TimerId),
    /// An event for observers, or the cancellation of a timer that was never set.
    Nothing,
}

/// Says which node takes a step, and when.
pub(crate) struct StepContext<'a> {
    pub(crate) id: NodeId,
    pub(crate) now: Time,
    /// The reading of the node's own clock.
    pub(crate) clock: Time,
    /// The seed of the node's next random choice. A step that chooses advances it.
    pub(crate) choice_seed: &'a mut u64,
    pub(crate) stream: &'a mut StepStream,
}

/// The two facts about a response that the engine needs for clients and for the liveness check.
pub(crate) struct Response {
    /// The client's session is over, so the engine replaces that client.
    pub(crate) ends_session: bool,
    /// The response is a success and not a refusal, so it counts as progress.
    pub(crate) took_effect: bool,
}

/// The result of decoding a node's disk before it boots.
pub(crate) struct ReadBack {
    /// How many records the disk has, or the violation if they are not those that were written.
    pub(crate) records: Result<u64, Violation>,
    pub(crate) was_torn: bool,
}

/// The nodes, their records, the clients' calls and the observer. Methods that take the [`StepStream`] emit a
/// step.
pub(crate) trait Cluster {
    /// Lets a node that is up take a step. Returns the number of the step, or `None` if an assertion failed.
    fn step(&mut self, context: StepContext<'_>, input: Input) -> Option<u64>;
    /// Boots a node from a disk that was replaced `wipes` times. Returns `false` if an assertion failed.
    ///
    /// A run may mix old and new node settings, as a rolling upgrade does. `has_new_values` says which this
    /// boot gets.
    fn boot(&mut self, context: StepContext<'_>, wipes: u64, has_new_values: bool) -> bool;
    /// Adds a booted node to the cluster, and returns the number of that step. Until then, observers see the
    /// node as down.
    fn finish_boot(&mut self, context: StepContext<'_>) -> u64;
    /// Takes the next effect of the last step, and adds it to the run's trace hash, which the stream keeps.
    fn next_effect(&mut self, id: NodeId, stream: &mut StepStream) -> Option<Effect>;
    /// Returns whether the effect with this index is a send that waits for no record.
    fn is_early(&self, effect: u32) -> bool;
    /// Counts the outputs of the last step, if it writes a record.
    fn outputs_if_it_writes(&self) -> Option<u64>;
    /// Shows the observer a step whose content needs no type.
    fn emit(&mut self, stream: &mut StepStream, now: Time, place: Place, what: UntypedStep<'_>);

    /// Takes a node down. Its disk keeps the records up to this number.
    fn crash(&mut self, id: NodeId, records: u64);
    /// Drops a crashed node's memory, which a boot normally reuses to save time. The next boot then relies on
    /// the disk alone.
    fn forget_crashed(&mut self, id: NodeId);
    /// Empties the disk of a node that is down.
    fn wipe(&mut self, id: NodeId);
    /// Encodes the newest record of the node. It is a violation if a real node could not.
    ///
    /// `is_built_in` is set for Synod's own algorithms, whose records are encoded without the names of
    /// fields.
    fn write_newest(&self, id: NodeId, store: &mut ByteStore, is_built_in: bool) -> Result<(), Violation>;
    /// Replaces the records of a node that is down by those that its disk decodes to. Checksums are checked
    /// only if `verify_checksums` is set.
    fn read_back(
        &mut self,
        id: NodeId,
        store: &mut ByteStore,
        verify_checksums: bool,
    ) -> Result<ReadBack, Damage>;

    fn copy(&mut self, payload: Payload) -> Payload;
    fn free(&mut self, payload: Payload);
    /// Returns the kind of a message.
    fn kind(&self, payload: Payload) -> &'static str;
    /// Returns the length of a message as JSON.
    fn json_length(&self, payload: Payload) -> u64;
    /// Returns the length of a message in the compact encoding.
    fn compact_length(&self, payload: Payload) -> u64;
    /// Visits the bytes of each field of a message.
    fn visit_message(&self, payload: Payload, visit: &mut dyn FnMut(&[u8]));
    /// Visits the bytes of each field of a node. A node that is down or Byzantine has none.
    fn visit_node(&self, id: NodeId, visit: &mut dyn FnMut(&[u8]));
    /// Returns whether a response is a result, and not a redirect.
    fn is_result(&self, payload: Payload) -> bool;
    fn describe_timer(&self, timer: TimerId) -> String;
    /// Frees the ids of the timers for which `is_used` has no `true`.
    fn keep_timers(&mut self, is_used: &[bool]);

    /// Draws a new call from the workload. Calls are numbered from 0.
    fn begin_call(&mut self, client: ClientId, number: u64, now: Time, draws: &mut Draws);
    /// Returns whether the call is known to be a write.
    fn is_write(&self, call: usize) -> bool;

    /// Creates the request packet for one try of a call: its first attempt, or a retry.
    fn request_packet(
        &mut self,
        stream: &mut StepStream,
        now: Time,
        call: usize,
        caller: Caller,
        id: PacketId,
    ) -> Packet;
    /// Delivers a response to the client of a call.
    fn answer(
        &mut self,
        stream: &mut StepStream,
        now: Time,
        call: usize,
        caller: Caller,
        packet: Packet,
    ) -> Answer<Response>;
    /// Records whether a call without a result may have reached a node.
    fn set_call_reached(&mut self, call: usize, reached: bool);

    /// Returns the nodes that the algorithm marks as worth hitting, such as a leader. By default, half of the
    /// faults aim at them.
    fn preferred_targets(&self) -> Vec<NodeId>;
    /// Returns whether the node is up, and has joined the cluster.
    fn has_rejoined(&self, id: NodeId) -> bool;
    /// Describes the node's unfinished work. A node that is down or Byzantine has none.
    fn unfinished_work(&self, id: NodeId) -> Option<String>;
    /// Returns whether the algorithm has a convergence check.
    fn must_converge(&self) -> bool;
    /// Describes how the correct nodes have failed to converge, if they have.
    fn disagreement(&self) -> Option<String>;
    /// Finds a node for which a predicate of the scenario holds. For an unknown name, the error has the known
    /// ones.
    fn predicate(&self, name: &str) -> Result<Option<NodeId>, Vec<&'static str>>;
}
