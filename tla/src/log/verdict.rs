//! The main loop of log validation: it feeds each line of a program's log to the `Stepper`, and builds the `LogReport`.
//!
//! The stepper tracks the states of the spec that fit the lines so far. A `RejectedLine` is the first line that the spec or a property
//! rejects. It counts as a violation only if no possible state can have been missed.
use std::{mem, rc::Rc};

use super::{
    LogError, LogOptions, LogReport, RejectedLine, blame,
    input::{EXAMPLE, Objects},
    line::{LogLine, Vocabulary},
    stepper::{PossibleState, Stepper, properties},
};
use crate::{
    Module, PropertyVerdict, Status, TlaError,
    expr::{Expr, Name},
    translate::{Purpose, TranslatedModel, translate},
};

/// Validates the JSON objects of `log` in order, up to the first one that does not fit.
pub(super) fn validate_lines(
    module: &Module,
    model: &TranslatedModel,
    mut log: Objects<'_>,
    options: &LogOptions,
) -> Result<LogReport, LogError> {
    // The vocabulary resolves the names in the log to the spec's actions and variables.
    let vocabulary = Vocabulary::of(model);
    let unlogged = options.unlogged.iter().map(|it| vocabulary.action(it)).collect::<Result<_, _>>();
    let bad = |why| TlaError::BadModule { path: module.tla.clone(), why: format!("--unlogged: {why}") };
    let mut validation = Validation {
        module,
        model,
        stepper: Stepper::new(model, options.max_states)?,
        unlogged: unlogged.map_err(bad)?,
        possible_states: Vec::new(),
        steps: 0,
        has_specific_step: false,
        has_values: false,
        last_fully_logged_line: 0,
        skipped_lines: None,
        misplaced: None,
    };
    while let Some((number, object)) = log.next()? {
        match vocabulary.line(number, object).map_err(|why| LogError::BadLine { line: number, why })? {
            None => {
                let (_, count) = validation.skipped_lines.get_or_insert((number, 0));
                *count += 1;
            }
            Some(line) => {
                if let Some(misfit) = validation.check_line(line.into())? {
                    return Ok(validation.report(Some(misfit)));
                }
            }
        }
    }
    Ok(validation.report(None))
}

struct Validation<'a> {
    module: &'a Module,
    model: &'a TranslatedModel,
    stepper: Stepper<'a>,
    /// The actions that the program may take without logging them.
    unlogged: Vec<String>,
    /// The states that fit the lines so far. There are none before the first line, and after one that the spec does not allow.
    possible_states: Vec<PossibleState>,
    steps: u64,
    /// Whether some step has logged a variable, or an action other than the whole `Next`. A log without such a step proves nothing.
    has_specific_step: bool,
    /// Whether some line has had arguments or variables.
    has_values: bool,
    /// The last line that logged all variables. Such a line fixes the state, so earlier evaluation errors and `CHOOSE`s no longer matter.
    last_fully_logged_line: u64,
    /// The first line without an action, and the number of such lines.
    skipped_lines: Option<(u64, u64)>,
    /// The first line whose JSON has a spec variable outside the object `state`, and the index of that variable.
    misplaced: Option<(u64, usize)>,
}

