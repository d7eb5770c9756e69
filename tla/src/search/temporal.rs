//! Checks a TLA+ model's temporal properties on its finished state graph. This file computes the input of the
//! module `liveness`, which searches for a counterexample that ends in a cycle (a `Lasso`).
//!
//! Quantifiers around temporal formulas are expanded. Each remaining predicate or action is an atom, which
//! all threads evaluate in every state or on every edge. An atom's truth values form its table, and the
//! liveness checker sees only the tables.
//!
//! For example, `\A n \in {1, 2} : <>Done(n)` becomes `<>table[0] /\ <>table[1]`, where each table has one
//! Boolean for each state.
use std::{
    collections::BTreeMap,
    mem,
    ops::Range,
    ptr,
    sync::{Arc, atomic::Ordering::Relaxed},
};

use super::{
    Search,
    worker::{Cause, Worker},
};
use crate::{
    eval::{EvalResult, Machine, Predicate, State, Stop, undefined},
    expr::{Expr, Name},
    liveness::{self, Fairness, Formula, Graph, Lasso},
    translate::is_temporal,
    value::{Value, View},
};

struct Atom<'a> {
    expr: &'a Expr,
    /// The names that enclosing quantifiers bind, each with the id of its interned value, which every
    /// worker's `codec` can decode.
    bindings: Vec<(&'a Name, u32)>,
    kind: AtomKind,
}

#[derive(Clone, Copy, PartialEq)]
enum AtomKind {
    /// A state predicate, whose table has an entry for each state.
    State,
    /// An action, whose table has an entry for each edge.
    Step,
    /// The action of a fairness condition. The atom before it is its `ENABLED`, without which it is false.
    EnabledStep,
}

/// A worker's cache of compiled atoms, by the address of their expressions. Each entry has the evaluator's
/// slots (its variables) for the atom's bound names, and the predicate that reads them.
#[derive(Default)]
pub(super) struct Atoms(BTreeMap<*const Expr, (Vec<usize>, Predicate)>);

/// Turns temporal formulas into formulas over the numbers of tables.
struct Expansion<'w, 'a> {
    worker: &'w mut Worker<'a>,
    bindings: Vec<(&'a Name, u32)>,
    atoms: Vec<Atom<'a>>,
    /// The number of the table of the first atom.
    first_table: usize,
    /// All `WF` and `SF` conditions in the formulas.
    fairness: Vec<Fairness>,
}

impl<'a> Search<'_, 'a> {
    /// Checks each liveness property on the finished state graph. Violations go into `violated` with their
    /// counterexamples, so that they are kept if a later property reaches a limit.
    pub(super) fn liveness(&mut self, violated: &mut Vec<(Name, Lasso)>) -> Result<(), Cause> {
        let spec = &self.shared.model.spec;
        if !self.shared.checks_liveness() {
            return Ok(());
        }

        // The search has stored one parent for each state.
        let state_count = self.parents.len();
        let unexplored_states = None;
        self.shared.budget.set_progress(state_count, unexplored_states);
        let empty = Graph { initial: 0, starts: Vec::new(), targets: Vec::new() };
        let graph = Arc::new(mem::replace(&mut self.graph, empty));

        let mut tables = Vec::new();
        let (_, fairness) = self.tabulate(&spec.fairness, &graph, &mut tables)?;
        let fairness_table_count = tables.len();

        for (name, property) in &spec.liveness {
            if violated.iter().any(|(other, _)| other == name) {
                continue;
            }
            let stopped_in_property = |stop| Cause::InCheck(name.clone(), stop);
            let (formula, _) = self
                .tabulate(std::slice::from_ref(property), &graph, &mut tables)
                .map_err(stopped_in_property)?;
            let machine = &mut self.pool.local_worker.evaluator.machine;
            let lasso = liveness::counterexample(&graph, &tables, &fairness, &formula, machine)
                .map_err(stopped_in_property)?;
            if let Some(lasso) = lasso {
                violated.push((name.clone(), lasso));
            }

            // The next property needs only the tables of the fairness conditions.
            let freed_bytes: usize = tables.drain(fairness_table_count..).map(|table| table.len()).sum();
            self.shared.budget.used_bytes.fetch_sub(freed_bytes, Relaxed);
        }

        if violated.is_empty() {
            // Every behaviour of the spec is a counterexample to the negation of its premises.
            let (premises, _) = self.tabulate(&spec.premises, &graph, &mut tables)?;
            let falsity = Formula::Not(Box::new(premises));
            let machine = &mut self.pool.local_worker.evaluator.machine;
            self.has_fair_behaviour =
                liveness::counterexample(&graph, &tables, &fairness, &falsity, machine)?.is_some();
        }
        Ok(())
    }

