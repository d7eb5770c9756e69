//! A node with an empty folder waits at startup until it knows that no cluster of its name exists without it.
//!
//! The node knows that when all other nodes say in one round that they wait too, or when a node that has
//! begun admits it. Until then it answers each call with UNAVAILABLE, and adds the metadata `synod-waits` if
//! the caller is a peer with the same first members.
//!
//! A node has *begun* once it has stored the cluster's first members in its data folder.
use std::{collections::BTreeSet, io, sync::Arc, time::Duration};

use axum::http::HeaderMap;
use prost::Message;
use synod_protocol::NodeId;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    sync::{Notify, mpsc},
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{
    Status,
    metadata::{MetadataMap, MetadataValue},
    service::Routes,
    transport::{Server, server::Connected},
};

use super::{
    event_loop::Control,
    inbound::{HELLO, ORIGIN},
    listener,
    members::FirstMembers,
    outbound,
    profile::DiskProfile,
    start::{OpenedFolder, Startup},
};
use crate::{
    Error,
    client::NOT_BEGUN,
    error::reason,
    markers::WAITS_FOR_MEMBERS,
    proto::{Hello, Origin},
    tls::{PING_TIMEOUT, Tls},
};

/// An answer with this metadata is from a peer that waits too.
const WAITS: &str = "synod-waits";
/// The pause between two rounds of greetings doubles from the first of these to the second.
const MIN_PAUSE: Duration = Duration::from_millis(20);
const MAX_PAUSE: Duration = Duration::from_millis(500);

impl Startup<'_> {
    /// Waits until the node may join, which is usually at once. Returns `false` if the node was asked to
    /// stop.
    pub(super) async fn wait_for_all(
        &self,
        data_folder: &mut OpenedFolder,
        tls: Option<&Tls>,
        controls: &mut mpsc::UnboundedReceiver<Control>,
        on_wait: &mut dyn FnMut(),
    ) -> Result<bool, Error> {
        if data_folder.meta.first_members.is_some() {
            return Ok(true);
        }
        let listener = listener::bind(&self.options.config.require(self.options.id)?.listen)?;
        let peer_has_begun = Arc::new(Notify::new());
        let routes =
            refusing_routes(data_folder.greeting.hello.clone(), self.members.clone(), peer_has_begun.clone());
        let serving = async {
            match tls {
                None => serve(listener, routes, |socket| async { Ok(socket) }).await,
                Some(tls) => serve(listener, routes, |socket| tls.acceptor.accept(socket)).await,
            }
        };
        let greeting = self.greet_until_admitted(data_folder, tls, &peer_has_begun, on_wait);
        tokio::select! {
            waited = greeting => waited.map(|()| true),
            Some(Control::Stop) = controls.recv() => Ok(false),
            () = serving => Ok(false),
        }
    }

    /// Sends the handshake to all peers in rounds until the node may begin, and then stores the first members
    /// in its data folder.
    async fn greet_until_admitted(
        &self,
        data_folder: &mut OpenedFolder,
        tls: Option<&Tls>,
        peer_has_begun: &Notify,
        on_wait: &mut dyn FnMut(),
    ) -> Result<(), Error> {
        let id = self.options.id;
        let config = &self.options.config;
        let mut pause = MIN_PAUSE;
        let mut last_warning = String::new();
        loop {
            let answers = outbound::greet(config, tls, &data_folder.greeting, PING_TIMEOUT).await?;
            // The startup fails here if a peer rejects this node's config or its data folder.
            data_folder.check_refusals(&answers)?;

            // Every node of the config must answer, because one outside the first members may have been added
            // since. Each round starts afresh, because a node that waited earlier may have begun.
            let mut missing: BTreeSet<NodeId> =
                config.nodes.iter().map(|it| it.id).filter(|it| *it != id).collect();
            let mut reasons = BTreeSet::new();
            for (peer, answer) in answers {
                match answer {
                    // A peer that has begun admits this node, which ends the wait.
                    Ok(_) => missing.clear(),
                    Err(status) if status.metadata().contains_key(WAITS) => drop(missing.remove(&peer)),
                    Err(status) => drop(reasons.insert(format!(". {peer}: {}", reason(&status)))),
                }
            }
            if missing.is_empty() {
                return data_folder.bind_to_members(self.members);
            }

            let names = missing.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", ");
            let line = format!(
                "{id} has an empty data folder, and{WAITS_FOR_MEMBERS}{names}: a new cluster needs all its nodes{}",
                String::from_iter(reasons)
            );
            // Nodes that start together are not all up at once, which needs no warning.
            if pause == MAX_PAUSE && line != last_warning {
                tracing::warn!("{line}");
                last_warning = line;
            }

            on_wait();
            // A chain's master would exclude a server that sleeps through the beginning.
            let _ = timeout(pause, peer_has_begun.notified()).await;
            pause = MAX_PAUSE.min(pause * 2);
        }
    }
}

