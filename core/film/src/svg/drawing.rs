//! Writes a diagram as SVG. Lengths are in pixels.
use std::{
    collections::BTreeSet,
    fmt::{self, Write},
};

use super::{
    canvas::{Canvas, class},
    layout::{LINE, Layout, MARGIN, NOTE_GAP, PADDING, PHONE, heading},
    rows::{Arrow, Contents, Ink, Mark, Row, State},
    state::{self, Table},
    words::{width, wrapped},
};
use crate::{
    interpreter::Rank,
    recording::{Delivery, Recording},
    text::escaped,
};

pub(super) fn draw(recording: &Recording, contents: &Contents, title: &str) -> Result<String, fmt::Error> {
    let mut canvas = Canvas::default();
    let mut layout = Layout::new(recording, contents);
    let width = layout.width;
    layout.place_rows(recording, contents, state::draw(&mut canvas, &contents.before, width, 0)?);
    let mut drawing = Drawing { recording, contents, layout: &layout, canvas: &mut canvas };
    drawing.lanes()?;
    drawing.times()?;
    drawing.snapshots()?;
    for (row, y) in contents.rows.iter().zip(&layout.ys) {
        drawing.row(row, *y)?;
    }
    let mut y = state::draw(&mut canvas, &contents.after, width, layout.bottom + 6)?;
    for (ink, text) in &contents.footer {
        for line in wrapped(text, width - 2 * MARGIN) {
            y += LINE;
            canvas.text(class(*ink), MARGIN, y, &line)?;
        }
    }
    Ok(document(&canvas, (width, y + MARGIN), contents.is_narrow, title, &description(recording, contents)))
}

/// Draws tables one below the other, each group under its caption.
pub(super) fn draw_stages(stages: &[(&str, Vec<Table>)], title: &str) -> Result<String, fmt::Error> {
    let mut canvas = Canvas::default();
    // The terms get their colours in order, so that two figures of one run agree.
    let terms: BTreeSet<&str> = stages.iter().flat_map(|(_, tables)| tables).flat_map(Table::terms).collect();
    for term in terms {
        canvas.hue(Some(term));
    }

    let mut sentences = Vec::new();
    let mut y = MARGIN;
    for (caption, tables) in stages {
        for line in wrapped(caption, PHONE - 2 * MARGIN) {
            y += LINE;
            canvas.text("", MARGIN, y, &line)?;
        }
        y = state::draw(&mut canvas, tables, PHONE, y)? + MARGIN;
        sentences.push(caption.trim_end_matches('.').to_owned());
        sentences.extend(tables.iter().map(Table::to_string));
    }

    let is_narrow = true;
    Ok(document(&canvas, (PHONE, y), is_narrow, title, &(sentences.join(". ") + ".")))
}

pub(super) fn document(
    canvas: &Canvas,
    (width, height): (i64, i64),
    is_narrow: bool,
    title: &str,
    description: &str,
) -> String {
    // A phone shrinks a narrow diagram to its screen, and any other screen has room for larger letters.
    let [shown_width, shown_height] = [width, height].map(|it| if is_narrow { it * 7 / 6 } else { it });
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{shown_width}\" height=\"{shown_height}\" role=\"img\">\n\
         <title>{}</title>\n<desc>{}</desc>\n<style>\n{}</style>\n<rect class=\"paper\" width=\"100%\" height=\"100%\" rx=\"6\"/>\n\
         {canvas}</svg>\n",
        escaped(title),
        escaped(description),
        include_str!("style.css").replace('\r', ""),
    )
}

