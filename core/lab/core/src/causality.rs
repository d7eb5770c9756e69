//! The happened-before relation of a recorded run (Lamport 1978).
//!
//! Two steps are ordered if they belong to one node or client, or if a chain of messages connects them. This
//! module reads steps without their types, so it works on the trace of any algorithm.
//!
//! A `Place` is a node, a client or the network. Public functions take step numbers; private ones take
//! indexes into the recorded events.
use std::{
    cmp::Ordering,
    collections::{BTreeMap, VecDeque},
    fmt::Write as _,
    io::{self, BufRead, Write},
};

use serde::Deserialize;
use serde_json::Value as Json;
use synod_protocol::{Caller, Loss, PacketId, Place, Time, fault::FaultEvent};
use synod_telemetry::trace_file::{Reader, TraceFileError};
use synod_vector_clock::{ProcessId, VectorClock};

use crate::styles::count;

/// The steps of a run, each with its immediate predecessors. The trace of a long run may omit some steps.
#[derive(Clone, Debug, Default)]
pub struct Causality {
    events: Vec<Event>,
}

/// A step with its causal predecessors.
#[derive(Clone, Debug)]
pub struct Event {
    /// The number of the step in the run.
    pub number: usize,
    /// The time of the step.
    pub at: Time,
    /// Where the step happened.
    pub place: Place,
    /// What happened, in a few words.
    pub text: String,
    /// The previous recorded event at the same node or client. Network events are not ordered among
    /// themselves.
    previous: Option<usize>,
    /// The event that sent the message which arrives here.
    sent_by: Option<usize>,
    /// Whether a message arrives here whose sending step the trace omits.
    has_unknown_sender: bool,
}

/// How two steps are ordered. A path begins with the earlier one and ends with the later one; between them
/// are the sending and the arrival of each message that leads there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// The two steps are the same step.
    Same,
    /// The first step happened before the second.
    Before {
        /// The causal path from the first step to the second.
        path: Vec<usize>,
        /// How many messages are on the path.
        messages: usize,
    },
    /// The second step happened before the first.
    After {
        /// The causal path from the second step to the first.
        path: Vec<usize>,
        /// How many messages are on the path.
        messages: usize,
    },
    /// Neither step happened before the other.
    Concurrent,
}

/// Why the trace does not say how two steps are ordered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unordered {
    /// The run ended before this step.
    NoSuchStep(usize),
    /// This step was left out.
    LeftOut(usize),
    /// Steps between the two were left out, and a message may have led through them.
    Gap,
}

/// The best known path from an event to the later of two steps.
struct PathToEnd {
    messages: usize,
    /// The index of the next event on the path.
    next: usize,
}

impl Causality {
    /// # Errors
    /// Fails if the trace cannot be read, or contains impossible steps.
    pub fn read(trace: Reader<&mut dyn BufRead>) -> Result<Causality, TraceFileError> {
        let mut values = trace.values();
        let mut builder = EventBuilder::default();
        let parse = |line: &[u8]| serde_json::from_slice(line).map(|step: UntypedStep| (step.number, step));
        while let Some(step) = values.next_as(parse) {
            match step {
                // The reader reports omitted steps as an error, and can resume after them.
                Err(TraceFileError::LeftOut { .. }) => values.pass_gap(),
                step => builder.add(step?),
            }
        }
        Ok(Causality { events: builder.events })
    }

    /// Returns the steps that were recorded, in their order.
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    /// Returns how many steps the run had, up to the last one that was recorded.
    pub fn steps(&self) -> usize {
        self.events.last().map_or(0, |last| last.number.saturating_add(1))
    }

    /// Returns how many steps the trace omits.
    pub fn left_out(&self) -> usize {
        self.steps() - self.events.len()
    }

    /// Returns the step with this number, if it was recorded.
    pub fn event(&self, step: usize) -> Option<&Event> {
        Some(&self.events[self.index_of(step).ok()?])
    }

    fn index_of(&self, step: usize) -> Result<usize, Unordered> {
        let index = self.events.binary_search_by_key(&step, |event| event.number);
        index.map_err(|after| {
            if after == self.events.len() { Unordered::NoSuchStep(step) } else { Unordered::LeftOut(step) }
        })
    }

