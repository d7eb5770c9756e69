//! The streams to the other nodes. Each has a bounded queue, and is opened again with back-off when it
//! breaks.
//!
//! A message that cannot leave now is dropped. Algorithms tolerate loss, and send again what matters.
//!
//! Beside the stream, the node periodically reports whether it is ready, whether it leads, and how far it has
//! committed.
use std::{
    collections::BTreeMap,
    pin::Pin,
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::Relaxed},
    },
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_protocol::{Loss, NodeId};
use synod_runtime_driver::Parcel;
use tokio::{
    sync::{Notify, mpsc, oneshot},
    task::AbortHandle,
    time::{sleep, timeout},
};
use tonic::{
    Code, Status, Streaming,
    metadata::{MetadataMap, MetadataValue},
    transport::{Channel, Endpoint},
};
use tracing::{Instrument, debug_span};

use super::{
    NodeInfo,
    clock::{CLOCK, Clock},
    event_loop::Control,
    inbound::{BROKEN_LINK, MAX_ENVELOPE_BYTES, PAUSED},
    profile::{DiskProfile, IS_TOO_OLD},
    readiness::{BrokenLink, HeardPeer, ReachablePeer, Readiness},
    reload::LiveConfig,
    replica::{DIGESTS, ReplicaHost},
};
use crate::{
    Error,
    error::reason,
    proto::{Envelope, Nothing, Standing, Synced, peer_client::PeerClient, progress_client::ProgressClient},
    tls::{self, PING_TIMEOUT},
    warn,
};

mod greeting;
pub(super) use greeting::{Greeting, greet, probe};

/// The capacity of the queue to one peer, in envelopes and in bytes.
const QUEUE_ENVELOPES: usize = 4_096;
const QUEUE_BYTES: usize = 32 << 20;
/// The shortest and the longest pause between attempts to connect.
const MIN_BACK_OFF: Duration = Duration::from_millis(10);
const MAX_BACK_OFF: Duration = Duration::from_millis(500);

/// A node reports its log length and its standing to its peers at this interval, if either has changed.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);

/// The event loop's end of the links, with the counts of its messages.
pub(super) struct Peers {
    id: NodeId,
    pub(super) links: Arc<Links>,
    pub(super) sent: u64,
    pub(super) dropped: u64,
}

/// A link to each other node that has an address. Links come and go with the members.
pub(super) struct Links {
    info: Arc<NodeInfo>,
    control: mpsc::UnboundedSender<Control>,
    open: Mutex<OpenLinks>,
}

/// Each link has a task that keeps its stream open.
type OpenLinks = BTreeMap<NodeId, (Arc<Link>, AbortHandle)>;

/// The queue and the connection state for one peer.
pub(super) struct Link {
    sender: mpsc::Sender<Envelope>,
    queue: Mutex<mpsc::Receiver<Envelope>>,
    /// The payload bytes in the queue.
    bytes: AtomicUsize,
    /// This is also true during an attempt to connect that is likely to work: the first one, and one after
    /// the peer has called.
    is_up: AtomicBool,
    /// Streams are numbered, because tonic may still poll one whose call has failed.
    stream_number: AtomicUsize,
    /// Ends the back-off.
    wake: Notify,
    /// Ends the stream, so that it is opened again.
    redial: Notify,
    /// How many records of this node are durable, or 0 before its first sync.
    synced: AtomicU64,
    clock: Clock,
    host: Option<Arc<ReplicaHost>>,
    state: Mutex<LinkState>,
}

/// This node's standing, and the last one that the peer reported.
#[derive(Default)]
struct LinkState {
    own_standing: Standing,
    is_paused: bool,
    /// This node, or the peer, is a server of a chain that has lost its connection with a neighbour.
    broken_link: Option<BrokenLink>,
    peer_broken_link: Option<BrokenLink>,
    /// The last attempt to connect has failed, or its stream has ended. Unlike `is_up`, this guesses nothing.
    has_failed: bool,
    /// The number of streams that the peer has open to this node.
    inbound_streams: usize,
    peer_standing: Standing,
    /// The id of the data folder at the other end of the stream, while that is open.
    peer_folder: Option<u64>,
    /// The last attempt to connect has found another cluster with the same name.
    is_other_cluster: bool,
    is_peer_paused: bool,
    /// The peer's clock offset in seconds at the last comparison. It is positive if the peer is ahead.
    clock_offset: Option<f64>,
}

