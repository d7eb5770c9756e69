//! Generates and checks Maelstrom's `echo` workload, in which each request must come back with its payload.
//!
//! A node that was killed or paused may miss requests.
use serde_json::json;

use super::{Requests, Workload};
use crate::{Call, Findings, Test};

pub(super) struct Echo;

impl Workload for Echo {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn properties(&self) -> Vec<String> {
        vec!["Echo Returns the Payload".into()]
    }

    fn requests(&self, _: &Test) -> Requests {
        Box::new(|random| json!({"type": "echo", "echo": format!("payload {}", random.below(1000))}))
    }

    /// A timeout is a violation, unless a fault has stopped the node.
    fn needs_every_reply(&self) -> bool {
        true
    }

    fn reply_fields(&self, _request_type: &str) -> Option<&'static [&'static str]> {
        Some(&["echo"])
    }

    /// Reports each bad reply with the kind of violation, the index of its call, and a description.
    fn check(&self, calls: &[Call], findings: &mut Findings) {
        for (index, call) in calls.iter().enumerate().filter(|(_, call)| call.reply.is_some()) {
            if !call.is_ok("echo") {
                findings.violate("no echo", &[index], &|| "a request got an error".into());
            } else if call.body()["echo"] != call.request["echo"] {
                findings.violate("wrong echo", &[index], &|| "the reply has another payload".into());
            }
        }
    }
}
