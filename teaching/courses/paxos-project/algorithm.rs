//! The names and functions through which the shared code of the grader knows Multi-Paxos.
use std::{fmt, ops::RangeInclusive};

use paxos_project::{Ballot, Slot};
use serde::{Deserialize, Serialize};
use synod_kv::{Command, Output};
use synod_lab::{
    Answer, Caller, ClientId, ConfirmedReads, Effects, Nodes, Note,
    film::{Cell, Row, Status},
    note, readable,
};

pub use paxos_project::{Config, Paxos as Solution, RoleName, View};

use crate::shared::{erased::OwnEvent, hosted::Hosted, milestone::Milestone};
pub(crate) use crate::{
    invariants::{History, PROPERTIES},
    rules::cite,
};

pub(crate) const NAME: &str = "my-paxos";

/// The name of a candidate's request in traces.
pub(crate) const VOTE: &str = "promise";

/// The grader reads at most this many slots of a server after a step, so that a wrong view cannot stall it.
pub(crate) const MAX_OPEN_SLOTS: usize = 20_000;

/// The value of a slot: the client and the number of each call in it. The same call may have reached the
/// cluster through different servers, so the rest of a `Caller` does not count.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Value(pub(crate) Vec<(ClientId, u64)>);

impl Value {
    fn of(callers: Vec<Caller>) -> Value {
        Value(callers.into_iter().map(|caller| (caller.client, caller.number)).collect())
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("no-op");
        }
        let calls: Vec<String> = self.0.iter().map(|(client, number)| format!("{client}#{number}")).collect();
        f.write_str(&calls.join("+"))
    }
}

/// One slot, as one server shows it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Shown {
    pub(crate) accepted: Option<(Ballot, Value)>,
    pub(crate) chosen: Option<Value>,
}

/// The methods of the trait `Paxos` that show the log, in a form that a `dyn` type can have.
pub(crate) trait Log {
    fn shown(&self, slot: Slot) -> Shown;
}

impl<S: Solution> Log for S {
    fn shown(&self, slot: Slot) -> Shown {
        Shown {
            accepted: self.accepted(slot).map(|(ballot, callers)| (ballot, Value::of(callers))),
            chosen: self.chosen(slot).map(Value::of),
        }
    }
}

impl Hosted {
    /// Returns a slot, which is empty if the server has discarded it.
    pub(crate) fn slot(&self, slot: Slot) -> Shown {
        if slot <= self.view.snapshot_slot { Shown::default() } else { self.log().shown(slot) }
    }

    /// Returns the slots after this one that the server has applied or may have a value for.
    pub(crate) fn slots_after(&self, slot: Slot) -> RangeInclusive<Slot> {
        let last = self.view.last_slot.max(self.view.last_applied);
        slot.saturating_add(1)..=last.min(slot.saturating_add(MAX_OPEN_SLOTS))
    }

    /// Returns whether the server has learned a value with a call in it, which is the goal of the milestone
    /// `value`.
    pub(crate) fn has_learned_a_call(&self) -> bool {
        self.slots_after(0).any(|slot| self.slot(slot).chosen.is_some_and(|value| !value.0.is_empty()))
    }
}

/// The events of diagrams, timelines and spans. All but the last follow from what the server shows, so the
/// student need not report any.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, synod_lab::macros::Event)]
pub enum Change {
    Prepares { ballot: Ballot },
    Leads { ballot: Ballot },
    GivesUp { ballot: Ballot },
    Promises { ballot: Ballot },
    Accepts { slot: Slot, ballot: Ballot, value: Value },
    Learns { slot: Slot, value: Value },
    Applies { slot: Slot },
    Discards { slot: Slot },
    Own(OwnEvent),
}

impl Change {
    pub(crate) fn starts_an_election(&self) -> bool {
        matches!(self, Change::Prepares { .. })
    }

    pub(crate) fn note(&self) -> Note {
        match self {
            Change::Prepares { ballot } => {
                note!("starts ballot {ballot}").stands(VOTE, "ballot", ballot).detail()
            }
            Change::Leads { ballot } => note!("LEADS BALLOT {ballot}").leads("ballot", ballot).major(),
            Change::GivesUp { ballot } => note!("gives up ballot {ballot}").resigns("gives up its ballot"),
            Change::Promises { ballot } => note!("promises {ballot}").agrees(),
            Change::Accepts { slot, ballot, value } => note!("accepts {value} for slot {slot} in {ballot}"),
            Change::Learns { slot, value } => note!("learns {value} for slot {slot}"),
            Change::Applies { slot } => note!("applies up to slot {slot}").commits(),
            Change::Discards { slot } => note!("discards up to slot {slot}"),
            Change::Own(event) => Note::new(readable(event)),
        }
    }
}

