//! Injects a fault right after a message of a chosen kind has arrived.
//!
//! Most messages are heartbeats and the like, so a fault at a random moment hardly ever hits the one step of a
//! recovery that is fragile. An ambush draws a *kind* of message instead, so that rare kinds get as many faults
//! as frequent ones.
use synod_protocol::{NodeId, majority};

use super::Walk;

#[derive(Clone, Default)]
pub(super) struct Ambush {
    /// The kinds of message that have arrived so far.
    kinds: Vec<u64>,
    awaited: Option<u64>,
    moves: u32,
}

/// A kind that first arrives after this many moves belongs to no routine, and may never come again.
const ROUTINE_MOVES: u32 = 5;

impl Walk<'_> {
    /// Draws the kind of message that this move awaits. Half of the moves go on waiting for the previous one.
    pub(super) fn prepare_ambush(&mut self) {
        let ambush = &mut self.walker.ambush;
        ambush.moves += 1;
        if self.style.ambush > 0.0 && (ambush.awaited.is_none() || self.draws.chance(0.5)) {
            let kind = self.draws.pick(&ambush.kinds).copied();
            ambush.awaited = kind.filter(|_| self.draws.chance(self.style.ambush));
        }
    }

    /// Strikes if the move awaits this kind of message, and often if none has arrived before.
    pub(super) fn spring_ambush(&mut self, kind: u64, sender: NodeId, receiver: NodeId) {
        let ambush = &mut self.walker.ambush;
        let is_new = !ambush.kinds.contains(&kind);
        if is_new {
            ambush.kinds.push(kind);
        }
        if self.style.ambush == 0.0 || sender == receiver || !self.all_nodes.contains(&receiver) {
            return;
        }
        let is_rare = is_new && ambush.moves > ROUTINE_MOVES && self.draws.chance(0.5);
        if ambush.awaited != Some(kind) && !is_rare {
            return;
        }

        ambush.awaited = None;
        match self.draws.below(5) {
            0 => drop(self.call(sender)),
            1 => {
                self.cluster.disconnect(receiver, sender);
                self.after_step(receiver, &"disconnect");
                if self.draws.chance(0.5) {
                    self.interrupt(sender, receiver);
                }
            }
            2 => self.interrupt(sender, receiver),
            _ => {
                self.interrupt(sender, receiver);
                let victim = if self.draws.chance(0.7) { receiver } else { sender };
                let may_wipe = self.draws.chance(0.5);
                self.restart(victim, may_wipe);
            }
        }
    }

    /// Ends the move. Usually a new partition comes between the two nodes, with either on its larger side.
    fn interrupt(&mut self, sender: NodeId, receiver: NodeId) {
        self.hold_deliverable();
        self.pending.is_interrupted = true;
        if self.draws.chance(0.3) {
            return;
        }

        let (inside, outside) = if self.draws.chance(0.5) { (receiver, sender) } else { (sender, receiver) };
        let mut side = self.all_nodes.to_vec();
        self.draws.shuffle(&mut side);
        side.sort_by_key(|id| (*id == outside, *id != inside));
        side.truncate(majority(side.len()));
        self.walker.side = side;
    }
}
