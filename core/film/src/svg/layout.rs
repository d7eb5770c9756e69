//! Gives the lanes and the rows of a diagram their places, and breaks their texts into lines. Lengths are in
//! pixels.
use super::{
    rows::{Contents, Ink, Row, State},
    words::{role, width, wrapped},
};
use crate::recording::Recording;

/// The widths of a book's column and of a phone. Only a diagram with many lanes is wider.
const COLUMN: i64 = 700;
pub(super) const PHONE: i64 = 380;
pub(super) const MARGIN: i64 = 8;
/// Captions beside the lanes get at least this much room.
const NOTES: i64 = 230;
/// A caption's box begins this far below its step, and has this much room at its sides.
pub(super) const NOTE_GAP: i64 = 9;
pub(super) const PADDING: i64 = 5;
/// The least and the greatest distance between two lanes.
const PITCH: (i64, i64) = (56, 170);
/// Clients do not talk to each other, so they stand close together.
const CLIENT_PITCH: i64 = 30;
/// The room for the times of a run that has some.
const TIMES: i64 = 60;
/// A wider label would reach far beyond its arrow.
const LABEL: i64 = 240;
/// The height of a line of text, of a row with a label, and of a row without one.
pub(super) const LINE: i64 = 16;
const LABELLED_ROW: i64 = 24;
const BARE_ROW: i64 = 12;

#[derive(Default)]
pub(super) struct Layout {
    pub width: i64,
    /// The distance between two nodes.
    pub pitch: i64,
    /// The lanes and their labels lie between these two x coordinates.
    left: i64,
    pub right: i64,
    /// The width of a line of a caption.
    note_room: i64,
    /// The heights of the lanes' names, beginnings and ends.
    pub names_y: i64,
    pub top: i64,
    pub bottom: i64,
    /// The place of each lane, and the height of each row.
    pub xs: Vec<i64>,
    pub ys: Vec<i64>,
}

impl Layout {
    /// Places the lanes.
    pub(super) fn new(recording: &Recording, contents: &Contents) -> Layout {
        let left = MARGIN + if recording.is_timeless { 0 } else { TIMES };
        let (xs, pitch) = lane_places(recording, contents, left);
        let labels = contents.rows.iter().filter_map(|row| row.label.as_ref());
        let longest = labels.map(|(_, label)| width(label).min(LABEL)).max().unwrap_or_default();
        let right = xs.last().map_or(0, |x| x + pitch / 2 - MARGIN).max(left + longest);
        let (width, right, note_room) = if contents.is_narrow {
            let right = right.max(PHONE - MARGIN);
            (right + MARGIN, right, right - left - 2 * PADDING)
        } else {
            let width = COLUMN.max(right + NOTES + 2 * MARGIN);
            (width, right, width - right - 2 * MARGIN)
        };
        Layout { width, pitch, left, right, note_room, xs, ..Layout::default() }
    }

    /// Places the names of the lanes and then the rows, below the height `start`.
    pub(super) fn place_rows(&mut self, recording: &Recording, contents: &Contents, start: i64) {
        let headings = contents.lanes.iter().map(|(_, state)| heading(recording, *state, self.pitch).len());
        self.names_y = start + 22;
        self.top = self.names_y + MARGIN + LINE * headings.max().unwrap_or_default() as i64;
        let mut y = self.top;
        // A caption may run on beside the rows below it, down to here.
        let mut free = y + LINE;
        for row in &contents.rows {
            y += match self.label_lines(row).len() as i64 {
                0 => BARE_ROW,
                lines => LABELLED_ROW + (lines - 1) * LINE,
            };
            let notes = LINE * self.note_lines(row).len() as i64;
            if notes > 0 && !contents.is_narrow {
                y = y.max(free);
                free = y + notes + 5;
            }
            self.ys.push(y);
            if notes > 0 && contents.is_narrow {
                y += NOTE_GAP + notes + 4;
            }
        }
        self.bottom = (y + LINE).max(free - BARE_ROW);
    }

    /// Moves a text of this length into the room of the lanes, and returns where it begins.
    pub(super) fn among_lanes(&self, left: i64, length: i64) -> i64 {
        left.min(self.right - length).max(self.left)
    }

    /// The content of a message stands behind its name if both fit into one line, and else below it.
    pub(super) fn label_lines(&self, row: &Row) -> Vec<String> {
        let Some((_, name)) = &row.label else { return Vec::new() };
        let room = LABEL.min(self.right - self.left);
        let Some(content) = &row.content else { return wrapped(name, room) };
        let line = format!("{name}: {content}");
        if width(&line) <= room && !content.contains('\n') {
            return vec![line];
        }
        // An author who breaks the lines also decides what stands in the first.
        let text = if content.contains('\n') { line } else { format!("{name}:\n{content}") };
        text.lines().flat_map(|line| wrapped(line, room)).collect()
    }

    pub(super) fn note_lines(&self, row: &Row) -> Vec<(Ink, String)> {
        let notes = row.notes.iter();
        notes
            .flat_map(|(ink, note)| wrapped(note, self.note_room).into_iter().map(|line| (*ink, line)))
            .collect()
    }
}

/// Returns the place of each lane, and the distance between two nodes.
fn lane_places(recording: &Recording, contents: &Contents, left: i64) -> (Vec<i64>, i64) {
    let nodes = i64::from(recording.nodes);
    let clients = contents.lanes.len() as i64 - nodes;
    let right = if contents.is_narrow { PHONE } else { COLUMN - NOTES } - MARGIN;
    let clients_end = left + (clients * CLIENT_PITCH - CLIENT_PITCH / 2).max(0);
    // Each node has half of the distance on either side, and another half parts the nodes from the clients.
    let halves = 2 * nodes + clients.min(1);
    // Names are bold, and larger than other texts.
    let names = recording.lanes.iter().take(nodes as usize).map(|name| width(name) * 4 / 3);
    let least = names.fold(PITCH.0, i64::max);
    let pitch = (2 * (right - clients_end) / halves.max(1)).min(PITCH.1).max(least);
    let first_node = clients_end + if clients > 0 { pitch } else { pitch / 2 };
    let of_clients = (0..clients).map(|place| left + CLIENT_PITCH / 2 + place * CLIENT_PITCH);
    (of_clients.chain((0..nodes).map(|place| first_node + place * pitch)).collect(), pitch)
}

/// Returns the lines of the role that stands below the name of a lane.
pub(super) fn heading(recording: &Recording, state: State, pitch: i64) -> Vec<String> {
    let text = state.map(|view| role(recording, view)).unwrap_or_default();
    text.split(" · ").flat_map(|part| wrapped(part, pitch - 4)).collect()
}
