//! A small tick-driven Raft, with a switch for each bug that `bench/detection/raft.toml` lists. Any other
//! name gives the correct Raft.
//!
//! Synod calls `flush` after inputs. It identifies each read by a ticket, and answers the read after
//! `may_read`, once the given index is applied.
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_lab_library::{Boot, Cluster, Disk, Io, Library, Log};

/// The term and the command of a log entry.
type Entry = (u64, String);
/// The term and the index of a log entry. Indices count from 1.
type Position = (u64, usize);

/// Nodes count from 1, so no node has this id.
const NO_VOTE: u64 = 0;

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    /// The term and the index of the candidate's last entry.
    Vote(Position),
    Voted,
    Append {
        after: Position,
        entries: Vec<Entry>,
        commit: usize,
        round: u64,
    },
    /// `Ok` has the index up to which the logs match, and `Err` the one after which the leader should try
    /// next.
    Appended {
        result: Result<usize, usize>,
        round: u64,
    },
}

/// The leader's view of one node: the last index sent to it, the last known to match, and the latest round of
/// reads that it answered.
#[derive(Clone, Copy, Default)]
struct Progress {
    sent: usize,
    matched: usize,
    round: u64,
}

pub(crate) struct Raft {
    bug: &'static str,
    id: u64,
    peers: Vec<u64>,
    disk: Disk,
    pub(crate) term: u64,
    vote: u64,
    pub(crate) log: Vec<Entry>,
    pub(crate) commit: usize,
    /// A candidate has at least its own vote, and any other node has none.
    votes: Vec<u64>,
    /// A leader has an entry for each node, and any other node has none.
    progress: BTreeMap<u64, Progress>,
    /// The ticket and the read index of each pending read, by the round of appends that a majority must
    /// answer to confirm it.
    reads: BTreeMap<u64, (Vec<u8>, usize)>,
    round: u64,
    ticks_to_election: u64,
    /// The maximum number of entries in one `Append`.
    batch: usize,
}

/// The term, the vote, how many entries stay, and the entries after them.
type Record = (u64, u64, usize, Vec<Entry>);

/// Turns a random number into a timeout of 3 to 6 ticks.
fn election_timeout(random: u64) -> u64 {
    3 + random % 4
}

/// Describes a cluster with this bug to Synod: how a node boots from its disk, and the batch sizes to test.
pub(crate) fn cluster(bug: &'static str) -> Cluster {
    let boot = move |boot: &Boot| {
        let mut term = 0;
        let mut vote = NO_VOTE;
        let mut log = Vec::new();
        for record in boot.disk.records() {
            let (stored_term, stored_vote, kept, entries): Record = serde_json::from_slice(&record).unwrap();
            term = stored_term;
            vote = if bug == "vote-not-persisted" { NO_VOTE } else { stored_vote };
            log.splice(kept.., entries);
        }
        let id = boot.id;
        let peers = boot.peers();
        let disk = boot.disk.clone();
        let ticks_to_election = election_timeout(boot.seed);
        let (votes, progress, reads) = Default::default();
        let batch = boot.setting("batch") as usize;
        Raft {
            bug,
            id,
            peers,
            disk,
            term,
            vote,
            log,
            commit: 0,
            votes,
            progress,
            reads,
            round: 0,
            ticks_to_election,
            batch,
        }
    };
    let cluster = Cluster::log("raft", boot).setting("batch", [1000, 1]);
    // A leader with a lease reads without asking a majority, so that check must be off.
    if bug == "endless-lease" { cluster.without_confirmed_reads() } else { cluster }
}

impl Raft {
    /// Persists the term, the vote, and the entries after the first `kept`.
    fn persist(&self, kept: usize) {
        self.disk.write(serde_json::to_vec(&(self.term, self.vote, kept, &self.log[kept..])).unwrap());
        if self.bug != "acknowledged-before-sync" || self.leads() || kept == self.log.len() {
            self.disk.sync();
        }
    }

