//! Invariants over the current states of all servers.
//!
//! [`super::Watch`] covers what those states cannot show, because it happened earlier or on a server that is
//! down.
use alloc::{collections::BTreeSet, format, vec::Vec};
use core::hash::{Hash, Hasher};

use synod_protocol::{Caller, ClientId, Data, Digest, Effect, NodeId, Nodes, StateMachine, Violation};

use crate::{Ballot, Tally};

use super::{MultiPaxos, Record, Request, Slot, Value};

pub(crate) mod name {
    pub(crate) const AGREEMENT: &str = "Agreement";
    pub(crate) const VALIDITY: &str = "Validity";
    pub(crate) const ONE_VALUE_PER_BALLOT: &str = "One value per ballot";
    pub(crate) const PROMISES_KEPT: &str = "Promises kept";
    pub(crate) const READS_ARE_FRESH: &str = "Reads are fresh";
}

/// The names of the checked properties, as they appear in violations.
pub const PROPERTIES: &[&str] = &[
    name::AGREEMENT,
    name::VALIDITY,
    name::ONE_VALUE_PER_BALLOT,
    name::PROMISES_KEPT,
    name::READS_ARE_FRESH,
];

/// The result of a check: the first violation found, if any.
pub type Checked = Result<(), Violation>;

/// Checks every property that the current states can show.
///
/// # Errors
/// The first violation.
pub fn check<S: StateMachine>(nodes: Nodes<'_, MultiPaxos<S>>) -> Checked {
    let nodes: Vec<&MultiPaxos<S>> = nodes.iter().map(|(_, node)| node).collect();
    for (position, a) in nodes.iter().enumerate() {
        promises_kept(a)?;
        for b in &nodes[position + 1..] {
            agreement(a, b)?;
            one_value_per_ballot(a, b)?;
        }
    }
    Ok(())
}

/// 1. Per slot, a single value is chosen: servers that executed a slot executed the same value there, and so
///    servers that executed as much have equal state machines.
///
/// # Errors
/// They executed different values, or came to different states.
pub fn agreement<S: StateMachine>(a: &MultiPaxos<S>, b: &MultiPaxos<S>) -> Checked {
    let both = a.chosen().min(b.chosen());
    for (slot, ours) in a.acceptor().cast_votes().take_while(|(slot, _)| **slot <= both) {
        if let Some(theirs) = b.acceptor().votes.get(slot)
            && ours.value != theirs.value
        {
            let message = format!(
                "for slot {slot}, {} executed {} and {} executed {}",
                a.id(),
                ours.value.label(),
                b.id(),
                theirs.value.label()
            );
            return Err(Violation::new(name::AGREEMENT, message));
        }
    }

    let equal = a.replicated() == b.replicated() && a.schedule() == b.schedule();
    if a.chosen() == b.chosen() && !equal {
        let message = format!("{} and {} executed {both} slots and differ in their states", a.id(), b.id());
        return Err(Violation::new(name::AGREEMENT, message));
    }
    Ok(())
}

/// 1. The votes choose one value per slot, whether or not a server has learned it. The values that this
///    server has executed are chosen.
///
/// This is for a checker that calls it after each step and boot of a server, and sees no crashes. A server
/// that is down may have lost its latest votes, so they count again only when it is back.
///
/// # Errors
/// Quorums have voted for two values in one slot, or none has for a value that the server executed.
pub fn chosen<S: StateMachine>(
    tally: &mut Tally<Value<S::Command>>,
    node: &MultiPaxos<S>,
    effects: &[Effect<MultiPaxos<S>>],
    is_up: impl Fn(NodeId) -> bool,
) -> Checked {
    let id = node.id();
    let acceptor = node.acceptor();

    // If the acceptor now has no vote for an uncompacted slot, or an earlier one, a crash has lost the
    // counted vote.
    let is_lost = |slot: Slot, ballot| {
        slot > acceptor.cut && acceptor.votes.get(&slot).is_none_or(|vote| vote.ballot < ballot)
    };
    tally.retract_if(id, |slot, ballot| slot.is_some_and(|slot| is_lost(slot, ballot)));

    for (slot, ballot, value) in effects.iter().flat_map(votes) {
        tally.cast(id, (Some(slot), ballot), value, node.phase_2_of(slot), Value::label)?;
    }
    tally.all_chosen_once(is_up, Value::label)?;

    for (slot, vote) in acceptor.cast_votes().take_while(|(slot, _)| **slot <= node.chosen()) {
        tally.learned(id, Some(*slot), &vote.value, Value::label)?;
    }
    Ok(())
}

