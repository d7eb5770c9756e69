//! The adapter of raft-rs, with asynchronous writes, ReadIndex and snapshots.
//!
//! Synod's simulator calls `flush` after inputs, `synced` when a background fsync ends, and `chore` for an
//! operator's action.
use protobuf::{Message as _, ProtobufEnum};
use raft::{GetEntriesContext as Context, Result, SnapshotStatus, StateRole, StorageError::*, prelude::*};
use synod::library::{Boot, Disk, Io, Library, Log};

pub struct Node {
    raw: RawNode<Wal>,
    boot: Boot,
    /// The messages that wait for the `Ready` with this number to be durable. A leader's have 0.
    held: Vec<(u64, Message)>,
    /// The latest `Ready` that must be durable, and the latest one that is.
    written: u64,
    durable: u64,
}

pub fn boot(boot: &Boot) -> Node {
    let mut wal = Wal { disk: boot.disk.clone(), hard: HardState::new(), snap: Snapshot::new(), log: vec![] };
    wal.snap.mut_metadata().mut_conf_state().voters = (1..=boot.nodes).collect();
    boot.disk.records().iter().for_each(|record| wal.apply(Message::parse_from_bytes(record).unwrap()));
    let mut config = Config { election_tick: 3, heartbeat_tick: 1, ..Config::new(boot.id) };
    (config.pre_vote, config.check_quorum) = (boot.is_on("pre_vote"), boot.is_on("check_quorum"));
    (config.batch_append, config.max_size_per_msg) = (boot.is_on("batch_append"), boot.setting("max_size"));
    (config.max_inflight_msgs, config.applied) = (boot.setting("max_inflight") as usize, wal.base());
    let raw = RawNode::new(&config, wal, &slog::Logger::root(slog::Discard, slog::o!())).unwrap();
    Node { raw, boot: boot.clone(), held: Vec::new(), written: 0, durable: 0 }
}

impl Library for Node {
    fn receive(&mut self, _: u64, message: &[u8], _: &mut Io) {
        let _ = self.raw.step(Message::parse_from_bytes(message).unwrap());
    }

    fn tick(&mut self, io: &mut Io) {
        // This replaces the timeout that the library has drawn from `thread_rng`.
        self.raw.raft.set_randomized_election_timeout(3 + io.random() as usize % 3);
        // raft-rs panics on an election timeout while a snapshot is being written. `always_tick` exposes that
        // bug.
        if self.raw.raft.raft_log.applied >= self.raw.store().base() || self.boot.is_on("always_tick") {
            self.raw.tick();
        }
    }

    fn flush(&mut self, io: &mut Io) {
        while self.raw.has_ready() || io.applied() < self.raw.store().base() {
            let mut ready = self.raw.ready();
            let (number, wal) = (ready.number(), self.raw.mut_store());
            if ready.must_sync() || ready.hs().is_some() {
                let snapshot = (!ready.snapshot().is_empty()).then(|| ready.snapshot().clone()).into();
                wal.hard = ready.hs().unwrap_or(&wal.hard).clone();
                wal.write(Message { snapshot, entries: ready.take_entries().into(), ..Message::new() });
            }
            if ready.must_sync() {
                io.sync_in_background(number);
                self.written = number;
            }
            if io.applied() < wal.base() {
                io.restore(wal.base(), &wal.snap.data);
            }
            self.held.extend(ready.take_messages().into_iter().map(|message| (0, message)));
            self.held.extend(ready.take_persisted_messages().into_iter().map(|it| (self.written, it)));
            ready.read_states().iter().for_each(|read| io.may_read(&read.request_ctx, read.index));
            ready.take_committed_entries().iter().for_each(|entry| io.apply(entry.index, &entry.data));
            self.raw.advance_append_async(ready);
        }
        // A snapshot counts as applied only once it is durable.
        if io.applied() <= self.raw.raft.raft_log.persisted {
            self.raw.advance_apply_to(io.applied());
        }
        for (_, it) in self.held.extract_if(.., |(number, _)| *number <= self.durable) {
            // `send_early` waits for no fsync, because `held` has done that. The label omits the prefix
            // `Msg`.
            io.send_early(it.to, &it.msg_type.descriptor().name()[3..], it.write_to_bytes().unwrap());
            if it.has_snapshot() {
                self.raw.report_snapshot(it.to, SnapshotStatus::Finish);
            }
        }
    }

