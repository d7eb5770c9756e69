//! Builds an OpenTelemetry trace for each change of leader among real nodes. A viewer such as Jaeger shows each span as a row, after
//! its `Service`: the `Algorithm` (raft), this `Node` (raft-n3) or a `Peer`. A `Context` holds the trace id and span id of a row.
//!
//! ```text
//!   raft        term 02: n3 leads after n1          from the last heartbeat to the victory
//!     raft-n1   last heartbeat to n3
//!     raft-n3   election: won, 2 of 3 votes
//!       raft-n1 n1: not reached (vote)
//!       raft-n2 n2: yes (vote)                      from the request to the reply
//! ```
//!
//! No node sees the whole run, so each candidate writes the rows of its own campaigns. Nodes exchange the rest in an [`ElectionNote`] on
//! a packet: a request's id (`Asks`), a voter's reason (`Answers`), and the winner's trace, to which the losers add rows (`Leads`).
use std::mem;

use synod_protocol::{Loss, NodeId, Time};

use super::{
    Batch, Context,
    encode::{Fields, Head, Kind, Service},
    note::ElectionNote,
    span_ids::SpanIds,
};
use crate::{
    attribute::{Attribute, key},
    ids::mix,
    narrator::{LeadershipChange, Round, Verdict},
};

/// A winner waits this many nanoseconds for late votes before it writes its trace.
const LATE_VOTES_NANOS: u64 = 500_000_000;
/// A node that hears of no winner for this many nanoseconds writes its campaigns as a trace of their own.
const NO_WINNER_NANOS: u64 = 5_000_000_000;
/// Viewers sort rows by their start in microseconds.
const MICROSECOND: u64 = 1_000;

/// Writes spans. Times are nanoseconds since 1970.
pub(super) struct SpanWriter<'a> {
    pub(super) batch: &'a mut Batch,
    pub(super) ids: &'a mut SpanIds,
    pub(super) now: u64,
}

/// Tracks the campaigns of this node until their rows can be written.
pub(super) struct Elections {
    node: NodeId,
    /// The id of the latest request. It starts at random, so that a late reply to an earlier incarnation matches nothing.
    last_request_id: u64,
    /// The last leader, and when this node last heard it or was it. The time is missing if no message of it was recognised.
    leader: Option<(NodeId, Option<u64>)>,
    /// The campaigns of this node that are not written, oldest first.
    campaigns: Vec<Campaign>,
    won: Option<Victory>,
}

/// One attempt of this node to lead.
struct Campaign {
    began: u64,
    /// The span of the step that began the campaign. That span is in a separate, detailed trace, to which the campaign's row links.
    step: Context,
    /// The current phase of the campaign: `pre-vote`, and then `vote`.
    phase: &'static str,
    /// The term of the election, such as `term 4`, if the campaign got that far.
    election: Option<String>,
    requests: Vec<VoteRequest>,
    /// When the node gave up, and why.
    ended: Option<(u64, &'static str)>,
}

/// A vote request. Retransmissions count once.
struct VoteRequest {
    id: u64,
    to: NodeId,
    phase: &'static str,
    start: u64,
    /// The span of the first packet.
    packet: Option<Context>,
    status: RequestStatus,
}

enum RequestStatus {
    Pending,
    /// This node knows that the packet did not arrive.
    Lost(Loss),
    /// The reply arrived at this time. The voter's yes or no is `None` if the peer makes no spans, or runs an earlier release.
    Answered(u64, Option<Verdict>),
}

/// An election that this node has won, whose trace waits for late votes.
struct Victory {
    root: Context,
    title: String,
    start: u64,
    at: u64,
    /// The name of the event that made the node leader.
    event: &'static str,
    /// The previous leader, and when this node last heard it.
    previous_leader: Option<(NodeId, Option<u64>)>,
    /// The node's campaigns up to the victory, of which it won the last.
    campaigns: Vec<Campaign>,
}

/// Recording campaigns.
impl Elections {
    pub(super) fn new(node: NodeId, seed: u64) -> Elections {
        Elections { node, last_request_id: mix(!seed) >> 24, leader: None, campaigns: Vec::new(), won: None }
    }

