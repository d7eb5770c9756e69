//! Tests the checks that Synod applies to a third-party replicated log, which implements the trait `Log`.
//!
//! The library under test is a toy that runs one instance of Paxos for each index. It must pass without a
//! bug, and each planted bug must violate the property that is meant to catch it.
use std::collections::{BTreeMap, BTreeSet};

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod_lab_library::{Boot, Cluster, Disk, Io, Library, Log};

use crate::{assert_seeds_pass, assert_violates, failure_report, headline};

/// The planted bugs. A node that acts alone asks no quorum.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Bug {
    None,
    NeverSyncs,
    DecidesAlone,
    DecidedIndexFalls,
    SkipsAnIndex,
    InventsAnEntry,
    InventsASnapshot,
    LeaderReadsAlone,
    FollowerReadsAlone,
    DropsProposals,
}

/// The values of the setting `storage`: append records, save clones of the whole state, or append and sync in
/// the background.
const RECORDS: u64 = 0;
const CLONES: u64 = 1;
const BACKGROUND: u64 = 2;

/// Identifies a read that bypasses the log. `Io::may_read` lets Synod answer the read once the given index is
/// applied.
type ReadTicket = Vec<u8>;

/// An acceptor's state for one index. `accepted` is a ballot and its entry.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Slot {
    promised: u64,
    accepted: Option<(u64, String)>,
}

#[derive(Serialize, Deserialize)]
enum Message {
    Prepare,
    Promise(Option<(u64, String)>),
    Accept(String),
    Accepted,
    Chosen(String),
    Snapshot(String),
}

/// A proposer's attempt to decide the next index in one ballot.
#[derive(Default)]
struct Round {
    ballot: u64,
    reads: Vec<ReadTicket>,
    promises: BTreeMap<u64, Option<(u64, String)>>,
    entry: Option<String>,
    accepted: BTreeSet<u64>,
}

struct Paxos {
    bug: Bug,
    id: u64,
    nodes: u64,
    storage: u64,
    disk: Disk,
    slots: BTreeMap<u64, Slot>,
    /// The answers that wait for a sync in the background, by its number.
    unsynced_answers: BTreeMap<u64, (u64, Vec<u8>)>,
    syncs: u64,
    /// This node's ballot, raised to the highest round that it has seen.
    ballot: u64,
    /// The proposals that this node has not yet seen chosen.
    proposals: Vec<String>,
    /// The reads that wait for the next round.
    reads: Vec<ReadTicket>,
    round: Option<Round>,
    decided: u64,
}

pub(crate) fn cluster(bug: Bug) -> Cluster {
    let boot = move |boot: &Boot| {
        let records =
            || boot.disk.records().iter().map(|record| serde_json::from_slice(record).unwrap()).collect();
        let incarnation = boot.life;
        Paxos {
            bug,
            id: boot.id,
            nodes: boot.nodes,
            storage: boot.setting("storage"),
            disk: boot.disk.clone(),
            // The node recovers from its last durable clone if it has one, and otherwise from its records.
            slots: boot.disk.saved().unwrap_or_else(records),
            unsynced_answers: BTreeMap::new(),
            syncs: 0,
            // The low bits make the ballots of each node and incarnation unique.
            ballot: incarnation << 3 | boot.id,
            proposals: Vec::new(),
            reads: Vec::new(),
            round: None,
            decided: 0,
        }
    };
    // Each run uses one of these values.
    Cluster::log("paxos", boot).setting("storage", [RECORDS, CLONES, BACKGROUND])
}

/// The bits of a ballot that identify the node and its incarnation. The bits above count rounds.
const PROPOSER_MASK: u64 = 0xffff;

fn encoded(index: u64, ballot: u64, message: Message) -> Vec<u8> {
    serde_json::to_vec(&(index, ballot, message)).unwrap()
}

impl Paxos {
    fn broadcast(&self, kind: &'static str, ballot: u64, message: Message, io: &mut Io) {
        let bytes = encoded(io.applied() + 1, ballot, message);
        (1..=self.nodes).for_each(|to| io.send(to, kind, &bytes));
    }

