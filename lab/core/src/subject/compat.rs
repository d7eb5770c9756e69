//! Keeps the released struct [`Subject`] working on top of its successor, the [`AlgorithmTable`].
//!
//! Both hold the function pointers of a type-erased algorithm. All fields of `Subject` are public, so it
//! cannot gain a field or change the type of one. Only the type of its field `liars` has private parts, so
//! the table is stored there.
//!
//! The public fields `seed`, `moves`, `stage` and `Check::explore` hold views: wrappers of the table's
//! functions with the released signatures. A program may overwrite them, as in
//! `Subject { seed: my_run, ..subject }`. Each method here therefore compares the field with its saved
//! original. The method calls the table if they are equal, and the program's function otherwise.
use std::{
    cell::RefCell,
    io::{self, Write},
    mem,
    ptr::fn_addr_eq,
};

use serde_json::Value as Json;
use synod_model_check::Counts;
use synod_protocol::{NodeId, Violation};
use synod_simulator::{Config, ConfigError, Tally, Tolerance, untimed::Searched};

use super::{
    Subject, TimedRun,
    table::{AlgorithmTable, ModelCheckFn, OwnedProgress, TimedRunFn},
};
use crate::{
    data::{
        AutoSteps, ConvertedSteps, Counterexample, Line, Scene, Schedule,
        model_check::{CheckReport, Exploration, ExtraOptions, OptionError, Options},
    },
    verdict::RunResult,
};

mod fields;

/// The type of the field `Subject::liars`, which holds the whole private part of a [`Subject`]. Only its
/// public methods concern liars, that is, Byzantine nodes.
#[derive(Clone, Copy, Debug)]
pub struct Traits {
    table: AlgorithmTable,
    views: Views,
    /// The reason why sweeps make no untimed runs of this algorithm, if they make none.
    #[doc(hidden)]
    pub only_timed: Option<&'static str>,
}

/// The original values of the public function fields. A field that differs from its copy here has been
/// overwritten by the program.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Views {
    /// Simulates a seed in virtual time. The `Tally` counts the coverage goals, and also carries the verdict
    /// of each property.
    pub(crate) seed: TimedRunFn<(RunResult, Tally)>,
    /// Makes the untimed runs of a seed, which choose deliveries and timeouts without a clock.
    pub(crate) moves: fn(&Config) -> Option<Violation>,
    /// Plays a run for the debugger.
    pub(crate) stage: PlayFn,
    /// Model-checks one scope.
    pub(crate) explore: Option<ExploreFn>,
}

/// Plays a run, lets it continue unattended for at most `AutoSteps::most` actions, and writes its trace. The
/// result has the debugger's state (`Scene`), and actions as lines of a replay file.
type PlayFn = fn(&Counterexample, &AutoSteps, &mut dyn Write) -> (Scene, Vec<Line>);

impl Traits {
    pub(crate) const fn new(table: AlgorithmTable, views: Views, only_timed: Option<&'static str>) -> Traits {
        Traits { table, views, only_timed }
    }

    /// Returns the nodes that may lie in a cluster of this size.
    pub fn candidates(&self, nodes: u32, tolerance: &Tolerance) -> Vec<NodeId> {
        self.table.byzantine.candidates(nodes, tolerance)
    }

    /// Turns the `liars.` settings into a plan, and adapts the other faults to it. Without such settings,
    /// `by_default` lets the seed decide whether the algorithm gets the liars that it tolerates.
    /// Unsatisfiable settings stay set, and [`Config::check`] rejects them.
    pub fn plan(&self, config: &mut Config, by_default: bool) {
        self.table.byzantine.plan(config, by_default);
    }
}

impl Subject {
    /// Returns whether the algorithm elects a leader.
    #[doc(hidden)]
    pub fn has_leader(&self) -> bool {
        self.table().mixing.has_leader
    }

    pub(crate) const fn table(&self) -> &AlgorithmTable {
        &self.liars.table
    }

