//! `synod lin`: checks recorded histories.
//!
//! A file holds single operations, which are checked for linearizability or a weaker model, or transactions,
//! which are checked for an isolation level.
mod compat;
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
mod watchdog;

use std::{
    collections::HashSet,
    io::{Write, stdout},
    path::{Path, PathBuf},
};

use indicatif::ProgressBar;
use serde_json::{Value, json};
use synod_lab_core::styles;
use synod_linearizability::{Format, Options, outcomes::Tally, transactions::TransactionHistory};

use anstream::{eprintln, print, println};

use self::{
    consistency::RequestedModel,
    refusal::Refusal,
    watchdog::{Stop, Watchdog},
};
use crate::{args::LinArgs, commands::progress_bar, exit::Exit, failure::Failure};

/// Checks each file, and prints the verdicts.
pub(crate) fn lin(args: &LinArgs) -> Result<Exit, Failure> {
    let usage = |why: String| Err(Failure::usage(anyhow::anyhow!(why)));
    args.html.as_deref().map_or(Ok(()), crate::film::refuse_other_file)?;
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
    let result = check_files(args);
    if args.json {
        println!("{:#}", json(&result));
    }
    let guessed = result.iter().filter(|result| result.notes.is_guessed).collect::<Vec<_>>();
    if let Some((first, others)) = guessed.split_first() {
        let others = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        eprintln!(
            "note: {}{others}: read as a log of etcd, where `:fail :cas` says that the register held something else; if it says \
             that nothing happened, use --format jepsen",
            first.path.display()
        );
    }
    for FileResult { path, judgement, notes: Notes { unread_columns, skipped, .. } } in &result {
        if *skipped > 0 {
            eprintln!("note: {}: --skip left out {}", path.display(), styles::count(*skipped as u64, "line"));
        }
        if !unread_columns.is_empty() && !matches!(judgement, Err(Refusal::MayBeKey(_))) {
            let path = path.display();
            let columns = unread_columns.join(", ");
            eprintln!(
                "note: {path}: these columns were ignored: {columns}; if one matters, pass --key NAME or --column NAME=ROLE"
            );
        }
    }
    for FileResult { path, judgement, .. } in &result {
        let remarks = match judgement {
            Ok(CheckedHistory::Operations(found)) => &found.remarks,
            Ok(CheckedHistory::Transactions(found)) => &found.remarks,
            Ok(CheckedHistory::Stopped(_)) | Err(_) => continue,
        };
        remarks.iter().for_each(|remark| eprintln!("note: {}: {remark}", path.display()));
    }
    if is_one_file_per_client(&result) {
        eprintln!(
            "note: each file has a single, different client, and files are checked separately; if the clients shared a store, join \
             the files into one"
        );
    }
    if let (Some(page), [FileResult { judgement: Ok(CheckedHistory::Operations(found)), .. }]) =
        (&args.html, &result[..])
        && found.has_page()
    {
        eprintln!("wrote {}", page.display());
    }
    Ok(exit(&result))
}

/// Returns whether the files look like the parts of one history, each written by one client.
fn is_one_file_per_client(results: &[FileResult]) -> bool {
    let clients = results.iter().filter_map(|result| match &result.judgement {
        Ok(CheckedHistory::Operations(found)) => found.only_client.as_ref(),
        _ => None,
    });
    results.len() > 1 && clients.collect::<HashSet<_>>().len() == results.len()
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
    /// Whether its format is a guess that could change the verdict.
    is_guessed: bool,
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
    /// The check went beyond a limit.
    Stopped(Stop),
}

/// Checks the files one after the other, since each check uses all cores. Text output is printed as soon as a
/// file is done.
fn check_files(args: &LinArgs) -> Vec<FileResult> {
    let template = "{bar:30} {pos} of {len} histories, {msg}, eta {eta}";
    let bar =
        if args.json { ProgressBar::hidden() } else { progress_bar(Some(args.files.len() as u64), template) };
    let mut watchdog = Watchdog::new(args);
    let one = |path: &PathBuf| {
        bar.set_message(path.display().to_string());
        let options = bounds(args);
        watchdog.begin_file();
        let mut result = FileResult::of(path, args, &options, &mut watchdog);
        if args.json {
            // The text is not needed, but the call stores the verdicts on weaker models for the JSON.
            result.hints_and_weaker_models(args, &options, &mut watchdog);
        } else {
            // The bar would be drawn into a line that is not finished.
            bar.suspend(|| result.print_verdict(args, &options, &mut watchdog));
        }
        bar.inc(1);
        result
    };
    let result = args.files.iter().map(one).collect();
    bar.finish_and_clear();
    result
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
    let options = &options.clone().holding(2 * text.len());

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
    // An etcd log looks like a log of an older Jepsen. In the first, a failed `cas` found another value; in
    // the second, it says nothing about the register.
    notes.is_guessed = args.format.is_none() && Format::of(text) == Format::Etcd && has_failed_swap(text);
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
        values::check_each_reading(path, text, args, options).map(CheckedHistory::Operations)
    }
}

