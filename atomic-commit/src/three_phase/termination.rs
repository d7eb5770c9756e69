//! Termination without the coordinator, and recovery (Bernstein, Hadzilacos & Goodman 1987, §7.5).
//!
//! A node "was down" if it restarted while the transaction was undecided.
use alloc::{collections::BTreeMap, sync::Arc, vec::Vec};

use synod_protocol::{Effects, NodeId};

use crate::{
    CommitEvent, TxnId,
    store::Past,
    three_phase::{Body, Standing, ThreePhase, Timer},
    transaction::Decision,
};

/// The replies that a node has collected after it took over or restarted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Asking {
    participants: Arc<[NodeId]>,
    /// The transaction's state at each node that answered, and whether that node was down.
    states: BTreeMap<NodeId, (Standing, bool)>,
    /// Pre-commits were sent. The commit follows when the time for their acknowledgements is over.
    is_pre_committing: bool,
}

/// One node's state in a transaction, as the termination protocol weighs it.
struct Report {
    node: NodeId,
    standing: Standing,
    was_down: bool,
}

impl ThreePhase {
    /// Asks all others for their states, after a participant has timed out and considers the coordinator
    /// failed. A restarted node asks too, but may conclude less from the replies.
    ///
    /// A coordinator may also be a participant, and may crash when only one of the two roles has the decision
    /// on disk: it had refused its own `Prepare`, or had received the decision and written only the first of
    /// two records. Such a node need not ask, but must apply the decision in both roles, or its client would
    /// never get a response.
    ///
    /// Spec: ThreePhase!TakeOver, ThreePhase!Ask, ThreePhase!Learn
    pub(crate) fn take_over(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        // A prepared participant finds the list of participants in its branch, and the coordinator in its
        // record of the transaction.
        let branch = self.persistent.branches.branch(txn).map(|branch| Arc::clone(&branch.participants));
        let begun = self.persistent.begun.get(&txn).map(|begun| Arc::clone(&begun.participants));
        let Some(participants) = branch.or(begun) else { return };

        match self.standing(txn) {
            Some(Standing::Decided(decision)) => return self.on_decision(txn, decision, out),
            Some(_) => {}
            None => return,
        }

        let was_down = self.recovered.contains(&txn);
        if was_down {
            out.note(CommitEvent::InDoubt { txn });
        } else {
            out.note(CommitEvent::TookOver { txn });
        }

        let asking = Asking { participants, states: BTreeMap::new(), is_pre_committing: false };
        for node in self.others(txn, &asking.participants) {
            self.send(node, txn, Body::AskState { was_down }, out);
        }
        self.asking.insert(txn, asking);
        out.set_timer(Timer::Conclude(txn), self.config.patience..self.config.patience);
    }

    /// Returns all participants and the coordinator, except this node.
    fn others(&self, txn: TxnId, participants: &[NodeId]) -> Vec<NodeId> {
        let home = self.config.home(txn.client);
        let coordinator = [home].into_iter().filter(|home| !participants.contains(home));
        participants.iter().copied().chain(coordinator).filter(|node| *node != self.id).collect()
    }

    /// Returns a transaction's state at this node, in either role; `None` if the node never heard of it, or
    /// has forgotten it.
    pub(crate) fn standing(&self, txn: TxnId) -> Option<Standing> {
        let begun = self.persistent.begun.get(&txn);
        let as_coordinator = begun.map(|begun| match (begun.decision, &begun.response) {
            (Some(decision), _) => Standing::Decided(decision),
            (None, Some(_)) => Standing::PreCommitted,
            (None, None) => Standing::Uncertain,
        });

        let branches = &self.persistent.branches;
        let as_participant = match branches.branch(txn) {
            Some(_) if self.persistent.pre_committed.contains(&txn) => Some(Standing::PreCommitted),
            Some(_) => Some(Standing::Uncertain),
            None => match branches.past(txn) {
                Past::Closed(close) => Some(Standing::Decided(close.decision())),
                Past::Never | Past::Forgotten => None,
            },
        };

        // States are ordered by progress, so the role that knows more counts.
        as_coordinator.max(as_participant)
    }

