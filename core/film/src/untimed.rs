//! Finds the sender's step for messages of runs without a network. Such a run is a list of inputs, in which
//! packets have no numbers.
//!
//! A send is therefore matched to a delivery by sender, receiver and value.
use std::collections::{HashMap, HashSet};

use crate::recording::{Delivery, Kind, NOT_HERE, Packet, Recording};

/// A message that a step asked to send: the lane of its receiver, and the index of its value.
pub(crate) type Output = (Option<u32>, u32);

/// Finds the step that sent each message. `outputs` are the messages that never left as packets, by the
/// number of the step and their place in it.
pub(crate) fn link(recording: &mut Recording, outputs: HashMap<(u64, u32), Output>) {
    if outputs.is_empty() {
        return;
    }
    if recording.steps.iter().any(|step| step.kind == Kind::Sent) {
        return add_waiting(recording, outputs);
    }
    let mut outputs: Vec<_> = outputs.into_iter().collect();
    outputs.sort_unstable_by_key(|(index, _)| *index);
    let mut sent: HashMap<_, Vec<(u32, bool)>> = HashMap::new();
    for ((number, _), (to, value)) in outputs {
        let Ok(step) = recording.steps.binary_search_by_key(&number, |step| step.number) else { continue };
        let from = recording.steps[step].lane;
        let is_answer = to.is_some_and(|lane| lane >= recording.nodes);
        if is_answer {
            // The client receives it at once, so it is never in flight.
            let there = Packet {
                end: Some(step as u32),
                delivery: Delivery::Arrived,
                ..sent_packet(from, to, value, step as u32)
            };
            recording.packets.push(there);
        } else {
            sent.entry((from, to, value)).or_default().push((step as u32, false));
        }
    }
    for packet in &mut recording.packets {
        let (None, Some(end), Some(value)) = (packet.sent, packet.end, packet.value) else { continue };
        let Some(sent) = sent.get_mut(&(packet.from, packet.to, value)) else { continue };
        // This takes the latest of several equal messages that has not arrived yet, or else one that arrives
        // again.
        let before = || sent.iter().rposition(|(step, _)| *step < end);
        let fresh = sent.iter().rposition(|(step, has_arrived)| *step < end && !has_arrived);
        if let Some(index) = fresh.or_else(before) {
            sent[index].1 = true;
            packet.sent = Some(sent[index].0);
            packet.cause = Some(sent[index].0);
        }
    }
    let missing = sent.into_iter().flat_map(|((from, to, value), sent)| {
        let missing = sent.into_iter().filter(|(_, has_arrived)| !has_arrived);
        missing.map(move |(step, _)| sent_packet(from, to, value, step))
    });
    let mut missing: Vec<Packet> = missing.collect();
    missing.sort_unstable_by_key(|packet| (packet.sent, packet.to, packet.value));
    recording.packets.extend(missing);
}

/// Marks redirects as delivered at once. No step records their arrival, because they have no effect.
pub(crate) fn redirect(recording: &mut Recording) {
    for packet in &mut recording.packets {
        let is_for_client = packet.to.is_some_and(|lane| lane >= recording.nodes);
        let is_redirection = &*recording.names.texts[packet.name as usize] == NOT_HERE;
        if is_for_client && is_redirection && packet.delivery == Delivery::Underway {
            packet.end = packet.sent;
            packet.delivery = Delivery::Arrived;
        }
    }
}

/// Marks the messages that were dropped while their receiver was down. A list of actions gives no reason for a
/// drop.
pub(crate) fn explain_drops(recording: &mut Recording) {
    let mut down = HashSet::new();
    for step in &recording.steps {
        if step.is_end() {
            down.insert(step.lane);
        } else if step.kind == Kind::Booted {
            down.remove(&step.lane);
        } else if let (Kind::Dropped, Some(packet)) = (step.kind, step.packet) {
            let packet = &mut recording.packets[packet as usize];
            if packet.to.is_some() && down.contains(&packet.to) {
                packet.delivery = Delivery::Down;
            }
        }
    }
}

/// Adds messages that still wait for a disk when the run ends, as packets in flight. Those that were lost in
/// a crash are left out.
fn add_waiting(recording: &mut Recording, outputs: HashMap<(u64, u32), Output>) {
    // They may have left in a part of the run that is not there.
    if recording.steps.iter().any(|step| step.kind == Kind::Gap) {
        return;
    }
    let mut waiting: Vec<_> = outputs.into_iter().collect();
    waiting.sort_unstable_by_key(|(index, _)| *index);
    for ((number, _), (to, value)) in waiting {
        let Ok(step) = recording.steps.binary_search_by_key(&number, |step| step.number) else { continue };
        let from = recording.steps[step].lane;
        let ends = [Kind::Crashed, Kind::Ended, Kind::Wiped];
        let is_lost = recording.steps[step..].iter().any(|it| it.lane == from && ends.contains(&it.kind));
        if !is_lost {
            recording.packets.push(sent_packet(from, to, value, step as u32));
        }
    }
}

fn sent_packet(from: Option<u32>, to: Option<u32>, value: u32, step: u32) -> Packet {
    Packet { to, value: Some(value), cause: Some(step), ..Packet::new(from, Some(step)) }
}
