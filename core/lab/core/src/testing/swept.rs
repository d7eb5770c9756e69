//! [`Sweep`] runs a sweep as a test: first the replay files that earlier failures saved, then the seeds.
//!
//! The test also fails if it proves too little: if it has no seeds, its verdict is inconclusive, or runs are
//! not deterministic.
use std::{ops::Range, time::Duration};

use synod_protocol::verdicts::Verdict;
use synod_simulator::{Config, Fault};

use super::{
    determinism,
    hung::{self, DEFAULT_POLL_INTERVAL},
    print_uncaptured,
    report::report,
    saved_failures::{SavedFailure, Test, save_failure},
    steps::{self, CollectSteps},
    subject,
};
use crate::{
    Subject,
    counterexample::{
        Counterexample,
        limit::{self, Limit},
        replay::Until,
        search,
    },
    draw::{Overrides, draw, split_faults, try_draw},
    node_knobs,
    simulated::Simulated,
    step_log,
    sweep::{
        Failure, MAX_REPORTS, Options, Swept,
        coverage::Coverage,
        plan::Seeds,
        tally::{Tally, Violated},
        verdict::Required,
    },
    verdict::DETERMINISM,
};

pub(super) const SHRINK_SECONDS: &str = "SYNOD_SHRINK_SECONDS";
const SEARCH_STEPS: &str = "SYNOD_SEARCH_STEPS";
const REPLAY_NOTE: &str = "  this is a replay of a kept failure, with its own nodes, faults and settings: if the test now sets others, delete the kept file";

/// Returns the time limit that the environment sets for shrinking.
pub(super) fn shrink_time_limit() -> Option<Duration> {
    super::env_number(SHRINK_SECONDS, "give a non-negative integer").map(Duration::from_secs)
}

