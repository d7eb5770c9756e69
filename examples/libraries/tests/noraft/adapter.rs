//! Runs the Raft library noraft in Synod's simulator. noraft keeps no commands and encodes no messages, so
//! the adapter does both.
//!
//! The simulator calls `flush` after inputs to collect their effects, and `chore` now and then for an
//! operator's action.
use std::collections::{BTreeMap, BTreeSet};

use noraft::{
    Action, ClusterConfig, LogEntries, LogEntry, LogIndex, LogPosition, Message, NodeId, Role, Term,
};
use serde::{Deserialize, Serialize};
use synod::library::{Boot, Disk, Io, Library, Log};

/// A term and an index.
type Position = (u64, u64);

#[derive(Debug, Serialize, Deserialize)]
pub enum Wire {
    Vote(Position),
    Voted(bool),
    Append { after: Position, entries: Vec<Entry>, commit: u64 },
    Appended(Position),
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Entry {
    Term(u64),
    Voters([Vec<u64>; 2]),
    Command(String),
}

#[derive(Clone)]
struct Stored {
    term: Term,
    vote: Option<NodeId>,
    log: noraft::Log,
    commands: BTreeMap<Position, String>,
}

pub struct Node {
    pub raft: noraft::Node,
    stored: Stored,
    disk: Disk,
    nodes: u64,
    ticks_left: u64,
}

fn position((term, index): Position) -> LogPosition {
    LogPosition::new(Term::new(term), LogIndex::new(index))
}

fn pair(position: LogPosition) -> Position {
    (position.term.get(), position.index.get())
}

pub fn numbers(ids: &BTreeSet<NodeId>) -> Vec<u64> {
    ids.iter().map(|id| id.get()).collect()
}

pub fn boot(boot: &Boot) -> Node {
    let config =
        ClusterConfig { voters: (1..=boot.nodes).map(NodeId::new).collect(), ..ClusterConfig::new() };
    let log = noraft::Log::new(config, LogEntries::new(LogPosition::ZERO));
    let stored =
        boot.disk.saved().unwrap_or(Stored { term: Term::ZERO, vote: None, log, commands: BTreeMap::new() });
    let raft = noraft::Node::restart(NodeId::new(boot.id), stored.term, stored.vote, stored.log.clone());
    Node { raft, stored, disk: boot.disk.clone(), nodes: boot.nodes, ticks_left: 0 }
}

impl Node {
    fn send(&self, to: NodeId, message: &Message, io: &mut Io) {
        let (kind, wire) = match message {
            Message::RequestVoteCall { last_position, .. } => ("Vote", Wire::Vote(pair(*last_position))),
            Message::RequestVoteReply { vote_granted, .. } => ("Voted", Wire::Voted(*vote_granted)),
            Message::AppendEntriesReply { last_position, .. } => {
                ("Appended", Wire::Appended(pair(*last_position)))
            }
            Message::AppendEntriesCall { commit_index, entries, .. } => {
                let all = entries.iter_with_positions().map(|(at, entry)| match entry {
                    LogEntry::Term(term) => Entry::Term(term.get()),
                    LogEntry::ClusterConfig(it) => Entry::Voters([&it.voters, &it.new_voters].map(numbers)),
                    LogEntry::Command => Entry::Command(self.stored.commands[&pair(at)].clone()),
                });
                let (after, commit) = (pair(entries.prev_position()), commit_index.get());
                ("Append", Wire::Append { after, entries: all.collect(), commit })
            }
        };
        io.send(to.get(), kind, postcard::to_vec(&(message.term().get(), wire)).unwrap());
    }
}

impl Library for Node {
    fn receive(&mut self, from: u64, bytes: &[u8], _: &mut Io) {
        let (term, wire) = postcard::from_bytes(bytes).unwrap();
        let (from, term) = (NodeId::new(from), Term::new(term));
        let message = match wire {
            Wire::Vote(last) => Message::RequestVoteCall { from, term, last_position: position(last) },
            Wire::Voted(vote_granted) => Message::RequestVoteReply { from, term, vote_granted },
            Wire::Appended(last) => Message::AppendEntriesReply { from, term, last_position: position(last) },
            Wire::Append { after, entries: all, commit } => {
                let mut entries = LogEntries::new(position(after));
                for entry in all {
                    match entry {
                        Entry::Term(term) => entries.push(LogEntry::Term(Term::new(term))),
                        Entry::Voters(sets) => {
                            let [voters, new_voters] =
                                sets.map(|ids| ids.into_iter().map(NodeId::new).collect());
                            entries.push(LogEntry::ClusterConfig(ClusterConfig {
                                voters,
                                new_voters,
                                ..ClusterConfig::new()
                            }));
                        }
                        Entry::Command(command) => {
                            entries.push(LogEntry::Command);
                            self.stored.commands.insert(pair(entries.last_position()), command);
                        }
                    }
                }
                Message::AppendEntriesCall { from, term, commit_index: LogIndex::new(commit), entries }
            }
        };
        self.raft.handle_message(&message).unwrap();
    }

