//! A Raft log in the place of a server's disk.
//!
//! Spanner's leader is written for a disk: it changes its state at once, and its outputs wait until its
//! earlier records are durable. Here a record is durable when Raft has committed it in the leader's own term.
//! That gives the three rules of a change of leader:
//!
//! 1. A new leader takes over only when its first entry is committed. It then has the floor, the prepared
//!    transactions and the unfinished commit waits of all leaders before it.
//! 2. A deposed leader commits no record, so it sends nothing that follows one. Its other outputs rest on
//!    committed records alone.
//! 3. A leader that steps down drops its waiting outputs and its state, as in a crash, and learns the log
//!    again.
use std::collections::VecDeque;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, Effect, Effects, Node, NodeId, StateMachine};
use synod_raft::{self as raft, Index, Payload, Raft, Term};
use synod_transactions::spanner::{self, Spanner};

use super::node::{Event, Inner, Message, Record, SpannerNode, Timer, translate};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Log {
    pub(super) raft: Raft<Entries>,
    /// The term in which the server leads.
    reign: Option<Term>,
    /// A follower has learned the entries up to here.
    learned: Index,
    /// The leader's outputs, each with the entry that must be committed before it leaves.
    held: VecDeque<(Index, Effect<Spanner>)>,
}

/// The server applies the records itself, so Raft's own state machine is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Entries;

impl StateMachine for Entries {
    type Command = spanner::Record;
    type Output = ();
    type Snapshot = ();

    fn apply(&mut self, _: &spanner::Record) {}
    fn is_read_only(_: &spanner::Record) -> bool {
        false
    }
    fn query(&self, _: &spanner::Record) {}
    fn snapshot(&self) {}
    fn restore((): &()) -> Entries {
        Entries
    }
}

impl Log {
    pub(super) fn boot(
        id: NodeId,
        config: &raft::Config,
        disk: raft::Persistent<spanner::Record>,
        out: &mut Effects<SpannerNode>,
    ) -> Log {
        let raft = out.nest(|inner| Raft::boot(id, config, disk, inner), translate_raft_effect);
        Log { raft, reign: None, learned: Index::ZERO, held: VecDeque::new() }
    }

    pub(super) fn run_raft(&mut self, out: &mut Effects<SpannerNode>, step: Inner<'_, Raft<Entries>>) {
        out.nest(|inner| step(&mut self.raft, inner), translate_raft_effect);
    }

    /// Runs a step of the server, proposes its records, and holds back the outputs that follow an uncommitted
    /// one.
    pub(super) fn run_server(
        &mut self,
        server: &mut Spanner,
        out: &mut Effects<SpannerNode>,
        step: Inner<'_, Spanner>,
    ) {
        out.nest(
            |inner| step(server, inner),
            |effect, out| {
                let last = self.raft.log().last_index();
                match effect {
                    Effect::Persist(record) => {
                        // A committed entry's number is its log index, so Raft never mistakes a record for a
                        // duplicate.
                        let caller =
                            Caller { client: ClientId(1), number: last.next().0, via: self.raft.id() };
                        self.run_raft(out, &mut |raft, out| raft.on_request(caller, &record, out));
                    }
                    output
                        if output.is_output() && self.reign.is_some() && last > self.raft.commit_index() =>
                    {
                        self.held.push_back((last, output));
                    }
                    effect => translate(effect, out),
                }
            },
        );
    }

    /// Brings the server up to date after a step of Raft.
    pub(super) fn catch_up(&mut self, server: &mut Spanner, out: &mut Effects<SpannerNode>) {
        let term = self.raft.is_leader().then(|| self.raft.current_term());
        let committed = self.raft.commit_index();
        let last = self.raft.log().last_index();
        // The server has been deposed (rule 3). This is handled before any output is released, because
        // another leader may have committed other entries at the indices that the outputs wait for.
        if self.reign.is_some() && self.reign != term {
            self.reign = None;
            self.learned = Index::ZERO;
            self.held.clear();
            server.follow();
        }
        let committed_term = self.raft.log().term(committed);
        // After the clocks were set back, a prefix of the log may have a floor above a fresh read, and still
        // lack an acknowledged write. So the server starts with all that earlier leaders have committed.
        if self.learned == Index::ZERO && committed_term != Some(self.raft.current_term()) {
            return;
        }
        let learned = std::mem::replace(&mut self.learned, committed);
        if self.reign.is_none() {
            let records: Vec<_> =
                self.raft.log().slice(learned, committed).iter().filter_map(record_of).collect();
            if self.raft.log().term(learned) != committed_term {
                out.nest(|inner| server.learn_from_new_leader(&records, inner), translate);
            } else if !records.is_empty() {
                out.nest(|inner| server.learn(&records, inner), translate);
            }
            // A new leader's whole log is committed, including the first entry of its own term (rule 1).
            if term.is_some() && committed == last {
                self.reign = term;
                self.run_server(server, out, &mut Spanner::lead);
            }
            return;
        }
        let due = self.held.partition_point(|(index, _)| *index <= committed);
        self.held.drain(..due).for_each(|(_, output)| translate(output, out));
        // Reads may wait at followers, which would hear of the commit only with the next entry or heartbeat.
        if learned < committed && committed == last {
            self.run_raft(out, &mut |raft, out| raft.on_timer(raft::Timer::Heartbeat, out));
        }
    }
}

fn record_of(entry: &raft::Entry<spanner::Record>) -> Option<&spanner::Record> {
    if let Payload::Command { command, .. } = &entry.payload { Some(command) } else { None }
}

fn translate_raft_effect(effect: Effect<Raft<Entries>>, out: &mut Effects<SpannerNode>) {
    // The reply to a proposal is dropped, because the commit index has the same information.
    out.push_mapped(effect, Message::Raft, Timer::Raft, Record::Raft, Event::Raft);
}
