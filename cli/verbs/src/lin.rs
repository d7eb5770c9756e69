//! `synod lin`: checks recorded histories.
//!
//! A file holds single operations, which are checked for linearizability or a weaker model, or transactions,
//! which are checked for an isolation level.
pub(crate) mod consistency;
mod details;
mod envelope;
mod hints;
mod input;
mod keys;
mod operations;
mod outcomes;
mod reading;
mod refusal;
mod responses;
pub(crate) mod transactions;
mod values;
mod worker;

pub(crate) use input::text_of;

use std::{
    collections::BTreeSet,
    io::{self, Write, stdout},
    path::{Path, PathBuf},
};

use indicatif::ProgressBar;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use synod_lab_core::styles;
use synod_linearizability::{Format, Options, outcomes::Tally, transactions::TransactionHistory};

use self::{consistency::RequestedModel, refusal::Refusal, worker::Worker};
use crate::{args::LinArgs, commands::progress_bar, exit::Exit, failure::Failure};

/// Checks each file, and prints the verdicts.
pub(crate) fn lin(args: &LinArgs) -> Result<Exit, Failure> {
    let usage = |why: String| Err(Failure::usage(anyhow::anyhow!(why)));
    if let Some(page) = &args.html {
        crate::film::refuse_other_file(page)?;
    }
    let files = args.files.len();
    if args.html.is_some() && files > 1 {
        return usage(format!("--html takes one FILE, and {files} were given: call synod once for each"));
    }
    if args.html.is_some() && !consistency::has_page(args.consistency) {
        return usage("--html shows linearizability; leave out --consistency, or leave out --html".into());
    }
    if let Some(name) = keys::declared(args).contradiction() {
        return usage(format!("--key and --not-key both name `{name}`; leave one of them out"));
    }
    if let Some(word) = outcomes::contradiction(&args.outcome) {
        return usage(format!("--outcome gives `{word}` two meanings; leave one of them out"));
    }
    reading::legend(args).map_err(Failure::usage)?;
    if args.no_clients && !consistency::has_page(args.consistency) {
        return usage(
            "weaker models need to know the clients; leave out --consistency, or leave out --no-clients"
                .into(),
        );
    }
    if let Some(first) = worker::first_file() {
        worker::serve(args, first);
        return Ok(Exit::Holds);
    }

    let reports = check_files(args).map_err(|error| {
        Failure::environment(anyhow::anyhow!("the process that checks cannot start: {error}"))
    })?;
    if args.json {
        // Operations are numbered from 0 in the order of the file.
        let files: Vec<_> = reports.iter().map(|report| &report.json).collect();
        println!("{:#}", json!({ "schema": "synod.lin/1", "files": files }));
    }
    print_notes(args, &reports);
    Ok(exit(&reports))
}

fn print_notes(args: &LinArgs, reports: &[FileReport]) {
    for (path, report) in args.files.iter().zip(reports) {
        for note in &report.notes {
            eprintln!("note: {}: {note}", path.display());
        }
    }

    if let (Some(page), [FileReport { has_page: true, .. }]) = (&args.html, reports) {
        eprintln!("wrote {}", page.display());
    }
}

/// All that is printed about one file. A worker sends it to its parent.
#[derive(Clone, Serialize, Deserialize)]
struct FileReport {
    exit: Exit,
    /// The beginning of the verdict's line, or the reason why the file is refused.
    verdict: Result<String, String>,
    /// The rest of that line, and the lines below it.
    details: String,
    json: Value,
    notes: Vec<String>,
    /// The names of the clients that got a response.
    clients: BTreeSet<String>,
    has_page: bool,
}

impl FileReport {
    /// Returns the report on a file whose check was cut short.
    fn stopped(path: &Path, args: &LinArgs, exit: Exit, why: &str) -> FileReport {
        let unknown = json!({ "why": why, "prefix": [] });
        FileReport {
            exit,
            verdict: Ok(format!("? not decided: {why}")),
            details: String::new(),
            json: json!({ "verdict": "unknown", "unknown": unknown, "file": path.display().to_string() }),
            notes: args.html.iter().map(|page| format!("{} was not written", page.display())).collect(),
            clients: BTreeSet::new(),
            has_page: false,
        }
    }

