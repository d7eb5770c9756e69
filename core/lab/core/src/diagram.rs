//! A run as a space–time diagram in the terminal: a lane per node, time from top to bottom (Lamport 1978).
//!
//! ```text
//!         n1          n2          n3
//!   1     ●           │           │        Election fires; asks who would vote
//!   2     ├──────────▶●           │        PreVote t0; would vote for n1
//! ```
//!
//! It is an observer, so that any stream of steps can be drawn. Each step of a node is a row; an arrow comes
//! from the lane of the sender, regardless of when the message was sent. A fault that begins or ends has a
//! row without a mark.
use std::marker::PhantomData;

use synod_film::text::{truncated, without_padding};
use synod_protocol::{
    Answer, Caller, ClientId, Effect, Input, Message, NodeId, Nodes, Observer, Place, Step, StepKind,
    Violation,
    fault::{FaultEvent, Phase},
};

use crate::{simulated::Simulated, styles::count, summary::without_down_nodes};

mod divergence;
mod layout;
pub(crate) mod unsynced;

use divergence::Divergence;
use unsynced::{Output, Unsynced};

/// A message may carry a whole log, so its text is cut after this many characters. The events that follow it
/// are never cut.
const MAX_INPUT: usize = 400;

/// Watches a run and draws it.
pub struct Diagram<A> {
    /// The rows that were drawn so far.
    pub rows: Rows,
    /// Whether the diagram compares the replicas after each step, to show where they came to differ.
    pub(crate) follows_divergence: bool,
    algorithm: PhantomData<fn() -> A>,
}

/// A derive would require `A: Clone`.
impl<A> Clone for Diagram<A> {
    fn clone(&self) -> Self {
        Diagram { rows: self.rows.clone(), ..*self }
    }
}

/// The type-erased rows of a diagram.
#[derive(Clone, Debug)]
pub struct Rows {
    is_up: Vec<bool>,
    /// How many records each node wrote.
    written: Vec<u64>,
    /// The latest call of each client that reached a node.
    latest_calls: Vec<(ClientId, u64)>,
    /// The kinds of messages and timers that each node has handled.
    handled: Vec<(NodeId, String)>,
    /// Whether any client has received a response.
    is_answered: bool,
    rows: Vec<Row>,
    /// Follows each output and the records of its step, to explain a message that outlives a record which a
    /// crash lost.
    pub(crate) unsynced: Unsynced,
    divergence: Divergence,
    /// The node of the first crash that lost a record.
    pub(crate) first_to_lose_records: Option<NodeId>,
    /// The row in which the liveness phase began, and the nodes that it cut off. `None` once all nodes are
    /// healed.
    liveness_phase: Option<(usize, Vec<NodeId>)>,
    /// Whether the run fails because the healed nodes make no progress.
    pub(crate) is_stalled: bool,
    /// The node whose replaced disk boots again beside its replacement. That old disk has the last lane.
    pub(crate) old_disk_of: Option<NodeId>,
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
    is_failure: bool,
    /// Whether the step is routine, like a heartbeat: it has no record or event, and the node has handled
    /// this kind of input before.
    is_quiet: bool,
    is_timer: bool,
    /// Whether the step has an event of the algorithm.
    has_event: bool,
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
            latest_calls: Vec::new(),
            handled: Vec::new(),
            is_answered: false,
            rows: Vec::new(),
            unsynced: Unsynced::default(),
            divergence: Divergence::default(),
            first_to_lose_records: None,
            liveness_phase: None,
            is_stalled: false,
            old_disk_of: None,
        };
        Diagram { rows, follows_divergence: false, algorithm: PhantomData }
    }

    /// Describes a node's step, and leaves the drawing to [`Rows`].
    fn add_node_step(&mut self, id: NodeId, what: &StepKind<'_, A::Node>) {
        let mut records = 0;
        let mut captions = Vec::new();
        for effect in what.effects() {
            match effect {
                Effect::Persist(_) => records += 1,
                // The algorithm puts the events that are worth showing into words, such as "would vote for
                // n1".
                Effect::Event(event) => captions.extend(A::caption(event)),
                _ => {}
            }
        }
        let captions = captions.join("; ");

        let step = match what {
            StepKind::Booted { records, .. } => NodeStep::Boot { kept_records: *records },
            StepKind::Handled { input, .. } => match &**input {
                Input::Timer(timer) => {
                    // The first word of the formatted timer is its kind.
                    let timer = crate::readable(timer);
                    let kind = timer.split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default();
                    let is_new = self.rows.is_new(id, kind);
                    NodeStep::Input { from: None, text: format!("{timer} fires"), is_new, is_timer: true }
                }
                Input::Message(from, message) => {
                    let is_new = self.rows.is_new(id, message.kind());
                    NodeStep::Input { from: Some(*from), text: A::label(message), is_new, is_timer: false }
                }
                Input::Request(caller, request) => {
                    let is_retry = self.rows.is_retry(*caller);
                    let again = if is_retry { " again" } else { "" };
                    let text = format!("{} asks{again}: {}", caller.client, A::format_request(request));
                    // A retry counts as a quiet step, because clients that get no answer retry indefinitely.
                    NodeStep::Input { from: None, text, is_new: !is_retry, is_timer: false }
                }
            },
            StepKind::Crashed { records } => NodeStep::Crash { kept_records: *records },
            StepKind::Wiped => NodeStep::Wipe,
            StepKind::Ended { why } => NodeStep::End { why },
            _ => return,
        };
        self.rows.add_node_step(id, step, records, &captions);
    }

    /// Follows the outputs of a step that was just drawn. `row` is the step's row, if it has one.
    fn follow_outputs(&mut self, step: &Step<'_, A::Node>, row: Option<usize>) {
        let Rows { unsynced, written, .. } = &mut self.rows;
        match (&step.what, row) {
            (StepKind::Sent { packet, cause, effect, .. }, _) => unsynced.sent((*cause, *effect), *packet),
            (StepKind::Duplicated { packet, twin }, _) => unsynced.duplicated(*packet, *twin),
            (
                StepKind::Handled { packet: Some(packet), .. } | StepKind::Returned { packet, .. },
                Some(row),
            ) => {
                unsynced.arrived(*packet, row);
            }
            _ => {}
        }

        let Place::Node(from) = step.place else { return };
        let Some(&records_after) = (from.0 as usize).checked_sub(1).and_then(|slot| written.get(slot)) else {
            return;
        };
        // `written` already counts the records of this step. Going through the effects backwards gives the
        // number of records that the node had written before each output.
        let mut records_before = records_after;
        for (index, effect) in step.what.effects().iter().enumerate().rev() {
            if matches!(effect, Effect::Persist(_)) {
                records_before -= 1;
            }
            let (to, kind) = match effect {
                Effect::Send(to, message) => (Place::Node(*to), message.kind()),
                Effect::Reply(caller, Answer::Done(_)) => (Place::Client(caller.client), "a response"),
                _ => continue,
            };
            let output = Output { from, to, kind, row, records_before, records_after };
            unsynced.produced((step.number, index as u32), output);
        }
    }
}

