//! Backup and restore for chains. A backup is the store after all of a server's updates. A restore writes
//! puts that the tail has acknowledged, or for a user's state machine, a snapshot.
use std::sync::Arc;

use synod_chain_replication::{Change, Config, Configuration, Entry, Epoch, Index, Persistent, Record};
use synod_kv::{Command, Store};
use synod_lab_core::restore::{
    Restorable,
    puts::{self, Batch, CLIENT},
};
use synod_protocol::{Algorithm, Caller, Durable, NodeId, Replicated, Shared, StateMachine, Time};
use synod_runtime_driver::{Recency, SalvagedData, salvage};

use crate::{
    chain::{Chain, ChainNode},
    machine::{self, Workload},
    subject::node_config_from_json,
};

/// CRAQ has the same log.
pub(crate) const CHAIN: Restorable = Restorable {
    read: puts::read_request_json::<Command>,
    salvage: || salvage::<ChainNode>(Chain::config(2), read_chain, recency),
    server: NodeId(1),
};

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
        let epoch = Epoch(records.term);
        seed_node(&config, id, epoch, batches, &mut |record| records.write(&record));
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
        server: NodeId(1),
        read: machine::restore::read::<synod_chain_replication::Chain<M>>,
        salvage: || {
            salvage::<synod_chain_replication::Chain<M>>(Chain::config(2), read_machine::<M>, recency)
        },
    }
}

fn read_machine<M: Workload>(mut durable: Persistent<M>) -> Result<SalvagedData, String> {
    refuse_master(&durable)?;
    let (position, epoch) = apply_all(&mut durable)?;
    let state = durable.replicated.state_machine().clone();
    machine::check_snapshot(&state)?;

    Ok(machine::restore::salvaged(state, position, epoch.0, |state, settings, id, records| {
        let config = node_config_from_json::<Chain>(settings);
        for record in first_records::<M>(&config, id, Epoch(records.term)) {
            records.write_named(&record);
        }
        if config.servers.contains(&id) {
            let image = Arc::new(Replicated::new(state.clone()).image());
            records.write_named(&Record::Restored { index: Index(1), image, entries: Arc::default() });
        }
    }))
}

/// Returns the store after all of this server's updates.
pub fn read(mut durable: Persistent<Store>, seed: puts::WriteFirstRecords) -> Result<SalvagedData, String> {
    let (position, epoch) = apply_all(&mut durable)?;
    Ok(puts::salvaged(durable.replicated.state_machine(), position, epoch.0, seed))
}

/// Applies the unacknowledged updates too, because the tail may have answered them. Returns the position as
/// text, and the epoch.
fn apply_all<S: StateMachine>(durable: &mut Persistent<S>) -> Result<(String, Epoch), String> {
    // A state that is not empty at index 0 comes from an unfinished transfer in pieces.
    if durable.last() == Index::ZERO && durable.replicated != Replicated::default() {
        return Err(UNFINISHED.into());
    }
    let epoch = durable.configuration.as_ref().map_or(Epoch(1), |configuration| configuration.epoch);
    let index = durable.last();
    durable.apply(&Record::Committed { index });
    Ok((format!("epoch {epoch}, update {index}"), epoch))
}

/// Ranks a server's disk by commit index, then by epoch, then by last index. The commit index comes first,
/// because a tail stores its commit before it answers. An epoch counts only if the server is in its chain: a
/// server that has just restarted knows the latest epoch, and lacks all writes since its crash.
#[doc(hidden)]
pub fn recency<S: StateMachine>(durable: &Persistent<S>, server: NodeId) -> Recency {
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
    Recency { committed, last, rank, epoch: epoch_as_member, warning, ..Recency::default() }
}

/// Returns the decisions that a restored master starts with: the first chain, and the name of each server's
/// disk. Without the names, the master would take a replaced disk for a first one, and keep that empty server
/// in the chain.
pub fn first_decisions(config: &Config, epoch: Epoch) -> impl Iterator<Item = Change> {
    let begin = Change::Begin { servers: config.servers.clone(), least: config.least };
    let names = config.servers.iter().map(|&server| Change::Name { server, disk: FIRST_DISK, of: None });
    [begin, Change::SkipTo(epoch)].into_iter().chain(names)
}

/// Returns the records of a node before its data: its configuration, a master's decisions, and the name of a
/// server's disk.
fn first_records<S: StateMachine>(config: &Config, id: NodeId, epoch: Epoch) -> Vec<Record<S>> {
    let first = Configuration::first(&config.servers, config.least);
    let mut records = vec![Record::Configured(Configuration { epoch, ..first })];
    if id == config.master {
        records.extend(first_decisions(config, epoch).map(Record::Decided));
    }
    if config.servers.contains(&id) {
        records.push(Record::Named { disk: FIRST_DISK });
    }
    records
}

/// Writes the first records of a node. A server gets all puts as committed updates.
pub fn seed_node(
    config: &Config,
    id: NodeId,
    epoch: Epoch,
    batches: &mut dyn Iterator<Item = Batch>,
    write: &mut dyn FnMut(Record<Store>),
) {
    for record in first_records(config, id, epoch) {
        write(record);
    }
    if !config.servers.contains(&id) {
        return;
    }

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
