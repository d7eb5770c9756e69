//! Reads a log of JSON objects. They may span lines or stand in an array, as jq writes them.
//!
//! A record may also have the name and the clock of a peer. So the fields are chosen once for a whole file.
use std::{
    cell::LazyCell,
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use serde_json::{Deserializer, Value as Json, value::RawValue};

use crate::{
    formats::{open_braces, remark_on, text_lines},
    logs::{Clock, Logs, NOT_A_CLOCK, Remark, name},
};

/// The names of fields, in lower case and without punctuation. An earlier one is preferred.
const CLOCK: [&str; 7] = ["vectorclock", "vclock", "vc", "vcstring", "clock", "localclock", "vectortime"];
const PROCESS: [&str; 11] =
    ["process", "processid", "node", "nodeid", "replica", "host", "pid", "hostname", "service", "name", "id"];
const TEXT: [&str; 4] = ["message", "msg", "event", "text"];

/// This many of [`PROCESS`] say what they are. Loggers and programs use the others for many things.
const TELLING_NAMES: usize = 5;

/// Fields are looked for within this many nested objects.
const MAX_DEPTH: usize = 8;

/// One `--field`, with a path such as `record.extra.clock`.
#[derive(Clone, Debug)]
pub struct Chosen {
    role: String,
    path: String,
}

impl Chosen {
    /// # Errors
    /// The text is not a role and a path.
    pub fn new(text: &str) -> Result<Chosen, String> {
        match text.split_once('=') {
            Some((role @ ("clock" | "process" | "text"), path)) if !path.is_empty() => {
                Ok(Chosen { role: role.to_owned(), path: path.to_owned() })
            }
            _ => Err("write clock=PATH, process=PATH or text=PATH, such as clock=extra.stamp".to_owned()),
        }
    }
}

/// The paths of the fields with which a file was read.
pub(crate) struct Fields {
    clock: String,
    process: String,
}

type Object<'a> = BTreeMap<String, &'a RawValue>;

/// One field in all records of a file.
struct Column<'a> {
    path: String,
    /// The path of the object that has the field, with a final dot. It is empty for the record itself.
    parent: String,
    depth: usize,
    /// The field's name, in the form of [`CLOCK`].
    name: String,
    /// The values, each with the index of its record. They stay text, in which a repeated name shows.
    values: Vec<(usize, &'a RawValue)>,
}

/// One part of a JSON log: a record, or a remark on text that is none.
enum Item<'a> {
    Record(&'a str),
    Other(Remark),
}

/// Adds the events of a file, and returns the fields that it has found.
///
/// # Errors
/// Several fields fit, and the other files have none of them. Nothing is added then.
pub(crate) fn read(
    text: &str,
    chosen: &[Chosen],
    others: &[Fields],
    logs: &mut Logs,
) -> Result<Option<Fields>, String> {
    let (items, columns) = parse(text);
    let path_of = |role: &str| chosen.iter().rfind(|it| it.role == role).map(|it| it.path.as_str());
    let at = |path: &str| columns.iter().find(|column| column.path == path);

    let clock = match path_of("clock") {
        Some(path) => at(path),
        None => settle("clock", &clock_fields(&columns), others.iter().map(|it| &it.clock))?,
    };
    let process = match (path_of("process"), clock) {
        (Some(path), _) => at(path),
        (None, Some(clock)) => {
            settle("process", &process_fields(&columns, clock), others.iter().map(|it| &it.process))?
        }
        (None, None) => None,
    };
    let texts = match path_of("text") {
        Some(path) => Vec::from_iter(at(path)),
        None => text_fields(&columns, clock),
    };

    let lacks = |role: &str, found: Option<&Column<'_>>, names: &[&str]| {
        let place = if role == "process" { " beside the clock" } else { "" };
        Remark::Unread(match found.map(|column| column.path.as_str()).or(path_of(role)) {
            Some(path) => format!("it has no {role} in the field `{path}`"),
            None => {
                format!(
                    "no {role} was found{place} under the names {}; use --field {role}=PATH",
                    names.join(", ")
                )
            }
        })
    };
    let names = LazyCell::new(|| clock.map(names_in).unwrap_or_default());
    for (index, (number, item)) in items.into_iter().enumerate() {
        let record = match item {
            Item::Record(record) => record,
            Item::Other(remark) => {
                logs.remark(number, remark);
                continue;
            }
        };
        let Some(value) = clock.and_then(|column| column.get(index)) else {
            let is_event = clock.is_none() || has_other_clock(record, &names);
            logs.remark(number, if is_event { lacks("clock", clock, &CLOCK) } else { Remark::NoClock });
            continue;
        };
        match (clock_of(value), process.and_then(|column| column.name_in(index))) {
            (Some(clock), Some(process)) => {
                logs.add(number, &process, &clock, &text_of(record, index, &texts))
            }
            (None, _) => logs.remark(number, Remark::Unread(NOT_A_CLOCK.to_owned())),
            (_, None) => logs.remark(number, lacks("process", process, &PROCESS)),
        }
    }

    if let Some(path) = path_of("text")
        && texts.is_empty()
    {
        logs.note_file(format!("no record has the field `{path}`"));
    }
    let Some((clock, process)) = clock.zip(process) else { return Ok(None) };
    logs.note_file(format!("read with --field clock={} --field process={}", clock.path, process.path));
    Ok(Some(Fields { clock: clock.path.clone(), process: process.path.clone() }))
}

