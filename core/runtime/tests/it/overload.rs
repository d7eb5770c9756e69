//! A node refuses calls that it has no room for, and the client knows whether its call may have taken effect.
//!
//! The first test runs a real node, which sums its requests and has room for 1,024 open calls. The others run
//! the real client against two mock nodes, which fail its tries as a script says. They check which node gets
//! each try, and in which session.
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, mpsc},
    thread,
    time::Duration,
};

use synod_protocol::NodeId;
use synod_runtime::{
    CallError, Client, Operation, Outcome,
    proto::{
        CallRequest, CallResponse, OpenRequest, Session,
        calls_client::CallsClient,
        calls_server::{Calls, CallsServer},
    },
};
use tokio::task::JoinSet;
use tokio_stream::StreamExt;
use tonic::{
    Code, Request, Response, Status,
    client::Grpc,
    transport::{Channel, Server, server::TcpIncoming},
};
use tonic_prost::ProstCodec;
use tonic_types::{ErrorDetails, StatusExt};

use crate::{
    calls::{block_on, code_and_reason, request},
    served::{assert_still_serves, channel, plaintext_config, start_node},
};

/// The real node never answers this request, so its call stays open.
const NEVER_ANSWERED: u64 = u64::MAX;

/// The timeouts of a call that must succeed, and of one that must run out of time.
const LONG_TIMEOUT_SECS: u64 = 60;
const SHORT_TIMEOUT_SECS: u64 = 1;

pub(crate) fn refusal(code: Code, reason: &str, metadata: &[(&str, &str)]) -> Status {
    let metadata: HashMap<_, _> =
        metadata.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect();
    Status::with_error_details(code, "no", ErrorDetails::with_error_info(reason, "synod", metadata))
}

fn overloaded() -> Status {
    refusal(Code::ResourceExhausted, "OVERLOADED", &[("expected_wait_ms", "600")])
}

#[test]
#[ignore = "slow"]
fn a_full_node_refuses_a_call_which_then_has_no_effect() {
    let config = plaintext_config("full");
    let mut client = start_node(&config);
    block_on(async {
        let mut open = JoinSet::new();
        // A connection carries at most 256 calls, so 5 × 205 calls are spread over five.
        for _ in 0..5 {
            let calls = CallsClient::new(channel(&config, None));
            for mut calls in vec![calls; 205] {
                open.spawn(async move { calls.call(request(&NEVER_ANSWERED.to_string(), None, &[])).await });
            }
        }
        let refused = (Code::ResourceExhausted, "OVERLOADED".to_owned());
        let first = open.join_next().await.expect("calls are open").expect("it does not panic");
        assert_eq!(
            first.map(drop).map_err(code_and_reason),
            Err(refused.clone()),
            "one of 1,025 calls has no place"
        );
        let extra_call = CallsClient::new(channel(&config, None)).call(request("100", None, &[])).await;
        // The refusal tells the client how many milliseconds to wait before a retry.
        let pushback = |it: &Status| it.metadata().get("grpc-retry-pushback-ms")?.to_str().ok()?.parse().ok();
        assert!(
            extra_call.as_ref().err().and_then(pushback).is_some_and(|ms: u64| (10..=1_000).contains(&ms))
        );
        assert_eq!(extra_call.map(drop).map_err(code_and_reason), Err(refused));
        assert!(count_refusals_before_decoding(channel(&config, None)).await > 0);
    });
    // The sum must be intact, so none of the refused calls has added its 100.
    assert_still_serves(&mut client);
}

