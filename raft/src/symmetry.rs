//! Symmetry: servers differ only in their ids, and no rule of Raft compares ids.
//!
//! A vote goes to the first candidate that asks, timing breaks ties, and a leader only counts the followers
//! that have an entry. So the model checker needs only one of the states that differ by a permutation of ids.
//!
//! That does not hold where a client names servers, or where a leader picks its successor among equally long
//! logs.
use alloc::{boxed::Box, sync::Arc};

use synod_protocol::{Names, Renamed, Shared, StateMachine};

use crate::{
    Body, Chunk, Config, Entry, Payload, Persistent, RaftMessage, Record, Server, Settings, Snapshot,
    SnapshotHead, SnapshotPiece, Timer, compaction::Compaction, follower_read::FollowerRead,
    install::Sending, leadership::Leadership, node::Role, read::Reads, transfer::Transfer,
};

impl<S: StateMachine> Renamed for Server<S> {
    fn renamed(&self, names: &Names) -> Self {
        Server {
            id: names.of(self.id),
            settings: Shared::new(self.settings.renamed(names)),
            persistent: self.persistent.renamed(names),
            role: self.role.renamed(names),
            replicated: self.replicated.clone(),
            members: Arc::new(self.members.renamed(names)),
            first_members: Arc::new(self.first_members.renamed(names)),
            expiry: self.expiry.clone(),
            follower_reads: self.follower_reads.renamed(names),
            large: self.large.renamed(names),
            compaction: self
                .compaction
                .map(|compaction| Compaction { caller: compaction.caller.renamed(names), ..compaction }),
            ..*self
        }
    }
}

impl Renamed for Settings {
    fn renamed(&self, names: &Names) -> Self {
        let mut settings = self.clone();
        for list in [&mut settings.members, &mut settings.spares] {
            for server in list.iter_mut() {
                *server = names.of(*server);
            }
            list.sort_unstable();
        }
        settings
    }
}

impl Renamed for Config {
    fn renamed(&self, names: &Names) -> Self {
        let mut config = self.clone();
        for member in &mut config.members {
            *member = names.of(*member);
        }
        config.members.sort_unstable();
        config
    }
}

impl<C: Clone> Renamed for Role<C> {
    fn renamed(&self, names: &Names) -> Self {
        match self {
            Role::Follower { leader } => Role::Follower { leader: leader.renamed(names) },
            Role::PreCandidate { granted } => Role::PreCandidate { granted: granted.renamed(names) },
            Role::Candidate { granted } => Role::Candidate { granted: granted.renamed(names) },
            Role::Leader(leadership) => Role::Leader(Box::new(leadership.renamed(names))),
        }
    }
}

impl<C: Clone> Renamed for Leadership<C> {
    fn renamed(&self, names: &Names) -> Self {
        Leadership {
            followers: self.followers.renamed(names),
            waiting: self.waiting.renamed(names),
            reads: self.reads.renamed(names),
            own_disk: self.own_disk.clone(),
            change: self.change.renamed(names),
            transfer: self.transfer.map(|transfer| Transfer {
                to: names.of(transfer.to),
                caller: transfer.caller.renamed(names),
            }),
            admissions: self
                .admissions
                .iter()
                .map(|(server, admission)| (names.of(*server), *admission))
                .collect(),
            ..*self
        }
    }
}

impl<C: Clone> Renamed for Reads<C> {
    fn renamed(&self, names: &Names) -> Self {
        let reads = |reads: &[(_, C)]| {
            reads.iter().map(|(caller, read)| (Renamed::renamed(caller, names), read.clone())).collect()
        };
        Reads { round: self.round, confirming: reads(&self.confirming), asked: reads(&self.asked) }
    }
}

impl<C: Clone> Renamed for Persistent<C> {
    fn renamed(&self, names: &Names) -> Self {
        let voted_for = self.voted_for.renamed(names);
        Persistent { current_term: self.current_term, voted_for, log: self.log.renamed(names) }
    }
}

impl<C: Clone> Renamed for Entry<C> {
    fn renamed(&self, names: &Names) -> Self {
        match &self.payload {
            Payload::Members(members) => {
                Entry { term: self.term, payload: Payload::Members(Arc::new(members.renamed(names))) }
            }
            _ => self.clone(),
        }
    }
}

pub(crate) fn all_renamed<T: Renamed>(list: &[T], names: &Names) -> Arc<[T]> {
    list.iter().map(|item| item.renamed(names)).collect()
}

impl Renamed for SnapshotHead {
    fn renamed(&self, names: &Names) -> Self {
        SnapshotHead { members: Arc::new(self.members.renamed(names)), ..*self }
    }
}

impl Renamed for Snapshot {
    fn renamed(&self, names: &Names) -> Self {
        Snapshot { head: Arc::new(self.head.renamed(names)), ..self.clone() }
    }
}

impl Renamed for Chunk {
    fn renamed(&self, names: &Names) -> Self {
        Chunk { head: Arc::new(self.head.renamed(names)), ..self.clone() }
    }
}

impl<C: Clone> Renamed for SnapshotPiece<C> {
    fn renamed(&self, names: &Names) -> Self {
        SnapshotPiece { head: Arc::new(self.head.renamed(names)), ..self.clone() }
    }
}

impl Renamed for Sending {
    fn renamed(&self, names: &Names) -> Self {
        Sending { snapshot: self.snapshot.renamed(names), ..*self }
    }
}

impl<C: Clone> Renamed for FollowerRead<C> {
    fn renamed(&self, names: &Names) -> Self {
        FollowerRead { caller: self.caller.renamed(names), ..self.clone() }
    }
}

impl<C: Clone> Renamed for Record<C> {
    fn renamed(&self, names: &Names) -> Self {
        match self {
            Record::Vote { current_term, voted_for } => {
                Record::Vote { current_term: *current_term, voted_for: voted_for.renamed(names) }
            }
            Record::Append { after, entries } => {
                Record::Append { after: *after, entries: all_renamed(entries, names) }
            }
            Record::Snapshot { snapshot, base } => {
                Record::Snapshot { snapshot: snapshot.renamed(names), base: *base }
            }
            Record::Chunk(chunk) => Record::Chunk(chunk.renamed(names)),
            Record::Admitted { .. } => self.clone(),
            Record::Piece(piece) => Record::Piece(piece.renamed(names)),
            Record::Pieces { pieces, base, piece_bytes } => {
                Record::Pieces { pieces: all_renamed(pieces, names), base: *base, piece_bytes: *piece_bytes }
            }
            Record::OwnPieces { head, piece_bytes, base } => Record::OwnPieces {
                head: Arc::new(head.renamed(names)),
                piece_bytes: *piece_bytes,
                base: *base,
            },
        }
    }
}

/// The sender and the receiver of a message are on its envelope.
impl<C: Clone> Renamed for RaftMessage<C> {
    fn renamed(&self, names: &Names) -> Self {
        let mut message = self.clone();
        match &mut message.body {
            Body::AppendEntries(append) => append.entries = all_renamed(&append.entries, names),
            Body::InstallSnapshot(chunk) => *chunk = chunk.renamed(names),
            Body::InstallPiece(piece) => *piece = piece.renamed(names),
            Body::ReadIndex { caller, .. } | Body::ReadIndexReply { caller, .. } => {
                *caller = caller.renamed(names)
            }
            _ => {}
        }
        message
    }
}

impl Renamed for Timer {
    fn renamed(&self, _: &Names) -> Self {
        *self
    }
}
