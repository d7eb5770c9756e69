#![doc = include_str!("../README.md")]
//!
//! Internal to Synod: what the manual does not show may change in any release.
mod behaviour;
mod builder;
mod captions;
mod causes;
mod clocks;
mod document;
mod faults;
mod pool;
mod holdings;
mod legend;
mod line;
mod names;
mod opening;
#[doc(hidden)]
pub mod page;
mod read;
mod recording;
mod rows;
mod snapshots;
mod svg;
mod teaching;
#[doc(hidden)]
pub mod text;
mod interpreter;
mod untimed;

use std::{
    fmt,
    io::{self, BufRead, Write},
    ops::Range,
};

use flate2::{Compression, write::GzEncoder};
use synod_protocol::{Violation, verdicts::Verdicts};
use synod_telemetry::trace_file::{Header, TraceFileError};

#[doc(hidden)]
pub use crate::svg::{LoggedEvent, draw_log};
pub use crate::{
    behaviour::{Act, Handled},
    builder::FilmBuilder,
    causes::Partition,
    interpreter::{FindInterpreter, Interpretation, Interpreter, Moment, Rank, Role},
    names::{kind, shows_role},
    opening::in_words,
    rows::{Cell, MAX_CELLS, Row, Status},
    snapshots::{InSnapshot, Look},
    svg::Diagram,
    teaching::origin_in,
};
use crate::{
    opening::Opening,
    recording::{Kind, Recording},
    teaching::Teaching,
};

/// The largest page, in bytes. Browsers open larger ones, but they are too large to be sent by mail.
const MAX_BYTES: usize = 10_000_000;

/// More steps than these make a page slow to open.
const MAX_STEPS: usize = 200_000;

/// A recorded run, which can be written as an HTML timeline or an SVG picture.
#[derive(Debug)]
pub struct Film {
    header: Header,
    recording: Recording,
    verdict: Verdict,
    teaching: Teaching,
}

/// The result of checking a run, which is not part of its trace.
#[derive(Debug, Default)]
struct Verdict {
    /// The names of the properties that were checked.
    held: Vec<String>,
    /// The properties that were not checked, grouped by their reason.
    not_checked: Vec<(String, String)>,
    violation: Option<Violation>,
    /// Whether the last step broke the property. Otherwise the run violates it as a whole, and no single step
    /// does.
    is_at_the_end: bool,
}

impl Verdict {
    /// Returns the index of the step that violated a property.
    fn step(&self, recording: &Recording) -> Option<usize> {
        // `Changed` and `Restated` are pseudo-steps that only carry a state, so the last real step may come
        // before them.
        let is_seen = self.violation.is_some() && self.is_at_the_end;
        recording
            .steps
            .iter()
            .rposition(|step| !matches!(step.kind, Kind::Changed | Kind::Restated))
            .filter(|_| is_seen)
    }
}

/// How much of a run a page or a picture shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shown {
    /// How many steps are shown.
    pub steps: u64,
    /// How many steps the trace has. The file of a long run leaves some out.
    pub recorded: u64,
    /// The number of steps in the run, or in the chosen range of a picture.
    pub of: u64,
}

/// The advice for a trace that omits steps.
const WHOLE: &str = "`synod run --whole` records all";

impl Shown {
    /// Returns a note on how many steps are left out and how to see them, or `None` if all are shown.
    pub fn left_out(self) -> Option<String> {
        let left_out = self.of.checked_sub(self.steps).filter(|steps| *steps > 0)?;
        let others = "`synod trace TRACE --svg FILE --steps FIRST LAST` draws others";
        let how = match (self.steps < self.recorded, self.recorded < self.of) {
            (true, true) => format!("{others}, and {WHOLE}"),
            (true, false) => others.to_owned(),
            _ => WHOLE.to_owned(),
        };
        Some(format!("{} of {} steps are left out: {how}", grouped(left_out), grouped(self.of)))
    }
}

/// Formats `12345` as `12,345`.
fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// The error for a range of steps that the trace does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NoSuchSteps {
    last: Option<u64>,
}

impl fmt::Display for NoSuchSteps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.last {
            Some(last) => write!(
                f,
                "the trace has no such steps: they are 0 to {last}, FIRST must not exceed LAST, and the file of a long run leaves some out \
                 (`synod run --whole` keeps all)"
            ),
            None => f.write_str("the trace has no steps"),
        }
    }
}

impl std::error::Error for NoSuchSteps {}

impl Film {
    /// Reads a trace file from `synod run` or from a [`Writer`](synod_telemetry::trace_file::Writer).
    ///
    /// # Errors
    /// Fails if the text is not a trace or is damaged. The error names the line and the remedy.
    pub fn read(mut trace: impl BufRead) -> Result<Film, TraceFileError> {
        read::read(&mut trace, |_| None)
    }

    /// Reads a trace like [`Film::read`], but with an [`Interpreter`], which knows more about the algorithm's
    /// steps than the trace says.
    ///
    /// # Errors
    /// Fails as [`Film::read`] does.
    pub fn interpreted(mut trace: impl BufRead, find: FindInterpreter) -> Result<Film, TraceFileError> {
        read::read(&mut trace, find)
    }

