//! A replica's log and its captions, for the timeline and the debugger.
use std::collections::BTreeMap;

use synod_byzantine::{
    merkle::Hash,
    pbft::{Batch, Event, Message, Record, digest},
};
use synod_kv::{Command, Store};
use synod_protocol::{Effect, Message as _, NodeId, Step};

use super::PbftNode;
use crate::{
    film::{Captions, Cell, Look, Row, Status},
    key_value::short,
    summary::Leaders,
};

pub(super) fn rows(node: &PbftNode) -> Vec<Row> {
    let Some(disk) = node.replica().map(|replica| replica.disk()) else {
        return vec![Row::list("role", ["gateway"])];
    };
    let last = disk.log.keys().next_back().copied().unwrap_or(disk.low_mark());
    vec![Row::log("log", disk.low_mark() + 1..=last, &|seq| {
        let slot = disk.log.get(&seq)?;
        let committed = slot.committed.as_ref().map(|it| (it.certificate.vote.view, &it.batch));
        let (view, batch) =
            committed.or(slot.accepted.as_ref().map(|(vote, batch)| (vote.body.view, batch)))?;
        let cell = Cell::new(in_short(batch), Status::committed_if(committed.is_some()));
        Some(cell.voted_in(format_args!("view {view}")))
    })]
}

/// Captions that name a batch by its requests. An event has only the digest.
#[derive(Debug, Default)]
pub(super) struct ByRequests(BTreeMap<Hash, String>);

impl Captions<PbftNode> for ByRequests {
    /// Remembers the text of each batch that a replica persists, by its digest.
    fn note(&mut self, _: NodeId, step: &Step<'_, PbftNode>) {
        for effect in step.what.effects() {
            let batch = match effect {
                Effect::Persist(Record::Accepted(_, batch)) => batch,
                Effect::Persist(Record::Committed(decided)) => &decided.batch,
                _ => continue,
            };
            self.0.insert(digest(batch), in_short(batch));
        }
    }

    fn event(&mut self, id: NodeId, step: &Step<'_, PbftNode>, event: &Event) -> Option<String> {
        let (verb, seq, digest, why) = match event {
            Event::Proposed { seq, digest, .. } => ("proposes", seq, digest, " in a pre-prepare"),
            Event::Accepted { seq, digest, .. } => ("accepts", seq, digest, " from the primary"),
            Event::Prepared { seq, digest, .. } => {
                ("has prepared", seq, digest, ": a quorum has accepted it")
            }
            Event::Committed { seq, digest, .. } => ("COMMITS", seq, digest, ": a quorum has prepared it"),
            _ => return Leaders::default().caption(step.at, id, event.describe()),
        };
        Some(format!("{verb} {} for #{seq}{why}", self.0.get(digest).map_or("a batch", String::as_str)))
    }

    fn request(&self, command: &Command) -> Option<String> {
        Some(short::written(command))
    }

    /// The variant `Vote` would not tell a prepare from a commit.
    fn message(&self, message: &Message<Store>) -> Option<(String, Look)> {
        Some((message.kind().to_owned(), Look::Plain))
    }

    /// The timeline of the lecture scenario opens at the first commit. It then shows all three phases, and
    /// the primary's equivocation.
    fn opens_lecture(&self, step: &Step<'_, PbftNode>) -> bool {
        step.what.effects().iter().any(|effect| matches!(effect, Effect::Event(Event::Committed { .. })))
    }
}

fn in_short(batch: &Batch<Store>) -> String {
    match &batch[..] {
        [] => "null".to_owned(),
        [only] => short::written(&only.body.command),
        [first, others @ ..] => format!("{} +{}", short::written(&first.body.command), others.len()),
    }
}
