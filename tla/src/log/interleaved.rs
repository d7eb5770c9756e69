//! Validates several logs, or one with many unlogged steps, and explains how far each log got.
use std::{cmp::Reverse, collections::BTreeSet, rc::Rc};

use super::{
    LogError, LogProgress, RejectedLine, abbreviated,
    attempts::{Attempts, Finding, joined},
    blame::{self, PathScore},
    line::LogLine,
    reduction::{Head, Reduction},
    search::Run,
    shape,
    source::Source,
    stepper::{Stepper, properties},
    verdict::{Outcome, Task, choice_text, evaluation_error_text},
    waiting,
};
use crate::Status;

/// Validates the logs. `already_read` has the first lines of the first one.
pub(super) fn validate(
    task: &Task<'_>,
    sources: &mut [Source<'_>],
    mut already_read: Vec<Rc<LogLine>>,
) -> Result<Outcome, LogError> {
    let stepper = Stepper::new(task.model, task.options.max_states)?;
    let mut run = Run::default();
    let mut initial_lines = Vec::new();
    for (log, source) in sources.iter_mut().enumerate() {
        let mut lines = std::mem::take(&mut already_read);
        while let Some(line) = source.next()? {
            lines.push(line);
        }
        if lines.first().is_some_and(|line| line.action.is_none()) {
            initial_lines.push((log, lines.remove(0)));
        }
        run.logs.push(lines);
    }

    run.times = run.logs.iter().map(|lines| rising_times(lines)).collect::<Option<_>>().unwrap_or_default();
    run.clock_skew = task.options.clock_skew.map(|skew| skew.as_nanos() as i128);
    run.unlogged = task.unlogged.iter().map(|action| LogLine::unconstrained(1, Some(action))).collect();

    let attempts = Attempts::new(run, initial_lines.iter().map(|(_, line)| line.clone()).collect(), stepper)?;
    Validation { task, sources, attempts, initial_lines }.outcome()
}

/// The order of a file counts, even if its clock has jumped back.
fn rising_times(lines: &[Rc<LogLine>]) -> Option<Vec<i128>> {
    let mut times = Vec::new();
    for line in lines {
        times.push(line.time?.max(times.last().copied().unwrap_or(i128::MIN)));
    }
    Some(times)
}

/// Adds the other lines that may be at fault to the summary of the blamed one.
fn name_other_suspects(logs: &mut [LogProgress], blamed: usize, suspects: &BTreeSet<usize>) {
    let mut others = Vec::new();
    for LogProgress { name, next, .. } in suspects.iter().filter(|log| **log != blamed).map(|log| &logs[*log])
    {
        others.extend(next.as_ref().map(|next| format!("line {} of {name}", next.line)));
    }

    if let Some(misfit) = &mut logs[blamed].next
        && !others.is_empty()
    {
        misfit.why += &format!("; the fault may also be at {}", others.join(" or "));
    }
}

struct Validation<'a, 's> {
    task: &'a Task<'a>,
    sources: &'a [Source<'s>],
    attempts: Attempts<'a>,
    /// Each `Init` line, with the index of its log.
    initial_lines: Vec<(usize, Rc<LogLine>)>,
}

impl Validation<'_, '_> {
    fn outcome(mut self) -> Result<Outcome, LogError> {
        let finding = self.attempts.decide()?;
        let mut outcome = Outcome::new(&self.attempts.stepper);
        let positions = match &self.attempts.breach {
            Some(breach) if finding == Finding::Violates => &breach.positions,
            _ => &self.attempts.frontier.positions,
        };
        for ((source, lines), position) in self.sources.iter().zip(&self.attempts.run.logs).zip(positions) {
            let name = source.name.clone().unwrap_or_default();
            outcome.logs.push(LogProgress {
                name,
                steps: *position as u64,
                all_steps: lines.len() as u64,
                next: None,
            });
            outcome.steps += *position as u64;
        }

        if finding == Finding::Fits {
            self.judge_properties(&mut outcome)?;
            return Ok(outcome);
        }
        if self.attempts.initial_states.is_empty() {
            outcome.misfit = Some(self.explain_initial_lines()?);
        } else if finding == Finding::Violates {
            self.explain_violation(&mut outcome)?;
        } else {
            self.explain_frontier(&mut outcome)?;
        }

        outcome.has_reached_limit = finding == Finding::Unknown;
        outcome.status =
            self.why_inconclusive(finding, &outcome)?.map_or(Status::Violated, Status::NotChecked);
        Ok(outcome)
    }

