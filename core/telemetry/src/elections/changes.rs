//! Divides the [`History`] of a simulated run into traces: one for each change of leader, and one for each
//! node that campaigns in vain while another leads.
use std::collections::BTreeMap;

use synod_protocol::{NodeId, Time};

use super::{
    campaign::{self, Campaign, Ending},
    history::{History, Leader},
    requests::loss_text,
    tenure::last_contact,
};
use crate::{
    Summary, TraceKey,
    attribute::{Attribute, key},
    span::{Event, LEADS},
};

pub(crate) struct Traces<'a> {
    /// Each change of leader comes with the key of the new leader's heartbeats.
    pub(crate) changes: Vec<(Summary, Option<&'a TraceKey>)>,
    pub(crate) without_winner: Vec<Summary>,
}

/// One outage. It has no new leader if the run ended first.
struct Change<'a> {
    history: &'a History,
    group: u64,
    old: Option<&'a Leader>,
    new: Option<&'a Leader>,
    /// The follower whose last contact with the old leader begins the outage, and the time of that contact.
    contact: Option<(NodeId, Time)>,
    start: Time,
    /// The time of the victory, or the end of the run.
    decided_at: Time,
    end: Time,
    campaigns: Vec<&'a Campaign>,
    /// The spans from the victory on.
    aftermath: Vec<Summary>,
}

pub(crate) fn traces(history: &History, end_of_run: Time) -> Traces<'_> {
    let mut changes = Vec::new();
    let mut last_leaders = BTreeMap::new();
    for (index, leader) in history.leaders.iter().enumerate() {
        let group = history.nodes[&leader.tenure.leader].group;
        let old = last_leaders.insert(group, leader);
        if !leader.is_initial {
            let mut change = Change::new(history, group, old, Some(leader), leader.tenure.won_at);
            change.aftermath = aftermath(history, index, end_of_run);
            change.end = change.aftermath.iter().map(|span| span.end).fold(change.end, Time::max);
            changes.push(change);
        }
    }
    for (group, last) in last_leaders {
        if last.ended.is_some() {
            changes.push(Change::new(history, group, Some(last), None, end_of_run));
        }
    }

    let mut in_vain = Vec::new();
    for campaign in history.campaigns.iter().filter(|campaign| !campaign.is_won()) {
        match change_of(campaign, &mut changes) {
            Some(change) => change.campaigns.push(campaign),
            None => in_vain.push(campaign),
        }
    }

    // If no node campaigns at the end, none needs a leader, as when Paxos has chosen its value.
    let is_no_outage = |change: &mut Change<'_>| {
        change.new.is_none() && change.campaigns.iter().all(|it| it.ended.is_some())
    };
    for change in changes.extract_if(.., is_no_outage) {
        in_vain.extend(change.campaigns);
    }

    in_vain.sort_by_key(|campaign| (campaign.node, campaign.began()));
    let is_retry = |earlier: &&Campaign, later: &&Campaign| {
        earlier.node == later.node && earlier.ended == Some((later.began(), Ending::Retried))
    };
    let without_winner = in_vain.chunk_by(is_retry).filter_map(|series| {
        campaign::trace_without_winner(series, last_winner_before(history, series[0]), end_of_run)
    });
    Traces {
        changes: changes.into_iter().map(Change::trace).collect(),
        without_winner: without_winner.collect(),
    }
}

fn last_winner_before(history: &History, campaign: &Campaign) -> Option<NodeId> {
    let earlier = history.leaders.partition_point(|leader| leader.tenure.won_at <= campaign.began());
    let mut winners = history.leaders[..earlier].iter().map(|leader| leader.tenure.leader);
    winners.rfind(|winner| history.nodes[winner].group == history.nodes[&campaign.node].group)
}

/// Finds the change to which a lost campaign belongs: the next one to be decided, or else the last one, whose
/// winner it has not heard yet.
fn change_of<'c, 'a>(campaign: &Campaign, changes: &'c mut [Change<'a>]) -> Option<&'c mut Change<'a>> {
    let is_of_group = |change: &&mut Change<'_>| change.history.nodes[&campaign.node].group == change.group;
    let (earlier, later) =
        changes.split_at_mut(changes.partition_point(|change| change.decided_at < campaign.began()));
    let next = later.iter_mut().find(is_of_group).filter(|next| next.is_affected_by(campaign));
    next.or(earlier.iter_mut().rfind(is_of_group).filter(|last| campaign.began() <= last.end))
}

