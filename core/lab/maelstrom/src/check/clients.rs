//! The clients of `synod maelstrom check`, which model-checks a program.
//!
//! Each workload gets a fixed script of a few requests. `Clients::judge` passes each history that the search
//! reaches to the workload's checker, and collects its findings over the whole search.
use std::time::Duration;

use serde_json::{Value, json};

use super::{
    model::Operation,
    steps::{StepCache, TextId},
};
use crate::{Call, Findings, Outcome, Test, call::can_both_be_true, finding_kind::CONTRADICTORY_REPLIES};

/// An unanswered call ends at this time, which is after all other calls.
const UNANSWERED_END_MS: u64 = 1_000_000;

pub(super) struct Clients {
    test: Test,
    /// The request that each node gets after `init`.
    pub(super) setup: Option<Value>,
    /// The requests of each client, in order.
    pub(super) scripts: Vec<Vec<Value>>,
    /// The read that each node gets at the end, when the faults are over and the nodes have had time to
    /// converge.
    pub(super) last_read: Option<Value>,
    /// The kind and text of the first warning of each kind.
    pub(super) warnings: Vec<(String, String)>,
    /// The message of each violation that was found, with its property.
    pub(super) violations: Vec<(String, String)>,
    /// The types of the requests in all histories, and whether one of each type was served: it succeeded, or
    /// a key-value store reported a missing key or a failed comparison.
    request_types: Vec<(String, bool)>,
    /// The reason why the latest history proves too little, until one proves enough.
    inconclusive: Option<String>,
    /// The reason why the checker gave up on some history. No other history makes up for that.
    undecided: Option<String>,
}

impl Clients {
    /// Returns `None` for a workload that is not Maelstrom's.
    pub(super) fn of(test: &Test) -> Option<Clients> {
        let read = json!({"type": "read"});
        // One client adds 1 and then reads, and another adds `second`. The result is the scripts and the last
        // read.
        let scripts_that_add = |kind: &str, field: &str, second: i64| {
            let add = |value: i64| json!({"type": kind, field: value});
            (vec![vec![add(1), read.clone()], vec![add(second)]], Some(read.clone()))
        };
        // Each client reads one key and writes the other, which shows write skew, and then reads both.
        let transactions = |write: &str| {
            let both = json!({"type": "txn", "txn": [["r", 0, null], ["r", 1, null]]});
            let first = |key: u8| json!({"type": "txn", "txn": [["r", key, null], [write, 1 - key, 1]]});
            (vec![vec![first(0), both.clone()], vec![first(1), both]], None)
        };
        let (scripts, last_read) = match test.workload.name() {
            "echo" => (vec![["a", "b"].map(|echo| json!({"type": "echo", "echo": echo})).into()], None),
            "unique-ids" => ([2, 1].map(|calls| vec![json!({"type": "generate"}); calls]).into(), None),
            "broadcast" => scripts_that_add("broadcast", "message", 2),
            "g-set" => scripts_that_add("add", "element", 2),
            "g-counter" => scripts_that_add("add", "delta", 2),
            "pn-counter" => scripts_that_add("add", "delta", -2),
            "kafka" => {
                let poll = json!({"type": "poll", "offsets": {"k": 0}});
                let send = |message: u8| json!({"type": "send", "key": "k", "msg": message});
                (vec![vec![send(1), poll.clone()], vec![send(2)]], Some(poll))
            }
            "lin-kv" => {
                let read = json!({"type": "read", "key": 0});
                let write = json!({"type": "write", "key": 0, "value": 1});
                let cas = json!({"type": "cas", "key": 0, "from": 1, "to": 2});
                (vec![vec![write, read.clone(), read.clone()], vec![cas, read]], None)
            }
            "txn-rw-register" => transactions("w"),
            "txn-list-append" => transactions("append"),
            _ => return None,
        };
        Some(Clients {
            test: test.clone(),
            setup: test.workload.setup(test),
            scripts,
            last_read,
            warnings: Vec::new(),
            violations: Vec::new(),
            request_types: Vec::new(),
            inconclusive: Some("no request got a reply".into()),
            undecided: None,
        })
    }

