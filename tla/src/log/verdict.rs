//! Chooses between streaming one log and searching through several, and builds the `LogReport` from the
//! outcome of either.
use std::collections::{BTreeMap, BTreeSet};

use super::{
    LogError, LogOptions, LogProgress, LogReport, NamedLog, RejectedLine,
    input::EXAMPLE,
    interleaved,
    legend::{Legend, Role},
    line::Vocabulary,
    ordered,
    source::Source,
    stepper::{Stepper, properties},
};
use crate::{
    Module, PropertyVerdict, Status, TlaError,
    translate::{Location, Purpose, TranslatedModel, excludes_no_prefix, translate},
};

pub(super) fn validate_lines(
    module: &Module,
    model: &TranslatedModel,
    logs: Vec<NamedLog<'_>>,
    options: &LogOptions,
) -> Result<LogReport, LogError> {
    let legend = Legend::new(Vocabulary::of(model), options).map_err(LogError::BadOption)?;
    let unlogged =
        options.unlogged.iter().map(|name| legend.vocabulary.action(name)).collect::<Result<_, _>>();
    let bad = |why| TlaError::BadModule { path: module.tla.clone(), why: format!("--unlogged: {why}") };
    let task = Task { module, model, options, unlogged: unlogged.map_err(bad)? };

    let count = logs.len();
    if count == 0 {
        return Err(LogError::BadOption("there is no log".into()));
    }
    if ![0, count].contains(&options.nodes.len()) {
        return Err(LogError::BadOption(format!("--nodes needs one name for each log, which makes {count}")));
    }
    let mut sources = Vec::new();
    for (index, (name, log)) in logs.into_iter().enumerate() {
        sources.push(Source::new((count > 1).then_some(name), log, options.nodes.get(index), &legend)?);
    }

    let outcome = if count == 1 {
        task.validate_one(&mut sources)?
    } else {
        interleaved::validate(&task, &mut sources, Vec::new())?
    };
    if outcome.status == Status::Violated
        && let Some(error) = sources.iter().find_map(|source| source.skipped_step(&task.unlogged))
    {
        return Err(error);
    }
    Ok(outcome.report(&legend, &sources, &task.unlogged))
}

pub(super) struct Task<'a> {
    module: &'a Module,
    pub(super) model: &'a TranslatedModel,
    pub(super) options: &'a LogOptions,
    /// The full names of the actions that the program may take without logging them.
    pub(super) unlogged: Vec<String>,
}

impl Task<'_> {
    /// Streams one log. If its unlogged actions leave that without a verdict, a search takes them only where
    /// a line needs them.
    fn validate_one(&self, sources: &mut [Source<'_>]) -> Result<Outcome, LogError> {
        let mut read = Vec::new();
        let streamed = ordered::validate(self, &mut sources[0], &mut read);
        let is_open = matches!(
            streamed,
            Err(LogError::Limit { .. }) | Ok(Outcome { status: Status::NotChecked(_), .. })
        );
        if self.unlogged.is_empty() || !is_open {
            return streamed;
        }

        let searched = interleaved::validate(self, sources, read)?;
        if searched.has_reached_limit
            && let Err(LogError::Limit { line, why }) = streamed
        {
            let Some(stuck) = searched.misfit else { return Err(LogError::Limit { line, why }) };
            let details: String = stuck.details.iter().flat_map(|detail| ["\n  ", detail]).collect();
            let why = format!("{why}\n  in the states that were tried, {}{details}", stuck.why);
            return Err(LogError::Limit { line: stuck.line, why });
        }
        Ok(Outcome { logs: Vec::new(), ..searched })
    }

    /// Only the explanation of a rejection needs the source text of conditions.
    pub(super) fn model_with_source_text(&self) -> Result<TranslatedModel, LogError> {
        Ok(translate(&self.module.tla, &self.module.cfg, Purpose::Log { keeps_source_text: true })?)
    }
}

