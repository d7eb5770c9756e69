//! Describes a path for stateright's Explorer: the name of each action, what it changed, and a sequence
//! diagram.
use std::collections::BTreeSet;

use synod_protocol::{ClientId, Node, NodeId, Place};

use crate::{
    Action, Cluster, ClusterView, State, Watch,
    views::{Section, with_changes},
};

mod server;

/// One action, as a row of the sequence diagram.
pub(crate) struct Event {
    /// The lane on which the action happens.
    place: Place,
    label: String,
    /// The lane from which an arrow comes.
    from: Option<Place>,
    /// The digest of the packet that arrives or is lost.
    packet: Option<u64>,
    is_lost: bool,
    /// The digests of the packets in flight before the action, which tell when each was sent.
    in_flight: Vec<u64>,
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    pub(crate) fn describe_action(&self, action: &Action<N>) -> String {
        match action {
            Action::Deliver { packet, again: false } => self.views.packet(packet),
            Action::Deliver { packet, again: true } => format!("duplicate {}", self.views.packet(packet)),
            Action::Drop { packet } => format!("lose {}", self.views.packet(packet)),
            _ => action.to_string(),
        }
    }

    /// Describes the state `after`, and marks how it differs from `before`.
    pub(crate) fn describe_step(&self, before: &State<N, W>, after: &State<N, W>) -> String {
        with_changes(&self.sections(before), &self.sections(after))
    }

    fn sections(&self, state: &State<N, W>) -> Vec<Section> {
        let mut calls = Vec::new();
        for call in ClusterView::new(&self.scope, state).calls() {
            let response =
                call.returned.map_or("(open)".to_owned(), |(_, response)| (self.views.response)(response));
            calls.push(format!("{}: {} → {response}", call.client, (self.views.request)(call.request)));
        }

        let mut sections = self.views.sections(state);
        sections.push(("calls".to_owned(), calls));
        sections
    }

    pub(crate) fn event(&self, before: &State<N, W>, action: &Action<N>) -> Event {
        let in_flight = before.network.iter().map(|flight| flight.packet.digest()).collect();
        let label = action.to_string();
        let mut event = Event {
            place: Place::Node(NodeId(1)),
            label,
            from: None,
            packet: None,
            is_lost: false,
            in_flight,
        };

        match action {
            Action::Choosing { action, .. } => return self.event(before, action),
            Action::Start { .. } => {}
            Action::Fire { node, .. } | Action::Crash { node, .. } | Action::Boot { node } => {
                event.place = Place::Node(*node);
            }
            Action::Deliver { packet, .. } | Action::Drop { packet } => {
                event.place = packet.to;
                event.from = Some(packet.from);
                event.packet = Some(packet.digest());
                event.is_lost = matches!(action, Action::Drop { .. });
                event.label = self.views.content(packet);
            }
            Action::Call { script, via } | Action::Retry { script, via } => {
                let client = before.clients[usize::from(*script)];
                let assigned_ids = before.clients.iter().filter(|client| client.id.is_some()).count();
                event.place = Place::Client(client.id.unwrap_or(ClientId(assigned_ids as u32 + 1)));
                // A retry repeats the open call, which `calls_made` already counts.
                let call_index = if client.is_open { client.calls_made - 1 } else { client.calls_made };
                let request = self.request(*script, call_index);
                event.label = request.map(self.views.request).unwrap_or_default();
                if !self.scope.requests_travel {
                    event.from = Some(event.place);
                    event.place = Place::Node(*via);
                }
            }
        }
        event
    }
}

const MARGIN: usize = 24;
const LANE_WIDTH: usize = 80;
const ROW_HEIGHT: usize = 26;
const CHARACTER_WIDTH: usize = 8;

/// Draws a path as SVG, with the classes of the Explorer's style sheet. The labels stand beside the lanes, so
/// that no arrow crosses one.
pub(crate) fn sequence_diagram(nodes: u32, events: &[Event]) -> String {
    let mut lanes: BTreeSet<Place> = (1..=nodes).map(|id| Place::Node(NodeId(id))).collect();
    lanes.extend(events.iter().flat_map(|event| event.from.into_iter().chain([event.place])));
    let x = |place: Place| MARGIN + LANE_WIDTH * lanes.range(..place).count();
    let y = |row: usize| MARGIN + ROW_HEIGHT * row;

    let label_x = LANE_WIDTH * lanes.len() - MARGIN;
    let longest_label = events.iter().map(|event| event.label.chars().count() + "lost: ".len()).max();
    let width = label_x + CHARACTER_WIDTH * longest_label.unwrap_or(0);
    let height = y(events.len() + 1);
    let mut svg = format!(
        "<svg xmlns='http://www.w3.org/2000/svg' width='{width}' height='{height}' font-size='13'>\
         <marker id='arrow' class='svg-event-shape' markerWidth='6' markerHeight='4' refX='7' refY='2' orient='auto'>\
         <path d='M0 0L6 2L0 4z'/></marker>"
    );

    for lane in &lanes {
        let x = x(*lane);
        svg += &format!(
            "<text x='{x}' y='14' text-anchor='middle' class='svg-actor-label'>{}</text>",
            lane.name()
        );
        svg += &format!("<path d='M{x} {MARGIN}V{height}' class='svg-actor-timeline'/>");
    }

    for (index, event) in events.iter().enumerate() {
        let (to_x, to_y) = (x(event.place), y(index + 1));
        if let Some(from) = event.from {
            // A packet was sent by the last action before which it was not in flight, or else by the opening,
            // in row 0.
            let is_unsent =
                |earlier: &Event| event.packet.is_none_or(|packet| !earlier.in_flight.contains(&packet));
            let sent_in = events[..=index].iter().rposition(is_unsent).map_or(0, |index| index + 1);
            let style = if event.is_lost { "stroke-dasharray='4'" } else { "marker-end='url(#arrow)'" };
            svg += &format!(
                "<path d='M{} {}L{to_x} {to_y}' class='svg-event-line' {style}/>",
                x(from),
                y(sent_in)
            );
        }

        let prefix = if event.is_lost { "lost: " } else { "" };
        let label = event.label.replace('&', "&amp;").replace('<', "&lt;");
        svg += &format!("<circle cx='{to_x}' cy='{to_y}' r='4' class='svg-event-label'/>");
        svg +=
            &format!("<text x='{label_x}' y='{}' class='svg-event-label'>{prefix}{label}</text>", to_y + 4);
    }
    svg + "</svg>"
}
