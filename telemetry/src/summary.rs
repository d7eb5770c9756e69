//! [`Summary`], a tree of spans that have no ids yet.
use synod_protocol::{NodeId, Time};

use crate::{
    attribute::{Attribute, key},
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
    pub fn root(name: impl Into<String>, start: Time, end: Time, mut children: Vec<Summary>) -> Summary {
        children.sort_by_key(|child| child.start);
        let mut root = Summary { children, ..Summary::of_cluster(name, start, end) };
        root.clamp(root.start, root.end);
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
