//! Finds the actions of a spec that a model-based test never took.
//!
//! An edge has one name, but its step passes through several definitions and disjuncts. The graph does not
//! store those, so the states with a taken edge are expanded once more.
use super::Graph;
use crate::eval::{Evaluator, Step, calls, never_fired};

impl Graph<'_> {
    pub(in crate::spec_test) fn never_taken(&mut self) -> Vec<String> {
        let mut has_fired = vec![false; self.evaluator.compiler.sites.len()];
        for state in 1..self.edge_ranges.len() {
            let edges = self.edge_ranges[state].clone().unwrap_or_default();
            let taken: Vec<_> = edges.filter(|edge| self.edges[*edge].is_taken).collect();
            if !taken.is_empty() && has_fired.contains(&false) {
                self.mark_sites(state, &taken, &mut has_fired);
            }
        }
        never_fired(&self.evaluator.compiler.sites, &has_fired, &self.model.actions)
    }

    /// Marks the uses of actions that these edges of a state pass through.
    fn mark_sites(&mut self, state: usize, edges: &[usize], has_fired: &mut [bool]) {
        let taken: Vec<_> = edges.iter().map(|edge| self.step(*edge)).collect();
        let from = self.codec.decode_row(self.states.get(state));
        let Evaluator { compiler, machine, .. } = &mut self.evaluator;

        // The state was expanded before, so only the memory limit can stop this. The list is then too long,
        // and never too short.
        let _ = machine.generate(&self.next, Some(&from), &mut |machine| {
            if machine.entered.iter().all(|site| has_fired[*site]) {
                return Ok(());
            }
            let step = Step {
                state: machine.generated().cloned().collect(),
                calls: calls(&compiler.sites, machine),
            };
            let call = self.naming.call(&step);
            let name = &self.naming.names[self.naming.index(call)];
            let arguments = call.map_or(Some(Vec::new()), |call| call.arguments.clone());

            if taken
                .iter()
                .any(|edge| edge.state == step.state && edge.action == *name && edge.arguments == arguments)
            {
                for site in &machine.entered {
                    has_fired[*site] = true;
                }
            }
            Ok(())
        });
    }
}