/// Returns the votes that this effect writes.
pub(crate) fn votes<S: StateMachine>(
    effect: &Effect<MultiPaxos<S>>,
) -> impl Iterator<Item = (Slot, Ballot, &Value<S::Command>)> {
    let (ballot, first, values) = match effect {
        Effect::Persist(Record::Voted { ballot, first, values, .. }) => (*ballot, *first, &**values),
        _ => (Ballot::ZERO, Slot::ZERO, &[][..]),
    };
    values.iter().zip(first.0..).map(move |(value, slot)| (Slot(slot), ballot, value))
}

/// The clients' requests: for each call, its client, its number, and a digest of its content.
///
/// If a call is repeated with other content, both count as requested. Servers that do not know of each other
/// may propose either, and the call's number ensures that only one takes effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClientRequests(BTreeSet<(ClientId, u64, u64)>);

impl ClientRequests {
    /// Records a client's request, so that a chosen value can be checked against what was asked for.
    pub fn ask<C: Data>(&mut self, caller: Caller, request: &Request<C>) {
        self.0.insert((caller.client, caller.number, digest(request)));
    }

    /// 2. Every proposed value is exactly a client's request, a no-op, or the introduction of a server.
    ///
    /// # Errors
    /// If no client asked for it.
    pub fn validity<C: Data>(&self, id: NodeId, slot: Slot, value: &Value<C>) -> Checked {
        match value {
            Value::Command { client, number, command }
                if value.introduces().is_none() && !self.0.contains(&(*client, *number, digest(command))) =>
            {
                let message = format!(
                    "{id} proposed or accepted {} for slot {slot}, with a command which no client asked for",
                    value.label()
                );
                Err(Violation::new(name::VALIDITY, message))
            }
            _ => Ok(()),
        }
    }
}

fn digest<C: Data>(request: &Request<C>) -> u64 {
    let mut digest = Digest::new(0);
    request.hash(&mut digest);
    digest.finish()
}

/// 3. Votes of one ballot for one slot are for one value.
///
/// # Errors
/// If two votes of one ballot for one slot are for different values.
pub fn one_value_per_ballot<S: StateMachine>(a: &MultiPaxos<S>, b: &MultiPaxos<S>) -> Checked {
    for (slot, ours) in a.acceptor().cast_votes() {
        if let Some(theirs) = b.acceptor().votes.get(slot)
            && ours.ballot == theirs.ballot
            && ours.value != theirs.value
        {
            let message = format!(
                "for slot {slot} in ballot {}, {} voted for {} and {} for {}",
                ours.ballot,
                a.id(),
                ours.value.label(),
                b.id(),
                theirs.value.label()
            );
            return Err(Violation::new(name::ONE_VALUE_PER_BALLOT, message));
        }
    }
    Ok(())
}

/// 4. A vote is of a ballot that its acceptor promised.
///
/// # Errors
/// If the vote is of a later ballot.
pub fn promises_kept<S: StateMachine>(node: &MultiPaxos<S>) -> Checked {
    match node.acceptor().cast_votes().find(|(_, vote)| vote.ballot > node.promised()) {
        Some((slot, vote)) => {
            let id = node.id();
            let promised = node.promised();
            let message = format!(
                "{id} voted in {} for slot {slot} and promised only {promised}; \
                 a vote must also raise the promise to its ballot",
                vote.ballot
            );
            Err(Violation::new(name::PROMISES_KEPT, message))
        }
        None => Ok(()),
    }
}
