//! Fills out the printed summary (`RunSummary`) of `synod run --lecture` if the run has few major events,
//! such as elections.
//!
//! Minor events, such as commits, are too frequent for the summary of a long run, but a lecture's short run
//! is about them. So this module keeps the first ones of each kind after each fault, and merges them into the
//! summary's lines.
use synod_protocol::{
    Effect, Event, Node, NodeId, Nodes, Note, Observer, Place, Step, Time, Violation,
    note::{Importance, Shown},
};

use super::{Line, RunSummary, SummaryCollector, timed_text};

/// A summary with this many major events of the algorithm needs no others.
const ENOUGH_MAJOR_EVENTS: usize = 3;

/// Between two faults, each kind of event is listed for at most this many nodes.
const MAX_NODES_PER_KIND: usize = 2;

/// A lecture gets at most this many further lines.
const MAX_LINES: usize = 36;

/// The first events of each kind after each fault.
#[derive(Clone, Debug, Default)]
pub(super) struct FirstEvents {
    /// The number of major events that the summary has.
    major_count: usize,
    /// The kinds of events that were listed since the last fault, with their nodes.
    listed: Vec<(&'static str, NodeId)>,
    lines: Vec<ExtraLine>,
}

/// The line of a minor event, with its place in the summary.
#[derive(Clone, Debug)]
struct ExtraLine {
    /// The number of the summary's own lines that come before it.
    position: usize,
    at: Time,
    line: Line,
}

impl FirstEvents {
    /// Lets each kind of event be listed again, as after a fault.
    pub(super) fn start_period(&mut self) {
        self.listed.clear();
    }

    /// Counts a line from the algorithm as a major event, unless it is a detail.
    pub(super) fn count_if_major(&mut self, line: &Line) {
        if !line.is_detail {
            self.major_count += 1;
        }
    }

    /// Returns whether the summary has so few major events that a lecture needs minor ones too.
    fn are_needed(&self) -> bool {
        self.major_count < ENOUGH_MAJOR_EVENTS
    }

    /// Keeps a line for a minor event, if it is among the first of its kind since the last fault. `position`
    /// is the number of lines that the summary has so far.
    fn add_if_first(
        &mut self,
        position: usize,
        at: Time,
        node: NodeId,
        kind: &'static str,
        describe: &dyn Fn() -> Note,
    ) {
        if self.lines.len() >= MAX_LINES || !self.is_new(kind, node) {
            return;
        }
        let note = describe();
        // The summary already has the major events, and an event that diagrams or timelines hide is not worth
        // a line. `Line::of` skips minor notes, so `detail` raises this one to the importance of lines that
        // only a verbose summary shows.
        if note.shown == Shown::Everywhere
            && note.importance != Importance::Major
            && let Some(line) = Line::of(node, note.detail())
        {
            self.listed.push((kind, node));
            self.lines.push(ExtraLine { position, at, line });
        }
    }

    /// Returns whether this kind of event may still be listed for this node before the next fault.
    fn is_new(&self, kind: &'static str, node: NodeId) -> bool {
        !self.listed.contains(&(kind, node))
            && self.listed.iter().filter(|(other, _)| *other == kind).count() < MAX_NODES_PER_KIND
    }
}

/// Collects the summary of a run, and also the first events of each kind if the summary is verbose.
pub(crate) struct WithFirstEvents<N: Node> {
    /// The observer that builds the ordinary summary.
    pub(crate) collector: SummaryCollector<N>,
    /// The algorithm's function that gives an event its text and importance.
    pub(crate) describe: fn(&N::Event) -> Note,
}

impl<N: Node> Observer<N> for WithFirstEvents<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        self.collector.observe(step, nodes)?;
        let Place::Node(node) = step.place else { return Ok(()) };
        let summary: &mut RunSummary = &mut self.collector.lines;
        if summary.verbose && summary.first_events.are_needed() {
            let position = summary.lines.len();
            for effect in step.what.effects() {
                if let Effect::Event(event) = effect {
                    let describe = || (self.describe)(event);
                    summary.first_events.add_if_first(position, step.at, node, event.name(), &describe);
                }
            }
        }
        Ok(())
    }
}

impl RunSummary {
    /// Returns the text for a lecture. If the algorithm has fewer than three major events in it, the text
    /// also has the first events of each kind after each fault. The summary must have been collected with
    /// `verbose`.
    pub fn text_of_lecture(&self) -> Vec<String> {
        if !self.first_events.are_needed() {
            let verbose = false;
            return self.text(verbose);
        }

        // Both lists are in the order of the run, so one pass merges them.
        let mut text = Vec::new();
        let mut first_events = self.first_events.lines.iter().peekable();
        for ((at, line), index) in self.lines.iter().zip(0..) {
            while let Some(extra) = first_events.next_if(|extra| extra.position <= index) {
                text.push(timed_text(extra.at, &extra.line));
            }
            if !line.is_detail {
                text.push(timed_text(*at, line));
            }
        }
        text.extend(first_events.map(|extra| timed_text(extra.at, &extra.line)));
        text
    }
}
