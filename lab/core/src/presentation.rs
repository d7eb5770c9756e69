//! The traits through which an algorithm says how a film (an HTML timeline) shows its nodes and events. `film` re-exports them.
use synod_film::{InSnapshot, Look, Role, Row};
use synod_protocol::{Node, NodeId, Note, Step, What};

use crate::summary::Leaders;

/// Says which role a node has, for the node's band in a film. An algorithm needs this only if the film cannot read the role from the
/// state of the nodes.
pub trait Roles<N: Node> {
    /// The role after this step of the node; `None`: the film reads it from the node's view.
    fn role(&mut self, node: NodeId, step: &Step<'_, N>) -> Option<Role>;
}

/// Where the role follows from the view.
impl<N: Node, F: Fn(NodeId, &N::View) -> Role> Roles<N> for F {
    fn role(&mut self, node: NodeId, step: &Step<'_, N>) -> Option<Role> {
        match &step.what {
            What::Booted { view, .. } | What::Handled { view, .. } => Some(self(node, view)),
            _ => None,
        }
    }
}

/// Says what a node holds, for its rows in a film and on the stage. A closure `|node| vec![Row::list(…)]` is one.
pub trait Holds<N: Node> {
    /// The rows of a node as it is now. The film asks after each step of the node.
    fn rows(&self, id: NodeId, node: &N) -> Vec<Row>;

    /// Sees each step of a node before [`rows`](Holds::rows) is asked, for rows that show something which the node does not keep.
    fn note(&mut self, id: NodeId, step: &Step<'_, N>) {
        let _ = (id, step);
    }
}

impl<N: Node, F: Fn(&N) -> Vec<Row>> Holds<N> for F {
    fn rows(&self, _: NodeId, node: &N) -> Vec<Row> {
        self(node)
    }
}

/// The words of a film and of the stage. A diagram has a few columns for an event. A caption has a line, so it can say why a node acts.
pub trait Captions<N: Node> {
    /// Sees each step of a node before its events, for captions that depend on what happened earlier.
    fn note(&mut self, id: NodeId, step: &Step<'_, N>) {
        let _ = (id, step);
    }

    /// An event of this step, in words that follow the name of the node; `None`: it is not worth a word.
    fn event(&mut self, id: NodeId, step: &Step<'_, N>, event: &N::Event) -> Option<String>;

    /// A request as a person types it on the stage; `None`: the film spells out its fields, and the stage uses [`Simulated::ask`](crate::Simulated::ask).
    fn request(&self, request: &N::Request) -> Option<String> {
        let _ = request;
        None
    }

    /// A response in a few words; `None`: the film spells out its fields.
    fn response(&self, response: &N::Response) -> Option<String> {
        let _ = response;
        None
    }

    /// The name and the look of a message's arrow; `None`: a plain arrow with the name of the message's variant.
    fn message(&self, message: &N::Message) -> Option<(String, Look)> {
        let _ = message;
        None
    }

    /// Says what this step adds to snapshots of the whole system, which the film draws as lines across the lanes.
    fn snapshots(&self, step: &Step<'_, N>) -> Vec<InSnapshot> {
        let _ = step;
        Vec::new()
    }

    /// Says whether this step shows what a lecture is about. The lecture's film opens at the first such step that has a caption, and
    /// otherwise at the first crash or partition.
    fn opens_lecture(&self, step: &Step<'_, N>) -> bool {
        let _ = step;
        false
    }
}

/// Captions that follow from the notes of events.
///
/// ```
/// # use synod_lab_core::{Simulated, film::{Captions, Described}};
/// # fn captions<A: Simulated>() -> Option<Box<dyn Captions<A::Node>>> {
/// Some(Box::new(Described::<A::Node> { request: |request| Some(A::ask(request)), ..Described::by(A::describe) }))
/// # }
/// ```
pub struct Described<N: Node> {
    /// Returns the note of an event.
    pub describe: fn(&N::Event) -> Note,
    /// Returns a better note for an event, if its whole step shows more than the event itself.
    pub in_step: fn(&Step<'_, N>, &N::Event) -> Option<Note>,
    /// Implements [`Captions::request`].
    pub request: fn(&N::Request) -> Option<String>,
    /// Implements [`Captions::response`].
    pub response: fn(&N::Response) -> Option<String>,
    /// Implements [`Captions::message`].
    pub message: fn(&N::Message) -> Option<(String, Look)>,
    /// Implements [`Captions::snapshots`].
    pub snapshots: fn(&Step<'_, N>) -> Vec<InSnapshot>,
    /// Implements [`Captions::opens_lecture`].
    pub opens_lecture: fn(&Step<'_, N>) -> bool,
    /// Follows who leads, for the captions of leaders that resign.
    pub leaders: Leaders,
}

impl<N: Node> Described<N> {
    /// Returns captions that have words for events only.
    pub fn by(describe: fn(&N::Event) -> Note) -> Self {
        Described {
            describe,
            in_step: |_, _| None,
            request: |_| None,
            response: |_| None,
            message: |_| None,
            snapshots: |_| Vec::new(),
            opens_lecture: |_| false,
            leaders: Leaders::default(),
        }
    }
}

impl<N: Node> Captions<N> for Described<N> {
    fn note(&mut self, _: NodeId, step: &Step<'_, N>) {
        self.leaders.watch(step);
    }

    fn event(&mut self, id: NodeId, step: &Step<'_, N>, event: &N::Event) -> Option<String> {
        let note = (self.in_step)(step, event).unwrap_or_else(|| (self.describe)(event));
        self.leaders.caption(step.at, id, note)
    }

    fn request(&self, request: &N::Request) -> Option<String> {
        (self.request)(request)
    }

    fn response(&self, response: &N::Response) -> Option<String> {
        (self.response)(response)
    }

    fn message(&self, message: &N::Message) -> Option<(String, Look)> {
        (self.message)(message)
    }

    fn snapshots(&self, step: &Step<'_, N>) -> Vec<InSnapshot> {
        (self.snapshots)(step)
    }

    fn opens_lecture(&self, step: &Step<'_, N>) -> bool {
        (self.opens_lecture)(step)
    }
}
