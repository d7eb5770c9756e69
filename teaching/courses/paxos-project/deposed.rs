//! Lets a leader that was replaced, and does not know it, learn what its successor has chosen.
//!
//! A message that says only "my slots up to here are chosen" vouches for the leader's own proposals. If the
//! leader has learned one of these slots from a higher ballot, its followers take the wrong value for the
//! chosen one. That needs a late request for missing values, a cut of the leader with a follower, and no
//! message that reveals the higher ballot. So a script makes the cut, and the grader tries the rest on
//! copies.
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use paxos_project::{View, prelude::Time};
use synod_lab::{Caller, ClientId, Effect, Input, Message, NodeId, Nodes, Observer, Place, Step, StepKind};
use synod_teaching_judge::{Trial, Verdict};

use crate::{
    algorithm::first_request,
    copies::Copies,
    invariants::Facts,
    shared::{
        checks::Checked,
        erased::{Packet, Timer},
        hosted::Hosted,
        timed::{IDLE, Script},
    },
};

/// Cuts off one leader after the other, each with a follower, while both sides get calls. The servers that
/// were cut off must catch up, and some of them lead later.
pub(crate) fn leaders_are_replaced(trial: &Trial) -> Verdict {
    let mut scenario = String::new();
    for cut in (3_000..14_000).step_by(1_400) {
        scenario += &format!(
            "[[rule]]\nat = '{cut}ms'\npick = [{{ do = 'partition', who = MINORITY, lasts = '900ms' }}]\n"
        );
        for node in 1..=5 {
            for at in [cut + 10, cut + 700] {
                // A server may discard a slot in the step that learns it. Only its store then shows the value, so
                // each write has a key of its own.
                scenario +=
                    &format!("[[call]]\nat = '{at}ms'\nwho = 'n{node}'\nrequest = 'k{}=1'\n", at + node);
            }
        }
    }

    let script = Script {
        sizes: &[5],
        scenario: &scenario,
        end: 14,
        observer: || {
            let mut deposed = Deposed::default();
            deposed.facts.slots.note_call(&NEW_CALLER);
            Box::new(deposed)
        },
        adjust: |_, settings| settings.snapshot_after = settings.snapshot_after.map(|_| 1),
        ..IDLE
    };
    script.play(trial, 4, |_| Ok(()))
}

/// The script has fewer clients than this, so no server knows this call.
const NEW_CALLER: Caller = Caller { client: ClientId(999), number: 1, via: NodeId(0) };

/// Observes a run without crashes.
#[derive(Default)]
struct Deposed {
    views: BTreeMap<NodeId, View>,
    clocks: BTreeMap<NodeId, Time>,
    facts: Facts,
    /// The timers that each server has set.
    timers: BTreeMap<NodeId, BTreeSet<Timer>>,
    /// The latest message of each kind, by its sender and its receiver.
    latest: BTreeMap<(NodeId, NodeId, &'static str), Packet>,
}

/// The servers of one attempt.
#[derive(Clone, Copy)]
struct Roles {
    old_leader: NodeId,
    /// This server has promised no higher ballot than the old leader's.
    follower: NodeId,
    /// This server has applied slots that a higher ballot has chosen.
    ahead: NodeId,
}

impl Observer<Hosted> for Deposed {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        if let StepKind::Called { caller, .. } = &step.what {
            self.facts.slots.note_call(caller);
        }
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        let (StepKind::Booted { clock, .. } | StepKind::Handled { clock, .. }) = step.what else {
            return Ok(());
        };

        self.clocks.insert(id, clock);
        self.note_effects(id, &step.what);
        let before = self.views.insert(id, server.view).unwrap_or_default();
        // The run's own invariants report a step that breaks a rule.
        let is_sound = self.facts.check_step(id, &before, server).is_ok();
        if is_sound && server.view.last_applied > before.last_applied {
            self.try_old_leaders(id, server.view, nodes)?;
        }
        Ok(())
    }
}

