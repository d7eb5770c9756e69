//! Summarizes a run as the list of its main events that `synod run` prints.
//!
//! - [`Summary`] is the algorithm's part: it turns events into [`Line`]s, by default from each event's
//!   description, a `Note`.
//! - [`SummaryCollector`] is the observer that collects these lines, and adds those of faults, crashes and
//!   restarts.
//! - [`RunSummary`] is the resulting list of lines.
//!
//! The trace of a long run is too large to write in full, so its files keep only excerpts around notable
//! steps. The summary selects those steps too: a line marks its step with `is_moment`, and
//! `RunSummary::moments` lists them.
//!
//! The submodules add to the summary, and this module re-exports their items:
//!
//! - `first_events` keeps the first minor events of each kind after each fault, such as commits.
//!   `synod run --lecture` prints those too if the run has few major events. `WithFirstEvents` wraps the
//!   collector to gather them.
//! - `leaders` remembers elections (`Leaders`, `Elected`), so that a line can name a leader's voters.
//! - `outage` reports the `LongestOutage`, with the faults that were active in it (`FaultPeriods`).
//! - `waits` finds the call that waited longest across a change of leader (`Waits`).
mod first_events;
mod leaders;
mod outage;
mod waits;

use std::{borrow::Cow, collections::VecDeque};

use serde_json::{Map, Value};
use synod_protocol::{
    Effect, Node, NodeId, Nodes, Note, Observer, Place, Step, StepKind, Time, Violation,
    fault::{FaultEvent, Phase},
    note::Importance,
};

use crate::{series::Series, styles::count};

/// Selects the events of an algorithm that appear in the summary of a run.
pub trait Summary<N: Node> {
    /// Returns the line for an event, or `None` for most events.
    fn tell(&mut self, at: Time, node: NodeId, event: &N::Event) -> Option<Line>;

    /// Returns a line about the step as a whole. It comes before the lines about the step's events.
    fn watch(&mut self, _step: &Step<'_, N>, _nodes: Nodes<'_, N>) -> Option<Line> {
        None
    }

    /// Returns closing lines about anything that earlier lines began and that is unfinished at the end of the
    /// run.
    fn left_open(&self) -> Vec<Line> {
        Vec::new()
    }

    /// Returns statistics of the whole run, for `--json` and for tests.
    fn summary(&self) -> Map<String, Value> {
        Map::new()
    }

    /// Summarizes the whole run in one line, which may be empty.
    fn in_a_line(&self) -> String {
        String::new()
    }
}

pub(crate) use first_events::WithFirstEvents;
pub use leaders::{Elected, Leaders};
pub(crate) use outage::FaultPeriods;
pub use outage::LongestOutage;
pub use waits::{Waits, waiting_call};

/// The default summary, which lists the events whose notes mark them as important.
pub(crate) struct DefaultSummary<N: Node> {
    describe: fn(&N::Event) -> Note,
    /// Tracks candidates and leaders, so that a line can say who elected a leader, and why it resigns.
    leaders: Leaders,
}

impl<N: Node> DefaultSummary<N> {
    pub(crate) fn by(describe: fn(&N::Event) -> Note) -> Self {
        DefaultSummary { describe, leaders: Leaders::default() }
    }
}

impl<N: Node> Summary<N> for DefaultSummary<N> {
    fn tell(&mut self, at: Time, node: NodeId, event: &N::Event) -> Option<Line> {
        self.leaders.line(at, node, (self.describe)(event))
    }

    fn watch(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Option<Line> {
        self.leaders.watch(step);
        None
    }
}

/// A line of the summary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The text, without the time.
    pub text: Cow<'static, str>,
    /// Whether only `--verbose` shows the line.
    pub is_detail: bool,
    /// Whether the shortened trace of a long run keeps an excerpt around this line's step.
    pub is_moment: bool,
}

impl Line {
    /// Returns the line for the note of an event at this node, if the note is important enough for one.
    pub fn of(node: NodeId, note: Note) -> Option<Line> {
        if note.importance == Importance::Minor {
            return None;
        }

        // Diagrams emphasise important events in capitals, such as `LEADS`. A summary has only important
        // events, so it uses lower case.
        let is_in_capitals =
            |word: &str| !word.contains(char::is_lowercase) && word.matches(char::is_uppercase).count() > 1;
        // A text without a grammatical subject, such as `leads`, follows the name of its node.
        let mut text = if note.has_subject { String::new() } else { format!("{node} ") };
        for word in note.text_with_reason()?.split_inclusive(' ') {
            if is_in_capitals(word) {
                text += &word.to_lowercase();
            } else {
                text += word;
            }
        }
        Some(if note.importance == Importance::Major { Line::new(text) } else { Line::detail(text) })
    }

