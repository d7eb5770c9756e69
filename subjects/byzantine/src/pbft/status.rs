//! Retransmission. The paper assumes that a message arrives if it is sent often enough; Castro's thesis does
//! that with status messages.
//!
//! A replica that makes no progress sends its status, and the others send what it lacks.
use synod_protocol::{NodeId, StateMachine};

use super::{
    Certified, Invalid, Message, Phase, Replica, Status, Timer, digest, node::Out, transfer::Transfer,
};

impl<S: StateMachine> Replica<S> {
    pub(super) fn set_status_timer(&self, out: &mut Out<S>) {
        out.set_timer(Timer::Status, self.config.retransmit..self.config.retransmit * 5 / 4);
    }

    /// An idle replica asks as well, because it cannot know that it has missed everything about a batch.
    ///
    /// A backup also repeats its oldest waiting request, because the gateway may have given up before this
    /// primary heard of it.
    pub(super) fn on_status_timeout(&mut self, out: &mut Out<S>) {
        let status = self.status();
        let is_behind = core::mem::take(&mut self.is_behind);
        let asks = if self.lacks_state() {
            self.fetch_again(out) == Transfer::Stalled
        } else {
            is_behind || self.progress == Some(status)
        };
        if asks {
            self.send_to_others(&Message::Status(status), out);
        }
        if !self.disk.is_changing
            && let Some(oldest) = self.waiting.front()
        {
            self.pass_on(&oldest.request, out);
        }
        self.progress = Some(status);
        self.set_status_timer(out);
    }

    /// Sends what the other replica lacks. A replica that is itself behind asks at its next tick, because a
    /// Byzantine node can keep it from stalling, by feeding it old certificates one at a time. Asking at once
    /// would let a Byzantine node's false status start an endless exchange.
    pub(super) fn on_status(&mut self, from: NodeId, theirs: Status, out: &mut Out<S>) {
        self.is_behind |= (self.disk.low_mark(), self.executed) < (theirs.stable, theirs.executed);
        self.offer_state(from, theirs);

        let view = self.disk.view;
        let is_changing = self.disk.is_changing;
        if let Some(stable) = self.disk.stable.as_ref().filter(|stable| stable.vote.seq > theirs.stable) {
            out.send(from, Message::Stable(stable.clone()));
        }
        if is_changing && theirs.view <= view {
            let own = self.view_changes.get(&self.id);
            own.into_iter().for_each(|change| out.send(from, Message::ViewChange(change.clone())));
        }
        if let Some(new_view) = &self.disk.new_view
            && (theirs.view < new_view.body.view || (theirs.view == new_view.body.view && theirs.is_changing))
        {
            out.send(from, Message::NewView(new_view.clone()));
        }

        let shares_view = theirs.view == view && !theirs.is_changing && !is_changing;
        for (seq, slot) in &self.disk.log {
            let own = |phase| self.votes.get(&(*seq, phase, self.id)).cloned().map(Message::Vote);
            let mut send =
                |message: Option<Message<S>>| message.into_iter().for_each(|it| out.send(from, it));
            if *seq > theirs.stable {
                send(own(Phase::Checkpoint));
            }

            if *seq <= theirs.executed {
                continue;
            }
            if let Some(decided) = &slot.committed {
                send(Some(Message::Decided(decided.clone())));
            } else if let Some((vote, batch)) = slot.accepted_in(view).filter(|_| shares_view) {
                let proposal = self.is_primary().then(|| Message::PrePrepare(vote.clone(), batch.clone()));
                send(proposal.or_else(|| own(Phase::Prepare)));
                send(own(Phase::Commit));
            }
        }
    }

    /// A commit certificate convinces a replica in any view, also one that waits alone for a view change.
    pub(super) fn on_decided(&mut self, decided: &Certified<S>, out: &mut Out<S>) -> Result<(), Invalid> {
        let vote = decided.certificate.vote;
        let is_known = self.disk.log.get(&vote.seq).is_some_and(|slot| slot.committed.is_some());
        if self.is_in_window(vote.seq)? && !is_known {
            Invalid::Malformed.unless(vote.phase == Phase::Commit)?;
            Invalid::Digest.unless(digest(&decided.batch) == vote.digest)?;
            decided.certificate.verify(&self.config, out)?;
            self.commit(decided.clone(), out);
        }
        Ok(())
    }
}
