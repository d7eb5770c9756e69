//! A small tick-driven Raft, with a switch for each bug that `bench/detection/raft.toml` lists. Any other name gives the correct Raft.
//!
//! Nodes count from 1, so `vote == 0` means no vote. A log entry is `(term, command)`, and a position is `(term, index)`. Synod calls
//! `flush` after inputs. It names each read by a ticket, and answers it after `may_read` once the given index is applied.
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_lab_library::{Boot, Cluster, Disk, Io, Library, Log};

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    /// The term and the index of the candidate's last entry.
    Vote((u64, usize)),
    Voted,
    Append {
        after: (u64, usize),
        entries: Vec<(u64, String)>,
        commit: usize,
        round: u64,
    },
    /// `Ok` has the index up to which the logs match, and `Err` the one after which the leader should try next.
    Appended {
        result: Result<usize, usize>,
        round: u64,
    },
}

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
    pub(crate) log: Vec<(u64, String)>,
    pub(crate) commit: usize,
    /// A candidate has at least its own vote, and any other node has none.
    votes: Vec<u64>,
    /// A leader has an entry for each node, and any other node has none.
    progress: BTreeMap<u64, Progress>,
    /// Each read begins a round of appends, and waits until a majority has answered it. It has its ticket and its read index.
    reads: BTreeMap<u64, (Vec<u8>, usize)>,
    round: u64,
    ticks_left: u64,
    batch: usize,
}

/// The term, the vote, how many entries stay, and the entries after them.
type Record = (u64, u64, usize, Vec<(u64, String)>);

pub(crate) fn cluster(bug: &'static str) -> Cluster {
    let boot = move |boot: &Boot| {
        let mut term = 0;
        let mut vote = 0;
        let mut log = Vec::new();
        for record in boot.disk.records() {
            let record: Record = serde_json::from_slice(&record).unwrap();
            term = record.0;
            vote = if bug == "vote-not-persisted" { 0 } else { record.1 };
            log.splice(record.2.., record.3);
        }
        let id = boot.id;
        let peers = boot.peers();
        let disk = boot.disk.clone();
        let ticks_left = 3 + boot.seed % 4;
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
            ticks_left,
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

    fn position(&self, index: usize) -> (u64, usize) {
        (index.checked_sub(1).map_or(0, |at| self.log[at].0), index)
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

    fn on_append(
        &mut self,
        after: (u64, usize),
        entries: Vec<(u64, String)>,
        commit: usize,
    ) -> Result<usize, usize> {
        let from = after.1;
        let end = after.1 + entries.len();
        if from > self.log.len() {
            return Err(self.log.len());
        } else if self.position(from) != after && self.bug != "previous-term-not-compared" {
            return Err(self.log.iter().take_while(|entry| entry.0 < self.position(from).0).count());
        }
        let same = self.log[from..].iter().zip(&entries).take_while(|(own, new)| own.0 == new.0).count();
        if same < entries.len() || self.bug == "cut-without-conflict" && !entries.is_empty() {
            self.log.splice(from + same.., entries.into_iter().skip(same));
            self.persist(from + same);
        }
        let checked = |bug| if self.bug == bug { self.log.len() } else { end };
        self.commit = self.commit.max(commit.min(checked("commits-its-own-tail")));
        Ok(checked("acknowledges-its-own-tail"))
    }
}

impl Library for Raft {
    fn receive(&mut self, peer: u64, bytes: &[u8], io: &mut Io) {
        let (term, message): (u64, Message) = serde_json::from_slice(bytes).unwrap();
        if term > self.term {
            self.term = term;
            self.vote = 0;
            (self.votes, self.progress, self.reads) = Default::default();
            self.persist(self.log.len());
        }
        let bug = self.bug;
        let is_current = term == self.term;
        let own = self.position(self.log.len());
        match message {
            Message::Vote(last) if is_current && [0, peer].contains(&self.vote) => {
                let is_up_to_date = if bug == "length-before-term" {
                    (last.1, last.0) >= (own.1, own.0)
                } else {
                    last >= own
                };
                if is_up_to_date || bug == "log-not-compared" {
                    self.vote = peer;
                    self.ticks_left = 3 + io.random() % 4;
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
                    self.vote = 0;
                }
                self.votes = Vec::new();
                self.ticks_left = 3 + io.random() % 4;
                let result = self.on_append(after, entries, commit);
                self.send(peer, "Appended", Message::Appended { result, round }, io);
            }
            // The reply tells an old leader the term. It must confirm no round, because that node may lead this term too.
            Message::Append { .. } if !is_current => {
                self.send(peer, "Appended", Message::Appended { result: Err(self.log.len()), round: 0 }, io);
            }
            Message::Appended { result, round }
                if self.leads() && (is_current || bug == "old-reply-counted") =>
            {
                let progress = self.progress.entry(peer).or_default();
                progress.round = progress.round.max(round);
                match result {
                    Ok(index) => progress.matched = progress.matched.max(index.min(own.1)),
                    Err(index) => progress.sent = progress.sent.min(index),
                }
                if result.is_ok_and(|index| index == progress.sent && index < own.1) {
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
        self.ticks_left -= 1;
        if self.ticks_left == 0 {
            self.term += 1;
            self.vote = self.id;
            self.votes = vec![self.id];
            self.ticks_left = 3 + io.random() % 4;
            self.persist(self.log.len());
            for peer in &self.peers {
                self.send(*peer, "Vote", Message::Vote(self.position(self.log.len())), io);
            }
        }
    }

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
            if self.position(index).0 == self.term || self.bug == "old-term-committed" {
                self.commit = self.commit.max(index);
            }
            for (_, (ticket, index)) in self.reads.extract_if(..=round, |_, _| true) {
                io.may_read(&ticket, index as u64);
            }
        }
        for index in io.applied() as usize..self.commit {
            io.apply(index as u64 + 1, self.log[index].1.as_bytes());
        }
    }
}

impl Log for Raft {
    fn propose(&mut self, entry: Vec<u8>, io: &mut Io) {
        if !self.leads() {
            return io.redirect(io.call(), Some(self.vote).filter(|vote| ![0, self.id].contains(vote)));
        }
        self.log.push((self.term, String::from_utf8(entry).unwrap()));
        self.persist(self.log.len() - 1);
        self.replicate(&self.peers.clone(), io);
    }

    fn read(&mut self, ticket: &[u8], io: &mut Io) -> bool {
        let has_committed = self.position(self.commit).0 == self.term;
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