/// Returns the only field that fits, or the one of them that the other files have.
fn settle<'a, 'b>(
    role: &str,
    fitting: &[&'a Column<'b>],
    others: impl Iterator<Item = &'a String> + Clone,
) -> Result<Option<&'a Column<'b>>, String> {
    if fitting.len() < 2 {
        return Ok(fitting.first().copied());
    }
    let usual =
        Vec::from_iter(fitting.iter().filter(|column| others.clone().any(|path| *path == column.path)));
    if let [column] = usual[..] {
        return Ok(Some(column));
    }
    let paths = Vec::from_iter(fitting.iter().map(|column| format!("`{}`", column.path)));
    Err(format!("the {role} may be in {}; choose with --field {role}=PATH", paths.join(" or ")))
}

/// Returns the best field for the clock, and then those that may be meant instead.
fn clock_fields<'a, 'b>(columns: &'a [Column<'b>]) -> Vec<&'a Column<'b>> {
    let best = columns.iter().filter(|column| column.rank(&CLOCK).is_some()).min_by_key(|column| {
        let has_clocks = column.values.iter().any(|(_, value)| clock_of(value).is_some());
        (!has_clocks, column.depth, Reverse(column.values.len()), column.rank(&CLOCK))
    });
    let Some(best) = best else { return Vec::new() };

    let mut fitting = vec![best];
    for other in columns {
        let has_clock_too = |(index, value): &(usize, &RawValue)| {
            let both = other.get(*index).and_then(clock_of).zip(clock_of(value));
            both.is_some_and(|(other, best)| other.names().any(|name| best.has(name)))
        };
        if other.depth <= best.depth
            && other.differs_from(best, best)
            && best.values.iter().all(has_clock_too)
        {
            fitting.push(other);
        }
    }
    fitting
}

/// Returns the best field for the process, and then those that may be meant instead. The best one stands
/// beside the clock, and most clocks have an entry for it.
fn process_fields<'a, 'b>(columns: &'a [Column<'b>], clock: &Column<'b>) -> Vec<&'a Column<'b>> {
    let mut fits = Vec::from_iter(columns.iter().map(|column| (column, 0_usize)));
    for (index, value) in &clock.values {
        let Some(clock) = clock_of(value) else { continue };
        for (column, fit) in &mut fits {
            *fit += usize::from(column.name_in(*index).is_some_and(|name| clock.has(&name)));
        }
    }

    let named = fits.iter().filter(|(it, _)| it.parent == clock.parent && it.rank(&PROCESS).is_some());
    let Some(&(best, best_fit)) = named.min_by_key(|(it, fit)| (Reverse(*fit), it.rank(&PROCESS))) else {
        return Vec::new();
    };
    let is_telling = |column: &Column<'_>| column.rank(&PROCESS[..TELLING_NAMES]).is_some();

    let mut fitting = vec![best];
    for &(other, fit) in &fits {
        let is_near = other.parent == clock.parent || other.depth < clock.depth;
        let fits_as_well =
            fit == best_fit && fit > 0 && (other.rank(&PROCESS).is_some() || !is_telling(best));
        // A clock that lacks its process is wrong, so a telling name counts even if it does not fit. A number
        // beside a name is the operating system's.
        let has_better_name = is_telling(other)
            && (!is_telling(best) || other.depth < best.depth)
            && (other.has_strings() || !best.has_strings());
        if (fit > best_fit || is_near && (fits_as_well || has_better_name)) && other.differs_from(best, clock)
        {
            fitting.push(other);
        }
    }
    fitting
}

/// Returns the fields that may have the text: those beside the clock, and then the record's own.
fn text_fields<'a, 'b>(columns: &'a [Column<'b>], clock: Option<&Column<'b>>) -> Vec<&'a Column<'b>> {
    let is_near =
        |column: &Column<'_>| column.depth == 0 || clock.is_some_and(|it| it.parent == column.parent);
    let mut texts = Vec::from_iter(columns.iter().filter(|it| is_near(it) && it.rank(&TEXT).is_some()));
    texts.sort_by_key(|column| (!column.has_strings(), Reverse(column.depth), column.rank(&TEXT)));
    texts
}

fn text_of(record: &str, index: usize, texts: &[&Column<'_>]) -> String {
    if let Some(value) = texts.iter().find_map(|column| column.get(index)) {
        return serde_json::from_str(value.get()).unwrap_or_else(|_| value.get().to_owned());
    }
    let mut others: serde_json::Map<String, Json> = serde_json::from_str(record).unwrap_or_default();
    others.retain(|key, _| !CLOCK.contains(&&*plain(key)));
    Json::Object(others).to_string()
}

/// Returns the processes that some clock of a file counts.
fn names_in(clocks: &Column<'_>) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for clock in clocks.values.iter().filter_map(|(_, value)| clock_of(value)) {
        names.extend(clock.names().map(|name| name.replace(char::is_whitespace, "")));
    }
    names
}

