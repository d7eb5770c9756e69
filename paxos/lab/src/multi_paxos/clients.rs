//! Clients send commands of the store. In some runs they now and then wish for other acceptors, too. The store is linearizable
//! whoever the acceptors are.
use synod_kv::operation;
use synod_linearizability::{DataType, Operation};
use synod_paxos::multi::{self, Reconfiguration};
use synod_protocol::NodeId;
use synod_simulator::{ClientCall, Draws, KnobError, Tolerance};

use super::{MultiPaxosNode, Request};
use crate::{
    key_value,
    load::{Load, Words},
    promise::Promise,
};

pub(super) fn promise() -> Promise<MultiPaxosNode> {
    Promise::objects(DataType::KeyValue, operation_of)
}

/// The call as an operation of the store. `None` for a wish for other acceptors, which is not about the store.
fn operation_of(call: &ClientCall<MultiPaxosNode>) -> Option<Operation> {
    let multi::Request::Command(command) = &call.request else { return None };
    let returned = call.returned.as_ref().and_then(|(at, response)| match response {
        multi::Response::Output(output) => Some((*at, output)),
        // This is the answer to a wish that had used the same number, so the command was not carried out.
        _ => None,
    });
    Some(operation(call.client, command, call.called, returned))
}

/// With `load.churn = 5`, clients ask now and then for three to five of the first five servers as acceptors; with `0`, never.
const CHURN: &str = "churn";
/// One in this many calls is a wish for other acceptors.
const ONE_IN: u64 = 15;
/// No client asks for fewer acceptors: of three, one may be lost.
const LEAST: u32 = 3;

/// From how many servers acceptors are drawn; 0: clients do not ask for others.
fn churn(words: &Words) -> Result<u32, KnobError> {
    let Some(value) = words.get(CHURN) else { return Ok(0) };
    let due = "of how many servers configurations are drawn, from 3 to 9, or 0";
    let wrong = || KnobError::Value { name: format!("load.{CHURN}"), value: value.clone(), due };
    value.parse().ok().filter(|servers| *servers == 0 || (LEAST..=9).contains(servers)).ok_or_else(wrong)
}

pub(super) fn load(words: &Words) -> Result<Load<MultiPaxosNode>, KnobError> {
    let servers = churn(words)?;
    let others: Words =
        words.iter().filter(|(name, _)| *name != CHURN).map(|(a, b)| (a.clone(), b.clone())).collect();
    let workload = key_value::read(&others).map_err(|error| match error {
        KnobError::Load { name, .. } => {
            KnobError::Load { name, known: "keys, skew, reads, values and churn" }
        }
        other => other,
    })?;
    Ok(Load::new(move |client, nth, draws| {
        if servers > 0 && draws.below(ONE_IN) == 0 {
            return wish(servers, draws);
        }
        workload.command(client, nth, || draws.bits()).into()
    }))
}

/// Half of the loads have wishes for other acceptors, if there are enough servers to choose from.
pub(super) fn drawn_load(nodes: u32, draws: &mut Draws) -> Words {
    let mut words = key_value::drawn(draws);
    if nodes >= LEAST && draws.chance(0.5) {
        words.insert(CHURN.to_owned(), nodes.to_string());
    }
    words
}

/// A majority of all servers may lack a majority of the acceptors, so no more than one server may be lost.
pub(super) fn tolerance(words: &Words, nodes: u32) -> Tolerance {
    let needed = churn(words)
        .ok()
        .filter(|servers| *servers > 0)
        .map(|_| nodes.saturating_sub(1).max(nodes.min(LEAST)));
    Tolerance { needed, ..Tolerance::default() }
}

/// A wish for some of these servers as acceptors. Half of the wishes are for a small quorum in phase 2, and some name the epoch
/// that they are to follow, which may not be the latest.
pub fn wish(servers: u32, draws: &mut Draws) -> Request {
    let mut members: Vec<NodeId> = (1..=servers).map(NodeId).collect();
    draws.shuffle(&mut members);
    members.truncate((u64::from(LEAST) + draws.below(u64::from(servers - LEAST) + 1)) as usize);
    let mut wish = Reconfiguration::to(members);
    if draws.chance(0.5) {
        wish.quorums.phase_2 = wish.members.len() + 1 - wish.quorums.phase_1;
    }
    wish.after = draws.chance(0.3).then(|| 1 + draws.below(4));
    Request::Reconfigure(wish)
}
