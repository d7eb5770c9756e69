//! The data of the page: a range of a recording as rows of numbers in JSON.
//!
//! `page/data.js` reads it. It is an array of the head, the names, the values, the views, the steps, the
//! packets, the slots and changes of the nodes' rows, the captions, and the labels of requests and responses;
//! `-1` stands for "none". A caption is its step, its short form, and its whole sentences if it has some.
//!
//! A step's row is its index within the range. Lanes number the nodes from 0, and then the clients.
use std::{collections::BTreeMap, io, ops::Range};

use serde::Serialize;
use serde_json::{Value, json, to_string};
use synod_protocol::{NodeId, Violation, liars::Liars};
use synod_telemetry::trace_file::Header;

use crate::{
    Verdict,
    faults::FaultRow,
    holdings::{Change, Holdings},
    legend::Legend,
    opening::Opening,
    recording::{Kind, Packet, Recording, Step},
    rows::Cell,
    teaching::Teaching,
};

/// The version of the document's format. The page reads this one only, because both are written by one
/// program.
const SCHEMA: &str = "synod.film/1";

#[derive(Serialize)]
struct Head<'a> {
    schema: &'static str,
    algorithm: &'a str,
    seed: u64,
    nodes: u32,
    /// A Maelstrom test has lanes for services, which do not count as nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    node_count: Option<u64>,
    timeless: bool,
    /// Whether this is a behaviour of a specification.
    spec: bool,
    lanes: &'a [String],
    /// How many steps the recording has, and which one the first row is.
    of: u64,
    first: usize,
    /// The step number of the first row. `at` is its time in nanoseconds.
    number: u64,
    at: u64,
    /// The row at which the page opens. `why` gives the reason.
    opens: i64,
    why: &'a str,
    violation: Option<&'a Violation>,
    /// The state of each node right before the first row.
    before: Vec<i64>,
    /// The properties that were checked.
    held: &'a [String],
    /// The names of the properties that were not checked, and the reason.
    not_checked: &'a [(String, String)],
    /// How many steps of the run the page does not have, and how to see them.
    left_out: Option<&'a str>,
    /// The row of the step that broke a property; -1: no step did.
    broken_at: i64,
    lecture: bool,
    legend: Legend,
    fault_rows: Vec<FaultRow>,
    /// The partitions made in the debugger: the first row, the row at which it ended if it did, and the
    /// nodes.
    cuts: Vec<(i64, Option<i64>, &'a [NodeId])>,
    /// The partition behind a counterexample: its first row, the nodes of one side, and its label.
    partition: Option<(i64, &'a [NodeId], String)>,
    /// The faults of the run that the algorithm does not tolerate.
    beyond: &'a [String],
    snapshots: Vec<SnapshotRows<'a>>,
    /// The names of messages whose arrows are not plain, each with its look.
    looks: Vec<(i64, u8)>,
    /// The settings of the nodes, the plan of the Byzantine nodes and the offsets of the clocks, for the
    /// algorithm's picture.
    settings: &'a Value,
    liars: &'a Liars,
    clocks: Vec<(i64, u32, i64)>,
}

/// The name of a snapshot, the lanes that its line crosses with the row of each, the rows that handle the
/// messages which it keeps, and its last row.
type SnapshotRows<'a> = (&'a str, Vec<(u32, i64)>, Vec<i64>, i64);

/// The entries of a pool that the document needs, with new numbers from 0.
struct Renumbered {
    /// The new index of each old one, or -1 if the entry is unused so far.
    new_indices: Vec<i64>,
    /// The old index of each new one.
    kept: Vec<u32>,
}

impl Renumbered {
    fn new(size: usize) -> Renumbered {
        Renumbered { new_indices: vec![-1; size], kept: Vec::new() }
    }

    /// Returns the new index of an entry, which is assigned on first use, or -1 for `None`.
    fn intern(&mut self, old: Option<u32>) -> i64 {
        let Some(old) = old else { return -1 };
        let new_index = &mut self.new_indices[old as usize];
        if *new_index < 0 {
            *new_index = self.kept.len() as i64;
            self.kept.push(old);
        }
        *new_index
    }
}

/// The parts of a timeline's page that describe the run as a whole: its header, its verdict, and a note on
/// steps that are left out.
pub(crate) struct About<'a> {
    pub header: &'a Header,
    pub verdict: &'a Verdict,
    pub teaching: &'a Teaching,
    pub left_out: Option<String>,
}

