//! The workload: each call proposes a value and returns the chosen one. All responses must name the same
//! value, which a client must have proposed.
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use synod_protocol::ClientId;
use synod_simulator::ClientCall;

use super::PaxosNode;
use crate::promise::{Judged, Promise};

/// A unique value, so that a response shows whose proposal was chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Proposal {
    pub client: ClientId,
    /// The number of the client's call.
    pub nth: u64,
}

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}'s {}", self.client, self.nth)
    }
}

/// Returns the consistency model that the clients' history is checked against.
pub(super) fn promise() -> Promise<PaxosNode> {
    Promise::own("consensus", "Consensus", check_consensus, line)
}

/// Converts a call to a line of the history file.
fn line(call: &ClientCall<PaxosNode>) -> Json {
    json!({ "client": call.client, "call": call.called, "proposes": call.request, "returned": call.returned })
}

/// Checks that all responses name one value, which was proposed before the first response. This is the
/// linearizability of an object that keeps the first value it is offered.
fn check_consensus(calls: &[&ClientCall<PaxosNode>]) -> Judged {
    let mut answers = calls.iter().filter_map(|call| call.returned);
    let Some((first_answer, chosen)) = answers.clone().min_by_key(|(at, _)| *at) else {
        return Judged::Kept("no call returned".into());
    };
    if let Some((_, other)) = answers.find(|(_, other)| *other != chosen) {
        return Judged::Broken(format!(
            "one call returned {chosen} as the chosen value, but another returned {other}"
        ));
    }

    let was_proposed = calls.iter().any(|call| call.request == chosen && call.called <= first_answer);
    if was_proposed {
        Judged::Kept(format!("all {} calls agree on {chosen}", calls.len()))
    } else {
        Judged::Broken(format!("{chosen} was chosen before any client proposed it"))
    }
}
