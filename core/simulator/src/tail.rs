//! Keeps the last steps of a run in short form.
use std::fmt;

use synod_protocol::{
    Caller, Input, Loss, Message, Node, NodeId, Nodes, Observer, PacketId, Place, Step, StepKind, Time,
    Violation,
};

/// A ring buffer of the last steps, for a first look at a failed run. It copies no payloads and stops
/// allocating once it is full, so it can observe every run of a sweep. Replaying the seed gives all other
/// details.
#[derive(Clone, Debug)]
pub struct Tail {
    lines: Vec<Line>,
    /// The index that the next line overwrites once the buffer is full.
    next: usize,
    keep: usize,
}

/// A step without its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Line {
    /// The position of the step in the run, from 0.
    pub number: u64,
    /// The virtual time of the step.
    pub at: Time,
    /// The node or client that took the step, or the network.
    pub place: Place,
    /// The kind of the step.
    pub what: Brief,
}

/// The kind of a step, as in [`StepKind`], without its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each variant explains its fields")]
pub enum Brief {
    /// The node booted from this many `records`.
    Booted { records: u64 },
    /// The node handled a message of this `kind`. The notice of a new connection has no `packet`.
    TookMessage { packet: Option<PacketId>, from: NodeId, kind: &'static str },
    /// The node handled a request of this `caller`.
    TookRequest { packet: Option<PacketId>, caller: Caller },
    /// A timer of the node fired.
    Timer,
    /// A message or reply left the node as this `packet`.
    Sent { packet: PacketId, to: Place },
    /// The `packet` will never arrive.
    Dropped { packet: PacketId, why: Loss },
    /// A link made the copy `twin` of the `packet`.
    Duplicated { packet: PacketId, twin: PacketId },
    /// An fsync completed, and this many `records` are now durable in all.
    Synced { records: u64 },
    /// The node crashed, and this many `records` survive.
    Crashed { records: u64 },
    /// The node stopped permanently, because its disk failed.
    Ended,
    /// The node got an empty disk.
    Wiped,
    /// The client sent a request, or retried it.
    Called { packet: PacketId, caller: Caller },
    /// The client got a result or a redirect.
    Returned { packet: PacketId, caller: Caller },
    /// The client stopped waiting. Its call may still take effect.
    GaveUp { caller: Caller },
    /// A fault began or ended, or a phase began.
    Fault,
    /// The node made random choices for its next step.
    Chose,
}

impl Default for Tail {
    /// Keeps 4,096 steps.
    fn default() -> Self {
        Tail::of(4_096)
    }
}

impl Tail {
    /// Keeps this many steps, and at least one.
    pub fn of(keep: usize) -> Tail {
        let keep = keep.max(1);
        Tail { lines: Vec::with_capacity(keep), next: 0, keep }
    }

    /// Returns the lines, oldest first.
    pub fn lines(&self) -> impl DoubleEndedIterator<Item = &Line> {
        let (newer, older) = self.lines.split_at(self.next);
        older.iter().chain(newer)
    }
}

impl<N: Node> Observer<N> for Tail {
    #[inline]
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        let line = Line { number: step.number, at: step.at, place: step.place, what: brief(&step.what) };
        if self.lines.len() < self.keep {
            self.lines.push(line);
        } else {
            self.lines[self.next] = line;
            self.next = if self.next + 1 == self.keep { 0 } else { self.next + 1 };
        }
        Ok(())
    }
}

#[inline]
fn brief<N: Node>(what: &StepKind<'_, N>) -> Brief {
    match what {
        StepKind::Booted { records, .. } => Brief::Booted { records: *records },
        StepKind::Handled { packet, input, .. } => match &**input {
            Input::Message(from, message) => {
                Brief::TookMessage { packet: *packet, from: *from, kind: message.kind() }
            }
            Input::Request(caller, _) => Brief::TookRequest { packet: *packet, caller: *caller },
            Input::Timer(_) => Brief::Timer,
        },
        StepKind::Sent { packet, to, .. } => Brief::Sent { packet: *packet, to: *to },
        StepKind::Dropped { packet, why } => Brief::Dropped { packet: *packet, why: *why },
        StepKind::Duplicated { packet, twin } => Brief::Duplicated { packet: *packet, twin: *twin },
        StepKind::Synced { records } => Brief::Synced { records: *records },
        StepKind::Crashed { records } => Brief::Crashed { records: *records },
        StepKind::Ended { .. } => Brief::Ended,
        StepKind::Wiped => Brief::Wiped,
        StepKind::Called { packet, caller, .. } => Brief::Called { packet: *packet, caller: *caller },
        StepKind::Returned { packet, caller, .. } => Brief::Returned { packet: *packet, caller: *caller },
        StepKind::GaveUp { caller } => Brief::GaveUp { caller: *caller },
        StepKind::Fault { .. } => Brief::Fault,
        StepKind::Chose { .. } => Brief::Chose,
    }
}

/// `#812 3.141s n2: AppendEntries of n1, packet 511`.
impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{} {} {}: ", self.number, self.at, self.place.name())?;
        let packet_suffix = |packet: Option<PacketId>| {
            packet.map(|packet| format!(", packet {}", packet.0)).unwrap_or_default()
        };

        match self.what {
            Brief::Booted { records } => write!(f, "boots with {records} records"),
            Brief::TookMessage { packet, from, kind } => {
                write!(f, "{kind} of {from}{}", packet_suffix(packet))
            }
            Brief::TookRequest { packet, caller } => {
                write!(f, "call {} of {}{}", caller.number, caller.client, packet_suffix(packet))
            }
            Brief::Timer => f.write_str("a timer fires"),
            Brief::Sent { packet, to } => write!(f, "sends packet {} to {}", packet.0, to.name()),
            Brief::Dropped { packet, why } => write!(f, "packet {} dropped: {why}", packet.0),
            Brief::Duplicated { packet, twin } => write!(f, "packet {} repeated as {}", packet.0, twin.0),
            Brief::Synced { records } => write!(f, "{records} records are durable"),
            Brief::Crashed { records } => write!(f, "crashes, {records} records survive"),
            Brief::Ended => f.write_str("ends: its disk failed"),
            Brief::Wiped => f.write_str("gets an empty disk"),
            Brief::Called { packet, caller } => {
                write!(f, "call {} by {}, packet {}", caller.number, caller.via, packet.0)
            }
            Brief::Returned { packet, caller } => {
                write!(f, "call {} answered, packet {}", caller.number, packet.0)
            }
            Brief::GaveUp { caller } => write!(f, "gives up call {}", caller.number),
            Brief::Fault => f.write_str("a fault begins or ends"),
            Brief::Chose => f.write_str("makes random choices"),
        }
    }
}
