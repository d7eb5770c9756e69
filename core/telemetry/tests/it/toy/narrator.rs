//! Tells the span builder how to group and name the steps of the toy, `ToyNode`, which elects a leader and
//! replicates a sum.
use std::collections::BTreeMap;

use synod_protocol::{Effect, NodeId};
use synod_telemetry::{LeadershipChange, Milestone, Narrator, TraceKey, Verdict};

use super::node::{Add, Event, Message, Role, Timer, ToyNode, View};

/// Groups steps into elections, heartbeats and calls.
#[derive(Debug, Default)]
pub(crate) struct ToyNarrator {
    /// The term of each node's latest candidacy.
    candidacy_term: BTreeMap<NodeId, u64>,
}

/// Names the trace of one candidacy. An `attempt` is an operation that can succeed or fail.
fn election(node: NodeId, term: u64) -> TraceKey {
    TraceKey::attempt(node, format!("election term={term} {node}"))
}

/// Names the trace of a leader's heartbeats in one term. A `background` trace holds periodic work.
fn heartbeats(node: NodeId, term: u64) -> TraceKey {
    TraceKey::background(node, format!("heartbeats term={term} {node}"))
}

impl Narrator<ToyNode> for ToyNarrator {
    fn service(&self, node: NodeId) -> String {
        format!("toy-{node}")
    }

    /// Returns the trace that a timer's step belongs to.
    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<ToyNode>],
        view: &View,
    ) -> Option<TraceKey> {
        Some(match timer {
            Timer::Election => election(node, view.term),
            Timer::Heartbeat => heartbeats(node, view.term),
        })
    }

    /// Returns the traces that a message belongs to. A `Store` replicates log entries, and appears in the
    /// trace of each entry's call.
    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &Message) -> Vec<TraceKey> {
        match message {
            Message::Store { entries, .. } => {
                entries.iter().map(|entry| TraceKey::call(entry.caller.client, entry.caller.number)).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the traces whose root span shows this event. `Milestone::end` also ends the trace, with an
    /// outcome.
    fn milestones(&mut self, node: NodeId, event: &Event) -> Vec<Milestone> {
        match *event {
            Event::BecameCandidate { term } => {
                let before = self.candidacy_term.insert(node, term);
                let timed_out = before.map(|term| Milestone::end(election(node, term), "timed out"));
                timed_out.into_iter().chain([Milestone::of(election(node, term))]).collect()
            }
            Event::Voted { term, candidate } => vec![Milestone::of(election(candidate, term))],
            Event::Refused { .. } => Vec::new(),
            Event::BecameLeader { term } => vec![Milestone::end(election(node, term), "won")],
            Event::SteppedDown { role, .. } => {
                let term = self.candidacy_term.get(&node).copied().unwrap_or_default();
                match role {
                    Role::Leader => vec![Milestone::end(heartbeats(node, term), "stepped down")],
                    _ => vec![Milestone::end(election(node, term), "lost")],
                }
            }
        }
    }

    /// Names a request's span in the summary trace, the short form of an election or a call. `None` omits the
    /// span.
    fn request_span_name(&self, message: &Message) -> Option<&'static str> {
        match message {
            Message::RequestVote { .. } => Some("vote"),
            Message::Store { entries, .. } if !entries.is_empty() => Some("store"),
            _ => None,
        }
    }

    /// Labels the reply to a request for a vote, with the reason for a refusal.
    fn verdict(&mut self, _: NodeId, event: &Event) -> Option<Verdict> {
        match event {
            Event::Voted { .. } => Some(Verdict::yes()),
            Event::Refused { voted_for: Some(other), .. } => Some(Verdict::no(format!("voted for {other}"))),
            Event::Refused { voted_for: None, .. } => Some(Verdict::no("its term is later")),
            _ => None,
        }
    }

    /// Reports a change of role: the node campaigns, wins or steps down. `reign` is the trace of the new
    /// leader's heartbeats.
    fn turn(&mut self, node: NodeId, event: &Event) -> Option<LeadershipChange> {
        match *event {
            Event::BecameCandidate { term } => {
                Some(LeadershipChange::Asks { question: "vote", election: Some(format!("term {term}")) })
            }
            Event::BecameLeader { term } => Some(LeadershipChange::Leads {
                term: format!("term {term:02}"),
                reign: Some(heartbeats(node, term)),
            }),
            Event::SteppedDown { .. } => Some(LeadershipChange::Resigns { why: "hears of a later term" }),
            _ => None,
        }
    }

    fn request_title(&self, Add(amount): &Add) -> String {
        format!("add {amount}")
    }
}
