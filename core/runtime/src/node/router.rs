//! Routes each gRPC call that a real node receives to its service, after the admission checks in this table.
//!
//! | service | checks the cluster's name | serves a connection without a slot | is timed, and refused under overload |
//! |---|---|---|---|
//! | `Kv`, `Calls` | yes | no | yes, except `Open` |
//! | `Admin` | yes | yes, so that an operator can reach a node whose slots are all taken | no |
//! | `Backup` | in the service | no | no |
//! | those of peers, health and reflection | no | yes | no |
//!
//! No service takes a revoked certificate. `Backup`, and the methods of `Admin` that change something, need an
//! operator's.
use std::{
    convert::Infallible,
    sync::{Arc, atomic::Ordering::Relaxed},
};

use http_body_util::{BodyExt, Limited};
use hyper::{Request, Response, body::Incoming, header::HeaderName};
use tokio::sync::watch;
use tonic::{Status, body::Body, codegen::Service, service::Routes};

use super::{
    backups,
    calls::overloaded,
    client_limits::{self, RequestBudget, Unreceived},
    health::{self, HealthServer},
    inbound,
    listener::{MAX_REQUEST_BYTES, Remote},
    roles::Role,
    services::{Services, codes},
    shedder::Shedder,
};
use crate::{
    Error,
    client::CLUSTER,
    error::other_cluster,
    proto::{
        DESCRIPTORS,
        admin_server::{self, AdminServer},
        backup_server,
        calls_server::{self, CallsServer},
        kv_server::{self, KvServer},
        peer_server::PeerServer,
        progress_server::ProgressServer,
    },
};

#[derive(Clone, Copy, PartialEq)]
enum Route {
    Kv,
    /// `Calls/Call`, which takes any request as JSON.
    Call,
    /// `Calls/Open`, which gives out a session.
    Open,
    Admin,
    Backup,
    /// The services for peers, health and reflection.
    Other,
}

impl Route {
    fn of(path: &str) -> Route {
        match path.strip_prefix('/').and_then(|path| path.split_once('/')) {
            Some((kv_server::SERVICE_NAME, _)) => Route::Kv,
            Some((calls_server::SERVICE_NAME, "Call")) => Route::Call,
            Some((calls_server::SERVICE_NAME, _)) => Route::Open,
            Some((admin_server::SERVICE_NAME, _)) => Route::Admin,
            Some((backup_server::SERVICE_NAME, _)) => Route::Backup,
            _ => Route::Other,
        }
    }

    /// Says whether such calls are the clients' load on the algorithm.
    fn is_client_load(self) -> bool {
        matches!(self, Route::Kv | Route::Call)
    }

    /// A client finds the cluster's members and its leader through `Admin`.
    fn is_for_operators(self, path: &str) -> bool {
        let only_asks = ["/Status", "/Describe", "/ListMembers"].iter().any(|method| path.ends_with(method));
        self == Route::Backup || self == Route::Admin && !only_asks
    }
}

pub(super) struct Router {
    /// The handlers of the clients' and operators' calls, with their queue to the node's event loop.
    client_services: Services,
    /// Refuses calls while the node is overloaded.
    shedder: Arc<Shedder>,
    requests: RequestBudget,
    /// `kv` and `calls` get nearly all requests, so they bypass tonic's `Routes`, which allocates several
    /// times for each.
    kv: KvServer<Services>,
    calls: CallsServer<Services>,
    others: Routes,
}

impl Router {
    pub(super) fn new(
        peers: inbound::Service,
        client_services: Services,
        shedder: Arc<Shedder>,
        is_ready: watch::Receiver<bool>,
    ) -> Result<Router, Error> {
        let reflection = || {
            tonic_reflection::server::Builder::configure()
                .register_encoded_file_descriptor_set(DESCRIPTORS)
                .register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET)
        };
        let reflection_error = |error| Error::Machine(format!("reflection cannot be served: {error}"));
        let others = Routes::new(ProgressServer::new(peers.clone()))
            .add_service(PeerServer::new(peers).max_decoding_message_size(inbound::MAX_ENVELOPE_BYTES))
            .add_service(
                AdminServer::new(client_services.clone()).max_decoding_message_size(MAX_REQUEST_BYTES),
            )
            .add_service(
                backups::service(client_services.clone()).max_decoding_message_size(MAX_REQUEST_BYTES),
            )
            .add_service(HealthServer::new(health::Service(is_ready)))
            .add_service(reflection().build_v1().map_err(reflection_error)?)
            .add_service(reflection().build_v1alpha().map_err(reflection_error)?)
            .prepare();

