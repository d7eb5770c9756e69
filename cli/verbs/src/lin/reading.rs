//! Turns the flags that describe a file into options for its reader, and finds out whether an ignored column
//! holds results or outcomes.
use std::collections::HashSet;

use synod_linearizability::{
    Columns, History, Legend, LegendError, Op, Output, ReadOptions, Value,
    outcomes::{Definition, Ending, Meaning, flag, matches},
};

use super::{keys, refusal::Refusal, responses};
use crate::{args::LinArgs, exit::Exit};

pub(super) fn legend(args: &LinArgs) -> Result<Legend, LegendError> {
    let mut legend = Legend::default();
    legend.lists_readings = true;
    legend.loose_types = args.loose_types;
    legend.ignore_write_results = args.ignore_write_results;
    legend.delete_counts = args.delete_counts;
    legend.no_clients = args.no_clients;
    legend.decimal_comma = args.decimal_comma;
    let legend = args.column.iter().try_fold(legend, |legend, it| legend.column(it))?;
    let legend = args.operation.iter().try_fold(legend, |legend, it| legend.operation(it))?;
    args.value.iter().try_fold(legend, |legend, it| legend.value(it))
}

pub(super) fn options(args: &LinArgs) -> ReadOptions {
    let legend = legend(args).expect("the flags were checked before the first file");
    let mut options = ReadOptions::default().define(args.outcome.clone()).legend(legend);
    options.format = args.format;
    options.data_type = args.model;
    options.initial = args.initial.as_deref().map(Value::parse);
    options
}

/// Empties the lines that match a pattern, so that the others keep their numbers. Returns how many there
/// were.
pub(super) fn skip(text: &mut String, patterns: &[String]) -> usize {
    let is_skipped = |line: &&str| patterns.iter().any(|pattern| matches(pattern, line.trim()));
    let skipped = text.lines().filter(is_skipped).count();
    if skipped > 0 {
        *text = text.split_inclusive('\n').map(|line| if is_skipped(&line) { "\n" } else { line }).collect();
    }
    skipped
}

/// Each column that is tried costs a few passes over the file.
const MAX_COLUMNS: usize = 8;

/// Refuses a history whose `verdict` turns into its opposite if an ignored column has a role.
pub(super) fn refuse_hidden_roles(
    text: &str,
    args: &LinArgs,
    (history, columns): (&History, &Columns),
    verdict: Exit,
    check: impl Fn(&History) -> Exit,
) -> Result<(), Refusal> {
    let lacks_results = found(history).next().is_none();
    for (name, hiding) in columns.unexplained().into_iter().take(MAX_COLUMNS) {
        let is_flag = hiding.contains(&"ok");
        // Nearly any column would spoil a correct history as its results, so a pass is doubted for fewer
        // roles.
        let (roles, opposite): (&[&str], _) = match verdict {
            Exit::Violated if is_flag => (&["output", "ok", "timed-out"], Exit::Holds),
            Exit::Violated => (&["output", "status", "error"], Exit::Holds),
            Exit::Holds if lacks_results => (&["output"], Exit::Violated),
            Exit::Holds => (hiding, Exit::Violated),
            _ => continue,
        };

        let read_as = |role: &str| {
            let legend = legend(args).ok()?.column(&format!("{name}={role}")).ok()?;
            // A failure speaks against a pass only if it is definite.
            let failures: &[&str] = if verdict == Exit::Holds { &["*", "false", "0"] } else { &[] };
            let failures =
                failures.iter().map(|&word| Definition { word: word.to_owned(), meaning: Meaning::Fail });
            let other = reread(text, args, legend, failures.collect())?;
            responses::nothing_to_check(&other, args).is_none().then_some(other)
        };

        let matters =
            |other: History| lacks_results && finds_written_values(&other) || check(&other) == opposite;
        if roles.iter().filter_map(|role| read_as(role)).any(matters) {
            return Err(ask_for_role(name, is_flag));
        }
    }
    Ok(())
}

/// A column with more different words is not taken for a status.
const MAX_STATUSES: usize = 8;

