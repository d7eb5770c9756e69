//! The services of `proto/synod.proto`.
use std::{collections::HashMap, sync::Arc};

use synod_protocol::{Answer, NodeId};
use synod_runtime_driver::Context;
use tokio::sync::{mpsc, oneshot};
use tonic::{Code, Request, Response, Status};
use tonic_types::{ErrorDetails, StatusExt};

use super::{Facts, ask, calls::Ask, event_loop::Control};
use crate::{
    proto::{self, Done, Session, admin_server::Admin, calls_server::Calls, kv_server::Kv},
    store::{self, key},
};

type Answered<T> = Result<Response<T>, Status>;

#[derive(Clone)]
pub(super) struct Services {
    pub(super) facts: Arc<Facts>,
    pub(super) asks: mpsc::Sender<Ask>,
    pub(super) control: mpsc::UnboundedSender<Control>,
}

fn gone() -> Status {
    Status::unavailable("this node has shut down; ask another one")
}

/// A client that sends a `traceparent` finds the spans of its call in its own trace.
fn parent<T>(request: &Request<T>) -> Option<Context> {
    Context::from_request(|name| request.metadata().get_all(name).iter().filter_map(|it| it.to_str().ok()))
}

impl Services {
    async fn json(
        &self,
        session: Option<Session>,
        parent: Option<Context>,
        request: String,
    ) -> Result<String, Status> {
        let (reply, answer) = oneshot::channel();
        let busy = |_| Status::resource_exhausted("this node cannot keep up; try again later");
        self.asks.try_send(Ask { session, request, parent, reply }).map_err(busy)?;
        match answer.await.map_err(|_| gone())?? {
            (_, Some(Answer::Done(response))) => Ok(response),
            (session, Some(Answer::Elsewhere(hint))) => Err(self.elsewhere(session, hint)),
            (session, None) => {
                let why = "the cluster has not answered in time; the call may still take effect, unless its client has used a higher number";
                Err(with_info(Code::DeadlineExceeded, why, "NO_ANSWER", session, []))
            }
        }
    }

    fn elsewhere(&self, session: Session, hint: Option<NodeId>) -> Status {
        let id = self.facts.id;
        match hint.and_then(|leader| self.facts.config.member(leader)) {
            Some(leader) => {
                let why = format!("{id} does not lead; ask {} at {}", leader.id, leader.address);
                let facts =
                    [("leader_id", leader.id.0.to_string()), ("leader_address", leader.address.clone())];
                with_info(Code::FailedPrecondition, &why, "NOT_LEADER", session, facts)
            }
            None => with_info(
                Code::Unavailable,
                &format!("{id} knows no leader that takes calls"),
                "NOT_LEADER",
                session,
                [],
            ),
        }
    }

    async fn typed<T>(
        &self,
        of: &Request<T>,
        session: Option<Session>,
        request: store::Request<'_>,
    ) -> Result<store::Response, Status> {
        match self.json(session, parent(of), request.to_json()).await {
            Err(status) if status.message().starts_with("this is no request") => {
                let algorithm = &self.facts.algorithm;
                Err(Status::unimplemented(format!(
                    "{algorithm} has no such request; `synod call` makes those that it has"
                )))
            }
            answer => store::Response::read(&answer?),
        }
    }

    async fn done<T>(
        &self,
        of: &Request<T>,
        session: Option<Session>,
        request: store::Request<'_>,
    ) -> Answered<Done> {
        match self.typed(of, session, request).await? {
            store::Response::Done => Ok(Response::new(Done {})),
            _ => Err(store::unexpected()),
        }
    }
}

fn with_info<const N: usize>(
    code: Code,
    why: &str,
    reason: &str,
    session: Session,
    facts: [(&str, String); N],
) -> Status {
    let session = [("client", session.client.to_string()), ("number", session.number.to_string())];
    let metadata: HashMap<_, _> =
        facts.into_iter().chain(session).map(|(key, value)| (key.to_owned(), value)).collect();
    Status::with_error_details(code, why, ErrorDetails::with_error_info(reason, "synod", metadata))
}

#[tonic::async_trait]
impl Kv for Services {
    async fn get(&self, request: Request<proto::GetRequest>) -> Answered<proto::GetResponse> {
        let get = request.get_ref();
        match self.typed(&request, get.session, store::Request::Get { key: key(&get.key) }).await? {
            store::Response::Value(value) => {
                Ok(Response::new(proto::GetResponse { value: store::text(value) }))
            }
            _ => Err(store::unexpected()),
        }
    }

    async fn put(&self, request: Request<proto::PutRequest>) -> Answered<Done> {
        let put = request.get_ref();
        self.done(&request, put.session, store::Request::Put { key: key(&put.key), value: &put.value }).await
    }

    async fn append(&self, request: Request<proto::PutRequest>) -> Answered<Done> {
        let append = request.get_ref();
        self.done(
            &request,
            append.session,
            store::Request::Append { key: key(&append.key), text: &append.value },
        )
        .await
    }

    async fn delete(&self, request: Request<proto::DeleteRequest>) -> Answered<Done> {
        let delete = request.get_ref();
        self.done(&request, delete.session, store::Request::Delete { key: key(&delete.key) }).await
    }

    async fn compare_and_set(
        &self,
        request: Request<proto::CompareAndSetRequest>,
    ) -> Answered<proto::CompareAndSetResponse> {
        let cas = request.get_ref();
        match self
            .typed(
                &request,
                cas.session,
                store::Request::Cas { key: key(&cas.key), from: &cas.expected, to: &cas.value },
            )
            .await?
        {
            store::Response::Set(was_set) => Ok(Response::new(proto::CompareAndSetResponse { was_set })),
            _ => Err(store::unexpected()),
        }
    }
}

#[tonic::async_trait]
impl Admin for Services {
    async fn status(&self, _: Request<proto::StatusRequest>) -> Answered<proto::StatusResponse> {
        ask(&self.control, Control::Status).await.map(Response::new).ok_or_else(gone)
    }

    async fn members(&self, request: Request<proto::MembersRequest>) -> Answered<Done> {
        let proto::MembersRequest { voters, learners, session } = request.get_ref();
        self.done(&request, *session, store::Request::ChangeMembers { voters, learners }).await
    }

    async fn transfer(&self, request: Request<proto::TransferRequest>) -> Answered<Done> {
        let proto::TransferRequest { to, session } = *request.get_ref();
        self.done(&request, session, store::Request::TransferLeadership(to)).await
    }

    async fn snapshot(&self, _: Request<proto::SnapshotRequest>) -> Answered<proto::SnapshotResponse> {
        ask(&self.control, Control::Snapshot)
            .await
            .ok_or_else(gone)?
            .map(Response::new)
            .map_err(Status::internal)
    }
}

#[tonic::async_trait]
impl Calls for Services {
    async fn open(&self, _: Request<proto::OpenRequest>) -> Answered<Session> {
        ask(&self.control, Control::Open).await.map(Response::new).ok_or_else(gone)
    }

    async fn call(&self, request: Request<proto::CallRequest>) -> Answered<proto::CallResponse> {
        let parent = parent(&request);
        let proto::CallRequest { json, session } = request.into_inner();
        self.json(session, parent, json).await.map(|json| Response::new(proto::CallResponse { json }))
    }
}
