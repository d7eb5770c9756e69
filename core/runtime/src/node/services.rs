//! The gRPC services that a node offers its clients (`proto/synod.proto`). They queue each call for the event
//! loop, and await the answer.
//!
//! The algorithm takes requests as JSON. `Calls` passes such JSON on, and the services `Kv` and `Admin`
//! translate their requests into it. Some algorithms expect a command bare, and others wrapped in
//! `{"Command":…}`, so both forms are tried.
//!
//! Keys are names. An algorithm whose requests have only numeric keys gets the number that a name stands for.
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering::Relaxed},
};

use prost::Message;
use synod_protocol::{Answer, NodeId};
use tokio::sync::{
    mpsc::{self, error::TrySendError},
    oneshot,
};
use tonic::{Request, Response, Status};

use super::{
    NodeInfo, ask_event_loop,
    calls::{QueuedCall, overloaded, session_metadata, with_pushback},
    event_loop::Control,
    outbound::Links,
    peer_table::PeerTable,
    roles::Role,
    traced_rpc::TracedRpc,
};
use crate::{
    client::{FINISHED, LEADER, LEADER_ADDRESS, LOCAL_SESSION, OTHER_CLUSTER_AT, READ_INDEX, TYPED_CLIENT},
    error_reason::Reason,
    kv_json::{self, Op},
    proto::{self, Done, Session, admin_server::Admin, calls_server::Calls, kv_server::Kv},
};

pub(super) mod codes;
mod connectivity;
mod forward;
mod members;
mod reconfigure;
mod snapshot;
mod read_index;
pub(super) use codes::CallStats;
use codes::Deadline;
use forward::Forwarder;
use members::Edit;
use reconfigure::Reconfiguration;

type RpcResult<T> = Result<Response<T>, Status>;

/// Implements the gRPC services `Kv`, `Admin` and `Calls`.
#[derive(Clone)]
pub(super) struct Services {
    /// The node's id, algorithm, current config and first members.
    pub(super) info: Arc<NodeInfo>,
    /// The queue of clients' calls to the event loop.
    pub(super) call_queue: mpsc::Sender<QueuedCall>,
    /// The queue of other requests to the event loop, such as for its status.
    pub(super) control: mpsc::UnboundedSender<Control>,
    pub(super) shared: Arc<Shared>,
}

/// The state that all clones of `Services` share.
pub(super) struct Shared {
    /// The node's record of its peers' data folders.
    peer_table: PeerTable,
    /// The outgoing connections to the peers.
    links: Arc<Links>,
    forwarder: Forwarder,
    /// The algorithm took its last translated request inside `{"Command":…}`, so that form is tried first.
    wraps_commands: AtomicBool,
}

impl Shared {
    pub(super) fn new(id: NodeId, peer_table: PeerTable, links: Arc<Links>) -> Arc<Shared> {
        Arc::new(Shared { peer_table, links, forwarder: Forwarder::new(id), wraps_commands: false.into() })
    }
}

/// Why this node has no result for a call.
enum Unanswered {
    /// The algorithm redirects the call, to the leader if it knows one.
    Elsewhere(Session, Option<NodeId>),
    Failed(Status),
}

impl Unanswered {
    fn is_unknown_request(&self) -> bool {
        matches!(self, Unanswered::Failed(status) if Reason::of(status) == Some(Reason::UnknownRequest))
    }
}

impl From<Status> for Unanswered {
    fn from(status: Status) -> Unanswered {
        Unanswered::Failed(status)
    }
}

/// A request that a follower can forward.
trait SessionRequest: Message + 'static {
    fn session(&self) -> Option<Session>;
    fn set_session(&mut self, session: Session);
}

macro_rules! impl_session_request {
    ($($request:ident)*) => {$(
        impl SessionRequest for proto::$request {
            fn session(&self) -> Option<Session> {
                self.session
            }

            fn set_session(&mut self, session: Session) {
                self.session = Some(session);
            }
        }
    )*};
}

