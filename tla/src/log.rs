//! Validates any program's log against an ordinary TLA+ spec, so that the user need not write a spec for
//! traces.
//!
//! 1. `input` streams a log as JSON objects. `source` and `members` make a `line` of each, as the `legend` of
//!    options says.
//! 2. `narrow` specialises the next-state relation to the logged action. The result reads the current line
//!    through `queries`, and `stepper` runs it.
//! 3. For one log, `ordered` keeps all states that fit the lines so far. For several, `interleaved` makes
//!    `attempts` to `search` for one behaviour, and the `reduction` skips orders that cannot matter.
//! 4. If a line fits nowhere, `shape` rules out a mistake in the options, and `blame` finds the reason.
//!    `verdict` builds the report.
//!
//! A rejection is inconclusive if it may depend on a `CHOOSE` with several candidates, because the program
//! may have picked another one. `relax` finds out whether it does, and `folds` recognises the cases in which
//! the pick cannot matter, such as a recursive sum over a set.
use std::{
    io::{self, Read},
    time::Duration,
};

use thiserror::Error;

use crate::{
    Module, PropertyVerdict, Status, TlaError,
    translate::{Purpose, SpecError, translate, with_a_deep_stack},
};

mod input;
mod unambiguous;
mod line;
mod legend;
mod time;
mod members;
mod source;
mod narrow;
mod queries;
pub(crate) use queries::LogQueries;
mod folds;
pub(crate) use folds::children;
mod member_type;
mod stepper;
mod relax;
mod ordered;
mod pattern;
mod footprint;
mod accesses;
mod queues;
mod reduction;
mod search;
mod attempts;
mod interleaved;
mod shape;
mod blame;
mod waiting;
mod verdict;

/// Checks that a log in JSON Lines is a behaviour of a spec, and that it satisfies the invariants and action
/// properties of the cfg.
///
/// Each line names an `action`, and may have its `args` and some variables of the `state` after it. The line
/// must be a step of the next-state relation in which that action occurs. The log is read as a stream, up to
/// the first line that does not fit.
///
/// ```no_run
/// use synod_tla::{LogOptions, Module, Status, validate_log};
///
/// let module = Module::find("Lock.tla".as_ref(), None)?;
/// let log = r#"{"action": "Acquire", "args": ["ann"], "state": {"token": 1}}"#;
/// let report = validate_log(&module, log.as_bytes(), &LogOptions::default())?;
/// assert_eq!(report.status, Status::Holds, "{:#?}", report.misfit);
/// # Ok::<(), synod_tla::LogError>(())
/// ```
///
/// # Errors
/// The spec or a line is invalid, or the log leaves too many states possible.
///
/// # How a line is read
/// The action may be nested in another, or belong to an instance (`I!Send`). A member beside it is a
/// parameter, or else a variable, if their names agree apart from case and separators. An object without an
/// action is skipped with a warning. In a partial observation, sets and sequences still have all their
/// elements. In a whole one, an extra key is a violation if the spec uses it, and a missing key if the
/// function's keys have changed since the initial state.
///
/// # Logs that get no verdict
/// - The log has no step, or only `Next` without `state`, or all lines of one of several logs were skipped.
/// - A skipped line may be a step: it names an action in another member, mentions one that no log has, has a
///   variable without an action, or is cut off before the log ends.
/// - A member such as `vars.token`, `State` or `arguments` looks like values that its line lacks, or no line
///   has a member that the options map to a value.
/// - A finite log may violate a property that is no invariant or action property.
/// - A property cannot be evaluated, only some fitting behaviours violate it, or too many fit to check them.
///
/// # Lines that cannot be judged
/// A line that does not fit is "not checked" if that may depend on a `CHOOSE` with several candidates, or
/// after an evaluation error in some of the possible states. A `CHOOSE x \in S : TRUE` that only orders a
/// recursive sum, product, union, intersection, minimum or maximum causes no such doubt.
///
/// A rejection is not checked either if it may depend on an endless unlogged action, such as `Tick`. A line
/// that fails only by its shape, such as `"Leader"` for `"leader"`, is an input error, whose message names
/// the option to pass.
///
/// # Limits
/// - A line can give the parameters of an action, but not a name that an `\E` within the action binds. Calls
///   within a `RECURSIVE` action are not seen.
/// - A single log without unlogged actions is streamed, and others are held in memory. A set that gains a
///   message in each step makes the time quadratic.
pub fn validate_log(
    module: &Module,
    log: impl Read + Send,
    options: &LogOptions,
) -> Result<LogReport, LogError> {
    validate_logs(module, [("", log)], options)
}

