//! The list of a session's commands, and the ways to go back in it.
//!
//! Going back boots a new cluster and executes a changed list. A command such as `until` covers many events
//! of the clock (arrivals, timeouts and calls), and each event adds steps to the trace.
use synod_lab_core::{
    Counterexample, RunDefaults, Subject,
    counterexample::Schedule,
    settings::Settings,
    stage::{AutoSteps, Missing},
};

use crate::{
    Answer,
    command::Command,
    run::{NO_HISTORY, Run},
};

/// A larger cluster does not fit into the picture.
const MAX_NODES: u32 = 25;

pub struct Session {
    /// The cluster, its settings, and the actions that the session began with.
    pub(crate) opened: Counterexample,
    pub(crate) run: Run,
    pub(crate) done: Vec<ExecutedCommand>,
    /// How many of the first commands came from a file or a link. The user has not seen them one by one.
    opening: usize,
    replaced: Vec<ReplacedCommands>,
    /// A message about the last command, which may be empty.
    pub told: String,
    /// Says where this program differs from the recording that it was given.
    pub differs: Option<String>,
    /// Whether the page offers to save the run as a test. Such a test needs a public type for the algorithm.
    pub offers_test: bool,
}

/// A command, and the numbers of events and steps before it.
pub(crate) struct ExecutedCommand {
    pub command: String,
    events: usize,
    pub steps: u64,
}

/// A list of commands that `from` or `instead` has replaced.
struct ReplacedCommands {
    commands: Vec<String>,
    opening: usize,
    /// The length of the replacement.
    by: usize,
}

/// The clock runs by itself, so `until` is not a command that the user would take back.
pub(crate) fn is_waiting(command: &str) -> bool {
    command.starts_with("until ")
}

impl Session {
    /// Begins after the actions of this run, each of which can be taken back.
    pub fn open(subject: &'static Subject, opened: Counterexample) -> Session {
        let commands = opened.actions().iter().map(|line| format!("act {}", line.json)).collect();
        let run = Run::boot(subject, &opened);
        let told = String::new();
        let mut session = Session {
            opened,
            run,
            done: Vec::new(),
            opening: 0,
            replaced: Vec::new(),
            told,
            differs: None,
            offers_test: true,
        };
        session.execute_all(commands);
        session.opening = session.done.len();
        session
    }

    /// Begins with a new cluster. `set` has settings of the nodes and of Byzantine faults (`liars.*`), as
    /// `synod run --set` takes them.
    ///
    /// # Errors
    /// The size or a setting does not fit the algorithm.
    pub fn new(subject: &'static Subject, nodes: u32, seed: u64, set: &[&str]) -> Result<Session, String> {
        if !(subject.min_nodes..=MAX_NODES).contains(&nodes) {
            return Err(format!("{} takes {} to {MAX_NODES} nodes", subject.name, subject.min_nodes));
        }
        let mut settings = Settings::new(RunDefaults { nodes, ..RunDefaults::default() });
        settings.faults = Some(Vec::new());
        for setting in set {
            let is_allowed = setting.starts_with("node.") || setting.starts_with("liars.");
            let (name, value) = match setting.split_once('=') {
                Some(pair) if is_allowed => pair,
                _ => return Err(format!("“{setting}” is neither node.NAME=VALUE nor liars.NAME=VALUE")),
            };
            settings.set.push((name.to_owned(), value.to_owned()));
        }
        let (config, node) = settings.resolve(subject, seed)?;
        let schedule = Schedule::Timed(Box::new(config));
        let run = Counterexample::without_violation(Counterexample::BY_HAND, nodes, node, schedule);
        Ok(Session::open(subject, run.with_actions(Vec::new())))
    }

