//! Says in plain words what a server does, where an event's own caption is too terse for a student.
use synod_protocol::Step;
use synod_quorum::abd::AbdEvent;

use super::AbdNode;

pub(super) fn phrase(_: &Step<'_, AbdNode>, event: &AbdEvent) -> Option<String> {
    use AbdEvent::*;
    Some(match event {
        HeardValue { from, .. } => format!("counts the reply of {from}"),
        HeardStored { from, .. } => format!("counts the acknowledgement of {from}"),
        WritesBack { tag, .. } => format!("writes back the newest copy, which has tag {tag}"),
        Stored { tag, had, .. } if tag > had => format!("stores the value with tag {tag}"),
        Stored { tag, had, .. } | StoredOwn { tag, had, .. } if tag < had => {
            format!("keeps its value, whose tag {had} is newer")
        }
        Answered { tag, .. } => format!("answers the client: a quorum has tag {tag}"),
        _ => return None,
    })
}
