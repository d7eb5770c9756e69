//! Translates the steps of a run into a list of JSON actions, which the algorithm's TLA+ spec then validates.
//!
//! The algorithm maps each step to its actions, through the trait `Conforms`. This module adds `Restart` and
//! `Wipe`, and also `Sync` and `Crash` if the spec has them (`TELLS_SYNCS`, `TELLS_CRASHES`). A spec without
//! `Sync` takes each write to be durable at once, so the actions whose disk records a crash lost are removed:
//!
//! ```text
//! the run:      A writes record 1, fsync, B writes record 2, a crash keeps one record, boot
//! the actions:  A, Restart
//! ```
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use serde_json::{Value as Json, json};
use synod_protocol::{
    ConfigOf, Effect, Input, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Violation, liars::Liars,
};
use synod_simulator::Fault;

use super::{
    Conforms, NodeStep,
    audit::{Audit, Breach},
    synchrony::Synchrony,
};

/// The actions of a run, each with the number of its step.
///
/// Actions that a crash undid are removed. A node acts in memory before its disk has written the record, and
/// no other node has seen what it did after the last record that survived. Early sends, which do not wait for
/// the disk, can reveal more. A spec may therefore model the unsynced records, and undo them itself
/// ([`Conforms::TELLS_SYNCS`]).
///
/// The audit checks the parts of a step that the spec does not see. At the first step whose messages, records
/// or replies are wrong, the run ends with an action `Breach`, which no spec allows, and which has the reason
/// in `breach`. After a fault that the algorithm does not tolerate, each action names that fault in `beyond`.
#[derive(Debug)]
pub struct Actions<A: Conforms> {
    /// The actions with their step numbers. `None` marks one that a crash undid.
    list: Vec<Option<(u64, Json)>>,
    nodes: BTreeMap<NodeId, Incarnation<<A::Node as Node>::View>>,
    /// Checks the messages, records and replies of each step, which the spec may not see.
    audit: Audit<A>,
    breach: Option<AuditFailure>,
    /// Finds the first lost or late message or drifting clock, if the algorithm needs a synchronous network.
    synchrony: Option<Synchrony>,
    /// The first step in which a disk was lost, if the algorithm does not tolerate that.
    untolerated_wipe: Option<(u64, String)>,
}

/// The first step that the audit rejected, with its action `Breach`.
#[derive(Debug)]
struct AuditFailure {
    step: u64,
    action: Json,
    /// Whether a fault that the algorithm does not tolerate may have caused the failure.
    is_excusable: bool,
}

/// Identifies an effect by the number of its step, and its index among the effects of that step.
type EffectPosition = (u64, usize);

/// The actions of a node since it booted.
#[derive(Debug)]
struct Incarnation<V> {
    is_up: bool,
    /// The node's observable state after its latest step.
    view: Option<V>,
    actions: Vec<UndoableAction>,
    /// The messages and replies that have left the node.
    sent: BTreeSet<EffectPosition>,
    /// How many records the node has, including those from before it booted.
    records: u64,
    /// How many of them the spec knows to be durable.
    synced: u64,
}

/// An action that a crash may undo.
#[derive(Debug)]
struct UndoableAction {
    /// The index of the action in the list.
    index: usize,
    /// How many records the node had written when the action was done.
    records: u64,
    /// The effect at which the action begins, or `None` if the action may write a record. An action that only
    /// sends a message can outlive the loss of earlier records, if that message has left.
    position_if_no_write: Option<EffectPosition>,
}

impl<V> Default for Incarnation<V> {
    fn default() -> Self {
        Incarnation {
            is_up: false,
            view: None,
            actions: Vec::new(),
            sent: BTreeSet::new(),
            records: 0,
            synced: 0,
        }
    }
}

