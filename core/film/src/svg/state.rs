//! Draws what the nodes hold at one moment, such as their logs. Lengths are in pixels.
use std::fmt::{self, Write};

use super::{
    canvas::Canvas,
    layout::{LINE, MARGIN, PADDING},
    words::{width, wrapped},
};
use crate::{
    holdings::Drawn,
    recording::Recording,
    rows::{Cell, Status},
};

/// The distance between two cells.
const GAP: i64 = 4;

/// One row of all nodes that have it.
pub(super) struct Table {
    title: String,
    /// The names of the nodes, each with its cells. If all nodes hold the same, there is one line for all.
    lines: Vec<(String, Vec<Cell>)>,
}

/// Returns the rows with these names, as they are before the step at this index.
pub(super) fn tables(recording: &Recording, names: &[String], step: usize, when: &str) -> Vec<Table> {
    let table = |name: &String| {
        let line = |lane: u32| {
            let row = recording.holdings.before(step, lane).iter().find(|row| *row.name == **name)?;
            let last = recording.steps[..step]
                .iter()
                .rfind(|it| it.lane == Some(lane) && (it.is_end() || it.view.is_some()));
            let down = if last?.is_end() { " (down)" } else { "" };
            Some((format!("{}{down}", recording.lanes[lane as usize]), cells(recording, row)))
        };
        let mut lines: Vec<_> = (0..recording.nodes).filter_map(line).collect();
        let first = lines.first()?.1.clone();
        if lines.len() == recording.nodes as usize && lines.iter().all(|(_, cells)| *cells == first) {
            lines = vec![("all".to_owned(), first)];
        }
        Some(Table { title: format!("{when}: {name}"), lines })
    };
    names.iter().filter_map(table).collect()
}

fn cells(recording: &Recording, row: &Drawn) -> Vec<Cell> {
    let earlier = (row.more > 0).then(|| Cell::new(format!("{} earlier", row.more), Status::Held));
    let cells = row.slots.iter().filter_map(|slot| recording.holdings.slots[*slot as usize].cell.clone());
    earlier.into_iter().chain(cells).collect()
}

/// Returns the texts of a cell, such as `2: x=1` and `term 1`.
fn texts(cell: &Cell) -> Vec<String> {
    let place = cell.number.map(|number| number.to_string()).or_else(|| cell.name.clone());
    let first = place.map_or_else(|| cell.text.clone(), |place| format!("{place}: {}", cell.text));
    let aborted = (cell.status == Status::Aborted).then(|| "aborted".to_owned());
    [first].into_iter().chain(cell.of.clone()).chain(aborted).collect()
}

/// Draws tables from the height `y` downwards, and returns where they end.
pub(super) fn draw(canvas: &mut Canvas, tables: &[Table], room: i64, mut y: i64) -> Result<i64, fmt::Error> {
    for table in tables {
        y = table.draw(canvas, room - MARGIN, y + LINE + GAP)?;
    }
    Ok(y)
}

impl Table {
    pub(super) fn terms(&self) -> impl Iterator<Item = &str> {
        self.lines.iter().flat_map(|(_, cells)| cells).filter_map(|cell| cell.of.as_deref())
    }

    fn draw(&self, canvas: &mut Canvas, right: i64, mut y: i64) -> Result<i64, fmt::Error> {
        let all = || self.lines.iter().flat_map(|(_, cells)| cells);
        canvas.text("title", MARGIN, y, &self.title)?;
        if all().any(|cell| cell.status == Status::Pending) {
            canvas.text("quiet end", right, y, "dashed: not known to be decided")?;
        }
        y += MARGIN;
        let left = 2 * MARGIN + self.lines.iter().map(|(name, _)| width(name)).max().unwrap_or_default();
        let lines_of = |cell: &Cell| -> Vec<String> {
            texts(cell).iter().flat_map(|text| wrapped(text, right - left - 2 * PADDING)).collect()
        };
        // All cells have one size, so that the entries of the logs stand in columns.
        let length =
            2 * PADDING + all().flat_map(lines_of).map(|line| width(&line)).max().unwrap_or_default();
        let height = GAP + LINE * all().map(|cell| lines_of(cell).len()).max().unwrap_or(1) as i64;
        for (name, cells) in &self.lines {
            let middle = y + height / 2 + GAP;
            canvas.text("title", MARGIN, middle, name)?;
            if cells.is_empty() {
                canvas.text("quiet", left + PADDING, middle, "empty")?;
            }
            let mut x = left;
            for cell in cells {
                if x + length > right {
                    (x, y) = (left, y + height + GAP);
                }
                let class = if cell.status == Status::Pending { "cell pending" } else { "cell" };
                let hue = canvas.hue(cell.of.as_deref());
                writeln!(
                    canvas.shapes,
                    "<rect class=\"{class}\" x=\"{x}\" y=\"{y}\" width=\"{length}\" height=\"{height}\" rx=\"3\" color=\"hsl({hue},65%,52%)\"/>"
                )?;
                for (line, number) in lines_of(cell).iter().zip(1..) {
                    canvas.text("bare middle", x + length / 2, y + LINE * number - 2, line)?;
                }
                x += length + GAP;
            }
            y += height + GAP;
        }
        Ok(y)
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.title)?;
        for (name, cells) in &self.lines {
            let cells: Vec<_> = cells.iter().map(|cell| texts(cell).join(" ")).collect();
            write!(f, "; {name} [{}]", cells.join(", "))?;
        }
        Ok(())
    }
}
