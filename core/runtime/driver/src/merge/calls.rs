//! Orders the calls of clients while the recordings of real nodes are merged. In a trace, a client has one
//! call open, and each call ends once.
//!
//! A node records an attempt when it receives it, and a response when it sends it. A paused node may thus
//! receive an attempt long after the call was answered, and two nodes may answer one call. The merge moves
//! such an attempt before the end of its call, and counts a second response as lost.
use std::collections::HashMap;

use serde_json::{Value as Json, json};

use super::kind_and_fields;

#[derive(Default)]
pub(super) struct CallOrder {
    /// The attempts that the trace does not have yet.
    attempts: HashMap<CallId, Vec<Attempt>>,
    /// The latest attempt of each client's open call.
    open: HashMap<u64, Json>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct CallId {
    client: u64,
    number: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Attempt {
    packet: u64,
    /// The node that took the attempt.
    via: u64,
}

fn call_and_attempt(fields: &Json) -> (CallId, Attempt) {
    let of_caller = |name| fields["caller"][name].as_u64().unwrap_or(0);
    let call = CallId { client: of_caller("client"), number: of_caller("number") };
    (call, Attempt { packet: fields["packet"].as_u64().unwrap_or(0), via: of_caller("via") })
}

fn call_of(step: &Json) -> CallId {
    let (_, fields) = kind_and_fields(step);
    let (call, _) = call_and_attempt(fields);
    call
}

impl CallOrder {
    /// Sees every step once before any is arranged.
    pub(super) fn scan(&mut self, step: &Json) {
        if let ("called", fields) = kind_and_fields(step) {
            let (call, attempt) = call_and_attempt(fields);
            self.attempts.entry(call).or_default().push(attempt);
        }
    }

    /// Returns the steps that stand for this one in the trace.
    pub(super) fn arrange(&mut self, step: Json) -> Vec<Json> {
        let (name @ ("called" | "returned"), fields) = kind_and_fields(&step) else { return vec![step] };
        let (call, attempt) = call_and_attempt(fields);
        let is_open = self.open.get(&call.client).is_some_and(|open| call_of(open) == call);

        let mut steps = Vec::new();
        if name == "called" {
            let attempts = self.attempts.get_mut(&call);
            // `late_attempts` has already moved this attempt forward.
            if attempts.and_then(|attempts| attempts.extract_if(.., |it| *it == attempt).next()).is_none() {
                return steps;
            }
            // A client that begins another call has given up on the open one.
            if let Some(open) = self.open.insert(call.client, step.clone())
                && !is_open
            {
                steps = self.late_attempts(&open);
                steps.push(json!({ "place": open["place"], "what": { "gave_up": { "caller": kind_and_fields(&open).1["caller"] } } }));
            }
        } else if !is_open {
            return vec![
                json!({ "place": "network", "what": { "dropped": { "packet": attempt.packet, "why": "down" } } }),
            ];
        } else if fields["answer"].get("Done").is_some() {
            // Only a result (`Done`) ends the call. A redirect leaves the call open.
            steps = self.open.remove(&call.client).map(|open| self.late_attempts(&open)).unwrap_or_default();
        }

        steps.push(step);
        steps
    }

    /// Returns a `called` step for each attempt of this call that the trace still lacks.
    fn late_attempts(&mut self, open: &Json) -> Vec<Json> {
        let called_step = |Attempt { packet, via }: Attempt| {
            let mut step = open.clone();
            step["what"]["called"]["packet"] = json!(packet);
            step["what"]["called"]["caller"]["via"] = json!(via);
            step
        };
        self.attempts.remove(&call_of(open)).into_iter().flatten().map(called_step).collect()
    }
}
