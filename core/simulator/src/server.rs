//! The simulator's state for each node, which the node cannot see: its disk, pending outputs, timers, clock
//! and faults.
use std::collections::VecDeque;

use synod_protocol::{Caller, NodeId, Time};

use crate::active_faults::ActiveFaults;
use crate::clock::{Clock, IncarnationKeys};
use crate::cluster::{Cluster, Payload, TimerId};
use crate::config::Config;
use crate::crashes::PendingCrash;
use crate::draw::Draws;
use crate::engine::Event;
use crate::queue::Queue;
use crate::stall::Stall;
use crate::store::ByteStore;
use crate::timers::Timers;

/// A machine. It outlives the crashes of its node.
#[derive(Clone)]
pub(crate) struct Server {
    pub(crate) is_up: bool,
    /// The incarnation number, from 1. Each boot increments it.
    pub(crate) incarnation: u64,
    pub(crate) clock: Clock,
    /// The seeds of timer delays and fsync durations.
    pub(crate) keys: IncarnationKeys,
    pub(crate) timers: Timers<TimerId>,
    /// How many timers the node set in this incarnation.
    pub(crate) timers_set: u64,
    /// The seed of the node's next random choice. It depends on the run's seed, the node, its incarnation,
    /// and its choices in this incarnation.
    pub(crate) choice_seed: u64,
    pub(crate) disk: Disk,
    /// Outputs that wait for records, oldest first.
    pub(crate) outputs: VecDeque<Output>,
    /// An injected crash that waits for a chosen moment, such as the node's next step that writes.
    pub(crate) pending_crash: Option<PendingCrash>,
    /// Whether the node has yet to join the cluster, after a wipe or at the start of a run that allows wipes.
    pub(crate) is_joining: bool,
    /// How often the disk was replaced.
    pub(crate) wipes: u64,
    /// The disk failed, and the node never restarts.
    pub(crate) has_failed_for_good: bool,
    pub(crate) active_faults: ActiveFaults,
    /// Present if the node is paused or slow.
    pub(crate) stall: Option<Box<Stall>>,
    /// Present if the node is in a crash loop: draws how long it is up and down.
    pub(crate) crash_loop: Option<Draws>,
    /// By how many nanoseconds faults have set the clock forward in this run.
    pub(crate) clock_jumped: u64,
}

/// Counts the records of a node. New ones are written to the end, and become durable from the front.
#[derive(Clone, Default)]
pub(crate) struct Disk {
    /// How many records are durable.
    pub(crate) synced: u64,
    pub(crate) written: u64,
    /// The last record that the running fsync covers.
    pub(crate) syncing: Option<u64>,
    /// How many fsyncs were begun in this incarnation of the node.
    pub(crate) syncs: u64,
    pub(crate) is_slow: bool,
    pub(crate) fails_next_sync: bool,
    /// The disk is full until then, and takes no record.
    pub(crate) full_until: Option<Time>,
    /// How many of the newest records a full disk did not take.
    pub(crate) refused_records: u64,
    /// The encoded records. Present only if a fault can damage bytes.
    pub(crate) store: Option<Box<ByteStore>>,
}

/// An output that waits for records.
#[derive(Clone)]
pub(crate) struct Output {
    /// The number of the step that produced this message or reply. `effect` is its index among that step's
    /// effects.
    pub(crate) cause: u64,
    pub(crate) effect: u32,
    /// It leaves when all records up to this one are durable.
    pub(crate) after_records: u64,
    pub(crate) to: Receiver,
    /// A handle to the message or reply, whose typed value the `Cluster` stores until it is freed.
    pub(crate) payload: Payload,
}

#[derive(Clone, Copy)]
pub(crate) enum Receiver {
    Node(NodeId),
    Client(Caller),
}

impl Server {
    pub(crate) fn all(config: &Config) -> Vec<Server> {
        (1..=config.nodes).map(|id| Server::new(config, NodeId(id))).collect()
    }