/// Returns the spans of a new leader's announcement, and of its first commit or its failure to commit.
fn aftermath(history: &History, index: usize, end_of_run: Time) -> Vec<Summary> {
    let Leader { tenure, announcement, ended, .. } = &history.leaders[index];
    let mut spans = Vec::new();
    if let Some(phase) = announcement {
        let end = phase.last_activity().min(tenure.committed_at.unwrap_or(end_of_run));
        spans.push(Summary {
            children: phase.spans(end),
            ..Summary::of(tenure.leader, phase.kind, phase.began, end)
        });
    }

    spans.extend(tenure.commit_spans());
    if tenure.committed_at.is_some() || !history.has_commits {
        return spans;
    }

    let Some(proposal) = &tenure.proposal else {
        spans.push(Summary::of(tenure.leader, "has nothing to propose", tenure.won_at, tenure.won_at));
        return spans;
    };
    // The trace of the next change shows the rest of the outage.
    let end = proposal.last_activity().min(ended.map_or(end_of_run, |(at, _)| at));
    let name = match ended.filter(|(at, _)| *at <= end).and_then(|(_, ending)| ending.reason()) {
        Some(reason) => format!("sees no commit: {reason}"),
        None => "sees no commit".to_owned(),
    };
    spans.push(Summary {
        children: proposal.spans(end),
        ..Summary::of(tenure.leader, name, proposal.began, end).failed()
    });
    spans
}

impl Leader {
    /// In PBFT, a primary that sends messages but orders no request is replaced too.
    fn is_heard_during_timeout_of(&self, campaign: &Campaign) -> bool {
        let timeout = campaign.waited_since()..campaign.began();
        self.contacts
            .get(&campaign.node)
            .is_some_and(|contact| !timeout.is_empty() && contact.at > timeout.start)
    }
}

impl<'a> Change<'a> {
    fn new(
        history: &'a History,
        group: u64,
        old: Option<&'a Leader>,
        new: Option<&'a Leader>,
        decided_at: Time,
    ) -> Change<'a> {
        let won = new.and_then(|new| new.campaign).map(|index| &history.campaigns[index]);
        let mut change = Change {
            history,
            group,
            old,
            new,
            contact: None,
            start: won.map_or(decided_at, Campaign::began),
            decided_at,
            end: decided_at,
            campaigns: Vec::from_iter(won),
            aftermath: Vec::new(),
        };
        let Some(old) = old else { return change };

        change.contact = change.last_contact(old, won);
        if let Some((_, at)) = change.contact {
            change.start = change.start.min(at);
        }
        if let Some(won) = won.filter(|won| old.is_heard_during_timeout_of(won)) {
            change.start = change.start.min(won.waited_since());
        }

