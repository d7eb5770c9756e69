//! Reports a check, as text for people and as JSON for programs.
use std::{path::PathBuf, time::Duration};

use serde_json::{Value, json};
use synod_lab_core::{
    Subject,
    commands::{program, shell_quote},
    counterexample::MAX_ROWS,
    explore::{CheckReport, Found, Listed, Sampled},
    protocol::verdicts::{Verdict, Verdicts},
    styles::{BAD, DIM, GOOD, UNSURE, count},
    verdict::LIVENESS,
};
use synod_model_check::{ASSERTION, Counts, Engine, NO_ASSERTION_FAILS};
use synod_simulator::Config;

use crate::{
    commands::{grouped, verdict},
    exit::Exit,
};

/// The result of a check, with its files and its speed.
pub(super) struct Report {
    pub(super) algorithm: &'static str,
    /// The scope to explore after this one.
    pub(super) next: Option<Listed>,
    pub(super) exploration: CheckReport,
    pub(super) engine: Engine,
    /// The event that `--show` names.
    pub(super) show: Option<String>,
    /// Pairs of a replay file and its HTML timeline: first for the violation, then for `--show`.
    pub(super) files: Vec<PathBuf>,
    pub(super) elapsed: Duration,
    pub(super) was_interrupted: bool,
    /// The memory limit in words, if the search stopped at it.
    pub(super) memory_limit: Option<String>,
}

