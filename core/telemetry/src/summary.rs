//! [`Summary`], a tree of spans that have no ids yet.
use synod_protocol::{NodeId, Time};

use crate::{
    LostMessage,
    attribute::{Attribute, key},
    elections::requests::loss_text,
    span::{Event, Link},
};

/// A span of a summary trace with its children. The simulator and real nodes each give it ids and a service.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Summary {
    /// Without a node, the span belongs to the algorithm's own service.
    pub(crate) node: Option<NodeId>,
    pub(crate) name: String,
    /// The kind of request that this span shows with its reply, such as `vote`.
    pub(crate) request_kind: Option<&'static str>,
    pub(crate) start: Time,
    pub(crate) end: Time,
    pub(crate) attributes: Vec<Attribute>,
    pub(crate) events: Vec<Event>,
    pub(crate) links: Vec<Link>,
    pub(crate) error: Option<String>,
    pub(crate) children: Vec<Summary>,
    /// A simulated run adds a child for each fault that may explain these.
    pub(crate) symptoms: Option<Symptoms>,
    /// The calls that overlap this trace link to it.
    pub(crate) is_outage: bool,
}

/// The nodes that a trace concerns, and their messages that were lost during it.
#[derive(Clone, Debug)]
pub(crate) struct Symptoms {
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) lost: Vec<LostMessage>,
}

/// Summary spans that one real node writes. Their times are on its own clock.
#[derive(Debug)]
pub enum NodeSummary {
    /// A whole trace. The link is a span of the call that it is about, below which a span points to it.
    Trace(Summary, Option<Link>),
    /// A child for this span of a call.
    PartOfCall(Link, Summary),
    /// The trace of an outage that this node has just ended. Its next messages name the trace to their
    /// receivers. The title begins with a term and a colon, as in `epoch 05: …`.
    Outage(Summary),
    /// A child for the trace of the outage with this term, if a peer has named such a trace.
    PartOfOutage(String, Summary),
}

impl Summary {
    /// Creates a span of a node.
    pub fn of(node: NodeId, name: impl Into<String>, start: Time, end: Time) -> Summary {
        Summary { node: Some(node), ..Summary::of_cluster(name, start, end) }
    }

    pub(crate) fn of_cluster(name: impl Into<String>, start: Time, end: Time) -> Summary {
        Summary { name: name.into(), start, end: end.max(start), ..Summary::default() }
    }

    /// Creates a root in the algorithm's own service. Its children are sorted by their start, and cut to its
    /// length.
    pub fn root(name: impl Into<String>, start: Time, end: Time, children: Vec<Summary>) -> Summary {
        let mut root = Summary::of_cluster(name, start, end);
        root.add_children(children);
        root
    }

    /// Marks the span as an error, which viewers show in red.
    pub fn failed(self) -> Summary {
        Summary { error: Some(self.name.clone()), ..self }
    }

    /// Names the call that the span is about, such as `c1#3`.
    pub fn about(mut self, call: String) -> Summary {
        self.attributes.push(Attribute::new(key::CAUSE, call));
        self
    }

    /// Marks a root as that of an outage, for which calls wait.
    pub fn of_outage(self) -> Summary {
        Summary { is_outage: true, ..self }
    }

    /// Explains a root of a simulated run. It gets a child for the first message that is lost on each link
    /// for each reason, for each fault of these nodes, and for each partition that drops one of the messages.
    pub fn explained_by(mut self, nodes: Vec<NodeId>, mut lost: Vec<LostMessage>) -> Summary {
        lost.retain(|message| (self.start..=self.end).contains(&message.at));
        let mut shown = Vec::new();
        for &LostMessage { from, to, why, at } in &lost {
            if !shown.contains(&(from, to, why)) {
                shown.push((from, to, why));
                let name = format!("{} (message to {to})", loss_text(why));
                self.children.push(Summary::of(from, name, at, at).lost());
            }
        }
        Summary { symptoms: Some(Symptoms { nodes, lost }), ..self }
    }

    /// Adds children to a root, in the order of their starts and cut to its length.
    pub(crate) fn add_children(&mut self, children: Vec<Summary>) {
        self.children.extend(children);
        self.children.sort_by_key(|child| child.start);
        self.clamp(self.start, self.end);
    }

    /// Moves the span and its descendants to a later time.
    #[cfg(feature = "real")]
    pub(crate) fn shift(&mut self, nanos: u64) {
        self.start.0 += nanos;
        self.end.0 += nanos;
        for child in &mut self.children {
            child.shift(nanos);
        }
    }

    /// Marks the span as one whose message did not arrive.
    pub(crate) fn lost(mut self) -> Summary {
        self.attributes.push(Attribute::new(key::LOST, true));
        self.failed()
    }

    /// Moves the span into an interval, and each descendant into its parent.
    pub(crate) fn clamp(&mut self, start: Time, end: Time) {
        self.start = self.start.clamp(start, end);
        self.end = self.end.clamp(start, end);
        for child in &mut self.children {
            child.clamp(self.start, self.end);
        }
    }
}
