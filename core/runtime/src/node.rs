//! Runs one node as a process: [`serve`] opens its data folder, boots the algorithm (the `Machine`), and
//! connects these parts.
//!
//! ```text
//!   peers ── inbound ──┐                   ┌── outbound ── peers          one thread: tokio
//!   clients ─ services ┼──▶ event_loop ────┼── calls ───── clients
//!                      │     Machine       └── frames ──┐
//!                      └──────── synced ◀──── disk ◀────┘                 another thread: write, sync
//! ```
//!
//! Each queue has a bound, which it may pass by one item: 64 MiB each for long requests, for records that
//! wait for an fsync, for outputs and for messages from a peer, 32 MiB for messages to a peer, and 128 MiB
//! for unread responses. An algorithm without Raft's `max_uncommitted_bytes` holds at most 16 MiB of
//! unanswered calls, and 4,096 of them, or 1,024 in a chain.
//!
//! One connection holds at most 16 MiB of unread responses.
//!
//! The `tracing` spans `recovery`, `sync`, `snapshot`, `accept`, `inbound`, `outbound` and `connect` have the
//! level `debug`.
use std::{
    hash::{BuildHasher, RandomState},
    path::PathBuf,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, AtomicU64},
    },
    time::{Duration, SystemTime},
};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_runtime_driver::{Boot, Recorder, RecordingHeader, Unbooted};
use synod_runtime_log::{Folder, Forgetful, LogError, Opened, OsFolder};
use tokio::sync::{mpsc, oneshot};

use crate::{
    Config, Error,
    config::{MAX_NODES, host, is_loopback},
    error::printable,
    markers::LISTENS_ON,
    metrics::Metric,
    proto::Effect,
    tls::Tls,
};

mod start;
mod waiting;
mod clock;
mod signals;
mod embedded;
mod conversion;
pub(crate) mod restore;
mod backups;
mod members;
mod meta;
mod event_loop;
mod calls;
mod sessions;
mod replica;
mod backlog;
mod shedder;
mod disk;
mod inbound;
mod peer_table;
mod profile;
pub(crate) mod lineage;
pub(crate) mod affiliation;
mod outbound;
mod listener;
mod router;
mod roles;
mod traced_rpc;
mod services;
mod report;
mod slots;
mod client_limits;
mod readiness;
mod health;
mod hand_over;
mod reload;
mod addresses;

pub use embedded::{EmbeddedChannels, RunningNode};
#[cfg(unix)]
pub(crate) use peer_table::is_known_to_all;
pub use peer_table::next_disk;

use event_loop::{Control, EventLoop, Inputs, Outputs};
use members::FirstMembers;
pub use members::{LAYOUT, is_unused, stored_first_members};
use reload::LiveConfig;
use slots::Slots;
use start::{OpenedFolder, Startup};

/// The queues from the sockets to the node hold this many inputs each. When they are full, the sockets are
/// not read.
const QUEUE_CAPACITY: usize = 1_024;
/// The size of one file of the write-ahead log.
pub(crate) const SEGMENT_BYTES: usize = 16 << 20;
const TEST_SEGMENT_BYTES: usize = 64 << 10;

/// The settings with which [`serve`] runs one node.
pub struct NodeOptions {
    /// The whole cluster, with this node's ports and data folder.
    pub config: Config,
    /// The file that the config was read from. The node follows changes of its addresses.
    pub file: Option<PathBuf>,
    /// The node to run, which the config must have.
    pub id: NodeId,
    /// A name such as `raft`. The node refuses peers and data folders with another.
    pub algorithm: String,
    /// The algorithm's settings, for recordings and for the status.
    pub node_config: Json,
    /// The settings that may change at a restart, but must be equal on all nodes, separated by spaces.
    pub same_on_all_nodes: &'static str,
    /// Reads a response of the algorithm, in JSON, for clients that lack its types.
    pub effect_of: EffectOf,
    /// How often the node's disk was replaced, if its data is lost or damaged. A sound data folder is left
    /// alone.
    pub replaced_disk: Option<u64>,
    /// This works like `replaced_disk`, and the node asks its peers for the number.
    pub has_lost_disk: bool,
    /// The node writes its steps to this folder.
    pub record: Option<PathBuf>,
    /// Killing the node loses what it has not synced, and its segments are small. This is for tests.
    pub is_forgetful: bool,
    /// The node shuts down when its stdin is closed, so that it does not outlive the process that started it.
    pub ends_with_stdin: bool,
    /// A callback that receives the node's metrics at each interval.
    #[allow(clippy::type_complexity, reason = "the field names the function")]
    pub meter: Option<(Duration, Box<dyn FnMut(Vec<Metric>) + Send>)>,
    /// A node inside another program gets these from [`RunningNode::spawn`], and ignores signals.
    pub embedding: Option<EmbeddedChannels>,
}

