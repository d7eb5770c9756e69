//! The trait, and the contract that every harness keeps and every algorithm may rely on.
use core::time::Duration;

use crate::{Caller, Data, DiskId, Durable, Effects, Never, NodeId, Value, deployment::Deployment};

/// A message between nodes. Derive it, or implement [`kind`](Message::kind).
#[diagnostic::on_unimplemented(note = "with `synod::prelude`, put `#[data(Message)]` on `{Self}`")]
pub trait Message: Data {
    /// Every value of [`kind`](Message::kind), so that scenarios can name them. The derive fills this in.
    const KINDS: &'static [&'static str] = &[];

    /// Returns the message's name in the paper, such as `"RequestVote"`. Spans, link filters and diagrams use
    /// it.
    fn kind(&self) -> &'static str;
}

/// A report from a node to its observers, such as a won election. An event never changes behaviour. The trait
/// can be derived.
#[diagnostic::on_unimplemented(note = "with `synod::prelude`, put `#[data(Event)]` on `{Self}`")]
pub trait Event: Data {
    /// Returns a short name in snake case, such as `"became_leader"`.
    fn name(&self) -> &'static str;
    /// Returns the TLA+ action that this event starts, if any. Later effects belong to that action, until the
    /// next such event.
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

/// One server of a distributed algorithm, as a sans-IO state machine.
///
/// A *harness* (the simulator, the model checker or the runtime of real nodes) calls a handler with one
/// input. The handler changes the node, and lists its [`Effects`]: messages and replies (*outputs*), timers,
/// and *records* for its write-ahead log. Use [`Never`] for a type that the node does not need. The crate's
/// front page has a complete example.
///
/// ```
/// # use synod_protocol::*;
/// #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// struct Counter(u64);
///
/// impl Node for Counter {
///     type Request = (); type Response = u64; type View = u64;
///     type Config = (); type Durable = ();
///     type Message = Never; type Timer = Never; type Event = Never; type Record = Never;
///
///     fn boot(_: NodeId, _: &(), _: (), _: &mut Effects<Self>) -> Self { Counter(0) }
///     fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
///         self.0 += 1;
///         out.reply(from, self.0);
///     }
///     fn on_message(&mut self, _: NodeId, _: &Never, _: &mut Effects<Self>) {}
///     fn on_timer(&mut self, _: Never, _: &mut Effects<Self>) {}
///     fn view(&self) -> u64 { self.0 }
/// }
/// ```
///
/// # The contract
///
/// 1. **Outputs wait for fsync.** A message or reply leaves only when every record written before it, in this
///    step *or an earlier one*, is durable. Outputs leave in order. An [early send](Effects::send_early) is
///    exempt, and may leave at any time.
/// 2. **A crash keeps a prefix of the log.** The sent outputs are a prefix too, and none follows a lost
///    record. The two prefixes are otherwise independent: a record may survive although an output before it
///    was lost. An early send may have left although the records before it are lost. Nothing else survives.
/// 3. **A restart never loses an fsynced record.** A torn last record was never durable, and recovery removes
///    it. A hole before a good record, or a failed fsync, stops the node.
/// 4. **Timers and events do not wait for fsync.** A timer fires at most once each time it is set, never
///    after it was cancelled or set again, and not before its range begins on the clock of `now()`. The model
///    checker has no clock, and lets any armed timer fire at any time. It therefore refuses a node that reads
///    `now()`, unless the node states a [bound](Node::clock_bound).
/// 5. **Links may lose, duplicate, delay and reorder.** A message to a node that is down is lost. A node may
///    send to itself, to learn that its earlier records are durable. No partition cuts that link, but the
///    message may be late or duplicated, and may arrive after a restart. For links like TCP, see
///    [`reconnected`](Node::reconnected).
/// 6. **A client may retry a call**, at any node, with the same call number. A call without a response may or
///    may not have taken effect.
/// 7. **Handlers are total and deterministic.** Equal states, inputs, `now()` and results of
///    [`choose`](Effects::choose) give equal effects. `choose` may return any value in its range, and the
///    harness records it. A node ignores and reports invalid input from a peer. It asserts its own
///    invariants, with a message that names them.
/// 8. **Each TLA+ action writes at most one record, before its outputs** ([`Effects::is_cut_clean`]). A crash
///    within a step then equals a crash between two actions plus lost messages, which a spec already has. The
///    spec must model lost records only if an early send reveals one. This rule matters only for trace
///    validation.
///
/// Inputs come by reference: a harness keeps what it delivers, so that observers, duplicates and a
/// model checker cost no copies, and a node copies only what it stores.
pub trait Node: Value + Sized {
    /// The configuration, which is the same for all nodes and across restarts.
    type Config: Data;
    /// The messages that nodes send each other.
    type Message: Message;
    /// The names of the timers. At most one timer is armed for each value.
    type Timer: Data + Ord + Copy;
    /// The requests that clients send.
    type Request: Data;
    /// The responses that clients receive.
    type Response: Data;
    /// The events that a node reports to observers, such as winning an election. Use [`Never`](crate::Never)
    /// if there are none.
    type Event: Event;
    /// One entry of the node's write-ahead log.
    type Record: Data;
    /// The state that survives a crash: the result of applying all durable records.
    type Durable: Durable<Record = Self::Record>;
    /// A summary of the state, which traces record and trace validation compares with the spec. It is built
    /// after each step, so keep it to a few numbers.
    type View: Data;

