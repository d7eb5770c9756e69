//! A run as a space–time diagram in the terminal: a lane per node, time from top to bottom (Lamport 1978).
//!
//! ```text
//!         n1          n2          n3
//!   1     ●           │           │        Election fires; asks who would vote
//!   2     ├──────────▶●           │        PreVote t0; would vote for n1
//! ```
//!
//! It is an observer, so that any stream of steps can be drawn. Each step of a node is a row; an arrow comes from the lane of the sender,
//! regardless of when the message was sent. A fault that begins or ends has a row without a mark.
use std::marker::PhantomData;

use anstyle::Style;
use synod_protocol::{
    Answer, Caller, ClientId, Effect, Input, Message, NodeId, NodePanic, Nodes, Observer, Place, Step,
    StepKind, Violation, fault::FaultEvent, verdicts::Verdicts,
};

use crate::{
    simulated::Simulated,
    styles::{BAD, BOLD, DIM, count},
    summary::without_down_nodes,
};

/// The assumed width of the terminal.
const WIDTH: usize = 100;
/// Room for the number of the row.
const MARGIN: usize = 4;

/// Watches a run and draws it.
pub struct Diagram<A> {
    /// The rows that were drawn so far.
    pub rows: Rows,
    algorithm: PhantomData<fn() -> A>,
}

/// A derive would require `A: Clone`.
impl<A> Clone for Diagram<A> {
    fn clone(&self) -> Self {
        Diagram { rows: self.rows.clone(), algorithm: PhantomData }
    }
}

/// The type-erased rows of a diagram.
#[derive(Clone, Debug)]
pub struct Rows {
    is_up: Vec<bool>,
    /// How many records each node wrote.
    written: Vec<u64>,
    /// The latest call of each client that reached a node.
    asked: Vec<(ClientId, u64)>,
    /// The kinds of messages and timers that each node has handled.
    handled: Vec<(NodeId, String)>,
    /// Whether any client has received a response.
    is_answered: bool,
    rows: Vec<Row>,
    /// The verdicts on the replay that was drawn. They are kept here because a new field in the public `Replayed` would break its users.
    pub(crate) verdicts: Verdicts,
}

#[derive(Clone, Debug)]
struct Row {
    /// Which nodes were up before it.
    lanes: Vec<bool>,
    /// The node whose lane has the mark. `None`: a fault begins or ends.
    at: Option<NodeId>,
    from: Option<NodeId>,
    mark: &'static str,
    text: String,
    is_bad: bool,
    /// Whether the step is routine, like a heartbeat: it has no record or event, and the node has handled this kind of input before.
    is_quiet: bool,
    is_timer: bool,
}

/// A row that corresponds to no step.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExtraRow {
    /// The node at which it happens, if at any.
    pub(crate) at: Option<NodeId>,
    pub(crate) from: Option<NodeId>,
    pub(crate) text: String,
}

impl<A: Simulated> Diagram<A> {
    /// Creates an empty diagram with one lane for each node.
    pub fn new(nodes: u32) -> Self {
        let nodes = nodes as usize;
        let rows = Rows {
            is_up: vec![false; nodes],
            written: vec![0; nodes],
            asked: Vec::new(),
            handled: Vec::new(),
            is_answered: false,
            rows: Vec::new(),
            verdicts: Verdicts::default(),
        };
        Diagram { rows, algorithm: PhantomData }
    }

