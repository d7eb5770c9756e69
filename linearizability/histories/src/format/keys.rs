//! Columns that name the object of an operation: those that the user declares, and unread ones that may do
//! so.
//!
//! A reader passes the unread columns of each operation to [`Columns`]. The caller can then split the history
//! by a column and check it again, without reading the file twice. Members of events and of JSON objects
//! count as columns.
//!
//! An *unread* column is one whose name the reader does not know, such as `path`. If it is really a key,
//! ignoring it merges separate objects and may produce a false violation.
//! `History::read` cannot check a history, so it refuses a column that splits an object until the legend
//! gives it a role.
//!
//! A split by node or request id would change the verdict of nearly any correct history. So a column is not
//! tried as a key if no value repeats, it has fractions, half of the operations lack it, or its name says
//! where or when an operation ran. A key of these kinds needs `--key`.
use std::hash::{DefaultHasher, Hash, Hasher};

use super::{
    columns::{Column, Meaning},
    fields::yes_or_no,
    legend::flag,
    truncate::brief,
};
use crate::{
    HistoryError, Value,
    hash::{FastMap, FastSet},
    sort,
};

/// The columns that the user has declared to be keys, or not to be. Names match in any case, and with or
/// without the colon of a keyword.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct KeyColumns {
    keys: Vec<String>,
    not_keys: Vec<String>,
    /// Whether the caller checks the history with each other column as a key.
    pub(crate) tries_others: bool,
}

impl KeyColumns {
    /// `keys` name the object, together with the key that the file has under a usual name. `not_keys` are no
    /// part of the key.
    pub fn new(keys: &[String], not_keys: &[String]) -> Self {
        let bare =
            |names: &[String]| names.iter().map(|name| name.trim().trim_start_matches(':').into()).collect();
        KeyColumns { keys: bare(keys), not_keys: bare(not_keys), tries_others: true }
    }

    /// Returns whether the user has said of this column that it is a key, or that it is none.
    pub fn declares(&self, name: &str) -> bool {
        self.is_key(name) || self.not_keys.iter().any(|column| column.eq_ignore_ascii_case(name))
    }

    /// Returns a column that is declared both ways.
    pub fn contradiction(&self) -> Option<&str> {
        self.not_keys.iter().map(String::as_str).find(|name| self.is_key(name))
    }

    pub(crate) fn is_key(&self, name: &str) -> bool {
        self.keys.iter().any(|column| column.eq_ignore_ascii_case(name))
    }
}

/// The unread columns of a history.
#[derive(Clone, Debug, Default)]
pub struct Columns {
    pub(crate) declared: KeyColumns,
    /// The cells of the declared keys in the operation that is being read.
    key_cells: Vec<Option<String>>,
    /// The declared keys that some operation has.
    found: FastSet<usize>,
    indices: FastMap<String, usize>,
    unread: Vec<UnreadColumn>,
    /// How many rows were begun.
    rows: u32,
    /// The row of each operation of the history.
    operations: Vec<u32>,
}

#[derive(Clone, Debug, Default)]
struct UnreadColumn {
    name: String,
    /// Each row that has a cell, with the hash of the cell. A cell may be a long text, and only equality
    /// matters.
    cells: Vec<(u32, u64)>,
    has_words: bool,
    has_fractions: bool,
    /// Whether some cell is neither true nor false.
    has_non_flags: bool,
}

/// How likely a column is to be a key. A check cannot tell that: a split by `node` looks just like a split by
/// `path`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Suspicion {
    /// The column is a plausible key.
    Key,
    /// The column says where, when or how an operation ran, or most operations lack it.
    Label,
}

/// The last words of the names of labels. A column with an unknown name is suspected of being a key, so a gap
/// in this list can cause a refusal, but not a wrong verdict.
#[rustfmt::skip]
const LABELS: [&str; 43] = [
    "node", "host", "hostname", "server", "replica", "peer", "leader", "coordinator", "region", "zone", "datacenter", "dc", "ip",
    "client", "process", "thread", "worker", "connection", "pid", "tid",
    "request", "req", "trace", "span", "op", "operation", "seq", "seqnum", "attempt", "attempts", "retry", "retries",
    "time", "timestamp", "ts", "at", "latency", "duration", "elapsed", "rtt", "ms", "us", "ns",
];

/// Columns of these names number the rows if no value repeats, and may be keys otherwise.
const SERIALS: [&str; 7] = ["", "index", "idx", "row", "line", "uuid", "column"];

/// From this many operations on, a column whose values never repeat is not a key, whatever its name is.
const LONG: usize = 8;