/// Checks that some interleaving of several logs is a behaviour of a spec. Each log comes with its name, and
/// keeps its own order.
///
/// ```no_run
/// use std::fs::File;
/// use synod_tla::{LogOptions, Module, Status, validate_logs};
///
/// let module = Module::find("Election.tla".as_ref(), None)?;
/// let logs = [("n1.log", File::open("n1.log")?), ("n2.log", File::open("n2.log")?)];
/// let options = LogOptions::default().members(["msg=action"]).own(["term"]);
/// let report = validate_logs(&module, logs, &options)?;
/// assert_eq!(report.status, Status::Holds, "{:#?}", report.logs);
/// # Ok::<(), synod_tla::LogError>(())
/// ```
///
/// The interleaving satisfies the invariants and action properties. But the verdict on a property is `Holds`
/// only if all interleavings were few enough to check. A search that reaches its limit gives a report with
/// the status `NotChecked`.
/// That limit is 1 GiB, or an amount of work that grows with the allowed number of states.
///
/// A rejection shows the longest interleaving that was found, and why the next line of each log does not fit
/// there. Most of those lines only wait for a message of the faulty process, so the headline names one that
/// does not. A wrong message whose content is not logged shows only at its receiver.
///
/// # Errors
/// As for [`validate_log`]. An error in a line of one of several logs is a [`LogError::InLog`].
pub fn validate_logs(
    module: &Module,
    logs: impl IntoIterator<Item = (impl Into<String>, impl Read + Send)>,
    options: &LogOptions,
) -> Result<LogReport, LogError> {
    validate(module, logs.into_iter().map(|(name, log)| (name.into(), Box::new(log) as _)).collect(), options)
}

type NamedLog<'a> = (String, Box<dyn Read + Send + 'a>);

fn validate(module: &Module, logs: Vec<NamedLog<'_>>, options: &LogOptions) -> Result<LogReport, LogError> {
    with_a_deep_stack(&module.tla, || {
        let warnings = module.check_sources()?;
        let model = translate(&module.tla, &module.cfg, Purpose::Log { keeps_source_text: false })?;
        let mut report = verdict::validate_lines(module, &model, logs, options)?;
        report.warnings.extend(warnings);
        Ok(report)
    })
}

/// The settings of [`validate_log`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct LogOptions {
    /// These actions may happen any number of times before each line, without a line of their own.
    ///
    /// While they lead to few states in a single log, all are tracked, which decides the properties.
    /// Otherwise they are taken only where a line does not fit without them.
    pub unlogged: Vec<String>,
    /// Validation gives up when more states than this are possible at one line. The default is 10,000. The
    /// work that a search through several logs may do grows with it.
    pub max_states: usize,
    /// Whether a line is a partial observation: an object may leave out fields, and plain text is skipped.
    /// `own`, `nodes`, and `members` other than a
    /// time imply this.
    pub partial: bool,
    /// The roles of members, each as `[ACTION:]PATH=ROLE`. A role is `action`, `node`, `time`, `args`,
    /// `state`, `arg:NAME`, `var:NAME`, `json` or `ignore`.
    ///
    /// The role `json` is for a string that contains JSON. The role `node` serves `own`, and a parameter
    /// called `node` or `self`.
    pub members: Vec<String>,
    /// The actions that texts stand for, each as `TEXT=ACTION` or `TEXT=ignore`.
    pub actions: Vec<String>,
    /// The values that strings and keys stand for, each as `TEXT=VALUE`.
    pub values: Vec<String>,
    /// The variables of which a line has only the entry of its node.
    pub own: Vec<String>,
    /// The member `node` for the lines of each log.
    pub nodes: Vec<String>,
    /// If this is set, a line comes after each line of another log whose time is earlier by more than this.
    ///
    /// A time is a date as in RFC 3339 or Python's `asctime`, a number of seconds, or a Unix time in ms, µs
    /// or ns. A date without a zone counts as UTC. The members `time`, `timestamp`, `ts`, `@timestamp`,
    /// `asctime` and `created` are known as times.
    pub clock_skew: Option<Duration>,
}