/// Sends a full node ten requests that it cannot decode, each a round trip after its headers, and counts the
/// refusals for overload.
async fn count_refusals_before_decoding(channel: Channel) -> usize {
    let mut refusals = 0;
    for _ in 0..10 {
        let (sent, was_sent) = mpsc::channel();
        let calls = CallsClient::new(channel.clone());
        let body = tokio_stream::once((calls, sent)).then(|(mut calls, sent)| async move {
            // This call also renews the refusal, which the server repeats only until the next periodic check
            // of the event loop.
            let _ = calls.call(request("100", None, &[])).await;
            let _ = sent.send(());
            // Field 1 is then a number, which it is not in a `CallRequest`.
            7_u32
        });
        let mut grpc = Grpc::new(channel.clone());
        grpc.ready().await.expect("it is connected");
        let path = "/synod.v1.Calls/Call".parse().expect("a path");
        let answer = grpc.client_streaming(Request::new(body), path, ProstCodec::<u32, ()>::default()).await;
        assert!(was_sent.try_recv().is_ok(), "a refusal waits for the end of its request");
        refusals += usize::from(answer.is_err_and(|status| code_and_reason(status).1 == "OVERLOADED"));
    }
    refusals
}

/// Maps the number of a try, from 1, to its error, or to `None` for a success.
type Script = fn(usize) -> Option<Status>;
/// The node that got a try, and the number of the try's session. A session is numbered after its first try.
type NodeAndSession = (usize, u64);
type Tries = Arc<Mutex<Vec<NodeAndSession>>>;

/// One of two nodes that name n2 as their leader, and answer the tries of both as the script says.
struct MockNode {
    id: usize,
    script: Script,
    tries: Tries,
}

#[tonic::async_trait]
impl Calls for MockNode {
    async fn open(&self, _: Request<OpenRequest>) -> Result<Response<Session>, Status> {
        let number = 1 + self.tries.lock().expect("no thread panics").len() as u64;
        let mut response = Response::new(Session { client: 7, number });
        response.metadata_mut().insert("synod-leader", 2.into());
        Ok(response)
    }

    async fn call(&self, request: Request<CallRequest>) -> Result<Response<CallResponse>, Status> {
        if !request.metadata().contains_key("grpc-timeout") {
            return Err(Status::invalid_argument("the try has no deadline"));
        }
        let scripted = {
            let mut tries = self.tries.lock().expect("no thread panics");
            tries.push((self.id, request.get_ref().session.unwrap_or_default().number));
            (self.script)(tries.len())
        };
        // CANCELLED in a script stands for a slow answer. The mock hangs if the try has the client's first
        // timeout (1 s and 20 ms of grace), and answers any other try.
        let is_slow = |status: &Status| status.code() == Code::Cancelled;
        if scripted.as_ref().is_some_and(is_slow)
            && request.metadata().get("grpc-timeout").is_some_and(|it| it == "1020000u")
        {
            std::future::pending::<()>().await;
        }
        scripted
            .filter(|it| !is_slow(it))
            .map_or(Ok(Response::new(CallResponse { json: "1".into(), effect: 0 })), Err)
    }
}

type OutcomeAndTries = (Result<Outcome, CallError>, Vec<NodeAndSession>);

fn call_mocks(test: &str, timeout_secs: u64, script: Script) -> OutcomeAndTries {
    call_mocks_via(None, test, timeout_secs, script)
}

/// Starts the mock nodes, and makes one call, through `node` if one is given.
fn call_mocks_via(node: Option<NodeId>, test: &str, timeout_secs: u64, script: Script) -> OutcomeAndTries {
    let config = plaintext_config(test);
    let tries = Tries::default();
    for (member, id) in config.nodes.iter().zip(1..) {
        let port = std::net::TcpListener::bind(&member.address).expect("it is free");
        port.set_nonblocking(true).expect("it is a socket");
        let service = CallsServer::new(MockNode { id, script, tries: tries.clone() });
        thread::spawn(|| {
            block_on(async {
                let port =
                    TcpIncoming::from(tokio::net::TcpListener::from_std(port).expect("it is a socket"));
                Server::builder().add_service(service).serve_with_incoming(port).await
            })
        });
    }
    let client = node.map_or_else(|| Client::new(&config), |node| Client::at(&config, node));
    let mut client = client.expect("it needs no certificate");
    let result = client.call(&Operation::Call("1".into()), Duration::from_secs(timeout_secs));
    let tries = tries.lock().expect("no thread panics").clone();
    (result, tries)
}

