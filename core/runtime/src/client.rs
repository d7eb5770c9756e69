//! `Connections`, the core of both `Client` and `TypedClient`. It finds the leader of a cluster, and repeats
//! a call under its session until it is answered, so that it takes effect once.
//!
//! A session is a client id and a call number, by which the cluster recognizes a retry. A higher number of
//! the same client *outdates* it.
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};

use prost::Message;
use synod_protocol::NodeId;
use thiserror::Error;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tonic::{
    Code, Request, Response, Status,
    metadata::{AsciiMetadataValue, BinaryMetadataValue},
    service::{Interceptor, interceptor::InterceptedService},
};
use tonic_types::StatusExt;

use crate::{
    Config, Error,
    error::{other_cluster, reason},
    error_reason::Reason,
    markers::OTHER_CLUSTER,
    proto::{self, Session, admin_client::AdminClient, calls_client::CallsClient},
    tls::{self, Tls},
};

mod blocking;
pub use blocking::Client;
mod typed;
pub use typed::{CommandError, TypedClient};
pub(crate) use typed::{DEFAULT_TIMEOUT, MAX_TIMEOUT};
mod discovery;
pub use discovery::Discovery;
mod operation;
pub use operation::{Operation, Outcome};
use operation::{Purpose, attempt_once};
mod pacing;
use pacing::Pacing;
mod spans;
use spans::{CallSpan, CallTrace, TraceHeaders};

/// The timeout of one attempt, after which the client tries the next node. Each expiry doubles the timeout
/// for that node, so that a long request gets through a slow link.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
/// Before a change of members, the leader waits at most this long for the nodes to answer.
pub(crate) const MAX_PROBE_TIMEOUT: Duration = Duration::from_secs(4);
/// This is the failure of a node that is slow or frozen. A node that is down refuses the connection instead.
const NO_ANSWER: &str = "it does not answer";
/// The deadline that an attempt carries is this much later than its end, so that the client's own timer ends
/// the attempt.
const DEADLINE_MARGIN: Duration = Duration::from_millis(20);

/// A call names its cluster in this metadata.
pub(crate) const CLUSTER: &str = "synod-cluster";
/// A follower does not forward a call in which this metadata is `NEVER`, so that the client learns the
/// leader.
pub(crate) const FORWARD: &str = "synod-forward";
pub(crate) const NEVER: &str = "never";
/// A change of members with this metadata is made even if it leaves no live majority.
pub(crate) const FORCE: &str = "synod-force";
/// A call with this metadata is a command, and its client also takes an answer that JSON cannot express.
pub(crate) const TYPED_CLIENT: &str = "synod-typed";
/// A call with this metadata has no request. Its answer is the position up to which a replica must apply the
/// log for a linearizable read.
pub(crate) const READ_INDEX: &str = "synod-read-index";
/// An attempt says in this metadata for how many milliseconds its call has lasted, so that a node can tell
/// which election the call has waited for.
pub(crate) const WAITED_MS: &str = "synod-waited-ms";
/// `Open` gives a session back in this metadata, when its call has been answered.
pub(crate) const FINISHED: &str = "synod-finished-bin";
/// The response to `Open` names the leader and its address in this metadata.
pub(crate) const LEADER: &str = "synod-leader";
pub(crate) const LEADER_ADDRESS: &str = "synod-leader-address";
/// The response to `Open` has this metadata if only this node would recognise a retry.
pub(crate) const LOCAL_SESSION: &str = "synod-local-session";
/// The response to `Open` has this metadata if another cluster of the same name answers at the addresses of
/// these peers.
pub(crate) const OTHER_CLUSTER_AT: &str = "synod-other-cluster-at";
/// A node has this metadata in its errors while `begin_with_all` makes it wait.
pub(crate) const NOT_BEGUN: &str = "synod-not-begun";
/// An overload error has this metadata if the node is still answering other calls.
pub(crate) const EXPECTED_WAIT: &str = "expected_wait_ms";
/// An overload error names the refusing node in this metadata.
pub(crate) const REFUSED_BY: &str = "node_id";

/// Adds the name of the cluster to each call. Another cluster may listen at the addresses of the config.
#[derive(Clone)]
struct CallMetadata {
    cluster: AsciiMetadataValue,
    /// Whether the client follows redirects itself, so that no follower forwards its calls.
    follows_leader: bool,
    /// Whether a change of members is made even if it leaves no live majority.
    forces: bool,
    /// Whether the calls are those of a `TypedClient`.
    is_typed: bool,
    /// The node refuses a call at once if it cannot answer within this time.
    timeout: Option<Duration>,
    trace: TraceHeaders,
}

