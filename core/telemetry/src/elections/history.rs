//! Collects the campaigns and the leaders of a simulated run.
//!
//! The history sees every step, also those that get no span, so a shortened trace has the same elections as a
//! whole one. It follows each request for a vote to its end:
//!
//! ```text
//! the candidate's step -> request packet -> the voter's step -> reply packet -> the candidate's next step
//! ```
use std::collections::BTreeMap;

use synod_protocol::{
    Effect, Input, Loss, Node, NodeId, PacketId, Place, Step, StepKind, Time, fault::FaultEvent,
};

use super::{
    campaign::{Campaign, Ending, Trigger},
    faults::Faults,
    requests::{Fate, Phase},
    tenure::Tenure,
    timers::Timers,
};
use crate::{LeadershipChange, Narrator, Round, TraceKey, Verdict, span::Link};

#[derive(Debug, Default)]
pub(crate) struct History {
    now: Time,
    pub(super) campaigns: Vec<Campaign>,
    pub(super) leaders: Vec<Leader>,
    pub(crate) faults: Faults,
    pub(super) nodes: BTreeMap<NodeId, NodeState>,
    /// The messages of interest that have not left their node, by the number of their step and their index
    /// among its effects.
    unsent: BTreeMap<(u64, u32), Tracked>,
    in_flight: BTreeMap<PacketId, Tracked>,
    /// Whether the algorithm reports commits at all.
    pub(super) has_commits: bool,
}

/// A node's time as the leader of one term.
#[derive(Debug)]
pub(super) struct Leader {
    pub(super) tenure: Tenure,
    /// Whether the node leads from its first boot, without an election.
    pub(super) is_initial: bool,
    /// The index of the campaign that it won, if it reported one.
    pub(super) campaign: Option<usize>,
    /// The messages with which it announced itself, as in PBFT.
    pub(super) announcement: Option<Phase>,
    pub(super) heartbeats: Option<TraceKey>,
    /// The last contact of each follower, until another node wins.
    pub(super) contacts: BTreeMap<NodeId, Contact>,
    pub(super) last_commit: Time,
    pub(super) ended: Option<(Time, Ending)>,
    pub(super) went_down: bool,
    /// Whether it stepped down after a timeout of its own, such as that for hearing a majority.
    pub(super) timed_out: bool,
}

#[derive(Debug)]
pub(super) struct Contact {
    pub(super) at: Time,
    /// The first message of the leader that was dropped since then.
    pub(super) loss: Option<(Time, Loss)>,
}

#[derive(Debug, Default)]
pub(super) struct NodeState {
    /// Each group of nodes has leaders of its own, as the shards of Spanner do.
    pub(super) group: u64,
    timers: Timers,
    /// The last timeout in which the node missed its leader.
    missed: Option<Trigger>,
    /// The index of the node's latest campaign.
    campaign: Option<usize>,
    /// The node's index among the leaders, while it leads.
    leads: Option<usize>,
}

/// A message that the history follows.
#[derive(Clone, Debug)]
struct Tracked {
    to: NodeId,
    /// The sender's index among the leaders, if it led when it sent this.
    leader: Option<usize>,
    exchange: Option<Exchange>,
}

/// A request of a candidate or a new leader, or the reply to one.
#[derive(Clone, Debug)]
struct Exchange {
    phase: PhaseIndex,
    voter: NodeId,
    request_packet: Option<Link>,
    /// The verdict is set only in a reply.
    verdict: Option<Verdict>,
}

#[derive(Clone, Copy, Debug)]
enum PhaseIndex {
    Campaign { campaign: usize, phase: usize },
    Announcement { leader: usize },
    Proposal { leader: usize },
}

/// This holds the narrator's answers about a step. A narrator may keep state, so the span builder asks it
/// only once.
#[derive(Debug, Default)]
pub(crate) struct Narration {
    pub(crate) role_changes: Vec<LeadershipChange>,
    pub(crate) verdict: Option<Verdict>,
    pub(crate) rounds: Vec<Round>,
    /// The span of the packet that the step sends, or else the root of the step's trace. A skipped step has
    /// none.
    pub(crate) link: Option<Link>,
}

