//! The list of a session's commands, and the ways to go back in it.
//!
//! Going back boots a new cluster and executes a changed list. A command such as `until` covers many events
//! of the clock (arrivals, timeouts and calls), and each event adds steps to the trace.
use std::{collections::BTreeSet, rc::Rc};

use synod_film::{Film, Partition};
use synod_lab_core::{
    Counterexample, RunDefaults, Subject,
    counterexample::Schedule,
    settings::Settings,
    stage::{AutoSteps, Missing},
};
use synod_simulator::Fault;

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
    /// What the session has from a file, if it began with one.
    file: Option<Rc<File>>,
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

/// The run in a file. `file 17` stands for the first 17 of its commands, which would be too long for an
/// address.
struct File {
    commands: Vec<String>,
    partition: Option<Partition>,
    /// The faults that fit its violation, and that no action shows.
    faults: BTreeSet<Fault>,
}

/// A list of commands that `from` or `instead` has replaced.
struct ReplacedCommands {
    commands: Vec<String>,
    /// The `from` or `instead` that replaced them.
    cause: String,
    /// The length of the replacement.
    by: usize,
}

/// The clock runs by itself, so `until` is not a command that the user would take back.
pub(crate) fn is_waiting(command: &str) -> bool {
    command.starts_with("until ")
}

impl Session {
    /// Begins after the actions of this run, each of which can be taken back. A partition behind its violation
    /// becomes cut links.
    pub fn open(subject: &'static Subject, opened: Counterexample) -> Session {
        let commands = opened.actions().iter().map(|line| format!("act {}", line.json)).collect();
        let mut session = Session::boot(subject, opened);
        session.execute_all(commands);

        let film = session.film_with_hidden_faults();
        let partition = film.as_ref().and_then(Film::partition).cloned();
        let faults = film.map(|film| film.hidden_faults().clone()).unwrap_or_default();
        if let Some(Partition { after, sides: [one_side, other_side] }) = &partition {
            let place = session.done.partition_point(|done| done.steps <= *after);
            let mut commands = session.commands();
            for one in one_side {
                commands.splice(place..place, other_side.iter().map(|other| format!("cut {one} {other}")));
            }
            session.start_again(commands);
        }

        session.file = Some(Rc::new(File { commands: session.commands(), partition, faults }));
        session
    }

    fn boot(subject: &'static Subject, opened: Counterexample) -> Session {
        Session {
            run: Run::boot(subject, &opened),
            opened,
            done: Vec::new(),
            file: None,
            replaced: Vec::new(),
            told: String::new(),
            differs: None,
            offers_test: true,
        }
    }

    /// Returns a session of the same cluster and file, before any command.
    pub(crate) fn anew(&self) -> Session {
        let file = self.file.clone();
        Session {
            file,
            differs: self.differs.clone(),
            ..Session::boot(self.run.subject, self.opened.clone())
        }
    }

    fn film_with_hidden_faults(&mut self) -> Option<Film> {
        if self.run.cluster.violation().is_none() || !self.opened.is_without_times() {
            return None;
        }
        Some(self.film()?.with_hidden_faults(self.run.subject.faults))
    }

    /// Returns the faults that no step shows: those of the user, and those of the file if all of it has run.
    pub(crate) fn hidden_faults(&self) -> BTreeSet<Fault> {
        match &self.file {
            Some(file) if self.shared_with_file(&self.commands()) == file.commands.len() => {
                &file.faults | &self.run.faults
            }
            _ => self.run.faults.clone(),
        }
    }

    /// Describes the partition behind the file's violation, while the session is within the file and has it.
    pub(crate) fn partition_in_force(&self) -> Option<String> {
        let partition = self.file.as_ref()?.partition.as_ref()?;
        let is_in_force =
            !self.run.cuts.is_empty() && self.shared_with_file(&self.commands()) == self.done.len();
        is_in_force.then(|| partition.in_words())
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
        Ok(Session::boot(subject, run.with_actions(Vec::new())))
    }