    /// Returns the causal order of two steps.
    ///
    /// # Errors
    /// Fails if the trace omits one of the steps, or steps on which the answer depends.
    pub fn order(&self, a: usize, b: usize) -> Result<Order, Unordered> {
        // Steps are numbered in the order of time, so only the earlier one can have caused the other.
        let to = self.index_of(a.max(b))?;
        let from = self.index_of(a.min(b))?;
        Ok(match (self.path(from, to), a.cmp(&b)) {
            (_, Ordering::Equal) => Order::Same,
            (None, _) if self.may_miss_a_path(from, to) => return Err(Unordered::Gap),
            (None, _) => Order::Concurrent,
            (Some((path, messages)), Ordering::Less) => Order::Before { path, messages },
            (Some((path, messages)), Ordering::Greater) => Order::After { path, messages },
        })
    }

    /// Returns whether steps that were left out may lead from one of these events to the other.
    fn may_miss_a_path(&self, from: usize, to: usize) -> bool {
        let end = match &self.events[to] {
            // The only cause of a network event is the message that it handles.
            Event { place: Place::Network, has_unknown_sender: false, sent_by, .. } => *sent_by,
            _ => Some(to),
        };

        let first = &self.events[from];
        // Step numbers count all steps, and indexes only the recorded ones. If the numbers are further apart
        // than the indexes, the trace omits steps in between.
        let has_gap = |end: usize| end > from && self.events[end].number - first.number > end - from;
        // A network event has no causal successors.
        first.place != Place::Network && end.is_some_and(has_gap)
    }

    /// Finds the path with the fewest messages. The search goes back from the end, and a step to an earlier
    /// one at the same place costs nothing.
    fn path(&self, from: usize, to: usize) -> Option<(Vec<usize>, usize)> {
        let mut reached = BTreeMap::from([(to, PathToEnd { messages: 0, next: to })]);
        let mut queue = VecDeque::from([(to, 0)]);
        while let Some((index, messages)) = queue.pop_front() {
            if index == from {
                return Some((self.path_steps(from, to, &reached), messages));
            }
            // A path with fewer messages has reached this event since it was queued.
            if reached[&index].messages < messages {
                continue;
            }

            let event = &self.events[index];
            let causes = [(event.previous, messages), (event.sent_by, messages + 1)];
            for (cause, count) in causes.into_iter().filter_map(|(cause, count)| Some((cause?, count))) {
                // Causes precede their effects, so no path from `from` leads through an earlier event.
                if cause < from || reached.get(&cause).is_some_and(|best| best.messages <= count) {
                    continue;
                }
                reached.insert(cause, PathToEnd { messages: count, next: index });
                // This is a 0-1 breadth-first search: free edges go to the front, which keeps the queue
                // sorted by the number of messages.
                if count == messages {
                    queue.push_front((cause, count));
                } else {
                    queue.push_back((cause, count));
                }
            }
        }
        None
    }

    /// Returns the numbers of the first and the last step of the path, and of each pair of steps at which a
    /// message leads from one place to another.
    fn path_steps(&self, from: usize, to: usize, reached: &BTreeMap<usize, PathToEnd>) -> Vec<usize> {
        let mut path = vec![from];
        let mut index = from;
        while index != to {
            let next = reached[&index].next;
            if self.events[next].sent_by == Some(index) {
                path.extend([index, next]);
            }
            index = next;
        }

        path.push(to);
        path.dedup();
        path.into_iter().map(|event| self.events[event].number).collect()
    }

    /// Writes a log in the default format of [ShiViz](https://bestchai.bitbucket.io/shiviz/). Each step of a
    /// node or client has one line with its description and one with its vector clock.
    ///
    /// Each clock has an entry for each host, and a long run has ever new clients. So only the first
    /// `max_clients` become hosts. The steps of the others are left out, and the order that they impose on
    /// the remaining steps stays. Returns how many clients that concerns.
    ///
    /// # Errors
    /// Fails if the writer fails.
    pub fn write_shiviz(&self, out: &mut dyn Write, max_clients: usize) -> io::Result<usize> {
        let (hosts, clients_left_out) = self.hosts(max_clients);
        let ids: BTreeMap<Place, ProcessId> = hosts.iter().copied().zip((0..).map(ProcessId)).collect();
        let names: Vec<String> = hosts.into_iter().map(name).collect();

        let mut clocks: Vec<VectorClock> = Vec::with_capacity(self.events.len());
        for event in &self.events {
            let mut clock = event.previous.map(|cause| clocks[cause].clone()).unwrap_or_default();
            if let Some(cause) = event.sent_by {
                clock.join(&clocks[cause]);
            }

            if let Some(&id) = ids.get(&event.place) {
                // No run has enough steps to overflow a counter.
                clock.tick(id).map_err(io::Error::other)?;
                let mut entries = String::new();
                for (host, counter) in clock.iter() {
                    let _ = write!(entries, "\"{}\":{counter},", names[host.0 as usize]);
                }
                writeln!(
                    out,
                    "{}\n{} {{{}}}",
                    event.text,
                    names[id.0 as usize],
                    entries.trim_end_matches(',')
                )?;
            }
            clocks.push(clock);
        }
        Ok(clients_left_out)
    }

