//! Says in plain words what a process does, where an event's own caption is too terse for a student.
use synod_broadcast::BroadcastEvent;
use synod_protocol::Step;

use super::BroadcastNode;

pub(super) fn phrase(_: &Step<'_, BroadcastNode>, event: &BroadcastEvent) -> Option<String> {
    let BroadcastEvent::Waits { message } = event else { return None };
    Some(format!("buffers {message}: an earlier message is missing"))
}
