//! Applies the cfg's `SYMMETRY` and `VIEW`, with which several states count as one.
//!
//! As in TLC, the search keeps the first state that it meets of each class, and finds it by a key that the
//! whole class shares. So every counterexample is a real behaviour. A cycle of classes need not be one, which
//! is why liveness is never checked on them.
//!
//! - The counts are TLC's, unless the states of a class have different futures, or the cfg has both
//!   reductions.
//! - A symmetry is proved unless a constant singles out a model value, or the spec has a `ToString`, or a
//!   `CHOOSE` or a fold meets several candidates with model values. It is then tested on each state, or after
//!   TLC on the first 100,000.
//! - A symmetry of over 50,000 permutations, or of anything but model values, is ignored with a warning. So
//!   is a view that is a constant or a Boolean.
//! - If only the view makes a model finite, the search for liveness ends at the memory limit.
//! - Simulations, model-based tests and trace validation use neither reduction. Mutation uses both.
//!
//! ```text
//! a plain row      [variables…]               the variables are the key
//! a row with key   [variables…, level, key…]  the key is the canonical state, or the number of its view
//! ```
use std::{
    collections::BTreeSet,
    ops::Range,
    sync::{Arc, atomic::Ordering::Relaxed},
};

use super::{
    MAX_BATCH, Search, SharedSearch,
    symmetry::Group,
    worker::{Cause, Worker, first_false},
};
use crate::{
    eval::{Budget, EvalResult, Evaluator, Limits, Stop},
    expr::{Expr, Literal},
    log::children,
    translate::TranslatedModel,
    value::mix,
};

/// A symmetry without a proof is tested on each state: with all permutations if that makes at most
/// `MAX_PAIRS` pairs, and otherwise with `MIN_IMAGES` or more. Three model values have five.
const MAX_PAIRS: usize = 200_000;
const MIN_IMAGES: usize = 5;

/// Each canonical successor of a state, with the values of the checks on the step to it.
type Steps = BTreeSet<(Vec<u32>, Vec<Option<bool>>)>;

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

/// Returns whether the text of a formula can tell permuted model values apart. The initial predicate may,
/// since the states of a class still have the same futures.
fn singles_out_a_member(model: &TranslatedModel, group: &Group) -> bool {
    let spec = &model.spec;
    let checks = [&spec.invariants, &spec.action_properties, &model.constraints, &model.action_constraints];
    let mut to_visit: Vec<_> = checks.into_iter().flatten().map(|(_, it)| it).chain(&spec.next).collect();
    let mut shared = BTreeSet::new();
    let mut literals = BTreeSet::new();
    while let Some(expr) = to_visit.pop() {
        match expr {
            Expr::ToString(_) => return true,
            Expr::Shared(_, inner) if !shared.insert(Arc::as_ptr(inner)) => {}
            _ if let Some(literal) = as_literal(expr) => drop(literals.insert(literal)),
            _ => to_visit.extend(children(expr)),
        }
    }
    !literals.iter().all(|literal| group.preserves(literal))
}

/// A set such as `{{a, b}, {a, c}, {b, c}}` is symmetric only as a whole.
fn as_literal(expr: &Expr) -> Option<Literal> {
    match expr.unshared() {
        Expr::Lit(literal) => Some(literal.clone()),
        Expr::SetEnum(all) => all.iter().map(as_literal).collect::<Option<_>>().map(Literal::Set),
        _ => None,
    }
}

impl Search<'_, '_> {
    /// Names a formula that treats the states of a class differently. Only a constant, a `ToString` or the
    /// order of a set can do that, so without these the symmetry is proved.
    pub(super) fn find_asymmetry(&mut self) -> EvalResult<Option<String>> {
        let SharedSearch { model, group, budget, .. } = self.shared;
        let (Some((name, _)), Some(group)) = (&model.symmetry, group) else { return Ok(None) };
        if !budget.has_used_order.load(Relaxed) && !singles_out_a_member(model, group) {
            return Ok(None);
        }

        let states = self.parents.len();
        let images = (MAX_PAIRS / states.max(1)).max(MIN_IMAGES);
        for start in (0..states).step_by(MAX_BATCH) {
            let batch = start..states.min(start + MAX_BATCH);
            let test = move |worker: &mut Worker<'_>, chunk| worker.test_symmetry(chunk, images);
            for found in self.pool.map(batch, test, |found| !matches!(found, Ok(None))) {
                if let Some(what) = found? {
                    return Ok(Some(format!("{what} is not symmetric under {name}")));
                }
            }
        }
        Ok(None)
    }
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

    /// Names a formula that tells one of these states from one of at most this many images.
    fn test_symmetry(&mut self, numbers: Range<usize>, images: usize) -> EvalResult<Option<String>> {
        let others = self.symmetry.as_ref().map_or(0, |it| it.permutations() - 1);
        let states = self.shared.states();
        for number in numbers {
            let row = states.get(number);
            self.evaluator.machine.level = self.shared.level_of(row);
            let steps = self.canonical_steps(self.shared.variables_of(row))?;
            for index in 0..images.min(others) {
                let random = mix(mix(mix(0, number as u64), index as u64), 0) as usize;
                let permutation = 1 + if others <= images { index } else { random % others };
                match self.difference_from_image(row, &steps, permutation) {
                    Ok(None) => {}
                    // The state itself was evaluated without an error.
                    Err(stop) if !matches!(*stop, Stop::Limit(_)) => return Ok(Some("an action".into())),
                    found => return found,
                }
            }
        }
        Ok(None)
    }

    /// Names a formula that tells a state from its image.
    fn difference_from_image(
        &mut self,
        row: &[u32],
        steps: &Steps,
        permutation: usize,
    ) -> EvalResult<Option<String>> {
        let state = self.shared.variables_of(row);
        let mut image = state.to_vec();
        self.symmetry.as_mut().expect("the caller has checked it").permute(
            &mut image,
            permutation,
            &mut self.codec,
        )?;

        if image == state {
            return Ok(None);
        }

        let machine = &mut self.evaluator.machine;
        machine.load(&self.codec.decode_row(&image));
        for checks in [&self.formulas.constraints, &self.formulas.invariants] {
            match first_false(checks, machine) {
                Ok(None) => {}
                Err(Cause::InCheck(_, stop)) if matches!(*stop, Stop::Limit(_)) => return Err(stop),
                Ok(Some(name)) | Err(Cause::InCheck(name, _)) => return Ok(Some(name.to_string())),
                Err(_) => {}
            }
        }

        let differs = *steps != self.canonical_steps(&image)?;
        Ok(differs.then(|| "an action or an action property".into()))
    }

    fn canonical_steps(&mut self, state: &[u32]) -> EvalResult<Steps> {
        let Worker { evaluator, formulas, codec, symmetry, .. } = self;
        let mut all = BTreeSet::new();
        for successor in evaluator.states(&formulas.next, Some(&codec.decode_row(state)))? {
            evaluator.machine.load_next(Some(&successor));
            let machine = &mut evaluator.machine;
            let mut values = Vec::new();
            for (_, check) in formulas.action_constraints.iter().chain(&formulas.action_properties) {
                match check(machine) {
                    Err(stop) if matches!(*stop, Stop::Limit(_)) => return Err(stop),
                    // The search skips an action constraint after a false one, so an error may be new here.
                    value => values.push(value.ok()),
                }
            }

            let mut row = codec.encode_row(&successor)?;
            symmetry.as_mut().expect("the caller has checked it").canonicalise(&mut row, codec, None)?;
            all.insert((row, values));
        }
        Ok(all)
    }
}
