//! What a person is told of a run: everything that is told of any chain, and who leads the masters.
use serde_json::{Map, Value, json};
use synod_protocol::{NodeId, Time};
use synod_raft::RaftEvent;

use super::node::{ChainRaftNode, Event};
use crate::{
    chain::{ChainNode, ChainSummary},
    in_words,
    summary::{Line, Summary},
};

/// Leaves the chain's events to the summary of chains, and adds the elections of the masters.
#[derive(Debug, Default)]
pub struct ChainRaftSummary {
    chain: ChainSummary,
    leaders: Vec<(Time, u64, NodeId)>,
}

impl Summary<ChainRaftNode> for ChainRaftSummary {
    fn tell(&mut self, at: Time, node: NodeId, event: &Event) -> Option<Line> {
        match event {
            Event::Chain(event) => Summary::<ChainNode>::tell(&mut self.chain, at, node, event),
            Event::Raft(RaftEvent::BecameLeader { term, .. }) => {
                self.leaders.push((at, term.0, node));
                Some(Line::new(format!("{node} leads the masters in term {term}")))
            }
            Event::Raft(event @ RaftEvent::LostQuorum { .. }) => {
                Some(Line::detail(format!("{node} {}", in_words(event))))
            }
            Event::Raft(_) => None,
        }
    }

    fn summary(&self) -> Map<String, Value> {
        let mut summary = Summary::<ChainNode>::summary(&self.chain);
        let told = |(at, term, node): &(Time, u64, NodeId)| json!({ "at": at, "term": term, "leader": node.to_string() });
        summary.insert("masters".to_owned(), self.leaders.iter().map(told).collect());
        summary
    }

    fn in_a_line(&self) -> String {
        let chain = Summary::<ChainNode>::in_a_line(&self.chain);
        format!("{chain}\nmasters      {} leaders", self.leaders.len())
    }
}