type EffectOf = Arc<dyn Fn(&str) -> Effect + Send + Sync>;

/// A node of some algorithm, before its log is read.
pub type Booting = Box<dyn Unbooted>;

/// The state that the event loop and the services share: the node's identity and settings, and a few live
/// counters.
struct NodeInfo {
    /// The config at the start. `live_config` has the current addresses.
    config: Config,
    live_config: LiveConfig,
    /// The slots that limit the number of connections.
    slots: Arc<Slots>,
    /// How many calls were refused for overload before they reached the event loop.
    queue_overflows: AtomicU64,
    /// A write has waited for the disk for half a second.
    is_disk_slow: AtomicBool,
    id: NodeId,
    algorithm: String,
    node_config: Json,
    effect_of: EffectOf,
    /// The members that the cluster began with, and the other settings that must not change.
    members: FirstMembers,
    boots: u64,
    log_was_torn: bool,
    shares_sessions: bool,
    /// The identity that the node presents to its peers.
    greeting: outbound::Greeting,
    clock: clock::Clock,
    /// The latencies and status codes of clients' calls, for the metrics.
    calls: Arc<Mutex<services::CallStats>>,
    rpc_log: Option<traced_rpc::RpcLog>,
    /// Only the replica of a user's state machine has a host.
    host: Option<Arc<replica::ReplicaHost>>,
}

impl NodeInfo {
    /// Validates an address from a peer or a client by the rules of the config file.
    fn check_address(&self, id: NodeId, address: &str) -> Result<(), String> {
        if !(1..=MAX_NODES).contains(&id.0) {
            Err(format!("the id of a node is a number from 1 to {MAX_NODES}"))
        } else if host(address).is_none_or(|host| host.len() > 253) {
            Err(format!("{} is not an address; write HOST:PORT, such as 127.0.0.1:7004", printable(address)))
        } else if self.config.certs.is_none() && !self.config.plaintext && !is_loopback(address) {
            Err(format!(
                "{address} is not on loopback, and the config of {} has neither `certs` nor `plaintext = true`",
                self.id
            ))
        } else {
            Ok(())
        }
    }
}

/// Returns the incarnation number, which grows with each boot, even across a disk replacement.
fn incarnation(disk: u64, boots: u64) -> u64 {
    (disk << 20).wrapping_add(boots)
}

/// Runs the node until SIGTERM or SIGINT, or an embedded one until its handle stops it. It reads its
/// certificates again when they change. If the node has not shut down ten seconds after a signal, the process
/// exits with 10.
///
/// # Errors
/// The node cannot start, or its disk fails.
pub fn serve(options: NodeOptions, unbooted: Booting) -> Result<(), Error> {
    let is_embedded = options.embedding.is_some();
    let mut folder = None;
    let result = run(options, unbooted, &mut folder);

    if !is_embedded {
        // The process may exit next, so its last log lines must reach stderr.
        crate::flush_log();
    } else if let Some(folder) = &folder {
        embedded::wait_until_unlocked(folder);
    }
    result
}

