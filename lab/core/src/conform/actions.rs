//! The steps of a run, as the actions of its trace spec.
//!
//! A trace spec is the TLA+ module that validates a run. A record is a write to a node's disk, and an early send is a message that does
//! not wait for the fsync. `TELLS_SYNCS` and `TELLS_CRASHES` say whether the spec has the actions `Sync` and `Crash`. Liars are Byzantine
//! nodes, whose steps the spec does not see.
use std::{borrow::Cow, collections::BTreeMap};

use serde_json::{Value as Json, json};
use synod_protocol::{
    ConfigOf, Effect, Input, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Violation, liars::Liars,
};
use synod_simulator::Fault;

use super::{
    Conforms, Done,
    audit::{Audit, Breach},
    synchrony::Synchrony,
};

/// The actions of a run, each with the number of its step.
///
/// Actions that a crash undid are removed. A node acts in memory before its disk has written the record, and no other node
/// has seen what it did after the last record that survived. Early sends show more: then the spec undoes them ([`Conforms::TELLS_SYNCS`]).
///
/// The audit checks the parts of a step that the spec does not see. At the first step whose messages, records or replies are wrong, the run
/// ends with an action `Breach`, which no spec allows, and which has the reason in `breach`. After a fault that the algorithm does not
/// tolerate, each action names that fault in `beyond`.
#[derive(Debug)]
pub struct Actions<A: Conforms> {
    /// The actions with their step numbers. `None` marks one that a crash undid.
    list: Vec<Option<(u64, Json)>>,
    nodes: BTreeMap<NodeId, Incarnation<<A::Node as Node>::View>>,
    audit: Audit<A>,
    /// The action `Breach` with its step, and whether a fault may excuse it.
    breach: Option<(u64, Json, bool)>,
    /// Finds the first lost or late message or drifting clock, if the algorithm needs a synchronous network.
    synchrony: Option<Synchrony>,
    /// The first step in which a disk was lost, if the algorithm does not tolerate that.
    wiped: Option<(u64, String)>,
}

/// The actions of a node since it booted.
#[derive(Debug)]
struct Incarnation<V> {
    is_up: bool,
    view: Option<V>,
    /// Indexes into the list, and how many records the node had written when the action was done.
    actions: Vec<(usize, u64)>,
    /// How many records the node has, including those from before it booted.
    records: u64,
    /// How many of them the spec knows to be durable.
    synced: u64,
}

impl<V> Default for Incarnation<V> {
    fn default() -> Self {
        Incarnation { is_up: false, view: None, actions: Vec::new(), records: 0, synced: 0 }
    }
}