        let kv = KvServer::new(client_services.clone()).max_decoding_message_size(MAX_REQUEST_BYTES);
        let calls = CallsServer::new(client_services.clone()).max_decoding_message_size(MAX_REQUEST_BYTES);
        Ok(Router { client_services, shedder, requests: RequestBudget::default(), kv, calls, others })
    }

    /// Serves or refuses one request, and responds by the client's deadline.
    pub(super) async fn answer(
        self: Arc<Self>,
        remote: Remote,
        mut request: Request<Incoming>,
    ) -> Result<Response<Body>, Infallible> {
        let route = Route::of(request.uri().path());
        let timer = route.is_client_load().then(|| codes::CallTimer::start(&self.client_services.info.calls));
        let rpc_log = self.client_services.info.rpc_log.as_ref();
        let mut open_rpc = rpc_log.and_then(|log| log.begin(request.uri().path(), request.headers()));
        let deadline = codes::Deadline::of(request.headers());

        if let Some(deadline) = deadline {
            request.extensions_mut().insert(deadline);
        }
        if let Some(open_rpc) = &open_rpc {
            request.extensions_mut().insert(open_rpc.traced);
        }
        // Only `Calls/Call` can carry an operator's request in a client's service.
        if route == Route::Call && remote.role == Role::Client {
            request.extensions_mut().insert(Role::Client);
        }

        let answer = async {
            if let Some(refusal) = self.refusal(route, &remote, &request) {
                return drain_then_refuse(request.into_body(), refusal).await;
            }
            let response = self.dispatch(route, &remote, request).await;
            if route == Route::Other {
                return response;
            }
            // A long response counts against a limit of unread bytes until it is written to the socket, and
            // fails if that is exceeded.
            client_limits::count_until_read(response, &remote.slot).await.unwrap_or_else(Status::into_http)
        };
        // `with_standard_code` replaces the status that tonic gives to a request that is too long.
        let response =
            codes::with_standard_code(codes::answer_by_deadline(deadline, std::pin::pin!(answer)).await);

        if let Some(timer) = timer {
            timer.finish(&response);
        }
        if let Some(open_rpc) = &mut open_rpc {
            open_rpc.code = codes::code(&response);
        }
        Ok(response)
    }

    /// Returns the error response for a call that fails one of the checks of its route.
    fn refusal(&self, route: Route, remote: &Remote, request: &Request<Incoming>) -> Option<Response<Body>> {
        let Services { info, call_queue, .. } = &self.client_services;
        if let Err(refusal) = remote.check_not_revoked(&info.live_config) {
            return Some(refusal.into_http());
        }
        if route == Route::Other {
            return None;
        }
        if route != Route::Backup
            && let Some(expected_cluster) = request.headers().get(const { HeaderName::from_static(CLUSTER) })
            && *expected_cluster != info.config.name
        {
            let why = other_cluster(&info.config.name, expected_cluster.to_str().unwrap_or_default());
            return Some(Status::permission_denied(why).into_http());
        }
        if remote.role == Role::Client && route.is_for_operators(request.uri().path()) {
            return Some(Role::refusal().into_http());
        }
        if !remote.slot.claim_for_client() && route != Route::Admin {
            return Some(client_limits::too_many_connections(&remote.slot).into_http());
        }
        if !route.is_client_load() {
            return None;
        }
        let queued_calls = call_queue.max_capacity() - call_queue.capacity();
        let refusal = self.shedder.refuse(queued_calls)?;
        info.queue_overflows.fetch_add(1, Relaxed);
        Some(refusal)
    }

    /// Generated services and `Routes` are always ready, so they need no `poll_ready`.
    async fn dispatch(
        &self,
        route: Route,
        remote: &Remote,
        mut request: Request<Incoming>,
    ) -> Response<Body> {
        if matches!(route, Route::Admin | Route::Backup | Route::Other) {
            request.extensions_mut().insert(remote.clone());
            let Ok(response) = self.others.clone().call(request).await;
            return response;
        }

        let (head, mut body) = request.into_parts();
        let mut charges = Vec::new();
        let request = match self.requests.receive(&mut body, &mut charges).await {
            Ok(whole) => Request::from_parts(head, whole),
            Err(Unreceived::Broken(status)) => return status.into_http(),
            Err(Unreceived::NoRoom) => {
                drop(charges);
                let info = &self.client_services.info;
                info.queue_overflows.fetch_add(1, Relaxed);
                let refusal = overloaded(info.id, "it holds too many long requests", None);
                return drain_then_refuse(body, refusal.into_http()).await;
            }
        };

        let call =
            if route == Route::Kv { self.kv.clone().call(request) } else { self.calls.clone().call(request) };
        let Ok(response) = call.await;
        response
    }
}

/// Discards the request before it is refused. h2 counts the short frames that arrive after their call has
/// ended, and closes the connection after about 2,000 of them, with all its open calls.
async fn drain_then_refuse(request: Incoming, refusal: Response<Body>) -> Response<Body> {
    let mut request = Limited::new(request, MAX_REQUEST_BYTES);
    while let Some(Ok(_)) = request.frame().await {}
    refusal
}