/// A step has events for the slots that follow `last_applied`, up to this many.
const NOTED_SLOTS: usize = 8;

/// The part of a server's state from which the events of its next step follow.
pub(crate) struct BeforeStep {
    view: View,
    slots: Vec<Shown>,
}

impl BeforeStep {
    pub(crate) fn of(server: &Hosted) -> BeforeStep {
        let open = server.slots_after(server.view.last_applied).take(NOTED_SLOTS);
        BeforeStep { view: server.view, slots: open.map(|slot| server.slot(slot)).collect() }
    }

    pub(crate) fn note_changes(&self, server: &Hosted, out: &mut Effects<Hosted>) {
        let (before, after) = (&self.view, &server.view);
        let ballot = after.own_ballot;
        let is_new = after.role != before.role || ballot != before.own_ballot;
        match (before.role, after.role) {
            (_, RoleName::Candidate) if is_new => out.note(Change::Prepares { ballot }),
            (_, RoleName::Leader) if is_new => out.note(Change::Leads { ballot }),
            (RoleName::Candidate | RoleName::Leader, RoleName::Follower) => {
                out.note(Change::GivesUp { ballot: before.own_ballot });
            }
            _ => {}
        }
        if after.promised != before.promised {
            out.note(Change::Promises { ballot: after.promised });
        }

        for (nth, slot) in server.slots_after(before.last_applied).take(NOTED_SLOTS).enumerate() {
            note_slot(slot, self.slots.get(nth).unwrap_or(&Shown::default()), server.slot(slot), out);
        }

        if after.last_applied > before.last_applied {
            out.note(Change::Applies { slot: after.last_applied });
        }
        if after.snapshot_slot > before.snapshot_slot {
            out.note(Change::Discards { slot: after.snapshot_slot });
        }
    }
}

fn note_slot(slot: Slot, before: &Shown, after: Shown, out: &mut Effects<Hosted>) {
    if after.accepted != before.accepted
        && let Some((ballot, value)) = after.accepted
    {
        out.note(Change::Accepts { slot, ballot, value });
    }
    if after.chosen != before.chosen
        && let Some(value) = after.chosen
    {
        out.note(Change::Learns { slot, value });
    }
}

/// Returns a client's request in the milestone `value`. Each client proposes another value.
pub(crate) fn first_request(client: ClientId) -> Command {
    Command::Put { key: 0, value: synod_kv::Value::Number(client.0.into()) }
}

/// Returns the grader's answer to that request, or `None` if the student's code gets the request.
pub(crate) fn first_answer(server: &Hosted) -> Option<Answer<Output>> {
    server.has_learned_a_call().then_some(Answer::Done(Output::Done))
}

/// This check needs direct replies of a majority. An old leader that learns a chosen read from the new one
/// may answer it without those, so only the scripted runs check reads, by chains of messages.
pub(crate) fn confirmed_reads() -> Option<ConfirmedReads<Hosted>> {
    None
}

/// Long logs are not compared, because a correct server may learn one slot with each heartbeat, and miss the
/// deadline.
pub(crate) fn disagreement(nodes: Nodes<'_, Hosted>) -> Option<String> {
    let applied = || nodes.iter().map(|(id, server)| (server.view.last_applied, id));
    let ((most, ahead), (least, behind)) = (applied().max()?, applied().min()?);
    if !Milestone::Log.is_reached() || least == most || most > 100 {
        return None;
    }
    Some(format!(
        "{ahead} has applied the slots up to {most}, but `last_applied` of {behind} stays at {least}"
    ))
}

pub(crate) fn rows(server: &Hosted) -> Vec<Row> {
    let view = server.view;
    vec![Row::log("log", view.snapshot_slot as u64 + 1..=view.last_slot as u64, &|slot| {
        let Shown { accepted, chosen } = server.slot(slot as Slot);
        if let Some(value) = chosen {
            return Some(Cell::new(value, Status::Committed));
        }
        let (ballot, value) = accepted?;
        Some(Cell::new(value, Status::Pending).voted_in(format!("ballot {ballot}")))
    })]
}
