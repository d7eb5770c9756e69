//! Formats messages, events, requests and responses, and places the line of each cut in the timeline.
use synod_protocol::{Effect, Input, NodeId, Note, Step, StepKind, link::LinkEvent, note};
use synod_snapshot::{Body, Cut, Pay, Request, Response};

use super::{Event, Example, Packet, SnapshotNode};
use crate::film::{InSnapshot, Look};

pub(super) fn label(packet: &Packet) -> String {
    match packet {
        Packet::Ack { number } => format!("ack #{number}"),
        Packet::Data { number, body } => format!("#{number} {}", format_body(body)),
    }
}

fn format_body(body: &Body<Example>) -> String {
    match body {
        Body::Application { message, colour: None } => message.to_string(),
        Body::Application { message, colour: Some(colour) } => format!("{message}, colour {colour}"),
        Body::Marker { snapshot, white: None } => format!("marker {snapshot}"),
        Body::Marker { snapshot, white: Some(white) } => format!("marker {snapshot}, {white} white"),
        Body::Part { snapshot, .. } => format!("part {snapshot}"),
    }
}

/// Captions describe the snapshots. The arrows show the application's steps.
pub(super) fn describe(event: &Event) -> Note {
    let sends = |messages: &[(NodeId, _)]| {
        messages.iter().map(|(to, message)| format!("sends {message} to {to}")).collect::<Vec<_>>()
    };
    let note = match event {
        Event::Sent { messages } => Note::new(sends(messages).join(", ")).routine(),
        Event::Received { from, message, kept_by, sent } => {
            let kept =
                kept_by.iter().map(|snapshot| format!("records it as IN FLIGHT in snapshot {snapshot}"));
            let gets = std::iter::once(format!("gets {message} from {from}"));
            let note = Note::new(gets.chain(kept).chain(sends(sent)).collect::<Vec<_>>().join(", "));
            if kept_by.is_empty() {
                note.routine().answers("received")
            } else {
                note.answers("was in flight")
            }
        }
        Event::Began { snapshot, state } => note!("BEGINS snapshot {snapshot}: records {state}"),
        Event::Recorded { snapshot, state, .. } => {
            note!("RECORDS {state} for snapshot {snapshot}").answers("records its state")
        }
        Event::Marked { from, .. } => note!("has the marker of {from}").answers("takes the marker"),
        Event::Reported { snapshot, .. } => note!("has finished recording snapshot {snapshot}"),
        Event::Collected { .. } => Note::silent().answers("collected"),
        Event::Complete { cut } => Note::fact(format!("snapshot {} is COMPLETE: {}", cut.snapshot, sum(cut))),
        Event::Refused { why, .. } => note!("refuses it: {why}"),
        Event::Link(LinkEvent::Overtook { from, .. }) => {
            note!("lacks an earlier message of {from}").routine()
        }
        Event::Link(_) => Note::silent(),
    };
    note.major_if(matches!(event, Event::Complete { .. }))
}

/// Formats a cut as `$90 + $100 + $10 in flight = $200`, or as the token's location.
pub(super) fn sum(cut: &Cut<Example>) -> String {
    let states = cut.states();
    let moving = cut.in_flight().iter().map(|cargo| cargo.worth()).sum::<u64>();
    if let [Example::Bank(_), ..] = states[..] {
        let total = states.iter().map(|state| state.worth()).sum::<u64>() + moving;
        let states: Vec<String> = states.iter().map(ToString::to_string).collect();
        return format!("{} + ${moving} in flight = ${total}", states.join(" + "));
    }
    let holders =
        cut.parts.iter().filter(|(_, part)| part.state.worth() > 0).map(|(id, _)| format!("at {id}"));
    let places: Vec<String> = holders.chain((0..moving).map(|_| "in flight".to_owned())).collect();
    format!("the token is {}", if places.is_empty() { "nowhere".to_owned() } else { places.join(" and ") })
}

/// Formats a request in the syntax of [`parse_request`]. People count neighbours from 1.
pub(super) fn format_request(request: &Request<Pay>) -> String {
    match request {
        Request::Application(Pay { neighbour: 0, amount }) => format!("send {amount}"),
        Request::Application(Pay { neighbour, amount }) => {
            format!("send {amount} to neighbour {}", u64::from(*neighbour) + 1)
        }
        Request::Snapshot => "snapshot".to_owned(),
        Request::Last => "last".to_owned(),
    }
}

/// Parses a request from the debugger or a scenario.
pub(super) fn parse_request(text: &str) -> Option<Request<Pay>> {
    let (amount, neighbour) = match text.split_whitespace().collect::<Vec<_>>()[..] {
        ["snapshot"] => return Some(Request::Snapshot),
        ["last"] => return Some(Request::Last),
        ["send", amount] => (amount, 1),
        ["send", amount, "to", "neighbour", neighbour] => (amount, neighbour.parse::<u32>().ok()?),
        _ => return None,
    };
    Some(Request::Application(Pay { neighbour: neighbour.checked_sub(1)?, amount: amount.parse().ok()? }))
}

/// Formats a response.
pub(super) fn format_response(response: &Response<Example>) -> String {
    match response {
        Response::Done => "sent".to_owned(),
        Response::Refused(why) => format!("no: {why}"),
        Response::Begun(snapshot) => format!("snapshot {snapshot} has begun"),
        Response::UnderWay(snapshot) => format!("snapshot {snapshot} is under way"),
        Response::Last(None) => "none is complete".to_owned(),
        Response::Last(Some(cut)) => format!("snapshot {}: {}", cut.snapshot, sum(cut)),
    }
}

/// Names the arrow of a message in the timeline.
pub(super) fn arrow(packet: &Packet) -> Option<(String, Look)> {
    Some(match packet {
        Packet::Ack { .. } => ("ack".to_owned(), Look::Faint),
        Packet::Data { body: body @ Body::Marker { .. }, .. } => (format_body(body), Look::Marker),
        Packet::Data { body, .. } => (format_body(body), Look::Plain),
    })
}

/// Returns what a step adds to the lines that the timeline draws across the lanes.
pub(super) fn snapshots(step: &Step<'_, SnapshotNode>) -> Vec<InSnapshot> {
    let StepKind::Handled { input, effects, .. } = &step.what else { return Vec::new() };
    // One packet may release further messages that had overtaken it. Only the first message that the step
    // delivers belongs to this step's arrow.
    let mut is_first =
        matches!(&**input, Input::Message(_, Packet::Data { body: Body::Application { .. }, .. }));
    let name = |snapshot: &u64| format!("snapshot {snapshot}");
    let mut parts = Vec::new();
    for effect in &**effects {
        match effect {
            Effect::Event(Event::Began { snapshot, .. } | Event::Recorded { snapshot, .. }) => {
                parts.push(InSnapshot::State(name(snapshot)));
            }
            Effect::Event(Event::Received { kept_by, .. }) if std::mem::take(&mut is_first) => {
                parts.extend(kept_by.iter().map(name).map(InSnapshot::Message));
            }
            Effect::Event(Event::Complete { cut }) => parts.push(InSnapshot::Complete(name(&cut.snapshot))),
            _ => {}
        }
    }
    parts
}
