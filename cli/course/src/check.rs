//! Plays a lesson, and sets the facts that it expects beside those of the run.
use std::{collections::BTreeMap, path::Path};

use synod_cli_lessons::{Lesson, Outcome};
use synod_lab_core::Entry;

use crate::{
    commands,
    facts::{Facts, execute},
    never, recording,
};

/// A report lists the events of a lesson, step by step.
#[derive(Debug, Default)]
pub struct Report {
    pub lines: Vec<String>,
    pub mistakes: usize,
}

/// Plays every step and every outcome. `root` is the source tree, which has the recordings and the scenarios.
pub fn check(lesson: &Lesson, entries: &'static [Entry], root: &Path) -> Report {
    let mut report = Report::default();
    let played = match lesson.algorithm {
        Some(_) => play(lesson, entries, root, &mut report),
        None => commands::run(lesson, root, &mut report),
    };
    if let Err(why) = played {
        report.judge(false, &why);
    }
    report
}

fn play(lesson: &Lesson, entries: &'static [Entry], root: &Path, report: &mut Report) -> Result<(), String> {
    let mut session = lesson.open(entries, None)?;
    let mut before = Facts::default();
    for (number, step) in (1..).zip(&lesson.steps) {
        report.lines.push(format!("step {number}: {}", step.commands.join("; ")));
        let executed = execute(&mut session, &step.commands);
        let facts = Facts::of(&mut session)?;
        report.describe(&before, &facts);
        executed?;
        report.captions(&step.captions, &before, &facts);
        // This program has the code without the bug, which must violate nothing.
        let expected = if lesson.mutant.is_some() { None } else { step.violates.as_deref() };
        report.verdict(expected, &facts);
        before = facts;
    }

    for figure in lesson.figures.iter().filter(|it| !(it.labels.is_empty() && it.state.is_empty())) {
        if let Err(why) = crate::figure::draw(lesson, figure, entries) {
            report.judge(false, &format!("the figure {}: {why}", figure.file));
        }
    }

    if lesson.mutant.is_some() {
        recording::check(lesson, &mut session, root, report)?;
    }

    for (number, outcome) in (1..).zip(&lesson.outcomes) {
        report.lines.push(format!("outcome {number}: {}", outcome.commands.join("; ")));
        if let Err(why) = play_outcome(lesson, outcome, entries, report) {
            report.judge(false, &why);
        }
    }

    for text in never::unknown_texts(lesson, entries, root) {
        let remedy = "correct its spelling, or add an outcome in which it occurs";
        report.judge(false, &format!("never: no sample run of this algorithm says {text:?}; {remedy}"));
    }
    Ok(())
}

fn play_outcome(
    lesson: &Lesson,
    outcome: &Outcome,
    entries: &'static [Entry],
    report: &mut Report,
) -> Result<(), String> {
    let mut session = lesson.open(entries, Some(outcome))?;
    for (number, step) in (1..).zip(&lesson.steps) {
        execute(&mut session, &step.commands)
            .map_err(|why| format!("with its settings, step {number}: {why}"))?;
    }

    let before = Facts::of(&mut session)?;
    let executed = execute(&mut session, &outcome.commands);
    let facts = Facts::of(&mut session)?;
    report.describe(&before, &facts);
    executed?;

    let lines = report.lines.len();
    report.captions(&outcome.captions, &before, &facts);
    let captions = new_captions(&before, &facts).concat();
    for part in &outcome.never {
        let found = captions.iter().find(|caption| never::readings(caption).contains(&part.to_lowercase()));
        report.compare("never", &format!("no {part:?}"), found.map_or("none", |it| it), found.is_none());
        if let Some(node) = never::unknown_node(part, &facts) {
            report.judge(false, &format!("never: {part:?} cannot occur, because the cluster has no {node}"));
        }
    }

    let does_nothing = outcome.commands.iter().all(|it| it.starts_with("until ") && facts.now == before.now);
    if !outcome.never.is_empty() && does_nothing {
        report
            .judge(false, "never: only the captions after the opening steps count; add commands under `do`");
    }

    report.in_order("replies", &outcome.replies, &facts.replies);
    report.of_nodes("roles", &outcome.roles, &facts.roles, |found, expected| {
        found.strip_prefix(expected).is_some_and(|rest| rest.is_empty() || rest.starts_with(" ("))
    });
    report
        .of_nodes("data", &outcome.data, &facts.data, |found, expected| end_of(expected, found, 0).is_some());
    if let Some(waiting) = &outcome.waiting {
        let found = &facts.waiting;
        let is_same = waiting.len() == found.len() && found.iter().all(|client| waiting.contains(client));
        report.compare("waiting", &format!("{waiting:?}"), &format!("{found:?}"), is_same);
    }

    if report.lines.len() == lines && outcome.violates.is_none() {
        report.judge(false, "no fact supports the answer; add `roles`, `captions`, `replies` or another one");
    }
    report.verdict(outcome.violates.as_deref(), &facts);
    Ok(())
}

