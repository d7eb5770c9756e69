//! Turns the steps of Paxos into actions of its spec, as `tla/paxos/PaxosTrace.tla` reads them.
//!
//! The spec writes -1 for "no ballot".
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use synod_paxos::{
    Ballot,
    single::{Acceptor, Config, PaxosEvent, PaxosMessage, View, Vote},
};
use synod_protocol::{Answer, ClientId, Effect, Event, Input, NodeId};

use crate::conform::{
    Conforms, Context, Judge, NodeStep, are_all_nodes,
    audit::{check_response, format_call},
    names,
};
use crate::paxos::{Paxos, PaxosNode, Proposal, summary::proposed};

impl Conforms for Paxos {
    const SPEC: &'static str = "paxos/Paxos";

    fn unsupported_reason(config: &Config, nodes: u32) -> Option<&'static str> {
        (!are_all_nodes(&config.members, nodes)).then_some("not all of its nodes are acceptors")
    }

    fn constants(config: &Config, nodes: u32) -> Vec<(&'static str, Json)> {
        let names = names(nodes);
        vec![
            ("Quorum1", json!(subsets(&names, config.quorums.phase_1))),
            ("Quorum2", json!(subsets(&names, config.quorums.phase_2))),
            ("Acceptor", json!(names)),
        ]
    }

    fn actions(step: &NodeStep<'_, PaxosNode>) -> Vec<(usize, Json)> {
        let message = match step.input {
            Some(Input::Message(from, message)) => message_of(*from, message),
            _ => None,
        };

        let mut actions = Vec::new();
        for (at, effect) in step.effects.iter().enumerate() {
            let Effect::Event(event) = effect else { continue };
            let (Some(name), Some(ballot)) = (event.action(), ballot_of(event)) else { continue };
            let mut action = json!({ "action": name, "bal": number(ballot) });
            if let PaxosEvent::Proposed { .. } = event {
                // The value is in the messages that follow, and in the record of the proposer's own vote.
                let mut proposals = step.effects[at..].iter().filter_map(proposed);
                let Some((_, value)) = proposals.find(|(of, _)| *of == ballot) else { continue };
                action["val"] = value_of(&value);
            } else if let Some(message) = &message
                && message["bal"] == action["bal"]
            {
                action["m"] = message.clone();
            }
            actions.push((at, action));
        }
        actions
    }

    fn post_state(view: &View) -> Json {
        let mut post = acceptor(view.promised, view.voted);
        post["chosen"] = json!(view.chosen.map_or(-1, number));
        post
    }

    fn on_disk(disk: &Acceptor<Proposal>) -> Json {
        acceptor(disk.promised, disk.vote.as_ref().map(|vote| vote.ballot))
    }

    fn judge() -> Option<Box<dyn Judge<PaxosNode>>> {
        Some(Box::new(Proposals::default()))
    }
}

fn acceptor(promised: Ballot, voted: Option<Ballot>) -> Json {
    let promised = if promised == Ballot::ZERO { -1 } else { number(promised) };
    json!({ "promised": promised, "voted": voted.map_or(-1, number) })
}

/// Checks votes and replies against the value that the spec received for each ballot.
#[derive(Default)]
struct Proposals {
    /// The values that clients have proposed, each identified by its client and its number.
    asked: BTreeSet<(ClientId, u64)>,
    /// `None` until the first effect after the proposal's event shows the value.
    of_ballots: BTreeMap<Ballot, Option<Proposal>>,
}

impl Judge<PaxosNode> for Proposals {
    fn effect(&mut self, at: &Context<'_, PaxosNode>, effect: &Effect<PaxosNode>) -> Result<(), String> {
        // Register the step's request first, because the same step may already propose its value.
        self.stepped(at);

        if let Some((ballot, value)) = proposed(effect) {
            let first = *self.of_ballots.entry(ballot).or_default().get_or_insert(value);
            if !self.asked.contains(&(value.client, value.nth)) {
                return Err(format!("has {value} in ballot {ballot}, which no client proposed"));
            } else if first != value {
                return Err(format!("has {value} in ballot {ballot}, in which {first} was proposed"));
            }
        }

        match effect {
            Effect::Event(PaxosEvent::Proposed { ballot, .. }) => {
                self.of_ballots.insert(*ballot, None);
            }
            Effect::Reply(caller, Answer::Done(reported)) => {
                // The reply must carry the value of the ballot that this server knows to be chosen.
                return match at.view.chosen.and_then(|ballot| *self.of_ballots.get(&ballot)?) {
                    Some(chosen) => check_response(*caller, reported, &chosen),
                    None => Err(format!(
                        "answers {} before it knows that a value is chosen",
                        format_call(*caller)
                    )),
                };
            }
            _ => {}
        }
        Ok(())
    }

    fn stepped(&mut self, at: &Context<'_, PaxosNode>) {
        if let Some(Input::Request(_, value)) = at.input {
            self.asked.insert((value.client, value.nth));
        }
    }
}

/// Encodes a ballot as an integer for the spec. The order is preserved for node ids below 128.
pub(crate) fn number(ballot: Ballot) -> i64 {
    // The proposer takes the low 7 bits. The fallback for a round beyond `i64` leaves room for them.
    i64::try_from(ballot.round).unwrap_or(i64::MAX >> 8) * 128 + i64::from(ballot.proposer.0)
}

/// Returns all subsets of this size.
fn subsets(names: &[String], size: usize) -> Vec<Vec<String>> {
    match (names, size) {
        (_, 0) => vec![Vec::new()],
        ([], _) => Vec::new(),
        ([first, rest @ ..], _) => {
            let with = subsets(rest, size - 1).into_iter();
            let with = with.map(|subset| [vec![first.clone()], subset].concat());
            with.chain(subsets(rest, size)).collect()
        }
    }
}

fn ballot_of(event: &PaxosEvent) -> Option<Ballot> {
    match event {
        PaxosEvent::Prepared { ballot }
        | PaxosEvent::Promised { ballot, .. }
        | PaxosEvent::Proposed { ballot, .. }
        | PaxosEvent::Accepted { ballot } => Some(*ballot),
        _ => None,
    }
}

/// Converts the handled message to its form in the spec's `msgs`. Returns `None` for a refusal, which the
/// spec lacks because it only suggests the next ballot.
fn message_of(from: NodeId, message: &PaxosMessage<Proposal>) -> Option<Json> {
    let acceptor = json!(from.to_string());
    Some(match message {
        PaxosMessage::Prepare { ballot } => json!({ "type": "1a", "bal": number(*ballot) }),
        PaxosMessage::Promise { ballot, vote } => {
            let (in_ballot, value) = match vote {
                Some(Vote { ballot, value }) => (number(*ballot), value_of(value)),
                None => (-1, json!("none")),
            };
            let bal = number(*ballot);
            json!({ "type": "1b", "acc": acceptor, "bal": bal, "mbal": in_ballot, "mval": value })
        }
        PaxosMessage::Accept { ballot, value } => {
            json!({ "type": "2a", "bal": number(*ballot), "val": value_of(value) })
        }
        PaxosMessage::Accepted { ballot, value } => {
            json!({ "type": "2b", "acc": acceptor, "bal": number(*ballot), "val": value_of(value) })
        }
        PaxosMessage::Nack { .. } => return None,
    })
}

fn value_of(value: &Proposal) -> Json {
    json!(format!("{}#{}", value.client, value.nth))
}
