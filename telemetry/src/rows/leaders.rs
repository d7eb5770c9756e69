//! Builds the summary trace of each leader change, from the loss of one leader to the election of the next.
//!
//! Its spans, the [`SummaryRow`]s, are derived from the message traces, which have a span for each packet and step, and from the nodes'
//! changes of role ([`LeadershipChange`]). A trace viewer shows:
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
    /// The span of the step that sent the requests, as the indices of its trace and within that trace, if it was recorded.
    step: Option<SpanIndex>,
}

/// A period without a leader.
struct Vacancy {
    since: Time,
    why: String,
}

/// The state of the scan through a run's changes of role, with the summaries that it has completed.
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

/// Returns all leader changes, in order. The `summary_input` of the traces has the facts that were collected during the run: its changes of
/// role, its faults, the service names of its `nodes`, and any `first_leader`, which leads from its boot without an election.
pub(super) fn summaries(message_traces: &MessageTraces<'_>, algorithm: &str) -> Vec<SummaryRow> {
    let mut history = LeaderHistory {
        leader: message_traces.summary_input.first_leader.zip(Some(Time::ZERO)),
        ..LeaderHistory::default()
    };
    for role_change in &message_traces.summary_input.role_changes {
        let at = role_change.at;
        let node = role_change.node;
        match &role_change.change {
            LeadershipChange::Asks { question: request_kind, election } => {
                history.record_vote_request(
                    at,
                    node,
                    Phase { kind: request_kind, step: role_change.step },
                    election.clone(),
                );
            }
            LeadershipChange::Leads { term, reign: leader_trace } => {
                let title = match history.leader {
                    Some((before, _)) if before == node => format!("{term}: {node} leads again"),
                    Some((before, _)) => format!("{term}: {node} leads after {before}"),
                    None => format!("{term}: {node} leads"),
                };
                let mut row = history.change_row(message_traces, algorithm, title, at, Some(node));
                row.links.extend(
                    leader_trace.as_ref().and_then(|trace_key| message_traces.link_to_messages(trace_key)),
                );
                history.leader_changes.push(row);
                history.leader = Some((node, at));
                history.vacancy = None;
                history.campaigns = Vec::new();
            }
            LeadershipChange::Misses { leader } => {
                history.lost_contact.insert(node, (at, *leader));
            }
            LeadershipChange::Resigns { why } => {
                let went_down = false;
                history.end_campaign(at, node, why, went_down);
                history.begin_vacancy_if_leader(at, node, why);
            }
            LeadershipChange::GoesDown { how } => {
                let went_down = true;
                history.end_campaign(at, node, how, went_down);
                history.begin_vacancy_if_leader(at, node, how);
            }
        }
    }
    // The run ended during a campaign.
    let after_old_leader = history.leader.map(|(node, _)| format!(" after {node}")).unwrap_or_default();
    if history.vacancy.is_some() && history.campaigns.iter().any(|campaign| campaign.election.is_some()) {
        let mut row = history.change_row(
            message_traces,
            algorithm,
            format!("nobody leads{after_old_leader}"),
            message_traces.end,
            None,
        );
        row.error = Some("the run ended without a leader".to_owned());
        history.leader_changes.push(row);
    } else if let Some(last) = history.leader_changes.last_mut() {
        // Link to the unsuccessful campaigns since the last change.
        last.links.extend(history.campaigns.iter().flat_map(|campaign| campaign.links(message_traces)));
    }
    history.leader_changes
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
        message_traces: &MessageTraces<'_>,
        algorithm: &str,
        title: String,
        at: Time,
        winner: Option<NodeId>,
    ) -> SummaryRow {
        let reached_election = |campaign: &&Campaign| campaign.election.is_some();
        // An algorithm such as PBFT elects by rounds of broadcast votes, and not by campaigns. The rounds that were reported in the
        // winning step become children of this row. They are stored under the key `ELECTIONS`.
        let round_times = message_traces
            .summary_input
            .rounds
            .get(super::ELECTIONS)
            .into_iter()
            .flatten()
            .map(|(step_at, ..)| *step_at);
        let rounds = message_traces
            .round_rows(super::ELECTIONS)
            .zip(round_times)
            .filter(|(_, step_at)| *step_at == at);
        let mut rows: Vec<SummaryRow> = rounds.map(|((_, row), _)| row).collect();
        let began = self.campaigns.iter().filter(reached_election).map(|campaign| campaign.began);
        let first_campaign_at = began.chain(rows.iter().map(|row| row.start)).min().unwrap_or(at);
        let (since, why) = match (&self.vacancy, self.leader) {
            (Some(vacancy), _) => (vacancy.since, vacancy.why.clone()),
            (None, None) => (first_campaign_at, "the first election".to_owned()),
            // The old leader does not know that it was replaced, and may go on leading for a while.
            (None, Some((leader, elected_at))) => {
                let lost_contact = winner.and_then(|winner| Some((winner, self.lost_contact.get(&winner)?)));
                match lost_contact
                    .filter(|(_, (lost_at, lost_leader))| *lost_leader == leader && *lost_at > elected_at)
                {
                    Some((winner, (lost_at, _))) => {
                        (*lost_at, format!("{winner} hears nothing from {leader}"))
                    }
                    None => (first_campaign_at, format!("{leader} is not heard")),
                }
            }
        };
        let start = since.min(first_campaign_at);
        let mut row = SummaryRow::new(algorithm, title, start, at).with_attribute(key::WHY, why.clone());
        row.attributes.push(Attribute::new(key::UNTIL, at.to_string()));
        // The row says so if the recording omits steps of this period.
        row.attributes.extend(message_traces.gap_attribute(start, at));
        row.events.push(Event { at: since, name: why.into(), attributes: Vec::new() });
        let faults =
            message_traces.summary_input.faults.iter().filter(|fault| (start..=at).contains(&fault.at));
        row.events.extend(faults.cloned());
        row.events.extend(winner.map(|_| Event { at, name: LEADS.into(), attributes: Vec::new() }));
        row.links.extend(
            self.leader_changes
                .len()
                .checked_sub(1)
                .map(|previous_change| link_to_summary(message_traces.ids, previous_change)),
        );
        rows.extend(self.failed_pre_votes(message_traces, start, at));
        for campaign in self.campaigns.iter().filter(reached_election) {
            let is_won = winner == Some(campaign.node) && campaign.ended.is_none();
            rows.push(campaign.election_row(message_traces, at, is_won));
        }
        rows.sort_by_key(|row| row.start);
        row.children = rows;
        // These pre-votes failed while the leader was still healthy.
        let earlier_pre_votes = self
            .campaigns
            .iter()
            .filter(|it| !reached_election(it) && it.last_activity(message_traces) < start);
        row.links.extend(earlier_pre_votes.flat_map(|it| it.links(message_traces)));
        row
    }

    /// Returns a row for each server that held pre-votes but no election, with the last replies that it received.
    fn failed_pre_votes(&self, message_traces: &MessageTraces<'_>, start: Time, at: Time) -> Vec<SummaryRow> {
        let mut by_node = BTreeMap::<NodeId, Vec<&Campaign>>::new();
        for campaign in self
            .campaigns
            .iter()
            .filter(|it| it.election.is_none() && it.last_activity(message_traces) >= start)
        {
            by_node.entry(campaign.node).or_default().push(campaign);
        }
        let row = |(node, campaigns): (NodeId, Vec<&Campaign>)| {
            let last = *campaigns.last()?;
            let began = campaigns[0].began.max(start);
            let name = "no majority would vote for it";
            let mut row = SummaryRow::new(
                message_traces.summary_input.nodes.get(&node)?,
                name,
                began,
                last.last_activity(message_traces),
            );
            row.attributes.push(Attribute::new(key::TRIES, campaigns.len() as u64));
            row.links = campaigns.iter().flat_map(|it| it.links(message_traces)).collect();
            row.children =
                last.votes(message_traces, at).into_iter().map(|(_, exchange)| exchange.row).collect();
            Some(row.truncated_at(at))
        };
        by_node.into_iter().filter_map(row).collect()
    }
}