impl Default for LogOptions {
    fn default() -> Self {
        LogOptions {
            unlogged: Vec::new(),
            max_states: 10_000,
            partial: false,
            members: Vec::new(),
            actions: Vec::new(),
            values: Vec::new(),
            own: Vec::new(),
            nodes: Vec::new(),
            clock_skew: None,
        }
    }
}

impl LogOptions {
    /// Replaces the names of the actions that may happen without a line of their own.
    #[must_use]
    pub fn unlogged(self, actions: impl IntoIterator<Item = impl Into<String>>) -> Self {
        LogOptions { unlogged: actions.into_iter().map(Into::into).collect(), ..self }
    }

    /// Sets how many states may be possible at one line. More end the validation with [`LogError::Limit`].
    #[must_use]
    pub fn max_states(self, max_states: usize) -> Self {
        LogOptions { max_states, ..self }
    }

    /// Sets whether a line is a partial observation.
    #[must_use]
    pub fn partial(self, partial: bool) -> Self {
        LogOptions { partial, ..self }
    }

    /// Replaces the roles of members, such as `msg=action` or `from=arg:m.from`.
    #[must_use]
    pub fn members(self, members: impl IntoIterator<Item = impl Into<String>>) -> Self {
        LogOptions { members: members.into_iter().map(Into::into).collect(), ..self }
    }

    /// Replaces the actions that texts stand for, such as `became leader=Lead`.
    #[must_use]
    pub fn actions(self, actions: impl IntoIterator<Item = impl Into<String>>) -> Self {
        LogOptions { actions: actions.into_iter().map(Into::into).collect(), ..self }
    }

    /// Replaces the values that strings stand for, such as `StateLeader=leader`.
    #[must_use]
    pub fn values(self, values: impl IntoIterator<Item = impl Into<String>>) -> Self {
        LogOptions { values: values.into_iter().map(Into::into).collect(), ..self }
    }

    /// Replaces the variables of which a line has only its node's entry.
    #[must_use]
    pub fn own(self, own: impl IntoIterator<Item = impl Into<String>>) -> Self {
        LogOptions { own: own.into_iter().map(Into::into).collect(), ..self }
    }

    /// Names the node of each log.
    #[must_use]
    pub fn nodes(self, nodes: impl IntoIterator<Item = impl Into<String>>) -> Self {
        LogOptions { nodes: nodes.into_iter().map(Into::into).collect(), ..self }
    }
}

/// The verdict on a log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[must_use = "a rejected log is a report, and not an error"]
pub struct LogReport {
    /// The status is `NotChecked` if the log constrains nothing, a part of it that may be about the spec was
    /// not compared, a safety property is undecided, or a misfit may not be the program's fault.
    pub status: Status,
    /// The line at which validation has stopped. Only `status` says whether the program is certainly at
    /// fault.
    pub misfit: Option<RejectedLine>,
    /// How far each log got in the longest interleaving that was found. This is empty for a single log.
    pub logs: Vec<LogProgress>,
    /// The number of logged steps that fit.
    pub steps: u64,
    /// The largest number of states that were possible at one line. A search counts only the initial states.
    pub most_states: usize,
    /// A verdict for each invariant and property of the cfg.
    pub verdicts: Vec<PropertyVerdict>,
    /// The actions and disjuncts of the spec that none of those steps can have taken.
    pub never_taken: Vec<String>,
    /// The members of steps that were not compared, as `PATH`, or as `ACTION:PATH` if that is so only for
    /// some actions.
    pub not_compared: Vec<String>,
    /// Notes on the parts of the cfg that were ignored.
    pub notes: Vec<String>,
    /// Remarks that cannot change the verdict, such as on skipped lines that are no steps.
    pub warnings: Vec<String>,
}

