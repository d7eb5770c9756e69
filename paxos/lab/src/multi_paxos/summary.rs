//! The totals of a run of Multi-Paxos: ballots, leaders and snapshots.
use serde_json::{Map, Value, json};
use synod_paxos::{Ballot, multi::MultiPaxosEvent};
use synod_protocol::{NodeId, Nodes, Step, Time};

use super::{MultiPaxosNode, Request};
use crate::summary::{Leaders, Line, Summary, Waits};

/// Reports and counts the events of a run.
#[derive(Debug, Default)]
pub(crate) struct MultiPaxosSummary {
    leaders: Leaders,
    snapshots: u64,
    installed: u64,
    /// The latest configuration that was reported.
    epoch: u64,
    waits: Waits<Request>,
}

impl Summary<MultiPaxosNode> for MultiPaxosSummary {
    fn tell(&mut self, at: Time, node: NodeId, event: &MultiPaxosEvent) -> Option<Line> {
        match *event {
            MultiPaxosEvent::TookSnapshot { .. } => self.snapshots += 1,
            MultiPaxosEvent::Installed { .. } => self.installed += 1,
            MultiPaxosEvent::Reconfigured { epoch, .. } if epoch <= self.epoch => return None,
            MultiPaxosEvent::Reconfigured { epoch, .. } => self.epoch = epoch,
            _ => {}
        }
        let line = self.leaders.line(at, node, event.describe());
        self.waits.follow(&self.leaders);
        line
    }

    fn watch(&mut self, step: &Step<'_, MultiPaxosNode>, _: Nodes<'_, MultiPaxosNode>) -> Option<Line> {
        self.leaders.watch(step);
        self.waits.watch(step);
        None
    }

    fn summary(&self) -> Map<String, Value> {
        let elected = self.leaders.elected().iter();
        let leaders: Vec<Value> =
            elected.map(|election| json!({ "at": election.at, "ballot": election.term.number })).collect();
        let ballots =
            json!({ "begun": self.leaders.candidacies(), "led": leaders.len(), "leaders": leaders });
        let snapshots = json!({ "taken": self.snapshots, "installed": self.installed });
        Map::from_iter([("ballots".to_owned(), ballots), ("snapshots".to_owned(), snapshots)])
    }

    fn in_a_line(&self) -> String {
        let MultiPaxosSummary { leaders, snapshots, installed, .. } = self;
        let led = leaders.elected().len();
        let begun = leaders.candidacies();
        let last = leaders
            .elected()
            .last()
            .map_or(Ballot::ZERO.to_string(), |election| election.term.number.clone());
        let ballots = format!(
            "ballots      {led} led of {begun} begun, up to {last}; {snapshots} snapshots, {installed} installed"
        );
        self.waits.below(ballots, ToString::to_string)
    }
}
