//! Explores the states of a TLA+ model breadth first, on all cores and within a limit of memory.
//!
//! States are numbered in the order of their discovery, so their table is also the queue. The search takes a batch from it in three phases:
//!
//! 1. All threads generate the successors of the batch, and only read the table.
//! 2. One thread adds the new states, in the order of their predecessors.
//! 3. All threads check the invariants of the new states.
//!
//! Each state thus has the number and the predecessor that it would have on one thread, and the first violation is the same one.
use std::{
    iter,
    path::Path,
    sync::{
        Arc, OnceLock, PoisonError, RwLock, RwLockReadGuard,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    thread,
};

use crate::{
    Engine, Outcome, Report, TraceState, Verdict, Violation,
    eval::{Budget, EvalResult, Limit, Limits, State, Stop, invalid, never_fired, note_printed},
    expr::Name,
    liveness::Graph,
    report::{ActionCall, not_checked},
    store::{Rows, Store, row_bytes},
    translate::{Location, SpecError, TranslatedModel},
};
use pool::Pool;
use worker::{Cause, ChunkResult, Failure, Target, Worker};

mod worker;
mod pool;
mod temporal;

/// A batch has a quarter of the states so far, within these bounds. So little work is wasted beyond a violation.
const MIN_BATCH: usize = 16;
const MAX_BATCH: usize = 16_384;

/// States have numbers of 32 bits.
const MAX_STATES: usize = 1 << 31;

/// Why the search has no verdict.
pub(crate) enum Unfinished {
    SpecError(SpecError),
    /// The resource that ran out, the number of states by then, and the place of the specification.
    Limit(Limit, u64, Location),
}

impl From<SpecError> for Unfinished {
    fn from(spec_error: SpecError) -> Self {
        Unfinished::SpecError(spec_error)
    }
}

/// The data of a search that all its threads use.
struct SharedSearch<'a> {
    model: &'a TranslatedModel,
    checks_deadlock: bool,
    budget: Arc<Budget>,
    /// Interns the values of variables, so that each state in `states` is a row of 32-bit numbers.
    store: Store,
    states: RwLock<Rows>,
    /// For each place in the next-state relation that names an action, whether a step has passed through it.
    has_fired: OnceLock<Vec<AtomicBool>>,
}

impl SharedSearch<'_> {
    fn states(&self) -> RwLockReadGuard<'_, Rows> {
        self.states.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Estimates the memory for a state with its predecessor.
    fn state_bytes(&self) -> usize {
        row_bytes(self.model.spec.vars.len() + 1)
    }

    /// Counts these bytes as used, and fails if the total exceeds the limit.
    fn take_memory(&self, bytes: usize) -> EvalResult<()> {
        self.budget.used_bytes.fetch_add(bytes, Relaxed);
        self.check_memory_limit()
    }

    fn check_memory_limit(&self) -> EvalResult<()> {
        let further_bytes = 0;
        self.budget.fits(further_bytes)
    }
}

struct Search<'s, 'a> {
    shared: &'a SharedSearch<'a>,
    /// The threads, each with its own evaluator. `local_worker` belongs to the calling thread.
    pool: Pool<'s, 'a>,
    /// The predecessor of each state on a shortest path. An initial state has its own number.
    parents: Vec<u32>,
    /// The edges, which only liveness needs. The successors of state `s` are `targets[starts[s]..starts[s + 1]]`.
    graph: Graph,
    /// The number of transitions so far.
    steps: usize,
    /// The constraints that have excluded an initial state.
    excluding_constraints: Vec<Name>,
    /// The output of the spec's `Print` and `PrintT`. `note_printed` adds each text only once, up to a limit.
    printed: Vec<String>,
}

pub(crate) fn search(
    model: &TranslatedModel,
    checks_deadlock: bool,
    limits: Limits,
) -> Result<Report, Unfinished> {
    let shared = &SharedSearch {
        model,
        checks_deadlock,
        budget: Budget::new(limits),
        store: Store::new(),
        states: RwLock::default(),
        has_fired: OnceLock::new(),
    };
    thread::scope(|scope| {
        let mut search = Search {
            shared,
            pool: Pool::new(scope, shared),
            parents: Vec::new(),
            graph: Graph { initial: 0, starts: vec![0], targets: Vec::new() },
            steps: 0,
            excluding_constraints: Vec::new(),
            printed: Vec::new(),
        };
        let report = search.run()?;
        // The evaluator's meter counts units of work, against which a search can be limited.
        let work = search.pool.local_worker.evaluator.machine.meter.work;
        Ok(Report { steps: search.steps, work, printed: search.printed, ..report })
    })
}

