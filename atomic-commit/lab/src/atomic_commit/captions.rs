//! The captions of films and of the stage: what a node does in a transaction, and why it may.
use std::{collections::BTreeSet, fmt::Display};

use synod_atomic_commit::{Ballot, CommitEvent, Decision, List, Response, Transaction, TxnId, Why};
use synod_protocol::{ClientId, Effect, Input, Message as _, NodeId, Step, What};

use super::{CommitProtocol, rows};
use crate::film::Captions;

#[derive(Debug, Default)]
pub(super) struct CommitCaptions {
    /// The participants that have taken over a transaction in three-phase commit, and have not ended it.
    took_over: BTreeSet<(NodeId, TxnId)>,
    /// The calls for which a transaction was begun, by their clients and numbers.
    calls: BTreeSet<(ClientId, u64)>,
}

impl<P: CommitProtocol> Captions<P> for CommitCaptions {
    fn note(&mut self, id: NodeId, step: &Step<'_, P>) {
        if let What::Booted { .. } = step.what {
            self.took_over.retain(|(node, _)| *node != id);
        }
    }

    fn event(&mut self, id: NodeId, step: &Step<'_, P>, event: &CommitEvent) -> Option<String> {
        let mut seen = Seen { id, events: Vec::new(), got: None, sent: None, answers: false };
        if let What::Handled { input, .. } = &step.what
            && let Input::Message(from, message) = &**input
        {
            seen.got = Some((*from, message.kind()));
        }
        for effect in step.what.effects() {
            match effect {
                Effect::Event(event) => seen.events.push(event),
                Effect::Send(_, message) => seen.sent = Some(message),
                Effect::Reply(..) => seen.answers = true,
                _ => {}
            }
        }
        self.caption(event, &seen)
    }

    fn request(&self, transaction: &Transaction) -> Option<String> {
        Some(rows::written(transaction))
    }

    fn response(&self, response: &Response) -> Option<String> {
        Some(match response {
            Response::Committed { reads } if reads.is_empty() => "committed".to_owned(),
            Response::Committed { reads } => {
                let list = |list: &List| match list.is_empty() {
                    true => "an empty list".to_owned(),
                    false => format!("{list:?}"),
                };
                format!("committed, and read {}", reads.iter().map(list).collect::<Vec<_>>().join(" and "))
            }
            Response::Aborted { why: Why::NotUnanimous } => {
                "aborted: a vote was no, or came too late".to_owned()
            }
            Response::Aborted { why: Why::UnknownKey } => response.to_string(),
        })
    }
}

/// What else happened in the step of an event.
struct Seen<'a> {
    id: NodeId,
    events: Vec<&'a CommitEvent>,
    /// The sender and the kind of the message that the node handled.
    got: Option<(NodeId, &'static str)>,
    /// The last message that it sent.
    sent: Option<&'a dyn Display>,
    /// Whether it answered a client.
    answers: bool,
}

