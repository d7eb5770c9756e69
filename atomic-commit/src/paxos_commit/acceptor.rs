//! The acceptor promises ballots and accepts votes. Together, the acceptors are a memory that survives any
//! single crash.
//!
//! An acceptor that forgot a transaction looks the same as one that never heard of it. Telling the two cases
//! apart would take memory that grows with the number of lost messages. So an acceptor asks the leader before
//! it takes part in an old transaction (`PaxosCommit::on_phase_1a`).
//!
//! A transaction is *over* when every participant has its decision on disk. It is *outdated* here if this
//! acceptor has no state for it, and has dropped a call of the same client with the same or a higher number.
use alloc::collections::BTreeMap;

use synod_protocol::{Effects, NodeId};

use crate::{
    Ballot, CommitEvent, TxnId,
    paxos_commit::{Ballots, Body, PaxosCommit, Record, Vote, Votes},
};

impl PaxosCommit {
    /// Returns what this acceptor has promised and accepted for a transaction, which may be nothing yet.
    /// Returns `None` if the acceptor may have forgotten the transaction.
    pub(crate) fn ballots(&self, txn: TxnId) -> Option<Ballots> {
        match self.persistent.ballots.get(&txn) {
            Some(ballots) => Some(ballots.clone()),
            None => (!self.persistent.is_outdated(txn)).then(Ballots::default),
        }
    }

    /// Returns whether this acceptor has heard that all participants have the decision.
    pub(crate) fn is_over(&self, txn: TxnId) -> bool {
        self.persistent.ballots.get(&txn).is_some_and(|ballots| ballots.is_over)
    }

    /// Returns the participants whose votes this acceptor has accepted.
    pub(crate) fn participants_with_accepted_votes(&self, txn: TxnId) -> impl Iterator<Item = NodeId> {
        self.persistent.ballots.get(&txn).into_iter().flat_map(|ballots| ballots.accepted.keys().copied())
    }

