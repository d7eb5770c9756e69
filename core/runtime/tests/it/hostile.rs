//! Tests that a node refuses peers and clients that misbehave, and keeps serving.
//!
//! `start_node` runs n1 of a cluster of two in a thread. The node adds each request's number to a sum, and
//! redirects the request 0 to n2.
//!
//! The tests act as n2. Each stream ends with garbage, so `InvalidArgument` shows that the stream itself was
//! admitted.
use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    time::{Duration, SystemTime},
};

use insta::assert_snapshot;
use prost::Message;
use serde_json::{Value as Json, json};
use synod_runtime::{
    certs,
    proto::{
        CallRequest, Envelope, Hello, Origin, PutRequest, StatusRequest, admin_client::AdminClient,
        calls_client::CallsClient, kv_client::KvClient, peer_client::PeerClient,
    },
};
use synod_runtime_log::codec;
use synod_tests_child::redacted;
use tokio_stream::StreamExt;
use tonic::{
    Code, Request, Status,
    metadata::{MetadataMap, MetadataValue},
    transport::Channel,
};
use tonic_types::StatusExt;

use crate::{
    adder::AdderMessage,
    calls::block_on,
    releases::start_peer,
    served::{assert_still_serves, channel, plaintext_config, serve, start_node, tls_config},
};

// These are the keys of a handshake's metadata.
pub(crate) const HELLO: &str = "synod-hello-bin";
pub(crate) const ORIGIN: &str = "synod-origin-bin";
pub(crate) const PROFILE: &str = "synod-profile-bin";

/// Returns the hello of n2: its disk was never replaced, its data folder has the id 5, and this is its
/// second boot.
pub(crate) fn hello() -> Hello {
    Hello { cluster: "test".into(), algorithm: "adder".into(), from: 2, to: 1, disk: 0, folder: 5, boots: 2 }
}

/// Returns the profile that a node of 0.1.3 sends for this folder.
pub(crate) fn profile(hello: &Hello) -> Json {
    json!({
        "disk": hello.disk, "folder": hello.folder, "has_records": true, "awaits_admission": false, "is_member": true,
        "lineage": {}, "you_are_member": true, "your_disk": { "number": 0, "nonce": null }, "your_last_disk": null,
        "records_at_boots": {}, "unreached": [],
    })
}

pub(crate) fn set_profile(metadata: &mut MetadataMap, profile: &Json) {
    metadata.insert_bin(PROFILE, MetadataValue::from_bytes(profile.to_string().as_bytes()));
}

/// Returns the metadata with which a node of 0.1.3 opens a stream.
pub(crate) fn handshake(hello: &Hello) -> MetadataMap {
    let origin = Origin { first_members: "nodes = 2".into(), records: 1, ..Origin::default() };
    let mut metadata = MetadataMap::new();
    metadata.insert_bin(HELLO, MetadataValue::from_bytes(&hello.encode_to_vec()));
    metadata.insert_bin(ORIGIN, MetadataValue::from_bytes(&origin.encode_to_vec()));
    set_profile(&mut metadata, &profile(hello));
    metadata
}

pub(crate) fn envelope(sequence: u64) -> Envelope {
    let mut payload = Vec::new();
    codec::write(&mut payload, &AdderMessage::Early);
    Envelope { from: 2, to: 1, traceparent: String::new(), kind: "Early".into(), payload, sequence }
}

fn garbage() -> Envelope {
    Envelope { payload: b"garbage".to_vec(), ..envelope(u64::MAX) }
}

/// Sends these and then garbage, and returns the error with which the node ends the stream.
pub(crate) async fn deliver(channel: Channel, hello: Hello, envelopes: Vec<Envelope>) -> Status {
    deliver_with(channel, handshake(&hello), envelopes).await
}

pub(crate) async fn deliver_with(
    channel: Channel,
    metadata: MetadataMap,
    envelopes: Vec<Envelope>,
) -> Status {
    let mut request = Request::new(
        tokio_stream::iter(envelopes).chain(tokio_stream::once(garbage())).chain(tokio_stream::pending()),
    );
    *request.metadata_mut() = metadata;
    match PeerClient::new(channel).deliver(request).await {
        Ok(answers) => answers.into_inner().message().await.expect_err("garbage ends it"),
        Err(status) => status,
    }
}

