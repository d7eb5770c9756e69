//! A snapshot in pieces: the commands that rebuild the state machine, and then the sessions.
//!
//! The commands share their values with the state and with the log, so the snapshot takes little memory.
//! Nothing is encoded before a piece goes to a disk or to a follower. `large_state.rs` takes and installs
//! such snapshots.
use alloc::{string::String, sync::Arc, vec::Vec};
use core::hash::Hasher;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Data, Digest, Replicated, Shared, StateMachine, fill_piece};
use synod_protocol_codec as codec;

use crate::{Index, Log, Payload, Record, SnapshotHead, sessions::Expiry};

/// A part of a snapshot. It is to a large state what a [`Chunk`](crate::Chunk) is to a small one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub struct SnapshotPiece<C> {
    /// The metadata of the whole snapshot.
    pub head: Arc<SnapshotHead>,
    /// The total weight of the pieces before this one.
    pub offset: usize,
    /// The offset of the next piece.
    pub end: usize,
    /// The part of the state between the two offsets.
    pub content: PieceContent<C>,
}

/// The data in a [`SnapshotPiece`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "C: Data")]
pub enum PieceContent<C> {
    /// The next commands from [`StateMachine::commands_after`].
    Commands(Arc<[C]>),
    /// Some sessions, as JSON: logs and messages do not know the type of a session's output.
    Sessions(Shared<String>),
}

impl<C> SnapshotPiece<C> {
    /// Returns the last entry that its snapshot replaces.
    pub fn index(&self) -> Index {
        self.head.last.last_log_index
    }

    /// Returns an empty piece, which asks how much the follower has.
    pub(crate) fn question(head: Arc<SnapshotHead>, offset: usize) -> Self {
        SnapshotPiece { head, offset, end: offset, content: PieceContent::Commands(Arc::default()) }
    }

    /// Returns whether this piece is empty, and only asks how much the follower has.
    pub fn is_question(&self) -> bool {
        self.offset == self.end
    }
}

/// The complete state in a snapshot.
pub(crate) type WholeState<S> = (Replicated<S>, Expiry);

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(bound = "O: Data")]
struct SomeSessions<O> {
    sessions: Vec<(ClientId, u64, O)>,
    expiry: Expiry,
}

/// Cuts a copy of the state into pieces, one at a time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Cutter<S: StateMachine> {
    /// The snapshot's metadata. `pieces` fills in the size and the checksum when all pieces are cut.
    pub(crate) head: SnapshotHead,
    state: WholeState<S>,
    pub(crate) piece_bytes: usize,
    /// The weight and the content of each piece so far.
    cut: Vec<(usize, PieceContent<S::Command>)>,
    next: NextPiece<S::Command>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum NextPiece<C> {
    Commands {
        after: Option<C>,
    },
    /// `calls` counts the calls of the [`Expiry`] that are in earlier pieces.
    Sessions {
        after: Option<ClientId>,
        calls: usize,
    },
    None,
}

impl<S: StateMachine> Cutter<S> {
    pub(crate) fn new(head: SnapshotHead, state: WholeState<S>, piece_bytes: usize) -> Self {
        Cutter { head, state, piece_bytes, cut: Vec::new(), next: NextPiece::Commands { after: None } }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.next == NextPiece::None
    }

    /// Cuts at most `pieces` pieces. Returns `None` if a session does not survive a round trip through its
    /// encoding.
    pub(crate) fn cut(&mut self, pieces: usize) -> Option<()> {
        let until = self.cut.len().saturating_add(pieces);
        while self.cut.len() < until {
            self.next = match self.next.clone() {
                NextPiece::Commands { after } => self.cut_commands(after.as_ref()),
                NextPiece::Sessions { after, calls } => self.cut_sessions(after, calls)?,
                NextPiece::None => break,
            };
        }
        Some(())
    }

    fn cut_commands(&mut self, after: Option<&S::Command>) -> NextPiece<S::Command> {
        let (replicated, _) = &self.state;
        let rest = replicated.state_machine().commands_after(after);
        let (commands, bytes) = fill_piece(rest, self.piece_bytes);
        let Some(last) = commands.last().cloned() else {
            return NextPiece::Sessions { after: None, calls: 0 };
        };
        self.cut.push((bytes, PieceContent::Commands(commands.into())));
        NextPiece::Commands { after: Some(last) }
    }

    fn cut_sessions(&mut self, after: Option<ClientId>, calls_cut: usize) -> Option<NextPiece<S::Command>> {
        let (replicated, expiry) = &self.state;
        let rest =
            replicated.sessions_after(after).map(|(client, number, output)| (client, number, output.clone()));
        let (sessions, _) = fill_piece(rest, self.piece_bytes);
        let (calls, _) = fill_piece(expiry.calls[calls_cut..].iter().copied(), self.piece_bytes);
        let after = sessions.last().map(|(client, ..)| *client).or(after);
        let calls_cut = calls_cut + calls.len();

        let some = SomeSessions { sessions, expiry: Expiry { calls, ..*expiry } };
        let json = codec::to_text(&some).ok()?;
        self.cut.push((json.len(), PieceContent::Sessions(Shared::new(json))));

        let is_last = calls_cut == expiry.calls.len() && replicated.sessions_after(after).next().is_none();
        Some(if is_last { NextPiece::None } else { NextPiece::Sessions { after, calls: calls_cut } })
    }

