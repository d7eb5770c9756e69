//! The adapter of OmniPaxos. Its storage is the library's own `MemoryStorage`, of which the disk keeps
//! clones.
use std::sync::Arc;

use omnipaxos::{
    ClusterConfig, OmniPaxos, ServerConfig,
    ballot_leader_election::Ballot,
    messages::Message,
    storage::{Entry, Snapshot, StopSign, Storage, StorageOp, StorageResult},
    util::LogEntry,
};
use omnipaxos_storage::memory_storage::MemoryStorage;
use serde::{Deserialize, Serialize};
use synod::library::{Boot, Disk, Io, Library, Log};

/// An entry. OmniPaxos reads from the type whether it may use snapshots.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Item<const SNAPSHOTS: bool>(Arc<[u8]>);

/// A snapshot that keeps every entry.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Items(Vec<Arc<[u8]>>);

impl<const SNAPSHOTS: bool> Entry for Item<SNAPSHOTS> {
    type Snapshot = Items;
}

impl<const SNAPSHOTS: bool> Snapshot<Item<SNAPSHOTS>> for Items {
    fn create(entries: &[Item<SNAPSHOTS>]) -> Items {
        Items(entries.iter().map(|item| item.0.clone()).collect())
    }
    fn merge(&mut self, delta: Items) {
        self.0.extend(delta.0);
    }
    fn use_snapshots() -> bool {
        SNAPSHOTS
    }
}

pub struct Node<const SNAPSHOTS: bool>(OmniPaxos<Item<SNAPSHOTS>, Saved<Item<SNAPSHOTS>>>);

pub fn boot<const SNAPSHOTS: bool>(boot: &Boot) -> Node<SNAPSHOTS> {
    let cluster =
        ClusterConfig { configuration_id: 1, nodes: (1..=boot.nodes).collect(), flexible_quorum: None };
    let server = ServerConfig {
        pid: boot.id,
        election_tick_timeout: 1,
        resend_message_tick_timeout: 2,
        flush_batch_tick_timeout: 1,
        buffer_size: 16,
        ..ServerConfig::default()
    };
    let storage = Saved { memory: boot.disk.saved().unwrap_or_default(), disk: boot.disk.clone() };
    Node(cluster.build_for_server(server, storage).unwrap())
}

impl<const SNAPSHOTS: bool> Library for Node<SNAPSHOTS> {
    fn receive(&mut self, _: u64, message: &[u8], _: &mut Io) {
        self.0.handle_incoming(postcard::from_bytes(message).unwrap());
    }
    fn tick(&mut self, _: &mut Io) {
        self.0.tick();
    }
    fn reconnected(&mut self, peer: u64, _: &mut Io) {
        self.0.reconnected(peer);
    }
    fn flush(&mut self, io: &mut Io) {
        let mut messages = Vec::new();
        self.0.take_outgoing_messages(&mut messages);
        for message in messages {
            let kind = if matches!(message, Message::BLE(_)) { "Election" } else { "Paxos" };
            io.send(message.get_receiver(), kind, postcard::to_vec(&message).unwrap());
        }
        for entry in self.0.read_decided_suffix(io.applied() as usize).unwrap_or_default() {
            match entry {
                LogEntry::Decided(Item(entry)) => io.apply(io.applied() + 1, &entry),
                LogEntry::Snapshotted(it) => {
                    io.restore_from_entries(it.trimmed_idx as u64, it.snapshot.0.iter().map(|it| &**it));
                }
                other => panic!("the decided suffix has {other:?}"),
            }
        }
    }
}

impl<const SNAPSHOTS: bool> Log for Node<SNAPSHOTS> {
    fn propose(&mut self, entry: Vec<u8>, _: &mut Io) {
        self.0.append(Item(entry.into())).unwrap();
    }
    fn leads(&self) -> bool {
        self.0.get_current_leader() == Some((self.0.get_pid(), true))
    }
    fn decided(&self) -> Option<u64> {
        Some(self.0.get_decided_idx() as u64)
    }
}

/// OmniPaxos owns its storage and does not lend it out, so this wrapper saves it after each write.
struct Saved<T: Entry> {
    memory: MemoryStorage<T>,
    disk: Disk,
}

macro_rules! forward {
    ($($write:ident($($name:ident: $Type:ty),*);)* -- $($read:ident($($index:ident),*) -> $Value:ty;)*) => {
        $(fn $write(&mut self, $($name: $Type),*) -> StorageResult<()> {
            self.memory.$write($($name),*)?;
            self.disk.save(&self.memory);
            self.disk.sync();
            Ok(())
        })*
        $(fn $read(&self, $($index: usize),*) -> StorageResult<$Value> {
            self.memory.$read($($index),*)
        })*
    };
}

impl<T: Entry<Snapshot = Items> + Send + Sync + 'static> Storage<T> for Saved<T> {
    forward! {
        write_atomically(ops: Vec<StorageOp<T>>);
        append_entry(entry: T);
        append_entries(entries: Vec<T>);
        append_on_prefix(from: usize, entries: Vec<T>);
        set_promise(ballot: Ballot);
        set_accepted_round(ballot: Ballot);
        set_decided_idx(index: usize);
        set_compacted_idx(index: usize);
        set_snapshot(snapshot: Option<Items>);
        set_stopsign(sign: Option<StopSign>);
        trim(index: usize);
        --
        get_entries(from, to) -> Vec<T>;
        get_suffix(from) -> Vec<T>;
        get_log_len() -> usize;
        get_promise() -> Option<Ballot>;
        get_accepted_round() -> Option<Ballot>;
        get_decided_idx() -> usize;
        get_compacted_idx() -> usize;
        get_snapshot() -> Option<Items>;
        get_stopsign() -> Option<StopSign>;
    }
}