    /// Starts the node, at first and after each crash. The first disk is `Durable::default()`. No timer is
    /// armed, because timers do not survive a crash.
    fn boot(id: NodeId, config: &Self::Config, durable: Self::Durable, out: &mut Effects<Self>) -> Self;

    /// Handles a message from a node. Messages may be lost, duplicated and reordered.
    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>);

    /// Handles a timeout. The timer is no longer armed.
    fn on_timer(&mut self, timer: Self::Timer, out: &mut Effects<Self>);

    /// Handles a client's request. A client that gets no answer retries with the same call number, possibly
    /// at another node.
    fn on_request(&mut self, from: Caller, request: &Self::Request, out: &mut Effects<Self>);

    /// Returns the part of the state that traces record.
    ///
    /// A sweep's guided search takes the first four enum variants of the view for the node's *role*, and the
    /// first six integers for its *numbers*. A `bool` or a string counts as a number, and an `Option` as a
    /// variant. So put the role, the term and the indexes first, and make the role an enum. The walks that
    /// crash a node after a change of role need that too.
    ///
    /// The search tells clusters apart by each node's role, and by the numbers in which it lags behind
    /// another. It tells steps apart by the kind of their input, how stale their message was, the kinds of
    /// their effects, and how the view changed.
    fn view(&self) -> Self::View;

    // ---- Optional members ----
    // Each has a default that suits most algorithms.

