//! Builds the trace of each change of leader among real nodes, from the parts in `crate::elections`. Times
//! count from 1970.
//!
//! No node sees the whole run, so each candidate writes the spans of its own campaigns. Nodes exchange the
//! rest in an [`ElectionNote`] on a packet: the id of a phase (`Asks`), a voter's reason (`Answers`), and the
//! winner's trace, to which the losers add spans (`Leads`).
//!
//! A loser's campaign joins the trace only if the loser hears from the winner within half a second.
use std::{mem, time::Duration};

use synod_protocol::{Loss, NodeId, Time};

use super::{
    Context,
    encode::Service,
    note::ElectionNote,
    outages::{Outage, Outages},
    span_writer::{SpanWriter, link_to},
};
use crate::{
    LeadershipChange, Round, Summary,
    attribute::{Attribute, key},
    elections::{
        campaign::{self, Campaign, Ending, Trigger},
        requests::{Fate, Phase},
        tenure::{IDLE, Tenure, last_contact},
        timers::Timers,
    },
    span::Event,
};

/// A node waits this long for a winner before it writes its campaigns as a trace of their own, and a winner
/// for its first commit.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// Tracks the campaigns of this node until their spans can be written.
pub(super) struct Elections {
    node: NodeId,
    /// Elections are rare, so they are all traced unless the sampling ratio is 0.
    is_sampled: bool,
    pub(super) timers: Timers,
    /// The last timeout in which this node missed its leader.
    pub(super) missed: Option<Trigger>,
    leader: Option<KnownLeader>,
    /// The campaigns of this node that are not written, oldest first.
    campaigns: Vec<Campaign>,
    won: Option<Victory>,
    pub(super) outages: Outages,
}

/// The last leader that this node knows of.
#[derive(Clone, Copy)]
struct KnownLeader {
    node: NodeId,
    /// When this node last heard it or was it. The time is missing if no message of it was recognised.
    heard_at: Option<Time>,
    /// When and why it stepped down, if it is this node.
    resigned: Option<(Time, &'static str)>,
}

/// An election that this node has won, whose trace waits for late votes and for the first commit.
struct Victory {
    outage: Outage,
    tenure: Tenure,
    /// The name of the event that made the node leader.
    event: &'static str,
    previous_leader: Option<KnownLeader>,
    /// The node's campaigns up to the victory, of which it won the last.
    campaigns: Vec<Campaign>,
}

/// Identifies a phase in notes. No two of a node begin in the same nanosecond, unless one step begins both.
fn id_of(phase: &Phase, index: usize) -> u64 {
    phase.began.0 + index as u64
}

/// These methods record the roles of the node.
impl Elections {
    pub(super) fn new(node: NodeId, is_sampled: bool) -> Elections {
        Elections {
            node,
            is_sampled,
            timers: Timers::default(),
            missed: None,
            leader: None,
            campaigns: Vec::new(),
            won: None,
            outages: Outages::default(),
        }
    }

    /// Starts, advances or ends a campaign when this node's role changes. `step` is the span of the step that
    /// has the event.
    pub(super) fn on_role_change(
        &mut self,
        change: LeadershipChange,
        event: &'static str,
        trigger: Trigger,
        step: Context,
        out: &mut SpanWriter<'_>,
    ) {
        let now = out.now;
        match change {
            LeadershipChange::Asks { question, election } => {
                self.write_victory(out);
                let last = self.campaigns.last_mut();
                if !last.is_some_and(|campaign| campaign.advance(question, election.as_deref(), now)) {
                    self.begin(Campaign::new(self.node, trigger, Phase::new(question, now), election), step);
                }
            }
            LeadershipChange::Leads { term, .. } => self.record_victory(term, event, out),
            LeadershipChange::Misses { leader } => {
                self.note_known_leader(leader);
                self.missed = Some(trigger);
            }
            LeadershipChange::Resigns { why } | LeadershipChange::GoesDown { how: why } => {
                self.end_campaign(now, Ending::Stopped(why));
                if let Some(leader) = self.leader.as_mut().filter(|leader| leader.node == self.node) {
                    leader.resigned.get_or_insert((now, why));
                }
                // A later commit of this node would be that of another leader.
                self.write_victory(out);
            }
        }
    }

