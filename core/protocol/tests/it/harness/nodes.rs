//! Boots, steps, fsyncs and crashes of nodes, and the outputs that wait for an fsync.
//!
//! This is part of the harness that tests the contract checker. Each `Wrong` is a deliberate bug that the
//! checker must catch, and at most one is enabled.
use std::{borrow::Cow, time::Duration};

use synod_protocol::*;

use super::{Checked, Harness, Output, Payload, Server, node_id};
use crate::{
    toy::{Tally, Toy, ToyMessage},
    wrong::Wrong,
};

impl<O: Observer<Toy>> Harness<O> {
    pub(super) fn boot(&mut self, i: usize) -> Checked {
        let may = self.nodes[i].is_none() || self.has_bug_once_in(9, Wrong::BootsWhileUp);
        if !may || self.servers[i].ended && !self.has_bug(Wrong::BootsAfterDiskFailed) {
            return Ok(());
        }

        let server = &self.servers[i];
        let mut loaded = server.durable;
        let mut config = self.config;
        if self.has_bug(Wrong::BootsFromOlder) || self.has_bug(Wrong::HidesOlderBoot) {
            loaded = loaded.saturating_sub(1);
        }
        if self.has_bug(Wrong::BootsWithAnotherConfig) {
            config.nodes += 1;
        }

        let mut durable = Tally::default();
        for record in &server.records[..loaded] {
            durable.apply(record);
        }
        let records = match self.wrong {
            Some(Wrong::HidesOlderBoot) => server.durable,
            Some(Wrong::MiscountsAtBoot) => loaded + 1,
            _ => loaded,
        } as u64;

        let clock = self.at.after(Duration::from_millis(self.random_below(50)));
        let mut out = Effects::default();
        let node: Toy = out.boot(clock, node_id(i), &config, durable.clone());
        let view = node.view();
        let effects = out.drain().collect::<Vec<_>>();

        self.servers[i].clock = clock;
        self.nodes[i] = Some(node);
        self.apply_effects(i, &effects);
        let what =
            StepKind::Booted { clock, records, effects: Cow::Owned(effects), view, durable: Some(&durable) };
        self.emit(Place::Node(node_id(i)), what)
    }

    pub(super) fn step(&mut self, i: usize, packet: Option<PacketId>, input: Input<Toy>) -> Checked {
        let clock = self.clock(i);
        if self.has_bug_once_in(9, Wrong::TouchesMemory)
            && let Some(node) = &mut self.nodes[i]
        {
            node.on_message(node_id(i), &ToyMessage::Copy(7), &mut Effects::default());
        }

        let mut out = Effects::default();
        let Some(node) = &mut self.nodes[i] else {
            // The node is down, so only a faulty harness reports this step.
            let view = Toy::boot(node_id(i), &self.config, Tally::default(), &mut out).view();
            let input = Cow::Owned(input);
            let effects = Cow::Owned(Vec::new());
            return self
                .emit(Place::Node(node_id(i)), StepKind::Handled { clock, packet, input, effects, view });
        };

        let mut view = node.view();
        out.step(clock, node, &input);
        if self.wrong != Some(Wrong::ShowsOldView) {
            view = node.view();
        }
        let mut effects = out.drain().collect::<Vec<_>>();
        if self.has_bug_once_in(9, Wrong::DropsEffect) {
            effects.pop();
        }
        if self.has_bug_once_in(9, Wrong::ReordersEffects) {
            effects.reverse();
        }

        self.servers[i].clock = clock;
        self.apply_effects(i, &effects);
        let input = Cow::Owned(input);
        let effects = Cow::Owned(effects);
        self.emit(Place::Node(node_id(i)), StepKind::Handled { clock, packet, input, effects, view })
    }

    /// Applies timers and records at once, and queues outputs.
    pub(super) fn apply_effects(&mut self, i: usize, effects: &[Effect<Toy>]) {
        let own_records = effects.iter().any(|effect| matches!(effect, Effect::Persist(_)));
        for (effect, number) in effects.iter().cloned().zip(0..) {
            let clock = self.servers[i].clock;
            let (to, payload) = match effect {
                Effect::Send(to, message) => {
                    (Place::Node(to), Payload::Input(Input::Message(node_id(i), message)))
                }
                Effect::Reply(to, answer) => (Place::Client(to.client), Payload::Answer(to, answer)),
                Effect::Persist(record) => {
                    self.servers[i].records.push(record);
                    continue;
                }
                Effect::SetTimer(timer, after) => {
                    let width = (after.end - after.start).as_nanos() as u64;
                    let start = clock.after(after.start);
                    let fires = Time(start.0 + self.random_below(width));
                    let old = self.servers[i].timers.insert(timer, (start, fires));
                    // Once the timer is armed again, a stale firing is indistinguishable from a valid one.
                    self.servers[i].stale_timers.retain(|(stale, _)| *stale != timer);
                    self.keep_stale_timer(Wrong::FiresOldSetting, i, timer, old);
                    continue;
                }
                Effect::CancelTimer(timer) => {
                    let old = self.servers[i].timers.remove(&timer);
                    self.keep_stale_timer(Wrong::FiresCancelled, i, timer, old);
                    continue;
                }
                Effect::Event(_) => continue,
            };

            let waits = match self.wrong {
                Some(Wrong::OutputsDoNotWait) => false,
                Some(Wrong::WaitsForOwnStepOnly) => own_records,
                _ => true,
            };
            let server = &mut self.servers[i];
            let after_records = if waits { server.records.len() } else { 0 };
            server.outputs.push_back(Output {
                cause: self.number,
                effect: number,
                after_records,
                to,
                payload,
            });
        }
    }