fn refusing_routes(own: Hello, members: FirstMembers, peer_has_begun: Arc<Notify>) -> Routes {
    let answer = move |headers: HeaderMap| {
        let status = refusal(&MetadataMap::from_headers(headers), &own, &members, &peer_has_begun);
        std::future::ready(status.into_http::<axum::body::Body>())
    };
    axum::Router::new().fallback(answer).into()
}

/// Returns the error with which a waiting node answers a call. A peer's `Origin` lets it check that their
/// first members are the same.
fn refusal(metadata: &MetadataMap, own: &Hello, members: &FirstMembers, peer_has_begun: &Notify) -> Status {
    let bytes = |name| metadata.get_bin(name)?.to_bytes().ok();
    let hello = bytes(HELLO).and_then(|bytes| Hello::decode(bytes).ok());
    let origin = bytes(ORIGIN).and_then(|bytes| Origin::decode(bytes).ok());
    let id = NodeId(own.from);
    let cluster = &own.cluster;
    let mut status =
        Status::unavailable(format!("{id} of {cluster} waits for the first members of its cluster"));
    status.metadata_mut().insert(NOT_BEGUN, MetadataValue::from_static("true"));
    let is_for_this_node =
        |it: &Hello| (&it.cluster, &it.algorithm, it.to) == (cluster, &own.algorithm, id.0);
    let Some(peer) = hello.filter(is_for_this_node).map(|hello| NodeId(hello.from)) else { return status };
    if let Err(refusal) = DiskProfile::require(peer, metadata) {
        return refusal;
    }
    if let Some(origin) = origin {
        if let Err(refusal) = members.check_peer((id, peer), &origin, metadata) {
            return refusal;
        }
        if !origin.is_probe {
            peer_has_begun.notify_one();
        }
        status.metadata_mut().insert(WAITS, MetadataValue::from_static("true"));
    }
    status
}

/// Runs a temporary gRPC server. Dropping the future frees the port and closes the connections, so that
/// clients reconnect to the real one.
async fn serve<S, F>(listener: TcpListener, routes: Routes, handshake: impl Fn(TcpStream) -> F)
where
    S: AsyncRead + AsyncWrite + Connected + Unpin + Send + 'static,
    F: Future<Output = io::Result<S>> + Send + 'static,
{
    let (connections, incoming) = mpsc::channel::<io::Result<S>>(16);
    let (_stop_on_drop, stopped) = tokio::sync::oneshot::channel::<()>();
    let stopped = async move { drop(stopped.await) };
    let server = Server::builder().add_routes(routes);
    tokio::spawn(server.serve_with_incoming_shutdown(ReceiverStream::new(incoming), stopped));

    let mut handshakes = JoinSet::new();
    loop {
        let Ok((socket, _)) = listener.accept().await else {
            sleep(MIN_PAUSE).await;
            continue;
        };

        while handshakes.try_join_next().is_some() {}
        let handshake = timeout(5 * PING_TIMEOUT, handshake(socket));
        let connections = connections.clone();
        handshakes.spawn(async move {
            if let Ok(Ok(socket)) = handshake.await {
                let _ = connections.send(Ok(socket)).await;
            }
        });
    }
}
