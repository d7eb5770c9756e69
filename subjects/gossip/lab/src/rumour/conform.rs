//! Turns the steps of a site into actions of its spec, as `tla/gossip/RumourTrace.tla` reads them.
//!
//! The spec breaks ties between versions by the number of their site (`Seat`).
use serde_json::{Map, Value as Json, json};
use synod_gossip::rumour::{Config, Database, Request, RumourEvent, Update, View};
use synod_protocol::{Answer, Effect, Input};

use super::{Rumour, RumourNode};
use crate::conform::{
    Conforms, Context, Judge, NodeStep,
    audit::{check_response, short_json},
    names,
};

impl Conforms for Rumour {
    const SPEC: &'static str = "gossip/Rumour";

    /// The spec covers all variants, because a site may lose interest at any time.
    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (config.sites != nodes).then_some("its sites are not its nodes")
    }

    fn constants(_: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        let seats = names(nodes).into_iter().zip((1..).map(|seat: u32| json!(seat)));
        vec![("Server", json!(names(nodes))), ("Seat", Map::from_iter(seats).into())]
    }

    /// The updates of an action are those of the record or packet that follows its event.
    fn actions(step: &NodeStep<'_, RumourNode>) -> Vec<(usize, Json)> {
        let action = |(at, name, event): (usize, &str, &RumourEvent)| {
            let updates = match (event, step.effects.get(at + 1)) {
                (RumourEvent::LostInterest { update }, _) | (_, Some(Effect::Persist(update))) => &[*update],
                (_, Some(Effect::Send(_, message))) => message.updates(),
                _ => &[],
            };
            let updates: Vec<Json> = updates.iter().map(to_spec).collect();
            (at, json!({ "action": name, "updates": { "$set": updates } }))
        };
        step.events().map(action).collect()
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "items": view.items, "hot": view.hot })
    }

    fn on_disk(database: &Database) -> Json {
        json!({ "items": database.items.len() })
    }

    fn judge() -> Option<Box<dyn Judge<RumourNode>>> {
        Some(Box::new(Calls))
    }
}

/// Checks writes and responses against the requests, which the spec does not model.
struct Calls;

impl Judge<RumourNode> for Calls {
    fn effect(&mut self, at: &Context<'_, RumourNode>, effect: &Effect<RumourNode>) -> Result<(), String> {
        let Some(Input::Request(_, request)) = at.input else { return Ok(()) };
        // A delete writes an absent value, and a read writes nothing.
        let (key, written) = match *request {
            Request::Write { key, value } => (key, Some(Some(value))),
            Request::Delete { key } => (key, Some(None)),
            Request::Read { key } => (key, None),
        };
        match effect {
            Effect::Persist(update) if (update.key, Some(update.item.value)) != (key, written) => {
                Err(format!("writes {update} for the request {}", short_json(request)))
            }
            Effect::Reply(caller, Answer::Done(value)) => check_response(
                *caller,
                value,
                &written.unwrap_or(at.disk.get(key).and_then(|item| item.value)),
            ),
            _ => Ok(()),
        }
    }
}

/// Keys and values are strings, because TLC's integers have 32 bits.
fn to_spec(update: &Update) -> Json {
    let version = update.item.version;
    let value = update.item.value.map_or("deleted".into(), |it| it.to_string());
    json!({ "key": update.key.to_string(), "number": version.number, "seat": version.site.0, "value": value })
}