/// The part of one of several logs that fits.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogProgress {
    /// The name that the log was given.
    pub name: String,
    /// The number of steps that fit.
    pub steps: u64,
    /// The number of steps in the log.
    pub all_steps: u64,
    /// The next line, and why it does not fit.
    pub next: Option<RejectedLine>,
}

/// The first line that the spec or one of its properties does not allow.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RejectedLine {
    /// The name of the log, if there are several.
    pub log: Option<String>,
    /// The first line of the log has the number 1.
    pub line: u64,
    /// A summary, which `details` backs with values.
    pub why: String,
    /// The false conjunct with its values, or each variable that differs with both values. A remedy may
    /// follow.
    pub details: Vec<String>,
    /// Each variable and its value in TLA+, in the state that came closest to allowing the line, or in the
    /// one that violates a property.
    pub state: Vec<(String, String)>,
}

/// The reasons why a log has no verdict.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum LogError {
    /// The module, its cfg or an unlogged action is invalid or not supported.
    #[error(transparent)]
    Spec(#[from] TlaError),
    /// The reader has failed.
    #[error("the log cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    /// A line is malformed, or names something that the spec does not have.
    #[error("line {line}: {why}")]
    BadLine {
        /// The line of the log, from 1.
        line: u64,
        /// The mistake in that line.
        why: String,
    },
    /// The spec cannot be evaluated for a line.
    #[error("line {line}: {why}")]
    Evaluation {
        /// The line of the log, and not of the spec.
        line: u64,
        /// The evaluator's error.
        why: String,
    },
    /// Too many states are possible, or they take too much memory.
    #[error("line {line}: {why}")]
    Limit {
        /// The line of the log at which validation has given up.
        line: u64,
        /// Says which of the two limits was reached.
        why: String,
    },
    /// An option is malformed, or names something that the spec does not have.
    #[error("{0}")]
    BadOption(String),
    /// The error is in one of several logs.
    #[error("{log}: {error}")]
    #[non_exhaustive]
    InLog {
        /// The name of that log.
        log: String,
        /// The error in it.
        error: Box<LogError>,
    },
}

impl LogError {
    fn in_log(self, name: Option<&str>) -> Self {
        match name {
            Some(name) => LogError::InLog { log: name.into(), error: self.into() },
            None => self,
        }
    }

    /// Returns the line of the log at which validation stopped.
    pub fn line(&self) -> Option<u64> {
        match self {
            Self::BadLine { line, .. } | Self::Evaluation { line, .. } | Self::Limit { line, .. } => {
                Some(*line)
            }
            Self::InLog { error, .. } => error.line(),
            Self::Spec(_) | Self::Unreadable(_) | Self::BadOption(_) => None,
        }
    }
}

/// Reports an unsupported construct as an invalid module, because the usual error recommends TLC, which
/// cannot validate a log.
impl From<SpecError> for LogError {
    fn from(spec_error: SpecError) -> Self {
        let what = format!("log validation does not support {}", spec_error.what);
        let why_no_tlc = None;
        LogError::Spec(
            if spec_error.is_invalid { spec_error } else { spec_error.at.invalid(what) }.error(why_no_tlc),
        )
    }
}

/// Writes a value so that it fits into a message.
fn abbreviated(value: &impl ToString) -> String {
    crate::explain::shortened(value.to_string(), 200)
}
