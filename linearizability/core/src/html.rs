//! Renders a history and its verdict as one self-contained HTML page.
//!
//! The page shows a lane per client, an interval per operation, the linearization points, and the blamed
//! operation. It draws only the visible part, so 100,000 operations open as quickly as ten. It loads no
//! external resources.
use std::{collections::BTreeMap, io};

use serde::Serialize;

use crate::{
    History, Operation, Ticks, Verdict, distinct, explain,
    hash::{FastMap, FastSet},
    sort,
};

/// The page's data. Operations are rows, to keep the file small.
#[derive(Serialize)]
struct Page<'a> {
    title: &'a str,
    verdict: &'static str,
    reason: String,
    stuck: Option<usize>,
    /// The few operations that contradict each other, the stuck one among them.
    counterexample: Vec<usize>,
    /// Those of them that the stuck one conflicts with.
    conflicting: Vec<usize>,
    /// The operations that are drawn together above the lanes, as (operation, rank of its call, rank of its
    /// return); see [`together`].
    together: Vec<(usize, usize, usize)>,
    /// The clients' names in the file, in lane order.
    clients: Vec<String>,
    keys: Vec<String>,
    /// None if the times of the rows are those of the file.
    times: Option<Times>,
    operations: Vec<Row>,
}

/// The origin and unit of the rows' times, which count from the first call.
#[derive(Serialize)]
struct Times {
    /// The time of that call, as it appears in the file.
    since: String,
    /// The number of ticks per unit. The rows count whole ticks.
    ticks: u64,
    /// Empty if the file does not say it.
    unit: &'static str,
    #[serde(skip)]
    first: u64,
}

impl Times {
    /// Returns `None` for small times of an unknown unit, which need no conversion.
    fn of(history: &History) -> Option<Times> {
        let first = history.operations().map(|operation| operation.call).min()?;
        let end = |operation: Operation| operation.returned.map_or(operation.call, |end| end.at);
        let span = history.operations().map(end).max()? - first;
        let Ticks { per_unit, per_second } = history.ticks();
        let (ticks, unit) = match per_second {
            Some(per_second) => readable(span, per_second),
            None if per_unit > 1 || first > span => (per_unit, ""),
            None => return None,
        };
        Some(Times { since: history.written_time(first), ticks, unit, first })
    }
}

/// Returns the largest unit in which the history lasts at least 100, or else the smallest that its clock
/// resolves.
fn readable(span: u64, per_second: u64) -> (u64, &'static str) {
    let units = [(1, "s"), (1_000, "ms"), (1_000_000, "µs"), (1_000_000_000, "ns")];
    let units = units.into_iter().filter(|(parts, _)| per_second.is_multiple_of(*parts));
    let units = units.map(|(parts, unit)| (per_second / parts, unit)).collect::<Vec<_>>();
    let is_long = |(ticks, _): &&(u64, &str)| span / ticks >= 100;
    *units.iter().find(is_long).or(units.last()).expect("every clock can tell seconds")
}

/// An operation as `page.js` reads it: lane, key index, call time, return time, label, line in the file,
/// linearization point, and position in the linearization.
type Row = (usize, usize, u64, Option<u64>, String, usize, Option<u64>, Option<usize>);

/// Writes the page. Equal histories and verdicts give equal bytes.
///
/// # Errors
/// Fails if writing to `out` fails.
pub fn write(out: &mut impl io::Write, title: &str, history: &History, verdict: &Verdict) -> io::Result<()> {
    write_labelled(out, title, history, verdict, &|number| label(history, number))
}

/// Gives an operation's text, and the number by which the verdict's reason names it.
pub(crate) type Label<'a> = &'a dyn Fn(usize) -> (String, usize);

pub(crate) fn label(history: &History, number: usize) -> (String, usize) {
    let Operation { key, op, returned, .. } = history.operation(number);
    let on = key.map_or(String::new(), |key| format!("{key}: "));
    let answer = returned.map_or("?".to_owned(), |returned| returned.output.to_string());
    (format!("{on}{op} → {answer}"), history.line(number))
}

pub(crate) fn write_labelled(
    out: &mut impl io::Write,
    title: &str,
    history: &History,
    verdict: &Verdict,
    text_of: Label<'_>,
) -> io::Result<()> {
    let page = page(title, history, verdict, text_of);
    let json = serde_json::to_string(&page)?;
    let parts = [
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width\">\n<title>History</title>\n<style>\n",
        include_str!("html/page.css"),
        concat!(
            "</style>\n",
            include_str!("html/page.html"),
            "<script type=\"application/json\" id=\"data\">"
        ),
        // A value may contain `</script>` or `<!--`, so escape `<`.
        &json.replace('<', "\\u003c"),
        "</script>\n<script>\n",
        include_str!("html/page.js"),
        "</script>\n</html>\n",
    ];

    for part in parts {
        out.write_all(part.as_bytes())?;
    }
    Ok(())
}

