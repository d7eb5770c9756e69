//! The run summary of a chain: which servers are in it, and why. For CRAQ, it also shows how servers other
//! than the tail answer reads.
//!
//! A read is dirty if the server has an unacknowledged write of its object, and must ask the tail. Otherwise
//! it is clean.
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

use serde_json::{Map, Value, json};
use synod_chain_replication::{ChainEvent, Epoch, RoleName};
use synod_kv::{Command, Output, Store};
use synod_protocol::{
    Answer, Caller, Effect, Input, NodeId, Nodes, Place, StateMachine, Step, StepKind, Time,
};

use super::ChainNode;
use crate::summary::{Line, Summary};

/// Reports the changes of the chain and the first dirty reads, and counts them.
#[derive(Debug, Default)]
pub struct ChainSummary {
    /// The time, the new epoch and the new chain of each exclusion and promotion.
    configurations: Vec<(Time, Epoch, Vec<NodeId>)>,
    excluded: u64,
    lost_disks: u64,
    joined: u64,
    clean: u64,
    dirty: u64,
    /// The reads that are in progress.
    reads: BTreeMap<Caller, Command>,
    /// How many dirty reads were reported in full.
    dirty_reported: u64,
    /// The servers whose current dirty read is reported in full.
    asking: BTreeSet<NodeId>,
    /// Whether the summary has reported a clean read at a server other than the tail.
    answered_alone: bool,
}

/// The summary reports this many dirty reads in full. Later ones are similar, and count as details.
const DIRTY_READS: u64 = 3;

impl Summary<ChainNode> for ChainSummary {
    fn tell(&mut self, at: Time, node: NodeId, event: &ChainEvent) -> Option<Line> {
        let mut note = event.describe();
        match event {
            ChainEvent::Excluded { epoch, chain, .. } => {
                self.excluded += 1;
                self.configurations.push((at, *epoch, chain.clone()));
            }
            ChainEvent::Promoted { epoch, chain } => {
                self.joined += 1;
                self.configurations.push((at, *epoch, chain.clone()));
            }
            // The master registers a new disk for a server of which it knew an earlier one.
            ChainEvent::Named { was_known: true, .. } => self.lost_disks += 1,
            ChainEvent::AskedTail { .. } => {
                if self.dirty_reported < DIRTY_READS {
                    self.dirty_reported += 1;
                    self.asking.insert(node);
                }
                note = note.major_if(self.asking.contains(&node));
            }
            ChainEvent::ToldVersion { to, .. } => note = note.major_if(self.asking.contains(to)),
            // `watch` reports these reads, because only the answers show which object was read.
            ChainEvent::AnsweredReads { clean, dirty, .. } => {
                self.clean += clean;
                self.dirty += dirty;
            }
            _ => {}
        }
        Line::of(node, note)
    }

    fn watch(&mut self, step: &Step<'_, ChainNode>, nodes: Nodes<'_, ChainNode>) -> Option<Line> {
        let (Place::Node(id), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return None;
        };

        let mut is_dirty = false;
        let mut answered = None;
        for effect in effects.iter() {
            match (effect, &**input) {
                (Effect::Event(ChainEvent::TookRead { caller }), Input::Request(_, read)) => {
                    self.reads.insert(*caller, read.clone());
                }
                (Effect::Event(ChainEvent::AnsweredReads { dirty, .. }), _) => is_dirty = *dirty > 0,
                // If several reads are answered together, only the first is reported.
                (Effect::Reply(caller, Answer::Done(output)), _) => {
                    let read = self.reads.remove(caller);
                    answered = answered.or(read.map(|read| (read, output)));
                }
                _ => {}
            }
        }

        let (read, output) = answered?;
        let node = nodes.get(id)?;
        if is_dirty {
            Some(self.answered_dirty(node, &read, output))
        } else {
            self.answered_clean(node, &read)
        }
    }

    fn summary(&self) -> Map<String, Value> {
        let describe = |(at, epoch, chain): &(Time, Epoch, Vec<NodeId>)| {
            let chain: Vec<String> = chain.iter().map(NodeId::to_string).collect();
            json!({ "at": at, "epoch": epoch, "chain": chain })
        };
        let chain = json!({
            "excluded": self.excluded,
            "lost_disks": self.lost_disks,
            "joined": self.joined,
            "configurations": self.configurations.iter().map(describe).collect::<Vec<_>>(),
        });
        let reads = json!({ "clean": self.clean, "dirty": self.dirty });
        Map::from_iter([("chain".to_owned(), chain), ("reads".to_owned(), reads)])
    }

    fn in_a_line(&self) -> String {
        let last = self.configurations.last().map_or(Epoch(1), |(_, epoch, _)| *epoch);
        let ChainSummary { excluded, joined, clean, dirty, .. } = self;
        format!(
            "chain        {excluded} times shorter, {joined} new tails, up to epoch {last}; reads: {clean} clean, {dirty} dirty"
        )
    }
}

impl ChainSummary {
    /// Returns the line about a dirty read. It mentions any later, uncommitted version of the object, which
    /// the server must not return.
    fn answered_dirty(&mut self, node: &ChainNode, read: &Command, output: &Output) -> Line {
        let id = node.id();
        let acked = node.acked();
        let uncommitted = node.sent().zip(acked.0 + 1..);
        let later_writes = uncommitted.filter(|(entry, _)| Store::interferes(&entry.command, read));
        let why = match later_writes.last() {
            Some((entry, at)) => {
                format!("and not with its own update {at}, \"{}\", which may still be lost", *entry.command)
            }
            None => "because the write that it waited for is now committed".into(),
        };
        let text = format!("{id} answers \"{read}\" as of update {acked}: {}, {why}", value(output));
        if self.asking.remove(&id) { Line::new(text) } else { Line::detail(text) }
    }

    /// Returns a line about the first clean read that a server other than the tail answers.
    fn answered_clean(&mut self, node: &ChainNode, read: &Command) -> Option<Line> {
        let role = match node.role() {
            RoleName::Head => "the head",
            RoleName::Middle => "in the middle",
            _ => return None,
        };
        if mem::replace(&mut self.answered_alone, true) {
            return None;
        }

        let id = node.id();
        Some(Line::new(format!(
            "{id}, {role}, answers \"{read}\" by itself: no write is pending (a clean read)"
        )))
    }
}

fn value(output: &Output) -> String {
    match output {
        Output::Value(Some(value)) => value.to_string(),
        _ => "nothing".into(),
    }
}
