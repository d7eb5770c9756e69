//! What a person is told of a run of Raft: who was elected and by whom, which leaders gave up, who the members are, and who needed a snapshot.
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use synod_protocol::{ClientId, NodeId, Nodes, Step, Time};
use synod_raft::{Denial, Index, RaftEvent, Term};

use super::EitherNode;
use crate::{
    in_words,
    summary::{Line, Summary, Waits},
};

/// Picks the events of elections, and counts them.
#[derive(Debug)]
pub struct SummaryOf<N: EitherNode> {
    /// For each candidate the term that it stands in, and who has voted for it.
    votes: BTreeMap<NodeId, (Term, Vec<NodeId>)>,
    pre_votes: u64,
    candidacies: u64,
    /// When each leader was elected, and in which term.
    leaders: Vec<(Time, Term, NodeId)>,
    /// The step brings the answer to a pre-vote, which is noted as a vote.
    is_pre_vote: bool,
    waits: Waits<N::Request>,
    /// The entry with the latest members that were told of.
    members: Index,
    changes: u64,
    /// Changes of members and transfers that were denied.
    denied: u64,
    /// The clients that were told that their session has expired.
    expired: BTreeSet<ClientId>,
    snapshots: u64,
    installed: u64,
    lease_reads: u64,
    follower_reads: u64,
}

/// Not derived: that would ask for `N: Default`.
impl<N: EitherNode> Default for SummaryOf<N> {
    fn default() -> Self {
        SummaryOf {
            votes: BTreeMap::new(),
            pre_votes: 0,
            candidacies: 0,
            leaders: Vec::new(),
            is_pre_vote: false,
            waits: Waits::default(),
            members: Index::ZERO,
            changes: 0,
            denied: 0,
            expired: BTreeSet::new(),
            snapshots: 0,
            installed: 0,
            lease_reads: 0,
            follower_reads: 0,
        }
    }
}

impl<N: EitherNode> SummaryOf<N> {
    /// Tells and counts what goes beyond Figure 2.
    fn tell_beyond(&mut self, node: NodeId, event: &RaftEvent) -> Option<Line> {
        let caption = || event.caption().map(|caption| format!("{node} {caption}"));
        match event {
            RaftEvent::CommittedMembers { index, members, .. } if *index > self.members => {
                (self.members, self.changes) = (*index, self.changes + 1);
                Some(Line::new(format!("the members are {members}, as {node} commits entry {index}")))
            }
            RaftEvent::TookSnapshot { .. } => {
                self.snapshots += 1;
                caption().map(Line::detail)
            }
            RaftEvent::InstalledSnapshot { leader, index, .. } => {
                self.installed += 1;
                Some(Line::new(format!("{node} catches up by {leader}'s snapshot up to entry {index}")))
            }
            RaftEvent::ReadByLease { .. } => {
                self.lease_reads += 1;
                None
            }
            RaftEvent::AnsweredFollowerRead { .. } => {
                self.follower_reads += 1;
                None
            }
            RaftEvent::Denied { client, why, .. } => {
                if matches!(why, Denial::SessionExpired { .. }) {
                    self.expired.insert(*client);
                } else {
                    self.denied += 1;
                }
                let text = format!("{node} tells {client}: {why}");
                let is_deadline = matches!(why, Denial::NotCaughtUp(_) | Denial::TransferTimedOut(_));
                Some(if is_deadline { Line::new(text) } else { Line::detail(text) })
            }
            RaftEvent::DiskHangs { .. }
            | RaftEvent::WasRemoved { .. }
            | RaftEvent::WasAdmitted { .. }
            | RaftEvent::BeganTransfer { .. } => caption().map(Line::new),
            RaftEvent::BeganChange { .. }
            | RaftEvent::AppendedMembers { .. }
            | RaftEvent::BeganAdmission { .. }
            | RaftEvent::ExpiredSessions { sessions: 1.. } => caption().map(Line::detail),
            _ => None,
        }
    }
}

