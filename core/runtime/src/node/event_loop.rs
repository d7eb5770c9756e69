//! The event loop of a node. It delivers messages, calls and timers to the algorithm, and passes the
//! algorithm's records to the disk.
//!
//! A periodic check expires calls, notices a disk that hangs, and updates the node's readiness.
use std::{
    sync::{Arc, atomic::Ordering::Relaxed},
    time::{Duration, Instant},
};

use synod_protocol::{
    Answer, Caller, Loss, NodeId, Time,
    deployment::{Need, Report},
    served::RpcEvent,
};
use synod_runtime_driver::{Context, Machine, Parcel, Wire};
use tokio::{
    sync::{mpsc, oneshot},
    time::{self, sleep},
};
use tonic::Status;

use super::{
    NodeInfo,
    calls::{Calls, QueuedCall},
    client_limits::{LongAnswerBudget, too_much_unread},
    disk::{self, Disk},
    hand_over::HandOver,
    inbound::InboundMessage,
    listener::ServerHandle,
    meta::Meta,
    outbound::Peers,
    peer_table::PeerTable,
    profile::{Refusal, disk_id},
    readiness::Readiness,
    replica::ReplicaHost,
    traced_rpc::TracedRpc,
};
use crate::{Error, error::printable, markers::DISK_HANGS, metrics::Metric, proto, warn};

mod client_calls;

/// The loop wakes at least this often, to send spans and to end calls that took too long.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The node handles up to this many inputs and bytes from each queue before its outputs are sent.
const MAX_BATCH: usize = 256;
const MAX_BATCH_BYTES: usize = 4 << 20;
/// A node accepts no input while this many bytes of records wait for an fsync, or while its other queues hold
/// as many.
const MAX_QUEUED_BYTES: usize = 64 << 20;
/// The time that open calls get to finish during a shutdown.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);
/// A disk hangs when a write has waited for this many checks. Elapsed time would wrongly blame the disk after
/// the whole process was suspended.
const HUNG_AFTER_CHECKS: u32 = 50;

/// A message to the loop from another part of this process. Unlike the inputs of peers and clients, it is
/// taken even while the node is full.
pub(super) enum Control {
    Disk(disk::Report),
    Status(oneshot::Sender<proto::StatusResponse>),
    /// Asks for the algorithm's report, and for the peers that the node reaches.
    Report(oneshot::Sender<(Report, Vec<NodeId>)>),
    Metrics(oneshot::Sender<Vec<Metric>>),
    /// Asks for a new session, and for the leader that the node knows. The client may give back a session
    /// that it has finished with.
    OpenSession(Option<proto::Session>, oneshot::Sender<(proto::Session, Option<u64>)>),
    /// Says that an RPC is forwarded to this node, and asks for the RPC's span.
    Forwarding(TracedRpc, NodeId, oneshot::Sender<Option<Context>>),
    /// Asks an algorithm that has no request for it to compact its log.
    CompactLog,
    Snapshot(disk::SnapshotWaiter),
    Stop,
    /// A peer refuses the data folder of this node.
    FolderRefused(Refusal),
}

pub(super) struct Inputs {
    pub(super) peers: mpsc::Receiver<InboundMessage>,
    pub(super) clients: mpsc::Receiver<QueuedCall>,
    pub(super) controls: mpsc::UnboundedReceiver<Control>,
}

pub(super) struct Outputs {
    pub(super) peers: Peers,
    pub(super) calls: Calls,
    /// Bounds the bytes of long answers that are not yet sent.
    pub(super) long_answers: LongAnswerBudget,
    pub(super) host: Option<Arc<ReplicaHost>>,
}

/// The algorithm's messages and answers leave through this trait. `send` and `answer` only fill queues. Other
/// tasks of this thread empty them, and so nothing leaves before the loop awaits something.
impl Wire for Outputs {
    fn send(&mut self, to: NodeId, parcel: Parcel) -> Result<(), Loss> {
        self.peers.send(to, parcel)
    }

