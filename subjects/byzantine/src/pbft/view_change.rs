//! View changes (§4.4), and the three rules that make them live (§4.5.2).
use alloc::{collections::BTreeMap, vec::Vec};

use synod_protocol::{Shared, StateMachine};

use super::{
    Batch, Certificate, Certified, Event, Invalid, Message, NewView, Phase, Record, Replica, Signed, Timer,
    ViewChange, Vote, digest, message::seq_of, node::Out, replica::Awaited,
};

type SignedChange<S> = Shared<Signed<ViewChange<S>>>;

/// Computes where a new view starts: the highest stable checkpoint, and a batch for each number from there to
/// the highest prepared one.
///
/// A batch that was committed anywhere is prepared at f + 1 correct replicas, and one of them is in any
/// quorum of view changes. By induction, each later view has proposed the same batch, so the certificate of
/// the highest view is for that batch. A number without a certificate was committed nowhere, and gets the
/// null request.
pub(super) fn carried_over<S: StateMachine>(
    changes: &[SignedChange<S>],
) -> (Option<&Certificate>, Vec<(u64, Batch<S>)>) {
    let stable = changes.iter().filter_map(|change| change.body.stable.as_ref()).max_by_key(|it| it.vote.seq);
    let mut highest: BTreeMap<u64, &Certified<S>> = BTreeMap::new();
    for prepared in changes.iter().flat_map(|change| &change.body.prepared) {
        let best = highest.entry(prepared.certificate.vote.seq).or_insert(prepared);
        if prepared.certificate.vote.view > best.certificate.vote.view {
            *best = prepared;
        }
    }
    let batch = |seq| highest.get(&seq).map_or_else(|| Shared::new(Vec::new()), |best| best.batch.clone());
    let last = highest.keys().next_back().copied().unwrap_or(0);
    (stable, (seq_of(stable)..last).map(|before| (before + 1, batch(before + 1))).collect())
}

/// Returns the statements that the primary of a new view has to sign.
pub fn pre_prepares<S: StateMachine>(
    view: u64,
    changes: &[SignedChange<S>],
) -> impl Iterator<Item = Vote> + use<S> {
    let batches = carried_over(changes).1.into_iter();
    batches.map(move |(seq, batch)| Vote { phase: Phase::Prepare, view, seq, digest: digest(&batch) })
}

impl<S: StateMachine> Replica<S> {
    /// A backup times the client that has waited longest, so that a primary cannot starve one client by
    /// serving others. The timer starts again only when that client is served (§4.4).
    ///
    /// A replica times a new view only once a quorum has asked for it or for a later one. One that is cut off
    /// therefore stays in the next view, and does not run ahead. The timeout doubles, so that some view lasts
    /// long enough.
    pub(super) fn set_view_timer(&mut self, out: &mut Out<S>) {
        let view = self.disk.view;
        let awaited = if self.disk.is_changing {
            let asking = self.view_changes.values().filter(|change| change.body.view >= view);
            (asking.count() >= self.config.quorum()).then_some(Awaited::NewView(view))
        } else {
            // A replica that lacks the state starts no timer, because the delay may be its own. A running
            // timer goes on: otherwise a lying primary could reset all timers for ever, by leaving each
            // backup in turn behind a checkpoint.
            let oldest = self.waiting.front().filter(|_| !self.is_primary());
            oldest
                .map(|it| Awaited::Request { view, client: it.request.body.client, since: it.since })
                .filter(|it| !self.lacks_state() || self.awaited == Some(*it))
        };
        if awaited != self.awaited {
            self.awaited = awaited;
            let timeout = self.config.view_timeout * (1 << self.failed_views.min(self.config.doublings));
            match awaited {
                Some(_) => out.set_timer(Timer::View, timeout..timeout * 5 / 4),
                None => out.cancel_timer(Timer::View),
            }
        }
    }

    /// Asks for the next view. `settle` then executes and proposes what it can, and updates the view timer.
    pub(super) fn on_view_timeout(&mut self, out: &mut Out<S>) {
        self.leave_for(self.disk.view.saturating_add(1), true, out);
        self.try_new_view(out);
        self.settle(out);
    }

    /// Stops voting, and broadcasts what this replica has prepared.
    ///
    /// Spec: Pbft!LeaveView
    fn leave_for(&mut self, view: u64, timed_out: bool, out: &mut Out<S>) {
        out.note(Event::LeftFor { view, timed_out });
        self.failed_views = self.failed_views.saturating_add(1);
        self.disk.write(Record::LeftFor(view), out);
        let change = self.sign_view_change(out);
        self.send_to_others(&Message::ViewChange(change), out);
    }

    pub(super) fn sign_view_change(&mut self, out: &mut Out<S>) -> SignedChange<S> {
        let prepared = self.disk.log.values().filter_map(|slot| slot.prepared.clone()).collect();
        let change = ViewChange { view: self.disk.view, stable: self.disk.stable.clone(), prepared };
        let change = Shared::new(Signed::new(self.id, change, out));
        self.view_changes.insert(self.id, change.clone());
        change
    }

