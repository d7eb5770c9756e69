//! The stream of steps that describes a run.
//!
//! Simulator, model checker and runtime emit it; invariants, hashes, recorded traces, spans, diagrams
//! and trace validation read it. The serialised form of a [`Step`] is one line of a trace file.
//!
//! An output leaves its node later than the step that asked for it, because it waits for the records before
//! it. So leaving is a step of its own, [`StepKind::Sent`], which names the step and the effect that it
//! sends. Early sends overtake outputs that wait, so an observer cannot rely on the order of these steps.
use alloc::{borrow::Cow, format, string::String};
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::{Answer, Caller, Choice, ClientId, Effect, Input, Node, NodeId, Time, fault::FaultEvent, stored};

/// Identifies one copy of a message, request or response within a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PacketId(pub u64);

/// Where something happens, or where a packet goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Place {
    /// A node of the cluster.
    Node(NodeId),
    /// A client.
    Client(ClientId),
    /// The network, where packets are lost or duplicated and faults are injected.
    Network,
}

impl Place {
    /// Returns the name in reports: `n1`, `c1` or `network`.
    #[doc(hidden)]
    pub fn name(self) -> String {
        match self {
            Place::Node(id) => format!("{id}"),
            Place::Client(id) => format!("{id}"),
            Place::Network => "network".into(),
        }
    }
}

/// Why a packet did not arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Loss {
    /// The link lost it.
    Lost,
    /// The link was cut.
    Partitioned,
    /// The receiver was down, or no longer waiting for it.
    Down,
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Loss::Lost => "lost by the link",
            Loss::Partitioned => "partitioned",
            Loss::Down => "receiver down",
        })
    }
}

/// One thing that happened. Steps are numbered 0, 1, 2, … and their times never decrease.
///
/// A step borrows its data while it is observed, and owns it ([`Step::into_owned`]) once it is recorded or
/// deserialized.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Step<'a, N: Node> {
    /// The position of the step in the run, counted from 0.
    pub number: u64,
    /// The harness's time, in nanoseconds since the run began.
    pub at: Time,
    /// Where the step happened.
    pub place: Place,
    /// What happened.
    pub what: StepKind<'a, N>,
}

/// What happened at the step's place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "", rename_all = "snake_case")]
pub enum StepKind<'a, N: Node> {
    /// A node came up, with `records` of the records it ever wrote still on its disk. `clock` is its own
    /// clock, as in [`StepKind::Handled`].
    Booted {
        /// The reading of the node's own clock.
        clock: Time,
        /// How many records the node recovered.
        records: u64,
        /// The effects of booting, in order.
        effects: Cow<'a, [Effect<N>]>,
        /// The node's view after booting.
        view: N::View,
        /// The recovered state. Trace files omit it, because it can be rebuilt from the records.
        #[serde(skip)]
        durable: Option<&'a N::Durable>,
    },
    /// A node handled one input.
    Handled {
        /// The reading of the node's own clock, which may differ from the harness's time.
        clock: Time,
        /// The packet that carried the input; `None` for a timer, and for the notice of a new connection.
        packet: Option<PacketId>,
        /// The message, timer or request.
        input: Cow<'a, Input<N>>,
        /// The effects of the step, in order.
        effects: Cow<'a, [Effect<N>]>,
        /// The node's view after the step.
        view: N::View,
    },
    /// A node sent the output with index `effect` of its step `cause`. A client's request is sent by
    /// [`StepKind::Called`] instead.
    Sent {
        /// The new packet.
        packet: PacketId,
        /// The destination.
        to: Place,
        /// The number of the step that produced the output.
        cause: u64,
        /// The index of the output among that step's effects.
        effect: u32,
    },
    /// A packet will not arrive.
    Dropped {
        /// The lost packet.
        packet: PacketId,
        /// The cause of the loss.
        why: Loss,
    },
    /// The network duplicated a packet. The copy travels independently.
    Duplicated {
        /// The original packet.
        packet: PacketId,
        /// The duplicate.
        twin: PacketId,
    },
    /// An fsync completed: the first `records` records that this node ever wrote are now durable.
    Synced {
        /// How many records are durable in total.
        records: u64,
    },
    /// The node went down; the first `records` records that it ever wrote survived.
    Crashed {
        /// How many records survived in total.
        records: u64,
    },
    /// The node's disk failed, so the node never restarts (rule 3).
    Ended {
        /// A description of the disk failure.
        why: Cow<'a, str>,
    },
    /// The disk of a crashed node was erased. It boots as a new node with the same id, and must join the
    /// cluster again.
    Wiped,
    /// A client sent a request: the first attempt of a call, or a retry with the same number.
    Called {
        /// The packet that carries the request.
        packet: PacketId,
        /// The call.
        caller: Caller,
        /// The request.
        request: Cow<'a, N::Request>,
    },
    /// A response reached its client.
    Returned {
        /// The packet that carried the answer.
        packet: PacketId,
        /// The call.
        caller: Caller,
        /// The answer.
        answer: Cow<'a, Answer<N::Response>>,
    },
    /// A client stopped waiting for this call: whether it took effect is not known.
    GaveUp {
        /// The call that timed out.
        caller: Caller,
    },
    /// The harness injected or ended a fault, or began a phase.
    #[serde(deserialize_with = "stored::read_fault_step")]
    Fault {
        /// The step's label in a trace file, with the harness's own names for the nodes: `cut n1 n3 | n2`.
        what: Cow<'a, str>,
        /// What happened. A trace file has it beside the step, under the key `fault_event`.
        #[serde(skip_serializing)]
        event: Cow<'a, FaultEvent>,
    },
    /// The node makes these random choices in its next step, which is a [`StepKind::Booted`] or a
    /// [`StepKind::Handled`]. That step is missing if an assertion failed in it. An observer may already see
    /// the node as it is after that step.
    Chose {
        /// The choices in order: at least one.
        choices: Cow<'a, [Choice]>,
    },
}