    /// Returns the nodes and the first clients, in the order of their first steps, and the number of the other
    /// clients.
    fn hosts(&self, max_clients: usize) -> (Vec<Place>, usize) {
        let mut hosts = Vec::new();
        let mut clients = 0;
        for first_step in self.events.iter().filter(|event| event.previous.is_none()) {
            match first_step.place {
                Place::Node(_) => hosts.push(first_step.place),
                Place::Client(_) => {
                    clients += 1;
                    hosts.extend((clients <= max_clients).then_some(first_step.place));
                }
                Place::Network => {}
            }
        }
        (hosts, clients.saturating_sub(max_clients))
    }
}

/// Returns the name of a node or client, such as `n1` or `c3`.
pub fn name(place: Place) -> String {
    match place {
        Place::Node(node) => node.to_string(),
        Place::Client(client) => client.to_string(),
        Place::Network => "network".to_owned(),
    }
}

/// A [`Step`](synod_protocol::Step) without the types of its algorithm.
#[derive(Deserialize)]
struct UntypedStep {
    number: u64,
    at: Time,
    place: Place,
    what: UntypedKind,
    #[serde(default)]
    fault_event: Json,
}

/// The kinds of step. Inputs are `{"Timer": timer}`, `{"Message": [sender, message]}` or
/// `{"Request": [caller, request]}`. The effects that matter here are `{"Send": [receiver, message]}`,
/// `{"Reply": [caller, answer]}` and `{"Event": event}`.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum UntypedKind {
    Booted { effects: Vec<Json> },
    Handled { packet: Option<PacketId>, input: Json, effects: Vec<Json> },
    Sent { packet: PacketId, to: Place, cause: u64, effect: u32 },
    Dropped { packet: PacketId, why: Loss },
    Duplicated { packet: PacketId, twin: PacketId },
    Synced { records: u64 },
    Crashed { records: u64 },
    Ended { why: String },
    Wiped,
    Called { packet: PacketId, caller: Caller, request: Json },
    Returned { packet: PacketId, caller: Caller, answer: Json },
    GaveUp { caller: Caller },
    Fault { what: String },
    Chose { choices: Vec<synod_protocol::Choice> },
}

#[derive(Default)]
struct EventBuilder {
    events: Vec<Event>,
    /// The index of the latest event of each node and client.
    latest: BTreeMap<Place, usize>,
    packets: BTreeMap<PacketId, Packet>,
    /// The descriptions of queued outputs that are not yet sent, by step number and index of the effect.
    outputs: BTreeMap<(u64, u32), String>,
}

/// A message between two steps: one sent it, and in the other it arrives.
#[derive(Clone)]
struct Packet {
    /// The event that sent it.
    sent_by: usize,
    what: String,
    from: Place,
    to: Place,
}

impl Packet {
    /// Names the message with its sender and receiver, because several of one kind are in flight at a time.
    fn describe(&self) -> String {
        let Packet { what, from, to, .. } = self;
        format!("{what} from {} to {}", name(*from), name(*to))
    }
}

