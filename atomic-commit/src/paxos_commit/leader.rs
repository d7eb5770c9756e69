//! The leader of a transaction. Any node can lead, and several can at once. A leader collects the accepted
//! votes. It needs no records of its own, because its state as an acceptor shows which ballots it has begun.
//!
//! Each participant's vote is one instance of Paxos (Gray & Lamport 2006). In ballot 0 the participants
//! propose their own votes, and a later ballot first runs phase 1. A transaction is *over* when all
//! participants have the decision, and *outdated* at an acceptor that may have dropped its state. A *rival*
//! is a different transaction under the same client and call number.
use alloc::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    sync::Arc,
    vec::Vec,
};

use synod_protocol::{Caller, Effects, NodeId};

use crate::{
    Ballot, Branch, CommitEvent, Response, Run, Transaction, TxnId, Why,
    paxos_commit::{Ballots, Body, PaxosCommit, Record, Timer, Vote, Votes, acceptor::latest},
    session::committed,
    transaction::Decision,
};

/// A transaction that this node leads.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leading {
    participants: Arc<[NodeId]>,
    /// The transaction that the client asked for; `None` if it asked another node, or has its answer.
    transaction: Option<Transaction>,
    /// The client that waits.
    caller: Option<Caller>,
    ballot: Ballot,
    /// The latest ballot that this node has heard of.
    seen: Ballot,
    phase: Phase,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// The leader waits for promises. Maps each acceptor that promised to its accepted votes.
    One(BTreeMap<NodeId, BTreeMap<NodeId, (Ballot, Vote)>>),
    /// The leader waits until votes are chosen. Maps each participant to its vote in this ballot and the
    /// acceptors of that vote.
    Two(BTreeMap<NodeId, (Vote, BTreeSet<NodeId>)>),
    /// The leader waits for acknowledgements. `votes` has the chosen votes of a commit, and is empty for an
    /// abort.
    Decided { votes: Votes, unacknowledged: BTreeSet<NodeId> },
}

impl Leading {
    pub(crate) fn is_decided(&self) -> bool {
        matches!(self.phase, Phase::Decided { .. })
    }

    /// Returns the participants that have not acknowledged the decision.
    fn unacknowledged(&self) -> Option<&BTreeSet<NodeId>> {
        match &self.phase {
            Phase::Decided { unacknowledged, .. } => Some(unacknowledged),
            Phase::One(_) | Phase::Two(_) => None,
        }
    }
}

/// Ballot 0.
impl PaxosCommit {
    /// Leads a client's transaction. A retried call, here or at another node, is led again to the same
    /// outcome. Different operations under the same number are another transaction, which a node that knows
    /// the first does not begin. Nor does it begin an earlier call, for which acceptors no longer answer.
    ///
    /// Spec: PaxosCommit!Begin · §4
    pub(crate) fn on_transaction(
        &mut self,
        from: Caller,
        run: Run,
        transaction: &Transaction,
        participants: Option<Vec<NodeId>>,
        out: &mut Effects<Self>,
    ) {
        let Caller { client, number, .. } = from;
        let txn = TxnId { client, number, run };

        // A retry waits for the outcome of the transaction that this node already leads.
        if let Some(leading) = self.leading.get_mut(&txn) {
            out.note(CommitEvent::SawCallAgain { txn });
            // Different participants mean different operations with the same digest, which are no retry.
            if participants.as_deref() != Some(&*leading.participants) {
                return;
            }
            leading.transaction.get_or_insert_with(|| transaction.clone());
            leading.caller = Some(from);
            return self.answer(txn, out);
        }

        // A rival of a transaction that this node knows, or an outdated call, is not begun and gets no reply.
        let is_rival = !self.knows(txn) && self.knows_rival(txn);
        if is_rival || self.persistent.is_outdated(txn) {
            return out.note(CommitEvent::SawCallAgain { txn });
        }

        // The participants are checked only now, so that a known call number gets no new response, whatever
        // its operations are.
        let Some(participants) = participants else {
            return out.reply(from, Response::Aborted { why: Why::UnknownKey });
        };
        if participants.is_empty() {
            return out.reply(from, Response::Committed { reads: Vec::new() });
        }
        // This node has accepted a vote from a node outside these participants, so the id belongs to
        // different operations.
        if !self.participants_with_accepted_votes(txn).all(|voter| participants.contains(&voter)) {
            return out.note(CommitEvent::SawCallAgain { txn });
        }

        let undecided = self.leading.values().filter(|leading| !leading.is_decided());
        let transactions = undecided.clone().filter_map(|leading| leading.transaction.as_ref());
        if !transaction.fits_beside(undecided.count(), transactions, out)
            || self.held_back.is_full(&participants)
        {
            return out.redirect(from, None);
        }

        let participants: Arc<[NodeId]> = participants.into();
        out.note(CommitEvent::Began { txn, participants: participants.len() as u32 });
        for &participant in participants.iter() {
            let ops = self.config.part_of(participant, transaction);
            let branch = Branch { participants: Arc::clone(&participants), ops };
            self.send(participant, txn, Body::Prepare(Arc::new(branch)), out);
        }

        // Ballot 0 needs no phase 1, so the leader at once waits for the acceptors to report the votes.
        let leading = Leading {
            participants,
            transaction: Some(transaction.clone()),
            caller: Some(from),
            ballot: Ballot::ZERO,
            seen: Ballot::ZERO,
            phase: Phase::Two(BTreeMap::new()),
        };
        self.leading.insert(txn, leading);
        out.set_timer(Timer::Lead(txn), self.config.patience..self.config.patience * 2);
    }