/// A simulation test with fault injection. Each seed chooses a cluster, its clients and its faults, unless an
/// option fixes them.
///
/// A run checks the invariants after each step, and the clients' history at its end. It also checks liveness:
/// the faults stop, the nodes that [`Simulated::tolerance`] requires are healed, and clients must then get
/// responses.
///
/// An inconclusive sweep fails too, with the remedy: a checker gave up in some seed, or no seed checked a
/// property or injected one of the chosen [`faults`](Sweep::faults).
///
/// ```
/// # use synod_lab_core::prelude::*;
/// # fn test<Register: Simulated>() {
/// Sweep::new::<Register>().check(0..1000);
/// Sweep::new::<Register>().nodes(5).clients(2).faults(&[Fault::Crash, Fault::Loss]).check(0..100);
/// # }
/// ```
///
/// Each seed adds asynchronous runs, which delay messages and fire timers at will, and so find bugs that need
/// rare timing. Two seeds in a thousand also make a guided search, which continues from rare states;
/// `set("search.steps", 5_000_000)` gives one to every seed. These runs honour [`nodes`](Sweep::nodes),
/// `node.*`, `search.*`, `mixed.*`, `liars.*`, `old_disk.*`, `large_values.*`, and `set("liveness.operations", 0)`, which
/// turns the liveness check off. With other settings or fewer faults they are skipped, and the sweep says so.
///
/// Most asynchronous runs have three or five nodes, unless you set their number. The result of a guided
/// search depends only on the seed, `search.steps` and `search.memory`. An interrupted search counts as a
/// seed that was not run.
///
/// By default, the seeds 400, 1400, … search with three nodes, and 900, 1900, … with five, each for up to a
/// million steps. A search that reaches `search.steps` still finishes the walks that it has begun.
///
/// # Old disks
///
/// A run boots at most one old disk, and replaces no disk after that. Diagrams call its process `old n2`,
/// while replay files and timelines give it the number after the last node. Timed runs, model checks and
/// algorithms with links like TCP lack this fault.
///
/// From that boot on, an `invariant` sees all nodes but the old process, and Confirmed Reads is not checked.
/// An `Observer` stops, with the invariants that are paired with it, unless its `handles_old_disks` returns
/// true. The clients' history is checked as always, and so are liveness and convergence once the old process
/// is switched off.
///
/// # Mixed settings
///
/// One seed in four adds a *mixed run*, in which some nodes have new values of the settings that
/// `Simulated::deployment` declares free. The new values pass `validate`, and `with_clock_drift` and
/// `losing_disks` apply to them. They have one of four sources:
///
/// - Another result of `random_config`, which agrees in all settings that must not differ. Only this source
///   varies enums, floats, strings, zeros, negative numbers and options that are off.
/// - The old durations and whole numbers, all multiplied by 2, 4 or 8. Durations keep their order: if a lease
///   of 100 ms would outgrow a fixed timeout of 150 ms, the lease and all shorter durations stay as they are.
/// - If `random_config` draws nothing, one flag is flipped, one option is turned off, or one number that
///   cannot be doubled is halved.
/// - One of the algorithm's own `Deployment::alternatives`, which is not validated.
///
/// A setting never differs if `node.NAME` or a scenario gives it, or if `SAME_ON_ALL_NODES` names it. Only an
/// alternative varies these:
///
/// - a list, such as `spares`, because it may name nodes;
/// - one that changes `clock_bound`, `needed`, `groups`, `max_down`, `reconnected` or `properties`, such as
///   Spanner's `uncertainty`, because a run has one fault model and one list of properties.
///
/// A correct cluster may stall while its nodes differ. So a mixed run checks only safety if a duration
/// differs, or if the values were not drawn. Numbers may count ticks, so the same holds if two of them come
/// close. With heartbeat and timeout at 1 and 5 on one node, and at 3 and 15 on another, the timeout 5 is
/// less than twice the heartbeat 3.
///
/// Two mixed runs in five have other faults and clients: the leader (without `HAS_LEADER`, any node) is cut
/// off, while all others restart with other values. These runs check only safety too. They need crashes and
/// partitions among the faults, and are not made with a scenario, or with settings other than `nodes`,
/// `node.*`, `mixed.*`, `liars.*`, `search.*` and `old_disk.*`.
///
/// A mixed run ignores `require.*`, and does not count in the summary's totals.
///
/// With a scenario or fewer faults, there are mixed runs only if you give a `mixed.*` setting. If you give
/// both values (`mixed.node.NAME`) and boots (`mixed.n1`), the timed run itself is mixed. Such a run cannot
/// be validated against a spec, or continued in the debugger.
#[derive(Clone, Debug)]
pub struct Sweep {
    /// The algorithm under test, with its type erased.
    subject: &'static Subject,
    /// Lists the steps of a run as text, for the reports of hangs and of nondeterminism.
    collect_steps: CollectSteps,
    /// The test's name, and the folder of its saved failures.
    test: Test,
    poll_interval: Duration,
    shrink_time_limit: Duration,
    keep_going: bool,
    shows_settings: bool,
    must_vary_all_settings: bool,
    /// Prints a violation and the progress of its shrinking. By default the test harness captures these,
    /// because the caller may expect them.
    print_violation: fn(&str),
    /// The name of each property that is checked only on request, with what the user must supply for that
    /// check.
    optional_properties: &'static [(&'static str, &'static str)],
    faults: Option<Vec<Fault>>,
    overrides: Overrides,
}

impl Sweep {
    /// Starts a sweep of this algorithm, with all of [`Simulated::FAULTS`].
    #[must_use = "call `check` to run it"]
    pub fn new<A: Simulated>() -> Sweep {
        Sweep::of::<A>(Test::this())
    }

    /// Fixes the size of the cluster, which is otherwise 3 to 7. Shrinking may still remove nodes from a
    /// counterexample.
    #[must_use]
    pub fn nodes(self, nodes: u32) -> Sweep {
        self.set("nodes", nodes)
    }

    /// Fixes the number of concurrent clients, which is otherwise 1 to 8.
    #[must_use]
    pub fn clients(self, clients: u32) -> Sweep {
        self.set("clients", clients)
    }

