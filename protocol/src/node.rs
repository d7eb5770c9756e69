//! The trait, and the contract that every harness keeps and every algorithm may rely on.
use core::time::Duration;

use crate::{Caller, Data, Durable, Effects, Never, NodeId, Value};

/// What nodes send each other.
pub trait Message: Data {
    /// Its name in the paper, for spans, link filters and diagrams: `"RequestVote"`.
    fn kind(&self) -> &'static str;
}

/// Something worth seeing. It never influences behaviour.
pub trait Event: Data {
    /// A short name in snake case: `"became_leader"`.
    fn name(&self) -> &'static str;
    /// The spec action that begins here, if one does: the effects up to the next such event are its.
    fn action(&self) -> Option<&'static str>;
}

impl Message for Never {
    fn kind(&self) -> &'static str {
        match *self {}
    }
}

impl Event for Never {
    fn name(&self) -> &'static str {
        match *self {}
    }
    fn action(&self) -> Option<&'static str> {
        match *self {}
    }
}

/// A distributed algorithm, from the point of view of one of its servers.
///
/// # The contract
///
/// 1. **Outputs wait for records.** A send or reply is let out only when every record that the node
///    wrote before it, in this step *or an earlier one*, is durable. Otherwise outputs keep their order.
///    An [early send](Effects::send_early) stands outside this order: it may leave at any time.
/// 2. **A crash has two cursors.** It leaves a prefix of the records ever written, and lets out a prefix
///    of the outputs that does not pass the first lost record. It need not be a prefix of the effects: a
///    record may survive although an output before it was lost, and an early send may have left although
///    the records before it are lost. Nothing else survives.
/// 3. **A node never boots from less than it was promised.** A torn last record was never durable and is
///    cut off; a hole before a good record, or a failed sync, ends the node.
/// 4. **Timers and events are the node's own.** They act at once and wait for nothing. A timer fires at
///    most once per setting, never after it was cancelled or set anew, and not before its range begins
///    on the clock that `now()` reads. A checker without a clock lets any armed timer fire at any time,
///    so it refuses a node that reads `now()`, unless the node states a [bound](Node::clock_bound).
/// 5. **Links may lose, repeat, delay and reorder.** A message to a node that is down is lost. A node may
///    send to itself, and learns so that its earlier records are durable. No partition cuts that link,
///    but the message may be late or repeated like any other, and may arrive after the next boot.
///    An algorithm can ask for links like TCP instead: see [`reconnected`](Node::reconnected).
/// 6. **A call may be tried again**, at any node, with its number. No answer means: unknown.
/// 7. **Steps are total and deterministic.** Equal nodes, inputs, `now()` and results of
///    [`choose`](Effects::choose) give equal effects. Any result is possible, and the harness records it. Bad
///    input from a peer is ignored and noted; a broken invariant is an assert that names it.
/// 8. **Each spec action writes at most one record, before its outputs**, so that a crash inside a step
///    is a crash between two actions with messages lost, and a spec needs nothing more
///    ([`Effects::is_cut_clean`]). Only if an early send tells of a record does the spec have to model
///    that the record can be lost.
///
/// Inputs come by reference: a harness keeps what it delivers, so that observers, duplicates and a
/// model checker cost no copies, and a node copies only what it stores.
pub trait Node: Value + Sized {
    /// The same for every node of a cluster, and for all lives of a node.
    type Config: Data;
    /// The messages that nodes send each other.
    type Message: Message;
    /// A node has at most one timer armed per value of this type.
    type Timer: Data + Ord + Copy;
    /// The requests that clients send.
    type Request: Data;
    /// The responses that clients receive.
    type Response: Data;
    /// The events that a node reports to observers, such as winning an election. Use [`Never`](crate::Never) if there are none.
    type Event: Event;
    /// One entry of the node's write-ahead log.
    type Record: Data;
    /// The state that survives a crash: the result of applying all durable records.
    type Durable: Durable<Record = Self::Record>;
    /// What an onlooker sees of the state: a few numbers, cheap to make at each step. It is what traces
    /// record and specs are compared with.
    type View: Data;

