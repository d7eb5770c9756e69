//! A client of a cluster. It finds the leader, and repeats a call under its session until it is answered, so that it takes effect once.
use std::time::Duration;

use synod_protocol::NodeId;
use thiserror::Error;
use tokio::{
    runtime::Runtime,
    time::{Instant, sleep, timeout},
};
use tonic::{
    Code, Request, Response, Status,
    metadata::AsciiMetadataValue,
    service::{Interceptor, interceptor::InterceptedService},
};
use tonic_types::StatusExt;

use crate::{
    Config, Error, certs,
    error::{printable, reason},
    proto::{self, Session, admin_client::AdminClient, calls_client::CallsClient, kv_client::KvClient},
    store::Reason,
    tls::{self, Tls},
};

/// A node gets this long for a try. Then the next node is asked.
const TRY: Duration = Duration::from_secs(1);
/// The client waits so long before it asks a node that nobody has named as the leader.
const PAUSE: Duration = Duration::from_millis(20);

/// A call names its cluster in this metadata.
pub(crate) const CLUSTER: &str = "synod-cluster";
/// A call with this metadata is not forwarded, so that its client learns the leader.
pub(crate) const FORWARD: &str = "synod-forward";
pub(crate) const NEVER: &str = "never";
const OTHER_CLUSTER: &str = "this node is of another cluster";

pub(crate) fn other_cluster(its: &str, meant: &str) -> String {
    printable(&format!("{OTHER_CLUSTER}: {its}, and not {meant}; check the client's config"))
}

/// Adds the name of the cluster to each call. Another cluster may listen at the addresses of the config.
#[derive(Clone)]
struct Named {
    cluster: AsciiMetadataValue,
    follows_leader: bool,
}

impl Interceptor for Named {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        request.metadata_mut().insert(CLUSTER, self.cluster.clone());
        if self.follows_leader {
            request.metadata_mut().insert(FORWARD, AsciiMetadataValue::from_static(NEVER));
        }
        Ok(request)
    }
}

type Channel = InterceptedService<tonic::transport::Channel, Named>;

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Operation {
    Get {
        key: String,
    },
    Put {
        key: String,
        value: String,
    },
    Append {
        key: String,
        value: String,
    },
    Delete {
        key: String,
    },
    CompareAndSet {
        key: String,
        expected: String,
        value: String,
    },
    Members {
        voters: Vec<u32>,
        learners: Vec<u32>,
    },
    Transfer {
        to: u32,
    },
    /// A request of any algorithm, in JSON.
    Call(String),
    /// Puts the value if the key holds nothing. The outcome is [`Outcome::Set`].
    PutIfAbsent {
        key: String,
        value: String,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Done,
    Value(Option<String>),
    Set(bool),
    Json(String),
}

#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum CallError {
    /// The caller's fault. The call has not taken effect.
    #[error("{0}")]
    Refused(String),
    /// No node could be reached, so the call was not made.
    #[error("no node is reached; is the cluster up, and is this its config?{0}")]
    Unreachable(String),
    #[error("the cluster has not answered in time, and the call may or may not take effect. {0}")]
    Unknown(String),
}

/// The connections to all nodes. They are opened when they are needed.
#[derive(Clone)]
pub(crate) struct Connections {
    /// Node 1 comes first.
    channels: Vec<(String, Channel)>,
    cluster: String,
    /// The place of the node that is asked first.
    next: usize,
    /// No other node than that one is asked.
    stays: bool,
}

impl Connections {
    /// It must be called inside a runtime.
    pub(crate) fn new(config: &Config) -> Result<Connections, Error> {
        Connections::to(config, None)
    }

    fn to(config: &Config, only: Option<NodeId>) -> Result<Connections, Error> {
        if let Some(id) = only.filter(|id| config.member(*id).is_none()) {
            let nodes = config.nodes.len();
            return Err(Error::Setup(format!("the config has no node {}: its ids are 1 to {nodes}", id.0)));
        }
        let tls = Tls::read(config, certs::CLIENT)?;
        let cluster = config.name.clone();
        let name =
            cluster.parse().map_err(|_| Error::Setup(format!("{cluster:?} is no name of a cluster")))?;
        let named = Named { cluster: name, follows_leader: only.is_none() };
        let channel = |node: &crate::Member| {
            let channel = tls::endpoint(config, tls.as_ref(), node.id, &node.address)?.connect_lazy();
            Ok((node.address.clone(), InterceptedService::new(channel, named.clone())))
        };
        let channels = config.nodes.iter().map(channel).collect::<Result<_, Error>>()?;
        Ok(Connections {
            channels,
            cluster,
            next: only.map_or(0, |id| id.0 as usize - 1),
            stays: only.is_some(),
        })
    }

    /// The next call goes to this node first, counted from 0 and in a circle.
    pub(crate) fn turn_to(&mut self, place: usize) {
        self.next = place % self.channels.len();
    }