/// Refuses a violation that disappears if an ignored column has statuses, of which an unfamiliar one means
/// success.
pub(super) fn refuse_hidden_statuses(
    text: &str,
    args: &LinArgs,
    columns: &Columns,
    check: impl Fn(&History) -> Exit,
) -> Result<(), Refusal> {
    for (name, _) in columns.unexplained().into_iter().take(MAX_COLUMNS) {
        let Ok(legend) = legend(args).and_then(|it| it.column(&format!("{name}=status"))) else { continue };
        let Some(tally) = reread(text, args, legend.clone(), Vec::new()).map(|it| it.tally()) else {
            continue;
        };

        let passes_with = |success: &str| {
            let definition = Definition { word: success.to_owned(), meaning: Meaning::Ok };
            reread(text, args, legend.clone(), vec![definition])
                .is_some_and(|other| check(&other) == Exit::Holds)
        };
        let words = tally.doubts();
        // A word for success repeats, which an id does not.
        let mut repeated = words.iter().filter(|count| count.may_succeed && count.operations > 1);
        if words.len() <= MAX_STATUSES && repeated.any(|count| passes_with(&count.word)) {
            return Err(ask_for_role(name, false));
        }
    }
    Ok(())
}

/// Refuses a pass that depends on reading the 1 of each delete as a return code.
pub(super) fn refuse_hidden_counts(
    text: &str,
    args: &LinArgs,
    history: &History,
    check: impl Fn(&History) -> Exit,
) -> Result<(), Refusal> {
    let may_have_counts = history.tally().words(Ending::Succeeded).iter().any(|count| count.word == "1")
        && history
            .operations()
            .any(|it| it.op == Op::Delete && it.returned.is_some_and(|end| end.output == Output::Null));
    if !may_have_counts {
        return Ok(());
    }
    let Ok(mut legend) = legend(args) else { return Ok(()) };
    legend.delete_counts = true;
    if reread(text, args, legend, Vec::new()).is_none_or(|other| check(&other) == Exit::Holds) {
        return Ok(());
    }
    Err(Refusal::Ambiguous(
        "the verdict may depend on the 1 that each `delete` returns; pass --delete-counts if it counts the removed keys, or \
         --ignore-write-results if it is a return code".to_owned(),
    ))
}

/// Reads the file with another legend and further definitions, unless these do not fit it.
fn reread(text: &str, args: &LinArgs, legend: Legend, definitions: Vec<Definition>) -> Option<History> {
    let options = options(args).legend(legend).define(definitions);
    History::read_with_columns(text, &options, keys::declared(args)).ok().map(|(history, _)| history)
}

/// Returns the values that reads found.
fn found(history: &History) -> impl Iterator<Item = Output> {
    let reads = history.operations().filter(|operation| operation.op.function().finds_values());
    reads.filter_map(|read| Some(read.returned?.output)).filter(|output| *output != Output::Null)
}

/// Returns whether most of the values that reads found were written.
fn finds_written_values(history: &History) -> bool {
    let written: HashSet<Value> = history.operations().flat_map(|it| it.op.arguments()).flatten().collect();
    let is_written = |output: &Output| matches!(output, Output::Value(value) if written.contains(value));
    2 * found(history).filter(is_written).count() > found(history).count()
}

fn ask_for_role(name: &str, is_flag: bool) -> Refusal {
    let of_flags = [
        ("ok", "says that an operation succeeded"),
        ("found", "says that the key exists"),
        ("timed-out", "says that the outcome is unknown"),
    ];
    let of_words = [("status", "says how an operation ended"), ("error", "says what went wrong")];
    let of_all = [("output", "has the results of operations"), ("ignore", "makes no difference")];
    let roles = if is_flag { &of_flags[..] } else { &of_words }.iter().chain(&of_all);
    let lines: Vec<String> =
        roles.map(|(role, what)| format!("{} if it {what}", flag("column", name, role))).collect();
    Refusal::MayBeKey(format!(
        "the verdict may depend on `{name}`, which is not read; pass\n  {}\n  --key {} if it names the object of an operation",
        lines.join("\n  "),
        keys::argument(&[name])
    ))
}
