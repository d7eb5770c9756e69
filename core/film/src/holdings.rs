//! Follows the rows of each replica through a run: keeps each change, and finds the cells that were
//! overwritten.
use std::{collections::HashMap, sync::Arc};

use serde_json::Value;

use crate::rows::{Cell, Row, Status};

/// A position in a row, with its current cell and the cell that this replaced.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Slot {
    pub cell: Option<Cell>,
    pub gone: Option<Gone>,
}

/// A cell that was overwritten, removed or lost.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Gone {
    pub cell: Cell,
    /// The cell was not on the disk when its node crashed. Otherwise the node itself overwrote it.
    pub is_lost: bool,
}

/// A row as it is drawn. Its slots are indices into [`Holdings::slots`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Drawn {
    pub name: Arc<str>,
    /// How many further cells the replica has that are not drawn.
    pub more: u64,
    pub slots: Vec<u32>,
}

/// The rows of a node from a step on. There are none if the node's state is unknown.
#[derive(Clone, Debug)]
pub(crate) struct Change {
    pub step: u32,
    pub lane: u32,
    pub rows: Vec<Drawn>,
}

/// Describes how a step changed the rows of its node.
#[derive(Debug, Default)]
pub(crate) struct News {
    pub overwritten: Option<Wording>,
    pub written: Option<Wording>,
}

/// A change as a short caption, and as a phrase whose subject is the node.
#[derive(Debug)]
pub(crate) struct Wording {
    pub short: String,
    pub phrase: String,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Holdings {
    /// Each slot is kept once, because most rows differ from the one before in a single slot.
    pub slots: Vec<Slot>,
    slot_indices: HashMap<Slot, u32>,
    /// The changes, in step order.
    pub changes: Vec<Change>,
    /// The latest rows of each lane, as the algorithm gave them and as they are drawn.
    latest: HashMap<u32, (Vec<Row>, Vec<Drawn>)>,
}

impl Holdings {
    /// Records a node's rows after a step, and returns captions for what changed. Steps come in order. A cell
    /// that disappears in a boot counts as lost in the crash.
    pub(crate) fn add(&mut self, step: u32, lane: u32, rows: Vec<Row>, is_boot: bool) -> News {
        let mut news = News::default();
        if self.latest.get(&lane).map_or(rows.is_empty(), |(latest, _)| *latest == rows) {
            return news;
        }
        let (_, before) = self.latest.remove(&lane).unwrap_or_default();
        let mut drawn = Vec::new();
        for row in &rows {
            let former = before.iter().find(|former| *former.name == row.name);
            let old = former.iter().flat_map(|former| &former.slots).map(|slot| &self.slots[*slot as usize]);
            let slots = next_slots(&old.collect::<Vec<_>>(), row, is_boot, &mut news);
            let name = former.map_or_else(|| row.name.as_str().into(), |former| former.name.clone());
            let slots = slots.into_iter().map(|slot| self.intern(slot)).collect();
            drawn.push(Drawn { name, more: row.more, slots });
        }
        self.changes.push(Change { step, lane, rows: drawn.clone() });
        self.latest.insert(lane, (rows, drawn));
        news
    }

    /// Returns the rows that a node has before the step at this index.
    pub(crate) fn before(&self, step: usize, lane: u32) -> &[Drawn] {
        let last = self.changes.iter().rfind(|change| change.lane == lane && (change.step as usize) < step);
        last.map_or(&[], |change| &change.rows)
    }

