//! Remembers since when each timer of a node has run, so that an election timeout can be drawn as a bar,
//! and whom the node has heard meanwhile.
use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
};

use synod_protocol::{Digest, Effect, Input, Message as _, Node, NodeId, Time};

use super::campaign::Trigger;

#[derive(Clone, Debug, Default)]
pub(crate) struct Timers {
    /// The start of each running timer. The key is the timer's hash, so that the type does not depend on the
    /// algorithm.
    started: BTreeMap<u64, Time>,
    /// When the node last handled a message of each sender.
    heard: BTreeMap<NodeId, Time>,
}

/// A set of nodes that is `Copy`. Ids from 128 on share their bits with others, so it may contain too many.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Senders(u128);

impl Senders {
    pub(crate) fn may_contain(self, node: NodeId) -> bool {
        self.0 & Senders::bit(node) != 0
    }

    fn bit(node: NodeId) -> u128 {
        1 << (node.0 % u128::BITS)
    }
}

impl Timers {
    /// Describes an input as the trigger of any campaign that its step begins.
    pub(crate) fn trigger<N: Node>(&mut self, node: NodeId, input: &Input<N>, now: Time) -> Trigger {
        match input {
            Input::Timer(timer) => {
                let since = self.started.remove(&key(timer)).unwrap_or(now);
                Trigger::Timeout { node, since, until: now, heard: self.heard_after(since) }
            }
            Input::Message(from, message) => {
                self.heard.insert(*from, now);
                Trigger::Message { from: *from, kind: message.kind() }
            }
            Input::Request(..) => Trigger::Request,
        }
    }

    fn heard_after(&self, since: Time) -> Senders {
        let mut senders = Senders::default();
        for (sender, at) in &self.heard {
            if *at > since {
                senders.0 |= Senders::bit(*sender);
            }
        }
        senders
    }

    /// Records the timers that a step sets or cancels. If the node misses its leader in this step, a new
    /// timer continues the one that ran out, because Raft and Multi-Paxos divide their election timeout in
    /// two.
    pub(crate) fn record<N: Node>(&mut self, effects: &[Effect<N>], missed: Option<Trigger>, now: Time) {
        let since = match missed {
            Some(Trigger::Timeout { since, until, .. }) if until == now => since,
            _ => now,
        };
        for effect in effects {
            match effect {
                Effect::SetTimer(timer, _) => self.started.insert(key(timer), since),
                Effect::CancelTimer(timer) => self.started.remove(&key(timer)),
                _ => None,
            };
        }
    }
}

fn key(timer: &impl Hash) -> u64 {
    let mut digest = Digest::new(0);
    timer.hash(&mut digest);
    digest.finish()
}