    /// Checks one history, and returns its first violation as the error. `steps` holds the texts of its
    /// requests and replies.
    pub(super) fn judge(&mut self, steps: &StepCache, history: &[Operation]) -> Result<(), String> {
        let calls = calls(steps, history);
        let mut findings = Findings::default();
        self.test.check_calls(&calls, &mut findings);
        if let Some(finding) = findings.violations.first() {
            let message = format!("{}: {}", finding.kind, finding.text.trim_end_matches(':'));
            self.violations.push((message.clone(), self.test.property_of(&finding.kind)));
            return Err(message);
        }
        self.undecided = self.undecided.take().or(findings.undecided);
        for warning in findings.doubts {
            if self.warnings.iter().all(|(kind, _)| *kind != warning.kind) {
                self.warnings.push((warning.kind, warning.text));
            }
        }
        for call in calls.iter().filter(|call| !call.is_final) {
            self.note_request(call.kind(), call.is_served());
        }
        // One conclusive history suffices for the whole search. It needs a served request, the last reads
        // (`is_final`) if the workload has them, and a verdict from the checker.
        if self.inconclusive.is_some() && calls.iter().any(|call| !call.is_final && call.is_served()) {
            let has_needed_reads = self.last_read.is_none() || calls.iter().any(|call| call.is_final);
            let why_no_last_reads =
                (!has_needed_reads).then(|| "the network never became quiet for the last reads".into());
            let why_no_verdict = findings.unknown.pop();
            self.inconclusive = why_no_last_reads.or(why_no_verdict);
        }
        Ok(())
    }

    /// Checks that the replies to one request can all be true.
    pub(super) fn compare_replies(&mut self, steps: &StepCache, replies: &[TextId]) -> Result<(), String> {
        for (index, &second) in replies.iter().enumerate() {
            let contradicts = |first: &&TextId| !can_both_be_true(steps.text(**first), steps.text(second));
            if let Some(&first) = replies[..index].iter().find(contradicts) {
                let [first, second] = [first, second].map(|body| steps.summarise(body));
                let message = format!("{CONTRADICTORY_REPLIES}: a request got {first}, and then {second}");
                self.violations.push((message.clone(), self.test.property_of(CONTRADICTORY_REPLIES)));
                return Err(message);
            }
        }
        Ok(())
    }

    /// Notes that a request of this type was made, and whether it was served.
    pub(super) fn note_request(&mut self, kind: &str, is_served: bool) {
        match self.request_types.iter_mut().find(|(known, _)| known == kind) {
            Some((_, was_served)) => *was_served |= is_served,
            None => self.request_types.push((kind.into(), is_served)),
        }
    }

    /// Says why all histories together prove too little. A node that refuses every request breaks no safety
    /// property.
    pub(super) fn inconclusive_reason(&self) -> Option<String> {
        let unserved = self.request_types.iter().find(|(_, is_served)| !is_served);
        let unserved = unserved.map(|(kind, _)| format!("no `{kind}` request was served"));
        let too_little =
            unserved.or(self.inconclusive.clone()).map(|why| format!("{why}; raise --timers or --requests"));
        self.undecided.clone().or(too_little)
    }
}

/// Converts the model's history for the workload's checker. Positions become milliseconds, and an unanswered
/// call ends after all others.
fn calls(steps: &StepCache, history: &[Operation]) -> Vec<Call> {
    let mut calls: Vec<Call> = Vec::new();
    for (index, operation) in history.iter().enumerate() {
        let reply = operation.returned.map(|(_, body)| steps.text(body));
        // A client goes on under a new `process` number after a call with an unknown outcome.
        let earlier = history[..index].iter().rposition(|other| other.client == operation.client);
        let earlier = earlier.map(|index| &calls[index]).filter(|call| call.outcome != Outcome::Unknown);
        calls.push(Call {
            process: earlier.map_or(index as u64, |call| call.process),
            // The history keeps the node only for a last read.
            node: operation.last_read_of.unwrap_or(0),
            node_name: operation.last_read_of.map_or("a node", |node| &steps.names[node]).into(),
            request: steps.value(operation.request),
            reply: reply.map(Into::into),
            outcome: reply.map_or(Outcome::Unknown, Outcome::of),
            began: Duration::from_millis(operation.called),
            ended: Duration::from_millis(operation.returned.map_or(UNANSWERED_END_MS, |(at, _)| at)),
            is_final: operation.last_read_of.is_some(),
        });
    }
    calls
}
