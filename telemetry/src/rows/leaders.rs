//! Builds the summary trace of each leader change, from the loss of one leader to the election of the next.
//!
//! Its spans, the [`SummaryRow`]s, are derived from the message traces and from the nodes' changes of role ([`LeadershipChange`]). A trace
//! viewer shows:
//!
//! ```text
//! term 04: n2 leads after n1
//!   election: lost, 1 of 3 votes    (n3's campaign, with a child span for each vote request)
//!   election: won, 2 of 3 votes     (n2's campaign)
//! ```
use std::collections::BTreeMap;

use synod_protocol::{NodeId, Time};

use super::{MessageTraces, SpanIndex, SummaryRow, exchanges::Exchange, link_to_summary};
use crate::{
    attribute::{Attribute, key},
    narrator::LeadershipChange,
    span::{Event, LEADS, Link},
};

/// One attempt of a node to lead, from its first vote request to its last.
struct Campaign {
    node: NodeId,
    began: Time,
    phases: Vec<Phase>,
    /// The term of the election, such as `term 4`, if the campaign got that far.
    election: Option<String>,
    /// When the campaign ended, and why: the node retried, stepped down or crashed.
    ended: Option<(Time, &'static str)>,
    went_down: bool,
}

/// One phase of a campaign, such as `pre-vote` or `vote`.
struct Phase {
    kind: &'static str,
    /// The step that sent the requests, if it was recorded.
    step: Option<SpanIndex>,
}

/// A period without a leader.
struct Vacancy {
    since: Time,
    why: String,
}

#[derive(Default)]
struct LeaderHistory {
    /// The leader, and the time of its election.
    leader: Option<(NodeId, Time)>,
    vacancy: Option<Vacancy>,
    /// For each node, when it last stopped hearing from a leader, and which leader that was.
    lost_contact: BTreeMap<NodeId, (Time, NodeId)>,
    /// The campaigns since the last leader change.
    campaigns: Vec<Campaign>,
    leader_changes: Vec<SummaryRow>,
}

/// Returns all leader changes, in order.
pub(super) fn summaries(recorded: &MessageTraces<'_>, algorithm: &str) -> Vec<SummaryRow> {
    let mut state = LeaderHistory {
        leader: recorded.summary_input.first_leader.zip(Some(Time::ZERO)),
        ..LeaderHistory::default()
    };
    for role_change in &recorded.summary_input.role_changes {
        let at = role_change.at;
        let node = role_change.node;
        match &role_change.change {
            LeadershipChange::Asks { question: request_kind, election } => {
                state.record_vote_request(
                    at,
                    node,
                    Phase { kind: request_kind, step: role_change.step },
                    election.clone(),
                );
            }
            LeadershipChange::Leads { term, reign: leader_trace } => {
                let title = match state.leader {
                    Some((before, _)) if before == node => format!("{term}: {node} leads again"),
                    Some((before, _)) => format!("{term}: {node} leads after {before}"),
                    None => format!("{term}: {node} leads"),
                };
                let mut row = state.change_row(recorded, algorithm, title, at, Some(node));
                row.links
                    .extend(leader_trace.as_ref().and_then(|trace_key| recorded.link_to_messages(trace_key)));
                state.leader_changes.push(row);
                state.leader = Some((node, at));
                state.vacancy = None;
                state.campaigns = Vec::new();
            }
            LeadershipChange::Misses { leader } => {
                state.lost_contact.insert(node, (at, *leader));
            }
            LeadershipChange::Resigns { why } => {
                let went_down = false;
                state.end_campaign(at, node, why, went_down);
                state.begin_vacancy_if_leader(at, node, why);
            }
            LeadershipChange::GoesDown { how } => {
                let went_down = true;
                state.end_campaign(at, node, how, went_down);
                state.begin_vacancy_if_leader(at, node, how);
            }
        }
    }
    // The run ended during a campaign.
    let before = state.leader.map(|(node, _)| format!(" after {node}")).unwrap_or_default();
    if state.vacancy.is_some() && state.campaigns.iter().any(|campaign| campaign.election.is_some()) {
        let mut row =
            state.change_row(recorded, algorithm, format!("nobody leads{before}"), recorded.end, None);
        row.error = Some("the run ended without a leader".to_owned());
        state.leader_changes.push(row);
    } else if let Some(last) = state.leader_changes.last_mut() {
        // Link to the unsuccessful campaigns since the last change.
        last.links.extend(state.campaigns.iter().flat_map(|campaign| campaign.links(recorded)));
    }
    state.leader_changes
}

impl LeaderHistory {
    /// Records that a node requests votes. A new kind of request is the next phase of its campaign, and a repeated kind starts a new
    /// campaign.
    fn record_vote_request(&mut self, at: Time, node: NodeId, phase: Phase, election: Option<String>) {
        let current = self.campaigns.iter_mut().rfind(|it| it.node == node && it.ended.is_none());
        match current {
            Some(campaign) if campaign.phases.iter().all(|known| known.kind != phase.kind) => {
                campaign.election = election.or(campaign.election.take());
                campaign.phases.push(phase);
            }
            _ => {
                let went_down = false;
                self.end_campaign(at, node, "no majority answered in time", went_down);
                self.campaigns.push(Campaign {
                    node,
                    began: at,
                    phases: vec![phase],
                    election,
                    ended: None,
                    went_down: false,
                });
            }
        }
    }