    /// Returns the reason why sweeps make no untimed runs of this algorithm, if they make none.
    pub(crate) fn why_only_timed(&self) -> Option<&'static str> {
        self.liars.only_timed
    }

    /// Turns the untimed runs (`moves`) and their shrinking off. Sweeps report the reason.
    #[doc(hidden)]
    #[must_use]
    pub fn without_untimed_runs(mut self, reason: &'static str) -> Subject {
        self.liars.only_timed = Some(reason);
        Subject { moves: |_| None, shrink_moves: |_| None, ..self }
    }

    /// Names the crate with the adapter of a third-party library. A generated regression test calls the
    /// function `cluster` at its root, because all libraries share one type of algorithm.
    #[doc(hidden)]
    #[must_use]
    pub fn with_adapter_crate(mut self, name: &'static str) -> Subject {
        self.liars.table.adapter_crate = Some(name);
        self
    }

    /// Removes the runs of a sweep from the table and from its views, so that a program which never sweeps
    /// does not contain them.
    #[doc(hidden)]
    #[must_use]
    pub const fn without_sweeps(mut self) -> Subject {
        let Traits { table, views, .. } = &mut self.liars;
        table.timed_run = |_, _| removed();
        table.untimed_runs = |_, _| removed();
        views.seed = |_, _| removed();
        views.moves = |_| removed();
        Subject { seed: views.seed, moves: views.moves, ..self }
    }

    /// Removes the functions of the debugger in the same way, so that a test which only sweeps does not
    /// compile them.
    #[doc(hidden)]
    #[must_use]
    pub const fn without_debugger(mut self) -> Subject {
        let Traits { table, views, .. } = &mut self.liars;
        table.boot_debugger = |_| removed();
        table.parse_request = |_, _, _| removed();
        table.format_request = |_| removed();
        table.convert_steps = |_, _, _| removed();
        views.stage = |_, _, _| removed();
        Subject { stage: views.stage, ..self }
    }

    /// Makes the timed run of a seed, with these settings of the nodes, or those that it draws.
    pub(crate) fn timed_run(
        &self,
        config: &Config,
        node_config: Option<&Json>,
    ) -> Result<TimedRun, ConfigError> {
        if fn_addr_eq(self.seed, self.liars.views.seed) {
            return (self.table().timed_run)(config, node_config);
        }
        let (ended, mut goals) = (self.seed)(config, node_config)?;
        let verdicts = mem::take(goals.verdicts_mut());
        Ok(TimedRun { ended, verdicts, goals })
    }

    /// Makes the untimed runs of a seed. The callback `progress` gets the counts of the search, and returns
    /// whether it may go on.
    pub(crate) fn untimed_runs(&self, config: &Config, mut progress: OwnedProgress) -> Option<Violation> {
        if fn_addr_eq(self.moves, self.liars.views.moves) {
            return (self.table().untimed_runs)(config, &mut progress);
        }
        let outer_callback = PROGRESS_CALLBACK.replace(Some(progress));
        let violation = (self.moves)(config);
        PROGRESS_CALLBACK.set(outer_callback);
        violation
    }

    /// Converts the first steps of a timed run to actions. A node has `diverged` if the actions leave it in
    /// another state than the timed run does.
    #[doc(hidden)]
    pub fn convert_steps(&self, run: &Counterexample, steps: u64) -> ConvertedSteps {
        if let Schedule::Timed(config) = run.schedule()
            && fn_addr_eq(self.stage, self.liars.views.stage)
        {
            return (self.table().convert_steps)(config, &run.node, steps);
        }

        // The released signature carries the step count in `most`, and the diverged node, such as `n2`, as a
        // violation's message.
        let first_steps = AutoSteps { most: steps as usize, ..AutoSteps::default() };
        let (scene, actions) = (self.stage)(run, &first_steps, &mut io::sink());
        let diverged = scene
            .violation
            .and_then(|violation| violation.message().strip_prefix('n')?.parse().ok())
            .map(NodeId);
        ConvertedSteps { actions, diverged }
    }

    /// Sets the model checker, together with the view of it that `Check::explore` gets.
    pub(crate) const fn set_model_checker(&mut self, checker: Option<(ModelCheckFn, ExploreFn)>) {
        (self.liars.table.model_check, self.liars.views.explore) = match checker {
            Some((model_check, view)) => (Some(model_check), Some(view)),
            None => (None, None),
        };
    }

    /// Model-checks one scope. `explore` is the current value of the public field.
    pub(crate) fn model_check(
        &self,
        explore: ExploreFn,
        options: &Options,
        extra: ExtraOptions,
        should_continue: &(dyn Fn(Counts) -> bool + Sync),
    ) -> Result<CheckReport, OptionError> {
        match (self.table().model_check, self.liars.views.explore) {
            (Some(model_check), Some(view)) if fn_addr_eq(view, explore) => {
                model_check(options, extra, should_continue)
            }
            _ if extra.recovery.is_some() => {
                Err(OptionError::unsupported("a custom `Check::explore` cannot check recovery".to_owned()))
            }
            _ if extra.looks_further => {
                Err(OptionError::unsupported("a custom `Check::explore` cannot look further".to_owned()))
            }
            _ => explore(options, should_continue).map(CheckReport::from),
        }
    }
}

/// The type of `Check::explore`.
type ExploreFn = fn(&Options, &(dyn Fn(Counts) -> bool + Sync)) -> Result<Exploration, OptionError>;

fn removed() -> ! {
    panic!("this function was removed from the `Subject`")
}

/// Converts a timed run to the result type of [`Subject::seed`], by moving its verdicts into the tally of
/// goals.
pub(crate) fn seed_view(run: Result<TimedRun, ConfigError>) -> Result<(RunResult, Tally), ConfigError> {
    let TimedRun { ended, verdicts, mut goals } = run?;
    *goals.verdicts_mut() = verdicts;
    Ok((ended, goals))
}

thread_local! {
    /// Carries the progress callback through an overwritten `moves`, which may call the original but has no
    /// parameter to pass it on.
    static PROGRESS_CALLBACK: RefCell<Option<OwnedProgress>> = const { RefCell::new(None) };
}

/// Reports the progress of a search that [`Subject::moves`] has started, and returns whether it may go on.
pub(crate) fn report_from_view(searched: Searched) -> bool {
    PROGRESS_CALLBACK.with_borrow_mut(|progress| progress.as_mut().is_none_or(|report| report(searched)))
}

/// Implements [`Subject::stage`], which has two jobs. For a timed run, `most` asks to convert that many steps
/// instead of playing them, and the message of the scene's violation is the node that has diverged.
pub(crate) fn stage_view(
    play: PlayFn,
    convert_steps: fn(&Config, &Json, u64) -> ConvertedSteps,
    run: &Counterexample,
    auto_steps: &AutoSteps,
    trace: &mut dyn Write,
) -> (Scene, Vec<Line>) {
    let (Schedule::Timed(config), 1..) = (run.schedule(), auto_steps.most) else {
        return play(run, auto_steps, trace);
    };
    let ConvertedSteps { actions, diverged } = convert_steps(config, &run.node, auto_steps.most as u64);
    let violation = diverged.map(|node| Violation::new("The same state", node.to_string()));
    (Scene { violation, ..Scene::default() }, actions)
}