/// Encodes this range of steps as the JSON array that the page reads.
///
/// # Errors
/// Writes to memory, so any error is a bug.
pub(crate) fn document(
    About { header, verdict, teaching, left_out }: &About<'_>,
    recording: &Recording,
    range: Range<usize>,
    opening: &Opening,
) -> io::Result<Vec<u8>> {
    let mut cut = RangeEncoder {
        range: range.clone(),
        names: Renumbered::new(recording.names.texts.len()),
        values: Renumbered::new(recording.values.texts.len()),
        views: Renumbered::new(recording.views.len()),
        packets: Renumbered::new(recording.packets.len()),
    };
    // Find each node's last view before the range. A node that went down has none.
    let mut before = vec![None; recording.nodes as usize];
    for step in &recording.steps[..range.start] {
        match (step.lane.and_then(|lane| before.get_mut(lane as usize)), step.is_end()) {
            (Some(view), true) => *view = None,
            (Some(view), _) if step.view.is_some() => *view = step.view,
            _ => {}
        }
    }
    let steps = &recording.steps[range.clone()];
    let first = steps.first().copied();
    let row = |index: usize| index as i64 - range.start as i64;
    let snapshots = recording.snapshots.lines.iter().filter_map(|line| {
        let states = line.states.iter().filter(|(_, step)| range.contains(step));
        let states: Vec<_> = states.map(|(lane, step)| (*lane, row(*step))).collect();
        let messages = line.messages.iter().filter(|step| range.contains(step)).map(|step| row(*step));
        (!states.is_empty())
            .then(|| (&*line.name, states, messages.collect(), row(line.span().1.min(range.end - 1))))
    });
    let looks = recording.snapshots.looks.iter();
    let head = Head {
        snapshots: snapshots.collect(),
        looks: looks.map(|(name, look)| (cut.names.intern(Some(*name)), *look as u8)).collect(),
        settings: &header.node_config,
        liars: &header.liars,
        clocks: recording.clocks.within(&range),
        schema: SCHEMA,
        algorithm: &header.algorithm,
        seed: header.seed,
        nodes: recording.nodes,
        node_count: header.config["node_count"].as_u64(),
        timeless: recording.is_timeless,
        spec: recording.is_of_spec,
        lanes: &recording.lanes,
        of: recording.count(0..recording.steps.len()),
        first: range.start,
        number: first.map_or(0, |step| step.number),
        at: first.map_or(0, |step| step.at),
        opens: opening.step.saturating_sub(range.start) as i64,
        why: &opening.why,
        violation: verdict.violation.as_ref(),
        held: &verdict.held,
        not_checked: &verdict.not_checked,
        left_out: left_out.as_deref(),
        broken_at: verdict.step(recording).map_or(-1, row),
        lecture: teaching.is_lecture,
        fault_rows: recording.fault_rows(&range),
        legend: Legend::of(recording),
        cuts: teaching.cuts.iter().map(|cut| (row(cut.start), cut.end.map(row), &cut.nodes[..])).collect(),
        partition: teaching.partition.as_ref().map(|partition| {
            let start = recording.steps.partition_point(|step| step.number < partition.after);
            (row(start), &partition.sides[0][..], partition.in_words())
        }),
        beyond: &teaching.beyond,
        before: before.into_iter().map(|view| cut.views.intern(view)).collect(),
    };
    let mut at = head.at;
    let mut rows = Vec::with_capacity(steps.len());
    for step in steps {
        rows.push(cut.step(step, step.at.saturating_sub(at)));
        // In an edited trace, time may go back.
        at = at.max(step.at);
    }
    // In runs without a network, some packets are in no step: answers, which reach the client at once, and
    // messages that never arrive.
    for (index, packet) in (0..).zip(&recording.packets) {
        if packet.sent.is_some_and(|sent| range.contains(&(sent as usize))) {
            cut.packets.intern(Some(index));
        }
    }
    // A duplicate refers to its original, which may have been sent before the range.
    let mut packets = Vec::new();
    while let Some(&packet) = cut.packets.kept.get(packets.len()) {
        packets.push(cut.packet(&recording.packets[packet as usize]));
    }
    let views = std::mem::take(&mut cut.views.kept);
    let views: Vec<[i64; 4]> = views
        .into_iter()
        .map(|view| {
            let view = recording.views[view as usize];
            let names = [view.role, view.epoch].map(|name| cut.names.intern(name));
            [cut.values.intern(Some(view.value)), names[0], names[1], view.rank as i64]
        })
        .collect();
    let names: Vec<&str> =
        cut.names.kept.iter().map(|name| &*recording.names.texts[*name as usize]).collect();
    let values: Vec<&str> = cut.values.kept.iter().map(|it| &*recording.values.texts[*it as usize]).collect();
    let mut parts = vec![to_string(&head)?, to_string(&names)?, format!("[{}]", values.join(","))];
    parts.extend([to_string(&views)?, to_string(&rows)?, to_string(&packets)?]);
    parts.extend(holdings(&recording.holdings, &range)?);
    let captions = recording.captions.range(range.clone()).map(|(index, caption)| {
        match recording.sentences.get(index) {
            Some(sentences) => serde_json::json!([row(*index), caption, sentences]),
            None => serde_json::json!([row(*index), caption]),
        }
    });
    parts.push(to_string(&captions.collect::<Vec<_>>())?);
    for words in [&recording.calls.requests, &recording.calls.answers] {
        let kept = cut.values.kept.iter().enumerate();
        let words = kept.filter_map(|(index, value)| Some((index, words.get(value)?.as_ref()?)));
        parts.push(to_string(&words.collect::<Vec<_>>())?);
    }
    Ok(format!("[{}]", parts.join(",")).into_bytes())
}