    fn send(&self, to: u64, kind: &'static str, message: Message, io: &mut Io) {
        io.send(to, kind, serde_json::to_vec(&(self.term, message)).unwrap());
    }

    fn position(&self, index: usize) -> Position {
        (self.term_at(index), index)
    }

    fn term_at(&self, index: usize) -> u64 {
        index.checked_sub(1).map_or(0, |at| self.log[at].0)
    }

    fn quorum(&self) -> usize {
        self.peers.len().div_ceil(2) + usize::from(self.bug != "minority-quorum")
    }

    /// Returns the greatest value that a quorum has reached.
    fn quorum_value<T: Ord>(&self, value: impl Fn(&Progress) -> T) -> T {
        let mut values: Vec<T> = self.progress.values().map(value).collect();
        values.sort();
        values.swap_remove(values.len() - self.quorum())
    }

    fn replicate(&mut self, peers: &[u64], io: &mut Io) {
        for peer in peers {
            let from = self.progress[peer].sent;
            let entries: Vec<_> = self.log[from..].iter().take(self.batch).cloned().collect();
            self.progress.entry(*peer).or_default().sent += entries.len();
            let after = self.position(from);
            let commit = self.commit;
            let round = self.round;
            self.send(*peer, "Append", Message::Append { after, entries, commit, round }, io);
        }
    }

    fn on_append(&mut self, after: Position, entries: Vec<Entry>, commit: usize) -> Result<usize, usize> {
        let (_, from) = after;
        let end = from + entries.len();
        if from > self.log.len() {
            return Err(self.log.len());
        } else if self.position(from) != after && self.bug != "previous-term-not-compared" {
            return Err(self.log.iter().take_while(|entry| entry.0 < self.term_at(from)).count());
        }
        let matching = self.log[from..].iter().zip(&entries).take_while(|(own, new)| own.0 == new.0).count();
        if matching < entries.len() || self.bug == "cut-without-conflict" && !entries.is_empty() {
            self.log.splice(from + matching.., entries.into_iter().skip(matching));
            self.persist(from + matching);
        }
        // Only the entries up to `end` are known to match the leader's. Two of the bugs take the whole log
        // instead.
        let match_index_unless = |bug| if self.bug == bug { self.log.len() } else { end };
        self.commit = self.commit.max(commit.min(match_index_unless("commits-its-own-tail")));
        Ok(match_index_unless("acknowledges-its-own-tail"))
    }
}

impl Library for Raft {
    fn receive(&mut self, peer: u64, bytes: &[u8], io: &mut Io) {
        let (term, message): (u64, Message) = serde_json::from_slice(bytes).unwrap();
        if term > self.term {
            self.term = term;
            self.vote = NO_VOTE;
            (self.votes, self.progress, self.reads) = Default::default();
            self.persist(self.log.len());
        }
        let bug = self.bug;
        let is_current = term == self.term;
        let (own_term, own_index) = self.position(self.log.len());
        match message {
            Message::Vote((last_term, last_index)) if is_current && [NO_VOTE, peer].contains(&self.vote) => {
                let is_up_to_date = if bug == "length-before-term" {
                    (last_index, last_term) >= (own_index, own_term)
                } else {
                    (last_term, last_index) >= (own_term, own_index)
                };
                if is_up_to_date || bug == "log-not-compared" {
                    self.vote = peer;
                    self.ticks_to_election = election_timeout(io.random());
                    self.persist(self.log.len());
                    self.send(peer, "Voted", Message::Voted, io);
                }
            }
            Message::Voted if !self.votes.is_empty() && (is_current || bug == "old-vote-counted") => {
                let counts = !self.votes.contains(&peer) || bug == "vote-counted-twice";
                self.votes.extend(counts.then_some(peer));
            }
            Message::Append { after, entries, commit, round } if is_current && !self.leads() => {
                if bug == "step-down-clears-vote" {
                    self.vote = NO_VOTE;
                }
                self.votes = Vec::new();
                self.ticks_to_election = election_timeout(io.random());
                let result = self.on_append(after, entries, commit);
                self.send(peer, "Appended", Message::Appended { result, round }, io);
            }
            // The reply tells an old leader the term. It must confirm no round, because that node may lead
            // this term too.
            Message::Append { .. } if !is_current => {
                self.send(peer, "Appended", Message::Appended { result: Err(self.log.len()), round: 0 }, io);
            }
            Message::Appended { result, round }
                if self.leads() && (is_current || bug == "old-reply-counted") =>
            {
                let progress = self.progress.entry(peer).or_default();
                progress.round = progress.round.max(round);
                match result {
                    Ok(index) => progress.matched = progress.matched.max(index.min(own_index)),
                    Err(index) => progress.sent = progress.sent.min(index),
                }
                if result.is_ok_and(|index| index == progress.sent && index < own_index) {
                    self.replicate(&[peer], io);
                }
            }
            _ => {}
        }
    }

