//! Chooses what a diagram shows of a range of steps, and in which words. Steps are named by their index in
//! the recording.
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    ops::Range,
};

use serde_json::Value;

use super::{
    Diagram, Footer, has_own_column,
    state::{self, Table},
    words,
};
use crate::{
    names,
    opening::{events, in_words},
    recording::{Delivery, Kind, Packet, Recording, Step, View},
    snapshots::Look,
    teaching::Cut,
    text::truncated,
};

/// Everything that a diagram shows.
pub(super) struct Contents {
    /// The lanes from left to right, each with its state before the first row.
    pub lanes: Vec<(u32, State)>,
    pub rows: Vec<Row>,
    /// The lanes that were cut off by hand, each between two steps.
    pub cuts: Vec<(u32, Range<usize>)>,
    /// The nodes' states before the first row, and after the last.
    pub before: Vec<Table>,
    pub after: Vec<Table>,
    pub footer: Vec<(Ink, String)>,
    pub is_narrow: bool,
}

/// The role and the epoch of a node, or `None` while it is down.
pub(super) type State = Option<View>;

/// One event: a step of a node, the end of a message, or a fault.
#[derive(Default)]
pub(super) struct Row {
    pub step: usize,
    pub lane: Option<u32>,
    pub mark: Option<Mark>,
    /// The state of the lane from here on, if it changes.
    pub change: Option<State>,
    /// The messages that end in this row.
    pub arrows: Vec<Arrow>,
    /// The name of these messages, or of the timer that fires.
    pub label: Option<(Ink, String)>,
    /// The text that shows the fields of these messages.
    pub content: Option<String>,
    pub notes: Vec<(Ink, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mark {
    Step,
    Crash,
    Restart,
}

pub(super) struct Arrow {
    pub packet: Packet,
    pub from: u32,
    pub to: u32,
    /// The step that sent the message, if the diagram has it.
    pub origin: Option<usize>,
    /// A message that arrives after the last step is `Underway` here.
    pub delivery: Delivery,
    pub ink: Ink,
}

/// The colour of a text or an arrow.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Ink {
    Plain,
    Quiet,
    Client,
    Bad,
    Snapshot,
    Kept,
}

pub(super) fn contents(diagram: &Diagram<'_>, range: Range<usize>, footer: &Footer<'_>) -> Contents {
    let recording = &diagram.film.recording;
    let mut run = Run::new(diagram, range.clone());
    let heartbeats = if diagram.hides_heartbeats { run.heartbeats() } else { BTreeSet::new() };
    let mut hidden = BTreeSet::new();
    for (index, packet) in recording.packets.iter().enumerate() {
        let name = &*recording.names.texts[packet.name as usize];
        let Some(step) = run.place_of(packet) else { continue };
        if heartbeats.contains(&index) || diagram.hidden_names.iter().any(|it| it == name) {
            hidden.insert(name);
        } else {
            run.packets.entry(step).or_default().push(packet);
            run.senders.extend(origin(packet));
        }
    }
    let violation = footer.violation.zip(footer.broken_at);
    let mut rows = Vec::new();
    for step in range.clone() {
        let violated = violation.filter(|(_, at)| *at == step).map(|(it, _)| &*it.property);
        rows.extend(run.rows(step, violated));
    }
    if diagram.is_narrow {
        let notes = rows.iter_mut().flat_map(|row| &mut row.notes);
        notes.filter(|(_, note)| !note.ends_with('.')).for_each(|(_, note)| note.push('.'));
    }
    // The first line of a violation says what is wrong. The others draw it for a terminal.
    let headline = footer
        .violation
        .map(|it| format!("✗ {}: {}", it.property, it.message().lines().next().unwrap_or("")));
    let hidden = (!hidden.is_empty())
        .then(|| format!("Some messages are left out: {}.", Vec::from_iter(hidden).join(", ")));
    let remarks = hidden.into_iter().chain(footer.left_out.clone()).map(|text| (Ink::Quiet, text));
    let cuts =
        run.cuts.iter().flat_map(|cut| cut.nodes.iter().map(|node| (node.0.wrapping_sub(1), steps_of(cut))));
    Contents {
        lanes: run.lanes(&rows),
        rows,
        before: state::tables(recording, &diagram.state, range.start, "Before"),
        after: state::tables(recording, &diagram.state, range.end, "After"),
        is_narrow: diagram.is_narrow,
        cuts: cuts.filter(|(_, steps)| steps.start < range.end && steps.end > range.start).collect(),
        footer: headline.map(|text| (Ink::Bad, text)).into_iter().chain(remarks).collect(),
    }
}

/// A message belongs to the step that asked for it, also if it waited for the disk.
fn origin(packet: &Packet) -> Option<usize> {
    packet.cause.or(packet.sent).map(|step| step as usize)
}

/// A cut begins and ends between two steps.
fn steps_of(cut: &Cut) -> Range<usize> {
    cut.start + 1..cut.end.map_or(usize::MAX, |end| end + 1)
}

/// A recording, with what the rows need to look up in it.
struct Run<'a> {
    diagram: &'a Diagram<'a>,
    recording: &'a Recording,
    cuts: &'a [Cut],
    range: Range<usize>,
    /// The changes of each node's state, by step.
    states: HashMap<u32, BTreeMap<usize, State>>,
    /// Whether the algorithm describes its events. Otherwise their names are the captions.
    has_captions: bool,
    /// The messages that are shown, by the step at or below which they end, and the steps that sent them.
    packets: HashMap<usize, Vec<&'a Packet>>,
    senders: BTreeSet<usize>,
}

