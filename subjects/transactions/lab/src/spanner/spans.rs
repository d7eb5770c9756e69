//! The spans of Spanner. A transaction is one trace with all its attempts, and its commit wait is a span of
//! its own.
use synod_protocol::{Effect, Message as _, NodeId};
use synod_raft::{Body, Timer as RaftTimer};
use synod_telemetry::{Narrator, Task, TraceKey};
use synod_transactions::spanner::{self, Request, Response, SpannerEvent, SpannerMessage, TxnId, View};

use super::{Event, Message, SpannerNode, Timer};

#[derive(Debug)]
pub(super) struct Transactions;

fn trace_key(txn: TxnId) -> TraceKey {
    TraceKey::call(txn.call.client, txn.call.number)
}

impl Narrator<SpannerNode> for Transactions {
    crate::narrates!(super::Spanner);

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        effects: &[Effect<SpannerNode>],
        view: &View,
    ) -> Option<TraceKey> {
        use spanner::Timer::{Abandon, Again, CommitWait, Vote};
        match timer {
            Timer::Spanner(spanner::Timer::INHERITED) => None,
            Timer::Spanner(Abandon(txn) | Vote(txn) | CommitWait(txn)) => Some(trace_key(txn)),
            Timer::Spanner(Again(_)) => effects.iter().find_map(|effect| match effect {
                Effect::Send(_, Message::Spanner(message)) => Some(trace_key(message.txn())),
                _ => None,
            }),
            Timer::Raft(RaftTimer::Heartbeat | RaftTimer::CheckQuorum) => {
                Some(TraceKey::heartbeats(node, "group", &view.group))
            }
            Timer::Raft(_) => None,
        }
    }

    /// One transaction's step may free the locks of another, or commit its record.
    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &Message) -> Vec<TraceKey> {
        match message {
            Message::Spanner(message) => vec![trace_key(message.txn())],
            Message::Raft(_) => Vec::new(),
        }
    }

    /// Names the span of a request between nodes. `None` omits the span.
    fn request_span_name(&self, message: &Message) -> Option<&'static str> {
        match message {
            Message::Spanner(SpannerMessage::Read { .. }) => Some("lock and read"),
            Message::Spanner(SpannerMessage::Commit { .. }) => Some("commit"),
            Message::Spanner(SpannerMessage::ReadAt { .. }) => Some("read"),
            Message::Raft(message) if matches!(&message.body, Body::AppendEntries(append) if !append.entries.is_empty()) => {
                Some("append")
            }
            Message::Raft(message) => match message.kind() {
                "PreVote" => Some("pre-vote"),
                "RequestVote" => Some("vote"),
                _ => None,
            },
            Message::Spanner(_) => None,
        }
    }

    fn group(&self, view: &View) -> u64 {
        view.group.into()
    }

    fn tasks(&mut self, node: NodeId, event: &Event) -> Vec<Task> {
        let title = |txn: TxnId| format!("commit wait {txn}");
        match *event {
            Event::Spanner(SpannerEvent::Waits { txn, .. }) => {
                vec![Task::Begins { title: title(txn), node, part_of: trace_key(txn) }]
            }
            Event::Spanner(SpannerEvent::Released { txn, .. }) => {
                vec![Task::Ends { title: title(txn), how: "passed", is_failure: false }]
            }
            _ => Vec::new(),
        }
    }

    fn outcome(&self, response: &Response) -> &'static str {
        if matches!(response, Response::Done { .. }) { "done" } else { "refused" }
    }

    fn request_title(&self, request: &Request) -> String {
        let kind = match request {
            Request::Snapshot { .. } => "snapshot",
            _ if request.appends().is_empty() => "read-only",
            _ => "read-write",
        };
        format!("{kind} keys={}", request.keys().count())
    }

    fn timer_title(&self, timer: Timer) -> String {
        let name = match timer {
            Timer::Spanner(timer) => format!("{timer:?}"),
            Timer::Raft(timer) => format!("{timer:?}"),
        };
        synod_telemetry::first_word(&name)
    }
}
