//! The gRPC server for the other nodes: authenticates each peer, and passes the messages of its stream to the
//! event loop.
//!
//! A peer identifies itself in the stream's metadata. A *probe* is a stream that only asks whether it would
//! be accepted. Each envelope carries one message. Apart from the stream, a peer reports its count of durable
//! records and its `Standing` (readiness and commit index).
use std::{
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Instant,
};

use prost::Message;
use synod_protocol::NodeId;
use synod_runtime_driver::{Context, Parcel};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};
use tracing::{Instrument, debug_span};

use super::{
    NodeInfo,
    clock::CLOCK,
    incarnation,
    listener::Remote,
    outbound::{self, Link, Links},
    peer_table::{PeerHandshake, PeerTable},
    profile::DiskProfile,
    reload::LiveConfig,
    start::profile_in,
};
use crate::{
    error::printable,
    proto::{
        Envelope, Hello, Nothing, Origin, Standing, Synced, peer_server::Peer, progress_server::Progress,
    },
    tls, warn,
};

// These are the keys of the gRPC metadata in which a peer describes itself.
pub(super) const HELLO: &str = "synod-hello-bin";
pub(super) const ORIGIN: &str = "synod-origin-bin";
/// The value of this key is the address at which the peer can be reached.
pub(super) const ADDRESS: &str = "synod-address";
/// A peer sets this key if it takes signs of life on the response stream. One of 0.1.3 would reconnect.
pub(super) const SIGNS_OF_LIFE: &str = "synod-signs-of-life";
/// A peer sets this key while it handles no messages, so that the others do not count it as reachable.
pub(super) const PAUSED: &str = "synod-paused";
/// A node of a chain sets this key while it knows of two neighbours that do not reach each other.
pub(super) const BROKEN_LINK: &str = "synod-broken-link";
pub(super) const MAX_ENVELOPE_BYTES: usize = 64 << 20;

/// A peer's message on its way to the event loop.
pub(super) struct InboundMessage {
    pub(super) stream: Arc<Stream>,
    pub(super) parcel: Parcel,
    /// The parcel's share of its stream's byte budget. A stream is not read while its queued parcels use up
    /// `MAX_ENVELOPE_BYTES`.
    pub(super) permit: OwnedSemaphorePermit,
}

pub(super) struct Stream {
    pub(super) hello: Hello,
    /// The response stream carries signs of life, and the error that ends the call. It has room for one of each.
    responses: mpsc::Sender<Result<Nothing, Status>>,
}

impl Stream {
    pub(super) fn refuse(&self, why: Status) {
        let _ = self.responses.try_send(Err(why));
    }
}

#[derive(Clone)]
pub(super) struct Service {
    pub(super) info: Arc<NodeInfo>,
    pub(super) to_node: mpsc::Sender<InboundMessage>,
    /// The peers' data folders as last seen, by which the node refuses a peer that has lost data.
    pub(super) peer_table: PeerTable,
    pub(super) links: Arc<Links>,
}

fn metadata<M: Message + Default, T>(request: &Request<T>, name: &str) -> Option<M> {
    M::decode(request.metadata().get_bin(name)?.to_bytes().ok()?).ok()
}

/// Separates a request's metadata from its body. A streaming body is not `Sync`, so the whole request cannot
/// be borrowed across an await.
fn split<T>(request: Request<T>) -> (Request<()>, T) {
    let (metadata, extensions, message) = request.into_parts();
    (Request::from_parts(metadata, extensions, ()), message)
}

