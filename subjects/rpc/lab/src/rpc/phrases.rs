//! Says in plain words what a caller or a server does, where an event's own caption is too terse for a
//! student.
use synod_protocol::Step;
use synod_rpc::{Failure, Rpc, RpcEvent};

pub(super) fn phrase(_: &Step<'_, Rpc>, event: &RpcEvent) -> Option<String> {
    use RpcEvent::*;
    Some(match event {
        Attempted { call, attempt, to } if attempt.nth == 1 => format!("sends call {call} to {to}"),
        Attempted { attempt, .. } => format!("makes attempt {}", attempt.nth),
        Settled { call, failure: Some(Failure::TimedOut), .. } => format!("times out on call {call}"),
        Ended { call, outcome: Ok(_), .. } => format!("passes the result of {call} to the client"),
        Ended { call, outcome: Err(why), .. } => {
            format!("gives up on {call}, with the error “{}”", why.as_str())
        }
        Executed { call, .. } => format!("executes call {call}"),
        Replayed { call, receipt } => {
            format!("finds {call} in its table, and repeats receipt {}", receipt.number)
        }
        Refused { call, why } => format!("refuses {call}, with the error “{}”", why.as_str()),
        _ => return None,
    })
}