    /// Ends the node's open campaign. `went_down` says that a crash ended it.
    fn end_campaign(&mut self, at: Time, node: NodeId, why: &'static str, went_down: bool) {
        for campaign in self.campaigns.iter_mut().filter(|it| it.node == node && it.ended.is_none()) {
            campaign.ended = Some((at, why));
            campaign.went_down = went_down;
        }
    }

    fn begin_vacancy_if_leader(&mut self, at: Time, node: NodeId, why: &str) {
        if self.vacancy.is_none() && self.leader.is_some_and(|(leader, _)| leader == node) {
            self.vacancy = Some(Vacancy { since: at, why: format!("{node} {why}") });
        }
    }

    /// Builds the summary of one leader change, from the loss of the leader until now.
    fn change_row(
        &self,
        recorded: &MessageTraces<'_>,
        algorithm: &str,
        title: String,
        at: Time,
        winner: Option<NodeId>,
    ) -> SummaryRow {
        let reached_election = |campaign: &&Campaign| campaign.election.is_some();
        // An algorithm such as PBFT elects by rounds of broadcast votes, and not by campaigns. The rounds that were reported in the
        // winning step become children of this row.
        let round_times = recorded
            .summary_input
            .rounds
            .get(super::ELECTIONS)
            .into_iter()
            .flatten()
            .map(|(step_at, ..)| *step_at);
        let rounds =
            recorded.round_rows(super::ELECTIONS).zip(round_times).filter(|(_, step_at)| *step_at == at);
        let mut rows: Vec<SummaryRow> = rounds.map(|((_, row), _)| row).collect();
        let began = self.campaigns.iter().filter(reached_election).map(|campaign| campaign.began);
        let first_campaign_at = began.chain(rows.iter().map(|row| row.start)).min().unwrap_or(at);
        let (since, why) = match (&self.vacancy, self.leader) {
            (Some(vacancy), _) => (vacancy.since, vacancy.why.clone()),
            (None, None) => (first_campaign_at, "the first election".to_owned()),
            // The old leader does not know that it was replaced, and may go on leading for a while.
            (None, Some((leader, elected_at))) => {
                let missed = winner.and_then(|winner| Some((winner, self.lost_contact.get(&winner)?)));
                match missed.filter(|(_, (missed_at, whom))| *whom == leader && *missed_at > elected_at) {
                    Some((winner, (missed_at, _))) => {
                        (*missed_at, format!("{winner} hears nothing from {leader}"))
                    }
                    None => (first_campaign_at, format!("{leader} is not heard")),
                }
            }
        };
        let start = since.min(first_campaign_at);
        let mut row = SummaryRow::new(algorithm, title, start, at).with_attribute(key::WHY, why.clone());
        row.attributes.push(Attribute::new(key::UNTIL, at.to_string()));
        // The row says so if the recording omits steps of this period.
        row.attributes.extend(recorded.gap_attribute(start, at));
        row.events.push(Event { at: since, name: why.into(), attributes: Vec::new() });
        let faults = recorded.summary_input.faults.iter().filter(|fault| (start..=at).contains(&fault.at));
        row.events.extend(faults.cloned());
        row.events.extend(winner.map(|_| Event { at, name: LEADS.into(), attributes: Vec::new() }));
        row.links.extend(
            self.leader_changes.len().checked_sub(1).map(|before| link_to_summary(recorded.ids, before)),
        );
        rows.extend(self.failed_pre_votes(recorded, start, at));
        for campaign in self.campaigns.iter().filter(reached_election) {
            let is_won = winner == Some(campaign.node) && campaign.ended.is_none();
            rows.push(campaign.election_row(recorded, at, is_won));
        }
        rows.sort_by_key(|row| row.start);
        row.children = rows;
        // These pre-votes failed while the leader was still healthy.
        let before =
            self.campaigns.iter().filter(|it| !reached_election(it) && it.last_activity(recorded) < start);
        row.links.extend(before.flat_map(|it| it.links(recorded)));
        row
    }