impl<N: EitherNode> Summary<N> for SummaryOf<N> {
    fn tell(&mut self, at: Time, node: NodeId, event: &RaftEvent) -> Option<Line> {
        match event {
            RaftEvent::BecamePreCandidate { .. } => {
                self.pre_votes += 1;
                Some(Line::detail(format!("{node} {}", in_words(event))))
            }
            RaftEvent::BecameCandidate { term } => {
                self.candidacies += 1;
                self.votes.insert(node, (*term, Vec::new()));
                Some(Line::detail(format!("{node} {}", in_words(event))))
            }
            RaftEvent::GotVote { granted: true, .. } if self.is_pre_vote => {
                let told = in_words(event).replacen("got vote", "got pre vote", 1);
                Some(Line::detail(format!("{node} {told}")))
            }
            RaftEvent::GotVote { term, voter, granted: true } => {
                let (current, voters) = self.votes.get_mut(&node)?;
                if current == term && !voters.contains(voter) {
                    voters.push(*voter);
                }
                Some(Line::detail(format!("{node} {}", in_words(event))))
            }
            RaftEvent::BecameLeader { term, .. } => {
                self.leaders.push((at, *term, node));
                self.waits.leads(node);
                let (_, voters) = self.votes.remove(&node).unwrap_or_default();
                let voters: Vec<String> = voters.iter().map(NodeId::to_string).collect();
                let with = if voters.is_empty() {
                    "alone".into()
                } else {
                    format!("elected by {}", voters.join(" "))
                };
                Some(Line::new(format!("{node} leads term {term}, {with}")))
            }
            RaftEvent::LostQuorum { term } => {
                Some(Line::new(format!("{node} hears no majority and gives up term {term}")))
            }
            RaftEvent::LostLeader { .. } | RaftEvent::TermAdvanced { .. } => {
                Some(Line::detail(format!("{node} {}", in_words(event))))
            }
            _ => self.tell_beyond(node, event),
        }
    }

    fn watch(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Option<Line> {
        self.is_pre_vote = !super::renamed_in(&step.what).is_empty();
        self.waits.watch(step);
        None
    }

    fn summary(&self) -> Map<String, Value> {
        let leaders: Vec<Value> = self
            .leaders
            .iter()
            .map(|(at, term, node)| json!({ "at": at, "term": term, "leader": node.to_string() }))
            .collect();
        let elections = json!({
            "pre_votes": self.pre_votes,
            "candidacies": self.candidacies,
            "won": self.leaders.len(),
            "leaders": leaders,
        });
        Map::from_iter([
            ("elections".to_owned(), elections),
            ("snapshots".to_owned(), json!({ "taken": self.snapshots, "installed": self.installed })),
            ("changes_of_members".to_owned(), self.changes.into()),
            (
                "reads".to_owned(),
                json!({ "by_lease": self.lease_reads, "at_followers": self.follower_reads }),
            ),
        ])
    }

    fn in_a_line(&self) -> String {
        let last = self.leaders.last().map_or(String::new(), |(_, term, _)| format!(", up to term {term}"));
        let elections =
            format!("elections    {} won of {} begun{last}", self.leaders.len(), self.candidacies);
        let mut lines = self.waits.below(elections, ToString::to_string);
        if self.snapshots > 0 {
            lines += &format!("\nsnapshots    {} taken, {} installed", self.snapshots, self.installed);
        }
        if self.changes > 0 {
            lines += &format!("\nmembers      changes committed: {}", self.changes);
        }
        if self.denied > 0 {
            lines += &format!(
                "\ndenied       requests for other members or another leader: {} (--verbose says why)",
                self.denied
            );
        }
        if !self.expired.is_empty() {
            lines += &format!("\nsessions     clients that came back too late: {}", self.expired.len());
        }
        if self.lease_reads + self.follower_reads > 0 {
            lines += &format!(
                "\nreads        {} by lease, {} at followers",
                self.lease_reads, self.follower_reads
            );
        }
        lines
    }
}
