//! A client whose call times out gives it up, or starts over if the liveness phase requires an answer to that
//! call.
//!
//! The liveness phase follows the faults, and heals enough nodes to serve. Overtime is the extra time that a
//! cluster gets after it has missed that phase's deadline.
use synod_protocol::{Caller, NodeId, Place, Time};

use crate::engine::Engine;
use crate::phase::Phase;
use crate::stream::UntypedStep;

impl Engine<'_> {
    /// Returns when a call times out that begins or starts over now.
    pub(super) fn call_deadline(&self) -> Time {
        self.now.after(self.overtime_timeout().unwrap_or(self.config.client.give_up_after))
    }

    /// Returns the healed nodes if this client retries for ever. The extra clients of a scenario or an open
    /// loop never do.
    pub(super) fn retries_for_ever_at(&self, slot: u32) -> Option<&[NodeId]> {
        let Phase::Liveness(progress) = &self.phase else { return None };
        (progress.awaits_every_call && slot < self.config.clients).then_some(&progress.healed)
    }

    /// Ends the current attempts at the start of overtime, so that its timeouts apply.
    pub(crate) fn time_out_open_calls(&mut self) {
        for slot in 0..self.clients.slots.len() as u32 {
            self.time_out(slot);
        }
    }

    pub(super) fn time_out(&mut self, slot: u32) {
        let Some(pending_call) = &self.clients.slots[slot as usize].open else { return };
        let Some(healed) = self.retries_for_ever_at(slot) else { return self.give_up(slot) };

        // Stale redirects may lead a client in circles among the nodes that are cut off, so it starts at each
        // healed node in turn.
        let next_node = healed[(slot as usize + pending_call.restarts) % healed.len()];
        let deadline = self.call_deadline();
        if let Some(pending_call) = &mut self.clients.slots[slot as usize].open {
            pending_call.restarts += 1;
            pending_call.give_up_at = deadline;
        }
        self.send_attempt(slot, next_node);
    }

    /// Gives up a call. A new client takes the slot, unless clients keep their ids.
    fn give_up(&mut self, slot: u32) {
        let client = &mut self.clients.slots[slot as usize];
        let Some(pending_call) = client.open.take() else { return };
        let caller = Caller { client: client.id, number: client.number, via: client.via };

        if !self.config.client.keeps_id {
            self.replace_client(slot);
        } else if client.via == pending_call.first_via {
            // The client still talks to the node (`via`) at which the call began, because the deadline may be
            // shorter than one attempt's timeout. That node may be dead, so the client moves on to the next
            // one.
            client.via = NodeId(client.via.0 % self.config.nodes + 1);
        }

        self.emit(Place::Client(caller.client), UntypedStep::GaveUp { caller });
        self.count_unanswered(&pending_call);
        let is_success = false;
        self.availability.call_ended(self.now, pending_call.is_write, is_success);
        self.count_ended_call();
        self.schedule_next_call(slot);
    }
}