    /// Returns the report on a file that may have only some of the clients of a history.
    fn of_part(path: &Path, args: &LinArgs) -> FileReport {
        let refusal = Refusal::Unsuitable(
            "no two of the files have a client in common, and files are checked separately; if the clients shared a store, \
             join the files into one, and otherwise call synod once for each",
        );
        FileResult { path: path.to_owned(), judgement: Err(refusal), notes: Notes::default() }
            .report(args, "")
    }
}

/// One file and its result.
#[derive(Debug)]
struct FileResult {
    path: PathBuf,
    judgement: Result<CheckedHistory, Refusal>,
    notes: Notes,
}

/// Remarks about how a file was read, which are printed after the verdicts.
#[derive(Debug, Default)]
struct Notes {
    /// The columns of a table that were ignored.
    unread_columns: Vec<String>,
    /// How many lines `--skip` left out.
    skipped: usize,
}

/// The kind of history in a file, with its verdict.
#[derive(Debug)]
enum CheckedHistory {
    /// Single operations on objects.
    Operations(operations::Judgement),
    /// Transactions on lists or registers.
    Transactions(transactions::Judgement),
}

/// Checks the files one after the other, since each check uses all cores. Text output is printed as soon as a
/// file is done, unless the files so far may be the parts of one history.
fn check_files(args: &LinArgs) -> io::Result<Vec<FileReport>> {
    let template = "{bar:30} {pos} of {len} histories, {msg}, eta {eta}";
    let bar =
        if args.json { ProgressBar::hidden() } else { progress_bar(Some(args.files.len() as u64), template) };

    let mut worker = Worker::start(0)?;
    let mut reports: Vec<FileReport> = Vec::new();
    let mut clients = BTreeSet::new();
    let mut may_be_parts = args.files.len() > 1;
    for (index, path) in args.files.iter().enumerate() {
        bar.set_message(synod_cli_shell::terminal::escape(&path.to_string_lossy()).into_owned());
        if worker.has_ended {
            drop(worker);
            worker = Worker::start(index)?;
        }

        let mut report = worker.verdict(args, index);
        if may_be_parts && !report.clients.iter().all(|client| clients.insert(client.clone())) {
            may_be_parts = false;
            bar.suspend(|| print_finished(args, &reports));
        }
        if args.json || may_be_parts {
            report = worker.with_hints(args, report);
        } else {
            // The bar would be drawn into a line that is not finished.
            report = bar.suspend(|| print_report(path, report, |report| worker.with_hints(args, report)));
        }
        reports.push(report);
        bar.inc(1);
    }
    bar.finish_and_clear();

    if may_be_parts {
        if reports.iter().filter(|report| !report.clients.is_empty()).count() > 1 {
            for (path, report) in args.files.iter().zip(&mut reports) {
                if !report.clients.is_empty() {
                    *report = FileReport::of_part(path, args);
                }
            }
        }
        print_finished(args, &reports);
    }
    Ok(reports)
}

/// Prints the reports that were held back.
fn print_finished(args: &LinArgs, reports: &[FileReport]) {
    if !args.json {
        for (path, report) in args.files.iter().zip(reports) {
            print_report(path, report.clone(), |report| report);
        }
    }
}

/// Prints the verdict at once, and the rest of the report when `with_hints` has completed it.
fn print_report(
    path: &Path,
    report: FileReport,
    with_hints: impl FnOnce(FileReport) -> FileReport,
) -> FileReport {
    match &report.verdict {
        // The path comes first, so that editors recognise it in a list of messages.
        Ok(text) => print!("{}: {text}", path.display()),
        Err(refusal) => eprintln!("error: {}: {refusal}", path.display()),
    }
    // An error is ignored here: if stdout cannot be written, printing the rest of the line fails, too, and
    // reports it.
    let _ = stdout().flush();

    let report = with_hints(report);
    if report.verdict.is_ok() {
        println!("{}", report.details);
    }
    report
}

/// Checks a file. `on_verdict` gets the report before the search for a hint and for weaker models, so that
/// the user does not wait for these.
fn check_and_report(path: &Path, args: &LinArgs, on_verdict: impl FnOnce(FileReport)) -> FileReport {
    let options = bounds(args);
    let mut notes = Notes::default();
    let judgement =
        check_file(path, args, &options, &mut notes).map_err(|refusal| refusal.without_passed_flags(args));
    let mut result = FileResult { path: path.to_owned(), judgement, notes };
    on_verdict(result.report(args, ""));

    let hints = match &mut result.judgement {
        Ok(CheckedHistory::Operations(found)) => found.hints_and_weaker_models(args, &options),
        _ => String::new(),
    };
    result.report(args, &hints)
}