    /// The name of each [size threshold](Effects::threshold) that the node asks for, and a value that a short
    /// run reaches. Sweeps use that value in some seeds.
    const THRESHOLDS: &'static [(&'static str, usize)] = &[];

    /// The [kinds](Message::kind) of the short messages that show a peer that this node is alive.
    ///
    /// A long message blocks its link, so the receiver hears nothing until it has arrived. To prevent that,
    /// send a keep-alive directly before it, in the same step and to the same node. Real nodes, and the
    /// simulator's slow links, then split the long message into pieces of 64 KiB, and repeat the keep-alive
    /// between them. The receiver still gets the long message whole or not at all, and no later
    /// [`send`](Effects::send) overtakes it there. Rule 5 allows these duplicates, and a harness may omit
    /// them.
    const KEEP_ALIVES: &'static [&'static str] = &[];

    /// Whether a node recognises the retry of a call that another node has executed. If not, the clients of
    /// real nodes retry a call only where they first sent it.
    const SHARES_SESSIONS: bool = true;

    /// Restarts from `durable`, and may reuse what the crashed node had computed from its records. `lost` has
    /// the records that the crash lost.
    ///
    /// This is only an optimisation for long simulations with many crashes; real nodes never call it. The
    /// result must equal a node that [booted](Node::boot) from `durable`, and must behave the same from then
    /// on.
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

    /// Asks for synchronised clocks: on every node, and across restarts, [`now`](Effects::now) is within this
    /// bound of one true time. [`Interval::around`](crate::Interval::around) turns such a reading into an
    /// interval that contains the true time.
    ///
    /// | harness | how it keeps the bound |
    /// |---|---|
    /// | simulator | It cuts offset and drift off at the bound. The faults `clock-jump` and `clock-strobe` break the bound. |
    /// | asynchronous runs | Odd nodes are ahead by the bound, and even nodes are behind by it. |
    /// | model checker | The same. True time passes only when a timer fires, by the bound and a millisecond. |
    /// | real nodes | The clock starts from the machine's wall clock. The operator has to keep that within the bound. |
    fn clock_bound(config: &Self::Config) -> Option<Duration> {
        let _ = config;
        None
    }

    /// Returns a short record that a harness may write in place of a long one, because
    /// [`expanded`](Node::expanded) can compute the long one from the records before it. A snapshot of the
    /// node's own log is such a record. Real nodes and the simulator both do that.
    fn shortened(record: &Self::Record) -> Option<Self::Record> {
        let _ = record;
        None
    }

    /// Undoes [`shortened`](Node::shortened), and returns any other record as it is. `durable` is the fold of
    /// the records before.
    fn expanded(durable: &Self::Durable, record: Self::Record) -> Self::Record {
        let _ = durable;
        record
    }

    /// Asks for links like TCP, by returning the *notice*: the message that tells a node of a new connection
    /// to a peer. The notice needs a [kind](Message::kind) of its own, and no node may send it.
    ///
    /// - Any two nodes have a connection. It delivers messages once, without gaps, in the order of their
    ///   effects. An [early send](Effects::send_early) does not overtake.
    /// - A connection may break at any time, and then each direction loses a suffix. When the nodes can reach
    ///   each other again, each receives the notice as a message from its peer, in a step without a packet. A
    ///   node that boots again gets no notice; its peers do.
    /// - A node uses the new connection from the step of its notice or boot on. It handles messages of the
    ///   new connection only after that step, and messages of the old one only before.
    ///
    /// Rule 5 still holds for messages that a node sends to itself, and for clients. The simulator and the
    /// model checker provide such links; real nodes refuse an algorithm that asks for them.
    ///
    /// In the simulator, a crash or a lost message breaks a connection. On a connection that is less than a
    /// second old, the fault `loss` resends the message instead. A node gets at most one notice about a peer
    /// in 200 ms.
    ///
    /// In the model checker, a restart breaks the node's connections, and each of the budget's `drops` breaks
    /// any one connection.
    ///
    /// In a replay file, delivering a message first delivers all earlier ones, and delivering a notice breaks
    /// the connection.
    fn reconnected(config: &Self::Config) -> Option<Self::Message> {
        let _ = config;
        None
    }

    /// Returns whether this message must not count, because it comes from a disk of `from` that has been
    /// replaced.
    ///
    /// A replaced machine may boot again, and then two processes send as `from`. Only the transport can tell
    /// them apart. So a harness in which that can happen asks before each [`on_message`](Node::on_message),
    /// and drops a fenced message as if the link had lost it. A node that [contains another](Effects::nest)
    /// passes the question on.
    fn fences(&self, from: NodeId, disk: DiskId, message: &Self::Message) -> bool {
        let _ = (from, disk, message);
        false
    }

    /// Describes the node to real nodes, for an algorithm that is built on it and declares nothing itself.
    #[doc(hidden)]
    fn default_deployment() -> Deployment<Self> {
        Deployment::new()
    }
}
