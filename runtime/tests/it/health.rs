//! The health service follows the protocol of gRPC.
use tonic::Code;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

use crate::served::{channel, config, started};

#[tokio::test]
#[ignore = "slow"]
async fn the_health_service_knows_the_services_of_a_node() {
    let config = config("health", false);
    std::thread::scope(|scope| scope.spawn(|| drop(started(&config))).join()).expect("it starts");
    let mut health = HealthClient::new(channel(&config, None));
    let of = |service: &str| HealthCheckRequest { service: service.into() };
    for service in ["", "synod.v1.Kv", "synod.v1.Calls", "synod.v1.Admin", "liveness"] {
        let answer = health.check(of(service)).await.expect(service).into_inner();
        assert_eq!(answer.status(), ServingStatus::Serving, "{service}: the adder needs no leader");
    }
    assert_eq!(health.check(of("other")).await.expect_err("it is unknown").code(), Code::NotFound);
    let mut changes = health.watch(of("other")).await.expect("a watch waits for the service").into_inner();
    let first = changes.message().await.expect("it is open").expect("it says something");
    assert_eq!(first.status(), ServingStatus::ServiceUnknown);
}