impl Columns {
    pub(crate) fn new(declared: KeyColumns) -> Self {
        Columns { declared, ..Columns::default() }
    }

    /// Begins the next row. The operations that are added from now on have the cells that follow.
    pub(crate) fn begin_row(&mut self) {
        self.rows += 1;
        self.key_cells.clear();
        self.key_cells.resize(self.declared.keys.len(), None);
    }

    /// Adds a cell to the row, unless it has one of this name.
    pub(crate) fn cell(&mut self, name: &str, text: &str) {
        if let Some(part) = self.declared.keys.iter().position(|key| key.eq_ignore_ascii_case(name)) {
            self.found.insert(part);
            self.key_cells[part].get_or_insert_with(|| text.to_owned());
            return;
        }

        let index = self.indices.get(name).copied().unwrap_or_else(|| {
            self.indices.insert(name.to_owned(), self.unread.len());
            self.unread.push(UnreadColumn { name: name.to_owned(), ..UnreadColumn::default() });
            self.unread.len() - 1
        });

        let column = &mut self.unread[index];
        if column.cells.last().is_none_or(|(row, _)| *row != self.rows) {
            column.cells.push((self.rows, hash(text)));
            column.has_words = column.has_words || text.parse::<f64>().is_err();
            column.has_non_flags |= yes_or_no(text).is_none();
            column.has_fractions |= text.contains('.');
        }
    }

    /// Returns the key of the row: its own, followed by the cells of the declared keys.
    pub(crate) fn key(&self, own: Option<Value>) -> Option<Value> {
        if self.key_cells.iter().all(Option::is_none) {
            return own;
        }

        let cells = self.key_cells.iter().map(|cell| cell.clone().unwrap_or_default());
        let parts: Vec<String> = own.iter().map(Value::characters).chain(cells).collect();
        Some(match &parts[..] {
            [only] => only.as_str().into(),
            // The escapes keep `a|b` and `c` apart from `a` and `b|c`.
            _ => {
                let escaped = parts.iter().map(|part| part.replace('\\', "\\\\").replace('|', "\\|"));
                escaped.collect::<Vec<_>>().join("|").into()
            }
        })
    }

    /// Notes that the history has got an operation from this row.
    pub(crate) fn add_operation(&mut self) {
        self.operations.push(self.rows);
    }

    /// Reorders the rows as a stable sort by these call times reorders the operations.
    pub(crate) fn sort_by(&mut self, calls: impl Iterator<Item = u64>) {
        let mut rows: Vec<(u64, u32)> = calls.zip(self.operations.iter().copied()).collect();
        sort::by_number(&mut rows, |(call, _)| *call);
        self.operations = rows.into_iter().map(|(_, row)| row).collect();
    }

    /// Refuses a declared key that no operation has. `has_keys` says whether the file has a key under a usual
    /// name.
    pub(crate) fn check_found(&self, has_keys: bool) -> Result<(), HistoryError> {
        if self.operations.is_empty() {
            return Ok(());
        }

        // A declared key with a usual name was read as the ordinary key, so it is not in `found`.
        let is_missing = |(part, name): &(usize, &String)| {
            !(self.found.contains(part) || has_keys && Column::named(name) == Some(Column::Key))
        };
        let missing = self.declared.keys.iter().enumerate().find(is_missing);
        let Some((_, name)) = missing else { return Ok(()) };

        let names: Vec<&str> = self.unread.iter().map(|column| &*column.name).collect();
        let others = if names.is_empty() { "none".to_owned() } else { brief(names.join(", ")) };
        let reason =
            format!("no operation has a `{}` to take as its key; unused columns: {others}", brief(name));
        Err(HistoryError::NeedsOption { line: 1, reason })
    }

    /// Refuses a plausible key, for a caller that does not try it. `splits` says whether parts split an object.
    pub(crate) fn refuse_keys(&self, splits: impl Fn(&[u64]) -> bool) -> Result<(), HistoryError> {
        for (name, suspicion) in self.suspects() {
            if suspicion == Suspicion::Key && splits(&self.parts(&[name])) {
                let [key, ignore] = ["key", "ignore"].map(|role| flag("column", name, role));
                let reason = format!(
                    "the verdict may depend on `{}`, which is not read; pass {key} if it names the object of an operation, \
                     or {ignore} if it does not",
                    brief(name)
                );
                return Err(HistoryError::NeedsOption { line: 1, reason });
            }
        }
        Ok(())
    }