    fn answer(&mut self, caller: Caller, answer: Answer<String>) -> bool {
        let answer = match self.host.as_ref().and_then(|host| host.take_result(caller)) {
            None => answer,
            Some(Ok(read_index)) => Answer::Done(read_index.to_string()),
            Some(Err(panic)) => {
                self.calls.fail(caller, panic, Instant::now());
                return false;
            }
        };

        let bytes = if let Answer::Done(json) = &answer { json.len() } else { 0 };
        let is_awaited = self.calls.answer(caller, answer, Instant::now());
        self.long_answers.count(bytes);
        is_awaited
    }

    fn answer_room(&self) -> usize {
        self.long_answers.room()
    }

    fn refuse_for_lack_of_room(&mut self, caller: Caller) {
        if self.host.as_ref().is_some_and(|host| host.has_result(caller)) {
            self.answer(caller, Answer::Elsewhere(None));
        } else {
            self.calls.fail(caller, too_much_unread(), Instant::now());
        }
    }

    fn is_connected(&self, peer: NodeId) -> bool {
        self.peers.is_connected(peer)
    }

    /// Returns whether the caller decodes its answer to the algorithm's own Rust type, and so does not need
    /// plain JSON.
    fn is_typed(&self, caller: Caller) -> bool {
        self.calls.is_typed(caller)
    }
}

pub(super) struct EventLoop {
    /// The data that the gRPC services share.
    pub(super) info: Arc<NodeInfo>,
    /// The algorithm's node, without its type.
    pub(super) machine: Box<dyn Machine>,
    pub(super) outputs: Outputs,
    pub(super) disk: Disk,
    /// Each peer's data folder and newest message, by which the node refuses stale folders and duplicates.
    peer_table: PeerTable,
    /// The data folder's file `meta`, which stores the reserved session numbers and a peer's refusal.
    meta: Meta,
    /// How many of the peers' messages were delivered, and how many were refused as repeated or undecodable.
    pub(super) received: u64,
    pub(super) refused: u64,
    /// How many inputs of peers and of clients waited when the loop last looked.
    pub(super) queued_messages: usize,
    pub(super) queued_calls: usize,
    /// During a shutdown, the deadline for the open calls.
    shutdown_deadline: Option<Instant>,
    /// The algorithm's account of its leader, voters and store size, as of the last periodic check.
    last_report: Report,
    /// Calls of this many bytes certainly fit into `store_limit`. It is 0 after each periodic check.
    store_room: u64,
    /// For how many periodic checks the log and the peer table's file have each waited for the disk.
    log_stalled_checks: u32,
    peer_table_stalled_checks: u32,
    /// Why the node takes no step: its disk hangs, or its clock is wrong. To its peers it looks like a node
    /// that has crashed.
    pub(super) pause_reason: Option<String>,
    pub(super) readiness: Readiness,
    /// The leadership transfer during a shutdown.
    pub(super) hand_over: Option<HandOver>,
}

impl EventLoop {
    pub(super) fn new(
        info: Arc<NodeInfo>,
        machine: Box<dyn Machine>,
        outputs: Outputs,
        disk: Disk,
        peer_table: PeerTable,
        meta: Meta,
    ) -> EventLoop {
        EventLoop {
            readiness: Readiness::new(info.id),
            hand_over: None,
            info,
            machine,
            outputs,
            disk,
            peer_table,
            meta,
            received: 0,
            refused: 0,
            queued_messages: 0,
            queued_calls: 0,
            shutdown_deadline: None,
            last_report: Report::new(),
            store_room: 0,
            log_stalled_checks: 0,
            peer_table_stalled_checks: 0,
            pause_reason: None,
        }
    }

