//! `Call`, one entry in the history of a Maelstrom test: a client's request, its reply and its outcome.
//!
//! A second reply to a request is a warning. It is a violation if the two replies cannot both be true, and no
//! fault explains that.
use std::{fmt, sync::Arc, time::Duration};

use serde_json::{Map, Value};

use crate::{
    error_code::{KEY_DOES_NOT_EXIST, PRECONDITION_FAILED},
    message::truncate_for_report,
};

/// One request of a client, with its reply. Times are strictly increasing over a run, so they also give the
/// order of events.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Call {
    /// The logical client. A client whose call has an unknown outcome continues under a new number.
    pub process: u64,
    /// The index of the node that was asked.
    pub node: usize,
    /// The name of that node.
    pub node_name: String,
    /// The body of the request, without `msg_id`.
    pub request: Value,
    /// The body of the reply as JSON, unless the call timed out.
    pub reply: Option<Arc<str>>,
    /// How the call ended.
    pub outcome: Outcome,
    /// The time of the request.
    pub began: Duration,
    /// The time of the reply or the timeout.
    pub ended: Duration,
    /// Whether the call belongs to the reads at the end, after all faults were healed.
    pub is_final: bool,
}

/// How a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The reply is not an error.
    Ok,
    /// The reply is an error with this code, which says that the request did not take effect.
    Failed(u64),
    /// The call timed out, or its error leaves open whether it took effect.
    Unknown,
}

impl Outcome {
    /// Returns the outcome that a reply stands for.
    pub fn of(reply: &str) -> Outcome {
        // The protocol reserves a body's `type`, which is `kind` here, and an error's `code`.
        let fields = crate::message::ReservedFields::of(reply);
        match fields.code.as_u64() {
            _ if fields.kind != "error" => Outcome::Ok,
            // These are the codes that Maelstrom's protocol defines as definite errors.
            Some(code @ (1 | 10 | 11 | 12 | 14 | 20 | 21 | 22 | 30)) => Outcome::Failed(code),
            _ => Outcome::Unknown,
        }
    }
}

/// Says whether two replies to one request can both be true.
pub(crate) fn can_both_be_true(first: &str, second: &str) -> bool {
    let [one, other] = [first, second].map(|reply| {
        let mut body: Map<String, Value> = serde_json::from_str(reply).unwrap_or_default();
        body.remove("msg_id");
        Value::from(body)
    });
    // A read has no effect, and the state may change between its replies.
    let is_read = |body: &Value| {
        matches!(body["type"].as_str(), Some("read_ok" | "poll_ok" | "list_committed_offsets_ok"))
            || body["txn"].as_array().is_some_and(|operations| operations.iter().all(|it| it[0] == "r"))
    };
    match (Outcome::of(first), Outcome::of(second)) {
        (Outcome::Unknown, _) | (_, Outcome::Unknown) | (Outcome::Failed(_), Outcome::Failed(_)) => true,
        _ => one == other || is_read(&one) || is_read(&other),
    }
}

impl Call {
    /// Returns the type of the request.
    pub fn kind(&self) -> &str {
        self.request["type"].as_str().unwrap_or_default()
    }

    /// Says whether the call has this type and succeeded.
    pub fn is_ok(&self, kind: &str) -> bool {
        self.outcome == Outcome::Ok && self.kind() == kind
    }

    /// Says whether the node served the call. In a key–value store, a missing key (code 20) and a failed
    /// comparison (22) count too.
    pub fn is_served(&self) -> bool {
        match (self.outcome, self.kind()) {
            (Outcome::Failed(KEY_DOES_NOT_EXIST), "read") => self.request.get("key").is_some(),
            (Outcome::Ok, _) | (Outcome::Failed(KEY_DOES_NOT_EXIST | PRECONDITION_FAILED), "cas") => true,
            _ => false,
        }
    }

    /// Parses the reply, or returns null. Replies are kept as text, because those of sets grow with the run.
    pub fn body(&self) -> Value {
        self.reply.as_deref().and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }
}

/// Prints a body as its type and its other fields: `cas {"from":1,"key":0,"to":2}`.
pub(crate) fn summarise_body(body: &Value) -> String {
    let mut fields = body.as_object().cloned().unwrap_or_default();
    let kind = fields.remove("type").unwrap_or_default();
    fields.retain(|name, _| name != "msg_id" && name != "in_reply_to");
    let kind = kind.as_str().unwrap_or("(no type)");
    truncate_for_report(&if fields.is_empty() {
        kind.to_owned()
    } else {
        format!("{kind} {}", Value::from(fields))
    })
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reply = if self.reply.is_some() { summarise_body(&self.body()) } else { "timeout".into() };
        let began = self.began.as_secs_f64();
        let ended = self.ended.as_secs_f64();
        write!(
            f,
            "{began:7.3} to {ended:.3} s  {}: {} → {reply}",
            self.node_name,
            summarise_body(&self.request)
        )
    }
}