    /// Promises to accept nothing in an earlier ballot, and reports its accepted votes. The promise is made
    /// durable first. Otherwise an earlier ballot could still choose a vote that the later one has not seen.
    ///
    /// This acceptor has no state for an outdated transaction, but may once have had some. If it replied as
    /// if the transaction were new, a later ballot could abort a committed transaction. But if it never had
    /// state and does not reply, a majority may be up and unable to finish the transaction. A prepared
    /// participant can tell the two cases apart. With `not_over` this acceptor starts from an empty state,
    /// which is correct:
    ///
    /// 1. An acceptor drops only transactions that are over: a leader had acknowledgements from all
    ///    participants, and each of them had durably closed its branch, or could no longer prepare. So while
    ///    one of them is prepared, no acceptor has dropped anything.
    /// 2. The leader was prepared when it received `Outdated`. This acceptor had no state when it sent that,
    ///    so it had never had any until then.
    /// 3. Since then the acceptor can have gained state, and dropped it, only by accepting `not_over` as it
    ///    does here, or by leading a ballot itself. Either increments `taken_up`. So if `taken_up` is
    ///    unchanged, this acceptor has still never had any state.
    ///
    /// It is not enough that the leader was prepared. Its message may be late, and arrive after the
    /// transaction is over and dropped.
    ///
    /// Spec: PaxosCommit!Promise, PaxosCommitForgets!SayOutdated, PaxosCommitForgets!TakeUp · §3
    pub(crate) fn on_phase_1a(
        &mut self,
        from: NodeId,
        txn: TxnId,
        ballot: Ballot,
        not_over: Option<u64>,
        out: &mut Effects<Self>,
    ) {
        // Only a ballot's leader asks for promises, and ballot 0 has no phase 1.
        if ballot.leader != Some(from) || ballot.round == 0 {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        // For an outdated transaction, the leader must first confirm that it is not over (points 1 to 3).
        let taken_up = self.persistent.taken_up;
        let never_had_any = || (not_over == Some(taken_up)).then(Ballots::default);
        let Some(ballots) = self.ballots(txn).or_else(never_had_any) else {
            out.note(CommitEvent::IgnoredStale { txn });
            return self.send(from, txn, Body::Outdated { taken_up }, out);
        };

        // A later ballot was promised. The leader is told which one, so that its next ballot can be higher.
        if ballots.promised > ballot {
            return self.send(from, txn, Body::Promised { ballot: ballots.promised }, out);
        }
        // The request is a duplicate, or was overtaken by the proposal of its ballot.
        if ballots.promised == ballot {
            return out.note(CommitEvent::IgnoredStale { txn });
        }

        out.note(CommitEvent::Promised { txn, ballot });
        self.persistent.write(Record::Promised { txn, ballot }, out);
        self.send(from, txn, Body::Phase1b { ballot, accepted: ballots.accepted }, out);
    }

    /// Accepts votes, unless a later ballot was promised. In ballot 0 each participant is the only proposer
    /// of its instance, and always proposes the same vote.
    ///
    /// Spec: PaxosCommit!Accept · §3
    pub(crate) fn on_phase_2a(
        &mut self,
        from: NodeId,
        txn: TxnId,
        ballot: Ballot,
        votes: &Votes,
        leader: NodeId,
        out: &mut Effects<Self>,
    ) {
        // Ballot 0 has no leader, and a participant may propose only its own vote in it. In a later ballot,
        // only the leader proposes.
        let may_propose = match ballot.leader {
            None => ballot.round == 0 && votes.keys().all(|of| *of == from),
            Some(proposer) => ballot.round > 0 && proposer == from,
        };
        let is_known = |node: &NodeId| self.config.members.contains(node);
        let nonsense = CommitEvent::IgnoredNonsense { from };
        if !may_propose || !is_known(&leader) || !votes.keys().all(is_known) {
            return out.note(nonsense);
        }
        // A proposal without votes is malformed. The event below names only the first participant.
        let Some(of) = votes.keys().next().copied() else { return out.note(nonsense) };

        let Some(ballots) = self.ballots(txn) else { return out.note(CommitEvent::IgnoredStale { txn }) };
        if ballots.promised > ballot {
            return self.send(leader, txn, Body::Promised { ballot: ballots.promised }, out);
        }

        // A repeated proposal needs no second record, and is answered again.
        let is_accepted = |(of, vote)| {
            ballots.accepted.get(of).is_some_and(|(at, accepted)| *at == ballot && accepted == vote)
        };
        if !votes.iter().all(is_accepted) {
            out.note(CommitEvent::Accepted { txn, ballot, of });
            self.persistent.write(Record::Accepted { txn, ballot, votes: votes.clone() }, out);
        }
        self.send(leader, txn, Body::Phase2b { ballot, votes: votes.clone() }, out);
    }

    /// Spec: PaxosCommit!Forget
    pub(crate) fn on_forget(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        if self.persistent.ballots.get(&txn).is_none_or(|ballots| ballots.is_over) {
            return out.note(CommitEvent::IgnoredStale { txn });
        }
        out.note(CommitEvent::Forgot { txn });
        self.persistent.write(Record::Forgotten { txn }, out);
    }
}

/// Returns, for each participant, the vote with the highest ballot among those that the acceptors reported.
pub(crate) fn latest(answers: impl IntoIterator<Item = BTreeMap<NodeId, (Ballot, Vote)>>) -> Votes {
    let mut latest: BTreeMap<NodeId, (Ballot, Vote)> = BTreeMap::new();
    for (of, (ballot, vote)) in answers.into_iter().flatten() {
        if latest.get(&of).is_none_or(|(highest, _)| *highest < ballot) {
            latest.insert(of, (ballot, vote));
        }
    }
    latest.into_iter().map(|(of, (_, vote))| (of, vote)).collect()
}
