//! Draws part of a run as SVG for slides or papers, with the same bands and arrows as the page.
//!
//! Time runs from left to right. Each node or client has a horizontal lane, and a band is the coloured bar on it that shows a node's role
//! and epoch. Lengths are in pixels.
use std::{
    collections::{HashMap, HashSet},
    fmt::{self, Write},
    ops::Range,
};

use synod_protocol::Violation;

use crate::{
    interpreter::Rank,
    opening::{events, in_words},
    recording::{Delivery, Kind, Packet, Recording, View},
    snapshots::Look,
    text::escaped,
};

const MARGIN: f64 = 56.0;
const TOP: f64 = 34.0;
const LANE: f64 = 76.0;
const BAND: f64 = 18.0;
/// The height of a line below the lanes.
const FOOTER_LINE: f64 = 16.0;
/// The distance between two steps that are 10 ms apart. It is half as long without a pause, and grows with longer ones.
const STEP: f64 = 44.0;
/// The assumed width of a letter, because text cannot be measured here.
const LETTER: f64 = 6.3;

/// The colour of snapshots and of their markers, and that of the messages which they keep.
const SNAPSHOT: &str = "#7b1fa2";
const KEPT: &str = "#00753a";

/// Hues that people tell apart, one for each term.
const HUES: [u32; 8] = [205, 32, 155, 315, 255, 60, 185, 285];

/// Text classes: `in` on a pale band, `on` on a dark one, `q` grey, `b` red. Line classes: `d` dashed red, `off` for a node that is down.
const STYLE: &str = "text{font:11px system-ui,sans-serif;fill:#1b1b1b;paint-order:stroke;stroke:#fff;stroke-width:3px;stroke-linejoin:round}\
.in{stroke:none}.on{stroke:none;fill:#fff;font-weight:bold}.q{fill:#5a5a5a}.b{fill:#b3261e}\
line{stroke:#5a5a5a;stroke-width:1.2}.d{stroke:#b3261e;stroke-dasharray:5 4}.off{stroke:#b3261e;stroke-dasharray:2 5}";

/// The lines below the lanes.
pub(crate) struct Footer<'a> {
    pub violation: Option<&'a Violation>,
    /// The step that broke the property, if a single one did. It gets a mark.
    pub broken_at: Option<usize>,
    pub left_out: Option<String>,
}

impl Footer<'_> {
    /// Returns the lines, each with its class of style, in a picture of this width.
    fn lines(&self, width: f64) -> Vec<(&'static str, String)> {
        let mut lines = Vec::new();
        if let Some(Violation { property, story: message }) = self.violation {
            // The first line says what is wrong. The others draw it for a terminal.
            let headline = format!("✗ {property}: {}", message.lines().next().unwrap_or_default());
            lines.extend(wrapped(&headline, (width.max(640.0) / LETTER) as usize).map(|line| ("b", line)));
        }
        lines.extend(self.left_out.iter().map(|text| ("q", text.clone())));
        lines
    }
}

/// Wraps a text into lines of at most `max` characters, without breaking words.
fn wrapped(text: &str, max: usize) -> impl Iterator<Item = String> {
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if line.is_empty() => line.push_str(word),
            Some(line) if line.chars().count() + 1 + word.chars().count() <= max => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(word.to_owned()),
        }
    }
    lines.into_iter()
}

