//! Validates one ordered log as a stream: it feeds each line to the `Stepper`, which tracks all states that
//! fit the lines so far.
//!
//! A `RejectedLine` is the first line that the spec or a property rejects. It counts as a violation only if
//! no possible state can have been missed. After a `CHOOSE` with several candidates, a relaxed spec runs
//! alongside to tell whether another candidate could have helped.
use std::{mem, rc::Rc};

use super::{
    LogError, RejectedLine, blame,
    line::LogLine,
    relax::is_unknown,
    shape,
    source::Source,
    stepper::{PossibleState, Stepper, properties},
    verdict::{Outcome, Task, choice_text, evaluation_error_text},
};
use crate::Status;

/// Taking all unlogged steps decides the properties for every behaviour. It may cost this much work for each
/// state of `max_states`, and for each line.
const WORK_PER_STATE: usize = 20;
const WORK_PER_LINE: usize = 200;
/// The relaxed spec may have this many more possible states than the real one.
const MAX_OTHER_STATES: usize = 100;

/// Validates the lines in order, up to the first one that does not fit. With unlogged actions, they are kept
/// in `read` for a search.
pub(super) fn validate(
    task: &Task<'_>,
    source: &mut Source<'_>,
    read: &mut Vec<Rc<LogLine>>,
) -> Result<Outcome, LogError> {
    let mut validation = Validation {
        task,
        stepper: Stepper::new(task.model, task.options.max_states)?,
        possible_states: Vec::new(),
        relaxed_stepper: Stepper::new(task.model, task.options.max_states)?,
        other_choices: OtherChoices::None,
        steps: 0,
        last_fully_logged_line: 0,
    };

    while let Some(line) = source.next()? {
        if !task.unlogged.is_empty() {
            read.push(line.clone());
            if validation.stepper.work.saturating_sub(WORK_PER_LINE * read.len()) / WORK_PER_STATE
                > task.options.max_states
            {
                let why = "the unlogged actions make too many states possible; log more of them, or raise --max-states".into();
                return Err(LogError::Limit { line: line.number, why });
            }
        }
        if let Some(misfit) = validation.check_line(line)? {
            return Ok(validation.outcome(Some(misfit)));
        }
    }
    Ok(validation.outcome(None))
}

struct Validation<'a> {
    task: &'a Task<'a>,
    stepper: Stepper<'a>,
    /// The states that fit the lines so far. There are none before the first line, and after one that the
    /// spec does not allow.
    possible_states: Vec<PossibleState>,
    relaxed_stepper: Stepper<'a>,
    other_choices: OtherChoices,
    steps: u64,
    /// The last line that logged all variables. Such a line fixes the state, so earlier evaluation errors and
    /// `CHOOSE`s no longer matter.
    last_fully_logged_line: u64,
}

/// The states that are possible if a `CHOOSE` may have any result.
enum OtherChoices {
    /// No `CHOOSE` has had several candidates since the state was last fixed.
    None,
    Tracked(Vec<PossibleState>),
    Unknown,
}