impl Report {
    fn engine(&self) -> &'static str {
        match self.engine {
            Engine::Bfs => "bfs",
            Engine::Dfs { symmetry: false } => "dfs",
            Engine::Dfs { symmetry: true } => "dfs with symmetry",
            Engine::Simulation { .. } => "simulation",
        }
    }

    /// Returns the bounds, followed by the properties that could not be checked.
    fn bounds(&self) -> String {
        let mut text = self.exploration.bounds.clone();
        for (property, reason) in &self.exploration.unchecked {
            text += &format!("; not checked: {property}, because {reason}");
        }
        text
    }

    fn is_exhausted(&self) -> bool {
        self.exploration.is_exhausted && !self.was_interrupted
    }

    fn verdict(&self) -> Verdict {
        if self.was_interrupted && self.exploration.found.is_none() {
            return Verdict::NotChecked("the search was interrupted".to_owned());
        }
        self.exploration.verdict()
    }

    pub(super) fn exit(&self) -> Exit {
        match Exit::from(&self.verdict()) {
            Exit::Inconclusive if self.was_interrupted => Exit::Interrupted,
            exit => exit,
        }
    }

    /// Returns the properties of the algorithm's runs that this scope leaves out.
    fn left_to_sweeps(&self, subject: &Subject) -> Vec<&'static str> {
        let node =
            (subject.default_node_settings)(&Config { nodes: self.exploration.nodes, ..Config::new(0) });
        let all = (subject.property_names)(&node);
        let verdicts = self.exploration.verdicts();
        all.into_iter().chain([LIVENESS]).filter(|name| verdicts.get(name).is_none()).collect()
    }

    fn verdicts(&self, subject: &Subject) -> Verdicts {
        let mut verdicts = self.exploration.verdicts();
        for name in self.left_to_sweeps(subject) {
            verdicts.set(name, Verdict::NotChecked("this scope does not check it; sweeps do".to_owned()));
        }
        verdicts
    }

    /// Formats the speed. It goes to stderr, because it differs between runs.
    pub(super) fn pace(&self) -> String {
        let seconds = self.elapsed.as_secs_f64().max(1e-9);
        let CheckReport { counts, sampled, .. } = self.exploration;
        let steps = counts.generated + sampled.untimed_steps + sampled.walk_steps;
        format!("{seconds:.1} s, {} steps a second", grouped((steps as f64 / seconds) as u64))
    }

    pub(super) fn text(&self, subject: &Subject) -> String {
        let explored = &self.exploration;
        let Counts { generated, unique, depth } = explored.counts;
        let states = match self.engine {
            // Random walks keep no list of states, so a state is counted each time that a walk comes to it.
            Engine::Simulation { .. } => format!("{} states of random walks", grouped(unique)),
            _ => format!("{} states", grouped(unique)),
        };
        let mut lines = vec![
            format!("{} · scope {}: {}", self.algorithm, explored.scope, explored.about),
            format!("  bounds     {}", self.bounds()),
            format!(
                "  explored   {states}, {} steps between them, depth {depth}, by {}",
                grouped(generated),
                self.engine()
            ),
        ];
        if explored.sampled != Sampled::default() {
            lines.push(format!("  sampled    {}", explored.sampled));
        }

        let always =
            explored.always.iter().map(|name| if *name == ASSERTION { NO_ASSERTION_FAILS } else { name });
        lines.push(format!("  always     {}", always.collect::<Vec<_>>().join(" · ")));
        lines.push(format!("  unchecked  {} (sweeps check these)", self.left_to_sweeps(subject).join(" · ")));

        let names = |did: bool| {
            let those =
                explored.sometimes.iter().filter(|about| about.did == did).map(|about| match about.depth {
                    Some(depth) => format!("{} (depth {depth})", about.name),
                    None => about.name.to_owned(),
                });
            those.collect::<Vec<_>>().join(" · ")
        };
        lines.push(format!("  sometimes  {}", names(true)));
        if explored.sometimes.iter().any(|about| !about.did) {
            lines.push(format!("  never      {}", names(false)));
        }
        if explored.found.is_none() && !explored.calls_never_made.is_empty() {
            lines.push(format!("  not called {}", explored.calls_never_made.join(" · ")));
        }
        lines.push(String::new());

        if let Some(shown) = &explored.shown {
            lines.extend(shown.headline(None));
            lines.push(String::new());
            lines.extend(shown.diagram(subject, MAX_ROWS).0);
            self.add_replay_hint(self.files.len().saturating_sub(2), &mut lines);
            lines.push(String::new());
        } else if let Some(event) = &self.show {
            lines.push(format!("  no path is shown: {event} did not occur"));
            lines.push(String::new());
        }

        match (&explored.found, self.verdict()) {
            (Some(found), _) => self.describe_violation(subject, found, &mut lines),
            (None, Verdict::NotChecked(why)) if self.is_exhausted() => {
                lines.push(format!("{UNSURE}? inconclusive{UNSURE:#}: {why}"));
            }
            (None, Verdict::Holds) => self.describe_success(&mut lines),
            (None, _) => self.describe_incomplete(&mut lines),
        }
        lines.join("\n") + "\n"
    }

    fn describe_success(&self, lines: &mut Vec<String>) {
        let verdicts = self.exploration.verdicts();
        let left_out = verdicts.not_checked();
        for (names, reason) in &left_out {
            lines.push(format!("{DIM}- not checked{DIM:#}: {names}: {reason}"));
        }

        let holds = if left_out.is_empty() { "holds" } else { "the rest holds" };
        lines.push(format!("{GOOD}✓ {holds}{GOOD:#} in every state within these bounds"));
        if let Some(Listed { name, about, .. }) = &self.next {
            lines.push(format!(
                "  next       {} check {} --scope {name} ({about})",
                program(),
                self.algorithm
            ));
        }
    }

    /// Says how far the exhaustive search has come.
    fn describe_incomplete(&self, lines: &mut Vec<String>) {
        let why = if self.was_interrupted { "interrupted" } else { "search incomplete" };
        lines.push(format!("{UNSURE}? {why}{UNSURE:#}: no violation in the explored states"));
        if let Some(limit) = &self.memory_limit {
            lines.push(format!("  stopped    at {limit}, which --memory sets"));
        }

        let CheckReport { counts: Counts { depth, .. }, sampled, .. } = self.exploration;
        if self.engine == Engine::Bfs && depth > 1 {
            lines.push(format!("  covered    every path of up to {}", count(depth - 1, "action")));
            let sampling =
                if sampled == Sampled::default() { "--look-further to sample deeper runs, " } else { "" };
            lines.push(format!("  next       {sampling}a higher limit, or a smaller --budget"));
        }
    }

    fn describe_violation(&self, subject: &Subject, found: &Found, lines: &mut Vec<String>) {
        let Found { counterexample, depth, can_be_replayed, sampled_by } = found;
        let message = counterexample.violation.message();
        let actions = count(counterexample.actions().len() as u64, "action");
        lines.push(format!("{BAD}✗ {}{BAD:#}: {message}", counterexample.violation.heading()));
        lines.push(format!("  {actions}; the checker found it at depth {depth}"));
        lines.push(match sampled_by {
            Some(kind) => {
                format!("  found in {kind}, which keeps to the fault model and not to these bounds")
            }
            None => "  found within these bounds".to_owned(),
        });
        lines.push(String::new());
        lines.extend(counterexample.diagram(subject, MAX_ROWS).0);
        if !can_be_replayed {
            lines.push(
                "  a replay does not reproduce it: only the model checker checks this property, or one of the two has a bug"
                    .into(),
            );
        }
        self.add_replay_hint(0, lines);
    }

    /// Adds the command that plays this one of the files, and the timeline that lies beside it.
    fn add_replay_hint(&self, index: usize, lines: &mut Vec<String>) {
        if let Some([file, film]) = self.files.get(index..index + 2) {
            lines.push(String::new());
            lines.push(format!("  {} replay {}", program(), shell_quote(&file.display().to_string())));
            lines.push(format!("  timeline: {}", film.display()));
        }
    }

    /// Returns the report as JSON.
    pub(super) fn json(&self, subject: &Subject) -> Value {
        let explored = &self.exploration;
        let sometimes = explored
            .sometimes
            .iter()
            .map(|about| json!({ "name": about.name, "came_about": about.did, "depth": about.depth }));
        let document = json!({
            "schema": "synod.check/1",
            "algorithm": self.algorithm,
            "scope": explored.scope,
            "nodes": explored.nodes,
            "budget": Value::from_iter(explored.budget.iter().copied()),
            "bounds": self.bounds(),
            "engine": self.engine(),
            "states": explored.counts.unique,
            "steps": explored.counts.generated,
            "depth": explored.counts.depth,
            "exhausted": self.is_exhausted(),
            "walk_steps": explored.sampled.walk_steps,
            "untimed_steps": explored.sampled.untimed_steps,
            "reached_memory_limit": self.memory_limit.is_some(),
            "calls_never_made": explored.calls_never_made,
            "always": explored.always,
            "properties": self.verdicts(subject),
            "sometimes": sometimes.collect::<Vec<_>>(),
            "violation": explored.found.as_ref().map(|found| json!({
                "property": found.counterexample.violation.property,
                "story": found.counterexample.violation.message(),
                "depth": found.depth,
                "actions": found.counterexample.actions().len(),
                "sampled_by": found.sampled_by.map(|kind| kind.to_string()),
                "replayable": found.can_be_replayed,
            })),
            "files": self.files,
        });
        verdict::added_to(document, &self.verdict())
    }
}
