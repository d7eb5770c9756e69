//! Backup and restore for Multi-Paxos. A backup is the store after an acceptor's votes. A restore writes a
//! log of chosen puts, or for a user's state machine, a snapshot.
use std::{
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    sync::Arc,
};

use serde_json::Value as Json;
use synod_kv::Store;
use synod_paxos::{
    Ballot,
    multi::{self, Acceptor, Config, Record, Schedule, Slot, Snapshot, Timer, Value},
};
use synod_protocol::{Algorithm, Effect, Effects, Input, NodeId, Replicated, Shared, StateMachine, Time};
use synod_runtime_driver::{FirstRecords, Recency, SalvagedData, salvage};

use crate::{
    machine::{self, Workload},
    multi_paxos::{MultiPaxos, MultiPaxosNode, Request},
    subject::node_config_from_json,
};
use synod_lab_core::restore::{
    Restorable,
    puts::{self, Batch, CLIENT},
};

pub(crate) const MULTI_PAXOS: Restorable = Restorable {
    read: puts::read_request_json::<Request>,
    salvage: || salvage::<MultiPaxosNode>(MultiPaxos::config(1), read, recency),
    server: NodeId(1),
};

fn read(acceptor: Acceptor<Store>) -> Result<SalvagedData, String> {
    let round = acceptor.promised.round;
    let (store, position) = replayed(acceptor);
    Ok(puts::salvaged(&store, position, round, seed))
}

pub(crate) const fn of_machine<M: Workload>() -> Restorable {
    Restorable {
        server: NodeId(1),
        read: machine::restore::read::<multi::MultiPaxos<M>>,
        salvage: || salvage::<multi::MultiPaxos<M>>(MultiPaxos::config(1), read_machine::<M>, recency),
    }
}

fn read_machine<M: Workload>(acceptor: Acceptor<M>) -> Result<SalvagedData, String> {
    let round = acceptor.promised.round;
    let (state, position) = replayed(acceptor);
    machine::check_snapshot(&state)?;
    Ok(machine::restore::salvaged(state, position, round, |state, settings, _, records| {
        let schedule = Schedule::new(&node_config_from_json::<MultiPaxos>(settings))
            .expect("the settings were validated");
        let snapshot = Snapshot { through: Slot(1), schedule, image: Replicated::new(state.clone()).image() };
        records.write_named(&Record::Snapshot { cut: snapshot.through, snapshot: Arc::new(snapshot) });
        records.write_named(&Record::<M>::Promised(first_ballot(records)));
    }))
}

/// Rebuilds the state machine from an acceptor's disk, by booting a lone server on it and letting that
/// execute the log. Also says how far the log went.
fn replayed<S: StateMachine>(mut acceptor: Acceptor<S>) -> (S, String) {
    acceptor.chosen = last_usable(&acceptor);
    let id = NodeId(1);
    let position = format!("slot {}", acceptor.chosen);

    let mut config = Config::new([id]);
    config.snapshot_every = usize::MAX;
    let mut effects = Effects::<multi::MultiPaxos<S>>::default();
    let mut server = effects.boot(Time::ZERO, id, &config, acceptor);
    while effects.as_slice().iter().any(|effect| matches!(effect, Effect::SetTimer(Timer::Execute, _))) {
        effects.step(Time::ZERO, &mut server, &Input::Timer(Timer::Execute));
    }
    (server.state_machine().clone(), position)
}

/// A deposed leader may have many votes that were never chosen, so the ballot of the last vote counts before
/// the length.
fn recency<S: StateMachine>(acceptor: &Acceptor<S>, _: NodeId) -> Recency {
    let last = last_usable(acceptor);
    let ballot = acceptor
        .cast_votes()
        .rfind(|(slot, _)| **slot == last)
        .map_or(acceptor.promised, |(_, vote)| vote.ballot);
    let rank = if last == Slot::ZERO { [0; 3] } else { [ballot.round, ballot.proposer.0.into(), last.0] };

    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    let entries = acceptor.votes.iter().map(|(slot, vote)| (slot.0, hasher.hash_one(&vote.value))).collect();
    Recency { committed: acceptor.chosen.0, last: last.0, rank, entries, ..Recency::default() }
}

/// Returns the last slot that the backup includes.
///
/// `chosen` lags on the disk, so the votes after it may have been acknowledged, and count too. They count up
/// to a hole, or up to a vote of a later ballot than the one before it: that ballot may have chosen other
/// values for the earlier slots. Going on would keep a write and lose one that was acknowledged before it.
fn last_usable<S: StateMachine>(acceptor: &Acceptor<S>) -> Slot {
    let mut last = acceptor.chosen;
    let mut ballot = acceptor.promised;
    while let Some(vote) = acceptor.votes.get(&last.next()).filter(|vote| vote.ballot <= ballot) {
        last = last.next();
        ballot = vote.ballot;
    }
    last
}

fn first_ballot(records: &FirstRecords<'_>) -> Ballot {
    Ballot { round: records.term, proposer: NodeId(1) }
}

/// Writes the first records of a restored node from batches of numbered puts. All acceptors get the same
/// votes, and know that these are chosen.
fn seed(_: &Json, _: NodeId, batches: &mut dyn Iterator<Item = Batch>, records: &mut FirstRecords<'_>) {
    let ballot = first_ballot(records);
    records.write(&Record::<Store>::Promised(ballot));

    let value = |(number, put)| Value::Command {
        client: CLIENT,
        number,
        command: Shared::new(Request::Command(put)),
    };
    for batch in batches {
        let (first_number, _) = batch[0];
        let first = Slot(first_number);
        let chosen = first.plus(batch.len() - 1);
        let values = batch.into_iter().map(value).collect();
        records.write(&Record::<Store>::Voted { ballot, first, values, chosen });
    }
}
