//! Turns the steps of a run into actions of the specs `Retry` and `Breaker`, as `tla/rpc/RetryTrace.tla`
//! reads them.
//!
//! An action names a call or a job by its node's serial number, and an attempt by its position within the
//! call. The field `is` carries a circuit breaker's state after the event.
use serde_json::{Map, Value as Json, json};
use synod_protocol::{Answer, Effect, NodeId};
use synod_rpc::{Config, Ledger, Message, Receipt, Rpc, RpcEvent, View};

use super::RemoteCalls;
use crate::conform::{Conforms, Context, Judge, NodeStep, audit::short_json};

impl Conforms for RemoteCalls {
    const SPEC: &'static str = "rpc/Retry";

    fn module_of(action: &str) -> &'static str {
        if ["Admit", "Reject", "Report", "Tick"].contains(&action) { "Breaker" } else { "Retry" }
    }

    /// Returns why runs with these settings cannot be validated, or `None` if they can.
    fn unsupported_reason(config: &Config, _: u32) -> Option<&'static str> {
        (config.breaker_probes > i32::MAX as u32).then_some("its number of probes is too large for TLC")
    }

    /// The trace names the calls, serial numbers and tickets itself, so their sets are empty.
    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        let layer = |node: u32| (NodeId(node).to_string(), json!(node.min(config.layers + 1)));
        vec![
            ("Layer", Map::from_iter((1..=nodes).map(layer)).into()),
            ("Semantics", json!(config.semantics)),
            ("MaxAttempts", json!(config.attempts.min(i32::MAX as u32))),
            ("Workers", json!(config.workers)),
            ("Failures", json!(config.breaker.unwrap_or(0))),
            ("Probes", json!(config.breaker_probes)),
            ("Call", json!([])),
            ("Serial", json!([])),
            ("Ticket", json!([])),
        ]
    }

    /// Returns a step's spec actions, each with the index of the effect that reports it.
    fn actions(step: &NodeStep<'_, Rpc>) -> Vec<(usize, Json)> {
        let describe = |(at, action, event): (usize, &str, &RpcEvent)| {
            let mut json = arguments(*event);
            json["action"] = json!(action);
            if let Some(call) = event.call() {
                json["call"] = json!(call.to_string());
            }
            (at, json)
        };
        step.events().map(describe).collect()
    }

    /// Returns the state that is compared with the spec's after each step.
    fn post_state(view: &View) -> Json {
        json!({ "calls": view.calls, "tripped": view.tripped, "running": view.running, "executed": view.executed })
    }

    fn on_disk(ledger: &Ledger) -> Json {
        json!({ "executed": ledger.executed })
    }

    fn judge() -> Option<Box<dyn Judge<Rpc>>> {
        Some(Box::new(Outputs))
    }
}

fn arguments(event: RpcEvent) -> Json {
    let describe =
        |receipt: Receipt| json!({ "server": receipt.server.to_string(), "number": receipt.number });
    match event {
        RpcEvent::Opened { serial, .. }
        | RpcEvent::Ended { serial, outcome: Err(_), .. }
        | RpcEvent::Began { job: serial, .. }
        | RpcEvent::Executed { job: serial, .. } => json!({ "serial": serial }),
        RpcEvent::Ended { serial, outcome: Ok(receipt), .. } => {
            json!({ "serial": serial, "receipt": describe(receipt) })
        }
        RpcEvent::Replayed { receipt, .. } => json!({ "receipt": describe(receipt) }),
        RpcEvent::Attempted { attempt, to, .. } | RpcEvent::Admitted { attempt, to } => {
            json!({ "serial": attempt.serial, "nth": attempt.nth, "to": to.to_string() })
        }
        RpcEvent::Reported { to, attempt, ok, is, .. } => {
            json!({ "serial": attempt.serial, "nth": attempt.nth, "to": to.to_string(), "ok": ok, "is": is })
        }
        RpcEvent::Ticked { to, is, .. } => json!({ "to": to.to_string(), "is": is }),
        RpcEvent::Rejected { to } => json!({ "to": to.to_string() }),
        RpcEvent::Settled { .. } | RpcEvent::Ignored { .. } | RpcEvent::Refused { .. } => json!({}),
    }
}

/// Checks that each attempt and receipt that a node sends matches the arguments of its spec action.
struct Outputs;

impl Judge<Rpc> for Outputs {
    fn effect(&mut self, at: &Context<'_, Rpc>, effect: &Effect<Rpc>) -> Result<(), String> {
        let expected = match at.action.copied() {
            Some(
                RpcEvent::Ended { call, outcome: Ok(receipt), .. } | RpcEvent::Replayed { call, receipt },
            ) => Some((call, receipt)),
            Some(RpcEvent::Executed { call, .. }) => {
                Some((call, Receipt { server: at.node, number: at.disk.executed }))
            }
            _ => None,
        };
        let is_explained = match *effect {
            Effect::Send(to, Message::Try { call, attempt, .. }) => {
                at.action == Some(&RpcEvent::Attempted { call, attempt, to })
            }
            Effect::Send(_, Message::Answer { call, outcome: Ok(receipt), .. }) => {
                expected == Some((call, receipt))
            }
            Effect::Reply(to, Answer::Done(Ok(receipt))) => expected.is_some_and(|(call, expected)| {
                (call.client, call.number, expected) == (to.client, to.number, receipt)
            }),
            _ => true,
        };
        if is_explained {
            Ok(())
        } else {
            Err(format!("sends {}, which its action does not explain", short_json(effect)))
        }
    }
}
