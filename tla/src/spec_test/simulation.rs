//! Simulation: checks the safety properties along random walks, for a model that is too large to search.
//!
//! The walks are those of a sampled test, and the `Checker` takes the place of the user's code. The graph
//! starts afresh whenever it has grown large, so the number of steps is not limited by memory.
use std::{
    ops::Range,
    time::{Duration, Instant},
};

use super::{
    Coverage, SpecTest, TestError,
    graph::{Graph, START},
    walk::{AllowedEdges, Deviation, Halt, MatchingEdges, ROOT, SystemUnderTest, Walk},
};
use crate::{
    Module, NoVerdict, PropertyVerdict, Report, Status, TlaError, Violation, checker,
    eval::{Budget, Evaluator, Limits, State, note_printed},
    report,
    search::{Cause, Failed, Formulas, check_assumptions},
    store::Store,
    translate::{Location, Purpose, SpecError, TranslatedModel, translate, with_a_deep_stack},
    value::mix,
};

/// The size at which the graph starts afresh. Walks prefer edges that it has not seen taken, so a fixed size
/// keeps them the same for any memory limit of at least twice as much.
const GRAPH_BYTES: usize = 32 << 20;

/// The result of [`SpecTest::simulate`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Simulation {
    /// The counterexample, if a walk has found one. It need not be a shortest one, and its report counts no
    /// distinct states.
    pub violation: Option<Report>,
    /// Each property is violated or not checked: random walks never show that one holds.
    pub verdicts: Vec<PropertyVerdict>,
    /// The number of walks.
    pub walks: usize,
    /// The steps of all walks together, where an initial state is one too.
    pub steps: usize,
    /// Warnings about the model, as in a [`Report`].
    pub warnings: Vec<String>,
    /// The first hundred different values that the spec has printed.
    pub printed: Vec<String>,
}

impl SpecTest {
    /// Looks for a violation of an invariant or an action property, or for a deadlock, in random walks
    /// through the model itself.
    ///
    /// The walks follow [`seed`](Self::seed), [`depth`](Self::depth) and [`max_steps`](Self::max_steps).
    /// Liveness is not checked.
    ///
    /// # Errors
    /// The module has a mistake, or the built-in engine refuses it, or one walk exceeds the memory limit.
    pub fn simulate(&self) -> Result<Simulation, Box<NoVerdict>> {
        let module = Module::find(&self.tla, self.cfg.as_deref())?;
        let cfg = module.cfg_text()?;
        let checks_deadlock = self.options.checks_deadlock && module.deadlock_setting().unwrap_or(true);
        let source_warnings = module.check_sources()?;

        with_a_deep_stack(&module.tla, || {
            let model = translate(&module.tla, &module.cfg, Purpose::Model)?;
            let mut evaluator = Evaluator::new(
                &model,
                Budget::new(Limits { time: self.options.timeout, ..Limits::of_memory(self.options.memory) }),
            );
            let formulas = Formulas::new(&mut evaluator);
            let warnings = [checker::warnings(&model), source_warnings].concat();
            let mut simulation = Simulation { warnings, ..Simulation::default() };

            let assumed = check_assumptions(&mut evaluator);
            simulation.printed.clone_from(&evaluator.machine.printed);
            let found = match assumed {
                Ok(()) => self.walk_all(&model, &module, checks_deadlock, &mut simulation)?,
                Err((cause, at)) => Some(Found { cause, at, path: Vec::new() }),
            };

            let Some(Found { cause, at, path }) = found else {
                return Ok(Simulation {
                    verdicts: unchecked_verdicts(&model, &cfg, checks_deadlock),
                    ..simulation
                });
            };
            evaluator.machine.walk_seed = Some(self.walk_seed(simulation.walks));
            let failed = Failed {
                evaluator: &mut evaluator,
                formulas: &formulas,
                path,
                distinct: 0,
                printed: &simulation.printed,
            };
            let report = failed
                .report(cause, at)
                .map_err(|why| why.into_no_verdict(&module.cfg.to_string_lossy(), None))?;
            let mut report = Report { checks_deadlock, warnings: simulation.warnings.clone(), ..report };
            report.assign_verdicts(&cfg);
            Ok(Simulation { verdicts: report.verdicts.clone(), violation: Some(report), ..simulation })
        })
    }

    fn walk_seed(&self, walk: usize) -> u64 {
        mix(mix(0, self.seed), walk as u64)
    }

    /// Walks up to the limit of steps, or to the first violation or error.
    fn walk_all<'a>(
        &self,
        model: &'a TranslatedModel,
        module: &Module,
        checks_deadlock: bool,
        simulation: &mut Simulation,
    ) -> Result<Option<Found<'a>>, TlaError> {
        let mut progress = (Instant::now(), self.options.progress.map_or(Duration::MAX, |(after, _)| after));
        // The graph's own progress line would count the states of a search.
        let mut quiet = self.clone();
        quiet.options.progress = None;

        while simulation.steps < self.max_steps && progress.0.elapsed() < self.options.timeout {
            let store = Store::new();
            quiet.options.timeout = self.options.timeout.saturating_sub(progress.0.elapsed());
            let mut graph = Graph::new(model, &store, module, &quiet).map_err(spec_error)?;
            graph.evaluator.machine.walk_seed = Some(self.walk_seed(simulation.walks + 1));
            let formulas = Formulas::new(&mut graph.evaluator);
            let mut checker =
                Checker { formulas, checks_deadlock, path: Vec::new(), last_step: (START, START) };
            let mut walk = Walk::new(graph, &mut checker, self);
            walk.coverage =
                Coverage { paths: simulation.walks, steps: simulation.steps, ..Coverage::default() };

            let walked = walk.until_graph_is_full(&mut progress);
            let Walk { mut graph, coverage, .. } = walk;
            simulation.walks = coverage.paths;
            simulation.steps = coverage.steps;
            for text in graph.evaluator.machine.printed.drain(..) {
                note_printed(&mut simulation.printed, text);
            }

            if let Some(cause) = graph.failure.take() {
                // The last step stays, because it may be the violation.
                let (from, _) = checker.last_step;
                let mut path = graph.shortest_path_to(from);
                path.extend(checker.path.pop());
                return Ok(Some(Found { cause, at: &model.at, path }));
            }
            // At the time limit, the walks so far are the result.
            if let Err(Halt::Error(error)) = walked
                && progress.0.elapsed() < self.options.timeout
            {
                return Err(spec_error(error));
            }
        }
        Ok(None)
    }
}