impl<A: Conforms> Default for Actions<A> {
    fn default() -> Self {
        let (list, nodes, audit) = Default::default();
        Actions { list, nodes, audit, breach: None, synchrony: None, wiped: None }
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
    /// Creates an empty list for a cluster with this configuration, which bounds message delays ([`Conforms::synchrony`]).
    pub fn of(config: &ConfigOf<A>) -> Self {
        Actions { synchrony: A::synchrony(config).map(Synchrony::new), ..Self::default() }
    }

    /// Leaves out the steps of these liars.
    #[must_use]
    pub fn with_liars(mut self, liars: &Liars) -> Self {
        self.audit.liars = liars.clone();
        self
    }

    /// Translates the next step of the run into actions of the spec, and audits the step.
    pub fn add(&mut self, step: &Step<'_, A::Node>) {
        self.synchrony.iter_mut().for_each(|synchrony| synchrony.add(step));
        if self.breach.is_some() {
            return;
        }
        self.translate(step);
        // A fault that the algorithm does not tolerate can excuse a broken guarantee, but not a breach of the rules for all nodes.
        let (why, is_excusable) = match self.audit.add(step) {
            Ok(()) => return,
            Err(Breach::Contract(why)) => (why, false),
            Err(Breach::Promise(why)) => (why, true),
        };
        let who = match step.place {
            Place::Node(id) => id.to_string(),
            Place::Client(id) => id.to_string(),
            Place::Network => "the network".to_owned(),
        };
        let action = json!({ "action": "Breach", "node": who, "breach": format!("{who} {why}") });
        self.breach = Some((step.number, action, is_excusable));
    }

    fn translate(&mut self, step: &Step<'_, A::Node>) {
        let Place::Node(id) = step.place else { return };
        if self.audit.liars.is_liar(id) {
            return;
        }
        match &step.what {
            StepKind::Booted { records, view, effects, .. } => {
                // A process that is killed records no crash.
                if self.nodes.get(&id).is_some_and(|incarnation| incarnation.is_up) {
                    self.went_down(step.number, id, *records);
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
            StepKind::Synced { records } if A::TELLS_SYNCS => self.synced(step.number, id, *records),
            StepKind::Crashed { records } => self.went_down(step.number, id, *records),
            StepKind::Wiped => {
                self.nodes.remove(&id);
                if !A::FAULTS.contains(&Fault::Wipe) {
                    self.wiped
                        .get_or_insert((step.number, format!("{id} lost its disk in step {}", step.number)));
                }
                self.list.push(Some((step.number, json!({ "action": "Wipe", "node": id.to_string() }))));
            }
            _ => {}
        }
    }

    /// Returns the actions in the order that the spec expects.
    pub fn finish(self) -> Vec<(u64, Json)> {
        let mut actions = A::arranged(self.list.into_iter().flatten().collect());
        // This is the earliest fault that the algorithm does not tolerate, with its step.
        let beyond = self.wiped.into_iter().chain(self.synchrony.and_then(Synchrony::finish)).min();
        let (from, fault) = beyond.unwrap_or((u64::MAX, String::new()));
        if let Some((step, breach, is_excusable)) = self.breach {
            if !is_excusable {
                // The run is wrong whatever the spec says of the actions after the fault.
                actions.retain(|(step, _)| *step < from);
                actions.push((step, breach));
                return actions;
            }
            actions.push((step, breach));
        }
        for (_, action) in actions.iter_mut().filter(|(step, _)| *step >= from) {
            action["beyond"] = json!(fault);
        }
        actions
    }

    /// Handles a crash in step `number`, after which the node has only its first `survived` records.
    fn went_down(&mut self, number: u64, id: NodeId, survived: u64) {
        if A::TELLS_SYNCS {
            self.synced(number, id, survived);
        } else {
            self.undo_lost_actions(id, survived);
        }
        self.nodes.entry(id).or_default().is_up = false;
        if A::TELLS_CRASHES {
            self.list.push(Some((number, json!({ "action": "Crash", "node": id.to_string() }))));
        }
    }

    /// Appends the actions of a step, and attributes each record to the action before it, so that a crash can undo that action.
    fn push_step_actions(
        &mut self,
        number: u64,
        id: NodeId,
        input: Option<&Input<A::Node>>,
        effects: &[Effect<A::Node>],
    ) {
        let before = self.nodes.get(&id).and_then(|incarnation| incarnation.view.as_ref());
        let mut actions = A::actions(&Done { node: id, input, effects, before }).into_iter().peekable();
        for (at, effect) in effects.iter().enumerate() {
            while let Some((_, action)) = actions.next_if(|(reported, _)| *reported <= at) {
                self.push(number, id, action);
            }
            if let Effect::Persist(_) = effect {
                self.count_record(id);
            }
        }
        for (_, action) in actions {
            self.push(number, id, action);
        }
    }

    fn push(&mut self, number: u64, id: NodeId, mut action: Json) {
        action["node"] = json!(id.to_string());
        let incarnation = self.nodes.entry(id).or_default();
        incarnation.actions.push((self.list.len(), incarnation.records));
        self.list.push(Some((number, action)));
    }

    /// Counts a record that belongs to the last action.
    fn count_record(&mut self, id: NodeId) {
        let incarnation = self.nodes.entry(id).or_default();
        incarnation.records += 1;
        if let Some(last) = incarnation.actions.last_mut() {
            last.1 = incarnation.records;
        }
    }

    /// Adds the state after a step to the last action of the step. A step without actions must not have changed the state: if
    /// it did, the action `Look` has the spec notice that.
    fn attach_post_state(&mut self, number: u64, id: NodeId, view: &<A::Node as Node>::View) {
        let post = A::post(view);
        if post.is_null() {
            return;
        }
        let incarnation = self.nodes.entry(id).or_default();
        let before = incarnation.view.replace(view.clone());
        let last = incarnation.actions.last().map(|(index, _)| *index);
        match last.and_then(|index| self.list[index].as_mut()) {
            Some((of, action)) if *of == number => action["post"] = post,
            _ if before.is_some_and(|before| before == *view || A::post(&before) == post) => {}
            _ => self.push(number, id, json!({ "action": "Look", "post": post })),
        }
    }

    /// Reports to the spec that the node's first records are durable. A record that survives a crash without a sync is durable too.
    fn synced(&mut self, number: u64, id: NodeId, durable: u64) {
        let incarnation = self.nodes.entry(id).or_default();
        if durable > incarnation.synced {
            let action = json!({ "action": "Sync", "records": durable - incarnation.synced });
            incarnation.synced = durable;
            self.push(number, id, action);
        }
    }

    /// Removes the actions whose records did not survive. They were never visible, because outputs wait for the records before them.
    fn undo_lost_actions(&mut self, id: NodeId, survived: u64) {
        let Some(incarnation) = self.nodes.get_mut(&id) else { return };
        for (index, _) in incarnation.actions.iter().skip_while(|(_, records)| *records <= survived) {
            self.list[*index] = None;
        }
        *incarnation = Incarnation::default();
    }
}
