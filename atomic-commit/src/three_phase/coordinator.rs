//! The coordinator collects the votes, announces that all were yes, and only then commits.
//!
//! A client's calls are all coordinated by one node, its home.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    vec::Vec,
};

use synod_protocol::{Caller, Effects, NodeId};

use crate::{
    Branch, CommitEvent, List, Response, Run, Transaction, TxnId, Why,
    session::{Seen, committed},
    three_phase::{Body, Record, ThreePhase, Timer},
    transaction::Decision,
};

/// A transaction that waits for votes, or for acknowledgements.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leading {
    transaction: Transaction,
    participants: Arc<[NodeId]>,
    /// The participants that voted yes, with what their reads saw.
    yes: BTreeMap<NodeId, Vec<List>>,
    /// The participants that have pre-committed; `None` in the first phase.
    pre_committed: Option<BTreeSet<NodeId>>,
}

impl ThreePhase {
    /// Begins a transaction, and logs that. Participants can commit without their coordinator, so a call that
    /// is retried after a crash must not be begun again, even if this node has no decision on it.
    ///
    /// No other call of the client is begun before this one is decided. Participants keep only the latest
    /// outcome of each client: after a later call, they could no longer report the state of this one. But
    /// recovery from a total failure needs that report from every node. Once the call is decided, no report
    /// is needed: the decision is on disk here, and is resent until all have it.
    ///
    /// Spec: ThreePhase!Begin
    pub(crate) fn on_transaction(
        &mut self,
        from: Caller,
        transaction: &Transaction,
        out: &mut Effects<Self>,
    ) {
        let Caller { client, number, .. } = from;
        let txn = TxnId { client, number, run: Run::ONLY };
        if !self.coordinates(txn) {
            return out.redirect(from, Some(self.config.home(client)));
        }

        // A retry never begins a second transaction.
        match self.persistent.sessions.seen(client, number) {
            Seen::Latest(response) => {
                out.note(CommitEvent::SawCallAgain { txn });
                return out.reply(from, response.clone());
            }
            Seen::Outdated => return out.note(CommitEvent::SawCallAgain { txn }),
            // The call is still undecided, so the retry waits for the decision.
            Seen::Never if self.persistent.begun.contains_key(&txn) => {
                out.note(CommitEvent::SawCallAgain { txn });
                self.callers.insert(txn, from);
                return;
            }
            Seen::Never => {}
        }

        // Another call of this client is undecided, so this one is dropped until the client retries it.
        if let Some(open) = self.persistent.undecided(txn) {
            return out.note(CommitEvent::PutOff { txn, open });
        }

        // The transaction is checked only now, so that a decided call number gets its outcome, whatever its
        // operations are.
        let Some(participants) = self.config.participants(transaction) else {
            return out.reply(from, Response::Aborted { why: Why::UnknownKey });
        };
        if participants.is_empty() {
            return out.reply(from, Response::Committed { reads: Vec::new() });
        }

        let undecided = self.leading.values().map(|leading| &leading.transaction);
        if !transaction.fits_beside(undecided.len(), undecided, out) || self.held_back.is_full(&participants)
        {
            return out.redirect(from, None);
        }

        let participants: Arc<[NodeId]> = participants.into();
        out.note(CommitEvent::Began { txn, participants: participants.len() as u32 });
        self.persistent.write(Record::Began { txn, participants: Arc::clone(&participants) }, out);
        for &participant in participants.iter() {
            let ops = self.config.part_of(participant, transaction);
            let branch = Branch { participants: Arc::clone(&participants), ops };
            self.send(participant, txn, Body::Prepare(Arc::new(branch)), out);
        }
        out.set_timer(Timer::Patience(txn), self.config.patience..self.config.patience);

        self.callers.insert(txn, from);
        let transaction = transaction.clone();
        let yes = BTreeMap::new();
        self.leading.insert(txn, Leading { transaction, participants, yes, pre_committed: None });
    }

    /// Counts a vote: a yes with its `reads`, or a no without.
    ///
    /// Spec: ThreePhase!HandleVote
    pub(crate) fn on_vote(
        &mut self,
        from: NodeId,
        txn: TxnId,
        reads: Option<&Vec<List>>,
        out: &mut Effects<Self>,
    ) {
        // Votes count only in the first phase, before any pre-commit is sent.
        let Some(leading) = self.leading.get_mut(&txn).filter(|leading| leading.pre_committed.is_none())
        else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        if !leading.participants.contains(&from) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        out.note(CommitEvent::GotVote { txn, from, yes: reads.is_some() });

        // A single no aborts the transaction, while the pre-commit needs a yes from every participant.
        let Some(reads) = reads else { return self.decide(txn, Decision::Abort, out) };
        leading.yes.insert(from, reads.clone());
        if leading.yes.len() == leading.participants.len() {
            self.start_pre_commit(txn, out);
        }
    }