/// Returns the limits for one file. The timeout starts now, and covers parsing, the verdict, the explanation
/// and the hints.
fn bounds(args: &LinArgs) -> Options {
    // The default is 8 GiB, or less on a machine with little memory.
    let mut options =
        Options::default().memory(args.memory.unwrap_or_else(|| synod_lab_core::memory::default_limit(8)));
    options.timeout = args.timeout;
    options.started()
}

fn check_file(
    path: &Path,
    args: &LinArgs,
    options: &Options,
    notes: &mut Notes,
) -> Result<CheckedHistory, Refusal> {
    let mut text = input::read(path)?;
    notes.skipped = reading::skip(&mut text, &args.skip);
    // The text stays in memory, and the parsed history takes about as much again.
    let held = if args.memory.is_some() { 2 * text.len() } else { 0 };
    let options = &options.clone().holding(held);

    let result = check_text(path, &text, args, options, notes);
    if matches!(result, Err(Refusal::Malformed(_)))
        && let Some(operations) = envelope::operations(&text, args)?
    {
        return check_text(path, &operations, args, options, notes);
    }
    result
}

fn check_text(
    path: &Path,
    text: &str,
    args: &LinArgs,
    options: &Options,
    notes: &mut Notes,
) -> Result<CheckedHistory, Refusal> {
    if let Some(what) = other_file(text) {
        return Err(Refusal::Unsuitable(what));
    }

    let reading = reading::options(args);
    let events = reading.translated(text);
    if may_be_transactions(args) && TransactionHistory::is_recognised(&events) {
        if events == text && !args.outcome.is_empty() {
            return Err(Refusal::Unsuitable(
                "these are transactions, whose formats define their outcomes; leave out --outcome",
            ));
        }
        check_transactions(&events, args, options).map(CheckedHistory::Transactions)
    } else {
        notes.unread_columns = reading.unread_columns(text);
        let declared = keys::declared(args);
        notes.unread_columns.retain(|name| !declared.declares(name));
        match values::check_each_reading(path, text, args, options) {
            Err(Refusal::Malformed(_))
                if args.model.is_some()
                    && TransactionHistory::is_recognised(&events)
                    && TransactionHistory::read(&events).is_ok() =>
            {
                Err(Refusal::Unsuitable("these are transactions, which need no --model; leave it out"))
            }
            checked => checked.map(CheckedHistory::Operations),
        }
    }
}

/// Describes a file that `synod` wrote and that holds neither operations nor transactions.
fn other_file(text: &str) -> Option<&'static str> {
    let first = text.lines().next().unwrap_or_default();
    let has = |member: &str| first.starts_with('{') && first.contains(member);
    if has("\"schema\":\"synod.trace/") {
        Some(
            "this is a trace, with every step of a run; `lin` takes a client history, the history.jsonl of the same run",
        )
    } else if has("\"proposes\":") {
        Some(
            "these are proposals to Paxos, which chooses one value once, not reads and writes; whether all clients learned \
             the same value is checked during the run: `synod run paxos`",
        )
    } else if has("{\"asks\":{\"Get\":") || has("{\"asks\":{\"Put\":") {
        Some(
            "these are calls to Dynamo, whose reads return concurrent versions and need not be linearizable; \
             `synod run dynamo` checks them",
        )
    } else if has("\"job\":") {
        Some(
            "these are MapReduce jobs, not reads and writes; their results are compared with a sequential run by \
             `synod run mapreduce`",
        )
    } else {
        None
    }
}

/// Returns whether the file may hold transactions. It cannot if the user named a data type or a format that
/// only single operations have.
fn may_be_transactions(args: &LinArgs) -> bool {
    args.model.is_none() && matches!(args.format, None | Some(Format::Jsonl | Format::Jepsen))
}

