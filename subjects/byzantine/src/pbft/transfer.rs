//! State transfer (§4.3). A replica below the stable checkpoint fetches that state in pieces.
//!
//! Each piece comes with a Merkle proof against the digest that a quorum has signed. A Byzantine node's piece
//! is therefore refused at once, and the pieces may come from different replicas.
//!
//! Under load, later checkpoints become stable during a transfer. Three rules make it end all the same, and
//! in time to follow the log:
//!
//! 1. A replica that tells another of its checkpoint keeps that state, until the other sends its next status.
//! 2. A replica whose transfer moves sends no status, and takes no later checkpoint.
//! 3. One request fetches many pieces.
//!
//! A Byzantine node could misuse the second rule by sending pieces slowly. So each source has a time limit,
//! which doubles whenever one runs out.
use alloc::{collections::BTreeMap, string::String, vec::Vec};
use core::mem;

use synod_protocol::{NodeId, Shared, StateMachine};

use super::{
    Event, Invalid, Message, Piece, Record, Replica, Status,
    checkpoint::{restored, state_digest},
    node::Out,
};
use crate::merkle::{Tree, leaf_hash, verify_inclusion};

/// The answer to one request has about this many bytes, in at most this many pieces.
const FETCH_BYTES: u32 = 2 << 20;
const MAX_PIECES_PER_FETCH: u32 = 256;

/// The first source of a transfer has this many ticks of the status timer.
const FIRST_TIME_LIMIT: u64 = 8;

/// The transfer of the stable checkpoint, while the replica lacks its state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Fetching {
    /// The replica that is asked for pieces.
    source: NodeId,
    /// The ticks since the source was chosen, the tick of its last piece, and the ticks that it may take.
    ticks: u64,
    answered_at: Option<u64>,
    time_limit: u64,
    /// The verified pieces up to the first gap, and those that have overtaken a missing one.
    pieces: Vec<String>,
    ahead: BTreeMap<u64, String>,
    /// The index after the pieces that were last asked for.
    asked_until: u64,
}

/// The number of a checkpoint, its Merkle tree and its pieces.
pub(super) type Offer = (u64, Shared<Tree>, Shared<Vec<String>>);

#[derive(PartialEq, Eq)]
pub(super) enum Transfer {
    Moving,
    Stalled,
}

impl Fetching {
    pub(super) fn from(source: NodeId) -> Fetching {
        let pieces = Vec::new();
        let ahead = BTreeMap::new();
        Fetching {
            source,
            ticks: 0,
            answered_at: None,
            time_limit: FIRST_TIME_LIMIT,
            pieces,
            ahead,
            asked_until: 0,
        }
    }

    /// Only the source may name a later checkpoint, and only instead of sending pieces. Otherwise a Byzantine
    /// node could restart the transfer for ever.
    pub(super) fn may_start_again(&self, from: NodeId) -> bool {
        from == self.source && self.answered_at.is_none()
    }

    /// Returns whether a source has run out of time.
    pub(super) fn is_slow(&self) -> bool {
        self.time_limit > FIRST_TIME_LIMIT
    }
}

/// The side that fetches.
impl<S: StateMachine> Replica<S> {
    pub(super) fn lacks_state(&self) -> bool {
        self.executed < self.disk.low_mark()
    }

    /// Discards the pieces fetched so far, and requests the current stable checkpoint if the replica lacks
    /// its state.
    pub(super) fn fetch_anew(&mut self, out: &mut Out<S>) {
        self.fetching.pieces.clear();
        self.fetching.ahead.clear();
        self.fetching.answered_at = None;
        if self.lacks_state() {
            self.fetch(out);
        }
    }

    /// Handles a tick of the status timer during a transfer. After one tick without a piece, it repeats the
    /// request. If the source stays silent or runs out of time, it asks the next replica, because the source
    /// may be down, behind, or a Byzantine node.
    pub(super) fn fetch_again(&mut self, out: &mut Out<S>) -> Transfer {
        let Fetching { source, ticks, answered_at, time_limit, .. } = &mut self.fetching;
        let silence = answered_at.map(|tick| *ticks - tick);
        *ticks += 1;
        match silence {
            _ if *ticks >= *time_limit => *time_limit = time_limit.saturating_mul(2),
            Some(0) => return Transfer::Moving,
            Some(1) => {
                self.fetch(out);
                return Transfer::Moving;
            }
            _ => {}
        }
        let next = |node: NodeId| NodeId(node.0 % self.config.replicas + 1);
        *source = if next(*source) == self.id { next(self.id) } else { next(*source) };
        *ticks = 0;
        *answered_at = None;
        self.fetch(out);
        Transfer::Stalled
    }

