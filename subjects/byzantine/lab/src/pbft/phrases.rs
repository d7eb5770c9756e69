//! Says in plain words what a replica or a gateway does, where an event's own caption is too terse for a
//! student.
use synod_byzantine::pbft::Event;
use synod_protocol::Step;

use super::PbftNode;

pub(super) fn phrase(_: &Step<'_, PbftNode>, event: &Event) -> Option<String> {
    use Event::*;
    Some(match event {
        Entered { view, as_primary: true, .. } => format!("becomes the primary of view {view}"),
        Believed { client, number } => format!("has f + 1 equal replies to call {number} of {client}"),
        _ => return None,
    })
}