    pub(crate) async fn statuses(&self) -> Vec<Result<proto::StatusResponse, String>> {
        let ask = |(_, channel): &(String, Channel)| {
            let mut admin = AdminClient::new(channel.clone());
            tokio::spawn(async move { timeout(TRY, admin.status(proto::StatusRequest {})).await })
        };
        let mut statuses = Vec::new();
        for asked in self.channels.iter().map(ask).collect::<Vec<_>>() {
            statuses.push(match asked.await {
                // A node of the first release does not compare the names.
                Ok(Ok(Ok(status))) if status.get_ref().cluster != self.cluster => {
                    Err(other_cluster(&status.get_ref().cluster, &self.cluster))
                }
                Ok(Ok(answer)) => answer.map(Response::into_inner).map_err(|status| reason(&status)),
                _ => Err("it does not answer".to_owned()),
            });
        }
        statuses
    }

    pub(crate) async fn call(
        &mut self,
        session: Session,
        operation: &Operation,
        deadline: Instant,
    ) -> Result<Outcome, CallError> {
        let may_write = !matches!(operation, Operation::Get { .. });
        self.retry(deadline, may_write, |channel| once(channel, Some(session), operation.clone())).await
    }

    /// Any node gives out a session, so a cluster in which none does so soon is not there.
    async fn open(&mut self, deadline: Instant) -> Result<Session, CallError> {
        let open =
            |channel| async { Ok(CallsClient::new(channel).open(proto::OpenRequest {}).await?.into_inner()) };
        let soon = deadline.min(Instant::now() + TRY * self.channels.len() as u32);
        self.retry(soon, false, open).await.map_err(|error| match error {
            CallError::Unknown(heard) => CallError::Unreachable(heard),
            other => other,
        })
    }

    async fn retry<T, F: Future<Output = Result<T, Status>>>(
        &mut self,
        deadline: Instant,
        may_write: bool,
        attempt: impl Fn(Channel) -> F,
    ) -> Result<T, CallError> {
        // The best news of each node is kept for the error.
        let mut heard: Vec<Option<String>> = vec![None; self.channels.len()];
        let mut is_stranger = vec![false; self.channels.len()];
        let mut was_redirected = false;
        while let Some(left) = deadline.checked_duration_since(Instant::now()) {
            let (address, channel) = &self.channels[self.next];
            let status = match timeout(TRY.min(left), attempt(channel.clone())).await {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(status)) => status,
                Err(_) => Status::deadline_exceeded("it does not answer"),
            };
            let may_have_written = may_write && heard.iter().any(Option::is_some);
            if let Some(error) = is_final(address, &status, may_have_written) {
                return Err(error);
            }
            // One stranger among the nodes is like a node that is down. An earlier try may have reached the right node at its address.
            is_stranger[self.next] |=
                heard[self.next].is_none() && status.message().starts_with(OTHER_CLUSTER);
            if is_stranger.iter().all(|it| *it) || (self.stays && is_stranger[self.next]) {
                return Err(CallError::Refused(format!("{address}: {}", reason(&status))));
            }
            heard[self.next] = Some(format!("{address}: {}", reason(&status)));
            if self.stays {
                sleep(PAUSE).await;
                continue;
            }
            let leader = status
                .get_details_error_info()
                .and_then(|info| info.metadata.get("leader_id")?.parse::<usize>().ok());
            self.turn_to(leader.map_or(self.next + 1, |id| id.saturating_sub(1)));
            // Two nodes may name each other for a while.
            if leader.is_none() || was_redirected {
                sleep(PAUSE).await;
            }
            was_redirected = leader.is_some();
        }
        Err(CallError::Unknown(heard.into_iter().flatten().map(|line| format!("\n  {line}")).collect()))
    }
}

/// The error of a call that no further try can help. `may_have_written`: an earlier try may have taken effect.
fn is_final(address: &str, status: &Status, may_have_written: bool) -> Option<CallError> {
    use Reason::{
        KeyCollides, NotUpgraded, RequestTooLong, SessionExpired, SessionOutdated, StoreFull, ValueTooLong,
    };
    let unknown = || Some(CallError::Unknown(format!("\n  {address}: {}", reason(status))));
    match (status.code(), Reason::of(status)) {
        (_, Some(SessionOutdated)) => unknown(),
        // A node gives these refusals without knowing the result of an earlier try. The store's own refusals are that result.
        (Code::Unimplemented, _) | (_, Some(NotUpgraded | SessionExpired)) if may_have_written => unknown(),
        (Code::Unimplemented, _) if status.message().is_empty() => {
            Some(CallError::Refused(format!("{address} has no such call; upgrade all nodes")))
        }
        (Code::InvalidArgument | Code::Unimplemented | Code::Aborted | Code::OutOfRange, _)
        | (_, Some(RequestTooLong | StoreFull | ValueTooLong | KeyCollides | NotUpgraded)) => {
            Some(CallError::Refused(reason(status)))
        }
        _ => None,
    }
}

