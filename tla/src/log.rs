//! Validates any program's log against an ordinary TLA+ spec, so that the user need not write a spec for traces.
//!
//! 1. `input` streams the log as JSON objects, and `line` checks their names and values against the spec.
//! 2. `narrow` specialises the next-state relation to the logged action. The result reads the current line through `queries`.
//! 3. `stepper` keeps the set of spec states that fit the lines so far. When that set becomes empty, `blame` finds the reason.
//! 4. `verdict` drives these steps, and decides whether the program is certainly at fault.
//!
//! A rejection is inconclusive after a `CHOOSE` with several candidates, because the program may have picked another one. `folds`
//! recognises the cases in which the pick cannot matter, such as a recursive sum over a set.
use std::io::{self, Read};

use thiserror::Error;

use crate::{
    Module, PropertyVerdict, Status, TlaError, pluscal,
    translate::{Purpose, SpecError, translate, with_a_deep_stack},
};

mod input;
mod line;
mod narrow;
mod queries;
pub(crate) use queries::LogQueries;
mod folds;
mod member_type;
mod stepper;
mod blame;
mod verdict;

/// Checks that a log in JSON Lines is a behaviour of a spec, and that it satisfies the invariants and action properties of the cfg.
///
/// Each line names an `action`, and may have its `args` and some variables of the `state` after it. The line must be a step of the
/// next-state relation in which that action occurs. The log is read as a stream, up to the first line that does not fit.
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
/// # Lines that cannot be judged
/// A line that does not fit is "not checked" after a `CHOOSE` with several candidates, or after an evaluation error in some of the possible
/// states. A `CHOOSE x \in S : TRUE` that only orders a recursive sum, product, union, intersection, minimum or maximum causes no such doubt.
pub fn validate_log(
    module: &Module,
    log: impl Read + Send,
    options: &LogOptions,
) -> Result<LogReport, LogError> {
    validate(module, Box::new(log), options)
}

fn validate(
    module: &Module,
    log: Box<dyn Read + Send + '_>,
    options: &LogOptions,
) -> Result<LogReport, LogError> {
    with_a_deep_stack(&module.tla, || {
        let warnings = pluscal::warnings(&module.tla)?;
        // Only the explanation of a rejection needs the source text of conditions.
        let model = translate(&module.tla, &module.cfg, Purpose::Log { keeps_source_text: false })?;
        let mut report = verdict::validate_lines(module, &model, input::Objects::new(log)?, options)?;
        report.warnings.extend(warnings);
        Ok(report)
    })
}

/// The settings of [`validate_log`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct LogOptions {
    /// These actions may happen any number of times before each line, without a line of their own.
    pub unlogged: Vec<String>,
    /// Validation gives up when more states than this are possible at one line. The default is 10,000.
    pub max_states: usize,
}

impl Default for LogOptions {
    fn default() -> Self {
        LogOptions { unlogged: Vec::new(), max_states: 10_000 }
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
}

/// The verdict on a log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[must_use = "a rejected log is a report, and not an error"]
pub struct LogReport {
    /// The status is `NotChecked` if the log constrains nothing, or if a misfit may not be the program's fault.
    pub status: Status,
    /// The line at which validation has stopped. Only `status` says whether the program is certainly at fault.
    pub misfit: Option<RejectedLine>,
    /// The number of logged steps that fit.
    pub steps: u64,
    /// The largest number of states that were possible at one line.
    pub most_states: usize,
    /// A verdict for each invariant and property of the cfg.
    pub verdicts: Vec<PropertyVerdict>,
    /// The actions and disjuncts of the spec that none of those steps can have taken.
    pub never_taken: Vec<String>,
    /// Notes on the parts of the cfg that were ignored.
    pub notes: Vec<String>,
    /// Reasons to doubt the setup, such as skipped lines or an outdated translation of PlusCal.
    pub warnings: Vec<String>,
}

/// The first line that the spec or one of its properties does not allow.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RejectedLine {
    /// The first line of the log has the number 1.
    pub line: u64,
    /// A summary, which `details` backs with values.
    pub why: String,
    /// The false conjunct with its values, or each variable that differs with both values. A remedy may follow.
    pub details: Vec<String>,
    /// Each variable and its value in TLA+, in the state that came closest to allowing the line, or in the one that violates a property.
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
}

impl LogError {
    /// Returns the line of the log at which validation stopped.
    pub fn line(&self) -> Option<u64> {
        match self {
            Self::BadLine { line, .. } | Self::Evaluation { line, .. } | Self::Limit { line, .. } => {
                Some(*line)
            }
            Self::Spec(_) | Self::Unreadable(_) => None,
        }
    }
}

/// Reports an unsupported construct as an invalid module, because the usual error recommends TLC, which cannot validate a log.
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
