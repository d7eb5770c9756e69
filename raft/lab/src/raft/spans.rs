//! Which trace in Jaeger the steps and messages of Raft belong to. There is a trace for each election, for each call of a
//! client, for each snapshot that is sent, for each server that joins anew, and for the heartbeats of each leader.
use std::{collections::BTreeMap, marker::PhantomData};

use synod_kv::Command;
use synod_protocol::{Effect, Input, NodeId, Place, Step, What};
use synod_raft::{Body, Entry, Index, Payload, RaftEvent, RaftMessage, Refusal, Term, Timer};
use synod_telemetry::{Milestone, Narrator, Story, Turn, Verdict, first_word};

use super::EitherNode;

/// Remembers the elections that are under way.
#[derive(Debug)]
pub struct NarratorOf<N> {
    /// The election that each server has begun and not yet won or lost.
    current: BTreeMap<NodeId, Election>,
    /// How many elections a server has begun for a term.
    tries: BTreeMap<(NodeId, Term), u32>,
    /// The election that each server's current one took the place of, until its trace is ended.
    replaced: BTreeMap<NodeId, Story>,
    node: PhantomData<N>,
}

/// Not derived: that would ask for `N: Default`.
impl<N> Default for NarratorOf<N> {
    fn default() -> Self {
        NarratorOf {
            current: BTreeMap::new(),
            tries: BTreeMap::new(),
            replaced: BTreeMap::new(),
            node: PhantomData,
        }
    }
}

#[derive(Clone, Debug)]
struct Election {
    /// The term that the server would lead.
    term: Term,
    story: Story,
}

impl<N> NarratorOf<N> {
    /// The server begins an election for this term, by asking who would vote for it.
    fn begin(&mut self, node: NodeId, term: Term) -> Story {
        let tries = self.tries.entry((node, term)).or_insert(0);
        *tries += 1;
        let again = if *tries == 1 { String::new() } else { format!(", try {tries}") };
        let story = Story::attempt(node, format!("election term={term} {node}{again}"));
        if let Some(before) = self.current.insert(node, Election { term, story: story.clone() }) {
            self.replaced.insert(node, before.story);
        }
        story
    }

    fn heartbeats(leader: NodeId, term: Term) -> Story {
        Story::background(leader, format!("heartbeats term={term} {leader}"))
    }

    fn election(&self, candidate: NodeId, term: Term) -> Option<Story> {
        self.current
            .get(&candidate)
            .filter(|election| election.term == term)
            .map(|election| election.story.clone())
    }
}

fn snapshot(leader: NodeId, follower: NodeId, index: Index) -> Story {
    Story::background(leader, format!("snapshot up to {index} from {leader} to {follower}"))
}

fn admission(server: NodeId, disk: u64) -> Story {
    Story::background(server, format!("{server} joins with new disk {disk}"))
}

/// The voter speaks of the candidate: its row stands below that of the candidate's election.
fn refuses(why: Refusal) -> Verdict {
    match why {
        Refusal::NewerLog => Verdict::no("its log is older"),
        Refusal::LaterTerm(_) => Verdict::no("its term is over"),
        Refusal::VotedFor(_) | Refusal::Follows(_) | Refusal::Lease => Verdict::no(why),
    }
}

impl<N: EitherNode> Narrator<N> for NarratorOf<N> {
    fn service(&self, node: NodeId) -> String {
        format!("raft-{node}")
    }

    fn watch(&mut self, step: &Step<'_, N>) {
        let Place::Node(node) = step.place else { return };
        match &step.what {
            What::Crashed { .. } => {
                self.current.remove(&node);
            }
            // A successor's election begins with a message, and not with a timer.
            What::Handled { input, effects, .. } if matches!(&**input, Input::Message(_, it) if it.body == Body::TimeoutNow) => {
                for effect in effects.iter() {
                    if let Effect::Event(RaftEvent::BecameCandidate { term }) = effect {
                        self.begin(node, *term);
                    }
                }
            }
            _ => {}
        }
    }

    fn timer_story(
        &mut self,
        node: NodeId,
        timer: Timer,
        effects: &[Effect<N>],
        view: &N::View,
    ) -> Option<Story> {
        match timer {
            Timer::Election => effects.iter().find_map(|effect| match effect {
                Effect::Event(RaftEvent::BecamePreCandidate { term }) => Some(self.begin(node, term.next()?)),
                _ => None,
            }),
            Timer::AskAgain if self.current.contains_key(&node) => Some(self.current[&node].story.clone()),
            Timer::Heartbeat => Some(Self::heartbeats(node, N::basic_view(view).current_term)),
            _ => Some(Story::background(node, format!("timers of {node}"))),
        }
    }

