//! Checks rule 5: which packets are in flight, and where they may arrive.
//!
//! That rule of the `Node` contract lets links lose, duplicate, delay and reorder packets, but not invent,
//! alter or misroute them.
use alloc::{collections::BTreeMap, format};

use super::{Checked, breach, rule};
use crate::{Answer, Caller, Input, Node, NodeId, PacketId, Place};

/// The packets in flight.
#[derive(Debug)]
pub(super) struct Packets<N: Node> {
    in_flight: BTreeMap<PacketId, (Place, Content<N>)>,
    newest: Option<PacketId>,
}

#[derive(Clone, Debug)]
pub(super) enum Content<N: Node> {
    Message(NodeId, N::Message),
    Request(Caller, N::Request),
    Answer(Caller, Answer<N::Response>),
}

impl<N: Node> Default for Packets<N> {
    fn default() -> Self {
        Packets { in_flight: BTreeMap::new(), newest: None }
    }
}

impl<N: Node> Packets<N> {
    pub(super) fn add(&mut self, id: PacketId, to: Place, content: Content<N>) -> Checked {
        if self.newest.is_some_and(|newest| id <= newest) {
            return breach(rule::STREAM, format!("packet id {} was used twice", id.0));
        }
        self.newest = Some(id);
        self.in_flight.insert(id, (to, content));
        Ok(())
    }

    pub(super) fn add_request(&mut self, id: PacketId, caller: Caller, request: &N::Request) -> Checked {
        self.add(id, Place::Node(caller.via), Content::Request(caller, request.clone()))
    }

    pub(super) fn drop(&mut self, id: PacketId) -> Checked {
        match self.in_flight.remove(&id) {
            Some(_) => Ok(()),
            None => breach(rule::LINKS, format!("packet {} was dropped but is not in flight", id.0)),
        }
    }

    pub(super) fn duplicate(&mut self, id: PacketId, copy: PacketId) -> Checked {
        match self.in_flight.get(&id).cloned() {
            Some((to, content)) => self.add(copy, to, content),
            None => breach(rule::LINKS, format!("packet {} was duplicated but is not in flight", id.0)),
        }
    }

    /// Checks that a message or request matches its packet, and that a timer has none.
    pub(super) fn take_input(&mut self, id: Option<PacketId>, at: NodeId, input: &Input<N>) -> Checked {
        let content = id.map(|id| self.take_in_flight(id, Place::Node(at))).transpose()?;
        // A timer comes in no packet. A message or a request must be exactly what its packet held.
        match (input, &content) {
            (Input::Timer(_), None) => Ok(()),
            (Input::Message(from, message), Some(Content::Message(sender, sent)))
                if from == sender && message == sent =>
            {
                Ok(())
            }
            (Input::Request(caller, request), Some(Content::Request(client, sent)))
                if caller == client && request == sent =>
            {
                Ok(())
            }
            _ => breach(rule::LINKS, format!("{at} received {input:?}, but the packet held {content:?}")),
        }
    }

    pub(super) fn take_answer(
        &mut self,
        id: PacketId,
        caller: Caller,
        answer: &Answer<N::Response>,
    ) -> Checked {
        match self.take_in_flight(id, Place::Client(caller.client))? {
            Content::Answer(to, sent) if to == caller && sent == *answer => Ok(()),
            sent => breach(
                rule::LINKS,
                format!("{} received {answer:?}, but the packet held {sent:?}", caller.client),
            ),
        }
    }

    /// Checks that a packet arrives at most once, and only where it was sent.
    fn take_in_flight(&mut self, id: PacketId, at: Place) -> Checked<Content<N>> {
        match self.in_flight.remove(&id) {
            Some((to, content)) if to == at => Ok(content),
            Some((to, _)) => {
                breach(rule::LINKS, format!("packet {} to {} arrived at {}", id.0, to.name(), at.name()))
            }
            None => {
                breach(rule::LINKS, format!("packet {} arrived at {} but is not in flight", id.0, at.name()))
            }
        }
    }
}
