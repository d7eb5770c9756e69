//! Chooses the step at which a timeline opens: the one that a reader new to the run should see first.
//!
//! A `Kind::Restated` step only repeats a state after omitted steps, so it is no change of role.
use std::collections::HashMap;

use serde_json::Value;

use synod_protocol::fault::{Fault, FaultEvent, InjectedFault, Partition};

use crate::{
    interpreter::Rank,
    names::leads,
    recording::{Kind, Recording},
};

/// The index of a step in the recording, and why the timeline opens there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Opening {
    pub step: usize,
    pub why: String,
}

/// Returns the first of these that exists: the violating step; a lecture's subject; a global snapshot; a
/// lecture's first fault; the first change of leader or of a transaction's coordinator; the first node that
/// is blocked on another; the rarest event.
pub(crate) fn opening(recording: &Recording, broken_at: Option<usize>, is_lecture: bool) -> Opening {
    if let Some(step) = broken_at {
        return Opening { step, why: "the violation".to_owned() };
    }
    if let Some(subject) = subject(recording).filter(|_| is_lecture) {
        return subject;
    }
    let cause = cause(recording).filter(|_| is_lecture);
    recording
        .first_snapshot()
        .or(cause)
        .or_else(|| change_of_leader(recording))
        .or_else(|| takeover(recording))
        .or_else(|| first_who_waits(recording))
        .or_else(|| rarest_event(recording))
        .or_else(|| first_fault(recording))
        .unwrap_or_else(|| Opening { step: 0, why: "the beginning".to_owned() })
}

/// Returns the first step at which a node becomes leader, other than by starting as one.
pub(crate) fn first_election(recording: &Recording) -> Option<usize> {
    recording.steps.iter().position(|step| {
        let role = step.view.and_then(|view| recording.views[view as usize].role);
        !matches!(step.kind, Kind::Booted | Kind::Restated)
            && role.is_some_and(|role| leads(&recording.names.texts[role as usize]))
    })
}

/// Returns the first step at which a node takes a role that another node had.
fn change_of_leader(recording: &Recording) -> Option<Opening> {
    let mut roles = vec![None; recording.nodes as usize];
    // For each leading role, this has the lane of the last node that took it.
    let mut last: HashMap<u32, u32> = HashMap::new();
    for (index, step) in recording.steps.iter().enumerate() {
        let (Some(lane), Some(view)) = (step.lane, step.view) else { continue };
        let role = recording.views[view as usize].role;
        let before = std::mem::replace(&mut roles[lane as usize], role);
        let Some(role) = role.filter(|role| before != Some(*role)) else { continue };
        let name = &recording.names.texts[role as usize];
        let is_real_step = step.kind != Kind::Restated;
        if leads(name) && last.insert(role, lane).is_some_and(|former| former != lane) && is_real_step {
            return Some(Opening { step: index, why: format!("the first change of {name}") });
        }
    }
    None
}

/// Returns the step that the algorithm has chosen for its lecture.
fn subject(recording: &Recording) -> Option<Opening> {
    let step = recording.subject?;
    Some(Opening { step, why: format!("“{}”", recording.shown_caption(step)?.trim_end_matches('.')) })
}

/// Returns the first crash or partition.
fn cause(recording: &Recording) -> Option<Opening> {
    recording.steps.iter().enumerate().find_map(|(index, step)| {
        let what = match step.kind {
            Kind::Crashed => format!("{} crashes", recording.lanes[step.lane? as usize]),
            Kind::Fault => match &recording.faults[&index] {
                FaultEvent::Began(InjectedFault {
                    kind: Fault::Partition,
                    partition: Some(Partition::TwoWay { .. }),
                    ..
                }) => recording.names.texts[step.detail as usize].to_string(),
                _ => return None,
            },
            _ => return None,
        };
        Some(Opening { step: index, why: format!("the cause: {what}") })
    })
}

