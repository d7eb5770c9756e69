//! The calls of clients that wait for the node's answer.
//!
//! `Backlog` estimates how long a new call would wait, so that the node can refuse one that would miss its
//! deadline.
use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::{Duration, Instant},
};

use synod_protocol::{Answer, Caller, ClientId, NodeId};
use tokio::sync::oneshot;
use tonic::Status;

use super::{
    backlog::Backlog,
    roles::Role,
    sessions::{self, Sessions},
    shedder::Shedder,
    traced_rpc::TracedRpc,
};
use crate::{
    client::{EXPECTED_WAIT, REFUSED_BY},
    error_reason::Reason,
    kv_json::answers_a_read,
    proto::Session,
};

/// The maximum number of calls that wait at one node. The node also has this many client ids, which it
/// assigns round-robin to calls that arrive without a session.
pub(super) const MAX_CALLS: usize = 1_024;
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// While fewer calls than this are waiting, the node admits every call. Its estimate of the wait may be
/// wrong, and these calls correct it.
const MIN_CALLS: usize = 32;
/// After an answer has come too late for its client, this threshold replaces `MIN_CALLS`, and grows back by
/// one each second. A jump back to `MIN_CALLS` would make a whole queue of calls late again.
const MIN_CALLS_IF_LATE: usize = 4;
/// The node remembers the latest write of this many clients, and then starts over.
const MAX_CLIENTS: usize = 1 << 16;
pub(super) const PUSHBACK: &str = "grpc-retry-pushback-ms";

/// A call on its way to the node.
pub(super) struct QueuedCall {
    pub(super) session: Option<Session>,
    pub(super) request: String,
    /// The client decodes the answer to the algorithm's own type.
    pub(super) is_typed: bool,
    /// The call asks for a read index, and has no request.
    pub(super) asks_for_read_index: bool,
    pub(super) role: Role,
    pub(super) traced: Option<TracedRpc>,
    pub(super) deadline: Option<Instant>,
    pub(super) reply: Reply,
}

/// The channel for a call's result. The answer is `None` after a timeout.
pub(super) type Reply = oneshot::Sender<Result<(Session, Option<Answer<String>>), Status>>;

pub(super) struct Calls {
    id: NodeId,
    pub(super) sessions: Sessions,
    /// Says which of the algorithm's coordinators this node reaches, if each client has a fixed one: its id
    /// modulo their number.
    pub(super) is_coordinator_up: Vec<bool>,
    waiting: HashMap<Caller, WaitingCall>,
    /// The number of each client's latest write that was answered here. The algorithms silently ignore an
    /// earlier one.
    latest_write: HashMap<ClientId, u64>,
    /// The calls that the algorithm has taken and not answered. Unlike `waiting`, this keeps those whose
    /// clients have gone.
    backlog: Backlog,
    /// Lets the gRPC server refuse calls by itself while the node is full.
    pub(super) shedder: Arc<Shedder>,
    last_late_answer: Option<Instant>,
    pub(super) answered: u64,
    /// The calls that were refused for overload, and those that were dropped because their clients had given
    /// up.
    pub(super) refused: u64,
    /// The number of calls whose clients had given up.
    pub(super) expired: u64,
}

struct WaitingCall {
    since: Instant,
    reply: Reply,
    is_typed: bool,
    /// A user's state machine says this of the request. For other algorithms, only the answer shows it.
    is_read: Option<bool>,
}

/// Returns the overload error for an attempt that the algorithm has not seen. It names its node, because an
/// older follower passes it on unchanged.
pub(super) fn overloaded(id: NodeId, why: &str, expected_wait: Option<Duration>) -> Status {
    let why = format!("this node is overloaded: {why}. This try has not taken effect; try again later");
    let wait = expected_wait.map(|wait| (EXPECTED_WAIT, wait.as_millis().to_string()));
    let metadata = wait.into_iter().chain([(REFUSED_BY, id.0.to_string())]);
    let status = Reason::Overloaded.status(why, metadata);
    with_pushback(status, expected_wait)
}

/// Tells a gRPC client with a retry policy when to try again.
pub(super) fn with_pushback(mut status: Status, expected_wait: Option<Duration>) -> Status {
    status.metadata_mut().insert(PUSHBACK, pushback_millis(expected_wait).into());
    status
}

