//! The summary of a run: a write that is stuck, the read that finishes it, and the reads that still see it
//! when its server is down.
//!
//! A write counts as stuck if it is unanswered after `STUCK_AFTER`, and only one server has it. A read writes
//! back the value that it finds, which completes such a write.
use std::{collections::BTreeMap, time::Duration};

use serde_json::{Map, Value, json};
use synod_protocol::{ClientId, Effect, NodeId, Nodes, Place, Step, Time};
use synod_quorum::{
    CallId,
    abd::{AbdEvent, Tag},
};

use super::AbdNode;
use crate::{
    key_value::short,
    summary::{Line, Summary},
};

/// Without faults, a write finishes within two round trips. A read that finds it by then is merely
/// concurrent.
const STUCK_AFTER: Duration = Duration::from_millis(50);

#[derive(Debug, Default)]
pub(super) struct AbdSummary {
    writes: u64,
    reads: u64,
    /// The number of reads that found a write that its own server had not finished.
    finished: u64,
    /// The write of each client that has a tag and no answer, until a read finds it.
    unfinished: BTreeMap<ClientId, (CallId, Tag, Time)>,
    /// The first write that was stuck is followed to its end.
    stuck: Option<Stuck>,
}

#[derive(Debug)]
struct Stuck {
    write: CallId,
    tag: Tag,
    server: NodeId,
    /// The register with its value: `x=1`.
    value: String,
    /// A read has returned the stuck value.
    was_read: bool,
    is_fully_reported: bool,
}

/// Returns the servers that are up and have this tag, and the register that has it there.
fn holders(tag: Tag, nodes: Nodes<'_, AbdNode>) -> (Vec<NodeId>, String) {
    let mut holders = Vec::new();
    let mut value = String::new();
    for (id, node) in nodes.iter() {
        if let Some((key, copy)) = node.disk().copies.iter().find(|(_, copy)| copy.tag == tag) {
            holders.push(id);
            value = format!("{}={}", short::name(*key), copy.value.unwrap_or_default());
        }
    }
    (holders, value)
}

/// Returns whether a read writes back a value that its own server did not have. The lecture is about such a
/// step.
pub(super) fn finishes_a_write(step: &Step<'_, AbdNode>) -> bool {
    step.what.effects().windows(2).any(|pair| {
        matches!(pair, [Effect::Event(AbdEvent::WritesBack { .. }), Effect::Event(AbdEvent::StoredOwn { tag, had, .. })] if had < tag)
    })
}

fn names(nodes: &[NodeId]) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ")
}

impl Summary<AbdNode> for AbdSummary {
    /// Reports up to three moments of the first stuck write: when it gets stuck, when a read first returns
    /// it, and when a later read returns it while its server is down.
    fn watch(&mut self, step: &Step<'_, AbdNode>, nodes: Nodes<'_, AbdNode>) -> Option<Line> {
        let Some(stuck) = &mut self.stuck else {
            let &(write, tag, _) =
                self.unfinished.values().find(|(.., since)| step.at - *since >= STUCK_AFTER)?;
            let (holders, value) = holders(tag, nodes);
            let &[server] = &holders[..] else { return None };
            let line = format!(
                "{} writes {value} under tag {tag}, and is stuck: only {server} has stored it",
                write.client
            );
            self.stuck = Some(Stuck { write, tag, server, value, was_read: false, is_fully_reported: false });
            return Some(Line::new(line));
        };
        let Place::Node(node) = step.place else { return None };
        let (call, tag) = step.what.effects().iter().find_map(|effect| match effect {
            Effect::Event(AbdEvent::Answered { call, tag })
                if *tag == stuck.tag && !stuck.is_fully_reported =>
            {
                Some((*call, *tag))
            }
            _ => None,
        })?;
        let Stuck { server, ref value, .. } = *stuck;
        let client = call.client;
        let holders = names(&holders(tag, nodes).0);
        // If the write itself is answered, it is no longer stuck, and there is nothing more to report.
        if call == stuck.write {
            stuck.is_fully_reported = true;
            None
        } else if !std::mem::replace(&mut stuck.was_read, true) {
            Some(Line::new(format!(
                "{node} answers {client} with {value}, now that a quorum has it: {holders}"
            )))
        } else if nodes.get(server).is_none() {
            stuck.is_fully_reported = true;
            Some(Line::new(format!(
                "{client} still reads {value}, although {server} is down and the write never finished"
            )))
        } else {
            None
        }
    }

    /// Updates the totals, and returns the event's line in the summary, if it gets one.
    fn tell(&mut self, at: Time, node: NodeId, event: &AbdEvent) -> Option<Line> {
        let mut note = event.describe();
        match *event {
            AbdEvent::ChoseTag { call, tag } => {
                self.writes += 1;
                self.unfinished.insert(call.client, (call, tag, at));
            }
            AbdEvent::WritesBack { call, tag } => {
                self.reads += 1;
                let (write, _, since) =
                    *self.unfinished.get(&tag.client).filter(|(_, its, _)| *its == tag)?;
                self.unfinished.remove(&tag.client);
                self.finished += 1;
                let why = format!(
                    "it reads for {}, and finds the unfinished write of {}",
                    call.client, write.client
                );
                note = note.because(why).major_if(at - since >= STUCK_AFTER);
            }
            AbdEvent::Answered { call, .. } => self.unfinished.retain(|_, (write, ..)| *write != call),
            _ => {}
        }
        Line::of(node, note)
    }

    fn summary(&self) -> Map<String, Value> {
        let calls = json!({ "writes": self.writes, "reads": self.reads, "found_unfinished": self.finished });
        Map::from_iter([("registers".to_owned(), calls)])
    }

    fn in_a_line(&self) -> String {
        let AbdSummary { writes, reads, finished, .. } = self;
        format!(
            "registers    {writes} writes, {reads} read attempts; {finished} of these found an unfinished write"
        )
    }
}