    /// Adds the tables for these formulas. Returns their conjunction, and the fairness conditions in them.
    fn tabulate(
        &mut self,
        formulas: &'a [Expr],
        graph: &Arc<Graph>,
        tables: &mut Vec<Vec<bool>>,
    ) -> EvalResult<(Formula, Vec<Fairness>)> {
        let first_table = tables.len();
        let worker = &mut self.pool.local_worker;
        let mut expansion =
            Expansion { worker, bindings: Vec::new(), atoms: Vec::new(), first_table, fairness: Vec::new() };
        let conjuncts = formulas.iter().map(|it| expansion.expand(it)).collect::<EvalResult<_>>()?;
        let Expansion { atoms, fairness, .. } = expansion;

        let state_count = self.parents.len();
        for atom in &atoms {
            // Each entry of a table counts as one byte against the memory limit.
            let entries = if atom.kind == AtomKind::State { state_count } else { graph.targets.len() };
            self.shared.take_memory(entries)?;
            tables.push(Vec::with_capacity(entries));
        }

        let atoms = Arc::new(atoms);
        let graph = graph.clone();
        let work = move |worker: &mut Worker<'a>, chunk| worker.evaluate_atoms(&atoms, &graph, chunk);
        // The pool splits each batch of states among its threads, and returns their results in order, up to
        // the first error.
        for start in (0..state_count).step_by(super::MAX_BATCH) {
            for chunk in
                self.pool.map(start..state_count.min(start + super::MAX_BATCH), work.clone(), Result::is_err)
            {
                let parts = chunk.map_err(|(state, stop)| {
                    self.failed_state = Some(state);
                    stop
                })?;
                for (table, part) in tables[first_table..].iter_mut().zip(parts) {
                    table.extend(part);
                }
            }
        }
        Ok((Formula::And(conjuncts), fairness))
    }
}

/// The search for a cycle counts against the same limits as the evaluation of formulas.
impl liveness::Budget for Machine {
    type Error = Box<Stop>;

    fn spend(&mut self, work: usize, bytes_in_use: usize) -> EvalResult<()> {
        self.meter.budget.fits(bytes_in_use)?;
        self.meter.spend(work)
    }
}

impl<'a> Expansion<'_, 'a> {
    /// Translates a formula, and collects its atoms. An unsupported shape fails as `undefined`, which leaves
    /// the verdict to TLC.
    fn expand(&mut self, formula: &'a Expr) -> EvalResult<Formula> {
        let not = |it| Formula::Not(Box::new(it));
        let always = |it| Formula::Always(Box::new(it));
        let eventually = |it| Formula::Eventually(Box::new(it));
        let implies = |when, then| Formula::Or(vec![not(when), then]);
        Ok(match formula {
            _ if !is_temporal(formula) => Formula::State(self.add_atom(formula, AtomKind::State)),
            Expr::And(one, other) => Formula::And(vec![self.expand(one)?, self.expand(other)?]),
            Expr::Or(one, other) => Formula::Or(vec![self.expand(one)?, self.expand(other)?]),
            Expr::Implies(when, then) => implies(self.expand(when)?, self.expand(then)?),
            Expr::LeadsTo(when, then) => always(implies(self.expand(when)?, eventually(self.expand(then)?))),
            Expr::Not(inner) => not(self.expand(inner)?),
            Expr::Always(inner) => always(self.expand(inner)?),
            Expr::Eventually(inner) => eventually(self.expand(inner)?),
            // These are `[][A]_v` and `<<A>>_v`. As an atom on one edge, the first has the value of `[A]_v`.
            Expr::BoxAction(_) => always(Formula::Step(self.add_atom(formula, AtomKind::Step))),
            Expr::DiamondAction(_) => Formula::Step(self.add_atom(formula, AtomKind::Step)),
            Expr::WeakFairness(enabled, step) | Expr::StrongFairness(enabled, step) => {
                let is_weak = matches!(formula, Expr::WeakFairness(..));
                let enabled = self.add_atom(enabled, AtomKind::State);
                let taken = self.add_atom(step, AtomKind::EnabledStep);
                self.fairness.push(Fairness { is_weak, enabled, taken });
                let enabled = Formula::State(enabled);
                let is_enabled_enough =
                    if is_weak { eventually(always(enabled)) } else { always(eventually(enabled)) };
                implies(is_enabled_enough, always(eventually(Formula::Step(taken))))
            }
            Expr::Forall(name, set, body) => Formula::And(self.expand_quantifier(name, set, body)?),
            Expr::Exists(name, set, body) => Formula::Or(self.expand_quantifier(name, set, body)?),
            _ => return undefined("a temporal formula of this shape".into()),
        })
    }

    /// Expands the body of a quantifier once for each element of its set.
    fn expand_quantifier(&mut self, name: &'a Name, set: &Expr, body: &'a Expr) -> EvalResult<Vec<Formula>> {
        let set = self.worker.evaluator.value(set)?;
        let View::Set(elements) = set.view() else { return undefined(format!("{set} is not a finite set")) };
        let instance = |element: &Value| {
            self.worker.evaluator.define(name, element.clone());
            self.bindings.push((name, self.worker.codec.encode(element)?));
            let formula = self.expand(body);
            self.bindings.pop();
            formula
        };
        elements.iter().map(instance).collect()
    }

    /// Returns the number of the table for a new atom.
    fn add_atom(&mut self, expr: &'a Expr, kind: AtomKind) -> usize {
        self.atoms.push(Atom { expr, bindings: self.bindings.clone(), kind });
        self.first_table + self.atoms.len() - 1
    }
}