    fn intern(&mut self, slot: Slot) -> u32 {
        *self.slot_indices.entry(slot).or_insert_with_key(|slot| {
            self.slots.push(slot.clone());
            self.slots.len() as u32 - 1
        })
    }
}

impl Slot {
    /// Returns the current cell, or else the one that is gone.
    fn any(&self) -> Option<&Cell> {
        self.cell.as_ref().or(self.gone.as_ref().map(|gone| &gone.cell))
    }
}

/// Computes the slots of a row from its previous slots. A replaced cell stays in its slot as long as the slot
/// is in the row.
fn next_slots(old: &[&Slot], row: &Row, is_lost: bool, news: &mut News) -> Vec<Slot> {
    let can_be_replaced = |cell: &&Cell| matches!(cell.status, Status::Pending | Status::Committed);
    let mut slots = Vec::new();
    for cell in &row.cells {
        let former = old.iter().find(|slot| slot.any().is_some_and(|it| it.has_place_of(cell)));
        let was = former.and_then(|slot| slot.cell.as_ref());
        let replaced = was.filter(can_be_replaced).filter(|was| !was.is_same(cell));
        if let Some(was) = replaced {
            news.overwritten.get_or_insert_with(|| overwritten(row, was, Some(cell), is_lost));
        } else if row.has_captions && !old.iter().any(|slot| slot.cell.as_ref() == Some(cell)) {
            news.written = Some(written(row, cell));
        }
        let gone = replaced.map(|was| Gone { cell: was.clone(), is_lost });
        // A node that lost a cell in a crash may get the same cell again.
        let earlier = former.and_then(|slot| slot.gone.clone());
        let earlier = earlier.filter(|gone| !gone.cell.is_same(cell));
        slots.push(Slot { cell: Some(cell.clone()), gone: gone.or(earlier) });
    }
    // If a log was truncated, the entries after its end stay in their slots, marked as gone.
    let is_past_end = |slot: &&&Slot| row.last.is_some() && slot.any().is_some_and(|it| it.number > row.last);
    for slot in old.iter().filter(is_past_end) {
        let gone = slot.cell.as_ref().map(|was| {
            news.overwritten.get_or_insert_with(|| overwritten(row, was, None, is_lost));
            Gone { cell: was.clone(), is_lost }
        });
        slots.push(Slot { cell: None, gone: gone.or_else(|| slot.gone.clone()) });
    }
    slots
}

fn written(row: &Row, cell: &Cell) -> Wording {
    let (position, text) = (position_label(row, cell), &cell.text);
    let status = match cell.status {
        Status::Held => "",
        Status::Pending => ", not yet committed",
        Status::Committed => ", committed",
        Status::Aborted => ", aborted",
    };
    let short = match cell.status {
        Status::Held => format!("“{position}” now has {text}"),
        _ => format!("{position} has {text}{status}"),
    };
    let phrase = cell.phrase.clone().unwrap_or_else(|| format!("stores {text} {}{status}", place(row, cell)));
    Wording { short, phrase }
}

fn overwritten(row: &Row, was: &Cell, by: Option<&Cell>, is_lost: bool) -> Wording {
    let (old, place) = (cell_label(was), place(row, was));
    let (how, phrase) = match by.map(cell_label) {
        _ if is_lost => ("lost".to_owned(), format!("has lost {old} {place}")),
        Some(new) => (format!("overwritten by {new}"), format!("replaces {old} with {new} {place}")),
        None => ("removed".to_owned(), format!("deletes {old} {place}")),
    };
    Wording { short: format!("{old} in {} is {how}", position_label(row, was)), phrase }
}

/// Says where a cell is, for a sentence. The name of a row that is no log is quoted, because it need not be a
/// noun: `has`, `from n1`.
fn place(row: &Row, cell: &Cell) -> String {
    match (cell.number, &cell.name) {
        (Some(number), _) => format!("at position {number} of its {}", row.name),
        (None, Some(name)) => format!("for {name} under “{}”", row.name),
        (None, None) => format!("under “{}”", row.name),
    }
}

/// Formats a cell as `x=1 of term 1`.
fn cell_label(cell: &Cell) -> String {
    cell.of.as_ref().map_or_else(|| cell.text.clone(), |of| format!("{} of {of}", cell.text))
}

/// Formats a cell's position as `log[2]`.
fn position_label(row: &Row, cell: &Cell) -> String {
    let within = cell.number.map(|number| number.to_string()).or_else(|| cell.name.clone());
    within.map_or_else(|| row.name.clone(), |within| format!("{}[{within}]", row.name))
}

/// Returns the rows of a node whose algorithm names none: one for each field of its view that is a list.
pub(crate) fn lists_in(view: &str) -> Vec<Row> {
    // Most views have no list, and need not be parsed.
    if !view.contains('[') {
        return Vec::new();
    }
    let list = |name: &str, items: &[Value]| {
        let text = |item: &Value| item.as_str().map_or_else(|| item.to_string(), str::to_owned);
        Row::list(&name.replace('_', " "), items.iter().map(text))
    };
    match serde_json::from_str(view) {
        Ok(Value::Array(items)) => vec![list("view", &items)],
        Ok(Value::Object(fields)) => {
            // A name with a capital is that of a variant, whose fields JSON writes as a list, too.
            let fields = fields.iter().filter(|(name, _)| !name.starts_with(char::is_uppercase));
            fields.filter_map(|(name, value)| Some(list(name, value.as_array()?))).collect()
        }
        _ => Vec::new(),
    }
}