    /// Starts, advances or ends a campaign when this node's role changes. `step` is the span of the step that has the event.
    pub(super) fn on_role_change(
        &mut self,
        role_change: LeadershipChange,
        event: &'static str,
        step: Context,
        out: &mut SpanWriter<'_>,
    ) {
        match role_change {
            LeadershipChange::Asks { question: phase, election } => match self.current_campaign() {
                // A kind of request that the campaign has not used yet is its next phase, as a vote follows a pre-vote. Any other starts
                // a new campaign.
                Some(it) if it.phase != phase && it.requests.iter().all(|request| request.phase != phase) => {
                    (it.phase, it.election) = (phase, election.or(it.election.take()));
                }
                _ => {
                    self.give_up(out.now, "no majority answered in time");
                    let campaign =
                        Campaign { began: out.now, step, phase, election, requests: Vec::new(), ended: None };
                    self.campaigns.extend(step.is_sampled.then_some(campaign));
                }
            },
            LeadershipChange::Leads { term, .. } => self.record_victory(&term, event, out),
            // The node has stopped hearing from this leader.
            LeadershipChange::Misses { leader } => self.note_known_leader(leader),
            LeadershipChange::Resigns { why } | LeadershipChange::GoesDown { how: why } => {
                self.give_up(out.now, why)
            }
        }
    }

    /// Records a leader that this node may never have heard, such as the primary of PBFT's first view.
    pub(super) fn note_known_leader(&mut self, leader: NodeId) {
        self.leader = self.leader.filter(|(known, _)| *known == leader).or(Some((leader, None)));
    }

    fn current_campaign(&mut self) -> Option<&mut Campaign> {
        self.campaigns.last_mut().filter(|campaign| campaign.ended.is_none())
    }

    fn give_up(&mut self, now: u64, why: &'static str) {
        if let Some(campaign) = self.current_campaign() {
            campaign.ended = Some((now, why));
        }
    }

    fn record_victory(&mut self, term: &str, event: &'static str, out: &mut SpanWriter<'_>) {
        self.write_victory(out);
        let node = self.node;
        let previous_leader = self.leader.take();
        let Some(first) = self.campaigns.first() else { return };
        let title = match previous_leader {
            Some((leader, _)) if leader == node => format!("{term}: {node} leads again"),
            Some((leader, _)) => format!("{term}: {node} leads after {leader}"),
            None => format!("{term}: {node} leads"),
        };
        let start = previous_leader.and_then(|(_, heard)| heard).unwrap_or(first.began).min(first.began);
        let root = out.new_trace();
        let campaigns = mem::take(&mut self.campaigns);
        self.won = Some(Victory { root, title, start, at: out.now, event, previous_leader, campaigns });
    }

    /// Records that this node has a quorum of unsolicited votes, and is about to lead. `epoch` converts the round's times to Unix time.
    pub(super) fn record_quorum(&mut self, round: &Round, epoch: u64, step: Context) {
        let began = epoch + round.began.0;
        let phase = round.phase;
        let vote = |&(to, voted_at): &(NodeId, Option<Time>)| {
            let status = voted_at.map_or(RequestStatus::Pending, |at| {
                RequestStatus::Answered(epoch + at.0, Some(Verdict::yes()))
            });
            VoteRequest { id: 0, to, phase, start: began, packet: None, status }
        };
        let election = Some(phase.to_owned());
        let requests = round.votes.iter().map(vote).collect();
        self.campaigns.push(Campaign { began, step, phase, election, requests, ended: None });
    }

    /// Writes the row of the broadcast by which this node announces its victory, and returns the note for its messages.
    pub(super) fn announce(
        &self,
        what: &str,
        step: Context,
        out: &mut SpanWriter<'_>,
    ) -> Option<ElectionNote> {
        let won = self.won.as_ref()?;
        let row = out.row(won.root, Service::Node, what, (won.at, won.at), |span| span.link(step));
        Some(ElectionNote::Announces(row, won.at))
    }

