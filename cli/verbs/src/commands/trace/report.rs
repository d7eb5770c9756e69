//! The verdict on a program's logs, after notes on all that was guessed, is missing or was not understood.
use std::collections::BTreeMap;

use synod_lab_core::styles::count;

use super::{
    logs::{Logs, Remark},
    merge::Merged,
};
use crate::{commands::grouped, exit::Exit};

/// The report names this many lines or processes of each kind.
const MAX_NAMED: usize = 20;

/// A note names this many files.
const MAX_FILES: usize = 4;

/// Writes the notes and the verdict to stderr.
pub(super) fn report(merged: &Merged) -> Exit {
    let Merged { logs, wrong, .. } = merged;
    print_notes(merged);

    let unread = Vec::from_iter(logs.unread());
    let reasons = unread.iter().map(|(line, why)| format!("{}: not understood: {why}", logs.place(*line)));
    print_first(reasons, "lines were not understood");

    let processes = merged.steps_of.iter().filter(|steps| !steps.is_empty()).count();
    let events = format!(
        "{} of {processes} {}",
        count(logs.events.len() as u64, "event"),
        if processes == 1 { "process" } else { "processes" }
    );
    if !wrong.is_empty() && !may_be_misread(logs) {
        print_first(
            wrong.iter().map(|(step, wrong)| merged.explain(*step, *wrong)),
            "clocks cannot be right",
        );
        let clocks = count(wrong.len() as u64, "clock");
        eprintln!("✗ {events}: {clocks} cannot be right, unless the logs mix several runs");
        return Exit::Violated;
    }
    if !unread.is_empty() {
        let lines = count(unread.len() as u64, "line");
        eprintln!(
            "? {events}: no verdict, with {lines} not understood; correct or remove them, or use --field or --regex"
        );
        return Exit::Inconclusive;
    }
    eprintln!("✓ {events}: no clock contradicts another");
    Exit::Holds
}

/// Returns whether half of a file's events were not understood. The others are then no evidence either.
pub(super) fn may_be_misread(logs: &Logs) -> bool {
    let mut unread = vec![0; logs.files.len()];
    for (line, _) in logs.unread() {
        unread[line.file] += 1;
    }
    logs.events_per_file().into_iter().zip(unread).any(|(events, unread)| (1..=unread).contains(&events))
}

fn print_notes(merged: &Merged) {
    let logs = &merged.logs;
    for (note, files) in &logs.file_notes {
        let mut names = Vec::from_iter(files.iter().take(MAX_FILES).map(|file| logs.files[*file].clone()));
        if files.len() > MAX_FILES {
            names.push(format!("and {} more", files.len() - MAX_FILES));
        }
        eprintln!("note: {}: {note}", names.join(", "));
    }

    let places =
        |kind: Remark| Vec::from_iter(logs.remarks.iter().filter(|it| it.remark == kind).map(|it| it.line));
    let torn = places(Remark::Torn).into_iter();
    print_first(
        torn.map(|line| format!("note: {}: a cut line is left out", logs.place(line))),
        "lines are cut",
    );
    for (kind, note) in [
        (Remark::Stray, "lines with nothing like a clock are left out"),
        (Remark::NoClock, "JSON lines without a clock are left out"),
        (Remark::Quote, "clocks that stand in the place of a text are taken for texts"),
        (Remark::Banner, "`===` lines after which no process counts again begin no execution"),
    ] {
        let lines = places(kind);
        if let Some(first) = lines.first() {
            eprintln!("note: {note}: {}, the first at {}", grouped(lines.len() as u64), logs.place(*first));
        }
    }

    print_first(falling_counters(logs).into_iter(), "counters fall");
    print_first(missing_events(merged).into_iter(), "processes lack events");
    if merged.repeated > 0 {
        eprintln!("note: events that are in two files count once: {}", merged.repeated);
    }
}

/// Names, for each file and process, the first event that stands below one with a higher counter.
fn falling_counters(logs: &Logs) -> Vec<String> {
    let mut events = Vec::from_iter(logs.events.iter().filter(|event| event.counter > 0));
    events.sort_unstable_by_key(|event| (event.process, event.line));

    let mut notes = BTreeMap::new();
    for in_file in events.chunk_by(|one, next| (one.process, one.line.file) == (next.process, next.line.file))
    {
        let mut falls = in_file.windows(2).filter(|pair| pair[1].counter < pair[0].counter);
        let Some([above, below]) = falls.next() else { continue };
        let note = format!(
            "note: {}: the counter of {} falls from {} to {} ({} in this file); the lines are out of order, or a \
             counter is wrong",
            logs.place(below.line),
            logs.names[below.process],
            above.counter,
            below.counter,
            count(1 + falls.count() as u64, "fall")
        );
        notes.insert((below.line, below.process), note);
    }
    notes.into_values().collect()
}

/// Names the processes of which the clocks count more events than the logs have.
fn missing_events(merged: &Merged) -> Vec<String> {
    let mut notes = Vec::new();
    for (process, name) in merged.logs.names.iter().enumerate() {
        let logged = merged.steps_of[process].len() as u64;
        let counted = merged.highest[process];
        if logged < counted {
            notes.push(format!(
                "note: the clocks count {} of {name}, and the logs have {logged}",
                count(counted, "event")
            ));
        }
    }
    notes.sort();
    notes
}

fn print_first(lines: impl ExactSizeIterator<Item = String>, what: &str) {
    let more = lines.len().saturating_sub(MAX_NAMED);
    for line in lines.take(MAX_NAMED) {
        eprintln!("{line}");
    }
    if more > 0 {
        eprintln!("… {} more {what}", grouped(more as u64));
    }
}
