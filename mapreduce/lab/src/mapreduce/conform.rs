//! Turns the steps of MapReduce into actions of its spec, as `tla/mapreduce/MapReduceTrace.tla` reads them.
//!
//! The spec omits the contents of jobs, so a judge checks those.
//!
//! An action carries the attempt number as `n`, the handled message as `m`, and the worker's incarnation as
//! `life`.
use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use synod_mapreduce::{
    Attempt, Config, Ledger, MapReduceEvent, Message, Order, Record, Response, TaskId, View, sequential,
    text::TextJob,
};
use synod_protocol::{Answer, ClientId, Effect, Event, Input, NodeId};

use super::{COORDINATOR, MapReduce, MapReduceNode};
use crate::conform::{
    Conforms, Context, Judge, NodeStep,
    audit::{format_call, is_among},
};

impl Conforms for MapReduce {
    const SPEC: &'static str = "mapreduce/MapReduce";

    fn unsupported_reason(config: &Config, _: u32) -> Option<&'static str> {
        if config.coordinator != COORDINATOR {
            return Some("its coordinator is not the first node");
        }
        config.regions_survive.then_some("the output of its map tasks outlives their workers")
    }

    fn constants(config: &Config, _: u32) -> Vec<(&'static str, Json)> {
        let workers: Vec<String> = config.workers.iter().map(NodeId::to_string).collect();
        vec![("Worker", json!(workers))]
    }

    fn actions(step: &NodeStep<'_, MapReduceNode>) -> Vec<(usize, Json)> {
        let message = match step.input {
            Some(Input::Message(from, message)) => message_of(*from, step.node, message),
            _ => Json::Null,
        };
        step.events().filter_map(|(at, _, event)| Some((at, action_of(event, step, &message)?))).collect()
    }

    fn post_state(view: &View) -> Json {
        let attempt = view.attempt.map_or(0, |attempt| attempt.0);
        json!({ "jobs": view.jobs, "inProgress": view.in_progress, "attempt": attempt, "keeps": view.keeps })
    }

    fn on_disk(ledger: &Ledger<TextJob>) -> Json {
        json!({ "jobs": ledger.jobs().count(), "inProgress": ledger.in_progress().count() })
    }

    fn judge() -> Option<Box<dyn Judge<MapReduceNode>>> {
        Some(Box::new(Results::default()))
    }
}

/// Checks each result against a sequential run of its job, and against the job's completion in the
/// coordinator's records.
#[derive(Default)]
struct Results {
    /// The client and call number of each job that the coordinator has accepted.
    accepted: BTreeSet<(ClientId, u64)>,
}

impl Judge<MapReduceNode> for Results {
    fn effect(
        &mut self,
        at: &Context<'_, MapReduceNode>,
        effect: &Effect<MapReduceNode>,
    ) -> Result<(), String> {
        match effect {
            Effect::Persist(Record::Accepted { caller, job }) => {
                self.accepted.insert((caller.client, caller.number));
                let was_asked = at.asked(caller.client, caller.number).contains(job);
                if was_asked {
                    Ok(())
                } else {
                    Err(format!("accepts a job that differs from the request of {}", format_call(*caller)))
                }
            }
            Effect::Reply(caller, Answer::Done(Response::Finished(reported))) => {
                let of = (caller.client, caller.number);
                let is_open = at.disk.jobs().any(|(_, job)| (job.caller.client, job.caller.number) == of);
                if is_open || !self.accepted.contains(&of) {
                    return Err(format!("answers {} before its job is over", format_call(*caller)));
                }
                // The reported result must equal the sequential result of one of those requests.
                is_among(*caller, &**reported, at.asked(of.0, of.1).iter().map(sequential))
            }
            _ => Ok(()),
        }
    }
}

/// Returns an action with its arguments, so that the spec has no choice.
fn action_of(event: &MapReduceEvent, step: &NodeStep<'_, MapReduceNode>, message: &Json) -> Option<Json> {
    let action = event.action()?;
    Some(match event {
        MapReduceEvent::Accepted { job, maps, reduces, .. } => {
            json!({ "action": action, "job": job, "maps": maps, "reduces": reduces })
        }
        MapReduceEvent::GaveUp { job } => json!({ "action": action, "job": job }),
        MapReduceEvent::Assigned { task, attempt, worker, .. } => {
            let node = worker.node.to_string();
            let life = worker.life;
            json!({ "action": action, "n": attempt, "task": to_spec(*task), "worker": node, "life": life })
        }
        MapReduceEvent::LostWorker { worker, .. } => {
            json!({ "action": action, "worker": worker.node.to_string(), "life": worker.life })
        }
        MapReduceEvent::Booted { life } => json!({ "action": action, "life": life }),
        MapReduceEvent::Forgot { .. } => {
            let Some(Input::Message(_, Message::Forget { before })) = step.input else { return None };
            json!({ "action": action, "before": before })
        }
        MapReduceEvent::Committed { .. } | MapReduceEvent::Killed { .. } | MapReduceEvent::Began { .. } => {
            json!({ "action": action, "m": message })
        }
        MapReduceEvent::GaveWay { attempt, .. }
        | MapReduceEvent::HasRead { attempt, .. }
        | MapReduceEvent::Done { attempt, .. }
        | MapReduceEvent::Crashed { attempt, .. } => json!({ "action": action, "n": attempt }),
        _ => return None,
    })
}

/// Converts a message for the spec. Returns null if the spec has no such message.
fn message_of(from: NodeId, to: NodeId, message: &Message<TextJob>) -> Json {
    let report = |kind, life: u64, attempt: Attempt| json!({ "type": kind, "n": attempt, "from": from.to_string(), "life": life });
    match message {
        Message::Assign(Order { attempt, task, sources, .. }) => {
            let maps: Vec<usize> = (1..=sources.len()).collect();
            json!({ "type": "Assign", "n": attempt, "task": to_spec(*task), "worker": to.to_string(), "maps": { "$set": maps } })
        }
        Message::Completed { life, attempt, .. } => report("Completed", *life, *attempt),
        Message::Failed { life, attempt, .. } => report("Failed", *life, *attempt),
        _ => Json::Null,
    }
}

/// The spec counts tasks from 1.
fn to_spec(task: TaskId) -> Json {
    json!({ "job": task.job, "phase": task.phase, "number": task.number + 1 })
}