    /// Records that this node leads, or has received a message from its leader.
    pub(super) fn note_leader_contact(
        &mut self,
        leader: NodeId,
        note: Option<&ElectionNote>,
        out: &mut SpanWriter<'_>,
    ) {
        self.leader = Some((leader, Some(out.now)));
        if self.campaigns.is_empty() {
            return;
        }
        self.give_up(out.now, "it hears a leader");
        // The campaigns that began during the winner's trace are added to it as lost. Earlier ones get a trace of their own.
        if let Some(ElectionNote::Leads(root, start)) = note {
            let during = self.campaigns.split_off(self.campaigns.partition_point(|it| it.began < *start));
            let has_won = false;
            write_campaigns(&during, *root, out.now, has_won, out);
        }
        write_without_winner(self.node, &mem::take(&mut self.campaigns), out);
    }

    /// Returns the note for a message of this node. `request_kind` says what the message asks.
    pub(super) fn note_for_message(
        &mut self,
        to: NodeId,
        now: u64,
        request_kind: &dyn Fn() -> Option<&'static str>,
    ) -> Option<ElectionNote> {
        let is_asking = |it: &&mut Campaign| it.ended.is_none() && request_kind() == Some(it.phase);
        let Some(campaign) = self.campaigns.last_mut().filter(|_| to != self.node).filter(is_asking) else {
            return self.won.as_ref().map(|won| ElectionNote::Leads(won.root, won.start));
        };
        let phase = campaign.phase;
        if let Some(earlier) = campaign.requests.iter().find(|it| (it.to, it.phase) == (to, phase)) {
            return Some(ElectionNote::Asks(earlier.id));
        }
        self.last_request_id += 1;
        campaign.requests.push(VoteRequest {
            id: self.last_request_id,
            to,
            phase,
            start: now,
            packet: None,
            status: RequestStatus::Pending,
        });
        Some(ElectionNote::Asks(self.last_request_id))
    }

    /// Returns the requests whose rows are not written yet, newest first.
    fn unwritten_requests(&mut self) -> impl Iterator<Item = &mut VoteRequest> {
        let campaigns = self.won.iter_mut().flat_map(|won| &mut won.campaigns).chain(&mut self.campaigns);
        campaigns.flat_map(|campaign| &mut campaign.requests).rev()
    }

    /// Records that the request `id` was sent in this packet, or was dropped at the sender.
    pub(super) fn record_request_sent(&mut self, id: u64, packet: Context, at: u64, loss: Option<Loss>) {
        let Some(request) = self
            .unwritten_requests()
            .find(|it| it.id == id && !matches!(it.status, RequestStatus::Answered(..)))
        else {
            return;
        };
        if request.packet.is_none() {
            request.packet = Some(packet);
            request.start = at;
        }
        request.status = loss.map_or(RequestStatus::Pending, RequestStatus::Lost);
    }

    /// Matches a received message with the vote request that it answers, if any. `trace` is the trace id that the message carries.
    pub(super) fn match_vote_reply(
        &mut self,
        from: NodeId,
        is_request: bool,
        trace: Option<u128>,
        note: Option<&ElectionNote>,
        now: u64,
    ) {
        if self.campaigns.is_empty() && self.won.is_none() {
            return;
        }
        match note {
            Some(ElectionNote::Answers(id, verdict)) => {
                let is_match = |it: &&mut VoteRequest| {
                    it.id == *id && !matches!(it.status, RequestStatus::Answered(_, Some(_)))
                };
                if let Some(request) = self.unwritten_requests().find(is_match) {
                    request.status = RequestStatus::Answered(now, verdict.clone());
                }
            }
            // If a peer writes no notes, its next message counts as the reply to the latest request.
            None if !is_request => {
                let is_match = |it: &&mut VoteRequest| {
                    let is_in_trace =
                        it.packet.is_some_and(|packet| trace.is_none_or(|trace| trace == packet.trace));
                    it.to == from && is_in_trace && matches!(it.status, RequestStatus::Pending)
                };
                if let Some(request) = self.unwritten_requests().find(is_match) {
                    request.status = RequestStatus::Answered(now, None);
                }
            }
            _ => {}
        }
    }
}

/// Writing rows.
impl Elections {
    /// Writes the finished campaigns. A node that is shutting down waits for no more replies.
    pub(super) fn write_finished(&mut self, is_shutting_down: bool, out: &mut SpanWriter<'_>) {
        if self.won.as_ref().is_some_and(|won| is_shutting_down || out.now - won.at >= LATE_VOTES_NANOS) {
            self.write_victory(out);
        }
        if is_shutting_down {
            self.give_up(out.now, "it shuts down");
        }
        if self
            .campaigns
            .first()
            .is_some_and(|first| is_shutting_down || out.now - first.began >= NO_WINNER_NANOS)
        {
            let ended: Vec<_> = self.campaigns.extract_if(.., |campaign| campaign.ended.is_some()).collect();
            write_without_winner(self.node, &ended, out);
        }
    }