    /// Names the properties that were checked. The timeline has an indicator for each, which is on for as
    /// long as the property holds.
    pub fn held_to(self, properties: impl IntoIterator<Item = impl Into<String>>) -> Film {
        let held = properties.into_iter().map(Into::into).collect();
        Film { verdict: Verdict { held, ..self.verdict }, ..self }
    }

    /// Adds an indicator for each property that holds, and names those that were not checked, with the
    /// reason. The violation comes from [`violated`](Film::violated) or
    /// [`violated_somewhere`](Film::violated_somewhere); any further one is left out.
    pub fn with_verdicts(self, verdicts: &Verdicts) -> Film {
        let held = verdicts.holding().into_iter().map(str::to_owned).collect();
        let not_checked =
            verdicts.not_checked().into_iter().map(|(names, why)| (names, why.to_owned())).collect();
        Film { verdict: Verdict { held, not_checked, ..self.verdict }, ..self }
    }

    /// Sets the run's violation, which a trace does not record. A run ends with the violating step, so the
    /// timeline opens at its end.
    pub fn violated(self, violation: Violation) -> Film {
        Film { verdict: Verdict { violation: Some(violation), is_at_the_end: true, ..self.verdict }, ..self }
    }

    /// Sets a violation that belongs to the whole run and not to a single step.
    pub fn violated_somewhere(self, violation: Violation) -> Film {
        Film { verdict: Verdict { violation: Some(violation), is_at_the_end: false, ..self.verdict }, ..self }
    }

    pub fn header(&self) -> &Header {
        &self.header
    }

    /// Returns the number of the last step, if there is one.
    pub fn last_step(&self) -> Option<u64> {
        self.recording.steps.last().map(|step| step.number)
    }

    /// Returns the role of each node after the last step, as the timeline shows it; `None`: the node is down,
    /// or shows none.
    pub fn roles(&self) -> Vec<Option<Role>> {
        let Recording { steps, views, names, nodes, .. } = &self.recording;
        let name = |name: u32| names.texts[name as usize].to_string();
        let last = |lane| {
            let of_node = steps.iter().rev().filter(|step| step.lane == Some(lane));
            let mut relevant = of_node.filter(|step| step.view.is_some() || step.is_end());
            let view = views[relevant.next()?.view? as usize];
            Some(Role { name: name(view.role?), of: view.epoch.map(name), rank: view.rank })
        };
        (0..*nodes).map(last).collect()
    }

    /// Writes the timeline as one self-contained HTML file. The output is deterministic. If not all steps
    /// fit, the page keeps those around the violation or other opening step, and says so.
    ///
    /// # Errors
    /// Fails if `out` fails.
    pub fn write(&self, out: &mut impl Write) -> io::Result<Shown> {
        self.write_within(out, MAX_STEPS, MAX_BYTES)
    }

    /// Draws part of the run as SVG. `steps` are the numbers of the first and the last step. By default, the
    /// picture shows the steps before and shortly after the violation, or else the first election, or else
    /// the timeline's opening step.
    ///
    /// # Errors
    /// Fails if the trace has no such steps.
    pub fn svg(&self, steps: Option<(u64, u64)>) -> Result<String, NoSuchSteps> {
        self.drawn(steps).map(|(picture, _)| picture)
    }

    /// Draws the picture of [`Film::svg`], and counts the steps that it shows. A picture that leaves steps
    /// out says so below the lanes.
    ///
    /// # Errors
    /// Fails as [`Film::svg`] does.
    pub fn drawn(&self, steps: Option<(u64, u64)>) -> Result<(String, Shown), NoSuchSteps> {
        let whole = self.diagram();
        self.draw_diagram(&match steps {
            Some((first, last)) => whole.steps(first, last),
            None => whole,
        })
    }

    /// Returns the indices of the steps from one number to another.
    fn range_of(&self, steps: Option<(u64, u64)>) -> Range<usize> {
        let all = &self.recording.steps;
        match steps {
            Some((first, last)) => {
                let start = all.partition_point(|step| step.number < first);
                start..all.partition_point(|step| step.number <= last).max(start)
            }
            None => self.default_svg_range(),
        }
    }

    fn draw_diagram(&self, diagram: &Diagram<'_>) -> Result<(String, Shown), NoSuchSteps> {
        let steps = diagram.steps;
        let range = self.range_of(steps);
        if range.is_empty() {
            return Err(NoSuchSteps { last: self.last_step() });
        }
        let shown = match steps {
            // A user who chose these steps knows that the run has others. The count tells whether the trace
            // lacks some of the chosen ones.
            Some((first, last)) => {
                let steps = self.recording.count(range.clone());
                let of = last.min(self.recording.length().saturating_sub(1)) - first + 1;
                Shown { steps, recorded: steps, of }
            }
            None => self.shown(range.clone()),
        };
        let left_out = self.left_out(shown);
        let broken_at = self.verdict.step(&self.recording);
        let violation = self.verdict.violation.as_ref().filter(|_| match broken_at {
            Some(step) => range.contains(&step),
            None => steps.is_none(),
        });
        let footer = svg::Footer { violation, broken_at, left_out };
        let picture = svg::draw(diagram, range, &footer).expect("writing to a string cannot fail");
        Ok((picture, shown))
    }

