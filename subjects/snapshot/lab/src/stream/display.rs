//! Formats messages, events, requests and responses, and places the line of each checkpoint in the timeline.
use synod_protocol::{Effect, Input, Note, Step, StepKind, link::Packet, note};
use synod_snapshot::stream::{
    Body, Checkpoint, Counts, Entry, Request, Response, Side, StreamEvent, StreamMessage,
};

use super::StreamNode;
use crate::film::{InSnapshot, Look};

pub(super) fn label(message: &StreamMessage) -> String {
    match message {
        StreamMessage::Link(_, Packet::Ack { .. }) => "ack".to_owned(),
        StreamMessage::Link(_, Packet::Data { body, .. }) => match body {
            Body::Item(item) => format!("entry {}", item.offset),
            Body::Barrier { epoch } => format!("barrier {epoch}"),
            Body::Copied { epoch, .. } => format!("state copied for checkpoint {epoch}"),
        },
        StreamMessage::Lost { .. } => "lost my state".to_owned(),
        StreamMessage::Restore(attempt) => {
            format!("restore checkpoint {}, attempt {}", attempt.base, attempt.number)
        }
    }
}

/// Captions describe the checkpoints. The arrows show the entries.
pub(super) fn describe(event: &StreamEvent) -> Note {
    use StreamEvent::*;
    let note = match event {
        Appended { offset } => note!("appends entry {offset}").routine(),
        Arrived { offset, is_stored: true, .. } => {
            note!("stores entry {offset}, which was IN FLIGHT").answers("stored in flight")
        }
        Arrived { offset, is_held: true, .. } => {
            note!("holds entry {offset} back, which came behind the barrier")
                .answers("held behind the barrier")
        }
        Processed { offset, .. } => note!("processes entry {offset}").routine(),
        Triggered { epoch, offset } => {
            note!("BEGINS checkpoint {epoch}, of {}", entries(*offset))
        }
        BarrierQueued { epoch, behind: behind @ 1.., .. } => {
            note!("queues barrier {epoch} behind {}", entries(*behind)).answers("waits in the queue")
        }
        Blocked { epoch, from } => {
            note!("BLOCKS the input from {from} until barrier {epoch} arrives on all inputs")
                .answers("blocks the input")
        }
        Aligned { epoch, items } => copies(format!("{epoch}, with {}", entries(*items))),
        Overtook { epoch, is_first: true, queued, .. } => {
            copies(format!("{epoch} at once, and the barrier overtakes {}", entries(*queued)))
        }
        Stored { epoch, in_flight: in_flight @ 1.., .. } => {
            note!("stores its state for checkpoint {epoch}, with {} in flight", entries(*in_flight))
        }
        Complete(it) => Note::fact(format!("checkpoint {} is COMPLETE: {}", it.epoch, format_checkpoint(it))),
        Began { attempt, offset, .. } if attempt.number > 1 => {
            let base = attempt.base;
            let next = offset + 1;
            note!("ROLLS BACK to checkpoint {base}, and replays its log from entry {next}")
        }
        Restored { attempt, items, .. } if attempt.number > 1 => {
            note!("restores checkpoint {}, with {}", attempt.base, entries(*items)).answers("restored")
        }
        Restored { .. } => Note::silent().answers("restored"),
        Refused { why, .. } => note!("refuses it: {why}"),
        _ => Note::silent(),
    };
    note.major_if(matches!(event, Complete(_) | Began { .. }))
}

fn copies(checkpoint: String) -> Note {
    note!("COPIES its state for checkpoint {checkpoint}").answers("copies its state")
}

fn entries(count: u64) -> String {
    if count == 1 { "1 entry".to_owned() } else { format!("{count} entries") }
}

/// Formats counts as `k0=2 k1=6`.
pub(super) fn counts(counts: &Counts) -> Vec<String> {
    counts.iter().map(|(key, count)| format!("k{key}={count}")).collect()
}

/// Formats a checkpoint as `12 entries, pairs k0=2 k1=6`.
fn format_checkpoint(Checkpoint { offset, stored, pairs, .. }: &Checkpoint) -> String {
    let stored = if *stored > 0 { format!(" ({stored} of them in flight)") } else { String::new() };
    let pairs =
        if pairs.is_empty() { "no pairs".to_owned() } else { format!("pairs {}", counts(pairs).join(" ")) };
    format!("{}{stored}, {pairs}", entries(*offset))
}

/// Formats a request in the syntax of [`parse_request`].
pub(super) fn format_request(request: &Request) -> String {
    match request {
        Request::Append(Entry { side: Side::Left, value }) => format!("left {value}"),
        Request::Append(Entry { side: Side::Right, value }) => format!("right {value}"),
        Request::Read => "read".to_owned(),
    }
}

/// Parses a request from the debugger or a scenario.
pub(super) fn parse_request(text: &str) -> Option<Request> {
    let (side, value) = match text.split_whitespace().collect::<Vec<_>>()[..] {
        ["read"] => return Some(Request::Read),
        ["left", value] => (Side::Left, value),
        ["right", value] => (Side::Right, value),
        _ => return None,
    };
    Some(Request::Append(Entry { side, value: value.parse().ok()? }))
}

/// Formats a response.
pub(super) fn format_response(response: &Response) -> String {
    match response {
        Response::Appended { offset } => format!("entry {offset}"),
        Response::Read(checkpoint) => format_checkpoint(checkpoint),
    }
}

/// Names the arrow of a message in the timeline.
pub(super) fn arrow(message: &StreamMessage) -> Option<(String, Look)> {
    let look = match message {
        StreamMessage::Link(_, Packet::Ack { .. }) => Look::Faint,
        StreamMessage::Link(_, Packet::Data { body: Body::Barrier { .. }, .. }) => Look::Marker,
        _ => Look::Plain,
    };
    Some((label(message), look))
}

/// Returns what a step adds to the lines that the timeline draws across the lanes.
pub(super) fn snapshots(step: &Step<'_, StreamNode>) -> Vec<InSnapshot> {
    let StepKind::Handled { input, effects, view, .. } = &step.what else { return Vec::new() };
    // The number of an abandoned checkpoint is reused.
    let name = |epoch: u64| match view.attempt {
        1 => format!("checkpoint {epoch}"),
        attempt => format!("checkpoint {epoch}, attempt {attempt}"),
    };
    let arrived = match &**input {
        Input::Message(_, StreamMessage::Link(_, Packet::Data { body: Body::Item(item), .. })) => {
            Some(item.offset)
        }
        _ => None,
    };
    let part = |effect: &Effect<StreamNode>| match effect {
        Effect::Event(
            StreamEvent::Triggered { epoch, .. }
            | StreamEvent::Aligned { epoch, .. }
            | StreamEvent::Overtook { epoch, is_first: true, .. },
        ) => Some(InSnapshot::State(name(*epoch))),
        Effect::Event(StreamEvent::Arrived { offset, is_stored: true, .. }) if arrived == Some(*offset) => {
            Some(InSnapshot::Message(name(view.epoch)))
        }
        Effect::Event(StreamEvent::Complete(checkpoint)) => {
            Some(InSnapshot::Complete(name(checkpoint.epoch)))
        }
        _ => None,
    };
    effects.iter().filter_map(part).collect()
}
