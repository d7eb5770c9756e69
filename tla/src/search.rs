//! Explores the states of a TLA+ model breadth first, on all cores and within a limit of memory.
//!
//! States are numbered in the order of their discovery, so their table is also the queue. The search takes a
//! batch from it in three phases:
//!
//! 1. All threads generate the successors of the batch, and only read the table.
//! 2. One thread adds the new states, in the order of their predecessors.
//! 3. All threads check the invariants of the new states.
//!
//! Each state thus has the number and the predecessor that it would have on one thread, and the first
//! violation is the same one.
use std::{
    iter,
    sync::{
        Arc, OnceLock, PoisonError, RwLock, RwLockReadGuard,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    thread,
    time::Instant,
};

use crate::{
    Engine, Outcome, Partial, Report, Verdict,
    eval::{Budget, EvalResult, Limit, Limits, Stop, invalid, never_fired, note_printed},
    expr::Name,
    liveness::Graph,
    report::{ONE_DRAW, no_fair_behaviour, not_checked},
    store::{Rows, Store, row_bytes},
    translate::{Location, SpecError, TranslatedModel},
};
use pool::Pool;
use symmetry::Group;
use worker::{ChunkResult, Failure, Target, Worker};

mod worker;
pub(crate) use worker::{Cause, Formulas};
mod pool;
mod reduction;
mod symmetry;
mod temporal;
mod failure;
pub(crate) use failure::{Failed, check_assumptions};

/// A batch has a quarter of the states so far, within these bounds. So little work is wasted beyond a
/// violation.
const MIN_BATCH: usize = 16;
const MAX_BATCH: usize = 16_384;

/// States have numbers of 32 bits.
const MAX_STATES: usize = 1 << 31;

/// Why the search has no verdict.
pub(crate) enum Unfinished {
    /// The error, with the path to it and the spec's output if it arose in the search.
    SpecError(SpecError, Box<Partial>),
    /// The resource that ran out, the number of states by then, and the place of the specification.
    Limit(Limit, u64, Location),
}

impl From<SpecError> for Unfinished {
    fn from(spec_error: SpecError) -> Self {
        Unfinished::SpecError(spec_error, Box::default())
    }
}

/// The data of a search that all its threads use.
struct SharedSearch<'a> {
    model: &'a TranslatedModel,
    checks_deadlock: bool,
    /// Whether the search uses the cfg's `SYMMETRY` or `VIEW`.
    is_reduced: bool,
    group: Option<Group>,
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
        row_bytes(self.key_start() + self.model.spec.vars.len() + 1)
    }

    fn checks_liveness(&self) -> bool {
        !self.is_reduced && !self.model.spec.liveness.is_empty()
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
    /// The edges, which only liveness needs. The successors of state `s` are
    /// `targets[starts[s]..starts[s + 1]]`.
    graph: Graph,
    /// The number of transitions so far.
    steps: usize,
    /// The constraints that have excluded an initial state.
    excluding_constraints: Vec<Name>,
    /// The output of the spec's `Print` and `PrintT`. `note_printed` adds each text only once, up to a limit.
    printed: Vec<String>,
    /// The state in which the check of liveness could not evaluate a formula.
    failed_state: Option<usize>,
    /// The check of liveness clears this if it finds no fair behaviour.
    has_fair_behaviour: bool,
}

/// The sections of the cfg with which a search lets several states count as one.
#[derive(Clone, Copy, PartialEq)]
enum Reductions {
    All,
    OnlyView,
    None,
}

