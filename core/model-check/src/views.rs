//! Describes states and steps for people, as stateright's Explorer shows them.
use std::fmt;

use synod_protocol::{Answer, Input, Node, NodeId, readable};

use crate::{Cluster, Content, Packet, State};

/// An algorithm's own ways to show its values.
#[derive(Debug)]
pub struct Views<N: Node> {
    /// Returns the lines that follow a node's [view](Node::view), such as its log.
    pub rows: fn(NodeId, &N) -> Vec<String>,
    /// Formats a message.
    pub message: fn(&N::Message) -> String,
    /// Formats a request.
    pub request: fn(&N::Request) -> String,
    /// Formats a response.
    pub response: fn(&N::Response) -> String,
}

impl<N: Node> Default for Views<N> {
    fn default() -> Self {
        Views {
            rows: |_, _| Vec::new(),
            message: |message| readable(message),
            request: |request| readable(request),
            response: |response| readable(response),
        }
    }
}

/// A part of a state, such as one node: a heading, and the lines below it.
pub(crate) type Section = (String, Vec<String>);

impl<N: Node> Views<N> {
    pub(crate) fn content(&self, packet: &Packet<N>) -> String {
        match &packet.content {
            Content::Input(Input::Message(_, message)) => (self.message)(message),
            Content::Input(Input::Request(_, request)) => (self.request)(request),
            Content::Answer(_, Answer::Done(response)) => (self.response)(response),
            _ => packet.kind().to_owned(),
        }
    }

    pub(crate) fn packet(&self, packet: &Packet<N>) -> String {
        format!("{} → {}: {}", packet.from.name(), packet.to.name(), self.content(packet))
    }

    /// Describes a state without its calls, for which the scope is needed. All states of a model have the
    /// same headings.
    pub(crate) fn sections<W>(&self, state: &State<N, W>) -> Vec<Section> {
        let violation = state
            .violation
            .as_ref()
            .map(|violation| format!("{}: {}", violation.property, violation.message()));
        let mut sections = vec![("VIOLATED".to_owned(), Vec::from_iter(violation))];

        for (id, server) in (1..).map(NodeId).zip(&state.servers) {
            let Some(node) = server.node() else {
                sections.push((id.to_string(), vec!["down".to_owned()]));
                continue;
            };
            let mut lines = vec![readable(&node.view())];
            lines.extend((self.rows)(id, node));
            if !server.timers.is_empty() {
                lines.push(format!("timers: {}", readable(&server.timers)));
            }
            if !server.unsynced.is_empty() {
                lines.push(format!("unsynced records: {}", server.unsynced.len()));
            }
            sections.push((id.to_string(), lines));
        }

        let mut packets = Vec::new();
        for flight in state.network.iter() {
            let Packet { from, to, .. } = *flight.packet;
            let text = match flight.position {
                0 => self.packet(&flight.packet),
                nth => format!("{} → {}, #{nth:<2} {}", from.name(), to.name(), self.content(&flight.packet)),
            };
            packets.extend(vec![text; flight.copies as usize]);
        }
        packets.sort();
        sections.push(("in flight".to_owned(), packets));
        sections.push(("budget left".to_owned(), vec![state.budget_left.to_string()]));
        sections
    }
}

/// Formats the state `after`. As in a diff, `-` marks a line that only `before` has, and `+` a new one.
pub(crate) fn with_changes(before: &[Section], after: &[Section]) -> String {
    let mut text = String::new();
    for ((_, old), (heading, new)) in before.iter().zip(after) {
        if old.is_empty() && new.is_empty() {
            continue;
        }

        // Each new line cancels one equal old line. The old lines that remain were removed.
        let mut removed = old.clone();
        let mut current = String::new();
        for line in new {
            let mark = match removed.iter().position(|other| other == line) {
                Some(index) => {
                    removed.remove(index);
                    ' '
                }
                None => '+',
            };
            current += &format!("  {mark} {line}\n");
        }

        text += &format!("{heading}\n");
        for line in removed {
            text += &format!("  - {line}\n");
        }
        text += &current;
    }
    text
}

/// Shows each node's view, because the Explorer prints this text. [`State::node`] gives the whole node.
impl<N: fmt::Debug + Node, W: fmt::Debug> fmt::Debug for State<N, W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sections = Views::default().sections(self);
        f.write_str(&with_changes(&sections, &sections))
    }
}

impl<N: Node, W> Cluster<N, W> {
    /// Sets how the Explorer shows nodes and packets.
    #[doc(hidden)]
    #[must_use]
    pub fn with_views(mut self, views: Views<N>) -> Self {
        self.views = views;
        self
    }
}
