//! Prints the verdict on each property of a spec, as text and as JSON.
use serde_json::{Value as Json, json};
use synod_tla::{PropertyVerdict, Report, Status};

pub(crate) fn word_and_reason(status: &Status) -> (&'static str, Option<&str>) {
    match status {
        Status::Holds => ("holds", None),
        Status::Violated => ("violated", None),
        Status::NotChecked(reason) => ("not-checked", Some(reason)),
        _ => ("not-checked", None),
    }
}

pub(crate) fn json(verdicts: &[PropertyVerdict]) -> Json {
    let entry = |it: &PropertyVerdict| match word_and_reason(&it.status) {
        (verdict, None) => json!({ "property": it.property, "verdict": verdict }),
        (verdict, Some(reason)) => json!({ "property": it.property, "verdict": verdict, "reason": reason }),
    };
    verdicts.iter().map(entry).collect()
}

/// Prints one line for all properties with the same verdict and reason.
pub(crate) fn print(verdicts: &[PropertyVerdict]) {
    for (index, first) in verdicts.iter().enumerate() {
        let is_alike = |it: &&PropertyVerdict| it.status == first.status;
        if verdicts[..index].iter().any(|it| is_alike(&it)) {
            continue;
        }
        let names: Vec<_> = verdicts.iter().filter(is_alike).map(|it| &*it.property).collect();
        let (word, reason) = word_and_reason(&first.status);
        let reason = reason.map_or(String::new(), |reason| format!(" ({reason})"));
        println!("  {:12} {}{reason}", word.replace('-', " "), names.join(", "));
    }
}

pub(super) fn print_with_actions(report: &Report) {
    print(&report.verdicts);
    if let Some(actions) = report.never_fired.as_ref().filter(|actions| !actions.is_empty()) {
        println!("  {:12} {}", "never fired", actions.join(", "));
    }
}

/// Prints the remarks that precede a verdict.
pub(super) fn print_remarks(report: &Report) {
    print_output(&report.printed);
    if let Some(refusal) = &report.refusal {
        println!("{refusal}; TLC checked the model");
    }
    print_notes(&report.notes, &report.warnings);
}

pub(crate) fn print_notes(notes: &[String], warnings: &[String]) {
    for note in notes {
        eprintln!("note: {note}");
    }
    for warning in warnings {
        eprintln!("warning: {warning}");
    }
}

/// Prints the values of the spec's `Print` and `PrintT`.
pub(super) fn print_output(printed: &[String]) {
    for value in printed {
        println!("{value}");
    }
}
