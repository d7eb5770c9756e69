//! Backup and restore for Raft. A backup is the store after the last log entry. A restore writes a log of
//! puts in term 1, or for a user's state machine, a snapshot.
use serde_json::Value as Json;
use synod_kv::Command;
use synod_protocol::{Algorithm, Data, Effects, Input, NodeId, Shared, StateMachine, Time};
use synod_raft::{
    Body, Entry, Index, Payload, Persistent, RaftMessage, Record, Request, Server, Settings, Snapshot, Term,
    Timer,
};
use synod_runtime_driver::{FirstRecords, Recency, SalvagedData, salvage};

use crate::{
    machine::{self, Workload},
    raft::{FullNode, FullRaft},
    subject::node_config_from_json,
};
use synod_lab_core::restore::{
    Restorable,
    puts::{self, Batch, CLIENT},
};

pub(crate) const RAFT: Restorable = Restorable {
    read: puts::read_request_json::<Request<Command>>,
    salvage: || salvage::<FullNode>(FullRaft::config(1), read, recency),
    server: NodeId(1),
};

fn read(durable: Persistent<Command>) -> Result<SalvagedData, String> {
    let term = durable.current_term.0;
    replayed(durable).map(|(store, position)| puts::salvaged(&store, position, term, seed))
}

pub(crate) const fn of_machine<M: Workload>() -> Restorable {
    Restorable {
        server: NodeId(1),
        read: machine::restore::read::<Server<M>>,
        salvage: || salvage::<Server<M>>(FullRaft::config(1), read_machine::<M>, recency),
    }
}

fn read_machine<M: Workload>(durable: Persistent<M::Command>) -> Result<SalvagedData, String> {
    let term = durable.current_term.0;
    let (state, position) = replayed::<M>(durable)?;
    Snapshot::first(&state, &FullRaft::config(1))
        .map_err(|why| format!("its state cannot be encoded: {why}"))?;

    Ok(machine::restore::salvaged(state, position, term, |state, settings, _, records| {
        let snapshot = Snapshot::first(state, &node_config_from_json::<FullRaft>(settings))
            .expect("it was encoded before");
        records
            .write_named(&Record::<M::Command>::Vote { current_term: Term(records.term), voted_for: None });
        records.write_named(&Record::<M::Command>::Snapshot { base: snapshot.index(), snapshot });
    }))
}

/// Logs are compared as in an election (§5.4.1).
fn recency<C: Data>(durable: &Persistent<C>, _: NodeId) -> Recency {
    let last = durable.log.last();
    Recency { rank: [last.last_log_term.0, last.last_log_index.0, 0], ..Recency::default() }
}

/// Rebuilds the state machine from a server's disk, and says how far its log went.
///
/// A log does not say how far it is committed, and its last entry may have been acknowledged. So a follower
/// boots from the log, and hears that all of it is committed. Sessions then keep a repeated call from taking
/// effect twice, as in the old cluster.
fn replayed<S: StateMachine>(durable: Persistent<S::Command>) -> Result<(S, String), String> {
    let follower = NodeId(1);
    let leader = NodeId(2);
    let term = durable.current_term;
    let last = durable.log.last();

    let mut settings = Settings::new([follower, leader]);
    settings.snapshot_after_bytes = None;
    let mut effects = Effects::<Server<S>>::default();
    let mut server = effects.boot(Time::ZERO, follower, &settings, durable);

    let heartbeat = RaftMessage { term, body: Body::Heartbeat { committed: last, round: 0 } };
    effects.step(Time::ZERO, &mut server, &Input::Message(leader, heartbeat));
    while server.last_applied() < last.last_log_index {
        let applied = server.last_applied();
        effects.step(Time::ZERO, &mut server, &Input::Timer(Timer::Apply));
        if server.last_applied() == applied {
            return Err(format!("its entries after {applied} cannot be applied"));
        }
    }

    let position = format!("term {}, entry {}", last.last_log_term, last.last_log_index);
    // A clone shares the values, and the log is freed before they are copied.
    Ok((server.state_machine().clone(), position))
}

/// Writes the first records of a restored server, from batches of puts that are numbered by their log index.
fn seed(_: &Json, _: NodeId, batches: &mut dyn Iterator<Item = Batch>, records: &mut FirstRecords<'_>) {
    first_log(Term(records.term), batches, &mut |record| records.write(&record));
}

/// All servers get the same entries of term 1. The first leader has a later term, and commits them with its
/// first entry.
pub fn first_log<C: Data>(
    current_term: Term,
    batches: &mut dyn Iterator<Item = Vec<(u64, C)>>,
    write: &mut dyn FnMut(Record<C>),
) {
    write(Record::Vote { current_term, voted_for: None });

    let entry = |(number, command): (u64, C)| Entry {
        term: Term(1),
        payload: Payload::Command { client: CLIENT, number, command: Shared::new(command) },
    };
    for batch in batches {
        let after = Index(batch[0].0 - 1);
        write(Record::Append { after, entries: batch.into_iter().map(entry).collect() });
    }
}