/// A gRPC client adds no jitter to a pushback, so the node does.
pub(super) fn pushback_millis(expected_wait: Option<Duration>) -> u64 {
    let millis = expected_wait.map_or(200, |wait| wait.as_millis().clamp(20, 1_000) as u64);
    millis - RandomState::new().hash_one(0) % (millis / 2)
}

/// Formats a session as error metadata.
pub(super) fn session_metadata(session: Session) -> [(&'static str, String); 2] {
    [("client", session.client.to_string()), ("number", session.number.to_string())]
}

fn session_of(caller: Caller) -> Session {
    Session { client: caller.client.0, number: caller.number }
}

impl Calls {
    pub(super) fn new(id: NodeId, sessions: Sessions) -> Calls {
        let waiting = HashMap::new();
        let latest_write = HashMap::new();
        let backlog = Backlog::new(Instant::now());
        Calls {
            id,
            sessions,
            is_coordinator_up: Vec::new(),
            waiting,
            latest_write,
            backlog,
            shedder: Arc::default(),
            last_late_answer: None,
            answered: 0,
            refused: 0,
            expired: 0,
        }
    }

    /// Returns a new session. It skips those whose calls would wait for a coordinator that is down.
    pub(super) fn open(&mut self) -> Session {
        let is_read = false;
        let coordinators = self.is_coordinator_up.len();
        // The ids wrap around at most once, so two rounds meet every coordinator.
        for _ in 0..2 * coordinators {
            let session = self.sessions.open(is_read);
            if self.is_coordinator_up[session.client as usize % coordinators] {
                return session;
            }
        }
        self.sessions.open(is_read)
    }

    /// Returns whether more numbers must be reserved. One iteration of the event loop gives an id out at most
    /// twice. Each coordinator may make the node skip it once more.
    pub(super) fn needs_session_numbers(&self) -> bool {
        self.sessions.spare_numbers() <= 2 + self.is_coordinator_up.len() as u64
    }

    /// Admits a call, or refuses it.
    pub(super) fn admit(
        &mut self,
        session: Option<Session>,
        deadline: Option<Instant>,
        reply: Reply,
        now: Instant,
    ) -> Option<Caller> {
        let left = deadline
            .map_or(CALL_TIMEOUT, |deadline| deadline.saturating_duration_since(now).min(CALL_TIMEOUT));
        if left.is_zero() || reply.is_closed() {
            self.expired += 1;
            let _ = reply.send(Err(Reason::NoAnswer.status("the call's deadline passed in the queue", [])));
            return None;
        }

        let given = session.map(|session| self.caller(session));
        if let Some(refusal) =
            given.and_then(|it| self.session_refusal(it)).or_else(|| self.overload_refusal(given, left, now))
        {
            let _ = reply.send(Err(refusal));
            return None;
        }

        // A refused call uses up no session, or refusals would outdate the sessions of other calls.
        let session = session.unwrap_or_else(|| self.open());
        let caller = self.caller(session);
        self.backlog.on_admission(caller, now);
        // An earlier try of the same call ends without an answer.
        if let Some(earlier) =
            self.waiting.insert(caller, WaitingCall { since: now, reply, is_typed: false, is_read: None })
        {
            let _ = earlier.reply.send(Ok((session, None)));
        }
        self.shedder.set_open_calls(self.waiting.len());
        Some(caller)
    }

    pub(super) fn describe(&mut self, caller: Caller, is_typed: bool, is_read: Option<bool>) {
        if let Some(call) = self.waiting.get_mut(&caller) {
            call.is_typed = is_typed;
            call.is_read = is_read;
        }
    }

    pub(super) fn is_typed(&self, caller: Caller) -> bool {
        self.waiting.get(&caller).is_some_and(|call| call.is_typed)
    }

    fn caller(&self, Session { client, number }: Session) -> Caller {
        Caller { client: ClientId(client), number, via: self.id }
    }

    fn session_refusal(&self, caller: Caller) -> Option<Status> {
        if caller.number == 0 {
            return Some(Status::invalid_argument("the calls of a session are numbered from 1"));
        }
        let why = "this session is outdated: its client has used a higher number, so the call takes no effect now, and the result \
                   of an earlier try is forgotten. Make a new call with a new session";
        let is_outdated =
            self.latest_write.get(&caller.client).is_some_and(|latest_write| *latest_write > caller.number);
        is_outdated.then(|| Reason::SessionOutdated.status(why, session_metadata(session_of(caller))))
    }

    /// Refuses a call if too many are open, or if it would wait for more than half of the time that it has
    /// `left`. The other half is the margin for errors of the estimate.
    fn overload_refusal(&mut self, caller: Option<Caller>, left: Duration, now: Instant) -> Option<Status> {
        let expected_wait = self.backlog.expected_wait(now);
        let regained = |then: Instant| MIN_CALLS_IF_LATE + (now - then).as_secs() as usize;
        let min = self.last_late_answer.map_or(MIN_CALLS, regained).min(MIN_CALLS);
        let is_full = self.waiting.len() >= MAX_CALLS;
        let why = match expected_wait {
            _ if is_full => format!("{MAX_CALLS} calls wait"),
            _ if self.waiting.len() < min => return None,
            // A retry of an open call adds no work, and has waited already.
            _ if caller.is_some_and(|caller| self.backlog.contains(caller)) => return None,
            Some(wait) if wait > left / 2 => {
                format!("the call would wait for {} of its {} ms", wait.as_millis(), left.as_millis())
            }
            _ => return None,
        };

        self.refused += 1;
        self.backlog.on_refusal();
        let refusal = overloaded(self.id, &why, expected_wait);
        // Only this refusal holds for every call, whatever its session and its deadline, so the gRPC server
        // may repeat it by itself.
        if is_full {
            self.shedder.cache_refusal(&refusal, expected_wait);
        }
        Some(refusal)
    }

    /// Passes the algorithm's answer on, and returns whether the client was still waiting.
    pub(super) fn answer(&mut self, caller: Caller, answer: Answer<String>, now: Instant) -> bool {
        let call = self.waiting.get(&caller);
        let is_read = if sessions::is_for_reads(caller.client) {
            Some(true)
        } else {
            call.and_then(|call| call.is_read)
        };
        let is_awaited = call.is_some_and(|call| !call.reply.is_closed());
        if !is_awaited && matches!(answer, Answer::Done(_)) && self.backlog.contains(caller) {
            self.last_late_answer = Some(now);
        }

        let is_write =
            matches!(&answer, Answer::Done(json) if !is_read.unwrap_or_else(|| answers_a_read(json)));
        self.backlog.on_answer(caller, is_write, now);
        // Reads leave no mark in the replicated sessions, so an earlier call is still answered after them.
        if is_write {
            if self.latest_write.len() == MAX_CLIENTS {
                self.latest_write.clear();
            }
            let latest_write = self.latest_write.entry(caller.client).or_default();
            *latest_write = caller.number.max(*latest_write);
        }

        let Some(reply) = self.close(caller) else { return false };
        self.answered += u64::from(matches!(answer, Answer::Done(_)));
        reply.send(Ok((session_of(caller), Some(answer)))).is_ok()
    }

    pub(super) fn fail(&mut self, caller: Caller, status: Status, now: Instant) {
        let is_write = false;
        self.backlog.on_answer(caller, is_write, now);
        if let Some(reply) = self.close(caller) {
            let _ = reply.send(Err(status));
        }
    }

    fn close(&mut self, caller: Caller) -> Option<Reply> {
        let WaitingCall { reply, .. } = self.waiting.remove(&caller)?;
        self.shedder.set_open_calls(self.waiting.len());
        Some(reply)
    }

    /// Ends the calls that took too long, and those whose clients have gone.
    pub(super) fn expire(&mut self, now: Instant) {
        self.backlog.forget_older_than(CALL_TIMEOUT, now);
        for (caller, WaitingCall { reply, .. }) in
            self.waiting.extract_if(|_, call| now - call.since > CALL_TIMEOUT || call.reply.is_closed())
        {
            let _ = reply.send(Ok((session_of(caller), None)));
        }
        self.shedder.set_open_calls(self.waiting.len());
        self.shedder.clear_refusal();
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }
}

#[cfg(test)]
mod tests;