        let Some((ended_at, _)) = old.ended else { return change };
        change.start = change.start.min(ended_at);
        // A leader that can send but not receive keeps its followers, and yet commits nothing from the fault
        // on.
        if old.timed_out
            && let Some(fault) = history.faults.spans(&[old.tenure.leader], ended_at, ended_at).last()
        {
            change.start = change.start.min(fault.start.max(old.last_commit));
        }
        change
    }

    /// Returns the winner's last contact. But if a majority still heard the old leader when the winner's last
    /// timeout began, as when the winner was cut off or down, the outage began only when that majority fell
    /// apart.
    fn last_contact(&self, old: &Leader, won: Option<&Campaign>) -> Option<(NodeId, Time)> {
        let mut contacts: Vec<_> = old.contacts.iter().map(|(node, contact)| (*node, contact.at)).collect();
        contacts.sort_by_key(|(_, at)| *at);
        // The leader and the later half of its followers are a majority.
        let of_majority @ (_, majority_heard_at) = *contacts.get(contacts.len() / 2)?;

        let Some(won) = won else { return Some(of_majority) };
        match old.contacts.get(&won.node) {
            Some(own) if own.at >= won.waited_since().min(majority_heard_at) => Some((won.node, own.at)),
            _ => Some(of_majority),
        }
    }

    /// Returns whether a lost campaign that began before this change was decided is part of it.
    fn is_affected_by(&self, campaign: &Campaign) -> bool {
        // Without a contact, the old leader never had followers, so all that happened since its victory
        // belongs here.
        if self.contact.is_none() || campaign.began() >= self.start {
            return true;
        }

        // A node that was cut off can depose the leader with the term of a campaign that reached no voter.
        let Some((resigned_at, _)) = self.resignation() else { return false };
        campaign.term.is_some() && campaign.ended.is_none_or(|(at, _)| at >= resigned_at)
    }

    /// Returns when and why the old leader stepped down by itself, if it did so before the victory.
    fn resignation(&self) -> Option<(Time, &'static str)> {
        let old = self.old.filter(|old| !old.went_down)?;
        match old.ended? {
            (at, Ending::Stopped(why)) if at <= self.decided_at => Some((at, why)),
            _ => None,
        }
    }

    /// Says how the old leader was lost.
    fn why(&self) -> String {
        let Some(old) = self.old else { return "the first election".to_owned() };
        let leader = old.tenure.leader;
        let candidate = self.campaigns.iter().find(|campaign| campaign.is_won());
        let began = candidate.map_or(self.decided_at, |campaign| campaign.began());

        if let Some(reason) = old.ended.filter(|(at, _)| *at <= began).and_then(|(_, ending)| ending.reason())
        {
            return format!("{leader} {reason}");
        }
        match candidate {
            Some(campaign) if old.is_heard_during_timeout_of(campaign) => {
                format!("{} waits too long for {leader}", campaign.node)
            }
            Some(campaign) => campaign.why(leader),
            None => format!("another node leads in place of {leader}"),
        }
    }

    /// Returns the beginning of the trace.
    fn outage_start(&self) -> Time {
        let mut start = self.start;
        for campaign in &self.campaigns {
            if self.contact.is_none() {
                start = start.min(campaign.waited_since());
            } else if campaign.last_phase().last_activity() >= self.start {
                start = start.min(campaign.began());
            }
        }
        start
    }

    /// Returns the spans that explain why there is an election.
    fn causes(&self, start: Time) -> Vec<Summary> {
        let leaders = self.old.into_iter().chain(self.new).map(|leader| leader.tenure.leader);
        let involved: Vec<NodeId> =
            leaders.chain(self.campaigns.iter().map(|campaign| campaign.node)).collect();
        let mut spans = self.history.faults.spans(&involved, start, self.end);
        let Some(old) = self.old else { return spans };
        let leader = old.tenure.leader;

        if let Some((follower, at)) = self.contact {
            spans.push(last_contact(leader, follower, at));
            if let Some((at, loss)) = old.contacts[&follower].loss.filter(|(at, _)| *at <= self.decided_at) {
                spans.push(
                    Summary::of(leader, format!("{} (next message to {follower})", loss_text(loss)), at, at)
                        .lost(),
                );
            }
        }
        if let Some((at, why)) = self.resignation() {
            spans.push(Summary::of(leader, format!("steps down: {why}"), at, at));
        }
        spans
    }

    /// Returns a span for each other victory in the same period, as when two proposers of Paxos overtake each
    /// other.
    fn rivals(&self, start: Time) -> Vec<Summary> {
        let History { leaders, campaigns, nodes, .. } = self.history;
        let later = &leaders[leaders.partition_point(|leader| leader.tenure.won_at <= start)..];

        let mut spans = Vec::new();
        // Each node has one campaign at a time, which limits how many can begin before the end and be won
        // after it.
        let count = later.partition_point(|leader| leader.tenure.won_at <= self.end) + nodes.len();
        for rival in later.iter().take(count) {
            let Some(campaign) = rival.campaign.map(|index| &campaigns[index]) else { continue };
            let is_own = self.new.is_some_and(|new| new.campaign == rival.campaign);
            if !is_own && campaign.began() < self.end && nodes[&campaign.node].group == self.group {
                let name = format!("wins {} (another trace)", campaign.term.as_deref().unwrap_or_default());
                spans.push(Summary::of(campaign.node, name, campaign.began(), rival.tenure.won_at));
            }
        }
        spans
    }

    fn trace(mut self) -> (Summary, Option<&'a TraceKey>) {
        self.campaigns.sort_by_key(|campaign| campaign.began());
        let start = self.outage_start();
        let mut children = self.causes(start);
        children.extend(self.rivals(start));
        for mut span in campaign::spans(self.campaigns.iter().copied(), self.end) {
            if span.children.is_empty() && span.start < start && span.end <= start {
                continue;
            }
            // A timeout that began earlier is cut here, so that it stands below the causes.
            span.start = span.start.max(start);
            children.push(span);
        }
        children.append(&mut self.aftermath);

        let old_leader = self.old.map(|old| old.tenure.leader);
        let title = match (self.new, old_leader) {
            (Some(new), _) => new.tenure.title(old_leader),
            (None, Some(old_leader)) => format!("nobody leads after {old_leader}"),
            (None, None) => "nobody leads".to_owned(),
        };
        let mut root = Summary::root(title, start, self.end, children);

        let why = self.why();
        root.attributes.push(Attribute::new(key::WHY, why.clone()));
        root.attributes.push(Attribute::new(key::UNTIL, self.decided_at.to_string()));
        root.events.push(Event { at: start, name: why.into(), attributes: Vec::new() });
        match self.new {
            Some(_) => {
                root.events.push(Event { at: self.decided_at, name: LEADS.into(), attributes: Vec::new() })
            }
            None => root.error = Some("the run ended without a leader".to_owned()),
        }
        (root, self.new.and_then(|new| new.heartbeats.as_ref()))
    }
}
