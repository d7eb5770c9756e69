//! `synod conform --spec`: validates any program's log against the user's spec, and prints the verdict as text or JSON.
use std::{fs::File, io, path::Path};

use anstream::{eprintln, println};
use serde_json::{Map, Value as Json, json};
use synod_tla::{LogError, LogOptions, LogReport, Module, RejectedLine, Status, validate_log};

use super::ConformArgs;
use crate::{
    commands::{progress_bar, ticking},
    exit::Exit,
    spec::{exit_of, verdicts},
};

/// The text cuts the value of a variable after this many characters. The JSON has all of it.
const MAX_VALUE: usize = 300;

pub(super) fn conform(args: &ConformArgs, spec: &Path) -> Exit {
    let report = match validate(args, spec) {
        Ok(report) => report,
        Err(error) => return without_verdict(args, &error),
    };
    let exit = match report.status {
        Status::Holds => Exit::Holds,
        Status::Violated => Exit::Violated,
        _ => Exit::Inconclusive,
    };
    if args.json {
        println!("{:#}", document(&report, exit));
    } else {
        print(&report, spec);
    }
    exit
}

fn validate(args: &ConformArgs, spec: &Path) -> Result<LogReport, LogError> {
    let module = Module::find(spec, args.cfg.as_deref())?;
    let mut options = LogOptions::default().unlogged(args.unlogged.iter().map(|it| it.trim()));
    options.max_states = args.max_states.map_or(options.max_states, usize::from);
    let (log, length): (Box<dyn io::Read + Send>, _) = if is_stdin(args) {
        (Box::new(io::stdin()), None)
    } else {
        let file = File::open(&args.trace)?;
        let length = file.metadata().ok().filter(|it| it.is_file()).map(|it| it.len());
        (Box::new(file), length)
    };
    let template = match length {
        Some(_) => "{spinner} {elapsed_precise} {bytes} of {total_bytes} validated",
        None => "{spinner} {elapsed_precise} {bytes} validated",
    };
    let bar = ticking(progress_bar(length, template));
    let report = validate_log(&module, bar.wrap_read(log), &options);
    bar.finish_and_clear();
    report
}

fn is_stdin(args: &ConformArgs) -> bool {
    args.trace == Path::new("-")
}

fn without_verdict(args: &ConformArgs, error: &LogError) -> Exit {
    let exit = match error {
        LogError::Spec(error) => exit_of(error),
        LogError::Unreadable(_) => Exit::Environment,
        LogError::Limit { .. } => Exit::Inconclusive,
        _ => Exit::Usage,
    };
    let text = match error {
        LogError::Spec(_) => error.to_string(),
        _ if is_stdin(args) => format!("stdin: {error}"),
        _ => format!("{}: {error}", args.trace.display()),
    };
    if args.json {
        println!(
            "{:#}",
            json!({ "exit": exit as u8, "verdict": "not-checked", "error": text, "line": error.line() })
        );
    } else {
        eprintln!("error: {text}");
    }
    exit
}

fn print(report: &LogReport, spec: &Path) {
    verdicts::print_notes(&report.notes, &report.warnings);
    let steps = if report.steps == 1 { "1 step".into() } else { format!("{} steps", report.steps) };
    match (&report.status, &report.misfit) {
        (Status::NotChecked(reason), None) => println!("not checked: {reason}"),
        (Status::NotChecked(reason), Some(RejectedLine { line, why, .. })) => {
            println!("not checked: {reason}\n  stopped at line {line}, after {steps}: {why}");
        }
        (_, Some(RejectedLine { line, why, .. })) => {
            println!("REJECTED at line {line}, after {steps}: {why}")
        }
        (_, None) => println!("accepted: the log is a behaviour of {} with {steps}", spec.display()),
    }
    if let Some(misfit) = &report.misfit {
        misfit.details.iter().for_each(|line| println!("  {line}"));
        for (index, (name, value)) in misfit.state.iter().enumerate() {
            let cut = if value.chars().nth(MAX_VALUE).is_some() { "…" } else { "" };
            println!("  {:12} {name} = {value:.MAX_VALUE$}{cut}", if index == 0 { "in state" } else { "" });
        }
    }
    verdicts::print(&report.verdicts);
    if report.most_states > 1 {
        println!("  {:12} up to {} were possible at one line", "states", report.most_states);
    }
    if report.status == Status::Holds && !report.never_taken.is_empty() {
        println!("  {:12} {}", "never taken", report.never_taken.join(", "));
    }
}

fn document(report: &LogReport, exit: Exit) -> Json {
    let (verdict, reason) = verdicts::word_and_reason(&report.status);
    let misfit = report.misfit.as_ref().map(|it| {
        let state: Map<_, _> = it.state.iter().map(|(name, value)| (name.clone(), json!(value))).collect();
        json!({ "line": it.line, "why": it.why, "details": it.details, "state": state })
    });
    json!({
        "exit": exit as u8,
        "verdict": verdict,
        "reason": reason,
        "misfit": misfit,
        "steps": report.steps,
        "most_states": report.most_states,
        "properties": verdicts::json(&report.verdicts),
        "never_taken": report.never_taken,
        "notes": report.notes,
        "warnings": report.warnings,
    })
}
