//! Messages, events, requests and answers in a few words, and where the line of each checkpoint goes in a film.
use synod_protocol::{Effect, Input, NodeId, Step, What, link::Packet};
use synod_snapshot::stream::{
    Body, Checkpoint, Counts, Entry, Request, Response, Side, StreamEvent, StreamMessage,
};

use super::StreamNode;
use crate::film::{Captions, InSnapshot, Look};

pub(super) fn label(message: &StreamMessage) -> String {
    match message {
        StreamMessage::Link(_, Packet::Ack { .. }) => "ack".to_owned(),
        StreamMessage::Link(_, Packet::Data { body, .. }) => match body {
            Body::Item(item) => format!("entry {}", item.offset),
            Body::Barrier { epoch } => format!("barrier {epoch}"),
            Body::Copied { epoch, .. } => format!("copied {epoch}"),
        },
        StreamMessage::Lost { .. } => "lost my state".to_owned(),
        StreamMessage::Restore(attempt) => {
            format!("attempt {} from checkpoint {}", attempt.number, attempt.base)
        }
    }
}

pub(super) fn caption(event: &StreamEvent) -> Option<String> {
    Some(match event {
        StreamEvent::Appended { offset } => format!("appends entry {offset}"),
        StreamEvent::Arrived { offset, is_stored: true, .. } => {
            format!("stores entry {offset}, which was IN FLIGHT")
        }
        StreamEvent::Arrived { offset, is_held: true, .. } => {
            format!("holds entry {offset} back, which came behind the barrier")
        }
        StreamEvent::Processed { offset, .. } => format!("processes entry {offset}"),
        StreamEvent::Triggered { epoch, offset } => {
            format!("BEGINS checkpoint {epoch}, of {}", entries(*offset))
        }
        StreamEvent::BarrierQueued { epoch, behind: behind @ 1.., .. } => {
            format!("lets barrier {epoch} wait behind {}", entries(*behind))
        }
        StreamEvent::Blocked { epoch, from } => {
            format!("BLOCKS the input from {from} until the others have had barrier {epoch}")
        }
        StreamEvent::Aligned { epoch, items } => {
            format!("COPIES its state for checkpoint {epoch}, with {}", entries(*items))
        }
        StreamEvent::Overtook { epoch, is_first: true, queued, .. } => {
            format!(
                "COPIES its state for checkpoint {epoch} at once, and the barrier overtakes {}",
                entries(*queued)
            )
        }
        StreamEvent::Stored { epoch, in_flight: in_flight @ 1.., .. } => {
            format!("writes copy {epoch} with {} in flight", entries(*in_flight))
        }
        StreamEvent::Complete(checkpoint) => {
            format!("checkpoint {} is COMPLETE: {}", checkpoint.epoch, counted(checkpoint))
        }
        StreamEvent::Began { attempt, offset, .. } if attempt.number > 1 => {
            format!(
                "sends all BACK to checkpoint {}, and reads its log again from entry {}",
                attempt.base,
                offset + 1
            )
        }
        StreamEvent::Restored { attempt, items, .. } if attempt.number > 1 => {
            format!("goes back to checkpoint {}, with {}", attempt.base, entries(*items))
        }
        StreamEvent::Refused { why, .. } => format!("refuses it: {why}"),
        _ => return None,
    })
}

fn entries(count: u64) -> String {
    if count == 1 { "1 entry".to_owned() } else { format!("{count} entries") }
}

/// `k0=2 k1=6`
pub(super) fn counts(counts: &Counts) -> Vec<String> {
    counts.iter().map(|(key, count)| format!("k{key}={count}")).collect()
}

/// `12 entries, pairs k0=2 k1=6`
pub(super) fn counted(Checkpoint { offset, stored, pairs, .. }: &Checkpoint) -> String {
    let stored = if *stored > 0 { format!(" ({stored} of them in flight)") } else { String::new() };
    let pairs =
        if pairs.is_empty() { "no pairs".to_owned() } else { format!("pairs {}", counts(pairs).join(" ")) };
    format!("{}{stored}, {pairs}", entries(*offset))
}

/// A request as [`typed`] reads it.
pub(super) fn ask(request: &Request) -> String {
    match request {
        Request::Append(Entry { side: Side::Left, value }) => format!("left {value}"),
        Request::Append(Entry { side: Side::Right, value }) => format!("right {value}"),
        Request::Read => "read".to_owned(),
    }
}

pub(super) fn typed(text: &str) -> Option<Request> {
    let (side, value) = match text.split_whitespace().collect::<Vec<_>>()[..] {
        ["read"] => return Some(Request::Read),
        ["left", value] => (Side::Left, value),
        ["right", value] => (Side::Right, value),
        _ => return None,
    };
    Some(Request::Append(Entry { side, value: value.parse().ok()? }))
}

pub(super) fn say(response: &Response) -> String {
    match response {
        Response::Appended { offset } => format!("entry {offset}"),
        Response::Read(checkpoint) => counted(checkpoint),
    }
}

/// Whether the event is one of every entry, which says nothing about checkpoints.
pub(super) fn is_routine(event: &StreamEvent) -> bool {
    matches!(event, StreamEvent::Appended { .. } | StreamEvent::Processed { .. })
}

/// The words of the film, which tells of the checkpoints and leaves the entries to the arrows.
#[derive(Debug)]
pub(super) struct InFilm;

impl Captions<StreamNode> for InFilm {
    fn event(&mut self, _: NodeId, _: &Step<'_, StreamNode>, event: &StreamEvent) -> Option<String> {
        caption(event).filter(|_| !is_routine(event))
    }

    fn request(&self, request: &Request) -> Option<String> {
        Some(ask(request))
    }

    fn response(&self, response: &Response) -> Option<String> {
        Some(say(response))
    }

    fn message(&self, message: &StreamMessage) -> Option<(String, Look)> {
        let look = match message {
            StreamMessage::Link(_, Packet::Ack { .. }) => Look::Faint,
            StreamMessage::Link(_, Packet::Data { body: Body::Barrier { .. }, .. }) => Look::Marker,
            _ => Look::Plain,
        };
        Some((label(message), look))
    }

    fn snapshots(&self, step: &Step<'_, StreamNode>) -> Vec<InSnapshot> {
        let What::Handled { input, effects, view, .. } = &step.what else { return Vec::new() };
        // The number of a checkpoint that was given up is used again.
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
            Effect::Event(StreamEvent::Arrived { offset, is_stored: true, .. })
                if arrived == Some(*offset) =>
            {
                Some(InSnapshot::Message(name(view.epoch)))
            }
            Effect::Event(StreamEvent::Complete(checkpoint)) => {
                Some(InSnapshot::Complete(name(checkpoint.epoch)))
            }
            _ => None,
        };
        effects.iter().filter_map(part).collect()
    }
}
