//! InstallSnapshot (§7, Figure 13): a follower that lacks entries which the leader has dropped gets its
//! snapshot, in chunks.
//!
//! The follower writes each chunk to its disk, and always replies with the number of bytes that it has. The
//! leader begins with an empty chunk, and continues from the reply. So the transfer resumes after a crash of
//! either side, and an unresponsive follower is sent no data.
use alloc::{string::String, sync::Arc, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Effects, NodeId, Shared, StateMachine};

use crate::{
    Body, Index, Outcome, RaftEvent, Record, Server, Snapshot, SnapshotHead, SnapshotPiece, SnapshotRefusal,
    Term, node::Role,
};

/// A part of a snapshot's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Chunk {
    /// The metadata of the whole snapshot.
    pub head: Arc<SnapshotHead>,
    /// The position of `data` in the state, in bytes (Figure 13).
    pub offset: usize,
    /// The state's JSON text from `offset` on. It is empty if the leader only asks how much the follower has.
    pub data: Shared<String>,
}

impl Chunk {
    /// Returns the offset of the chunk that follows it.
    pub fn end(&self) -> usize {
        self.offset.saturating_add(self.data.len())
    }

    /// Returns whether a correct leader of this term could have sent the chunk.
    fn is_well_formed(&self, term: Term) -> bool {
        self.head.is_well_formed(term) && self.end() <= self.head.bytes
    }
}

/// The snapshot that a leader is sending to one follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Sending {
    pub(crate) snapshot: Snapshot,
    /// Where the last chunk ended.
    pub(crate) sent: usize,
    /// Whether a heartbeat has asked for the follower's progress since that chunk was sent. Only then is a
    /// chunk retransmitted, so that duplicate replies do not multiply chunks.
    pub(crate) is_in_doubt: bool,
}

/// The leader's side.
impl<S: StateMachine> Server<S> {
    /// Asks how much of the snapshot the follower has. If the log has been compacted past the snapshot in
    /// transfer, the transfer restarts with the latest one.
    pub(crate) fn ask_about_snapshot(&mut self, follower: NodeId, out: &mut Effects<Self>) {
        let (term, log) = (self.current_term(), &self.persistent.log);
        let Role::Leader(leadership) = &mut self.role else { return };
        let (Some(progress), Some(latest)) = (leadership.followers.get_mut(follower), log.snapshot()) else {
            return;
        };

        // A snapshot that ends before the log begins is useless: the entries after it are gone.
        progress.sending.take_if(|sending| sending.snapshot.index() < log.base());
        let sending = progress.sending.get_or_insert_with(|| {
            out.note(RaftEvent::OfferedSnapshot { term, follower, index: latest.index() });
            Sending { snapshot: latest.clone(), sent: 0, is_in_doubt: false }
        });

        sending.is_in_doubt = true;
        let question = if sending.snapshot.is_in_pieces() {
            Body::InstallPiece(SnapshotPiece::question(sending.snapshot.head.clone(), sending.sent))
        } else {
            Body::InstallSnapshot(sending.chunk(sending.sent, 0))
        };
        self.send_chunk(follower, question, out);
    }

    /// Handles a reply: the follower has `received` bytes, after a chunk that ended at `end`.
    pub(crate) fn on_install_snapshot_reply(
        &mut self,
        from: NodeId,
        term: Term,
        index: Index,
        end: usize,
        received: usize,
        out: &mut Effects<Self>,
    ) {
        let is_current = term == self.current_term();
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(sending) = leadership.followers.get_mut(from).and_then(|progress| progress.sending.as_mut())
        else {
            return;
        };

        // Only the reply to the last chunk counts. A lost chunk is resent only after a heartbeat.
        let is_latest = is_current && (index, end) == (sending.snapshot.index(), sending.sent);
        if !is_latest || (received < end && !sending.is_in_doubt) {
            return;
        }

        // The transfer continues where the follower's data ends.
        let state = &sending.snapshot.state;
        let (sent, next) = if let Some(piece) = self.large.piece(&self.persistent.log, index, received) {
            (piece.end, Body::InstallPiece(piece.clone()))
        } else if received < state.len() && state.is_char_boundary(received) {
            let chunk = sending.chunk(received, self.settings.max_bytes_per_message.unwrap_or(usize::MAX));
            (chunk.end(), Body::InstallSnapshot(chunk))
        } else {
            return out.note(RaftEvent::IgnoredNonsense { from });
        };

        sending.sent = sent;
        sending.is_in_doubt = false;
        self.send_chunk(from, next, out);
    }

