//! Tests how a real node forwards a call to the leader, and refuses a call with an outdated session.
//!
//! `start_node` runs n1 of a cluster of two in a thread of this process. Its toy algorithm adds each
//! request's number to a sum, but redirects the request `0` to n2, whose port a mock leader takes. Sessions
//! are written as `(client, call number)`.
use synod_runtime::proto::{
    CallRequest, CallResponse, OpenRequest, Session,
    calls_client::CallsClient,
    calls_server::{Calls, CallsServer},
};
use tonic::{
    Code, Request, Response, Status,
    transport::{Server, server::TcpIncoming},
};
use tonic_types::StatusExt;

use crate::{
    overload::refusal,
    served::{channel, plaintext_config, start_node},
};

const REDIRECTED_REQUEST: &str = "0";
/// The mock leader fails the calls with these numbers.
const ABORTED_CALL: u64 = 2;
const OVERLOADED_CALL: u64 = 3;

/// A leader that echoes the session and the metadata of a call.
struct MockLeader;

#[tonic::async_trait]
impl Calls for MockLeader {
    async fn open(&self, _: Request<OpenRequest>) -> Result<Response<Session>, Status> {
        Err(Status::unimplemented("a forwarded call has its session"))
    }

    async fn call(&self, request: Request<CallRequest>) -> Result<Response<CallResponse>, Status> {
        let metadata =
            |name| request.metadata().get(name).and_then(|value| value.to_str().ok()).unwrap_or("-");
        let Session { client, number } = request.get_ref().session.ok_or(Status::internal("no session"))?;
        if number == ABORTED_CALL {
            return Err(Status::aborted("the leader says no"));
        }
        if number == OVERLOADED_CALL {
            return Err(refusal(Code::ResourceExhausted, "OVERLOADED", &[]));
        }
        let json = format!(
            "{client} {number} {} {} {}",
            metadata("synod-forward"),
            metadata("tracestate"),
            metadata("grpc-timeout")
        );
        Ok(Response::new(CallResponse { json, effect: 0 }))
    }
}

pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime").block_on(future)
}

pub(crate) fn request(
    json: &str,
    session: Option<(u32, u64)>,
    metadata: &[(&'static str, &str)],
) -> Request<CallRequest> {
    let session = session.map(|(client, number)| Session { client, number });
    let mut request = Request::new(CallRequest { json: json.into(), session });
    for (name, value) in metadata {
        request.metadata_mut().insert(*name, value.parse().expect("it is ASCII"));
    }
    request
}

pub(crate) fn code_and_reason(status: Status) -> (Code, String) {
    (status.code(), status.get_details_error_info().map(|info| info.reason).unwrap_or_default())
}

#[test]
#[ignore = "slow"]
fn a_follower_forwards_a_call_once() {
    let config = plaintext_config("forward");
    start_node(&config);
    block_on(async {
        let mut calls = CallsClient::new(channel(&config, None));
        let mut call = async |session, metadata: &[_]| {
            calls
                .call(request(REDIRECTED_REQUEST, session, metadata))
                .await
                .map(|it| it.into_inner().json)
                .map_err(code_and_reason)
        };
        // Nothing listens at the address of n2 yet.
        assert_eq!(call(None, &[]).await, Err((Code::Unavailable, "NOT_LEADER".into())));

        let port =
            TcpIncoming::bind(config.nodes[1].address.parse().expect("an address")).expect("it is free");
        tokio::spawn(Server::builder().add_service(CallsServer::new(MockLeader)).serve_with_incoming(port));
        let answer = call(Some((7, 1)), &[("tracestate", "a=b"), ("grpc-timeout", "1H")]).await;
        // The leader sees the same session and trace state, and `never`, which forbids a second forward. The
        // follower caps the timeout at 10 s, adds 100 ms, and sends it in microseconds.
        assert_eq!(answer.as_deref(), Ok("7 1 never a=b 10100000u"));
        assert_eq!(call(Some((7, ABORTED_CALL)), &[]).await, Err((Code::Aborted, String::new())));
        let overloaded = call(Some((7, OVERLOADED_CALL)), &[]).await;
        assert_eq!(overloaded, Err((Code::ResourceExhausted, "LEADER_OVERLOADED".into())));
        assert!(call(None, &[]).await.is_ok(), "the call has the session that the follower gave it");
        let redirected = call(None, &[("synod-forward", "never")]).await;
        assert_eq!(redirected, Err((Code::FailedPrecondition, "NOT_LEADER".into())));
    });
}

#[test]
#[ignore = "slow"]
fn an_outdated_session_is_refused_at_once() {
    let config = plaintext_config("outdated");
    start_node(&config);
    block_on(async {
        let mut calls = CallsClient::new(channel(&config, None));
        for session in [(7, 2), (7, 2), (8, 1)] {
            calls.call(request("1", Some(session), &[])).await.expect("it is answered");
        }
        let outdated = calls.call(request("1", Some((7, 1)), &[])).await.expect_err("it is refused");
        assert_eq!(code_and_reason(outdated), (Code::FailedPrecondition, "SESSION_OUTDATED".into()));
    });
}
