//! A real node's health service follows the protocol of gRPC. The node runs a toy algorithm without leaders,
//! the adder.
use std::collections::HashMap;

use tonic::Code;
use tonic_health::pb::{
    HealthCheckRequest, HealthCheckResponse, health_check_response::ServingStatus,
    health_client::HealthClient,
};

use crate::served::{channel, plaintext_config, start_node};

/// `tonic_health` lacks this message.
#[derive(prost::Message)]
struct HealthList {
    #[prost(map = "string, message", tag = "1")]
    statuses: HashMap<String, HealthCheckResponse>,
}

#[tokio::test]
#[ignore = "slow"]
async fn the_health_service_knows_the_services_of_a_node() {
    let config = plaintext_config("health");
    // `start_node` returns a blocking client, which must stay outside this async runtime. The node outlives
    // that client.
    std::thread::scope(|scope| scope.spawn(|| drop(start_node(&config))).join()).expect("it starts");
    let certificate = None;
    let mut health = HealthClient::new(channel(&config, certificate));
    let request_for = |service: &str| HealthCheckRequest { service: service.into() };
    for service in ["", "synod.v1.Kv", "synod.v1.Calls", "synod.v1.Admin", "liveness"] {
        let answer = health.check(request_for(service)).await.expect(service).into_inner();
        assert_eq!(answer.status(), ServingStatus::Serving, "{service}: the adder needs no leader");
    }
    assert_eq!(health.check(request_for("other")).await.expect_err("it is unknown").code(), Code::NotFound);

    let mut grpc = tonic::client::Grpc::new(channel(&config, certificate));
    grpc.ready().await.expect("it is connected");
    let list = "/grpc.health.v1.Health/List".parse().expect("a path");
    let listed = grpc.unary(tonic::Request::new(()), list, tonic_prost::ProstCodec::default()).await;
    let HealthList { statuses } = listed.expect("it answers").into_inner();
    assert!(
        statuses.len() == 5 && statuses["synod.v1.Kv"].status() == ServingStatus::Serving,
        "{statuses:?}"
    );

    let mut changes =
        health.watch(request_for("other")).await.expect("a watch waits for the service").into_inner();
    let first = changes.message().await.expect("it is open").expect("it says something");
    assert_eq!(first.status(), ServingStatus::ServiceUnknown);
}