fn has_failed_swap(text: &str) -> bool {
    text.lines().any(|line| line.contains(":fail") && line.contains(":cas"))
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
    fn of(path: &Path, args: &LinArgs, options: &Options, watchdog: &mut Watchdog) -> Self {
        let (own_path, args, options) = (path.to_owned(), args.clone(), options.clone());
        let checked = watchdog.run(move || {
            let mut notes = Notes::default();
            let judgement = check_file(&own_path, &args, &options, &mut notes);
            (judgement.map_err(|refusal| refusal.without_passed_flags(&args)), notes)
        });

        let (judgement, notes) =
            checked.unwrap_or_else(|stop| (Ok(CheckedHistory::Stopped(stop)), Notes::default()));
        FileResult { path: path.to_owned(), judgement, notes }
    }

    /// Prints the verdict, and only then looks for a hint and for weaker models, so that the user does not
    /// wait for these.
    fn print_verdict(&mut self, args: &LinArgs, options: &Options, watchdog: &mut Watchdog) {
        let path = self.path.display();
        let text = match &self.judgement {
            Err(refusal) => {
                eprintln!("error: {path}: {refusal}");
                return;
            }
            Ok(CheckedHistory::Transactions(found)) => found.text(),
            Ok(CheckedHistory::Operations(found)) => found.text(),
            Ok(CheckedHistory::Stopped(stop)) => format!("? not decided: {stop}"),
        };
        // The path comes first, so that editors recognise it in a list of messages.
        print!("{path}: {text}");
        // An error is ignored here: if stdout cannot be written, printing the rest of the line fails, too,
        // and reports it.
        let _ = stdout().flush();
        print!("{}", self.hints_and_weaker_models(args, options, watchdog));
        if let Ok(CheckedHistory::Operations(found)) = &self.judgement {
            found.detail_lines.iter().for_each(|line| print!("\n{line}"));
        }
        // A plain pass stays at one line for each file, which scripts rely on.
        let separator = if self.exit() == Exit::Holds && !text.contains('\n') { "; " } else { "\n  " };
        match self.tally().filter(|tally| !tally.is_empty()) {
            Some(tally) => println!("{separator}{}", outcomes::text(tally)),
            None => println!(),
        }
    }

    fn tally(&self) -> Option<&Tally> {
        match self.judgement.as_ref().ok()? {
            CheckedHistory::Operations(found) => Some(&found.tally),
            CheckedHistory::Transactions(found) => Some(&found.tally),
            CheckedHistory::Stopped(_) => None,
        }
    }

    fn hints_and_weaker_models(
        &mut self,
        args: &LinArgs,
        options: &Options,
        watchdog: &mut Watchdog,
    ) -> String {
        match &mut self.judgement {
            Ok(CheckedHistory::Operations(found)) => found.hints_and_weaker_models(args, options, watchdog),
            _ => String::new(),
        }
    }

    fn json(&self) -> Value {
        let path = self.path.display().to_string();
        let mut members = match &self.judgement {
            Err(refusal) => json!({ "verdict": "refused", "error": refusal.to_string() }),
            Ok(CheckedHistory::Transactions(found)) => found.json(),
            Ok(CheckedHistory::Operations(found)) => found.json(),
            Ok(CheckedHistory::Stopped(stop)) => {
                json!({ "verdict": "unknown", "unknown": { "why": stop.to_string(), "prefix": [] } })
            }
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
            Ok(CheckedHistory::Stopped(_)) => Exit::Inconclusive,
        }
    }
}

/// Returns the results as one JSON document. Operations are numbered from 0 in the order of the file.
fn json(result: &[FileResult]) -> Value {
    json!({ "schema": "synod.lin/1", "files": result.iter().map(FileResult::json).collect::<Vec<_>>() })
}

/// Returns the worst exit code: a violation, then a file that could not be checked, then an undecided one.
fn exit(result: &[FileResult]) -> Exit {
    let worst_first = [Exit::Violated, Exit::Usage, Exit::Environment, Exit::Inconclusive];
    let exits: Vec<Exit> = result.iter().map(FileResult::exit).collect();
    worst_first.into_iter().find(|exit| exits.contains(exit)).unwrap_or(Exit::Holds)
}