impl_session_request! { GetRequest PutRequest DeleteRequest CompareAndSetRequest ListRequest CallRequest }
impl_session_request! { MembersRequest EditMembersRequest CancelMembersRequest TransferRequest }

fn shut_down_error() -> Status {
    Status::unavailable("this node has shut down; ask another one")
}

impl Services {
    /// Returns whether the node runs a user's algorithm or state machine. Only the built-in algorithms encode
    /// values without field names.
    fn has_user_types(&self) -> bool {
        self.info.greeting.encodes_field_names
    }

    /// Passes a request in JSON to the event loop, and waits for the answer. `rpc` supplies the session, the
    /// deadline and the trace context.
    async fn call_with_json(
        &self,
        rpc: &Request<impl SessionRequest>,
        request: String,
    ) -> Result<String, Unanswered> {
        let deadline = rpc.extensions().get().map(|Deadline(deadline)| deadline.into_std());
        let session = rpc.get_ref().session();
        let traced = rpc.extensions().get().copied();
        // A typed client decodes the answer to the algorithm's own Rust type, so the answer need not be JSON.
        let is_typed = self.has_user_types() && rpc.metadata().contains_key(TYPED_CLIENT);
        let asks_for_read_index = self.has_user_types() && rpc.metadata().contains_key(READ_INDEX);

        let role = Role::of_call(rpc.extensions());

        let (reply, answer) = oneshot::channel();
        let queue_error = |error| match error {
            TrySendError::Closed(_) => shut_down_error(),
            TrySendError::Full(_) => {
                self.info.queue_overflows.fetch_add(1, Relaxed);
                overloaded(self.info.id, "its queue is full", None)
            }
        };
        self.call_queue
            .try_send(QueuedCall {
                session,
                request,
                is_typed,
                asks_for_read_index,
                role,
                traced,
                deadline,
                reply,
            })
            .map_err(queue_error)?;

        match answer.await.map_err(|_| shut_down_error())?? {
            (_, Some(Answer::Done(response))) => Ok(response),
            (session, Some(Answer::Elsewhere(leader_hint))) => {
                Err(Unanswered::Elsewhere(session, leader_hint))
            }
            (session, None) => {
                let why = "the cluster has not answered in time; the call may still take effect, unless its client has used a higher number";
                Err(Reason::NoAnswer.status(why, session_metadata(session)).into())
            }
        }
    }

