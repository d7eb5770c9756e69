//! Copies of the servers, on which a check tries steps that the run has not taken. The rules judge those
//! steps too.
use std::collections::BTreeMap;

use paxos_project::{Slot, prelude::Time};
use synod_lab::{Effect, Effects, Input, NodeId, Nodes, Violation};
use synod_teaching_judge::with_tried_steps;

use crate::{
    invariants::Facts,
    shared::{checks::caught, hosted::Hosted, tried},
};

/// The cluster after a step.
pub(crate) struct Copies<'a> {
    pub(crate) nodes: Nodes<'a, Hosted>,
    facts: &'a Facts,
    /// The latest time on each server's clock.
    clocks: &'a BTreeMap<NodeId, Time>,
    /// Most steps change nothing, so their copy of a server can serve for the next attempt.
    unchanged: BTreeMap<NodeId, Hosted>,
    attempt: Attempt,
}

/// One sequence of steps.
#[derive(Default)]
struct Attempt {
    /// Each of its servers has applied this slot.
    applied: Slot,
    steps: Vec<(NodeId, Input<Hosted>)>,
    changed: BTreeMap<NodeId, Hosted>,
    facts: Option<Facts>,
}

impl<'a> Copies<'a> {
    pub(crate) fn new(
        nodes: Nodes<'a, Hosted>,
        facts: &'a Facts,
        clocks: &'a BTreeMap<NodeId, Time>,
    ) -> Self {
        Copies { nodes, facts, clocks, unchanged: BTreeMap::new(), attempt: Attempt::default() }
    }

    /// Undoes all steps, and begins an attempt in which only these servers take any.
    pub(crate) fn begin(&mut self, servers: &[NodeId]) {
        let servers = servers.iter().filter_map(|id| self.nodes.get(*id));
        let applied = servers.map(|server| server.view.last_applied).min().unwrap_or(0);
        self.attempt = Attempt { applied, ..Attempt::default() };
    }

    /// Lets a copy handle an input, and returns its effects. A server that is down has none.
    pub(crate) fn step(
        &mut self,
        id: NodeId,
        input: Input<Hosted>,
    ) -> Result<Vec<Effect<Hosted>>, Violation> {
        let panicked = |panic| Violation::new(Violation::ASSERTION, format!("your code panics: {panic}"));
        let checked = caught(|| self.checked_step(id, &input)).map_err(panicked).flatten();
        self.attempt.steps.push((id, input));
        checked.map_err(|violation| self.drawn(violation))
    }

    fn checked_step(&mut self, id: NodeId, input: &Input<Hosted>) -> Result<Vec<Effect<Hosted>>, Violation> {
        let (Some(original), Some(now)) = (self.nodes.get(id), self.clocks.get(&id)) else {
            return Ok(Vec::new());
        };
        let Attempt { applied, changed, facts, .. } = &mut self.attempt;
        let was_changed = changed.contains_key(&id);
        let spare = changed.remove(&id).or_else(|| self.unchanged.remove(&id));
        let mut copy = spare.unwrap_or_else(|| original.clone());
        copy.notes_changes = false;

        let before = copy.view;
        let mut out = Effects::default();
        out.step(*now, &mut copy, input);
        if was_changed || copy != *original {
            facts.get_or_insert_with(|| self.facts.after(*applied)).check_step(id, &before, &copy)?;
            changed.insert(id, copy);
        } else {
            self.unchanged.insert(id, copy);
        }
        Ok(out.drain().collect())
    }

    /// Takes the steps of the attempt again, with their events, for the diagram of its violation.
    fn drawn(&self, violation: Violation) -> Violation {
        let mut copies = BTreeMap::new();
        let mut rows = Vec::new();
        for (id, input) in &self.attempt.steps {
            let (Some(original), Some(now)) = (self.nodes.get(*id), self.clocks.get(id)) else { continue };
            let copy = copies.entry(*id).or_insert_with(|| original.clone());
            rows.push(tried::row(*id, copy, *now, input));
        }

        let message = format!("after a late message, {}", violation.message());
        with_tried_steps(violation.with_message(message), rows)
    }
}