    /// Counts an acceptor's accepted votes. A vote that a majority has accepted is chosen, and stays chosen.
    ///
    /// Spec: PaxosCommit!HandleVote, PaxosCommit!Decide · §4
    pub(crate) fn on_phase_2b(
        &mut self,
        from: NodeId,
        txn: TxnId,
        ballot: Ballot,
        votes: &Votes,
        out: &mut Effects<Self>,
    ) {
        let Some(leading) = self.leading.get_mut(&txn).filter(|leading| leading.ballot == ballot) else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        let Phase::Two(accepted) = &mut leading.phase else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };

        // In one ballot, only one vote of each participant can be accepted.
        let is_well_formed = |(of, vote): (&NodeId, &Vote)| {
            leading.participants.contains(of) && accepted.get(of).is_none_or(|(earlier, _)| earlier == vote)
        };
        if !votes.iter().all(is_well_formed) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        let quorum = &self.quorum;
        let is_chosen = |by: &BTreeSet<NodeId>| quorum.reached(|acceptor| by.contains(&acceptor));
        for (of, vote) in votes {
            let (_, by) = accepted.entry(*of).or_insert_with(|| (vote.clone(), BTreeSet::new()));
            let was_chosen = is_chosen(by);
            by.insert(from);
            if is_chosen(by) && !was_chosen {
                out.note(CommitEvent::GotVote { txn, from: *of, yes: *vote != Vote::Aborted });
            }
        }

        // One chosen `Aborted` is enough to abort. A commit needs the votes of all participants.
        let chosen = accepted.iter().filter(|(_, (_, by))| is_chosen(by));
        let is_aborted = chosen.clone().any(|(_, (vote, _))| *vote == Vote::Aborted);
        if !is_aborted && chosen.count() < leading.participants.len() {
            return;
        }

        let decision = if is_aborted { Decision::Abort } else { Decision::Commit };
        out.note(CommitEvent::Decided { txn, decision });
        let votes: Votes = match decision {
            Decision::Commit => accepted.iter().map(|(of, (vote, _))| (*of, vote.clone())).collect(),
            Decision::Abort => Votes::new(),
        };
        let participants = Arc::clone(&leading.participants);
        let unacknowledged = participants.iter().copied().collect();
        leading.phase = Phase::Decided { votes, unacknowledged };