impl Service {
    /// Checks a peer's certificate, release, cluster, settings and data folder.
    async fn admit(&self, request: &Request<()>, reported_records: u64) -> Result<PeerHandshake, Status> {
        let NodeInfo { config, id, algorithm, members, live_config, .. } = &*self.info;
        let hello: Hello = metadata(request, HELLO)
            .ok_or_else(|| Status::invalid_argument(format!("the metadata {HELLO} has no Hello")))?;
        let from = NodeId(hello.from);

        // The listener attaches `Remote`, the address and certificate of the connection's other end.
        let certificate =
            request.extensions().get::<Remote>().and_then(|remote| remote.certificate.as_deref());
        if config.certs.is_some()
            && !certificate.is_some_and(|it| tls::is_valid_for(it, &config.certified_name(from)))
        {
            return Err(Status::permission_denied(format!("the certificate is not that of {from}")));
        }

        // The profile describes the peer's data folder.
        let profile = DiskProfile::require(from, request.metadata())?;
        let origin: Origin = metadata(request, ORIGIN)
            .ok_or_else(|| Status::invalid_argument(format!("the metadata {ORIGIN} has no Origin")))?;

        // A node with an empty folder sends a probe without an algorithm, to learn how often its disk was
        // replaced.
        let asks_for_replacement_count = hello.algorithm.is_empty() && origin.is_probe;
        if (&hello.cluster, hello.to) != (&config.name, id.0)
            || hello.algorithm != *algorithm && !asks_for_replacement_count
        {
            let expected =
                printable(&format!("n{} of the {} cluster {}", hello.to, hello.algorithm, hello.cluster));
            let why = format!("this is {id} of the {algorithm} cluster {}, and not {expected}", config.name);
            return Err(Status::failed_precondition(why));
        }

        // The peer must agree on the cluster's first members, and on the settings that cannot change.
        members.check_peer((*id, from), &origin, request.metadata())?;
        let address = request.metadata().get(ADDRESS).and_then(|it| it.to_str().ok());
        // An announced address counts only if the algorithm's log manages membership, and if a config file
        // could have that address too.
        let announced_address =
            address.filter(|it| members.changes_are_in_log() && self.info.check_address(from, it).is_ok());
        if from == *id || announced_address.is_none() && live_config.get().config.member(from).is_none() {
            return Err(Status::failed_precondition(format!("{from} is not a peer of {id} in its config")));
        }

        // The peer table compares the handshake with what it last saw of that peer.
        let handshake = PeerHandshake { hello, origin, profile, reported_records };
        self.check_address_of_new_disk(&handshake).await?;
        let admitted = self.peer_table.admit(&handshake).await;
        // Even a refusal describes this node's data folder to the peer.
        admitted.map_err(|refusal| self.peer_table.with_profile(from.0, refusal))?;

        if let Some(address) = announced_address
            && !handshake.is_probe()
        {
            live_config.edit_addresses(|addresses| addresses.announce(from, address, Instant::now()));
            self.links.update().map_err(|error| Status::internal(error.to_string()))?;
        }
        Ok(handshake)
    }

    /// Checks that a peer with a replaced disk is the process at its configured address, and not one that was
    /// started elsewhere by mistake. This matters if the algorithm's log does not manage membership, because
    /// the new disk then supersedes the old one at once.
    async fn check_address_of_new_disk(&self, handshake: &PeerHandshake) -> Result<(), Status> {
        let NodeInfo { id, members, live_config, greeting, .. } = &*self.info;
        if members.changes_are_in_log()
            || handshake.is_probe()
            || !self.peer_table.is_new_disk(&handshake.hello)
        {
            return Ok(());
        }
        let (current, from) = (live_config.get(), NodeId(handshake.hello.from));
        // This node probes the configured address with its own handshake (`greeting`). The answer names the
        // data folder in use there.
        let answers =
            outbound::probe(&current.config, current.tls.as_ref(), greeting, &[from], tls::PING_TIMEOUT)
                .await;
        if answers.iter().flatten().filter_map(profile_in).any(|it| it.folder == handshake.hello.folder) {
            return Ok(());
        }
        let address = live_config.address(from);
        Err(Status::unavailable(format!(
            "{id} takes a new disk of {from} only from the process at {address}, as its config says"
        )))
    }

    /// Returns the outbound link to the caller. Returns `None` if the caller has no records yet and the link
    /// leads to a process with another data folder: two processes then claim one node id, and the empty one
    /// must not change the link's state.
    fn link_to(&self, handshake: &PeerHandshake) -> Option<Arc<Link>> {
        let link = self.links.get(NodeId(handshake.hello.from))?;
        (handshake.has_records() || !link.is_to_other_folder(handshake.hello.folder)).then_some(link)
    }

    /// Builds a response whose metadata describes this node's data folder, and what this node knows of the
    /// caller's.
    fn response_with_profile<T>(&self, handshake: &PeerHandshake, message: T) -> Response<T> {
        let mut response = Response::new(message);
        let mut profile = self.peer_table.profile_for(handshake.hello.from);
        if handshake.is_probe() {
            profile.unreached = self.links.unreached();
        }
        profile.write(response.metadata_mut());
        response
    }
}

#[tonic::async_trait]
impl Progress for Service {
    async fn report(&self, request: Request<Synced>) -> Result<Response<Nothing>, Status> {
        let (request, Synced { records, standing }) = split(request);
        let handshake = self.admit(&request, records).await?;
        if let Some(link) = self.link_to(&handshake) {
            // The link stores the peer's standing, and what the keys of the metadata say.
            link.note_peer_report(standing.unwrap_or_default(), request.metadata());
            if let Some(host) = &self.info.host {
                host.digests().receive(NodeId(handshake.hello.from), request.metadata());
            }
        }
        let mut response = self.response_with_profile(&handshake, Nothing {});
        // The response carries this node's time, from which the peer estimates the offset between their
        // clocks.
        response.metadata_mut().insert(CLOCK, self.info.clock.read().into());
        Ok(response)
    }
}