    /// Keeps one view change of each replica, so a flood for future views takes no memory. If f + 1 replicas
    /// are ahead, a correct one is among them, and this replica follows without waiting for its timer.
    pub(super) fn on_view_change(
        &mut self,
        change: &SignedChange<S>,
        out: &mut Out<S>,
    ) -> Result<(), Invalid> {
        let known = self.view_changes.get(&change.signer);
        if !self.may_enter(change.body.view) || known.is_some_and(|known| known.body.view >= change.body.view)
        {
            return Ok(());
        }
        self.verify_view_change(change, out)?;
        let dropped = self.view_changes.insert(change.signer, change.clone());
        if dropped.is_some_and(|dropped| dropped.body.view > self.disk.view) {
            out.note(Event::Ignored { from: change.signer, why: Invalid::FutureView });
        }
        let mut views: Vec<u64> = self.view_changes.values().map(|change| change.body.view).collect();
        views.sort_unstable();
        if let Some(&view) = views.iter().nth_back(self.config.f()).filter(|view| **view > self.disk.view) {
            self.leave_for(view, false, out);
        }
        self.try_new_view(out);
        Ok(())
    }

    fn may_enter(&self, view: u64) -> bool {
        view > self.disk.view || (view == self.disk.view && self.disk.is_changing)
    }

    /// A view change with one invalid part is ignored whole. Its sender is a Byzantine node, and a quorum
    /// exists without it.
    fn verify_view_change(&self, change: &SignedChange<S>, out: &mut Out<S>) -> Result<(), Invalid> {
        // A stored view change is this replica's own, or was verified on arrival.
        if self.view_changes.get(&change.signer) == Some(change) {
            return Ok(());
        }
        change.verify(self.config.is_replica(change.signer), out)?;
        let ViewChange { view, stable, prepared } = &change.body;
        if let Some(stable) = stable {
            Invalid::Malformed.unless(stable.vote.phase == Phase::Checkpoint)?;
            stable.verify(&self.config, out)?;
        }
        let low = seq_of(stable.as_ref());
        let mut last = seq_of(stable.as_ref());
        for Certified { certificate, batch } in prepared {
            let vote = certificate.vote;
            Invalid::Malformed
                .unless(vote.phase == Phase::Prepare && vote.view < *view && vote.seq > last)?;
            Invalid::OutsideWindow.unless(vote.seq - low <= self.config.window)?;
            Invalid::Digest.unless(digest(batch) == vote.digest)?;
            certificate.verify(&self.config, out)?;
            last = vote.seq;
        }
        Ok(())
    }

    /// The new primary starts its view once it has a quorum of view changes.
    fn try_new_view(&mut self, out: &mut Out<S>) {
        let view = self.disk.view;
        let quorum = self.config.quorum();
        if !self.disk.is_changing || self.config.primary(view) != self.id {
            return;
        }
        let asking = self.view_changes.values().filter(|change| change.body.view == view);
        let view_changes: Vec<_> = asking.take(quorum).cloned().collect();
        if view_changes.len() == quorum {
            let signed = pre_prepares(view, &view_changes).map(|vote| Signed::new(self.id, vote, out));
            let new_view = NewView { view, pre_prepares: signed.collect(), view_changes };
            let new_view = Shared::new(Signed::new(self.id, new_view, out));
            self.enter(&new_view, out);
        }
    }

    /// A backup repeats the primary's computation, and refuses a new view that differs.
    pub(super) fn on_new_view(
        &mut self,
        signed: &Shared<Signed<NewView<S>>>,
        out: &mut Out<S>,
    ) -> Result<(), Invalid> {
        let NewView { view, view_changes, pre_prepares: claimed } = &signed.body;
        if !self.may_enter(*view) {
            return Ok(());
        }
        let primary = self.config.primary(*view);
        signed.verify(signed.signer == primary, out)?;
        Invalid::RepeatedSigner.unless(view_changes.is_sorted_by(|a, b| a.signer < b.signer))?;
        Invalid::NoQuorum.unless(view_changes.len() >= self.config.quorum())?;
        for change in view_changes {
            Invalid::Malformed.unless(change.body.view == *view)?;
            self.verify_view_change(change, out)?;
        }
        Invalid::WrongNewView
            .unless(claimed.iter().map(|vote| vote.body).eq(pre_prepares(*view, view_changes)))?;
        claimed.iter().try_for_each(|vote| vote.verify(vote.signer == primary, out))?;
        self.enter(signed, out);
        Ok(())
    }

    /// One record enters the view and accepts its pre-prepares. All of them go through the three phases
    /// again, also those that this replica has executed, because others may need its votes.
    ///
    /// Spec: Pbft!EnterView
    fn enter(&mut self, new_view: &Shared<Signed<NewView<S>>>, out: &mut Out<S>) {
        let view = new_view.body.view;
        let as_primary = new_view.signer == self.id;
        let low = self.disk.low_mark();

        out.note(Event::Entered { view, as_primary, carried: new_view.body.pre_prepares.len() as u32 });
        self.disk.write(Record::Entered(new_view.clone()), out);
        self.view_changes.retain(|_, change| change.body.view > view);
        if as_primary {
            self.send_to_others(&Message::NewView(new_view.clone()), out);
        }

        if self.disk.low_mark() > low {
            self.follow_low_mark(out);
            if self.lacks_state() {
                // The replica must fetch the new view's checkpoint. Its status asks the others to keep their
                // stable checkpoint for that transfer.
                self.send_to_others(&Message::Status(self.status()), out);
            }
        }

        let low = self.disk.low_mark();
        let open = new_view.body.pre_prepares.iter().filter(|vote| vote.body.seq > low);
        for vote in open.clone() {
            // A pre-prepare counts as the primary's prepare, so only the backups broadcast one.
            self.count(vote.clone());
            if !as_primary {
                self.cast(vote.body, out);
            }
        }
        for vote in open {
            self.advance(vote.body.seq, out);
        }
    }
}