    /// Ends the fault injection of each run after this many calls, if its [`duration`](Sweep::duration) has
    /// not ended it before.
    #[must_use]
    pub fn operations(self, operations: u64) -> Sweep {
        self.set("operations", operations)
    }

    /// Limits the virtual time during which each run injects faults.
    #[must_use]
    pub fn duration(self, duration: Duration) -> Sweep {
        self.set("safety", format!("{}ms", duration.as_millis()))
    }

    /// Injects only these faults. Each seed uses a subset of them.
    #[must_use]
    pub fn faults(mut self, faults: &[Fault]) -> Sweep {
        let (drawn, settings) = split_faults(faults);
        self.overrides.set.extend(settings);
        Sweep { faults: Some(drawn), ..self }
    }

    /// Fixes any other setting, as `synod sweep --set` does. `node.batch` names the field `batch` of the
    /// nodes' configuration, so `set("node.bug", "no-fsync")` can plant a bug. An unknown name fails the test, with a list of the valid ones.
    #[must_use]
    pub fn set(mut self, name: &str, value: impl ToString) -> Sweep {
        self.overrides.set.push((name.to_owned(), value.to_string()));
        self
    }

    /// Works like [`new`](Sweep::new), but takes the test's name and its folder for failures from
    /// `test`.
    #[doc(hidden)]
    pub fn of<A: Simulated>(test: Test) -> Sweep {
        Sweep {
            subject: subject::<A>(),
            collect_steps: steps::collect::<A>,
            test,
            poll_interval: DEFAULT_POLL_INTERVAL,
            shrink_time_limit: limit::DEFAULT_TIME_LIMIT,
            keep_going: false,
            shows_settings: false,
            must_vary_all_settings: false,
            print_violation: |line| eprintln!("{line}"),
            optional_properties: &[],
            faults: None,
            overrides: Overrides::default(),
        }
    }

    /// Replaces the algorithm's subject, for one whose faults and sizes are known only at run time.
    #[must_use]
    #[doc(hidden)]
    pub fn with_subject(self, subject: &'static Subject) -> Sweep {
        Sweep { subject, ..self }
    }

    /// Sets the interval between polls for progress. Sixty polls without progress count as a hang.
    #[must_use]
    pub fn looking_every(self, poll_interval: Duration) -> Sweep {
        Sweep { poll_interval, ..self }
    }

    /// Limits the time for which each counterexample is shrunk. The limit changes how long a counterexample
    /// is, and never the verdict.
    #[must_use]
    pub fn shrinking_for(self, shrink_time_limit: Duration) -> Sweep {
        Sweep { shrink_time_limit, ..self }
    }

    /// Runs all seeds even after a violation, counts the failures by property and by a panic's source line,
    /// and shrinks the first of each.
    #[must_use]
    pub fn keep_going(self, keep_going: bool) -> Sweep {
        Sweep { keep_going, ..self }
    }

    /// Lists the settings of the nodes in the report of each failure.
    #[must_use]
    pub fn showing_settings(self) -> Sweep {
        Sweep { shows_settings: true, ..self }
    }

    /// Fails if a free setting differs between the nodes in no [mixed run](Sweep#mixed-settings), so that its
    /// change is untested.
    #[must_use]
    pub fn varying_all_settings(self) -> Sweep {
        Sweep { must_vary_all_settings: true, ..self }
    }

    /// Names properties that not every subject offers, each with what it needs. The sweep passes with a note
    /// if no seed checks one of them.
    #[doc(hidden)]
    #[must_use]
    pub fn with_optional(self, optional_properties: &'static [(&'static str, &'static str)]) -> Sweep {
        Sweep { optional_properties, ..self }
    }