    /// Translates a call of `Kv` or `Admin` into JSON, and has it answered here or at the leader.
    async fn call_translated<In: SessionRequest, Out: Message + Default + 'static>(
        &self,
        path: &'static str,
        rpc: Request<In>,
        request: fn(&In) -> kv_json::Request<'_>,
        response: fn(kv_json::Response) -> Option<Out>,
    ) -> RpcResult<Out> {
        let answer = self.call_with_kv_request(&rpc, request(rpc.get_ref())).await;
        // A response of the wrong kind means that the client has reused a session, and got the answer of that
        // earlier call.
        let read = |json: String| {
            Ok(response(kv_json::Response::read(&json)?).ok_or_else(kv_json::reused_session_error)?)
        };
        self.respond_or_forward(answer.and_then(read), path, rpc).await
    }

    /// Offers the request in each of its forms, until the algorithm reads one.
    async fn call_with_kv_request(
        &self,
        rpc: &Request<impl SessionRequest>,
        request: kv_json::Request<'_>,
    ) -> Result<String, Unanswered> {
        let mut next_form = Some(request);
        let wraps_commands = self.shared.wraps_commands.load(Relaxed);
        while let Some(request) = next_form {
            for is_wrapped in [wraps_commands, !wraps_commands] {
                match self.call_with_json(rpc, request.to_json(is_wrapped)).await {
                    Err(unanswered) if unanswered.is_unknown_request() => {}
                    answer => {
                        self.shared.wraps_commands.store(is_wrapped, Relaxed);
                        return answer;
                    }
                }
            }
            next_form = request.by_number();
        }

        let algorithm = &self.info.algorithm;
        let why = match request {
            kv_json::Request::TransferLeadership(_) => {
                format!("{algorithm} has no such request: it cannot transfer a leadership")
            }
            _ => format!("{algorithm} has no such request; `synod call` makes those that it has"),
        };
        Err(Status::unimplemented(why).into())
    }

    /// Makes the leader's span of a forwarded call a child of this node's.
    async fn continue_trace<T>(&self, request: &mut Request<T>, leader: NodeId) {
        let Some(&traced) = request.extensions().get::<TracedRpc>() else { return };
        let span = ask_event_loop(&self.control, |answer| Control::Forwarding(traced, leader, answer)).await;
        if let Some(traceparent) = span.flatten().and_then(|span| span.to_string().parse().ok()) {
            request.metadata_mut().insert("traceparent", traceparent);
        }
    }

    /// Returns this node's answer. After a redirect, it forwards the call to the leader, or else names the
    /// leader in an error.
    async fn respond_or_forward<In: SessionRequest, Out: Message + Default + 'static>(
        &self,
        answer: Result<Out, Unanswered>,
        path: &'static str,
        mut request: Request<In>,
    ) -> RpcResult<Out> {
        let (session, leader_hint) = match answer {
            Ok(answer) => return Ok(Response::new(answer)),
            Err(Unanswered::Failed(status)) => return Err(status),
            Err(Unanswered::Elsewhere(session, leader_hint)) => (session, leader_hint),
        };

        let current = self.info.live_config.get();
        let id = self.info.id;
        let config = &current.config;
        let Some(leader) = leader_hint.and_then(|leader| config.member(leader)) else {
            return Err(Reason::NoLeader
                .status(format!("{id} knows no leader that takes calls"), session_metadata(session)));
        };

        let (reason, why) = if forward::is_allowed(&request) {
            // The leader gets the same session, so the call takes effect at most once.
            request.get_mut().set_session(session);
            self.continue_trace(&mut request, leader.id).await;
            // The box keeps the state of this rare path out of the future of every call.
            match Box::pin(self.shared.forwarder.forward(&current, leader.id, path, request)).await {
                // This node's algorithm has seen the call, so the leader's promise that nothing took effect
                // does not carry over.
                Ok(Err(status)) if Reason::of(&status) == Some(Reason::Overloaded) => {
                    let why = format!(
                        "the leader, {}, is overloaded; try again later, with the call's session",
                        leader.id
                    );
                    (Reason::LeaderOverloaded, why)
                }
                Ok(answer) => return answer,
                Err(why) => {
                    (Reason::NoLeader, format!("{id} does not lead, and cannot reach {}: {why}", leader.id))
                }
            }
        } else {
            (Reason::NotLeader, format!("{id} does not lead; ask {} at {}", leader.id, leader.address))
        };

        let metadata = [("leader_id", leader.id.0.to_string()), ("leader_address", leader.address.clone())];
        let status = reason.status(why, metadata.into_iter().chain(session_metadata(session)));
        // A pushback is gRPC's metadata that tells a client when to retry.
        Err(if reason == Reason::LeaderOverloaded { with_pushback(status, None) } else { status })
    }
}

fn named_request<'a>(name: &'a str, op: Op<'a>) -> kv_json::Request<'a> {
    kv_json::Request::Named { name, op }
}

fn done(response: kv_json::Response) -> Option<Done> {
    matches!(response, kv_json::Response::Done).then_some(Done {})
}

fn cas_response(response: kv_json::Response) -> Option<proto::CompareAndSetResponse> {
    let kv_json::Response::WasSet(was_set) = response else { return None };
    Some(proto::CompareAndSetResponse { was_set })
}

fn get_response(response: kv_json::Response) -> Option<proto::GetResponse> {
    let kv_json::Response::Value(value) = response else { return None };
    Some(proto::GetResponse { value: kv_json::value_as_text(value) })
}

fn list_response(response: kv_json::Response) -> Option<proto::ListResponse> {
    // Some keys cannot be listed, because the first release stored only their numbers.
    let kv_json::Response::Page { names, more, unnamed } = response else { return None };
    Some(proto::ListResponse { keys: names, more, unnamed })
}