pub(crate) fn draw(
    recording: &Recording,
    range: Range<usize>,
    footer: &Footer<'_>,
) -> Result<String, fmt::Error> {
    let mut picture = Picture::new(recording, range);
    let bottom = TOP + LANE * picture.lanes.len() as f64;
    let lines = footer.lines(picture.width());
    let longest = lines.iter().map(|(_, line)| line.chars().count()).max().unwrap_or_default();
    let width = picture.width().max(if lines.is_empty() { 0.0 } else { 12.0 + longest as f64 * LETTER });
    let height = bottom + if lines.is_empty() { 0.0 } else { 4.0 + FOOTER_LINE * lines.len() as f64 };
    let mut out = String::new();
    write!(
        out,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width:.0} {height:.0}\" width=\"{width:.0}\" height=\"{height:.0}\" role=\"img\">\
         <title>A stretch of a run: lanes of nodes, and messages between them</title><style>{STYLE}</style>\
         <defs><marker id=\"tip\" viewBox=\"0 0 8 8\" refX=\"8\" refY=\"4\" markerWidth=\"8\" markerHeight=\"8\" orient=\"auto\">\
         <path d=\"M0 1L8 4L0 7z\" fill=\"#5a5a5a\"/></marker></defs><rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>"
    )?;
    picture.times(&mut out)?;
    for lane in picture.lanes.clone() {
        picture.band(&mut out, lane)?;
    }
    picture.snapshots(&mut out)?;
    let mut names = Vec::new();
    for packet in &recording.packets {
        names.extend(picture.arrow(&mut out, packet)?);
    }
    picture.steps(&mut out)?;
    // Messages that did not arrive get their labels first, because labels without room are left out.
    names.sort_by_key(|(is_missing, ..)| !is_missing);
    for (is_missing, name, [x1, y1, x2, y2]) in names {
        let positions =
            [0.5, 0.35, 0.65, 0.25, 0.75].map(|part| (x1 + (x2 - x1) * part + 4.0, y1 + (y2 - y1) * part));
        picture.label(&mut out, &name, if is_missing { "b" } else { "q" }, &positions)?;
    }
    if let Some(x) = picture.at(footer.violation.and(footer.broken_at).map(|step| step as u32)) {
        write!(out, "<line class=\"d\" x1=\"{x:.1}\" y1=\"{TOP}\" x2=\"{x:.1}\" y2=\"{bottom:.1}\"/>")?;
    }
    for ((class, line), number) in lines.iter().zip(1..) {
        let y = bottom + FOOTER_LINE * f64::from(number) - 4.0;
        write!(out, "<text class=\"{class}\" x=\"6\" y=\"{y:.1}\">{}</text>", escaped(line))?;
    }
    out.push_str("</svg>\n");
    Ok(out)
}

fn write_text(out: &mut String, class: &str, x: f64, y: f64, text: &str) -> fmt::Result {
    write!(out, "<text class=\"{class}\" x=\"{x:.1}\" y=\"{y:.1}\">{}</text>", escaped(text))
}

/// Returns whether the picture shows this kind of step on its own. Sends and fsyncs belong to the step that requested them.
pub(crate) fn has_own_column(kind: Kind) -> bool {
    !matches!(kind, Kind::Sent | Kind::Synced | Kind::Changed | Kind::Restated | Kind::Chose)
}

/// A node's view during one band, or `None` while it is down.
type BandView = Option<View>;

struct Picture<'a> {
    recording: &'a Recording,
    range: Range<usize>,
    /// Where each step of the range lies.
    x: Vec<f64>,
    /// All nodes, and the clients who do something.
    lanes: Vec<u32>,
    /// The hue of each epoch, by its name.
    epochs: HashMap<u32, u32>,
    /// Boxes that have words or bands in them: left, top, right, bottom.
    taken: Vec<[f64; 4]>,
    /// The steps that handle a message which a snapshot keeps.
    kept: HashSet<usize>,
}