    /// Applies `SYNOD_SHRINK_SECONDS`, `SYNOD_KEEP_GOING` and `SYNOD_SEARCH_STEPS`, if they are set.
    ///
    /// # Panics
    /// One of them is not a whole number.
    #[must_use]
    pub fn with_environment(self) -> Sweep {
        let number = |name| super::env_number(name, "give a non-negative integer");
        let shrink_time_limit = shrink_time_limit().unwrap_or(self.shrink_time_limit);
        let keep_going = number("SYNOD_KEEP_GOING").map_or(self.keep_going, |number| number > 0);
        let sweep = Sweep { shrink_time_limit, keep_going, ..self };
        match number(SEARCH_STEPS) {
            Some(steps) => sweep.set("search.steps", steps),
            None => sweep,
        }
    }

    /// Replays the saved failures, and then runs the seeds. Unlike [`check`](Sweep::check), it reads no
    /// `SYNOD_…` variable.
    ///
    /// # Errors
    /// Returns the report of the failure, with the command that repeats it.
    pub fn run(&self, seeds: Range<u64>) -> Result<(), String> {
        // A nondeterministic algorithm fails differently each time, so that check comes first.
        self.check_determinism(seeds.start)?;
        let saved = self.test.saved_failures().iter().try_for_each(|saved| self.replay_saved_failure(saved));
        if self.keep_going {
            // The seeds run even if a saved failure still fails, so that it does not hide other failures.
            return self.seeds(seeds).and(saved);
        }
        saved?;
        self.seeds(seeds)
    }

    /// Runs these seeds, up to the first violation unless the sweep [keeps going](Sweep::keep_going).
    ///
    /// # Errors
    /// It fails as [`run`](Sweep::run) does.
    pub fn seeds(&self, seeds: Range<u64>) -> Result<(), String> {
        let Range { start, end } = seeds;
        if start >= end {
            return Err(format!("the seed range {start}..{end} is empty: nothing would be tested"));
        }

        let subject = self.subject;
        let options = Options { keep_going: self.keep_going, ..self.options(start, end)? };
        // The seeds run under a watchdog, because a handler may never return.
        let Swept { mut tally, coverage, refused: invalid_config } =
            match hung::sweep(subject, options.clone(), self.poll_interval) {
                Ok(swept) => swept,
                Err(hung_seed) => return Err(self.hang_report(hung_seed, &options)),
            };

        if let Some((seed, error)) = invalid_config {
            return Err(format!("seed {seed} has an invalid configuration: {error}"));
        }
        for (name, _) in self.optional_properties {
            tally.required.remove(&Required::Property((*name).to_owned()));
        }
        match tally.verdict(&coverage) {
            Verdict::Holds => {}
            Verdict::NotChecked(why) => return Err(format!("the sweep is inconclusive: {why}")),
            _ => return Err(self.report_failures(&tally, &options)),
        }
        if self.must_vary_all_settings {
            options.check_all_settings_vary(subject)?;
        }

        self.print_notes(&tally, &options);
        self.print_gaps(&tally, &coverage);
        Ok(())
    }

    /// Prints what a user should know about a sweep that has passed.
    fn print_notes(&self, tally: &Tally, options: &Options) {
        // The first notes say how the settings have changed the sweep, for example that its asynchronous runs
        // were skipped.
        let mut notes = options.notes(self.subject);
        // A cluster is overloaded if, after the heal, it served only once the load had stopped. That is no
        // violation.
        notes.extend(tally.overloads().map(|seeds| format!("overloaded: {seeds}")));
        if let Some(guided_search_summary) = tally.searches() {
            if options.has_search_settings() {
                notes.push(guided_search_summary);
            } else {
                println!("{guided_search_summary}");
            }
        }

        for note in notes {
            print_uncaptured(&format!("note: {}: {note}", self.test.name));
        }
    }

