//! One node: its state, dispatch by message, and the rule for all servers: messages of other epochs are
//! ignored.
use alloc::{boxed::Box, collections::BTreeMap};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Node, NodeId, Replicated, Stable, StateMachine, Time, flow::Limits};

use crate::{
    Config, Configuration, Detector, Entry, Epoch, Index, Reads, RoleName,
    backlog::Backlog,
    deployment::ForStatus,
    event::{ChainEvent, View},
    master::Master as _,
    message::{Body, ChainMessage},
    pieces::{Reception, Transfer},
    read::WaitingReads,
    record::{Persistent, Record},
    update::Link,
};

/// A node of a cluster that replicates `S` along a chain: a server, or the master, or both.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Chain<S: StateMachine> {
    pub(crate) id: NodeId,
    pub(crate) config: Config,
    pub(crate) persistent: Stable<Persistent<S>>,
    /// This node's configuration: the latest on its disk, or the first.
    pub(crate) configuration: Configuration,
    /// The progress of this node's successor in this epoch.
    pub(crate) link: Link,
    /// As a tail: the committed updates that the joining server may still lack.
    pub(crate) kept: Backlog<S::Command>,
    /// As a tail: the large state that the joining server is being sent.
    pub(crate) transfer: Option<Box<Transfer<S>>>,
    /// As a joining server: the large state that is arriving.
    pub(crate) reception: Option<Box<Reception<S>>>,
    /// The reorder buffer: updates that arrived while an earlier one is missing. The predecessor's window
    /// bounds its bytes.
    pub(crate) early: BTreeMap<Index, Entry<S::Command>>,
    pub(crate) reads: WaitingReads<S::Command>,
    /// How many heartbeats were sent since the master was last heard.
    unanswered: u32,
    /// Whether this server has run without a break since the master named its epoch as the latest.
    pub(crate) is_epoch_confirmed: ForStatus,
    /// The clock's reading at boot, if the disk had no name then. It serves as the nonce of the request for a
    /// name, but an earlier boot may have had the same reading.
    pub(crate) booted_at: Time,
    /// How many disks this node had before the present one.
    pub(crate) disks_replaced: u64,
    /// The failure detector. Only the master has one.
    pub(crate) detector: Option<Detector>,
}

/// The timers of a server and of the master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// A server sends a heartbeat to the master.
    Heartbeat,
    /// A server resends unanswered messages.
    Resend,
    /// The master checks which servers it has heard.
    Detect,
}

impl<S: StateMachine> Node for Chain<S> {
    type Config = Config;
    type Message = ChainMessage<S>;
    type Timer = Timer;
    /// A command of the state machine.
    type Request = S::Command;
    type Response = S::Output;
    type Event = ChainEvent;
    type Record = Record<S>;
    type Durable = Persistent<S>;
    type View = View;

