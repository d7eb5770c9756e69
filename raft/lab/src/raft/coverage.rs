//! The coverage goals of Raft. A sweep counts the seeds that reach each goal, and reports unreached goals as
//! untested.
use std::collections::BTreeMap;

use synod_kv::Store;
use synod_protocol::{Caller, ClientId, Effect, Input, NodeId, Nodes, Place, StateMachine, Step, StepKind};
use synod_raft::{Body, Denial, Index, RaftEvent, Record, Refusal, RoleName, Status, Term, View, Why};
use synod_simulator::{Predicates, Sometimes, Tally};

use super::{EitherNode, FullNode};

const NAMES: &[&str] = &[
    "candidates_shared_a_term",
    "command_was_seen_again",
    "earlier_term_was_committed_by_a_later_one",
    "entry_was_overwritten",
    "leader_changed_with_uncommitted_entries",
    "leader_crashed_with_uncommitted_entries",
    "leader_lost_its_quorum",
    "logs_had_diverged",
    "read_was_asked_again_at_another_leader",
    "server_ended_for_good",
    "two_servers_led_at_once",
    "vote_was_refused_for_an_outdated_log",
    "followers_committed_before_the_leader_synced",
    "leader_handed_over",
    "leader_removed_itself",
    "leader_took_no_write",
    "leader_was_elected_in_joint_consensus",
    "members_were_changed",
    "new_voter_missed_its_deadline",
    "read_was_answered_by_a_follower",
    "read_was_answered_by_lease",
    "server_joined_with_a_new_disk",
    "session_expired",
    "snapshot_was_installed",
    "snapshot_was_installed_in_pieces",
    "snapshot_was_older_than_the_log",
];

/// The first this many goals of `NAMES` are also reachable with fixed members and no snapshots.
const OF_FIGURE_2: usize = 12;

/// Detects the coverage goals, and keeps the history that they need.
#[derive(Debug, Default)]
pub(super) struct RaftCoverage {
    /// The latest view of each live server.
    views: BTreeMap<NodeId, View>,
    /// The first candidate of each term.
    candidates: BTreeMap<Term, NodeId>,
    /// The leader that was asked last, for each read.
    reads: BTreeMap<(ClientId, u64), NodeId>,
    /// The number of servers that consider themselves leaders, as of its last change.
    leaders: usize,
}

impl<N: EitherNode> Sometimes<N> for RaftCoverage {
    fn names(&self) -> &'static [&'static str] {
        &NAMES[..OF_FIGURE_2]
    }

    fn watch(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>, tally: &mut Tally) {
        let Place::Node(id) = step.place else { return };
        match &step.what {
            StepKind::Handled { input, effects, view, .. } => {
                let view = &N::basic_view(view);
                self.on_request(id, input, view, tally);
                let before = self.views.insert(id, *view);
                if let Some(node) = nodes.get(id).map(N::server) {
                    self.on_effects(node, before, input, effects, tally);
                }

                let led = before.is_some_and(|view| view.role == RoleName::Leader);
                if led != (view.role == RoleName::Leader) {
                    let leaders = servers(nodes).filter(|(_, node)| node.is_leader()).count();
                    if leaders > 1 && leaders > self.leaders {
                        tally.reach("two_servers_led_at_once");
                    }
                    self.leaders = leaders;
                }
            }
            StepKind::Booted { view, .. } => {
                self.views.insert(id, N::basic_view(view));
            }
            StepKind::Crashed { .. } => {
                if let Some(view) = self.views.remove(&id)
                    && view.role == RoleName::Leader
                    && view.commit_index < view.last_log_index
                {
                    tally.reach("leader_crashed_with_uncommitted_entries");
                }
            }
            StepKind::Ended { .. } => tally.reach("server_ended_for_good"),
            _ => {}
        }
    }
}

