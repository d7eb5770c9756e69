//! The captions of films and of the stage: a master has those of Raft, and a server those of the chain.
use synod_kv::Command;
use synod_protocol::{Effect, NodeId, Step, What};

use super::node::{ChainRaftNode, Event, Message};
use crate::{
    film::Captions,
    key_value::short,
    raft::captions::{Leaders, outcome},
};

#[derive(Debug, Default)]
pub(super) struct ChainRaftCaptions(Leaders);

impl Captions<ChainRaftNode> for ChainRaftCaptions {
    fn note(&mut self, id: NodeId, step: &Step<'_, ChainRaftNode>) {
        if let What::Booted { .. } = step.what {
            self.0.booted(id);
        }
    }

    fn event(&mut self, id: NodeId, step: &Step<'_, ChainRaftNode>, event: &Event) -> Option<String> {
        let reply = step.what.effects().iter().find_map(|effect| match effect {
            Effect::Send(_, Message::Raft(message)) => outcome(message),
            _ => None,
        });
        match event {
            Event::Raft(event) => self.0.caption(id, event, reply),
            Event::Chain(event) => event.caption(),
        }
    }

    fn request(&self, command: &Command) -> Option<String> {
        Some(short::written(command))
    }
}
