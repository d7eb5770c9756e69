//! A node refuses a peer whose release is older than 0.1.3, whichever of them calls, and keeps serving.
//!
//! The tests act as n2, with the handshake of each release.
use std::{sync::mpsc, thread, time::Duration};

use insta::assert_snapshot;
use serde_json::Value as Json;
use synod_runtime::{
    Client, Config,
    proto::{
        Envelope, Nothing,
        peer_server::{Peer, PeerServer},
    },
};
use tonic::{
    Code, Request, Response, Status, Streaming,
    service::Routes,
    transport::{Server, server::TcpIncoming},
};

use crate::{
    calls::block_on,
    hostile::{HELLO, ORIGIN, PROFILE, deliver_with, envelope, handshake, hello, profile, set_profile},
    served::{assert_still_serves, channel, plaintext_config, start_node},
};

const TIME_LIMIT: Duration = Duration::from_secs(30);

/// Returns the profile of 0.1.1c and 0.1.2. Earlier releases send none.
fn old_profile() -> Json {
    let mut profile = profile(&hello());
    let keys = profile.as_object_mut().expect("it is an object");
    keys.remove("records_at_boots");
    keys.remove("unreached");
    profile
}

/// A peer that accepts every stream, and answers with this profile.
struct MockPeer {
    profile: Option<Json>,
    /// When a stream ends or has its first envelope, this gets whether it had one.
    streams: mpsc::Sender<bool>,
}

#[tonic::async_trait]
impl Peer for MockPeer {
    type DeliverStream = tokio_stream::Pending<Result<Nothing, Status>>;

    async fn deliver(
        &self,
        request: Request<Streaming<Envelope>>,
    ) -> Result<Response<Self::DeliverStream>, Status> {
        let (mut envelopes, streams) = (request.into_inner(), self.streams.clone());
        tokio::spawn(async move { streams.send(matches!(envelopes.message().await, Ok(Some(_)))) });

        let mut response = Response::new(tokio_stream::pending());
        if let Some(profile) = &self.profile {
            set_profile(response.metadata_mut(), profile);
        }
        Ok(response)
    }
}

/// Listens at the address of n2, until the tests end. Returns whether each stream had an envelope.
pub(crate) fn start_peer(config: &Config, profile: Option<Json>) -> mpsc::Receiver<bool> {
    let address = config.nodes[1].address.parse().expect("it is an address");
    let (streams, had_envelopes) = mpsc::channel();
    let (listens, listening) = mpsc::channel();
    thread::spawn(move || {
        block_on(async {
            let incoming = TcpIncoming::bind(address).expect("the port is free");
            listens.send(()).expect("the test waits");
            // A client that asks here must go on to n1.
            let unavailable = async || Status::unavailable("ask n1").into_http::<axum::body::Body>();
            let routes = Routes::new(PeerServer::new(MockPeer { profile, streams }));
            let routes = routes.into_axum_router().fallback(unavailable).into();
            Server::builder().add_routes(routes).serve_with_incoming(incoming).await.expect("it serves");
        });
    });
    listening.recv().expect("it listens");
    had_envelopes
}

fn messages_received(client: &Client) -> u64 {
    client.statuses().remove(0).expect("it is up").messages_received
}

#[test]
#[ignore = "slow"]
fn the_call_of_an_older_peer_is_refused_with_the_remedy() {
    let config = plaintext_config("older-caller");
    let mut client = start_node(&config);
    let mut of_0_1_2 = handshake(&hello());
    set_profile(&mut of_0_1_2, &old_profile());
    let mut of_0_1_1b = of_0_1_2.clone();
    of_0_1_1b.remove_bin(PROFILE);
    let mut of_0_1_0c = of_0_1_1b.clone();
    of_0_1_0c.remove_bin(ORIGIN);
    assert!(of_0_1_0c.contains_key(HELLO));

    let deliver = |metadata| {
        block_on(async { deliver_with(channel(&config, None), metadata, vec![envelope(1)]).await })
    };
    let refusals = [of_0_1_2, of_0_1_1b, of_0_1_0c].map(deliver);
    for refusal in &refusals {
        // An older node would stop for `DataLoss`, or for `Aborted`.
        assert_eq!((refusal.code(), refusal.message()), (Code::FailedPrecondition, refusals[0].message()));
    }
    assert_snapshot!(refusals[0].message(), @"n2 runs a release older than 0.1.3: upgrade to 0.1.3 first, or stop all nodes and start them with the new release");
    assert_eq!(messages_received(&client), 0);

    // The same folder is admitted after its upgrade.
    assert_eq!(deliver(handshake(&hello())).code(), Code::InvalidArgument);
    assert_still_serves(&mut client);
    assert_eq!(messages_received(&client), 1);
}

#[test]
#[ignore = "slow"]
fn an_older_peer_that_accepts_the_call_gets_no_message() {
    for (test, profile) in [("peer-of-0.1.2", Some(old_profile())), ("peer-of-0.1.1b", None)] {
        let config = plaintext_config(test);
        let streams = start_peer(&config, profile);
        let mut client = start_node(&config);

        // The first stream is the probe at the boot. The node ends each later one, and calls again.
        for _ in 0..4 {
            assert_eq!(streams.recv_timeout(TIME_LIMIT), Ok(false), "{test}");
        }
        assert_still_serves(&mut client);
        assert!(streams.try_iter().all(|had_envelope| !had_envelope), "{test}");
    }
}

#[test]
#[ignore = "slow"]
fn a_peer_of_0_1_3_gets_messages() {
    let config = plaintext_config("peer-of-0.1.3");
    let streams = start_peer(&config, Some(profile(&hello())));
    let mut client = start_node(&config);
    assert_still_serves(&mut client);
    while !streams.recv_timeout(TIME_LIMIT).expect("a stream has a message") {}
}