/// Locks the data folder, replays the log, checks the folder with the peers, boots the algorithm, starts the
/// services, and runs the event loop. The folder stays locked as long as `locked_folder` has a strong
/// reference.
fn run(
    mut options: NodeOptions,
    mut unbooted: Booting,
    locked_folder: &mut Option<Weak<dyn Folder>>,
) -> Result<(), Error> {
    if unbooted.needs_connections() {
        return Err(Error::Setup(format!(
            "{} asks for links like TCP (`Node::reconnected`), and real nodes may lose a message without a notice: it runs only in the simulator",
            options.algorithm
        )));
    }
    let metrics_callback = options.meter.take();
    let mut embedding = options.embedding.take();
    let NodeOptions { config, file, id, algorithm, node_config, .. } = &options;
    let (id, member) = (*id, config.require(*id)?);
    let nodes_may_change = unbooted.settings().replicates_members();
    if !nodes_may_change && let Some(missing_id) = config.gap() {
        return Err(Error::Setup(format!(
            "the config has no {missing_id}; number the nodes of {algorithm} from 1, without gaps"
        )));
    }
    let live_config =
        LiveConfig::watch(id, config, Tls::of_node(config, id)?, file.clone(), nodes_may_change)?;
    // Fail early if the process may open too few files for its connections.
    slots::check_descriptors(config.nodes.len() - 1)?;
    let (updates, reads) =
        embedding.as_mut().and_then(|it| it.handle.take()).map(|it| (it.updates, it.reads)).unzip();
    // A program that embeds the node brings the control channel, and is told when the node has started.
    // Otherwise signals stop the node.
    let (channel, mut started_sender) = embedding.map(|it| (it.control, it.listens)).unzip();
    let (control, mut controls) = channel.unwrap_or_else(mpsc::unbounded_channel);
    let _signals = started_sender
        .is_none()
        .then(|| signals::listen(control.clone(), options.ends_with_stdin))
        .transpose()?;
    let runtime = crate::runtime()?;
    let _runtime_guard = runtime.enter();
    let bind = || {
        let metrics = member.metrics.as_deref();
        Ok::<_, Error>((listener::bind(&member.listen)?, metrics.map(listener::bind).transpose()?))
    };
    // Fail early if a port is taken. The ports are then closed while the node greets its peers, or nodes that
    // start together would wait for each other's answers.
    drop(bind()?);

    let folder = OsFolder::open(&member.data)
        .map_err(|source| LogError::Disk { path: member.data.clone(), source })?;
    let (folder, segment_bytes): (Arc<dyn Folder>, _) = if options.is_forgetful {
        // This folder loses unsynced writes when the process is killed, as a disk does in a power failure.
        (Arc::new(Forgetful { folder, pause: Duration::from_millis(2) }), TEST_SEGMENT_BYTES)
    } else {
        (Arc::new(folder), SEGMENT_BYTES)
    };
    *locked_folder = Some(Arc::downgrade(&folder));
    let cluster = config.name.clone();
    let algorithm = algorithm.clone();
    let data = &member.data;
    let members =
        FirstMembers::new(config, &algorithm, node_config, unbooted.settings(), options.same_on_all_nodes);
    // The table remembers each peer's data folder, in order to refuse a peer that has lost its data.
    let peer_table = peer_table::PeerTable::read(data, &members)?;
    // This closure makes the handshake with the peers, in which they check the node's data folder.
    let greet = &|greeting: &_, time_limit| {
        let current = live_config.get();
        runtime.block_on(outbound::greet(&current.config, current.tls.as_ref(), greeting, time_limit))
    };
    let startup = Startup {
        options: &options,
        data,
        folder,
        segment_bytes,
        members: &members,
        greet,
        peer_table: &peer_table,
        encodes_field_names: unbooted.has_names(),
    };
    let mut data_folder = startup.open(&mut *unbooted)?;
    let mut announce_start = || {
        if let Some(sender) = started_sender.take() {
            let _ = sender.send(());
        }
    };
    // A new node waits here for its peers, unless it is told to stop. A program that embeds it may start them
    // only after this one.
    let tls = live_config.get().tls.clone();
    if !runtime.block_on(startup.wait_for_all(
        &mut data_folder,
        tls.as_ref(),
        &mut controls,
        &mut announce_start,
    ))? {
        return Ok(());
    }
    let OpenedFolder { opened, meta, greeting, session_numbers } = data_folder;
    let Opened { mut log, identity, mut snapshot_bytes, was_torn } = opened;
    // An earlier release may have logged a user's types without field names. Such a log is replaced by a
    // snapshot that has them.
    if let Some(parts) = unbooted.converted() {
        snapshot_bytes = conversion::convert(&mut log, data, parts)?;
    }
    let (listener, metrics_listener) = bind()?;
    // The number grows each time the node's disk is replaced.
    let disk_number = identity.disk;
    let boots = identity.boots;
    let records = log.records();
    let incarnation_number = incarnation(disk_number, boots);
    let node_config = node_config.clone();
    let mut clock = clock::Clock::start(unbooted.clock_bound());
    // Tests create this file to put the clock a day ahead.
    if options.is_forgetful && data.join("wrong-clock").exists() {
        clock.at_boot = clock.at_boot.after(Duration::from_secs(86_400));
    }
    unbooted.set_wall_clock(clock.at_boot);
    // The nonce comes from the folder's random id, and tells apart two replacement disks with the same
    // number.
    unbooted.set_disk_nonce(profile::disk_id(disk_number, identity.folder).nonce.map_or(0, u32::from));
    let recorder = options.record.as_ref().map(|folder| {
        let cluster = cluster.clone();
        let algorithm = algorithm.clone();
        let node_config = node_config.clone();
        let nodes = members.ids.iter().map(|id| id.0).fold(config.last_id(), u32::max);
        let recording_header = RecordingHeader {
            cluster,
            algorithm,
            nodes,
            node_config,
            node: id,
            life: incarnation_number,
            disk: disk_number,
            booted: SystemTime::now(),
        };
        let unwritable = |error| {
            Error::Setup(format!("--record {}: {error}; give each run a folder of its own", folder.display()))
        };
        Recorder::create(folder, &recording_header).map_err(unwritable)
    });

    let host =
        unbooted.machine_functions().map(|functions| replica::ReplicaHost::new(id, functions, updates));
    if let Some(host) = &host {
        unbooted.set_host(host.clone());
    }

    let info = Arc::new(NodeInfo {
        config: config.clone(),
        live_config: live_config.clone(),
        slots: Slots::new(slots::MAX_CLIENTS, config.nodes.len() - 1),
        queue_overflows: 0.into(),
        is_disk_slow: false.into(),
        id,
        algorithm,
        node_config,
        effect_of: options.effect_of.clone(),
        members,
        boots,
        log_was_torn: was_torn,
        shares_sessions: unbooted.shares_sessions(),
        greeting,
        clock,
        calls: Arc::default(),
        rpc_log: unbooted.has_tracer().then(|| traced_rpc::RpcLog::new(clock.booted)),
        host: host.clone(),
    });
    let peers = outbound::Peers::start(&info, &control)?;
    let mut outputs = Outputs {
        // The table of open calls numbers new client sessions from the range that this boot has reserved.
        calls: calls::Calls::new(id, sessions::Sessions::new(id, disk_number, boots, session_numbers)),
        peers,
        // This budget limits the bytes of large responses to clients.
        long_answers: client_limits::LongAnswerBudget::default(),
        host,
    };
    let seed = RandomState::new().hash_one(incarnation_number);
    let machine = unbooted.boot(
        Boot {
            id,
            life: incarnation_number,
            disk: disk_number,
            records,
            seed,
            recorder: recorder.transpose()?,
        },
        &mut outputs,
    );
    if config.store_limit.is_some() && machine.report().is_none_or(|report| report.store_bytes.is_none()) {
        return Err(Error::Setup(format!(
            "`store_limit` would bound nothing, because {} does not report the size of a store: delete it from the config",
            options.algorithm
        )));
    }

    let (to_node, from_peers) = mpsc::channel(QUEUE_CAPACITY);
    let (call_queue, from_clients) = mpsc::channel(QUEUE_CAPACITY);
    let outbound_links = &outputs.peers.links;
    let peer_service = inbound::Service {
        info: info.clone(),
        to_node,
        peer_table: peer_table.clone(),
        links: outbound_links.clone(),
    };
    let shared = services::Shared::new(id, peer_table.clone(), outbound_links.clone());
    let client_services =
        services::Services { info: info.clone(), call_queue, control: control.clone(), shared };
    if let Some(reads) = reads {
        tokio::spawn(client_services.clone().serve_read_indexes(reads));
    }
    // The shedder lets the gRPC server refuse calls during an overload, before they reach the event loop.
    let server = listener::serve(listener, peer_service, client_services, outputs.calls.shedder.clone())?;
    if let Some(listener) = metrics_listener {
        // This port serves the metrics and the health probes over HTTP.
        listener::serve_pages(listener, control.clone());
    }
    if let Some((interval, mut on_metrics)) = metrics_callback {
        let control = control.clone();
        tokio::spawn(async move {
            while let Some(metrics) = ask_event_loop(&control, Control::Metrics).await {
                on_metrics(metrics);
                tokio::time::sleep(interval).await;
            }
        });
    }
    let security = if config.certs.is_some() { "mutual TLS" } else { "plaintext" };
    let torn = if was_torn { ", and has cut off a torn one" } else { "" };
    let name = &config.name;
    let address = &member.listen;
    tracing::info!(
        "{id} of {name}{LISTENS_ON}{address} ({security}); boot {boots} has read {records} records{torn}"
    );

    let disk_thread = disk::Disk::start(log, data, snapshot_bytes, segment_bytes as u64, control)?;
    let inputs = Inputs { peers: from_peers, clients: from_clients, controls };
    let event_loop = EventLoop::new(info, machine, outputs, disk_thread, peer_table, meta);
    announce_start();
    runtime.block_on(event_loop.run(inputs, server))
}

/// Sends a request to the event loop. Returns `None` if the loop has ended.
async fn ask_event_loop<T>(
    control: &mpsc::UnboundedSender<Control>,
    request: impl FnOnce(oneshot::Sender<T>) -> Control,
) -> Option<T> {
    let (sender, answer) = oneshot::channel();
    control.send(request(sender)).ok()?;
    answer.await.ok()
}