impl History {
    pub(crate) fn record<N: Node>(
        &mut self,
        step: &Step<'_, N>,
        fault: Option<&FaultEvent>,
        narrator: &dyn Narrator<N>,
        narration: Narration,
    ) {
        self.now = step.at;
        if let Some(fault) = fault {
            self.faults.record(fault, self.nodes.keys().copied(), step.at);
        }

        match (&step.what, step.place) {
            (StepKind::Booted { view, .. }, Place::Node(node)) => {
                self.on_boot(node, narrator.group(view), narrator.leader(view));
                self.on_effects(node, step, Trigger::Unknown, None, narrator, narration);
            }
            (StepKind::Handled { packet, input, effects, view, .. }, Place::Node(node)) => {
                let trigger = self.node(node).timers.trigger(node, input, step.at);
                let leader = narrator.leader(view);
                let mut reply = None;
                if let Input::Message(from, _) = **input
                    && let Some(message) = packet.and_then(|packet| self.in_flight.remove(&packet))
                {
                    // Without a narrator that knows the leader, the restart of a timer shows that the node
                    // has accepted it.
                    let sets_timer = || effects.iter().any(|effect| matches!(effect, Effect::SetTimer(..)));
                    let follows_sender = leader.map_or_else(sets_timer, |leader| leader == from);
                    reply = self
                        .on_delivered(message, follows_sender, narration.verdict.clone())
                        .map(|reply| (from, reply));
                }
                self.on_effects(node, step, trigger, reply, narrator, narration);
                if let Some(leader) = leader.filter(|leader| *leader != node) {
                    self.step_down(node, Ending::Follows(leader));
                }
            }
            (StepKind::Sent { packet, cause, effect, .. }, _) => {
                let message = self.unsent.remove(&(*cause, *effect));
                self.on_sent(*packet, message, narration.link);
            }
            (StepKind::Duplicated { packet, twin }, _) => {
                let message = self.in_flight.get(packet).cloned();
                self.on_sent(*twin, message, narration.link);
            }
            (StepKind::Dropped { packet, why }, _) => self.on_dropped(*packet, *why),
            (StepKind::Crashed { .. }, Place::Node(node)) => self.on_down(node, "crashed"),
            (StepKind::Ended { .. }, Place::Node(node)) => self.on_down(node, "disk failed"),
            (StepKind::Wiped, Place::Node(node)) => self.on_down(node, "wiped"),
            _ => {}
        }
    }

    /// `reply` is set if the step handles a request that the history follows, and names the sender of that
    /// request.
    fn on_effects<N: Node>(
        &mut self,
        node: NodeId,
        step: &Step<'_, N>,
        trigger: Trigger,
        reply: Option<(NodeId, Exchange)>,
        narrator: &dyn Narrator<N>,
        narration: Narration,
    ) {
        let effects = step.what.effects();
        self.on_narration(node, trigger, narration);
        let state = self.node(node);
        state.timers.record(effects, state.missed, step.at);

        let leader = state.leads;
        for (effect, index) in effects.iter().zip(0..) {
            match effect {
                Effect::Send(to, message) => {
                    let exchange = match &reply {
                        Some((requester, reply)) if requester == to => Some(reply.clone()),
                        _ => narrator
                            .request_span_name(message)
                            .and_then(|question| self.on_request(node, *to, question)),
                    };
                    if leader.is_some() || exchange.is_some() {
                        self.unsent.insert((step.number, index), Tracked { to: *to, leader, exchange });
                    }
                }
                Effect::Event(event)
                    if let Some(leader) = leader
                        && narrator.describe(event).is_commit =>
                {
                    self.has_commits = true;
                    self.leaders[leader].last_commit = step.at;
                    self.leaders[leader].tenure.record_commit(step.at);
                }
                Effect::Event(event) if !self.has_commits => {
                    self.has_commits = narrator.describe(event).is_commit
                }
                _ => {}
            }
        }
    }

    fn node(&mut self, node: NodeId) -> &mut NodeState {
        self.nodes.entry(node).or_default()
    }

    fn campaign_of(&mut self, node: NodeId) -> Option<&mut Campaign> {
        let index = self.node(node).campaign?;
        self.campaigns.get_mut(index)
    }
}

/// These methods follow the roles of the nodes.
impl History {
    fn on_boot(&mut self, node: NodeId, group: u64, leader: Option<NodeId>) {
        let is_first_boot = self.nodes.insert(node, NodeState { group, ..NodeState::default() }).is_none();
        self.faults.record_boot(node, self.now);
        if is_first_boot && leader == Some(node) {
            self.begin_tenure(node, String::new()).is_initial = true;
        }
    }

    fn on_down(&mut self, node: NodeId, how: &'static str) {
        self.faults.record_down(node, how, self.now);
        if let Some(leader) = self.node(node).leads {
            self.leaders[leader].went_down = true;
        }
        self.step_down(node, Ending::Stopped(how));
    }

