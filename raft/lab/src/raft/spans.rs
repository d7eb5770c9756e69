//! Assigns the steps and messages of Raft to Jaeger traces. There is a trace for each election, for each call
//! of a client, for each snapshot that is sent, for each server that rejoins, and for the heartbeats of each
//! leader.
use std::{collections::BTreeMap, marker::PhantomData};

use synod_kv::Command;
use synod_protocol::{Effect, Input, NodeId, Note, Place, Step, StepKind};
use synod_raft::{Body, Entry, Index, Payload, RaftEvent, RaftMessage, Term, Timer};
use synod_telemetry::{LeadershipChange, Milestone, Narrator, TraceKey, first_word};

use super::{EitherNode, captions, wire};
use crate::spans::Attempts;

/// Remembers the elections that are in progress.
#[derive(Debug)]
pub(crate) struct NarratorOf<N> {
    elections: Attempts,
    /// How many elections a server has begun for a term.
    tries: BTreeMap<(NodeId, Term), u32>,
    node: PhantomData<N>,
}

/// A derive would require `N: Default`.
impl<N> Default for NarratorOf<N> {
    fn default() -> Self {
        NarratorOf { elections: Attempts::default(), tries: BTreeMap::new(), node: PhantomData }
    }
}

impl<N> NarratorOf<N> {
    /// Begins the trace of a server's election for this term, which starts with the pre-vote.
    fn begin(&mut self, node: NodeId, term: Term) -> TraceKey {
        let tries = self.tries.entry((node, term)).or_insert(0);
        *tries += 1;
        let again = if *tries == 1 { String::new() } else { format!(", try {tries}") };
        self.elections.begin(node, &term, format!("election term={term} {node}{again}"))
    }
}

fn snapshot(leader: NodeId, follower: NodeId, index: Index) -> TraceKey {
    TraceKey::background(leader, format!("snapshot up to {index} from {leader} to {follower}"))
}

fn admission(server: NodeId, disk: u64) -> TraceKey {
    TraceKey::background(server, format!("{server} joins with new disk {disk}"))
}

fn is_timeout_now<N: EitherNode>(input: &Input<N>) -> bool {
    matches!(input, Input::Message(_, message) if message.body == Body::TimeoutNow)
}

impl<N: EitherNode> Narrator<N> for NarratorOf<N> {
    crate::narrates!(super::Raft);

    fn watch(&mut self, step: &Step<'_, N>) {
        let Place::Node(node) = step.place else { return };
        match &step.what {
            StepKind::Crashed { .. } => self.elections.forget(node),
            // A successor's election begins with a message, and not with a timer.
            StepKind::Handled { input, effects, .. } if is_timeout_now(input) => {
                for effect in effects.iter() {
                    if let Effect::Event(RaftEvent::BecameCandidate { term }) = effect {
                        self.begin(node, *term);
                    }
                }
            }
            _ => {}
        }
    }

    fn timer_trace(
        &mut self,
        node: NodeId,
        timer: Timer,
        effects: &[Effect<N>],
        view: &N::View,
    ) -> Option<TraceKey> {
        match timer {
            Timer::Election => effects.iter().find_map(|effect| match effect {
                Effect::Event(RaftEvent::BecamePreCandidate { term }) => Some(self.begin(node, term.next()?)),
                _ => None,
            }),
            Timer::AskAgain if self.elections.current(node).is_some() => self.elections.current(node),
            Timer::Heartbeat => Some(TraceKey::heartbeats(node, "term", &N::basic_view(view).current_term)),
            _ => Some(TraceKey::background(node, format!("timers of {node}"))),
        }
    }

    /// An entry belongs to the trace of the call that it came from.
    fn message_traces(&mut self, from: NodeId, to: NodeId, message: &RaftMessage<Command>) -> Vec<TraceKey> {
        let call = |entry: &Entry<Command>| match &entry.payload {
            Payload::Command { client, number, .. } => Some(TraceKey::call(*client, *number)),
            _ => None,
        };
        match &message.body {
            Body::AppendEntries(append) => append.entries.iter().filter_map(call).collect(),
            Body::ReadIndexReply { caller, .. } => vec![TraceKey::call(caller.client, caller.number)],
            Body::InstallSnapshot(chunk) => vec![snapshot(from, to, chunk.head.last.last_log_index)],
            Body::InstallPiece(piece) => vec![snapshot(from, to, piece.index())],
            body if wire::is_from_successor(body) => {
                self.elections.of(from, &message.term).into_iter().collect()
            }
            body if let Some(disk) = wire::joining_disk(body) => vec![admission(from, disk)],
            _ => Vec::new(),
        }
    }

    fn milestones(&mut self, node: NodeId, event: &RaftEvent) -> Vec<Milestone> {
        match event {
            RaftEvent::BecamePreCandidate { .. } => self.elections.first_milestones(node),
            RaftEvent::BecameCandidate { term } => self.elections.mark(node, term),
            RaftEvent::Voted { term, candidate, granted: true, .. } => self.elections.mark(*candidate, term),
            RaftEvent::BecameLeader { .. } => self.elections.end(node, "won"),
            // A later term, or a leader's message, ends any election that this server has in progress.
            RaftEvent::TermAdvanced { .. }
            | RaftEvent::HandledAppendEntries { .. }
            | RaftEvent::HandledHeartbeat { .. } => self.elections.end(node, "lost"),
            _ => Vec::new(),
        }
    }

    fn request_span_name(&self, message: &RaftMessage<Command>) -> Option<&'static str> {
        match &message.body {
            body if wire::is_pre_vote(body) => Some("pre-vote"),
            body if wire::is_vote_request(body) => Some("vote"),
            Body::AppendEntries(append) if !append.entries.is_empty() => Some("append"),
            _ => None,
        }
    }

    fn describe_in_step(&self, step: &Step<'_, N>, event: &RaftEvent) -> Option<Note> {
        captions::refused_vote(step, event)
    }

    fn turn(&mut self, node: NodeId, event: &RaftEvent) -> Option<LeadershipChange> {
        match event {
            // Each write has these events, and formatting their notes would slow a real node down.
            RaftEvent::Appended { .. } | RaftEvent::CommitAdvanced { .. } => None,
            _ => LeadershipChange::of(node, event.describe()),
        }
    }

    fn leader(&self, view: &N::View) -> Option<NodeId> {
        N::basic_view(view).leader
    }

    fn request_name(&self, request: &N::Request) -> String {
        first_word(request)
    }

    fn request_title(&self, request: &N::Request) -> String {
        request.to_string()
    }
}
