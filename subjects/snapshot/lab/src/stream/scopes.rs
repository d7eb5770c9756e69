//! The model checker's scopes for a stream. Each acknowledgement in flight doubles the states, so a scope
//! begins in the middle of a checkpoint.
//!
//! n1 is the source, n2 and n3 are mappers, n4 is the join, and n5 the sink.
use std::time::Duration;

use synod_model_check::{Budget, Moment, Opening, Scope, Search, Seen, Watch};
use synod_protocol::{Algorithm as _, NodeId, Violation};
use synod_snapshot::stream::{self, Barriers, Config, Entry, Request, Side, StreamEvent, Timer};

use super::{Stream, StreamNode};
use crate::explore::Explored;

impl Explored for Stream {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<StreamNode>> {
        let none = Budget::default();
        let about =
            "an entry before the barrier comes through one mapper, and one behind it through the other";
        let mut crash = race(
            "crash",
            "the source lacks only the copy of the sink, and any node crashes",
            Barriers::Aligned,
            Budget { crashes: 1, ..none },
        );
        crash.opening.extend(deliveries(&[("Item", 4), ("Barrier", 4), ("Item", 5), ("Copied", 1)]));
        crash.opening.extend(deliveries(&[("Ack", 2), ("Ack", 3), ("Barrier", 5), ("Ack", 4)]));
        vec![
            race("aligned", about, Barriers::Aligned, none),
            race("unaligned", about, Barriers::Unaligned, none),
            crash,
        ]
    }
}

/// The source has sent a left entry, a barrier and a right entry, and the mappers have passed them on.
/// Nothing has reached the join.
fn race(name: &'static str, about: &'static str, barriers: Barriers, budget: Budget) -> Scope<StreamNode> {
    let source = NodeId(1);
    let append = |side| vec![Request::Append(Entry { side, value: 0 })];
    let mut opening = vec![
        Opening::Settle,
        Opening::Call(0, source),
        Opening::Fire(source, Timer::Trigger),
        Opening::Call(1, source),
    ];
    opening.extend(deliveries(&[("Item", 2), ("Barrier", 2), ("Barrier", 3), ("Item", 3), ("Copied", 1)]));
    opening.extend(deliveries(&[("Ack", 1), ("Ack", 2), ("Ack", 3)]));
    let config = Config { barriers, skew: Duration::ZERO, ..Stream::config(5) };
    Scope {
        opening,
        scripts: vec![append(Side::Left), append(Side::Right)],
        ..Scope::new(name, about, 5, config, budget)
    }
}

fn deliveries(kinds: &[(&'static str, u32)]) -> impl Iterator<Item = Opening<StreamNode>> {
    kinds.iter().map(|(kind, node)| Opening::Deliver(kind, NodeId(*node)))
}

const COMPLETE: &str = "a checkpoint is complete";
const HELD: &str = "an entry is held behind a barrier";
const STORED: &str = "an entry is stored in flight";
const RESTORED: &str = "an operator goes back to a checkpoint";

/// The invariants look at the nodes as they are, and need to remember nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory;

impl Watch<StreamNode> for Memory {
    const ALWAYS: &'static [&'static str] = stream::Watch::PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[COMPLETE, HELD, STORED, RESTORED];

    fn watch(&mut self, moment: &Moment<'_, StreamNode>, seen: &mut Seen) -> Result<(), Violation> {
        for event in moment.events() {
            match event {
                StreamEvent::Complete(_) => seen.see(COMPLETE),
                StreamEvent::Arrived { is_held: true, .. } => seen.see(HELD),
                StreamEvent::Arrived { is_stored: true, .. } => seen.see(STORED),
                StreamEvent::Restored { attempt, .. } if attempt.base > 0 => seen.see(RESTORED),
                _ => {}
            }
        }
        let nodes: Vec<_> = moment.others().chain([(moment.node, moment.after)]).collect();
        let find = |id| nodes.iter().find(|(node, _)| *node == id).map(|(_, node)| *node);
        stream::Watch::default().step(moment.after, moment.effects, find)
    }

    /// The first property is about complete checkpoints, and the other about the counts of an idle stream.
    fn not_checked(property: &str, search: &Search<'_>) -> Option<&'static str> {
        match Self::ALWAYS.iter().position(|name| *name == property)? {
            0 => (!search.reached(COMPLETE)).then_some("no checkpoint is ever complete"),
            _ => (!search.has_settled).then_some("the stream never comes to rest"),
        }
    }
}
