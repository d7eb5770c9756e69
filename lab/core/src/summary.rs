//! The story of a run, as a person would tell it.
mod firsts;
mod leaders;
mod waits;

use std::{borrow::Cow, collections::VecDeque};

use serde_json::{Map, Value};
use synod_protocol::{
    Effect, Node, NodeId, Nodes, Note, Observer, Place, Step, Time, Violation, What, note::Importance,
    verdicts::Verdicts,
};

use crate::series::Series;

/// Picks from the steps of an algorithm what a person should read.
pub trait Summary<N: Node> {
    /// The line that tells of an event; `None` for most events.
    fn tell(&mut self, at: Time, node: NodeId, event: &N::Event) -> Option<Line>;

    /// A line about the step as a whole. It comes before the lines about the step's events.
    fn watch(&mut self, _step: &Step<'_, N>, _nodes: Nodes<'_, N>) -> Option<Line> {
        None
    }

    /// Lines for the end of the run, about what earlier lines began and nothing has ended.
    fn left_open(&self) -> Vec<Line> {
        Vec::new()
    }

    /// Sums the whole run up, for `--json` and for tests.
    fn summary(&self) -> Map<String, Value> {
        Map::new()
    }

    /// Sums the whole run up in one line; empty if there is nothing to say.
    fn in_a_line(&self) -> String {
        String::new()
    }
}

#[doc(hidden)]
pub use Summary as Chronicle;
pub(crate) use firsts::WithFirsts;
pub use leaders::{Elected, Leaders};
pub use waits::Waits;

/// Rust cannot deprecate a re-export. A `use` of the trait's old name also imports this constant, which gives the warning.
#[doc(hidden)]
#[deprecated(note = "the trait was renamed to `Summary`")]
#[allow(non_upper_case_globals, reason = "the constant must have the name of the trait")]
pub const Chronicle: () = ();

/// The default summary, which tells the events that their notes call important.
pub(crate) struct Described<N: Node> {
    describe: fn(&N::Event) -> Note,
    leaders: Leaders,
}

impl<N: Node> Described<N> {
    pub(crate) fn by(describe: fn(&N::Event) -> Note) -> Self {
        Described { describe, leaders: Leaders::default() }
    }
}

impl<N: Node> Summary<N> for Described<N> {
    fn tell(&mut self, at: Time, node: NodeId, event: &N::Event) -> Option<Line> {
        self.leaders.line(at, node, (self.describe)(event))
    }

    fn watch(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Option<Line> {
        self.leaders.watch(step);
        None
    }
}

/// A summary that tells no event. The story of a run then has only faults, crashes and restarts.
#[derive(Clone, Copy, Debug)]
pub struct Untold;

impl<N: Node> Summary<N> for Untold {
    fn tell(&mut self, _: Time, _: NodeId, _: &N::Event) -> Option<Line> {
        None
    }
}

/// A line of the story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The text, without the time.
    pub text: Cow<'static, str>,
    /// Only `--verbose` shows it.
    pub is_detail: bool,
    /// The files of a long run keep the steps around this line.
    pub is_moment: bool,
}