    fn synced(&mut self, number: u64, _: &mut Io) {
        self.durable = number;
        self.raw.on_persist_ready(number);
    }

    /// Asks the leader for a snapshot, or else compacts the log up to the applied index.
    fn chore(&mut self, name: &str, io: &mut Io) {
        if name == "request_snapshot" {
            let _ = self.raw.request_snapshot();
        } else if self.raw.snap().is_none() && io.applied() > self.raw.store().base() {
            let (wal, index) = (self.raw.mut_store(), io.applied());
            let mut it = Snapshot { data: io.snapshot().into(), ..wal.snap.clone() };
            (it.mut_metadata().index, it.mut_metadata().term) = (index, wal.term(index).unwrap());
            wal.write(Message { snapshot: Some(it).into(), reject: true, ..Message::new() });
        }
    }
}

impl Log for Node {
    fn propose(&mut self, entry: Vec<u8>, _: &mut Io) {
        let _ = self.raw.propose(Vec::new(), entry);
    }
    /// Starts a ReadIndex round for the read that `ticket` identifies. Returns `false` if ReadIndex is off.
    fn read(&mut self, ticket: &[u8], _: &mut Io) -> bool {
        self.boot.is_on("read_index").then(|| self.raw.read_index(ticket.to_vec())).is_some()
    }
    fn leads(&self) -> bool {
        self.raw.raft.state == StateRole::Leader
    }
    fn term(&self) -> Option<u64> {
        Some(self.raw.raft.term)
    }
    fn decided(&self) -> Option<u64> {
        Some(self.raw.raft.raft_log.committed)
    }
}

/// The storage: the fold of the records on the disk.
struct Wal {
    disk: Disk,
    hard: HardState,
    snap: Snapshot,
    log: Vec<Entry>,
}

impl Wal {
    /// A `Message` serves as the record, because it has fields for all that is stored. `to` holds the vote.
    fn write(&mut self, mut record: Message) {
        (record.term, record.to, record.commit) = (self.hard.term, self.hard.vote, self.hard.commit);
        self.disk.write(record.write_to_bytes().unwrap());
        self.apply(record);
    }

    /// `reject` marks a compaction, which keeps the entries behind its snapshot.
    fn apply(&mut self, mut record: Message) {
        (self.hard.term, self.hard.vote, self.hard.commit) = (record.term, record.to, record.commit);
        if let Some(snapshot) = record.snapshot.take() {
            self.log.retain(|entry| record.reject && entry.index > snapshot.get_metadata().index);
            self.snap = snapshot;
        }
        for entry in record.entries {
            assert!(entry.index <= self.last_index().unwrap() + 1, "the entries leave a hole in the log");
            self.log.truncate((entry.index - self.base() - 1) as usize);
            self.log.push(entry);
        }
    }

    /// Returns the last index that the snapshot covers. `log` begins right after it.
    fn base(&self) -> u64 {
        self.snap.get_metadata().index
    }
}

impl Storage for Wal {
    fn initial_state(&self) -> Result<RaftState> {
        Ok(RaftState::new(self.hard.clone(), self.snap.get_metadata().get_conf_state().clone()))
    }
    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: Context,
    ) -> Result<Vec<Entry>> {
        let from = low.checked_sub(self.base() + 1).ok_or(Compacted)?;
        let mut entries = self.log[from as usize..(from + high - low) as usize].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }
    fn term(&self, index: u64) -> Result<u64> {
        match index.checked_sub(self.base()).ok_or(Compacted)? as usize {
            0 => Ok(self.snap.get_metadata().term),
            nth => Ok(self.log.get(nth - 1).ok_or(Unavailable)?.term),
        }
    }
    fn first_index(&self) -> Result<u64> {
        Ok(self.base() + 1)
    }
    fn last_index(&self) -> Result<u64> {
        Ok(self.base() + self.log.len() as u64)
    }
    fn snapshot(&self, min_index: u64, _: u64) -> Result<Snapshot> {
        Ok((self.base() >= min_index.max(1))
            .then(|| self.snap.clone())
            .ok_or(SnapshotTemporarilyUnavailable)?)
    }
}
