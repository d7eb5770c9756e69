//! The checks that use seeds or a search: sweeps, random cases, timed runs and model checking.
use std::{
    cell::Cell,
    ops::Range,
    sync::atomic::{AtomicBool, Ordering},
};

use synod_lab::{
    ConfigOf, Counterexample, Draws, Fault, Node, Observer, Simulated, Subject, Violation,
    counterexample::{Schedule, search},
    draw::draw,
    explore::{Limits, explore_with_invariants},
    simulate,
    simulator::{Config, Outcome, Site},
    sweep::{self, Options, Progress, plan::Seeds, tally::Violated},
};
use synod_model_check::Scope;

use crate::{
    Story, Verdict, check_claim,
    endless::{Run, is_flood, shortest_loop},
    feedback::caught,
    flood::within,
    stall::PROGRESS,
};

/// The seeds and the threads with which a part is checked.
#[derive(Clone, Copy, Debug)]
pub struct Trial {
    /// 0 in a student's project. The grader derives another one from its secret. With `None`, a part gets no
    /// seeds, and checks only what does not depend on chance.
    pub(crate) first_seed: Option<u64>,
    /// `None`: one per core.
    pub(crate) jobs: Option<usize>,
    /// Whether a sweep shrinks a run that fails. The feedback for a mutant is never read.
    pub(crate) shrinks: bool,
    /// Gets a violation before it is shrunk, so that a time limit can cost only the diagram.
    pub(crate) report: fn(&Story),
}

/// Set when a part asks for seeds. The verdict of any other part is the same with every secret.
pub(crate) static ASKED_FOR_SEEDS: AtomicBool = AtomicBool::new(false);

/// Set when a sweep has found a violation. A time limit then blames no loop.
pub(crate) static HAS_FAILED: AtomicBool = AtomicBool::new(false);

impl Trial {
    pub(crate) fn new(first_seed: u64, jobs: Option<usize>) -> Trial {
        Trial { first_seed: Some(first_seed), jobs, shrinks: true, report: |_| {} }
    }

    /// Returns `count` seeds. All random choices of a part must come from them.
    pub fn seeds(&self, count: u64) -> Range<u64> {
        ASKED_FOR_SEEDS.store(true, Ordering::Relaxed);
        self.first_seed.map_or(0..0, |first| first..first + count)
    }

    /// Configures a sweep over this many seeds, like `synod sweep`. [`Sweep::run`] runs it.
    pub fn sweep<A: Simulated>(&self, seeds: u64) -> Sweep {
        let subject = subject::<A>();
        let Range { start: from, end: to } = self.seeds(seeds);
        let options =
            Options { jobs: self.jobs, keep_going: true, ..Options::new(subject, Seeds { from, to }) };
        Sweep { subject, options, ignored: &[], trial: *self }
    }

    /// Checks this many random cases of plain functions. `case` also gets the number of the case, from 0 on:
    /// if cases grow with it, the first one that fails is a small one.
    ///
    /// # Errors
    /// The error or panic message of the first case that fails.
    pub fn cases(&self, count: u64, case: impl Fn(u64, &mut Draws) -> Result<(), String>) -> Verdict {
        let mut cases = (0..).zip(self.seeds(count));
        cases.try_for_each(|(nth, seed)| {
            check_claim(|| case(nth, &mut Draws::new(seed, Site::Workload, 0, 0)))
        })
    }
}

/// Returns the functions of an algorithm, compiled once in the crate that names it.
pub(crate) fn subject<A: Simulated>() -> &'static Subject {
    let subject = &const {
        Subject { faults: if is_default(A::FAULTS) { &FAULTS } else { A::FAULTS }, ..Subject::of::<A>() }
    };
    LAST_SUBJECT.set(Some(subject));
    subject
}

/// Compares with `Fault::DEFAULT` by hand, because `==` on slices is not `const`.
const fn is_default(faults: &[Fault]) -> bool {
    let mut same = 0;
    while same < faults.len()
        && same < Fault::DEFAULT.len()
        && faults[same] as u8 == Fault::DEFAULT[same] as u8
    {
        same += 1;
    }
    same == faults.len() && same == Fault::DEFAULT.len()
}

thread_local! {
    static LAST_SUBJECT: Cell<Option<&'static Subject>> = const { Cell::new(None) };
}

/// Returns the algorithm that a part has run last. The debugger starts a new cluster of it.
pub(crate) fn last_subject() -> Option<&'static Subject> {
    LAST_SUBJECT.get()
}

/// The faults of a sweep, unless the lab's algorithm lists its own. Every project's README names them.
const FAULTS: [Fault; 8] = [
    Fault::Loss,
    Fault::Duplication,
    Fault::Delay,
    Fault::Partition,
    Fault::OneWay,
    Fault::Crash,
    Fault::Disk,
    Fault::Pause,
];

/// Many small clusters, each with faults of its own.
#[derive(Debug)]
#[must_use = "a sweep does nothing until `run` is called"]
pub struct Sweep {
    subject: &'static Subject,
    options: Options,
    ignored: &'static [&'static str],
    trial: Trial,
}