impl Line {
    /// Returns the line for the note of an event at this node, if the note is important enough for one.
    pub fn of(node: NodeId, note: Note) -> Option<Line> {
        if note.importance == Importance::Minor {
            return None;
        }
        // Capitals make an event stand out among all others in a diagram, and a story has only events that stand out.
        let stands_out =
            |word: &str| !word.contains(char::is_lowercase) && word.matches(char::is_uppercase).count() > 1;
        let mut text = if note.has_subject { String::new() } else { format!("{node} ") };
        for word in note.explained()?.split_inclusive(' ') {
            match stands_out(word) {
                true => text += &word.to_lowercase(),
                false => text += word,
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

    /// How something ended of which an earlier line has told. What led there is around that line.
    pub fn ending(text: impl Into<Cow<'static, str>>) -> Line {
        Line { text: text.into(), is_detail: false, is_moment: false }
    }
}

/// Watches a run and keeps the lines of its story: faults, crashes and restarts, and what the algorithm's summary picks.
pub struct Storyteller<N: Node> {
    /// The algorithm's own summary, which picks the events.
    pub algorithm: Box<dyn Summary<N>>,
    /// The lines that were collected so far.
    pub lines: Story,
}

impl<N: Node> Storyteller<N> {
    /// Without `everything`, only those lines of a long story are kept that are printed without `--verbose`.
    pub fn new(algorithm: Box<dyn Summary<N>>, everything: bool) -> Self {
        Storyteller { algorithm, lines: Story { everything, ..Story::default() } }
    }

    /// The whole story of a run that ended at this time.
    pub(crate) fn finish(mut self, end: Time, series: Series) -> (Story, Box<dyn Summary<N>>) {
        self.lines.series = series;
        // No step belongs to these lines, and none of them is a moment.
        self.algorithm.left_open().into_iter().for_each(|line| self.lines.tell(0, end, line));
        (self.lines, self.algorithm)
    }
}

impl<N: Node> Observer<N> for Storyteller<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        let line = match (&step.what, step.place) {
            // Each crash of a node has a line of its own, so the fault that causes it is only a detail.
            (What::Fault { what }, _) if what.starts_with("crash n") => Some(Line::detail(what.to_string())),
            (What::Fault { what }, _) => {
                Some(Line::new(with_those_cut_off(what, nodes.iter().map(|(id, _)| id))))
            }
            (What::Crashed { .. }, Place::Node(node)) => Some(Line::new(format!("{node} crashes"))),
            (What::Booted { records, .. }, Place::Node(node)) if step.at > Time::ZERO => Some(Line::new(
                format!("{node} is back, with {records} record{}", if *records == 1 { "" } else { "s" }),
            )),
            (What::Wiped, Place::Node(node)) => {
                Some(Line::new(format!("{node} gets an empty disk, and will have to rejoin")))
            }
            (What::Ended { why }, Place::Node(node)) => {
                Some(Line::new(format!("{node} is gone for good: {why}")))
            }
            (What::GaveUp { caller }, _) => {
                Some(Line::detail(format!("{} gives up call {}", caller.client, caller.number)))
            }
            _ => None,
        };
        if line.as_ref().is_some_and(|line| !line.is_detail) {
            self.lines.firsts.begin_again();
        }
        let beside = self.algorithm.watch(step, nodes);
        self.lines.firsts.major += beside.iter().filter(|line| !line.is_detail).count();
        line.into_iter().chain(beside).for_each(|line| self.lines.tell(step.number, step.at, line));
        if let Place::Node(node) = step.place {
            for effect in step.what.effects() {
                if let Effect::Event(event) = effect
                    && let Some(line) = self.algorithm.tell(step.at, node, event)
                {
                    self.lines.firsts.major += usize::from(!line.is_detail);
                    self.lines.tell(step.number, step.at, line);
                }
            }
        }
        Ok(())
    }
}

/// The lines of a story, with their virtual times.
#[derive(Clone, Debug, Default)]
pub struct Story {
    /// Details are kept, and so is the middle of a long story.
    everything: bool,
    lines: Vec<(Time, Line)>,
    /// The last lines of a story that is too long to be printed as a whole.
    end: VecDeque<(Time, Line)>,
    /// The steps around which the files of a long run keep others.
    moments: Vec<u64>,
    /// How many lines are no details, with those that were not kept.
    plain: usize,
    series: Series,
    firsts: firsts::Firsts,
    /// The verdicts on the run. They are kept here because [`Run`](crate::run::Run) cannot gain a field.
    pub(crate) verdicts: Verdicts,
    /// Whether the run was stopped at its limit of steps.
    pub(crate) is_stopped: bool,
}

/// The longest story that is printed as a whole, in lines. Of a longer one, only the beginning and the end are printed.
const MOST_LINES: usize = 40;
const AT_THE_BEGINNING: usize = 13;
const AT_THE_END: usize = 6;

impl Story {
    fn tell(&mut self, step: u64, at: Time, line: Line) {
        self.plain += usize::from(!line.is_detail);
        if line.is_moment {
            self.moments.push(step);
        }
        if self.everything || (!line.is_detail && self.lines.len() < MOST_LINES) {
            self.lines.push((at, line));
        } else if !line.is_detail {
            self.end.push_back((at, line));
            if self.end.len() > AT_THE_END {
                self.end.pop_front();
            }
        }
    }