    /// Executes commands from the page, one on each line, up to the first that fails. Returns the state, or
    /// the failure.
    ///
    /// Beside those of `command.rs`, `undo` takes back the user's last command and the time since, or one
    /// action if the user has given none. `from 17` takes back all that came after that step, and `instead 0`
    /// delivers the first of the messages that never arrived.
    pub fn order(&mut self, lines: &str) -> Answer {
        self.told.clear();
        // A page opens a link by sending all its commands at once, and an algorithm by starting its clients.
        let is_opening = self.done.is_empty() && (lines.lines().count() > 1 || lines == "clients on");

        let mut done = Ok(());
        for line in lines.lines() {
            done = match line.split_once(' ') {
                None if line == "undo" => self.undo(),
                Some(("from", step)) if let Ok(step) = step.parse() => self.continue_from(step),
                Some(("instead", number)) if let Ok(number) = number.parse() => self.instead(number),
                _ => self.execute(line),
            };
            if done.is_err() {
                break;
            }
        }

        if is_opening {
            self.opening = self.done.len();
        }
        done.map_or_else(|why| Answer::refused(400, &why), |()| self.state())
    }

    /// Returns the actions so far, with their violation.
    pub(crate) fn played(&self) -> Counterexample {
        self.opened.to_session(self.run.cluster.violation()).with_actions(self.run.actions.clone())
    }

    /// Lists the messages that never arrived before a violation.
    pub(crate) fn missing(&self) -> Vec<Missing> {
        let missing =
            || (self.run.subject.play)(&self.played(), &AutoSteps::default(), &mut std::io::sink()).0.missing;
        let mut missing = self.run.cluster.violation().map(|_| missing()).unwrap_or_default();
        // A message that the violating step sent cannot arrive before the violation.
        missing.retain(|message| message.after < self.run.actions.len());
        missing
    }

    fn commands(&self) -> Vec<String> {
        self.done.iter().map(|done| done.command.clone()).collect()
    }

    fn execute(&mut self, text: &str) -> Result<(), String> {
        let command = Command::parse(text, self.run.nodes)?;
        let notable = self.run.notable();
        let events = self.run.events.len();
        let steps = self.run.steps;
        let skipped = self.run.clock.skipped;
        let is_request = matches!(command, Command::Ask(..));
        let is_timer = matches!(command, Command::Fire(..));
        self.run.execute(command)?;

        // Some checkers need each value to be written once. A request that breaks this is the user's mistake,
        // and not the algorithm's.
        if let Some(unfit) = self.run.cluster.violation()
            && is_request
            && unfit.property == NO_HISTORY
        {
            self.start_again(self.commands());
            return Err(format!(
                "write another value, because this request cannot be checked: {}",
                unfit.message()
            ));
        }

        if text == "step" && self.run.notable() == notable {
            "nothing notable happens by itself: send a request, or crash a node".clone_into(&mut self.told);
        }
        let ms = (self.run.clock.skipped - skipped) / 1_000;
        if is_timer && ms > 0 {
            self.told = format!(
                "a timer never fires early, so the clock skips {ms} ms; all other timers and messages are that much late"
            );
        }

        // Consecutive `until` commands are merged, so the list does not depend on how often the page advances
        // the clock.
        let now = format!("until {}", self.run.clock.now);
        match self.done.last_mut().filter(|last| is_waiting(&last.command) && is_waiting(text)) {
            Some(last) => last.command = now,
            None => self.done.push(ExecutedCommand {
                command: if is_waiting(text) { now } else { text.to_owned() },
                events,
                steps,
            }),
        }
        Ok(())
    }

    /// Executes those commands that can happen, and returns the indexes of the others.
    fn execute_all(&mut self, commands: Vec<String>) -> Vec<usize> {
        let skipped = (0..commands.len()).filter(|index| self.execute(&commands[*index]).is_err()).collect();
        self.told.clear();
        skipped
    }

    fn start_again(&mut self, commands: Vec<String>) -> Vec<usize> {
        self.run = Run::boot(self.run.subject, &self.opened);
        self.done.clear();
        self.execute_all(commands)
    }