/// If a counterexample has more steps than this, the next seeds that fail are shrunk too, up to
/// [`MAX_SHRUNK`] in all.
const SHORT: usize = 30;
const MAX_SHRUNK: usize = 4;

/// Shrinking may take this many steps for all seeds of a sweep, which is a few seconds.
const SHRINKING_STEPS: u64 = 4_000_000;

/// A run that could not be shrunk is drawn only if it has at most this many steps.
const MAX_DRAWN_STEPS: u64 = 50_000;

impl Sweep {
    /// Injects only these faults.
    pub fn faults(mut self, faults: &[Fault]) -> Sweep {
        self.options.faults = faults.to_vec();
        self
    }

    /// Fixes a setting that the seed would choose, as `synod sweep --set` does. `search.steps` gives every
    /// seed a guided search.
    pub fn set(mut self, name: &str, value: &str) -> Sweep {
        self.options.overrides.set.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Ignores failures of liveness and convergence. Another part should check those.
    pub fn safety_only(self) -> Sweep {
        Sweep { ignored: PROGRESS, ..self }
    }

    /// Runs the seeds.
    ///
    /// # Errors
    /// The shrunk counterexample of a seed that fails.
    pub fn run(&self) -> Verdict {
        let Seeds { from, to } = self.options.seeds;
        let Some(first) = self.first_violated(from..to)? else { return Ok(()) };
        HAS_FAILED.store(true, Ordering::Relaxed);
        (self.trial.report)(&Story::undrawn(&first.violation));

        let mut budget = SHRINKING_STEPS;
        let Some(mut shortest) = self.shrunk(&first, &mut budget) else {
            return Err(self.feedback_without_shrinking(&first));
        };
        if shortest.steps > SHORT && budget == 0 {
            // The end of the timed run may say more than a long list that is only partly shrunk.
            let unshrunk = self.feedback_without_shrinking(&first);
            return Err(if unshrunk.run.is_some() { unshrunk } else { shortest });
        }

        let mut seed = first.seed;
        for _ in 1..MAX_SHRUNK {
            if shortest.steps <= SHORT || budget == 0 {
                break;
            }
            let Some(next) = self.first_violated(seed + 1..to)? else { break };
            let Some(feedback) = self.shrunk(&next, &mut budget) else { break };
            if feedback.steps < shortest.steps {
                shortest = feedback;
            }
            seed = next.seed;
        }
        Err(shortest)
    }

    /// A run that failed for flooding the network is too long to shrink.
    fn shrunk(&self, Violated { seed, violation }: &Violated, budget: &mut u64) -> Option<Story> {
        if !self.trial.shrinks || is_flood(&violation.property) {
            return None;
        }
        let found = within(budget, || self.shrink_seed(*seed))?;
        Some(Story::of(self.subject, found))
    }

    fn config(&self, seed: u64) -> Config {
        draw(self.subject, seed, &self.options.faults, &self.options.overrides)
    }

    /// Shrinks the failure of a seed's timed run, or else that of its asynchronous runs.
    fn shrink_seed(&self, seed: u64) -> Option<Counterexample> {
        let config = self.config(seed);
        let timed = search::investigate(self.subject, &config, &(self.subject.random_node_settings)(&config));
        let untimed = || {
            let config = self.options.untimed_config(self.subject, &config)?;
            (self.subject.shrink_untimed_runs)(&config).map(|(found, _)| found)
        };
        Some(timed.or_else(untimed)?.counterexample)
    }

    /// Describes the violation, and draws the end of its run if that is short. Of a flood of messages, it
    /// draws the loop.
    fn feedback_without_shrinking(&self, Violated { seed, violation }: &Violated) -> Story {
        let config = self.config(*seed);
        let node = (self.subject.random_node_settings)(&config);
        if self.trial.shrinks && is_flood(&violation.property) {
            let untimed = self.options.untimed_config(self.subject, &config);
            let mut runs = vec![Run::Timed(&config, &node)];
            runs.extend(untimed.as_ref().map(Run::Untimed));
            if let Some(found) = shortest_loop(self.subject, &runs) {
                return Story::of(self.subject, found);
            }
        }
        let may_draw = self.trial.shrinks && !is_flood(&violation.property);
        let ended = may_draw.then(|| (self.subject.simulate)(&config, &node).ok()).flatten();
        match ended.filter(|it| it.counts.steps <= MAX_DRAWN_STEPS).and_then(|it| it.violation) {
            Some(violation) => {
                let nodes = config.nodes;
                let schedule = Schedule::Timed(Box::new(config));
                Story::of(
                    self.subject,
                    Counterexample { seed: None, nodes, node, violation, course: schedule },
                )
            }
            None => Story::undrawn(violation),
        }
    }

    fn first_violated(&self, mut seeds: Range<u64>) -> Result<Option<Violated>, String> {
        if seeds.is_empty() {
            return Ok(None);
        }
        // Which thread panics first is left to chance. So after a panic outside of a node, the seeds are run
        // one by one.
        caught(|| self.swept(seeds.clone())).unwrap_or_else(|_| {
            seeds.find_map(|seed| caught(|| self.swept(seed..seed + 1)).flatten().transpose()).transpose()
        })
    }

    fn swept(&self, seeds: Range<u64>) -> Result<Option<Violated>, String> {
        let options = Options { seeds: Seeds { from: seeds.start, to: seeds.end }, ..self.options.clone() };
        let has_enough = AtomicBool::new(false);
        let mut first = First { ignored: self.ignored, has_enough: &has_enough, found: None };
        let swept = sweep::sweep(self.subject, &options, &has_enough, &mut first);
        match (first.found, swept.refused) {
            (None, Some((_, error))) => Err(format!("the lab configures an invalid run: {error}")),
            (found, _) => Ok(found),
        }
    }
}

/// Ends a sweep at the first violation that counts. Seeds end in their order, whatever the number of threads.
struct First<'a> {
    ignored: &'a [&'a str],
    has_enough: &'a AtomicBool,
    found: Option<Violated>,
}