impl<'a> Picture<'a> {
    fn new(recording: &'a Recording, range: Range<usize>) -> Picture<'a> {
        let steps = &recording.steps[range.clone()];
        let mut position = MARGIN;
        let mut last = steps.first().map_or(0, |step| step.at);
        let x = steps.iter().map(|step| {
            if has_own_column(step.kind) {
                let pause = step.at.saturating_sub(last) as f64;
                position += STEP * (0.5 + 0.25 * (1.0 + pause / 1e5).log10());
                last = step.at;
            }
            position
        });
        let x = x.collect();
        let mut lanes: Vec<u32> =
            steps.iter().filter_map(|step| step.lane).chain(0..recording.nodes).collect();
        lanes.sort_unstable();
        lanes.dedup();
        let kept = recording.snapshots.lines.iter().flat_map(|line| &line.messages).copied().collect();
        Picture { recording, range, x, lanes, epochs: HashMap::new(), taken: Vec::new(), kept }
    }

    fn width(&self) -> f64 {
        self.x.last().map_or(MARGIN, |last| *last) + 110.0
    }

    fn y(&self, lane: u32) -> Option<f64> {
        let index = self.lanes.iter().position(|it| *it == lane)?;
        Some(TOP + LANE * (index as f64 + 0.5))
    }

    /// Returns the x coordinate of a step, if it is in the picture.
    fn at(&self, step: Option<u32>) -> Option<f64> {
        self.x.get((step? as usize).checked_sub(self.range.start)?).copied()
    }

    /// Labels the time axis, with at least 90 pixels between two labels.
    fn times(&self, out: &mut String) -> fmt::Result {
        let mut free = MARGIN;
        for (step, x) in self.recording.steps[self.range.clone()].iter().zip(&self.x) {
            if *x >= free {
                free = x + 90.0;
                let at = match self.recording.is_timeless {
                    true => format!("step {}", step.number),
                    false => format!("{:.3} s", step.at as f64 / 1e9),
                };
                write!(out, "<text class=\"q\" x=\"{x:.1}\" y=\"14\">{at}</text>")?;
            }
        }
        Ok(())
    }

    /// Draws the lane of a node or client: its name, and for a node its roles and epochs.
    fn band(&mut self, out: &mut String, lane: u32) -> fmt::Result {
        let y = self.y(lane).unwrap_or_default();
        let name = escaped(&self.recording.lanes[lane as usize]);
        write!(out, "<text x=\"6\" y=\"{:.1}\">{name}</text>", y + 4.0)?;
        let right = self.width();
        if lane >= self.recording.nodes {
            return write!(out, "<line x1=\"{MARGIN}\" y1=\"{y:.1}\" x2=\"{right:.1}\" y2=\"{y:.1}\"/>");
        }
        self.taken.push([MARGIN, y - BAND / 2.0, right, y + BAND / 2.0]);
        let mut segments: Vec<(f64, BandView)> = Vec::new();
        for (index, step) in self.recording.steps[..self.range.end].iter().enumerate() {
            let segment = match (step.is_end(), step.view) {
                (true, _) => None,
                // The value is left out, because a change of the state alone does not begin a new band.
                (_, Some(view)) => Some(View { value: 0, ..self.recording.views[view as usize] }),
                _ => continue,
            };
            if step.lane == Some(lane) && segments.last().is_none_or(|(_, last)| *last != segment) {
                segments.push((self.at(Some(index as u32)).unwrap_or(MARGIN), segment));
            }
        }
        for (index, (x, segment)) in segments.iter().enumerate() {
            let end = segments.get(index + 1).map_or(right, |(next, _)| *next);
            if end > *x {
                self.segment(out, *segment, [*x, y, end])?;
            }
        }
        Ok(())
    }

    /// Draws one part of a band. `at` has its left x, its middle y and its right x.
    fn segment(&mut self, out: &mut String, segment: BandView, at: [f64; 3]) -> fmt::Result {
        let [x, y, end] = at;
        let Some(View { role, epoch, rank, .. }) = segment else {
            return write!(
                out,
                "<line class=\"off\" x1=\"{x:.1}\" y1=\"{y:.1}\" x2=\"{end:.1}\" y2=\"{y:.1}\"/>"
            );
        };
        let next = self.epochs.len() as u32;
        let hue = epoch.map_or(0, |epoch| *self.epochs.entry(epoch).or_insert(next));
        let hue = HUES[hue as usize % HUES.len()];
        let name = |name: Option<u32>| name.map_or("", |name| &*self.recording.names.texts[name as usize]);
        let (class, lightness) = if rank == Rank::Leads { ("on", 32) } else { ("in", 87) };
        let frame = match rank {
            Rank::Waits => " stroke=\"#b3261e\" stroke-width=\"1.5\" stroke-dasharray=\"3 2\"",
            Rank::Tries => " stroke=\"#5a5a5a\" stroke-dasharray=\"1 2\"",
            Rank::Plain | Rank::Leads => "",
        };
        let words: Vec<&str> =
            [name(role), name(epoch)].into_iter().filter(|name| !name.is_empty()).collect();
        let top = y - BAND / 2.0;
        let width = end - x;
        write!(
            out,
            "<rect x=\"{x:.1}\" y=\"{top:.1}\" width=\"{width:.1}\" height=\"{BAND}\" fill=\"hsl({hue} 70% {lightness}%)\"{frame}/>"
        )?;
        let room = ((width - 8.0) / LETTER).max(0.0) as usize;
        let words: String = words.join(" · ").replace('_', " ").chars().take(room).collect();
        write_text(out, class, x + 5.0, y + 4.0, &words)
    }

    /// Draws each snapshot as a line that crosses each lane right before the step in which that node records its state.
    fn snapshots(&mut self, out: &mut String) -> fmt::Result {
        for line in &self.recording.snapshots.lines {
            let point =
                |(lane, step): (&u32, &usize)| Some((self.at(Some(*step as u32))? - 7.0, self.y(*lane)?));
            let points: Vec<(f64, f64)> = line.states.iter().filter_map(point).collect();
            let Some(&(left, top)) = points.first() else { continue };
            write!(
                out,
                "<path fill=\"none\" stroke=\"{SNAPSHOT}\" stroke-width=\"3\" d=\"M{left:.1} {:.1}",
                top - BAND
            )?;
            write!(out, "V{:.1}", top + BAND)?;
            for (&(from, above), &(x, y)) in points.iter().zip(&points[1..]) {
                let middle = (above + y) / 2.0;
                write!(
                    out,
                    "C{from:.1} {middle:.1} {x:.1} {middle:.1} {x:.1} {:.1}V{:.1}",
                    y - BAND,
                    y + BAND
                )?;
            }
            out.push_str("\"/>");
            self.label(out, &line.name, "", &[(left - 20.0, top - BAND - 4.0)])?;
        }
        Ok(())
    }

    /// Draws a message as an arrow. Returns what its label needs: whether the message was lost, its text, and the ends of the arrow.
    fn arrow(
        &self,
        out: &mut String,
        packet: &Packet,
    ) -> Result<Option<(bool, String, [f64; 4])>, fmt::Error> {
        let (Some(from), Some(to)) = (packet.from, packet.to) else { return Ok(None) };
        let (Some(from_y), Some(to_y)) = (self.y(from), self.y(to)) else { return Ok(None) };
        let is_kept = packet.end.is_some_and(|end| self.kept.contains(&(end as usize)));
        // For a snapshot, a message belongs to the step that sent it, also if it waited for the disk until after the line.
        let left = packet.cause.filter(|_| !self.recording.snapshots.lines.is_empty()).or(packet.sent);
        let (Some(x1), true) = (self.at(left), from != to) else { return Ok(None) };
        let has_arrived = matches!(packet.delivery, Delivery::Arrived | Delivery::Late);
        let down = (to_y - from_y).signum() * BAND / 2.0;
        let y1 = from_y + down;
        let mut y2 = to_y - down;
        let mut x2 = self.at(packet.end).unwrap_or_else(|| self.width());
        let (class, mark, why) = match packet.delivery {
            Delivery::Arrived => ("", "", ""),
            Delivery::Late => ("", "", ", late"),
            Delivery::Lost => ("d", "✗", ", lost"),
            Delivery::CutOff => ("d", "‖", ", cut off"),
            Delivery::Down => ("d", "✗", ", receiver down"),
            Delivery::Underway => ("", "…", ""),
        };
        if !has_arrived {
            // The arrow of a message that did not arrive is short, and leans like the others.
            x2 = x1 + 24.0;
            // The arrow ends in the gap before its receiver, because its midpoint may lie on the band of an unrelated node.
            let short = if (y2 - y1).abs() < LANE { (y2 - y1) / 2.0 } else { down };
            y2 -= if packet.delivery == Delivery::Down { 0.0 } else { short };
        }
        let tip = if has_arrived { " marker-end=\"url(#tip)\"" } else { "" };
        let look = if has_arrived { self.recording.snapshots.look(packet.name) } else { Look::Plain };
        let style = match look {
            _ if is_kept => format!(" style=\"stroke:{KEPT};stroke-width:2\""),
            Look::Marker => format!(" style=\"stroke:{SNAPSHOT}\""),
            Look::Faint => " opacity=\".2\"".to_owned(),
            Look::Plain => String::new(),
        };
        write!(
            out,
            "<line class=\"{class}\" x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\"{tip}{style}/>"
        )?;
        if !mark.is_empty() {
            write_text(out, "b", x2 - 4.0, y2 + 4.0, mark)?;
        }
        let why = if is_kept { ", in flight" } else { why };
        let name = format!("{}{why}", self.recording.names.texts[packet.name as usize]);
        Ok((look != Look::Faint).then_some((class == "d", name, [x1, y1, x2, y2])))
    }

    /// Marks boots and crashes, and labels all events except the frequent ones.
    fn steps(&mut self, out: &mut String) -> fmt::Result {
        let mut noted = Vec::new();
        let mut counts: HashMap<String, usize> = HashMap::new();
        for (step, x) in self.recording.steps[self.range.clone()].iter().zip(self.x.clone()) {
            if step.kind == Kind::Gap {
                let bottom = TOP + LANE * self.lanes.len() as f64;
                let left = x - STEP / 4.0;
                write!(
                    out,
                    "<rect x=\"{left:.1}\" y=\"{TOP}\" width=\"12\" height=\"{bottom:.1}\" fill=\"#fff\"/>"
                )?;
                let text = format!("{} steps not recorded", step.detail);
                self.label(out, &text, "q", &[(x + 4.0, TOP + 4.0), (x + 4.0, TOP + 16.0)])?;
            }
            let Some(y) = step.lane.filter(|lane| *lane < self.recording.nodes).and_then(|lane| self.y(lane))
            else {
                continue;
            };
            let mark = match step.kind {
                Kind::Crashed | Kind::Ended => "✗",
                Kind::Booted => "▲",
                _ => "",
            };
            if !mark.is_empty() {
                write_text(out, "b", x - 5.0, y + 4.0, mark)?;
            }
            let did = match step.kind {
                Kind::Action => vec![self.action(step.detail)],
                _ => {
                    let noted = step.did.map(|did| events(&self.recording.values.texts[did as usize]));
                    noted.iter().flatten().map(|event| in_words(event)).collect()
                }
            };
            for event in did {
                *counts.entry(event.clone()).or_default() += 1;
                noted.push((event, x, y));
            }
        }
        noted.sort_by_key(|(event, ..)| counts[event]);
        let is_news = |event: &String| counts[event] < 6 || self.recording.is_of_spec;
        noted.retain(|(event, ..)| is_news(event));
        for (event, x, y) in noted {
            let positions = [(x + 3.0, y - BAND / 2.0 - 5.0), (x + 3.0, y + BAND / 2.0 + 12.0)];
            self.label(out, &event, "", &positions)?;
        }
        Ok(())
    }

    /// Returns the name of an action without its arguments. Its lane shows which node acts.
    fn action(&self, name: u64) -> String {
        self.recording.names.texts[name as usize].split('(').next().unwrap_or_default().to_owned()
    }

    /// Writes a text at the first of these positions that is free, or not at all.
    fn label(&mut self, out: &mut String, text: &str, class: &str, positions: &[(f64, f64)]) -> fmt::Result {
        let width = text.chars().count() as f64 * LETTER;
        for &(x, y) in positions {
            let [left, top, right, bottom] = [x - 2.0, y - 9.0, x + width + 3.0, y + 3.0];
            let is_free = |it: &[f64; 4]| left >= it[2] || right <= it[0] || top >= it[3] || bottom <= it[1];
            if self.taken.iter().all(is_free) {
                self.taken.push([left, top, right, bottom]);
                return write_text(out, class, x, y, text);
            }
        }
        Ok(())
    }
}