impl CommitCaptions {
    fn caption(&mut self, event: &CommitEvent, seen: &Seen<'_>) -> Option<String> {
        use CommitEvent::*;
        let has = |is_it: fn(&CommitEvent) -> bool| {
            seen.events.iter().any(|it| is_it(it) && it.txn() == event.txn())
        };
        let decides = has(|it| matches!(it, Decided { .. }));
        Some(match *event {
            Began { txn, .. } if !self.calls.insert((txn.client, txn.number)) => {
                format!("is asked again by {}, who has no answer yet, and begins {txn}", txn.client)
            }
            Began { txn, participants: 1 } => format!("begins {txn}, and asks its one participant to vote"),
            Began { txn, participants } => {
                format!("begins {txn}, and asks {participants} participants to vote")
            }
            Prepared { txn } => format!("votes yes on {txn}, and holds its locks until it knows the outcome"),
            Refused { txn, holder: Some(holder) } => format!("votes no on {txn}: {holder} still has a lock"),
            Refused { txn, holder: None } => format!("has not voted on {txn}, and will never vote yes"),
            // The caption of the decision tells of the vote or the outcome that led to it.
            GotVote { .. } | Learned { .. } if decides => return None,
            GotVote { txn, from, yes } => {
                format!("counts {} for {from} on {txn}", if yes { "yes" } else { "no" })
            }
            Decided { txn, decision } => {
                self.took_over.remove(&(seen.id, txn));
                decided(txn, decision, seen)
            }
            Learned { txn, decision } => {
                // One who took over concludes when the time for answers is over. Otherwise it was told.
                let is_alone = self.took_over.remove(&(seen.id, txn)) && seen.got.is_none();
                match (is_alone, decision) {
                    (true, Decision::Commit) => {
                        format!("COMMITS {txn} without the coordinator: all who are up have pre-committed")
                    }
                    (true, Decision::Abort) => format!(
                        "ABORTS {txn} without the coordinator: nobody who is up has pre-committed, so nobody has committed"
                    ),
                    (false, _) => format!("learns that {txn} is {}, and frees its locks", decision.in_past()),
                }
            }
            InDoubt { txn } if has(|it| matches!(it, StartedBallot { .. })) => {
                format!("in doubt about {txn}")
            }
            InDoubt { txn } => format!("in doubt about {txn}: it may not decide alone, so it asks"),
            Presumed { txn, to } if to == seen.id => format!("finds no decision on {txn}, which means abort"),
            Presumed { txn, to } => format!("finds no decision on {txn}, which means abort, and tells {to}"),
            StartedPreCommit { txn } if self.took_over.contains(&(seen.id, txn)) => {
                format!(
                    "finds {txn} pre-committed: all voted yes, so it may commit once all who are up know that"
                )
            }
            StartedPreCommit { txn } => {
                format!("all voted yes on {txn}, and it tells them so before anybody commits")
            }
            PreCommitted { txn } => format!("pre-commits {txn}: it now knows that all voted yes"),
            TookOver { txn } => {
                self.took_over.insert((seen.id, txn));
                format!("misses the coordinator, TAKES OVER {txn}, and asks how far the others are")
            }
            ToldState { to, .. } => format!("tells {to} how far it is: {}", seen.sent?),
            StartedBallot { txn, ballot } => {
                format!("BEGINS BALLOT {ballot} of {txn}: any majority can end it")
            }
            Proposed { txn, ballot } => {
                format!(
                    "proposes in ballot {ballot} of {txn} the votes that a majority reports, and no for any other"
                )
            }
            // A later ballot proposes all votes at once, and the event names only the first.
            Accepted { txn, ballot, .. } if ballot != Ballot::ZERO => {
                format!("accepts the votes on {txn} in ballot {ballot}")
            }
            Accepted { txn, ballot, of } => format!("accepts the vote of {of} on {txn} in ballot {ballot}"),
            Forgot { txn } => format!("closes {txn}: every participant has the outcome"),
            SawCallAgain { txn } if seen.answers => {
                format!("is asked for {txn} again, and answers with its outcome")
            }
            SawCallAgain { txn } => format!("is asked for {txn} again, and does not begin it twice"),
            _ => return event.caption(),
        })
    }
}

fn decided(txn: TxnId, decision: Decision, seen: &Seen<'_>) -> String {
    let outcome = decision.in_past();
    if let Some((from, "State" | "Commit" | "Abort")) = seen.got {
        return format!("learns from {from} that {txn} is {outcome}, and adopts that");
    }
    let no = seen.events.iter().find_map(|event| match event {
        CommitEvent::GotVote { from, yes: false, .. } => Some(from),
        _ => None,
    });
    let why = match (decision, no) {
        (Decision::Commit, _) => "all voted yes".to_owned(),
        (Decision::Abort, Some(from)) => format!("it counts no for {from}"),
        (Decision::Abort, None) => "it has no yes from some participant".to_owned(),
    };
    format!("DECIDES that {txn} is {outcome}: {why}")
}
