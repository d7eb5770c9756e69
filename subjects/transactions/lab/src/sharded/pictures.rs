//! The rows of a node in the timeline, and the traces in Jaeger.
use synod_kv::Command;
use synod_protocol::{Effect, NodeId};
use synod_raft::{Body, Payload, RaftMessage};
use synod_telemetry::{Milestone, Narrator, TraceKey, first_word};
use synod_transactions::sharded::{Configuration, Entry, Holding, Machine, Request, ShardEvent};

use super::{Event, Message, ShardedNode, Timer, View};
use crate::film::{Cell, Row, Status};

/// A server of group 0 shows the configurations. Any other shows its shards, each with the number of its
/// keys.
pub(super) fn rows(node: &ShardedNode) -> Vec<Row> {
    let owners = |configuration: &Configuration| -> Vec<Cell> {
        let owners = configuration.owners.iter().enumerate();
        owners
            .map(|(shard, owner)| {
                Cell::new(format!("s{shard}→{owner}"), Status::Held)
                    .announced("records which group is to serve each shard")
            })
            .collect()
    };
    let cell = |(shard, holding): (u32, &Holding<super::Data>)| match holding {
        Holding::Serving(data) => Some(
            Cell::new(format!("s{shard}: {}", data.state_machine().0.len()), Status::Held)
                .announced("updates its copy of its group's shards"),
        ),
        Holding::Frozen(_) => Some(
            Cell::new(format!("s{shard} frozen"), Status::Held)
                .announced(format_args!("freezes its copy of shard s{shard}")),
        ),
        Holding::Absent => None,
    };
    match node.machine() {
        Machine::Configurations(all) => vec![
            Row::new("current", owners(&all.current)),
            Row::new("next", all.next.iter().flat_map(owners).collect()),
        ],
        Machine::Shards(shards) => vec![Row::new("shards", shards.iter().filter_map(cell).collect())],
        Machine::Blank if node.group().0 == 0 => vec![Row::new("current", Vec::new())],
        Machine::Blank => vec![Row::new("shards", Vec::new())],
    }
}

/// A call is one trace, with its redirections and its entries. The work of a controller on one change is
/// another.
#[derive(Debug)]
pub(super) struct ShardedNarrator;

fn change(controller: NodeId, number: u64) -> TraceKey {
    TraceKey::attempt(controller, format!("reconfiguration {number} {controller}"))
}

impl Narrator<ShardedNode> for ShardedNarrator {
    crate::narrates!(super::Sharded);

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        _: &[Effect<ShardedNode>],
        view: &View,
    ) -> Option<TraceKey> {
        let what = self.timer_title(timer).to_lowercase();
        Some(TraceKey::background(node, format!("{what} term={} {node}", view.current_term)))
    }

    fn message_traces(&mut self, from: NodeId, _: NodeId, message: &Message) -> Vec<TraceKey> {
        let of_entry = |entry: &Entry<super::Data>| match entry {
            Entry::Call { caller, .. } | Entry::Change { caller, .. } | Entry::Query { caller } => {
                Some(TraceKey::call(caller.client, caller.number))
            }
            Entry::Order { controller, order } => Some(change(*controller, order.number)),
            Entry::Finish { .. } | Entry::Begin { .. } => None,
        };
        match message {
            Message::Order(order) => vec![change(from, order.number)],
            Message::Raft(RaftMessage { body: Body::AppendEntries(append), .. }) => {
                let trace_keys = append.entries.iter().filter_map(|entry| match &entry.payload {
                    Payload::Command { command, .. } => of_entry(command),
                    _ => None,
                });
                trace_keys.collect()
            }
            _ => Vec::new(),
        }
    }

    fn milestones(&mut self, node: NodeId, event: &Event) -> Vec<Milestone> {
        match event {
            Event::Applied { is_own: true, event: ShardEvent::Finished { number }, .. } => {
                vec![Milestone::end(change(node, *number), "finished")]
            }
            _ => Vec::new(),
        }
    }

    fn leader(&self, view: &View) -> Option<NodeId> {
        view.leader
    }

    fn request_title(&self, request: &Request<Command>) -> String {
        match request {
            Request::Command(command) => command.to_string(),
            other => super::clients::written(other),
        }
    }

    fn request_name(&self, request: &Request<Command>) -> String {
        first_word(&self.request_title(request))
    }

    fn timer_title(&self, timer: Timer) -> String {
        match timer {
            Timer::Raft(timer) => format!("{timer:?}"),
            other => format!("{other:?}"),
        }
    }
}
