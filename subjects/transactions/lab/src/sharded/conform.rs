//! Turns the steps of servers into actions of `tla/sharded/Sharded.tla`, in which a group is one atomic
//! server.
//!
//! An entry takes effect when the first server of its group applies it. The other servers must apply it with
//! the same outcome. The field `number` of an action counts configurations, or beside a client that client's
//! calls.
use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use synod_protocol::{Effect, Event as _};
use synod_transactions::sharded::{MAX_SHARDS, ShardEvent};

use super::{Config, Event, Sharded, ShardedNode, View};
use crate::conform::{Conforms, NodeStep};

impl Conforms for Sharded {
    const SPEC: &'static str = "sharded/Sharded";

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(_: &Config, _: u32) -> Option<&'static str> {
        None
    }

    fn constants(config: &Config, _: u32) -> Vec<(&'static str, Json)> {
        let first = config.first().owners.into_iter().zip(0..);
        vec![
            ("Group", (1..=config.groups()).collect()),
            ("Shard", (0..config.shards).collect()),
            ("First", first.map(|(group, shard)| json!({ "shard": shard, "group": group })).collect()),
        ]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, ShardedNode>) -> Vec<(usize, Json)> {
        let action = |effect: &Effect<ShardedNode>| match effect {
            Effect::Event(Event::Applied { group, index, event, .. }) => {
                let mut action = action(event);
                action["group"] = json!(group);
                action["index"] = json!(index);
                Some(action)
            }
            Effect::Event(Event::Controller(event)) => Some(action(event)),
            // The validator assigns a record to the action just before it in its step, and drops that action
            // if a crash loses the record. Raft's records do not belong to the spec's actions, so each gets a
            // placeholder, which `postprocess` removes.
            Effect::Persist(_) => Some(json!({ "action": "Log" })),
            _ => None,
        };
        step.effects.iter().enumerate().filter_map(|(at, effect)| Some((at, action(effect)?))).collect()
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        let set = |bits: u64| json!({ "$set": Vec::from_iter((0..MAX_SHARDS).filter(|shard| bits >> shard & 1 == 1)) });
        json!({ "serving": set(view.serving), "frozen": set(view.frozen) })
    }

    /// Keeps the first application of each entry. A later one stays only if it differs, as `Diverge`, which
    /// the spec does not allow.
    fn postprocess(mut actions: Vec<(u64, Json)>) -> Vec<(u64, Json)> {
        let mut applied = BTreeMap::new();
        actions.retain_mut(|(_, action)| {
            let Some(position) = action["group"].as_u64().zip(action["index"].as_u64()) else {
                // An action without a position in a log is kept only if it is an order of the controller.
                return action["action"].as_str().is_some_and(|name| name.starts_with("Order"));
            };
            let outcome = ["action", "shard", "number", "call", "owners"].map(|field| action[field].clone());
            match applied.insert(position, outcome.clone()) {
                None => true,
                Some(first) => {
                    action["action"] = json!("Diverge");
                    first != outcome
                }
            }
        });
        actions
    }
}

/// Converts an event. One that changes nothing has no spec action, so it keeps its own name, and the trace
/// spec checks that it was justified.
fn action(event: &ShardEvent) -> Json {
    use ShardEvent::*;
    let mut action = match event {
        Proposed { number, owners, .. } => json!({ "number": number, "owners": owners }),
        Finished { number } => json!({ "number": number }),
        Denied { .. } => json!({}),
        OrderedFreeze { shard, number, group }
        | OrderedInstall { shard, number, group }
        | OrderedDelete { shard, number, group } => {
            json!({ "shard": shard, "number": number, "group": group })
        }
        Froze { shard, number }
        | Installed { shard, number }
        | Deleted { shard, number }
        | ReportedAgain { shard, number }
        | IgnoredOldOrder { shard, number } => json!({ "shard": shard, "number": number }),
        Executed { shard, client, number }
        | Read { shard, client, number }
        | Recognised { shard, client, number }
        | TurnedAway { shard, client, number } => {
            json!({ "shard": shard, "call": { "client": client.to_string(), "number": number, "shard": shard } })
        }
    };
    action["action"] = json!(event.action().unwrap_or(event.name()));
    action
}
