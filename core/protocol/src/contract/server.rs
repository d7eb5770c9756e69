//! Rules 1 to 4, 7 and 8: the shadow of one node, of its disk and of its timers.
//!
//! The checker repeats each reported step on this copy. Records are disk writes, and outputs are messages and
//! replies. The rules are those of the `Node` contract:
//!
//! * Rule 1: outputs leave in order, after the records before them are durable. Only an early send is exempt.
//! * Rules 2 and 3: a crash keeps a prefix of the records with all synced ones, and the node boots from
//!   exactly those.
//! * Rule 4: a timer fires only while it is armed, and not early.
//! * Rule 7: steps are deterministic, given their random choices.
//! * Rule 8: a spec action writes at most one record, before its outputs.
use alloc::{
    collections::{BTreeMap, VecDeque},
    format,
    vec::Vec,
};

use super::{Checked, breach, packets::Content, rule};
use crate::{Choice, Durable, Effect, Effects, Input, Node, NodeId, Nodes, Place, Step, StepKind, Time};

/// The checker's shadow copy of one node.
#[derive(Debug)]
pub(super) struct Server<N: Node> {
    id: NodeId,
    /// The node, or `None` while it is down.
    node: Option<N>,
    /// Whether the disk has failed, so that the node must never boot again.
    ended: bool,
    /// How often its disk was replaced.
    wipes: u64,
    /// The state built from the records that are certainly durable.
    disk: N::Durable,
    /// The number of those records, across all restarts.
    synced: u64,
    /// The records that are written but not known to be durable.
    unsynced: VecDeque<N::Record>,
    /// The outputs that are not sent yet, oldest first.
    outputs: VecDeque<Output<N>>,
    /// When each armed timer may fire, on the node's own clock.
    armed: BTreeMap<N::Timer, Time>,
    clock: Time,
    /// The choices that were announced for the next step.
    choices: Vec<Choice>,
}

#[derive(Debug)]
struct Output<N: Node> {
    /// The step that produced the output. `effect` is its index among that step's effects.
    cause: u64,
    effect: u32,
    /// All records up to this one must be durable first.
    after_records: u64,
    /// An early send waits for no record or output, and does not hold back later outputs.
    is_early: bool,
    to: Place,
    content: Content<N>,
}

impl<N: Node> Server<N> {
    pub(super) fn new(id: NodeId) -> Self {
        Server {
            id,
            node: None,
            ended: false,
            wipes: 0,
            disk: N::Durable::default(),
            synced: 0,
            unsynced: VecDeque::new(),
            outputs: VecDeque::new(),
            armed: BTreeMap::new(),
            clock: Time::ZERO,
            choices: Vec::new(),
        }
    }

    /// Records the choices that the harness announces for the next step, which rule 7 needs to repeat that
    /// step.
    pub(super) fn chose(&mut self, choices: &[Choice]) -> Checked {
        if !self.choices.is_empty() {
            return breach(rule::STREAM, format!("{} chose twice without a step between", self.id));
        }
        self.choices = choices.to_vec();
        Ok(())
    }

    /// Returns an empty list of effects that repeats the announced choices.
    fn effects(&self) -> Effects<N> {
        let mut out = Effects::default();
        out.dictate_choices(&self.choices.iter().map(|choice| choice.value).collect::<Vec<_>>());
        out
    }

    /// Checks rule 3: the node is down, and boots from exactly the records that survived.
    pub(super) fn may_boot(&self, records: u64, durable: Option<&N::Durable>) -> Checked {
        let id = self.id;
        let kept = self.synced;
        if self.node.is_some() {
            return breach(rule::STREAM, format!("{id} booted while it was up"));
        }
        if self.ended {
            return breach(rule::RECOVERY, format!("{id} booted although its disk had failed"));
        }

        // The node must boot from exactly the records that survived, and from the state that they produce.
        if records != kept {
            return breach(
                rule::RECOVERY,
                format!("{id} booted from {records} records, but {kept} had survived"),
            );
        }
        match durable {
            Some(durable) if *durable != self.disk => breach(
                rule::RECOVERY,
                format!("{id} booted from {durable:?}; its {kept} records make {:?}", self.disk),
            ),
            _ => Ok(()),
        }
    }