    /// Records that this node has a quorum of unsolicited votes, and is about to lead. `epoch` converts the
    /// round's times to Unix time.
    pub(super) fn record_quorum(&mut self, round: &Round, epoch: u64, step: Context) {
        self.begin(
            Campaign::of_round(self.node, self.missed.unwrap_or(Trigger::Unknown), round, epoch),
            step,
        );
    }

    fn begin(&mut self, campaign: Campaign, step: Context) {
        if self.is_sampled {
            self.campaigns.push(campaign.with_link(link_to(step)));
        }
    }

    fn end_campaign(&mut self, now: Time, ending: Ending) {
        if let Some(campaign) = self.campaigns.last_mut() {
            campaign.end(now, ending);
        }
    }

    fn record_victory(&mut self, term: String, event: &'static str, out: &mut SpanWriter<'_>) {
        self.write_victory(out);
        let previous_leader =
            self.leader.replace(KnownLeader { node: self.node, heard_at: None, resigned: None });
        if !self.campaigns.last_mut().is_some_and(|campaign| campaign.win(&term, out.now)) {
            return;
        }

        let campaigns = mem::take(&mut self.campaigns);
        let last_contact = previous_leader.and_then(|leader| leader.heard_at);
        let start = last_contact.unwrap_or(out.now).min(campaigns[0].waited_since());
        let tenure = Tenure::new(self.node, term, out.now);
        let title = tenure.title(previous_leader.map(|leader| leader.node));
        let outage = Outage { root: out.new_trace(), start: start.0, title };
        self.outages.learn(&outage, out);
        self.won = Some(Victory { outage, tenure, event, previous_leader, campaigns });
    }

    /// Records an event of this node. Describing it is slow, so `is_commit` is called only while the first
    /// commit is awaited.
    #[inline]
    pub(super) fn record_event(&mut self, now: Time, is_commit: &dyn Fn() -> bool) {
        if let Some(Victory { tenure, .. }) = &mut self.won
            && tenure.awaits_commit(now)
            && is_commit()
        {
            tenure.record_commit(now);
        }
    }

    /// Records a leader that this node may never have heard, such as the primary of PBFT's first view.
    pub(super) fn note_known_leader(&mut self, leader: NodeId) {
        if self.leader.is_none_or(|known| known.node != leader) {
            self.leader = Some(KnownLeader { node: leader, heard_at: None, resigned: None });
        }
    }

    /// Records that this node leads, or has received a message from its leader.
    pub(super) fn note_leader_contact(
        &mut self,
        leader: NodeId,
        note: Option<&ElectionNote>,
        out: &mut SpanWriter<'_>,
    ) {
        let previous =
            self.leader.replace(KnownLeader { node: leader, heard_at: Some(out.now), resigned: None });
        self.missed = None;
        if self.campaigns.is_empty() {
            return;
        }

        // The campaigns that began during the winner's trace are added to it. Earlier ones get a trace of
        // their own.
        self.end_campaign(out.now, Ending::Follows(leader));
        if let Some(&ElectionNote::Leads(Outage { root, start, .. })) = note {
            let start = Time(start);
            let first = self.campaigns.partition_point(|campaign| campaign.began() < start);
            let spans = campaign::spans(&self.campaigns.split_off(first), out.now);
            // The winner's first spans, which show the cause, begin within these microseconds.
            let after_causes = start.after(Duration::from_micros(10));
            out.children(root, after_causes, Summary::root("", start, out.now, spans).children);
        }
        write_without_winner(&mem::take(&mut self.campaigns), previous, out);
    }
}

/// These methods record the requests for votes, and their replies.
impl Elections {
    /// Returns the note for a message of this node. `question` says what the message asks.
    pub(super) fn note_for_message(
        &mut self,
        to: NodeId,
        now: Time,
        question: &dyn Fn() -> Option<&'static str>,
    ) -> Option<ElectionNote> {
        if let Some(won) = &mut self.won {
            if let Some(question) = question() {
                won.tenure.record_message(to, question, now);
            }
            return Some(ElectionNote::Leads(won.outage.clone()));
        }

        let campaign = self.campaigns.last_mut()?;
        let index = campaign.record_message(to, question()?, now)?;
        Some(ElectionNote::Asks(id_of(&campaign.phases[index], index)))
    }