/// Returns whether a record without the field of the clock has a counter for one of these processes, or a clock
/// under another of its names. Another format may have been wrapped in a string, as Docker does with each line.
fn has_other_clock(record: &str, names: &BTreeSet<String>) -> bool {
    let record = record.replace(|letter: char| letter == '\\' || letter.is_whitespace(), "");
    let parts = Vec::from_iter(record.split('"'));
    for part in parts.windows(3) {
        let [before, name, after] = [part[0], part[1], part[2]];
        let is_key = after.starts_with(':') || before.ends_with('[') && after.starts_with(',');
        let is_nested = after.starts_with(":{") || after.starts_with(":[[");
        if is_key && names.contains(name) || is_nested && CLOCK.contains(&&*plain(name)) {
            return true;
        }
    }
    record.split("[[").skip(1).any(|pair| pair.split_once(',').is_some_and(|(name, _)| names.contains(name)))
}

fn clock_of(value: &RawValue) -> Option<Clock> {
    if value.get().starts_with('"') {
        return Clock::parse(&serde_json::from_str::<String>(value.get()).ok()?);
    }
    serde_json::from_str(value.get()).ok()
}

/// Returns the items of a file, each with its line, and the fields of its records.
fn parse(text: &str) -> (Vec<(usize, Item<'_>)>, Vec<Column<'_>>) {
    let mut items = Vec::new();
    let mut columns = BTreeMap::new();
    let first_line = text_lines(text).next();
    let last_number = text_lines(text).last().map_or(0, |(number, _)| number);
    let lacks_beginning = |line: &str| open_braces(line) < 0 && serde_json::from_str::<Json>(line).is_err();
    let torn_number = first_line.filter(|(_, line)| lacks_beginning(line)).map(|(number, _)| number);

    let mut rest = text;
    let mut number = 1;
    while let Some(first) = rest.chars().next() {
        let mut records = Deserializer::from_str(rest).into_iter::<Object<'_>>();
        let length = if first.is_whitespace() || "[],\u{feff}".contains(first) {
            first.len_utf8()
        } else if torn_number != Some(number)
            && let Some(Ok(record)) = records.next()
        {
            add_fields(items.len(), record, "", 0, &mut columns);
            items.push((number, Item::Record(&rest[..records.byte_offset()])));
            records.byte_offset()
        } else {
            let line = &rest[..rest.find('\n').unwrap_or(rest.len())];
            let is_torn = torn_number == Some(number) || number == last_number && open_braces(line) > 0;
            let remark = if is_torn { Remark::Torn } else { remark_on(line, "it is not a JSON object") };
            items.push((number, Item::Other(remark)));
            line.len()
        };
        number += rest[..length].matches('\n').count();
        rest = &rest[length..];
    }
    (items, columns.into_values().collect())
}

fn add_fields<'a>(
    index: usize,
    object: Object<'a>,
    parent: &str,
    depth: usize,
    columns: &mut BTreeMap<String, Column<'a>>,
) {
    for (key, value) in object {
        let column = columns.entry(format!("{parent}{key}")).or_insert_with_key(|path| Column {
            path: path.clone(),
            parent: parent.to_owned(),
            depth,
            name: plain(&key),
            values: Vec::new(),
        });
        column.values.push((index, value));

        // The entries of a clock are no fields.
        if depth < MAX_DEPTH
            && value.get().starts_with('{')
            && (column.rank(&CLOCK).is_none() || value.get()[1..].contains('{'))
            && let Ok(nested) = serde_json::from_str(value.get())
        {
            add_fields(index, nested, &format!("{parent}{key}."), depth + 1, columns);
        }
    }
}

impl<'a> Column<'a> {
    fn get(&self, record: usize) -> Option<&'a RawValue> {
        let index = self.values.binary_search_by_key(&record, |(record, _)| *record).ok()?;
        Some(self.values[index].1)
    }

    fn name_in(&self, record: usize) -> Option<String> {
        let value = self.get(record)?.get();
        if value.starts_with(['{', '[']) {
            return None;
        }
        name(&serde_json::from_str(value).ok()?)
    }

    fn rank(&self, names: &[&str]) -> Option<usize> {
        names.iter().position(|name| *name == self.name)
    }

    fn has_strings(&self) -> bool {
        self.values.iter().any(|(_, value)| value.get().starts_with('"'))
    }

    /// Returns whether this field has a value that the other lacks, in a record with a clock.
    fn differs_from(&self, other: &Column<'_>, clocks: &Column<'_>) -> bool {
        let unquoted = |value: &RawValue| value.get().trim_matches('"').to_owned();
        self.values.iter().any(|(index, value)| {
            clocks.get(*index).is_some() && other.get(*index).map(unquoted) != Some(unquoted(value))
        })
    }
}

/// `Vector_Clock` → `vectorclock`.
fn plain(key: &str) -> String {
    key.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}