impl Deposed {
    fn note_effects(&mut self, id: NodeId, step: &StepKind<'_, Hosted>) {
        let timers = self.timers.entry(id).or_default();
        if let StepKind::Handled { input, .. } = step
            && let Input::Timer(fired) = &**input
        {
            timers.remove(fired);
        }
        for effect in step.effects() {
            update_timers(timers, effect);
            if let Effect::Send(to, packet) = effect {
                self.latest.insert((id, *to, packet.kind()), packet.clone());
            }
        }
    }

    /// Tries each late message between a server that has applied a slot, and a leader of a lower ballot.
    fn try_old_leaders(&self, ahead: NodeId, view: View, nodes: Nodes<'_, Hosted>) -> Checked {
        let mut copies = Copies::new(nodes, &self.facts, &self.clocks);
        for (old_leader, server) in nodes.iter() {
            let ballot = server.view.own_ballot;
            if !server.is_leader() || ballot >= view.promised || server.view.last_applied >= view.last_applied
            {
                continue;
            }
            let mut others = nodes.iter().filter(|(id, _)| *id != old_leader);
            let Some((follower, _)) = others.find(|(_, other)| other.view.promised == ballot) else {
                continue;
            };

            for (&(from, to, _), packet) in &self.latest {
                if (from, to) == (old_leader, ahead) || (from, to) == (ahead, old_leader) {
                    let roles = Roles { old_leader, follower, ahead };
                    self.try_message(&mut copies, roles, (from, to, packet.clone()))?;
                }
            }
        }
        Ok(())
    }

    /// Delivers a late message and the exchange that follows. Then the old leader's timers fire, it gets a call,
    /// and its follower gets all that it has sent.
    fn try_message(&self, copies: &mut Copies<'_>, roles: Roles, late: (NodeId, NodeId, Packet)) -> Checked {
        const MAX_DELIVERIES: usize = 8;
        let Roles { old_leader, follower, ahead } = roles;
        copies.begin(&[old_leader, follower, ahead]);
        let mut timers = self.timers.get(&old_leader).cloned().unwrap_or_default();
        let mut to_follower = Vec::new();

        let mut in_flight = VecDeque::from([late]);
        for _ in 0..MAX_DELIVERIES {
            let Some((from, to, packet)) = in_flight.pop_front() else { break };
            for effect in copies.step(to, Input::Message(from, packet))? {
                if to == old_leader {
                    update_timers(&mut timers, &effect);
                }
                let Effect::Send(receiver, packet) = effect else { continue };
                if (to, receiver) == (old_leader, follower) {
                    to_follower.push(packet);
                } else if receiver == old_leader || receiver == ahead {
                    in_flight.push_back((to, receiver, packet));
                }
            }
        }

        // The server that is ahead would reveal its ballot if it got these messages, so they are lost.
        for timer in timers.clone() {
            if !timers.remove(&timer) {
                continue;
            }
            for effect in copies.step(old_leader, Input::Timer(timer))? {
                update_timers(&mut timers, &effect);
                if let Effect::Send(receiver, packet) = effect
                    && receiver == follower
                {
                    to_follower.push(packet);
                }
            }
        }

        // Some designs announce the chosen slots only with their next proposal.
        let caller = Caller { via: old_leader, ..NEW_CALLER };
        for effect in copies.step(old_leader, Input::Request(caller, first_request(caller.client)))? {
            if let Effect::Send(receiver, packet) = effect
                && receiver == follower
            {
                to_follower.push(packet);
            }
        }

        for packet in to_follower {
            copies.step(follower, Input::Message(old_leader, packet))?;
        }
        Ok(())
    }
}

fn update_timers(timers: &mut BTreeSet<Timer>, effect: &Effect<Hosted>) {
    match effect {
        Effect::SetTimer(timer, _) => timers.insert(*timer),
        Effect::CancelTimer(timer) => timers.remove(timer),
        _ => false,
    };
}