    fn tick(&mut self, io: &mut Io) {
        if self.leads() {
            return self.replicate(&self.peers.clone(), io);
        }
        self.ticks_to_election -= 1;
        if self.ticks_to_election == 0 {
            self.term += 1;
            self.vote = self.id;
            self.votes = vec![self.id];
            self.ticks_to_election = election_timeout(io.random());
            self.persist(self.log.len());
            for peer in &self.peers {
                self.send(*peer, "Vote", Message::Vote(self.position(self.log.len())), io);
            }
        }
    }

    /// Becomes the leader if the votes suffice, advances the commit index, releases the confirmed reads, and
    /// applies committed entries.
    fn flush(&mut self, io: &mut Io) {
        if self.votes.len() >= self.quorum().max(1) {
            let start = Progress { sent: self.log.len(), ..Progress::default() };
            self.progress = self.peers.iter().chain([&self.id]).map(|id| (*id, start)).collect();
            self.votes.clear();
            self.propose(Vec::new(), io);
        }
        if self.leads() {
            self.progress.insert(self.id, Progress { sent: 0, matched: self.log.len(), round: self.round });
            let index = self.quorum_value(|it| it.matched);
            let round = self.quorum_value(|it| it.round);
            if self.term_at(index) == self.term || self.bug == "old-term-committed" {
                self.commit = self.commit.max(index);
            }
            for (_, (ticket, index)) in self.reads.extract_if(..=round, |_, _| true) {
                io.may_read(&ticket, index as u64);
            }
        }
        for index in io.applied()..self.commit as u64 {
            io.apply(index + 1, self.log[index as usize].1.as_bytes());
        }
    }
}

impl Log for Raft {
    fn propose(&mut self, entry: Vec<u8>, io: &mut Io) {
        if !self.leads() {
            return io.redirect(io.call(), Some(self.vote).filter(|vote| ![NO_VOTE, self.id].contains(vote)));
        }
        self.log.push((self.term, String::from_utf8(entry).unwrap()));
        self.persist(self.log.len() - 1);
        self.replicate(&self.peers.clone(), io);
    }

    /// Begins a ReadIndex read. If this returns `false`, Synod proposes the read like a write.
    fn read(&mut self, ticket: &[u8], io: &mut Io) -> bool {
        let has_committed = self.term_at(self.commit) == self.term;
        let may_read = self.leads() && (has_committed || self.bug == "read-before-first-commit");
        if may_read && self.bug == "endless-lease" {
            io.may_read(ticket, self.commit as u64);
        } else if may_read {
            self.round += 1;
            self.reads.insert(self.round, (ticket.to_vec(), self.commit));
            self.replicate(&self.peers.clone(), io);
        }
        may_read
    }

    fn leads(&self) -> bool {
        !self.progress.is_empty()
    }

    fn term(&self) -> Option<u64> {
        Some(self.term)
    }
}