impl Interceptor for CallMetadata {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        request.metadata_mut().insert(CLUSTER, self.cluster.clone());
        if self.follows_leader {
            request.metadata_mut().insert(FORWARD, AsciiMetadataValue::from_static(NEVER));
        }
        if self.forces {
            request.metadata_mut().insert(FORCE, AsciiMetadataValue::from_static("true"));
        }
        if self.is_typed {
            request.metadata_mut().insert(TYPED_CLIENT, AsciiMetadataValue::from_static("true"));
        }
        if let Some(timeout) = self.timeout {
            request.set_timeout(timeout);
        }
        self.trace.add_to(request.metadata_mut());
        Ok(request)
    }
}

type Channel = InterceptedService<tonic::transport::Channel, CallMetadata>;

/// Why a call has no outcome. Only after [`Unknown`](CallError::Unknown) may it have taken effect.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum CallError {
    /// The call has not taken effect. That is the caller's fault.
    #[error("{0}")]
    Refused(String),
    /// The cluster has too many calls, and this one has not taken effect. It may succeed later. The text has
    /// a line for each node that was tried.
    #[error("the cluster is overloaded, and the call has not taken effect; try again later{0}")]
    Overloaded(String),
    /// No node could be reached, so the call was not made.
    #[error("no node is reachable; is the cluster up, and is this its config?{0}")]
    Unreachable(String),
    /// The call may have taken effect, or may still do so. The text has a line for each node that was tried.
    #[error("the cluster has not answered in time, and the call may or may not take effect. {0}")]
    Unknown(String),
}

/// One address of a node, and the channel to it.
#[derive(Clone)]
struct Target {
    id: NodeId,
    address: String,
    channel: tonic::transport::Channel,
}

/// The connections to all nodes. They are opened when they are needed.
#[derive(Clone)]
pub(crate) struct Connections {
    /// The nodes of the config come first, and then the leaders that redirects have named.
    channels: Vec<Target>,
    metadata: CallMetadata,
    config: Arc<Config>,
    tls: Option<Tls>,
    /// The index of the node that is asked first.
    next: usize,
    /// Whether the client uses only that node.
    is_pinned: bool,
    /// The backoff and the retry budget, which decide the pause between two attempts.
    pacing: Pacing,
    /// The indices of the nodes whose reported failure in the last `retry` was a timeout.
    silent_nodes: BTreeSet<usize>,
    /// The value of `OTHER_CLUSTER_AT` that came with the last session.
    other_cluster_at: Option<String>,
    /// The next call gives this session back.
    finished: Option<Session>,
}

impl Connections {
    /// Must be called inside a tokio runtime.
    #[cfg(unix)]
    pub(crate) fn new(config: &Config) -> Result<Connections, Error> {
        Connections::to(config, None)
    }

    /// Prepares the connections. With `only`, the client is pinned to that node.
    pub(crate) fn to(config: &Config, only: Option<NodeId>) -> Result<Connections, Error> {
        only.map(|id| config.require(id)).transpose()?;
        let tls = Tls::of_client(config)?;
        Connections::with_tls(config, only, tls)
    }

    fn with_tls(config: &Config, only: Option<NodeId>, tls: Option<Tls>) -> Result<Connections, Error> {
        let cluster = &config.name;
        let name =
            cluster.parse().map_err(|_| Error::Setup(format!("{cluster:?} is not a valid cluster name")))?;
        let metadata = CallMetadata {
            cluster: name,
            follows_leader: only.is_none(),
            forces: false,
            is_typed: false,
            timeout: None,
            trace: TraceHeaders::default(),
        };

        let mut connections = Connections {
            channels: Vec::new(),
            metadata,
            config: Arc::new(config.clone()),
            tls,
            next: config.nodes.iter().position(|node| Some(node.id) == only).unwrap_or(0),
            is_pinned: only.is_some(),
            pacing: Pacing::new(),
            silent_nodes: BTreeSet::new(),
            other_cluster_at: None,
            finished: None,
        };

        for node in &config.nodes {
            connections.add(node.id, &node.address)?;
        }
        Ok(connections)
    }

    fn add(&mut self, id: NodeId, address: &str) -> Result<(), Error> {
        if !self.channels.iter().any(|it| it.id == id && it.address == address) {
            let endpoint = tls::endpoint(&self.config, self.tls.as_ref(), id, address)?;
            let channel = endpoint.connect_lazy();
            self.channels.push(Target { id, address: address.to_owned(), channel });
        }
        Ok(())
    }

    fn index_of(&self, id: NodeId) -> Option<usize> {
        self.channels.iter().position(|it| it.id == id)
    }