    fn violated_names(&self) -> BTreeSet<String> {
        let all = properties(&self.task.model.spec);
        self.attempts.violated.iter().map(|index| all[*index].0.to_string()).collect()
    }

    /// A property holds only if it does in each behaviour that the program may have had.
    fn judge_properties(&mut self, outcome: &mut Outcome) -> Result<(), LogError> {
        let all = properties(&self.task.model.spec);
        if all.is_empty() {
            return Ok(());
        }
        let has_seen_all = self.attempts.visit_all()?;
        outcome.note_errors(&self.attempts.stepper);

        let violated = self.violated_names();
        for (name, ..) in all {
            let doubt = if violated.contains(&**name) {
                "it holds in the behaviour that was found, but another that may fit violates it; log more, or pass --clock-skew"
            } else if !has_seen_all {
                "it holds in the behaviour that was found, and too many others may fit; raise --max-states, pass --clock-skew, or give a --cfg without it"
            } else {
                continue;
            };
            outcome.doubts.entry(name.to_string()).or_insert(doubt.into());
        }
        Ok(())
    }

    fn explain_initial_lines(&mut self) -> Result<RejectedLine, LogError> {
        let stepper = &mut self.attempts.stepper;
        if let Some((line, why)) = stepper.evaluation_error.clone() {
            return Err(LogError::Evaluation { line, why });
        }
        let Some((last_log, last_line)) = self.initial_lines.last() else {
            return Err(self.task.model.at.invalid("no state satisfies the initial predicate").into());
        };

        for (log, line) in &self.initial_lines {
            let mut alone = stepper.fresh()?;
            if alone.successors(line, None)?.is_empty() && alone.evaluation_error.is_none() {
                let log = self.sources[*log].name.clone();
                shape::check(&alone, line, &[]).map_err(|error| error.in_log(log.as_deref()))?;
                let (_, misfit) =
                    blame::explain_line(&mut alone, &self.task.model_with_source_text()?, line, &[]);
                return Ok(RejectedLine { log, ..misfit });
            }
        }
        let why = "no initial state fits the Init lines of all logs".into();
        Ok(RejectedLine {
            log: self.sources[*last_log].name.clone(),
            line: last_line.number,
            why,
            ..RejectedLine::default()
        })
    }

    fn explain_violation(&mut self, outcome: &mut Outcome) -> Result<(), LogError> {
        let violated = self.violated_names();
        let Attempts { run, stepper, breach, initial_states, .. } = &mut self.attempts;
        let (log, line, state) = match breach.take() {
            Some(breach) => {
                (breach.log, run.logs[breach.log][breach.positions[breach.log]].clone(), breach.state)
            }
            None => {
                let (log, line) = self.initial_lines.first().cloned().unwrap_or((0, joined(&[])));
                let violating = initial_states.iter().find(|initial| !initial.violations.is_empty());
                (log, line, violating.expect("a step or an initial state has violated a property").clone())
            }
        };

        let mut misfit =
            blame::explain_violation(stepper, &self.task.model_with_source_text()?, &line, &[state]);
        misfit.log.clone_from(&self.sources[log].name);
        misfit
            .details
            .push("no behaviour with all lines satisfies the properties, and this one gets furthest".into());
        outcome.logs[log].next = Some(misfit.clone());
        outcome.misfit = Some(misfit);
        if violated.len() == 1 {
            outcome.violated = violated;
        }
        Ok(())
    }

