//! A replica's state, its recovery, and the votes that it collects.
use alloc::collections::{BTreeMap, VecDeque};

use synod_protocol::{ClientId, NodeId, Replicated, Shared, Stable, StateMachine};

use super::{
    Certificate, Config, Disk, Event, Invalid, Message, Phase, Request, Signed, Status, ViewChange, Vote,
    node::Out,
    transfer::{Fetching, Offer},
};
use crate::merkle::Tree;

/// Whatever Byzantine nodes send, every collection here is bounded by the window, the number of replicas or
/// the number of clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica<S: StateMachine> {
    pub(super) id: NodeId,
    pub(super) config: Config,
    pub(super) disk: Stable<Disk<S>>,
    pub(super) state: Replicated<S>,
    /// `state` reflects all numbers up to this one.
    pub(super) executed: u64,
    /// Each replica's vote of the highest view, for each number in the window and each phase.
    pub(super) votes: BTreeMap<(u64, Phase, NodeId), Signed<Vote>>,
    /// Each replica's view change of the highest view.
    pub(super) view_changes: BTreeMap<NodeId, Shared<Signed<ViewChange<S>>>>,
    /// The clients whose requests are not executed yet. The client that has waited longest is the first.
    pub(super) waiting: VecDeque<Waiting<S>>,
    /// The reason why the view timer runs, if it does.
    pub(super) awaited: Option<Awaited>,
    /// The number of view changes since a request was last executed in an entered view.
    pub(super) failed_views: u32,
    /// The Merkle tree of each checkpoint on the disk.
    pub(super) trees: BTreeMap<u64, Shared<Tree>>,
    pub(super) fetching: Fetching,
    /// The checkpoint that each lagging replica was last told of. It is kept, because that replica's transfer
    /// may outlast it.
    pub(super) offered: BTreeMap<NodeId, Offer>,
    /// The status when the status timer last fired.
    pub(super) progress: Option<Status>,
    /// Since the status timer last fired, another replica has said that it is ahead.
    pub(super) is_behind: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Waiting<S: StateMachine> {
    /// The client's latest request.
    pub(super) request: Signed<Request<S>>,
    /// The client has waited since its call with this number. It is served once that call or a later one is
    /// executed.
    pub(super) since: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Awaited {
    Request { view: u64, client: ClientId, since: u64 },
    NewView(u64),
}

impl<S: StateMachine> Replica<S> {
    /// Recovers from the latest checkpoint and the committed batches after it.
    ///
    /// The replica signs its stored votes again and counts them. Otherwise, after all have crashed, each
    /// would be one vote short.
    ///
    /// Spec: Pbft!Restart
    pub(super) fn boot(id: NodeId, config: Config, disk: Disk<S>, out: &mut Out<S>) -> Self {
        let mut replica = Replica {
            id,
            config,
            disk: Stable::recovered(disk),
            state: Replicated::default(),
            executed: 0,
            votes: BTreeMap::new(),
            view_changes: BTreeMap::new(),
            waiting: VecDeque::new(),
            awaited: None,
            failed_views: 0,
            trees: BTreeMap::new(),
            // A state transfer would first ask the replica with the next ID.
            fetching: Fetching::from(NodeId(id.0 % config.replicas + 1)),
            offered: BTreeMap::new(),
            progress: None,
            is_behind: false,
        };

        replica.recover_checkpoints(out);
        replica.recover_votes(out);
        if replica.disk.is_changing {
            replica.sign_view_change(out);
        }
        replica.settle(out);
        replica.set_status_timer(out);
        replica
    }

    pub(super) fn on_message(
        &mut self,
        from: NodeId,
        message: &Message<S>,
        out: &mut Out<S>,
    ) -> Result<(), Invalid> {
        let is_known = self.config.is_replica(from) || matches!(message, Message::Request(_));
        Invalid::Signer.unless(is_known && from != self.id)?;

        match message {
            Message::Request(request) => self.on_request(from, request, out)?,
            Message::PrePrepare(vote, batch) => self.on_pre_prepare(vote, batch, out)?,
            Message::Vote(vote) => self.on_vote(vote, out)?,
            Message::ViewChange(view_change) => self.on_view_change(view_change, out)?,
            Message::NewView(new_view) => self.on_new_view(new_view, out)?,
            Message::Status(status) => self.on_status(from, *status, out),
            Message::Decided(decided) => self.on_decided(decided, out)?,
            Message::Stable(certificate) => self.on_stable(from, certificate, out)?,
            Message::Fetch { seq, index } => self.on_fetch(from, *seq, *index, out),
            Message::Piece(piece) => self.on_piece(from, piece, out)?,
            Message::Reply(_) => return Err(Invalid::Malformed),
        }

        // The gateway may sign a group of requests together, and sends them one by one. The primary waits for
        // the rest of the group, so that the first request gets no batch of its own. If the rest is lost, any
        // other message ends the wait.
        let is_partial = matches!(message, Message::Request(it) if it.signer == from && it.has_followers());
        if !(is_partial && self.is_primary()) {
            self.settle(out);
        }
        Ok(())
    }

    /// Does all that the last input has made possible.
    pub(super) fn settle(&mut self, out: &mut Out<S>) {
        self.execute(out);
        self.propose(out);
        self.set_view_timer(out);
    }

    /// Returns whether a sequence number is between the water marks: above the stable checkpoint, by at most
    /// `window`. A higher number is an error, but a lower one is merely late.
    pub(super) fn is_in_window(&self, seq: u64) -> Result<bool, Invalid> {
        let above = seq.saturating_sub(self.disk.low_mark());
        Invalid::OutsideWindow.unless(above <= self.config.window).map(|()| above > 0)
    }

    /// Keeps a vote, also one for a later view, whose pre-prepare may still be on its way.
    fn on_vote(&mut self, signed: &Signed<Vote>, out: &mut Out<S>) -> Result<(), Invalid> {
        let Vote { phase, view, seq, .. } = signed.body;
        // A vote that comes after its quorum is not worth verifying.
        let is_late = self.disk.log.get(&seq).is_some_and(|slot| match phase {
            Phase::Prepare => slot.is_prepared_in(view),
            Phase::Commit => slot.committed.is_some(),
            Phase::Checkpoint => false,
        });
        if !self.is_in_window(seq)? || is_late {
            return Ok(());
        }

        let known = self.votes.get(&(seq, phase, signed.signer)).map(|known| known.body);
        if known.is_some_and(|known| known == signed.body || known.view > view) {
            return Ok(());
        }

        signed.verify(self.config.is_replica(signed.signer), out)?;
        Invalid::Equivocation.unless(known.is_none_or(|known| known.view < view))?;

        // The new vote displaces one for a view that this replica has not reached. The event reports the
        // displaced vote.
        if known.is_some_and(|known| known.view > self.disk.view) {
            out.note(Event::Ignored { from: signed.signer, why: Invalid::FutureView });
        }

        self.count(signed.clone());
        match phase {
            Phase::Prepare | Phase::Commit => self.advance(seq, out),
            Phase::Checkpoint => self.try_to_stabilize(seq, out),
        }
        Ok(())
    }

    pub(super) fn count(&mut self, vote: Signed<Vote>) {
        self.votes.insert((vote.body.seq, vote.body.phase, vote.signer), vote);
    }

    /// Drops the votes of the others once their certificate is stored. Votes for a later view stay.
    pub(super) fn forget_votes(&mut self, Vote { phase, view, seq, .. }: Vote) {
        let cast = (seq, phase, NodeId(0))..=(seq, phase, NodeId(u32::MAX));
        self.votes.extract_if(cast, |_, it| it.signer != self.id && it.body.view <= view).for_each(drop);
    }

    /// Signs a vote and counts it. The record that it rests on must be written before it is sent.
    pub(super) fn sign(&mut self, vote: Vote, out: &mut Out<S>) -> Signed<Vote> {
        let signed = Signed::new(self.id, vote, out);
        self.count(signed.clone());
        signed
    }

    pub(super) fn cast(&mut self, vote: Vote, out: &mut Out<S>) {
        let signed = self.sign(vote, out);
        self.send_to_others(&Message::Vote(signed), out);
    }

    /// Returns a certificate, if a quorum has cast exactly this vote.
    pub(super) fn certificate(&self, vote: Vote) -> Option<Certificate> {
        let cast =
            self.votes.range((vote.seq, vote.phase, NodeId(0))..=(vote.seq, vote.phase, NodeId(u32::MAX)));
        let equal = cast.map(|(_, signed)| signed).filter(|signed| signed.body == vote);
        let quorum = self.config.quorum();
        let signatures = equal.clone().take(quorum).map(|signed| (signed.signer, signed.signature.clone()));
        (equal.count() >= quorum).then(|| Certificate { vote, signatures: signatures.collect() })
    }

    pub(super) fn send_to_others(&self, message: &Message<S>, out: &mut Out<S>) {
        for other in self.config.replica_ids().filter(|other| *other != self.id) {
            out.send(other, message.clone());
        }
    }
}

/// Tests and checkers read the state through these methods.
impl<S: StateMachine> Replica<S> {
    /// Returns how far the replica has come, as it would tell the others.
    pub fn status(&self) -> Status {
        let Disk { view, is_changing, .. } = *self.disk;
        Status { view, is_changing, stable: self.disk.low_mark(), executed: self.executed }
    }

    /// Returns whether the replica has entered a view of which it is the primary.
    pub fn is_primary(&self) -> bool {
        !self.disk.is_changing && self.config.primary(self.disk.view) == self.id
    }

    /// Returns the state that the replica's records add up to.
    pub fn disk(&self) -> &Disk<S> {
        &self.disk
    }

    /// Returns the state machine and its client sessions, as of the last executed batch.
    pub fn state(&self) -> &Replicated<S> {
        &self.state
    }
}