    /// Creates a line for a notable event.
    pub fn new(text: impl Into<Cow<'static, str>>) -> Line {
        Line { text: text.into(), is_detail: false, is_moment: true }
    }

    /// Creates a line that only `--verbose` shows.
    pub fn detail(text: impl Into<Cow<'static, str>>) -> Line {
        Line { text: text.into(), is_detail: true, is_moment: false }
    }

    /// Creates a line for the end of something that an earlier line began. A long run keeps the steps around
    /// that earlier line only.
    pub fn ending(text: impl Into<Cow<'static, str>>) -> Line {
        Line { text: text.into(), is_detail: false, is_moment: false }
    }
}

/// Collects the summary of a run: faults, crashes, restarts, and the events that the algorithm selects.
pub struct SummaryCollector<N: Node> {
    /// The algorithm's own summary, which picks the events.
    pub algorithm: Box<dyn Summary<N>>,
    /// The lines that were collected so far.
    pub lines: RunSummary,
}

impl<N: Node> SummaryCollector<N> {
    /// Creates the observer. Without `verbose`, it keeps only the lines that are printed without `--verbose`.
    pub fn new(algorithm: Box<dyn Summary<N>>, verbose: bool) -> Self {
        SummaryCollector { algorithm, lines: RunSummary { verbose, ..RunSummary::default() } }
    }

    /// Returns the summary of a run that ended at this time. `series` has the run's counts for each second,
    /// for charts.
    pub(crate) fn finish(mut self, end: Time, series: Series) -> (RunSummary, Box<dyn Summary<N>>) {
        self.lines.series = series;
        // These lines belong to no step. The step number matters only for a line with `is_moment` set.
        let unused_step = 0;
        for line in self.algorithm.left_open() {
            self.lines.push(unused_step, end, line);
        }
        (self.lines, self.algorithm)
    }
}

impl<N: Node> Observer<N> for SummaryCollector<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        let line = match (&step.what, step.place) {
            (StepKind::Fault { .. }, _) => {
                step.what.fault_event().map(|event| fault_line(event, &|id| nodes.get(id).is_some()))
            }
            (StepKind::Crashed { .. }, Place::Node(node)) => Some(Line::new(format!("{node} crashes"))),
            // A boot at time zero is the start of the run, not a restart.
            (StepKind::Booted { records, .. }, Place::Node(node)) if step.at > Time::ZERO => {
                Some(Line::new(format!("{node} restarts with {}", count(*records, "record"))))
            }
            (StepKind::Wiped, Place::Node(node)) => {
                Some(Line::new(format!("{node} gets an empty disk, and will have to rejoin")))
            }
            (StepKind::Ended { why }, Place::Node(node)) => {
                Some(Line::new(format!("{node} fails permanently: {why}")))
            }
            (StepKind::GaveUp { caller }, _) => {
                Some(Line::detail(format!("{} gives up call {}", caller.client, caller.number)))
            }
            _ => None,
        };

        // After a fault, crash or restart, `--lecture` may list each kind of minor event again.
        if line.as_ref().is_some_and(|line| !line.is_detail) {
            self.lines.first_events.start_period();
        }

        let step_line = self.algorithm.watch(step, nodes);
        // `--lecture` lists minor events only if the algorithm reports few major ones, so the major ones are
        // counted.
        if let Some(step_line) = &step_line {
            self.lines.first_events.count_if_major(step_line);
        }
        for line in line.into_iter().chain(step_line) {
            self.lines.push(step.number, step.at, line);
        }

        if let Place::Node(node) = step.place {
            for effect in step.what.effects() {
                if let Effect::Event(event) = effect
                    && let Some(line) = self.algorithm.tell(step.at, node, event)
                {
                    self.lines.first_events.count_if_major(&line);
                    self.lines.push(step.number, step.at, line);
                }
            }
        }
        Ok(())
    }
}

/// The lines of a run's summary, with their virtual times.
#[derive(Clone, Debug, Default)]
pub struct RunSummary {
    /// Whether to keep details and the middle of a long summary.
    verbose: bool,
    lines: Vec<(Time, Line)>,
    /// The last lines of a summary that is too long to be printed as a whole.
    tail: VecDeque<(Time, Line)>,
    /// The numbers of the steps whose lines have `is_moment` set.
    moments: Vec<u64>,
    /// The number of lines other than details, including those that were dropped.
    main_line_count: usize,
    /// The numbers of calls, attempts and answers in each second, with any counters of the algorithm.
    series: Series,
    /// The extra lines for `--lecture`: the first minor events of each kind after each fault.
    first_events: first_events::FirstEvents,
}

