//! The actions of an asynchronous run, in which only their order matters, so that a failing run can be shrunk
//! and replayed.
use std::{borrow::Cow, fmt};

use serde::{Deserialize, Serialize};
use synod_protocol::{Answer, Caller, ClientId, Input, Node, NodeId, Place};

use super::flights::{Content, digest};

/// One action of an asynchronous run. It is skipped if it is not enabled.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "", rename_all = "snake_case")]
pub enum Action<N: Node> {
    /// A message, a request or a response arrives.
    Deliver(Address),
    /// A message, a request or a response is lost. One that is never delivered is lost as well, but only this
    /// one appears in diagrams.
    Drop(Address),
    /// A timer that is armed fires.
    Fire {
        /// The node, which must be up.
        node: NodeId,
        /// If this timer is not armed, one that differs only in its fields fires instead.
        timer: N::Timer,
    },
    /// A node crashes and loses its last `lose` records, except those that a delivered output relied on.
    Crash {
        /// The node, which must be up.
        node: NodeId,
        /// The largest number of unsynced records that are lost.
        #[serde(default, skip_serializing_if = "is_default")]
        lose: u64,
    },
    /// A crashed node restarts. With the id after the last node's, the most recently replaced disk boots
    /// beside its replacement.
    Boot {
        /// The node, which must be down.
        node: NodeId,
    },
    /// A client calls. If its last call is still open, it gives that up, and a new client takes its place.
    Request {
        /// The client's name in the list. Nodes see [another id](super::UntimedCluster::caller) once it has
        /// given a call up.
        client: ClientId,
        /// The node that the client asks.
        via: NodeId,
        /// What the client asks for.
        request: N::Request,
        /// The request arrives at once. Otherwise it has to be delivered.
        arrives: bool,
    },
    /// A client tries its open call again, under the same number.
    Retry {
        /// The client's name in the list.
        client: ClientId,
        /// The node that the client asks now.
        via: NodeId,
        /// The request arrives at once. Otherwise it has to be delivered.
        arrives: bool,
    },
    /// A node that is down gets an empty disk.
    Wipe {
        /// The node, which stays down until it boots.
        node: NodeId,
    },
    /// The node's random choices in the next action have these results.
    Choose {
        /// The node that takes the next step.
        node: NodeId,
        /// The results, in the order of the choices.
        values: Vec<u32>,
    },
    /// The node's random choices in its first boot have these results, wherever this is in the list
    /// ([`RandomChoices::of`](super::RandomChoices::of)).
    ChooseAtStart {
        /// The node that boots.
        node: NodeId,
        /// The results, in the order of the choices.
        values: Vec<u32>,
    },
}

/// Identifies a packet in flight by its link, its kind and its age, which is the number of newer such
/// packets.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Address {
    /// The node or client that sent the packet.
    pub from: Place,
    /// The node or client that the packet is for.
    pub to: Place,
    /// The kind of a message ([`synod_protocol::Message::kind`]), or [`Address::REQUEST`] or
    /// [`Address::ANSWER`].
    pub kind: Cow<'static, str>,
    /// The number of newer packets of this kind on the link. 0 selects the newest.
    #[serde(default, skip_serializing_if = "is_default")]
    pub older: u32,
    /// Whether a duplicate stays in flight.
    #[serde(default, skip_serializing_if = "is_default")]
    pub again: bool,
    /// A hash of the content in the original run. A packet with this content is preferred, whatever its age.
    #[serde(skip)]
    pub digest: Option<u64>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Address {
    /// The kind of every packet from a client to a node.
    pub const REQUEST: &'static str = "Request";
    /// The kind of every result or redirect for a client.
    pub const ANSWER: &'static str = "Answer";

    /// Addresses the newest packet of this kind.
    pub fn new(from: Place, to: Place, kind: impl Into<Cow<'static, str>>) -> Address {
        Address { from, to, kind: kind.into(), older: 0, again: false, digest: None }
    }

    /// Prefers the packet with this content.
    #[must_use]
    pub fn with_content<N: Node>(self, input: &Input<N>) -> Address {
        Address { digest: Some(digest(&Content::Input(input.clone()))), ..self }
    }

    /// Prefers the answer with this content.
    #[must_use]
    pub fn answering<N: Node>(self, caller: Caller, answer: &Answer<N::Response>) -> Address {
        Address { digest: Some(digest(&Content::<N>::Answer(caller, answer.clone()))), ..self }
    }
}