    /// Abandons the current round, and prepares a higher ballot for the next index if any proposal or read
    /// waits.
    fn start_round(&mut self, io: &mut Io) {
        self.reads.extend(self.round.take().into_iter().flat_map(|round| round.reads));
        if !self.proposals.is_empty() || !self.reads.is_empty() {
            self.ballot += PROPOSER_MASK + 1;
            let reads = std::mem::take(&mut self.reads);
            self.round = Some(Round { ballot: self.ballot, reads, ..Round::default() });
            self.broadcast("Prepare", self.ballot, Message::Prepare, io);
        }
    }

    /// Persists the acceptor's slot in the way that the setting `storage` selects, and then sends the answer.
    fn store_and_answer(&mut self, index: u64, to: u64, answer: Vec<u8>, io: &mut Io) {
        match self.storage {
            CLONES => self.disk.save(&self.slots),
            _ => self.disk.write(serde_json::to_vec(&(index, &self.slots[&index])).unwrap()),
        }
        if self.storage == BACKGROUND {
            self.syncs += 1;
            self.unsynced_answers.insert(self.syncs, (to, answer));
            return io.sync_in_background(self.syncs);
        }
        if self.bug != Bug::NeverSyncs {
            self.disk.sync();
        }
        io.send(to, "Answer", answer);
    }

    fn learn(&mut self, index: u64, entry: &str, io: &mut Io) {
        let index = index + u64::from(self.bug == Bug::SkipsAnIndex && index == 3);
        io.apply(index, if self.bug == Bug::InventsAnEntry { b"noise" } else { entry.as_bytes() });
        self.proposals.retain(|pending| pending != entry);
        self.decided = if self.bug == Bug::DecidedIndexFalls { index % 4 } else { index };
        self.start_round(io);
    }
}

impl Library for Paxos {
    fn receive(&mut self, from: u64, bytes: &[u8], io: &mut Io) {
        let (index, ballot, message): (u64, u64, Message) = serde_json::from_slice(bytes).unwrap();
        self.ballot = self.ballot.max(ballot & !PROPOSER_MASK | self.ballot & PROPOSER_MASK);
        let is_next = index == io.applied() + 1;
        let majority = self.nodes as usize / 2 + 1;
        let round = self.round.as_mut().filter(|round| is_next && round.ballot == ballot);
        let slot = self.slots.entry(index).or_default();
        match (message, round) {
            (Message::Prepare, _) if index <= io.applied() => {
                let snapshot = Message::Snapshot(String::from_utf8(io.snapshot()).unwrap());
                io.send(from, "Snapshot", encoded(io.applied(), 0, snapshot));
            }
            (Message::Prepare, _) if ballot >= slot.promised => {
                slot.promised = ballot;
                let answer = encoded(index, ballot, Message::Promise(slot.accepted.clone()));
                self.store_and_answer(index, from, answer, io);
            }
            (Message::Accept(entry), _) if ballot >= slot.promised => {
                *slot = Slot { promised: ballot, accepted: Some((ballot, entry)) };
                self.store_and_answer(index, from, encoded(index, ballot, Message::Accepted), io);
            }
            (Message::Promise(accepted), Some(round)) if round.entry.is_none() => {
                round.promises.insert(from, accepted);
                if round.promises.len() < majority {
                    return;
                }
                let highest_accepted = round.promises.values().flatten().max().map(|(_, entry)| entry);
                if highest_accepted.is_none() {
                    // Nothing is chosen at this index, so the node had the whole log when its reads began.
                    round.reads.drain(..).for_each(|ticket| io.may_read(&ticket, index - 1));
                }
                round.entry = highest_accepted.or(self.proposals.last()).cloned();
                match round.entry.clone() {
                    Some(entry) => self.broadcast("Accept", ballot, Message::Accept(entry), io),
                    None => self.start_round(io),
                }
            }
            (Message::Accepted, Some(round)) => {
                round.accepted.insert(from);
                if let Some(entry) = round.entry.clone().filter(|_| round.accepted.len() == majority) {
                    self.broadcast("Chosen", 0, Message::Chosen(entry.clone()), io);
                    self.learn(index, &entry, io);
                }
            }
            (Message::Chosen(entry), _) if is_next => self.learn(index, &entry, io),
            (Message::Snapshot(snapshot), _) if index > io.applied() => {
                // The planted bug cuts off the snapshot's first byte.
                io.restore(index, &snapshot.as_bytes()[usize::from(self.bug == Bug::InventsASnapshot)..]);
                self.start_round(io);
            }
            _ => {}
        }
    }