    /// Runs the node until an error, or until a shutdown has transferred the leadership and drained the open
    /// calls.
    pub(super) async fn run(mut self, mut inputs: Inputs, server: ServerHandle) -> Result<(), Error> {
        let mut periodic_check = time::interval(CHECK_INTERVAL);
        let mut was_leader = false;
        periodic_check.set_missed_tick_behavior(time::MissedTickBehavior::Delay);
        let mut timer = std::pin::pin!(sleep(Duration::ZERO));
        self.update_readiness();

        while self.is_handing_over()
            || self.shutdown_deadline.is_none_or(|at| Instant::now() < at && !self.outputs.calls.is_empty())
        {
            let now = self.now();
            let next_tick =
                if self.pause_reason.is_none() { self.machine.tick(now, &mut self.outputs) } else { None };
            self.flush()?;

            let is_due_now = next_tick.is_some_and(|next_tick| next_tick <= now);
            if !is_due_now && let Some(next_tick) = next_tick {
                let deadline =
                    time::Instant::from_std(self.info.clock.booted) + Duration::from_nanos(next_tick.0);
                // Most steps move a timer to a later time. An occasional early wake-up is cheaper than
                // resetting tokio's timer each time.
                if timer.is_elapsed() || deadline < timer.deadline() {
                    timer.as_mut().reset(deadline);
                }
            }

            let accepts_input = self.accepts_input();
            tokio::select! {
                Some(control) = inputs.controls.recv() => {
                    let was_stopping = self.shutdown_deadline.is_some();
                    self.handle_control(control)?;
                    if self.shutdown_deadline.is_some() && !was_stopping {
                        self.readiness.is_stopping = true;
                        self.update_readiness();
                        self.begin_hand_over();
                        self.flush()?;
                    }
                }
                Some(message) = inputs.peers.recv(), if accepts_input => self.deliver_message(message),
                Some(call) = inputs.clients.recv(), if accepts_input => self.deliver_call(call),
                () = &mut timer, if next_tick.is_some() && !is_due_now => {}
                () = tokio::task::yield_now(), if is_due_now => {}
                _ = periodic_check.tick() => {
                    self.outputs.calls.expire(Instant::now());
                    self.count_disk_stalls();
                    self.check_replica();
                    let leads = self.machine.status().leads;
                    if std::mem::replace(&mut was_leader, leads) != leads {
                        tracing::info!("{} {}", self.info.id, if leads { "leads" } else { "no longer leads" });
                    }
                    self.update_readiness();
                }
            }

            if *server.is_ready.borrow() != self.readiness.not_ready_reason.is_none() {
                server.is_ready.send_replace(self.readiness.not_ready_reason.is_none());
            }
            self.queued_messages = inputs.peers.len();
            self.queued_calls = inputs.clients.len();

            if accepts_input {
                self.deliver_batch(&mut inputs.peers, |it| it.parcel.payload.len(), Self::deliver_message);
                self.deliver_batch(&mut inputs.clients, |it| it.request.len(), Self::deliver_call);
            }
        }

        self.flush()?;
        // This makes the gRPC server send GOAWAY on each connection.
        drop(server.accepting);
        // The last answers and GOAWAY have to get through their sockets.
        sleep(CHECK_INTERVAL / 2).await;
        self.trace_ended_rpcs(self.now());

        if self.is_disk_hung() {
            return Err(Error::Machine(
                "the node exits while its disk hangs; nothing that it acknowledged is lost".into(),
            ));
        }
        self.disk.close()?;
        self.peer_table.save().await;
        tracing::info!("{} has shut down", self.info.id);
        Ok(())
    }

    fn deliver_batch<T>(
        &mut self,
        queue: &mut mpsc::Receiver<T>,
        length: fn(&T) -> usize,
        deliver: fn(&mut Self, T),
    ) {
        let mut bytes = 0;
        for _ in 0..MAX_BATCH {
            let Ok(input) = queue.try_recv() else { return };
            bytes += length(&input);
            deliver(self, input);
            if bytes >= MAX_BATCH_BYTES || self.machine.held_bytes() >= MAX_QUEUED_BYTES {
                return;
            }
        }
    }

    fn count_disk_stalls(&mut self) {
        let next = |checks: u32, waits: bool| if waits { checks.saturating_add(1) } else { 0 };
        self.log_stalled_checks = next(self.log_stalled_checks, self.disk.unsynced_bytes > 0);
        self.peer_table_stalled_checks = next(self.peer_table_stalled_checks, self.peer_table.is_writing());
        // The gRPC service for peers reads this flag when it answers a probe.
        self.info.is_disk_slow.store(self.log_stalled_checks >= HUNG_AFTER_CHECKS / 10, Relaxed);
    }

