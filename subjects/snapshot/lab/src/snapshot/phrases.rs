//! Says in plain words what a process does, where an event's own caption is too terse for a student.
use synod_protocol::Step;
use synod_snapshot::SnapshotEvent;

use super::{Event, SnapshotNode, display};

pub(super) fn phrase(_: &Step<'_, SnapshotNode>, event: &Event) -> Option<String> {
    use SnapshotEvent::*;
    Some(match event {
        Sent { messages } if messages.is_empty() => return None,
        Received { from, message, kept_by, sent } if !kept_by.is_empty() && sent.is_empty() => {
            format!("gets {message} from {from}, and records it as in flight")
        }
        Received { kept_by, .. } if !kept_by.is_empty() => return None,
        Sent { .. } | Received { .. } => display::describe(event).text_with_reason()?,
        Began { snapshot, state } => format!("begins snapshot {snapshot}, and records {state}"),
        Reported { .. } => "has finished recording".to_owned(),
        Complete { cut } => format!("completes snapshot {}: {}", cut.snapshot, display::sum(cut)),
        _ => return None,
    })
}
