//! The run summary of Paxos: who proposes what, why a later ballot proposes the same value, and who learns
//! that it is chosen.
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use serde_json::{Map, Value, json};
use synod_paxos::{
    Ballot,
    single::{PaxosEvent, PaxosMessage, Record},
};
use synod_protocol::{Effect, NodeId, Nodes, Note, Place, Step, StepKind, Time, majority};

use super::{PaxosNode, Proposal};
use crate::summary::{Line, Summary};

/// Reports the events of ballots, and counts them.
#[derive(Debug, Default)]
pub(crate) struct PaxosSummary {
    /// How many ballots were begun.
    ballots: u64,
    /// The number of ballots whose proposer had to adopt the value of an earlier vote.
    bound: u64,
    refused: u64,
    /// The time, ballot and server of the first learning of the chosen value.
    decided: Option<(Time, Ballot, NodeId)>,
    servers: BTreeSet<NodeId>,
    proposed: BTreeMap<Ballot, Proposal>,
    voters: BTreeMap<Ballot, BTreeSet<NodeId>>,
    /// Whether a majority of the servers has ever voted in one ballot.
    has_majority: bool,
    /// For each proposer that has begun a ballot and learned nothing from it, the ballot that overruled it.
    /// `None`: it has not heard of any.
    failed: BTreeMap<NodeId, Option<Ballot>>,
}

/// If a server learns the value this much later than the first one, it had missed the votes, and the summary
/// mentions it.
const LATE: Duration = Duration::from_millis(100);

impl Summary<PaxosNode> for PaxosSummary {
    fn tell(&mut self, at: Time, node: NodeId, event: &PaxosEvent) -> Option<Line> {
        let note = event.describe();
        let note = match *event {
            PaxosEvent::Prepared { .. } => self.on_prepared(node, note),
            PaxosEvent::Proposed { ballot, bound_by } => {
                if bound_by.is_some() {
                    self.bound += 1;
                }
                return Some(Line::new(format!("{} ({})", Line::of(node, note)?.text, self.value(ballot))));
            }
            PaxosEvent::Learned { ballot } => self.on_learned(at, node, ballot, note),
            PaxosEvent::WasRefused { promised, .. } => {
                self.refused += 1;
                self.failed.insert(node, Some(promised));
                note
            }
            _ => note,
        };
        Line::of(node, note)
    }

    /// Collects the proposed values from the messages and records of the step, because events name only
    /// ballots.
    fn watch(&mut self, step: &Step<'_, PaxosNode>, _: Nodes<'_, PaxosNode>) -> Option<Line> {
        let Place::Node(node) = step.place else { return None };
        match &step.what {
            StepKind::Booted { .. } => {
                self.servers.insert(node);
            }
            StepKind::Crashed { .. } => {
                self.failed.remove(&node);
                // The crash may have kept its vote from reaching its disk.
                for voters in self.voters.values_mut() {
                    voters.remove(&node);
                }
            }
            _ => {}
        }

        let effects = step.what.effects();
        self.proposed.extend(effects.iter().filter_map(proposed));

        // Report the vote that first makes a majority, unless a server knows at once that the value is
        // chosen.
        let ballot = effects.iter().find_map(|effect| match effect {
            Effect::Event(PaxosEvent::Accepted { ballot }) => Some(*ballot),
            _ => None,
        })?;
        let voters = self.voters.entry(ballot).or_default();
        voters.insert(node);
        let votes = voters.len();
        let servers = self.servers.len();
        let is_news = !self.has_majority && votes >= majority(servers);
        self.has_majority |= is_news;

        let learns = effects.iter().any(|effect| matches!(effect, Effect::Event(PaxosEvent::Learned { .. })));
        if !is_news || self.decided.is_some() || learns {
            return None;
        }
        let value = self.value(ballot);
        Some(Line::new(format!(
            "{votes} of {servers} have voted for {value} in {ballot}, and no server knows it yet"
        )))
    }

    fn summary(&self) -> Map<String, Value> {
        let decided = self.decided.map(
            |(at, ballot, node)| json!({ "at": at, "ballot": ballot.to_string(), "by": node.to_string() }),
        );
        let ballots = json!({ "begun": self.ballots, "bound": self.bound, "refused": self.refused, "decided": decided });
        Map::from_iter([("ballots".to_owned(), ballots)])
    }

    fn in_a_line(&self) -> String {
        let decided = match self.decided {
            Some((at, ballot, _)) => format!("{ballot} decided at {at}"),
            None => "none decided".into(),
        };
        format!("ballots      {} begun, {} bound by earlier votes; {decided}", self.ballots, self.bound)
    }
}

impl PaxosSummary {
    /// Counts a new ballot, and adds to its note why the proposer's previous one failed.
    fn on_prepared(&mut self, node: NodeId, note: Note) -> Note {
        self.ballots += 1;
        let note = note.major_if(self.decided.is_none());
        match self.failed.insert(node, None) {
            Some(Some(by)) => note.because(format!("{by} has overruled its last one")),
            Some(None) => note.because("its last one got too few responses"),
            None => note,
        }
    }

    /// Adds the chosen value to the note, and how long after the first server this one learns it.
    fn on_learned(&mut self, at: Time, node: NodeId, ballot: Ballot, note: Note) -> Note {
        self.failed.remove(&node);
        let chosen = format!("{} is chosen", self.value(ballot));
        let Some((first_learned_at, ..)) = self.decided else {
            self.decided = Some((at, ballot, node));
            return note.because(chosen);
        };

        let delay = at - first_learned_at;
        note.because(format!("{chosen}, which it learns {:.3} s after the first", delay.as_secs_f64()))
            .major_if(delay >= LATE)
    }

    fn value(&self, ballot: Ballot) -> String {
        self.proposed.get(&ballot).map_or("a value".into(), Proposal::to_string)
    }
}

/// Returns the value that is proposed in a ballot, if this effect shows it: a proposer sends it, and persists
/// it as its own vote.
pub(super) fn proposed(effect: &Effect<PaxosNode>) -> Option<(Ballot, Proposal)> {
    match effect {
        Effect::Send(_, PaxosMessage::Accept { ballot, value }) => Some((*ballot, *value)),
        Effect::Persist(Record::Voted(vote)) => Some((vote.ballot, vote.value)),
        _ => None,
    }
}
