//! Draws the logs of a real program, which have events and messages but no states.
use std::{
    collections::BTreeMap,
    fmt::{self, Write},
};

use super::{
    canvas::Canvas,
    drawing::document,
    layout::{LINE, MARGIN},
    words::{width, wrapped},
};
use crate::text::truncated;

/// The least distance between two lanes, and the room for the texts beside them.
const PITCH: i64 = 70;
const TEXTS: i64 = 420;
const MAX_NAME_LETTERS: usize = 32;
const MAX_TEXT_LETTERS: usize = 200;
/// The lanes begin at this height, below their names.
const TOP: i64 = 30;

/// An event of a log.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct LoggedEvent<'a> {
    pub process: &'a str,
    pub text: String,
    /// The process of each message that arrives here, and the index of its event if that is drawn.
    pub senders: Vec<(&'a str, Option<usize>)>,
    /// The messages may have gone through events that no log has.
    pub is_indirect: bool,
    pub is_wrong: bool,
}

/// Draws events that are in causal order as a space-time diagram in SVG.
#[doc(hidden)]
pub fn draw_log(events: &[LoggedEvent<'_>]) -> String {
    draw(events).expect("writing to a string cannot fail")
}

fn draw(events: &[LoggedEvent<'_>]) -> Result<String, fmt::Error> {
    let mut canvas = Canvas::default();
    let mut lanes = BTreeMap::new();
    for event in events {
        lanes.insert(event.process, 0);
        lanes.extend(event.senders.iter().map(|(process, _)| (*process, 0)));
    }
    let mut right = MARGIN;
    for (name, x) in &mut lanes {
        let name = truncated(name, MAX_NAME_LETTERS);
        // Names are bold, and larger than other texts.
        let room = PITCH.max(width(&name) * 4 / 3 + MARGIN);
        *x = right + room / 2;
        right += room;
        canvas.text("name middle", *x, TOP - MARGIN, &name)?;
    }

    let mut ys = Vec::new();
    let mut sentences = Vec::new();
    let mut y = TOP + LINE;
    for event in events {
        let x = lanes[event.process];
        for (sender, index) in &event.senders {
            let start_y = index.and_then(|index| ys.get(index).copied()).unwrap_or(TOP);
            arrow(&mut canvas, (lanes[sender], start_y), (x, y), event.is_indirect)?;
        }
        ys.push(y);

        canvas.path("guide", format_args!("M{x} {y}H{right}"))?;
        if event.is_wrong {
            canvas.cross(x, y, 6)?;
        } else {
            writeln!(canvas.shapes, "<circle cx=\"{x}\" cy=\"{y}\" r=\"3\"/>")?;
        }
        let text = truncated(&event.text, MAX_TEXT_LETTERS);
        for line in wrapped(&text, TEXTS) {
            canvas.text(if event.is_wrong { "bad" } else { "" }, right + MARGIN, y + 4, &line)?;
            y += LINE;
        }
        y += MARGIN;
        sentences.push(format!("{}, {text}.", event.process));
    }

    for x in lanes.values() {
        canvas.path("quiet", format_args!("M{x} {TOP}V{y}"))?;
    }
    let (size, is_narrow) = ((right + TEXTS + 2 * MARGIN, y + MARGIN), false);
    Ok(document(&canvas, size, is_narrow, "A space-time diagram of logs", &sentences.join(" ")))
}

/// Draws an arrow that falls from its sender, and arrives level.
fn arrow(canvas: &mut Canvas, start: (i64, i64), (x, y): (i64, i64), is_dashed: bool) -> fmt::Result {
    let sign = (x - start.0).signum();
    let end = x - 4 * sign;
    let classes = if is_dashed { "client dashed" } else { "client" };
    canvas.path(classes, format_args!("M{} {}L{} {y}H{end}", start.0, start.1, end - 14 * sign))?;
    canvas.path("client tip", format_args!("M{end} {y}l{} -3v6z", -7 * sign))
}