    pub(super) fn sync(&mut self, i: usize) -> Checked {
        let durable = self.servers[i].durable;
        let written = self.servers[i].records.len();

        // A failed fsync stops a node for good, so only the first node's disk fails.
        let fails = i == 0 && !self.servers[i].ended && self.random_below(15) == 0;
        if fails || self.servers[i].ended && self.has_bug(Wrong::EndsTwice) {
            self.servers[i].ended = true;
            self.go_down(i);
            return self.emit(Place::Node(node_id(i)), StepKind::Ended { why: "sync failed".into() });
        }

        let mut records = durable + self.random_below((written - durable) as u64 + 1) as usize;
        if self.has_bug(Wrong::SyncsUnwritten) {
            records = written + 1;
        }
        if self.nodes[i].is_none() || records == durable && !self.has_bug(Wrong::SyncsNothing) {
            return Ok(());
        }
        self.servers[i].durable = records;
        self.emit(Place::Node(node_id(i)), StepKind::Synced { records: records as u64 })
    }

    /// Sends the outputs that no longer wait for a record.
    pub(super) fn release_outputs(&mut self, i: usize) -> Checked {
        let may_go = |server: &Server| {
            server.outputs.front().is_some_and(|output| output.after_records <= server.durable)
        };
        while may_go(&self.servers[i]) {
            self.release_first_output(i)?;
        }
        Ok(())
    }

    fn release_first_output(&mut self, i: usize) -> Checked {
        let last = self.servers[i].outputs.len().saturating_sub(1);
        if self.has_bug(Wrong::ReordersOutputs) {
            self.servers[i].outputs.swap(0, last);
        }
        let Some(Output { cause, mut effect, mut to, payload, .. }) = self.servers[i].outputs.pop_front()
        else {
            return Ok(());
        };

        if self.has_bug(Wrong::MisroutesOutput) {
            to = Place::Node(NodeId(9));
        }
        if self.has_bug(Wrong::InventsOutput) {
            effect += 100;
        }

        for _ in 0..if self.has_bug(Wrong::LetsOutTwice) { 2 } else { 1 } {
            let packet = self.post(to, payload.clone());
            self.emit(Place::Node(node_id(i)), StepKind::Sent { packet, to, cause, effect })?;
        }
        Ok(())
    }

    /// Crashes a node. Some unsynced records survive, and the outputs before the first lost one may still be
    /// sent.
    pub(super) fn crash(&mut self, i: usize) -> Checked {
        if self.nodes[i].is_none() && !self.has_bug(Wrong::CrashesWhileDown) {
            return Ok(());
        }

        let durable = self.servers[i].durable;
        let written = self.servers[i].records.len();
        let mut kept = durable + self.random_below((written - durable) as u64 + 1) as usize;
        if self.has_bug(Wrong::OutputPastLostRecord) {
            while self.servers[i].outputs.front().is_some_and(|output| output.after_records <= kept + 1) {
                self.release_first_output(i)?;
            }
        }

        match self.wrong {
            Some(Wrong::CrashLosesSynced) => kept = durable.saturating_sub(1),
            Some(Wrong::CrashKeepsUnwritten) => kept = written + 1,
            Some(Wrong::CrashKeepsSuffix) => {
                self.servers[i].records.drain(durable..durable + written - kept);
            }
            Some(Wrong::CrashKeepsHole) if kept < written && kept > durable => {
                self.servers[i].records.remove(kept - 1);
            }
            _ => {}
        }

        self.servers[i].records.truncate(kept);
        self.servers[i].durable = kept;
        self.go_down(i);
        self.emit(Place::Node(node_id(i)), StepKind::Crashed { records: kept as u64 })
    }

    fn go_down(&mut self, i: usize) {
        if !self.has_bug(Wrong::MemorySurvives) {
            self.nodes[i] = None;
        }
        self.servers[i].outputs.clear();
        self.servers[i].stale_timers.clear();
        let armed = std::mem::take(&mut self.servers[i].timers);
        for (timer, setting) in armed {
            self.keep_stale_timer(Wrong::FiresAcrossCrash, i, timer, Some(setting));
            self.keep_stale_timer(Wrong::FiresWhileDown, i, timer, Some(setting));
        }
    }
}
