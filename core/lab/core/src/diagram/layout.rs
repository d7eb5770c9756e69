//! Draws the space-time diagram of a run for a terminal, and shortens it for a report.
//!
//! ```text
//!         n1          n2
//!  2      ●◀──────────┤       Vote      a `Row` with `at` = n1, `from` = n2 and `mark` = ●
//! ```
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use synod_cli_shell::terminal::Style;
use synod_protocol::NodeId;

use super::{Row, Rows, STEP};
use crate::styles::{BAD, BOLD, DIM, count};

/// The assumed width of the terminal.
const WIDTH: usize = 100;
/// Room for the number of the row.
const MARGIN: usize = 4;
/// The lanes leave this many columns for the text. In a large cluster, the lines get longer than the terminal
/// instead.
const MIN_TEXT_WIDTH: usize = 43;

/// The minimum number of consecutive quiet timers that are folded into one line.
const MIN_FOLDED_TIMERS: usize = 6;

/// A run that was not shrunk may have thousands of events. A report shows this many of those before its last
/// rows.
const MAX_EARLIER_EVENTS: usize = 200;

impl Rows {
    /// Returns the header and the rows starting at `from`. Long rows are wrapped at the width of a terminal,
    /// and `anstream` strips the styles from other outputs.
    pub fn lines(&self, from: usize) -> Vec<String> {
        [self.header()]
            .into_iter()
            .chain((from..self.rows.len()).flat_map(|index| self.row_lines(index)))
            .collect()
    }

    /// Returns the last `max` rows, and the earlier events, faults and answers, which may include the cause
    /// of the failure. A long sequence of timers without records or events is folded to its first and last.
    pub fn last_lines(&self, max: usize) -> Vec<String> {
        let pinned = self.pinned_rows();
        let is_quiet_timer = |index: &usize| {
            self.rows[*index].is_quiet && self.rows[*index].is_timer && !pinned.contains(index)
        };

        // Each line stands for a range of rows.
        let mut ranges = Vec::new();
        let mut start = 0;
        for group in
            Vec::from_iter(0..self.len()).chunk_by(|one, next| is_quiet_timer(one) && is_quiet_timer(next))
        {
            let end = start + group.len();
            if group.len() >= MIN_FOLDED_TIMERS {
                ranges.extend([start..start + 1, start + 1..end - 1, end - 1..end]);
            } else {
                ranges.extend((start..end).map(|index| index..index + 1));
            }
            start = end;
        }

        // The diagram has three parts, which are split off from the end: all recent rows, the events before
        // them, and older pinned rows.
        let recent = ranges.split_off(ranges.len().saturating_sub(max));
        // A row with a mark of its own, such as a crash, counts as an event.
        let is_event = |index: usize| self.rows[index].has_event || self.rows[index].mark != STEP;
        ranges.retain(|rows| is_event(rows.start) || pinned.contains(&rows.start));
        let earlier_events = ranges.split_off(ranges.len().saturating_sub(MAX_EARLIER_EVENTS));
        ranges.retain(|rows| pinned.contains(&rows.start));

        let mut lines = vec![self.header()];
        let mut next = 0;
        for &Range { start, end } in ranges.iter().chain(&earlier_events).chain(&recent) {
            if start > next {
                let gap_label = match (next, (next..start).any(is_event)) {
                    (0, _) => "before",
                    (_, false) => "without an event",
                    (_, true) => "that are left out",
                };
                lines.push(gap_line(start - next, gap_label));
            }
            match end - start {
                1 => lines.extend(self.row_lines(start)),
                timers => lines.push(gap_line(timers, "in which only timers fire")),
            }
            next = end;
        }
        lines
    }

    /// Returns the last `max` rows that have a record, an event or a request, or that end the run. The many
    /// heartbeats of a timed run are only counted. If no client ever got a response, the cause is at the
    /// beginning, so this returns the first rows and a few of the last.
    ///
    /// If the healed nodes made no progress (`is_stalled`), repeated steps and the steps of nodes that are
    /// cut off are only counted too.
    pub fn significant_lines(&self, max: usize) -> Vec<String> {
        let mut kept: Vec<usize> = (0..self.rows.len()).filter(|&index| self.is_notable(index)).collect();
        if self.is_stalled {
            kept = self.without_repeats(&kept);
        }

        // The surplus rows are cut just before the tail.
        let surplus = kept.len().saturating_sub(max);
        let has_any_response = self.is_answered;
        let tail_length = if has_any_response { max } else { (max / 4).max(1) };
        let tail_start = kept.len().saturating_sub(tail_length);
        kept.drain(tail_start - surplus..tail_start);
        self.lines_of(kept)
    }

