//! Says in plain words what a server does, where an event's own caption is too terse for a student.
use synod_byzantine::bracha::BrachaEvent;
use synod_protocol::Step;

use super::BrachaNode;

pub(super) fn phrase(_: &Step<'_, BrachaNode>, event: &BrachaEvent<u64>) -> Option<String> {
    use BrachaEvent::*;
    Some(match event {
        Broadcast { name, value } => format!("broadcasts the value {value} as {name}"),
        Echoed { name, value } => format!("echoes the value {value} for {name}"),
        Ready { name, value } => format!("is ready for the value {value} in {name}"),
        Delivered { name, value } => format!("delivers the value {value} for {name}"),
        _ => return None,
    })
}