impl<C: Into<Cause>> From<C> for Failure {
    fn from(cause: C) -> Self {
        // This failure has no counterexample, which would end in a stored `state`, or in a `successor` of that state.
        Failure { cause: cause.into(), state: None, successor: None }
    }
}

impl Search<'_, '_> {
    /// Checks the `ASSUME`s, then safety, and then liveness.
    fn run(&mut self) -> Result<Report, Unfinished> {
        let model = self.shared.model;
        for (at, assumption) in &model.assumptions {
            let holds = self.pool.local_worker.evaluator.holds(assumption);
            self.printed.clone_from(&self.pool.local_worker.evaluator.machine.printed);
            let module = Path::new(&*at.file).file_stem().unwrap_or_default().display();
            let cause = match holds {
                Ok(true) => continue,
                Ok(false) => Cause::Violated(format!("the ASSUME in line {} of {module}", at.line).into()),
                Err(stop) => stop.into(),
            };
            return self.report_failure(cause.into(), at);
        }
        self.explore()
            .and_then(|()| Ok(self.check_liveness_and_report()?))
            .or_else(|failure| self.report_failure(failure, &model.at))
    }

    /// Visits every reachable state. A `Failure` is a violation, or a `Stop` of the evaluator: an error in the spec, or a reached limit.
    /// The cause of a stop is `InCheck` within a named invariant, property or constraint, and `Stopped` elsewhere, such as in an action.
    fn explore(&mut self) -> Result<(), Failure> {
        let SharedSearch { model, budget, .. } = self.shared;
        // The successors of `None` are the initial states.
        let initial = self.pool.local_worker.expand(iter::once(None));
        self.merge_and_check_batch(vec![initial])?;
        self.graph.initial = self.parents.len();
        // The TLA+ Toolbox evaluates expressions with a model that has neither a state nor a property. With a property, it is a mistake.
        if self.parents.is_empty() && !(model.spec.invariants.is_empty() && model.spec.has_only_invariants())
        {
            let why = self.why_all_excluded().unwrap_or("no state satisfies the initial predicate".into());
            return Ok(invalid(format!("{why}, so no property can be checked"))?);
        }
        let mut first_unexpanded = 0;
        while first_unexpanded < self.parents.len() {
            let states = self.parents.len();
            budget.set_progress(states, Some(states - first_unexpanded));
            if states > budget.limits.states.min(MAX_STATES) {
                return Err(Box::new(Stop::Limit(Limit::States)).into());
            }
            let batch = first_unexpanded
                ..states.min(first_unexpanded + (first_unexpanded / 4).clamp(MIN_BATCH, MAX_BATCH));
            first_unexpanded = batch.end;
            // The threads split the batch into chunks, whose results come in order and end with the first that has failed.
            let chunks = self.pool.map(batch, |worker, chunk| worker.expand(chunk.map(Some)), has_failed);
            self.merge_and_check_batch(chunks)?;
        }
        Ok(())
    }

    /// Adds the new states of a batch, and checks their invariants. Only the last chunk may have failed, and its states precede that failure.
    fn merge_and_check_batch(&mut self, mut chunks: Vec<ChunkResult>) -> Result<(), Failure> {
        let first = self.parents.len();
        let failure = chunks.last_mut().and_then(|it| it.failure.take());
        // The chunk in which the memory runs out depends on timing, so no state of such a batch counts.
        match &failure {
            Some(Failure { cause: Cause::Stopped(_, stop), .. }) if matches!(**stop, Stop::Limit(_)) => {
                chunks.clear()
            }
            Some(_) => {}
            None => self.shared.check_memory_limit()?,
        }
        chunks.into_iter().for_each(|chunk| self.merge_chunk(chunk));
        let has_invariants = !self.shared.model.spec.invariants.is_empty();
        let new = first..if has_invariants { self.parents.len() } else { first };
        for chunk in self.pool.map(new, Worker::check_invariants, has_failed) {
            chunk.printed.into_iter().for_each(|text| note_printed(&mut self.printed, text));
            if let Some(failure) = chunk.failure {
                self.parents.truncate(failure.state.map_or(0, |last| last + 1));
                return Err(failure);
            }
        }
        failure.map_or(Ok(()), Err)
    }

