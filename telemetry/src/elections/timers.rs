//! Remembers since when each timer of a node has run, so that an election timeout can be drawn as a bar.
use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
};

use synod_protocol::{Digest, Effect, Input, Message as _, Node, NodeId, Time};

use super::campaign::Trigger;

/// The start of each running timer. The key is the timer's hash, so that the type does not depend on the
/// algorithm.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timers(BTreeMap<u64, Time>);

impl Timers {
    /// Describes an input as the trigger of any campaign that its step begins.
    pub(crate) fn trigger<N: Node>(&mut self, node: NodeId, input: &Input<N>, now: Time) -> Trigger {
        match input {
            Input::Timer(timer) => {
                Trigger::Timeout { node, since: self.0.remove(&key(timer)).unwrap_or(now), until: now }
            }
            Input::Message(from, message) => Trigger::Message { from: *from, kind: message.kind() },
            Input::Request(..) => Trigger::Request,
        }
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
                Effect::SetTimer(timer, _) => self.0.insert(key(timer), since),
                Effect::CancelTimer(timer) => self.0.remove(&key(timer)),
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
