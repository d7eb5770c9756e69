//! Snapshots of a large state (dissertation §5.1.1): no step takes time in proportion to the state.
//!
//! | to | a server |
//! |---|---|
//! | take a snapshot | freezes a copy of the state, which shares its data, and cuts a few pieces in each step. One record ends the work, so a crash before it only loses time |
//! | send one | sends a piece in place of each chunk (`install.rs`) |
//! | install one | stores each piece, and adds it to a second state. The last piece exchanges the states |
//! | drop one | leaves that to the harness ([`Effects::discard`]) |
use alloc::{boxed::Box, sync::Arc, vec::Vec};
use core::{mem, ops::Range, time::Duration};

use synod_protocol::{Effects, Names, NodeId, Renamed, StateMachine};

use crate::{
    Body, Index, Log, Outcome, RaftEvent, Record, Server, SnapshotHead, SnapshotPiece, SnapshotRefusal, Term,
    Timer,
    node::Role,
    pieces::{Cutter, WholeState, add_piece, rebuilt},
    symmetry::all_renamed,
};

/// Taking a snapshot in pieces needs no encoding, so one is already due when the log exceeds a quarter of the
/// snapshot's size. This bounds the log's memory.
const SNAPSHOT_RATE: usize = 4;

/// The approximate size of a session in a snapshot.
const SESSION_BYTES: usize = 64;

/// The pause between two steps of a snapshot, in which the server handles clients and peers.
const PAUSE: Range<Duration> = Duration::ZERO..Duration::from_millis(2);

/// The volatile part of the work on snapshots in pieces.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct LargeState<S: StateMachine> {
    /// The snapshot that this server is taking.
    cutter: Option<Box<Cutter<S>>>,
    /// The state that the pieces received so far from the leader have built.
    arriving: Option<Box<WholeState<S>>>,
    /// Earlier snapshots that are still being sent to followers.
    superseded: Vec<Arc<[SnapshotPiece<S::Command>]>>,
}

impl<S: StateMachine> LargeState<S> {
    /// Rebuilds the state from the pieces on disk, so that a transfer resumes after a crash.
    pub(crate) fn at_boot(log: &Log<S::Command>) -> Self {
        LargeState { cutter: None, arriving: Self::arriving_in(log), superseded: Vec::new() }
    }

    fn arriving_in(log: &Log<S::Command>) -> Option<Box<WholeState<S>>> {
        if log.arriving().is_empty() {
            return None;
        }
        let state = rebuilt(log.arriving())
            .expect("State Machine Safety: a server stores only pieces that it can read");
        Some(Box::new(state))
    }

    /// Returns the piece at this offset of the snapshot up to `index`.
    pub(crate) fn piece<'a>(
        &'a self,
        log: &'a Log<S::Command>,
        index: Index,
        offset: usize,
    ) -> Option<&'a SnapshotPiece<S::Command>> {
        let mut snapshots = log.pieces().into_iter().chain(&self.superseded);
        let pieces = snapshots.find(|pieces| pieces[0].index() == index)?;
        let position = pieces.binary_search_by_key(&offset, |piece| piece.offset).ok()?;
        pieces.get(position)
    }
}

/// Taking a snapshot.
impl<S: StateMachine> Server<S> {
    /// Returns how many snapshots are due while clients write as much as the state holds.
    pub(crate) fn snapshot_rate(&self) -> usize {
        if self.log().pieces().is_some() { SNAPSHOT_RATE } else { 1 }
    }

    /// Returns the size of a piece, if the state is larger than one.
    pub(crate) fn piece_bytes(&self) -> Option<usize> {
        let sessions = self.replicated.sessions().len().saturating_mul(SESSION_BYTES);
        let size = self.replicated.size_in_pieces()?.saturating_add(sessions);
        self.settings.snapshot_piece_bytes.filter(|piece| size > *piece)
    }

    pub(crate) fn is_cutting(&self) -> bool {
        self.large.cutter.is_some()
    }

    /// Begins a snapshot of the current state. Entries that are applied before it is complete do not change
    /// its head.
    pub(crate) fn begin_pieces(&mut self, piece_bytes: usize, out: &mut Effects<Self>) {
        let index = self.last_applied;
        let last = self.log().up_to(index);
        let members = self.members_at(index).clone();
        let head = SnapshotHead { cluster: self.settings.cluster, last, members, bytes: 0, checksum: 0 };
        let frozen = (self.replicated.clone(), self.expiry.clone());
        self.large.cutter = Some(Box::new(Cutter::new(head, frozen, piece_bytes)));
        out.set_timer(Timer::Snapshot, PAUSE);
    }

    /// Cuts as many pieces in one step as may be in flight to a follower.
    ///
    /// Spec: RaftSnapshots!TakeSnapshot · §7
    pub(crate) fn cut_pieces(&mut self, out: &mut Effects<Self>) {
        let Some(mut cutter) = self.large.cutter.take() else { return };
        let index = cutter.head.last.last_log_index;

        if index <= self.log().snapshot_index() {
            // The leader's snapshot was installed meanwhile, and this one would roll the server back.
        } else if cutter.cut(self.settings.max_appends_in_flight).is_none() {
            self.fail_snapshot(index, out);
        } else if cutter.is_done() {
            let pieces = cutter.pieces();
            // The log is compacted up to `base`. A leader keeps some entries before the snapshot's end for
            // followers that lack them.
            let base = self.first_needed().min(index);
            out.note(RaftEvent::TookSnapshot { index, base, bytes: pieces[0].head.bytes });
            self.keep_what_is_being_sent(out);
            let piece_bytes = Some(cutter.piece_bytes);
            self.persistent.write(Record::Pieces { pieces, base, piece_bytes }, out);
            self.free_abandoned_state(out);
        } else {
            self.large.cutter = Some(cutter);
            return out.set_timer(Timer::Snapshot, PAUSE);
        }

        out.discard(Arc::new(cutter));
        self.plan_snapshot(out);
    }

