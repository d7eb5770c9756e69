//! Gives a copy of a server the messages of lower ballots again, after each step at which they might do harm.
//!
//! A late message often does harm at only one moment. For example, an old `Accepted` must arrive while the
//! same server leads again, and waits for votes in the same slot. Random runs hardly ever hit that moment. The
//! network may delay a message for any time, so the grader tries every moment. It also tries the server's own
//! old messages, because the reply to one may look like the reply to a new one.
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use paxos_project::Ballot;
use synod_lab::{Effect, Input, NodeId};

use crate::{
    copies::Copies,
    shared::{checks::Checked, erased::Packet, hosted::Hosted},
};

/// The grader keeps this many different messages to each server.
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
    /// The state in which each server was last checked.
    states: BTreeMap<NodeId, Arc<Hosted>>,
}

#[derive(Clone)]
struct Sent {
    from: NodeId,
    /// The sender's promise stands for the ballot of the message, which the grader cannot read.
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
    pub(crate) fn check(&mut self, id: NodeId, highest: Ballot, mut copies: Copies<'_>) -> Checked {
        let (ballot, steps) = self.checked.entry(id).or_default();
        *steps = if *ballot == highest { *steps + 1 } else { 1 };
        *ballot = highest;
        if *steps > STEPS_IN_A_BALLOT {
            return Ok(());
        }

        // Many steps change nothing, such as those of heartbeats and duplicates.
        let Some(server) = copies.nodes.get(id) else { return Ok(()) };
        if self.states.get(&id).is_some_and(|state| **state == *server) {
            return Ok(());
        }
        self.states.insert(id, Arc::new(server.clone()));

        // Candidates are many in a run with heavy losses, so only a leader's own messages are tried.
        let is_leader = server.is_leader();
        for (&to, messages) in &self.messages {
            for sent in messages {
                let is_tried = to == id || (is_leader && sent.from == id);
                if is_tried && sent.ballot < highest {
                    try_message(&mut copies, sent, to, id)?;
                }
            }
        }
        Ok(())
    }
}

/// Delivers a message to a copy of `to`. Then a copy of `watched` gets the messages to it that follow, also
/// those that it sends to itself.
fn try_message(copies: &mut Copies<'_>, sent: &Sent, to: NodeId, watched: NodeId) -> Checked {
    const MAX_DELIVERIES: usize = 4;
    copies.begin(&[to, watched]);

    let mut in_flight = VecDeque::from([(sent.from, to, sent.packet.clone())]);
    for _ in 0..MAX_DELIVERIES {
        let Some((from, to, packet)) = in_flight.pop_front() else { break };
        for effect in copies.step(to, Input::Message(from, packet))? {
            if let Effect::Send(receiver, packet) = effect
                && receiver == watched
            {
                in_flight.push_back((to, receiver, packet));
            }
        }
    }
    Ok(())
}