    /// Starts again with other commands, and keeps the former ones for `undo`. Returns the indexes of those
    /// that could not happen.
    fn replace(&mut self, commands: Vec<String>) -> Vec<usize> {
        let former = self.commands();
        let skipped = self.start_again(commands);
        self.replaced.push(ReplacedCommands { commands: former, opening: self.opening, by: self.done.len() });
        self.opening = self.opening.min(self.done.len());
        skipped
    }

    pub(crate) fn can_undo(&self) -> bool {
        !self.replaced.is_empty() || self.without_last_action().is_some()
    }

    fn undo(&mut self) -> Result<(), String> {
        let last = self.done.iter().rposition(|done| !is_waiting(&done.command));
        // If the user has given no command since the last `from` or `instead`, that replacement is what is
        // taken back.
        let replaced = self.replaced.pop_if(|replaced| last.is_none_or(|last| last < replaced.by));
        let (commands, opening) = match (replaced, last) {
            (Some(ReplacedCommands { commands, opening, .. }), _) => (commands, opening),
            (None, Some(last)) if last >= self.opening => (self.commands()[..last].to_vec(), self.opening),
            (None, _) => {
                let commands = self.without_last_action().ok_or("there is nothing to undo")?;
                let opening = commands.len();
                (commands, opening)
            }
        };
        self.opening = opening;
        self.start_again(commands);
        Ok(())
    }

    /// Returns the commands without the last action, if there is one. A command that ran the clock becomes
    /// `next N`, with the events before it.
    fn without_last_action(&self) -> Option<Vec<String>> {
        let Run { steps, events, .. } = &self.run;
        let index = self.done.iter().rposition(|done| !is_waiting(&done.command) || done.steps < *steps)?;
        let earlier = events[self.done[index].events..].partition_point(|after| after < steps);
        let mut commands = self.commands()[..index].to_vec();
        if earlier > 0 {
            commands.push(format!("next {earlier}"));
        }
        Some(commands)
    }

    /// Cuts the session off after this step. The command that contains the step becomes `next N`, with only
    /// the events up to it.
    fn continue_from(&mut self, step: u64) -> Result<(), String> {
        let kept = self.done.partition_point(|done| done.steps <= step);
        let mut commands = self.commands()[..kept].to_vec();
        let end = self.done.get(kept).map_or(self.run.events.len(), |next| next.events);
        let events =
            kept.checked_sub(1).map_or(&[][..], |last| &self.run.events[self.done[last].events..end]);
        let needed = events.partition_point(|steps| *steps <= step) + 1;
        if kept == self.done.len() && needed >= events.len() {
            return Err(
                "the cluster is at this step already: choose an earlier step in the timeline".to_owned()
            );
        }
        if !events.is_empty()
            && let Some(last) = commands.last_mut()
        {
            *last = format!("next {}", needed.min(events.len()));
        }
        self.replace(commands);
        Ok(())
    }

    /// Delivers a message that never arrived, and executes the other actions as far as they can still happen.
    fn instead(&mut self, number: usize) -> Result<(), String> {
        let Missing { after, was_lost, action, text } =
            self.missing().into_iter().nth(number).ok_or("there is no such message")?;
        let property = self.run.cluster.shown_violation().map(|it| it.property).unwrap_or_default();
        let mut commands: Vec<_> = self.run.actions.iter().map(|line| format!("act {}", line.json)).collect();
        // The delivery goes at index `after`. If the message was lost, it replaces the action that dropped
        // it.
        commands.splice(after..after + usize::from(was_lost), [format!("act {action}")]);
        commands.extend(self.run.cuts.iter().map(|(one, other)| format!("cut {one} {other}")));
        let could_arrive = !self.replace(commands).contains(&after);
        self.told = match self.run.cluster.shown_violation() {
            _ if !could_arrive => format!("{text} cannot arrive then: its receiver is down"),
            Some(now) if now.property == property => {
                format!("{text} arrived, and {property} is still violated")
            }
            Some(now) => format!("{text} arrived, and now {} is violated", now.property),
            None => format!(
                "{text} arrived, and {property} holds: its loss is part of the cause. Continue the run to see whether the property keeps holding"
            ),
        };
        Ok(())
    }
}
