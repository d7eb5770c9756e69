//! Applies the cfg's `SYMMETRY` and `VIEW`, with which several states count as one.
//!
//! As in TLC, the search keeps the first state that it meets of each class, and finds it by a key that the
//! whole class shares. So every counterexample is a real behaviour. A cycle of classes need not be one, which
//! is why liveness is never checked on them.
//!
//! ```text
//! a plain row      [variables…]               the variables are the key
//! a row with key   [variables…, level, key…]  the key is the canonical state, or the number of its view
//! ```
use std::collections::BTreeSet;

use super::{
    SharedSearch,
    symmetry::Group,
    worker::{Cause, Worker, first_false},
};
use crate::{
    eval::{Budget, EvalResult, Evaluator, Limits, Stop},
    translate::TranslatedModel,
    value::mix,
};

/// The number of pairs of a state and a permutation at which the spec is tested for symmetry.
const SAMPLES: u64 = 2_000;

/// Evaluates the `SYMMETRY`. The search is sound without one, so an error becomes a warning.
pub(super) fn group_of(model: &TranslatedModel, memory: usize) -> Result<Option<Group>, String> {
    let Some((name, functions)) = &model.symmetry else { return Ok(None) };
    let functions = Evaluator::new(model, Budget::new(Limits::of_memory(memory))).value(functions);
    functions.and_then(|functions| Group::new(&functions)).map(Some).map_err(|stop| {
        let why = match stop.into_spec_error(None, &model.at) {
            Ok(error) if error.is_invalid => error.what,
            Ok(error) => format!("the built-in engine does not support {}", error.what),
            Err(_limit) => "it does not fit into memory".into(),
        };
        format!("SYMMETRY {name} is ignored: {why}")
    })
}

impl SharedSearch<'_> {
    /// Returns the index at which the key begins in a row.
    pub(super) fn key_start(&self) -> usize {
        if self.is_reduced || self.model.reads_level { self.model.spec.vars.len() + 1 } else { 0 }
    }

    pub(super) fn variables_of<'r>(&self, row: &'r [u32]) -> &'r [u32] {
        &row[..self.model.spec.vars.len()]
    }

    pub(super) fn level_of(&self, row: &[u32]) -> Option<u32> {
        row.get(self.model.spec.vars.len()).copied()
    }
}

impl Worker<'_> {
    /// Fills `row` with the variables of a state, its level and its key.
    pub(super) fn add_key(&mut self, variables: &[u32], level: u32, row: &mut Vec<u32>) -> Result<(), Cause> {
        row.clear();
        row.extend_from_slice(variables);
        row.push(level);
        let key_start = row.len();
        row.extend_from_slice(variables);

        let machine = &mut self.evaluator.machine;
        if let Some(symmetry) = &mut self.symmetry {
            machine.meter.spend(symmetry.permutations() / 4)?;
            let tlc_order = self
                .formulas
                .view
                .is_some()
                .then_some((&*self.shared.model.variables_in_tlc_order, &*machine));
            symmetry.canonicalise(&mut row[key_start..], &mut self.codec, tlc_order)?;
        }

        if let Some((name, view)) = &self.formulas.view {
            machine.load(&self.codec.decode_row(&row[key_start..]));
            machine.level = Some(level);
            let value = view.run(machine).map_err(|stop| Cause::InCheck(name.clone(), stop))?;
            row.truncate(key_start);
            row.push(self.codec.encode(&value)?);
        }
        Ok(())
    }

    /// Names a formula if a sample of the states shows that it treats symmetric states differently.
    /// TLC just trusts the cfg.
    pub(super) fn find_asymmetry(&mut self) -> Option<String> {
        let (name, _) = self.shared.model.symmetry.as_ref()?;
        let others = self.symmetry.as_ref()?.permutations() - 1;
        let states = self.shared.states();
        let pairs = (states.len() * others) as u64;
        for sample in 0..SAMPLES.min(pairs) {
            let pair = if pairs <= SAMPLES { sample } else { mix(mix(0, sample), 0) % pairs } as usize;
            let what = match self.difference_from_image(states.get(pair / others), 1 + pair % others) {
                Ok(None) => continue,
                Ok(Some(what)) => what,
                Err(stop) if matches!(*stop, Stop::Limit(_)) => return None,
                // The search has evaluated the state itself without an error.
                Err(_) => "an action".into(),
            };
            return Some(format!("{what} is not symmetric under {name}"));
        }
        None
    }

    /// Names a formula that tells a state from its image.
    fn difference_from_image(&mut self, row: &[u32], permutation: usize) -> EvalResult<Option<String>> {
        let state = self.shared.variables_of(row);
        let mut image = state.to_vec();
        self.symmetry.as_mut().expect("the caller has checked it").permute(
            &mut image,
            permutation,
            &mut self.codec,
        )?;

        let machine = &mut self.evaluator.machine;
        machine.level = self.shared.level_of(row);
        machine.load(&self.codec.decode_row(&image));
        for checks in [&self.formulas.constraints, &self.formulas.invariants] {
            match first_false(checks, machine) {
                Ok(None) => {}
                Err(Cause::InCheck(_, stop)) if matches!(*stop, Stop::Limit(_)) => return Err(stop),
                Ok(Some(name)) | Err(Cause::InCheck(name, _)) => return Ok(Some(name.to_string())),
                Err(_) => {}
            }
        }

        let differs = self.canonical_steps(state)? != self.canonical_steps(&image)?;
        Ok(differs.then(|| "an action or an action property".into()))
    }

    /// Returns each canonical successor of a state, with the value of each action constraint and action
    /// property on the step to it.
    fn canonical_steps(&mut self, state: &[u32]) -> EvalResult<BTreeSet<(Vec<u32>, Vec<bool>)>> {
        let Worker { evaluator, formulas, codec, symmetry, .. } = self;
        let mut all = BTreeSet::new();
        for successor in evaluator.states(&formulas.next, Some(&codec.decode_row(state)))? {
            evaluator.machine.load_next(Some(&successor));
            let checks = formulas.action_constraints.iter().chain(&formulas.action_properties);
            let values = checks.map(|(_, check)| check(&mut evaluator.machine)).collect::<EvalResult<_>>()?;

            let mut row = codec.encode_row(&successor)?;
            symmetry.as_mut().expect("the caller has checked it").canonicalise(&mut row, codec, None)?;
            all.insert((row, values));
        }
        Ok(all)
    }
}