    fn on_narration(
        &mut self,
        node: NodeId,
        trigger: Trigger,
        Narration { role_changes, rounds, link, .. }: Narration,
    ) {
        let (announcements, elections): (Vec<Round>, Vec<Round>) =
            rounds.into_iter().partition(|round| round.is_announcement);
        for round in elections.iter().filter(|round| !round.votes.is_empty()) {
            let round = &self.since_last_commit(round);
            let campaign = Campaign::of_round(node, self.last_timeout_before(round), round, 0);
            self.begin_campaign(campaign.with_link(link));
        }

        for change in role_changes {
            match change {
                LeadershipChange::Asks { question, election } => {
                    self.on_asks(node, trigger, question, election, link)
                }
                LeadershipChange::Leads { term, reign } => self.begin_tenure(node, term).heartbeats = reign,
                LeadershipChange::Misses { .. } => self.node(node).missed = Some(trigger),
                LeadershipChange::Resigns { why } => {
                    if let Some(leader) = self.node(node).leads {
                        self.leaders[leader].timed_out = matches!(trigger, Trigger::Timeout { .. });
                    }
                    self.step_down(node, Ending::Stopped(why));
                }
                LeadershipChange::GoesDown { how } => self.on_down(node, how),
            }
        }

        if let Some((round, leader)) = announcements.first().zip(self.node(node).leads) {
            self.leaders[leader].announcement = Some(Phase::new(round.phase, self.now));
        }
    }

    /// A replica may vote against its leader alone, long before the others do. While that leader still
    /// commits there is no outage, so the election begins with the first vote after its last commit.
    fn since_last_commit(&self, round: &Round) -> Round {
        let last_commit = self.leaders.last().map_or(Time::ZERO, |leader| leader.last_commit);
        if last_commit <= round.began {
            return round.clone();
        }

        let votes = round.votes.iter().filter_map(|(_, at)| *at).chain([round.own_vote_at]);
        let began = votes.filter(|at| *at > last_commit).min().unwrap_or(self.now);
        Round { began, own_vote_at: round.own_vote_at.max(began), ..round.clone() }
    }

    /// Finds the timeout that led to an unsolicited vote: the last one of any voter under the present leader.
    fn last_timeout_before(&self, round: &Round) -> Trigger {
        let mut latest = self.leaders.last().map_or(Time::ZERO, |leader| leader.tenure.won_at);
        let mut found = Trigger::Unknown;
        for (node, state) in &self.nodes {
            if let Some(timeout @ Trigger::Timeout { until, .. }) = state.missed
                && (latest..=round.began).contains(&until)
                && !round.votes.contains(&(*node, None))
            {
                latest = until;
                found = timeout;
            }
        }
        found
    }

    fn on_asks(
        &mut self,
        node: NodeId,
        trigger: Trigger,
        kind: &'static str,
        term: Option<String>,
        link: Option<Link>,
    ) {
        let now = self.now;
        if self.campaign_of(node).is_some_and(|campaign| campaign.advance(kind, term.as_deref(), now)) {
            return;
        }
        self.begin_campaign(Campaign::new(node, trigger, Phase::new(kind, now), term).with_link(link));
    }

    fn begin_campaign(&mut self, campaign: Campaign) {
        self.step_down(campaign.node, Ending::Retried);
        self.node(campaign.node).campaign = Some(self.campaigns.len());
        self.campaigns.push(campaign);
    }

    fn begin_tenure(&mut self, node: NodeId, term: String) -> &mut Leader {
        let now = self.now;
        let has_campaigned = self.campaign_of(node).is_some_and(|campaign| campaign.win(&term, now));
        let campaign = if has_campaigned { self.node(node).campaign } else { None };

        let index = self.leaders.len();
        self.node(node).leads = Some(index);
        self.leaders.push(Leader {
            tenure: Tenure::new(node, term, now),
            is_initial: false,
            campaign,
            announcement: None,
            heartbeats: None,
            contacts: BTreeMap::new(),
            last_commit: now,
            ended: None,
            went_down: false,
            timed_out: false,
        });
        &mut self.leaders[index]
    }

    /// Ends the node's campaign or its tenure, if it has one.
    fn step_down(&mut self, node: NodeId, ending: Ending) {
        let now = self.now;
        if let Some(campaign) = self.campaign_of(node) {
            campaign.end(now, ending);
        }
        if let Some(leader) = self.node(node).leads.take() {
            self.leaders[leader].ended = Some((now, ending));
        }
    }

    /// Returns the next leader of the same group.
    fn successor(&self, leader: usize) -> Option<&Leader> {
        let group = |leader: &Leader| self.nodes[&leader.tenure.leader].group;
        self.leaders[leader + 1..].iter().find(|later| group(later) == group(&self.leaders[leader]))
    }
}

