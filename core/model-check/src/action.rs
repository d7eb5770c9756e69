//! [`Action`]: the transitions of the model checker, and their text in a counterexample.
use std::{fmt, sync::Arc};

use synod_protocol::{Input, Node, NodeId, Place};

use crate::network::{Content, Packet};

/// A transition of the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action<N: Node> {
    /// A packet arrives. With `again`, a duplicate stays in flight. As in a replay file, delivering a
    /// [notice](Node::reconnected) that is not in flight breaks its connection first.
    Deliver {
        /// A packet for a node can arrive only while that node is up.
        packet: Arc<Packet<N>>,
        /// A duplicate uses up one of [`Budget::duplicates`](crate::Budget::duplicates).
        again: bool,
    },
    /// A packet is lost.
    Drop {
        /// One copy of this packet is removed. The search never drops a response, which may simply never
        /// arrive.
        packet: Arc<Packet<N>>,
    },
    /// An armed timer fires.
    Fire {
        /// The running node that has armed the timer.
        node: NodeId,
        /// The timer, whose duration the model ignores.
        timer: N::Timer,
    },
    /// A client makes the next call of its script, which has this index in
    /// [`Scope::scripts`](crate::Scope::scripts).
    Call {
        /// The client, counted from 0.
        script: u8,
        /// The node that the client contacts, which may be any that is up.
        via: NodeId,
    },
    /// A client retries its open call.
    Retry {
        /// The client, counted from 0.
        script: u8,
        /// The node that gets this attempt. It need not be that of the first one.
        via: NodeId,
    },
    /// A node crashes. It loses its last `lose` records, and the last `unsent` of its pending outputs are
    /// never sent. If any of these belong to its last step, it crashed inside that step. If `lose` is
    /// [`WHOLE_DISK`](crate::WHOLE_DISK), it gets an empty disk.
    Crash {
        /// The node, which stays down until an [`Action::Boot`].
        node: NodeId,
        /// The number of lost records, which were all unsynced.
        lose: u32,
        /// The number of outputs that are never sent. It is 0 if crashes choose only how many records are
        /// lost ([`CrashModel::Records`](crate::CrashModel::Records)).
        unsent: u32,
    },
    /// A node restarts from its disk.
    Boot {
        /// A node that is down. Its restart uses none of the budget.
        node: NodeId,
    },
    /// An action in which the node's random choices have these results.
    Choosing {
        /// The delivery, timer, call or boot that makes the node take a step.
        action: Box<Action<N>>,
        /// The node that takes the step.
        node: NodeId,
        /// One result for each choice, in the order in which the node asks.
        values: Vec<u32>,
    },
    /// All nodes boot for the first time with these choices, and the opening follows: the scripted steps,
    /// such as a first election, that lead to the initial state. This is an action only if a node chooses in
    /// its boot.
    Start {
        /// The index of this combination of choices, from 0. It is unrelated to a [`Place`], which is an end
        /// of a link.
        place: usize,
        /// The results, for only those nodes that choose.
        chosen: Vec<(NodeId, Vec<u32>)>,
        /// The actions that [`Scope::opening`](crate::Scope::opening) amounts to after these boots.
        opening: Vec<Action<N>>,
    },
}

/// Formats the packet as stateright's Explorer lists it: `RequestVote n1 → n2`.
impl<N: Node> fmt::Display for Packet<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown: &dyn fmt::Debug = match &self.content {
            Content::Input(Input::Message(_, message)) => message,
            Content::Input(_) => return write_address(f, self.kind(), self.from, self.to),
            Content::Answer(_, answer) => answer,
        };
        write_address(f, self.kind(), self.from, self.to)?;
        write!(f, ": {shown:?}")
    }
}

impl<N: Node> fmt::Display for Action<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::Deliver { packet, again } => {
                packet.fmt(f)?;
                f.write_str(if *again { ", duplicated" } else { "" })
            }
            Action::Drop { packet } => {
                packet.fmt(f)?;
                f.write_str(" is lost")
            }
            Action::Fire { node, timer } => write!(f, "{node}: {} fires", synod_protocol::readable(timer)),
            Action::Call { script, via } => write!(f, "client {} calls {via}", script + 1),
            Action::Retry { script, via } => write!(f, "client {} tries again at {via}", script + 1),
            Action::Crash { node, lose, unsent } => write_crash(f, *node, *lose, *unsent),
            Action::Boot { node } => write!(f, "{node} restarts"),
            Action::Choosing { action, node, values } => write!(f, "{action}; {node} chooses {values:?}"),
            Action::Start { chosen, .. } => write_start(f, chosen),
        }
    }
}

fn write_start(f: &mut fmt::Formatter<'_>, chosen: &[(NodeId, Vec<u32>)]) -> fmt::Result {
    f.write_str("all nodes boot")?;
    chosen.iter().try_for_each(|(node, values)| write!(f, "; {node} chooses {values:?}"))
}

fn write_address(f: &mut fmt::Formatter<'_>, kind: &str, from: Place, to: Place) -> fmt::Result {
    write!(f, "{kind} {} → {}", from.name(), to.name())
}

fn write_crash(f: &mut fmt::Formatter<'_>, node: NodeId, lose: u32, unsent: u32) -> fmt::Result {
    write!(f, "{node} crashes")?;
    if lose == crate::WHOLE_DISK {
        f.write_str(", loses its disk")?;
    } else if lose > 0 {
        write!(f, ", loses {lose} records")?;
    }
    if unsent > 0 {
        write!(f, ", {unsent} outputs were never sent")?;
    }
    Ok(())
}