impl<'a> Run<'a> {
    fn new(diagram: &'a Diagram<'a>, range: Range<usize>) -> Run<'a> {
        let recording = &diagram.film.recording;
        let mut states: HashMap<u32, BTreeMap<usize, State>> = HashMap::new();
        for (index, step) in recording.steps.iter().enumerate() {
            let Some(lane) = step.lane.filter(|_| step.is_end() || step.view.is_some()) else { continue };
            // The value is left out, because most steps change it.
            let state = step.view.map(|view| View { value: 0, ..recording.views[view as usize] });
            let changes = states.entry(lane).or_default();
            if changes.values().next_back() != Some(&state) {
                changes.insert(index, state);
            }
        }
        let has_events = |step: &Step| {
            step.did.is_some_and(|did| !events(&recording.values.texts[did as usize]).is_empty())
        };
        let has_captions = diagram.is_narrow
            || recording
                .captions
                .iter()
                .any(|(step, text)| !text.is_empty() && has_events(&recording.steps[*step]));
        Run {
            diagram,
            recording,
            cuts: &diagram.film.teaching.cuts,
            range,
            states,
            has_captions,
            packets: HashMap::new(),
            senders: BTreeSet::new(),
        }
    }

    /// Returns the state that a step changes its node to. The first one is no change, because it stands above
    /// the lane.
    fn change(&self, step: usize) -> Option<State> {
        let changes = self.states.get(&self.recording.steps[step].lane?)?;
        changes.get(&step).copied().filter(|_| changes.keys().next() != Some(&step))
    }

    /// Returns the clients who take part, and then all nodes.
    fn lanes(&self, rows: &[Row]) -> Vec<(u32, State)> {
        let ends =
            rows.iter().flat_map(|row| row.arrows.iter().flat_map(|it| [it.from, it.to]).chain(row.lane));
        let clients: BTreeSet<u32> = ends.filter(|lane| *lane >= self.recording.nodes).collect();
        let first_state = |lane| {
            let changes = self.states.get(&lane)?;
            *changes.range(..self.range.start).next_back().or(changes.first_key_value())?.1
        };
        clients.into_iter().chain(0..self.recording.nodes).map(|lane| (lane, first_state(lane))).collect()
    }

    /// Returns the step at which a message ends, or else the one that sent it, if the diagram has one of
    /// them.
    fn place_of(&self, packet: &Packet) -> Option<usize> {
        let steps = packet.end.map(|end| end as usize).into_iter().chain(origin(packet));
        steps
            .into_iter()
            .find(|step| self.range.contains(step))
            .filter(|_| packet.from.and(packet.to).is_some())
    }

    /// Returns the indices of the packets that [`Diagram::without_heartbeats`] leaves out.
    fn heartbeats(&self) -> BTreeSet<usize> {
        let Recording { steps, packets, nodes, snapshots, .. } = self.recording;
        let is_notable = |step: usize| self.change(step).is_some() || !self.captions(step).is_empty();
        let mut in_order: Vec<_> =
            packets.iter().enumerate().filter_map(|(index, it)| Some((origin(it)?, index, it))).collect();
        in_order.sort_by_key(|(origin, ..)| *origin);
        // Going forwards finds the messages that follow from nothing but a timer, and those that the
        // algorithm calls faint.
        let mut heartbeats = BTreeSet::new();
        let mut handlers = BTreeSet::new();
        for &(origin, index, packet) in &in_order {
            let is_routine =
                matches!(steps[origin].kind, Kind::Timer | Kind::Booted) || handlers.contains(&origin);
            let is_faint = snapshots.look(packet.name) == Look::Faint;
            if (is_faint || is_routine && !is_notable(origin)) && packet.to.is_some_and(|lane| lane < *nodes)
            {
                heartbeats.insert(index);
                handlers.extend(packet.end.map(|end| end as usize));
            }
        }
        // Going backwards keeps those that lead to something.
        let mut senders = BTreeSet::new();
        for &(origin, index, packet) in in_order.iter().rev() {
            let end = packet.end.map(|end| end as usize).filter(|end| self.range.contains(end));
            if end.is_some_and(|end| is_notable(end) || senders.contains(&end)) {
                heartbeats.remove(&index);
            }
            senders.extend((!heartbeats.contains(&index)).then_some(origin));
        }
        heartbeats
    }

    /// Returns the rows of a step: its own if it shows anything, and then those of the other messages that
    /// end there.
    fn rows(&self, index: usize, violated: Option<&str>) -> Vec<Row> {
        let step = &self.recording.steps[index];
        let mut own = Row { step: index, lane: step.lane, change: self.change(index), ..Row::default() };
        own.notes = self.notes(index);
        own.notes.extend(violated.map(|property| (Ink::Bad, format!("✗ {property} is violated"))));
        let mut others: Vec<Row> = Vec::new();
        for packet in self.packets.get(&index).into_iter().flatten() {
            let (arrow, name, content) = self.arrow(packet, index);
            let label = Some((arrow.ink, name));
            let is_underway = arrow.delivery == Delivery::Underway;
            let is_input = !is_underway
                && own.arrows.is_empty()
                && (packet.to == step.lane || step.kind == Kind::Dropped);
            match others.last_mut() {
                _ if is_input => own = Row { arrows: vec![arrow], label, content, ..own },
                // A broadcast that has not arrived takes one row.
                Some(last) if is_underway && last.label == label && last.content == content => {
                    last.arrows.push(arrow)
                }
                _ => others.push(Row { step: index, arrows: vec![arrow], label, content, ..Row::default() }),
            }
        }
        let is_shown = !own.notes.is_empty()
            || !own.arrows.is_empty()
            || own.change.is_some()
            || self.senders.contains(&index);
        own.mark = match (step.kind, own.change) {
            (Kind::Crashed | Kind::Ended, _) => Some(Mark::Crash),
            (Kind::Booted, Some(_)) => Some(Mark::Restart),
            (kind, _) => has_own_column(kind).then_some(Mark::Step),
        };
        if step.kind == Kind::Timer {
            let timer: Value =
                serde_json::from_str(&self.recording.values.texts[step.detail as usize]).unwrap_or_default();
            // A node that wraps another has the inner one's timers under a variant of its own.
            let outer = names::kind(&timer);
            let inner = outer
                .and_then(|name| names::kind(&timer[name]))
                .filter(|it| it.starts_with(char::is_uppercase));
            let name = inner.or(outer).map_or_else(String::new, |name| truncated(name, 24) + " ");
            own.label = Some((Ink::Quiet, format!("{name}timer")));
        }
        let cut = self.cut_notes(index).map(|note| Row {
            step: index,
            notes: vec![(Ink::Bad, note)],
            ..Row::default()
        });
        cut.into_iter().chain(is_shown.then_some(own)).chain(others).collect()
    }

    /// Returns the arrow of a message that ends at or below this step, its label, and the text of its fields.
    fn arrow(&self, packet: &Packet, step: usize) -> (Arrow, String, Option<String>) {
        let Recording { nodes, snapshots, lanes, .. } = self.recording;
        let (from, to) = (packet.from.unwrap_or_default(), packet.to.unwrap_or_default());
        let delivery = if packet.end == Some(step as u32) { packet.delivery } else { Delivery::Underway };
        let base_style = match snapshots.look(packet.name) {
            _ if from.max(to) >= *nodes => Ink::Client,
            Look::Marker => Ink::Snapshot,
            Look::Faint => Ink::Quiet,
            Look::Plain => Ink::Plain,
        };
        let is_kept =
            snapshots.lines.iter().any(|line| line.messages.contains(&step)) && from.max(to) < *nodes;
        let (ink, fate) = match delivery {
            Delivery::Arrived | Delivery::Late if is_kept => (Ink::Kept, "in flight".to_owned()),
            Delivery::Arrived if packet.twin_of.is_some() => (base_style, "duplicate".to_owned()),
            Delivery::Arrived => (base_style, String::new()),
            Delivery::Late => (base_style, "late".to_owned()),
            Delivery::Underway => (Ink::Quiet, "undelivered".to_owned()),
            Delivery::Lost => (Ink::Bad, "lost".to_owned()),
            Delivery::CutOff => (Ink::Bad, "cut off".to_owned()),
            Delivery::Down if to >= *nodes => (Ink::Bad, "no longer awaited".to_owned()),
            Delivery::Down => (Ink::Bad, format!("{} is down", lanes[to as usize])),
        };
        let origin = origin(packet).filter(|step| self.range.contains(step));
        let name = words::message(self.recording, packet);
        let with_fate = |text: String| if fate.is_empty() { text } else { format!("{text}, {fate}") };
        let (label, content) = match self.content(packet) {
            None => (with_fate(name), None),
            Some(content) if from.max(to) >= *nodes => (with_fate(content), None),
            Some(content) if fate.is_empty() => (name, Some(content)),
            Some(content) => (name, Some(format!("{content} ({fate})"))),
        };
        (Arrow { packet: *packet, from, to, origin, delivery, ink }, label, content)
    }

    fn content(&self, packet: &Packet) -> Option<String> {
        let json = &*self.recording.values.texts[packet.value? as usize];
        self.diagram.contents.get(json).filter(|text| !text.is_empty()).cloned()
    }

    /// Returns what stands beside a step: its fault, its captions, and its new role.
    fn notes(&self, index: usize) -> Vec<(Ink, String)> {
        let Recording { steps, lanes, names, snapshots, .. } = self.recording;
        let step = &steps[index];
        let who = step.lane.map_or("", |lane| &lanes[lane as usize]);
        let detail = || names.texts[step.detail as usize].to_string();
        let fault = match step.kind {
            Kind::Crashed => Some(format!("{who} crashes")),
            Kind::Ended => Some(format!("{who} fails for good: {}", detail())),
            Kind::Booted if self.change(index).is_some() => Some(format!("{who} restarts")),
            Kind::Wiped => Some(format!("{who} gets an empty disk")),
            Kind::GaveUp => Some(format!("{who} gives up waiting")),
            Kind::Gap => Some(format!("{} steps not recorded", step.detail)),
            // The crash itself is the next step.
            Kind::Fault if !self.recording.faults[&index].is_crash() => Some(detail()),
            _ => None,
        };
        let captions = self.captions(index);
        let begun = snapshots.lines.iter().filter(|line| line.states.values().min() == Some(&index));
        let is_narrow = self.diagram.is_narrow;
        let legend = if is_narrow { "The dashed line is " } else { "" };
        let mut notes: Vec<_> = begun.map(|line| (Ink::Snapshot, format!("{legend}{}", line.name))).collect();
        notes.extend(fault.map(|text| (Ink::Bad, text)));
        // A caption usually tells of the new role in better words. A narrow diagram has room only for
        // captions.
        let is_told = is_narrow || (!captions.is_empty() && self.has_captions);
        notes.extend(captions.into_iter().map(|text| (Ink::Plain, text)));
        let role = self.change(index).flatten().map(|view| words::role(self.recording, view));
        notes.extend(
            role.filter(|role| !is_told && !role.is_empty())
                .map(|role| (Ink::Quiet, format!("{who}: {role}"))),
        );
        notes
    }

    fn captions(&self, index: usize) -> Vec<String> {
        let Recording { steps, lanes, names, values, .. } = self.recording;
        let step = &steps[index];
        if step.kind == Kind::Action {
            // The lane shows which node acts, so the arguments are left out.
            return names.texts[step.detail as usize].split('(').take(1).map(str::to_owned).collect();
        }
        let mut found: Vec<_> = self.recording.shown_caption(index).cloned().into_iter().collect();
        if let (Some(did), Some(lane), false) = (step.did, step.lane, self.has_captions) {
            let events = events(&values.texts[did as usize]);
            found.extend(events.iter().map(|name| format!("{}: {}", lanes[lane as usize], in_words(name))));
        }
        found
    }

    /// Says which nodes are cut off or reconnected right before a step.
    fn cut_notes(&self, step: usize) -> Option<String> {
        let cut_off = |step: usize| {
            let cut = self.cuts.iter().find(|cut| steps_of(cut).contains(&step));
            cut.map_or(&[][..], |cut| &cut.nodes)
        };
        let before = if step == self.range.start { &[][..] } else { cut_off(step - 1) };
        let now = cut_off(step);
        let lost = now.iter().filter(|node| !before.contains(node)).map(|node| format!("{node} is cut off"));
        let back = before
            .iter()
            .filter(|node| !now.contains(node))
            .map(|node| format!("{node} is no longer cut off"));
        Some(lost.chain(back).collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty())
    }
}