    /// Small values for the size limits, which some simulated runs use to reach the code behind each limit.
    const THRESHOLDS: &'static [(&'static str, usize)] = &[
        ("large_bytes", 1),
        ("piece_bytes", 600),
        ("unanswered_updates", 3),
        ("early_updates", 2),
        ("kept_messages", 1),
        ("waiting_reads", 2),
        Limits::THRESHOLD,
    ];

    const KEEP_ALIVES: &'static [&'static str] = &["Heartbeat"];

    /// A server that restarts has the role and the epoch that it had before. If the master has excluded it
    /// since, the servers of the later epoch ignore it, and it will hear of the new configuration.
    ///
    /// Spec: ChainReplication!Restart
    fn boot(id: NodeId, config: &Config, durable: Self::Durable, out: &mut Effects<Self>) -> Self {
        config.validate().unwrap_or_else(|error| panic!("invalid configuration: {error}"));

        // The first configuration is for first disks only: the chain may have answered updates that a later
        // disk lacks.
        let disks_replaced = out.disk();
        let needs_welcome = disks_replaced > 0 || (config.rejoins && config.servers.contains(&id));
        let is_new = needs_welcome && durable.configuration.is_none();
        let configuration = match &durable.configuration {
            Some(configuration) => configuration.clone(),
            // This is epoch 0, in which the server has no role until the master welcomes it.
            None if is_new => Configuration::default(),
            None => Configuration::first(&config.servers, config.least),
        };
        let booted_at = if is_new && durable.disk.is_none() { out.now() } else { Time::ZERO };

        let mut node = Chain {
            id,
            config: config.clone(),
            persistent: Stable::recovered(durable),
            configuration,
            link: Link::default(),
            kept: Backlog::default(),
            transfer: None,
            reception: None,
            early: BTreeMap::new(),
            reads: WaitingReads::default(),
            unanswered: 0,
            is_epoch_confirmed: ForStatus(id == config.master),
            booted_at,
            disks_replaced,
            detector: (id == config.master).then(Detector::default),
        };

        out.note(ChainEvent::Booted { life: node.persistent.life.saturating_add(1) });
        // A new master stores the first configuration with its boot record.
        let begin = node.begin();
        node.persistent.write(Record::Booted { begin, disk: None }, out);
        // Read confirmations carry the boot count, so that a reply from before the restart does not count.
        node.reads.live(node.persistent.life);
        node.link.sent = node.acked();

        if node.is_server() {
            out.set_timer(Timer::Resend, config.resend());
            node.send_heartbeat(out);
        }
        if node.is_master() {
            out.set_timer(Timer::Detect, node.config.detection());
        }

        // A tail may have crashed after it logged an update, but before it committed it.
        node.settle(out);
        node
    }

    fn default_deployment() -> synod_protocol::deployment::Deployment<Self> {
        crate::deployment::deployment()
    }

    fn on_message(&mut self, from: NodeId, message: &Self::Message, out: &mut Effects<Self>) {
        let ChainMessage { epoch, body } = message;
        let by_master = from == self.config.master;
        let to_master = self.is_master() && self.config.servers.contains(&from);
        if by_master {
            self.unanswered = 0;
        }

        match body {
            Body::Heartbeat { unanswered } if to_master => self.on_heartbeat(from, *epoch, *unanswered, out),
            Body::Unnamed { clock } if to_master => self.on_unnamed(from, *clock, out),
            Body::Hello { disk } if to_master => self.on_hello(from, *disk, out),
            Body::Confirm { round } if to_master => self.confirm(from, *epoch, *round, out),
            Body::Joined if to_master => self.on_joined(*epoch, out),
            Body::Received { .. } if to_master && self.configuration.is_tail(from) => {
                self.on_join_progress(*epoch);
            }
            Body::Named { clock, disk } if by_master => self.on_named(*clock, *disk, out),
            Body::Welcome { disk, configuration } if by_master => self.on_welcome(*disk, configuration, out),
            Body::Configured(configuration) if by_master => {
                // A server with an empty disk waits for its welcome: this configuration may be meant for the
                // server as it was before it lost its disk.
                if !self.is_nobody() {
                    self.on_configured(configuration, out);
                }
            }
            Body::Confirmed { round } if by_master => self.on_confirmed(*epoch, *round, out),
            Body::Call { caller, command } if by_master || self.config.servers.contains(&from) => {
                self.on_call(*caller, command, out);
            }
            Body::Update { .. } | Body::Ack { .. } | Body::State { .. } => self.on_link(from, message, out),
            Body::Piece(_) | Body::Received { .. } => self.on_link(from, message, out),
            Body::VersionQuery { .. } | Body::Version { .. } => self.on_link(from, message, out),
            _ => out.note(ChainEvent::IgnoredNonsense { from }),
        }

        // A master that is a server too also sends updates, which say nothing of the latest epoch.
        let is_announcement =
            matches!(body, Body::Configured(_) | Body::Welcome { .. } | Body::Confirmed { .. });
        if by_master && is_announcement && *epoch == self.epoch() {
            self.is_epoch_confirmed = ForStatus(true);
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Heartbeat => self.send_heartbeat(out),
            Timer::Resend => self.resend(out),
            Timer::Detect => self.on_detect(out),
        }
    }

    fn on_request(&mut self, from: Caller, command: &S::Command, out: &mut Effects<Self>) {
        self.on_client_request(from, command, out);
    }

    fn view(&self) -> View {
        View {
            role: self.role(),
            epoch: self.epoch(),
            last: self.last(),
            acked: self.acked(),
            handed_over: self.persistent.handed_over,
        }
    }
}

/// The node's state, as tests and checkers read it.
impl<S: StateMachine> Chain<S> {
    /// Returns the id that this node was booted with.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns this node's configuration.
    pub fn configuration(&self) -> &Configuration {
        &self.configuration
    }

    /// Returns the epoch of the latest configuration that this node knows.
    pub fn epoch(&self) -> Epoch {
        self.configuration.epoch
    }

    /// Returns this node's place in the latest configuration that it knows.
    pub fn role(&self) -> RoleName {
        self.configuration.role(self.id)
    }

    /// Returns the master, who must confirm the epoch before a server answers a read; `None` if reads may be
    /// stale.
    pub fn confirms_reads(&self) -> Option<NodeId> {
        (self.config.reads != Reads::Eventual).then_some(self.config.master)
    }

    /// Returns the end of this server's history of updates, `Hist` in the paper.
    pub fn last(&self) -> Index {
        self.persistent.last()
    }