    /// An entry belongs to the trace of the call that it came from.
    fn message_stories(&mut self, from: NodeId, to: NodeId, message: &RaftMessage<Command>) -> Vec<Story> {
        let call = |entry: &Entry<Command>| match &entry.payload {
            Payload::Command { client, number, .. } => Some(Story::call(*client, *number)),
            _ => None,
        };
        match &message.body {
            Body::AppendEntries(append) => append.entries.iter().filter_map(call).collect(),
            Body::ReadIndexReply { caller, .. } => vec![Story::call(caller.client, caller.number)],
            Body::InstallSnapshot(chunk) => vec![snapshot(from, to, chunk.head.last.last_log_index)],
            Body::InstallPiece(piece) => vec![snapshot(from, to, piece.index())],
            Body::RequestVoteAsSuccessor(_) | Body::RequestVoteWithDisk { is_successor: true, .. } => {
                self.election(from, message.term).into_iter().collect()
            }
            Body::Join { disk } => vec![admission(from, *disk)],
            _ => Vec::new(),
        }
    }

    fn milestones(&mut self, node: NodeId, event: &RaftEvent) -> Vec<Milestone> {
        let end = |election: Option<Election>, outcome: &'static str| {
            election.map(|election| Milestone::end(election.story, outcome)).into_iter().collect()
        };
        match event {
            RaftEvent::BecamePreCandidate { .. } => {
                let before = self.replaced.remove(&node).map(|story| Milestone::end(story, "timed out"));
                let now = self.current.get(&node).map(|election| Milestone::of(election.story.clone()));
                before.into_iter().chain(now).collect()
            }
            RaftEvent::BecameCandidate { term } => {
                self.election(node, *term).into_iter().map(Milestone::of).collect()
            }
            RaftEvent::Voted { term, candidate, granted: true, .. } => {
                self.election(*candidate, *term).into_iter().map(Milestone::of).collect()
            }
            RaftEvent::BecameLeader { .. } => end(self.current.remove(&node), "won"),
            RaftEvent::TermAdvanced { .. }
            | RaftEvent::HandledAppendEntries { .. }
            | RaftEvent::HandledHeartbeat { .. } => end(self.current.remove(&node), "lost"),
            _ => Vec::new(),
        }
    }

    fn question(&self, message: &RaftMessage<Command>) -> Option<&'static str> {
        match &message.body {
            Body::PreVote(_) | Body::PreVoteAgain { .. } => Some("pre-vote"),
            Body::RequestVote(_) | Body::RequestVoteAsSuccessor(_) | Body::RequestVoteWithDisk { .. } => {
                Some("vote")
            }
            Body::AppendEntries(append) if !append.entries.is_empty() => Some("append"),
            _ => None,
        }
    }

    fn verdict(&mut self, _: NodeId, event: &RaftEvent) -> Option<Verdict> {
        match event {
            RaftEvent::PreVoted { why, .. } | RaftEvent::Voted { why, .. } => {
                Some(why.0.map_or_else(Verdict::yes, refuses))
            }
            RaftEvent::HandledAppendEntries { matched: true, .. } => Some(Verdict::yes()),
            RaftEvent::HandledAppendEntries { matched: false, .. } => {
                Some(Verdict::no("lacks the entry before"))
            }
            _ => None,
        }
    }

    fn turn(&mut self, node: NodeId, event: &RaftEvent) -> Option<Turn> {
        match event {
            RaftEvent::BecamePreCandidate { .. } => Some(Turn::Asks { question: "pre-vote", election: None }),
            RaftEvent::BecameCandidate { term } => {
                Some(Turn::Asks { question: "vote", election: Some(format!("term {term}")) })
            }
            RaftEvent::BecameLeader { term, .. } => Some(Turn::Leads {
                term: format!("term {term:02}"),
                reign: Some(Self::heartbeats(node, *term)),
            }),
            RaftEvent::LostLeader { leader, .. } => Some(Turn::Misses { leader: *leader }),
            RaftEvent::DiskHangs { .. } => Some(Turn::Resigns { why: "has a disk that hangs" }),
            RaftEvent::WasRemoved { .. } => Some(Turn::Resigns { why: "is no voter any more" }),
            RaftEvent::LostQuorum { .. } => Some(Turn::Resigns { why: "hears no majority" }),
            RaftEvent::TermAdvanced { .. } => Some(Turn::Resigns { why: "hears of a later term" }),
            _ => None,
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
