//! Each call of a client proposes a value, and is answered with the value that was chosen. The promise is that all answers name
//! the same value, and that somebody had proposed it.
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use synod_protocol::ClientId;
use synod_simulator::ClientCall;

use super::PaxosNode;
use crate::promise::{Judged, Promise};

/// A value that nobody else proposes, so that an answer shows whose was chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Proposal {
    pub client: ClientId,
    /// Which of its client's calls this is.
    pub nth: u64,
}

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}'s {}", self.client, self.nth)
    }
}

pub(super) fn promise() -> Promise<PaxosNode> {
    Promise::own("consensus", "Consensus", judge, line)
}

/// A call, as the file with the history has it.
fn line(call: &ClientCall<PaxosNode>) -> Json {
    json!({ "client": call.client, "call": call.called, "proposes": call.request, "returned": call.returned })
}

/// All answers name one value, and somebody proposed it before the first answer. This is the linearizability of an object that
/// keeps the first value it is offered.
fn judge(calls: &[&ClientCall<PaxosNode>]) -> Judged {
    let mut answers = calls.iter().filter_map(|call| call.returned);
    let Some((first_answer, chosen)) = answers.clone().min_by_key(|(at, _)| *at) else {
        return Judged::Kept("nobody was told anything".into());
    };
    if let Some((_, other)) = answers.find(|(_, other)| *other != chosen) {
        return Judged::Broken(format!(
            "somebody was told that {chosen} is chosen, and somebody that {other} is"
        ));
    }
    let proposed = |call: &&&ClientCall<PaxosNode>| call.request == chosen && call.called <= first_answer;
    match calls.iter().find(proposed) {
        Some(_) => Judged::Kept(format!("all of {} calls agree on {chosen}", calls.len())),
        None => Judged::Broken(format!("{chosen} was chosen before anybody proposed it")),
    }
}
