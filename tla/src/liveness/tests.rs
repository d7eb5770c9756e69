//! Tests the liveness checker against an oracle that lists all short lassos and evaluates formulas by their
//! definition.
//!
//! The checker, `counterexample`, searches a state graph for a fair lasso (a path that ends in a cycle) that
//! violates a temporal formula. Predicates are truth tables: `State(i)` holds in state `s` if `tables[i][s]`,
//! and `Step(i)` on edge `e` if `tables[i][e]`. The numbers in a `Fairness` select tables too.

use super::Formula::{And, Or, State, Step};
use super::*;

const SEEDS: u64 = 800;

/// A random model has nine truth tables: three state predicates, then three actions, and then the states that
/// enable each action.
const FIRST_ACTION_TABLE: usize = 3;
const FIRST_ENABLED_TABLE: usize = 6;

#[test]
fn a_cycle_can_avoid_the_states_that_enable_a_strongly_fair_action() {
    // The graph is 0 <-> 1 <-> 2, and the action leads from 0 to the dead end 3.
    let graph = Graph { initial: 1, starts: vec![0, 3, 6, 8, 9], targets: vec![0, 1, 3, 0, 1, 2, 1, 2, 3] };
    // Table 0 holds in state 0, table 1 in state 1, and table 2 on edge 2, which is the step of the action.
    let tables: Vec<Vec<_>> = (0..3).map(|i| (0..9).map(|at| at == i).collect()).collect();
    let fairness = [Fairness { is_weak: false, enabled: 0, taken: 2 }];
    let stops_alternating = not(And(vec![infinitely_often(State(1)), infinitely_often(not(State(1)))]));
    let found = counterexample(&graph, &tables, &fairness, &stops_alternating, &mut MaxBytes(usize::MAX));
    assert_eq!(found, Ok(Some(Lasso { states: vec![0, 1, 2], repeats_from: 1 })));
}

#[test]
fn random_models_agree_with_the_oracle() {
    // This counts the models without a counterexample, with a proper cycle, and with one that ends in
    // stuttering. All three must be common.
    let mut outcomes = [0; 3];
    for seed in 0..SEEDS {
        let model = ModelGenerator(seed).model();
        let found = model.check().unwrap();
        let mut oracle_lassos = Vec::new();
        (0..model.graph.initial)
            .for_each(|state| model.collect_counterexamples(&[state], &mut oracle_lassos));
        if let Some(lasso) = &found {
            assert!(lasso.states[0] < model.graph.initial, "seed {seed}");
            assert!(lasso.states.windows(2).all(|pair| pair[0] != pair[1]), "seed {seed}");
            assert!(model.is_counterexample(lasso), "seed {seed}: {lasso:?}");
            for other in oracle_lassos.iter().filter(|other| other.stutters()) {
                assert!(lasso.stutters() && lasso.states.len() <= other.states.len(), "seed {seed}");
            }
        } else {
            assert_eq!(oracle_lassos, [], "seed {seed}");
        }
        outcomes[found.map_or(0, |lasso| 1 + usize::from(lasso.stutters()))] += 1;
    }
    assert!(outcomes.iter().all(|&count| count > SEEDS / 20), "{outcomes:?}");
}

#[test]
fn wide_formulas_need_no_large_tableau() {
    let strong_fairness =
        (0..30).map(|i| Or(vec![not(infinitely_often(State(i))), infinitely_often(State(i + 1))]));
    let leads_to = (0..30).map(|i| Or(vec![not(State(i)), eventually(State(i + 1))]));
    let property = Or(vec![not(And(strong_fairness.collect())), always(And(leads_to.collect()))]);
    assert_eq!(ring(40, property).check(), Ok(None));
}

#[test]
fn the_budget_stops_an_exponential_tableau() {
    assert_eq!(ring(40, Or((0..30).map(|i| always(State(i))).collect())).check(), Err(()));
}

#[test]
fn a_long_cycle_is_listed_once() {
    let lasso = ring(2000, not(eventually(State(7)))).check();
    assert_eq!(lasso, Ok(Some(Lasso { states: (0..2000).collect(), repeats_from: 0 })));
}

/// A budget that limits only the memory of the checker.
struct MaxBytes(usize);

impl Budget for MaxBytes {
    type Error = ();

    fn spend(&mut self, _: usize, bytes: usize) -> Result<(), ()> {
        if bytes <= self.0 { Ok(()) } else { Err(()) }
    }
}

struct Model {
    graph: Graph,
    tables: Vec<Vec<bool>>,
    fairness: Vec<Fairness>,
    property: Formula,
    max_bytes: usize,
}

/// Builds a cycle of `len` states, in which weak fairness forbids stopping. `State(i)` holds in state `i`,
/// for `i` below 32.
fn ring(len: usize, property: Formula) -> Model {
    let targets = (0..len).flat_map(|s| [s as u32, ((s + 1) % len) as u32]).collect();
    let graph = Graph { initial: 1, starts: (0..=len).map(|s| 2 * s).collect(), targets };
    let mut tables: Vec<Vec<_>> = (0..32).map(|i| (0..len).map(|s| s == i).collect()).collect();
    // The fair action is enabled in every state. Of the two edges of a state, the first stutters, and the
    // second takes the action.
    let (enabled, taken) = (tables.len(), tables.len() + 1);
    tables.extend([vec![true; len], [false, true].repeat(len)]);
    let fairness = vec![Fairness { is_weak: true, enabled, taken }];
    Model { graph, tables, fairness, property, max_bytes: 1000 * len }
}