    /// Keeps the snapshot that is about to be replaced, if it is still being sent. Otherwise no transfer
    /// would finish under load.
    pub(crate) fn keep_what_is_being_sent(&mut self, out: &mut Effects<Self>) {
        let is_being_sent = |index| {
            let Role::Leader(leadership) = &self.role else { return false };
            let mut transfers =
                leadership.followers.iter().filter_map(|(_, progress)| progress.sending.as_ref());
            transfers.any(|sending| sending.snapshot.index() == index)
        };

        let superseded = &mut self.large.superseded;
        superseded.extend(self.persistent.log.pieces().cloned());
        for pieces in superseded.extract_if(.., |pieces| !is_being_sent(pieces[0].index())) {
            out.discard(Arc::new(pieces));
        }
    }
}

/// Installing a snapshot. The rules are those of `install.rs`.
impl<S: StateMachine> Server<S> {
    /// Spec: RaftSnapshots!HandleChunk · §7
    pub(crate) fn on_install_piece(
        &mut self,
        from: NodeId,
        term: Term,
        piece: &SnapshotPiece<S::Command>,
        out: &mut Effects<Self>,
    ) {
        let SnapshotPiece { ref head, offset, end, .. } = *piece;
        if !head.is_well_formed(term) || offset > end || end > head.bytes {
            return out.note(RaftEvent::IgnoredNonsense { from });
        }

        let index = piece.index();
        let reply = |outcome| Body::AppendEntriesReply { round: 0, outcome };
        out.note(RaftEvent::HandledChunk { term: self.current_term(), leader: from, index });
        if term < self.current_term() {
            return self.send(from, reply(Outcome::StaleTerm), out);
        }
        self.follow(from, out);

        // The log already covers the snapshot, so installing it could drop acknowledged entries.
        if index <= self.commit_index || self.log().has(head.last) {
            out.note(RaftEvent::IgnoredSnapshot { from, index, why: SnapshotRefusal::OlderThanTheLog });
            return self.send(from, reply(Outcome::Matched { index }), out);
        }

        // Only the next piece in order is stored. Any other, or an empty one, just gets the progress report.
        if offset == self.log().received_in_pieces(head) && !piece.is_question() {
            if self.add_arriving(piece, out).is_none() {
                return out.note(RaftEvent::IgnoredSnapshot { from, index, why: SnapshotRefusal::Damaged });
            }
            if end == head.bytes {
                self.install_pieces(from, piece, out);
                self.send(from, reply(Outcome::Matched { index }), out);
                return self.answer_follower_reads(out);
            }
            self.persistent.write(Record::Piece(piece.clone()), out);
        }

        let received = self.log().received_in_pieces(head);
        self.send(from, Body::InstallSnapshotReply { index, end, received }, out);
    }

    /// Frees the partly built state after a chunk or a later snapshot has made the log drop the received
    /// pieces.
    pub(crate) fn free_abandoned_state(&mut self, out: &mut Effects<Self>) {
        if self.log().arriving().is_empty()
            && let Some(state) = self.large.arriving.take()
        {
            out.discard(Arc::new(state));
        }
    }

    /// Adds a received piece; a first piece begins a new state. Returns `None`, and changes nothing, if the
    /// piece is damaged.
    fn add_arriving(&mut self, piece: &SnapshotPiece<S::Command>, out: &mut Effects<Self>) -> Option<()> {
        if piece.offset > 0 {
            return add_piece(self.large.arriving.as_deref_mut()?, piece);
        }
        let begun = Box::new(rebuilt(core::slice::from_ref(piece))?);
        out.discard(Arc::new(self.large.arriving.replace(begun)));
        Some(())
    }

    /// Spec: RaftSnapshots!InstallSnapshot · §7
    fn install_pieces(&mut self, leader: NodeId, last: &SnapshotPiece<S::Command>, out: &mut Effects<Self>) {
        let index = last.index();
        assert!(index > self.commit_index, "State Machine Safety: a snapshot takes back no committed entry");
        let pieces = Arc::from([last.clone()]);
        let state = self.large.arriving.take().expect("State Machine Safety: the last piece was just added");

        out.note(RaftEvent::InstalledSnapshot { term: self.current_term(), leader, index });
        self.persistent.write(Record::Pieces { pieces, base: index, piece_bytes: None }, out);
        // After a snapshot of one piece, the log may still hold the beginning of a later one.
        self.large.arriving = LargeState::<S>::arriving_in(self.log());

        out.discard(Arc::new((mem::take(&mut self.replicated), mem::take(&mut self.large.superseded))));
        self.restore(*state);
        self.arm_session_timeout(out);
        self.adopt_members();
    }
}

impl<S: StateMachine> Renamed for LargeState<S> {
    fn renamed(&self, names: &Names) -> Self {
        let mut renamed = self.clone();
        if let Some(cutter) = &mut renamed.cutter {
            cutter.head = cutter.head.renamed(names);
        }
        for pieces in &mut renamed.superseded {
            *pieces = all_renamed(pieces, names);
        }
        renamed
    }
}
