//! Garbage collection (§4.3): checkpoints, and the water marks that follow them.
//!
//! A replica writes its state as JSON, and splits it into pieces under a Merkle tree, so that state transfer
//! can verify each piece. The latest stable checkpoint sets the low water mark, and a replica that has not
//! executed up to that mark must fetch the state.
use alloc::{string::String, vec::Vec};

use synod_protocol::{NodeId, Replicated, Shared, StateMachine};

use super::{Certificate, Event, Invalid, Phase, Record, Replica, Vote, node::Out, transfer::Fetching};
use crate::merkle::{Hash, Tree};

/// The digest of a state covers the number of its pieces, because a Merkle proof does not.
pub(super) fn state_digest(count: u64, root: Hash) -> Hash {
    Hash::of(&[b"state:", &count.to_be_bytes(), &root.0])
}

impl<S: StateMachine> Replica<S> {
    /// Persists the state, with its sessions, and then votes for the checkpoint. Others will truncate their
    /// logs because of this vote, so the state must survive a crash.
    ///
    /// Spec: Pbft!Checkpoint
    pub(super) fn take_checkpoint(&mut self, out: &mut Out<S>) {
        let json = serde_json::to_string(&self.state.image()).expect("a snapshot can be written as JSON");
        let mut pieces = Vec::new();
        let mut rest = json.as_str();
        while !rest.is_empty() {
            let (piece, after) = rest.split_at(rest.ceil_char_boundary(self.config.piece_bytes as usize));
            pieces.push(String::from(piece));
            rest = after;
        }
        let vote = self.plant_tree(self.executed, &pieces);
        out.note(Event::Checkpointed { seq: vote.seq, digest: vote.digest });
        self.disk.write(Record::Checkpointed(vote.seq, Shared::new(pieces)), out);
        self.cast(vote, out);
        self.try_to_stabilize(vote.seq, out);
    }

    /// Keeps the Merkle tree of a checkpoint, and returns the vote for that checkpoint.
    pub(super) fn plant_tree(&mut self, seq: u64, pieces: &[String]) -> Vote {
        let tree = Tree::new(pieces);
        let digest = state_digest(tree.size(), tree.root());
        self.trees.insert(seq, Shared::new(tree));
        Vote { phase: Phase::Checkpoint, view: 0, seq, digest }
    }

    /// A checkpoint is stable once a quorum vouches for it. A replica that is only a little behind waits for
    /// its own vote, because executing the rest of its log is cheaper than state transfer.
    pub(super) fn try_to_stabilize(&mut self, seq: u64, out: &mut Out<S>) {
        let own = self.votes.get(&(seq, Phase::Checkpoint, self.id));
        if let Some(certificate) = own.and_then(|own| self.certificate(own.body)) {
            self.stabilize(certificate, out);
        }
    }

    /// Takes a stable checkpoint from a replica that has answered this one's status. That replica keeps the
    /// state for it.
    pub(super) fn on_stable(
        &mut self,
        from: NodeId,
        certificate: &Certificate,
        out: &mut Out<S>,
    ) -> Result<(), Invalid> {
        // Raising the low water mark restarts a running state transfer. Only the source of that transfer may
        // cause this, and only before it has sent a piece. Otherwise a Byzantine node could restart the
        // transfer for ever.
        let may_move = !self.lacks_state() || self.fetching.may_start_again(from);
        if certificate.vote.seq > self.disk.low_mark() && may_move {
            Invalid::Malformed.unless(certificate.vote.phase == Phase::Checkpoint)?;
            certificate.verify(&self.config, out)?;
            if !self.lacks_state() {
                self.fetching = Fetching::from(from);
            }
            self.stabilize(certificate.clone(), out);
        }
        Ok(())
    }

    /// Spec: Pbft!Stabilize
    fn stabilize(&mut self, certificate: Certificate, out: &mut Out<S>) {
        out.note(Event::Stabilized { seq: certificate.vote.seq, digest: certificate.vote.digest });
        self.disk.write(Record::Stable(certificate), out);
        self.follow_low_mark(out);
    }

    /// Drops what a higher low water mark has made useless, and starts state transfer if the replica is now
    /// below the mark.
    pub(super) fn follow_low_mark(&mut self, out: &mut Out<S>) {
        let low = self.disk.low_mark();
        self.votes.retain(|(seq, ..), _| *seq > low);
        self.trees.retain(|seq, _| self.disk.checkpoints.contains_key(seq));
        self.fetch_anew(out);
    }

    /// Restores the latest checkpoint on the disk, and counts this replica's votes for those that are not
    /// stable.
    pub(super) fn recover_checkpoints(&mut self, out: &mut Out<S>) {
        for (seq, pieces) in self.disk.checkpoints.clone() {
            let vote = self.plant_tree(seq, &pieces);
            if seq > self.disk.low_mark() {
                // Signing also counts the vote, but does not send it.
                self.sign(vote, out);
            }
        }
        if let Some((seq, pieces)) = self.disk.checkpoints.last_key_value() {
            self.executed = *seq;
            self.state = restored(pieces).expect("a stored checkpoint is a state");
        }
    }
}

pub(super) fn restored<S: StateMachine>(pieces: &[String]) -> Option<Replicated<S>> {
    serde_json::from_slice(pieces.concat().as_bytes()).ok().map(|image| Replicated::restore(&image))
}
