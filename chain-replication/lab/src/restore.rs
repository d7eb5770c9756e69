//! Chains: the store after all updates that a server has, and a history of puts that the tail has.
use synod_chain_replication::{Ask, Change, Config, Entry, Epoch, Index, Persistent, Record};
use synod_kv::{Command, Store};
use synod_protocol::{Algorithm, Caller, Durable, NodeId, Replicated, Shared, Time};
use synod_runtime_driver::{Salvaged, salvage};

use super::{
    Restorable,
    puts::{self, Batch, CLIENT},
    raft,
};
use crate::{
    chain::{Chain, ChainNode, Craq},
    chain_raft::{self, ChainRaft, ChainRaftNode, Disk},
    subject::typed,
};

pub(super) const CHAIN: Restorable = Restorable {
    name: Chain::NAME,
    read: puts::read::<Command>,
    salvage: || salvage::<ChainNode>(Chain::config(2), read_chain),
};
pub(super) const CRAQ: Restorable = Restorable { name: Craq::NAME, ..CHAIN };
pub(super) const CHAIN_RAFT: Restorable = Restorable {
    name: ChainRaft::NAME,
    salvage: || salvage::<ChainRaftNode>(ChainRaft::config(2), read_chain_raft),
    ..CHAIN
};

/// The name of each restored server's disk.
const FIRST_DISK: Time = Time(1);
const OF_A_MASTER: &str = "it is of a master, which holds no keys; take the folder of a server";
const UNFINISHED: &str =
    "its server was joining the chain, and has only some of the keys; take another folder";

fn read_chain(durable: Persistent<Store>) -> Result<Salvaged, String> {
    // A master may be a server too, and then it has updates.
    if durable.configurations.current.epoch > Epoch(0) && durable.last() == Index::ZERO {
        return Err(OF_A_MASTER.into());
    }
    read(durable, |settings, id, batches, records| {
        let config = typed::<Chain>(settings);
        if id == config.master {
            first_decisions(&config).for_each(|change| records.write(&Record::<Store>::Decided(change)));
        }
        seed_server(&config, id, batches, &mut |record| records.write(&record));
    })
}

fn read_chain_raft(disk: Disk) -> Result<Salvaged, String> {
    if disk.chain == Persistent::default() {
        return Err(OF_A_MASTER.into());
    }
    read(disk.chain, |settings, id, batches, records| {
        let config = typed::<ChainRaft>(settings);
        if config.is_master(id) {
            let entries: Vec<(u64, Ask)> =
                (1..).zip(first_decisions(&config.chain).map(Ask::Decide)).collect();
            raft::first_log(&mut std::iter::once(entries), &mut |record| {
                records.write(&chain_raft::Record::Raft(record))
            });
        }
        seed_server(&config.chain, id, batches, &mut |record| {
            records.write(&chain_raft::Record::Chain(record))
        });
    })
}

/// The tail may have acknowledged the updates that this server only knows to be sent, so they count too.
fn read(mut durable: Persistent<Store>, seed: puts::Seed) -> Result<Salvaged, String> {
    // A state without any update is the beginning of one that was arriving in pieces.
    if durable.last() == Index::ZERO && durable.replicated != Replicated::default() {
        return Err(UNFINISHED.into());
    }
    let (epoch, index) = (durable.configuration.as_ref().map_or(Epoch(1), |it| it.epoch), durable.last());
    durable.apply(&Record::Committed { index });
    Ok(puts::salvaged(durable.replicated.state_machine(), format!("epoch {epoch}, update {index}"), seed))
}

/// The master begins with the first chain, and knows each server's disk. Otherwise it would take a replaced disk for a first one, and
/// keep that empty server in the chain.
fn first_decisions(config: &Config) -> impl Iterator<Item = Change> {
    let begin = Change::Begin { servers: config.servers.clone(), least: config.least };
    let names = config.servers.iter().map(|&server| Change::Name { server, disk: FIRST_DISK, of: None });
    std::iter::once(begin).chain(names)
}

/// All servers get the same updates.
fn seed_server(
    config: &Config,
    id: NodeId,
    batches: &mut dyn Iterator<Item = Batch>,
    write: &mut dyn FnMut(Record<Store>),
) {
    if !config.servers.contains(&id) {
        return;
    }
    write(Record::Named { disk: FIRST_DISK });
    let entry = |(number, put)| Entry {
        caller: Caller { client: CLIENT, number, via: NodeId(1) },
        command: Shared::new(put),
    };
    for batch in batches {
        let index = Index(batch[0].0).plus(batch.len() - 1);
        write(Record::Updated { entries: batch.into_iter().map(entry).collect() });
        write(Record::Committed { index });
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use synod_chain_replication::StatePiece;
    use synod_kv::Value;

    use super::*;

    #[test]
    fn a_state_that_has_arrived_in_part_is_refused() {
        let keys = |disk: &Disk| {
            [read_chain(disk.chain.clone()), read_chain_raft(disk.clone())].map(|read| read.map(|it| it.keys))
        };
        let load = Command::Load { key: 1, value: Arc::new(Value::Number(7)), name: None };
        let first = StatePiece::<Store> {
            index: Index(9),
            number: 0,
            commands: vec![load],
            sessions: Vec::new(),
            entries: None,
        };
        let last =
            StatePiece { number: 1, commands: Vec::new(), entries: Some(Arc::from([])), ..first.clone() };
        let mut disk = Disk::default();
        disk.apply(&chain_raft::Record::Chain(Record::Piece(Arc::new(first))));
        assert_eq!(keys(&disk), [Err(UNFINISHED.to_owned()), Err(UNFINISHED.to_owned())]);
        disk.apply(&chain_raft::Record::Chain(Record::Piece(Arc::new(last))));
        assert_eq!(keys(&disk), [Ok(1), Ok(1)]);
    }
}