    /// Describes a node's step, and leaves the drawing to [`Rows`].
    fn node(&mut self, id: NodeId, what: &StepKind<'_, A::Node>) {
        let mut records = 0;
        let mut captions = Vec::new();
        for effect in what.effects() {
            match effect {
                Effect::Persist(_) => records += 1,
                Effect::Event(event) => captions.extend(A::caption(event)),
                _ => {}
            }
        }
        let captions = captions.join("; ");
        let step = match what {
            StepKind::Booted { records, .. } => NodeStep::Boot { records: *records },
            StepKind::Handled { input, .. } => match &**input {
                Input::Timer(timer) => {
                    let timer = crate::readable(timer);
                    let kind = timer.split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default();
                    let is_new = self.rows.is_new(id, kind);
                    NodeStep::Step { from: None, text: format!("{timer} fires"), is_new, is_timer: true }
                }
                Input::Message(from, message) => {
                    let is_new = self.rows.is_new(id, message.kind());
                    NodeStep::Step { from: Some(*from), text: A::label(message), is_new, is_timer: false }
                }
                Input::Request(caller, request) => {
                    let is_again = self.rows.is_asked_again(*caller);
                    let again = if is_again { " again" } else { "" };
                    let text = format!("{} asks{again}: {}", caller.client, A::format_request(request));
                    // A repeated request counts as quiet: clients that get no answer ask again without end.
                    NodeStep::Step { from: None, text, is_new: !is_again, is_timer: false }
                }
            },
            StepKind::Crashed { records } => NodeStep::Crash { records: *records },
            StepKind::Wiped => NodeStep::Wipe,
            StepKind::Ended { why } => NodeStep::End { why },
            _ => return,
        };
        self.rows.node(id, step, records, &captions);
    }
}

/// The type-erased description of a node's step.
enum NodeStep<'a> {
    Boot { records: u64 },
    Step { from: Option<NodeId>, text: String, is_new: bool, is_timer: bool },
    Crash { records: u64 },
    Wipe,
    End { why: &'a str },
}

impl<A: Simulated> Observer<A::Node> for Diagram<A> {
    fn observe(&mut self, step: &Step<'_, A::Node>, nodes: Nodes<'_, A::Node>) -> Result<(), Violation> {
        match (step.place, &step.what) {
            (Place::Node(id), what) => self.node(id, what),
            (Place::Client(client), StepKind::Returned { caller, answer, .. }) => {
                if let Answer::Done(response) = &**answer {
                    self.rows.is_answered = true;
                    let text = format!("{client} receives: {}", A::format_response(response));
                    self.rows.row(Some(caller.via), None, "◀", text);
                }
            }
            _ if let Some(event) = step.fault_event(nodes) => self.rows.fault(&event),
            _ => {}
        }
        Ok(())
    }
}

/// The minimum number of consecutive quiet timers that are folded into one line.
const FOLDED_FROM: usize = 6;

const STEP: &str = "●";
const CRASH: &str = "✗";
const BOOT: &str = "▲";

impl Rows {
    /// Returns the number of rows.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Returns whether there are no rows.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns the node whose lane has the last mark.
    pub(crate) fn last_node(&self) -> Option<NodeId> {
        self.rows.iter().rev().find_map(|row| row.at)
    }

    /// Returns whether the request is a retry. A client without a response retries, perhaps at another node.
    fn is_asked_again(&mut self, Caller { client, number, .. }: Caller) -> bool {
        match self.asked.iter_mut().find(|(other, _)| *other == client) {
            Some((_, latest)) => std::mem::replace(latest, number.max(*latest)) >= number,
            None => {
                self.asked.push((client, number));
                false
            }
        }
    }

    /// Returns whether this is the node's first input of this kind.
    fn is_new(&mut self, id: NodeId, kind: &str) -> bool {
        let is_new = !self.handled.iter().any(|(node, handled)| *node == id && handled == kind);
        if is_new {
            self.handled.push((id, kind.to_owned()));
        }
        is_new
    }

    /// Adds a row that corresponds to no step. `is_bad` means that the run fails there.
    pub(crate) fn add_extra(&mut self, ExtraRow { at, from, text }: ExtraRow, is_bad: bool) {
        let mark = match (at, is_bad) {
            (None, _) => "",
            (Some(_), true) => CRASH,
            (Some(_), false) => STEP,
        };
        self.row(at, from, mark, text);
    }

    /// Adds the step in which a node panicked. That step never finished, so only the violation describes it.
    pub(crate) fn panic(&mut self, NodePanic { node, activity, .. }: NodePanic<'_>) {
        let Some(activity) = activity else { return };
        self.add_extra(ExtraRow { at: Some(node), from: None, text: activity.to_owned() }, true);
    }