/// Returns two lists as JSON: the slots, and the changes of rows in this stretch. The last change of each
/// node before the stretch is at row -1.
fn holdings(holdings: &Holdings, range: &Range<usize>) -> io::Result<[String; 2]> {
    let changes = &holdings.changes;
    let [start, end] =
        [range.start, range.end].map(|step| changes.partition_point(|it| (it.step as usize) < step));
    let before: BTreeMap<u32, &Change> =
        changes[..start].iter().map(|change| (change.lane, change)).collect();
    let mut slots = Renumbered::new(holdings.slots.len());
    let mut written = Vec::new();
    for change in before.into_values().chain(&changes[start..end]) {
        let rows = change.rows.iter().map(|row| {
            (&*row.name, row.more, row.slots.iter().map(|slot| slots.intern(Some(*slot))).collect::<Vec<_>>())
        });
        let row = (i64::from(change.step) - range.start as i64).max(-1);
        written.push((row, change.lane, rows.collect::<Vec<_>>()));
    }
    let cell = |cell: &Cell| json!([cell.text, cell.status as u8, cell.of, cell.name, cell.number]);
    let slots = slots.kept.iter().map(|slot| {
        let slot = &holdings.slots[*slot as usize];
        let gone = slot.gone.as_ref();
        json!([
            slot.cell.as_ref().map(cell),
            gone.map(|it| cell(&it.cell)),
            gone.is_some_and(|it| it.is_lost)
        ])
    });
    Ok([to_string(&slots.collect::<Vec<Value>>())?, to_string(&written)?])
}

/// Encodes a range of steps, and collects the names, values, views and packets that they refer to.
struct RangeEncoder {
    range: Range<usize>,
    names: Renumbered,
    values: Renumbered,
    views: Renumbered,
    packets: Renumbered,
}

impl RangeEncoder {
    /// Encodes a step: kind, time since the previous step, lane, packet, detail, view, other effects, and
    /// spec actions.
    fn step(&mut self, step: &Step, since: u64) -> Vec<i64> {
        let detail = match step.kind {
            Kind::Restated if step.lane.is_some() => -1,
            Kind::Ended | Kind::Fault | Kind::Action | Kind::Restated | Kind::Chose => {
                self.names.intern(Some(step.detail as u32))
            }
            Kind::Message | Kind::Timer | Kind::Request => self.values.intern(Some(step.detail as u32)),
            _ => step.detail as i64,
        };
        let mut row = vec![
            step.kind as i64,
            since as i64,
            step.lane.map_or(-1, i64::from),
            self.packets.intern(step.packet),
            detail,
            self.views.intern(step.view),
            self.values.intern(step.did),
            self.values.intern(step.actions),
        ];
        // Most steps have no packet or no state, so trailing empty fields are omitted.
        while row.len() > 5 && row.last() == Some(&-1) {
            row.pop();
        }
        row
    }

    /// Encodes a packet: sender, receiver, value, name, the steps that sent, caused and ended it, its
    /// outcome, and the packet it duplicates.
    fn packet(&mut self, packet: &Packet) -> [i64; 9] {
        let Range { start, end } = self.range;
        let row = |step: Option<u32>| match step {
            Some(step) if (start..end).contains(&(step as usize)) => step as i64 - start as i64,
            _ => -1,
        };
        let lane = |lane: Option<u32>| lane.map_or(-1, i64::from);
        [
            lane(packet.from),
            lane(packet.to),
            self.values.intern(packet.value),
            self.names.intern(Some(packet.name)),
            row(packet.sent),
            row(packet.cause),
            row(packet.end),
            packet.delivery as i64,
            self.packets.intern(packet.twin_of),
        ]
    }
}

/// Returns the steps that a page has if there is no room for all: those around the opening.
pub(crate) fn stretch(steps: usize, opening: usize, max: usize) -> Range<usize> {
    // The steps before the opening explain more than those after it, so they get two thirds of the room.
    let start = opening.saturating_sub(max * 2 / 3).min(steps.saturating_sub(max));
    start..(start + max).min(steps)
}

#[cfg(test)]
mod tests {
    use super::stretch;

    #[test]
    fn a_stretch_lies_around_the_opening_and_within_the_run() {
        assert_eq!(stretch(100, 50, 1_000), 0..100);
        assert_eq!(stretch(100, 50, 30), 30..60);
        assert_eq!(stretch(100, 99, 30), 70..100);
        assert_eq!(stretch(100, 5, 30), 0..30);
        assert_eq!(stretch(0, 0, 30), 0..0);
    }
}