    /// Announces that all voted yes, which every participant must know before any commits. The client's
    /// response is written first, because after the first `PreCommit` others may commit without this node.
    ///
    /// Spec: ThreePhase!StartPreCommit
    fn start_pre_commit(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(leading) = self.leading.get_mut(&txn) else { return };
        let yes = &leading.yes;
        let reads = |participant| yes.get(&participant).map(Vec::as_slice);
        let response = committed(&self.config, &leading.transaction, reads);
        leading.pre_committed = Some(BTreeSet::new());
        let participants = Arc::clone(&leading.participants);

        out.note(CommitEvent::StartedPreCommit { txn });
        self.persistent.write(Record::AllVotedYes { txn, response }, out);
        for &participant in participants.iter() {
            self.send(participant, txn, Body::PreCommit, out);
        }
        out.set_timer(Timer::Patience(txn), self.config.patience..self.config.patience);
    }

    /// Spec: ThreePhase!HandlePreAck
    pub(crate) fn on_pre_ack(&mut self, from: NodeId, txn: TxnId, out: &mut Effects<Self>) {
        let leading = self.leading.get_mut(&txn);
        let Some(Leading { participants, pre_committed: Some(acked), .. }) = leading else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        if !participants.contains(&from) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        acked.insert(from);
        out.note(CommitEvent::GotPreAck { txn, from });
        if acked.len() == participants.len() {
            self.decide(txn, Decision::Commit, out);
        }
    }

    /// Handles the coordinator's timeout. If a vote is missing, the transaction aborts, which is safe whether
    /// that participant has failed or is only slow. If only an acknowledgement of the pre-commit is missing,
    /// the transaction commits: in a synchronous network that participant has *failed*, and the others commit
    /// without it.
    pub(crate) fn on_vote_or_ack_timeout(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        match self.leading.get(&txn) {
            Some(Leading { pre_committed: None, .. }) => self.decide(txn, Decision::Abort, out),
            Some(Leading { pre_committed: Some(_), .. }) => self.decide(txn, Decision::Commit, out),
            None => {}
        }
    }

    /// The coordinator decides, or adopts the decision of participants that decided without it.
    ///
    /// Spec: ThreePhase!Decide
    pub(crate) fn decide(&mut self, txn: TxnId, decision: Decision, out: &mut Effects<Self>) {
        let undecided = self.persistent.begun.get(&txn).filter(|begun| begun.decision.is_none());
        let Some(participants) = undecided.map(|begun| Arc::clone(&begun.participants)) else { return };

        out.note(CommitEvent::Decided { txn, decision });
        self.persistent.write(Record::Decided { txn, decision }, out);
        self.leading.remove(&txn);
        self.recovered.remove(&txn);

        // The decision is resent until every participant has acknowledged it.
        self.unacknowledged.insert(txn, participants.iter().copied().collect());
        self.tell(txn, &participants, out);
        out.set_timer(Timer::Resend(txn), self.config.resend..self.config.resend * 2);

        // Applying the record has stored the response in the client's session.
        if let Some(caller) = self.callers.remove(&txn)
            && let Seen::Latest(response) = self.persistent.sessions.seen(txn.client, txn.number)
        {
            out.reply(caller, response.clone());
        }
        out.cancel_timer(Timer::Patience(txn));
    }

    /// Sends the decision.
    fn tell(&self, txn: TxnId, participants: &[NodeId], out: &mut Effects<Self>) {
        let decision = self.persistent.begun.get(&txn).and_then(|begun| begun.decision);
        let body = if decision == Some(Decision::Commit) { Body::Commit } else { Body::Abort };
        for &participant in participants {
            self.send(participant, txn, body.clone(), out);
        }
    }

    /// Resends the decision to each participant for which it is the earliest unacknowledged one. For the
    /// other participants, `held_back` queues it, so that a node that is down is not sent all its decisions
    /// again and again.
    pub(crate) fn send_again(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let ThreePhase { unacknowledged, held_back, .. } = self;
        let Some(waiting) = unacknowledged.get(&txn) else { return };
        let earliest = |node| {
            let mut all = unacknowledged.iter();
            all.find(|(_, waiting)| waiting.contains(&node)).map(|(txn, _)| *txn)
        };
        let due = held_back.due(txn, waiting.iter().copied(), earliest);
        self.remind(txn, &due, out);
    }

    /// Spec: ThreePhase!SendAgain
    fn remind(&self, txn: TxnId, participants: &[NodeId], out: &mut Effects<Self>) {
        if !participants.is_empty() {
            out.note(CommitEvent::SentAgain { txn });
            self.tell(txn, participants, out);
            out.set_timer(Timer::Resend(txn), self.held_back.pause(&self.config, participants));
        }
    }

    /// Spec: ThreePhase!HandleAck, ThreePhase!Forget
    pub(crate) fn on_ack(&mut self, from: NodeId, txn: TxnId, out: &mut Effects<Self>) {
        let Some(waiting) = self.unacknowledged.get_mut(&txn) else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        if !waiting.remove(&from) {
            return out.note(CommitEvent::IgnoredStale { txn });
        }

        out.note(CommitEvent::GotAck { txn, from });
        if waiting.is_empty() {
            self.unacknowledged.remove(&txn);
            out.note(CommitEvent::Forgot { txn });
            self.persistent.write(Record::Forgotten { txn }, out);
            out.cancel_timer(Timer::Resend(txn));
        }

        // The participant is reachable again, so resume sending the decisions that were held back for it.
        for next in self.held_back.acknowledged(from, txn) {
            self.remind(next, &[from], out);
        }
    }
}