    fn fault(&mut self, event: &FaultEvent) {
        let is_up = |id: NodeId| (1..).zip(&self.is_up).any(|(node, is_up)| node == id.0 && *is_up);
        let text = match without_down_nodes(event, &is_up) {
            // Without the name of the phase there is room for all nodes.
            FaultEvent::Phase(phase) => phase.to_string(),
            event => event.to_string(),
        };
        self.row(None, None, "", text);
    }

    fn row(&mut self, at: Option<NodeId>, from: Option<NodeId>, mark: &'static str, text: String) {
        let is_bad = mark == CRASH;
        self.rows.push(Row {
            lanes: self.is_up.clone(),
            at,
            from,
            mark,
            text,
            is_bad,
            is_quiet: false,
            is_timer: false,
        });
    }

    /// Adds a row for what a node did. `records` is how many records it wrote, and `captions` are the events that it noted.
    fn node(&mut self, id: NodeId, step: NodeStep<'_>, records: u64, captions: &str) {
        let Some(slot) = (id.0 as usize).checked_sub(1).filter(|slot| *slot < self.is_up.len()) else {
            return;
        };
        let with_captions = |text: String| match captions.is_empty() {
            true => text,
            false => format!("{text}; {captions}"),
        };
        match step {
            NodeStep::Boot { records: kept } => {
                // A node's first boot gets no row; only restarts do.
                let is_first =
                    kept == 0 && self.written[slot] == 0 && !self.rows.iter().any(|row| row.at == Some(id));
                if !is_first {
                    self.row(
                        Some(id),
                        None,
                        BOOT,
                        with_captions(format!("restarts with {}", count(kept, "record"))),
                    );
                }
                self.is_up[slot] = true;
            }
            NodeStep::Step { from, text, is_new, is_timer } => {
                self.row(Some(id), from, STEP, with_captions(text));
                if let Some(row) = self.rows.last_mut() {
                    row.is_quiet = records == 0 && captions.is_empty() && !is_new;
                    row.is_timer = is_timer;
                }
            }
            NodeStep::Crash { records: kept } => {
                let lost = self.written[slot].saturating_sub(kept);
                let lost =
                    if lost > 0 { format!(", loses {}", count(lost, "record")) } else { String::new() };
                self.row(Some(id), None, CRASH, format!("CRASHES{lost}"));
                self.written[slot] = kept;
                self.is_up[slot] = false;
            }
            NodeStep::Wipe => {
                self.row(Some(id), None, CRASH, "its disk is replaced by an empty one".to_owned());
                self.written[slot] = 0;
            }
            NodeStep::End { why } => {
                self.row(Some(id), None, CRASH, format!("fails permanently: {why}"));
                self.is_up[slot] = false;
            }
        }
        self.written[slot] += records;
    }

    /// Returns the header and the rows starting at `from`. Long rows are cut to the width of a terminal, and `anstream` strips the styles
    /// from other outputs.
    pub fn lines(&self, from: usize) -> Vec<String> {
        [self.header()].into_iter().chain((from..self.rows.len()).map(|index| self.line(index))).collect()
    }

    /// Returns the last `max` lines. A long sequence of timers without records or events is folded to its first and last.
    pub fn end(&self, max: usize) -> Vec<String> {
        let is_tick = |row: &Row| row.is_quiet && row.is_timer;
        // Each line stands for a range of rows.
        let mut ranges = Vec::new();
        let mut start = 0;
        for run in self.rows.chunk_by(|one, next| is_tick(one) && is_tick(next)) {
            let end = start + run.len();
            match run.len() >= FOLDED_FROM {
                true => ranges.extend([start..start + 1, start + 1..end - 1, end - 1..end]),
                false => ranges.extend((start..end).map(|index| index..index + 1)),
            }
            start = end;
        }
        let shown = &ranges[ranges.len().saturating_sub(max)..];
        let left_out = shown.first().map_or(self.rows.len(), |first| first.start);
        let mut lines = vec![self.header()];
        lines.extend((left_out > 0).then(|| gap(left_out, "before")));
        lines.extend(shown.iter().map(|rows| match rows.len() {
            1 => self.line(rows.start),
            ticks => gap(ticks, "in which only timers fire"),
        }));
        lines
    }

