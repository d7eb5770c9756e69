//! Backups of a chain whose masters run Raft: servers are restored as in a plain chain, and masters get a log
//! of first decisions.
//!
//! The first decisions set up the initial chain, and register each server's disk.
use synod_chain_replication::{Ask, Epoch, Persistent};
use synod_chain_replication_lab::restore::{OF_A_MASTER, first_decisions, read, recency, seed_node};
use synod_kv::Command;
use synod_lab_core::restore::{Restorable, puts};
use synod_protocol::{Algorithm, NodeId};
use synod_raft::Term;
use synod_raft_lab::restore as raft;
use synod_runtime_driver::{SalvagedData, salvage};

use crate::{
    chain_raft::{self, ChainRaft, ChainRaftNode, Disk},
    subject::node_config_from_json,
};

pub(crate) const CHAIN_RAFT: Restorable = Restorable {
    read: puts::read_request_json::<Command>,
    salvage: || {
        salvage::<ChainRaftNode>(ChainRaft::config(2), read_chain_raft, |disk, node| {
            recency(&disk.chain, node)
        })
    },
    server: NodeId(2),
};

/// Reads the store of a server, and refuses a master.
pub fn read_chain_raft(disk: Disk) -> Result<SalvagedData, String> {
    if disk.chain == Persistent::default() {
        return Err(OF_A_MASTER.into());
    }
    read(disk.chain, |settings, id, batches, records| {
        let config = node_config_from_json::<ChainRaft>(settings);
        let epoch = Epoch(records.term);
        if config.is_master(id) {
            let entries: Vec<(u64, Ask)> =
                (1..).zip(first_decisions(&config.chain, epoch).map(Ask::Decide)).collect();
            return raft::first_log(Term(1), &mut std::iter::once(entries), &mut |record| {
                records.write(&chain_raft::Record::Raft(record))
            });
        }
        seed_node(&config.chain, id, epoch, batches, &mut |record| {
            records.write(&chain_raft::Record::Chain(record))
        });
    })
}