        self.send_decision(txn, &participants, out);
        out.set_timer(Timer::Resend(txn), self.config.resend..self.config.resend * 2);
        self.answer(txn, out);
        out.cancel_timer(Timer::Lead(txn));
    }

    /// Answers the client, if it asked this node and the transaction is decided.
    fn answer(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(leading) = self.leading.get_mut(&txn) else { return };
        let Phase::Decided { votes, .. } = &leading.phase else { return };
        // The decision may wait long for a participant that is down, and a retry brings the operations again.
        let (Some(caller), Some(transaction)) = (leading.caller.take(), &leading.transaction.take()) else {
            return;
        };

        let reads = |participant: NodeId| match votes.get(&participant)? {
            Vote::Prepared { reads } => Some(reads.as_slice()),
            Vote::Aborted => None,
        };
        // An abort keeps no votes. The votes of a commit carry the values that the participants have read.
        let response = if votes.is_empty() {
            Response::Aborted { why: Why::NotUnanimous }
        } else {
            committed(&self.config, transaction, reads)
        };
        out.reply(caller, response);
    }

    fn send_decision(&self, txn: TxnId, participants: &[NodeId], out: &mut Effects<Self>) {
        let Some(leading) = self.leading.get(&txn) else { return };
        let Phase::Decided { votes, .. } = &leading.phase else { return };
        let body = if votes.is_empty() { Body::Abort } else { Body::Commit };
        for &participant in participants {
            self.send(participant, txn, body.clone(), out);
        }
    }

    /// Resends the decision to each participant for which it is the earliest unacknowledged one. For the
    /// other participants, `held_back` queues it, so that a node that is down is not sent all its decisions
    /// again and again.
    pub(crate) fn send_again(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let PaxosCommit { leading, held_back, .. } = self;
        let Some(waiting) = leading.get(&txn).and_then(Leading::unacknowledged) else { return };
        let earliest = |node| {
            let lacks = |leading: &Leading| leading.unacknowledged().is_some_and(|all| all.contains(&node));
            leading.iter().find(|(_, leading)| lacks(leading)).map(|(txn, _)| *txn)
        };
        let due = held_back.due(txn, waiting.iter().copied(), earliest);
        self.remind(txn, &due, out);
    }

    /// Spec: PaxosCommit!SendAgain
    fn remind(&self, txn: TxnId, participants: &[NodeId], out: &mut Effects<Self>) {
        if !participants.is_empty() {
            out.note(CommitEvent::SentAgain { txn });
            self.send_decision(txn, participants, out);
            out.set_timer(Timer::Resend(txn), self.held_back.pause(&self.config, participants));
        }
    }

    /// When all participants have the decision, acceptors may forget the votes.
    ///
    /// Spec: PaxosCommit!HandleAck
    pub(crate) fn on_ack(&mut self, from: NodeId, txn: TxnId, out: &mut Effects<Self>) {
        let phase = self.leading.get_mut(&txn).map(|leading| &mut leading.phase);
        let Some(Phase::Decided { unacknowledged, .. }) = phase else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        if !unacknowledged.remove(&from) {
            return out.note(CommitEvent::IgnoredStale { txn });
        }

        out.note(CommitEvent::GotAck { txn, from });
        if unacknowledged.is_empty() {
            self.leading.remove(&txn);
            out.cancel_timer(Timer::Resend(txn));
            self.to_acceptors(txn, &Body::Forget, out);
        }

        // The participant is reachable again, so resume sending the decisions that were held back for it.
        for next in self.held_back.acknowledged(from, txn) {
            self.remind(next, &[from], out);
        }
    }
}

/// Later ballots.
impl PaxosCommit {
    /// Makes a participant in doubt a leader of its transaction. It may not decide alone, so it runs a new
    /// ballot to learn or force the outcome.
    ///
    /// Spec: PaxosCommit!Ask
    pub(crate) fn take_over(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(branch) = self.persistent.branches.branch(txn) else { return };
        let participants = Arc::clone(&branch.participants);
        out.note(CommitEvent::InDoubt { txn });
        out.set_timer(Timer::Doubt(txn), self.config.doubt.clone());

        // If this node already leads the transaction, its own timers continue the work.
        if let Entry::Vacant(vacant) = self.leading.entry(txn) {
            vacant.insert(Leading {
                participants,
                transaction: None,
                caller: None,
                ballot: Ballot::ZERO,
                seen: Ballot::ZERO,
                phase: Phase::One(BTreeMap::new()),
            });
            self.start_ballot(txn, out);
        }
    }

    /// Begins a ballot that is higher than all that this node has seen, and promises it first.
    ///
    /// **A ballot is begun only once, even across restarts of its leader.** The second time, the leader could
    /// propose something else: duplicated promises from the first time would count, and acceptors, which see
    /// no difference, would accept both proposals.
    ///
    /// 1. The leader's own promise is durable before it asks other acceptors. So it has promised every ballot
    ///    that it has begun, and it begins only ballots above its promise. That also holds after a crash, and
    ///    when a client retries a decided call.
    /// 2. As an acceptor it drops that promise only when the transaction is over. Then the transaction stays
    ///    outdated here, and no participant is or will be prepared.
    /// 3. For a transaction that is outdated here, this node begins a ballot only if it is prepared. Then the
    ///    transaction is not over, so no acceptor has dropped anything ([`on_phase_1a`](Self::on_phase_1a),
    ///    1): this node has never had state for it, and so has never begun a ballot.
    ///
    /// Spec: PaxosCommit!StartBallot, PaxosCommitForgets!TakeUpAndLead · §3
    pub(crate) fn start_ballot(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let me = self.id;
        let is_prepared = self.persistent.branches.branch(txn).is_some();
        // Only a prepared node may start from an empty state for an outdated transaction (point 3).
        let acceptor_state = self.ballots(txn).or_else(|| is_prepared.then(Ballots::default));
        let Some(leading) = self.leading.get_mut(&txn).filter(|leading| !leading.is_decided()) else {
            return;
        };
        let Some(Ballots { promised, accepted, .. }) = acceptor_state else {
            return self.stop_leading(txn, out);
        };
        let Some(ballot) = leading.seen.max(promised).next(me) else {
            return out.note(CommitEvent::OutOfBallots { txn });
        };

        // The leader promises its own ballot before it asks the others (point 1).
        leading.ballot = ballot;
        leading.phase = Phase::One(BTreeMap::from([(me, accepted)]));
        out.note(CommitEvent::StartedBallot { txn, ballot });
        self.persistent.write(Record::Promised { txn, ballot }, out);

        for acceptor in self.quorum.each().filter(|acceptor| *acceptor != me) {
            self.send(acceptor, txn, Body::Phase1a { ballot, not_over: None }, out);
        }
        out.set_timer(Timer::Lead(txn), self.config.doubt.clone());

        // In a cluster of one, that promise is already a majority.
        self.propose(txn, out);
    }