/// Finds a part of a line at or after a byte, and returns where it ends. A part is not blank, and begins and
/// ends outside of numbers, so `x=1` is no part of `x=12`.
fn end_of(part: &str, line: &str, from: usize) -> Option<usize> {
    let is_digit = |it: char| it.is_ascii_digit();
    let splits_number = |at: usize| line[..at].ends_with(is_digit) && line[at..].starts_with(is_digit);
    let mut starts = line[from..].match_indices(part).map(|(start, _)| from + start);
    let start = starts.find(|start| !splits_number(*start) && !splits_number(start + part.len()))?;
    (!part.trim().is_empty()).then_some(start + part.len())
}

/// Returns the captions that a run has gained, in both their forms.
fn new_captions<'a>(before: &Facts, now: &'a Facts) -> [&'a [String]; 2] {
    [since(&before.captions, &now.captions), since(&before.short_captions, &now.short_captions)]
}

/// Returns what a list has gained. A command such as `undo` may also shorten it.
fn since<'a>(before: &[String], now: &'a [String]) -> &'a [String] {
    &now[before.iter().zip(now).take_while(|(old, new)| old == new).count()..]
}

impl Report {
    pub(crate) fn judge(&mut self, is_right: bool, text: &str) {
        self.mistakes += usize::from(!is_right);
        self.lines.push(format!("  {} {text}", if is_right { '✓' } else { '✗' }));
    }

    pub(crate) fn compare(&mut self, key: &str, expected: &str, found: &str, is_right: bool) {
        self.judge(is_right, &format!("{key}: expected {expected}, found {found}"));
    }

    /// Expects each part after the end of the part before it, in the same line or a later one.
    pub(crate) fn in_order(&mut self, key: &str, parts: &[String], lines: &[String]) {
        let mut line = 0;
        let mut column = 0;
        for part in parts {
            let place = (line..lines.len()).find_map(|number| {
                let from = if number == line { column } else { 0 };
                Some((number, end_of(part, &lines[number], from)?))
            });
            let found = place.map_or("none, in this order", |(number, _)| lines[number].trim());
            self.compare(key, &format!("{part:?}"), found, place.is_some());
            if let Some(end) = place {
                (line, column) = end;
            }
        }
    }

    /// Expects the parts in one form of the captions. If neither has them all, the report is about the one
    /// that has more.
    fn captions(&mut self, parts: &[String], before: &Facts, facts: &Facts) {
        let mistakes = |lines: &&[String]| {
            let mut trial = Report::default();
            trial.in_order("captions", parts, lines);
            trial.mistakes
        };
        let [shown, short] = new_captions(before, facts);
        self.in_order("captions", parts, std::cmp::min_by_key(shown, short, mistakes));
    }

    fn of_nodes(
        &mut self,
        key: &str,
        expected: &BTreeMap<String, String>,
        found: &BTreeMap<String, String>,
        fits: fn(&str, &str) -> bool,
    ) {
        for (node, expected) in expected {
            let found = found.get(node);
            let is_right = found.is_some_and(|found| fits(found, expected));
            let found = found.map_or("nothing for this node", |found| found);
            self.compare(&format!("{key}.{node}"), &format!("{expected:?}"), found, is_right);
        }
    }

    fn verdict(&mut self, expected: Option<&str>, facts: &Facts) {
        let found = facts.violation.as_ref().map(|(property, _)| property.as_str());
        if found.is_none()
            && let Some(ended) = &facts.ended
        {
            self.judge(false, ended);
        }
        if expected.is_some() || found.is_some() {
            self.compare(
                "violates",
                expected.unwrap_or("nothing"),
                found.unwrap_or("nothing"),
                expected == found,
            );
        }
    }

    /// Lists what has happened since the facts before, and the state after it.
    fn describe(&mut self, before: &Facts, facts: &Facts) {
        let roles: Vec<_> = facts.roles.iter().map(|(node, role)| format!("{node} {role}")).collect();
        let data: Vec<_> = facts.data.iter().map(|(node, rows)| format!("{node}: {rows}")).collect();
        let verdict = match &facts.violation {
            Some((property, why)) => format!("{property} is violated: {}", why.lines().next().unwrap_or("")),
            None => format!("these hold: {}", facts.held.join(", ")),
        };
        for (label, texts) in [
            ("caption", since(&before.captions, &facts.captions)),
            ("reply", since(&before.replies, &facts.replies)),
            ("now", &[facts.now.to_string()]),
            ("roles", &[roles.join("; ")]),
            ("data", &data),
            ("waiting", &[facts.waiting.join(", ")]),
            ("in flight", &[facts.flights.join("; ")]),
            ("timers", &[facts.timers.join("; ")]),
            ("verdict", &[verdict]),
        ] {
            let texts = texts.iter().filter(|text| !text.is_empty());
            self.lines.extend(texts.map(|text| format!("    {label:<10}{text}")));
        }
    }
}
