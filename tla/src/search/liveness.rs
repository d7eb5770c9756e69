//! Checks liveness with the tableau of the crate `tla-checker`.
//!
//! That crate sees a graph whose only variable is the number of the state. Each predicate and action of a formula is evaluated here, and
//! passed to it as a table. So one evaluator gives all values, and `ENABLED` has the meaning that the translation gave it.
//!
//! In the translated spec, the two operands of `WeakFairness` and `StrongFairness` are `ENABLED <<A>>_v` and `<<A>>_v`. The crate expects
//! a subscript and an action, so `tabulated` converts them. `machine.load(false, ..)` sets the current state, and `load(true, ..)` the
//! next.
use std::{
    cell::{Cell, RefCell},
    iter,
    sync::Arc,
};

use tla_checker::{
    ast::{Env, Expr, FairnessConstraint, Spec, State, Value},
    checker::format_eval_error,
    eval::{Definitions, EvalError},
    graph::StateGraph,
    liveness::{FairnessContext, FairnessTable, LassoIndices},
    ltl::{AtomTable, Builder, Ltl},
    ltl_check::{self, Model},
};

use super::{
    Search,
    machine::{EvalResult, Stop, undefined},
};
use crate::translate::{call1, call2, is_temporal};

const STATE: &str = "state";

/// Estimates for a node and an edge of the graph, and of its product with a tableau.
const NODE_BYTES: usize = 250;
const EDGE_BYTES: usize = 100;

/// The work for a node or an edge of the graph, and of its product with a tableau.
const ELEMENT_WORK: usize = 20;

/// The search for a cycle checks its limits each time that it has visited this number of nodes of the product.
const NODES_PER_POLL: usize = 4096;

/// Returns the number that `tla-checker` sees for a state. It counts from 1, so that it can index a TLA+ tuple.
fn numbered(state: usize) -> Value {
    Value::Int(state as i64 + 1)
}

fn state() -> Expr {
    Expr::Var(STATE.into())
}

/// Returns the expression `table[state]`.
fn looked_up(table: Vec<Value>) -> Expr {
    call2(Expr::FnApp, Expr::Lit(Value::tuple(table)), state())
}

fn failed(error: EvalError) -> Box<Stop> {
    Stop::Undefined(format_eval_error(&error)).into()
}

fn conjuncts(formula: Expr) -> Vec<Expr> {
    match formula {
        Expr::And(one, other) => [conjuncts(*one), conjuncts(*other)].concat(),
        other => vec![other],
    }
}