/// Returns the first step at which a node comes to lead what another one led, such as a transaction. One
/// whose former leader is down is preferred.
fn takeover(recording: &Recording) -> Option<Opening> {
    let mut is_down = vec![false; recording.lanes.len()];
    let mut ranks = vec![Rank::Plain; recording.lanes.len()];
    // For each term or transaction, this has the lane of its last leader.
    let mut leaders: HashMap<u32, usize> = HashMap::new();
    let mut first = None;
    for (index, step) in recording.steps.iter().enumerate() {
        let Some(lane) = step.lane.map(|lane| lane as usize) else { continue };
        // A node is down from a crash or exit until its next step that has a view.
        is_down[lane] = step.is_end() || is_down[lane] && step.view.is_none();
        let Some(view) = step.view.map(|view| recording.views[view as usize]) else { continue };
        let rank_before = std::mem::replace(&mut ranks[lane], view.rank);
        let Some(led) = view.epoch.filter(|_| view.rank == Rank::Leads) else { continue };
        let former = leaders.insert(led, lane);
        let takes_over = match former {
            Some(former) => former != lane && step.kind != Kind::Restated,
            // The trace may not show the former leader, if that node led several things or steps are missing.
            // A first leader starts on a client's request, so a node that starts to lead on a timer is taking
            // over.
            None => step.kind == Kind::Timer && rank_before != Rank::Leads,
        };
        if !takes_over {
            continue;
        }
        let node = &recording.lanes[lane];
        let led = &recording.names.texts[led as usize];
        let opening = |whom| Opening {
            step: index,
            why: format!("a takeover: {node} goes on with {led} in place of {whom}"),
        };
        if former.map_or_else(|| is_down.contains(&true), |former| is_down[former]) {
            return Some(opening("a node that is down"));
        }
        first.get_or_insert_with(|| opening("a node that was silent"));
    }
    first
}

fn first_who_waits(recording: &Recording) -> Option<Opening> {
    let (index, view) = recording.steps.iter().enumerate().find_map(|(index, step)| {
        let view = recording.views[step.view? as usize];
        (view.rank == Rank::Waits).then_some((index, view))
    })?;
    let role = &recording.names.texts[view.role? as usize];
    Some(Opening { step: index, why: format!("the first node that is “{role}”") })
}

/// Returns the first event of the kind that the nodes noted least often. Among equals, one that names a
/// leader is preferred.
fn rarest_event(recording: &Recording) -> Option<Opening> {
    let mut names: HashMap<u32, Vec<String>> = HashMap::new();
    // For each event, this has its count and the index of its first step.
    let mut seen: HashMap<String, (usize, usize)> = HashMap::new();
    for (index, step) in recording.steps.iter().enumerate() {
        let Some(did) = step.did else { continue };
        let noted = names.entry(did).or_insert_with(|| events(&recording.values.texts[did as usize]));
        for name in noted.iter() {
            match seen.get_mut(name) {
                Some((count, _)) => *count += 1,
                None => {
                    // Every node emits the same events when it boots, so the first such event counts for all
                    // nodes.
                    let count = if step.kind == Kind::Booted { recording.nodes as usize } else { 1 };
                    seen.insert(name.clone(), (count, index));
                }
            }
        }
    }
    let names_a_leader = |name: &str| words(name).iter().any(|word| leads(word));
    let rarest =
        seen.into_iter().min_by_key(|(name, (count, index))| (*count, !names_a_leader(name), *index))?;
    let (name, (count, step)) = rarest;
    let often = if count == 1 { "once".to_owned() } else { format!("{count} times") };
    let name = in_words(&name);
    Some(Opening { step, why: format!("the rarest event: “{name}”, {often}") })
}

fn first_fault(recording: &Recording) -> Option<Opening> {
    let is_fault = |kind: Kind| matches!(kind, Kind::Fault | Kind::Crashed | Kind::Ended | Kind::Dropped);
    let step = recording.steps.iter().position(|step| is_fault(step.kind))?;
    Some(Opening { step, why: "the first fault".to_owned() })
}

/// Returns the names of a step's events. `did` is a JSON list of `[verb, value]` pairs, in which events have
/// the verb `notes`.
pub(crate) fn events(did: &str) -> Vec<String> {
    let did: Vec<(String, Value)> = serde_json::from_str(did).unwrap_or_default();
    let noted = did.iter().filter(|(what, _)| what == "notes");
    noted.filter_map(|(_, event)| crate::names::kind(event).map(str::to_owned)).collect()
}

/// `BecameLeader` → `became leader`.
pub fn in_words(name: &str) -> String {
    words(name).join(" ").to_lowercase()
}

/// `BecameLeader` → `Became`, `Leader`.
fn words(name: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    for letter in name.chars() {
        match words.last_mut() {
            Some(word) if !letter.is_ascii_uppercase() => word.push(letter),
            _ => words.push(letter.to_string()),
        }
    }
    words
}