    /// Stops leading a transaction: its client has made later calls and no longer waits, and prepared
    /// participants lead it themselves.
    fn stop_leading(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        self.leading.remove(&txn);
        out.cancel_timer(Timer::Lead(txn));
    }

    pub(crate) fn on_phase_1b(
        &mut self,
        from: NodeId,
        txn: TxnId,
        ballot: Ballot,
        accepted: &BTreeMap<NodeId, (Ballot, Vote)>,
        out: &mut Effects<Self>,
    ) {
        let Some(leading) = self.leading.get_mut(&txn).filter(|leading| leading.ballot == ballot) else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        let Phase::One(promises) = &mut leading.phase else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        // A correct acceptor promises a ballot only if all its accepted votes are from earlier ones.
        if accepted.values().any(|(accepted_in, _)| *accepted_in >= ballot) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        promises.insert(from, accepted.clone());
        self.propose(txn, out);
    }

    /// Proposes votes when a majority has promised. A vote that may have been chosen earlier was accepted by
    /// one of them, so each participant's vote of the latest ballot is proposed again. If none of them has a
    /// vote of a participant, none was chosen, and none will be in an earlier ballot, since a majority has
    /// promised to accept none: then `Aborted` is proposed.
    ///
    /// Spec: PaxosCommit!Propose · §3
    fn propose(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let Some(leading) = self.leading.get_mut(&txn) else { return };
        let Phase::One(promises) = &mut leading.phase else { return };
        if !self.quorum.reached(|acceptor| promises.contains_key(&acceptor)) {
            return;
        }

        // A vote that may have been chosen is proposed again. Every other instance gets `Aborted`.
        let mut votes = latest(core::mem::take(promises).into_values());
        votes.retain(|of, _| leading.participants.contains(of));
        for &participant in leading.participants.iter() {
            votes.entry(participant).or_insert(Vote::Aborted);
        }

        leading.phase = Phase::Two(BTreeMap::new());
        let ballot = leading.ballot;
        out.note(CommitEvent::Proposed { txn, ballot });
        self.to_acceptors(txn, &Body::Phase2a { ballot, votes, leader: self.id }, out);
    }

    /// An acceptor has promised a later ballot, so the next ballot of this leader must be later still. It
    /// begins only when the timer fires, since the leader of the other ballot may be about to decide.
    pub(crate) fn on_promised(&mut self, from: NodeId, txn: TxnId, ballot: Ballot, out: &mut Effects<Self>) {
        if !ballot.leader.is_some_and(|leader| self.config.members.contains(&leader)) {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }
        match self.leading.get_mut(&txn) {
            Some(leading) => leading.seen = leading.seen.max(ballot),
            None => out.note(CommitEvent::IgnoredStale { txn }),
        }
    }

    /// An acceptor cannot tell whether it has forgotten the transaction or never heard of it. If this node is
    /// prepared, it knows that the transaction is not over, and says so, since this acceptor may be needed
    /// for a majority. If this node is not prepared, it stops leading. The answer repeats the acceptor's
    /// counter `taken_up`, by which the acceptor recognises an answer that comes too late.
    ///
    /// Spec: PaxosCommitForgets!Vouch
    pub(crate) fn on_outdated(&mut self, from: NodeId, txn: TxnId, taken_up: u64, out: &mut Effects<Self>) {
        let Some(leading) = self.leading.get(&txn).filter(|leading| !leading.is_decided()) else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };

        // Only a prepared participant knows that the transaction is not over.
        if self.persistent.branches.branch(txn).is_none() {
            return self.stop_leading(txn, out);
        }
        if matches!(leading.phase, Phase::One(_)) {
            let ballot = leading.ballot;
            self.send(from, txn, Body::Phase1a { ballot, not_over: Some(taken_up) }, out);
        }
    }
}
