//! The run summary: that of a plain chain, plus the masters' leaders.
use serde_json::{Map, Value};
use synod_protocol::{NodeId, Time};

use super::{ChainRaft, ChainRaftNode, Event};
use crate::{
    Simulated,
    chain::{ChainNode, ChainSummary},
    summary::{Leaders, Line, Summary},
};

/// Delegates the chain's events to the chain's summary, and adds the elections of the masters.
#[derive(Debug, Default)]
pub(crate) struct ChainRaftSummary {
    chain: ChainSummary,
    leaders: Leaders,
}

impl Summary<ChainRaftNode> for ChainRaftSummary {
    fn tell(&mut self, at: Time, node: NodeId, event: &Event) -> Option<Line> {
        match event {
            Event::Chain(event) => Summary::<ChainNode>::tell(&mut self.chain, at, node, event),
            Event::Raft(_) => self.leaders.line(at, node, ChainRaft::describe(event)),
        }
    }

    fn summary(&self) -> Map<String, Value> {
        let mut summary = Summary::<ChainNode>::summary(&self.chain);
        summary.insert("masters".to_owned(), self.leaders.to_json());
        summary
    }

    fn in_a_line(&self) -> String {
        let chain = Summary::<ChainNode>::in_a_line(&self.chain);
        format!("{chain}\nmasters      {} leaders", self.leaders.elected().len())
    }
}
