//! The rows that show a node's votes in the timeline and the debugger, and the short syntax for transactions.
use std::collections::BTreeMap;

use synod_atomic_commit::{Branches, Close, CommitEvent, Decision, Key, MicroOp, Transaction, TxnId};
use synod_protocol::{Effect, NodeId, Step, StepKind};

use super::CommitProtocol;
use crate::{
    film::{Cell, Row, StateRenderer, Status},
    key_value::short,
};

/// Shows a node's own votes, and the votes that it has collected for the transaction that it led last.
#[derive(Debug, Default)]
pub(super) struct Votes {
    /// A coordinator forgets the votes when it decides, just when a class wants to look at them. So they are
    /// kept here.
    tallies: BTreeMap<NodeId, Tally>,
}

#[derive(Debug)]
struct Tally {
    txn: TxnId,
    votes: BTreeMap<NodeId, bool>,
    status: Status,
}

impl<N: CommitProtocol> StateRenderer<N> for Votes {
    fn note(&mut self, id: NodeId, step: &Step<'_, N>) {
        if let StepKind::Booted { .. } = step.what {
            self.tallies.remove(&id);
        }
        for effect in step.what.effects() {
            if let Effect::Event(event) = effect {
                self.saw(id, event);
            }
        }
    }

    fn rows(&self, id: NodeId, node: &N) -> Vec<Row> {
        self.of(id, node.branches())
    }
}

impl Votes {
    fn saw(&mut self, id: NodeId, event: &CommitEvent) {
        use CommitEvent::*;
        if let Began { txn, .. } | StartedBallot { txn, .. } = *event {
            self.tallies.insert(id, Tally { txn, votes: BTreeMap::new(), status: Status::Pending });
        }

        let Some(tally) = self.tallies.get_mut(&id).filter(|tally| Some(tally.txn) == event.txn()) else {
            return;
        };
        match *event {
            GotVote { from, yes, .. } => {
                tally.votes.insert(from, yes);
            }
            Decided { decision, .. } | Learned { decision, .. } => tally.status = status(decision),
            _ => {}
        }
    }

    fn of(&self, id: NodeId, branches: &Branches) -> Vec<Row> {
        let vote = |yes, status| Cell::new(if yes { "yes" } else { "no" }, status);
        let closed = branches.closed();
        let closed =
            closed.map(|(txn, close)| vote(close != Close::Refused, status(close.decision())).named(txn));
        let open = branches.prepared().map(|(txn, _)| vote(true, Status::Pending).named(txn));
        let mut rows = vec![Row::new("its votes", closed.chain(open).collect())];

        if let Some(Tally { txn, votes, status }) = self.tallies.get(&id) {
            let votes = votes.iter().map(|(from, yes)| vote(*yes, *status).named(from));
            rows.push(Row::new(&format!("votes on {txn}"), votes.collect()));
        }
        rows
    }
}

fn status(decision: Decision) -> Status {
    if decision == Decision::Commit { Status::Committed } else { Status::Aborted }
}

/// Formats a transaction in the syntax of [`parse_request`].
pub(super) fn written(transaction: &Transaction) -> String {
    let operation = |op: &MicroOp| match op {
        MicroOp::Append { key, value } => format!("{}={value}", short::name(key.0)),
        MicroOp::Read { key } => format!("get {}", short::name(key.0)),
    };
    transaction.0.iter().map(operation).collect::<Vec<_>>().join(", ")
}

/// Reads operations with commas between them. Each key has a list, so `x=1` appends to it.
pub(super) fn parse_request(text: &str) -> Result<Transaction, String> {
    let operations: Option<Vec<MicroOp>> = text.split(',').map(parse_operation).collect();
    operations.map(Transaction).ok_or_else(|| "x=1, get z, x=2,y=3".to_owned())
}

fn parse_operation(text: &str) -> Option<MicroOp> {
    if let Some((key, value)) = text.split_once('=') {
        let key = Key(short::key(key.trim_end_matches('+'))?);
        return Some(MicroOp::Append { key, value: value.trim().parse().ok()? });
    }
    let key = Key(short::key(text.trim().trim_start_matches("get "))?);
    Some(MicroOp::Read { key })
}