/// These methods follow the messages.
impl History {
    fn on_request(&mut self, from: NodeId, to: NodeId, question: &'static str) -> Option<Exchange> {
        let now = self.now;
        let phase = if let Some(leader) = self.node(from).leads {
            let Leader { announcement, tenure, .. } = &mut self.leaders[leader];
            match announcement {
                Some(phase) if phase.kind == question => {
                    (phase.began == now).then_some(PhaseIndex::Announcement { leader })?
                }
                _ => tenure.record_message(to, question, now).then_some(PhaseIndex::Proposal { leader })?,
            }
        } else {
            let campaign = self.node(from).campaign?;
            PhaseIndex::Campaign {
                campaign,
                phase: self.campaigns[campaign].record_message(to, question, now)?,
            }
        };
        Some(Exchange { phase, voter: to, request_packet: None, verdict: None })
    }

    fn on_sent(&mut self, packet: PacketId, message: Option<Tracked>, link: Option<Link>) {
        let Some(mut message) = message else { return };
        if let Some(request) = message.exchange.as_mut().filter(|exchange| exchange.voter == message.to) {
            request.request_packet = link;
            self.record_fate(request, Fate::Sent);
        }
        self.in_flight.insert(packet, message);
    }

    fn on_dropped(&mut self, packet: PacketId, loss: Loss) {
        let Some(Tracked { to, leader, exchange }) = self.in_flight.remove(&packet) else { return };
        if let Some(contact) = leader.and_then(|leader| self.leaders[leader].contacts.get_mut(&to)) {
            contact.loss.get_or_insert((self.now, loss));
        }

        match &exchange {
            Some(request) if request.voter == to => self.record_fate(request, Fate::Lost(loss)),
            Some(reply) => self.record_fate(reply, Fate::ReplyLost(reply.verdict.clone(), loss)),
            None => {}
        }
    }

    /// Records the arrival of a message. For a request, this returns what the receiver's reply stands for.
    fn on_delivered(
        &mut self,
        Tracked { to, leader, exchange }: Tracked,
        follows_sender: bool,
        verdict: Option<Verdict>,
    ) -> Option<Exchange> {
        let now = self.now;
        let is_reply = exchange.as_ref().is_some_and(|exchange| exchange.voter != to);
        if let Some(leader) = leader
            && follows_sender
            && !is_reply
            && self.leaders[leader].tenure.leader != to
        {
            if self.successor(leader).is_none() {
                self.leaders[leader].contacts.insert(to, Contact { at: now, loss: None });
            }
            let sender = self.leaders[leader].tenure.leader;
            if let Some(campaign) = self.campaign_of(to) {
                campaign.end(now, Ending::Follows(sender));
            }
        }

        let exchange = exchange?;
        let fate = match exchange.phase {
            PhaseIndex::Campaign { campaign, phase } if is_reply => {
                self.campaigns[campaign].fate_of_reply(phase, exchange.verdict.clone())
            }
            _ if is_reply => Fate::Answered(exchange.verdict.clone()),
            // An announcement needs no reply.
            PhaseIndex::Announcement { .. } => {
                Fate::Answered(verdict.clone().or(Some(Verdict::says("arrived"))))
            }
            _ => Fate::Handled(verdict.clone()),
        };
        self.record_fate(&exchange, fate);
        if is_reply {
            return None;
        }

        if let PhaseIndex::Campaign { campaign, phase } = exchange.phase
            && verdict == Some(Verdict::yes())
        {
            self.on_vote_granted(to, campaign, phase);
        }
        Some(Exchange { verdict, ..exchange })
    }

    /// A node that grants a real vote gives up its own pre-vote, and reports no event for that.
    fn on_vote_granted(&mut self, voter: NodeId, campaign: usize, phase: usize) {
        let now = self.now;
        let Campaign { node: candidate, ref term, ref phases, .. } = self.campaigns[campaign];
        let is_real_vote = term.is_some() && phase + 1 == phases.len();
        if is_real_vote && let Some(own) = self.campaign_of(voter).filter(|own| own.term.is_none()) {
            own.end(now, Ending::VotedFor(candidate));
        }
    }

    fn record_fate(&mut self, exchange: &Exchange, fate: Fate) {
        let phase = match exchange.phase {
            PhaseIndex::Campaign { campaign, phase } => self.campaigns[campaign].phases.get_mut(phase),
            PhaseIndex::Announcement { leader } => self.leaders[leader].announcement.as_mut(),
            PhaseIndex::Proposal { leader } => self.leaders[leader].tenure.proposal.as_mut(),
        };
        if let Some(phase) = phase {
            phase.request_to(exchange.voter, self.now).record(fate, self.now, exchange.request_packet);
        }
    }
}