impl Validation<'_> {
    /// Advances the possible states by one line. Returns a rejection if none is left, or if each has violated
    /// a property.
    fn check_line(&mut self, line: Rc<LogLine>) -> Result<Option<RejectedLine>, LogError> {
        // A line without an action stands for `Init`. A log that begins without one gets an empty one.
        if line.action.is_some()
            && self.possible_states.is_empty()
            && let Some(misfit) = self.check_line(LogLine::unconstrained(line.number, None))?
        {
            return Ok(Some(misfit));
        }

        let states_before = self.stepper.close_under_unlogged(
            &self.task.unlogged,
            line.number,
            mem::take(&mut self.possible_states),
        )?;
        self.possible_states = self.stepper.states_after(&line, &states_before)?;
        if all_violate(&self.possible_states) {
            self.track_other_choices(&line, &states_before);
            return self.explain_rejection(&line, &states_before).map(Some);
        }

        let state = &self.possible_states[0].state;
        if (0..state.len()).all(|variable| line.fixes(variable, state)) {
            self.last_fully_logged_line = line.number;
            self.other_choices = OtherChoices::None;
            self.stepper.open_choice = None;
        } else {
            self.track_other_choices(&line, &states_before);
        }
        self.steps += u64::from(line.action.is_some());
        Ok(None)
    }

    fn track_other_choices(&mut self, line: &Rc<LogLine>, states_before: &[PossibleState]) {
        if self.stepper.open_choice.is_none() {
            return;
        }
        let before = match mem::replace(&mut self.other_choices, OtherChoices::Unknown) {
            OtherChoices::None if self.task.unlogged.is_empty() => states_before.to_vec(),
            OtherChoices::Tracked(states) => states,
            _ => return,
        };

        let stepper = &mut self.relaxed_stepper;
        let values =
            self.task.model.spec.vars.iter().zip(before.iter().take(1).flat_map(|first| &first.state));
        stepper.relaxation.variables =
            values.filter(|(_, value)| is_unknown(value)).map(|(name, _)| name.clone()).collect();
        let mut after = stepper.states_after(line, &before);
        while stepper.relax_open_choices() {
            after = stepper.states_after(line, &before);
        }

        // The relaxed spec only runs alongside, so it must not cost much more than the real one.
        let (Ok(mut after), None) = (after, stepper.evaluation_error.take()) else { return };
        if after.len() > MAX_OTHER_STATES + self.possible_states.len() {
            return;
        }

        if let Some(real) = self.possible_states.first() {
            for variable in line.state.keys().filter(|variable| line.fixes(**variable, &real.state)) {
                for possible in &mut after {
                    possible.state[*variable] = real.state[*variable].clone();
                }
            }
        }
        self.other_choices = OtherChoices::Tracked(after);
    }

    /// Explains why no state is possible after a line, or why each one has violated a property.
    fn explain_rejection(
        &mut self,
        line: &LogLine,
        states_before: &[PossibleState],
    ) -> Result<RejectedLine, LogError> {
        let model = self.task.model_with_source_text()?;
        if !self.possible_states.is_empty() {
            return Ok(blame::explain_violation(&mut self.stepper, &model, line, &self.possible_states));
        }

        // The stepper goes on after an action fails to evaluate, and keeps the latest such error.
        if let Some((failed, why)) = self.stepper.evaluation_error.clone()
            && failed == line.number
        {
            return Err(LogError::Evaluation { line: line.number, why });
        }
        if line.action.is_none() && line.state.is_empty() {
            return Err(model.at.invalid("no state satisfies the initial predicate").into());
        }
        shape::check(&self.stepper, line, states_before)?;

        let (_, misfit) = blame::explain_line(&mut self.stepper, &model, line, states_before);
        Ok(misfit)
    }

    fn outcome(&self, misfit: Option<RejectedLine>) -> Outcome {
        let mut outcome = Outcome { misfit, steps: self.steps, ..Outcome::new(&self.stepper) };
        if outcome.misfit.is_some() {
            outcome.status = self.why_inconclusive().map_or(Status::Violated, Status::NotChecked);
        }

        // A property counts as violated only if every behaviour that fits the log violates one of its
        // conjuncts.
        let conjuncts = properties(&self.task.model.spec);
        for (name, ..) in &conjuncts {
            let line_of_violation = |state: &PossibleState| {
                let (_, violation) =
                    state.violations.iter().find(|(index, _)| conjuncts[**index].0 == *name)?;
                Some(violation.line)
            };
            let lines: Vec<_> = self.possible_states.iter().filter_map(line_of_violation).collect();
            let Some(line) = lines.iter().min() else { continue };

            outcome.doubts.insert(
                name.to_string(),
                format!("some behaviours that fit the log violate it at line {line}; log more variables"),
            );
            if lines.len() == self.possible_states.len() {
                outcome.violated.insert(name.to_string());
            }
        }
        outcome
    }

    /// Returns a reason why the spec may allow more than the stepper has found.
    fn why_inconclusive(&self) -> Option<String> {
        if let Some((line, why)) = &self.stepper.evaluation_error
            && *line > self.last_fully_logged_line
        {
            return Some(evaluation_error_text(*line, why));
        }
        match &self.other_choices {
            OtherChoices::Tracked(states) if all_violate(states) => None,
            _ => self.stepper.open_choice.as_ref().map(choice_text),
        }
    }
}

fn all_violate(states: &[PossibleState]) -> bool {
    states.iter().all(|state| !state.violations.is_empty())
}
