//! Checks the records of participants, and the responses to the clients of transactions.
//!
//! The TLA+ specs do not model these contents, so trace validation runs this checker beside them.
use std::collections::BTreeMap;

use synod_atomic_commit::{
    Branch, BranchRecord, Branches, CommitEvent, Decision, Key, List, MicroOp, Protocol, Response,
    Transaction, TxnId, Why,
};
use synod_protocol::{Answer, Caller, ClientId, Effect, NodeId};

use crate::conform::{
    Context, Judge,
    audit::{format_call, is_among, short_json},
};

/// Checks replies against the decisions, which the trace spec has validated, and against what the
/// participants had stored when they voted.
pub(super) struct CommitJudge<P: Protocol> {
    /// Selects the participant's part of a node's durable state.
    branches: fn(&P::Durable) -> &Branches,
    branch_record: fn(&P::Record) -> Option<&BranchRecord>,
    /// The decisions on each call that no crash has undone, by client and call number.
    decisions: BTreeMap<(ClientId, u64), Vec<Decided>>,
    /// The calls that each node has decided since its last loss of records.
    decided_since_crash: BTreeMap<NodeId, Vec<(ClientId, u64)>>,
    /// The values that the reads of each transaction saw of each key, in their order.
    reads: BTreeMap<(TxnId, Key), Vec<List>>,
}

struct Decided {
    txn: TxnId,
    decision: Decision,
    by: NodeId,
    /// The decision is durable if this many of the node's records survive.
    records: u64,
}

impl<P: Protocol> CommitJudge<P> {
    pub(super) fn new(
        branches: fn(&P::Durable) -> &Branches,
        branch_record: fn(&P::Record) -> Option<&BranchRecord>,
    ) -> Self {
        let (decisions, decided_since_crash, reads) = Default::default();
        CommitJudge { branches, branch_record, decisions, decided_since_crash, reads }
    }

    /// Checks that a prepared branch is part of a requested transaction, and remembers what its reads must
    /// return.
    fn prepared(&mut self, at: &Context<'_, P>, txn: TxnId, branch: &Branch) -> Result<(), String> {
        let is_here = |op: &&MicroOp| branch.ops.iter().any(|own| own.key() == op.key());
        let is_part_of = |asked: &Transaction| asked.0.iter().filter(is_here).eq(&branch.ops);
        if !at.asked(txn.client, txn.number).iter().any(is_part_of) {
            return Err(format!("prepares {} for {txn}, which no client requested", short_json(&branch.ops)));
        }

        // A branch is prepared again if a crash lost its record. The new reads replace the earlier ones.
        for op in &branch.ops {
            self.reads.remove(&(txn, op.key()));
        }
        let reads = branch.ops.iter().filter(|op| op.is_read());
        for (read, list) in reads.zip((self.branches)(at.disk).reads(branch)) {
            self.reads.entry((txn, read.key())).or_default().push(list);
        }
        Ok(())
    }

    /// Checks that a response matches a decision on its call, and that a commit reports the remembered reads.
    fn reply(&self, at: &Context<'_, P>, caller: Caller, reported: &Response) -> Result<(), String> {
        let asked = at.asked(caller.client, caller.number);
        let decisions = self.decisions.get(&(caller.client, caller.number)).map_or(&[][..], Vec::as_slice);
        let commit = decisions.iter().find(|decided| decided.decision == Decision::Commit);

        match (reported, commit) {
            // A transaction without operations has no participants to ask.
            (Response::Committed { reads }, None)
                if reads.is_empty() && asked.iter().any(|request| request.0.is_empty()) =>
            {
                Ok(())
            }
            (Response::Committed { .. }, None) => {
                Err(format!("tells {} \"committed\", which no node has decided", format_call(caller)))
            }
            (Response::Committed { reads }, Some(commit)) => {
                // The reported reads must be the expected ones for some request under this call number.
                is_among(caller, reads, asked.iter().map(|asked| self.reads_of(commit.txn, asked)))
            }
            // A client that requested two transactions under one number may receive the outcome of either.
            (Response::Aborted { .. }, Some(commit)) if asked.len() == 1 => Err(format!(
                "tells {} \"aborted\", but {} has decided to commit it",
                format_call(caller),
                commit.by
            )),
            (Response::Aborted { why: Why::NotUnanimous }, None) if decisions.is_empty() => {
                Err(format!("tells {} \"aborted\", which no node has decided", format_call(caller)))
            }
            (Response::Aborted { .. }, _) => Ok(()),
        }
    }

    /// Returns the expected results of the transaction's reads, in the order of its operations.
    fn reads_of(&self, txn: TxnId, transaction: &Transaction) -> Vec<List> {
        // A transaction may read a key several times, so each read gets its index among those of its key.
        let mut read_index = BTreeMap::<Key, usize>::new();
        let reads = transaction.0.iter().filter(|op| op.is_read()).filter_map(|read| {
            let nth = read_index.entry(read.key()).and_modify(|nth| *nth += 1).or_default();
            self.reads.get(&(txn, read.key()))?.get(*nth).cloned()
        });
        reads.collect()
    }
}

impl<P: Protocol> Judge<P> for CommitJudge<P> {
    fn effect(&mut self, at: &Context<'_, P>, effect: &Effect<P>) -> Result<(), String> {
        match (effect, at.action) {
            (Effect::Event(CommitEvent::Decided { txn, decision }), _) => {
                let decided = Decided { txn: *txn, decision: *decision, by: at.node, records: at.records };
                self.decisions.entry((txn.client, txn.number)).or_default().push(decided);
                self.decided_since_crash.entry(at.node).or_default().push((txn.client, txn.number));
            }
            // This record stores the decision, so the decision survives a crash only if the record does.
            (Effect::Persist(_), Some(CommitEvent::Decided { txn, .. })) => {
                if let Some(decisions) = self.decisions.get_mut(&(txn.client, txn.number))
                    && let Some(decided) = decisions.last_mut()
                {
                    decided.records = at.records + 1;
                }
            }
            (Effect::Persist(record), _) => {
                if let Some(BranchRecord::Prepared { txn, branch }) = (self.branch_record)(record) {
                    return self.prepared(at, *txn, branch);
                }
            }
            (Effect::Reply(caller, Answer::Done(response)), _) => return self.reply(at, *caller, response),
            _ => {}
        }
        Ok(())
    }

    fn crashed(&mut self, node: NodeId, survived: u64) {
        for call in self.decided_since_crash.remove(&node).unwrap_or_default() {
            let decisions = self.decisions.entry(call).or_default();
            decisions.retain(|decided| decided.by != node || decided.records <= survived);
        }
    }
}