    /// Prints the properties that are outside the question of a passing sweep, and its unreached goals.
    fn print_gaps(&self, tally: &Tally, coverage: &Coverage) {
        let mut unchecked = Vec::new();
        for checked in coverage.iter().filter(|checked| checked.seeds() == 0) {
            let optional = self.optional_properties.iter().find(|(name, _)| *name == checked.property);
            let why = optional.map_or_else(|| checked.reason(), |(_, needs)| format!("needs {needs}"));
            unchecked.push(format!("{} ({why})", checked.property));
        }
        if !unchecked.is_empty() {
            print_uncaptured(&format!("note: {}: not checked: {}", self.test.name, unchecked.join(", ")));
        }

        let unreached_goals: Vec<_> = tally.sometimes.unreached().collect();
        if !unreached_goals.is_empty() {
            println!("untested: no seed reached {}", unreached_goals.join(", "));
        }
    }

    /// Validates the settings, because a run would silently ignore an unknown one.
    fn options(&self, from: u64, to: u64) -> Result<Options, String> {
        let faults = self.faults.clone().unwrap_or_else(|| self.subject.faults.to_vec());
        // A scratch configuration validates the simulator's settings. Drawing the first seed's configuration
        // then validates those of the nodes.
        for (name, value) in self.overrides.set.iter().filter(|setting| !node_knobs::is_node_setting(setting))
        {
            Config::new(0).set_knob(name, value).map_err(|error| format!("{name}={value}: {error}"))?;
        }
        if !self.overrides.set.is_empty() {
            try_draw(self.subject, from, &faults, &self.overrides)?;
        }
        Ok(Options {
            faults,
            overrides: self.overrides.clone(),
            ..Options::new(self.subject, Seeds { from, to })
        })
    }

    /// Reports the first failure of each kind, and how many seeds have each.
    fn report_failures(&self, tally: &Tally, options: &Options) -> String {
        let failures = tally.failures();
        let mut counts = String::new();
        if self.keep_going {
            counts = format!("\n{} of {} seeds fail:\n", tally.violated.len(), tally.runs);
            counts.extend(failures.iter().map(|failure| format!("{failure}\n")));
            (self.print_violation)(counts.trim_end());
        }

        let is_first = |violated: &&Violated| {
            failures.iter().any(|failure| failure.seeds.first() == Some(&violated.seed))
        };
        let firsts = tally.violated.iter().filter(is_first).take(MAX_REPORTS);
        counts + &firsts.map(|violated| self.report_failure(violated, options)).collect::<Vec<_>>().join("\n")
    }

    /// Shrinks, saves and reports this seed's failure.
    fn report_failure(&self, violated: &Violated, options: &Options) -> String {
        let &Violated { seed, ref violation } = violated;
        // Shrinking makes thousands of runs, whose steps would flood the log.
        let _muted = step_log::mute();
        let subject = self.subject;
        if let Err(report) = self.check_determinism(seed) {
            return report;
        }

        (self.print_violation)(&format!(
            "\n{}, seed {seed}: {violation}\n  shrinking its counterexample",
            self.test.name
        ));
        let limit = Limit::start(self.shrink_time_limit, self.print_violation);
        let Some(Failure { found, kind, .. }) = options.investigate(subject, seed) else {
            // The seed failed in the sweep and passes now, so it is reported as nondeterministic, with no
            // differing step to show.
            return determinism::report(seed, None);
        };

        let search::Found { counterexample, before: unshrunk_length, effort: shrink_effort } = found;
        let path = self.test.file(seed);
        let saved = save_failure(subject, &counterexample, &path);
        // The note warns if shrinking stopped early, so that a shorter counterexample may exist.
        let note = limit.note(SHRINK_SECONDS).or_else(|| shrink_effort.note());
        let note = note
            .into_iter()
            .chain([format!("  found in {kind}")])
            .reduce(|note, origin| note + "\n" + &origin);
        report(
            subject,
            &counterexample,
            unshrunk_length,
            self.notes(&counterexample, note),
            Some(self.command_for(seed)),
            Some((&path, saved)),
        )
    }

    /// Prints a violation before it is shrunk, bypassing the test harness's output capture. This is for a
    /// caller that will fail its test with the report.
    #[doc(hidden)]
    #[must_use]
    pub fn showing_violations_at_once(self) -> Sweep {
        Sweep { print_violation: print_uncaptured, ..self }
    }