#[test]
#[ignore = "slow"]
fn a_client_starts_over_after_a_refusal_unless_a_try_may_have_written() {
    // To start over is to take a new session, which is safe only while no try can have taken effect.
    let (result, tries) = call_mocks("starts-over", LONG_TIMEOUT_SECS, |nth_try| match nth_try {
        1 | 2 | 4 => Some(overloaded()),
        3 => Some(refusal(Code::FailedPrecondition, "NOT_LEADER", &[("leader_id", "1")])),
        5 => Some(refusal(Code::ResourceExhausted, "OVERLOADED", &[])),
        _ => None,
    });
    assert_eq!(result, Ok(Outcome::Json("1".into())));
    // Each pair is a node and a session. The client stays with a node that reports an expected wait, and
    // keeps its session from the redirect on.
    assert_eq!(tries, [(2, 1), (2, 2), (2, 3), (1, 3), (1, 3), (2, 3)]);
}

/// The first refusal is n1's own, so the client takes a new session. The second is relayed from n2, and n1
/// may have logged the call.
#[test]
#[ignore = "slow"]
fn a_refusal_that_an_older_follower_passes_on_keeps_the_session() {
    let (result, tries) =
        call_mocks_via(Some(NodeId(1)), "passed-on", LONG_TIMEOUT_SECS, |nth_try| match nth_try {
            1 => Some(refusal(Code::ResourceExhausted, "OVERLOADED", &[("node_id", "1")])),
            2 => Some(refusal(Code::ResourceExhausted, "OVERLOADED", &[("node_id", "2")])),
            _ => None,
        });
    assert_eq!((result, tries), (Ok(Outcome::Json("1".into())), vec![(1, 1), (1, 2), (1, 2)]));
}

#[test]
#[ignore = "slow"]
fn a_call_whose_tries_were_all_refused_has_not_taken_effect() {
    // On a busy machine the deadline may cut a try short, and then the outcome is rightly unknown.
    let mut calls = (0..5).map(|_| call_mocks("all-refused", SHORT_TIMEOUT_SECS, |_| Some(overloaded())));
    let (_, tries) =
        calls.find(|(result, _)| matches!(result, Err(CallError::Overloaded(_)))).expect("it is refused");
    assert!(tries.len() <= 7, "the waits double from 10 ms or more: {tries:?}");
}

#[test]
#[ignore = "slow"]
fn a_refusal_after_a_try_that_may_have_written_leaves_the_outcome_unknown() {
    let forwarded = |_| Some(refusal(Code::ResourceExhausted, "LEADER_OVERLOADED", &[]));
    let lost = |nth_try| Some(if nth_try == 1 { Status::unavailable("no") } else { overloaded() });
    for script in [forwarded, lost] {
        let (result, tries) = call_mocks("unknown", SHORT_TIMEOUT_SECS, script);
        assert!(matches!(result, Err(CallError::Unknown(_) | CallError::Unreachable(_))), "{result:?}");
        assert!(tries.iter().all(|(_, number)| *number == 1), "the session stays: {tries:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_long_election_fails_no_call() {
    let leaderless = |nth_try| (nth_try <= 20).then(|| refusal(Code::Unavailable, "NOT_LEADER", &[]));
    let (result, tries) = call_mocks("election", LONG_TIMEOUT_SECS, leaderless);
    assert_eq!((result, tries.len()), (Ok(Outcome::Json("1".into())), 21));
}

#[test]
#[ignore = "slow"]
fn a_try_that_runs_out_of_time_gets_longer() {
    let (result, tries) = call_mocks_via(Some(NodeId(1)), "slow", LONG_TIMEOUT_SECS, |_| {
        Some(Status::cancelled("it needs two seconds"))
    });
    assert_eq!((result, tries.len() > 1), (Ok(Outcome::Json("1".into())), true));
}
