//! Gives a copy of a server the messages of lower ballots again, after each step at which they might do harm.
//!
//! A late message often does harm at only one moment. For example, an old `Accepted` must arrive while the
//! same server leads again, and waits for votes in the same slot. Random runs hardly ever hit that moment. The
//! network may delay a message for any time, so the judge tries every moment. It also tries the server's own
//! old messages, because the reply to one may look like the reply to a new one.
use std::collections::{BTreeMap, VecDeque};

use paxos_project::{Ballot, prelude::Time};
use synod_lab::{Effect, Effects, Input, NodeId, Nodes, Violation, readable};

use crate::{
    invariants::Facts,
    shared::{
        checks::{Checked, caught},
        erased::Packet,
        hosted::Hosted,
    },
};

/// The judge keeps this many different messages to each server.
const KEPT: usize = 40;

/// A server gets the late messages after at most this many steps in each ballot. The first steps are those
/// in which a new leader proposes the old slots again.
const STEPS_IN_A_BALLOT: usize = 8;

#[derive(Clone, Default)]
pub(crate) struct LateCopies {
    /// The last messages to each server, also those that the network has lost.
    messages: BTreeMap<NodeId, VecDeque<Sent>>,
    /// Each server's latest ballot, with the number of its steps that were checked in it.
    checked: BTreeMap<NodeId, (Ballot, usize)>,
}

#[derive(Clone)]
struct Sent {
    from: NodeId,
    /// The sender's promise stands for the ballot of the message, which the judge cannot read.
    ballot: Ballot,
    packet: Packet,
}

impl LateCopies {
    /// Forgets the messages of a server that has restarted, because the crash may have kept them from leaving.
    pub(crate) fn note_boot(&mut self, id: NodeId) {
        for messages in self.messages.values_mut() {
            messages.retain(|sent| sent.from != id);
        }
    }

    pub(crate) fn note_sends(&mut self, from: NodeId, server: &Hosted, effects: &[Effect<Hosted>]) {
        for effect in effects {
            let Effect::Send(to, packet) = effect else { continue };
            let messages = self.messages.entry(*to).or_default();
            if messages.iter().any(|sent| sent.from == from && sent.packet == *packet) {
                continue;
            }
            if messages.len() == KEPT {
                messages.pop_front();
            }
            messages.push_back(Sent { from, ballot: server.view.promised, packet: packet.clone() });
        }
    }

    /// Tries each message from or to this server whose ballot is below `highest`.
    pub(crate) fn check(&mut self, id: NodeId, highest: Ballot, mut cluster: Cluster<'_>) -> Checked {
        let (ballot, steps) = self.checked.entry(id).or_default();
        *steps = if *ballot == highest { *steps + 1 } else { 1 };
        *ballot = highest;
        if *steps > STEPS_IN_A_BALLOT {
            return Ok(());
        }

        // Candidates are many in a run with heavy losses, so only a leader's own messages are tried.
        let is_leader = cluster.nodes.get(id).is_some_and(Hosted::is_leader);
        for (&to, messages) in &self.messages {
            for sent in messages {
                let is_tried = to == id || (is_leader && sent.from == id);
                if sent.ballot >= highest || !is_tried {
                    continue;
                }
                let panicked =
                    |panic| Violation::new(Violation::ASSERTION, format!("your code panics: {panic}"));
                if let Err(violation) =
                    caught(|| cluster.try_message(sent, to, id)).map_err(panicked).flatten()
                {
                    let message = format!(
                        "{} has sent {} to {to} earlier. If that message or a duplicate arrived after the last step, and {id} then got the messages that follow from it, this would happen: {}",
                        sent.from,
                        readable(&sent.packet),
                        violation.message()
                    );
                    return Err(violation.with_message(message));
                }
            }
        }
        Ok(())
    }
}

/// The cluster after a step, in which messages are tried.
pub(crate) struct Cluster<'a> {
    nodes: Nodes<'a, Hosted>,
    facts: &'a Facts,
    /// The latest time on each server's clock.
    clocks: &'a BTreeMap<NodeId, Time>,
    /// Most late messages change nothing, so their copy of a server can serve for the next one.
    unchanged: BTreeMap<NodeId, Hosted>,
}

impl<'a> Cluster<'a> {
    pub(crate) fn new(
        nodes: Nodes<'a, Hosted>,
        facts: &'a Facts,
        clocks: &'a BTreeMap<NodeId, Time>,
    ) -> Self {
        Cluster { nodes, facts, clocks, unchanged: BTreeMap::new() }
    }

    /// Delivers a message to a copy of `to`. Then a copy of `watched` gets the messages to it that follow,
    /// also those that it sends to itself.
    fn try_message(&mut self, sent: &Sent, to: NodeId, watched: NodeId) -> Checked {
        const MAX_DELIVERIES: usize = 4;
        let servers = [to, watched].into_iter().filter_map(|id| self.nodes.get(id));
        let applied = servers.map(|server| server.view.last_applied).min().unwrap_or(0);
        let mut facts = None;
        let mut changed = BTreeMap::new();
        let mut in_flight = VecDeque::from([(sent.from, to, sent.packet.clone())]);

        for _ in 0..MAX_DELIVERIES {
            let Some((from, to, packet)) = in_flight.pop_front() else { break };
            let (Some(original), Some(now)) = (self.nodes.get(to), self.clocks.get(&to)) else { break };
            let was_changed = changed.contains_key(&to);
            let spare = changed.remove(&to).or_else(|| self.unchanged.remove(&to));
            let mut copy = spare.unwrap_or_else(|| original.clone());

            let before = copy.view;
            let mut out = Effects::default();
            out.step(*now, &mut copy, &Input::Message(from, packet));
            if was_changed || copy != *original {
                facts.get_or_insert_with(|| self.facts.after(applied)).check_step(to, &before, &copy)?;
                changed.insert(to, copy);
            } else {
                self.unchanged.insert(to, copy);
            }

            for effect in out.drain() {
                if let Effect::Send(receiver, packet) = effect
                    && receiver == watched
                {
                    in_flight.push_back((to, receiver, packet));
                }
            }
        }
        Ok(())
    }
}