    fn is_disk_hung(&self) -> bool {
        self.log_stalled_checks.max(self.peer_table_stalled_checks) >= HUNG_AFTER_CHECKS
    }

    /// Takes the algorithm's report, and connects to the members that it names.
    fn update_report(&mut self) {
        let mut report = self.report();
        if self.meta.is_refilled {
            report.needs.retain(|need| !matches!(need, Need::Refill { .. }));
        }
        // The algorithm may replicate its members' addresses, which add to those of the config file.
        if report.addresses != self.last_report.addresses {
            self.info
                .live_config
                .edit_addresses(|addresses| addresses.replicated.clone_from(&report.addresses));
        }
        if report.voters != self.last_report.voters {
            self.warn_of_outdated_file(&report.voters);
        }
        // A pin fixes a peer's address while a change of members is under way.
        if self.info.live_config.get().addresses.has_pins() {
            self.info.live_config.edit_addresses(|addresses| addresses.unpin_unless_pending(&report));
        }
        self.peer_table.set_report(report.clone());
        self.last_report = report;
        self.store_room = 0;
        if let Err(error) = self.outputs.peers.links.update() {
            warn(&error.to_string());
        }
    }

    /// Warns if the config file lacks a current voter. A node that has lost its data asks only the peers in
    /// that file whether a cluster exists, and could otherwise start a second one.
    fn warn_of_outdated_file(&self, voters: &[NodeId]) {
        let NodeInfo { id, members, live_config, .. } = &*self.info;
        let current = live_config.get();
        let missing = voters.iter().find(|voter| current.addresses.file().member(**voter).is_none());
        // The risk exists only if the algorithm replicates its membership, and this node is one of the first
        // members (`members.ids`).
        if let Some(missing) = missing
            && members.changes_are_in_log()
            && members.ids.contains(id)
        {
            warn(&format!(
                "the config of {id} lacks the voter {missing}. Add it, or always start {id} with --join, so that {id} cannot begin a \
                 second cluster if it loses its data folder"
            ));
        }
    }

    /// Decides whether the node is paused and whether it is ready for clients, and publishes the result for
    /// its peers.
    fn update_readiness(&mut self) {
        let hung = self.is_disk_hung().then(|| {
            format!("{DISK_HANGS}: an fsync has taken more than {:?}", CHECK_INTERVAL * HUNG_AFTER_CHECKS)
        });
        self.pause_reason = hung.or(self.info.clock.reason_to_pause(&self.outputs.peers.clock_offsets()));
        // Each node with a bound on clocks is paused for a moment after its boot, which needs no warning.
        if let Some(why) = &self.pause_reason
            && self.info.clock.booted.elapsed() > 10 * CHECK_INTERVAL
        {
            warn(&format!("{} is paused, because {why}", self.info.id));
        }

        let events = self.machine.status().events;
        let peers = self.outputs.peers.reachable();
        self.update_report();
        let is_up = |node: &NodeId| *node == self.info.id || peers.iter().any(|(peer, _)| peer == node);
        self.outputs.calls.is_coordinator_up = self.last_report.coordinators.iter().map(is_up).collect();
        self.readiness.heard = self.outputs.peers.heard();

        for line in self.readiness.evaluate(
            &self.last_report,
            &events,
            &peers,
            self.pause_reason.as_deref(),
            Instant::now(),
        ) {
            tracing::info!("{line}");
        }

        self.outputs.peers.publish_health(&self.readiness, self.pause_reason.is_some());
    }

    pub(super) fn now(&self) -> Time {
        Time::ZERO.after(self.info.clock.booted.elapsed())
    }

    /// Applies backpressure: the loop leaves inputs in their queues while too much waits for an fsync, or
    /// for another thread.
    fn accepts_input(&self) -> bool {
        let for_handle = self.info.host.as_ref().map_or(0, |host| host.queued_for_handle.bytes());
        let has_room = self.machine.held_bytes() + for_handle < MAX_QUEUED_BYTES
            && self.disk.unsynced_bytes < MAX_QUEUED_BYTES as u64;
        // A paused node drops its inputs.
        has_room || self.pause_reason.is_some()
    }