    pub(super) fn boot(&mut self, step: u64, clock: Time, config: &N::Config) -> Effects<N> {
        let mut out = self.effects();
        self.clock = clock;
        out.set_disk(self.wipes);
        self.node = Some(out.boot(clock, self.id, config, self.disk.clone()));
        self.take_effects(step, &out);
        out
    }

    /// Checks rule 4, and the part of rule 5 by which a node that is down receives nothing.
    pub(super) fn may_handle(&mut self, clock: Time, input: &Input<N>) -> Checked {
        let id = self.id;
        if self.node.is_none() {
            let rule = if matches!(input, Input::Timer(_)) { rule::TIMERS } else { rule::LINKS };
            return breach(rule, format!("{id} received {input:?} while it was down"));
        }
        if clock < self.clock {
            return breach(rule::TIMERS, format!("the clock of {id} went back to {clock}"));
        }

        let Input::Timer(timer) = input else { return Ok(()) };
        // A timer fires once for each time that it is armed, and never early.
        match self.armed.remove(timer) {
            Some(from) if clock >= from => Ok(()),
            Some(from) => breach(rule::TIMERS, format!("{timer:?} of {id} fired at {clock}, before {from}")),
            None => breach(rule::TIMERS, format!("{timer:?} of {id} fired and was not armed")),
        }
    }

    pub(super) fn handle(&mut self, step: u64, clock: Time, input: &Input<N>) -> Effects<N> {
        let mut out = self.effects();
        self.clock = clock;
        if let Some(node) = &mut self.node {
            out.set_place(self.id);
            out.step(clock, node, input);
        }
        self.take_effects(step, &out);
        out
    }

    /// Applies timers and records at once, and queues each output behind the records before it.
    fn take_effects(&mut self, step: u64, effects: &Effects<N>) {
        for (effect, number) in effects.as_slice().iter().zip(0..) {
            let (to, content) = match effect.clone() {
                Effect::Send(to, message) => (Place::Node(to), Content::Message(self.id, message)),
                Effect::Reply(to, answer) => (Place::Client(to.client), Content::Answer(to, answer)),
                Effect::Persist(record) => {
                    self.unsynced.push_back(record);
                    continue;
                }
                Effect::SetTimer(timer, after) => {
                    self.armed.insert(timer, self.clock.after(after.start));
                    continue;
                }
                Effect::CancelTimer(timer) => {
                    self.armed.remove(&timer);
                    continue;
                }
                Effect::Event(_) => continue,
            };

            let after_records = self.written();
            let is_early = effects.is_early(number as usize);
            self.outputs.push_back(Output {
                cause: step,
                effect: number,
                after_records,
                is_early,
                to,
                content,
            });
        }
    }

    /// Checks rules 7 and 8: the shadow node must produce the same effects, state and view as the harness's
    /// node.
    pub(super) fn compare(&mut self, step: &Step<'_, N>, ours: &Effects<N>, nodes: Nodes<'_, N>) -> Checked {
        let (StepKind::Booted { effects, view, .. } | StepKind::Handled { effects, view, .. }) = &step.what
        else {
            return Ok(());
        };
        let id = self.id;
        let number = step.number;

        // The replay must reproduce the step: its random choices, its effects, and the node's new state.
        let choices = core::mem::take(&mut self.choices);
        if choices != ours.choices() {
            return breach(
                rule::DETERMINISTIC,
                format!("step {number} of {id} had the choices {choices:?}; on replay: {:?}", ours.choices()),
            );
        }

        if **effects != *ours.as_slice() {
            return breach(
                rule::DETERMINISTIC,
                format!(
                    "step {number} of {id} had the effects {effects:?}; on replay: {:?}",
                    ours.as_slice()
                ),
            );
        }

        if nodes.get(id) != self.node.as_ref() {
            return breach(
                rule::DETERMINISTIC,
                format!("step {number} of {id} left {:?}; on replay: {:?}", nodes.get(id), self.node),
            );
        }
        if self.node.as_ref().is_some_and(|node| node.view() != *view) {
            return breach(
                rule::STREAM,
                format!("step {number} of {id} shows {view:?}, which is not its view"),
            );
        }

        if !ours.is_cut_clean() {
            return breach(rule::CUT_CLEAN, format!("step {number} of {id} had the effects {effects:?}"));
        }
        Ok(())
    }

