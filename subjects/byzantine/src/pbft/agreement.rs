//! Normal-case operation (§4.2): pre-prepare, prepare, commit, and execution in the order of the numbers.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec,
    vec::Vec,
};

use synod_protocol::{ClientId, NodeId, Seen, Shared, StateMachine, weight};

use super::{
    Batch, Certified, Event, Invalid, Message, Outcome, Phase, Record, Replica, Reply, Request, Signed, Slot,
    Vote, digest, node::Out, replica::Waiting,
};

/// A replica keeps at most this many requests that are not executed. The gateway sends a dropped one again.
pub(super) const MAX_WAITING: usize = 1024;

/// A request takes about this many bytes beside its command, most of them for its signature.
const REQUEST_BYTES: usize = 256;

pub(super) fn call<S: StateMachine>(request: &Signed<Request<S>>) -> (ClientId, u64) {
    (request.body.client, request.body.number)
}

impl<S: StateMachine> Replica<S> {
    /// Replies again to an executed request, and keeps any other.
    ///
    /// A backup passes on what the gateway sends it (§4.1), and also each request that it begins to wait for.
    /// Otherwise a Byzantine node could depose a correct primary by showing a request to the backups alone.
    pub(super) fn on_request(
        &mut self,
        from: NodeId,
        signed: &Signed<Request<S>>,
        out: &mut Out<S>,
    ) -> Result<(), Invalid> {
        signed.verify_request(&self.config, out)?;
        let Request { client, number, .. } = signed.body;
        match self.state.seen(client, number) {
            Seen::Latest(output) => self.reply(vec![Outcome { client, number, output: output.clone() }], out),
            Seen::Outdated => {}
            Seen::Never => {
                let is_kept = self.keep(signed, out.threshold("waiting_requests", MAX_WAITING));
                if is_kept || from == self.config.gateway() {
                    self.pass_on(signed, out);
                }
            }
        }
        Ok(())
    }

    /// Returns whether the request is new and kept. A client's next call takes the place of its last one, so
    /// a client that gives up and calls again neither loses its turn nor restarts the view timer.
    fn keep(&mut self, request: &Signed<Request<S>>, limit: usize) -> bool {
        let (client, number) = call(request);
        let has_room = self.waiting.len() < limit.min(MAX_WAITING);
        match self.waiting.iter_mut().find(|it| it.request.body.client == client) {
            Some(earlier) if earlier.request.body.number < number => earlier.request = request.clone(),
            None if has_room => self.waiting.push_back(Waiting { request: request.clone(), since: number }),
            _ => return false,
        }
        true
    }

    pub(super) fn pass_on(&self, request: &Signed<Request<S>>, out: &mut Out<S>) {
        let primary = self.config.primary(self.disk.view);
        if primary != self.id {
            out.send(primary, Message::Request(request.clone()));
        }
    }

    /// The primary gives the next number to the oldest requests that have none.
    ///
    /// The primary stays one checkpoint below its high water mark, because the backups may learn of a stable
    /// checkpoint later. A primary that lacks the state proposes nothing, because it cannot tell which
    /// requests are executed.
    ///
    /// Spec: Pbft!Propose
    pub(super) fn propose(&mut self, out: &mut Out<S>) {
        while self.is_primary() && !self.waiting.is_empty() && !self.lacks_state() {
            let view = self.disk.view;
            let low = self.disk.low_mark();
            let mut proposed = self.disk.log.iter().filter(|(_, slot)| slot.accepted_in(view).is_some());
            let seq = proposed.next_back().map_or(low, |(seq, _)| *seq).max(self.executed).saturating_add(1);
            let is_beyond_window = seq - low > self.config.window - self.config.checkpoint_every;
            if is_beyond_window || seq - self.executed > self.config.in_flight {
                return;
            }
            let batch = self.next_batch(out);
            if batch.is_empty() {
                return;
            }
            let digest = digest(&batch);
            out.note(Event::Proposed { view, seq, digest, requests: batch.len() as u32 });
            let vote = self.sign(Vote { phase: Phase::Prepare, view, seq, digest }, out);
            self.disk.write(Record::Accepted(vote.clone(), batch.clone()), out);
            self.send_to_others(&Message::PrePrepare(vote, batch), out);
        }
    }

