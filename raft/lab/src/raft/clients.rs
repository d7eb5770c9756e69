//! The workload: commands of the store and, in some runs, membership changes and leadership transfers. The
//! store is linearizable under any members.
use synod_kv::{Command, operation};
use synod_linearizability::{DataType, Operation};
use synod_protocol::NodeId;
use synod_raft::{Request, Response};
use synod_simulator::{ClientCall, Draws, KnobError, Tolerance};

use super::FullNode;
use crate::{
    key_value,
    load::{Load, WorkloadParams},
    promise::Promise,
};

/// Returns the consistency model that the clients' history is checked against.
pub(super) fn promise() -> Promise<FullNode> {
    Promise::objects(DataType::KeyValue, operation_of)
}

fn operation_of(call: &ClientCall<FullNode>) -> Option<Operation> {
    let Request::Command(command) = &call.request else { return None };
    let operation = |returned| operation(call.client, command, call.called, returned);
    Some(match &call.returned {
        Some((at, Response::Output(output))) => operation(Some((*at, output))),
        // A client whose session has expired does not learn whether an earlier try took effect, so the
        // operation stays open.
        _ => operation(None),
    })
}

/// With `load.churn = 5`, clients occasionally ask for some of the first five servers as members.
const CHURN: &str = "churn";
/// A membership change requests at least `load.fewest_voters` voters.
const FEWEST_VOTERS: &str = "fewest_voters";
/// With `load.transfers = 5`, clients occasionally ask for one of the first five servers as the leader.
const TRANSFERS: &str = "transfers";
/// This many voters tolerate one failure.
const TOLERANT: u32 = 3;

/// Parses the parameter `load.NAME` as a number of servers. Returns `None` if it is absent or 0.
fn servers(params: &WorkloadParams, name: &str) -> Result<Option<u32>, KnobError> {
    let Some(value) = params.get(name) else { return Ok(None) };
    match value.parse() {
        Ok(0) => Ok(None),
        Ok(servers @ ..=99) => Ok(Some(servers)),
        _ => Err(KnobError::Value {
            name: format!("load.{name}"),
            value: value.clone(),
            due: "a number of servers up to 99, or 0",
        }),
    }
}

/// Returns the number of servers from which members are drawn, and the minimum number of voters.
fn churn(params: &WorkloadParams) -> Result<Option<(u32, u32)>, KnobError> {
    let min_voters = servers(params, FEWEST_VOTERS)?.unwrap_or(TOLERANT);
    Ok(servers(params, CHURN)?.map(|servers| (servers, min_voters.min(servers))))
}

pub(super) fn load(params: &WorkloadParams) -> Result<Load<FullNode>, KnobError> {
    let churn = churn(params)?;
    let transfers = servers(params, TRANSFERS)?;

    let mut others = params.clone();
    others.retain(|name, _| ![CHURN, FEWEST_VOTERS, TRANSFERS].contains(&name.as_str()));
    let known = "keys, skew, reads, values, churn, fewest_voters and transfers";
    let workload = key_value::read(&others).map_err(|error| match error {
        KnobError::Load { name, .. } => KnobError::Load { name, known },
        other => other,
    })?;

    Ok(Load::new(move |client, nth, draws| match (churn, transfers) {
        (Some((servers, min_voters)), _) if draws.below(12) == 0 => change(servers, min_voters, draws),
        (_, Some(servers)) if draws.below(25) == 0 => {
            Request::TransferLeadership(NodeId(1 + draws.below(servers.into()) as u32))
        }
        _ => workload.command(client, nth, || draws.bits()).into(),
    }))
}

/// Returns a random membership change, to at least `min_voters` voters and at most one learner.
fn change(servers: u32, min_voters: u32, draws: &mut Draws) -> Request<Command> {
    let mut voters: Vec<NodeId> = (1..=servers).map(NodeId).collect();
    draws.shuffle(&mut voters);
    let voter_count = min_voters as usize + draws.below(u64::from(servers - min_voters) + 1) as usize;
    let mut learners = voters.split_off(voter_count);
    learners.truncate(draws.below(2) as usize);
    Request::ChangeMembers { voters, learners }
}

/// Picks random workload parameters for one seed of a sweep.
pub(super) fn random_workload(nodes: u32, draws: &mut Draws) -> WorkloadParams {
    let mut params = key_value::drawn(draws);
    if draws.chance(0.5) {
        params.insert(CHURN.to_owned(), nodes.to_string());
        if nodes <= TOLERANT || draws.chance(0.25) {
            params.insert(FEWEST_VOTERS.to_owned(), "1".to_owned());
        }
    }

    if draws.chance(0.3) {
        params.insert(TRANSFERS.to_owned(), nodes.to_string());
    }
    params
}

/// A majority of all servers may lack a majority of the voters. So only as many may fail as the smallest set
/// of voters tolerates.
pub(super) fn tolerance(params: &WorkloadParams, nodes: u32) -> Tolerance {
    let needed = churn(params).ok().flatten().map(|(_, min_voters)| {
        let may_fail = min_voters.min(nodes).saturating_sub(1) / 2;
        nodes - may_fail
    });
    Tolerance { needed, ..Tolerance::default() }
}