    /// Executes commands from the page, one on each line, up to the first that fails. Returns the state, or
    /// the failure.
    ///
    /// Beside those of `command.rs`, `undo` takes back the user's last command and the time since, or one
    /// action if the user has given none. `from 17` takes back all that came after that step, and `instead 0`
    /// delivers the first of the messages that never arrived. `file 17` executes the beginning of the file.
    pub fn order(&mut self, lines: &str) -> Answer {
        self.told.clear();

        let mut done = Ok(());
        for line in lines.lines() {
            done = match line.split_once(' ') {
                None if line == "undo" => self.undo(),
                Some(("from", step)) if let Ok(step) = step.parse() => self.continue_from(step),
                Some(("instead", number)) if let Ok(number) = number.parse() => self.instead(number),
                Some(("file", count)) if let Ok(count) = count.parse() => self.execute_file(count),
                _ => self.execute(line),
            };
            if done.is_err() {
                break;
            }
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

    /// Returns the commands that lead a new session to this one, with all that undo can take back.
    pub(crate) fn history(&self) -> Vec<String> {
        let mut history = Vec::new();
        let mut listed = 0;
        for ReplacedCommands { commands, cause, by } in &self.replaced {
            history.extend_from_slice(&commands[listed..]);
            history.push(cause.clone());
            listed = *by;
        }
        history.extend_from_slice(&self.commands()[listed..]);

        if self.file.is_some() {
            let count = self.shared_with_file(&history);
            history.splice(..count, [format!("file {count}")]);
        }
        history
    }

    /// Counts the first commands that are those of the file.
    fn shared_with_file(&self, commands: &[String]) -> usize {
        let of_file = self.file.iter().flat_map(|file| &file.commands);
        of_file.zip(commands).take_while(|(one, other)| one == other).count()
    }

    fn execute_file(&mut self, count: usize) -> Result<(), String> {
        let file = self.file.clone().ok_or(
            "this link continues a file: run `synod play FILE`, and put the link's part from # on after its address",
        )?;
        match file.commands.get(..count) {
            Some(commands) if self.done.is_empty() => {
                self.execute_all(commands.to_vec());
                Ok(())
            }
            _ => Err("this link continues another file, or it is damaged".to_owned()),
        }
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
        if is_request && self.run.cluster.violation().is_some_and(|unfit| unfit.property == NO_HISTORY) {
            self.start_again(self.commands());
            return Err(
                "the checker needs each value to be written only once: write another value".to_owned()
            );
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
        let follows_replacement = self.replaced.last().is_some_and(|replaced| replaced.by == self.done.len());
        match self.done.last_mut() {
            Some(last) if is_waiting(&last.command) && is_waiting(text) && !follows_replacement => {
                last.command = now;
            }
            _ => self.done.push(ExecutedCommand {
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
    fn replace(&mut self, cause: String, commands: Vec<String>) -> Vec<usize> {
        let former = self.commands();
        let skipped = self.start_again(commands);
        self.replaced.push(ReplacedCommands { commands: former, cause, by: self.done.len() });
        skipped
    }

    pub(crate) fn can_undo(&self) -> bool {
        !self.replaced.is_empty() || self.without_last_action().is_some()
    }

    fn undo(&mut self) -> Result<(), String> {
        let last = self.last_of_user();
        // If the user has given no command since the last `from` or `instead`, that replacement is what is
        // taken back.
        let replaced = self.replaced.pop_if(|replaced| last.is_none_or(|last| last < replaced.by));
        let commands = match (replaced, last) {
            (Some(replaced), _) => replaced.commands,
            (None, Some(last)) => self.commands()[..last].to_vec(),
            (None, None) => self.without_last_action().ok_or("there is nothing to undo")?,
        };
        self.start_again(commands);
        Ok(())
    }

    /// Returns the index of the user's last command. Only the commands decide that, so a link has the same undo
    /// as the page that wrote it. The user has merely watched a file, the clock, and clients that ran from the
    /// start.
    fn last_of_user(&self) -> Option<usize> {
        let commands = self.commands();
        let watched = self.shared_with_file(&commands).max(usize::from(*commands.first()? == "clients on"));
        let is_of_user = |command: &str| !is_waiting(command) && !command.starts_with("next ");
        (watched..commands.len()).rfind(|index| is_of_user(&commands[*index]))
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
        self.replace(format!("from {step}"), commands);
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
        let could_arrive = !self.replace(format!("instead {number}"), commands).contains(&after);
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
