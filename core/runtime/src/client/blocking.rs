//! The client for programs without an async runtime.
//!
//! The client blocks on the async `Connections`. `call_in_new_session` repeats an attempt until the deadline,
//! under a session by which the cluster recognises retries.
use std::time::Duration;

use synod_protocol::NodeId;
use tokio::time::Instant;
use tonic::{Response, Status};

use super::{
    ATTEMPT_TIMEOUT, CallError, CallSpan, Connections, MAX_PROBE_TIMEOUT, Operation, Outcome, Purpose,
    attempt_once, operation::request_once,
};
use crate::{
    Config, Error,
    block_on::BlockingRuntime,
    error::reason,
    markers::OTHER_CLUSTER,
    node::affiliation::Affiliation,
    proto::{self, admin_client::AdminClient, kv_client::KvClient},
};

/// A client that blocks its thread. An async program is better served by [`TypedClient`](super::TypedClient).
pub struct Client {
    connections: Connections,
    runtime: BlockingRuntime,
}

impl Client {
    /// # Errors
    /// The cluster has certificates, and the client's cannot be used.
    pub fn new(config: &Config) -> Result<Client, Error> {
        Client::to(config, None)
    }

    /// Creates a client that calls only this node. A follower forwards the calls to the leader.
    ///
    /// # Errors
    /// The config has no such node, or the client's certificate cannot be used.
    pub fn at(config: &Config, node: NodeId) -> Result<Client, Error> {
        Client::to(config, Some(node))
    }

    fn to(config: &Config, only: Option<NodeId>) -> Result<Client, Error> {
        let runtime = BlockingRuntime::new()?;
        let connections = runtime.block_on(async { Connections::to(config, only) })?;
        Ok(Client { connections, runtime })
    }

    /// # Errors
    /// The call was refused, or not answered within `timeout`.
    pub fn call(&mut self, operation: &Operation, timeout: Duration) -> Result<Outcome, CallError> {
        let (span, trace) = CallSpan::begin(operation.name());
        let outcome = self.runtime.block_on(async {
            let deadline = Instant::now() + timeout;
            let attempt = |channel, session| attempt_once(channel, Some(session), operation.clone());
            // The leader probes the nodes before a change of members, and may then refuse it. The first
            // attempt must outlast that probe, or the client would not know whether the change was made.
            let first_timeout = match operation {
                Operation::Members { .. } | Operation::EditMembers(_) => MAX_PROBE_TIMEOUT + ATTEMPT_TIMEOUT,
                _ => ATTEMPT_TIMEOUT,
            };
            self.connections
                .call_in_new_session(&trace, deadline, first_timeout, operation.purpose(), attempt)
                .await
        });
        span.end(&outcome);
        outcome
    }

    /// Makes an [`Operation::Call`], and also returns what the response says about its effect.
    ///
    /// # Errors
    /// The call was refused, or not answered within `timeout`.
    pub fn request(&mut self, json: &str, timeout: Duration) -> Result<proto::CallResponse, CallError> {
        let (span, trace) = CallSpan::begin("call");
        let response = self.runtime.block_on(async {
            let deadline = Instant::now() + timeout;
            let attempt = |channel, session| request_once(channel, Some(session), json.to_owned());
            self.connections
                .call_in_new_session(&trace, deadline, ATTEMPT_TIMEOUT, Purpose::Write, attempt)
                .await
        });
        span.end(&response);
        response
    }

    /// Reads one page of the keys that begin with `prefix`. For the next page, `after` is the last key of
    /// this one.
    ///
    /// # Errors
    /// The call was refused, or not answered within `timeout`.
    pub fn list(
        &mut self,
        prefix: &str,
        after: Option<&str>,
        timeout: Duration,
    ) -> Result<proto::ListResponse, CallError> {
        let (span, trace) = CallSpan::begin("list");
        let page = self.runtime.block_on(async {
            let deadline = Instant::now() + timeout;
            let list = |channel, session| async move {
                let request = proto::ListRequest {
                    prefix: prefix.into(),
                    after: after.map(Into::into),
                    // Zero asks for the largest page.
                    limit: 0,
                    session: Some(session),
                };
                Ok(KvClient::new(channel).list(request).await?.into_inner())
            };
            self.connections.call_in_new_session(&trace, deadline, ATTEMPT_TIMEOUT, Purpose::Read, list).await
        });
        span.end(&page);
        page
    }

    /// Requests the status of all nodes concurrently. The results have the order of the config.
    pub fn statuses(&self) -> Vec<Result<proto::StatusResponse, String>> {
        self.runtime.block_on(self.connections.statuses())
    }

    /// Requests the status of all nodes, and adds a sentence for each node that cannot be in one correct
    /// cluster with an earlier one.
    #[doc(hidden)]
    pub fn statuses_and_conflicts(&self) -> (Vec<Result<proto::StatusResponse, String>>, Vec<String>) {
        let responses = self.runtime.block_on(self.connections.status_responses());
        let nodes: Vec<_> = responses
            .iter()
            .flatten()
            .filter_map(|response| Affiliation::read(response.metadata()))
            .collect();

        let mut conflicts = Vec::new();
        for (index, node) in nodes.iter().enumerate() {
            conflicts.extend(nodes[..index].iter().find_map(|earlier| earlier.conflict_with(node)));
        }
        (responses.into_iter().map(|response| response.map(Response::into_inner)).collect(), conflicts)
    }

    /// Returns the nodes at whose addresses a second cluster of this name answers, if the last call has
    /// learned of one.
    #[doc(hidden)]
    pub fn other_cluster_at(&self) -> Option<&str> {
        self.connections.other_cluster_at.as_deref()
    }

    /// Asks one node for its role and details. Returns `None` if it does not answer, or runs an earlier
    /// release.
    pub fn describe(&self, id: NodeId) -> Option<proto::Description> {
        self.runtime.block_on(self.connections.describe(id))
    }

    /// Lets this client's changes of members through even if they leave no live majority.
    pub fn forced(mut self) -> Client {
        self.connections.metadata.forces = true;
        self
    }

    /// Says whether an error of [`Client::statuses`] or [`Client::snapshot`] is about a node of another
    /// cluster.
    pub fn is_of_another_cluster(why: &str) -> bool {
        why.starts_with(OTHER_CLUSTER)
    }

    /// Asks one node to write a snapshot.
    ///
    /// # Errors
    /// The node is unreachable, or cannot write a snapshot.
    pub fn snapshot(&self, id: NodeId) -> Result<proto::SnapshotResponse, String> {
        let index = self.connections.index_of(id);
        let channel = self.connections.channel(index.ok_or("the config has no such node")?);
        let written = self.runtime.block_on(async {
            let mut admin = AdminClient::new(channel);
            match admin.status(proto::StatusRequest {}).await?.into_inner().id {
                other if other != id.0 => {
                    Err(Status::failed_precondition(format!("n{other} answers at its address")))
                }
                _ => admin.snapshot(proto::SnapshotRequest {}).await,
            }
        });
        written.map(Response::into_inner).map_err(|status| reason(&status))
    }
}