/// A violation or an error, and the path to it.
struct Found<'a> {
    cause: Cause,
    at: &'a Location,
    path: Vec<State>,
}

impl Walk<'_, '_> {
    /// `progress` has the start of the simulation, and the time from then to the next progress line.
    fn until_graph_is_full(&mut self, (began, due): &mut (Instant, Duration)) -> Result<(), Halt> {
        let initial_edges = self.candidate_edges(ROOT)?;
        if initial_edges.is_empty() {
            return Err(self
                .test
                .model_error("no state satisfies the initial predicate and the constraints")
                .into());
        }

        let initial_bytes = self.graph.used_bytes();
        let room = GRAPH_BYTES.min(self.test.options.memory.saturating_sub(initial_bytes) / 2);
        while self.coverage.steps < self.test.max_steps && self.graph.used_bytes() - initial_bytes <= room {
            self.run_path(|walk| walk.walk_randomly(&initial_edges))?;
            self.report_progress(*began, due);
            // The graph would repeat the random elements of a walk, so a model with those needs a new one.
            if self.graph.model.draws_at.is_some() || began.elapsed() >= self.test.options.timeout {
                break;
            }
        }
        Ok(())
    }
}

/// Takes each step as it is planned, and checks it. A violation becomes the graph's `failure`, and halts the
/// walk.
struct Checker {
    formulas: Formulas,
    checks_deadlock: bool,
    /// The current walk, or the last one after its end.
    path: Vec<State>,
    /// The numbers of its last two states.
    last_step: (u32, u32),
}

impl SystemUnderTest for Checker {
    fn take(&mut self, graph: &mut Graph<'_>, edge: usize, _: &AllowedEdges) -> Result<MatchingEdges, Halt> {
        let initial_edges = graph.edges_of(START)?;
        if initial_edges.contains(&edge) {
            let is_first_walk = self.path.is_empty();
            self.path.clear();
            self.last_step = (START, START);
            if is_first_walk {
                self.check_excluded(graph, initial_edges)?;
            }
        }

        self.advance(graph, edge);
        if !graph.edges[edge].is_taken {
            self.check_last_step(graph)?;
            let next_edges = graph.edges_of(graph.edges[edge].target)?;
            if next_edges.is_empty() && self.checks_deadlock {
                return Err(halt(graph, Cause::Violated(Violation::DEADLOCK.into())));
            }
            self.check_excluded(graph, next_edges)?;
        }
        Ok(MatchingEdges { edges: vec![edge], has_read_target: true })
    }

    fn end_path(&mut self) -> Result<(), Halt> {
        Ok(())
    }
}

impl Checker {
    fn advance(&mut self, graph: &mut Graph<'_>, edge: usize) {
        let target = graph.edges[edge].target;
        self.last_step = (self.last_step.1, target);
        self.path.push(graph.state(target));
    }

    fn check_last_step(&self, graph: &mut Graph<'_>) -> Result<(), Halt> {
        self.formulas
            .check_end_of(&self.path, &mut graph.evaluator.machine)
            .map_err(|cause| halt(graph, cause))
    }

    /// No walk takes a step that leaves the constraints, but as in a search, it must satisfy the properties.
    fn check_excluded(&mut self, graph: &mut Graph<'_>, edges: Range<usize>) -> Result<(), Halt> {
        let last_step = self.last_step;
        for edge in edges {
            if !graph.edges[edge].is_within_constraints {
                self.advance(graph, edge);
                self.check_last_step(graph)?;
                self.path.pop();
                self.last_step = last_step;
            }
        }
        Ok(())
    }
}

fn halt(graph: &mut Graph<'_>, cause: Cause) -> Halt {
    graph.failure = Some(cause);
    Halt::Deviation(Deviation::default())
}

fn unchecked_verdicts(model: &TranslatedModel, cfg: &str, checks_deadlock: bool) -> Vec<PropertyVerdict> {
    let verdict = |name: &str| {
        let reason = match name {
            Violation::DEADLOCK if !checks_deadlock => report::DEADLOCK_IS_OFF,
            _ if model.spec.liveness.iter().any(|(other, _)| **other == *name) => {
                "random walks do not check liveness"
            }
            _ => "no random walk violated it",
        };
        PropertyVerdict { property: name.into(), status: Status::NotChecked(reason.into()) }
    };
    report::properties(cfg).into_iter().map(verdict).collect()
}

fn spec_error(error: TestError) -> TlaError {
    let TestError::Spec(error) = error else { unreachable!("the other errors concern the code under test") };
    error
}

impl From<SpecError> for Box<NoVerdict> {
    fn from(error: SpecError) -> Self {
        error.error(None).into()
    }
}
