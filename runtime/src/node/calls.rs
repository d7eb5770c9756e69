//! The calls of clients that wait for the node's answer, and the sessions that the node gives out.
use std::{
    collections::HashMap,
    ops::Range,
    time::{Duration, Instant},
};

use synod_protocol::{Answer, Caller, ClientId, NodeId};
use synod_runtime_driver::Context;
use tokio::sync::oneshot;
use tonic::Status;

use crate::{
    proto::Session,
    store::{Reason, answers_a_read},
};

/// This number of calls may wait at one node. It has as many sessions for clients without one, and gives them out in turn.
pub(super) const MOST_CALLS: usize = 1_024;
pub(super) const PATIENCE: Duration = Duration::from_secs(10);
/// The node remembers the latest write of this many clients, and then starts over.
const MOST_CLIENTS: usize = 1 << 16;

/// A call on its way to the node.
pub(super) struct Ask {
    pub(super) session: Option<Session>,
    pub(super) request: String,
    pub(super) parent: Option<Context>,
    pub(super) reply: Reply,
}

/// `None` in place of an answer: there was none in time.
pub(super) type Reply = oneshot::Sender<Result<(Session, Option<Answer<String>>), Status>>;

pub(super) struct Calls {
    id: NodeId,
    disk: u64,
    /// The numbers that are reserved for sessions. Each goes once with each client, and `slot` names the next client.
    pub(super) numbers: Range<u64>,
    slot: u32,
    waiting: HashMap<Caller, (Instant, Reply)>,
    /// The number of each client's latest write that was answered here. The algorithms ignore an earlier one in silence.
    latest: HashMap<ClientId, u64>,
    pub(super) answered: u64,
}

/// A session as the metadata of an error.
pub(super) fn facts_of(session: Session) -> [(&'static str, String); 2] {
    [("client", session.client.to_string()), ("number", session.number.to_string())]
}

fn session_of(caller: Caller) -> Session {
    Session { client: caller.client.0, number: caller.number }
}

impl Calls {
    pub(super) fn new(id: NodeId, disk: u64, numbers: Range<u64>) -> Calls {
        Calls { id, disk, numbers, slot: 0, waiting: HashMap::new(), latest: HashMap::new(), answered: 0 }
    }

    /// Makes a session that no other call has or had. Its client is one of a fixed set, so that the replicated table of sessions stays
    /// small, and is above [`ClientId::of_node`], so that it never expires.
    ///
    /// Each disk has a set of its own, so a replaced disk need not know the numbers of the lost one. The first release gave out clients
    /// without bit 29.
    pub(super) fn open(&mut self) -> Session {
        let client = 0b111 << 29 | (self.disk as u32 & 0xfff) << 17 | self.id.0 << 10 | self.slot;
        let session = Session { client, number: self.numbers.start };
        self.slot = (self.slot + 1) % MOST_CALLS as u32;
        self.numbers.start += u64::from(self.slot == 0);
        session
    }

    /// One number lasts for more sessions than a turn of the event loop gives out.
    pub(super) fn needs_numbers(&self) -> bool {
        self.numbers.start + 1 >= self.numbers.end
    }

    /// Lets a call wait, or refuses it.
    pub(super) fn take(&mut self, session: Option<Session>, reply: Reply) -> Option<Caller> {
        let Session { client, number } = session.unwrap_or_else(|| self.open());
        let refusal = match number {
            0 => Status::invalid_argument("the calls of a session are numbered from 1"),
            _ if self.latest.get(&ClientId(client)).is_some_and(|latest| *latest > number) => {
                let why = "this session is outdated: its client has used a higher number, so the call takes no effect now, and the result \
                           of an earlier try is forgotten. Make a new call with a new session";
                Reason::SessionOutdated.status(why, facts_of(Session { client, number }))
            }
            _ if self.waiting.len() >= MOST_CALLS => {
                Status::resource_exhausted(format!("{MOST_CALLS} calls wait at this node; try again later"))
            }
            _ => {
                let caller = Caller { client: ClientId(client), number, via: self.id };
                // An earlier try of the same call ends without an answer.
                if let Some((_, earlier)) = self.waiting.insert(caller, (Instant::now(), reply)) {
                    let _ = earlier.send(Ok((session_of(caller), None)));
                }
                return Some(caller);
            }
        };
        let _ = reply.send(Err(refusal));
        None
    }

    pub(super) fn answer(&mut self, caller: Caller, answer: Answer<String>) -> bool {
        // Reads leave no mark in the replicated sessions, so an earlier call is still answered after them.
        if matches!(&answer, Answer::Done(json) if !answers_a_read(json)) {
            if self.latest.len() == MOST_CLIENTS {
                self.latest.clear();
            }
            let latest = self.latest.entry(caller.client).or_default();
            *latest = caller.number.max(*latest);
        }
        let Some((_, reply)) = self.waiting.remove(&caller) else { return false };
        self.answered += u64::from(matches!(answer, Answer::Done(_)));
        reply.send(Ok((session_of(caller), Some(answer)))).is_ok()
    }

    pub(super) fn fail(&mut self, caller: Caller, status: Status) {
        if let Some((_, reply)) = self.waiting.remove(&caller) {
            let _ = reply.send(Err(status));
        }
    }

    /// Ends the calls that took too long, and those whose clients have gone.
    pub(super) fn expire(&mut self) {
        let now = Instant::now();
        for (caller, (_, reply)) in
            self.waiting.extract_if(|_, (since, reply)| now - *since > PATIENCE || reply.is_closed())
        {
            let _ = reply.send(Ok((session_of(caller), None)));
        }
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }
}