impl<A: Conforms> Default for Actions<A> {
    fn default() -> Self {
        Actions {
            list: Vec::new(),
            nodes: BTreeMap::new(),
            audit: Audit::default(),
            breach: None,
            synchrony: None,
            untolerated_wipe: None,
        }
    }
}

/// Collects the actions of a running simulation.
impl<A: Conforms> Observer<A::Node> for Actions<A> {
    fn observe(&mut self, step: &Step<'_, A::Node>, _: Nodes<'_, A::Node>) -> Result<(), Violation> {
        self.add(step);
        Ok(())
    }
}

impl<A: Conforms> Actions<A> {
    /// Creates an empty list for a cluster with this configuration, which bounds message delays
    /// ([`Conforms::synchrony`]).
    pub fn of(config: &ConfigOf<A>) -> Self {
        Actions { synchrony: A::synchrony(config).map(Synchrony::new), ..Self::default() }
    }

    /// Leaves out the steps of these Byzantine nodes.
    #[must_use]
    pub(crate) fn with_liars(mut self, liars: &Liars) -> Self {
        self.audit.liars = liars.clone();
        self
    }

    /// Translates the next step of the run into actions of the spec, and audits the step.
    pub fn add(&mut self, step: &Step<'_, A::Node>) {
        if let Some(synchrony) = &mut self.synchrony {
            synchrony.add(step);
        }
        if self.breach.is_some() {
            return;
        }

        self.translate(step);
        // A fault that the algorithm does not tolerate can excuse a broken guarantee, but not a breach of the
        // rules for all nodes.
        let (why, is_excusable) = match self.audit.add(step) {
            Ok(()) => return,
            Err(Breach::Contract(why)) => (why, false),
            Err(Breach::Guarantee(why)) => (why, true),
        };

        let who = match step.place {
            Place::Node(id) => id.to_string(),
            Place::Client(id) => id.to_string(),
            Place::Network => "the network".to_owned(),
        };
        let action = json!({ "action": "Breach", "node": who, "breach": format!("{who} {why}") });
        self.breach = Some(AuditFailure { step: step.number, action, is_excusable });
    }

    fn translate(&mut self, step: &Step<'_, A::Node>) {
        let Place::Node(id) = step.place else { return };
        // The steps of a Byzantine node need not follow the spec.
        if self.audit.liars.is_liar(id) {
            return;
        }

        match &step.what {
            StepKind::Booted { records, view, effects, .. } => {
                // A process that is killed records no crash.
                if self.nodes.get(&id).is_some_and(|incarnation| incarnation.is_up) {
                    self.on_crash(step.number, id, *records);
                }
                let incarnation = self.nodes.entry(id).or_default();
                *incarnation = Incarnation {
                    is_up: true,
                    records: *records,
                    synced: *records,
                    ..Incarnation::default()
                };
                self.push(step.number, id, json!({ "action": "Restart" }));
                self.push_step_actions(step.number, id, None, effects);
                self.attach_post_state(step.number, id, view);
            }
            StepKind::Handled { input, effects, view, .. } => {
                // The spec knows a Byzantine sender by the identity under which it acts.
                let mut input = input.clone();
                if let Input::Message(from, message) = &*input
                    && self.audit.liars.is_liar(*from)
                {
                    input = Cow::Owned(Input::Message(self.audit.liars.identity(*from), message.clone()));
                }
                self.push_step_actions(step.number, id, Some(&input), effects);
                self.attach_post_state(step.number, id, view);
            }
            StepKind::Sent { cause, effect, .. } => {
                self.nodes.entry(id).or_default().sent.insert((*cause, *effect as usize));
            }
            StepKind::Synced { records } if A::TELLS_SYNCS => self.push_sync(step.number, id, *records),
            StepKind::Crashed { records } => self.on_crash(step.number, id, *records),
            StepKind::Wiped => {
                self.nodes.remove(&id);
                if !A::FAULTS.contains(&Fault::Wipe) {
                    self.untolerated_wipe
                        .get_or_insert((step.number, format!("{id} lost its disk in step {}", step.number)));
                }
                self.list.push(Some((step.number, json!({ "action": "Wipe", "node": id.to_string() }))));
            }
            _ => {}
        }
    }

