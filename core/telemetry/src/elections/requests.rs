//! The requests that a candidate or a new leader sends to the other nodes, and what became of each.
use synod_protocol::{Loss, NodeId, Time};

use crate::{Summary, Verdict, span::Link};

/// The requests of one kind, such as those for votes.
#[derive(Clone, Debug)]
pub(crate) struct Phase {
    pub(crate) kind: &'static str,
    pub(crate) began: Time,
    pub(super) own_vote_at: Time,
    /// There is one request for each receiver, however often it was sent.
    pub(crate) requests: Vec<Request>,
}

#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) to: NodeId,
    asked_at: Time,
    pub(crate) fate: Fate,
    /// The time at which the request met its fate.
    pub(crate) at: Time,
    /// The span of the packet that met this fate, if it has one.
    pub(crate) packet: Option<Link>,
}

/// How far a request got. A verdict is `None` if the algorithm or the receiver reports none.
#[derive(Clone, Debug)]
pub(crate) enum Fate {
    /// The request waits for its sender's disk.
    Unsent,
    Sent,
    /// A real node had no connection to the receiver, or no room in its queue.
    #[cfg(feature = "real")]
    NotReached(Loss),
    Lost(Loss),
    /// The receiver has handled the request, and no reply has arrived.
    Handled(Option<Verdict>),
    ReplyLost(Option<Verdict>, Loss),
    /// The reply arrived when the sender no longer waited for it.
    Late(Option<Verdict>),
    Answered(Option<Verdict>),
}

impl Fate {
    pub(crate) fn verdict(&self) -> Option<&Verdict> {
        match self {
            Fate::Handled(verdict)
            | Fate::ReplyLost(verdict, _)
            | Fate::Late(verdict)
            | Fate::Answered(verdict) => verdict.as_ref(),
            _ => None,
        }
    }

    fn is_yes(&self) -> bool {
        self.verdict().is_some_and(|verdict| verdict.yes == Some(true))
    }

    /// Orders the fates of the copies of one request. A yes beats a refusal that got as far, because the
    /// sender acts on the yes.
    fn rank(&self) -> (u8, bool, bool) {
        let progress = match self {
            Fate::Unsent => 0,
            Fate::Sent => 1,
            #[cfg(feature = "real")]
            Fate::NotReached(_) => 2,
            Fate::Lost(_) => 2,
            Fate::Handled(_) => 3,
            Fate::ReplyLost(..) => 4,
            Fate::Late(_) => 5,
            Fate::Answered(_) => 6,
        };
        (progress, self.is_yes(), self.verdict().is_some())
    }
}

impl Phase {
    pub(crate) fn new(kind: &'static str, began: Time) -> Phase {
        Phase { kind, began, own_vote_at: began, requests: Vec::new() }
    }

    /// Returns the request to this node, and adds it if it is new.
    pub(crate) fn request_to(&mut self, to: NodeId, now: Time) -> &mut Request {
        let known = self.requests.iter().position(|request| request.to == to);
        let index = known.unwrap_or(self.requests.len());
        if known.is_none() {
            self.requests.push(Request { to, asked_at: now, fate: Fate::Unsent, at: now, packet: None });
        }
        &mut self.requests[index]
    }

    /// Counts the other nodes whose yes arrived in time.
    pub(crate) fn votes(&self) -> usize {
        let fates = self.requests.iter().map(|request| &request.fate);
        fates.filter(|fate| matches!(fate, Fate::Answered(_)) && fate.is_yes()).count()
    }

    /// Returns when something last happened to a request.
    pub(crate) fn last_activity(&self) -> Time {
        self.requests.iter().map(|request| request.at).fold(self.began, Time::max)
    }

    /// Returns a span for each request. One that gets no answer lasts until `end`.
    pub(crate) fn spans(&self, end: Time) -> Vec<Summary> {
        let span = |request: &Request| Summary {
            request_kind: Some(self.kind),
            links: Vec::from_iter(request.packet),
            ..request.span(end)
        };
        self.requests.iter().map(span).collect()
    }
}

impl Request {
    /// Records the fate of one copy of the request, unless another copy got further.
    pub(crate) fn record(&mut self, fate: Fate, now: Time, packet: Option<Link>) {
        if fate.rank() > self.fate.rank() {
            self.fate = fate;
            self.at = now;
            self.packet = packet;
        }
    }

    fn span(&self, end: Time) -> Summary {
        let span = |name: &str| Summary::of(self.to, name, self.asked_at, self.at);
        let reply = self.fate.verdict().map_or("answered", |verdict| &verdict.text);
        match &self.fate {
            Fate::Unsent => span("request not sent").failed(),
            Fate::Sent | Fate::Handled(None) => {
                Summary::of(self.to, "no answer", self.asked_at, end).failed()
            }
            #[cfg(feature = "real")]
            Fate::NotReached(_) => span("not reached").lost(),
            Fate::Lost(loss) => span(&loss_text(*loss)).lost(),
            Fate::Handled(_) if self.fate.is_yes() => span("yes, but no reply came").failed(),
            Fate::ReplyLost(_, loss) => span(&format!("{reply}, but {}", loss_text(*loss))).lost(),
            Fate::Late(_) if self.fate.is_yes() => span("yes, too late"),
            Fate::Late(_) => span(&format!("{reply}, too late")),
            Fate::Handled(_) | Fate::Answered(_) => span(reply),
        }
    }
}

/// Says why a packet did not arrive: `lost by the link`, `lost: receiver down`.
pub(crate) fn loss_text(loss: Loss) -> String {
    if loss == Loss::Lost { loss.to_string() } else { format!("lost: {loss}") }
}