impl Search {
    /// Adds each violated property with a behaviour that violates it, so that a later limit does not lose it.
    pub(super) fn liveness(
        &mut self,
        spec: &Spec,
        violated: &mut Vec<(Arc<str>, LassoIndices)>,
    ) -> EvalResult<()> {
        self.machine.meter.open = None;
        let states = self.edges.len();
        let edges = self.edges.iter().map(Vec::len).sum::<usize>();
        let graph_bytes = states * NODE_BYTES + edges * EDGE_BYTES;
        self.take_memory(graph_bytes)?;
        let graph_work = (states + edges) * ELEMENT_WORK;
        self.machine.meter.spend(graph_work * (1 + spec.fairness.len() + spec.quantified_fairness.len()))?;
        let graph = self.graph();
        let vars = [STATE.into()];
        let constants = &Env::new();
        let defs = &Definitions::new();
        let fairness = self.fairness(spec)?;
        let context = FairnessContext { excluded: &[], vars: &vars, constants, defs, next: None };
        let table = FairnessTable::build(&graph, &fairness, &context).map_err(failed)?;
        for property in &spec.liveness_properties {
            self.within = Some(property.name.clone());
            let before = self.store.bytes;
            for conjunct in conjuncts(self.tabulated(&property.formula)?) {
                if violated.iter().any(|(name, _)| *name == property.name) {
                    break;
                }
                let mut atoms = AtomTable::new();
                let mut builder = Builder { atoms: &mut atoms, defs, domain: &mut |_| Ok(Vec::new()) };
                // `false` builds the negated formula. Any fair behaviour that satisfies it is a counterexample.
                let negation = builder.build(&conjunct, false).or_else(undefined)?;
                let negation = ltl_check::compile(&Ltl::And(vec![negation]), &atoms).or_else(undefined)?;
                let bytes = Cell::new(self.store.bytes);
                let stop = Cell::new(Ok(()));
                let machine = RefCell::new(&mut self.machine);
                // The crate polls this callback as its timeout. It enforces our limits instead, and leaves the one that was reached in
                // `stop`.
                let is_full = || {
                    bytes.set(bytes.get() + NODES_PER_POLL * (graph_bytes / states));
                    let mut machine = machine.borrow_mut();
                    let result = machine
                        .fits(bytes.get())
                        .and(machine.meter.spend(NODES_PER_POLL * graph_work / states));
                    result.map_err(|why| stop.set(Err(why))).is_err()
                };
                let model = Model { vars: &vars, constants, defs };
                match ltl_check::find_behavior(&graph, &table, &negation, &atoms, &model, &is_full)
                    .map_err(failed)?
                {
                    ltl_check::Search::Clean => {}
                    ltl_check::Search::Violation(lasso, _) => violated.push((property.name.clone(), lasso)),
                    ltl_check::Search::OutOfTime => {
                        return stop.into_inner().and(Err(Stop::Limit("memory").into()));
                    }
                }
            }
            self.store.bytes = before;
        }
        Ok(())
    }

    fn graph(&self) -> StateGraph {
        let mut graph = StateGraph::new();
        for (number, (_, from)) in self.store.states.iter().enumerate() {
            graph.add_state(State { values: vec![numbered(number)] }, from.map(|(parent, _)| parent));
        }
        for (from, edges) in self.edges.iter().enumerate() {
            // Every state may stutter.
            for to in edges.iter().map(|(to, _)| *to).chain([from]) {
                graph.add_edge(from, to, None);
            }
        }
        graph
    }

    fn fairness(&mut self, spec: &Spec) -> EvalResult<Vec<FairnessConstraint>> {
        let plain = spec.fairness.iter().cloned().map(|it| match it {
            FairnessConstraint::Weak(enabled, step) => call2(Expr::WeakFairness, enabled, step),
            FairnessConstraint::Strong(enabled, step) => call2(Expr::StrongFairness, enabled, step),
        });
        let quantified = spec.quantified_fairness.iter().cloned();
        let mut all = Vec::new();
        for formula in
            plain.chain(quantified.map(|(name, set, body)| Expr::Forall(name, set.into(), body.into())))
        {
            all.extend(conjuncts(self.tabulated(&formula)?).into_iter().filter_map(|it| match it {
                Expr::WeakFairness(subscript, action) => Some(FairnessConstraint::Weak(*subscript, *action)),
                Expr::StrongFairness(subscript, action) => {
                    Some(FairnessConstraint::Strong(*subscript, *action))
                }
                // A quantifier over the empty set leaves `TRUE`.
                _ => None,
            }));
        }
        Ok(all)
    }

