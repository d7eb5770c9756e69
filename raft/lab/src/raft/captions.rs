//! The captions of films and of the stage. Beyond the words of diagrams, they say why a server refuses, and when a leader stops leading.
use std::collections::BTreeSet;

use synod_kv::Store;
use synod_protocol::{Effect, NodeId, Step, What};
use synod_raft::{AsServer, Body, Outcome, RaftEvent, RaftMessage, Refusal, Why};

use crate::film::Captions;

/// The captions of a server whose requests are of the type `R`.
pub(super) struct RaftCaptions<R> {
    leaders: Leaders,
    written: fn(&R) -> String,
}

impl<R> RaftCaptions<R> {
    pub(super) fn new(written: fn(&R) -> String) -> Self {
        RaftCaptions { leaders: Leaders::default(), written }
    }
}

impl<N: AsServer<Store>> Captions<N> for RaftCaptions<N::Request> {
    fn note(&mut self, id: NodeId, step: &Step<'_, N>) {
        if let What::Booted { .. } = step.what {
            self.leaders.booted(id);
        }
    }

    fn event(&mut self, id: NodeId, step: &Step<'_, N>, event: &RaftEvent) -> Option<String> {
        let reply = step.what.effects().iter().find_map(|effect| match effect {
            Effect::Send(_, message) => outcome(message),
            _ => None,
        });
        self.leaders.caption(id, event, reply)
    }

    fn request(&self, request: &N::Request) -> Option<String> {
        Some((self.written)(request))
    }
}

/// What a message says of the entries that its sender was offered, if it is such a reply.
pub fn outcome<C>(message: &RaftMessage<C>) -> Option<Outcome> {
    match message.body {
        Body::AppendEntriesReply { outcome, .. } => Some(outcome),
        _ => None,
    }
}

/// The servers that lead. No event says that a leader steps down for a later term: it notes that term as any server does.
#[derive(Debug, Default)]
pub struct Leaders(BTreeSet<NodeId>);

impl Leaders {
    pub fn booted(&mut self, id: NodeId) {
        self.0.remove(&id);
    }

    /// `reply` is what the server answers to entries in the same step.
    pub fn caption(&mut self, id: NodeId, event: &RaftEvent, reply: Option<Outcome>) -> Option<String> {
        use RaftEvent::*;
        let stops =
            matches!(event, TermAdvanced { .. } | LostQuorum { .. } | DiskHangs { .. } | WasRemoved { .. });
        let has_led = stops && self.0.remove(&id);
        if let BecameLeader { .. } = event {
            self.0.insert(id);
        }
        Some(match *event {
            TermAdvanced { term } if has_led => format!("learns of term {term} and STOPS LEADING"),
            LostLeader { leader, .. } => format!("has not heard from its leader {leader} for too long"),
            LostQuorum { term } => format!("gives up term {term} and STOPS LEADING: it hears no majority"),
            PreVoted { candidate, why: Why(Some(why)), .. } => {
                format!("would not vote for {candidate}: {}", reason(id, why))
            }
            Voted { candidate, why: Why(Some(why)), .. } => {
                format!("refuses {candidate} its vote: {}", reason(id, why))
            }
            HandledAppendEntries { term, leader, matched: false } => {
                let why = match reply? {
                    Outcome::Conflict { prev_log_index, term: None, .. } => {
                        format!("it lacks entry {prev_log_index}, which comes before them")
                    }
                    Outcome::Conflict { prev_log_index, term: Some(own), .. } => {
                        format!("its entry {prev_log_index} is of term {own}, unlike that of {leader}")
                    }
                    _ => reason(id, Refusal::LaterTerm(term)),
                };
                format!("refuses the entries of {leader}: {why}")
            }
            AnsweredReads { reads: 1, .. } => "answers a read".to_owned(),
            _ => return event.caption(),
        })
    }
}

fn reason(id: NodeId, why: Refusal) -> String {
    match why {
        Refusal::LaterTerm(term) => format!("it is in term {term} already"),
        Refusal::VotedFor(candidate) if candidate == id => "it has voted for itself".to_owned(),
        Refusal::VotedFor(candidate) => format!("it has voted for {candidate}"),
        Refusal::Follows(leader) if leader == id => "it leads itself".to_owned(),
        Refusal::Follows(leader) => format!("it has heard from its leader {leader} lately"),
        Refusal::NewerLog => "its own log is newer".to_owned(),
        Refusal::Lease => "a leader's lease may still rest on it".to_owned(),
    }
}
