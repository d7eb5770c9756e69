//! Backup and restore for Multi-Paxos. A backup is the store after an acceptor's votes. A restore writes a log of chosen puts.
use serde_json::Value as Json;
use synod_kv::Store;
use synod_paxos::{
    Ballot,
    multi::{Acceptor, Config, Record, Slot, Timer, Value},
};
use synod_protocol::{Algorithm, Effect, Effects, Input, NodeId, Shared, Time};
use synod_runtime_driver::{FirstRecords, Salvage, Salvaged, salvage};

use crate::multi_paxos::{MultiPaxos, MultiPaxosNode, Request};
use synod_lab_core::restore::{
    Restorable,
    puts::{self, Batch, CLIENT},
};

pub(crate) const MULTI_PAXOS: Restorable = Restorable { read: puts::read::<Request>, salvage: reader };

fn reader() -> Box<dyn Salvage> {
    salvage::<MultiPaxosNode>(MultiPaxos::config(1), read)
}

/// Rebuilds the store from an acceptor's disk, by booting a lone server on it and letting that execute the log.
fn read(mut acceptor: Acceptor<Store>) -> Result<Salvaged, String> {
    acceptor.chosen = last_usable(&acceptor);
    let id = NodeId(1);
    let position = format!("slot {}", acceptor.chosen);
    let mut config = Config::new([id]);
    config.snapshot_every = usize::MAX;
    let mut effects = Effects::<MultiPaxosNode>::default();
    let mut server = effects.boot(Time::ZERO, id, &config, acceptor);
    while effects.as_slice().iter().any(|effect| matches!(effect, Effect::SetTimer(Timer::Execute, _))) {
        effects.step(Time::ZERO, &mut server, &Input::Timer(Timer::Execute));
    }
    let store = server.state_machine().clone();
    drop(server);
    Ok(puts::salvaged(&store, position, seed))
}

/// Returns the last slot that the backup includes.
///
/// `chosen` lags on the disk, so the votes after it may have been acknowledged, and count too. They count up to a hole, or up to a vote of
/// a later ballot than the one before it: that ballot may have chosen other values for the earlier slots. Going on would keep a write and
/// lose one that was acknowledged before it.
fn last_usable(acceptor: &Acceptor<Store>) -> Slot {
    let mut last = acceptor.chosen;
    let mut ballot = acceptor.promised;
    while let Some(vote) = acceptor.votes.get(&last.next()).filter(|vote| vote.ballot <= ballot) {
        last = last.next();
        ballot = vote.ballot;
    }
    last
}

/// Writes the first records of a restored node from batches of numbered puts. All acceptors get the same votes, and know that these are
/// chosen.
fn seed(_: &Json, _: NodeId, batches: &mut dyn Iterator<Item = Batch>, records: &mut FirstRecords<'_>) {
    let ballot = Ballot { round: 1, proposer: NodeId(1) };
    let value = |(number, put)| Value::Command {
        client: CLIENT,
        number,
        command: Shared::new(Request::Command(put)),
    };
    for batch in batches {
        let first = Slot(batch[0].0);
        let chosen = first.plus(batch.len() - 1);
        let values = batch.into_iter().map(value).collect();
        records.write(&Record::<Store>::Voted { ballot, first, values, chosen });
    }
}