    /// Returns the actions in the order that the spec expects.
    pub fn finish(self) -> Vec<(u64, Json)> {
        // The algorithm may reorder the actions, if its spec expects another order than that of the run.
        let mut actions = A::postprocess(self.list.into_iter().flatten().collect());
        // The earliest fault that the algorithm does not tolerate excuses the actions from its step on.
        let untolerated =
            self.untolerated_wipe.into_iter().chain(self.synchrony.and_then(Synchrony::finish)).min();
        let (fault_step, fault_description) = untolerated.unwrap_or((u64::MAX, String::new()));

        if let Some(AuditFailure { step, action: breach, is_excusable }) = self.breach {
            if !is_excusable {
                // The run is wrong whatever the spec says of the actions after the fault.
                actions.retain(|(step, _)| *step < fault_step);
                actions.push((step, breach));
                return actions;
            }
            actions.push((step, breach));
        }

        for (_, action) in actions.iter_mut().filter(|(step, _)| *step >= fault_step) {
            action["beyond"] = json!(fault_description);
        }
        actions
    }

    /// Handles a crash in step `step_number`, after which the node has only the first `surviving_records` of
    /// its records.
    fn on_crash(&mut self, step_number: u64, id: NodeId, surviving_records: u64) {
        let restart_index = self
            .nodes
            .get(&id)
            .and_then(|incarnation| incarnation.actions.first())
            .map(|undoable| undoable.index);
        if A::TELLS_SYNCS {
            self.push_sync(step_number, id, surviving_records);
        } else {
            self.undo_lost_actions(id, surviving_records);
        }

        self.nodes.entry(id).or_default().is_up = false;
        // If the crash has undone the restart, the node is still down in the spec.
        if A::TELLS_CRASHES && restart_index.is_none_or(|index| self.list[index].is_some()) {
            self.list.push(Some((step_number, json!({ "action": "Crash", "node": id.to_string() }))));
        }
    }

    /// Appends the actions of a step, and counts its records. An action owns at most one record, which it
    /// writes in its own step and before its outputs (rule 8 of [`Node`]). Any other record is of state that
    /// the spec does not cover.
    fn push_step_actions(
        &mut self,
        step_number: u64,
        id: NodeId,
        input: Option<&Input<A::Node>>,
        effects: &[Effect<A::Node>],
    ) {
        let before = self.nodes.get(&id).and_then(|incarnation| incarnation.view.as_ref());
        // Each action comes with the index of the effect at which it happens.
        let mut actions = A::actions(&NodeStep { node: id, input, effects, before }).into_iter().peekable();

        // A boot begins with the action `Restart`.
        let mut may_own_record = input.is_none();
        let mut has_written = false;
        for (at, effect) in effects.iter().enumerate() {
            while let Some((_, action)) = actions.next_if(|(begins_at, _)| *begins_at <= at) {
                // An event may report a record that the step has already written, so its action may have
                // written. An action that begins with an output has not. If the action owns a later record,
                // `count_record` clears this mark.
                let writes_nothing = !has_written || effect.is_output();
                self.push(step_number, id, action).position_if_no_write =
                    writes_nothing.then_some((step_number, at));
                may_own_record = true;
            }
            if let Effect::Persist(_) = effect {
                self.count_record(id, may_own_record);
                may_own_record = false;
                has_written = true;
            } else if effect.is_output() {
                may_own_record = false;
            }
        }

        for (at, action) in actions {
            self.push(step_number, id, action).position_if_no_write =
                (!has_written).then_some((step_number, at));
        }
    }

