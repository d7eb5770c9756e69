//! Turns the steps of a broadcast into actions of its spec, as `tla/broadcast/BroadcastTrace.tla` reads them.
use std::collections::BTreeMap;

use serde_json::{Map, Value as Json, json};
use synod_broadcast::{BroadcastEvent, BroadcastMessage, CausalMessage, Config, Dot, Log, ProcessId, View};
use synod_protocol::{Answer, Effect, Event, Input};

use super::{Broadcast, BroadcastNode};
use crate::conform::{
    Conforms, Context, Judge, NodeStep, are_all_nodes,
    audit::{check_response, format_call, short_json},
    names,
};

impl Conforms for Broadcast {
    const SPEC: &'static str = "broadcast/Broadcast";

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (!are_all_nodes(&config.members, nodes)).then_some("not all of its nodes are members of the group")
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        vec![("Server", json!(names(nodes))), ("Guarantee", json!(config.guarantee))]
    }

    /// The arguments of an action are in the effect after its event: the record of a delivery, or the packet
    /// that passes messages on.
    fn actions(step: &NodeStep<'_, BroadcastNode>) -> Vec<(usize, Json)> {
        let mut actions = Vec::new();
        for (at, effect) in step.effects.iter().enumerate() {
            let Effect::Event(event) = effect else { continue };
            let action = match (event, step.effects.get(at + 1)) {
                (
                    BroadcastEvent::Sent { .. } | BroadcastEvent::Delivered { .. },
                    Some(Effect::Persist(message)),
                ) => {
                    json!({ "action": event.action(), "message": to_spec(message) })
                }
                (
                    BroadcastEvent::PassedOn { to, .. },
                    Some(Effect::Send(_, BroadcastMessage::Messages(messages))),
                ) => {
                    let messages: Vec<Json> = messages.iter().map(to_spec).collect();
                    json!({ "action": event.action(), "to": to.to_string(), "messages": { "$set": messages } })
                }
                _ => continue,
            };
            actions.push((at, action));
        }
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "delivered": view.delivered })
    }

    fn on_disk(log: &Log<u64>) -> Json {
        json!({ "delivered": log.messages.len() })
    }

    fn judge() -> Option<Box<dyn Judge<BroadcastNode>>> {
        Some(Box::new(Bodies::default()))
    }
}

/// Checks records and replies against the clients' requests. The spec identifies messages only by their
/// clocks.
#[derive(Default)]
struct Bodies(BTreeMap<Dot, u64>);

impl Judge<BroadcastNode> for Bodies {
    fn effect(
        &mut self,
        at: &Context<'_, BroadcastNode>,
        effect: &Effect<BroadcastNode>,
    ) -> Result<(), String> {
        match (effect, at.input, at.action) {
            (Effect::Event(BroadcastEvent::Sent { message }), Some(Input::Request(_, body)), _) => {
                self.0.insert(*message, *body);
                Ok(())
            }
            (Effect::Persist(message), ..) if self.0.get(&message.dot()) != Some(&message.body) => {
                Err(format!("delivers {}, which no client asked to have broadcast", short_json(message)))
            }
            (Effect::Reply(caller, Answer::Done(reported)), _, Some(BroadcastEvent::Sent { message })) => {
                check_response(*caller, reported, message)
            }
            (Effect::Reply(caller, Answer::Done(_)), ..) => {
                Err(format!("answers {} without broadcasting anything", format_call(*caller)))
            }
            _ => Ok(()),
        }
    }
}

/// Converts a message for the spec: its sender, and how many messages of each server precede it, itself
/// included. Counts of 0 are omitted.
fn to_spec(message: &CausalMessage<u64>) -> Json {
    let server = |process: ProcessId| format!("n{}", process.0);
    let clock = message.clock.iter().map(|(process, counter)| (server(process), json!(counter)));
    json!({ "from": server(message.from), "clock": Map::from_iter(clock) })
}
