//! Why a file was not checked, and which flag would help.
use std::{io, path::PathBuf};

use synod_linearizability::{
    HistoryError, ReadOptions,
    outcomes::{argument, flag},
    transactions::TransactionError,
};

use crate::{args::LinArgs, exit::Exit};

/// Why a file was not checked.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("cannot be read: {0}; check that it exists and is a file")]
    Unreadable(io::Error),
    #[error("it does not fit into the memory that is available; allow more, or try a shorter history")]
    TooLarge,
    /// The file is not text.
    #[error("{0}")]
    NoText(String),
    /// The file is not a history.
    #[error("{0}")]
    Malformed(String),
    /// The file begins like a history of transactions, but is malformed.
    #[error("{0}")]
    MalformedTransactions(TransactionError),
    /// The options do not apply to the file's contents.
    #[error("{0}")]
    Unsuitable(&'static str),
    /// A column that is not read changes the verdict if it is a part of the key.
    #[error("{0}")]
    MayBeKey(String),
    /// The verdict depends on something that only the user knows.
    #[error("{0}")]
    Ambiguous(String),
    /// A value has two readings, each of which is an argument for `--value`.
    #[error("{question}")]
    DoubtfulValue { question: String, readings: [String; 2] },
    #[error("--html {page}: the page cannot be written: {1}; name another path", page = .0.display())]
    NoPage(PathBuf, io::Error),
}

/// Returns the flag that decides what the library leaves to its caller.
fn remedy(error: &HistoryError, text: &str, options: &ReadOptions) -> String {
    let columns = |role: &str| {
        let mut names = options.unread_columns(text);
        names.extend(options.unread_members(text));
        if names.is_empty() {
            names.push("NAME".to_owned());
        }
        names.iter().take(8).map(|name| flag("column", name, role)).collect::<Vec<_>>().join(" or ")
    };

    match error {
        HistoryError::Named { error, .. } | HistoryError::Dated { error, .. } => remedy(error, text, options),
        HistoryError::Ambiguous { .. } | HistoryError::NotOfType { .. } => " with --model".to_owned(),
        HistoryError::Initial { .. } | HistoryError::Start { .. } => " with --initial".to_owned(),
        HistoryError::Log { line, .. } => format!(" with --format{}", skip_hint(text, *line)),
        HistoryError::MissingField { field: "key", function, .. } => format!(
            ", or name the column that has it with {}; if there is only one object, pass {}",
            columns("key"),
            match *function {
                "delete" => "--operation delete=write --value \"=absent\"",
                _ => "--operation put=write --operation get=read",
            }
        ),
        HistoryError::WrongOutput { .. } => {
            ["output", "status", "error"].map(|role| format!("\n  if a column has the {role}, pass {}", columns(role))).concat()
        }
        HistoryError::MixedTypes { .. } => {
            "; if a name means another operation, pass --operation NAME=OPERATION, such as --operation insert=put".to_owned()
        }
        HistoryError::Overlap { .. } => {
            "\n  first check that the right columns are read as times, and in the right units, as in --column NAME=latency_us; if the \
             calls do overlap, pass --no-clients".to_owned()
        }
        HistoryError::CallAfterGivingUp { .. } => ", or pass --no-clients".to_owned(),
        HistoryError::NoOperation { line, .. } | HistoryError::Syntax { line, .. } | HistoryError::Time { line, .. } => skip_hint(text, *line),
        _ => String::new(),
    }
}

/// Proposes to skip a line. A comment stands for all comments, and any other pattern is the whole line, so
/// that it hides no operation.
fn skip_hint(text: &str, line: usize) -> String {
    let content = text.lines().nth(line.saturating_sub(1)).unwrap_or_default().trim();
    if content.is_empty() || content.len() > 200 || text.lines().nth(1).is_none() {
        return String::new();
    }
    let pattern = if content.starts_with("# ") { "# *" } else { content };
    format!(
        "\n  if the line is not an operation, pass --skip {}; a `*` stands for any text",
        argument(pattern)
    )
}

fn readings(error: &HistoryError) -> Option<&[String; 2]> {
    match error {
        HistoryError::Named { error, .. } | HistoryError::Dated { error, .. } => readings(error),
        HistoryError::DoubtfulValue { readings, .. } => Some(readings),
        _ => None,
    }
}

impl Refusal {
    /// Removes any advice to pass a flag that the user has passed.
    pub(super) fn without_passed_flags(mut self, args: &LinArgs) -> Self {
        let mut passed = Vec::new();
        for (option, values) in [
            ("column", &args.column),
            ("operation", &args.operation),
            ("value", &args.value),
            ("key", &args.key),
            ("not-key", &args.not_key),
            ("skip", &args.skip),
        ] {
            passed.extend(values.iter().map(|value| format!("--{option} {}", argument(value))));
        }
        for (switch, is_set) in [
            ("--no-clients", args.no_clients),
            ("--ignore-write-results", args.ignore_write_results),
            ("--delete-counts", args.delete_counts),
            ("--decimal-comma", args.decimal_comma),
        ] {
            if is_set {
                passed.push(switch.to_owned());
            }
        }

        if let Refusal::Malformed(text) | Refusal::MayBeKey(text) | Refusal::Ambiguous(text) = &mut self {
            *text = without_advice(text, &passed);
        }
        self
    }

    pub(super) fn malformed(error: &HistoryError, text: &str, options: &ReadOptions) -> Self {
        if let Some(readings) = readings(error) {
            return Refusal::DoubtfulValue { question: error.to_string(), readings: readings.clone() };
        }
        Refusal::Malformed(format!("{error}{}", remedy(error, text, options)))
    }

    pub(super) fn exit(&self) -> Exit {
        match self {
            Refusal::Unreadable(_) | Refusal::TooLarge | Refusal::NoPage(..) => Exit::Environment,
            _ => Exit::Usage,
        }
    }
}

/// Removes each clause of an error whose flags were all passed. The first clause describes the error, and
/// stays.
fn without_advice(text: &str, passed: &[String]) -> String {
    let mut starts: Vec<usize> = ["; ", "\n", ", or "]
        .iter()
        .flat_map(|mark| text.match_indices(mark))
        .map(|(start, _)| start)
        .collect();
    starts.push(text.len());
    starts.sort_unstable();

    let mut kept = text[..starts[0]].to_owned();
    for bounds in starts.windows(2) {
        let clause = &text[bounds[0]..bounds[1]];
        let is_passed = |(start, _): (usize, &str)| {
            let mut rests = passed.iter().filter_map(|flag| clause[start..].strip_prefix(flag.as_str()));
            rests.any(|rest: &str| rest.is_empty() || rest.starts_with([' ', ',']))
        };
        let is_advice = clause.contains("--") && !clause.contains("leave");
        if !is_advice || !clause.match_indices("--").all(is_passed) {
            kept += clause;
        }
    }

    if kept.len() < text.len() {
        kept += "\n  the flags that were passed do not cure this; docs/formats.md lists the forms that a history may have";
    }
    kept
}
