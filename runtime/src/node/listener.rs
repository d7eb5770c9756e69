//! The node's ports: connections with their limit and their handshakes, the gRPC services on them, and `/metrics`.
use std::{
    io,
    net::IpAddr,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::{TcpListener, TcpStream},
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    time::{sleep, timeout},
};
use tokio_rustls::rustls::{self, pki_types::CertificateDer};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{
    Request, Status,
    service::interceptor::InterceptedService,
    transport::{Server, server::Connected},
};
use tonic_health::server::HealthReporter;

use super::{ask, event_loop::Control, inbound, services::Services};
use crate::{
    Error,
    client::{CLUSTER, other_cluster},
    metrics::to_prometheus,
    proto::{
        DESCRIPTORS, admin_server::AdminServer, calls_server::CallsServer, kv_server::KvServer,
        peer_server::PeerServer, progress_server::ProgressServer,
    },
    tls::{self, PING_TIMEOUT, Tls},
    warn,
};

const MOST_CONNECTIONS: usize = 768;
const STREAMS_PER_CONNECTION: u32 = 256;
const MOST_REQUEST_BYTES: usize = 1 << 20;

pub(super) fn bind(address: &str) -> Result<TcpListener, Error> {
    let listener = std::net::TcpListener::bind(address).and_then(|listener| {
        listener.set_nonblocking(true)?;
        TcpListener::from_std(listener)
    });
    listener.map_err(|error| {
        let remedy = match error.kind() {
            io::ErrorKind::AddrInUse => {
                "stop the program that has it, which may be this node already, or choose another port"
            }
            _ => "`listen` in the config names an address of this machine, such as 0.0.0.0:7001",
        };
        Error::Machine(format!("{address} cannot be listened on: {error}; {remedy}"))
    })
}

/// Serves peers and clients in tasks of their own.
pub(super) fn serve(
    listener: TcpListener,
    tls: Option<Tls>,
    peers: inbound::Service,
    clients: Services,
) -> Result<HealthReporter, Error> {
    let (health, health_service) = tonic_health::server::health_reporter();
    let reflection = || {
        let builder =
            tonic_reflection::server::Builder::configure().register_encoded_file_descriptor_set(DESCRIPTORS);
        let builder = builder.register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET);
        builder.register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
    };
    let unreflected = |error| Error::Machine(format!("reflection cannot be served: {error}"));
    let facts = clients.facts.clone();
    let is_meant = move |request: Request<()>| match request.metadata().get(CLUSTER) {
        Some(meant) if meant.as_bytes() != facts.config.name.as_bytes() => Err(Status::permission_denied(
            other_cluster(&facts.config.name, meant.to_str().unwrap_or_default()),
        )),
        _ => Ok(request),
    };
    let kv = KvServer::new(clients.clone()).max_decoding_message_size(MOST_REQUEST_BYTES);
    let admin = AdminServer::new(clients.clone()).max_decoding_message_size(MOST_REQUEST_BYTES);
    let calls = CallsServer::new(clients).max_decoding_message_size(MOST_REQUEST_BYTES);
    let router = Server::builder()
        .max_concurrent_streams(STREAMS_PER_CONNECTION)
        .http2_keepalive_interval(Some(5 * PING_TIMEOUT))
        .http2_keepalive_timeout(Some(5 * PING_TIMEOUT))
        .layer(super::services::Codes(()))
        .add_service(ProgressServer::new(peers.clone()))
        .add_service(PeerServer::new(peers).max_decoding_message_size(inbound::MOST_ENVELOPE_BYTES))
        .add_service(InterceptedService::new(kv, is_meant.clone()))
        .add_service(InterceptedService::new(admin, is_meant.clone()))
        .add_service(InterceptedService::new(calls, is_meant))
        .add_service(health_service)
        .add_service(reflection().build_v1().map_err(unreflected)?)
        .add_service(reflection().build_v1alpha().map_err(unreflected)?);
    let (connections, incoming) = mpsc::channel(16);
    tokio::spawn(accept(listener, tls, connections));
    tokio::spawn(router.serve_with_incoming(ReceiverStream::new(incoming)));
    Ok(health)
}

pub(super) fn serve_metrics(listener: TcpListener, control: mpsc::UnboundedSender<Control>) {
    let metrics =
        move || async move { to_prometheus(&ask(&control, Control::Metrics).await.unwrap_or_default()) };
    let routes = axum::Router::new().route("/metrics", axum::routing::get(metrics));
    tokio::spawn(async { axum::serve(listener, routes).await });
}

async fn accept(listener: TcpListener, tls: Option<Tls>, connections: mpsc::Sender<io::Result<Connection>>) {
    let places = Arc::new(Semaphore::new(MOST_CONNECTIONS));
    loop {
        let (socket, from) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                warn(&format!("a connection cannot be accepted: {error}"));
                sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let Ok(place) = places.clone().try_acquire_owned() else {
            warn(&format!("a connection is refused: the node has {MOST_CONNECTIONS}"));
            continue;
        };
        let (tls, connections) = (tls.clone(), connections.clone());
        tokio::spawn(async move {
            match timeout(5 * PING_TIMEOUT, greet(socket, from.ip(), tls, place)).await {
                Ok(Ok(connection)) => drop(connections.send(Ok(connection)).await),
                Ok(Err(error)) => {
                    // A probe of the port says nothing, and is no news.
                    if let Some(error) =
                        error.get_ref().and_then(|error| error.downcast_ref::<rustls::Error>())
                    {
                        warn(&format!(
                            "a connection from {} is refused: {}",
                            from.ip(),
                            tls::explained(error)
                        ));
                    }
                }
                Err(_) => {}
            }
        });
    }
}

async fn greet(
    socket: TcpStream,
    ip: IpAddr,
    tls: Option<Tls>,
    place: OwnedSemaphorePermit,
) -> io::Result<Connection> {
    socket.set_nodelay(true)?;
    let (socket, certificate): (Pin<Box<dyn Socket>>, _) = match tls {
        None => {
            socket.readable().await?;
            (Box::pin(socket), None)
        }
        Some(tls) => {
            let socket = tls.acceptor.accept(socket).await?;
            let certificate = socket.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned();
            (Box::pin(socket), certificate.map(Arc::new))
        }
    };
    Ok(Connection { socket, remote: Remote { ip, certificate }, _place: place })
}

/// The other end of a connection. Its certificate has been verified against the cluster's authority.
#[derive(Clone)]
pub(super) struct Remote {
    pub(super) ip: IpAddr,
    pub(super) certificate: Option<Arc<CertificateDer<'static>>>,
}

trait Socket: AsyncRead + AsyncWrite + Send {}
impl<T: AsyncRead + AsyncWrite + Send> Socket for T {}

struct Connection {
    socket: Pin<Box<dyn Socket>>,
    remote: Remote,
    _place: OwnedSemaphorePermit,
}

impl Connected for Connection {
    type ConnectInfo = Remote;

    fn connect_info(&self) -> Remote {
        self.remote.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.socket.as_mut().poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.socket.as_mut().poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.as_mut().poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.as_mut().poll_shutdown(context)
    }
}
