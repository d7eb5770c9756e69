//! The run summary of atomic commit: which participants are in doubt, and who ends the transactions of a node
//! that is down.
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use synod_atomic_commit::{CommitEvent, Decision, TxnId};
use synod_protocol::{NodeId, Nodes, Note, Place, Step, StepKind, Time};

use super::{Commit, CommitProtocol};
use crate::{
    Simulated,
    summary::{Line, Summary},
};

/// Reports the events of unusual transactions, and counts all outcomes.
#[derive(Debug, Default)]
pub(super) struct CommitSummary {
    begun: u64,
    decided: BTreeMap<TxnId, Decision>,
    /// The participants that are in doubt about a transaction.
    doubts: BTreeSet<(NodeId, TxnId)>,
    /// How often a coordinator answered "abort" because it had no record of the transaction.
    presumed: u64,
    refused: u64,
    /// The takeovers in three-phase commit, or the later ballots in Paxos Commit.
    taken_over: u64,
    /// The leader of each transaction, which is the node that began it.
    leaders: BTreeMap<TxnId, NodeId>,
    /// The participants that have voted yes and do not know the decision: they hold locks.
    prepared: BTreeSet<(TxnId, NodeId)>,
    down: BTreeSet<NodeId>,
    /// Transactions that other nodes ended while the one that began them was down.
    ended_without: BTreeSet<TxnId>,
    /// The leaders of `ended_without` that are still down, until no live node holds locks for their
    /// transactions.
    absent_leaders: BTreeSet<NodeId>,
    /// The transactions whose end must be reported, because an earlier line said that this node is in doubt
    /// about them or took them over. The value is the phrase that refers to that line.
    pending_endings: BTreeMap<(TxnId, NodeId), String>,
}

impl<N: CommitProtocol> Summary<N> for CommitSummary {
    fn tell(&mut self, _: Time, node: NodeId, event: &CommitEvent) -> Option<Line> {
        self.line(node, event, Commit::<N>::describe(event), N::MAY_BLOCK)
    }

    fn watch(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Option<Line> {
        let Place::Node(id) = step.place else { return None };
        match step.what {
            StepKind::Crashed { .. } => {
                self.down.insert(id);
            }
            StepKind::Booted { .. } => {
                self.down.remove(&id);
                self.absent_leaders.remove(&id);
                // Forget the yes votes that the crash lost. They had not reached the disk, so they were never
                // sent.
                let has = |txn| nodes.get(id).is_some_and(|node| node.branches().branch(txn).is_some());
                self.prepared.retain(|(txn, by)| *by != id || has(*txn));
            }
            _ => {}
        }
        None
    }

    fn left_open(&self) -> Vec<Line> {
        let line = |(txn, node): &(TxnId, NodeId)| match self.decided.get(txn) {
            Some(decision) => format!("{node} has not learned that {txn} {}", decision.in_past()),
            None => format!("{txn} has not ended, and {node} waits for that"),
        };
        self.pending_endings.keys().map(|waits| Line::ending(line(waits))).collect()
    }

    fn summary(&self) -> Map<String, Value> {
        let transactions = json!({
            "begun": self.begun,
            "committed": self.committed(),
            "aborted": self.decided.len() - self.committed(),
            "refused": self.refused,
            "presumed": self.presumed,
            "taken_over": self.taken_over,
            "ended_without_their_leader": self.ended_without.len(),
            "still_in_doubt": self.doubts.len(),
        });
        Map::from_iter([("transactions".to_owned(), transactions)])
    }

    fn in_a_line(&self) -> String {
        let committed = self.committed();
        let decided = self.decided.len();
        let begun = self.begun;
        let without = match self.ended_without.len() {
            0 => String::new(),
            count => format!("; {count} ended by others while their leader was down"),
        };
        format!("transactions {begun} begun, {committed} committed, {} aborted{without}", decided - committed)
    }
}

impl CommitSummary {
    /// Updates the counts, and returns the event's line. Being in doubt is highlighted only if the protocol
    /// `may_block`.
    fn line(&mut self, node: NodeId, event: &CommitEvent, mut note: Note, may_block: bool) -> Option<Line> {
        match *event {
            CommitEvent::Began { txn, .. } => {
                self.begun += 1;
                self.leaders.entry(txn).or_insert(node);
            }
            CommitEvent::Prepared { txn } => {
                self.prepared.insert((txn, node));
            }
            CommitEvent::Refused { .. } => self.refused += 1,
            CommitEvent::Decided { txn, decision } => {
                return self.on_decided(node, txn, decision).or_else(|| Line::of(node, note));
            }
            CommitEvent::Learned { txn, decision } => {
                return self.on_learned(node, txn, decision, note, may_block);
            }
            CommitEvent::InDoubt { txn } => {
                // Only the first doubt in a blocking protocol is reported prominently, and later its end.
                let is_first_doubt = self.doubts.insert((node, txn));
                if is_first_doubt && may_block {
                    self.pending_endings.insert((txn, node), format!("of which {node} was in doubt"));
                } else {
                    note = note.detail();
                }
            }
            CommitEvent::Presumed { .. } => self.presumed += 1,
            CommitEvent::TookOver { txn } => {
                self.taken_over += 1;
                self.pending_endings.insert((txn, node), format!("which {node} took over"));
            }
            CommitEvent::StartedBallot { .. } => self.taken_over += 1,
            _ => {}
        }

        Line::of(node, note)
    }

