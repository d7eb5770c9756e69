//! The traits that control how the HTML timeline shows an algorithm's nodes and events. `film` re-exports
//! them.
use synod_film::{InSnapshot, Look, Role, Row};
use synod_protocol::{Node, NodeId, Note, Step, StepKind};

use crate::summary::Leaders;

/// Assigns roles to nodes, for their bands in the timeline. An algorithm needs this only if the timeline
/// cannot infer the role from a node's view.
pub trait Roles<N: Node> {
    /// Returns the node's role after this step. With `None`, the timeline infers the role from the node's
    /// view.
    fn role(&mut self, node: NodeId, step: &Step<'_, N>) -> Option<Role>;
}

/// A closure computes the role from the view alone.
impl<N: Node, F: Fn(NodeId, &N::View) -> Role> Roles<N> for F {
    fn role(&mut self, node: NodeId, step: &Step<'_, N>) -> Option<Role> {
        match &step.what {
            StepKind::Booted { view, .. } | StepKind::Handled { view, .. } => Some(self(node, view)),
            _ => None,
        }
    }
}

/// Shows a node's state as rows in the timeline and the debugger. A closure `|node| vec![Row::list(…)]`
/// implements this trait.
pub trait StateRenderer<N: Node> {
    /// Returns the rows for a node's current state. The timeline calls this after each step of the node.
    fn rows(&self, id: NodeId, node: &N) -> Vec<Row>;

    /// Observes each step of a node before [`rows`](StateRenderer::rows) is called. Use it for rows that show
    /// something which the node does not keep.
    fn note(&mut self, id: NodeId, step: &Step<'_, N>) {
        let _ = (id, step);
    }
}

impl<N: Node, F: Fn(&N) -> Vec<Row>> StateRenderer<N> for F {
    fn rows(&self, _: NodeId, node: &N) -> Vec<Row> {
        self(node)
    }
}

/// Supplies the text of the timeline and the debugger. A diagram has only a few columns for an event, but a
/// caption has a whole line, so it can explain why a node acts.
pub trait Captions<N: Node> {
    /// Observes each step of a node before its events, for captions that depend on what happened earlier.
    fn note(&mut self, id: NodeId, step: &Step<'_, N>) {
        let _ = (id, step);
    }

    /// Returns an event's caption, which follows the node's name. With `None`, the event has no caption.
    fn event(&mut self, id: NodeId, step: &Step<'_, N>, event: &N::Event) -> Option<String>;

    /// Returns an event's part in a whole sentence whose subject is the node, given its caption. With `None`
    /// for all events of a step, readers see the captions.
    #[doc(hidden)]
    fn phrase(&self, step: &Step<'_, N>, event: &N::Event, caption: Option<&str>) -> Option<String> {
        let _ = (step, event, caption);
        None
    }

    /// Formats a request as a user types it in the debugger. With `None`, the timeline lists its fields, and
    /// the debugger uses [`Simulated::format_request`](crate::Simulated::format_request).
    fn request(&self, request: &N::Request) -> Option<String> {
        let _ = request;
        None
    }

    /// Formats a response briefly. With `None`, the timeline lists its fields.
    fn response(&self, response: &N::Response) -> Option<String> {
        let _ = response;
        None
    }

    /// Returns the label and style of a message's arrow. With `None`, the arrow is plain and has the name of
    /// the message's variant.
    fn message(&self, message: &N::Message) -> Option<(String, Look)> {
        let _ = message;
        None
    }

    /// Returns what this step adds to global snapshots, which the timeline draws as lines across the lanes.
    fn snapshots(&self, step: &Step<'_, N>) -> Vec<InSnapshot> {
        let _ = step;
        Vec::new()
    }

    /// Returns whether this step shows what a lecture is about. The lecture's timeline opens at the first
    /// such step that has a caption, and otherwise at the first crash or partition.
    fn opens_lecture(&self, step: &Step<'_, N>) -> bool {
        let _ = step;
        false
    }
}

/// Captions derived from each event's [`Note`].
///
/// ```
/// # use synod_lab_core::{Simulated, film::{Captions, Described}};
/// # fn captions<A: Simulated>() -> Option<Box<dyn Captions<A::Node>>> {
/// Some(Box::new(Described::<A::Node> {
///     request: |request| Some(A::format_request(request)),
///     ..Described::by(A::describe)
/// }))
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
    /// Tracks the current leaders, for the captions of leaders that step down.
    pub leaders: Leaders,
}

impl<N: Node> Described<N> {
    /// Returns captions for events only.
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
