//! Accepts the connections to a node's two ports: gRPC over HTTP/2 for peers and clients, and the HTTP pages
//! for monitoring.
//!
//! A connection that finds no free slot may be closed at any time.
use std::{
    io,
    net::IpAddr,
    pin::{Pin, pin},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    task::{Context, Poll, ready},
    time::Duration,
};

use hyper::{server::conn::http2, service::service_fn};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::{TcpListener, TcpStream},
    sync::{mpsc, oneshot, watch},
    time::{sleep, timeout},
};
use tokio_rustls::rustls::{self, pki_types::CertificateDer};
use tonic::Status;
use tracing::{Instrument, debug_span};

use super::{
    event_loop::Control,
    health, inbound,
    reload::LiveConfig,
    roles::Role,
    router::Router,
    services::Services,
    shedder::Shedder,
    slots::{Slot, Slots},
};
use crate::{
    Error,
    tls::{self, PING_TIMEOUT, Tls},
    warn,
};

/// The limit on lasting connections to the HTTP pages. Further ones are guests (see `slots.rs`).
const MAX_SCRAPERS: usize = 16;
const STREAMS_PER_CONNECTION: u32 = 256;
/// A connection lets other tasks run after it has read this much. HTTP/2 would otherwise buffer a megabyte on
/// each of hundreds of connections, before any call can count or refuse its request.
const BYTES_PER_TURN: usize = 64 << 10;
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
pub(super) struct ServerHandle {
    pub(super) is_ready: watch::Sender<bool>,
    /// Dropping this sends GOAWAY on each connection. Open calls still get their answers.
    pub(super) accepting: watch::Sender<()>,
}

/// Serves peers and clients in tasks of their own. A `Router` passes each call to its service, and `shedder`
/// refuses calls under overload.
pub(super) fn serve(
    listener: TcpListener,
    peers: inbound::Service,
    clients: Services,
    shedder: Arc<Shedder>,
) -> Result<ServerHandle, Error> {
    let (ready_sender, is_ready) = watch::channel(false);
    let slots = clients.info.slots.clone();
    let live_config = clients.info.live_config.clone();
    let router = Arc::new(Router::new(peers, clients, shedder, is_ready)?);
    let (connections, mut incoming) = mpsc::channel(16);
    let current = live_config.clone();
    tokio::spawn(accept(listener, slots, move || current.get().tls.clone(), connections));
    let (accepting, stopped) = watch::channel(());
    tokio::spawn(async move {
        while let Some(mut connection) = incoming.recv().await
            && stopped.has_changed().is_ok()
        {
            connection.remote.role = Role::of_connection(&connection.remote, &live_config.get().config);
            tokio::spawn(serve_connection(connection, router.clone(), stopped.clone()));
        }
    });
    Ok(ServerHandle { is_ready: ready_sender, accepting })
}

/// The node uses hyper directly, because tonic's server clones its layers and sets a second timer for each
/// call.
async fn serve_connection(connection: Connection, router: Arc<Router>, mut stopped: watch::Receiver<()>) {
    let remote = connection.remote.clone();
    // hyper moves a call's future several times, and a box is cheap to move.
    let service = service_fn(move |request| Box::pin(router.clone().answer(remote.clone(), request)));
    let serving = http2::Builder::new(TokioExecutor::new())
        .timer(TokioTimer::new())
        .auto_date_header(false)
        .max_concurrent_streams(STREAMS_PER_CONNECTION)
        .keep_alive_interval(5 * PING_TIMEOUT)
        .keep_alive_timeout(5 * PING_TIMEOUT)
        // An overloaded node's clients cancel many calls, which HTTP/2 would take for an attack.
        .max_pending_accept_reset_streams(16 * STREAMS_PER_CONNECTION as usize)
        .max_local_error_reset_streams(None)
        .serve_connection(TokioIo::new(connection), service);

    let mut serving = pin!(serving);
    let ended = tokio::select! {
        ended = &mut serving => ended,
        _ = stopped.changed() => {
            serving.as_mut().graceful_shutdown();
            serving.await
        }
    };
    if let Err(error) = ended {
        tracing::debug!("a connection has failed: {error:?}");
    }
}