impl<N: Node> Action<N> {
    /// Returns the nodes that the action names.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> {
        let node_of = |place: Place| match place {
            Place::Node(id) => Some(id),
            _ => None,
        };
        let pair = match self {
            Action::Deliver(address) | Action::Drop(address) => [node_of(address.from), node_of(address.to)],
            Action::Fire { node, .. }
            | Action::Crash { node, .. }
            | Action::Boot { node }
            | Action::Choose { node, .. }
            | Action::ChooseAtStart { node, .. }
            | Action::Wipe { node } => [Some(*node), None],
            Action::Request { via, .. } | Action::Retry { via, .. } => [Some(*via), None],
        };
        pair.into_iter().flatten()
    }

    /// Returns the client that the action names.
    pub fn client(&self) -> Option<ClientId> {
        let client_of = |place: Place| match place {
            Place::Client(id) => Some(id),
            _ => None,
        };
        match self {
            Action::Deliver(address) | Action::Drop(address) => {
                client_of(address.from).or(client_of(address.to))
            }
            Action::Request { client, .. } | Action::Retry { client, .. } => Some(*client),
            _ => None,
        }
    }

    /// Returns the same action with other nodes and clients.
    #[must_use]
    pub fn renamed(&self, node: impl Fn(NodeId) -> NodeId, client: impl Fn(ClientId) -> ClientId) -> Self {
        let place = |at: Place| match at {
            Place::Node(id) => Place::Node(node(id)),
            Place::Client(id) => Place::Client(client(id)),
            Place::Network => Place::Network,
        };

        let mut renamed = self.clone();
        match &mut renamed {
            Action::Deliver(address) | Action::Drop(address) => {
                (address.from, address.to) = (place(address.from), place(address.to));
            }
            Action::Fire { node: id, .. }
            | Action::Crash { node: id, .. }
            | Action::Boot { node: id }
            | Action::Choose { node: id, .. }
            | Action::ChooseAtStart { node: id, .. }
            | Action::Wipe { node: id } => {
                *id = node(*id);
            }
            Action::Request { client: who, via, .. } | Action::Retry { client: who, via, .. } => {
                *who = client(*who);
                *via = node(*via);
            }
        }
        renamed
    }
}

/// `RequestVote n1 → n2`, `n1 crashes and loses 1 record`.
impl<N: Node> fmt::Display for Action<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let suffix = |arrives: bool| if arrives { "" } else { " (in flight)" };

        match self {
            Action::Deliver(Address { from, to, kind, older, again, .. }) => {
                write!(f, "{kind} {} → {}", from.name(), to.name())?;
                if *older > 0 {
                    write!(f, " ({older} before the newest)")?;
                }
                if *again {
                    write!(f, ", duplicated")?;
                }
                Ok(())
            }
            Action::Drop(Address { from, to, kind, .. }) => {
                write!(f, "{kind} {} → {} is lost", from.name(), to.name())
            }
            Action::Fire { node, timer } => write!(f, "{node}: {} fires", synod_protocol::readable(timer)),
            Action::Crash { node, lose: 0 } => write!(f, "{node} crashes"),
            Action::Crash { node, lose: 1 } => write!(f, "{node} crashes and loses 1 record"),
            Action::Crash { node, lose } => write!(f, "{node} crashes and loses {lose} records"),
            Action::Boot { node } => write!(f, "{node} restarts"),
            Action::Wipe { node } => write!(f, "{node} gets an empty disk"),
            Action::Choose { node, values } => write!(f, "{node} will choose {values:?}"),
            Action::ChooseAtStart { node, values } => write!(f, "{node} chose {values:?} in its first boot"),
            Action::Request { client, via, request, arrives } => {
                write!(f, "{client} asks {via}: {}{}", synod_protocol::readable(request), suffix(*arrives))
            }
            Action::Retry { client, via, arrives } => {
                write!(f, "{client} tries again at {via}{}", suffix(*arrives))
            }
        }
    }
}
