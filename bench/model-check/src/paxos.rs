//! Single-decree Paxos. Each rival proposes its own id once, with that id as its ballot.
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use synod_protocol::majority;

use crate::{Handlers, Sender, Size};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Vote {
    ballot: u32,
    value: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Msg {
    Prepare(u32),
    Promise(u32, Option<Vote>),
    Accept(Vote),
    Accepted(u32),
    Chosen(u32),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Paxos {
    me: u32,
    nodes: u32,
    promised: u32,
    vote: Option<Vote>,
    promises: BTreeMap<u32, Option<Vote>>,
    acks: BTreeSet<u32>,
    chosen: Option<u32>,
}

impl Paxos {
    fn broadcast(&self, message: Msg, send: Sender<'_, Msg>) {
        for to in (1..=self.nodes).filter(|to| *to != self.me) {
            send(to, message);
        }
    }

    fn quorum(&self) -> usize {
        majority(self.nodes as usize)
    }
}

impl Handlers for Paxos {
    type Message = Msg;

    fn start(me: u32, size: Size, send: Sender<'_, Msg>) -> Paxos {
        let mut node = Paxos { me, nodes: size.nodes, ..Paxos::default() };
        if me <= size.rivals {
            node.promised = me;
            node.promises.insert(me, None);
            node.broadcast(Msg::Prepare(me), send);
        }
        node
    }

    fn ignores(&self, message: &Msg) -> bool {
        let is_stale = match *message {
            Msg::Prepare(ballot) => ballot <= self.promised,
            Msg::Promise(ballot, _) => ballot != self.promised || self.promises.len() == self.quorum(),
            Msg::Accept(vote) => vote.ballot < self.promised,
            Msg::Accepted(ballot) => ballot != self.promised,
            Msg::Chosen(_) => false,
        };
        is_stale || self.chosen.is_some()
    }

    fn handle(&mut self, from: u32, message: &Msg, send: Sender<'_, Msg>) {
        match *message {
            Msg::Prepare(ballot) => {
                self.promised = ballot;
                send(from, Msg::Promise(ballot, self.vote));
            }
            Msg::Promise(ballot, vote) => {
                self.promises.insert(from, vote);
                if self.promises.len() == self.quorum() {
                    let value = self.promises.values().flatten().max().map_or(self.me, |vote| vote.value);
                    self.vote = Some(Vote { ballot, value });
                    self.acks.insert(self.me);
                    self.broadcast(Msg::Accept(Vote { ballot, value }), send);
                }
            }
            Msg::Accept(vote) => {
                self.promised = vote.ballot;
                self.vote = Some(vote);
                send(from, Msg::Accepted(vote.ballot));
            }
            Msg::Accepted(_) => {
                self.acks.insert(from);
                if let Some(vote) = self.vote
                    && self.acks.len() == self.quorum()
                {
                    self.chosen = Some(vote.value);
                    self.broadcast(Msg::Chosen(vote.value), send);
                }
            }
            Msg::Chosen(value) => self.chosen = Some(value),
        }
    }

    fn is_safe<'a>(nodes: impl Iterator<Item = &'a Paxos>) -> bool {
        let mut chosen = nodes.filter_map(|node| node.chosen);
        chosen.next().is_none_or(|first| chosen.all(|other| other == first))
    }
}