    fn is_cut_off(&self, index: usize) -> bool {
        self.is_bystander(self.rows[index].at, index)
    }

    fn is_notable(&self, index: usize) -> bool {
        !self.is_cut_off(index) && (index + 1 == self.len() || !self.rows[index].is_quiet)
    }

    /// Returns the header, the rows with these indexes and the pinned ones, and a line for each gap.
    #[doc(hidden)]
    pub fn lines_of(&self, mut kept: Vec<usize>) -> Vec<String> {
        kept.extend(self.pinned_rows());
        kept.sort_unstable();
        kept.dedup();

        let gap_for = |rows: Range<usize>| {
            let cut_off = rows.clone().filter(|&index| self.is_cut_off(index)).count();
            let gap_label = match cut_off {
                _ if rows.start == 0 => "before",
                _ if rows.clone().any(|index| self.is_notable(index)) => "that are left out",
                0 => "of routine traffic",
                _ if cut_off == rows.len() => "of nodes that are cut off",
                _ => "of routine traffic, or of nodes that are cut off",
            };
            (!rows.is_empty()).then(|| gap_line(rows.len(), gap_label))
        };

        let mut lines = vec![self.header()];
        let mut next = 0;
        for index in kept {
            lines.extend(gap_for(next..index));
            lines.extend(self.row_lines(index));
            next = index + 1;
        }
        lines.extend(gap_for(next..self.len()));
        lines
    }

    /// Keeps only the first and the last of the steps with the same node and text. Endless retries would
    /// otherwise fill the diagram.
    fn without_repeats(&self, indices: &[usize]) -> Vec<usize> {
        let mut kept = BTreeSet::new();
        let mut latest = BTreeMap::new();
        for &index in indices {
            let row = &self.rows[index];
            if row.mark != STEP || latest.insert((row.at, row.from, &row.text), index).is_none() {
                kept.insert(index);
            }
        }
        kept.extend(latest.into_values());
        kept.into_iter().collect()
    }

    /// Returns the rows that even a shortened diagram shows, because they hold the cause of the failure.
    fn pinned_rows(&self) -> Vec<usize> {
        let mut rows = self.divergence.rows.clone();
        // A premature output arrived although a crash lost a record that it may rely on.
        for premature in self.unsynced.examples() {
            rows.extend(premature.output.row);
            rows.extend([premature.crash_row, premature.arrival_row]);
        }
        // If the healed nodes made no progress, the reader must see the row in which the others were cut off.
        if self.is_stalled
            && let Some((began, cut_off)) = &self.liveness_phase
            && !cut_off.is_empty()
        {
            rows.push(*began);
        }
        rows
    }

    /// Returns the width of a lane, which is the column of one node.
    fn lane_width(&self) -> usize {
        ((WIDTH - MARGIN - 1 - MIN_TEXT_WIDTH) / self.is_up.len().max(1)).clamp(4, 12)
    }

    fn header(&self) -> String {
        let lane_width = self.lane_width();
        // If a node boots again from a disk that was replaced, that second copy of the node has the last
        // lane.
        let name = |lane| match self.old_disk_of {
            Some(id) if lane == self.is_up.len() => format!("old {id}"),
            _ => format!("n{lane}"),
        };
        let names: String = (1..=self.is_up.len()).map(|id| format!("{:^lane_width$}", name(id))).collect();
        format!("{} {BOLD}{}{BOLD:#}", " ".repeat(self.number_width()), names.trim_end())
    }

    fn number_width(&self) -> usize {
        self.len().to_string().len().max(MARGIN - 1)
    }