    /// Builds a batch from the waiting requests. It skips a request if a pending batch has that call, or a
    /// later one of the same client.
    fn next_batch(&self, out: &Out<S>) -> Batch<S> {
        let mut latest = BTreeMap::new();
        for (client, number) in self.numbered() {
            latest.entry(client).and_modify(|it: &mut u64| *it = number.max(*it)).or_insert(number);
        }
        let requests = self.waiting.iter().map(|it| &it.request);
        let others = requests.filter(|it| latest.get(&it.body.client) < Some(&it.body.number));
        Shared::new(self.fitting(others, out).take(self.config.batch as usize).cloned().collect())
    }

    /// Takes the requests that fit into the bytes of one batch. The first one fits whatever its size. Backups
    /// check only this limit, because their setting `batch` may differ from the primary's.
    fn fitting<'a>(
        &self,
        requests: impl Iterator<Item = &'a Signed<Request<S>>>,
        out: &Out<S>,
    ) -> impl Iterator<Item = &'a Signed<Request<S>>> {
        let limit = out.threshold("batch_bytes", self.config.batch_bytes());
        let mut bytes = 0;
        requests.take_while(move |request| {
            let is_first = bytes == 0;
            // A request that was signed in a group carries a Merkle proof, which takes two hexadecimal digits
            // for each byte.
            let proof_digits = request.signature.split().1.map_or(0, |proof| 2 * proof.len());
            bytes += REQUEST_BYTES + proof_digits + weight(&request.body.command);
            is_first || bytes <= limit
        })
    }

    /// Lists the calls in the accepted batches of this view, except in those that are executed.
    fn numbered(&self) -> impl Iterator<Item = (ClientId, u64)> {
        let open = self.disk.log.iter().filter_map(|(seq, slot)| {
            let (vote, batch) = slot.accepted_in(self.disk.view)?;
            (*seq > self.executed || slot.committed_digest() != Some(vote.body.digest)).then_some(batch)
        });
        open.flat_map(|batch| batch.iter().map(call))
    }

    /// Returns whether each request of a batch gets its first number. Otherwise a lying primary could fill
    /// the window with copies of one request, and the next view change would have to carry them all.
    fn is_fresh(&self, batch: &Batch<S>) -> bool {
        let calls: BTreeSet<_> = batch.iter().map(call).collect();
        calls.len() == batch.len()
            && calls.iter().all(|(client, number)| self.state.seen(*client, *number) == Seen::Never)
            && !self.numbered().any(|other| calls.contains(&other))
    }

    /// A backup accepts one pre-prepare for each view and number, and broadcasts its prepare.
    ///
    /// Spec: Pbft!Accept
    pub(super) fn on_pre_prepare(
        &mut self,
        signed: &Signed<Vote>,
        batch: &Batch<S>,
        out: &mut Out<S>,
    ) -> Result<(), Invalid> {
        let Vote { phase, view, seq, digest: claimed } = signed.body;
        if view < self.disk.view || !self.is_in_window(seq)? {
            return Ok(());
        }

        Invalid::FutureView.unless(view == self.disk.view && !self.disk.is_changing)?;
        Invalid::Malformed
            .unless(phase == Phase::Prepare && self.fitting(batch.iter(), out).count() == batch.len())?;
        signed.verify(signed.signer == self.config.primary(view), out)?;

        if let Some((accepted, _)) = self.disk.log.get(&seq).and_then(|slot| slot.accepted_in(view)) {
            return Invalid::Equivocation.unless(accepted.body.digest == claimed);
        }
        Invalid::Digest.unless(digest(batch) == claimed)?;
        batch.iter().try_for_each(|request| request.verify_request(&self.config, out))?;

        // A pre-prepare may arrive after its batch was executed, and others may still need this replica's
        // votes for it.
        let committed = self.disk.log.get(&seq).and_then(Slot::committed_digest);
        Invalid::Malformed
            .unless(committed.map_or_else(|| self.is_fresh(batch), |digest| digest == claimed))?;

        out.note(Event::Accepted { view, seq, digest: claimed });
        self.disk.write(Record::Accepted(signed.clone(), batch.clone()), out);
        // The pre-prepare counts as the primary's prepare.
        self.count(signed.clone());
        self.cast(signed.body, out);
        self.advance(seq, out);
        Ok(())
    }

    /// Prepares and commits the accepted batch of a number, as far as the votes allow.
    ///
    /// A replica that has left the view votes no more: its view change has already said what it prepared. It
    /// may still learn of a commit. Deviation: a quorum of commits is enough for that, also if this replica
    /// has not prepared.
    ///
    /// Spec: Pbft!Prepare
    pub(super) fn advance(&mut self, seq: u64, out: &mut Out<S>) {
        let Some(slot) = self.disk.log.get(&seq) else { return };
        let Some((Signed { body: prepare, .. }, batch)) = &slot.accepted else { return };
        let prepare = *prepare;
        let batch = batch.clone();
        let is_committed = slot.committed.is_some();
        let Vote { view, digest, .. } = prepare;
        let commit = Vote { phase: Phase::Commit, ..prepare };
        let may_vote = view == self.disk.view && !self.disk.is_changing;
        if may_vote
            && !slot.is_prepared_in(view)
            && let Some(certificate) = self.certificate(prepare)
        {
            out.note(Event::Prepared { view, seq, digest });
            self.disk.write(Record::Prepared(certificate), out);
            self.forget_votes(prepare);
            self.cast(commit, out);
        }
        if !is_committed && let Some(certificate) = self.certificate(commit) {
            self.commit(Certified { certificate, batch }, out);
        }
    }

    /// Spec: Pbft!Commit
    pub(super) fn commit(&mut self, decided: Certified<S>, out: &mut Out<S>) {
        let Vote { view, seq, digest, .. } = decided.certificate.vote;
        out.note(Event::Committed { view, seq, digest });
        self.forget_votes(decided.certificate.vote);
        self.disk.write(Record::Committed(decided), out);
    }

    /// Executes committed batches in order. The session table keeps a request that was numbered twice from
    /// taking effect twice.
    pub(super) fn execute(&mut self, out: &mut Out<S>) {
        while let Some(decided) =
            self.disk.log.get(&(self.executed + 1)).and_then(|slot| slot.committed.clone())
        {
            self.executed += 1;
            out.note(Event::Executed { seq: self.executed, digest: decided.certificate.vote.digest });
            let mut outcomes = Vec::new();
            for Signed { body: Request { client, number, command }, .. } in decided.batch.iter() {
                let output = self.state.apply(*client, *number, command);
                outcomes.extend(output.map(|output| Outcome { client: *client, number: *number, output }));
            }
            if !outcomes.is_empty() {
                self.reply(outcomes, out);
                self.forget_executed_requests();
                // The current view makes progress, so the view timeout returns to its initial length.
                if decided.certificate.vote.view >= self.disk.view {
                    self.failed_views = 0;
                }
            }
            if self.executed.is_multiple_of(self.config.checkpoint_every) {
                self.take_checkpoint(out);
            }
        }
    }

    /// Removes served clients from the queue. One that has called again in the meantime goes to the end of
    /// the queue.
    pub(super) fn forget_executed_requests(&mut self) {
        let mut again = Vec::new();
        self.waiting.retain(|Waiting { request, since }| {
            let (client, latest) = call(request);
            let is_served = self.state.seen(client, *since) != Seen::Never;
            if is_served && self.state.seen(client, latest) == Seen::Never {
                again.push(Waiting { request: request.clone(), since: latest });
            }
            !is_served
        });
        self.waiting.extend(again);
    }

    fn reply(&self, outcomes: Vec<Outcome<S>>, out: &mut Out<S>) {
        let reply = Signed::new(self.id, Reply { view: self.disk.view, outcomes }, out);
        out.send(self.config.gateway(), Message::Reply(reply));
    }

    /// Counts the votes of the current view that the disk implies: the pre-prepares, and this replica's
    /// prepares and commits.
    pub(super) fn recover_votes(&mut self, out: &mut Out<S>) {
        let view = self.disk.view;
        let accepted = self
            .disk
            .log
            .values()
            .filter_map(|slot| Some((slot.accepted_in(view)?.0.clone(), slot.is_prepared_in(view))));
        for (pre_prepare, is_prepared) in accepted.collect::<Vec<_>>() {
            self.sign(pre_prepare.body, out);
            if is_prepared {
                self.sign(Vote { phase: Phase::Commit, ..pre_prepare.body }, out);
            }
            self.count(pre_prepare);
        }
    }
}
