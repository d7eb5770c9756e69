//! The trace of each transaction in which a participant waits in doubt until its timer runs out.
//!
//! The trace of the call ends when its client has an answer or gives up, and the wait may last much longer.
use std::collections::BTreeMap;

use synod_atomic_commit::{CommitEvent, Decision, TxnId};
use synod_protocol::{Effect, Input, NodeId, Place, Step, StepKind, Time};
use synod_telemetry::Summary;

use super::CommitProtocol;

#[derive(Debug, Default)]
pub(super) struct Doubts {
    transactions: BTreeMap<TxnId, Transaction>,
    /// When each node went down, and when it came back.
    downtimes: BTreeMap<NodeId, Vec<(Time, Option<Time>)>>,
}

#[derive(Debug, Default)]
struct Transaction {
    /// The coordinator, and when it began the transaction.
    began: Option<(NodeId, Time)>,
    participants: BTreeMap<NodeId, Participant>,
    /// This map has the time at which a node first took each action to end the transaction.
    actions: BTreeMap<(NodeId, &'static str), Time>,
}

/// A participant that has voted yes.
#[derive(Debug)]
struct Participant {
    prepared_at: Time,
    last_timeout: Option<Time>,
    /// The outcome, the time at which the participant learned it, and the node that sent it (`None` if the
    /// participant decided by itself).
    learned: Option<(Decision, Time, Option<NodeId>)>,
}

impl Doubts {
    pub(super) fn record<N: CommitProtocol>(&mut self, step: &Step<'_, N>) {
        let Place::Node(node) = step.place else { return };
        let downtimes = self.downtimes.entry(node).or_default();
        let mut sender = None;
        match &step.what {
            StepKind::Crashed { .. } | StepKind::Ended { .. } => downtimes.push((step.at, None)),
            StepKind::Booted { .. } if let Some((_, until)) = downtimes.last_mut() => *until = Some(step.at),
            StepKind::Handled { input, .. } if let Input::Message(from, _) = **input => sender = Some(from),
            _ => {}
        }

        for effect in step.what.effects() {
            if let Effect::Event(event) = effect {
                self.on_event(node, sender, event, step.at);
            }
        }
    }

    fn on_event(&mut self, node: NodeId, sender: Option<NodeId>, event: &CommitEvent, now: Time) {
        use CommitEvent::{Began, Decided, InDoubt, Learned, Prepared, Presumed, TookOver};
        let (Began { txn, .. }
        | Prepared { txn }
        | InDoubt { txn }
        | TookOver { txn }
        | Decided { txn, .. }
        | Presumed { txn, .. }
        | Learned { txn, .. }) = event
        else {
            return;
        };
        let transaction = self.transactions.entry(*txn).or_default();

        match (event, transaction.participants.get_mut(&node)) {
            (Began { .. }, _) => transaction.began = transaction.began.or(Some((node, now))),
            (Prepared { .. }, _) => {
                transaction
                    .participants
                    .insert(node, Participant { prepared_at: now, last_timeout: None, learned: None });
            }
            // A crash can erase an outcome that was not on the disk yet, and then the wait goes on.
            (InDoubt { .. } | TookOver { .. }, Some(participant)) => {
                participant.last_timeout = Some(now);
                participant.learned = None;
            }
            (Learned { decision, .. }, Some(participant)) => {
                participant.learned = Some((*decision, now, sender))
            }
            _ => {}
        }

        let action = match event {
            Decided { decision: Decision::Commit, .. } => "decides: commit",
            Decided { .. } => "decides: abort",
            Presumed { .. } => "no decision on record: abort",
            TookOver { .. } => "takes over",
            _ => return,
        };
        transaction.actions.entry((node, action)).or_insert(now);
    }

    pub(super) fn traces(&self, end_of_run: Time) -> Vec<Summary> {
        let mut transactions = Vec::from_iter(&self.transactions);
        transactions.retain(|(_, transaction)| {
            transaction.participants.values().any(|participant| participant.last_timeout.is_some())
        });
        transactions.sort_by_key(|(_, transaction)| transaction.began.map(|(_, at)| at));
        transactions
            .into_iter()
            .filter_map(|(txn, transaction)| self.trace(*txn, transaction, end_of_run))
            .collect()
    }

    fn trace(&self, txn: TxnId, transaction: &Transaction, end_of_run: Time) -> Option<Summary> {
        let (coordinator, start) = transaction.began?;
        let mut spans = vec![Summary::of(coordinator, "asks for votes", start, start)];

        let mut end = start;
        let mut outcome = "unresolved";
        for (&node, participant) in &transaction.participants {
            // A participant that never learns the outcome is known to be in doubt up to its last timeout.
            let Some(until) = participant.learned.map(|(_, at, _)| at).or(participant.last_timeout) else {
                continue;
            };
            end = end.max(until);
            spans.push(Summary::of(node, "voted yes, waits in doubt", participant.prepared_at, until));
            if let Some((decision, at, sender)) = participant.learned {
                outcome = decision.in_past();
                let source = sender.map(|sender| format!(" (from {sender})")).unwrap_or_default();
                spans.push(Summary::of(node, format!("learns: {outcome}{source}"), at, at));
            }
        }

        for (&(node, action), &at) in transaction.actions.iter().filter(|(_, at)| **at <= end) {
            spans.push(Summary::of(node, action, at, at));
        }
        for (&node, downtimes) in &self.downtimes {
            let is_involved = node == coordinator || transaction.participants.contains_key(&node);
            for &(from, until) in downtimes {
                let until = until.unwrap_or(end_of_run);
                if is_involved && from <= end && start < until {
                    spans.push(Summary::of(node, "fault: down", from, until).failed());
                }
            }
        }

        let root = Summary::root(format!("in doubt: {outcome}"), start, end, spans);
        Some(root.about(format!("{}#{}", txn.client, txn.number)))
    }
}