impl RaftCoverage {
    fn on_request<N: EitherNode>(&mut self, id: NodeId, input: &Input<N>, view: &View, tally: &mut Tally) {
        let Input::Request(Caller { client, number, .. }, request) = input else {
            return;
        };
        if N::command(request).is_some_and(Store::is_read_only)
            && view.role == RoleName::Leader
            && let Some(before) = self.reads.insert((*client, *number), id)
            && before != id
        {
            tally.reach("read_was_asked_again_at_another_leader");
        }
    }

    fn on_effects<N: EitherNode>(
        &mut self,
        node: &FullNode,
        before: Option<View>,
        input: &Input<N>,
        effects: &[Effect<N>],
        tally: &mut Tally,
    ) {
        for effect in effects {
            match effect {
                // The record replaces everything after `after`, so it overwrites entries if the log was
                // longer.
                Effect::Persist(Record::Append { after, .. })
                    if before.is_some_and(|view| *after < view.last_log_index) =>
                {
                    tally.reach("entry_was_overwritten");
                }
                Effect::Event(event) => Self::on_event(node, before, input, event, tally),
                _ => {}
            }

            if let Effect::Event(RaftEvent::BecameCandidate { term }) = effect
                && *self.candidates.entry(*term).or_insert(node.id()) != node.id()
            {
                tally.reach("candidates_shared_a_term");
            }
        }
    }

    fn on_event<N: EitherNode>(
        node: &FullNode,
        before: Option<View>,
        input: &Input<N>,
        event: &RaftEvent,
        tally: &mut Tally,
    ) {
        match event {
            RaftEvent::BecameLeader { .. } => {
                // The leader has appended a first entry of its own term by now, which does not count.
                let inherited = node.log().slice(node.commit_index(), node.log().last_index());
                if inherited.iter().any(|entry| entry.term < node.current_term()) {
                    tally.reach("leader_changed_with_uncommitted_entries");
                }
            }
            RaftEvent::Voted { why: Why(Some(Refusal::NewerLog)), .. }
            | RaftEvent::PreVoted { why: Why(Some(Refusal::NewerLog)), .. } => {
                tally.reach("vote_was_refused_for_an_outdated_log");
            }
            RaftEvent::CommitAdvanced { term, index } if node.is_leader() => {
                let from = before.map_or(Index::ZERO, |view| view.commit_index);
                if node.log().slice(from, *index).iter().any(|entry| entry.term < *term) {
                    tally.reach("earlier_term_was_committed_by_a_later_one");
                }
            }
            RaftEvent::HandledAppendEntries { matched: false, term, .. } => {
                let Input::Message(_, message) = input else { return };
                let Body::AppendEntries(request) = &message.body else { return };
                // Only an entry of another term proves divergence. A missing entry may just be in flight.
                let has = node.log().term(request.prev_log_index);
                if message.term == *term && has.is_some_and(|has| has != request.prev_log_term) {
                    tally.reach("logs_had_diverged");
                }
            }
            RaftEvent::SawCallAgain { .. } => tally.reach("command_was_seen_again"),
            RaftEvent::LostQuorum { .. } => tally.reach("leader_lost_its_quorum"),
            _ => {}
        }
    }
}

/// Adds the coverage goals for features beyond Figure 2.
#[derive(Debug, Default)]
pub(super) struct FullCoverage(RaftCoverage);

impl Sometimes<FullNode> for FullCoverage {
    fn names(&self) -> &'static [&'static str] {
        NAMES
    }

    fn watch(&mut self, step: &Step<'_, FullNode>, nodes: Nodes<'_, FullNode>, tally: &mut Tally) {
        if let (Place::Node(id), StepKind::Handled { effects, view, .. }) = (step.place, &step.what) {
            let before = self.0.views.get(&id);
            for effect in effects.iter() {
                if let Some(goal) = goal_beyond_figure_2(effect, before, view) {
                    tally.reach(goal);
                }
            }
        }
        self.0.watch(step, nodes, tally);
    }
}

