//! Counts the accepted votes, so that a checker knows which are chosen even if no leader does.
//!
//! In Paxos Commit (Gray & Lamport 2006), each participant's vote is decided by its own instance of Paxos.
//! The tally maps each transaction and proposal to the acceptors that have accepted it.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    vec::Vec,
};

use synod_protocol::{NodeId, Violation, majority};

use crate::{
    Ballot, Decision, Protocol, TxnId,
    invariants::{Checked, name},
    paxos_commit::Vote,
};

/// All accepted votes that no crash has undone. It stays empty in a protocol without acceptors.
///
/// A participant's vote is chosen when a majority has accepted it in one ballot (§3). The acceptors' states
/// do not show that, because each keeps only its latest vote.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Tally(BTreeMap<TxnId, BTreeMap<Proposal, BTreeSet<NodeId>>>);

/// A proposal that the participant `of` has voted yes, or no.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Proposal {
    of: NodeId,
    yes: bool,
    ballot: Ballot,
}

impl Tally {
    /// Counts this acceptor's accepted votes, and checks that no instance has chosen both yes and no.
    ///
    /// This method is for a checker that calls it after each step and boot of a node, and is not told of
    /// crashes. A node that is down may have lost its latest acceptances, so it counts towards a majority
    /// again only after it has restarted.
    ///
    /// # Errors
    /// The violation, if an instance has chosen both.
    pub fn follow<N: Protocol>(&mut self, id: NodeId, node: &N, is_up: impl Fn(NodeId) -> bool) -> Checked {
        let Some(acceptor) = node.acceptor() else { return Ok(()) };

        // Retract the acceptances that this node has lost in a crash. Outdated transactions were dropped on
        // purpose, and still count.
        for (txn, proposals) in self.0.iter_mut().filter(|(txn, _)| !acceptor.is_outdated(**txn)) {
            let latest = |of| Some(acceptor.ballots.get(txn)?.accepted.get(&of)?.0);
            proposals.retain(|proposal, by| {
                if latest(proposal.of) < Some(proposal.ballot) {
                    by.remove(&id);
                }
                !by.is_empty()
            });
        }
        self.0.retain(|_, proposals| !proposals.is_empty());

        for txn in acceptor.ballots.keys() {
            self.count(id, node, *txn);
        }
        self.0.keys().try_for_each(|txn| self.chosen_once(node, *txn, &is_up))
    }

    /// Checks a leader's decision: it commits only if every instance has chosen yes, and aborts only if one
    /// has chosen no (§4).
    ///
    /// # Errors
    /// The violation, if the decision does not follow from the chosen votes.
    pub fn decided<N: Protocol>(
        &self,
        leader: &N,
        txn: TxnId,
        decision: Decision,
        participants: &[NodeId],
    ) -> Checked {
        // Two- and three-phase commit have no acceptors, and so no chosen votes.
        if leader.acceptor().is_none() {
            return Ok(());
        }

        let chosen = || self.chosen(leader, txn, &|_| true);
        let lacks_a_yes = |of: &&NodeId| !chosen().any(|vote| vote.of == **of && vote.yes);
        match (decision, participants.iter().find(lacks_a_yes)) {
            (Decision::Commit, Some(of)) => {
                let message =
                    format!("{txn} commits, but no majority has accepted a yes from {of} in one ballot");
                Err(Violation::new(name::UNANIMITY, message))
            }
            (Decision::Abort, _) if chosen().all(|vote| vote.yes) => {
                let message = format!("{txn} aborts, but no majority has accepted a no in one ballot");
                Err(Violation::new(name::AGREEMENT, message))
            }
            _ => Ok(()),
        }
    }

    /// Counts this acceptor's votes for a transaction, and returns the new ones.
    pub(crate) fn count<N: Protocol>(&mut self, id: NodeId, node: &N, txn: TxnId) -> Vec<Proposal> {
        let mut new = Vec::new();
        let Some(ballots) = node.acceptor().and_then(|acceptor| acceptor.ballots.get(&txn)) else {
            return new;
        };

        for (of, (ballot, vote)) in &ballots.accepted {
            let proposal = Proposal { of: *of, yes: *vote != Vote::Aborted, ballot: *ballot };
            let acceptors = self.0.entry(txn).or_default().entry(proposal).or_default();
            if acceptors.insert(id) {
                new.push(proposal);
            }
        }
        new
    }

    /// Removes an acceptance whose record a crash has lost. No other node has seen it.
    pub(crate) fn retract(&mut self, id: NodeId, txn: TxnId, proposal: Proposal) {
        if let Some(by) = self.0.get_mut(&txn).and_then(|proposals| proposals.get_mut(&proposal)) {
            by.remove(&id);
        }
    }

    /// Checks that each instance chooses at most one vote, among the acceptors that count.
    pub(crate) fn chosen_once<N: Protocol>(
        &self,
        node: &N,
        txn: TxnId,
        counts: &impl Fn(NodeId) -> bool,
    ) -> Checked {
        // Proposals are sorted by participant, with no before yes. So two conflicting votes are adjacent.
        let chosen = || self.chosen(node, txn, counts);
        let Some((no, yes)) = chosen().zip(chosen().skip(1)).find(|(a, b)| a.of == b.of && a.yes != b.yes)
        else {
            return Ok(());
        };
        let message = format!(
            "for {txn}, two votes of {} are chosen: a majority accepted yes in ballot {}, and another accepted no in ballot {}",
            no.of, yes.ballot, no.ballot
        );
        Err(Violation::new(name::AGREEMENT, message))
    }

    /// Returns the proposals that a majority has accepted. Only acceptors for which `counts` holds are
    /// counted.
    fn chosen<N: Protocol>(
        &self,
        node: &N,
        txn: TxnId,
        counts: &impl Fn(NodeId) -> bool,
    ) -> impl Iterator<Item = &Proposal> {
        let needed = majority(node.config().members.len());
        let is_majority = move |by: &BTreeSet<NodeId>| by.iter().filter(|id| counts(**id)).count() >= needed;
        self.0
            .get(&txn)
            .into_iter()
            .flatten()
            .filter(move |(_, by)| is_majority(by))
            .map(|(proposal, _)| proposal)
    }
}