#[test]
#[ignore = "slow"]
fn garbage_and_old_envelopes_of_a_peer_do_not_reach_the_node() {
    let config = plaintext_config("peer");
    // The node takes a new disk only from the process at the peer's address.
    let new_disk = Hello { folder: 6, boots: 1, disk: 1, ..hello() };
    let _streams = start_peer(&config, Some(profile(&new_disk)));
    let mut client = start_node(&config);
    block_on(async {
        let deliver = |hello, envelopes| deliver(channel(&config, None), hello, envelopes);
        // The node ignores an envelope whose sequence number is not higher than all before it.
        let status = deliver(hello(), vec![envelope(1), envelope(1), envelope(3), envelope(2)]).await;
        assert_snapshot!(status.message(), @"this is not a message of adder: no record begins so");
        deliver(hello(), vec![envelope(3), envelope(4)]).await;
        for (hello, envelopes, code) in [
            (hello(), vec![Envelope { from: 1, ..envelope(9) }], Code::PermissionDenied),
            // The declared kind differs from that of the payload.
            (hello(), vec![Envelope { kind: "Own".into(), ..envelope(9) }], Code::InvalidArgument),
            (Hello { cluster: "other".into(), ..hello() }, vec![envelope(9)], Code::FailedPrecondition),
            (Hello { from: 0, ..hello() }, vec![], Code::FailedPrecondition),
            // Fewer boots than before reveal an old copy of the data folder, and another id reveals a lost
            // folder.
            (Hello { boots: 1, ..hello() }, vec![envelope(9)], Code::DataLoss),
            (Hello { folder: 6, boots: 9, ..hello() }, vec![envelope(9)], Code::DataLoss),
            // A new folder is admitted if the peer declares that its disk was replaced.
            (new_disk, vec![envelope(1)], Code::InvalidArgument),
        ] {
            assert_eq!(deliver(hello.clone(), envelopes).await.code(), code, "{hello:?}");
        }
    });
    let mut socket = TcpStream::connect(&config.nodes[0].address).expect("it listens");
    socket.write_all(&[0xff; 100]).expect("it reads");
    // The node closes the connection, or resets it.
    let _ = socket.read_to_end(&mut Vec::new());

    assert_still_serves(&mut client);
    let received = client.statuses().remove(0).expect("it is up").messages_received;
    assert_eq!(received, 4, "1, 3 and 4, and 1 of the new disk");
}

#[test]
#[ignore = "slow"]
fn a_client_learns_the_leader_or_what_is_wrong_with_its_call() {
    let config = plaintext_config("client");
    let mut client = start_node(&config);
    block_on(async {
        let call = async |json: String| {
            CallsClient::new(channel(&config, None))
                .call(CallRequest { json, session: None })
                .await
                .expect_err("it fails")
        };
        let info = call("0".into()).await.get_details_error_info().expect("it has details");
        assert_eq!(
            (&*info.reason, &info.metadata["leader_address"]),
            ("NOT_LEADER", &config.nodes[1].address)
        );
        assert_eq!(call("[".into()).await.code(), Code::InvalidArgument);
        assert_eq!(call("1".repeat(2 << 20)).await.code(), Code::ResourceExhausted);
        let put = KvClient::new(channel(&config, None)).put(PutRequest::default()).await;
        assert_eq!(put.expect_err("there is no store").code(), Code::Unimplemented);
    });
    assert_still_serves(&mut client);
}

#[test]
#[ignore = "slow"]
fn with_tls_a_peer_is_who_its_certificate_says() {
    let (config, other) = (tls_config("tls"), tls_config("tls-other"));
    let mut client = start_node(&config);
    let cert_path =
        |config: &synod_runtime::Config, name| config.certs.as_ref().map(|certs| certs.join(name));
    block_on(async {
        for (name, code) in [
            ("n2.pem", Code::InvalidArgument),
            ("n1.pem", Code::PermissionDenied),
            ("client.pem", Code::PermissionDenied),
        ] {
            let status =
                deliver(channel(&config, cert_path(&config, name).as_deref()), hello(), vec![]).await;
            assert_eq!(status.code(), code, "{name}: {status}");
        }
        let is_served = async |channel| AdminClient::new(channel).status(StatusRequest {}).await.is_ok();
        assert!(is_served(channel(&config, cert_path(&config, "client.pem").as_deref())).await);
        assert!(
            !is_served(channel(&config, cert_path(&other, "client.pem").as_deref())).await,
            "another authority"
        );
        assert!(!is_served(channel(&config, None)).await, "no certificate");
        assert!(
            !is_served(channel(&synod_runtime::Config { certs: None, ..config.clone() }, None)).await,
            "plaintext"
        );
        certs::write(&config, SystemTime::now() - Duration::from_secs(60)).expect("they are written");
        assert!(
            !is_served(channel(&config, cert_path(&config, "client.pem").as_deref())).await,
            "an expired certificate"
        );
    });
    assert_still_serves(&mut client);
    let error = serve(config).expect_err("its own has expired too").to_string();
    assert_snapshot!(redacted(&error), @"[dir]/n1.pem: the certificate has expired; `synod certs` makes and renews these files");

    for ending in ["pem", "key"] {
        let certs = other.certs.as_ref().expect("it has some");
        fs::copy(certs.join(format!("n2.{ending}")), certs.join(format!("n1.{ending}")))
            .expect("it is copied");
    }
    assert_snapshot!(redacted(&serve(other).expect_err("it has n2's").to_string()), @"[dir]/n1.pem: the certificate is not for n1.test.synod; `synod certs` makes and renews these files");
}
