//! A campaign, which is one attempt of a node to lead, and its spans.
use synod_protocol::{NodeId, Time};

use super::{
    requests::{Fate, Phase},
    timers::Senders,
};
use crate::{
    Round, Summary, Verdict,
    attribute::{Attribute, key},
    span::Link,
};

#[derive(Clone, Debug)]
pub(crate) struct Campaign {
    pub(crate) node: NodeId,
    pub(crate) trigger: Trigger,
    /// A campaign has at least one phase. In Raft, the pre-vote comes before the vote.
    pub(crate) phases: Vec<Phase>,
    /// The narrator's name for the requests of the last phase, which may be the name of a message.
    question: Option<&'static str>,
    /// The term, such as `term 4`, if the campaign got beyond a pre-vote.
    pub(crate) term: Option<String>,
    pub(crate) ended: Option<(Time, Ending)>,
    /// The link leads to the campaign's messages.
    link: Option<Link>,
}

/// The input that makes a node campaign.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Trigger {
    /// A timer ran out. It is another node's if that node called the election, as in PBFT.
    Timeout {
        node: NodeId,
        since: Time,
        until: Time,
        /// The node has handled messages of these while the timer ran.
        heard: Senders,
    },
    Message {
        from: NodeId,
        kind: &'static str,
    },
    Request,
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Won,
    Retried,
    Follows(NodeId),
    VotedFor(NodeId),
    /// The text is a phrase that follows the node's name, such as `hears of a later term` or `crashed`.
    Stopped(&'static str),
}

impl Campaign {
    pub(crate) fn new(node: NodeId, trigger: Trigger, phase: Phase, term: Option<String>) -> Campaign {
        Campaign { node, trigger, phases: vec![phase], question: None, term, ended: None, link: None }
    }

    /// Creates the campaign of a node that got its votes unasked. `epoch` is added to the times of the round.
    pub(crate) fn of_round(node: NodeId, trigger: Trigger, round: &Round, epoch: u64) -> Campaign {
        let began = Time(epoch + round.began.0);
        let mut phase = Phase::new(round.phase, began);
        phase.own_vote_at = Time(epoch + round.own_vote_at.0);
        for &(voter, voted_at) in &round.votes {
            let request = phase.request_to(voter, began);
            match voted_at {
                Some(at) => request.record(Fate::Answered(Some(Verdict::yes())), Time(epoch + at.0), None),
                None => request.record(Fate::Sent, began, None),
            }
        }
        Campaign::new(node, trigger, phase, None)
    }

    pub(crate) fn with_link(mut self, link: Option<Link>) -> Campaign {
        self.link = link;
        self
    }

    pub(crate) fn began(&self) -> Time {
        self.phases[0].began
    }

    /// Returns when the node began to wait for this campaign's timeout, or else to campaign.
    pub(crate) fn waited_since(&self) -> Time {
        match self.trigger {
            Trigger::Timeout { since, .. } => since.min(self.began()),
            _ => self.began(),
        }
    }

    pub(crate) fn last_phase(&self) -> &Phase {
        &self.phases[self.phases.len() - 1]
    }

    pub(crate) fn is_won(&self) -> bool {
        matches!(self.ended, Some((_, Ending::Won)))
    }

    /// Begins the next phase, as a vote follows a pre-vote, and returns true. Requests of a kind that the
    /// campaign has used, or for another term, end it instead.
    pub(crate) fn advance(&mut self, kind: &'static str, term: Option<&str>, now: Time) -> bool {
        let is_new_kind = self.phases.iter().all(|phase| phase.kind != kind);
        let is_same_term = self.term.is_none() || self.term.as_deref() == term;
        if self.ended.is_some() || !is_new_kind || !is_same_term {
            self.end(now, Ending::Retried);
            return false;
        }

        self.phases.push(Phase::new(kind, now));
        self.question = None;
        self.term = term.map(str::to_owned);
        true
    }

    /// Records a message of the candidate, and returns the index of its phase if it asks for a vote. A
    /// phase's requests bear its name, or else that of the first request in the step that begins it.
    pub(crate) fn record_message(&mut self, to: NodeId, question: &'static str, now: Time) -> Option<usize> {
        let index = self.phases.len() - 1;
        let phase = &mut self.phases[index];
        if self.ended.is_some() || to == self.node {
            return None;
        }
        if phase.began == now {
            self.question.get_or_insert(question);
        }
        if question != phase.kind && Some(question) != self.question {
            return None;
        }

        phase.request_to(to, now);
        Some(index)
    }

    /// Returns the fate of a request of this phase whose reply arrives now.
    pub(crate) fn fate_of_reply(&self, phase: usize, verdict: Option<Verdict>) -> Fate {
        let is_awaited = self.ended.is_none() && phase + 1 == self.phases.len();
        if is_awaited { Fate::Answered(verdict) } else { Fate::Late(verdict) }
    }

    /// Ends the campaign, unless it has ended.
    pub(crate) fn end(&mut self, now: Time, ending: Ending) {
        self.ended.get_or_insert((now, ending));
    }

    /// Ends the campaign as won, unless it was won before or is for another term. `title` is the term with
    /// leading zeros: `term 04`.
    pub(crate) fn win(&mut self, title: &str, now: Time) -> bool {
        let term = without_leading_zero(title);
        if self.is_won() || self.ended.is_some() && self.term.as_ref() != Some(&term) {
            return false;
        }

        // A node may report a setback and still win, and then it has counted the later votes too.
        let last = self.phases.len() - 1;
        for request in &mut self.phases[last].requests {
            if let Fate::Late(verdict) = &mut request.fate {
                request.fate = Fate::Answered(verdict.take());
            }
        }
        self.term.get_or_insert(term);
        self.ended = Some((now, Ending::Won));
        true
    }

