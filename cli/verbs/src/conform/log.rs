//! `synod conform --spec`: validates any program's log against the user's spec, and prints the verdict as
//! text or JSON.
use std::{fs::File, io, path::Path};

use serde_json::{Map, Value as Json, json};
use synod_tla::{LogError, LogOptions, LogReport, Module, RejectedLine, Status, validate_logs};

use super::ConformArgs;
use crate::{
    commands::{progress_bar, ticking},
    exit::Exit,
    spec::{exit_of, verdicts},
};

/// The text cuts the value of a variable after this many characters. The JSON has all of it.
const MAX_VALUE: usize = 300;

pub(super) fn conform(args: &ConformArgs, spec: &Path) -> Exit {
    let mut logs = Vec::new();
    for (index, path) in args.operands.iter().enumerate() {
        if args.operands[..index].contains(path) {
            return without_verdict(
                args,
                &LogError::BadOption(format!("{} is given twice", name(path))),
                None,
            );
        }
        match open(path) {
            Ok(log) => logs.push(log),
            Err(error) => return without_verdict(args, &error.into(), Some(path)),
        }
    }

    let only_log = (logs.len() == 1).then(|| args.operands[0].as_path());
    let report = match validate(args, spec, logs) {
        Ok(report) => report,
        Err(error) => return without_verdict(args, &error, only_log),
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
        println!("verdict: {}", crate::commands::verdict::word(exit));
    }
    exit
}

fn validate(args: &ConformArgs, spec: &Path, logs: Vec<Log>) -> Result<LogReport, LogError> {
    let module = Module::find(spec, args.cfg.as_deref())?;
    let mut options = LogOptions::default()
        .unlogged(args.unlogged.iter().map(|it| it.trim()))
        .partial(args.partial)
        .members(&args.member)
        .actions(&args.action)
        .values(&args.value)
        .own(args.own.iter().map(|name| name.trim()))
        .nodes(args.nodes.iter().map(|name| name.trim()));
    options.clock_skew = args.clock_skew;
    options.max_states = args.max_states.map_or(options.max_states, usize::from);

    let length: Option<u64> = logs.iter().map(|log| log.length).sum();
    let template = match length {
        Some(_) => "{spinner} {elapsed_precise} {bytes} of {total_bytes} read",
        None => "{spinner} {elapsed_precise} {bytes} read",
    };
    let bar = ticking(progress_bar(length, template));
    let report =
        validate_logs(&module, logs.into_iter().map(|log| (log.name, bar.wrap_read(log.bytes))), &options);
    bar.finish_and_clear();
    report
}

struct Log {
    name: String,
    bytes: Box<dyn io::Read + Send>,
    length: Option<u64>,
}

fn open(path: &Path) -> io::Result<Log> {
    if path == Path::new("-") {
        return Ok(Log { name: name(path), bytes: Box::new(io::stdin()), length: None });
    }
    let file = File::open(path)?;
    let length = file.metadata().ok().filter(|metadata| metadata.is_file()).map(|metadata| metadata.len());
    Ok(Log { name: name(path), bytes: Box::new(file), length })
}

fn name(path: &Path) -> String {
    if path == Path::new("-") { "stdin".into() } else { path.display().to_string() }
}

/// Reports an error. `path` is the log that it is about, unless the error names one itself.
fn without_verdict(args: &ConformArgs, error: &LogError, path: Option<&Path>) -> Exit {
    let (log, error) = match error {
        LogError::InLog { log, error, .. } => (Some(log.clone()), &**error),
        LogError::Spec(_) | LogError::BadOption(_) => (None, error),
        _ => (path.map(name), error),
    };
    let exit = match error {
        LogError::Spec(error) => exit_of(error),
        LogError::Unreadable(_) => Exit::Environment,
        LogError::Limit { .. } => Exit::Inconclusive,
        _ => Exit::Usage,
    };

    let text = log.as_ref().map_or_else(|| error.to_string(), |log| format!("{log}: {error}"));
    if args.json {
        println!(
            "{:#}",
            json!({ "exit": exit as u8, "verdict": "not-checked", "error": text, "log": log, "line": error.line() })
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
        (Status::NotChecked(reason), Some(misfit)) => {
            println!("not checked: {reason}\n  stopped at {}, after {steps}: {}", place(misfit), misfit.why);
        }
        (_, Some(misfit)) => println!("REJECTED at {}, after {steps}: {}", place(misfit), misfit.why),
        (_, None) if report.logs.is_empty() => {
            println!("accepted: the log is a behaviour of {} with {steps}", spec.display())
        }
        (_, None) => println!(
            "accepted: an interleaving of the {} logs is a behaviour of {} with {steps}",
            report.logs.len(),
            spec.display()
        ),
    }

    if let Some(misfit) = &report.misfit {
        for detail in &misfit.details {
            println!("  {detail}");
        }
        for (index, (name, value)) in misfit.state.iter().enumerate() {
            let cut = if value.chars().nth(MAX_VALUE).is_some() { "…" } else { "" };
            println!("  {:12} {name} = {value:.MAX_VALUE$}{cut}", if index == 0 { "in state" } else { "" });
        }
        print_progress(report);
    }

    verdicts::print(&report.verdicts);
    if report.most_states > 1 {
        println!("  {:12} up to {} were possible at one line", "states", report.most_states);
    }
    if report.status == Status::Holds && !report.never_taken.is_empty() {
        println!("  {:12} {}", "never taken", report.never_taken.join(", "));
    }
    if !report.not_compared.is_empty() {
        println!("  {:12} {}", "not compared", report.not_compared.join(", "));
    }
}

fn place(misfit: &RejectedLine) -> String {
    match &misfit.log {
        Some(log) => format!("line {} of {log}", misfit.line),
        None => format!("line {}", misfit.line),
    }
}

/// Prints how far each of several logs got.
fn print_progress(report: &LogReport) {
    let width = report.logs.iter().map(|log| log.name.chars().count()).fold(12, usize::max);
    for log in &report.logs {
        let progress = format!("  {:width$} {} of {} steps fit", log.name, log.steps, log.all_steps);
        match &log.next {
            None => println!("{progress}"),
            Some(next) if log.next == report.misfit => println!("{progress}; line {}: see above", next.line),
            Some(next) => {
                println!("{progress}; line {}: {}", next.line, next.why);
                for detail in &next.details {
                    println!("  {:width$} {detail}", "");
                }
            }
        }
    }
}

fn misfit_json(misfit: &RejectedLine) -> Json {
    let state: Map<_, _> = misfit.state.iter().map(|(name, value)| (name.clone(), json!(value))).collect();
    json!({ "log": misfit.log, "line": misfit.line, "why": misfit.why, "details": misfit.details, "state": state })
}

fn document(report: &LogReport, exit: Exit) -> Json {
    let (verdict, reason) = verdicts::word_and_reason(&report.status);
    let logs = report.logs.iter().map(|log| {
        json!({ "name": log.name, "steps": log.steps, "all_steps": log.all_steps, "next": log.next.as_ref().map(misfit_json) })
    });
    json!({
        "exit": exit as u8,
        "verdict": verdict,
        "reason": reason,
        "misfit": report.misfit.as_ref().map(misfit_json),
        "logs": logs.collect::<Json>(),
        "steps": report.steps,
        "most_states": report.most_states,
        "properties": verdicts::json(&report.verdicts),
        "never_taken": report.never_taken,
        "not_compared": report.not_compared,
        "notes": report.notes,
        "warnings": report.warnings,
    })
}
