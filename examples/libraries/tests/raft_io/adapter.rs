//! Runs the Raft library raft-io in Synod's simulator. Each event returns its actions at once, so nothing
//! waits for `flush`.
//!
//! The simulator calls `chore` now and then for an operator's action.
use std::collections::BTreeMap;

use raft_io::{
    Action, Error, Event, HardState, LogEntry, MemoryLog, Message, RaftConfig, RaftLog, RaftNode, Result,
    Snapshot, framing,
};
use synod::library::{Boot, Disk, Io, Library, Log};

pub struct Node {
    pub raft: RaftNode<Storage>,
    boot: Boot,
    /// The ticket of each open read, by the number under which the library knows it.
    reads: BTreeMap<u64, Vec<u8>>,
    last_read: u64,
}

pub fn boot(boot: &Boot) -> Node {
    let config = RaftConfig::new(boot.id, boot.peers())
        .with_election_timeout(3, 7)
        .with_heartbeat_interval(1)
        .with_max_batch(boot.setting("max_batch") as usize)
        .with_snapshot_threshold(boot.setting("snapshot_threshold") as usize)
        .with_seed(boot.seed);
    let storage = Storage { log: boot.disk.saved().unwrap_or_default(), disk: boot.disk.clone() };
    Node {
        raft: RaftNode::with_log(config, storage),
        boot: boot.clone(),
        reads: BTreeMap::new(),
        last_read: 0,
    }
}

impl Node {
    fn step(&mut self, event: Event, io: &mut Io) {
        let actions = match self.raft.step(event) {
            Err(Error::NotLeader { .. } | Error::ConfigInProgress) => return,
            other => other.unwrap(),
        };
        let mut snapshot = None;
        for action in actions {
            match action {
                Action::Send { to, message } => {
                    io.send(to, kind(&message), framing::encode(&message).unwrap())
                }
                Action::Apply { index, command, .. } => {
                    skip_to(index - 1, io);
                    io.apply(index, &command);
                }
                Action::Snapshot { index, .. } => {
                    skip_to(index, io);
                    snapshot = Some(Event::Snapshot { index, data: io.snapshot() });
                }
                Action::RestoreSnapshot { index, data, .. } => io.restore(index, &data),
                Action::ReadReady { id, index } => io.may_read(&self.reads.remove(&id).unwrap(), index),
                _ => {}
            }
        }
        skip_to(self.raft.last_applied(), io);
        if let Some(snapshot) = snapshot {
            self.step(snapshot, io);
        }
    }
}

impl Library for Node {
    fn receive(&mut self, _: u64, message: &[u8], io: &mut Io) {
        self.step(Event::Message(framing::decode(message).unwrap()), io);
    }

    fn tick(&mut self, io: &mut Io) {
        self.step(Event::Tick, io);
    }

    /// After a boot, the application must load the stored snapshot itself.
    fn flush(&mut self, io: &mut Io) {
        if io.applied() == 0
            && let Some(snapshot) = self.raft.log().snapshot()
        {
            io.restore(snapshot.index, &snapshot.data);
        }
    }

    /// Hands the leadership to a random node or to the next one, or adds or removes a random voter. At least
    /// three voters remain. With `commit_first`, a leader changes the voters only after it has committed an
    /// entry of its own term.
    fn chore(&mut self, name: &str, io: &mut Io) {
        let (node, voters) = (1 + io.random() % self.boot.nodes, self.raft.members());
        let has_committed_in_term =
            self.raft.log().term_at(self.raft.commit_index()) == Some(self.raft.term());
        let event = match name {
            "transfer" => Event::TransferLeadership(node),
            "transfer_to_next" => Event::TransferLeadership(1 + self.boot.id % self.boot.nodes),
            "reconfigure" if self.boot.is_on("commit_first") && !has_committed_in_term => return,
            "reconfigure" if !voters.contains(&node) => Event::AddServer(node),
            "reconfigure" if voters.len() > 3 => Event::RemoveServer(node),
            _ => return,
        };
        self.step(event, io);
    }
}

impl Log for Node {
    fn propose(&mut self, entry: Vec<u8>, io: &mut Io) {
        self.step(Event::Propose(entry), io);
    }

    fn read(&mut self, ticket: &[u8], io: &mut Io) -> bool {
        if !self.boot.is_on("read_index") {
            return false;
        }
        self.last_read += 1;
        self.reads.insert(self.last_read, ticket.to_vec());
        self.step(Event::Read { id: self.last_read }, io);
        true
    }

    fn leads(&self) -> bool {
        self.raft.is_leader()
    }

    fn term(&self) -> Option<u64> {
        Some(self.raft.term())
    }

    /// A sweep can hide the commit index, so that its falling does not end the runs that look for other bugs.
    fn decided(&self) -> Option<u64> {
        self.boot.is_on("check_commit_index").then(|| self.raft.commit_index())
    }
}

/// Applies an empty entry for each of the library's own, which it does not report.
fn skip_to(index: u64, io: &mut Io) {
    (io.applied() + 1..=index).for_each(|index| io.apply(index, &[]));
}

fn kind(message: &Message) -> &'static str {
    match message {
        Message::PreVote(_) => "PreVote",
        Message::PreVoteReply(_) => "PreVoteReply",
        Message::RequestVote(_) => "RequestVote",
        Message::RequestVoteReply(_) => "RequestVoteReply",
        Message::AppendEntries(_) => "AppendEntries",
        Message::AppendEntriesReply(_) => "AppendEntriesReply",
        Message::InstallSnapshot(_) => "InstallSnapshot",
        Message::InstallSnapshotReply(_) => "InstallSnapshotReply",
        Message::TimeoutNow(_) => "TimeoutNow",
        Message::ReadProbe(_) => "ReadProbe",
        Message::ReadProbeReply(_) => "ReadProbeReply",
        _ => "Other",
    }
}

/// The library's own `MemoryLog`, of which each sync saves a clone.
pub struct Storage {
    log: MemoryLog,
    disk: Disk,
}

impl RaftLog for Storage {
    fn sync(&mut self) -> Result<()> {
        self.disk.save(&self.log);
        self.disk.sync();
        Ok(())
    }
    fn last_index(&self) -> u64 {
        self.log.last_index()
    }
    fn last_term(&self) -> u64 {
        self.log.last_term()
    }
    fn term_at(&self, index: u64) -> Option<u64> {
        self.log.term_at(index)
    }
    fn entry(&self, index: u64) -> Option<LogEntry> {
        self.log.entry(index)
    }
    fn append(&mut self, entries: &[LogEntry]) -> Result<()> {
        self.log.append(entries)
    }
    fn truncate(&mut self, from: u64) -> Result<()> {
        self.log.truncate(from)
    }
    fn hard_state(&self) -> HardState {
        self.log.hard_state()
    }
    fn set_hard_state(&mut self, state: HardState) -> Result<()> {
        self.log.set_hard_state(state)
    }
    fn snapshot_index(&self) -> u64 {
        self.log.snapshot_index()
    }
    fn snapshot(&self) -> Option<Snapshot> {
        self.log.snapshot()
    }
    fn apply_snapshot(&mut self, snapshot: &Snapshot) -> Result<()> {
        self.log.apply_snapshot(snapshot)
    }
}
