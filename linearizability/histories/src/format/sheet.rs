//! Sorts the named cells of a table into columns, by the user's legend and by the usual names.
//!
//! The cells come from CSV or from objects. If several names have the same role, their ranks decide.
use super::{
    clocks,
    columns::{Column, Header, Meaning},
    csv::{self, is_null},
    date,
    edn::fraction,
    legend::{Legend, flag},
    times::decimal,
    truncate::brief,
};
use crate::{HistoryError, function::Function, hash::FastMap};

/// A cell as the file has it.
#[derive(Clone, Debug, Default)]
pub(super) struct Cell {
    pub(super) name: String,
    /// An empty cell and a null have no text.
    pub(super) text: Option<String>,
    pub(super) is_quoted: bool,
}

/// A row whose cells are in the order of the `Header`. A table may have millions of rows, so the cells of one
/// share an allocation.
#[derive(Default)]
pub(super) struct Record {
    pub(super) line: usize,
    /// The texts of all cells, one after the other.
    text: Box<str>,
    spans: Box<[Span]>,
    /// The cells that belong to no column, as (name, text).
    pub(super) others: Vec<(String, String)>,
}

/// A cell of a [`Record`]: two flags, and the end of its text, which begins at the end of the one before.
#[derive(Clone, Copy)]
struct Span(u32);

impl Span {
    const HAS_TEXT: u32 = 1 << 31;
    const IS_QUOTED: u32 = 1 << 30;

    fn new(end: usize, has_text: bool, is_quoted: bool) -> Span {
        match (has_text, is_quoted) {
            (false, _) => Span(end as u32),
            (true, false) => Span(end as u32 | Span::HAS_TEXT),
            (true, true) => Span(end as u32 | Span::HAS_TEXT | Span::IS_QUOTED),
        }
    }

    fn has(self, flag: u32) -> bool {
        self.0 & flag != 0
    }

    fn end(self) -> usize {
        (self.0 & !(Span::HAS_TEXT | Span::IS_QUOTED)) as usize
    }
}

/// The cells of a longer row might not fit a [`Span`] after it has been joined with its return.
const MAX_ROW_BYTES: usize = 256 << 20;

impl Record {
    pub(super) fn get(&self, index: usize) -> Option<&str> {
        let span = self.spans.get(index).filter(|span| span.has(Span::HAS_TEXT))?;
        let start = index.checked_sub(1).map_or(0, |before| self.spans[before].end());
        Some(&self.text[start..span.end()])
    }

    pub(super) fn is_quoted(&self, index: usize) -> bool {
        self.spans.get(index).is_some_and(|span| span.has(Span::IS_QUOTED))
    }

    pub(super) fn set(&mut self, index: usize, text: Option<&str>, is_quoted: bool) {
        let width = self.spans.len().max(index + 1);
        let mut cells: Vec<_> = (0..width).map(|at| (self.get(at), self.is_quoted(at))).collect();
        cells[index] = (text, is_quoted);
        (self.text, self.spans) = pack(&cells);
    }
}

/// Joins cells, each of which is a text and whether it has quotes.
fn pack(cells: &[(Option<&str>, bool)]) -> (Box<str>, Box<[Span]>) {
    let mut joined = String::with_capacity(cells.iter().flat_map(|(text, _)| *text).map(str::len).sum());
    let mut spans = Vec::with_capacity(cells.len());
    for &(text, is_quoted) in cells {
        joined += text.unwrap_or_default();
        spans.push(Span::new(joined.len(), text.is_some(), is_quoted));
    }
    (joined.into(), spans.into())
}

/// The rows of a table that were read so far.
pub(super) struct Sheet {
    pub(super) legend: Legend,
    pub(super) header: Header,
    pub(super) records: Vec<Record>,
    meanings: FastMap<String, Option<Meaning>>,
}

impl Sheet {
    /// `line` is that of the header, which a table of objects does not have.
    pub(super) fn new(line: Option<usize>, legend: Legend) -> Self {
        Sheet {
            legend,
            header: Header { line, ..Header::default() },
            records: Vec::new(),
            meanings: FastMap::default(),
        }
    }