    /// Numbers the new states of a chunk, which is a part of a batch that one worker has expanded, and records its edges.
    fn merge_chunk(&mut self, chunk: ChunkResult) {
        let mut states = self.shared.states.write().unwrap_or_else(PoisonError::into_inner);
        // `chunk.new` has the successors that were unknown before this batch, and `origins` the hash and first predecessor of each.
        let len_if_all_new = states.len() + chunk.new.len();
        let find_or_add = |(index, (hash, parent)): (usize, (u32, Option<u32>))| {
            let row = chunk.new.get(index);
            states.find(row, hash).unwrap_or_else(|| {
                self.parents.push(parent.unwrap_or(states.len() as u32));
                states.add(row, hash)
            })
        };
        let numbers: Vec<_> = chunk.origins.into_iter().enumerate().map(find_or_add).collect();
        // The worker has counted the memory of all its new states, also of those that an earlier chunk had too.
        self.shared
            .budget
            .used_bytes
            .fetch_sub((len_if_all_new - states.len()) * self.shared.state_bytes(), Relaxed);
        for targets in chunk.edges {
            // The three extra words are the stuttering edge and the entry in `starts`. A growing vector may reserve twice its length.
            let edge_bytes = 2 * (targets.len() + 3) * size_of::<u32>();
            self.shared.budget.used_bytes.fetch_add(edge_bytes, Relaxed);
            // Every state may stutter.
            let source = self.graph.starts.len() as u32 - 1;
            self.graph.targets.push(source);
            // A worker cannot know the final number of a new state, so its edge has an index into `chunk.new`.
            self.graph.targets.extend(targets.into_iter().map(|target| match target {
                Target::Known(number) => number,
                Target::New(index) => numbers[index as usize] as u32,
            }));
            self.graph.starts.push(self.graph.targets.len());
        }
        self.steps += chunk.steps;
        self.excluding_constraints.extend(chunk.excluding_constraints);
        chunk.printed.into_iter().for_each(|text| note_printed(&mut self.printed, text));
    }

    /// Says why a model has no state, if `Init` is not the cause.
    fn why_all_excluded(&self) -> Option<String> {
        let is_cause = self.parents.is_empty() && !self.excluding_constraints.is_empty();
        is_cause.then(|| {
            format!("the CONSTRAINT {} excludes every initial state", self.excluding_constraints.join(" or "))
        })
    }

    /// Checks liveness when all states are known and safe.
    fn check_liveness_and_report(&mut self) -> Result<Report, Cause> {
        let model = self.shared.model;
        // `liveness` adds each violated property to this list, with its counterexample: a lasso, which is a path that ends in a loop.
        let mut violated = Vec::new();
        let undecided_verdicts = match self.liveness(&mut violated) {
            // A limit was reached after a violation was found. The violation stands, and the remaining properties are undecided.
            Err(Cause::InCheck(ref name, ref stop))
                if let (Stop::Limit(limit), false) = (&**stop, violated.is_empty()) =>
            {
                let undecided =
                    model.spec.liveness.iter().map(|(it, _)| &**it).skip_while(|it| **it != **name);
                not_checked(undecided, &format!("the check of liveness reached its {} limit", limit.name()))
            }
            // The states themselves fitted into memory, so the error names the liveness check.
            Err(Cause::InCheck(_, stop) | Cause::Stopped(_, stop))
                if matches!(*stop, Stop::Limit(Limit::Memory)) =>
            {
                return Err(Box::new(Stop::Limit(Limit::LivenessMemory)).into());
            }
            other => other.map(|()| Vec::new())?,
        };
        let mut report = match violated.first() {
            None => {
                self.report(Verdict::Holds, self.shortest_path_to(self.parents.len().checked_sub(1)).len())
            }
            Some((property, lasso)) => Report {
                repeats_from: Some(lasso.repeats_from + 1),
                ..self.report_violation(property, &lasso.states, None)
            },
        };
        report.all_violated = Some(violated.iter().map(|(name, _)| name.to_string()).collect());
        report.verdicts = undecided_verdicts;
        report.warnings.extend(self.why_all_excluded());
        let has_fired: Vec<_> =
            self.shared.has_fired.get().into_iter().flatten().map(|it| it.load(Relaxed)).collect();
        let action_call_sites = &self.pool.local_worker.evaluator.compiler.sites;
        report.never_fired =
            (!self.parents.is_empty()).then(|| never_fired(action_call_sites, &has_fired, &model.actions));
        Ok(report)
    }

