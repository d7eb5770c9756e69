//! Runs a small simulation for each of many seeds, and shrinks the first violation to a counterexample.
//!
//! Each seed draws a cluster and faults, and makes a timed run. It may add asynchronous runs, which order
//! messages and timers freely, a mixed run, whose nodes differ in their settings, and a run with large values
//! on slow links. Failures count as one if they have the same property and, for a panic, the same source
//! line.
//!
//! The asynchronous runs may include a guided search, which continues from rarely seen states.
use std::{
    collections::BTreeSet,
    ops::ControlFlow,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
};

use serde_json::{Map, Value};
use synod_protocol::verdicts::Verdicts;
use synod_simulator::{Config, ConfigError, Fault, Tally as GoalCounts};
use tracing::dispatcher::with_default;

use crate::{
    byzantine, commands, context,
    counterexample::{
        Counterexample, MAX_ROWS,
        search::{self, RunKind},
    },
    draw::{Overrides, draw},
    node_knobs,
    step_log::{self, logged},
    subject::{Subject, TimedRun},
    untimed_runs::HISTORIES_ARE_DECIDED,
};

pub mod coverage;
pub mod hunt;
mod large_values;
mod mixed;
pub mod plan;
mod progress_log;
mod determinism;
mod searches;
pub mod tally;
mod untimed;
pub mod verdict;

use coverage::Coverage;
use hunt::run_in_parallel;
use plan::{Seeds, Shard};
#[doc(hidden)]
pub use progress_log::ProgressLog;
#[doc(hidden)]
pub use searches::SearchMonitor;
use tally::{Run, Tally, Violated};

/// The options of a sweep.
#[derive(Clone, Debug)]
pub struct Options {
    /// The range of seeds.
    pub seeds: Seeds,
    /// The part of the range to run; `None` runs all of it.
    pub shard: Option<Shard>,
    /// The classes of faults that a seed may inject.
    pub faults: Vec<Fault>,
    /// The settings that replace what a seed draws.
    pub overrides: Overrides,
    /// The number of threads. `None` uses one per core.
    pub jobs: Option<usize>,
    /// Whether to continue after a violation.
    pub keep_going: bool,
}

impl Options {
    /// Creates options that run these seeds with all faults that the algorithm tolerates, and stop at the
    /// first violation.
    pub fn new(subject: &Subject, seeds: Seeds) -> Options {
        let faults = subject.faults.to_vec();
        let overrides = Overrides::default();
        Options { seeds, shard: None, faults, overrides, jobs: None, keep_going: false }
    }
}

/// Receives the progress of a sweep.
pub trait Progress {
    /// Reports that a seed has finished, and that `runs` seeds are done. `first` is its violation if no
    /// earlier seed has violated the same property at the same place.
    fn done(&mut self, runs: u64, first: Option<&Violated>);

    /// Returns the progress callback of guided searches, which may keep a seed busy for minutes. The callback
    /// receives the seed and the number of steps so far, and returns whether to continue.
    #[doc(hidden)]
    fn search_monitor(&self) -> SearchMonitor {
        Arc::new(|_, _| true)
    }
}

impl Progress for () {
    fn done(&mut self, _: u64, _: Option<&Violated>) {}
}

/// The result of a sweep.
#[derive(Debug)]
pub struct Swept {
    /// The totals of the seeds that ran.
    pub tally: Tally,
    /// In how many seeds each property was checked.
    pub coverage: Coverage,
    /// The seed whose configuration was invalid, with the reason.
    pub refused: Option<(u64, ConfigError)>,
}

