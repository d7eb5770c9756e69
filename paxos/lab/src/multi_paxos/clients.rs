//! The workload: commands of the store and, in some runs, occasional reconfigurations. The store is
//! linearizable under any acceptors.
use synod_kv::operation;
use synod_linearizability::{DataType, Operation};
use synod_paxos::multi::{self, Reconfiguration};
use synod_protocol::NodeId;
use synod_simulator::{ClientCall, Draws, KnobError, Tolerance};

use super::{MultiPaxosNode, Request};
use crate::{
    key_value,
    load::{Load, WorkloadParams},
    promise::Promise,
};

/// Returns the consistency model that the clients' history is checked against.
pub(super) fn promise() -> Promise<MultiPaxosNode> {
    Promise::objects(DataType::KeyValue, operation_of)
}

/// Converts a call to an operation of the store. Returns `None` for a reconfiguration.
fn operation_of(call: &ClientCall<MultiPaxosNode>) -> Option<Operation> {
    let multi::Request::Command(command) = &call.request else { return None };
    let returned = call.returned.as_ref().and_then(|(at, response)| match response {
        multi::Response::Output(output) => Some((*at, output)),
        // This is the response to a reconfiguration with the same call number, so the command was not
        // executed.
        _ => None,
    });
    Some(operation(call.client, command, call.called, returned))
}

/// With `load.churn = 5`, clients occasionally ask for three to five of the first five servers as acceptors;
/// with `0`, never.
const CHURN: &str = "churn";
/// One in this many calls is a reconfiguration.
const RECONFIGURE_ONE_IN: u64 = 15;
/// The smallest number of acceptors that a client requests. Three tolerate one failure.
const MIN_ACCEPTORS: u32 = 3;

/// Returns the number of servers from which acceptors are drawn. With 0, there are no reconfigurations.
fn churn(params: &WorkloadParams) -> Result<u32, KnobError> {
    let Some(value) = params.get(CHURN) else { return Ok(0) };
    let expected = "the number of servers to draw acceptors from, from 3 to 9, or 0";
    let wrong = || KnobError::Value { name: format!("load.{CHURN}"), value: value.clone(), due: expected };
    value
        .parse()
        .ok()
        .filter(|servers| *servers == 0 || (MIN_ACCEPTORS..=9).contains(servers))
        .ok_or_else(wrong)
}

/// Builds the workload from a run's `load.*` parameters.
pub(super) fn load(params: &WorkloadParams) -> Result<Load<MultiPaxosNode>, KnobError> {
    let servers = churn(params)?;
    let others: WorkloadParams = params
        .iter()
        .filter(|(name, _)| *name != CHURN)
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    let workload = key_value::read(&others).map_err(|error| match error {
        KnobError::Load { name, .. } => {
            KnobError::Load { name, known: "keys, skew, reads, values and churn" }
        }
        other => other,
    })?;

    Ok(Load::new(move |client, nth, draws| {
        if servers > 0 && draws.below(RECONFIGURE_ONE_IN) == 0 {
            return wish(servers, draws);
        }
        workload.command(client, nth, || draws.bits()).into()
    }))
}

/// Half of the workloads have reconfigurations, if there are enough servers to choose from.
pub(super) fn random_workload(nodes: u32, draws: &mut Draws) -> WorkloadParams {
    let mut params = key_value::drawn(draws);
    if nodes >= MIN_ACCEPTORS && draws.chance(0.5) {
        params.insert(CHURN.to_owned(), nodes.to_string());
    }
    params
}

/// A majority of all servers may lack a majority of the acceptors, so no more than one server may be lost.
pub(super) fn tolerance(params: &WorkloadParams, nodes: u32) -> Tolerance {
    let reconfigures = churn(params).is_ok_and(|servers| servers > 0);
    let needed = reconfigures.then(|| nodes.saturating_sub(1).max(nodes.min(MIN_ACCEPTORS)));
    Tolerance { needed, ..Tolerance::default() }
}

/// Draws a reconfiguration to some of these servers. Half of them request a small quorum for phase 2, and
/// some name the epoch that they must follow, which may not be the latest.
pub fn wish(servers: u32, draws: &mut Draws) -> Request {
    let mut members: Vec<NodeId> = (1..=servers).map(NodeId).collect();
    draws.shuffle(&mut members);
    let size = u64::from(MIN_ACCEPTORS) + draws.below(u64::from(servers - MIN_ACCEPTORS) + 1);
    members.truncate(size as usize);

    let mut change = Reconfiguration::to(members);
    if draws.chance(0.5) {
        // This is the smallest phase 2 quorum that intersects every phase 1 quorum.
        change.quorums.phase_2 = change.members.len() + 1 - change.quorums.phase_1;
    }
    change.after = draws.chance(0.3).then(|| 1 + draws.below(4));
    Request::Reconfigure(change)
}
