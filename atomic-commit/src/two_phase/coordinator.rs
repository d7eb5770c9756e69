//! The coordinator collects votes, decides, and remembers a commit for as long as a participant may ask for
//! it.
//!
//! A client's calls are all coordinated by one node, its home.
use alloc::{collections::BTreeMap, sync::Arc, vec::Vec};

use synod_protocol::{Caller, Effects, NodeId};

use crate::{
    Branch, CommitEvent, List, Response, Run, Transaction, TxnId, Why,
    session::{Seen, committed},
    transaction::Decision,
    two_phase::{Body, Record, Timer, TwoPhase},
};

/// A transaction that waits for votes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Voting {
    caller: Caller,
    transaction: Transaction,
    participants: Arc<[NodeId]>,
    /// The participants that voted yes, with what their reads saw.
    yes: BTreeMap<NodeId, Vec<List>>,
}

impl TwoPhase {
    /// Begins a transaction. Nothing is logged yet, because a crash of the coordinator before its commit
    /// record means abort.
    ///
    /// Retries are deduplicated. A running call is in `voting`. A decided call is in the sessions, which are
    /// updated by the commit record itself, or before the client is told of an abort. If the call is in
    /// neither, no commit and no response was ever sent, so it can run. Its id contains the current
    /// incarnation number, so a message about an earlier run cannot be mistaken for one about this run. (With
    /// the same id, a late `Abort` of the first run could reach a participant that is prepared in the
    /// second.)
    ///
    /// Spec: PresumedAbort!Begin
    pub(crate) fn on_transaction(
        &mut self,
        from: Caller,
        transaction: &Transaction,
        participants: Option<Vec<NodeId>>,
        out: &mut Effects<Self>,
    ) {
        let Caller { client, number, .. } = from;
        let txn = TxnId { client, number, run: Run::in_life(self.persistent.life) };
        if !self.coordinates(txn) {
            return out.redirect(from, Some(self.config.home(client)));
        }

        match self.persistent.sessions.seen(client, number) {
            Seen::Latest(response) => {
                out.note(CommitEvent::SawCallAgain { txn });
                return out.reply(from, response.clone());
            }
            Seen::Outdated => return out.note(CommitEvent::SawCallAgain { txn }),
            Seen::Never if self.voting.contains_key(&txn) => {
                return out.note(CommitEvent::SawCallAgain { txn });
            }
            Seen::Never => {}
        }

        // The transaction is checked only now, so that a decided call number gets its outcome, whatever its
        // operations are.
        let Some(participants) = participants else {
            return out.reply(from, Response::Aborted { why: Why::UnknownKey });
        };
        if participants.is_empty() {
            return out.reply(from, Response::Committed { reads: Vec::new() });
        }

        let undecided = self.voting.values().map(|voting| &voting.transaction);
        if !transaction.fits_beside(undecided.len(), undecided, out) {
            return out.redirect(from, None);
        }

        let participants: Arc<[NodeId]> = participants.into();
        out.note(CommitEvent::Began { txn, participants: participants.len() as u32 });
        for &participant in participants.iter() {
            let ops = self.config.part_of(participant, transaction);
            let branch = Branch { participants: Arc::clone(&participants), ops };
            self.send(participant, txn, Body::Prepare(Arc::new(branch)), out);
        }
        out.set_timer(Timer::Votes(txn), self.config.patience..self.config.patience);

        let transaction = transaction.clone();
        let yes = BTreeMap::new();
        self.voting.insert(txn, Voting { caller: from, transaction, participants, yes });
    }

    /// Spec: PresumedAbort!HandleVote
    pub(crate) fn on_vote(
        &mut self,
        from: NodeId,
        txn: TxnId,
        reads: Option<&Vec<List>>,
        out: &mut Effects<Self>,
    ) {
        let Some(voting) = self.voting.get_mut(&txn) else {
            // The vote is too late. A participant that voted yes holds its locks, so it is told the decision
            // before it has to ask.
            return match reads {
                Some(_) if self.coordinates(txn) => self.on_inquire_coordinator(from, txn, out),
                _ => out.note(CommitEvent::IgnoredStale { txn }),
            };
        };
        if !voting.participants.contains(&from) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        out.note(CommitEvent::GotVote { txn, from, yes: reads.is_some() });
        let Some(reads) = reads else { return self.abort(txn, out) };
        voting.yes.insert(from, reads.clone());
        if voting.yes.len() == voting.participants.len() {
            self.commit(txn, out);
        }
    }

    /// Commits, since all voted yes. The record is written first, so that any node that hears of the commit
    /// can rely on it.
    ///
    /// Spec: PresumedAbort!Decide
    fn commit(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(Voting { caller, transaction, participants, yes }) = self.voting.remove(&txn) else {
            return;
        };
        let response =
            committed(&self.config, &transaction, |participant| yes.get(&participant).map(Vec::as_slice));

        out.note(CommitEvent::Decided { txn, decision: Decision::Commit });
        let record =
            Record::Committed { txn, participants: Arc::clone(&participants), response: response.clone() };
        self.persistent.write(record, out);
        for &participant in participants.iter() {
            self.send(participant, txn, Body::Commit, out);
        }
        out.reply(caller, response);

        out.cancel_timer(Timer::Votes(txn));
        out.set_timer(Timer::Resend(txn), self.config.resend..self.config.resend * 2);
        self.unacknowledged.insert(txn, participants.iter().copied().collect());
    }

    /// Aborts, since a participant voted no or was not heard. The participants are told, and one that misses
    /// the message will ask. An abort is not acknowledged, so nothing is kept for them.
    ///
    /// Spec: PresumedAbort!Decide
    fn abort(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(Voting { caller, participants, .. }) = self.voting.remove(&txn) else { return };
        out.note(CommitEvent::Decided { txn, decision: Decision::Abort });
        self.persistent.write(Record::Aborted { txn }, out);
        for &participant in participants.iter() {
            self.send(participant, txn, Body::Abort, out);
        }
        out.reply(caller, Response::Aborted { why: Why::NotUnanimous });
        out.cancel_timer(Timer::Votes(txn));
    }

    pub(crate) fn on_vote_timeout(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        self.abort(txn, out);
    }

    /// A decision is forgotten only when every participant has it on disk: until then any of them may ask,
    /// and would be told the opposite.
    ///
    /// Spec: PresumedAbort!HandleAck, PresumedAbort!Forget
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
    }

    /// Spec: PresumedAbort!SendAgain
    pub(crate) fn send_again(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(waiting) = self.unacknowledged.get(&txn) else { return };
        out.note(CommitEvent::SentAgain { txn });
        for &participant in waiting {
            self.send(participant, txn, Body::Commit, out);
        }
        out.set_timer(Timer::Resend(txn), self.config.resend..self.config.resend * 2);
    }

    /// Sends the decision to a participant that asks, unless there is none yet. **No information means
    /// abort**, because a commit that a participant may still ask about is on disk.
    ///
    /// Spec: PresumedAbort!Tell, PresumedAbort!PresumeAbort
    pub(crate) fn on_inquire_coordinator(&mut self, from: NodeId, txn: TxnId, out: &mut Effects<Self>) {
        if self.voting.contains_key(&txn) {
            return;
        }
        if txn.run > Run::in_life(self.persistent.life) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        if self.persistent.committed.contains_key(&txn) {
            out.note(CommitEvent::Told { txn, to: from, decision: Decision::Commit });
            return self.send(from, txn, Body::Commit, out);
        }
        out.note(CommitEvent::Presumed { txn, to: from });
        self.send(from, txn, Body::Abort, out);
    }
}