    /// Returns the last update that this server knows the tail to have.
    pub fn acked(&self) -> Index {
        self.persistent.acked
    }

    /// Returns the updates after `acked`, `Sent` in the paper.
    pub fn sent(&self) -> impl ExactSizeIterator<Item = &Entry<S::Command>> {
        self.persistent.sent.iter()
    }

    /// Returns the state machine after the updates up to `acked`, and the sessions.
    pub fn replicated(&self) -> &Replicated<S> {
        &self.persistent.replicated
    }

    /// Returns the application's state. Reading it directly is not linearizable.
    pub fn state_machine(&self) -> &S {
        self.replicated().state_machine()
    }

    /// Returns whether this tail answers only updates that the joining server has as well.
    pub fn has_handed_over(&self) -> bool {
        self.persistent.handed_over
    }

    /// Returns the state that survives a crash, including records that still wait for fsync.
    pub fn persistent(&self) -> &Persistent<S> {
        &self.persistent
    }

    /// Returns whether this server, as far as it knows, is the tail of a chain that may answer.
    pub fn is_tail_of_serving(&self) -> bool {
        self.is_tail() && self.configuration.serves
    }

    /// Returns whether this server has an empty disk, and no welcome from the master yet. It stays in
    /// epoch 0 until then.
    pub fn is_nobody(&self) -> bool {
        self.epoch() == Epoch(0)
    }

    /// Returns whether this node has recovered from any loss of its disk. This is `false` only for a server
    /// outside the chain that has replaced a disk, or that runs with `rejoins`.
    pub fn is_whole(&self) -> bool {
        let loses_disks = self.config.rejoins || self.disks_replaced > 0;
        !loses_disks || !self.is_server() || self.configuration.is_member(self.id)
    }

    /// Returns whether this node detects failures and decides the configurations.
    pub fn is_master(&self) -> bool {
        self.detector.is_some()
    }
}

/// Helpers for all handlers.
impl<S: StateMachine> Chain<S> {
    /// Handles a message along the chain. The epoch is the fencing token: an excluded server's messages carry
    /// an old epoch, and a server that missed a configuration accepts nothing until it has caught up.
    fn on_link(&mut self, from: NodeId, message: &ChainMessage<S>, out: &mut Effects<Self>) {
        let ChainMessage { epoch, body } = message;
        if !self.config.servers.contains(&from) || !self.is_server() {
            return out.note(ChainEvent::IgnoredNonsense { from });
        }
        if *epoch < self.epoch() {
            return out.note(ChainEvent::IgnoredOldEpoch { from, epoch: *epoch });
        }
        if *epoch > self.epoch() {
            out.note(ChainEvent::FellBehind { from, epoch: *epoch });
            return self.report(out);
        }

        match body {
            Body::Update { first, entries } => self.on_update(from, *first, entries, out),
            Body::Ack { acked, has } => self.on_ack(from, *acked, *has, out),
            Body::State { index, image, entries } => self.on_state(from, *index, image, entries, out),
            Body::Piece(piece) => self.on_piece(from, piece, out),
            Body::Received { index, pieces } => self.on_received(from, *index, *pieces, out),
            Body::VersionQuery { round } => self.on_version_query(from, *round, out),
            Body::Version { round, acked } => self.on_version(from, *round, *acked, out),
            _ => out.note(ChainEvent::IgnoredNonsense { from }),
        }
    }

    pub(crate) fn is_server(&self) -> bool {
        self.config.servers.contains(&self.id)
    }

    pub(crate) fn is_tail(&self) -> bool {
        self.configuration.is_tail(self.id)
    }

    pub(crate) fn successor(&self) -> Option<NodeId> {
        self.configuration.successor(self.id)
    }

    pub(crate) fn send(&self, to: NodeId, body: Body<S>, out: &mut Effects<Self>) {
        out.send(to, ChainMessage { epoch: self.epoch(), body });
    }

    fn send_heartbeat(&mut self, out: &mut Effects<Self>) {
        out.set_timer(Timer::Heartbeat, self.config.heartbeat());
        self.report(out);
        self.unanswered = self.unanswered.saturating_add(1);
    }

    /// Sends a heartbeat to the master.
    pub(crate) fn report(&self, out: &mut Effects<Self>) {
        let clock = self.booted_at;
        let body = if self.is_nobody() {
            out.note(ChainEvent::SaidHello { disk: self.persistent.disk.unwrap_or(clock) });
            match self.persistent.disk {
                Some(disk) => Body::Hello { disk },
                None => Body::Unnamed { clock },
            }
        } else {
            Body::Heartbeat { unanswered: self.unanswered }
        };
        self.send(self.config.master, body, out);
    }
}