/// Tells the diagram in sentences, for those who do not see it.
fn description(recording: &Recording, contents: &Contents) -> String {
    let name = |lane: u32| &*recording.lanes[lane as usize];
    let lanes: Vec<_> = contents.lanes.iter().map(|(lane, _)| name(*lane)).collect();
    let mut sentences = vec![format!("Time goes down along the lanes of {}", lanes.join(", "))];
    sentences.extend(contents.before.iter().map(Table::to_string));
    for Row { lane, arrows, label, content, notes, .. } in &contents.rows {
        let content = content.as_ref().map(|text| format!(" ({text})")).unwrap_or_default();
        let receivers: Vec<_> = arrows.iter().map(|arrow| name(arrow.to)).collect();
        sentences.extend(label.as_ref().map(|(_, label)| match arrows.first() {
            Some(arrow) => format!("{} to {}: {label}{content}", name(arrow.from), receivers.join(", ")),
            None => format!("{}: {label}", lane.map_or("", name)),
        }));
        sentences.extend(notes.iter().map(|(_, note)| note.trim_end_matches('.').to_owned()));
    }
    sentences.extend(contents.after.iter().map(Table::to_string));
    sentences.extend(contents.footer.iter().map(|(_, text)| text.trim_end_matches('.').to_owned()));
    sentences.join(". ") + "."
}

struct Drawing<'a> {
    recording: &'a Recording,
    contents: &'a Contents,
    layout: &'a Layout,
    canvas: &'a mut Canvas,
}

