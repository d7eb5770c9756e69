//! The node's ports: connections with their limit and their handshakes, the gRPC services on them, and the pages.
//!
//! A `Place` is a connection's slot. `seat_client` claims one of the limited slots for clients, and a connection that has none is a
//! *guest*, which may be evicted. The pages are `/metrics`, `/readyz` and `/livez`.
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
    sync::{mpsc, oneshot, watch},
    time::{sleep, timeout},
};
use tokio_rustls::rustls::{self, pki_types::CertificateDer};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{
    Request, Status,
    service::interceptor::InterceptedService,
    transport::{Server, server::Connected},
};
use tonic_health::pb::health_server::HealthServer;
use tracing::{Instrument, debug_span};

use super::{
    event_loop::Control,
    gate::Gate,
    health, inbound,
    places::{Place, Places},
    services::Services,
};
use crate::{
    Error,
    client::{CLUSTER, other_cluster},
    proto::{
        DESCRIPTORS, admin_server::AdminServer, calls_server::CallsServer, kv_server::KvServer,
        peer_server::PeerServer, progress_server::ProgressServer,
    },
    tls::{self, PING_TIMEOUT, Tls},
    warn,
};

/// The limit on lasting connections to the HTTP pages. Further ones are guests (see `places.rs`).
const MAX_SCRAPERS: usize = 16;
const STREAMS_PER_CONNECTION: u32 = 256;
pub(super) const MAX_REQUEST_BYTES: usize = 1 << 20;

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

/// The event loop's handle to the gRPC server.
pub(super) struct Serving {
    pub(super) is_ready: watch::Sender<bool>,
    /// Dropping this sends GOAWAY on each connection. Open calls still get their answers.
    pub(super) accepting: oneshot::Sender<()>,
}

/// Serves peers and clients in tasks of their own.
pub(super) fn serve(
    listener: TcpListener,
    peers: inbound::Service,
    clients: Services,
) -> Result<Serving, Error> {
    let (health, is_ready) = watch::channel(false);
    let health_service = HealthServer::new(health::Service(is_ready));
    let places = clients.facts.places.clone();
    let latest = clients.facts.latest.clone();
    let reflection = || {
        let builder =
            tonic_reflection::server::Builder::configure().register_encoded_file_descriptor_set(DESCRIPTORS);
        let builder = builder.register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET);
        builder.register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
    };
    let unreflected = |error| Error::Machine(format!("reflection cannot be served: {error}"));
    let facts = clients.facts.clone();
    let measured = clients.facts.calls.clone();
    let check_cluster_name = move |request: Request<()>| match request.metadata().get(CLUSTER) {
        Some(meant) if meant.as_bytes() != facts.config.name.as_bytes() => Err(Status::permission_denied(
            other_cluster(&facts.config.name, meant.to_str().unwrap_or_default()),
        )),
        _ => Ok(request),
    };
    let backups = super::backups::service(clients.clone()).max_decoding_message_size(MAX_REQUEST_BYTES);
    let kv = KvServer::new(clients.clone()).max_decoding_message_size(MAX_REQUEST_BYTES);
    let admin = AdminServer::new(clients.clone()).max_decoding_message_size(MAX_REQUEST_BYTES);
    let calls = CallsServer::new(clients).max_decoding_message_size(MAX_REQUEST_BYTES);
    // A `Gate` applies the limits on clients. `Admin` also serves guests, so an operator can reach a node whose slots are all taken.
    let router = Server::builder()
        .max_concurrent_streams(STREAMS_PER_CONNECTION)
        .http2_keepalive_interval(Some(5 * PING_TIMEOUT))
        .http2_keepalive_timeout(Some(5 * PING_TIMEOUT))
        // An overloaded node's clients cancel many calls, which HTTP/2 would take for an attack.
        .http2_max_pending_accept_reset_streams(Some(16 * STREAMS_PER_CONNECTION as usize))
        // This layer enforces deadlines, corrects two of tonic's status codes, and measures each call.
        .layer(super::services::Codes((), measured))
        .add_service(ProgressServer::new(peers.clone()))
        .add_service(PeerServer::new(peers).max_decoding_message_size(inbound::MAX_ENVELOPE_BYTES))
        .add_service(InterceptedService::new(
            Gate { service: kv, serves_guests: false },
            check_cluster_name.clone(),
        ))
        .add_service(InterceptedService::new(
            Gate { service: admin, serves_guests: true },
            check_cluster_name.clone(),
        ))
        .add_service(InterceptedService::new(
            Gate { service: calls, serves_guests: false },
            check_cluster_name,
        ))
        .add_service(Gate { service: backups, serves_guests: false })
        .add_service(health_service)
        .add_service(reflection().build_v1().map_err(unreflected)?)
        .add_service(reflection().build_v1alpha().map_err(unreflected)?);
    let (connections, incoming) = mpsc::channel(16);
    tokio::spawn(accept(listener, places, move || latest.get().tls.clone(), connections));
    let (accepting, stopped) = oneshot::channel();
    tokio::spawn(
        router.serve_with_incoming_shutdown(ReceiverStream::new(incoming), async { drop(stopped.await) }),
    );
    Ok(Serving { is_ready: health, accepting })
}

