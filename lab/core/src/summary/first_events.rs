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

use super::{Line, RunSummary, SummaryCollector};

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
    pub(super) major_count: usize,
    /// The kinds of events that were listed since the last fault, with their nodes.
    listed: Vec<(&'static str, NodeId)>,
    /// Each line, with the number of the summary's lines before it.
    lines: Vec<(usize, Time, Line)>,
}

impl FirstEvents {
    /// Lets each kind of event be listed again, as after a fault.
    pub(super) fn start_period(&mut self) {
        self.listed.clear();
    }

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
        if summary.verbose && summary.first_events.major_count < ENOUGH_MAJOR_EVENTS {
            for effect in step.what.effects() {
                if let Effect::Event(event) = effect {
                    summary.add_if_first(step.at, node, event.name(), &|| (self.describe)(event));
                }
            }
        }
        Ok(())
    }
}

impl RunSummary {
    /// Keeps a line for a minor event, if it is among the first of its kind since the last fault.
    fn add_if_first(&mut self, at: Time, node: NodeId, kind: &'static str, describe: &dyn Fn() -> Note) {
        if self.first_events.lines.len() >= MAX_LINES || !self.first_events.is_new(kind, node) {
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
            self.first_events.listed.push((kind, node));
            self.first_events.lines.push((self.lines.len(), at, line));
        }
    }

    /// Returns the text for a lecture. If the algorithm has fewer than three major events in it, the text
    /// also has the first events of each kind after each fault. The summary must have been collected with
    /// `verbose`.
    pub fn text_of_lecture(&self) -> Vec<String> {
        if self.first_events.major_count >= ENOUGH_MAJOR_EVENTS {
            let verbose = false;
            return self.text(verbose);
        }

        let mut text = Vec::new();
        let mut first_events = self.first_events.lines.iter().peekable();
        for ((at, line), index) in self.lines.iter().zip(0..) {
            while let Some((_, at, first)) = first_events.next_if(|(before, ..)| *before <= index) {
                text.push(format!("{at:>8}  {}", first.text));
            }
            if !line.is_detail {
                text.push(format!("{at:>8}  {}", line.text));
            }
        }
        text.extend(first_events.map(|(_, at, first)| format!("{at:>8}  {}", first.text)));
        text
    }
}