impl Link {
    fn new(clock: Clock, host: Option<Arc<ReplicaHost>>) -> Link {
        let (sender, queue) = mpsc::channel(QUEUE_ENVELOPES);
        Link {
            sender,
            queue: Mutex::new(queue),
            bytes: 0.into(),
            is_up: true.into(),
            stream_number: 0.into(),
            wake: Notify::new(),
            redial: Notify::new(),
            synced: 0.into(),
            clock,
            host,
            state: Mutex::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, LinkState> {
        self.state.lock().expect("one thread has the lock")
    }

    /// Stores what the peer has reported about itself. Keys of the gRPC metadata say whether it has stopped
    /// taking steps, and whether it lacks a neighbour.
    pub(super) fn note_peer_report(&self, standing: Standing, metadata: &MetadataMap) {
        let state = &mut *self.state();
        state.peer_standing = standing;
        state.is_peer_paused = metadata.contains_key(PAUSED);
        state.peer_broken_link =
            metadata.get(BROKEN_LINK).map(|it| if it == "own" { BrokenLink::Own } else { BrokenLink::Heard });
    }

    pub(super) fn note_inbound_opened(&self) {
        self.state().inbound_streams += 1;
    }

    pub(super) fn note_inbound_closed(&self) {
        self.state().inbound_streams -= 1;
    }

    pub(super) fn peer_standing(&self) -> Standing {
        self.state().peer_standing
    }

    /// Ends the back-off: the peer has opened a stream of its own, so it is up.
    pub(super) fn wake(&self) {
        if !self.is_up.swap(true, Relaxed) {
            self.wake.notify_one();
        }
    }

    /// Says whether the open stream leads to another process than the one with this folder.
    pub(super) fn is_to_other_folder(&self, folder: u64) -> bool {
        self.state().peer_folder.is_some_and(|connected| connected != folder)
    }

    /// Ends the stream at once, so that no further message goes to the address that it was opened to.
    pub(super) fn redial(&self) {
        self.go_down();
        self.redial.notify_waiters();
    }

    fn go_down(&self) {
        self.state().peer_folder = None;
        self.is_up.store(false, Relaxed);
        self.stream_number.fetch_add(1, Relaxed);
        let mut queue = self.queue.lock().expect("one thread has the lock");
        while queue.try_recv().is_ok() {}
        self.bytes.store(0, Relaxed);
    }
}

impl Links {
    fn lock(&self) -> MutexGuard<'_, OpenLinks> {
        self.open.lock().expect("no thread panics with the lock")
    }

    pub(super) fn get(&self, peer: NodeId) -> Option<Arc<Link>> {
        self.lock().get(&peer).map(|(link, _)| link.clone())
    }

    /// Returns the peers that this node has failed to connect to.
    pub(super) fn unreached(&self) -> Vec<NodeId> {
        self.lock().iter().filter(|(_, (link, _))| link.state().has_failed).map(|(peer, _)| *peer).collect()
    }

    /// Opens a link to each node that has got an address, and closes those to nodes that have none any more.
    pub(super) fn update(&self) -> Result<(), Error> {
        let NodeInfo { live_config, greeting, clock, slots, host, .. } = &*self.info;
        let mut open = self.lock();
        let current = live_config.get();
        for (_, (link, task)) in open.extract_if(.., |peer, _| current.config.member(*peer).is_none()) {
            task.abort();
            link.go_down();
        }
        // The limit on inbound connections must leave room for every peer.
        slots.reserve_for(current.config.nodes.len() - 1);
        for peer in current.config.nodes.iter().map(|node| node.id) {
            // This node has no greeting for itself.
            if !open.contains_key(&peer)
                && let Some((greeting, endpoint)) =
                    greeting.for_peer(peer, &current.config, current.tls.as_ref()).transpose()?
            {
                let link = Arc::new(Link::new(*clock, host.clone()));
                let task =
                    keep_open(link.clone(), live_config.clone(), endpoint, greeting, self.control.clone());
                open.insert(peer, (link, tokio::spawn(task).abort_handle()));
            }
        }
        Ok(())
    }
}

impl Peers {
    pub(super) fn start(
        info: &Arc<NodeInfo>,
        control: &mpsc::UnboundedSender<Control>,
    ) -> Result<Peers, Error> {
        let links = Arc::new(Links { info: info.clone(), control: control.clone(), open: Mutex::default() });
        links.update()?;
        Ok(Peers { id: info.id, links, sent: 0, dropped: 0 })
    }