fn check_transactions(
    text: &str,
    args: &LinArgs,
    options: &Options,
) -> Result<transactions::Judgement, Refusal> {
    let model = match args.consistency {
        None => None,
        Some(RequestedModel::Transactions(model)) => Some(model),
        Some(RequestedModel::Operations(_)) => {
            return Err(Refusal::Unsuitable(
                "these are transactions; check them with --consistency serializable, snapshot-isolation, \
                 strict-serializable and the like",
            ));
        }
    };

    if args.html.is_some() {
        return Err(Refusal::Unsuitable(
            "these are transactions, and --html shows single operations; leave it out",
        ));
    }

    // The nulls of EDN and JSON name the default, unless the file has them as strings.
    let is_null = |word: &str| ["nil", "null"].contains(&word) && !text.contains(&format!("\"{word}\""));
    let initial = reading::options(args).initial.filter(|initial| !is_null(&initial.characters()));
    transactions::Judgement::of(text, model, initial, keys::declared(args), options)
}

impl FileResult {
    fn report(&self, args: &LinArgs, hints: &str) -> FileReport {
        let (verdict, operations) = match &self.judgement {
            Err(refusal) => (Err(refusal.to_string()), None),
            Ok(CheckedHistory::Transactions(found)) => (Ok(found.text()), None),
            Ok(CheckedHistory::Operations(found)) => (Ok(found.text()), Some(found)),
        };

        let mut details = hints.to_owned();
        for line in operations.iter().flat_map(|found| &found.detail_lines) {
            details += &format!("\n{line}");
        }
        if let Some(tally) = self.tally().filter(|tally| !tally.is_empty()) {
            // A plain pass stays at one line for each file, which scripts rely on.
            let is_plain =
                self.exit() == Exit::Holds && verdict.as_ref().is_ok_and(|text| !text.contains('\n'));
            details += if is_plain { "; " } else { "\n  " };
            details += &outcomes::text(tally);
        }

        FileReport {
            exit: self.exit(),
            verdict,
            details,
            json: if args.json { self.json() } else { Value::Null },
            notes: self.notes(),
            clients: match &self.judgement {
                Ok(CheckedHistory::Operations(found)) => found.clients.clone(),
                Ok(CheckedHistory::Transactions(found)) => found.clients(),
                Err(_) => BTreeSet::new(),
            },
            has_page: operations.is_some_and(|found| found.has_page()),
        }
    }

    fn notes(&self) -> Vec<String> {
        let Notes { unread_columns, skipped } = &self.notes;
        let mut notes = Vec::new();
        if *skipped > 0 {
            notes.push(format!("--skip left out {}", styles::count(*skipped as u64, "line")));
        }
        if !unread_columns.is_empty() && !matches!(self.judgement, Err(Refusal::MayBeKey(_))) {
            let columns = unread_columns.join(", ");
            notes.push(format!(
                "these columns were ignored: {columns}; if one matters, pass --key NAME or --column NAME=ROLE"
            ));
        }

        match &self.judgement {
            Ok(CheckedHistory::Operations(found)) => notes.extend_from_slice(&found.remarks),
            Ok(CheckedHistory::Transactions(found)) => notes.extend_from_slice(&found.remarks),
            Err(_) => {}
        }
        notes
    }

    fn tally(&self) -> Option<&Tally> {
        match self.judgement.as_ref().ok()? {
            CheckedHistory::Operations(found) => Some(&found.tally),
            CheckedHistory::Transactions(found) => Some(&found.tally),
        }
    }

    fn json(&self) -> Value {
        let path = self.path.display().to_string();
        let mut members = match &self.judgement {
            Err(refusal) => json!({ "verdict": "refused", "error": refusal.to_string() }),
            Ok(CheckedHistory::Transactions(found)) => found.json(),
            Ok(CheckedHistory::Operations(found)) => found.json(),
        };
        if let Some(tally) = self.tally() {
            members["outcomes"] = outcomes::json(tally);
        }
        members["file"] = path.into();
        members
    }

    fn exit(&self) -> Exit {
        match &self.judgement {
            Err(refusal) => refusal.exit(),
            Ok(CheckedHistory::Transactions(found)) => found.exit(),
            Ok(CheckedHistory::Operations(found)) => found.exit(),
        }
    }
}

/// Returns the worst exit code: a bug, a violation, then a file that could not be checked, then an undecided
/// one.
fn exit(reports: &[FileReport]) -> Exit {
    let worst_first = [Exit::Internal, Exit::Violated, Exit::Usage, Exit::Environment, Exit::Inconclusive];
    worst_first
        .into_iter()
        .find(|exit| reports.iter().any(|report| report.exit == *exit))
        .unwrap_or(Exit::Holds)
}