    /// Returns the index of the leader that a redirect names. The leader may have joined or moved since the
    /// config was written, or the config may have the only address that works from here. So the redirect's
    /// address is used once the config's has been tried.
    fn find_leader(
        &mut self,
        id: Option<&str>,
        address: Option<&str>,
        tries: &BTreeMap<usize, u32>,
    ) -> Option<usize> {
        let id = NodeId(id?.parse().ok()?);
        if let Some(address) = address
            && self.index_of(id).is_none_or(|index| tries.contains_key(&index))
        {
            self.add(id, address).ok()?;
        }
        (0..self.channels.len())
            .filter(|index| self.channels[*index].id == id)
            .min_by_key(|index| tries.get(index))
    }

    /// Returns a channel for a call that has neither a deadline nor a trace.
    fn channel(&self, index: usize) -> Channel {
        InterceptedService::new(self.channels[index].channel.clone(), self.metadata.clone())
    }

    /// Makes the next call start at the node with this index, modulo the number of nodes.
    pub(crate) fn start_next_at(&mut self, index: usize) {
        self.next = index % self.channels.len();
    }

    pub(crate) async fn statuses(&self) -> Vec<Result<proto::StatusResponse, String>> {
        self.status_responses().await.into_iter().map(|response| response.map(Response::into_inner)).collect()
    }

    async fn status_responses(&self) -> Vec<Result<Response<proto::StatusResponse>, String>> {
        let ask = |index| {
            let mut admin = AdminClient::new(self.channel(index));
            tokio::spawn(async move { timeout(ATTEMPT_TIMEOUT, admin.status(proto::StatusRequest {})).await })
        };
        let mut statuses = Vec::new();
        let asked: Vec<_> = (0..self.config.nodes.len()).map(ask).collect();
        for (asked, node) in asked.into_iter().zip(&self.config.nodes) {
            statuses.push(match asked.await {
                // A node of the first release does not compare the names.
                Ok(Ok(Ok(status))) if status.get_ref().cluster != self.config.name => {
                    Err(other_cluster(&status.get_ref().cluster, &self.config.name))
                }
                // A replacement may have taken over the address.
                Ok(Ok(Ok(status))) if status.get_ref().id != node.id.0 => {
                    Err(format!("n{} answers at its address", status.get_ref().id))
                }
                Ok(Ok(answer)) => answer.map_err(|status| reason(&status)),
                _ => Err(NO_ANSWER.to_owned()),
            });
        }
        statuses
    }

    pub(crate) async fn describe(&self, id: NodeId) -> Option<proto::Description> {
        let mut admin = AdminClient::new(self.channel(self.index_of(id)?));
        let answer = timeout(ATTEMPT_TIMEOUT, admin.describe(proto::StatusRequest {})).await;
        Some(answer.ok()?.ok()?.into_inner())
    }

    #[cfg(unix)]
    pub(crate) async fn call(
        &mut self,
        session: Session,
        operation: &Operation,
        deadline: Instant,
    ) -> Result<Outcome, CallError> {
        let attempt = |channel, _| attempt_once(channel, Some(session), operation.clone());
        let (span, trace) = CallSpan::begin(operation.name());
        let outcome = self.retry(&trace, deadline, ATTEMPT_TIMEOUT, operation.purpose(), attempt).await;
        span.end(&outcome);
        outcome.inspect(|_| self.pacing.on_success())
    }

    /// Makes a call under a session that the cluster gives out.
    async fn call_in_new_session<T, F: Future<Output = Result<T, Status>>>(
        &mut self,
        trace: &CallTrace,
        deadline: Instant,
        first_timeout: Duration,
        purpose: Purpose,
        attempt: impl Fn(Channel, Session) -> F,
    ) -> Result<T, CallError> {
        let opened = self.open_session(trace, deadline).await?;
        // A redirect leaves open whether a write took effect. A write that goes straight to the leader can be
        // refused for certain.
        let header = |name| opened.metadata().get(name)?.to_str().ok();
        self.other_cluster_at = header(OTHER_CLUSTER_AT).map(str::to_owned);
        if purpose == Purpose::Write
            && !self.is_pinned
            && let Some(index) = self.find_leader(header(LEADER), header(LEADER_ADDRESS), &BTreeMap::new())
        {
            self.start_next_at(index);
        }

        let was_pinned = self.is_pinned;
        self.is_pinned |= header(LOCAL_SESSION).is_some();
        let session = &Mutex::new(opened.into_inner());
        let attempt = &attempt;
        let attempt = |channel: Channel, may_start_over| async move {
            // A node reuses a small set of client ids, so a busy one may have outdated this session during
            // the backoff. Nothing has taken effect yet, so a new session is safe.
            if may_start_over {
                let opened = open(channel.clone(), None).await?.into_inner();
                *session.lock().expect("only this call has the lock") = opened;
            }
            let session = *session.lock().expect("only this call has the lock");
            attempt(channel, session).await
        };

        let outcome = self.retry(trace, deadline, first_timeout, purpose, attempt).await;
        self.is_pinned = was_pinned;
        outcome.inspect(|_| self.pacing.on_success())
    }