impl Worker<'_> {
    /// Returns the part of each atom's table that belongs to these states or their edges. An error comes with
    /// the number of its state.
    fn evaluate_atoms(
        &mut self,
        atoms: &[Atom<'_>],
        graph: &Graph,
        chunk: Range<usize>,
    ) -> Result<Vec<Vec<bool>>, (usize, Box<Stop>)> {
        let Worker { shared, evaluator, codec, atoms: Atoms(compiled), .. } = self;
        let states = shared.states();
        // A stored state is a row with the id of an interned value for each variable.
        let mut state = |number: usize| codec.decode_row(shared.variables_of(states.get(number)));
        let sources: Vec<State> = chunk.clone().map(&mut state).collect();
        let has_steps = atoms.iter().any(|it| it.kind != AtomKind::State);
        let edges = |from: usize| {
            // The edges are grouped by their source.
            let outgoing = graph.starts[from]..graph.starts[from + 1];
            graph.targets[outgoing].iter().filter(|_| has_steps)
        };
        let targets: Vec<Vec<State>> =
            chunk.clone().map(|from| edges(from).map(|to| state(*to as usize)).collect()).collect();

        let mut tables: Vec<Vec<bool>> = Vec::new();
        for Atom { expr, bindings, kind } in atoms {
            let (slots, predicate) = compiled.entry(ptr::from_ref(*expr)).or_insert_with(|| {
                let slots =
                    bindings.iter().map(|(name, it)| evaluator.define(name, codec.decode(*it))).collect();
                // TLC may evaluate an atom in another order or not at all, so the compiler must not assume
                // TLC's order.
                (slots, evaluator.compile(|it| it.in_uncertain_order(|it| it.compile_predicate(expr))))
            });

            let machine = &mut evaluator.machine;
            // A state on a cycle has no single level.
            machine.level = None;
            for (slot, (_, value)) in slots.iter().zip(bindings) {
                machine.slots[*slot] = Some(codec.decode(*value));
            }

            let mut table = Vec::new();
            for (index, (source, targets)) in sources.iter().zip(&targets).enumerate() {
                machine.load(source);
                let in_state = |stop| (chunk.start + index, stop);
                // For an `EnabledStep`, the previous table is that of its `ENABLED`.
                let is_enabled = || tables[tables.len() - 1][index];
                match kind {
                    AtomKind::State => table.push(predicate(machine).map_err(in_state)?),
                    AtomKind::EnabledStep if !is_enabled() => {
                        table.resize(table.len() + targets.len(), false)
                    }
                    _ => {
                        for target in targets {
                            // The primed variables take their values from the target of the edge.
                            machine.load_next(Some(target));
                            table.push(predicate(machine).map_err(in_state)?);
                        }
                    }
                }
            }

            machine.meter.spend(table.len()).map_err(|stop| (chunk.start, stop))?;
            tables.push(table);
        }
        Ok(tables)
    }
}
