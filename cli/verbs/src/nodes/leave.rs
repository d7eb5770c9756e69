//! Handles `synod call` for nodes that have left a SWIM group or a Chord ring.
//!
//! Such a node still takes calls, and its status says that it has left.
use std::time::Duration;

use anyhow::anyhow;
use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_runtime::{CallError, Client, Config, proto::CallResponse};

use super::client::failure;
use crate::{exit::Exit, failure::Failure};

/// Without `--timeout`, a Chord node gets this long to hand over its keys. It takes four rounds of up to
/// three seconds even if it has none.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(120);

/// Makes a call. `timeout` is the user's, if there is one.
pub(super) fn call(
    client: &mut Client,
    config: &Config,
    json: &str,
    is_pinned: bool,
    timeout: Option<Duration>,
) -> Result<CallResponse, Failure> {
    let request: Json = serde_json::from_str(json).unwrap_or_default();
    let time = timeout.unwrap_or(super::client::CALL_TIMEOUT);
    let outcome = client.request(json, time);

    // A SWIM node that has left answers with an empty list, because it no longer follows the group.
    if request == "Members" && is_empty_list(&outcome) {
        let nodes = nodes_of("swim", client);
        if !nodes.is_empty() {
            return ask_a_member(config, &nodes, json, is_pinned, time);
        }
    }

    // A Chord node leaves the ring at once, but answers only when it may be stopped.
    if let Err(CallError::Unknown(_)) = outcome
        && let Some(id) = request["Leave"]["node"].as_u64().and_then(|id| id.try_into().ok())
        && nodes_of("chord", client).contains(&(NodeId(id), true))
    {
        if timeout.is_none() {
            eprintln!("n{id} has left the ring; waiting until it has handed over its keys");
            match client.request(json, HANDOVER_TIMEOUT) {
                Err(CallError::Unknown(_)) => {}
                outcome => return outcome.map_err(failure),
            }
        }
        let error = anyhow!(
            "n{id} has left the ring, but may still have keys to hand over. Keep it running, and repeat the call \
             until it is done"
        );
        return Err(Failure { exit: Exit::Inconclusive, error });
    }
    outcome.map_err(failure)
}

fn is_empty_list(outcome: &Result<CallResponse, CallError>) -> bool {
    matches!(outcome, Ok(response) if response.json == "[]")
}

/// Returns the reachable nodes that run this algorithm, and whether each has left.
fn nodes_of(algorithm: &str, client: &Client) -> Vec<(NodeId, bool)> {
    let mut nodes = Vec::new();
    for status in client.statuses().into_iter().flatten() {
        if status.algorithm == algorithm {
            let view: Json = serde_json::from_str(&status.view).unwrap_or_default();
            nodes.push((NodeId(status.id), view["has_left"] == true));
        }
    }
    nodes
}

fn ask_a_member(
    config: &Config,
    nodes: &[(NodeId, bool)],
    json: &str,
    is_pinned: bool,
    timeout: Duration,
) -> Result<CallResponse, Failure> {
    let no_list = |why: &str| Failure { exit: Exit::Violated, error: anyhow!("{why}") };
    if is_pinned {
        return Err(no_list(
            "this node has left the group, and has no list; ask another, or leave out --node",
        ));
    }
    for (node, has_left) in nodes {
        if !has_left {
            let outcome = Client::at(config, *node)?.request(json, timeout);
            if outcome.is_ok() && !is_empty_list(&outcome) {
                return outcome.map_err(failure);
            }
        }
    }
    Err(no_list("every node that answers has left the group; `synod call join --node N` brings one back"))
}