/// Checks a model. With a `SYMMETRY` or a `VIEW`, liveness gets a second search without them, because they
/// can hide or invent a cycle.
pub(crate) fn search(
    model: &TranslatedModel,
    checks_deadlock: bool,
    limits: Limits,
) -> Result<Report, Unfinished> {
    let began = Instant::now();
    let run = |reductions| {
        let limits = Limits { time: limits.time.saturating_sub(began.elapsed()), ..limits.clone() };
        search_once(model, checks_deadlock, reductions, limits)
    };
    let Some(reductions) = model.reductions() else { return run(Reductions::None) };

    let mut reduced = run(Reductions::All)?;
    if let Some(asymmetry) = reduced.asymmetry.take() {
        match run(if model.view.is_some() { Reductions::OnlyView } else { Reductions::None }) {
            Ok(whole) => reduced = whole,
            // As a limit, this would hand the model to TLC, which trusts the symmetry.
            Err(Unfinished::Limit(limit, ..)) => {
                reduced.gap = Some(format!(
                    "{asymmetry}, and the search without the SYMMETRY reached its {} limit; raise that, or correct the spec",
                    limit.name()
                ));
                return Ok(reduced);
            }
            Err(error) => return Err(error),
        }
        reduced.warnings.push(without_symmetry(&asymmetry));
    }
    if model.spec.liveness.is_empty() || reduced.outcome.verdict != Verdict::Holds {
        return Ok(reduced);
    }

    match run(Reductions::None) {
        Ok(mut whole) => {
            let states = whole.outcome.distinct;
            whole.notes.push(format!("the check of liveness went through {states} states without {reductions}, which would make it unsound"));
            if whole.outcome.verdict == Verdict::Holds {
                whole.outcome = reduced.outcome;
            }
            Ok(Report { warnings: reduced.warnings, ..whole })
        }
        // With a gap, the safety properties are undecided too.
        Err(Unfinished::Limit(Limit::Memory | Limit::LivenessMemory, _, at)) if reduced.gap.is_none() => {
            Err(Unfinished::Limit(Limit::LivenessMemory, reduced.outcome.distinct, at))
        }
        Err(other) => Err(other),
    }
}

fn search_once(
    model: &TranslatedModel,
    checks_deadlock: bool,
    reductions: Reductions,
    limits: Limits,
) -> Result<Report, Unfinished> {
    let group =
        if reductions == Reductions::All { reduction::group_of(model, limits.memory) } else { Ok(None) };
    let unusable_symmetry = group.as_ref().err().cloned();
    let is_reduced = reductions != Reductions::None;
    with_search(model, checks_deadlock, is_reduced, group.ok().flatten(), limits, |mut search| {
        let mut report = search.run()?;
        report.warnings.extend(unusable_symmetry);
        if model.draws_at.is_some() {
            report.gap = Some(ONE_DRAW.into());
        }
        // The evaluator's meter counts units of work, against which a search can be limited.
        let work = search.pool.local_worker.evaluator.machine.meter.work;
        Ok(Report { steps: search.steps, work, printed: search.printed, ..report })
    })
}

/// Searches within the limits for a reason to doubt that a model holds under its `SYMMETRY`.
pub(crate) fn refute_symmetry(
    model: &TranslatedModel,
    checks_deadlock: bool,
    limits: Limits,
) -> Option<String> {
    let group = reduction::group_of(model, limits.memory).ok()??;
    let is_reduced = true;
    with_search(model, checks_deadlock, is_reduced, Some(group), limits, |mut search| {
        match search.explore() {
            Err(Failure { cause: Cause::Violated(name), .. }) => {
                Some(format!("the SYMMETRY hides a violation of {name}"))
            }
            _ => search.find_asymmetry().ok()?,
        }
    })
}

/// Says why a search was repeated.
pub(crate) fn without_symmetry(asymmetry: &str) -> String {
    format!(
        "{asymmetry}, so the search was repeated without the SYMMETRY; look for a CHOOSE or a constant that \
         singles out a model value"
    )
}