/// The result of validating the steps of the logs. Most fields are those of [`LogReport`].
pub(super) struct Outcome {
    pub(super) status: Status,
    pub(super) has_reached_limit: bool,
    /// The first line that the spec does not allow.
    pub(super) misfit: Option<RejectedLine>,
    pub(super) logs: Vec<LogProgress>,
    pub(super) steps: u64,
    pub(super) max_states: usize,
    pub(super) never_taken: Vec<String>,
    pub(super) notes: Vec<String>,
    /// The properties that each fitting behaviour violates.
    pub(super) violated: BTreeSet<String>,
    /// The properties that may not hold, each with the reason.
    pub(super) doubts: BTreeMap<String, String>,
    pub(super) evaluation_error: Option<(u64, String)>,
}

impl Outcome {
    pub(super) fn new(stepper: &Stepper<'_>) -> Self {
        let mut outcome = Outcome {
            status: Status::Holds,
            has_reached_limit: false,
            misfit: None,
            logs: Vec::new(),
            steps: 0,
            max_states: stepper.peak_states,
            never_taken: stepper.never_taken(),
            notes: stepper.evaluator.model.notes.clone(),
            violated: BTreeSet::new(),
            doubts: BTreeMap::new(),
            evaluation_error: None,
        };
        outcome.note_errors(stepper);
        outcome
    }

    pub(super) fn note_errors(&mut self, stepper: &Stepper<'_>) {
        self.doubts.extend(stepper.unchecked.iter().map(|(name, why)| (name.to_string(), why.clone())));
        self.evaluation_error.clone_from(&stepper.evaluation_error);
    }

    fn report(mut self, legend: &Legend<'_>, sources: &[Source<'_>], unlogged: &[String]) -> LogReport {
        let model = legend.vocabulary.model;
        if self.status == Status::Holds && self.steps == 0 {
            self.status = Status::NotChecked(format!(
                "the log has no step; a line looks like {EXAMPLE}. For other lines, pass --member PATH=action and --action TEXT=ACTION"
            ));
        } else if self.status == Status::Holds && !sources.iter().any(|source| source.has_specific_step) {
            self.status = Status::NotChecked(
                "each step names only the whole next-state relation; log its actions, or some `state`".into(),
            );
        }

        let mut verdicts: Vec<PropertyVerdict> = Vec::new();
        let safety = properties(&model.spec).into_iter().map(|(name, ..)| name);
        for name in safety.chain(model.spec.liveness.iter().map(|(name, _)| name)) {
            if verdicts.iter().all(|verdict| *verdict.property != **name) {
                verdicts.push(PropertyVerdict {
                    property: name.to_string(),
                    status: self.status_of(name, model),
                });
            }
        }

        let undecided = properties(&model.spec).into_iter().find_map(|(name, ..)| {
            let why = self.doubt_about(name)?;
            Some(format!("the steps fit, but {name} is undecided: {why}"))
        });
        let unsupported = model.spec.liveness.iter().find(|(_, formula)| !excludes_no_prefix(formula));
        let unsupported = unsupported.map(|(name, _)| {
            format!(
                "the steps fit, but a log may violate {name}, which is no invariant or action property; write it as one, or pass a --cfg without it"
            )
        });

        let mut warnings = [&model.warnings[..], &model.own_warnings].concat();
        warnings.extend(sources.iter().flat_map(Source::warnings));
        if self.status == Status::Holds {
            warnings.extend(self.evaluation_error.map(|(line, why)| evaluation_error_text(line, &why)));
            if !sources.iter().any(|source| source.has_values) {
                self.notes.push(
                    "no line has `args` or `state`, so only the order of the actions was checked".into(),
                );
            }
        }

        // The verdicts on the properties are about the steps that were read, so they come before this.
        if self.status == Status::Holds
            && let Some(why) = unread_part(legend, sources, unlogged).or(undecided).or(unsupported)
        {
            self.status = Status::NotChecked(why);
        }
        if self.status != Status::Violated {
            self.notes.extend(note_on_open_parameters(sources));
        }

        let Outcome { status, misfit, logs, steps, max_states, never_taken, notes, .. } = self;
        LogReport {
            status,
            misfit,
            logs,
            steps,
            most_states: max_states,
            verdicts,
            never_taken,
            not_compared: not_compared(sources),
            notes,
            warnings,
        }
    }

    fn status_of(&self, property: &str, model: &TranslatedModel) -> Status {
        if self.status == Status::Violated && self.violated.contains(property) {
            return Status::Violated;
        }
        Status::NotChecked(if let Some(misfit) = &self.misfit {
            format!("validation stopped at line {}", misfit.line)
        } else if self.has_reached_limit {
            "the search has reached its limit".into()
        } else if self.status != Status::Holds {
            "the log constrains nothing".into()
        } else if let Some(doubt) = self.doubt_about(property) {
            doubt
        } else if model.spec.liveness.iter().any(|(name, _)| **name == *property) {
            "only invariants and action properties are checked on a log".into()
        } else {
            return Status::Holds;
        })
    }

    /// Returns why a property may not hold, although the steps fit.
    fn doubt_about(&self, property: &str) -> Option<String> {
        if let Some(doubt) = self.doubts.get(property) {
            return Some(doubt.clone());
        }
        let (line, _) = self.evaluation_error.as_ref()?;
        Some(format!("some possible states are unknown at line {line}; log more variables"))
    }
}

