//! Says which actions of `spec/Register.tla` each step of a node is.
use serde_json::{Value as Json, json};
use synod::{
    conform::{Conforms, NodeStep},
    protocol::{Answer, Effect},
};

use super::{PRIMARY, Register, Server};

impl Conforms for Register {
    /// `spec/RegisterTrace.tla` follows the runs, with `spec/RegisterTrace.follow.cfg`.
    const SPEC: &'static str = "spec/Register";

    /// Returns the spec actions of one step, each with the index of the effect that it stands for. A write to
    /// disk is `Put` at the primary and `Store` at a backup, and a successful reply is `Answer`.
    fn actions(step: &NodeStep<'_, Server>) -> Vec<(usize, Json)> {
        let action = |effect: &Effect<Server>| match effect {
            Effect::Persist(new) if step.node == PRIMARY => {
                Some(json!({ "action": "Put", "value": new.value.unwrap_or(0) }))
            }
            Effect::Persist(new) => Some(json!({ "action": "Store", "version": new.version })),
            Effect::Reply(_, Answer::Done(value)) => {
                Some(json!({ "action": "Answer", "value": value.unwrap_or(0) }))
            }
            _ => None,
        };
        step.effects.iter().enumerate().filter_map(|(index, effect)| Some((index, action(effect)?))).collect()
    }

    /// Returns the node's state after a step, which the trace spec compares with its own. An empty register
    /// has the value 0.
    fn post_state((version, value): &(u64, Option<i64>)) -> Json {
        json!({ "version": version, "value": value.unwrap_or(0) })
    }
}
