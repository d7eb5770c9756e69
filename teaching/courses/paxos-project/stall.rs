//! Says where the log of a cluster is stuck.
use paxos_project::Slot;
use synod_lab::NodeId;
use synod_teaching_judge::Stall;

use crate::{
    algorithm::Shown,
    shared::{
        checks::{NO_REPLY, listed},
        hosted::Hosted,
    },
    slots::Slots,
};

/// Describes the servers that should have made progress.
pub(crate) fn stall(servers: &[(NodeId, &Hosted)], slots: &Slots) -> Option<Stall> {
    let applied = || servers.iter().map(|(id, server)| (server.view.last_applied, *id));
    let ((most, ahead), (least, behind)) = (applied().max()?, applied().min()?);
    let next = most + 1;
    let has_leader = servers.iter().any(|(_, server)| server.is_leader());
    if has_leader && least == most && servers.iter().all(|(_, server)| is_idle(server)) {
        return Some(without_an_open_slot(most));
    }

    let mut sentences = vec![next_slot(next, servers, slots), leader(next, servers, slots)];
    let mut phrases = vec!["LEADS BALLOT".to_owned(), format!("for slot {next}")];
    // Only the first few open slots of a server get events, but most designs call this field `slot`.
    phrases.push(format!("slot={next}"));

    if servers.iter().any(|(_, server)| server.view.last_slot > next) {
        sentences.push(format!("Later slots have values, and wait for slot {next}."));
        phrases.push(format!("for slot {} in", next + 1));
    }
    if least < most {
        let missing = least + 1;
        sentences
            .push(format!("{ahead} has applied the slots up to {most}, but {behind} lacks slot {missing}."));
        phrases.push(format!("for slot {missing}"));
    }
    if !has_leader {
        phrases.push("starts ballot".to_owned());
    }
    Some(Stall { sentences, phrases })
}

/// A design may show a `last_slot` that has no value yet.
fn is_idle(server: &Hosted) -> bool {
    server.slots_after(server.view.last_applied).all(|slot| server.slot(slot) == Shown::default())
}

fn without_an_open_slot(applied: Slot) -> Stall {
    let sentences = vec![
        format!("`last_applied` is {applied} on every server, and no later slot has a value."),
        NO_REPLY.into(),
    ];
    Stall {
        sentences,
        phrases: vec!["LEADS BALLOT".to_owned(), format!("for slot {applied}"), " asks".to_owned()],
    }
}

/// Describes the first slot that none of the servers has applied.
fn next_slot(slot: Slot, servers: &[(NodeId, &Hosted)], slots: &Slots) -> String {
    if !slots.is_chosen(slot) {
        return format!("The first slot that is not chosen is slot {slot}. {}.", slots.summary(slot));
    }

    let unaware = servers.iter().filter(|(_, server)| server.slot(slot).chosen.is_none());
    let unaware: Vec<NodeId> = unaware.map(|(id, _)| *id).collect();
    if unaware.is_empty() {
        format!("Every server has learned slot {slot}, and none has applied it.")
    } else {
        format!(
            "A majority has chosen slot {slot}, but `chosen` shows no value for it on {}.",
            listed(unaware)
        )
    }
}

fn leader(slot: Slot, servers: &[(NodeId, &Hosted)], slots: &Slots) -> String {
    let leaders = servers.iter().filter(|(_, server)| server.is_leader());
    let Some((ballot, id)) = leaders.map(|(id, server)| (server.view.own_ballot, id)).max() else {
        return "No server shows `Leader`.".to_owned();
    };
    if slots.has_vote_in(slot, ballot) {
        format!("{id} leads ballot {ballot}.")
    } else {
        format!("{id} leads ballot {ballot}, in which no server has accepted a value for slot {slot}.")
    }
}