fn with_search<T>(
    model: &TranslatedModel,
    checks_deadlock: bool,
    is_reduced: bool,
    group: Option<Group>,
    limits: Limits,
    work: impl FnOnce(Search<'_, '_>) -> T,
) -> T {
    let shared = &SharedSearch {
        model,
        checks_deadlock,
        is_reduced,
        group,
        budget: Budget::new(limits),
        store: Store::new(),
        states: RwLock::default(),
        has_fired: OnceLock::new(),
    };

    thread::scope(|scope| {
        work(Search {
            shared,
            pool: Pool::new(scope, shared),
            parents: Vec::new(),
            graph: Graph { initial: 0, starts: vec![0], targets: Vec::new() },
            steps: 0,
            excluding_constraints: Vec::new(),
            printed: Vec::new(),
            failed_state: None,
            has_fair_behaviour: true,
        })
    })
}

impl<C: Into<Cause>> From<C> for Failure {
    fn from(cause: C) -> Self {
        // This failure has no counterexample, which would end in a stored `state`, or in a `successor` of
        // that state.
        Failure { cause: cause.into(), state: None, successor: None }
    }
}

impl<'a> Search<'_, 'a> {
    /// Checks the `ASSUME`s, then safety, and then liveness.
    fn run(&mut self) -> Result<Report, Unfinished> {
        let model = self.shared.model;
        let evaluator = &mut self.pool.local_worker.evaluator;
        let assumed = check_assumptions(evaluator);
        self.printed.clone_from(&evaluator.machine.printed);
        if let Err((cause, at)) = assumed {
            return self.report_failure(cause.into(), at);
        }

        if let Err(failure) = self.explore() {
            return self.report_failure(failure, &model.at);
        }
        self.check_liveness_and_report().or_else(|cause| {
            self.report_failure(Failure { state: self.failed_state, ..cause.into() }, &model.at)
        })
    }

    /// Visits every reachable state. A `Failure` is a violation, or a `Stop` of the evaluator: an error in
    /// the spec, or a reached limit. The cause of a stop is `InCheck` within a named invariant, property or
    /// constraint, and `Stopped` elsewhere, such as in an action.
    fn explore(&mut self) -> Result<(), Failure> {
        let SharedSearch { model, budget, .. } = self.shared;
        // The successors of `None` are the initial states.
        let initial = self.pool.local_worker.expand(iter::once(None));
        self.merge_and_check_batch(vec![initial])?;
        self.graph.initial = self.parents.len();

        // The TLA+ Toolbox evaluates expressions with a model that has neither a state nor a property. With a
        // property, it is a mistake.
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
            // The threads split the batch into chunks, whose results come in order and end with the first
            // that has failed.
            let chunks = self.pool.map(batch, |worker, chunk| worker.expand(chunk.map(Some)), has_failed);
            self.merge_and_check_batch(chunks)?;
        }
        Ok(())
    }

    /// Adds the new states of a batch, and checks their invariants. Only the last chunk may have failed, and
    /// its states precede that failure.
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

        for chunk in chunks {
            self.merge_chunk(chunk);
        }
        let has_invariants = !self.shared.model.spec.invariants.is_empty();
        let new = first..if has_invariants { self.parents.len() } else { first };
        for chunk in self.pool.map(new, Worker::check_invariants, has_failed) {
            for text in chunk.printed {
                note_printed(&mut self.printed, text);
            }
            if let Some(failure) = chunk.failure {
                self.parents.truncate(failure.state.map_or(0, |last| last + 1));
                return Err(failure);
            }
        }
        failure.map_or(Ok(()), Err)
    }

    /// Numbers the new states of a chunk, which is a part of a batch that one worker has expanded, and
    /// records its edges.
    fn merge_chunk(&mut self, chunk: ChunkResult) {
        let mut states = self.shared.states.write().unwrap_or_else(PoisonError::into_inner);
        let len_if_all_new = states.len() + chunk.new.len();
        let find_or_add = |(index, (hash, parent)): (usize, (u32, Option<u32>))| {
            let row = chunk.new.get(index);
            states.find_by_key(&row[self.shared.key_start()..], hash).unwrap_or_else(|| {
                self.parents.push(parent.unwrap_or(states.len() as u32));
                states.add(row, hash)
            })
        };
        let numbers: Vec<_> = chunk.origins.into_iter().enumerate().map(find_or_add).collect();

        // The worker has counted the memory of all its new states, also of those that an earlier chunk had
        // too.
        self.shared
            .budget
            .used_bytes
            .fetch_sub((len_if_all_new - states.len()) * self.shared.state_bytes(), Relaxed);

        for targets in chunk.edges {
            // The three extra words are the stuttering edge and the entry in `starts`. A growing vector may
            // reserve twice its length.
            let edge_bytes = 2 * (targets.len() + 3) * size_of::<u32>();
            self.shared.budget.used_bytes.fetch_add(edge_bytes, Relaxed);

            // Every state may stutter.
            let source = self.graph.starts.len() as u32 - 1;
            self.graph.targets.push(source);
            // A worker cannot know the final number of a new state, so its edge has an index into
            // `chunk.new`.
            self.graph.targets.extend(targets.into_iter().map(|target| match target {
                Target::Known(number) => number,
                Target::New(index) => numbers[index as usize] as u32,
            }));
            self.graph.starts.push(self.graph.targets.len());
        }

        self.steps += chunk.steps;
        self.excluding_constraints.extend(chunk.excluding_constraints);
        for text in chunk.printed {
            note_printed(&mut self.printed, text);
        }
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
        let mut violated = Vec::new();
        let undecided_verdicts = match self.liveness(&mut violated) {
            // A limit was reached after a violation was found. The violation stands, and the remaining
            // properties are undecided.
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
                let depth = self.shortest_path_to(self.parents.len().checked_sub(1)).len() as u64;
                let outcome = Outcome { verdict: Verdict::Holds, distinct: self.parents.len() as u64, depth };
                Report::new(Engine::TlaChecker, outcome)
            }
            Some((property, lasso)) => {
                self.failed(&lasso.states, None).report_lasso(property, lasso.repeats_from)
            }
        };

        report.all_violated = Some(violated.iter().map(|(name, _)| name.to_string()).collect());
        report.verdicts = undecided_verdicts;
        if !self.has_fair_behaviour {
            report.gap = Some(no_fair_behaviour(model.has_constraints()).into());
        }

        let has_fired: Vec<_> =
            self.shared.has_fired.get().into_iter().flatten().map(|it| it.load(Relaxed)).collect();
        let action_call_sites = &self.pool.local_worker.evaluator.compiler.sites;
        report.never_fired =
            (!self.parents.is_empty()).then(|| never_fired(action_call_sites, &has_fired, &model.actions));
        report.asymmetry = self.find_asymmetry()?;
        Ok(report)
    }

    /// Reports a violation, or returns the error with the name of the property or action in which it arose.
    fn report_failure(&mut self, failure: Failure, at: &Location) -> Result<Report, Unfinished> {
        let path = self.shortest_path_to(failure.state);
        self.failed(&path, failure.successor).report(failure.cause, at)
    }

    /// Returns a shortest path from an initial state to this one.
    fn shortest_path_to(&self, last: Option<usize>) -> Vec<usize> {
        let parent = |state: &usize| Some(self.parents[*state] as usize).filter(|it| it != state);
        let mut path: Vec<_> = iter::successors(last, parent).collect();
        path.reverse();
        path
    }

    fn failed(&mut self, path: &[usize], unstored_successor: Option<Vec<u32>>) -> Failed<'_, 'a> {
        let Worker { evaluator, codec, formulas, .. } = &mut self.pool.local_worker;
        let table = self.shared.states();
        let rows = path.iter().map(|it| table.get(*it)).chain(unstored_successor.as_deref());
        let path = rows.map(|row| codec.decode_row(self.shared.variables_of(row))).collect();
        Failed { evaluator, formulas, path, distinct: self.parents.len() as u64, printed: &self.printed }
    }
}

fn has_failed(chunk: &ChunkResult) -> bool {
    chunk.failure.is_some()
}