    /// Returns the columns that the user has not declared and that may split the history, in the order of the
    /// file.
    pub fn suspects(&self) -> Vec<(&str, Suspicion)> {
        let undeclared = self.unread.iter().filter(|column| !self.declared.declares(&column.name));
        // A file may have any number of rare members, and each suspect costs a pass over the history.
        let common = undeclared.filter(|column| 16 * column.cells.len() >= self.operations.len());
        common.filter_map(|column| Some((&*column.name, self.suspicion(column)?))).collect()
    }

    /// Returns the undeclared columns that may hold results or outcomes, each with the roles that could hide
    /// a violation.
    pub fn unexplained(&self) -> Vec<(&str, &'static [&'static str])> {
        let is_label = |word: &str| {
            LABELS.contains(&word)
                || SERIALS.contains(&word) && word != "column"
                || ["final", "note", "comment"].contains(&word)
        };
        let open = self
            .unread
            .iter()
            .filter(|column| !self.declared.declares(&column.name) && !is_label(&last_word(&column.name)));

        let roles = |column: &UnreadColumn| -> &[_] {
            let is_rare = 2 * column.cells.len() <= self.operations.len();
            if column.name == "column-1" {
                // Libraries number the rows in a first column without a name.
                &[]
            } else if !column.has_non_flags {
                &["output", "ok"]
            } else if is_rare && column.has_words {
                &["error"]
            } else {
                &[]
            }
        };
        open.map(|column| (&*column.name, roles(column))).collect()
    }

    /// Guesses what an unread column is. Returns `None` if it gives no reason to split the history.
    fn suspicion(&self, column: &UnreadColumn) -> Option<Suspicion> {
        let cells: Vec<u64> = self.cells(column).into_iter().flatten().collect();
        let all = self.operations.len();
        let distinct = cells.iter().collect::<FastSet<_>>().len();

        let word = last_word(&column.name);
        let is_time = Meaning::of(&column.name)
            .is_some_and(|meaning| matches!(meaning.column, Column::Start | Column::End | Column::Latency));
        let is_measured = is_time || column.has_fractions && !column.has_words;
        // A column is more likely a label than a key if its name says so, it has measurements, or at least
        // half of the operations lack it.
        let is_label = LABELS.contains(&&*word) || is_measured || 2 * cells.len() <= all;
        let is_constant = distinct == 0 || distinct == 1 && cells.len() == all;

        // Splitting by a constant column changes nothing. A column that differs in every row is taken for a
        // serial number or a measurement, unless the history is so short that keys might differ by chance.
        if is_constant || distinct == all && (all >= LONG || is_measured || SERIALS.contains(&&*word)) {
            None
        } else if is_label {
            Some(Suspicion::Label)
        } else {
            Some(Suspicion::Key)
        }
    }

    /// Returns a number for each operation, which is the same for operations that agree in these columns.
    pub fn parts(&self, names: &[&str]) -> Vec<u64> {
        let mut parts = vec![0; self.operations.len()];
        for index in names.iter().filter_map(|name| self.indices.get(*name)) {
            let cells = self.cells(&self.unread[*index]);
            for (part, cell) in parts.iter_mut().zip(cells) {
                *part = hash((*part, cell));
            }
        }
        parts
    }

    /// Returns the cell of each operation.
    fn cells(&self, column: &UnreadColumn) -> Vec<Option<u64>> {
        let mut by_row = vec![None; self.rows as usize + 1];
        for (row, cell) in &column.cells {
            by_row[*row as usize] = Some(*cell);
        }
        self.operations.iter().map(|row| by_row[*row as usize]).collect()
    }
}

/// Returns the last word of a name that says what it is about: `node` of `leaderNodeId`, and nothing of `id`.
fn last_word(name: &str) -> String {
    let mut spaced = String::new();
    let mut follows_lower = false;
    for letter in name.chars() {
        if letter.is_uppercase() && follows_lower {
            spaced.push(' ');
        }
        follows_lower = letter.is_lowercase();
        spaced.extend(letter.to_lowercase());
    }

    let words = spaced.rsplit(|letter: char| !letter.is_alphabetic());
    let mut words = words.filter(|word| !["", "id", "name", "no", "num", "number"].contains(word));
    let word = words.next().unwrap_or(if spaced == "name" { "name" } else { "" });
    word.strip_suffix("id").filter(|stem| LABELS.contains(stem)).unwrap_or(word).to_owned()
}

/// The hasher has fixed keys, so every run gives the same numbers.
fn hash(cell: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    cell.hash(&mut hasher);
    hasher.finish()
}
