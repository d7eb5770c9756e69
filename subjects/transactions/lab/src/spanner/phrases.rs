//! Says in plain words what a server does, where an event's own caption is too terse for a student.
use synod_protocol::Step;
use synod_transactions::spanner::SpannerEvent;

use super::{Event, SpannerNode, state_view::ms};
use crate::{key_value::short::name, raft_phrases};

pub(super) fn phrase(_: &Step<'_, SpannerNode>, event: &Event) -> Option<String> {
    use SpannerEvent::*;
    let event = match event {
        Event::Spanner(event) => event,
        Event::Raft(event) => return raft_phrases::phrase(event),
    };
    Some(match event {
        Prepared { txn, at } => format!("prepares {txn} at timestamp {}", ms(*at)),
        Committed { txn, at, .. } => format!("commits {txn} at timestamp {}", ms(*at)),
        Released { txn, at, earliest } if earliest > at => {
            format!("releases {txn}: it is now sure that the time {} has passed", ms(*at))
        }
        Released { txn, at, .. } => {
            format!("releases {txn} without waiting: it does not know that the time {} has passed", ms(*at))
        }
        Applied { txn, at: Some(at) } => format!("applies {txn} at timestamp {}", ms(*at)),
        ReadWaits { txn, at, writer } => {
            format!("lets the read {txn} wait: {writer} may write at or before timestamp {}", ms(*at))
        }
        Served { txn, at, .. } => format!("serves the read {txn} as of timestamp {}", ms(*at)),
        Restarted { call, at } => {
            format!("restarts the read {call} at timestamp {}: that version may be in its past", ms(*at))
        }
        Answered { call, at, lists, .. } if lists.is_empty() => {
            format!("answers that {call} has timestamp {}", ms(*at))
        }
        Answered { call, at, request, lists } => {
            let reads: Vec<_> = request
                .reads()
                .iter()
                .zip(lists)
                .map(|(key, list)| format!("{}={list:?}", name(*key)))
                .collect();
            format!("answers {call} with {}, as of timestamp {}", reads.join(" and "), ms(*at))
        }
        _ => return None,
    })
}
