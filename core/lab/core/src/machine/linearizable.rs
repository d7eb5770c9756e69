//! Checks that the clients' history of a user's replicated state machine is linearizable. The machine is its
//! own sequential specification: the checker searches for an order of the commands in which one copy of it
//! returns the observed outputs.
use std::{
    marker::PhantomData,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::OnceLock,
};

use synod_linearizability::{Call, Model, Options, Verdict, check_model};
use synod_protocol::{
    ClientCall, StateMachine, host::HostedReplica, replica::Replica, weight as estimated_bytes,
};

use super::checks::quoted;
use crate::{Promise, executions::Executions, promise::Judged, readable};

/// The step limit of the search. Each step copies the state, so the limit is lower than that for a register.
const MAX_STEPS: u64 = 2_000_000;

/// Returns the consistency guarantee that is checked after each run: one copy of the machine, given the
/// commands in an order that agrees with real time, would return the same outputs.
pub fn linearizable<N: HostedReplica>() -> Promise<N> {
    let name = "linearizability";
    let property = "Linearizability";
    // The closure formats a call as a line of the history's file.
    let promise = Promise::own(name, property, check_history::<N>, |call| {
        let returned = call.returned.as_ref();
        serde_json::json!({
            "client": call.client,
            "call": call.called,
            "command": serde_json::to_value(N::command_in(&call.request)).ok(),
            "return": returned.map(|(at, _)| at),
            "output": returned.and_then(|(_, response)| serde_json::to_value(N::output_in(response)).ok()),
        })
    });
    Promise { record_executions: Some(Executions::record), ..promise }
}

/// Returns `Kept` if the calls are linearizable, and `Broken` if they are not or the machine panics. Requests
/// that carry no command of the machine are left out.
fn check_history<N: Replica>(calls: &[&ClientCall<N>]) -> Judged {
    // A call without an output stays open while its client goes on, so each call counts as a client of its
    // own.
    let to_checker_call = |(client, call): (u64, &&ClientCall<N>)| {
        let returned =
            call.returned.as_ref().and_then(|(at, response)| Some((at.0, N::output_in(response)?.clone())));
        Some(Call { client, call: call.called.0, op: N::command_in(&call.request)?.clone(), returned })
    };
    let calls = Vec::from_iter((0..).zip(calls).filter_map(to_checker_call));

    let model = SequentialSpec::<N::Machine> { panic: OnceLock::new(), machine: PhantomData };
    let verdict = check_model(&model, &calls, &Options::default().steps(MAX_STEPS));
    if let Some(panic) = model.panic.into_inner() {
        return Judged::Broken(panic);
    }

    match verdict {
        Ok(Verdict::Linearizable { .. }) => {
            Judged::Kept(format!("an order of all {} commands explains every output", calls.len()))
        }
        Ok(Verdict::NotLinearizable(violation)) => Judged::Broken(violation.to_string()),
        Ok(Verdict::Unknown { why, .. }) => Judged::Undecided(why.to_string()),
        other => Judged::Undecided(format!("{other:?}")),
    }
}

/// Adapts a state machine to the linearizability checker.
struct SequentialSpec<M> {
    /// Describes the first panic of `apply`. The search tries only orders that a cluster could have chosen
    /// too, so such a panic is a real bug of the machine.
    panic: OnceLock<String>,
    machine: PhantomData<M>,
}

impl<M: StateMachine> Model for SequentialSpec<M> {
    type Op = M::Command;
    type Output = M::Output;
    type State = M;

    fn initial(&self) -> M {
        M::default()
    }

    fn step(&self, state: &M, command: &M::Command, observed: Option<&M::Output>, next_states: &mut Vec<M>) {
        if self.panic.get().is_some() {
            return;
        }
        let mut after = state.clone();
        match catch_unwind(AssertUnwindSafe(|| after.apply(command))) {
            Ok(output) => {
                // A call without an answer may have had any output.
                if observed.is_none_or(|observed| *observed == output) {
                    next_states.push(after);
                }
            }
            Err(_) => {
                _ = self.panic.set(format!(
                    "`apply` panics for {} in the state {}",
                    quoted(command),
                    quoted(state)
                ))
            }
        }
    }

    fn is_read_only(&self, command: &M::Command, _: Option<&M::Output>) -> bool {
        M::is_read_only(command)
    }

    fn heap_bytes(&self, state: &M) -> usize {
        estimated_bytes(state)
    }

    fn describe(&self, state: &M) -> String {
        readable(state)
    }
}