    /// The name of each [size threshold](Effects::threshold) that the node asks for, and a value that a short run reaches. Sweeps
    /// use that value in some seeds.
    const THRESHOLDS: &'static [(&'static str, usize)] = &[];

    /// First boot and recovery are one path: the first disk is `Durable::default()`. No timer is armed;
    /// what was armed before the crash is gone.
    fn boot(id: NodeId, config: &Self::Config, durable: Self::Durable, out: &mut Effects<Self>) -> Self;

    /// Boots from `durable`, with the node at hand that crashed: what it had worked out from its records need not be worked out again.
    /// `lost` are the records that it wrote and its disk does not have.
    ///
    /// This is for speed alone. The node must equal one that [booted](Node::boot) from `durable`, and do the same for ever. A
    /// simulator can do this, which makes long runs with many crashes; a real harness has no crashed node at hand.
    fn boot_again(
        crashed: Self,
        lost: &[Self::Record],
        id: NodeId,
        config: &Self::Config,
        durable: &Self::Durable,
        out: &mut Effects<Self>,
    ) -> Self {
        let _ = (crashed, lost);
        Self::boot(id, config, durable.clone(), out)
    }

    /// Asks for synchronised clocks: in every life of every node, [`now`](Effects::now) is within this bound of one true time.
    /// [`Interval::around`](crate::Interval::around) turns such a reading into an interval that contains the true time.
    ///
    /// | harness | how it keeps the bound |
    /// |---|---|
    /// | simulator | It cuts offset and drift off at the bound. The faults `clock-jump` and `clock-strobe` break the bound. |
    /// | untimed runs | Odd nodes are ahead by the bound, and even nodes are behind by it. |
    /// | model checker | The same. True time passes only when a timer fires, by the bound and a millisecond. |
    /// | real nodes | The clock starts from the machine's wall clock. The operator has to keep that within the bound. |
    fn clock_bound(config: &Self::Config) -> Option<Duration> {
        let _ = config;
        None
    }

    /// Returns a short record that a harness may write in place of a long one, because [`expanded`](Node::expanded) can compute the
    /// long one from the records before it. A snapshot of the node's own log is such a record. Real nodes and the simulator both do that.
    fn shortened(record: &Self::Record) -> Option<Self::Record> {
        let _ = record;
        None
    }

    /// Undoes [`shortened`](Node::shortened), and returns any other record as it is. `durable` is the fold of the records before.
    fn expanded(durable: &Self::Durable, record: Self::Record) -> Self::Record {
        let _ = durable;
        record
    }

    /// Asks for links like TCP, by returning the *notice*: the message that tells a node of a new connection to a peer. The notice needs
    /// a [kind](Message::kind) of its own, and no node may send it.
    ///
    /// - Any two nodes have a connection. It delivers messages once, without gaps, in the order of their effects. An
    ///   [early send](Effects::send_early) does not overtake.
    /// - A connection may break at any time, and then each direction loses a suffix. When the nodes can reach each other again, each is
    ///   handed the notice as a message from its peer, in a step without a packet. A node that boots again gets no notice; its peers do.
    /// - A node uses the new connection from the step of its notice or boot on. It handles messages of the new connection only
    ///   after that step, and messages of the old one only before.
    ///
    /// Rule 5 still holds for messages that a node sends to itself, and for clients. The simulator provides such links; the model checker
    /// and real nodes refuse an algorithm that asks for them.
    fn reconnected(config: &Self::Config) -> Option<Self::Message> {
        let _ = config;
        None
    }

    /// Handles a message from a node. Messages may be lost, duplicated and reordered.
    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>);
    /// The timer is no longer armed when this is called.
    fn on_timer(&mut self, timer: Self::Timer, out: &mut Effects<Self>);
    /// Handles a client's request. A client that gets no answer retries with the same call number, possibly at another node.
    fn on_request(&mut self, from: Caller, request: &Self::Request, out: &mut Effects<Self>);
    /// Returns the part of the state that traces record.
    fn view(&self) -> Self::View;
}