    pub(super) fn note_synced(&self, records: u64) {
        for (link, _) in self.links.lock().values() {
            link.synced.store(records, Relaxed);
        }
    }

    pub(super) fn publish_health(&self, readiness: &Readiness, is_paused: bool) {
        for (_, link) in self.all() {
            let state = &mut *link.state();
            state.own_standing = readiness.standing;
            state.broken_link = readiness.broken_link;
            state.is_paused = is_paused;
        }
    }

    fn all(&self) -> impl Iterator<Item = (NodeId, Arc<Link>)> {
        Vec::from_iter(self.links.lock().iter().map(|(peer, (link, _))| (*peer, link.clone()))).into_iter()
    }

    /// Returns the reachable peers. A paused peer does not count, because it handles no messages.
    pub(super) fn reachable(&self) -> Vec<ReachablePeer> {
        let reached = self.all().filter(|(_, link)| link.is_up.load(Relaxed) && !link.state().is_peer_paused);
        reached.map(|(id, link)| (id, link.state().peer_standing)).collect()
    }

    /// Returns the peers that have a stream open to this node.
    pub(super) fn heard(&self) -> Vec<HeardPeer> {
        let mut heard = Vec::new();
        for (id, link) in self.all() {
            let state = link.state();
            if state.inbound_streams > 0 {
                heard.push(HeardPeer { id, broken_link: state.peer_broken_link });
            }
        }
        heard
    }

    /// Says whether the peer has accepted the stream that is open to it.
    pub(super) fn is_connected(&self, peer: NodeId) -> bool {
        self.links.get(peer).is_some_and(|link| link.state().peer_folder.is_some())
    }

    /// Returns the peers at whose addresses another cluster answers.
    pub(super) fn peers_of_other_cluster(&self) -> Vec<NodeId> {
        self.all().filter(|(_, link)| link.state().is_other_cluster).map(|(id, _)| id).collect()
    }

    pub(super) fn clock_offsets(&self) -> Vec<(NodeId, Option<f64>)> {
        self.all().map(|(id, link)| (id, link.state().clock_offset)).collect()
    }

    pub(super) fn send(&mut self, to: NodeId, parcel: Parcel) -> Result<(), Loss> {
        let queued = self.queue(to, parcel);
        *(if queued.is_ok() { &mut self.sent } else { &mut self.dropped }) += 1;
        queued
    }

    /// Wraps the driver's encoded message in a gRPC `Envelope` and queues it, or says why it is dropped.
    fn queue(&self, to: NodeId, Parcel { sequence, kind, context, payload, .. }: Parcel) -> Result<(), Loss> {
        let link = self.links.get(to).filter(|link| link.is_up.load(Relaxed)).ok_or(Loss::Down)?;
        let bytes = payload.len();
        if bytes + 1_024 > MAX_ENVELOPE_BYTES {
            warn(&format!(
                "a {kind} for {to} is dropped: a message may have {} MiB",
                MAX_ENVELOPE_BYTES >> 20
            ));
            return Err(Loss::Lost);
        }
        if link.bytes.load(Relaxed) > QUEUE_BYTES {
            return Err(Loss::Lost);
        }
        let traceparent = context.map(|context| context.to_envelope()).unwrap_or_default();
        let envelope =
            Envelope { from: self.id.0, to: to.0, traceparent, kind: kind.into_owned(), payload, sequence };
        link.sender.try_send(envelope).map_err(|_| Loss::Lost)?;
        link.bytes.fetch_add(bytes, Relaxed);
        Ok(())
    }