    /// Returns the note on omitted steps, with advice that fits the run's source. A behaviour of a
    /// specification has no trace file with other steps, and `synod run` cannot repeat a Maelstrom test.
    fn left_out(&self, shown: Shown) -> Option<String> {
        let text = shown.left_out().filter(|_| !self.recording.is_of_spec)?;
        let is_maelstrom = self.header.config["node_names"].is_array();
        Some(if is_maelstrom { text.replace(WHOLE, "`history.jsonl` has all calls") } else { text })
    }

    fn shown(&self, range: Range<usize>) -> Shown {
        let recording = &self.recording;
        let recorded = recording.count(0..recording.steps.len());
        Shown { steps: recording.count(range), recorded, of: recording.length() }
    }

    fn default_svg_range(&self) -> Range<usize> {
        let before = 24;
        let after = 10;
        let broken_at = self.verdict.step(&self.recording);
        let opens = broken_at
            .or_else(|| opening::first_election(&self.recording))
            .unwrap_or_else(|| self.opening().step);
        let relevant = |step: &usize| svg::has_own_column(self.recording.steps[*step].kind);
        let start = (0..opens).rev().filter(relevant).take(before).last().unwrap_or(opens);
        // A picture that opens at the end of a snapshot shows its whole line.
        let mut spans = self.recording.snapshots.lines.iter().map(snapshots::Snapshot::span);
        let start = spans.find(|(_, last)| *last == opens).map_or(start, |(first, _)| first.min(start));
        let end = (opens..self.recording.steps.len()).filter(relevant).take(after).last();
        start..end.map_or(opens, |end| end + 1)
    }

    /// Chooses the step that the timeline selects first, such as the violation.
    fn opening(&self) -> Opening {
        opening::opening(&self.recording, self.verdict.step(&self.recording), self.teaching.is_lecture)
    }

    fn write_within(&self, out: &mut impl Write, max_steps: usize, max_bytes: usize) -> io::Result<Shown> {
        let Film { header, recording, verdict, teaching } = self;
        let steps = recording.steps.len();
        let opening = self.opening();
        let mut max = steps.min(max_steps);
        loop {
            let range = document::stretch(steps, opening.step, max);
            let shown = self.shown(range.clone());
            let about = document::About { header, verdict, teaching, left_out: self.left_out(shown) };
            let mut packer = GzEncoder::new(Vec::new(), Compression::default());
            packer.write_all(&document::document(&about, recording, range, &opening)?)?;
            let data = packer.finish()?;
            // Base64 takes a third more than the bytes, and the page around the data has its own size.
            let origin = teaching.origin.as_deref();
            let chart = teaching.chart.as_ref();
            let bytes = data.len() / 3 * 4
                + page::BYTES
                + origin.map_or(0, str::len)
                + chart.map_or(0, |it| it.svg.len());
            if bytes <= max_bytes || max < 2 {
                page::write(out, &data, origin, chart)?;
                return Ok(shown);
            }
            // Aim a tenth below the estimate, so that the next try fits.
            max = (max as f64 * 0.9 * max_bytes as f64 / bytes as f64) as usize;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;

    /// Builds a run in which one node emits a different event in each step, and another emits one event, in
    /// step 700.
    fn long_run() -> Film {
        let mut trace =
            "{\"schema\":\"synod.trace/1\",\"algorithm\":\"toy\",\"seed\":1,\"nodes\":2,\"config\":null}\n"
                .to_owned();
        for step in 0..1_000_u64 {
            let (node, event) = if step == 700 { (2, "Odd") } else { (1, "Usual") };
            let noise = step.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            writeln!(
                trace,
                r#"{{"number":{step},"at":{step},"place":{{"node":{node}}},"what":{{"handled":{{"clock":0,"packet":null,"input":{{"Timer":"Tick"}},"effects":[{{"Event":"{event}"}}],"view":{{"noise":{noise}}}}}}}}}"#,
            )
            .expect("writing to a string cannot fail");
        }
        Film::read(trace.as_bytes()).expect("it is a trace")
    }

    #[test]
    fn a_page_that_has_no_room_for_all_steps_shows_those_around_the_opening() {
        let film = long_run();
        let mut page = Vec::new();
        let shown = film.write_within(&mut page, 300, MAX_BYTES).expect("memory takes all");
        assert_eq!(shown, Shown { steps: 300, recorded: 1_000, of: 1_000 });
        let note = shown.left_out().expect("some are left out");
        insta::assert_snapshot!(note, @"700 of 1,000 steps are left out: `synod trace TRACE --svg FILE --steps FIRST LAST` draws others");
        let whole = film.write_within(&mut Vec::new(), 1_000, MAX_BYTES).expect("memory takes all");
        assert_eq!((whole.steps, whole.left_out()), (1_000, None));
        let small =
            film.write_within(&mut Vec::new(), 1_000, page::BYTES + 10_000).expect("memory takes all");
        assert!((100..1_000).contains(&small.steps), "{small:?}");
    }
}