    /// Reports a violation, or returns the error with the name of the property or action in which it arose.
    fn report_failure(&mut self, failure: Failure, at: &Location) -> Result<Report, Unfinished> {
        let model = self.shared.model;
        let path = self.shortest_path_to(failure.state);
        let (stop, name, at) = match failure.cause {
            Cause::Violated(property) => {
                return Ok(self.report_violation(&property, &path, failure.successor));
            }
            Cause::InCheck(name, stop) => {
                let defined_at = model.places.get(&name).unwrap_or(at);
                (stop, Some(name.to_string()), defined_at)
            }
            Cause::Stopped(Some(action), stop) => {
                (stop, model.actions[action].qualified_name(), &model.actions[action].at)
            }
            Cause::Stopped(None, stop) => (stop, None, at),
        };
        if let Stop::Assertion(message) = *stop {
            return Ok(self.report_violation(&format!("the Assert {message}"), &path, failure.successor));
        }
        Err(match stop.into_spec_error(name.as_deref(), at) {
            Ok(spec_error) => spec_error.into(),
            Err(limit) => Unfinished::Limit(limit, self.parents.len() as u64, model.at.clone()),
        })
    }

    /// Returns a shortest path from an initial state to this one.
    fn shortest_path_to(&self, last: Option<usize>) -> Vec<usize> {
        let parent = |state: &usize| Some(self.parents[*state] as usize).filter(|it| it != state);
        let mut path: Vec<_> = iter::successors(last, parent).collect();
        path.reverse();
        path
    }

    fn report(&self, verdict: Verdict, depth: usize) -> Report {
        Report::new(
            Engine::TlaChecker,
            Outcome { verdict, distinct: self.parents.len() as u64, depth: depth as u64 },
        )
    }

    /// Reports a counterexample. The search keeps no actions, so each step is generated again to find its action and arguments.
    fn report_violation(
        &mut self,
        property: &str,
        path: &[usize],
        unstored_successor: Option<Vec<u32>>,
    ) -> Report {
        let model = self.shared.model;
        let Worker { evaluator, codec, formulas, .. } = &mut self.pool.local_worker;
        let table = self.shared.states();
        let rows = path.iter().map(|it| table.get(*it)).chain(unstored_successor.as_deref());
        let states: Vec<State> = rows.map(|row| codec.decode_row(row)).collect();
        let step = |index: usize| {
            let steps = evaluator.steps(&formulas.next, &states[index.checked_sub(1)?]).ok()?;
            steps.into_iter().find(|it| it.state == states[index])
        };
        let steps: Vec<_> = (0..states.len()).map(step).collect();
        // A step may pass through nested actions. `call` picks the one after which TLC names the step, and `ActionCall::all` lists them
        // all.
        let step_calls = || steps.iter().map(|it| Some(ActionCall::new(model, it.as_ref()?.call()?)));
        let trace_state = |(state, call): (&State, Option<ActionCall>)| TraceState {
            action: call.map(|it| it.name),
            state: iter::zip(&model.spec.vars, state)
                .map(|(name, it)| (name.to_string(), it.to_string()))
                .collect(),
        };
        let trace = iter::zip(&states, step_calls()).map(trace_state).collect();
        let arguments = step_calls().map(|it| it?.arguments).collect();
        let calls =
            steps.iter().map(|it| it.iter().flat_map(|it| ActionCall::all(model, it)).collect()).collect();
        let verdict = Verdict::Violated(Violation { property: Some(property.into()), story: trace });
        Report { arguments, calls, ..self.report(verdict, states.len()) }
    }
}

fn has_failed(chunk: &ChunkResult) -> bool {
    chunk.failure.is_some()
}