impl Progress for First<'_> {
    fn done(&mut self, _: u64, violated: Option<&Violated>) {
        if let Some(violated) = violated.filter(|it| !self.ignored.contains(&&*it.violation.property)) {
            self.found.get_or_insert_with(|| violated.clone());
            self.has_enough.store(true, Ordering::Relaxed);
        }
    }
}

/// A search ends after this many states. The first states of a breadth-first search are always the same ones.
const MAX_STATES: u64 = 400_000;

/// Model-checks a small cluster against the algorithm's invariants and its consistency guarantee.
///
/// # Errors
/// A shortest counterexample, or the message that there are too many states.
pub fn explore<A: Simulated>(scope: Scope<A::Node>) -> Verdict {
    if is_exhausted::<A>(scope)? {
        return Ok(());
    }
    Err(format!(
        "this small cluster has more than {MAX_STATES} states, so the grader could not check them all: does \
         your code send messages that are not needed?"
    )
    .into())
}

/// Does the same, but passes a solution whose harmless extra messages take it past the limit. The part's
/// claim must name that limit.
///
/// # Errors
/// A shortest counterexample.
pub fn explore_up_to_limit<A: Simulated>(scope: Scope<A::Node>) -> Verdict {
    is_exhausted::<A>(scope).map(drop)
}

fn is_exhausted<A: Simulated>(scope: Scope<A::Node>) -> Result<bool, Story> {
    let limits = Limits { states: Some(MAX_STATES), ..Limits::default() };
    let has_clocks = A::Node::clock_bound(&scope.config).is_some();
    let explored = explore_with_invariants::<A>(scope, limits).map_err(|error| error.to_string())?;
    // A part may have a scope in which no call is answered, since other parts judge the answers.
    let Some(found) = explored.found else { return Ok(explored.is_exhausted) };

    // A diagram comes from a replay, whose clocks differ from those of the search. If the replay violates
    // nothing, its diagram shows timestamps and answers that contradict the violation.
    if has_clocks && !found.can_be_replayed {
        return Err(Story::undrawn(&found.counterexample.violation).before(NO_DIAGRAM));
    }
    Err(Story::of(subject::<A>(), found.counterexample))
}

const NO_DIAGRAM: &str = "\
There is no diagram, because the simulator cannot replay this run with the clocks of the search.
In the search, time passes only when a timer fires, and a timer may fire before its delay is over.
Check how your code compares the clock with a timestamp. That comparison must be safe at any moment.";

/// Simulates one timed run under the algorithm's invariants. `judge` then gets `observer` and the outcome,
/// and checks limits on times or counts. The feedback draws the end of the run, so a short run explains more.
///
/// # Errors
/// An invariant is violated, or `judge` returns a violation.
pub fn timed<A: Simulated, O: Observer<A::Node>>(
    config: Config,
    node: ConfigOf<A>,
    mut observer: O,
    judge: impl FnOnce(O, &Outcome<A::Node>) -> Result<(), Violation>,
) -> Verdict {
    let settings = serde_json::to_value(&node).map_err(|error| error.to_string())?;
    let outcome = simulate::<A>(&config, node, &mut observer).map_err(|error| error.to_string())?;
    let Some(violation) = outcome.violation.clone().or_else(|| judge(observer, &outcome).err()) else {
        return Ok(());
    };
    let nodes = config.nodes;
    let schedule = Schedule::Timed(Box::new(config));
    let found = Counterexample { seed: None, nodes, node: settings, violation, course: schedule };
    // The description of the run would say "no faults" if a scenario injects them.
    Err(Story::drawn(subject::<A>(), found, false))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_case_that_fails_is_told_and_the_first_seed_decides_what_is_drawn() {
        let feedback = |first_seed| {
            let case = |nth, draws: &mut Draws| {
                if nth < 3 { Ok(()) } else { Err(format!("{nth}: {}", draws.bits())) }
            };
            Trial::new(first_seed, None).cases(10, case).unwrap_err().text
        };
        assert!(feedback(0).starts_with("3: "));
        assert_eq!(feedback(0), feedback(0));
        assert_ne!(feedback(0), feedback(1_000));
    }
}