    /// Adds a row, and returns whether it was kept. Log messages are skipped, and so are operations that the
    /// legend ignores.
    pub(super) fn add(&mut self, line: usize, cells: Vec<Cell>) -> Result<bool, HistoryError> {
        let mut record = Record { line, ..Record::default() };
        let mut chosen = Vec::<(Meaning, Cell)>::new();
        for mut cell in self.split(line, cells)? {
            let meaning = self.meaning(&cell.name);
            cell.text = self.tidy(meaning.map(|meaning| meaning.column), &cell);
            let unused = match meaning {
                Some(meaning) => choose(line, &mut chosen, (meaning, cell))?,
                None => Some(cell).filter(|cell| self.legend.role(&cell.name).is_none()),
            };
            record.others.extend(unused.and_then(|cell| Some((cell.name, cell.text?))));
        }
        if !chosen.iter().any(|(meaning, _)| meaning.column.is_of_operation()) {
            return Ok(false);
        }

        if chosen.iter().flat_map(|(_, cell)| &cell.text).map(String::len).sum::<usize>() > MAX_ROW_BYTES {
            let reason =
                "this row has more than 256 MiB; record a hash of each large value instead".to_owned();
            return Err(HistoryError::NoOperation { line, reason });
        }

        let mut by_column = Vec::with_capacity(chosen.len());
        for (meaning, cell) in &chosen {
            let index = self.header.add(*meaning, &cell.name);
            if self.header.units[index] != meaning.unit {
                let [name, other] = [&cell.name, &self.header.names[index]].map(brief);
                let reason =
                    format!("`{name}` has a different unit from the earlier `{other}`; use one unit for all");
                return Err(HistoryError::Time { line, reason });
            }
            by_column.resize(by_column.len().max(index + 1), (None, false));
            by_column[index] = (cell.text.as_deref(), cell.is_quoted);
        }
        (record.text, record.spans) = pack(&by_column);

        let name = self.header.index_of(Column::Op).and_then(|index| record.get(index));
        // Events are paired first, because a completion may lack the name of its operation.
        let counts =
            self.header.has(Column::Type) || name.is_none_or(|name| self.legend.function(name).is_some());
        if counts {
            self.records.push(record);
        }
        Ok(counts)
    }

    /// Replaces a cell such as `SET k v` by its words, if the legend gives them roles.
    fn split(&self, line: usize, cells: Vec<Cell>) -> Result<Vec<Cell>, HistoryError> {
        let mut split = Vec::with_capacity(cells.len());
        for cell in cells {
            let Some(count) = self.legend.words(&cell.name) else {
                split.push(cell);
                continue;
            };

            let name = |index: usize| format!("{}.{index}", cell.name);
            let mut words = csv::words(line, cell.text.as_deref().unwrap_or_default())?;
            // A further word, such as `NX`, may change what the operation does.
            if let Some(surplus) = words.get(count) {
                let word = brief(surplus.text.as_deref().unwrap_or_default());
                let [role, ignore] = ["ROLE", "ignore"].map(|role| flag("column", &name(count), role));
                let reason = format!(
                    "the word `{word}` has no role; pass {role}, or {ignore} if it makes no difference"
                );
                return Err(HistoryError::NeedsOption { line, reason });
            }

            words.resize(count, Cell::default());
            for (index, word) in words.into_iter().enumerate() {
                split.push(Cell {
                    name: name(index),
                    text: word.text,
                    is_quoted: word.is_quoted || cell.is_quoted,
                });
            }
        }
        Ok(split)
    }

    fn meaning(&mut self, name: &str) -> Option<Meaning> {
        match self.meanings.get(name) {
            Some(known) => *known,
            None => *self.meanings.entry(name.to_owned()).or_insert(self.legend.meaning(name)),
        }
    }

    /// Returns the text of a cell. Keys and values stay as they are. Other cells are trimmed, and a word for
    /// null makes them empty.
    fn tidy(&self, column: Option<Column>, cell: &Cell) -> Option<String> {
        let text = cell.text.as_deref()?;
        let Some(column) = column else { return Some(text.to_owned()) };
        if column.is_text() {
            // In JSON, `1.50` and `1.5` are one number.
            let may_be_number = self.header.line.is_none() && !cell.is_quoted;
            return Some(if may_be_number { fraction(text).into_owned() } else { text.to_owned() });
        }

        let text = text.trim();
        let is_never = matches!(column, Column::End | Column::Latency)
            && ["-", "-1", "nan", "na", "n/a", "inf", "infinity"]
                .iter()
                .any(|word| text.eq_ignore_ascii_case(word));
        if is_null(text) || is_never {
            return None;
        }
        let has_comma = self.legend.decimal_comma && column.is_time();
        Some(if has_comma { text.replace(',', ".") } else { text.to_owned() })
    }

