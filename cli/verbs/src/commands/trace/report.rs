//! The verdict on a program's logs, after notes on all that is missing or was not understood.
use synod_cli_logs::{
    logs::{Logs, Remark},
    merge::Merged,
};
use synod_lab_core::styles::count;
use synod_protocol::verdicts::Verdict;

use crate::commands::grouped;

/// The report names this many lines or processes of each kind.
const MAX_NAMED: usize = 20;

/// A note names this many files.
const MAX_FILES: usize = 4;

pub(super) fn verdict(merged: &Merged) -> Verdict {
    let Merged { logs, wrong, .. } = merged;
    if !wrong.is_empty() && !may_be_misread(logs) {
        let clocks = count(wrong.len() as u64, "clock");
        return Verdict::Violated(format!("{clocks} cannot be right, unless the logs mix several runs"));
    }

    let unread = logs.unread().count();
    if unread > 0 {
        let lines = count(unread as u64, "line");
        return Verdict::NotChecked(format!(
            "with {lines} not understood; correct or remove them, or use --field or --regex"
        ));
    }
    Verdict::holds_unless_unchecked(unexplained_fall(merged))
}

/// Writes the notes and the verdict to stderr.
pub(super) fn report(merged: &Merged, verdict: &Verdict) {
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
    match verdict {
        Verdict::Violated(why) => {
            let explanations = wrong.iter().map(|(step, wrong)| merged.explain(*step, *wrong));
            print_first(explanations, "clocks cannot be right");
            eprintln!("✗ {events}: {why}");
        }
        Verdict::NotChecked(why) => eprintln!("? {events}: no verdict, {why}"),
        _ => eprintln!("✓ {events}: no clock contradicts another"),
    }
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

    print_first(missing_events(merged).into_iter(), "processes lack events");
    if merged.repeated > 0 {
        eprintln!("note: events that are in two files count once: {}", merged.repeated);
    }
}

/// Names an event that stands below one with a higher counter. If the logs have all counters between the two,
/// the lines are only out of order.
fn unexplained_fall(merged: &Merged) -> Option<String> {
    let logs = &merged.logs;
    let mut events = Vec::from_iter(&logs.events);
    events.sort_unstable_by_key(|event| (event.process, event.line));

    for pair in events.windows(2) {
        let (above, below) = (pair[0], pair[1]);
        let process = below.process;
        if (above.process, above.line.file) != (process, below.line.file) || above.counter <= below.counter {
            continue;
        }
        let logged = merged.logged((process, above.counter)) - merged.logged((process, below.counter));
        if (logged as u64) < above.counter - below.counter {
            return Some(format!(
                "because the counter of {} falls from {} to {} at {}, and the logs lack events between the two; \
                 correct the counter, or sort the events if they are only out of order",
                logs.names[process],
                above.counter,
                below.counter,
                logs.place(below.line)
            ));
        }
    }
    None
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