/// The type-erased description of a node's step.
enum NodeStep<'a> {
    Boot { kept_records: u64 },
    Input { from: Option<NodeId>, text: String, is_new: bool, is_timer: bool },
    Crash { kept_records: u64 },
    Wipe,
    End { why: &'a str },
}

impl<A: Simulated> Observer<A::Node> for Diagram<A> {
    fn observe(&mut self, step: &Step<'_, A::Node>, nodes: Nodes<'_, A::Node>) -> Result<(), Violation> {
        let row = self.rows.len();
        match (step.place, &step.what) {
            (Place::Node(id), what) => self.add_node_step(id, what),
            (Place::Client(client), StepKind::Returned { caller, answer, .. }) => {
                if let Answer::Done(response) = &**answer {
                    self.rows.is_answered = true;
                    let text = format!("{client} receives: {}", A::format_response(response));
                    let called_node = caller.via;
                    self.rows.add_row(Some(called_node), None, "◀", text);
                }
            }
            _ if let Some(event) = step.what.fault_event() => self.rows.add_fault(event),
            _ => {}
        }
        self.follow_outputs(step, (self.rows.len() > row).then_some(row));

        // The algorithm's comparison may expect every node to be up, as all are when convergence is judged.
        if self.follows_divergence
            && self.rows.len() > row
            && self.rows.is_up.iter().all(|is_up| *is_up)
            && let Some(disagreement) = A::disagreement()
        {
            self.rows.note_difference(disagreement(nodes.correct()));
        }
        Ok(())
    }
}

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

    /// Returns the index and the text of each row, apart from those of bystanders.
    #[doc(hidden)]
    pub fn texts(&self) -> Vec<(usize, &str)> {
        let rows = self.rows.iter().enumerate().filter(|(index, row)| !self.is_bystander(row.at, *index));
        rows.map(|(index, row)| (index, row.text.as_str())).collect()
    }

    /// Returns the node whose lane has the last mark, apart from [bystanders](Rows::is_bystander).
    pub(crate) fn last_node(&self) -> Option<NodeId> {
        let mut marks = self.rows.iter().enumerate().rev();
        marks.find_map(|(index, row)| if self.is_bystander(row.at, index) { None } else { row.at })
    }

    /// Returns whether this node was cut off in this row, and so has no part in the others' failure to make
    /// progress.
    pub(crate) fn is_bystander(&self, node: Option<NodeId>, row: usize) -> bool {
        let (Some(node), Some((began, cut_off))) = (node, &self.liveness_phase) else { return false };
        self.is_stalled && row > *began && cut_off.contains(&node)
    }

    /// Returns whether the request is a retry. A client without a response retries, perhaps at another node.
    fn is_retry(&mut self, Caller { client, number, .. }: Caller) -> bool {
        match self.latest_calls.iter_mut().find(|(other, _)| *other == client) {
            // Call numbers only grow, so a number at or below the client's latest one is not a new call.
            Some((_, latest)) => std::mem::replace(latest, number.max(*latest)) >= number,
            None => {
                self.latest_calls.push((client, number));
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

    /// Adds a row that corresponds to no step. `is_failure` means that the run fails there.
    pub(crate) fn add_extra(&mut self, ExtraRow { at, from, text }: ExtraRow, is_failure: bool) {
        let mark = match (at, is_failure) {
            (None, _) => "",
            (Some(_), true) => CRASH,
            (Some(_), false) => STEP,
        };
        self.add_row(at, from, mark, without_padding(&text));
    }

    /// Adds the step in which a node panicked. That step never finished, so only the violation describes it.
    pub(crate) fn add_panic(&mut self, node: NodeId, activity: &str) {
        self.add_extra(ExtraRow { at: Some(node), from: None, text: activity.to_owned() }, true);
    }

    fn add_fault(&mut self, event: &FaultEvent) {
        if let FaultEvent::Phase(phase) = event {
            self.liveness_phase = match phase {
                Phase::Liveness { cut_off, .. } => Some((self.len(), cut_off.clone())),
                _ => None,
            };
        }
        let is_up = |id: NodeId| (1..).zip(&self.is_up).any(|(node, is_up)| node == id.0 && *is_up);
        // Nodes that are down are not listed as cut off, because the diagram already shows their crashes.
        let text = match without_down_nodes(event, &is_up) {
            // Without the name of the phase there is room for all nodes.
            FaultEvent::Phase(phase) => phase.to_string(),
            event => event.to_string(),
        };
        self.add_row(None, None, "", text);
    }

    /// Adds a row with this mark in the lane of `at`, and an arrow from the lane of `from`.
    #[doc(hidden)]
    pub fn add_row(&mut self, at: Option<NodeId>, from: Option<NodeId>, mark: &'static str, text: String) {
        let is_failure = mark == CRASH;
        self.rows.push(Row {
            lanes: self.is_up.clone(),
            at,
            from,
            mark,
            text,
            is_failure,
            is_quiet: false,
            is_timer: false,
            has_event: false,
        });
    }

    /// Adds a row for what a node did. `records` is how many records it wrote, and `captions` are the events
    /// that it noted.
    fn add_node_step(&mut self, id: NodeId, step: NodeStep<'_>, records: u64, captions: &str) {
        let Some(slot) = (id.0 as usize).checked_sub(1).filter(|slot| *slot < self.is_up.len()) else {
            return;
        };
        let with_captions = |text: String| {
            let text = truncated(&without_padding(&text), MAX_INPUT);
            if captions.is_empty() { text.to_string() } else { format!("{text}; {captions}") }
        };

        match step {
            NodeStep::Boot { kept_records: kept } => {
                // A node's first boot gets no row; only restarts do.
                let is_first =
                    kept == 0 && self.written[slot] == 0 && !self.rows.iter().any(|row| row.at == Some(id));
                if !is_first {
                    self.add_row(
                        Some(id),
                        None,
                        BOOT,
                        with_captions(format!("restarts with {}", count(kept, "record"))),
                    );
                }
                // An old disk brings records that were written in another lane.
                self.written[slot] = self.written[slot].max(kept);
                self.is_up[slot] = true;
            }
            NodeStep::Input { from, text, is_new, is_timer } => {
                self.add_row(Some(id), from, STEP, with_captions(text));
                if let Some(row) = self.rows.last_mut() {
                    row.is_quiet = records == 0 && captions.is_empty() && !is_new;
                    row.is_timer = is_timer;
                    row.has_event = !captions.is_empty();
                }
            }
            NodeStep::Crash { kept_records: kept } => {
                self.unsynced.crashed(id, kept, self.rows.len());
                let lost = self.written[slot].saturating_sub(kept);
                if lost > 0 {
                    self.first_to_lose_records.get_or_insert(id);
                }
                let lost =
                    if lost > 0 { format!(", loses {}", count(lost, "record")) } else { String::new() };
                self.add_row(Some(id), None, CRASH, format!("CRASHES{lost}"));
                self.written[slot] = kept;
                self.is_up[slot] = false;
            }
            NodeStep::Wipe => {
                self.add_row(Some(id), None, CRASH, "its disk is replaced by an empty one".to_owned());
                self.written[slot] = 0;
            }
            NodeStep::End { why } => {
                self.add_row(Some(id), None, CRASH, format!("fails permanently: {why}"));
                self.is_up[slot] = false;
            }
        }

        self.written[slot] += records;
    }
}