/// The pages have their own connection limit, so their clients cannot use up the node's file descriptors.
/// They ask the event loop for the node's state through `control`.
pub(super) fn serve_pages(listener: TcpListener, control: mpsc::UnboundedSender<Control>) {
    let (connections, incoming) = mpsc::channel(16);
    // This port reserves no slots for peers, and has no TLS.
    tokio::spawn(accept(listener, Slots::new(MAX_SCRAPERS, 0), || None, connections));
    tokio::spawn(async { axum::serve(AcceptedConnections(incoming), health::pages(control)).await });
}

struct AcceptedConnections(mpsc::Receiver<Connection>);

impl axum::serve::Listener for AcceptedConnections {
    type Io = Connection;
    type Addr = ();

    async fn accept(&mut self) -> (Connection, ()) {
        match self.0.recv().await {
            Some(connection) => (connection, ()),
            None => std::future::pending().await,
        }
    }

    fn local_addr(&self) -> io::Result<()> {
        Ok(())
    }
}

async fn accept(
    listener: TcpListener,
    slots: Arc<Slots>,
    tls: impl Fn() -> Option<Tls>,
    connections: mpsc::Sender<Connection>,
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

        // Every connection gets a `Slot` as its handle, but stays a guest unless it can claim one of the
        // limited places.
        let (slot, mut closed) = slots.admit();
        let tls = tls();
        let connections = connections.clone();
        let is_guest = !slot.claim_for_client();
        tokio::spawn(async move {
            let handshake = tls_handshake(socket, from.ip(), tls, slot)
                .instrument(debug_span!("accept", address = %from));
            let outcome = tokio::select! {
                outcome = timeout(5 * PING_TIMEOUT, handshake) => outcome,
                _ = &mut closed => return,
            };

            match outcome {
                Ok(Ok((socket, remote))) => {
                    drop(connections.send(Connection { socket, remote, closed, read_in_turn: 0 }).await)
                }
                Ok(Err(error)) => {
                    // A port probe sends nothing, and needs no warning.
                    if let Some(error) =
                        error.get_ref().and_then(|error| error.downcast_ref::<rustls::Error>())
                    {
                        warn(&format!(
                            "a connection from {} is refused: {}",
                            from.ip(),
                            tls::describe_error(error)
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

async fn tls_handshake(
    socket: TcpStream,
    ip: IpAddr,
    tls: Option<Tls>,
    slot: Arc<Slot>,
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
    Ok((socket, Remote { ip, certificate, role: Role::Client, slot, has_sent: Arc::default() }))
}

/// The other end of a connection. Its certificate has been verified against the cluster's authority.
#[derive(Clone)]
pub(super) struct Remote {
    pub(super) ip: IpAddr,
    pub(super) certificate: Option<Arc<CertificateDer<'static>>>,
    pub(super) role: Role,
    pub(super) slot: Arc<Slot>,
    /// Set whenever bytes arrive.
    pub(super) has_sent: Arc<AtomicBool>,
}

impl Remote {
    /// A revocation also holds for a connection that is open, so each call is checked.
    pub(super) fn check_not_revoked(&self, live_config: &LiveConfig) -> Result<(), Status> {
        if let Some(certificate) = &self.certificate
            && let Some(tls) = &live_config.get().tls
            && tls.revoked.contains(certificate)
        {
            return Err(Status::permission_denied("the certificate is revoked; `synod certs` makes another"));
        }
        Ok(())
    }
}

trait Socket: AsyncRead + AsyncWrite + Send {}
impl<T: AsyncRead + AsyncWrite + Send> Socket for T {}

struct Connection {
    socket: Pin<Box<dyn Socket>>,
    remote: Remote,
    /// Becomes ready when the node wants the connection closed, such as a guest that must make room.
    closed: oneshot::Receiver<()>,
    read_in_turn: usize,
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

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read_in_turn = std::mem::take(&mut self.read_in_turn);
        if read_in_turn >= BYTES_PER_TURN {
            context.waker().wake_by_ref();
            return Poll::Pending;
        }

        let before = buffer.filled().len();
        ready!(self.socket(context)?.poll_read(context, buffer))?;
        self.read_in_turn = read_in_turn + buffer.filled().len() - before;
        self.remote.has_sent.store(true, Relaxed);
        Poll::Ready(Ok(()))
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