    /// Explains the next line of each log. Of those that wait for no other log, the one that comes closest to
    /// fitting is blamed.
    fn explain_frontier(&mut self, outcome: &mut Outcome) -> Result<(), LogError> {
        let Attempts { run, stepper, frontier, .. } = &self.attempts;
        let model = self.task.model_with_source_text()?;
        let ready = run.ready(&frontier.positions);
        let mut scores: Vec<(Option<PathScore>, _)> = Vec::new();

        for (log, lines) in run.logs.iter().enumerate() {
            let Some(line) = lines.get(frontier.positions[log]) else { continue };
            let name = self.sources[log].name.clone();
            let mut alone = stepper.fresh()?;
            let after = alone.states_after(line, &frontier.states).ok();

            let (score, misfit) =
                if after.as_ref().is_none_or(|states| !states.is_empty()) || !ready.contains(&log) {
                    let why = if ready.contains(&log) {
                        self.why_held_back(log, line, &mut alone)?
                    } else {
                        format!("by --clock-skew, {line} comes after the next line of another log")
                    };
                    (None, RejectedLine { line: line.number, why, ..RejectedLine::default() })
                } else {
                    shape::check(stepper, line, &frontier.states)
                        .map_err(|error| error.in_log(name.as_deref()))?;
                    if let Some((_, why)) = alone.evaluation_error.take() {
                        return Err(LogError::Evaluation { line: line.number, why }.in_log(name.as_deref()));
                    }
                    let (score, misfit) = blame::explain_line(&mut alone, &model, line, &frontier.states);
                    (Some(score), misfit)
                };
            outcome.logs[log].next = Some(RejectedLine { log: name, ..misfit });
            scores.push((score, Reverse(log)));
        }

        let stuck =
            scores.iter().filter(|(score, _)| score.is_some()).map(|(_, Reverse(log))| *log).collect();
        let suspects = waiting::suspects(run, stepper, &model, frontier, &stuck);
        let blamed = scores
            .into_iter()
            .max_by_key(|&(score, Reverse(log))| (suspects.contains(&log), score, Reverse(log)));
        if let Some((_, Reverse(blamed))) = blamed {
            name_other_suspects(&mut outcome.logs, blamed, &suspects);
            outcome.misfit.clone_from(&outcome.logs[blamed].next);
        }

        let unknown = Vec::from_iter(stepper.relaxation.variables.iter().cloned());
        if !unknown.is_empty() {
            outcome.notes.push(format!("the lines do not fit for any values of {}, which were left out; an earlier line may be wrong too", unknown.join(", ")));
        }
        Ok(())
    }

    /// Explains why the search has not taken a line that fits at the frontier.
    fn why_held_back(
        &self,
        log: usize,
        line: &Rc<LogLine>,
        stepper: &mut Stepper<'_>,
    ) -> Result<String, LogError> {
        let Attempts { run, frontier, .. } = &self.attempts;
        let queues = Reduction::new(run, stepper).queues;

        for before in &frontier.states {
            let head = Head { log, positions: &frontier.positions, state: &before.state };
            for after in stepper.successors(line, Some(&before.state))? {
                let Some((receiver, position, item)) = queues.contradiction(head, &after) else { continue };
                let name = self.sources[receiver].name.as_deref();
                let receipt = &run.logs[receiver][position];
                shape::check_item(stepper, receipt, item).map_err(|error| error.in_log(name))?;
                return Ok(format!(
                    "{line} appends {}, but line {} of {} receives another item in its place: {receipt}",
                    abbreviated(item),
                    receipt.number,
                    name.unwrap_or("the log")
                ));
            }
        }
        Ok(format!("{line} fits here, but the search did not go on"))
    }

    /// Returns a reason why the program may be right, although no behaviour was found.
    fn why_inconclusive(&mut self, finding: Finding, outcome: &Outcome) -> Result<Option<String>, LogError> {
        if finding == Finding::Unknown {
            let violated = Vec::from_iter(self.violated_names()).join(" or ");
            let found = if violated.is_empty() {
                String::new()
            } else {
                format!(", and some orders violate {violated}")
            };
            let clocks = if self.attempts.run.clock_skew.is_none() && self.sources.len() > 1 {
                "bound the clocks with --clock-skew, "
            } else {
                ""
            };
            return Ok(Some(format!(
                "the search for an order has reached its limit{found}; log more arguments and variables, {clocks}or raise --max-states"
            )));
        }

        // A missing line matters only in a log that was used up.
        let mut used_up =
            self.sources.iter().zip(&outcome.logs).filter(|(_, log)| log.steps == log.all_steps);
        if let Some(why) = used_up.find_map(|(source, _)| source.why_incomplete()) {
            return Ok(Some(why));
        }
        if let Some((line, why)) = &self.attempts.stepper.evaluation_error {
            return Ok(Some(evaluation_error_text(*line, why)));
        }

        let Some(at) = self.attempts.stepper.open_choice.clone() else { return Ok(None) };
        Ok((!matches!(self.attempts.is_rejected_for_any_choice(), Ok(true))).then(|| choice_text(&at)))
    }
}