    /// Draws one row. If its text needs more lines, the lanes go on beside them.
    fn row_lines(&self, index: usize) -> Vec<String> {
        let row = &self.rows[index];
        let lane_width = self.lane_width();
        let room = WIDTH.saturating_sub(MARGIN + lane_width * self.is_up.len() + 1).max(MIN_TEXT_WIDTH);
        let style = if row.is_failure { BAD } else { Style::default() };

        let number = format!("{:>1$}", index + 1, self.number_width());
        let first_prefix = format!("{DIM}{number}{DIM:#} {}", row.draw_lanes(lane_width));
        let is_up_after = self.rows.get(index + 1).map_or(&self.is_up, |next| &next.lanes);
        let continuation_prefix = format!(
            "{} {}",
            " ".repeat(number.len()),
            String::from_iter(empty_lanes(is_up_after, lane_width))
        );
        let prefixes = std::iter::once(&first_prefix).chain(std::iter::repeat(&continuation_prefix));

        let fsync_remarks = self.unsynced.remarks(index);
        let text = format!("{}{fsync_remarks}", row.text);
        prefixes
            .zip(wrapped(&text, room))
            .map(|(prefix, text)| format!("{prefix} {style}{text}{style:#}"))
            .collect()
    }
}

/// Formats the line that stands for omitted rows, such as "… 12 steps of routine traffic".
fn gap_line(steps: usize, gap_label: &str) -> String {
    let gap_label =
        if steps == 1 { gap_label.replace("that are left", "that is left") } else { gap_label.into() };
    format!("{DIM}    … {} {gap_label}{DIM:#}", count(steps as u64, "step"))
}

/// Breaks a text into lines of at most `room` characters. It prefers to break between two events, so that
/// each can be searched for, and then between two words.
fn wrapped(mut text: &str, room: usize) -> Vec<&str> {
    let mut lines = Vec::new();
    while let Some((limit, overflow)) = text.char_indices().nth(room) {
        // A space just beyond the room can end the line too.
        let line = &text[..limit + overflow.len_utf8()];
        let end =
            line.rfind("; ").map(|semicolon| semicolon + 1).or_else(|| line.rfind(' ')).unwrap_or(limit);
        lines.push(&text[..end]);
        text = text[end..].trim_start();
    }
    lines.push(text);
    lines
}

/// Returns the column of a node's line, given the width of a lane.
fn lane_column(id: NodeId, lane_width: usize) -> usize {
    (id.0 as usize - 1) * lane_width + (lane_width - 1) / 2
}

fn empty_lanes(is_up: &[bool], lane_width: usize) -> Vec<char> {
    let mut cells = vec![' '; lane_width * is_up.len()];
    for (id, is_up) in (1..).map(NodeId).zip(is_up) {
        cells[lane_column(id, lane_width)] = if *is_up { '│' } else { '·' };
    }
    cells
}

impl Row {
    /// Draws this row across all lanes.
    fn draw_lanes(&self, lane_width: usize) -> String {
        let mut cells = empty_lanes(&self.lanes, lane_width);
        let Some(column) = self.at.map(|id| lane_column(id, lane_width)) else {
            return cells.into_iter().collect();
        };

        // A message from a node is an arrow from the sender's lane, which crosses the lanes in between.
        if let Some(from) = self.from.filter(|from| (1..=self.lanes.len()).contains(&(from.0 as usize))) {
            let other_column = lane_column(from, lane_width);
            let left = column.min(other_column);
            let right = column.max(other_column);
            for cell in &mut cells[left..right] {
                *cell = if *cell == '│' || *cell == '·' { '┼' } else { '─' };
            }
            match column.cmp(&other_column) {
                std::cmp::Ordering::Greater => {
                    cells[other_column] = '├';
                    cells[column - 1] = '▶';
                }
                std::cmp::Ordering::Less => {
                    cells[other_column] = '┤';
                    cells[column + 1] = '◀';
                }
                // A message from a node to itself has no arrow.
                std::cmp::Ordering::Equal => {}
            }
        }

        cells[column] = self.mark.chars().next().unwrap_or('●');
        cells.into_iter().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::wrapped;

    #[test]
    fn lines_break_between_events_then_words_then_characters() {
        assert_eq!(wrapped("Vote; LEADS VIEW", 12), ["Vote;", "LEADS VIEW"]);
        assert_eq!(wrapped("one two three", 7), ["one two", "three"]);
        assert_eq!(wrapped("→→→→→", 2), ["→→", "→→", "→"]);
        assert_eq!(wrapped("", 2), [""]);
    }
}