    fn tick(&mut self, _: &mut Io) {
        self.ticks_left = self.ticks_left.saturating_sub(1);
        if self.ticks_left == 0 && !self.raft.actions().set_election_timeout {
            self.raft.handle_election_timeout();
        }
    }

    /// Proposes a random set of at least three voters.
    fn chore(&mut self, _: &str, io: &mut Io) {
        let mut all: Vec<NodeId> = (1..=self.nodes).map(NodeId::new).collect();
        while all.len() > 3 && io.random() % 3 > 0 {
            all.remove(io.random() as usize % all.len());
        }
        self.raft.propose_config(ClusterConfig {
            new_voters: all.into_iter().collect(),
            ..self.raft.config().clone()
        });
    }

    fn flush(&mut self, io: &mut Io) {
        let (mut outbound, mut is_dirty) = (Vec::new(), false);
        while let Some(action) = self.raft.actions_mut().next() {
            match action {
                Action::SetElectionTimeout => {
                    // A leader's timeout is its heartbeat interval. The other nodes get a randomised election
                    // timeout.
                    self.ticks_left = if self.leads() { 1 } else { 3 + io.random() % 4 }
                }
                Action::SaveCurrentTerm => (self.stored.term, is_dirty) = (self.raft.current_term(), true),
                Action::SaveVotedFor => (self.stored.vote, is_dirty) = (self.raft.voted_for(), true),
                Action::AppendLogEntries(entries) => {
                    assert!(
                        self.stored.log.append_suffix(&entries),
                        "the stored log lacks the entry before the new ones"
                    );
                    is_dirty = true;
                }
                Action::BroadcastMessage(message) => {
                    outbound.extend(self.raft.peers().map(|to| (to, message.clone())))
                }
                Action::SendMessage(to, message) => outbound.push((to, message)),
                Action::InstallSnapshot(_) => unreachable!("the adapter takes no snapshots"),
            }
        }
        if is_dirty {
            self.disk.save(&self.stored);
            self.disk.sync();
        }
        outbound.iter().for_each(|(to, message)| self.send(*to, message, io));
        for index in io.applied() + 1..=self.raft.commit_index().get() {
            let term = self
                .raft
                .log()
                .entries()
                .get_term(LogIndex::new(index))
                .expect("a committed entry is in the log");
            io.apply(index, self.stored.commands.get(&(term.get(), index)).map_or(&[], |it| it.as_bytes()));
        }
    }
}

impl Log for Node {
    fn propose(&mut self, entry: Vec<u8>, io: &mut Io) {
        match self.raft.propose_command() {
            at if at.is_invalid() => io.redirect(io.call(), None),
            at => drop(self.stored.commands.insert(pair(at), String::from_utf8(entry).unwrap())),
        }
    }

    fn leads(&self) -> bool {
        self.raft.role() == Role::Leader
    }

    fn term(&self) -> Option<u64> {
        Some(self.raft.current_term().get())
    }

    fn decided(&self) -> Option<u64> {
        Some(self.raft.commit_index().get())
    }
}