    /// Any node can issue a session. So a command-line client gives up early if all refuse the connection,
    /// but waits for one that may be slow. A typed client is part of a program that may start before its
    /// nodes, and waits for its whole timeout.
    async fn open_session(
        &mut self,
        trace: &CallTrace,
        deadline: Instant,
    ) -> Result<Response<Session>, CallError> {
        let finished = self.finished.take();
        let attempt = |channel, _| open(channel, finished);
        let after_one_round = Instant::now() + ATTEMPT_TIMEOUT * self.channels.len() as u32;
        let early_deadline = if self.metadata.is_typed { deadline } else { deadline.min(after_one_round) };
        let mut opened = self.retry(trace, early_deadline, ATTEMPT_TIMEOUT, Purpose::Session, attempt).await;
        if early_deadline < deadline
            && matches!(&opened, Err(CallError::Unknown(_)))
            && !self.silent_nodes.is_empty()
        {
            opened = self.retry(trace, deadline, 2 * ATTEMPT_TIMEOUT, Purpose::Session, attempt).await;
        }
        opened.map_err(|error| match error {
            CallError::Unknown(failures) => CallError::Unreachable(failures),
            other => other,
        })
    }

    /// Retries until the deadline. An argument of `attempt` says whether the call may start over, which it
    /// may if the last attempt was refused for overload and none has taken effect.
    async fn retry<T, F: Future<Output = Result<T, Status>>>(
        &mut self,
        trace: &CallTrace,
        deadline: Instant,
        first_timeout: Duration,
        purpose: Purpose,
        attempt: impl Fn(Channel, bool) -> F,
    ) -> Result<T, CallError> {
        // Keep each node's most informative failure for the error message.
        let mut failures = BTreeMap::new();
        let mut of_other_cluster = BTreeSet::new();
        let mut timeouts = BTreeMap::new();
        let mut tries = BTreeMap::new();
        let mut was_redirected = false;
        let mut may_have_written = false;
        let mut may_start_over = false;
        self.pacing.begin_call();
        self.silent_nodes.clear();
        while let Some(left) = deadline.checked_duration_since(Instant::now()).filter(|left| !left.is_zero())
        {
            let Target { id, address, channel } = &self.channels[self.next];
            let time = left.min(*timeouts.get(&self.next).unwrap_or(&first_timeout));
            let (span, headers) =
                trace.attempt(*id, address, if purpose == Purpose::Session { " (session)" } else { "" });
            let metadata = CallMetadata {
                timeout: Some(time + DEADLINE_MARGIN),
                trace: headers,
                ..self.metadata.clone()
            };
            let channel = InterceptedService::new(channel.clone(), metadata);
            let (status, has_timed_out) = match timeout(time, attempt(channel, may_start_over)).await {
                Ok(Ok(answer)) => {
                    span.end(None);
                    return Ok(answer);
                }
                Ok(Err(status)) => (status, false),
                Err(_) => {
                    timeouts.insert(self.next, 2 * time);
                    (Status::deadline_exceeded(NO_ANSWER), true)
                }
            };
            span.end(Some(&status));
            if let Some(error) = final_error(address, &status, may_have_written) {
                return Err(error);
            }
            // A single node of another cluster counts as down. An earlier attempt may have reached the right
            // node at its address.
            if !failures.contains_key(&self.next) && status.message().starts_with(OTHER_CLUSTER) {
                of_other_cluster.insert(self.next);
            }
            if of_other_cluster.len() == if self.is_pinned { 1 } else { self.channels.len() } {
                return Err(CallError::Refused(format!("{address}: {}", reason(&status))));
            }
            // An attempt that the call's deadline cut short must not hide the node's earlier answer.
            let was_cut_short = time < ATTEMPT_TIMEOUT && status.code() == Code::DeadlineExceeded;
            if !was_cut_short || !failures.contains_key(&self.next) {
                failures.insert(self.next, format!("{address}: {}", reason(&status)));
                if has_timed_out {
                    self.silent_nodes.insert(self.next);
                } else {
                    self.silent_nodes.remove(&self.next);
                }
            }

            // A follower says `LeaderOverloaded` if the leader has refused a call that it forwarded.
            let cause = Reason::of(&status);
            let is_overload = matches!(cause, Some(Reason::Overloaded | Reason::LeaderOverloaded));
            let details = status.get_details_error_info().map(|info| info.metadata).unwrap_or_default();
            // Only an overload refusal by the node that was asked proves that nothing was written. A follower
            // of an earlier release relays the leader's refusal unchanged, although it may have logged the
            // call itself while it led.
            let was_forwarded = self.is_pinned && details.get(REFUSED_BY) != Some(&id.0.to_string());
            may_have_written |=
                purpose == Purpose::Write && (cause != Some(Reason::Overloaded) || was_forwarded);
            may_start_over = is_overload && !may_have_written;
            *tries.entry(self.next).or_default() += 1;
            let detail = |name| details.get(name).map(String::as_str);
            let leader = if self.is_pinned {
                None
            } else {
                self.find_leader(detail("leader_id"), detail("leader_address"), &tries)
            };
            // Stay with an overloaded node that reports an expected wait, because it still answers calls.
            // Otherwise try the leader that it names, or the next node.
            if !self.is_pinned && !details.contains_key(EXPECTED_WAIT) {
                self.start_next_at(leader.unwrap_or(self.next + 1));
            }
            if is_overload {
                let wait = self.pacing.overload_delay();
                // A last attempt that the deadline cuts short would turn a certain refusal into an unknown
                // outcome.
                if Instant::now() + wait + DEADLINE_MARGIN >= deadline {
                    break;
                }
                sleep(wait).await;
            } else if leader.is_none() || was_redirected {
                // Two nodes may name each other for a while.
                sleep_until(deadline.min(Instant::now() + self.pacing.leader_search_delay())).await;
            }
            was_redirected = leader.is_some();
        }
        let failures: String = failures.values().map(|line| format!("\n  {line}")).collect();
        Err(if may_start_over { CallError::Overloaded(failures) } else { CallError::Unknown(failures) })
    }
}