    /// Returns the campaigns whose spans are not written yet, newest first.
    fn unwritten(&mut self) -> impl Iterator<Item = &mut Campaign> {
        self.won.iter_mut().flat_map(|won| &mut won.campaigns).chain(&mut self.campaigns).rev()
    }

    /// Finds the campaign that has the phase with this id, and the index of that phase.
    fn find_phase(&mut self, id: u64) -> Option<(&mut Campaign, usize)> {
        self.unwritten().find_map(|campaign| {
            let index =
                campaign.phases.iter().enumerate().position(|(index, phase)| id_of(phase, index) == id)?;
            Some((campaign, index))
        })
    }

    /// Records that a request of the phase `id` left in this packet, or was dropped at the sender.
    pub(super) fn record_request_sent(
        &mut self,
        id: u64,
        to: NodeId,
        packet: Context,
        at: Time,
        loss: Option<Loss>,
    ) {
        if let Some((campaign, index)) = self.find_phase(id) {
            let fate = loss.map_or(Fate::Sent, Fate::NotReached);
            campaign.phases[index].request_to(to, at).record(fate, at, link_to(packet));
        }
    }

    /// Matches a received message with the vote request that it answers, if any. `trace` is the trace id that
    /// the message carries.
    pub(super) fn match_vote_reply(
        &mut self,
        from: NodeId,
        is_request: bool,
        trace: Option<u128>,
        note: Option<&ElectionNote>,
        now: Time,
    ) {
        if self.campaigns.is_empty() && self.won.is_none() {
            return;
        }
        let (id, verdict) = match note {
            Some(ElectionNote::Answers(id, verdict)) => (Some(*id), verdict.clone()),
            // If a peer writes no notes, its next message counts as the reply to the latest request.
            None if !is_request => (self.latest_unanswered(from, trace), None),
            _ => return,
        };

        let Some((campaign, index)) = id.and_then(|id| self.find_phase(id)) else { return };
        let fate = campaign.fate_of_reply(index, verdict);
        let request = campaign.phases[index].request_to(from, now);
        request.record(fate, now, request.packet);
    }

    /// Returns the id of the latest phase that waits for this voter, in this trace if one is given.
    fn latest_unanswered(&mut self, voter: NodeId, trace: Option<u128>) -> Option<u64> {
        for campaign in self.unwritten() {
            for (index, phase) in campaign.phases.iter().enumerate().rev() {
                let Some(request) = phase.requests.iter().find(|request| request.to == voter) else {
                    continue;
                };
                let is_in_trace = trace.is_none() || trace == request.packet.map(|packet| packet.trace.0);
                if is_in_trace && matches!(request.fate, Fate::Sent) {
                    return Some(id_of(phase, index));
                }
            }
        }
        None
    }
}

/// These methods write the spans.
impl Elections {
    /// Writes the span of the broadcast by which this node announces its victory, and returns the note for
    /// its messages.
    pub(super) fn announce(
        &self,
        what: &str,
        step: Context,
        out: &mut SpanWriter<'_>,
    ) -> Option<ElectionNote> {
        let won = self.won.as_ref()?;
        let at = won.tenure.won_at.0;
        let span = out.row(won.outage.root, Service::Node, what, (at, at), |span| span.link(step));
        Some(ElectionNote::Announces(span, at))
    }