impl Model {
    fn check(&self) -> Result<Option<Lasso>, ()> {
        counterexample(
            &self.graph,
            &self.tables,
            &self.fairness,
            &self.property,
            &mut MaxBytes(self.max_bytes),
        )
    }

    fn edge(&self, from: usize, to: usize) -> Option<usize> {
        (self.graph.starts[from]..self.graph.starts[from + 1])
            .find(|&edge| self.graph.targets[edge] as usize == to)
    }

    /// The oracle: adds every counterexample of up to five states that begins with `path`.
    fn collect_counterexamples(&self, path: &[usize], found: &mut Vec<Lasso>) {
        let lassos = (0..path.len()).map(|repeats_from| Lasso { states: path.to_vec(), repeats_from });
        found.extend(lassos.filter(|lasso| self.is_counterexample(lasso)));
        let last = path[path.len() - 1];
        for next in 0..self.graph.starts.len() - 1 {
            if path.len() < 5 && next != last && self.edge(last, next).is_some() {
                self.collect_counterexamples(&[path, &[next]].concat(), found);
            }
        }
    }

    fn is_counterexample(&self, lasso: &Lasso) -> bool {
        let Lasso { states, repeats_from } = lasso;
        let pairs = states.iter().zip(states[1..].iter().chain([&states[*repeats_from]]));
        let edges: Option<Vec<_>> = pairs.map(|(&from, &to)| self.edge(from, to)).collect();
        let Some(edges) = edges else { return false };
        let is_fair = self.fairness.iter().all(|fairness| {
            let mut enabled = states[*repeats_from..].iter().map(|&s| self.tables[fairness.enabled][s]);
            let must_be_taken = if fairness.is_weak { enabled.all(|is| is) } else { enabled.any(|is| is) };
            !must_be_taken || edges[*repeats_from..].iter().any(|&edge| self.tables[fairness.taken][edge])
        });
        is_fair && !self.holds(&self.property, lasso, &edges, 0)
    }

    /// Evaluates a formula at position `at` of the lasso, whose steps are `edges`.
    fn holds(&self, formula: &Formula, lasso: &Lasso, edges: &[usize], at: usize) -> bool {
        let holds = |formula, at| self.holds(formula, lasso, edges, at);
        let mut future = at.min(lasso.repeats_from)..edges.len();
        match formula {
            State(table) => self.tables[*table][lasso.states[at]],
            Step(table) => self.tables[*table][edges[at]],
            And(parts) => parts.iter().all(|part| holds(part, at)),
            Or(parts) => parts.iter().any(|part| holds(part, at)),
            Formula::Not(inner) => !holds(inner, at),
            Formula::Always(inner) => future.all(|later| holds(inner, later)),
            Formula::Eventually(inner) => future.any(|later| holds(inner, later)),
        }
    }
}

/// Draws small models with a linear congruential generator, whose state is the field.
struct ModelGenerator(u64);

impl ModelGenerator {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % bound
    }

    fn model(&mut self) -> Model {
        let len = 2 + self.below(4);
        let mut graph = Graph { initial: 1 + self.below(2), starts: vec![0], targets: Vec::new() };
        let mut tables = vec![Vec::new(); 9];
        for from in 0..len {
            let targets: Vec<_> =
                (0..len).filter(|&to| to == from || to == from + 1 || self.below(3) == 0).collect();
            for i in 0..3 {
                let taken: Vec<_> = targets.iter().map(|&to| to != from && self.below(3) > 0).collect();
                tables[i].push(self.below(2) == 0);
                tables[FIRST_ENABLED_TABLE + i].push(taken.contains(&true));
                tables[FIRST_ACTION_TABLE + i].extend(taken);
            }
            graph.targets.extend(targets.iter().map(|&to| to as u32));
            graph.starts.push(graph.targets.len());
        }
        let fairness = (0..self.below(4))
            .map(|i| Fairness {
                is_weak: self.below(2) == 0,
                enabled: FIRST_ENABLED_TABLE + i,
                taken: FIRST_ACTION_TABLE + i,
            })
            .collect();
        Model { graph, tables, fairness, property: self.formula(4), max_bytes: usize::MAX }
    }

    fn formula(&mut self, depth: usize) -> Formula {
        match self.below(if depth == 0 { 3 } else { 18 }) {
            0 => State(self.below(3)),
            1 => not(State(self.below(3))),
            2 if self.below(2) == 0 => infinitely_often(Step(FIRST_ACTION_TABLE + self.below(3))),
            2 => not(infinitely_often(State(self.below(3)))),
            3..6 => not(self.formula(depth - 1)),
            6..9 => always(self.formula(depth - 1)),
            9..12 => eventually(self.formula(depth - 1)),
            kind => {
                let parts = (0..[0, 2, 2, 2, 2, 3][self.below(6)]).map(|_| self.formula(depth - 1)).collect();
                if kind < 15 { And(parts) } else { Or(parts) }
            }
        }
    }
}

fn not(formula: Formula) -> Formula {
    Formula::Not(Box::new(formula))
}

fn always(formula: Formula) -> Formula {
    Formula::Always(Box::new(formula))
}

fn eventually(formula: Formula) -> Formula {
    Formula::Eventually(Box::new(formula))
}

fn infinitely_often(formula: Formula) -> Formula {
    always(eventually(formula))
}