#[tonic::async_trait]
impl Kv for Services {
    async fn get(&self, request: Request<proto::GetRequest>) -> RpcResult<proto::GetResponse> {
        self.call_translated("/synod.v1.Kv/Get", request, |it| named_request(&it.key, Op::Get), get_response)
            .await
    }

    async fn put(&self, request: Request<proto::PutRequest>) -> RpcResult<Done> {
        self.call_translated(
            "/synod.v1.Kv/Put",
            request,
            |it| named_request(&it.key, Op::Put(&it.value)),
            done,
        )
        .await
    }

    async fn append(&self, request: Request<proto::PutRequest>) -> RpcResult<Done> {
        self.call_translated(
            "/synod.v1.Kv/Append",
            request,
            |it| named_request(&it.key, Op::Append(&it.value)),
            done,
        )
        .await
    }

    async fn delete(&self, request: Request<proto::DeleteRequest>) -> RpcResult<Done> {
        self.call_translated("/synod.v1.Kv/Delete", request, |it| named_request(&it.key, Op::Delete), done)
            .await
    }

    async fn compare_and_set(
        &self,
        request: Request<proto::CompareAndSetRequest>,
    ) -> RpcResult<proto::CompareAndSetResponse> {
        let cas: fn(&proto::CompareAndSetRequest) -> kv_json::Request<'_> =
            |it| named_request(&it.key, Op::Cas { from: Some(&it.expected), to: &it.value });
        self.call_translated("/synod.v1.Kv/CompareAndSet", request, cas, cas_response).await
    }

    async fn put_if_absent(
        &self,
        request: Request<proto::PutRequest>,
    ) -> RpcResult<proto::CompareAndSetResponse> {
        let cas: fn(&proto::PutRequest) -> kv_json::Request<'_> =
            |it| named_request(&it.key, Op::Cas { from: None, to: &it.value });
        self.call_translated("/synod.v1.Kv/PutIfAbsent", request, cas, cas_response).await
    }

    async fn list(&self, request: Request<proto::ListRequest>) -> RpcResult<proto::ListResponse> {
        let list: fn(&proto::ListRequest) -> kv_json::Request<'_> =
            |it| kv_json::Request::List { prefix: &it.prefix, after: it.after.as_deref(), limit: it.limit };
        self.call_translated("/synod.v1.Kv/List", request, list, list_response).await
    }
}

#[tonic::async_trait]
impl Admin for Services {
    async fn status(&self, _: Request<proto::StatusRequest>) -> RpcResult<proto::StatusResponse> {
        let status = ask_event_loop(&self.control, Control::Status).await.ok_or_else(shut_down_error)?;
        let mut response = Response::new(status);
        self.shared
            .peer_table
            .affiliation(self.info.config.nodes.iter().map(|node| node.id).collect())
            .write(response.metadata_mut());
        Ok(response)
    }

    async fn describe(&self, _: Request<proto::StatusRequest>) -> RpcResult<proto::Description> {
        let (report, _) = ask_event_loop(&self.control, Control::Report).await.ok_or_else(shut_down_error)?;
        let details = report
            .details
            .into_iter()
            .map(|(name, value)| proto::description::Detail { name: name.into(), value });
        Ok(Response::new(proto::Description { role: report.role, details: details.collect() }))
    }

    async fn members(&self, request: Request<proto::MembersRequest>) -> RpcResult<Done> {
        self.serve_members_edit("/synod.v1.Admin/Members", request.get_ref().into(), request).await
    }

    async fn edit_members(&self, request: Request<proto::EditMembersRequest>) -> RpcResult<Done> {
        self.serve_members_edit("/synod.v1.Admin/EditMembers", request.get_ref().into(), request).await
    }

    async fn cancel_members(&self, request: Request<proto::CancelMembersRequest>) -> RpcResult<Done> {
        self.require_replicated_members()?;
        if self.info.members.reconfigures() {
            return Err(Status::aborted(
                "denied: nothing to cancel. Multi-Paxos waits for a new voter only while the command runs",
            ));
        }
        self.call_translated(
            "/synod.v1.Admin/CancelMembers",
            request,
            |_| kv_json::Request::CancelMembersChange,
            done,
        )
        .await
    }