    /// Writes the finished campaigns. A node that is shutting down waits for nothing more.
    pub(super) fn write_finished(&mut self, is_shutting_down: bool, out: &mut SpanWriter<'_>) {
        if let Some(Victory { tenure, .. }) = &self.won {
            let wait = if tenure.awaits_commit(out.now) { MAX_WAIT } else { IDLE };
            if is_shutting_down || out.now - tenure.won_at >= wait {
                self.write_victory(out);
            }
        }

        if is_shutting_down {
            self.end_campaign(out.now, Ending::Stopped("shuts down"));
        }
        if self.campaigns.first().is_some_and(|first| is_shutting_down || out.now - first.began() >= MAX_WAIT)
        {
            let ended: Vec<_> = self.campaigns.extract_if(.., |campaign| campaign.ended.is_some()).collect();
            write_without_winner(&ended, self.leader, out);
        }
    }

    fn write_victory(&mut self, out: &mut SpanWriter<'_>) {
        if let Some(victory) = self.won.take() {
            out.trace(victory.outage.root, victory.trace());
        }
    }
}

impl Victory {
    fn trace(&self) -> Summary {
        let Victory { ref outage, ref tenure, event, previous_leader, ref campaigns } = *self;
        let start = Time(outage.start);
        let end = tenure.committed_at.unwrap_or(tenure.won_at);
        let mut children = self.causes();
        children.extend(campaign::spans(campaigns, end));
        children.extend(tenure.commit_spans());
        let mut root = Summary::root(&outage.title, start, end, children);

        let node = tenure.leader;
        let why = match previous_leader {
            Some(leader) if leader.node == node => format!("{node} ceased to lead"),
            Some(leader)
                if let Trigger::Timeout { since, .. } = campaigns[0].trigger
                    && leader.heard_at > Some(since) =>
            {
                format!("{node} waits too long for {}", leader.node)
            }
            Some(leader) => campaigns[0].why(leader.node),
            None => format!("{node} has known no leader"),
        };
        root.attributes.push(Attribute::new(key::WHY, why.clone()));
        root.events.push(Event { at: start, name: why.into(), attributes: Vec::new() });
        root.events.push(Event { at: tenure.won_at, name: event.into(), attributes: Vec::new() });
        root
    }

    /// Returns what the winner knows about the loss of the previous leader.
    fn causes(&self) -> Vec<Summary> {
        let winner = self.tenure.leader;
        let mut spans = Vec::new();
        let Some(KnownLeader { node: leader, heard_at, resigned }) = self.previous_leader else {
            return spans;
        };

        if let Some((at, why)) = resigned {
            spans.push(Summary::of(leader, format!("steps down: {why}"), at, at));
        }
        if let Some(at) = heard_at
            && leader != winner
        {
            spans.push(last_contact(leader, winner, at));
        }

        // A node cannot tell a crash from a cut, and learns of either only when it has something to send.
        let request = self.campaigns[0].phases[0].requests.iter().find(|request| request.to == leader);
        if let Some(request) = request.filter(|request| matches!(request.fate, Fate::NotReached(Loss::Down)))
        {
            let since = heard_at.unwrap_or(Time(self.outage.start));
            spans.push(Summary::of(leader, "fault: down or cut off", since, request.at).failed());
        }
        spans
    }
}

fn write_without_winner(campaigns: &[Campaign], leader: Option<KnownLeader>, out: &mut SpanWriter<'_>) {
    let leader = leader.map(|leader| leader.node);
    if let Some(trace) = campaign::trace_without_winner(&Vec::from_iter(campaigns), leader, out.now) {
        let root = out.new_trace();
        out.trace(root, trace);
    }
}