async fn once(channel: Channel, session: Option<Session>, operation: Operation) -> Result<Outcome, Status> {
    let mut kv = KvClient::new(channel.clone()).max_decoding_message_size(usize::MAX);
    let mut admin = AdminClient::new(channel.clone());
    let done = |_| Outcome::Done;
    match operation {
        Operation::Get { key } => {
            kv.get(proto::GetRequest { key, session }).await.map(|it| Outcome::Value(it.into_inner().value))
        }
        Operation::Put { key, value } => kv.put(proto::PutRequest { key, value, session }).await.map(done),
        Operation::Append { key, value } => {
            kv.append(proto::PutRequest { key, value, session }).await.map(done)
        }
        Operation::Delete { key } => kv.delete(proto::DeleteRequest { key, session }).await.map(done),
        Operation::CompareAndSet { key, expected, value } => {
            let request = proto::CompareAndSetRequest { key, expected, value, session };
            kv.compare_and_set(request).await.map(|it| Outcome::Set(it.into_inner().was_set))
        }
        Operation::PutIfAbsent { key, value } => {
            let request = proto::PutRequest { key, value, session };
            kv.put_if_absent(request).await.map(|it| Outcome::Set(it.into_inner().was_set))
        }
        Operation::Members { voters, learners } => {
            admin.members(proto::MembersRequest { voters, learners, session }).await.map(done)
        }
        Operation::Transfer { to } => admin.transfer(proto::TransferRequest { to, session }).await.map(done),
        Operation::Call(json) => {
            let mut calls = CallsClient::new(channel).max_decoding_message_size(usize::MAX);
            calls
                .call(proto::CallRequest { json, session })
                .await
                .map(|it| Outcome::Json(it.into_inner().json))
        }
    }
}

/// A client that blocks.
pub struct Client {
    connections: Connections,
    runtime: Runtime,
}

impl Client {
    /// # Errors
    /// The cluster has certificates, and the client's cannot be used.
    pub fn new(config: &Config) -> Result<Client, Error> {
        Client::to(config, None)
    }

    /// A client that makes its calls at this node alone. A follower forwards them to the leader.
    ///
    /// # Errors
    /// The config has no such node, or the client's certificate cannot be used.
    pub fn at(config: &Config, node: NodeId) -> Result<Client, Error> {
        Client::to(config, Some(node))
    }

    fn to(config: &Config, only: Option<NodeId>) -> Result<Client, Error> {
        let runtime = crate::runtime()?;
        let connections = runtime.block_on(async { Connections::to(config, only) })?;
        Ok(Client { connections, runtime })
    }

    /// # Errors
    /// The call was refused, or not answered within `patience`.
    pub fn call(&mut self, operation: &Operation, patience: Duration) -> Result<Outcome, CallError> {
        self.runtime.block_on(async {
            let deadline = Instant::now() + patience;
            let session = self.connections.open(deadline).await?;
            self.connections.call(session, operation, deadline).await
        })
    }

    /// Reads one page of the keys that begin with `prefix`. For the next page, `after` is the last key of this one.
    ///
    /// # Errors
    /// The call was refused, or not answered within `patience`.
    pub fn list(
        &mut self,
        prefix: &str,
        after: Option<&str>,
        patience: Duration,
    ) -> Result<proto::ListResponse, CallError> {
        self.runtime.block_on(async {
            let deadline = Instant::now() + patience;
            let session = Some(self.connections.open(deadline).await?);
            let list = |channel| async move {
                let request = proto::ListRequest {
                    prefix: prefix.into(),
                    after: after.map(Into::into),
                    limit: 0,
                    session,
                };
                Ok(KvClient::new(channel).list(request).await?.into_inner())
            };
            self.connections.retry(deadline, false, list).await
        })
    }

    /// Asks all nodes at once. Node 1 comes first.
    pub fn statuses(&self) -> Vec<Result<proto::StatusResponse, String>> {
        self.runtime.block_on(self.connections.statuses())
    }

    /// Says whether an error of [`Client::statuses`] or [`Client::snapshot`] is about a node of another cluster.
    pub fn is_of_another_cluster(why: &str) -> bool {
        why.starts_with(OTHER_CLUSTER)
    }

    /// Has one node write a snapshot.
    ///
    /// # Errors
    /// It is not reached, or cannot write one.
    pub fn snapshot(&self, id: NodeId) -> Result<proto::SnapshotResponse, String> {
        let (_, channel) = self
            .connections
            .channels
            .get((id.0 as usize).wrapping_sub(1))
            .ok_or("the config has no such node")?;
        let written = self
            .runtime
            .block_on(async { AdminClient::new(channel.clone()).snapshot(proto::SnapshotRequest {}).await });
        written.map(Response::into_inner).map_err(|status| reason(&status))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_says_that_nothing_changed_only_if_no_earlier_try_can_have_written() {
        let is_refused = |status: &Status, may_have_written| {
            matches!(is_final("n1", status, may_have_written).expect("it is final"), CallError::Refused(_))
        };
        let [old, expired, full] =
            [Reason::NotUpgraded, Reason::SessionExpired, Reason::StoreFull].map(|it| it.status("no", []));
        for status in [old, expired, Status::unimplemented("")] {
            assert!(is_refused(&status, false) && !is_refused(&status, true), "{status:?}");
        }
        assert!(is_refused(&full, true));
    }
}
