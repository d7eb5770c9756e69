//! Says in plain words what a server does, where an event's own caption is too terse for a student.
use synod_protocol::Step;
use synod_quorum::dynamo::DynamoEvent;

use super::DynamoNode;
use crate::key_value::short::name;

pub(super) fn phrase(_: &Step<'_, DynamoNode>, event: &DynamoEvent) -> Option<String> {
    use DynamoEvent::*;
    Some(match event {
        Stored { key, stands_in_for: Some(home), .. } => {
            format!("stands in for {home}, and keeps {} as a hint", name(*key))
        }
        Stored { key, .. } => format!("stores {}, as one of its homes", name(*key)),
        Acknowledged { stand_ins: 0, .. } => "has a quorum of homes, and answers".to_owned(),
        Acknowledged { .. } => "has a sloppy quorum, which counts a stand-in".to_owned(),
        _ => return None,
    })
}