/// Returns the goal that an effect reaches, given the server's views before and after its step.
fn goal_beyond_figure_2(
    effect: &Effect<FullNode>,
    before: Option<&View>,
    after: &Status,
) -> Option<&'static str> {
    if matches!(effect, Effect::Persist(Record::Pieces { piece_bytes: None, .. })) {
        return Some("snapshot_was_installed_in_pieces");
    }

    let Effect::Event(event) = effect else { return None };
    Some(match event {
        RaftEvent::InstalledSnapshot { .. } => "snapshot_was_installed",
        RaftEvent::IgnoredSnapshot { .. } => "snapshot_was_older_than_the_log",
        RaftEvent::CommittedMembers { .. } => "members_were_changed",
        RaftEvent::BecameLeader { .. }
            if after.members.as_ref().is_some_and(|members| members.is_joint()) =>
        {
            "leader_was_elected_in_joint_consensus"
        }
        RaftEvent::WasRemoved { .. } => "leader_removed_itself",
        RaftEvent::Denied { why: Denial::NotCaughtUp(_), .. } => "new_voter_missed_its_deadline",
        RaftEvent::WasAdmitted { .. } => "server_joined_with_a_new_disk",
        RaftEvent::BeganTransfer { .. } => "leader_handed_over",
        // The leader's own fsync has finished, for entries that were already committed.
        RaftEvent::Stored { index, .. } if before.is_some_and(|view| view.commit_index >= *index) => {
            "followers_committed_before_the_leader_synced"
        }
        RaftEvent::ReadByLease { .. } => "read_was_answered_by_lease",
        RaftEvent::AnsweredFollowerRead { .. } => "read_was_answered_by_a_follower",
        RaftEvent::ExpiredSessions { sessions: 1.. } => "session_expired",
        // The leader has rejected a write, because too much is uncommitted or it is transferring the
        // leadership.
        RaftEvent::Busy { .. } => "leader_took_no_write",
        _ => return None,
    })
}

fn servers<N: EitherNode>(nodes: Nodes<'_, N>) -> impl Iterator<Item = (NodeId, &FullNode)> {
    nodes.iter().map(|(id, node)| (id, node.server()))
}

pub(super) fn full_predicates() -> Predicates<FullNode> {
    predicates().with("leader_is_in_joint_consensus", |nodes| {
        servers(nodes).find(|(_, node)| node.is_leader() && node.members().is_joint()).map(|(id, _)| id)
    })
}

/// Returns the conditions that a scenario can wait for.
pub(super) fn predicates<N: EitherNode>() -> Predicates<N> {
    Predicates::default()
        .with("leader_has_uncommitted_entries", leader_with_uncommitted_entries::<N>)
        .with("candidate_stands", candidate::<N>)
        .with("two_servers_lead", later_of_two_leaders::<N>)
        .with("server_lags_behind", lagging_server::<N>)
}

fn leader_with_uncommitted_entries<N: EitherNode>(nodes: Nodes<'_, N>) -> Option<NodeId> {
    servers(nodes)
        .find(|(_, node)| node.is_leader() && node.commit_index() < node.log().last_index())
        .map(|(id, _)| id)
}

fn candidate<N: EitherNode>(nodes: Nodes<'_, N>) -> Option<NodeId> {
    servers(nodes).find(|(_, node)| node.role_name() == RoleName::Candidate).map(|(id, _)| id)
}

/// Picks the leader with the later term. The other has not learned that it was replaced.
fn later_of_two_leaders<N: EitherNode>(nodes: Nodes<'_, N>) -> Option<NodeId> {
    let leaders = || servers(nodes).filter(|(_, node)| node.is_leader());
    if leaders().count() < 2 {
        return None;
    }
    leaders().max_by_key(|(_, node)| node.current_term()).map(|(id, _)| id)
}

fn lagging_server<N: EitherNode>(nodes: Nodes<'_, N>) -> Option<NodeId> {
    let furthest = servers(nodes).map(|(_, node)| node.commit_index().0).max()?;
    servers(nodes).find(|(_, node)| node.commit_index().0 + 20 < furthest).map(|(id, _)| id)
}