/// The pages have their own connection limit, so their clients cannot use up the node's file descriptors.
pub(super) fn serve_pages(listener: TcpListener, control: mpsc::UnboundedSender<Control>) {
    let (connections, incoming) = mpsc::channel(16);
    // This port reserves no slots for peers, and has no TLS.
    tokio::spawn(accept(listener, Places::new(MAX_SCRAPERS, 0), || None, connections));
    tokio::spawn(async { axum::serve(Accepted(incoming), health::pages(control)).await });
}

struct Accepted(mpsc::Receiver<io::Result<Connection>>);

impl axum::serve::Listener for Accepted {
    type Io = Connection;
    type Addr = ();

    async fn accept(&mut self) -> (Connection, ()) {
        match self.0.recv().await {
            Some(Ok(connection)) => (connection, ()),
            _ => std::future::pending().await,
        }
    }

    fn local_addr(&self) -> io::Result<()> {
        Ok(())
    }
}

async fn accept(
    listener: TcpListener,
    places: Arc<Places>,
    tls: impl Fn() -> Option<Tls>,
    connections: mpsc::Sender<io::Result<Connection>>,
) {
    loop {
        let (socket, from) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                warn(&format!("a connection cannot be accepted: {error}"));
                sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let (place, mut closed) = places.admit();
        let tls = tls();
        let connections = connections.clone();
        let is_guest = !place.seat_client();
        tokio::spawn(async move {
            let handshake =
                greet(socket, from.ip(), tls, place).instrument(debug_span!("accept", address = %from));
            let greeted = tokio::select! {
                greeted = timeout(5 * PING_TIMEOUT, handshake) => greeted,
                _ = &mut closed => return,
            };
            match greeted {
                Ok(Ok((socket, remote))) => {
                    drop(connections.send(Ok(Connection { socket, remote, closed })).await)
                }
                Ok(Err(error)) => {
                    // A port probe sends nothing, and needs no warning.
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
        // A guest that was pushed out frees its descriptor only when its task runs.
        if is_guest {
            tokio::task::yield_now().await;
        }
    }
}

async fn greet(
    socket: TcpStream,
    ip: IpAddr,
    tls: Option<Tls>,
    place: Arc<Place>,
) -> io::Result<(Pin<Box<dyn Socket>>, Remote)> {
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
    Ok((socket, Remote { ip, certificate, place }))
}

/// The other end of a connection. Its certificate has been verified against the cluster's authority.
#[derive(Clone)]
pub(super) struct Remote {
    pub(super) ip: IpAddr,
    pub(super) certificate: Option<Arc<CertificateDer<'static>>>,
    pub(super) place: Arc<Place>,
}

trait Socket: AsyncRead + AsyncWrite + Send {}
impl<T: AsyncRead + AsyncWrite + Send> Socket for T {}

struct Connection {
    socket: Pin<Box<dyn Socket>>,
    remote: Remote,
    closed: oneshot::Receiver<()>,
}

impl Connection {
    /// Returns the socket, unless the connection has lost its slot. The task is woken when that happens.
    fn socket(&mut self, context: &mut Context<'_>) -> io::Result<Pin<&mut (dyn Socket + 'static)>> {
        if self.closed.is_terminated() || Pin::new(&mut self.closed).poll(context).is_ready() {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        Ok(self.socket.as_mut())
    }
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
        self.socket(context)?.poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.socket(context)?.poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket(context)?.poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket(context)?.poll_shutdown(context)
    }
}
