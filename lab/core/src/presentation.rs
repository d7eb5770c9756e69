//! The traits through which an algorithm says how a film (an HTML timeline) shows its nodes and events. `film` re-exports them.
use synod_film::{InSnapshot, Look, Role, Row};
use synod_protocol::{Node, NodeId, Step, What};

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

/// Captions that need nothing but the event or the request itself.
pub struct Plain<N: Node> {
    /// Returns the caption of an event; `None` hides the event.
    pub event: fn(&N::Event) -> Option<String>,
    /// Formats a request as a person types it; `None` selects the default.
    pub request: fn(&N::Request) -> Option<String>,
}

impl<N: Node> Captions<N> for Plain<N> {
    fn event(&mut self, _: NodeId, _: &Step<'_, N>, event: &N::Event) -> Option<String> {
        (self.event)(event)
    }

    fn request(&self, request: &N::Request) -> Option<String> {
        (self.request)(request)
    }
}
