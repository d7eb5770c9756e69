//! The end of a test, played from a quiet state: the nodes recover without faults, and then each answers a
//! last read.
//!
//! The search itself only finds what goes wrong within its budget of timers. A value that never spreads shows
//! only here.
//!
//! A state of the model is quiet if all nodes are up and nothing is in flight.
use std::collections::VecDeque;

use serde_json::{Value, json};
use synod_protocol::Violation;

use super::{
    model::{NO_LAST_READ, NodeState, Operation, SearchContext, request_message},
    steps::{Sent, StepCache, TextId},
};
use crate::{Outcome, workloads::integer};

/// Every timer expires this often before the last reads, unless a round changes no node.
const ROUNDS: usize = 20;
/// A violation must outlast this many rounds, because a correct node may act only at every hundredth tick.
const MAX_ROUNDS: usize = 2000;
/// A round that delivers this many messages is cut off, because the nodes may answer each other for ever.
const MAX_DELIVERIES: usize = 1000;
/// A log has at most two messages, so this many polls reach its end.
const MAX_POLLS: usize = 3;
/// The last reads come from this client, whose number no script has.
const READER: u32 = 99;

/// Checks a history, after adding the last reads of these nodes.
pub(super) fn judge(
    check: &mut SearchContext,
    history: &[Operation],
    nodes: &[NodeState],
) -> Result<(), Violation> {
    judge_after(ROUNDS, check, history.to_vec(), nodes.to_vec())
        .or_else(|_| judge_after(MAX_ROUNDS, check, history.to_vec(), nodes.to_vec()))
}

fn judge_after(
    rounds: usize,
    check: &mut SearchContext,
    mut history: Vec<Operation>,
    nodes: Vec<NodeState>,
) -> Result<(), Violation> {
    let SearchContext { steps, clients, .. } = check;
    let mut explanation = String::new();
    if let Some(read) = clients.last_read.as_ref().filter(|_| !nodes.is_empty()) {
        let mut recovery = Recovery {
            steps,
            nodes,
            rounds,
            in_flight: VecDeque::new(),
            replies: Vec::new(),
            has_failed_step: false,
        };
        recovery.recover();
        explanation +=
            "Then the nodes recover: their timers expire again and again, and every message arrives.\n";
        let mut are_all_read = true;
        let mut reads = VecDeque::from_iter((0..recovery.nodes.len()).map(|node| (node, read.clone(), 1)));
        let mut call = 0;
        while let Some((node, read, nth)) = reads.pop_front() {
            call += 1;
            // Times are positions among all calls and returns, so this is after every earlier one.
            let called = 2 * history.len() as u64;
            let message = request_message(recovery.steps, READER, call, read.clone());
            let reply = recovery.call(node, call, message);
            are_all_read &= reply.is_some_and(|body| Outcome::of(recovery.steps.text(body)) == Outcome::Ok);
            let name = &recovery.steps.names[node];
            explanation += &match reply {
                Some(body) => {
                    format!("{name} answers the last read with {}.\n", recovery.steps.summarise(body))
                }
                None => format!("{name} does not answer the last read.\n"),
            };
            if nth < MAX_POLLS
                && let Some(poll) = reply.and_then(|body| next_poll(&recovery.steps.value(body)))
            {
                reads.push_front((node, poll, nth + 1));
            }
            let request = recovery.steps.intern(read);
            let returned = reply.map(|body| (called + 1, body));
            history.push(Operation {
                client: READER + node as u32,
                request,
                called,
                returned,
                last_read_of: Some(node),
            });
        }
        if recovery.has_failed_step {
            // A node's `verdict` is an error if its own step failed. A failure in another state of the search
            // is reported there.
            let step_failure = recovery.nodes.iter().try_for_each(NodeState::verdict);
            let explanation = "Then the nodes recover, and each gets a last read.\n".into();
            return step_failure.map_err(|violation| violation.with_message(explanation));
        }
        if !are_all_read {
            // This violation leaves the verdict open, and does not accuse the program.
            return Err(Violation::new(NO_LAST_READ, explanation));
        }
    }
    // The first finding of the workload's checker names the violated property.
    clients.judge(steps, &history).map_err(|finding| Violation::named(finding.into(), explanation))
}

/// Returns the poll that goes on after a reply with messages. A poll may stop early, so only an empty one
/// shows that the log has lost its end.
fn next_poll(reply: &Value) -> Option<Value> {
    let last_offset = integer(&reply["msgs"]["k"].as_array()?.last()?[0])?;
    Some(json!({"type": "poll", "offsets": {"k": last_offset.saturating_add(1)}}))
}

struct Recovery<'a> {
    /// The cache of the program's steps, which also holds the text of each `TextId`.
    steps: &'a mut StepCache,
    nodes: Vec<NodeState>,
    /// The most rounds before the last reads, and for each of them.
    rounds: usize,
    /// The undelivered messages, each with the index of its receiver.
    in_flight: VecDeque<(usize, TextId)>,
    /// The replies to the last reads, with the numbers of their calls.
    replies: Vec<(u64, TextId)>,
    /// The program failed in a step, here or earlier in the search, so the reads mean nothing.
    has_failed_step: bool,
}

impl Recovery<'_> {
    fn recover(&mut self) {
        for _ in 0..self.rounds {
            let before = self.nodes.clone();
            self.round();
            if self.nodes == before {
                break;
            }
        }
    }

    /// Gives a node a request, and fires timers until it replies. Returns the reply's body, or `None` if the
    /// rounds end without one.
    fn call(&mut self, node: usize, call: u64, message: TextId) -> Option<TextId> {
        self.handle(node, message);
        self.deliver();
        for _ in 0..self.rounds {
            if self.replies.iter().any(|(number, _)| *number == call) {
                break;
            }
            self.round();
        }
        self.replies.iter().find(|(number, _)| *number == call).map(|(_, body)| *body)
    }

    /// Fires each armed timer once. The messages that one timer causes all arrive before the next timer
    /// expires.
    fn round(&mut self) {
        for node in 0..self.nodes.len() {
            for timer in self.nodes[node].timers.clone() {
                if self.nodes[node].timers.contains(&timer) {
                    let timeout_message = self.nodes[node].expire(self.steps, timer);
                    self.handle(node, timeout_message);
                    self.deliver();
                }
            }
        }
    }

    fn deliver(&mut self) {
        for _ in 0..MAX_DELIVERIES {
            let Some((to, message)) = self.in_flight.pop_front() else { break };
            self.handle(to, message);
        }
    }

    fn handle(&mut self, node: usize, message: TextId) {
        // `None` says that this step is not a boot.
        let Some(outcome) = self.nodes[node].take_step(self.steps, message, None) else {
            self.has_failed_step = true;
            return;
        };
        for sent in &outcome.sent {
            match *sent {
                Sent::Message { to, message } => self.in_flight.push_back((to, message)),
                Sent::Reply { client: READER, call, body } => self.replies.push((call, body)),
                Sent::Reply { .. } => {}
            }
        }
    }
}
