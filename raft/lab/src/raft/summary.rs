//! The totals of a run of Raft: elections, changes of members, snapshots and reads.
use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use synod_protocol::{ClientId, NodeId, Nodes, Step, Time};
use synod_raft::{Denial, Index, RaftEvent};

use super::EitherNode;
use crate::summary::{Leaders, Line, Summary, Waits};

/// Reports and counts the events of a run.
#[derive(Debug)]
pub(crate) struct SummaryOf<N: EitherNode> {
    totals: Totals,
    waits: Waits<N::Request>,
}

/// A derive would require `N: Default`.
impl<N: EitherNode> Default for SummaryOf<N> {
    fn default() -> Self {
        SummaryOf { totals: Totals::default(), waits: Waits::default() }
    }
}

#[derive(Debug, Default)]
struct Totals {
    leaders: Leaders,
    pre_votes: u64,
    /// Whether the step handles the response to a pre-vote, whose event is that of a vote.
    is_pre_vote: bool,
    /// The index of the latest reported membership.
    members: Index,
    changes: u64,
    /// Changes of members and transfers that were denied.
    denied: u64,
    /// The clients that have learned that their session expired.
    expired: BTreeSet<ClientId>,
    snapshots: u64,
    installed: u64,
    lease_reads: u64,
    follower_reads: u64,
}

impl Totals {
    fn tell(&mut self, at: Time, node: NodeId, event: &RaftEvent) -> Option<Line> {
        match event {
            RaftEvent::BecamePreCandidate { .. } => self.pre_votes += 1,
            RaftEvent::GotVote { .. } if self.is_pre_vote => {
                let line = Line::of(node, event.describe())?;
                return Some(Line::detail(line.text.replace("vote", "pre-vote")));
            }
            // A membership that was already reported is not counted again.
            RaftEvent::CommittedMembers { index, .. } if *index <= self.members => return None,
            RaftEvent::CommittedMembers { index, .. } => {
                self.members = *index;
                self.changes += 1;
            }
            RaftEvent::TookSnapshot { .. } => self.snapshots += 1,
            RaftEvent::InstalledSnapshot { .. } => self.installed += 1,
            RaftEvent::ReadByLease { .. } => self.lease_reads += 1,
            RaftEvent::AnsweredFollowerRead { .. } => self.follower_reads += 1,
            RaftEvent::Denied { client, why: Denial::SessionExpired { .. }, .. } => {
                self.expired.insert(*client);
            }
            RaftEvent::Denied { .. } => self.denied += 1,
            _ => {}
        }
        self.leaders.line(at, node, event.describe())
    }
}

impl<N: EitherNode> Summary<N> for SummaryOf<N> {
    fn tell(&mut self, at: Time, node: NodeId, event: &RaftEvent) -> Option<Line> {
        let line = self.totals.tell(at, node, event);
        self.waits.follow(&self.totals.leaders);
        line
    }

    fn watch(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Option<Line> {
        // Only the reply to a pre-vote has its events relabelled.
        self.totals.is_pre_vote = !super::renamed_in(&step.what).is_empty();
        self.totals.leaders.watch(step);
        self.waits.watch(step);
        None
    }

    fn summary(&self) -> Map<String, Value> {
        let Totals { leaders, pre_votes, changes, snapshots, installed, lease_reads, follower_reads, .. } =
            &self.totals;
        let elections = json!({
            "pre_votes": pre_votes,
            "candidacies": leaders.candidacies(),
            "won": leaders.elected().len(),
            "leaders": leaders.to_json(),
        });
        Map::from_iter([
            ("elections".to_owned(), elections),
            ("snapshots".to_owned(), json!({ "taken": snapshots, "installed": installed })),
            ("changes_of_members".to_owned(), json!(changes)),
            ("reads".to_owned(), json!({ "by_lease": lease_reads, "at_followers": follower_reads })),
        ])
    }

    fn in_a_line(&self) -> String {
        let Totals {
            leaders,
            changes,
            denied,
            expired,
            snapshots,
            installed,
            lease_reads,
            follower_reads,
            ..
        } = &self.totals;

        let last =
            leaders.elected().last().map_or(String::new(), |election| format!(", up to {}", election.term));
        let elections =
            format!("elections    {} won of {} begun{last}", leaders.elected().len(), leaders.candidacies());
        let mut lines = self.waits.below(elections, ToString::to_string);

        if *snapshots > 0 {
            lines += &format!("\nsnapshots    {snapshots} taken, {installed} installed");
        }
        if *changes > 0 {
            lines += &format!("\nmembers      changes committed: {changes}");
        }
        if *denied > 0 {
            lines += &format!(
                "\ndenied       membership changes and leadership transfers: {denied} (--verbose says why)"
            );
        }
        if !expired.is_empty() {
            lines += &format!("\nsessions     clients whose session expired: {}", expired.len());
        }
        if lease_reads + follower_reads > 0 {
            lines += &format!("\nreads        {lease_reads} by lease, {follower_reads} at followers");
        }
        lines
    }
}