    /// Reports the transaction's state. A participant that has not voted refuses now. The refusal aborts the
    /// transaction, because no node can commit without this vote.
    ///
    /// Spec: ThreePhase!TellState, ThreePhase!Refuse
    pub(crate) fn on_ask_state(
        &mut self,
        from: NodeId,
        txn: TxnId,
        asker_was_down: bool,
        out: &mut Effects<Self>,
    ) {
        let never_voted = self.persistent.branches.branch(txn).is_none()
            && self.persistent.branches.past(txn) == Past::Never;
        if never_voted && self.takes_part(txn) {
            self.refuse(txn, None, out);
        }

        let Some(standing) = self.standing(txn) else { return out.note(CommitEvent::IgnoredStale { txn }) };
        out.note(CommitEvent::ToldState { txn, to: from });
        let was_down = self.recovered.contains(&txn);
        self.send(from, txn, Body::State { standing, was_down }, out);

        // The asker has taken over, so this node restarts its own takeover timer. A restarted asker does not
        // take over, and asks repeatedly, so restarting the timer for it would delay the takeover forever.
        if let Some(branch) = self.persistent.branches.branch(txn)
            && !was_down
            && !asker_was_down
            && !self.asking.contains_key(&txn)
        {
            out.set_timer(Timer::Doubt(txn), self.doubt(branch));
        }
    }

    /// Spec: ThreePhase!HandleState
    pub(crate) fn on_state(
        &mut self,
        from: NodeId,
        txn: TxnId,
        standing: Standing,
        was_down: bool,
        out: &mut Effects<Self>,
    ) {
        let Some(asking) = self.asking.get_mut(&txn) else {
            return out.note(CommitEvent::IgnoredStale { txn });
        };
        if !asking.participants.contains(&from) && self.config.home(txn.client) != from {
            return out.note(CommitEvent::IgnoredNonsense { from });
        }

        out.note(CommitEvent::GotState { txn, from });
        asking.states.insert(from, (standing, was_down));

        // A decision is final, so there is no need to wait for the other answers.
        if let Standing::Decided(decision) = standing {
            self.end(txn, decision, out);
        }
    }

    /// Applies the termination rule to the collected states when the timeout expires. A node that has not
    /// answered counts as failed.
    ///
    /// Spec: ThreePhase!StartPreCommit, ThreePhase!SpreadPreCommit, ThreePhase!Learn
    pub(crate) fn conclude(&mut self, txn: TxnId, out: &mut Effects<Self>) {
        let (Some(asking), Some(standing)) = (self.asking.get(&txn), self.standing(txn)) else { return };
        let was_down = self.recovered.contains(&txn);

        // This node may have decided meanwhile, as the coordinator, or by refusing when another node asked.
        if let Standing::Decided(decision) = standing {
            return self.end(txn, decision, out);
        }

        // This is the second timeout: every node that is still up has received the pre-commit.
        if asking.is_pre_committing {
            return self.end(txn, Decision::Commit, out);
        }

        // The reports of each node that answered, and of this one.
        let reports: Vec<Report> = asking
            .states
            .iter()
            .map(|(&node, &(standing, was_down))| Report { node, standing, was_down })
            .chain([Report { node: self.id, standing, was_down }])
            .collect();

        if was_down {
            // Unless all nodes were down and are back, this one must wait: a node that was up all the time
            // will tell the decision, or one that is still down may know it.
            let is_total_failure = reports.len() == self.others(txn, &asking.participants).len() + 1
                && reports.iter().all(|report| report.was_down);
            if !is_total_failure {
                self.asking.remove(&txn);
                return out.set_timer(Timer::Doubt(txn), self.config.doubt.clone());
            }

            // No node has decided, so an abort is safe. A commit is safe only if a pre-commit proves that all
            // voted yes.
            let is_committable = reports.iter().any(|report| report.standing == Standing::PreCommitted);
            let decision = if is_committable { Decision::Commit } else { Decision::Abort };
            return self.end(txn, decision, out);
        }

        let stayed_up: Vec<&Report> = reports.iter().filter(|report| !report.was_down).collect();
        // If all nodes that stayed up are uncertain, no node has committed, whether it is up or not.
        if stayed_up.iter().all(|report| report.standing == Standing::Uncertain) {
            return self.end(txn, Decision::Abort, out);
        }

        // One node knows that all voted yes. All nodes that are up must know it before any commits.
        out.note(CommitEvent::StartedPreCommit { txn });
        for report in stayed_up.iter().filter(|report| report.standing == Standing::Uncertain) {
            self.send(report.node, txn, Body::PreCommit, out);
        }
        if let Some(asking) = self.asking.get_mut(&txn) {
            asking.is_pre_committing = true;
        }
        out.set_timer(Timer::Conclude(txn), self.config.patience..self.config.patience);
    }

    /// Applies the decision here, and sends it to the others.
    fn end(&mut self, txn: TxnId, decision: Decision, out: &mut Effects<Self>) {
        let Some(asking) = self.asking.remove(&txn) else { return };
        let others = self.others(txn, &asking.participants);
        self.on_decision(txn, decision, out);
        let body = if decision == Decision::Commit { Body::Commit } else { Body::Abort };
        for node in others {
            self.send(node, txn, body.clone(), out);
        }
    }
}