    fn fetch(&mut self, out: &mut Out<S>) {
        let index = self.fetching.pieces.len() as u64;
        self.fetching.asked_until = index.saturating_add(self.pieces_per_fetch(out));
        out.send(self.fetching.source, Message::Fetch { seq: self.disk.low_mark(), index });
    }

    fn pieces_per_fetch(&self, out: &Out<S>) -> u64 {
        let default = (FETCH_BYTES / self.config.piece_bytes.max(1)).clamp(1, MAX_PIECES_PER_FETCH);
        out.threshold("pieces_per_fetch", default as usize) as u64
    }

    /// Spec: Pbft!Install
    pub(super) fn on_piece(&mut self, from: NodeId, piece: &Piece, out: &mut Out<S>) -> Result<(), Invalid> {
        let Piece { seq, index, count, root, ref proof, ref text } = *piece;
        let is_missing =
            index >= self.fetching.pieces.len() as u64 && !self.fetching.ahead.contains_key(&index);
        let is_wanted = self.lacks_state() && seq == self.disk.low_mark() && is_missing;
        let Some(digest) = self.disk.stable.as_ref().filter(|_| is_wanted).map(|stable| stable.vote.digest)
        else {
            return Ok(());
        };

        Invalid::Digest.unless(state_digest(count, root) == digest)?;
        Invalid::Digest.unless(verify_inclusion(leaf_hash(text.as_bytes()), index, count, proof, root))?;

        let Fetching { source, ticks, answered_at, pieces, ahead, asked_until, .. } = &mut self.fetching;
        if from == *source {
            *answered_at = Some(*ticks);
        }
        ahead.insert(index, text.clone());
        while let Some(next) = ahead.remove(&(pieces.len() as u64)) {
            pieces.push(next);
        }

        if (pieces.len() as u64) < count {
            if pieces.len() as u64 >= *asked_until {
                self.fetch(out);
            }
            return Ok(());
        }

        let pieces = mem::take(pieces);
        self.state = restored(&pieces).ok_or(Invalid::Malformed)?;
        self.executed = seq;
        // Keeps the checkpoint's Merkle tree, so that this replica can serve the pieces to others.
        self.plant_tree(seq, &pieces);
        out.note(Event::Installed { seq, digest, pieces: count });
        self.disk.write(Record::Checkpointed(seq, Shared::new(pieces)), out);
        self.forget_executed_requests();

        self.fetching = Fetching::from(self.fetching.source);
        self.follow_low_mark(out);
        // By the next tick, the others may have cut the batches after this state from their logs.
        self.execute(out);
        self.send_to_others(&Message::Status(self.status()), out);
        Ok(())
    }
}

/// The side that has the state.
impl<S: StateMachine> Replica<S> {
    /// Keeps the state that the other replica is about to fetch, if it needs one.
    pub(super) fn offer_state(&mut self, to: NodeId, theirs: Status) {
        let seq = self.disk.low_mark();
        if theirs.executed < seq
            && let Some(tree) = self.trees.get(&seq)
            && let Some(pieces) = self.disk.checkpoints.get(&seq)
        {
            self.offered.insert(to, (seq, tree.clone(), pieces.clone()));
        } else {
            self.offered.remove(&to);
        }
    }

    pub(super) fn on_fetch(&self, from: NodeId, seq: u64, first: u64, out: &mut Out<S>) {
        let offered =
            self.offered.get(&from).filter(|it| it.0 == seq).map(|(_, tree, pieces)| (tree, pieces));
        let Some((tree, pieces)) = self.trees.get(&seq).zip(self.disk.checkpoints.get(&seq)).or(offered)
        else {
            return;
        };
        for index in first..first.saturating_add(self.pieces_per_fetch(out)) {
            let Some(proof) = tree.inclusion_proof(index) else { return };
            let count = tree.size();
            let root = tree.root();
            let text = pieces[index as usize].clone();
            out.send(from, Message::Piece(Piece { seq, index, count, root, proof, text }));
        }
    }
}