    fn new(config: &Config, id: NodeId) -> Self {
        Server {
            is_up: false,
            incarnation: 0,
            clock: Clock::new(config.seed, &config.clock, id.0, 0),
            keys: IncarnationKeys::new(config.seed, id.0, 0),
            timers: Timers::default(),
            timers_set: 0,
            choice_seed: 0,
            disk: Disk::empty(config, id),
            outputs: VecDeque::new(),
            pending_crash: None,
            is_joining: config.process.may_wipe,
            wipes: 0,
            has_failed_for_good: false,
            active_faults: ActiveFaults::default(),
            stall: None,
            crash_loop: None,
            clock_jumped: 0,
        }
    }

    pub(crate) fn begin_incarnation(&mut self, config: &Config, id: NodeId) {
        self.incarnation += 1;
        self.clock = Clock::new(config.seed, &config.clock, id.0, self.incarnation);
        self.keys = IncarnationKeys::new(config.seed, id.0, self.incarnation);
        self.timers_set = 0;
        self.disk.syncs = 0;
    }

    /// Ends an incarnation. Its disk keeps the records up to this number.
    pub(crate) fn end_incarnation(
        &mut self,
        id: NodeId,
        records: u64,
        queue: &mut Queue<Event>,
        cluster: &mut dyn Cluster,
    ) {
        if let Some(store) = &mut self.disk.store {
            store.crash(records);
        }
        cluster.crash(id, records);

        self.is_up = false;
        self.disk.synced = records;
        self.disk.written = records;
        self.disk.refused_records = 0;
        self.disk.syncing = None;

        for output in self.outputs.drain(..) {
            cluster.free(output.payload);
        }
        for (_, alarm) in self.timers.iter_mut() {
            alarm.cancel(queue);
        }
        self.pending_crash = None;
    }

    /// Returns the events that wait because the node is paused or slow.
    pub(crate) fn inbox(&self) -> impl Iterator<Item = &Event> {
        self.stall.iter().flat_map(|stall| &stall.inbox)
    }

    /// Returns the timers that have an alarm here, or an event in the inbox.
    pub(crate) fn timer_ids(&self) -> impl Iterator<Item = TimerId> {
        let held = self.inbox().filter_map(|event| match event {
            Event::Timer(_, timer) => Some(*timer),
            _ => None,
        });
        self.timers.timers().chain(held)
    }

    /// Returns whether a new output must wait: for records, or because it may not overtake an output that
    /// waits.
    #[inline]
    pub(crate) fn must_wait(&self) -> bool {
        self.disk.has_unsynced() || !self.outputs.is_empty()
    }

    /// Takes the oldest output if the records before it are durable.
    pub(crate) fn next_output(&mut self) -> Option<Output> {
        self.outputs.pop_front_if(|output| output.after_records <= self.disk.synced)
    }
}

impl Disk {
    pub(crate) fn empty(config: &Config, id: NodeId) -> Self {
        let store =
            config.may_damage_bytes().then(|| Box::new(ByteStore::new(config.seed, id, config.disk.torn)));
        Disk { store, ..Disk::default() }
    }

    #[inline]
    pub(crate) fn has_unsynced(&self) -> bool {
        self.synced < self.written
    }

    /// Counts a new record, which is durable after an fsync.
    #[inline]
    pub(crate) fn write(&mut self) {
        self.refused_records += u64::from(self.full_until.is_some());
        self.written += 1;
    }

    /// Completes an fsync that covered the records up to this one.
    pub(crate) fn synced(&mut self, records: u64) {
        if let Some(store) = &mut self.store {
            store.sync(records);
        }
        self.synced = records;
    }

    /// Ends the faults of the disk. Damage stays.
    pub(crate) fn heal(&mut self) {
        self.is_slow = false;
        self.fails_next_sync = false;
        self.full_until = None;
    }
}