async fn open(channel: Channel, finished: Option<Session>) -> Result<Response<Session>, Status> {
    let mut request = Request::new(proto::OpenRequest {});
    if let Some(session) = finished {
        request
            .metadata_mut()
            .insert_bin(FINISHED, BinaryMetadataValue::from_bytes(&session.encode_to_vec()));
    }
    CallsClient::new(channel).open(request).await
}

/// Returns an error if no retry can help. `may_have_written` says whether an earlier attempt may have taken
/// effect.
fn final_error(address: &str, status: &Status, may_have_written: bool) -> Option<CallError> {
    use Reason::{
        KeyCollides, NoLiveMajority, NotAnOperator, RequestTooLong, SessionExpired, SessionOutdated,
        StoreFull, StoreLimit, UnknownRequest, ValueTooLong,
    };
    let unknown = || Some(CallError::Unknown(format!("\n  {address}: {}", reason(status))));
    match (status.code(), Reason::of(status)) {
        (_, Some(SessionOutdated)) => unknown(),
        // A node gives these refusals without knowing the result of an earlier attempt. For example, it has
        // dropped the session (`SessionExpired`), or applies its own size limit (`StoreLimit`). The store's
        // refusals, such as `StoreFull`, are that result.
        (Code::Unimplemented, _)
        | (_, Some(SessionExpired | NoLiveMajority | StoreLimit | UnknownRequest))
            if may_have_written =>
        {
            unknown()
        }
        (Code::Unimplemented, _) if status.message().is_empty() => {
            Some(CallError::Refused(format!("{address} has no such call; upgrade all nodes")))
        }
        (_, Some(NotAnOperator))
        | (Code::InvalidArgument | Code::Unimplemented | Code::Aborted | Code::OutOfRange, _)
        | (_, Some(RequestTooLong | StoreFull | ValueTooLong | KeyCollides | NoLiveMajority | StoreLimit)) => {
            Some(CallError::Refused(reason(status)))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_says_that_nothing_changed_only_if_no_earlier_try_can_have_written() {
        let is_refused = |status: &Status, may_have_written| {
            matches!(final_error("n1", status, may_have_written).expect("it is final"), CallError::Refused(_))
        };
        let [no_majority, expired, new_command, full] =
            [Reason::NoLiveMajority, Reason::SessionExpired, Reason::UnknownRequest, Reason::StoreFull]
                .map(|it| it.status("no", []));
        for status in [no_majority, expired, new_command, Status::unimplemented("")] {
            assert!(is_refused(&status, false) && !is_refused(&status, true), "{status:?}");
        }
        assert!(is_refused(&full, true));
    }
}