impl EventBuilder {
    fn add(&mut self, UntypedStep { number, at, place, what, fault_event }: UntypedStep) {
        let arrived = match &what {
            UntypedKind::Handled { packet, .. } => *packet,
            UntypedKind::Returned { packet, .. }
            | UntypedKind::Dropped { packet, .. }
            | UntypedKind::Duplicated { packet, .. } => Some(*packet),
            _ => None,
        };
        let sent = arrived.and_then(|packet| self.packets.get(&packet));
        let has_unknown_sender = arrived.is_some() && sent.is_none();
        let (sent_by, message) =
            sent.map_or((None, "a message".to_owned()), |sent| (Some(sent.sent_by), sent.describe()));

        let text = match what {
            UntypedKind::Booted { effects } => {
                self.note_outputs(number, &effects);
                [vec!["boots".to_owned()], event_names(&effects)].concat().join("; ")
            }
            UntypedKind::Handled { input, effects, .. } => {
                self.note_outputs(number, &effects);
                // The input says what it is even if the step that sent it was left out.
                let input = describe_input(&input);
                [vec![input], event_names(&effects)].concat().join("; ")
            }
            UntypedKind::Sent { packet, to, cause: producing_step, effect: effect_index } => {
                let what = self
                    .outputs
                    .remove(&(producing_step, effect_index))
                    .unwrap_or_else(|| "a message".to_owned());
                let text = format!("sends {what} to {}", name(to));
                self.packets.insert(packet, Packet { sent_by: self.events.len(), what, from: place, to });
                text
            }
            UntypedKind::Called { packet, caller, request } => {
                let what = format!("call {}", caller.number);
                let text = format!("makes {what} at {}: {}", caller.via, format_request(&request));
                let to = Place::Node(caller.via);
                self.packets.insert(packet, Packet { sent_by: self.events.len(), what, from: place, to });
                text
            }
            UntypedKind::Duplicated { packet, twin: copy } => {
                if let Some(sent) = self.packets.get(&packet).cloned() {
                    self.packets.insert(copy, sent);
                }
                format!("repeats {message}")
            }
            UntypedKind::Dropped { why, .. } => format!("loses {message}: {why}"),
            UntypedKind::Returned { caller, answer, .. } => {
                format!("gets {}", answer_to(&caller.number.into(), &answer))
            }
            UntypedKind::GaveUp { caller } => format!("gives up call {}", caller.number),
            UntypedKind::Synced { records } => format!("has {} on disk", count(records, "record")),
            UntypedKind::Crashed { records } => format!("crashes with {} on disk", count(records, "record")),
            UntypedKind::Ended { why } => format!("fails permanently: {why}"),
            UntypedKind::Wiped => "gets an empty disk".to_owned(),
            UntypedKind::Fault { what } => {
                serde_json::from_value(fault_event).map_or(what, |event: FaultEvent| event.to_string())
            }
            UntypedKind::Chose { choices } => {
                format!("chooses {}", choices.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))
            }
        };

        let previous = match place {
            Place::Network => None,
            _ => self.latest.insert(place, self.events.len()),
        };
        // Each step is printed on one line, even if a trace file has line breaks in its texts.
        let text = text.replace(['\n', '\r'], " ");
        let number = number as usize;
        self.events.push(Event { number, at, place, text, previous, sent_by, has_unknown_sender });
    }

    /// Describes a step's messages and replies for the later `Sent` steps, which have no contents.
    fn note_outputs(&mut self, step: u64, effects: &[Json]) {
        for (index, effect) in (0..).zip(effects) {
            let what = match (effect.get("Send"), effect.get("Reply")) {
                (Some(send), _) => kind(&send[1]),
                (_, Some(reply)) => answer_to(&reply[0]["number"], &reply[1]),
                _ => continue,
            };
            self.outputs.insert((step, index), what);
        }
    }
}

/// Describes the input of a step as a phrase that follows the node's name.
fn describe_input(input: &Json) -> String {
    match (input.get("Timer"), input.get("Message")) {
        (Some(timer), _) => format!("{} fires", kind(timer)),
        (_, Some(message)) => format!("gets {} from n{}", kind(&message[1]), message[0]),
        _ => {
            let caller = &input["Request"][0];
            format!("gets call {} from c{}", caller["number"], caller["client"])
        }
    }
}

/// Describes an answer to a call. A redirect, which a client gets from the wrong node, is named as such.
fn answer_to(call: &Json, answer: &Json) -> String {
    let what = if answer.get("Elsewhere").is_some() { "a redirect for" } else { "the answer to" };
    format!("{what} call {call}")
}

/// Returns the name of a message or timer, or its whole text if it has none.
fn kind(value: &Json) -> String {
    synod_film::kind(value).map_or_else(|| value.to_string(), str::to_owned)
}

/// Formats the events that a node emitted: `BecameLeader` is `became leader`.
fn event_names(effects: &[Json]) -> Vec<String> {
    let events = effects.iter().filter_map(|effect| synod_film::kind(effect.get("Event")?));
    events.map(synod_film::in_words).collect()
}

/// Formats a request briefly: `{"Put":{"key":6,"value":1}}` is `put key 6, value 1`.
fn format_request(value: &Json) -> String {
    fn words(value: &Json) -> String {
        match value {
            Json::Object(fields) => {
                let fields = fields.iter().map(|(name, value)| {
                    format!("{} {}", synod_film::in_words(&name.replace('_', " ")), words(value))
                });
                fields.collect::<Vec<_>>().join(", ")
            }
            Json::Array(items) => format!("[{}]", items.iter().map(words).collect::<Vec<_>>().join("; ")),
            Json::String(text) => text.clone(),
            other => other.to_string(),
        }
    }
    synod_film::text::truncated(&words(value), 60)
}