fn page<'a>(title: &'a str, history: &History, verdict: &Verdict, text_of: Label<'_>) -> Page<'a> {
    let (word, reason, order) = match verdict {
        Verdict::Linearizable { order } => {
            ("linearizable", "An order explains every answer.".to_owned(), &order[..])
        }
        Verdict::NotLinearizable(violation) => {
            ("not linearizable", violation.reason.clone(), &violation.prefix[..])
        }
        Verdict::Unknown { why, prefix } => ("not decided", why.to_string(), &prefix[..]),
        other => ("not decided", format!("{other:?}"), &[][..]),
    };

    let clients = distinct(history.operations().map(|operation| operation.client));
    let mut keys = BTreeMap::new();
    for operation in history.operations() {
        let label = operation.key.as_ref().map_or(String::new(), ToString::to_string);
        let next = keys.len();
        keys.entry(label).or_insert(next);
    }

    let moments = moments(history, order);
    let times = Times::of(history);
    let first = times.as_ref().map_or(0, |times| times.first);
    let row = |number: usize| -> Row {
        let operation = history.operation(number);
        let lane = clients.binary_search(&operation.client).unwrap_or_default();
        let label = operation.key.as_ref().map_or(String::new(), ToString::to_string);
        let (text, line) = text_of(number);
        let index = moments.get(&number);
        (
            lane,
            keys[&label],
            operation.call - first,
            operation.returned.as_ref().map(|returned| returned.at - first),
            text,
            line,
            index.map(|(moment, _)| *moment - first),
            index.map(|(_, index)| *index),
        )
    };

    // The page lists the operations in call order, and refers to them by their rows.
    let mut operations: Vec<usize> = (0..history.len()).collect();
    sort::by_key(&mut operations, |&number| (history.operation(number).call, number));
    let row_indices = operations.iter().copied().zip(0..).collect::<FastMap<usize, usize>>();
    let shown = |number: &usize| row_indices.get(number).copied();
    let (stuck, counterexample, conflicting) = match verdict {
        Verdict::NotLinearizable(violation) => (
            shown(&violation.stuck),
            violation.counterexample.iter().filter_map(shown).collect(),
            explain::conflicting(history, violation).iter().filter_map(shown).collect(),
        ),
        _ => (None, Vec::new(), Vec::new()),
    };

    let operations = operations.into_iter().map(row).collect::<Vec<_>>();
    let together =
        stuck.map_or_else(Vec::new, |stuck| together(&operations, &counterexample, &conflicting, stuck));
    let mut labels = vec![String::new(); keys.len()];
    for (label, index) in &keys {
        labels[*index].clone_from(label);
    }
    let clients = clients.into_iter().map(|client| history.client_name(client)).collect();
    Page {
        title,
        verdict: word,
        reason,
        stuck,
        counterexample,
        conflicting,
        together,
        clients,
        keys: labels,
        times,
        operations,
    }
}

/// The number of operations around the blamed one that are drawn for a long counterexample.
const TOGETHER: usize = 20;

/// Returns the operations of a counterexample, each with the ranks of its call and its return among their
/// times. Ranks keep the order of events and drop the distances, so that operations that are hours apart fit
/// into one picture.
fn together(
    rows: &[Row],
    counterexample: &[usize],
    conflicting: &[usize],
    stuck: usize,
) -> Vec<(usize, usize, usize)> {
    let mut shown = counterexample.to_vec();
    let conflicting = conflicting.iter().copied().chain([stuck]).collect::<FastSet<usize>>();
    sort::by_key(&mut shown, |index| (!conflicting.contains(index), index.abs_diff(stuck)));
    shown.truncate(TOGETHER);
    shown.sort_unstable();

    let ends = |index: usize| {
        let (_, _, call, returned, ..) = rows[index];
        [call, returned.unwrap_or(u64::MAX)]
    };
    let times = distinct(shown.iter().flat_map(|&index| ends(index)));
    let ranked = |index: usize| {
        let [call, returned] = ends(index).map(|time| times.partition_point(|&other| other < time));
        (index, call, returned)
    };
    shown.into_iter().map(ranked).collect()
}

/// Returns when each ordered operation takes effect: as early as the order allows.
fn moments(history: &History, order: &[usize]) -> BTreeMap<usize, (u64, usize)> {
    let mut now = 0;
    let mut moments = BTreeMap::new();
    for (index, &number) in order.iter().enumerate() {
        let operation = history.operation(number);
        // The prefix of a history that was not decided lists one object after the other: time starts again.
        if operation.returned.as_ref().is_some_and(|returned| returned.at < now) {
            now = 0;
        }
        now = now.max(operation.call);
        moments.insert(number, (now, index));
    }
    moments
}