    /// Passes the new records to the disk. It also begins a snapshot and reserves session numbers when those
    /// are due.
    fn flush(&mut self) -> Result<(), Error> {
        let now = self.now();
        self.trace_ended_rpcs(now);
        let (frames, records) = self.machine.flush(now).map_err(|error| Error::Machine(error.to_string()))?;
        self.disk.write(frames, records);
        self.publish_replica(records);
        if self.disk.wants_snapshot() {
            self.disk.snapshot(self.machine.snapshot());
        }
        self.meta.note_progress(&self.last_report, self.received > 0)?;
        if self.outputs.calls.needs_session_numbers() {
            self.outputs.calls.sessions.numbers = self.meta.reserve_session_numbers()?;
        }
        Ok(())
    }

    fn handle_control(&mut self, control: Control) -> Result<(), Error> {
        match control {
            Control::Disk(report) => {
                if let Some(records) = self.disk.handle_report(report)? {
                    self.log_stalled_checks = 0;
                    // An fsync has made this many records durable. The peer table and the links note that,
                    // and the waiting outputs leave.
                    self.peer_table.note_own_records(records);
                    self.outputs.peers.note_synced(records);
                    self.machine.synced(self.now(), records, &mut self.outputs);
                }
            }
            Control::Status(answer) => {
                self.update_readiness();
                drop(answer.send(self.status()));
            }
            Control::Report(answer) => {
                self.update_report();
                drop(answer.send((self.last_report.clone(), self.reachable_peers())));
            }
            Control::Metrics(answer) => drop(answer.send(self.metrics())),
            Control::OpenSession(finished, answer) => {
                if let Some(finished) = finished {
                    self.outputs.calls.sessions.release(finished);
                }
                _ = answer.send((self.outputs.calls.open(), self.last_report.leader.map(|it| it.0.into())))
            }
            // The client has gone meanwhile, and the RPC's span may be written already.
            Control::Forwarding(.., answer) if answer.is_closed() => {}
            Control::Forwarding(TracedRpc { rpc, parent }, to, answer) => {
                _ = answer.send(self.machine.trace_rpc(self.now(), RpcEvent::Forwarded(rpc, to), parent));
            }
            Control::CompactLog => self.machine.request_compaction(self.now()),
            Control::Snapshot(waiter) => self.disk.ask_for_snapshot(waiter),
            Control::Stop => drop(self.shutdown_deadline.get_or_insert(Instant::now() + DRAIN_TIMEOUT)),
            // The node stores the refusal for its next start, and exits.
            Control::FolderRefused(refusal) => return Err(self.meta.refuse(refusal)),
        }
        Ok(())
    }

    /// Delivers a peer's message, unless it is a duplicate, its sender was replaced, or the node is paused.
    fn deliver_message(&mut self, InboundMessage { stream, parcel, permit: _permit }: InboundMessage) {
        let from = NodeId(stream.hello.from);
        if self.pause_reason.is_some() {
            return;
        }
        if let Err(refusal) = self.peer_table.check_stream(&stream.hello) {
            self.refused += 1;
            return stream.refuse(refusal);
        }
        if self.peer_table.has_seen(&stream.hello, &parcel) {
            self.refused += 1;
            return warn(&format!("{from} repeats old envelopes, which are dropped"));
        }

        // The algorithm learns which disk the sender runs on, so that it can fence off one that was replaced.
        let disk = disk_id(stream.hello.disk, stream.hello.folder);
        match self.machine.deliver(self.now(), from, disk, &parcel, &mut self.outputs) {
            Ok(()) => {
                self.received += 1;
                self.peer_table.mark_seen(&stream.hello, &parcel);
            }
            Err(why) => {
                self.refused += 1;
                let algorithm = &self.info.algorithm;
                // The reason may quote the payload, so it goes only to the sender.
                warn(&format!(
                    "{from} sent data that is not a message of {algorithm}; does it run another version?"
                ));
                stream.refuse(Status::invalid_argument(format!(
                    "this is not a message of {algorithm}: {}",
                    printable(&why)
                )));
            }
        }
    }
}
