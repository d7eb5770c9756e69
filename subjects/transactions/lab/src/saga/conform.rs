//! Turns the steps of a node into actions of `tla/saga/SagaTrace.tla`. The spec numbers the steps of a saga
//! from 1.
//!
//! Orchestration sends tasks as commands, and choreography passes them on in tokens; the spec has one message
//! for both. Outputs before a step's first event form the action `Resend`.
use serde_json::{Value as Json, json};
use synod_protocol::{Answer, Effect, Input, NodeId, link};
use synod_transactions::saga::{
    Change, Config, Outcome, Plan, Response, SagaEvent, SagaId, SagaMessage, Server, Step, Task, View,
};

use super::Saga;
use crate::conform::{Conforms, NodeStep};

impl Conforms for Saga {
    const SPEC: &'static str = "saga/Saga";

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(_: &Config, _: u32) -> Option<&'static str> {
        None
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        let names = (1..=nodes).map(|server| json!({ "server": server, "node": NodeId(server).to_string() }));
        vec![
            ("Names", names.collect()),
            ("Style", json!(config.style)),
            ("Marks", json!(config.marks)),
            ("Servers", json!(nodes)),
        ]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, Server>) -> Vec<(usize, Json)> {
        let mut actions = vec![(0, json!({ "action": "Resend" }))];
        actions.extend(step.events().map(|(at, name, event)| (at, action(step, name, event))));
        let ends: Vec<_> = actions.iter().skip(1).map(|(at, _)| *at).chain([step.effects.len()]).collect();
        for ((at, action), end) in actions.iter_mut().zip(ends) {
            let (sent, answers) = outputs(&step.effects[*at..end]);
            action["sent"] = json!({ "$set": sent });
            action["answers"] = json!({ "$set": answers });
        }
        if ["sent", "answers"].iter().all(|field| actions[0].1[*field]["$set"] == json!([])) {
            actions.remove(0);
        }
        actions
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "running": view.running })
    }
}

fn action(step: &NodeStep<'_, Server>, name: &str, event: &SagaEvent) -> Json {
    let handled = |saga, task| json!({ "action": name, "m": command(step.node, saga, task) });
    match (*event, step.input) {
        (SagaEvent::Began { saga }, Some(Input::Request(_, plan))) => {
            json!({ "action": name, "call": call(saga, plan) })
        }
        (SagaEvent::Did { id, .. } | SagaEvent::Refused { id, .. }, _) => {
            handled(id.saga, Task::Do(id.index))
        }
        (SagaEvent::Undid { id, .. } | SagaEvent::Stuck { id, .. }, _) => {
            handled(id.saga, Task::Undo(id.index))
        }
        (SagaEvent::Released { id }, _) => handled(id.saga, Task::Release(id.index)),
        (SagaEvent::Repeated { saga, task } | SagaEvent::Finished { saga, task }, _) => handled(saga, task),
        (SagaEvent::TimedOut { saga, .. }, _) => json!({ "action": name, "id": id(saga) }),
        (_, Some(Input::Message(_, reply))) => json!({ "action": name, "m": message(step.node, reply) }),
        _ => json!({ "action": name }),
    }
}

/// Returns the messages and the answers to clients. A token counts as sent when it is written to the outbox.
fn outputs(effects: &[Effect<Server>]) -> (Vec<Json>, Vec<Json>) {
    let mut sent = Vec::new();
    let mut answers = Vec::new();
    for effect in effects {
        match effect {
            Effect::Send(to, it) => sent.extend(message(*to, it)),
            Effect::Persist(record) => sent.extend(record.iter().filter_map(|change| match change {
                Change::Link(link::Record::Sent { to, body, .. }) => Some(command(*to, body.saga, body.task)),
                _ => None,
            })),
            Effect::Reply(caller, Answer::Done(response)) => {
                let op = match response {
                    Response::Completed { .. } => "Completed",
                    Response::Compensated => "Compensated",
                    Response::Invalid(_) => continue,
                };
                answers.push(
                    json!({ "id": id(SagaId { client: caller.client, number: caller.number }), "op": op }),
                );
            }
            _ => {}
        }
    }
    (sent, answers)
}

fn message(to: NodeId, message: &SagaMessage) -> Option<Json> {
    match message {
        SagaMessage::Command { saga, task, .. } => Some(command(to, *saga, *task)),
        SagaMessage::Reply { saga, task, outcome } => {
            let mut reply = command(to, *saga, *task);
            reply["type"] = json!(if *outcome == Outcome::Refused { "refused" } else { "done" });
            Some(reply)
        }
        SagaMessage::Relay(_) => None,
    }
}

fn command(to: NodeId, saga: SagaId, task: Task) -> Json {
    let task = json!({ "op": task.name(), "index": task.index().map_or(0, |index| u32::from(index) + 1) });
    json!({ "type": "task", "to": to.0, "id": id(saga), "task": task })
}

fn call(saga: SagaId, plan: &Plan) -> Json {
    let step = |step: &Step| {
        let kind = match step {
            Step::Read { .. } => "read",
            Step::Append { .. } => "append",
            Step::Take { .. } => "take",
            Step::Give { .. } => "give",
        };
        json!({ "kind": kind, "key": step.key() })
    };
    json!({ "id": id(saga), "steps": Vec::from_iter(plan.steps.iter().map(step)), "pivot": u32::from(plan.pivot) + 1 })
}

fn id(saga: SagaId) -> Json {
    json!({ "client": saga.client.0, "number": saga.number })
}