impl Drawing<'_> {
    fn x(&self, lane: u32) -> i64 {
        let place = self.contents.lanes.iter().position(|(it, _)| *it == lane);
        place.map_or(MARGIN, |place| self.layout.xs[place])
    }

    /// Returns the height of the first row that is not before a step.
    fn y(&self, step: usize) -> i64 {
        let place = self.contents.rows.partition_point(|row| row.step < step);
        self.layout.ys.get(place).copied().unwrap_or(self.layout.bottom)
    }

    /// Draws each lane with its name, its first role, and a band for each of its states.
    fn lanes(&mut self) -> fmt::Result {
        let Drawing { recording, contents, .. } = *self;
        let Layout { names_y, top, bottom, .. } = *self.layout;
        for (lane, steps) in &contents.cuts {
            let (left, y) = (self.x(*lane) - 16, self.y(steps.start));
            let height = self.y(steps.end) - y;
            writeln!(
                self.canvas.shapes,
                "<rect class=\"cut\" x=\"{left}\" y=\"{y}\" width=\"32\" height=\"{height}\"/>"
            )?;
        }
        for &(lane, first) in &contents.lanes {
            let x = self.x(lane);
            let name = &recording.lanes[lane as usize];
            if lane >= recording.nodes {
                self.canvas.text("client name middle", x, names_y, name)?;
                self.canvas.path("client", format_args!("M{x} {top}V{bottom}"))?;
                continue;
            }
            self.canvas.text("name middle", x, names_y, name)?;
            for (line, number) in heading(recording, first, self.layout.pitch).iter().zip(1..) {
                self.canvas.text("quiet middle", x, names_y + LINE * number, line)?;
            }
            let rows = contents.rows.iter().zip(&self.layout.ys).filter(|(row, _)| row.lane == Some(lane));
            let changes = rows.filter_map(|(row, y)| Some((*y, row.change?)));
            let bands: Vec<_> = [(top, first)].into_iter().chain(changes).chain([(bottom, None)]).collect();
            for pair in bands.windows(2) {
                self.band(x, pair[0], pair[1].0)?;
            }
        }
        Ok(())
    }

    /// Writes the time beside some of the rows, unless the run is a list of actions.
    fn times(&mut self) -> fmt::Result {
        let Drawing { recording, contents, .. } = *self;
        let mut last = (0, String::new());
        for (row, y) in contents.rows.iter().zip(self.layout.ys.clone()).filter(|_| !recording.is_timeless) {
            let time = format!("{:.3} s", (recording.steps[row.step].at / 1_000_000) as f64 / 1e3);
            if y >= last.0 + 2 * LINE && time != last.1 {
                self.canvas.text("quiet", MARGIN, y + 4, &time)?;
                last = (y, time);
            }
        }
        Ok(())
    }

    /// Draws a band in the colour of its epoch. That of a leader is wide and strong, and that of a blocked
    /// node has a red frame.
    fn band(&mut self, x: i64, (y, state): (i64, State), end: i64) -> fmt::Result {
        let Some(view) = state else { return self.canvas.path("bad down", format_args!("M{x} {y}V{end}")) };
        let hue = self.canvas.hue(view.epoch.map(|epoch| &*self.recording.names.texts[epoch as usize]));
        let (half, opacity, frame) = match view.rank {
            Rank::Leads => (5, "1", ""),
            Rank::Waits => (5, ".4", " class=\"bad\" stroke=\"currentColor\" stroke-dasharray=\"3 2\""),
            Rank::Tries => (5, ".4", ""),
            Rank::Plain => (2, ".6", ""),
        };
        writeln!(
            self.canvas.shapes,
            "<rect x=\"{}\" y=\"{y}\" width=\"{}\" height=\"{}\" fill=\"hsl({hue},65%,52%)\" fill-opacity=\"{opacity}\"{frame}/>",
            x - half,
            2 * half,
            end - y
        )
    }

    /// Draws each snapshot as a line that crosses each lane right before the step in which that node records
    /// its state.
    fn snapshots(&mut self) -> fmt::Result {
        for line in &self.recording.snapshots.lines {
            let is_shown =
                |step: usize| self.contents.rows.binary_search_by_key(&step, |row| row.step).is_ok();
            let states = line.states.iter().filter(|(_, step)| is_shown(**step));
            let points: Vec<_> = states.map(|(lane, step)| (self.x(*lane), self.y(*step) - 7)).collect();
            let Some((x, y)) = points.first() else { continue };
            let mut path = format!("M{} {y}h28", x - 14);
            for (x, y) in &points[1..] {
                write!(path, "L{} {y}h28", x - 14)?;
            }
            self.canvas.path("snapshot thick dashed", format_args!("{path}"))?;
        }
        Ok(())
    }

    fn row(&mut self, row: &Row, y: i64) -> fmt::Result {
        for arrow in &row.arrows {
            self.arrow(arrow, y)?;
        }
        self.label(row, y)?;
        self.notes(row, y)?;
        let Some(x) = row.lane.map(|lane| self.x(lane)) else { return Ok(()) };
        match row.mark {
            Some(Mark::Step) => writeln!(self.canvas.shapes, "<circle cx=\"{x}\" cy=\"{y}\" r=\"3\"/>"),
            Some(Mark::Crash) => self.canvas.cross(x, y, 7),
            Some(Mark::Restart) => self.canvas.path("bad tip", format_args!("M{x} {}l6 11h-12z", y - 7)),
            None => Ok(()),
        }
    }

    /// Writes the captions of a step beside the lanes, or else in a box that points at the step.
    fn notes(&mut self, row: &Row, y: i64) -> fmt::Result {
        let lines = self.layout.note_lines(row);
        let Some(longest) = lines.iter().map(|(_, line)| width(line)).max() else { return Ok(()) };
        let step_x = row.lane.map(|lane| self.x(lane));
        let (left, first, kind) = if self.contents.is_narrow {
            let (length, top) = (longest + 2 * PADDING, y + NOTE_GAP);
            let left = self.layout.among_lanes(step_x.unwrap_or(self.layout.width / 2) - length / 2, length);
            self.canvas.cover("note", (left, top), (length, LINE * lines.len() as i64 + 4))?;
            if let Some(x) = step_x {
                writeln!(self.canvas.covers, "<path class=\"note\" d=\"M{} {top}l6-5l6 5\"/>", x - 6)?;
            }
            (left + PADDING, top + LINE - 2, "noted")
        } else {
            if let Some(x) = step_x {
                self.canvas.path("guide", format_args!("M{x} {y}H{}", self.layout.right + 4))?;
            }
            (self.layout.right + MARGIN, y + 4, "")
        };
        for ((ink, line), number) in lines.iter().zip(0..) {
            self.canvas.text(&format!("{} {kind}", class(*ink)), left, first + LINE * number, line)?;
        }
        Ok(())
    }

    /// Writes the label of a message above the end of its arrow, and that of a timer beside its step. A long
    /// label reaches beyond the receiver, so that it does not hide where the arrow comes from.
    fn label(&mut self, row: &Row, y: i64) -> fmt::Result {
        let ink = row.label.as_ref().map_or(Ink::Plain, |(ink, _)| *ink);
        for (line, number) in self.layout.label_lines(row).iter().rev().zip(0..) {
            let length = width(line);
            let left = match row.arrows.first() {
                Some(arrow) if arrow.from == arrow.to => self.x(arrow.to) + 24,
                Some(arrow) if self.x(arrow.from) < self.x(arrow.to) => {
                    (self.end_of(arrow) - 10 - length).max(self.corner(arrow, y) + 6)
                }
                Some(arrow) => (self.end_of(arrow) + 12).min(self.corner(arrow, y) - 6 - length),
                None => {
                    let x = self.x(row.lane.unwrap_or_default());
                    if x + 10 + length <= self.layout.right { x + 10 } else { x - 10 - length }
                }
            };
            let (left, y) = (self.layout.among_lanes(left, length), y - 6 - (LINE - 1) * number);
            // Without a cover, a lane would show between two words like a letter.
            self.canvas.cover("paper veil", (left, y - 11), (length, LINE - 2))?;
            self.canvas.text(class(ink), left, y, line)?;
        }
        Ok(())
    }

    /// A message that does not get to its receiver ends in the gap before that lane.
    fn end_of(&self, arrow: &Arrow) -> i64 {
        let gap = match arrow.delivery {
            Delivery::Arrived | Delivery::Late => 5,
            Delivery::Down => 8,
            Delivery::Lost | Delivery::CutOff | Delivery::Underway => 24,
        };
        self.x(arrow.to) - gap * self.direction(arrow)
    }

    /// Returns 1 for an arrow that points to the right at its end, and else -1.
    fn direction(&self, arrow: &Arrow) -> i64 {
        if self.x(arrow.from) < self.x(arrow.to) { 1 } else { -1 }
    }

    fn start_y(&self, arrow: &Arrow) -> i64 {
        arrow.origin.map_or(self.layout.top, |step| self.y(step))
    }

    /// Returns where an arrow turns level. The longer it falls, the further it swings out, so that the arrows
    /// of one step part at once.
    fn corner(&self, arrow: &Arrow, y: i64) -> i64 {
        let start = self.x(arrow.from);
        let swing = (10 + (y - self.start_y(arrow)) / 7).min(self.layout.pitch / 2);
        start + self.direction(arrow) * swing.min((self.end_of(arrow) - start).abs() - 14)
    }

    /// Draws an arrow that falls from its sender's step to its own row, and runs level there, so that its
    /// label can be told from others.
    fn arrow(&mut self, arrow: &Arrow, y: i64) -> fmt::Result {
        let (start, end, sign) = (self.x(arrow.from), self.end_of(arrow), self.direction(arrow));
        let start_y = self.start_y(arrow);
        let fall = y - start_y;
        let ink = class(arrow.ink);
        let has_arrived = matches!(arrow.delivery, Delivery::Arrived | Delivery::Late);
        let classes = if has_arrived { ink.to_owned() } else { format!("{ink} dashed") };
        if arrow.from == arrow.to {
            self.canvas.path(
                &classes,
                format_args!("M{start} {start_y}C{0} {start_y} {0} {y} {end} {y}", start + 28),
            )?;
        } else {
            let corner = self.corner(arrow, y);
            let swing = corner - start;
            let rounding = fall.min(10);
            let bend = (corner - swing * rounding / fall.max(1), y - rounding);
            let level = corner + 8 * sign;
            self.canvas.path(
                &classes,
                format_args!("M{start} {start_y}L{} {}Q{corner} {y} {level} {y}H{end}", bend.0, bend.1),
            )?;
        }
        match arrow.delivery {
            Delivery::Lost | Delivery::Down => self.canvas.cross(end, y, 4),
            Delivery::CutOff => {
                self.canvas.path("bad thick", format_args!("M{end} {}v12m{} 0v-12", y - 6, 5 * sign))
            }
            Delivery::Underway => {
                self.canvas.path(ink, format_args!("M{} {}L{end} {y}l{} 4", end - 7 * sign, y - 4, -7 * sign))
            }
            Delivery::Arrived | Delivery::Late => {
                self.canvas.path(&format!("{ink} tip"), format_args!("M{end} {y}l{} -3v6z", -7 * sign))
            }
        }
    }
}