    /// Returns the command that repeats a seed. A guided search finds the same failure only with the same
    /// budget.
    fn command_for(&self, seed: u64) -> String {
        let mut variables = Vec::new();
        if let Some(steps) = super::env_number(SEARCH_STEPS, "it must be a non-negative integer") {
            variables.push((SEARCH_STEPS, steps));
        }
        variables.push(("SYNOD_SEED", seed));
        synod_cli_shell::cargo_with_variables(&self.test.command(), &variables)
    }

    /// Returns the lines between the headline and the diagram: the settings if they are wanted, and a note on
    /// shrinking.
    fn notes(&self, counterexample: &Counterexample, note: Option<String>) -> Option<String> {
        if !self.shows_settings {
            return note;
        }
        let Some(settings) = counterexample.node.as_object() else { return note };

        let settings: Vec<_> = settings.iter().map(|(name, value)| format!("{name}={value}")).collect();
        Some(format!(
            "  settings: {}{}",
            settings.join(" "),
            note.map(|note| format!("\n{note}")).unwrap_or_default()
        ))
    }

    /// Returns the configuration of a seed's run, and the settings of its nodes.
    fn settings_of(&self, seed: u64, options: &Options) -> (synod_simulator::Config, serde_json::Value) {
        let config = draw(self.subject, seed, &options.faults, &options.overrides);
        let overridden_settings = options.overrides.node(self.subject, &config).ok().flatten();
        let node_settings =
            overridden_settings.unwrap_or_else(|| (self.subject.random_node_settings)(&config));
        (config, node_settings)
    }

    fn hang_report(&self, seed: u64, options: &Options) -> String {
        let (config, node_settings) = self.settings_of(seed, options);
        hung::report(
            seed,
            &self.test,
            self.poll_interval,
            hung::last_step(self.collect_steps, config, node_settings, self.poll_interval),
        )
    }

    /// Fails if this seed hangs or is not deterministic. A sweep runs its first seed twice, so a sweep of
    /// this seed alone checks both.
    fn check_determinism(&self, seed: u64) -> Result<(), String> {
        let _muted = step_log::mute();
        let options = self.options(seed, seed.saturating_add(1))?;
        let Ok(Swept { tally, .. }) = hung::sweep(self.subject, options.clone(), self.poll_interval) else {
            return Err(self.hang_report(seed, &options));
        };
        if tally.violated.first().is_none_or(|violated| violated.violation.property != DETERMINISM) {
            return Ok(());
        }
        let (config, node_settings) = self.settings_of(seed, &options);
        Err(determinism::report(seed, determinism::difference(self.collect_steps, &config, &node_settings)))
    }

    /// Replays a saved failure. If the algorithm has changed so that its steps cannot happen, the replay
    /// proves nothing, and its seed runs again.
    fn replay_saved_failure(&self, saved: &SavedFailure) -> Result<(), String> {
        let run_again = || saved.seed.map_or(Ok(()), |seed| self.seeds(seed..u64::saturating_add(seed, 1)));
        let counterexample = match saved.read(self.subject) {
            Ok(counterexample) => counterexample,
            Err(why) => {
                run_again()?;
                return Err(saved.unreadable(&why));
            }
        };
        let replay = || (self.subject.replay)(&counterexample, Until::default());
        let replayed =
            step_log::logged(counterexample.seed, "replay", replay).map_err(|error| error.to_string())?;

        if let Some(violation) = replayed.violation {
            let _muted = step_log::mute();
            let counterexample = Counterexample { violation, ..counterexample };
            let notes = self.notes(&counterexample, Some(REPLAY_NOTE.to_owned()));
            let unshrunk_length = None;
            return Err(report(
                self.subject,
                &counterexample,
                unshrunk_length,
                notes,
                Some(self.test.command()),
                Some((&saved.path, Ok(()))),
            ));
        }
        let has_impossible_step = replayed.skipped.is_some();
        if has_impossible_step { run_again() } else { Ok(()) }
    }
}