    /// Records a leader's decision, and returns a line if the decision needs more than the event's note.
    fn on_decided(&mut self, node: NodeId, txn: TxnId, decision: Decision) -> Option<Line> {
        let earlier_decision = self.decided.insert(txn, decision);
        if let Some(line) = self.ended_without_leader_line(node, txn, decision, earlier_decision) {
            self.pending_endings.remove(&(txn, node));
            return Some(line);
        }

        // A participant also learns the decision, and that event is reported.
        if self.prepared.contains(&(txn, node)) {
            return None;
        }
        self.ending(node, txn, decision)
    }

    /// Records that a participant has learned the decision, and returns the event's line.
    fn on_learned(
        &mut self,
        node: NodeId,
        txn: TxnId,
        decision: Decision,
        note: Note,
        may_block: bool,
    ) -> Option<Line> {
        self.decided.insert(txn, decision);
        self.prepared.remove(&(txn, node));
        let was_blocked = self.doubts.remove(&(node, txn)) && may_block;

        let ending = self.ending(node, txn, decision);
        let line = if was_blocked { Line::of(node, note.clone().major()) } else { ending };

        // An event gives at most one line, so two reports are joined. With neither, the plain note is used.
        match (self.locks_freed_line(txn), line) {
            (Some(free), Some(line)) => Some(Line::new(format!("{}; {}", line.text, free.text))),
            (free, line) => free.or(line).or_else(|| Line::of(node, note)),
        }
    }

    /// Returns the line for a decision, if the node that had begun the transaction is down.
    fn ended_without_leader_line(
        &mut self,
        node: NodeId,
        txn: TxnId,
        decision: Decision,
        earlier_decision: Option<Decision>,
    ) -> Option<Line> {
        let leader = *self.leaders.get(&txn)?;
        if leader == node || !self.down.contains(&leader) || !self.ended_without.insert(txn) {
            return None;
        }

        self.absent_leaders.insert(leader);
        let how = match earlier_decision {
            Some(_) => format!("as {leader} had decided but not told everyone"),
            None => format!("which {leader} had left open"),
        };
        Some(Line::new(format!("{node} ends {txn}, {how}: it {}", decision.in_past())))
    }

    /// Returns the line for the end of a transaction, if an earlier line reported that it was open at this
    /// node.
    fn ending(&mut self, node: NodeId, txn: TxnId, decision: Decision) -> Option<Line> {
        let how = self.pending_endings.remove(&(txn, node))?;
        Some(Line::ending(format!("{txn}, {how}, {}", decision.in_past())))
    }

    /// Returns a line when the live nodes have released the last lock of a crashed leader's transactions.
    fn locks_freed_line(&mut self, txn: TxnId) -> Option<Line> {
        let leader = *self.leaders.get(&txn)?;
        let waits = |(txn, node): &(TxnId, NodeId)| {
            self.leaders.get(txn) == Some(&leader) && !self.down.contains(node)
        };
        if !self.absent_leaders.contains(&leader) || self.prepared.iter().any(waits) {
            return None;
        }
        self.absent_leaders.remove(&leader);
        Some(Line::new(format!("no lock is held for {leader} any more, and it is still down")))
    }

    fn committed(&self) -> usize {
        self.decided.values().filter(|decision| **decision == Decision::Commit).count()
    }
}