    /// Checks rule 1: a harness may send any early send, or the oldest other output once the records before
    /// it are durable.
    pub(super) fn release_output(&mut self, cause: u64, effect: u32, to: Place) -> Checked<Content<N>> {
        let id = self.id;
        let synced = self.synced;
        let what = format!("effect {effect} of step {cause}");

        let position =
            self.outputs.iter().position(|output| (output.cause, output.effect) == (cause, effect));
        let Some((index, output)) = position.and_then(|index| Some((index, self.outputs.remove(index)?)))
        else {
            return breach(rule::LINKS, format!("{what} is not a pending output of {id}"));
        };

        // Unless it is an early send, an output leaves in order, and only after the records before it are
        // durable.
        if !output.is_early
            && let Some(first) = self.outputs.range(..index).find(|other| !other.is_early)
        {
            let before = format!("effect {} of step {}", first.effect, first.cause);
            return breach(rule::OUTPUTS_WAIT, format!("{id} sent {what} before {before}"));
        }
        if !output.is_early && output.after_records > synced {
            let required = output.after_records;
            return breach(
                rule::OUTPUTS_WAIT,
                format!("{id} sent {what} when {synced} of the {required} records before it were durable"),
            );
        }

        if output.to != to {
            return breach(
                rule::LINKS,
                format!("{what} of {id} went to {}, expected {}", to.name(), output.to.name()),
            );
        }
        Ok(output.content)
    }

    /// Records the harness's report that all records up to this one are durable.
    pub(super) fn synced(&mut self, records: u64) -> Checked {
        let id = self.id;
        let synced = self.synced;
        let written = self.written();
        if records <= synced || records > written {
            return breach(
                rule::STREAM,
                format!("{id} synced to {records}, but {synced} were synced and {written} written"),
            );
        }
        self.make_durable(records);
        Ok(())
    }

    /// Checks rule 2: the `records` that survive include all synced ones, and none that was not written.
    pub(super) fn crash(&mut self, records: u64) -> Checked {
        self.choices.clear();
        let id = self.id;
        let synced = self.synced;
        let written = self.written();

        if self.node.is_none() {
            return breach(rule::STREAM, format!("{id} crashed while it was down"));
        }
        // A crash keeps all synced records, and any prefix of the unsynced ones.
        if records < synced || records > written {
            return breach(
                rule::CRASH_KEEPS_PREFIX,
                format!("{id} kept {records} records; {synced} were durable and {written} written"),
            );
        }

        self.make_durable(records);
        self.go_down();
        Ok(())
    }

    /// Records a permanent disk failure, which takes the node down and forbids any later boot.
    pub(super) fn end(&mut self) -> Checked {
        if self.ended {
            return breach(rule::STREAM, format!("{} ended twice", self.id));
        }
        self.ended = true;
        self.go_down();
        Ok(())
    }

    /// Erases the disk of a node that is down.
    pub(super) fn wipe(&mut self) -> Checked {
        if self.node.is_some() || self.ended {
            return breach(
                rule::STREAM,
                format!("{} was wiped while it was up or had failed permanently", self.id),
            );
        }
        self.disk = N::Durable::default();
        self.synced = 0;
        self.wipes += 1;
        Ok(())
    }

    /// Discards all volatile state.
    fn go_down(&mut self) {
        self.node = None;
        self.unsynced.clear();
        self.outputs.clear();
        self.armed.clear();
    }

    fn written(&self) -> u64 {
        self.synced + self.unsynced.len() as u64
    }

    fn make_durable(&mut self, records: u64) {
        while self.synced < records {
            let Some(record) = self.unsynced.pop_front() else { return };
            self.disk.apply(&record);
            self.synced += 1;
        }
    }
}