/// The maximum number of lines that are printed in full. A longer summary shows only its beginning and its
/// end.
const MAX_LINES: usize = 40;
const HEAD_LINES: usize = 13;
const TAIL_LINES: usize = 6;

impl RunSummary {
    /// Adds a line. Without `verbose`, details are dropped, and of the lines beyond `MAX_LINES` only the last
    /// few stay.
    fn push(&mut self, step: u64, at: Time, line: Line) {
        if !line.is_detail {
            self.main_line_count += 1;
        }
        if line.is_moment {
            self.moments.push(step);
        }
        if self.verbose || (!line.is_detail && self.lines.len() < MAX_LINES) {
            self.lines.push((at, line));
        } else if !line.is_detail {
            self.tail.push_back((at, line));
            if self.tail.len() > TAIL_LINES {
                self.tail.pop_front();
            }
        }
    }

    /// Returns the numbers of the notable steps. The shortened trace of a long run keeps an excerpt around
    /// each.
    pub fn moments(&self) -> &[u64] {
        &self.moments
    }

    /// Returns the counts for each second of the run.
    pub fn series(&self) -> &Series {
        &self.series
    }

    /// Returns the lines as text. Without `verbose`, it omits details and the middle of a long summary.
    pub fn text(&self, verbose: bool) -> Vec<String> {
        let is_shown = |(_, line): &&(Time, Line)| verbose || !line.is_detail;
        let lines = self.lines.iter().chain(&self.tail).filter(is_shown);
        let lines: Vec<String> = lines.map(|(at, line)| timed_text(*at, line)).collect();
        if verbose || self.main_line_count <= MAX_LINES {
            return lines;
        }
        let left_out = self.main_line_count - TAIL_LINES - HEAD_LINES;
        let gap = format!("       …  {left_out} more lines (--verbose shows them)");
        [&lines[..HEAD_LINES], &[gap], &lines[lines.len() - TAIL_LINES..]].concat()
    }
}

/// Formats a line with its time in front.
fn timed_text(at: Time, line: &Line) -> String {
    format!("{at:>8}  {}", line.text)
}

fn fault_line(event: &FaultEvent, is_up: &dyn Fn(NodeId) -> bool) -> Line {
    let text = without_down_nodes(event, is_up).to_string();
    // Each crash of a node has a line of its own, so the fault that causes it is only a detail.
    if event.is_crash() { Line::detail(text) } else { Line::new(text) }
}

/// Keeps only the running nodes among those that the liveness phase cuts off. A report has already said that
/// the others crashed.
pub(crate) fn without_down_nodes(event: &FaultEvent, is_up: &dyn Fn(NodeId) -> bool) -> FaultEvent {
    let mut event = event.clone();
    if let FaultEvent::Phase(Phase::Liveness { cut_off, .. }) = &mut event {
        cut_off.retain(|id| is_up(*id));
    }
    event
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary_of(lines: u64, verbose: bool) -> RunSummary {
        let mut summary = RunSummary { verbose, ..RunSummary::default() };
        for number in 0..lines {
            summary.push(number, Time(number), Line::new(format!("line {number}")));
            summary.push(number, Time(number), Line::detail("a detail"));
        }
        summary
    }

    #[test]
    fn running_nodes_are_reported_as_cut_off_also_beside_byzantine_ones() {
        for byzantine_active in [false, true] {
            let event =
                |cut_off| FaultEvent::Phase(Phase::liveness(vec![NodeId(1)], cut_off, byzantine_active));
            let reported = without_down_nodes(&event(vec![NodeId(2), NodeId(3)]), &|id| id != NodeId(3));
            assert_eq!(reported, event(vec![NodeId(2)]));
        }
    }

    /// A long summary takes bounded memory, and prints as if every line had been kept.
    #[test]
    fn a_long_summary_is_cut_while_it_is_collected() {
        for lines in [0, 1, 40, 41, 45, 46, 47, 10_000] {
            let cut = summary_of(lines, false);
            let whole = summary_of(lines, true);
            assert_eq!(cut.text(false), whole.text(false), "{lines} lines");
            assert!(cut.lines.len() + cut.tail.len() <= MAX_LINES + TAIL_LINES);
            assert_eq!(whole.text(true).len() as u64, 2 * lines);
            assert_eq!(cut.moments().len() as u64, lines);
        }
        let text = summary_of(10_000, false).text(false);
        assert_eq!(text.len(), 20);
        insta::assert_snapshot!(text[13].trim_start(), @"…  9981 more lines (--verbose shows them)");
        assert!(text[19].ends_with("line 9999"), "{text:?}");
    }
}