    /// Says why the node campaigned against a leader that had not stepped down. It names only what the node
    /// saw.
    pub(crate) fn why(&self, leader: NodeId) -> String {
        match self.trigger {
            Trigger::Timeout { node, .. } if node == leader => format!("{node} times out"),
            Trigger::Timeout { node, heard, .. } if heard.may_contain(leader) => {
                format!("{node} times out, although it hears {leader}")
            }
            Trigger::Timeout { node, .. } => format!("{node} hears nothing from {leader}"),
            Trigger::Message { from, kind } => format!("{} gets {kind} from {from}", self.node),
            Trigger::Request => format!("{} gets a client's request", self.node),
            Trigger::Unknown => format!("{} campaigns", self.node),
        }
    }

    fn trigger_span(&self) -> Option<Summary> {
        let name = match self.trigger {
            Trigger::Timeout { node, since, until, .. } => {
                return Some(Summary::of(node, "election timeout", since, until));
            }
            Trigger::Message { from, kind } => format!("gets {kind} from {from}"),
            Trigger::Request => "gets a client's request".to_owned(),
            Trigger::Unknown => return None,
        };
        Some(Summary::of(self.node, name, self.began(), self.began()))
    }

    /// Returns the count of votes as the end of a name. It is empty if a reply without a verdict may have
    /// been a yes.
    fn tally(&self) -> String {
        let phase = self.last_phase();
        if phase.requests.iter().any(|request| matches!(request.fate, Fate::Answered(None))) {
            return String::new();
        }
        format!(", {} of {} votes", 1 + phase.votes(), 1 + phase.requests.len())
    }

    /// Returns the campaign's span, with a child for each vote. `until` is the end of its trace.
    fn span(&self, until: Time) -> Summary {
        let end = self.ended.map_or(until, |(at, _)| at);
        let subject = self.term.as_deref().unwrap_or(self.last_phase().kind);
        let outcome = match self.ended {
            Some((_, Ending::Won)) => "won",
            Some(_) => "lost",
            None => "undecided",
        };
        let mut span =
            Summary::of(self.node, format!("{subject}: {outcome}{}", self.tally()), self.began(), end);
        span.attributes.extend(self.term.clone().map(|term| Attribute::new(key::ELECTION, term)));
        span.links.extend(self.link);

        for phase in &self.phases {
            let own_vote = Summary::of(self.node, "yes, its own", phase.began, phase.own_vote_at);
            span.children.push(Summary { request_kind: Some(phase.kind), ..own_vote });
            span.children.extend(phase.spans(end));
        }

        span.error = self.ended.and_then(|(_, ending)| ending.reason());
        if let Some(reason) = &span.error
            && end <= until
        {
            span.children.push(Summary::of(self.node, format!("ends: {reason}"), end, end));
        }
        span
    }
}

impl Ending {
    pub(crate) fn reason(self) -> Option<String> {
        Some(match self {
            Ending::Won => return None,
            Ending::Retried => "tries again".to_owned(),
            Ending::Follows(leader) => format!("follows {leader}"),
            Ending::VotedFor(candidate) => format!("votes for {candidate}"),
            Ending::Stopped(why) => why.to_owned(),
        })
    }
}

/// Turns `term 04` into `term 4`.
fn without_leading_zero(title: &str) -> String {
    match title.rsplit_once(" 0") {
        Some((unit, digit)) if digit.len() == 1 => format!("{unit} {digit}"),
        _ => title.to_owned(),
    }
}

/// Returns the spans of these campaigns and of their triggers. `until` is the end of their trace.
///
/// A node that is cut off may fail its pre-vote for minutes, so a series of such failures is one span, with
/// the votes of the last.
pub(crate) fn spans<'a>(campaigns: impl IntoIterator<Item = &'a Campaign>, until: Time) -> Vec<Summary> {
    let mut campaigns = Vec::from_iter(campaigns);
    campaigns.sort_by_key(|campaign| campaign.node);
    let is_same_series = |earlier: &&Campaign, later: &&Campaign| {
        let is_retried = matches!(earlier.ended, Some((_, Ending::Retried)));
        earlier.node == later.node && earlier.term.is_none() && later.term.is_none() && is_retried
    };

    let mut spans = Vec::new();
    for series in campaigns.chunk_by(is_same_series) {
        let last = series[series.len() - 1];
        let mut span = last.span(until);
        if last.term.is_none() {
            span.attributes.push(Attribute::new(key::TRIES, series.len() as u64));
        }
        if series.len() > 1 {
            span.name += &format!(" (the last of {} tries)", series.len());
            span.start = series[0].began();
            span.links = series.iter().filter_map(|campaign| campaign.link).collect();
        }
        spans.extend(series[0].trigger_span());
        spans.push(span);
    }
    spans
}

/// Returns the trace of a node's campaigns that belong to no change of leader, as when it is cut off.
/// `leader` is the last node that won before them.
pub(crate) fn trace_without_winner(
    campaigns: &[&Campaign],
    leader: Option<NodeId>,
    now: Time,
) -> Option<Summary> {
    let first = campaigns.first()?;
    let end = campaigns.last()?.ended.map_or(now, |(at, _)| at);
    let children = spans(campaigns.iter().copied(), end);

    let hears_no_leader = |campaign: &&Campaign| match campaign.trigger {
        Trigger::Timeout { heard, .. } => leader.is_none_or(|leader| !heard.may_contain(leader)),
        _ => false,
    };
    let what = if campaigns.iter().all(hears_no_leader) { "hears no leader" } else { "campaigns in vain" };
    let root = Summary::root(format!("{} {what}", first.node), first.waited_since(), end, children);
    Some(Summary { node: Some(first.node), ..root })
}
