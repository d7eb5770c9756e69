//! gRPC's health service, and the pages `/readyz`, `/livez` and `/metrics`.
//!
//! `tonic_health` has a service too. It lacks `List`, and its `Watch` fails for an unknown name, where the
//! protocol asks for `SERVICE_UNKNOWN`.
use std::pin::Pin;

use axum::{Router, http::StatusCode, routing::get};
use tokio::sync::{mpsc, watch};
use tokio_stream::{Stream, StreamExt, wrappers::WatchStream};
use tonic::{Request, Response, Status};

use super::{ask_event_loop, event_loop::Control};
use crate::metrics::to_prometheus;

#[allow(clippy::all, dead_code, unreachable_pub, rust_2018_idioms, reason = "this code is generated")]
mod proto {
    tonic::include_proto!("grpc.health.v1");
}
pub(super) use proto::health_server::HealthServer;
use proto::{
    HealthCheckRequest, HealthCheckResponse, HealthListRequest, HealthListResponse,
    health_check_response::ServingStatus, health_server::Health,
};

/// Each service comes with whether it needs a node that is ready. An operator needs the admin service most
/// when there is no leader.
const SERVICES: [(&str, bool); 5] = [
    ("", true),
    ("synod.v1.Kv", true),
    ("synod.v1.Calls", true),
    ("synod.v1.Admin", false),
    ("liveness", false),
];

/// The channel says whether the node is ready.
pub(super) struct Service(pub(super) watch::Receiver<bool>);

fn serving_status(service: &str, is_ready: bool) -> ServingStatus {
    match SERVICES.iter().find(|(name, _)| *name == service) {
        Some((_, true)) if !is_ready => ServingStatus::NotServing,
        Some(_) => ServingStatus::Serving,
        None => ServingStatus::ServiceUnknown,
    }
}

#[tonic::async_trait]
impl Health for Service {
    type WatchStream = Pin<Box<dyn Stream<Item = Result<HealthCheckResponse, Status>> + Send>>;

    async fn check(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<HealthCheckResponse>, Status> {
        match serving_status(&request.get_ref().service, *self.0.borrow()) {
            ServingStatus::ServiceUnknown => Err(Status::not_found("the node has no such service")),
            status => Ok(Response::new(HealthCheckResponse { status: status.into() })),
        }
    }

    async fn list(&self, _: Request<HealthListRequest>) -> Result<Response<HealthListResponse>, Status> {
        let is_ready = *self.0.borrow();
        let statuses = SERVICES.map(|(service, _)| {
            (service.to_owned(), HealthCheckResponse { status: serving_status(service, is_ready).into() })
        });
        Ok(Response::new(HealthListResponse { statuses: statuses.into() }))
    }

    async fn watch(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<Self::WatchStream>, Status> {
        let service = request.into_inner().service;
        let mut last_sent = None;
        let changes = WatchStream::new(self.0.clone()).filter_map(move |is_ready| {
            let status = serving_status(&service, is_ready);
            (last_sent.replace(status) != Some(status))
                .then_some(Ok(HealthCheckResponse { status: status.into() }))
        });
        Ok(Response::new(Box::pin(changes)))
    }
}

/// The event loop answers each page, so a node whose loop hangs fails its probes.
pub(super) fn pages(control: mpsc::UnboundedSender<Control>) -> Router {
    let probe = |needs_readiness: bool| {
        let control = control.clone();
        get(move || async move {
            let not_ready_reason = match ask_event_loop(&control, Control::Status).await {
                Some(status) if status.ready || !needs_readiness => {
                    return (StatusCode::OK, "ok\n".to_owned());
                }
                Some(status) => status.not_ready_because,
                None => "it has shut down".to_owned(),
            };
            (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {not_ready_reason}\n"))
        })
    };
    let probes = Router::new().route("/readyz", probe(true)).route("/livez", probe(false));
    let metrics = move || async move {
        to_prometheus(&ask_event_loop(&control, Control::Metrics).await.unwrap_or_default())
    };
    probes.route("/metrics", get(metrics))
}