    async fn list_members(&self, _: Request<proto::StatusRequest>) -> RpcResult<proto::MemberList> {
        self.require_replicated_members()?;
        self.member_list().await.map(Response::new)
    }

    async fn transfer(&self, request: Request<proto::TransferRequest>) -> RpcResult<Done> {
        self.call_translated(
            "/synod.v1.Admin/Transfer",
            request,
            |it| kv_json::Request::TransferLeadership(it.to),
            done,
        )
        .await
    }

    async fn snapshot(&self, _: Request<proto::SnapshotRequest>) -> RpcResult<proto::SnapshotResponse> {
        // The algorithm first compacts its replicated log. The event loop then writes a snapshot of the
        // node's durable state.
        self.compact_log().await?;
        ask_event_loop(&self.control, Control::Snapshot)
            .await
            .ok_or_else(shut_down_error)?
            .map(Response::new)
            .map_err(Status::internal)
    }
}

#[tonic::async_trait]
impl Calls for Services {
    async fn open(&self, request: Request<proto::OpenRequest>) -> RpcResult<Session> {
        let finished =
            request.metadata().get_bin(FINISHED).and_then(|it| Session::decode(it.to_bytes().ok()?).ok());
        let (session, leader) =
            ask_event_loop(&self.control, |answer| Control::OpenSession(finished, answer))
                .await
                .ok_or_else(shut_down_error)?;
        let mut response = Response::new(session);
        if !self.info.shares_sessions {
            response.metadata_mut().insert(LOCAL_SESSION, 1.into());
        }
        if let Some(peers) = self.shared.peer_table.other_cluster_at().and_then(|peers| peers.parse().ok()) {
            response.metadata_mut().insert(OTHER_CLUSTER_AT, peers);
        }
        if let Some(leader) = leader {
            response.metadata_mut().insert(LEADER, leader.into());
            if let Ok(address) = self.info.live_config.address(NodeId(leader as u32)).parse() {
                response.metadata_mut().insert(LEADER_ADDRESS, address);
            }
        }
        Ok(response)
    }

    async fn call(&self, request: Request<proto::CallRequest>) -> RpcResult<proto::CallResponse> {
        let json = &request.get_ref().json;
        let path = "/synod.v1.Calls/Call";
        // A typed client reads the response itself.
        let is_typed = request.metadata().contains_key(TYPED_CLIENT);
        let response = |json: String| {
            let effect = if is_typed { proto::Effect::Unspecified } else { (self.info.effect_of)(&json) };
            proto::CallResponse { json, effect: effect.into() }
        };

        // If the algorithm keeps its members in its log, JSON that asks to change them is handled as a change
        // of members.
        if self.info.members.changes_are_in_log()
            && !is_typed
            && let Some(edit) = Edit::of_call(json)?
        {
            Role::require_operator(request.extensions())?;
            let answer = Box::pin(self.change_members(&request, edit)).await;
            return self.respond_or_forward(answer.map(response), path, request).await;
        }
        if self.info.members.reconfigures()
            && let Some(change) = Reconfiguration::of_call(json)?
        {
            Role::require_operator(request.extensions())?;
            let answer = Box::pin(self.reconfigure(&request, change)).await;
            return self.respond_or_forward(answer.map(response), path, request).await;
        }

        // A write by number is rewritten as a write by name, to which the store's size limits always apply. A
        // user's command may look like such a write.
        let by_name = if self.has_user_types() { None } else { kv_json::rewrite_by_name(json) };

        let is_rewritten = by_name.is_some();
        let mut answer = self.call_with_json(&request, by_name.unwrap_or_else(|| json.clone())).await;
        if is_rewritten && answer.as_ref().is_err_and(Unanswered::is_unknown_request) {
            answer = self.call_with_json(&request, json.clone()).await;
        }
        self.respond_or_forward(answer.map(response), path, request).await
    }
}
