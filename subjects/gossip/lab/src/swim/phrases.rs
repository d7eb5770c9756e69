//! Says in plain words what a member does, where an event's own caption is too terse for a student.
use synod_gossip::swim::{State, SwimEvent};
use synod_protocol::Step;

use super::SwimNode;

pub(super) fn phrase(_: &Step<'_, SwimNode>, event: &SwimEvent) -> Option<String> {
    use SwimEvent::*;
    Some(match event {
        Learned { member, status } => {
            format!("hears that {member} {} in incarnation {}", predicate(status.state), status.incarnation)
        }
        Refuted { accusation } => format!(
            "hears that it {}, and refutes that with incarnation {}",
            predicate(accusation.state),
            accusation.incarnation.saturating_add(1)
        ),
        _ => return None,
    })
}

fn predicate(state: State) -> &'static str {
    match state {
        State::Alive => "is alive",
        State::Suspect => "is suspected",
        State::Failed => "has failed",
        State::Left => "has left",
        State::Unknown => "is unknown",
    }
}
