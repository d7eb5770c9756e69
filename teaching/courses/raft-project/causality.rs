//! Checks that the answer to a read depends on a majority, at whichever server it is given.
//!
//! Unless a chain of messages leads to the answer from a step of each server of a majority, and those steps
//! came after the read began, the others may have elected a leader and overwritten the key meanwhile. Vector
//! clocks (Mattern 1989) follow these chains.
use std::collections::BTreeMap;

use synod_kv::Command;
use synod_lab::{Answer, ClientId, Effect, PacketId, Place, Step, StepKind, Violation, majority};

use crate::{
    hosted::Hosted,
    invariants::{Checked, FRESH_READS},
};

/// The latest step of each server that an event depends on. A cluster has at most seven, and n1 has the
/// index 1.
type Clock = [u64; 8];

#[derive(Default)]
pub(crate) struct Causality {
    servers: [Clock; 8],
    /// The clocks of all steps, by their numbers.
    steps: BTreeMap<u64, Clock>,
    /// The step that has sent each packet in flight. Scripted runs duplicate none.
    packets: BTreeMap<PacketId, u64>,
    /// The number of each client's latest read, and the step in which it began.
    reads: BTreeMap<ClientId, (u64, u64)>,
}

impl Causality {
    pub(crate) fn check(&mut self, step: &Step<'_, Hosted>, members: usize) -> Checked {
        match (&step.what, step.place) {
            (StepKind::Called { caller, request, .. }, _) if matches!(**request, Command::Get { .. }) => {
                let read = self.reads.entry(caller.client).or_default();
                if read.0 < caller.number {
                    *read = (caller.number, step.number);
                }
            }
            (StepKind::Sent { packet, cause, .. }, _) => drop(self.packets.insert(*packet, *cause)),
            (StepKind::Handled { packet, effects, .. }, Place::Node(id)) => {
                let clock = &mut self.servers[id.0 as usize];
                let cause = packet.and_then(|packet| self.packets.remove(&packet));
                for (own, sent) in
                    clock.iter_mut().zip(cause.and_then(|cause| self.steps.get(&cause)).into_iter().flatten())
                {
                    *own = (*own).max(*sent);
                }
                clock[id.0 as usize] = step.number;
                self.steps.insert(step.number, *clock);
                for effect in effects.iter() {
                    let Effect::Reply(caller, Answer::Done(_)) = effect else { continue };
                    let Some(&(number, began)) = self.reads.get(&caller.client) else { continue };
                    let heard = clock.iter().filter(|step| **step > began).count();
                    if number == caller.number && heard < majority(members) {
                        let message = format!(
                            "{id} answers a read of {}, but only {heard} of {members} servers have had a part in that since the read began",
                            caller.client
                        );
                        return Err(Violation::new(FRESH_READS, message));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}
