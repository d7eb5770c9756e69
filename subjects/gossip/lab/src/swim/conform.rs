//! Turns the steps of a member into actions of its spec, as `tla/gossip/SwimTrace.tla` reads them.
use serde_json::{Value as Json, json};
use synod_gossip::swim::{Config, Own, State, Status, SwimEvent, View};
use synod_protocol::{Answer, Effect, Input, NodeId};

use super::{Swim, SwimNode};
use crate::conform::{Conforms, Context, Judge, NodeStep, audit::format_call, names};

impl Conforms for Swim {
    const SPEC: &'static str = "gossip/Swim";

    /// The spec has no time, so it covers all periods and timeouts.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (config.addresses != nodes).then_some("its addresses are not its nodes")
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![("Server", json!(names(nodes))), ("Founder", json!(names(config.founders)))]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, SwimNode>) -> Vec<(usize, Json)> {
        let action = |(at, name, event): (usize, &str, &SwimEvent)| {
            let (member, status) = match *event {
                SwimEvent::Suspected { member, incarnation } => {
                    (member, Status { incarnation, state: State::Suspect })
                }
                SwimEvent::Confirmed { member, incarnation } => {
                    (member, Status { incarnation, state: State::Failed })
                }
                SwimEvent::Learned { member, status } => (member, status),
                SwimEvent::Refuted { accusation } => (step.node, accusation),
                _ => return (at, json!({ "action": name })),
            };
            (at, json!({ "action": name, "member": member.to_string(), "status": status }))
        };
        step.events().map(action).collect()
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!(view)
    }

    fn on_disk(own: &Own) -> Json {
        json!(own)
    }

    fn judge() -> Option<Box<dyn Judge<SwimNode>>> {
        Some(Box::new(Packets))
    }
}

/// Checks events and responses against the packets and the view. The spec has no packets: there, an update is
/// available once any member holds it.
struct Packets;

impl Judge<SwimNode> for Packets {
    fn effect(&mut self, at: &Context<'_, SwimNode>, effect: &Effect<SwimNode>) -> Result<(), String> {
        let was_told = |member: NodeId, status: Status| match at.input {
            Some(Input::Message(_, packet))
                if packet.updates.iter().any(|it| (it.member, it.status) == (member, status)) =>
            {
                Ok(())
            }
            _ => Err(format!("received no update saying that {member} is {status}")),
        };
        match effect {
            Effect::Event(SwimEvent::Learned { member, status }) => was_told(*member, *status),
            Effect::Event(SwimEvent::Refuted { accusation }) => was_told(at.node, *accusation),
            Effect::Reply(caller, Answer::Done(group)) => {
                let expected = if at.view.has_left { 0 } else { at.view.listed as usize + 1 };
                let wrong = || {
                    format!(
                        "answers {} with {} members, but its list has {expected}",
                        format_call(*caller),
                        group.len()
                    )
                };
                (group.len() == expected).then_some(()).ok_or_else(wrong)
            }
            _ => Ok(()),
        }
    }
}
