//! What a person is told of a run of Multi-Paxos: who leads which ballot by whose promises, and who decides from which slot on.
use std::collections::BTreeMap;

use serde_json::{Map, Value, json};
use synod_kv::Command;
use synod_paxos::{
    Ballot,
    multi::{MultiPaxosEvent, Request},
};
use synod_protocol::{NodeId, Nodes, Step, Time};

use super::{MultiPaxos, MultiPaxosNode};
use crate::{
    Simulated, in_words,
    summary::{Line, Summary, Waits},
};

/// Picks the events of ballots, snapshots and configurations, and counts them.
#[derive(Debug, Default)]
pub struct MultiPaxosSummary {
    /// The latest ballot of each candidate, and who has promised it.
    promises: BTreeMap<NodeId, (Ballot, Vec<NodeId>)>,
    ballots: u64,
    snapshots: u64,
    installed: u64,
    /// The latest configuration that was told.
    epoch: u64,
    /// When each leader was elected, and in which ballot.
    leaders: Vec<(Time, Ballot)>,
    waits: Waits<Request<Command>>,
}

impl Summary<MultiPaxosNode> for MultiPaxosSummary {
    fn tell(&mut self, at: Time, node: NodeId, event: &MultiPaxosEvent) -> Option<Line> {
        let detail = || Some(Line::detail(format!("{node} {}", in_words(event))));
        match event {
            MultiPaxosEvent::Prepared { ballot, .. } => {
                self.ballots += 1;
                self.promises.insert(node, (*ballot, Vec::new()));
                Some(Line::detail(format!("{node} begins ballot {ballot}")))
            }
            MultiPaxosEvent::GotPromise { ballot, acceptor } => {
                let (current, promised) = self.promises.get_mut(&node)?;
                if current == ballot && !promised.contains(acceptor) {
                    promised.push(*acceptor);
                }
                None
            }
            MultiPaxosEvent::BecameLeader { ballot, recovered } => {
                self.leaders.push((at, *ballot));
                self.waits.leads(node);
                let (_, promised) = self.promises.remove(&node).unwrap_or_default();
                let promised: Vec<String> = promised.iter().map(NodeId::to_string).collect();
                let with = if promised.is_empty() {
                    "alone".into()
                } else {
                    format!("promised by {}", promised.join(" "))
                };
                Some(Line::new(format!(
                    "{node} leads ballot {ballot}, {with}; slots up to {recovered} have a past"
                )))
            }
            MultiPaxosEvent::Proposed { first, last, no_ops: 1.., .. } => {
                Some(Line::detail(format!("{node} fills holes among slots {first} to {last} with no-ops")))
            }
            MultiPaxosEvent::LostQuorum { ballot } => {
                Some(Line::new(format!("{node} hears no quorum and gives up ballot {ballot}")))
            }
            MultiPaxosEvent::Stalled { ballot } => {
                Some(Line::new(format!("{node} has waited too long for disks and gives up ballot {ballot}")))
            }
            MultiPaxosEvent::WasRefused { ballot, promised } => Some(Line::detail(format!(
                "{node} hears that its ballot {ballot} is overruled by {promised}"
            ))),
            MultiPaxosEvent::TookSnapshot { .. } => {
                self.snapshots += 1;
                None
            }
            MultiPaxosEvent::Installed { through } => {
                self.installed += 1;
                Some(Line::detail(format!("{node} installs a snapshot of slots up to {through}")))
            }
            MultiPaxosEvent::Reconfigured { epoch, from } => {
                let is_news = *epoch > self.epoch;
                self.epoch = self.epoch.max(*epoch);
                is_news.then(|| {
                    Line::new(format!("{node} executes that other acceptors decide from slot {from} on"))
                })
            }
            MultiPaxosEvent::LostLeader { .. } | MultiPaxosEvent::SteppedDown { .. } => detail(),
            _ => None,
        }
    }

    fn watch(&mut self, step: &Step<'_, MultiPaxosNode>, _: Nodes<'_, MultiPaxosNode>) -> Option<Line> {
        self.waits.watch(step);
        None
    }

    fn summary(&self) -> Map<String, Value> {
        let leaders: Vec<Value> = self
            .leaders
            .iter()
            .map(|(at, ballot)| json!({ "at": at, "ballot": ballot.to_string() }))
            .collect();
        let ballots = json!({ "begun": self.ballots, "led": self.leaders.len(), "leaders": leaders });
        let snapshots = json!({ "taken": self.snapshots, "installed": self.installed });
        Map::from_iter([("ballots".to_owned(), ballots), ("snapshots".to_owned(), snapshots)])
    }

    fn in_a_line(&self) -> String {
        let last = self.leaders.last().map_or(Ballot::ZERO, |(_, ballot)| *ballot);
        let ballots = format!(
            "ballots      {} led of {} begun, up to {last}; {} snapshots, {} installed",
            self.leaders.len(),
            self.ballots,
            self.snapshots,
            self.installed
        );
        self.waits.below(ballots, MultiPaxos::ask)
    }
}