/// Names a part of the logs, or of the options, that may be about the spec and was not compared with it.
fn unread_part(legend: &Legend<'_>, sources: &[Source<'_>], unlogged: &[String]) -> Option<String> {
    let mut known = unlogged.to_vec();
    known.extend(sources.iter().flat_map(|source| source.not_compared.keys().cloned()));
    for source in sources {
        let skipped = source.skipped_step(&known).map(|error| error.to_string());
        let uncompared = || source.uncompared_variable().or_else(|| source.misnamed_member.clone());
        if let Some(why) = skipped.or_else(|| source.why_unread()).or_else(uncompared) {
            return Some(why);
        }
    }

    for (index, member) in legend.members.iter().enumerate() {
        let is_compared = !matches!(member.role, Role::Action | Role::Time | Role::Json | Role::Ignored);
        let is_found = sources.iter().any(|source| source.found_members.contains(&index));
        let is_expected = member
            .action
            .as_ref()
            .is_none_or(|action| sources.iter().any(|source| source.not_compared.contains_key(action)));
        if is_compared && is_expected && !is_found {
            return Some(format!("no line has `{}`; correct its --member, or leave that out", member.path));
        }
    }
    None
}

/// Names the parameters that some log never gives. If one of them is the node, a line may pass as the step of
/// another node.
fn note_on_open_parameters(sources: &[Source<'_>]) -> Option<String> {
    let open = sources.iter().flat_map(|source| &source.given_parameters).filter(|(_, is_given)| !**is_given);
    let open: BTreeSet<_> = open.map(|((action, parameter), _)| format!("{parameter} of {action}")).collect();
    let list = Vec::from_iter(open).join(", ");
    (!list.is_empty())
        .then(|| format!("any value was allowed for {list}; if a member has it, pass --member PATH=arg:NAME"))
}

/// Lists the members that were not compared. One that only some actions have left over is written
/// `Action:member`.
fn not_compared(sources: &[Source<'_>]) -> Vec<String> {
    let mut everywhere = BTreeSet::new();
    for source in sources {
        let paths = source.not_compared.values().flatten();
        everywhere.extend(
            paths.filter(|path| source.not_compared.values().all(|others| others.contains(*path))).cloned(),
        );
    }

    let mut by_action = BTreeSet::new();
    for (action, paths) in sources.iter().flat_map(|source| &source.not_compared) {
        by_action.extend(paths.difference(&everywhere).map(|path| format!("{action}:{path}")));
    }
    everywhere.into_iter().chain(by_action).collect()
}

pub(super) fn evaluation_error_text(line: u64, why: &str) -> String {
    format!("in a possible state at line {line}, {why}")
}

pub(super) fn choice_text(at: &Location) -> String {
    format!(
        r"several values satisfy the CHOOSE in {}:{}, and the program may have taken another; write `\E`, or a condition that only one value satisfies",
        at.file, at.line
    )
}