    /// Returns the cells of a row that no column takes.
    pub(super) fn unread<'c>(&self, cells: &'c [Cell]) -> impl Iterator<Item = &'c Cell> {
        let is_read = |name: &String| {
            let mut columns = self.header.names.iter().zip(&self.header.columns);
            columns.any(|(known, column)| known == name && column.is_some())
        };
        cells.iter().filter(move |cell| {
            self.legend.role(&cell.name).is_none()
                && self.legend.words(&cell.name).is_none()
                && !is_read(&cell.name)
        })
    }

    /// Refuses a table that lacks a column. The error proposes those cells of the `first` row that would fit.
    pub(super) fn check(&self, first: &[Cell]) -> Result<(), HistoryError> {
        let line = self.header.line.unwrap_or(1);
        let has = |column| self.header.has(column);
        let is_seen = |name: &str| self.meanings.keys().any(|seen| seen.eq_ignore_ascii_case(name));
        // Each column that the legend gives a role must exist.
        if let Some((name, _)) =
            self.legend.columns.iter().find(|(name, role)| role.is_some() && !is_seen(name))
        {
            let names =
                first.iter().map(|cell| brief(&cell.name)).take(MAX_NAMES).collect::<Vec<_>>().join(", ");
            let reason =
                format!("--column names `{}`, which the file does not have; it has {names}", brief(name));
            return Err(HistoryError::NeedsOption { line, reason });
        }

        // Any two of these give the third. With a type column, calls and returns have rows of their own.
        let times = [Column::Start, Column::End, Column::Latency];
        let has_times = has(Column::Type) || times.into_iter().filter(|column| has(*column)).count() > 1;
        let is_time = |text: &str| {
            decimal(&text.replace(',', ".")).is_some()
                || date::parse(text).is_some()
                || clocks::hour(text).is_some()
        };
        let is_operation = |text: &str| Function::named(text).is_some();
        let ask = |role: &str, fits: &dyn Fn(&str) -> bool| self.propose(first, role, fits);

        // Ask for all missing columns in one error.
        let mut questions = Vec::new();
        if !has(Column::Client) && !self.legend.no_clients {
            questions.push(format!(
                "the client: {}; if there is none, --no-clients",
                ask("client", &|text| !is_operation(text))
            ));
        }
        if !has(Column::Op) {
            questions.push(format!("the operation: {}", ask("op", &is_operation)));
        }
        if !has_times {
            let lacking =
                times.into_iter().zip(["start", "end", "latency"]).filter(|(column, _)| !has(*column));
            questions.extend(lacking.map(|(_, role)| format!("the {role}: {}", ask(role, &is_time))));
            questions.push("two of start, end and latency suffice; if calls and returns have rows of their own, pass --column NAME=type".to_owned());
        }

        if questions.is_empty() {
            return Ok(());
        }
        Err(HistoryError::NeedsOption {
            line,
            reason: format!("say which column has\n  {}", questions.join("\n  ")),
        })
    }

    /// Returns the flags that would give a role to the unread cells of a row: to those that fit it, or else
    /// to any with a text.
    fn propose(&self, row: &[Cell], role: &str, fits: &dyn Fn(&str) -> bool) -> String {
        let has_text = |text: &str| !text.is_empty();
        for accepts in [fits, &has_text] {
            let candidates =
                self.unread(row).filter(|cell| accepts(cell.text.as_deref().unwrap_or_default()));
            let flags: Vec<String> =
                candidates.take(MAX_NAMES).map(|cell| flag("column", &cell.name, role)).collect();
            if !flags.is_empty() {
                return flags.join(" or ");
            }
        }
        flag("column", "NAME", role)
    }
}

/// An error lists this many columns at most.
const MAX_NAMES: usize = 12;

/// Assigns a cell to its column. If the row has two for that column, the one with the lower rank is returned
/// as unused, or dropped if it was declared.
fn choose(
    line: usize,
    chosen: &mut Vec<(Meaning, Cell)>,
    mut new: (Meaning, Cell),
) -> Result<Option<Cell>, HistoryError> {
    let column = new.0.column;
    let Some(old) = chosen.iter_mut().find(|(meaning, _)| meaning.column == column) else {
        chosen.push(new);
        return Ok(None);
    };

    // Different operations may have their arguments, results or errors in different columns.
    let is_shared =
        column == Column::Error || column.is_text() && (old.0.is_declared() || new.0.is_declared());
    let is_filled = |cell: &Cell| cell.text.as_deref().is_some_and(|text| !is_null(text));
    let rank = |(meaning, cell): &(Meaning, Cell)| (is_shared && is_filled(cell), meaning.rank);
    if rank(&new) > rank(old) {
        std::mem::swap(old, &mut new);
    }

    let ((_, winner), (loser_meaning, loser)) = (&*old, new);
    if loser_meaning.is_declared() && is_filled(&loser) && loser.text != winner.text {
        let [one, other] = [&winner.name, &loser.name].map(brief);
        let reason = format!(
            "`{one}` and `{other}` have the same role, but differ; pass {} instead, or --key for a part of the key",
            flag("column", &other, "ignore")
        );
        return Err(HistoryError::NeedsOption { line, reason });
    }
    Ok(if loser_meaning.is_declared() { None } else { Some(loser) })
}