    /// Returns for each peer whether it is reachable, and how many envelopes are queued for it.
    pub(super) fn queues(&self) -> impl Iterator<Item = (NodeId, bool, usize)> {
        self.all().map(|(id, link)| (id, link.is_up.load(Relaxed), QUEUE_ENVELOPES - link.sender.capacity()))
    }
}

/// The queue of a link, as long as this stream is its current one.
struct Envelopes {
    link: Arc<Link>,
    stream_number: usize,
    /// The envelopes wait until the peer's answer is checked, so that a process which this node refuses gets
    /// none.
    admission: Option<oneshot::Receiver<()>>,
}

impl tokio_stream::Stream for Envelopes {
    type Item = Envelope;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Envelope>> {
        let Envelopes { link, stream_number, admission } = self.get_mut();
        if let Some(receiver) = admission {
            let is_admitted = ready!(Pin::new(receiver).poll(context)).is_ok();
            *admission = None;
            if !is_admitted {
                return Poll::Ready(None);
            }
        }
        if link.stream_number.load(Relaxed) != *stream_number {
            return Poll::Ready(None);
        }

        let next = link.queue.lock().expect("one thread has the lock").poll_recv(context);
        if let Poll::Ready(Some(envelope)) = &next {
            link.bytes.fetch_sub(envelope.payload.len(), Relaxed);
        }
        next
    }
}

/// Runs the link's stream, and reopens it whenever it ends, until the peer refuses this node's data folder.
async fn keep_open(
    link: Arc<Link>,
    live_config: LiveConfig,
    mut endpoint: Endpoint,
    greeting: Greeting,
    control: mpsc::UnboundedSender<Control>,
) {
    let peer = NodeId(greeting.hello.to);
    let mut back_off = MIN_BACK_OFF;
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(u64::from(greeting.hello.from) << 32 | u64::from(peer.0));
    for attempt in 0_u64.. {
        let began = Instant::now();
        let revoked = live_config.get().revoked();
        endpoint = latest_endpoint(&live_config, &greeting).unwrap_or(endpoint);
        let address = address(&endpoint);
        let span = debug_span!("outbound", %peer, address, attempt);
        let status = tokio::select! {
            biased;
            () = link.redial.notified() => None,
            status = run_stream(&link, &endpoint, &greeting).instrument(span) => Some(status),
            () = wait_for_new_address(live_config.clone(), &endpoint, &greeting) => None,
            () = live_config.clone().revocations_changed(revoked) => None,
        };
        link.go_down();
        let Some(status) = status else { continue };

        link.state().has_failed = true;
        // The peer knows a different or newer data folder of this node, so the node must stop.
        if let Some(refusal) = greeting.peer_table.refusal_in(peer, &status) {
            let _ = control.send(Control::FolderRefused(refusal));
            return;
        }
        link.state().is_other_cluster = greeting.peer_table.is_from_other_cluster(&status);
        // If the peer has several known addresses, the next attempt takes the next one.
        live_config.edit_addresses(|addresses| addresses.note_failure(peer, &address));
        // Nodes that start together do not all listen at once.
        if attempt > 0 || began.elapsed() > PING_TIMEOUT {
            warn(&format!("{peer} at {address} is unreachable: {}", why_unusable(&status)));
        }

        back_off = if began.elapsed() > MAX_BACK_OFF { MIN_BACK_OFF } else { MAX_BACK_OFF.min(back_off * 2) };
        // Jitter keeps the peers of a restarted node from reconnecting in lockstep.
        let jittered = back_off.mul_f64(rng.random_range(0.5..1.0));
        let _ = timeout(jittered, link.wake.notified()).await;
    }
}

/// Describes a peer's refusal that does not stop this node. The peer's text for `DataLoss` wrongly blames
/// this node's data folder, so it is replaced.
pub(super) fn why_unusable(error: &Status) -> String {
    match error.code() {
        Code::DataLoss if DiskProfile::read(error.metadata()).is_none() => format!("it {IS_TOO_OLD}"),
        Code::DataLoss => "the process there has another history, and is not a member of this cluster".into(),
        _ => reason(error),
    }
}

fn latest_endpoint(live_config: &LiveConfig, greeting: &Greeting) -> Option<Endpoint> {
    let current = live_config.get();
    let peer = NodeId(greeting.hello.to);
    let (_, endpoint) = greeting.for_peer(peer, &current.config, current.tls.as_ref())?.ok()?;
    Some(endpoint)
}

fn address(endpoint: &Endpoint) -> String {
    endpoint.uri().authority().map(ToString::to_string).unwrap_or_default()
}

/// Returns when the config has another address for the peer, and the peer answers there. A typo must not end
/// a stream that works.
async fn wait_for_new_address(mut live_config: LiveConfig, old: &Endpoint, greeting: &Greeting) {
    loop {
        let Some(new) = latest_endpoint(&live_config, greeting).filter(|new| new.uri() != old.uri()) else {
            live_config.changed().await;
            continue;
        };
        // The probe succeeds if a process listens there and would admit this node.
        if let Ok(Some((_, Ok(_)))) = timeout(2 * PING_TIMEOUT, greeting.clone().probe(new.clone())).await {
            return;
        }
        warn(&format!("n{} does not answer at its new address {}", greeting.hello.to, address(&new)));
        sleep(MAX_BACK_OFF).await;
    }
}

/// Opens a stream, and returns why it ended.
async fn run_stream(link: &Arc<Link>, endpoint: &Endpoint, greeting: &Greeting) -> Status {
    let open = async {
        let channel =
            tls::connect_to_peer(endpoint).await.map_err(|error| Status::from_error(error.into()))?;
        let (admit, admission) = oneshot::channel();
        let stream_number = link.stream_number.load(Relaxed);
        let envelopes = Envelopes { link: link.clone(), stream_number, admission: Some(admission) };
        let answers = PeerClient::new(channel.clone()).deliver(greeting.request(envelopes)).await?;

        // The answer's metadata identifies the peer's data folder. The check fails if the peer's release is
        // too old, or if a newer disk has replaced that process.
        let profile = greeting.peer_table.check_answer(greeting.hello.to, answers.metadata())?;
        link.state().peer_folder = Some(profile.folder);
        let _ = admit.send(());
        Ok((answers.into_inner(), channel))
    };

    let (answers, channel) = match timeout(2 * PING_TIMEOUT, open.instrument(debug_span!("connect"))).await {
        Ok(Ok(opened)) => opened,
        Ok(Err(status)) => return status,
        Err(_) => return Status::unavailable("it does not answer"),
    };

    link.is_up.store(true, Relaxed);
    link.state().is_other_cluster = false;
    link.state().has_failed = false;
    tracing::info!("n{} is reached", greeting.hello.to);

    tokio::select! {
        end = end_of(answers) => end,
        Err(refusal) = report_progress(link, channel, greeting) => refusal,
    }
}

/// Skips the peer's signs of life, and returns why its stream has ended.
async fn end_of(mut answers: Streaming<Nothing>) -> Status {
    loop {
        match answers.message().await {
            Ok(Some(Nothing {})) => {}
            Ok(None) => return Status::unavailable("it has ended the stream"),
            Err(status) => return status,
        }
    }
}

/// Reports the log length and the node's standing to the peer, and compares the clocks, until a call fails.
/// An error ends the stream, because one of the two processes has refused the other.
async fn report_progress(link: &Link, channel: Channel, greeting: &Greeting) -> Result<(), Status> {
    let mut client = ProgressClient::new(channel);
    let mut last_sent = None;
    let mut sent_digests = None;
    let mut clocks_compared_at = Instant::now();
    loop {
        let LinkState { own_standing, is_paused, broken_link, .. } = *link.state();
        let progress = Synced { records: link.synced.load(Relaxed), standing: Some(own_standing) };
        let digests = link.host.as_ref().and_then(|host| host.digests().to_metadata());
        let news = (progress, is_paused, broken_link);
        if last_sent.replace(news) != Some(news)
            || digests != sent_digests
            || clocks_compared_at.elapsed() > link.clock.interval()
        {
            let mut request = greeting.request(progress);
            let before = link.clock.read();
            if is_paused {
                request.metadata_mut().insert(PAUSED, MetadataValue::from_static("true"));
            }
            if let Some(broken_link) = broken_link {
                let value = if broken_link == BrokenLink::Own { "own" } else { "heard" };
                request.metadata_mut().insert(BROKEN_LINK, MetadataValue::from_static(value));
            }
            if digests != sent_digests
                && let Some(digests) = digests
            {
                request.metadata_mut().insert(DIGESTS, digests.clone());
                sent_digests = Some(digests);
            }

            let answer = match client.report(request).await {
                Ok(answer) => answer,
                Err(refusal) if [Code::DataLoss, Code::FailedPrecondition].contains(&refusal.code()) => {
                    return Err(refusal);
                }
                Err(_) => return Ok(()),
            };
            greeting.peer_table.check_answer(greeting.hello.to, answer.metadata())?;

            // The metadata `CLOCK` has the peer's time.
            let theirs = answer.metadata().get(CLOCK).and_then(|it| it.to_str().ok()?.parse().ok());
            link.state().clock_offset = theirs.map(|theirs| link.clock.offset(before, theirs));
            clocks_compared_at = Instant::now();
        }
        sleep(REPORT_INTERVAL).await;
    }
}