    fn write_victory(&mut self, out: &mut SpanWriter<'_>) {
        let Some(Victory { root, title, start, at, event, previous_leader, campaigns }) = self.won.take()
        else {
            return;
        };
        let node = self.node;
        let why = match previous_leader {
            Some((leader, _)) if leader == node => format!("{node} ceased to lead"),
            Some((leader, _)) => format!("{node} hears no more from {leader}"),
            None => format!("{node} has known no leader"),
        };
        out.write(root, None, Service::Algorithm, &title, (start, at), |span| {
            span.text(key::WHY, &why);
            let mut requests = campaigns.iter().flat_map(|campaign| &campaign.requests);
            if requests.any(|request| matches!(request.status, RequestStatus::Lost(_))) {
                span.attributes(&[Attribute::new(key::LOST, true)]);
            }
            span.event(start, &why, &[]);
            span.event(at, event, &[]);
        });
        if let Some((leader, Some(heard))) = previous_leader.filter(|(leader, _)| *leader != node) {
            out.row(
                root,
                Service::Peer(leader),
                &format!("last heartbeat to {node}"),
                (heard, heard),
                |_| {},
            );
        }
        let has_won = true;
        write_campaigns(&campaigns, root, at, has_won, out);
    }
}

/// Writes campaigns that belong to no change of leader, such as those of a node that is cut off.
fn write_without_winner(node: NodeId, campaigns: &[Campaign], out: &mut SpanWriter<'_>) {
    let Some((first, last)) = campaigns.first().zip(campaigns.last()) else { return };
    let root = out.new_trace();
    let end = last.ended.map_or(out.now, |(at, _)| at);
    out.write(root, None, Service::Node, &format!("{node} hears no leader"), (first.began, end), |_| {});
    let has_won = false;
    write_campaigns(campaigns, root, end, has_won, out);
}

/// Writes a row for each election. Campaigns that never reached an election share one row, with the replies to the last of them.
fn write_campaigns(
    campaigns: &[Campaign],
    root: Context,
    until: u64,
    has_won: bool,
    out: &mut SpanWriter<'_>,
) {
    let failed_pre_votes: Vec<_> = campaigns.iter().filter(|campaign| campaign.election.is_none()).collect();
    if let Some((first, last)) = failed_pre_votes.first().zip(failed_pre_votes.last()) {
        let end = last.end(until);
        let row = out.row(root, Service::Node, "no majority would vote for it", (first.began, end), |span| {
            span.attributes(&[Attribute::new(key::TRIES, failed_pre_votes.len() as u64)]);
            span.link(last.step);
        });
        last.write_requests(row, end, out);
    }
    for campaign in campaigns {
        let Some(election) = &campaign.election else { continue };
        let is_won = has_won && campaign.ended.is_none();
        let end = if is_won { until } else { campaign.end(until) };
        let votes = campaign.votes(end).map_or(String::new(), |(yes, all)| format!(", {yes} of {all} votes"));
        let name = format!("election: {}{votes}", if is_won { "won" } else { "lost" });
        let row = out.row(root, Service::Node, &name, (campaign.began, end), |span| {
            span.text(key::ELECTION, election);
            span.link(campaign.step);
            campaign.ended.inspect(|(_, why)| span.error(why));
        });
        campaign.write_requests(row, end, out);
    }
}

impl Campaign {
    /// A campaign that was not won lasts until its last answer, or until the node gave up.
    fn end(&self, until: u64) -> u64 {
        let given_up = self.ended.map_or(until, |(at, _)| at.min(until));
        self.requests.iter().map(|request| request.end(given_up)).max().unwrap_or(self.began)
    }