    fn push(&mut self, step_number: u64, id: NodeId, mut action: Json) -> &mut UndoableAction {
        action["node"] = json!(id.to_string());
        let index = self.list.len();
        self.list.push(Some((step_number, action)));
        let incarnation = self.nodes.entry(id).or_default();
        incarnation.actions.push_mut(UndoableAction {
            index,
            records: incarnation.records,
            position_if_no_write: None,
        })
    }

    /// Counts a record. `is_owned` says that the record belongs to the node's last action.
    fn count_record(&mut self, id: NodeId, is_owned: bool) {
        let incarnation = self.nodes.entry(id).or_default();
        incarnation.records += 1;
        if is_owned && let Some(last) = incarnation.actions.last_mut() {
            last.records = incarnation.records;
            last.position_if_no_write = None;
        }
    }

    /// Adds the state after a step to the last action of the step. A step without actions must not have
    /// changed the state: if it did, an extra action `Look` shows the new state to the spec, which then
    /// notices the change.
    fn attach_post_state(&mut self, step_number: u64, id: NodeId, view: &<A::Node as Node>::View) {
        // Null means that the spec compares no field of the view.
        let post_state = A::post_state(view);
        if post_state.is_null() {
            return;
        }

        let incarnation = self.nodes.entry(id).or_default();
        let before = incarnation.view.replace(view.clone());
        let last = incarnation.actions.last().map(|undoable| undoable.index);
        match last.and_then(|index| self.list[index].as_mut()) {
            Some((step, action)) if *step == step_number => action["post"] = post_state,
            _ if before.is_some_and(|before| before == *view || A::post_state(&before) == post_state) => {}
            _ => {
                self.push(step_number, id, json!({ "action": "Look", "post": post_state }));
            }
        }
    }

    /// Reports to the spec that the node's first records are durable. A record that survives a crash without
    /// a sync is durable too.
    fn push_sync(&mut self, step_number: u64, id: NodeId, durable: u64) {
        let incarnation = self.nodes.entry(id).or_default();
        if durable > incarnation.synced {
            let action = json!({ "action": "Sync", "records": durable - incarnation.synced });
            incarnation.synced = durable;
            self.push(step_number, id, action);
        }
    }

    /// Removes the actions that own or follow a lost record. They were never visible, because outputs wait
    /// for the records before them. An early send does not wait, so the actions that led to one stay, up to
    /// the first that may have written a lost record.
    ///
    /// From there on, only the early sends themselves stay, marked with `after_lost_record`. The spec judges
    /// them in the state without the lost actions, which allows a heartbeat but no acknowledgement of a lost
    /// record.
    fn undo_lost_actions(&mut self, id: NodeId, surviving_records: u64) {
        let Some(Incarnation { actions, sent, .. }) = self.nodes.get_mut(&id).map(std::mem::take) else {
            return;
        };
        let was_sent =
            |undoable: &UndoableAction| undoable.position_if_no_write.is_some_and(|at| sent.contains(&at));
        // Positions are ordered by step and then by effect, so this holds if an output at or after the
        // action's position has left the node.
        let precedes_a_send = |undoable: &UndoableAction| {
            undoable.position_if_no_write.is_some_and(|at| Some(&at) <= sent.last())
        };

        let mut has_undone = false;
        for (position, undoable) in actions
            .iter()
            .enumerate()
            .skip_while(|(_, undoable)| undoable.records <= surviving_records || precedes_a_send(undoable))
        {
            let stays = match position {
                // The first action is `Restart`, without which the node could not send.
                0 => actions.iter().any(was_sent),
                _ if has_undone => was_sent(undoable),
                _ => precedes_a_send(undoable),
            };
            if !stays {
                self.list[undoable.index] = None;
                has_undone = true;
            } else if let Some((_, Json::Object(action))) = &mut self.list[undoable.index] {
                // The recorded state includes what the crash has lost.
                action.remove("post");
                action.insert("after_lost_record".to_owned(), json!(true));
            }
        }
    }
}