    /// Returns the pieces. Servers that cut the same state in the same places have equal heads, so one can
    /// continue another's transfer.
    pub(crate) fn pieces(&self) -> Arc<[SnapshotPiece<S::Command>]> {
        // The checksum covers only the sizes of the pieces, and not their content.
        let mut digest = Digest::new(0);
        for (bytes, _) in &self.cut {
            digest.write_usize(*bytes);
        }
        let bytes = self.cut.iter().map(|(bytes, _)| bytes).sum();
        let checksum = digest.finish();
        let head = Arc::new(SnapshotHead { bytes, checksum, ..self.head.clone() });

        let mut pieces = Vec::with_capacity(self.cut.len());
        let mut offset = 0;
        for (bytes, content) in &self.cut {
            let end = offset + bytes;
            pieces.push(SnapshotPiece { head: head.clone(), offset, end, content: content.clone() });
            offset = end;
        }
        pieces.into()
    }
}

/// Adds a piece to the state that the pieces before it have built. `None`: the piece is damaged, and the
/// state is unchanged.
pub(crate) fn add_piece<S: StateMachine>(
    state: &mut WholeState<S>,
    piece: &SnapshotPiece<S::Command>,
) -> Option<()> {
    let (replicated, expiry) = state;
    match &piece.content {
        PieceContent::Commands(commands) => {
            for command in commands.iter() {
                replicated.rebuild(command);
            }
        }
        PieceContent::Sessions(json) => {
            let some: SomeSessions<S::Output> = codec::from_text_strictly(json).ok()?;
            for (client, number, output) in some.sessions {
                replicated.rebuild_session(client, number, output);
            }
            expiry.calls.extend(some.expiry.calls);
            expiry.expired_up_to = some.expiry.expired_up_to;
        }
    }
    Some(())
}

/// Says why a piece's sessions do not fit the state machine, if so.
pub(crate) fn check_sessions<S: StateMachine>(piece: &SnapshotPiece<S::Command>) -> Result<(), String> {
    let PieceContent::Sessions(json) = &piece.content else { return Ok(()) };
    codec::from_text_strictly::<SomeSessions<S::Output>>(json).map(drop)
}

pub(crate) fn rebuilt<S: StateMachine>(pieces: &[SnapshotPiece<S::Command>]) -> Option<WholeState<S>> {
    let mut state = WholeState::<S>::default();
    for piece in pieces {
        add_piece(&mut state, piece)?;
    }
    Some(state)
}

impl<C: Data> Log<C> {
    /// Returns the state before the log's entries, or `None` if the snapshot is damaged or belongs to another
    /// state machine.
    pub(crate) fn read_snapshot<S: StateMachine<Command = C>>(&self) -> Option<WholeState<S>> {
        match (self.pieces(), self.snapshot()) {
            (Some(pieces), _) => rebuilt(pieces),
            (None, Some(snapshot)) => snapshot.read(),
            (None, None) => Some(WholeState::<S>::default()),
        }
    }
}

/// Returns the short form of a server's own snapshot. The pieces can be recomputed from the previous snapshot
/// and the log, so they need not be written to disk.
pub(crate) fn shortened<C>(record: &Record<C>) -> Option<Record<C>> {
    let Record::Pieces { pieces, base, piece_bytes } = record else { return None };
    Some(Record::OwnPieces { head: pieces.first()?.head.clone(), piece_bytes: (*piece_bytes)?, base: *base })
}

/// Recomputes the pieces of a [`Record::OwnPieces`], by replaying the log that precedes the record.
pub(crate) fn expanded<S: StateMachine>(
    log: &Log<S::Command>,
    record: &Record<S::Command>,
) -> Option<Record<S::Command>> {
    let Record::OwnPieces { head, piece_bytes, base } = record else { return None };
    if !log.has(head.last) || head.last.last_log_index < log.snapshot_index() {
        return None;
    }

    let (mut replicated, mut expiry) = log.read_snapshot::<S>()?;
    for entry in log.slice(log.snapshot_index(), head.last.last_log_index) {
        match &entry.payload {
            Payload::Command { client, number, command } => {
                expiry.apply(&mut replicated, *client, *number, command);
            }
            Payload::ExpireSessions => {
                expiry.expire(&mut replicated);
            }
            Payload::NoOp | Payload::Members(_) => {}
        }
    }

    let mut cutter = Cutter::new(SnapshotHead::clone(head), (replicated, expiry), *piece_bytes);
    cutter.cut(usize::MAX)?;
    Some(Record::Pieces { pieces: cutter.pieces(), base: *base, piece_bytes: Some(*piece_bytes) })
}
