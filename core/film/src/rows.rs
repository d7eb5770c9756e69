//! A replica's state as rows of cells for the timeline: a log, the votes of a transaction, a register, the
//! elements of a set.
use std::{
    fmt::{self, Display},
    ops::RangeInclusive,
};

/// A row keeps its last cells only, so that a step of a node with a long log costs no more than one with a
/// short log.
pub const MAX_CELLS: usize = 24;

/// A cell has room for a few words. A longer text is cut to this many characters.
const MAX_CHARACTERS: usize = 60;

/// One thing that a replica holds, such as its log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub(crate) name: String,
    pub(crate) cells: Vec<Cell>,
    /// How many more cells the replica holds than the row has.
    pub(crate) more: u64,
    /// The number of the last entry; `None`: the row is not a log.
    pub(crate) last: Option<u64>,
    /// Whether a new cell gives its step a caption, if the step has none.
    pub(crate) has_captions: bool,
}

/// An entry of a log, a vote, or an element.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Cell {
    pub(crate) text: String,
    pub(crate) status: Status,
    pub(crate) of: Option<String>,
    /// Whether the cell stays the same one when only its ballot changes.
    pub(crate) is_vote: bool,
    pub(crate) name: Option<String>,
    /// The cell's place in a log.
    pub(crate) number: Option<u64>,
    /// A caption uses this phrase, such as `locks x`, when the cell appears.
    pub(crate) phrase: Option<String>,
}

/// How certain a cell is, as far as its replica knows.
// The timeline's script identifies the variants by their numbers.
///
/// There is no status "overwritten". The timeline detects that when another cell replaces a pending or
/// committed one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Status {
    /// The cell needs no decision, like an element of a set.
    Held = 0,
    /// The cell is written, and may still be rolled back.
    Pending,
    /// The cell is committed or chosen.
    Committed,
    /// The cell belongs to something that was aborted.
    Aborted,
}

impl Status {
    /// Returns [`Committed`](Status::Committed) or [`Pending`](Status::Pending).
    pub fn committed_if(is_committed: bool) -> Status {
        if is_committed { Status::Committed } else { Status::Pending }
    }
}

impl Row {
    /// Creates a row of the last `MAX_CELLS` (24) of these cells.
    pub fn new(name: &str, mut cells: Vec<Cell>) -> Row {
        let more = cells.len().saturating_sub(MAX_CELLS);
        cells.drain(..more);
        Row { name: name.to_owned(), cells, more: more as u64, last: None, has_captions: true }
    }

    /// Creates a row with a plain cell for each item.
    pub fn list(name: &str, items: impl IntoIterator<Item: Display>) -> Row {
        Row::new(name, items.into_iter().map(|item| Cell::new(item, Status::Held)).collect())
    }

    /// Creates the row of a log whose entries are numbered from 1. The replica still has those in `kept`.
    /// `entry` is called only for the last `MAX_CELLS` (24), and returns `None` for a hole. The timeline
    /// aligns equal indexes of all replicas.
    pub fn log(name: &str, kept: RangeInclusive<u64>, entry: &dyn Fn(u64) -> Option<Cell>) -> Row {
        let (first, last) = kept.into_inner();
        let first = first.max(last.saturating_sub(MAX_CELLS as u64 - 1));
        let cells = (first..=last).filter_map(|number| Some(Cell { number: Some(number), ..entry(number)? }));
        Row {
            name: name.to_owned(),
            cells: cells.collect(),
            more: first.saturating_sub(1),
            last: Some(last),
            has_captions: true,
        }
    }

    /// Keeps the changes of a row out of the captions, because they only follow from those of another row.
    #[doc(hidden)]
    #[must_use]
    pub fn without_captions(self) -> Row {
        Row { has_captions: false, ..self }
    }

    /// Sets the total number of cells, if the row was built from only some of them.
    #[must_use]
    pub fn out_of(self, all: usize) -> Row {
        Row { more: all.saturating_sub(self.cells.len()) as u64, ..self }
    }
}

/// Formats the row as one line: `log: [1: x=1, term 2, committed] [2: x=2, term 2, pending]`.
impl Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.name)?;
        if self.more > 0 {
            write!(f, " ({} more)", self.more)?;
        } else if self.cells.is_empty() {
            f.write_str(" empty")?;
        }

        for cell in &self.cells {
            let place = cell.name.clone().or(cell.number.map(|number| number.to_string()));
            let place = place.map(|place| place + ": ").unwrap_or_default();
            let term = cell.of.as_ref().map(|term| format!(", {term}")).unwrap_or_default();
            let status = match cell.status {
                Status::Held => "",
                Status::Pending => ", pending",
                Status::Committed => ", committed",
                Status::Aborted => ", aborted",
            };
            write!(f, " [{place}{}{term}{status}]", cell.text)?;
        }
        Ok(())
    }
}

impl Cell {
    pub fn new(text: impl Display, status: Status) -> Cell {
        Cell {
            text: crate::text::truncated(&text.to_string(), MAX_CHARACTERS),
            status,
            of: None,
            is_vote: false,
            name: None,
            number: None,
            phrase: None,
        }
    }

    /// Names the term in which the cell was written: `term 2`. The cell gets the colour of the bands of that
    /// term, and the same text in another term overwrites it.
    #[must_use]
    pub fn of(self, term: impl Display) -> Cell {
        Cell { of: Some(term.to_string()), ..self }
    }

    /// Names the ballot of a vote: `ballot 2.1`. A later vote for the same text does not overwrite the cell.
    #[must_use]
    pub fn voted_in(self, ballot: impl Display) -> Cell {
        Cell { is_vote: true, ..self.of(ballot) }
    }

    /// Names the cell's place in a row that is not a log, such as the node whose vote it is.
    #[must_use]
    pub fn named(self, name: impl Display) -> Cell {
        Cell { name: Some(name.to_string()), ..self }
    }

    /// Says what the node does when the cell appears, such as `locks x`. The caption of a step without events
    /// uses this phrase.
    #[doc(hidden)]
    #[must_use]
    pub fn announced(self, phrase: impl Display) -> Cell {
        Cell { phrase: Some(phrase.to_string()), ..self }
    }

    /// Returns whether both cells are the same entry or value, regardless of their status.
    pub(crate) fn is_same(&self, other: &Cell) -> bool {
        self.text == other.text && (self.is_vote || self.of == other.of)
    }

    /// Says whether two cells have the same position, whatever their contents.
    pub(crate) fn has_place_of(&self, other: &Cell) -> bool {
        (self.number, &self.name) == (other.number, &other.name)
    }
}