    fn tick(&mut self, io: &mut Io) {
        self.start_round(io);
    }

    fn synced(&mut self, number: u64, io: &mut Io) {
        let (oldest, (to, answer)) = self.unsynced_answers.pop_first().expect("a sync completes once");
        assert_eq!(number, oldest, "syncs complete in their order");
        // The answer's own record is durable now, so the answer need not wait for later writes.
        io.send_early(to, "Answer", answer);
    }
}

impl Log for Paxos {
    fn propose(&mut self, entry: Vec<u8>, io: &mut Io) {
        match self.bug {
            Bug::DropsProposals => return,
            Bug::DecidesAlone => return io.apply(io.applied() + 1, &entry),
            _ => self.proposals.push(String::from_utf8(entry).unwrap()),
        }
        if self.round.is_none() {
            self.start_round(io);
        }
    }

    /// Returns whether the library serves this read without a log entry.
    fn read(&mut self, ticket: &[u8], io: &mut Io) -> bool {
        match self.bug {
            Bug::None => self.reads.push(ticket.to_vec()),
            Bug::LeaderReadsAlone | Bug::FollowerReadsAlone => io.may_read(ticket, 0),
            _ => return false,
        }
        true
    }

    /// Paxos has no leader. Node 1 claims the role, so that its reads are checked for confirmation.
    fn leads(&self) -> bool {
        self.bug == Bug::LeaderReadsAlone || self.bug == Bug::None && self.id == 1
    }

    fn decided(&self) -> Option<u64> {
        Some(self.decided)
    }
}

#[test]
#[ignore = "slow"]
fn the_correct_log_holds_with_each_kind_of_storage() {
    let seeds = 3;
    for storage in [RECORDS, CLONES, BACKGROUND] {
        assert_seeds_pass(cluster(Bug::None).setting("storage", [storage]), seeds);
    }
}

#[test]
#[ignore = "slow"]
fn a_crash_loses_records_and_clones_that_were_not_synced() {
    for storage in [RECORDS, CLONES] {
        assert_violates(cluster(Bug::NeverSyncs).setting("storage", [storage]), "Agreement");
    }
}

#[test]
#[ignore = "slow"]
fn each_planted_bug_is_found_by_its_check() {
    let bugs = [Bug::DecidesAlone, Bug::SkipsAnIndex, Bug::InventsAnEntry, Bug::InventsASnapshot];
    assert_snapshot!(bugs.map(|bug| headline(&failure_report(cluster(bug)))).join("\n"), @r#"
    ✗ seed 0: Agreement violated: up to entry 1, n1 has executed different calls than n2 did
    ✗ seed 0: Entries are applied in order violated: n2 applies entry 4 after entry 2
    ✗ seed 0: Validity violated: n2 applies an entry that no client proposed: "noise"
    ✗ seed 0: Validity violated: n3 restores a snapshot that no node took
    "#);
    assert_violates(cluster(Bug::DecidedIndexFalls), "The decided index never falls");
    assert_violates(cluster(Bug::FollowerReadsAlone), "Linearizability");
    assert_violates(cluster(Bug::DropsProposals), "Liveness");
}

#[test]
#[ignore = "slow"]
fn a_majority_confirms_the_reads_of_a_leader() {
    // "Confirmed Reads" fails as soon as a leader answers without a majority. Without that check, only a
    // stale result shows the bug.
    assert_violates(cluster(Bug::LeaderReadsAlone), "Confirmed Reads");
    assert_violates(cluster(Bug::LeaderReadsAlone).without_confirmed_reads(), "Linearizability");
}