    /// Returns a row for each server that held pre-votes but no election, with the last replies that it received.
    fn failed_pre_votes(&self, recorded: &MessageTraces<'_>, start: Time, at: Time) -> Vec<SummaryRow> {
        let mut by_node = BTreeMap::<NodeId, Vec<&Campaign>>::new();
        for campaign in
            self.campaigns.iter().filter(|it| it.election.is_none() && it.last_activity(recorded) >= start)
        {
            by_node.entry(campaign.node).or_default().push(campaign);
        }
        let row = |(node, campaigns): (NodeId, Vec<&Campaign>)| {
            let last = *campaigns.last()?;
            let began = campaigns[0].began.max(start);
            let name = "no majority would vote for it";
            let mut row = SummaryRow::new(
                recorded.summary_input.nodes.get(&node)?,
                name,
                began,
                last.last_activity(recorded),
            );
            row.attributes.push(Attribute::new(key::TRIES, campaigns.len() as u64));
            row.links = campaigns.iter().flat_map(|it| it.links(recorded)).collect();
            row.children = last.votes(recorded, at).into_iter().map(|(_, exchange)| exchange.row).collect();
            Some(row.truncated_at(at))
        };
        by_node.into_iter().filter_map(row).collect()
    }
}

impl Campaign {
    /// Returns when the last reply arrived, or the last request was lost.
    fn last_activity(&self, recorded: &MessageTraces<'_>) -> Time {
        self.votes(recorded, recorded.end)
            .iter()
            .map(|(_, exchange)| exchange.row.end)
            .max()
            .unwrap_or(self.began)
    }

    /// Returns links to the traces with the campaign's messages.
    fn links(&self, recorded: &MessageTraces<'_>) -> Vec<Link> {
        let steps = self.phases.iter().filter_map(|phase| phase.step);
        let mut traces: Vec<usize> = steps.map(|(trace, _)| trace).collect();
        traces.dedup();
        let root_span = 0;
        traces.into_iter().map(|trace| recorded.link((trace, root_span))).collect()
    }

    /// Returns the vote requests and their outcomes.
    fn votes<'a>(&self, recorded: &MessageTraces<'a>, until: Time) -> Vec<(&'static str, Exchange<'a>)> {
        let mut votes = Vec::new();
        for phase in &self.phases {
            let requests = phase.step.into_iter().flat_map(|step| recorded.children_of(step));
            // Each exchange pairs a request with its reply. The candidate acts on its own, so none of its messages answers a requester.
            let requester = None;
            let exchanges = recorded.exchanges(requests, requester);
            votes.extend(exchanges.into_iter().map(|exchange| (phase.kind, exchange)));
        }
        votes.retain(|(_, exchange)| exchange.row.start < until);
        votes
    }

    /// Builds the row of this campaign's election, with the count of its votes and a child for each request.
    fn election_row(&self, recorded: &MessageTraces<'_>, until: Time, is_won: bool) -> SummaryRow {
        let votes = self.votes(recorded, until);
        let last_phase = self.phases.last().map_or("", |phase| phase.kind);
        let of_last_phase =
            || votes.iter().filter(|(kind, _)| *kind == last_phase).map(|(_, exchange)| exchange);
        let vote_deadline = self.ended.map_or(until, |(at, _)| at.min(until));
        let in_time = |exchange: &&Exchange<'_>| exchange.answered.is_some_and(|at| at <= vote_deadline);
        // The candidate votes for itself. If it sent no request, its fsync did not finish in time.
        let yes = 1 + of_last_phase().filter(in_time).filter(|exchange| exchange.yes == Some(true)).count();
        let voters = match of_last_phase().count() {
            0 => recorded.summary_input.nodes.len(),
            others => 1 + others,
        };
        let is_recorded = self.phases.iter().all(|phase| phase.step.is_some());
        let tally =
            if is_recorded { format!("{yes} of {voters} votes") } else { "votes were left out".to_owned() };
        let end = match is_won {
            true => until,
            false => {
                let last = votes.iter().map(|(_, exchange)| exchange.row.end).max().unwrap_or(self.began);
                last.min(vote_deadline)
            }
        };
        let outcome = match (is_won, self.ended) {
            (true, _) => "won",
            (false, Some((_, how))) if self.went_down => how,
            (false, _) => "lost",
        };
        let service = recorded.summary_input.nodes.get(&self.node).cloned().unwrap_or_default();
        let mut row = SummaryRow::new(service, format!("election: {outcome}, {tally}"), self.began, end);
        row.attributes.extend(self.election.clone().map(|term| Attribute::new(key::ELECTION, term)));
        row.links = self.links(recorded);
        let why = self.ended.map_or("another node won", |(_, why)| why);
        row.error = (!is_won).then(|| format!("{tally}: {why}"));
        let vote_rows = votes.into_iter().map(|(_, exchange)| {
            let is_late =
                exchange.yes == Some(true) && exchange.answered.is_some_and(|at| at > vote_deadline);
            let mut row = exchange.row.truncated_at(until);
            if is_late {
                row.name += ", too late";
            }
            row
        });
        row.children = vote_rows.collect();
        row
    }
}