/// Runs the seeds on all cores. Unless the sweep is interrupted, the result depends only on the seeds.
pub fn sweep(
    subject: &Subject,
    options: &Options,
    interrupted: &AtomicBool,
    progress: &mut dyn Progress,
) -> Swept {
    let mut coverage = Coverage::default();
    let faults = options.faults.iter().map(ToString::to_string).collect();
    let mut tally =
        Tally::new(subject.name, options.seeds, options.shard, faults, options.overrides.in_words());

    let jobs = options.jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from));
    // With one thread, the steps of different seeds do not mix in the log.
    let jobs = if step_log::is_enabled() { 1 } else { jobs };
    let subscriber = step_log::subscriber();
    // The workers inherit this thread's context, which holds the cluster when a third-party library is under
    // test.
    let context = context::current();
    // A search of a later seed need not finish once the sweep has its result.
    let has_ended = Arc::new(AtomicBool::new(false));
    let monitor = searches::cancellable(has_ended.clone(), progress.search_monitor());

    let run_on_worker = |seed| {
        with_default(&subscriber, || {
            context::with(context.clone(), || run_seed(subject, seed, options, &monitor))
        })
    };

    let mut refused = None;
    let mut add_result = |seed, result: Result<Option<(Run, Verdicts)>, ConfigError>| {
        let (run, verdicts) = match result {
            Ok(Some(run)) => run,
            // The seed's guided search was interrupted.
            Ok(None) => return ControlFlow::Break(()),
            Err(error) => {
                refused = Some((seed, error));
                has_ended.store(true, Ordering::Relaxed);
                return ControlFlow::Break(());
            }
        };

        // Only the first of the seeds with the same failure is reported.
        let is_new = run
            .violation
            .as_ref()
            .is_some_and(|violation| !tally.violated.iter().any(|other| other.violation.is_same(violation)));
        let should_stop = run.violation.is_some() && !options.keep_going;
        coverage.add(seed, &verdicts);
        tally.add(run);
        let new_failure = if is_new { tally.violated.last() } else { None };
        progress.done(tally.runs, new_failure);

        has_ended.store(should_stop, Ordering::Relaxed);
        if should_stop { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    run_in_parallel(
        options.seeds.of(options.shard),
        jobs.max(1),
        interrupted,
        &run_on_worker,
        &mut add_result,
    );

    if tally.runs > 0 && options.overrides.set.is_empty() && options.overrides.scenario.is_none() {
        // Each property that the default settings guarantee gets an entry, so that the report also lists one
        // that no seed has checked.
        let default = Config { nodes: (subject.min_nodes).max(5), ..Config::new(0) };
        let default_node_config = (subject.default_node_settings)(&default);
        for property in (subject.property_names)(&default_node_config) {
            coverage.entry(property);
        }
    }
    tally.required = options.required(subject, &coverage);
    Swept { tally, coverage, refused }
}

/// The coverage goal under which a sweep counts the seeds that add a run with large values.
const LARGE_VALUES: &str = "large_values_on_slow_links";

/// Runs one seed to its verdict. Returns `None` if its guided search was interrupted.
fn run_seed(
    subject: &Subject,
    seed: u64,
    options: &Options,
    monitor: &SearchMonitor,
) -> Result<Option<(Run, Verdicts)>, ConfigError> {
    let config = draw(subject, seed, &options.faults, &options.overrides);
    // This is `None` unless the user's overrides change the node settings that the seed draws.
    let node_config = options.overrides.node(subject, &config)?;
    let TimedRun { ended: result, mut verdicts, mut goals } =
        logged(Some(seed), "timed", || (subject.timed_run)(&config, node_config.as_ref()))?;

    // Anomalies that the algorithm permits are counted as coverage goals.
    result.anomalies.tally(&mut goals);
    if let Some((_, scenario)) = &options.overrides.scenario {
        goals += &rules_that_fired(scenario.rules.len(), &result.idle_rules);
    }

    let mut counts = match serde_json::to_value(result.counts) {
        Ok(Value::Object(counts)) => counts,
        _ => Map::new(),
    };
    let trace_hash = result.trace_hash;
    let virtual_ns = result.end.0;
    let mut violation = result.violation;
    let mut why_undecided = result.why_undecided;

    // Some seeds run twice. A different trace hash shows that the algorithm is not deterministic.
    if determinism::is_run_twice(seed, options.seeds)
        && (subject.timed_run)(&config, node_config.as_ref())?.ended.trace_hash != trace_hash
    {
        violation = Some(determinism::violation(subject));
    }

    if violation.is_none()
        && let Some(config) = options.untimed_config(subject, &config)
    {
        // This fails only if a guided search is interrupted.
        let searched = searches::run_and_count(seed, monitor, &mut counts, |progress| {
            logged(Some(seed), "untimed", || (subject.untimed_runs)(&config, progress))
        });
        let Ok(found) = searched else { return Ok(None) };
        match found {
            Some(found) if found.property == HISTORIES_ARE_DECIDED => {
                why_undecided.get_or_insert(format!(
                    "an asynchronous run's history got no verdict: {}",
                    found.message()
                ));
            }
            found => violation = found,
        }
    }

    if violation.is_none()
        && let Some(mixed) = options.mixed_config(subject, &config)
    {
        // A mixed run starts with the timed run's node settings, and gives nodes new values as it goes.
        let old_node_config = node_config.unwrap_or_else(|| (subject.random_node_settings)(&config));
        let TimedRun { ended: result, .. } =
            logged(Some(seed), "mixed", || (subject.timed_run)(&mixed, Some(&old_node_config)))?;
        violation = result.violation;
        why_undecided = why_undecided.or(result.why_undecided);
    }

    if violation.is_none()
        && let Some((large, node_config)) = options.large_values_run(subject, &config)?
    {
        let TimedRun { ended: result, .. } =
            logged(Some(seed), "large values", || (subject.timed_run)(&large, Some(&node_config)))?;
        violation = result.violation;
        why_undecided = why_undecided.or(result.why_undecided);
        goals.reach(LARGE_VALUES);
    }

    if let Some(violation) = &violation {
        verdicts.violate(violation);
    }
    Ok(Some((
        Run { seed, counts, sometimes: goals, trace_hash, virtual_ns, why_undecided, violation },
        verdicts,
    )))
}

/// Returns the coverage goal that counts the seeds in which this rule of the scenario fired.
fn goal_of_rule(rule: usize) -> String {
    format!("rule_{rule}_of_the_scenario_struck")
}

/// Counts each scenario rule that fired as a coverage goal, because a rule that fires in no seed tests
/// nothing.
fn rules_that_fired(rules: usize, never_fired: &[usize]) -> GoalCounts {
    let names: Vec<String> = (1..=rules).map(goal_of_rule).collect();
    let mut tally = GoalCounts::of(&names.iter().map(String::as_str).collect::<Vec<_>>());
    for rule in 1..=rules {
        if !never_fired.contains(&rule) {
            tally.reach(&goal_of_rule(rule));
        }
    }
    tally
}

/// The maximum number of counterexamples that are shrunk with `keep_going`. Only the first seed of each
/// violated property and panic location is shrunk.
pub(crate) const MAX_REPORTS: usize = 8;

/// The progress of shrinking.
#[derive(Debug)]
pub enum Shrinking {
    /// Shrinking starts for a seed.
    Begins {
        /// The failing seed.
        seed: u64,
    },
    /// Shrinking has produced this report.
    Done(Box<Report>),
    /// The sweep was interrupted before this seed was shrunk.
    Unshrunk {
        /// The failing seed.
        seed: u64,
    },
}

/// Shrinks the first violation of each property and source location, and delivers each report as soon as it
/// is ready.
pub fn reports(
    subject: &Subject,
    options: &Options,
    folder: &Path,
    violated: &[Violated],
    interrupted: &AtomicBool,
    on_progress: &mut dyn FnMut(Shrinking),
) {
    let mut reported_kinds = BTreeSet::new();
    for violated in violated {
        let seed = violated.seed;
        // The kind is the property and, for a panic, its source line.
        let kind = (&violated.violation.property, violated.violation.location());
        if reported_kinds.contains(&kind) || reported_kinds.len() == MAX_REPORTS {
            continue;
        }

        if interrupted.load(Ordering::Relaxed) {
            on_progress(Shrinking::Unshrunk { seed });
            reported_kinds.insert(kind);
            continue;
        }

        on_progress(Shrinking::Begins { seed });
        if let Some(report) = Report::of(subject, options, folder, seed) {
            on_progress(Shrinking::Done(Box::new(report)));
            reported_kinds.insert(kind);
        }
    }
}

/// A counterexample, ready to be printed and written.
#[derive(Clone, Debug)]
pub struct Report {
    /// The failing seed.
    pub seed: u64,
    /// The shrunk counterexample.
    pub found: search::Found,
    /// The text to print: the violation, its diagram, and the commands that reproduce it.
    pub lines: Vec<String>,
    /// The names and contents of the files to write.
    pub files: Vec<(String, String)>,
}

/// How many rows a report shows of a timed run; `synod replay` shows more.
const MAX_TIMED_ROWS: usize = 16;

impl Report {
    /// Shrinks a seed and builds its report. Returns `None` if the seed violates nothing.
    pub fn of(subject: &Subject, options: &Options, folder: &Path, seed: u64) -> Option<Report> {
        let Failure { found, kind, settings_text } = options.investigate(subject, seed)?;
        let search::Found { counterexample, before: size_before_shrinking, effort } = &found;

        let name = format!("{}-seed-{seed}", subject.name);
        let quoted_path = |ending: &str| {
            commands::shell_quote(&folder.join(format!("{name}{ending}")).display().to_string()).into_owned()
        };
        let mut lines = counterexample.replayed_headline(subject, *size_before_shrinking);
        // There is a note only if shrinking stopped at a limit.
        lines.extend(effort.note());
        if kind == RunKind::Timed {
            lines.push(format!("  found in {kind}"));
        } else {
            lines.push(format!("  found in {kind} of this seed, which `run --swarm` does not make"));
        }

        lines.push(String::new());
        let max = if counterexample.needs_timing() { MAX_TIMED_ROWS } else { MAX_ROWS };
        // The report offers a command that shows the state of the node that took the last step.
        let (diagram, steps, last_node) = counterexample.diagram_with_last_node(subject, max);
        lines.extend(diagram);
        lines.push(String::new());

        let again = options.again(subject, seed);
        let replay = quoted_path(".replay.jsonl");
        lines.push(format!("  again:     {again}"));
        let program = commands::program();
        lines.push(format!("  replay:    {program} replay {replay}"));
        if let Some(node) = last_node {
            lines.push(format!("  a state:   {program} replay {replay} --until {steps} --state {node}"));
        }
        lines.push(format!("  timeline:  {}", quoted_path(".html")));
        lines.push(format!("  a test:    {}", quoted_path(".rs")));
        lines.push(format!("  settings:  {}", quoted_path(".knobs.txt")));

        let files = vec![
            (format!("{name}.replay.jsonl"), counterexample.recording(subject)),
            (format!("{name}.rs"), counterexample.rust_test(subject, Some(&again))),
            (format!("{name}.html"), counterexample.film(subject)),
            (format!("{name}.knobs.txt"), settings_text),
        ];
        Some(Report { seed, found, lines, files })
    }

    /// Returns the shrunk counterexample.
    pub fn counterexample(&self) -> &Counterexample {
        &self.found.counterexample
    }
}

/// The shrunk failure of a seed.
pub(crate) struct Failure {
    pub(crate) found: search::Found,
    pub(crate) kind: RunKind,
    /// The settings of the failing run, one on each line.
    settings_text: String,
}

impl Options {
    /// Repeats the runs of a seed in the sweep's order, and shrinks the first that fails.
    pub(crate) fn investigate(&self, subject: &Subject, seed: u64) -> Option<Failure> {
        let config = draw(subject, seed, &self.faults, &self.overrides);
        let node_config = self.overrides.node(subject, &config).ok()?;
        let node_config = node_config.unwrap_or_else(|| (subject.random_node_settings)(&config));

        let failure = |found, kind, config: &Config, node_config: &Value| Failure {
            found,
            kind,
            settings_text: format!("{config}{}", node_knobs::listed(node_config)),
        };
        let timed = |kind, config: &Config, node_config: &Value| {
            Some(failure(search::investigate(subject, config, node_config)?, kind, config, node_config))
        };
        let untimed = || {
            let (found, kind) =
                search::investigate_untimed(subject, &self.untimed_config(subject, &config)?)?;
            // The nodes' settings may include the plan of the Byzantine nodes, which is not a setting.
            let settings = node_knobs::listed(byzantine::without_plan(&found.counterexample.node));
            let settings_text = format!("nodes = {}\n{settings}", found.counterexample.nodes);
            Some(Failure { found, kind, settings_text })
        };

        if let Some(found) = determinism::counterexample_of(subject, &config, &node_config) {
            return Some(failure(found, RunKind::Timed, &config, &node_config));
        }
        timed(RunKind::Timed, &config, &node_config)
            .or_else(untimed)
            .or_else(|| timed(RunKind::Mixed, &self.mixed_config(subject, &config)?, &node_config))
            .or_else(|| {
                let (large, node_config) = self.large_values_run(subject, &config).ok()??;
                timed(RunKind::LargeValues, &large, &node_config)
            })
    }

    /// Returns the command that runs this seed alone.
    pub fn again(&self, subject: &Subject, seed: u64) -> String {
        let mut again =
            format!("{} sweep {} --seeds {seed}..{}", commands::program(), subject.name, seed + 1);
        if let Some((file, _)) = &self.overrides.scenario {
            again += &format!(" --scenario {}", commands::shell_quote(&file.display().to_string()));
        }
        again += &commands::knobs(&self.overrides.set);
        let default = if self.overrides.scenario.is_some() { &[] } else { subject.faults };
        if self.faults != default {
            again += &commands::faults(&self.faults);
        }
        again
    }
}

/// Returns the default folder for an algorithm's reports.
pub fn usual_folder(subject: &Subject) -> PathBuf {
    PathBuf::from(format!("synod-out/sweep-{}", subject.name))
}