    /// Expands the quantifiers of a temporal formula, and replaces its predicates and actions by tables.
    fn tabulated(&mut self, formula: &Expr) -> EvalResult<Expr> {
        if !is_temporal(formula) {
            return Ok(looked_up(self.truths(formula)?.into_iter().map(Value::Bool).collect()));
        }
        let mut both = |make, one, other| Ok(call2(make, self.tabulated(one)?, self.tabulated(other)?));
        match formula {
            Expr::And(one, other) => both(Expr::And, one, other),
            Expr::Or(one, other) => both(Expr::Or, one, other),
            Expr::Implies(one, other) => both(Expr::Implies, one, other),
            Expr::LeadsTo(one, other) => both(Expr::LeadsTo, one, other),
            Expr::Not(inner) => Ok(call1(Expr::Not, self.tabulated(inner)?)),
            Expr::Always(inner) => Ok(call1(Expr::Always, self.tabulated(inner)?)),
            Expr::Eventually(inner) => Ok(call1(Expr::Eventually, self.tabulated(inner)?)),
            Expr::BoxAction(..) => Ok(call2(Expr::BoxAction, self.steps(formula, &[])?, state())),
            Expr::DiamondAction(..) => Ok(call2(Expr::DiamondAction, self.steps(formula, &[])?, state())),
            Expr::WeakFairness(enabled, step) | Expr::StrongFairness(enabled, step) => {
                let make = if matches!(formula, Expr::WeakFairness(..)) {
                    Expr::WeakFairness
                } else {
                    Expr::StrongFairness
                };
                let enabled = self.truths(enabled)?;
                Ok(call2(make, state(), self.steps(step, &enabled)?))
            }
            Expr::Forall(name, set, body) | Expr::Exists(name, set, body) => {
                let set = self.compiler.set(set);
                let slot = self.compiler.slot(name);
                self.compiler.prepare(&mut self.machine);
                let is_forall = matches!(formula, Expr::Forall(..));
                let mut all = Expr::Lit(Value::Bool(is_forall));
                for element in set(&mut self.machine)?.iter() {
                    self.machine.slots[slot] = Some(element.clone());
                    all = call2(if is_forall { Expr::And } else { Expr::Or }, all, self.tabulated(body)?);
                }
                Ok(all)
            }
            _ => undefined("a temporal formula of this shape".into()),
        }
    }

    /// Evaluates a predicate in every state.
    fn truths(&mut self, predicate: &Expr) -> EvalResult<Vec<bool>> {
        let test = self.compiler.inexact(|it| it.test(predicate));
        self.compiler.prepare(&mut self.machine);
        self.take_memory(self.store.states.len() * size_of::<Value>())?;
        self.machine.forget_next();
        let truth = |(row, _): &(super::Row, _)| {
            self.machine.load(false, self.store.values(row));
            test(&mut self.machine)
        };
        self.store.states.iter().map(truth).collect()
    }

    /// Returns an action that has the edges on which `step` is true. Where `enabled` is true, it also has a step to the nonexistent state
    /// 0, so that the crate sees it as enabled there even without an edge.
    fn steps(&mut self, step: &Expr, enabled: &[bool]) -> EvalResult<Expr> {
        let test = self.compiler.inexact(|it| it.test(step));
        self.compiler.prepare(&mut self.machine);
        let mut table = Vec::new();
        let none = Value::tuple(Vec::new());
        for (from, is_enabled) in (0..self.edges.len()).zip(enabled.iter().chain(iter::repeat(&false))) {
            let mut targets = Vec::from_iter(is_enabled.then_some(Value::Int(0)));
            self.machine.load(false, self.store.values(&self.store.states[from].0));
            for (to, _) in &self.edges[from] {
                self.machine.load(true, self.store.values(&self.store.states[*to].0));
                if test(&mut self.machine)? {
                    targets.push(numbered(*to));
                }
            }
            self.take_memory((3 + 2 * targets.capacity()) * size_of::<Value>())?;
            table.push(if targets.is_empty() { none.clone() } else { Value::tuple(targets) });
        }
        // Build `\E place \in DOMAIN table[state] : state' = table[state][place]`.
        let targets = looked_up(table);
        let place: Arc<str> = "place".into();
        let target = call2(Expr::FnApp, targets.clone(), Expr::Var(place.clone()));
        let goes_there = call2(Expr::Eq, Expr::Prime(STATE.into()), target);
        Ok(Expr::Exists(place, call1(Expr::Domain, targets).into(), goes_there.into()))
    }
}