impl Validation<'_> {
    /// Advances the possible states by one line. Returns a rejection if none is left, or if each has violated a property.
    fn check_line(&mut self, line: Rc<LogLine>) -> Result<Option<RejectedLine>, LogError> {
        let number = line.number;
        self.misplaced = self.misplaced.or(line.misplaced.map(|var| (number, var)));
        // A line whose `action` is `None` stands for `Init`. A log that begins without one gets an empty one.
        if line.action.is_none() && !self.possible_states.is_empty() {
            let why = "Init may only be the first action; give each run a log of its own".into();
            return Err(LogError::BadLine { line: number, why });
        }
        if line.action.is_some()
            && self.possible_states.is_empty()
            && let Some(misfit) = self.check_line(LogLine { number, ..LogLine::default() }.into())?
        {
            return Ok(Some(misfit));
        }
        // The program may have taken unlogged actions since the last line, so the states that those reach are possible too.
        let states_before = self.stepper.close_under_unlogged(
            &self.unlogged,
            number,
            mem::take(&mut self.possible_states),
        )?;
        self.possible_states = self.stepper.states_after(&line, &states_before)?;
        if self.possible_states.iter().all(|it| !it.violations.is_empty()) {
            return self.explain_rejection(&line, &states_before).map(Some);
        }
        self.has_values |= !line.state.is_empty() || line.arguments.as_ref().is_some_and(|it| !it.is_empty());
        if line.state.len() == self.model.spec.vars.len() {
            self.last_fully_logged_line = number;
        }
        if line.action.is_some() {
            self.steps += 1;
            self.has_specific_step =
                self.has_specific_step || !line.state.is_empty() || line.action != self.name_of_next();
        }
        Ok(None)
    }

    /// Returns the name of the next-state relation, usually `Next`, if that relation is a named action.
    fn name_of_next(&self) -> Option<String> {
        let Expr::Action(label, _) = self.model.spec.next.as_ref()? else { return None };
        self.model.actions[label.action].qualified_name()
    }

    /// Explains why no state is possible after a line, or why each one has violated a property.
    fn explain_rejection(
        &mut self,
        line: &LogLine,
        states_before: &[PossibleState],
    ) -> Result<RejectedLine, LogError> {
        let model_with_source_text =
            translate(&self.module.tla, &self.module.cfg, Purpose::Log { keeps_source_text: true })?;
        // The stepper goes on after an action fails to evaluate, and keeps the line and text of the latest such error. `blame` writes the
        // explanation: of the violated property if states are left, and otherwise of why the spec does not allow the line.
        Ok(match self.stepper.evaluation_error.clone() {
            _ if !self.possible_states.is_empty() => blame::explain_violation(
                &mut self.stepper,
                &model_with_source_text,
                line,
                &self.possible_states,
            ),
            Some((error_line, why)) if error_line == line.number => {
                return Err(LogError::Evaluation { line: error_line, why });
            }
            _ if line.action.is_none() && line.state.is_empty() => {
                return Err(self.model.at.invalid("no state satisfies the initial predicate").into());
            }
            _ => blame::explain_line(&mut self.stepper, &model_with_source_text, line, states_before),
        })
    }

    fn report(&self, misfit: Option<RejectedLine>) -> LogReport {
        let status = match &misfit {
            Some(_) => self.why_inconclusive().map_or(Status::Violated, Status::NotChecked),
            None if self.steps == 0 => {
                Status::NotChecked(format!("the log has no step; a line looks like {EXAMPLE}"))
            }
            None if !self.has_specific_step => Status::NotChecked(
                "each step names only the whole next-state relation; log its actions, or some `state`".into(),
            ),
            None => Status::Holds,
        };
        let spec = &self.model.spec;
        let mut verdicts: Vec<PropertyVerdict> = Vec::new();
        for name in
            properties(spec).iter().map(|(name, ..)| *name).chain(spec.liveness.iter().map(|(name, _)| name))
        {
            if verdicts.iter().all(|it| *it.property != **name) {
                let status = self.status_of(name, &status, misfit.as_ref());
                verdicts.push(PropertyVerdict { property: name.to_string(), status });
            }
        }
        let mut notes = self.model.notes.clone();
        let mut warnings = self.model.warnings.clone();
        warnings.extend(self.skipped_lines.map(|(first, count)| match count {
            1 => format!("line {first} has no `action`, and was skipped"),
            _ => format!("{count} lines have no `action`, and were skipped; the first is line {first}"),
        }));
        warnings.extend(self.misplaced.map(|(line, var)| {
            let name = &self.model.spec.vars[var];
            format!("`{name}` in line {line} was not compared; a variable belongs in `state`")
        }));
        if status == Status::Holds {
            warnings.extend(self.stepper.evaluation_error.as_ref().map(evaluation_error_text));
            notes.extend((!self.has_values).then(|| {
                "no line has `args` or `state`, so only the order of the actions was checked".into()
            }));
        }
        let never_taken = self.stepper.never_taken();
        LogReport {
            status,
            misfit,
            steps: self.steps,
            most_states: self.stepper.peak_states,
            verdicts,
            never_taken,
            notes,
            warnings,
        }
    }

    /// Returns a reason why the spec may allow more than the stepper has found.
    fn why_inconclusive(&self) -> Option<String> {
        let evaluation_error =
            self.stepper.evaluation_error.as_ref().filter(|(line, _)| *line > self.last_fully_logged_line);
        evaluation_error.map(evaluation_error_text).or_else(|| {
            // `open_choice` is the latest line that may have depended on a `CHOOSE` with several candidates.
            let (_, at) = self.stepper.open_choice.as_ref().filter(|(line, _)| *line > self.last_fully_logged_line)?;
            Some(format!(
                r"several values satisfy the CHOOSE in {}:{}, and the program may have taken another; write `\E`, or a condition that only one value satisfies",
                at.file, at.line
            ))
        })
    }

    /// Returns the verdict on one property. A property counts as violated only if every behaviour that fits the log violates it.
    fn status_of(&self, property: &Name, log_status: &Status, misfit: Option<&RejectedLine>) -> Status {
        // `properties` lists the conjuncts of the safety properties. A state's `violations` are keyed by indices into that list.
        let names: Vec<&Name> = properties(&self.model.spec).into_iter().map(|(name, ..)| name).collect();
        let line_of_violation = |state: &PossibleState| {
            let (_, violation) = state.violations.iter().find(|(index, _)| names[**index] == property)?;
            Some(violation.line)
        };
        let lines: Vec<_> = self.possible_states.iter().filter_map(line_of_violation).collect();
        if *log_status == Status::Violated && !lines.is_empty() && lines.len() == self.possible_states.len() {
            return Status::Violated;
        }
        Status::NotChecked(if let Some(misfit) = misfit {
            format!("validation stopped at line {}", misfit.line)
        } else if *log_status != Status::Holds {
            "the log constrains nothing".into()
        } else if let Some(line) = lines.iter().min() {
            format!("some behaviours that fit the log violate it at line {line}; log more variables")
        } else if let Some(why_not_evaluated) = self.stepper.unchecked.get(property) {
            why_not_evaluated.clone()
        } else if self.model.spec.liveness.iter().any(|(name, _)| name == property) {
            "only invariants and action properties are checked on a log".into()
        } else if let Some((line, _)) = &self.stepper.evaluation_error {
            format!("some possible states are unknown at line {line}")
        } else {
            return Status::Holds;
        })
    }
}

fn evaluation_error_text((line, why): &(u64, String)) -> String {
    format!("in a possible state at line {line}, {why}")
}
