//! Turns the steps of a tree into actions of its spec, as `tla/concurrency/SupervisorTrace.tla` reads them.
use serde_json::{Value as Json, json};
use synod_concurrency::{Config, Phase, Process, ProcessEvent as Event, View};

use super::Supervisor;
use crate::conform::{Conforms, NodeStep};

impl Conforms for Supervisor {
    const SPEC: &'static str = "concurrency/Supervisor";

    /// Returns `None`: the spec models every configuration.
    fn unsupported_reason(_: &Config, _: u32) -> Option<&'static str> {
        None
    }

    fn constants(config: &Config, _: u32) -> Vec<(&'static str, Json)> {
        let mut tree = json!({});
        for (id, spec) in &config.tree {
            let shutdown = match spec.shutdown {
                None => "infinity",
                Some(limit) if limit.is_zero() => "brutal_kill",
                Some(_) => "limit",
            };
            tree[id.to_string()] = json!({
                "parent": spec.parent.map_or("none".to_owned(), |parent| parent.to_string()),
                "rank": id.0,
                "restart": spec.restart,
                "shutdown": shutdown,
                "strategy": spec.strategy,
                "intensity": spec.intensity,
            });
        }
        vec![("Tree", tree)]
    }

    /// Returns one action for each event of the step, paired with the index of the event's effect.
    fn actions(step: &NodeStep<'_, Process>) -> Vec<(usize, Json)> {
        let action = |(at, name, event): (usize, &str, &Event)| {
            let mut action = json!({ "action": name });
            match event {
                Event::Spawned { link, .. } | Event::Refused { link, .. } => action["link"] = json!(link),
                Event::Terminates { reason } | Event::Exited { reason } | Event::Crashed { reason } => {
                    action["reason"] = json!(reason);
                }
                Event::Starts { child }
                | Event::ChildStarted { child, .. }
                | Event::StartFailed { child }
                | Event::Stops { child }
                | Event::Kills { child }
                | Event::ChildStopped { child }
                | Event::Restarts { child, .. }
                | Event::GivesUp { child }
                | Event::LetsGo { child } => action["child"] = json!(child.to_string()),
                Event::Ready { .. } | Event::Killed | Event::Expired => {}
            }
            (at, action)
        };
        step.events().map(action).collect()
    }

    /// Returns the state after a step, which the spec's variables must match.
    fn post_state(view: &View) -> Json {
        json!({ "life": view.life, "alive": view.phase != Phase::Dead, "restarts": view.restarts })
    }
}