impl<N: Node> Step<'_, N> {
    /// Copies all borrowed data, so that the step can be stored.
    pub fn into_owned(self) -> Step<'static, N> {
        let Step { number, at, place, what } = self;
        Step { number, at, place, what: what.into_owned() }
    }
}

impl<N: Node> StepKind<'_, N> {
    /// Creates the step of a fault event, with the usual label.
    pub fn fault(event: FaultEvent) -> Self {
        StepKind::Fault { what: stored::fault_text(&event).into(), event: Cow::Owned(event) }
    }

    /// Copies all borrowed data, except the durable state of [`StepKind::Booted`], which is dropped.
    pub fn into_owned(self) -> StepKind<'static, N> {
        fn own<B: alloc::borrow::ToOwned + ?Sized + 'static>(cow: Cow<'_, B>) -> Cow<'static, B> {
            Cow::Owned(cow.into_owned())
        }

        match self {
            StepKind::Booted { clock, records, effects, view, durable: _ } => {
                StepKind::Booted { clock, records, effects: own(effects), view, durable: None }
            }
            StepKind::Handled { clock, packet, input, effects, view } => {
                StepKind::Handled { clock, packet, input: own(input), effects: own(effects), view }
            }
            StepKind::Sent { packet, to, cause, effect } => StepKind::Sent { packet, to, cause, effect },
            StepKind::Dropped { packet, why } => StepKind::Dropped { packet, why },
            StepKind::Duplicated { packet, twin } => StepKind::Duplicated { packet, twin },
            StepKind::Synced { records } => StepKind::Synced { records },
            StepKind::Crashed { records } => StepKind::Crashed { records },
            StepKind::Ended { why } => StepKind::Ended { why: own(why) },
            StepKind::Wiped => StepKind::Wiped,
            StepKind::Called { packet, caller, request } => {
                StepKind::Called { packet, caller, request: own(request) }
            }
            StepKind::Returned { packet, caller, answer } => {
                StepKind::Returned { packet, caller, answer: own(answer) }
            }
            StepKind::GaveUp { caller } => StepKind::GaveUp { caller },
            StepKind::Fault { what, event } => StepKind::Fault { what: own(what), event: own(event) },
            StepKind::Chose { choices } => StepKind::Chose { choices: own(choices) },
        }
    }

    /// Returns the effects of a node's step. Other steps have none.
    pub fn effects(&self) -> &[Effect<N>] {
        match self {
            StepKind::Booted { effects, .. } | StepKind::Handled { effects, .. } => effects,
            _ => &[],
        }
    }
}

impl<N: Node> Input<N> {
    /// Describes the input for a report, if the algorithm has no description of its own.
    #[doc(hidden)]
    pub fn summary(&self) -> String {
        match self {
            Input::Message(from, message) => format!("{} from {from}", crate::readable(message)),
            Input::Timer(timer) => format!("the timer {}", crate::readable(timer)),
            Input::Request(Caller { client, number, .. }, request) => {
                format!("the request {} (call {number} of {client})", crate::readable(request))
            }
        }
    }
}