    /// Counts the timely votes and the voters, both including the candidate. Returns `None` if a voter sent no verdict.
    fn votes(&self, end: u64) -> Option<(usize, usize)> {
        let mut yes = 1;
        let mut all = 1;
        for request in self.requests.iter().filter(|request| request.phase == self.phase) {
            all += 1;
            if let RequestStatus::Answered(at, verdict) = &request.status {
                yes += usize::from(*at <= end && verdict.as_ref()?.yes == Some(true));
            }
        }
        Some((yes, all))
    }

    fn write_requests(&self, row: Context, end: u64, out: &mut SpanWriter<'_>) {
        let mut earliest = self.began;
        for request in &self.requests {
            let text = match &request.status {
                RequestStatus::Pending => "no answer".to_owned(),
                RequestStatus::Lost(_) => "not reached".to_owned(),
                RequestStatus::Answered(_, None) => "answered".to_owned(),
                RequestStatus::Answered(at, Some(verdict)) if *at > end && verdict.yes == Some(true) => {
                    format!("{}, too late", verdict.text)
                }
                RequestStatus::Answered(_, Some(verdict)) => verdict.text.replacen(": ", ", ", 1),
            };
            let name = format!("{}: {text} ({})", request.to, request.phase);
            let start = request.start.min(end).max(earliest);
            earliest = start + MICROSECOND;
            out.row(row, Service::Peer(request.to), &name, (start, request.end(end)), |span| {
                request.packet.inspect(|packet| span.link(*packet));
                match request.status {
                    RequestStatus::Pending => span.error("the request or its reply was lost, or is late"),
                    RequestStatus::Lost(why) => mark_lost(span, why),
                    RequestStatus::Answered(..) => {}
                }
            });
        }
    }
}

pub(super) fn mark_lost(span: &mut Fields<'_>, why: Loss) {
    span.attributes(&[Attribute::new(key::LOST, true)]);
    span.error(&format!("dropped: {why}"));
}

impl VoteRequest {
    fn end(&self, until: u64) -> u64 {
        match self.status {
            RequestStatus::Pending => until,
            RequestStatus::Lost(_) => self.start.min(until),
            RequestStatus::Answered(at, _) => at.min(until),
        }
    }
}

impl SpanWriter<'_> {
    fn new_trace(&mut self) -> Context {
        let trace = u128::from(self.ids.random()) << 64 | u128::from(self.ids.random());
        Context { trace, span: self.ids.random(), is_sampled: true }
    }

    /// Writes a child span of `parent` with this start and end, and returns its ids.
    pub(super) fn row(
        &mut self,
        parent: Context,
        service: Service,
        name: &str,
        times: (u64, u64),
        add_fields: impl FnOnce(&mut Fields<'_>),
    ) -> Context {
        let row = Context { span: self.ids.random(), ..parent };
        self.write(row, Some(parent.span), service, name, times, add_fields);
        row
    }

    fn write(
        &mut self,
        context: Context,
        parent: Option<u64>,
        service: Service,
        name: &str,
        (start, end): (u64, u64),
        add_fields: impl FnOnce(&mut Fields<'_>),
    ) {
        let head = Head {
            service,
            context,
            tracestate: "",
            parent,
            name: &[name],
            kind: Kind::Internal,
            start,
            end,
        };
        self.batch.add(&head, add_fields);
    }
}