    /// Returns the last `max` rows that have a record, an event or a request, or that end the run. The many heartbeats of a timed run are
    /// only counted. If no client ever got a response, the cause is at the beginning, so this returns the first rows and a few of the last.
    pub fn telling(&self, max: usize) -> Vec<String> {
        let last = self.rows.len().saturating_sub(1);
        let mut kept: Vec<usize> =
            (0..self.rows.len()).filter(|&index| index == last || !self.rows[index].is_quiet).collect();
        let surplus = kept.len().saturating_sub(max);
        let at_the_end = if self.is_answered { max } else { (max / 4).max(1) };
        let end = kept.len().saturating_sub(at_the_end);
        kept.drain(end - surplus..end);
        let mut lines = vec![self.header()];
        let mut next = 0;
        for index in kept {
            if index > next {
                let is_quiet = self.rows[next..index].iter().all(|row| row.is_quiet);
                let which = match (next, is_quiet) {
                    (0, _) => "before",
                    (_, true) => "of routine traffic",
                    (_, false) => "that are left out",
                };
                lines.push(gap(index - next, which));
            }
            lines.push(self.line(index));
            next = index + 1;
        }
        lines
    }

    /// Returns the width of a lane. If the cluster is small enough, 44 columns remain for the text.
    fn lane(&self) -> usize {
        ((WIDTH - MARGIN - 44) / self.is_up.len().max(1)).clamp(4, 12)
    }

    fn header(&self) -> String {
        let lane = self.lane();
        let names: String = (1..=self.is_up.len()).map(|id| format!("{:^lane$}", format!("n{id}"))).collect();
        format!("{}{BOLD}{}{BOLD:#}", " ".repeat(MARGIN), names.trim_end())
    }

    fn line(&self, index: usize) -> String {
        let row = &self.rows[index];
        let number = index + 1;
        let lane = self.lane();
        let lanes = row.draw_lanes(lane);
        let room = WIDTH.saturating_sub(MARGIN + lane * self.is_up.len() + 1);
        let text = clipped(&row.text, room);
        let style = if row.is_bad { BAD } else { Style::new() };
        format!("{DIM}{number:>3}{DIM:#} {lanes} {style}{text}{style:#}")
    }
}

fn gap(steps: usize, which: &str) -> String {
    format!("{DIM}    … {} {which}{DIM:#}", count(steps as u64, "step"))
}

fn clipped(text: &str, room: usize) -> String {
    if text.chars().count() <= room {
        return text.to_owned();
    }
    text.chars().take(room.saturating_sub(1)).chain(['…']).collect()
}

impl Row {
    /// Draws this row across all lanes.
    fn draw_lanes(&self, lane: usize) -> String {
        let middle = |id: NodeId| (id.0 as usize - 1) * lane + (lane - 1) / 2;
        let mut cells: Vec<char> = vec![' '; lane * self.lanes.len()];
        for (id, is_up) in (1..).map(NodeId).zip(&self.lanes) {
            cells[middle(id)] = if *is_up { '│' } else { '·' };
        }
        let Some(here) = self.at.map(middle) else { return cells.into_iter().collect() };
        if let Some(from) = self.from.filter(|from| (1..=self.lanes.len()).contains(&(from.0 as usize))) {
            let there = middle(from);
            let left = here.min(there);
            let right = here.max(there);
            for cell in &mut cells[left..right] {
                *cell = if *cell == '│' || *cell == '·' { '┼' } else { '─' };
            }
            match here.cmp(&there) {
                std::cmp::Ordering::Greater => {
                    cells[there] = '├';
                    cells[here - 1] = '▶';
                }
                std::cmp::Ordering::Less => {
                    cells[there] = '┤';
                    cells[here + 1] = '◀';
                }
                std::cmp::Ordering::Equal => {}
            }
        }
        cells[here] = self.mark.chars().next().unwrap_or('●');
        cells.into_iter().collect()
    }
}