impl Campaign {
    /// Returns when the last reply arrived, or the last request was lost.
    fn last_activity(&self, message_traces: &MessageTraces<'_>) -> Time {
        self.votes(message_traces, message_traces.end)
            .iter()
            .map(|(_, exchange)| exchange.row.end)
            .max()
            .unwrap_or(self.began)
    }

    /// Returns links to the traces with the campaign's messages.
    fn links(&self, message_traces: &MessageTraces<'_>) -> Vec<Link> {
        let steps = self.phases.iter().filter_map(|phase| phase.step);
        let mut traces: Vec<usize> = steps.map(|(trace, _)| trace).collect();
        traces.dedup();
        let root_span = 0;
        traces.into_iter().map(|trace| message_traces.link((trace, root_span))).collect()
    }

    /// Returns the vote requests, each with its phase. An exchange has the `row` of a request, the time at which it was `answered`, and
    /// whether that answer was a `yes`.
    fn votes<'a>(
        &self,
        message_traces: &MessageTraces<'a>,
        until: Time,
    ) -> Vec<(&'static str, Exchange<'a>)> {
        let mut votes = Vec::new();
        for phase in &self.phases {
            let requests = phase.step.into_iter().flat_map(|step| message_traces.children_of(step));
            // Each exchange pairs a request with its reply. The candidate acts on its own, so none of its messages answers a requester.
            let requester = None;
            let exchanges = message_traces.exchanges(requests, requester);
            votes.extend(exchanges.into_iter().map(|exchange| (phase.kind, exchange)));
        }
        votes.retain(|(_, exchange)| exchange.row.start < until);
        votes
    }

    /// Builds the row of this campaign's election, with the count of its votes and a child for each request.
    fn election_row(&self, message_traces: &MessageTraces<'_>, until: Time, is_won: bool) -> SummaryRow {
        let votes = self.votes(message_traces, until);
        let last_phase = self.phases.last().map_or("", |phase| phase.kind);
        let of_last_phase =
            || votes.iter().filter(|(kind, _)| *kind == last_phase).map(|(_, exchange)| exchange);
        let vote_deadline = self.ended.map_or(until, |(at, _)| at.min(until));
        let in_time = |exchange: &&Exchange<'_>| exchange.answered.is_some_and(|at| at <= vote_deadline);
        // The candidate votes for itself. If it sent no request, its fsync did not finish in time.
        let yes = 1 + of_last_phase().filter(in_time).filter(|exchange| exchange.yes == Some(true)).count();
        let voters = match of_last_phase().count() {
            0 => message_traces.summary_input.nodes.len(),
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
        let service = message_traces.summary_input.nodes.get(&self.node).cloned().unwrap_or_default();
        let mut row = SummaryRow::new(service, format!("election: {outcome}, {tally}"), self.began, end);
        row.attributes.extend(self.election.clone().map(|term| Attribute::new(key::ELECTION, term)));
        row.links = self.links(message_traces);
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