    /// Spec: RaftSnapshots!SendSnapshot · §7
    fn send_chunk(&self, follower: NodeId, chunk: Body<S::Command>, out: &mut Effects<Self>) {
        self.send_as_leader(follower, chunk, out);
    }
}

impl Sending {
    /// Returns `bytes` bytes from `offset`, extended to the next character boundary.
    fn chunk(&self, offset: usize, bytes: usize) -> Chunk {
        let rest = &self.snapshot.state[offset..];
        let data = Shared::new(rest[..rest.ceil_char_boundary(bytes)].into());
        Chunk { head: self.snapshot.head.clone(), offset, data }
    }
}

/// The follower's side. Its last reply is an AppendEntries reply, because its log now matches the leader's up
/// to the snapshot.
impl<S: StateMachine> Server<S> {
    /// Spec: RaftSnapshots!HandleChunk · §7
    pub(crate) fn on_install_snapshot(
        &mut self,
        from: NodeId,
        term: Term,
        chunk: &Chunk,
        out: &mut Effects<Self>,
    ) {
        if !chunk.is_well_formed(term) {
            return out.note(RaftEvent::IgnoredNonsense { from });
        }

        let (index, end) = (chunk.head.last.last_log_index, chunk.end());
        out.note(RaftEvent::HandledChunk { term: self.current_term(), leader: from, index });
        if term < self.current_term() {
            return self.send(from, Body::AppendEntriesReply { round: 0, outcome: Outcome::StaleTerm }, out);
        }
        self.follow(from, out);

        // Rule 6 of Figure 13: installing a snapshot of a prefix of the log would drop entries that were
        // acknowledged.
        if index <= self.commit_index || self.log().has(chunk.head.last) {
            out.note(RaftEvent::IgnoredSnapshot { from, index, why: SnapshotRefusal::OlderThanTheLog });
            return self.send(
                from,
                Body::AppendEntriesReply { round: 0, outcome: Outcome::Matched { index } },
                out,
            );
        }

        // Only the next chunk in order is stored. Any other, or an empty one, just gets the progress report.
        if chunk.offset == self.log().received(&chunk.head) && !chunk.data.is_empty() {
            if end == chunk.head.bytes {
                return self.install(from, chunk, out);
            }
            self.persistent.write(Record::Chunk(chunk.clone()), out);
            self.free_abandoned_state(out);
        }

        self.send(
            from,
            Body::InstallSnapshotReply { index, end, received: self.log().received(&chunk.head) },
            out,
        );
    }

    /// Rules 7 and 8 of Figure 13: the snapshot replaces the whole log, the state machine and the members, in
    /// one record.
    ///
    /// Spec: RaftSnapshots!InstallSnapshot · §7
    fn install(&mut self, leader: NodeId, last: &Chunk, out: &mut Effects<Self>) {
        let parts: Vec<&str> =
            self.log().chunks(&last.head).iter().chain([last]).map(|chunk| chunk.data.as_str()).collect();
        let snapshot = Snapshot { head: last.head.clone(), state: Shared::new(parts.concat()) };
        let index = snapshot.index();
        let Some(state) = snapshot.read() else {
            out.note(RaftEvent::IgnoredSnapshot { from: leader, index, why: SnapshotRefusal::Damaged });
            // Any of the chunks may be the damaged one, so the transfer starts over when the leader next
            // asks.
            let nothing = Chunk { head: snapshot.head, offset: 0, data: Shared::new(String::new()) };
            self.persistent.write(Record::Chunk(nothing), out);
            return self.free_abandoned_state(out);
        };

        out.note(RaftEvent::InstalledSnapshot { term: self.current_term(), leader, index });
        self.persistent.write(Record::Snapshot { snapshot, base: index }, out);
        self.free_abandoned_state(out);
        self.restore(state);
        // The snapshot may cover an entry that expired sessions a moment ago.
        self.arm_session_timeout(out);
        self.adopt_members();

        self.send(leader, Body::AppendEntriesReply { round: 0, outcome: Outcome::Matched { index } }, out);
        self.answer_follower_reads(out);
    }
}