    /// The steps around which the files of a long run keep others.
    pub fn moments(&self) -> &[u64] {
        &self.moments
    }

    /// The counts for each second of the run.
    pub fn series(&self) -> &Series {
        &self.series
    }

    /// The text. Without `everything`, details are left out, and so is the middle of a long story.
    pub fn text(&self, everything: bool) -> Vec<String> {
        let plain = |(_, line): &&(Time, Line)| everything || !line.is_detail;
        let lines = self.lines.iter().chain(&self.end).filter(plain);
        let lines: Vec<String> = lines.map(|(at, line)| format!("{at:>8}  {}", line.text)).collect();
        if everything || self.plain <= MOST_LINES {
            return lines;
        }
        let left_out = self.plain - AT_THE_END - AT_THE_BEGINNING;
        let gap = format!("       …  {left_out} more lines (--verbose tells them)");
        [&lines[..AT_THE_BEGINNING], &[gap], &lines[lines.len() - AT_THE_END..]].concat()
    }
}

/// The announcement of a fault. For the liveness phase, the simulator names the nodes that it heals. The others that are up are cut off
/// from then on, which explains a change of leader.
pub(crate) fn with_those_cut_off(what: &str, up: impl Iterator<Item = NodeId>) -> String {
    // The others may be healed later, and are not cut off then: `liveness phase: n2 healed too`.
    if !what.starts_with("liveness phase:") || !what.ends_with(" healed") {
        return what.to_owned();
    }
    let names: Vec<String> = up.map(|id| id.to_string()).collect();
    let others: Vec<&str> =
        names.iter().map(String::as_str).filter(|name| !what.split(' ').any(|word| word == *name)).collect();
    if others.is_empty() { what.to_owned() } else { format!("{what}, {} cut off", others.join(" ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn story(lines: u64, everything: bool) -> Story {
        let mut story = Story { everything, ..Story::default() };
        for number in 0..lines {
            story.tell(number, Time(number), Line::new(format!("line {number}")));
            story.tell(number, Time(number), Line::detail("a detail"));
        }
        story
    }

    #[test]
    fn nodes_that_are_not_healed_are_cut_off() {
        let told = |what| with_those_cut_off(what, [1, 2, 10].into_iter().map(NodeId));
        assert_eq!(told("liveness phase: n1 n3 healed"), "liveness phase: n1 n3 healed, n2 n10 cut off");
        for what in ["liveness phase: n2 healed too", "liveness phase: n1 n2 n10 healed", "cut n1 | n2"] {
            assert_eq!(told(what), what);
        }
    }

    /// What is kept of a long story does not grow with it, and reads as if all had been kept.
    #[test]
    fn a_long_story_is_cut_while_it_is_told() {
        for lines in [0, 1, 40, 41, 45, 46, 47, 10_000] {
            let (cut, whole) = (story(lines, false), story(lines, true));
            assert_eq!(cut.text(false), whole.text(false), "{lines} lines");
            assert!(cut.lines.len() + cut.end.len() <= MOST_LINES + AT_THE_END);
            assert_eq!(whole.text(true).len() as u64, 2 * lines);
            assert_eq!(cut.moments().len() as u64, lines);
        }
        let text = story(10_000, false).text(false);
        assert_eq!((text.len(), text[13].contains("9981 more lines")), (20, true), "{text:?}");
        assert!(text[19].ends_with("line 9999"), "{text:?}");
    }
}