#[tonic::async_trait]
impl Peer for Service {
    type DeliverStream = ReceiverStream<Result<Nothing, Status>>;

    async fn deliver(
        &self,
        request: Request<Streaming<Envelope>>,
    ) -> Result<Response<Self::DeliverStream>, Status> {
        let (request, envelopes) = split(request);
        let connection = request.extensions().get::<Remote>().expect("the router attaches it").clone();
        let remote = connection.ip.to_string();
        let log_refusal =
            |status: &Status| warn(&format!("a stream from {remote} is refused: {}", status.message()));
        let reported_records = 0;
        let handshake = self.admit(&request, reported_records).await.inspect_err(log_refusal)?;
        let (hello, is_probe) = (handshake.hello.clone(), handshake.is_probe());
        // A leader asks by a probe whether it can rely on this node.
        if is_probe && self.info.is_disk_slow.load(Relaxed) {
            return Err(self
                .peer_table
                .with_profile(hello.from, Status::unavailable("this node waits for its disk")));
        }

        if let Some(link) = self.link_to(&handshake) {
            // A new stream resets the peer's standing until its first report. A probe must not, because no
            // report follows it.
            if !is_probe {
                link.note_peer_report(Standing::default(), request.metadata());
            }
            // The peer is up, so the outbound link ends its backoff and reconnects.
            link.wake();
        }
        // The connection now counts as that of a peer, and not of a client.
        connection.slot.claim_for_peer();

        let span = debug_span!("inbound", peer = %NodeId(hello.from), address = remote);
        let (responses, response_stream) = mpsc::channel(2);
        let stream = Arc::new(Stream { hello, responses });
        let wants_signs_of_life = request.metadata().contains_key(SIGNS_OF_LIFE);
        let live_config = self.info.live_config.clone();
        let to_node = self.to_node.clone();
        let link = if is_probe { None } else { self.links.get(NodeId(handshake.hello.from)) };
        if let Some(link) = &link {
            link.note_inbound_opened();
        }
        tokio::spawn(async move {
            tokio::select! {
                Err(why) = read_envelopes(envelopes, &stream, &to_node).instrument(span) => stream.refuse(why),
                Err(why) = watch_connection(&connection, &stream, wants_signs_of_life, &live_config) => stream.refuse(why),
                () = stream.responses.closed() => {}
            }
            if let Some(link) = link {
                link.note_inbound_closed();
            }
        });
        Ok(self.response_with_profile(&handshake, ReceiverStream::new(response_stream)))
    }
}

/// Tells the peer that its bytes keep arriving, because on a slow link its pings wait behind a long message.
/// Ends when the peer's certificate is revoked.
async fn watch_connection(
    connection: &Remote,
    stream: &Stream,
    wants_signs_of_life: bool,
    live_config: &LiveConfig,
) -> Result<(), Status> {
    loop {
        tokio::time::sleep(tls::PING_TIMEOUT / 4).await;
        connection.check_not_revoked(live_config)?;

        let is_last_one_sent = stream.responses.capacity() == stream.responses.max_capacity();
        if wants_signs_of_life && connection.has_sent.swap(false, Relaxed) && is_last_one_sent {
            let _ = stream.responses.try_send(Ok(Nothing {}));
        }
    }
}

/// Forwards the messages of a stream to the event loop. Always ends with an error, which is the status that
/// closes the call.
async fn read_envelopes(
    mut envelopes: Streaming<Envelope>,
    stream: &Arc<Stream>,
    to_node: &mpsc::Sender<InboundMessage>,
) -> Result<(), Status> {
    let hello = &stream.hello;
    let byte_budget = Arc::new(Semaphore::new(MAX_ENVELOPE_BYTES));
    while let Some(Envelope { from, to, traceparent, kind, payload, sequence }) = envelopes.message().await? {
        if (from, to) != (hello.from, hello.to) {
            let why = format!(
                "the stream from n{} to n{} has an envelope from n{from} to n{to}",
                hello.from, hello.to
            );
            warn(&why);
            return Err(Status::permission_denied(why));
        }

        let Ok(permit) = byte_budget.clone().acquire_many_owned(payload.len() as u32).await else { break };
        // The disk's number grows with each replacement, so the incarnation grows even when the count of
        // boots starts again.
        let sender_incarnation = incarnation(hello.disk, hello.boots);
        let trace_context = Context::from_envelope(&traceparent);
        let parcel =
            Parcel { life: sender_incarnation, sequence, kind: kind.into(), context: trace_context, payload };
        if to_node.send(InboundMessage { stream: stream.clone(), parcel, permit }).await.is_err() {
            break;
        }
    }
    Err(Status::cancelled("the stream has ended"))
}
