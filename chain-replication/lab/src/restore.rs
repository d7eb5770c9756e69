//! Backup and restore for chains. A backup is the store after all of a server's updates. A restore writes
//! puts that the tail has acknowledged, or for a user's state machine, a snapshot.
use std::sync::Arc;

use synod_chain_replication::{Change, Config, Entry, Epoch, Index, Persistent, Record};
use synod_kv::{Command, Store};
use synod_lab_core::restore::{
    Restorable,
    puts::{self, Batch, CLIENT},
};
use synod_protocol::{Algorithm, Caller, Durable, NodeId, Replicated, Shared, StateMachine, Time};
use synod_runtime_driver::{Recency, Salvage, SalvagedData, salvage_ranked};

use crate::{
    chain::{Chain, ChainNode},
    machine::{self, Workload},
    subject::node_config_from_json,
};

/// CRAQ has the same log.
pub(crate) const CHAIN: Restorable = Restorable { read: puts::read_request_json::<Command>, salvage: reader };

fn reader() -> Box<dyn Salvage> {
    salvage_ranked::<ChainNode>(Chain::config(2), read_chain, recency)
}

/// The name of each restored server's disk. The master numbers a server's disks from 1 to detect a
/// replacement, and stores that number as a `Time`.
const FIRST_DISK: Time = Time(1);
/// The error for a master's data folder.
pub const OF_A_MASTER: &str = "it belongs to a master, which holds no keys; use the folder of a server";
const UNFINISHED: &str =
    "its server was joining the chain, and has only some of the keys; take another folder";

/// Reads the store of a server, and refuses a master.
pub fn read_chain(durable: Persistent<Store>) -> Result<SalvagedData, String> {
    refuse_master(&durable)?;
    read(durable, |settings, id, batches, records| {
        let config = node_config_from_json::<Chain>(settings);
        if id == config.master {
            for change in first_decisions(&config) {
                records.write(&Record::<Store>::Decided(change));
            }
        }
        seed_server(&config, id, batches, &mut |record| records.write(&record));
    })
}

/// Refuses the disk of a master that holds no data. A master that is also a server has updates, and is
/// accepted.
fn refuse_master<S: StateMachine>(durable: &Persistent<S>) -> Result<(), String> {
    let is_master = durable.configurations.current.epoch > Epoch(0) && durable.last() == Index::ZERO;
    if is_master { Err(OF_A_MASTER.into()) } else { Ok(()) }
}

pub(crate) const fn of_machine<M: Workload>() -> Restorable {
    Restorable {
        read: machine::restore::read::<synod_chain_replication::Chain<M>>,
        salvage: || {
            salvage_ranked::<synod_chain_replication::Chain<M>>(Chain::config(2), read_machine::<M>, recency)
        },
    }
}

fn read_machine<M: Workload>(mut durable: Persistent<M>) -> Result<SalvagedData, String> {
    refuse_master(&durable)?;
    let position = apply_all(&mut durable)?;
    let state = durable.replicated.state_machine().clone();
    machine::check_snapshot(&state)?;

    Ok(machine::restore::salvaged(state, position, |state, settings, id, records| {
        let config = node_config_from_json::<Chain>(settings);
        if id == config.master {
            for change in first_decisions(&config) {
                records.write_named(&Record::<M>::Decided(change));
            }
        }
        if config.servers.contains(&id) {
            let image = Arc::new(Replicated::new(state.clone()).image());
            records.write_named(&Record::<M>::Named { disk: FIRST_DISK });
            records.write_named(&Record::Restored { index: Index(1), image, entries: Arc::default() });
        }
    }))
}

/// Returns the store after all of this server's updates.
pub fn read(mut durable: Persistent<Store>, seed: puts::WriteFirstRecords) -> Result<SalvagedData, String> {
    let position = apply_all(&mut durable)?;
    Ok(puts::salvaged(durable.replicated.state_machine(), position, seed))
}

/// Applies the unacknowledged updates too, because the tail may have answered them. Returns the epoch and the
/// last index as text.
fn apply_all<S: StateMachine>(durable: &mut Persistent<S>) -> Result<String, String> {
    // A state that is not empty at index 0 comes from an unfinished transfer in pieces.
    if durable.last() == Index::ZERO && durable.replicated != Replicated::default() {
        return Err(UNFINISHED.into());
    }
    let epoch = durable.configuration.as_ref().map_or(Epoch(1), |configuration| configuration.epoch);
    let index = durable.last();
    durable.apply(&Record::Committed { index });
    Ok(format!("epoch {epoch}, update {index}"))
}

/// Ranks a server's disk by commit index, then by epoch, then by last index. The commit index comes first,
/// because a tail stores its commit before it answers. An epoch counts only if the server is in its chain: a
/// server that has just restarted knows the latest epoch, and lacks all writes since its crash.
#[doc(hidden)]
pub fn recency<S: StateMachine>(durable: &Persistent<S>, server: NodeId) -> Option<Recency> {
    let (epoch, warning) = match &durable.configuration {
        None => (Epoch(1), None),
        Some(configuration) if configuration.is_member(server) => (configuration.epoch, None),
        Some(_) => (
            durable.copied_in,
            Some("its server was outside the chain, so it may lack writes of earlier epochs"),
        ),
    };
    let (committed, last) = (durable.acked.0, durable.last().0);
    let rank = [committed, epoch.0, last];
    let epoch_as_member = warning.is_none().then_some(epoch.0);
    Some(Recency { committed, last, rank, epoch: epoch_as_member, warning, ..Recency::default() })
}

/// Returns the decisions that a restored master starts with: the first chain, and the name of each server's
/// disk. Without the names, the master would take a replaced disk for a first one, and keep that empty server
/// in the chain.
pub fn first_decisions(config: &Config) -> impl Iterator<Item = Change> {
    let begin = Change::Begin { servers: config.servers.clone(), least: config.least };
    let names = config.servers.iter().map(|&server| Change::Name { server, disk: FIRST_DISK, of: None });
    std::iter::once(begin).chain(names)
}

/// Writes the first records of server `id`: its disk's name, and all puts as committed updates. Writes
/// nothing for a node that is no server.
pub fn seed_server(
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
        let (first_number, _) = batch[0];
        let index = Index(first_number).plus(batch.len() - 1);
        write(Record::Updated { entries: batch.into_iter().map(entry).collect() });
        write(Record::Committed { index });
    }
}
