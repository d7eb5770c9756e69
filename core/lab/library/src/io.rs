//! `Io`, through which a library under test sends messages, syncs its disk, and reads the clock and random
//! numbers.
//!
//! The simulator holds a message back until the sender's earlier records are durable. A node therefore learns
//! that a sync is complete by sending itself `Message::Synced`.
//!
//! A library may also persist its whole storage with `Disk::save`, which keeps a numbered clone in memory.
//! `Io` frees old clones once a newer one is durable.
use std::{
    collections::{BTreeMap, VecDeque},
    fmt,
    time::Duration,
};

use synod_lab_core::protocol::{Caller, ClientId, Effects, NodeId, Time, Violation, mix64};

use crate::{
    Boot, Call, Disk,
    data::{Bytes, Event, Message, Name, Record, Response},
    node::Hosted,
    store::Store,
};

/// The network, the clock and the clients of a node.
pub struct Io {
    pub(crate) id: u64,
    pub(crate) nodes: u64,
    /// Tells the boots of this node apart.
    incarnation: u64,
    disk: Disk,
    random: u64,
    /// The length of a tick, and the number of ticks since the boot.
    pub(crate) tick: Duration,
    pub(crate) ticks: u32,
    /// The effects of the current step. The node lends its list for the time of the step.
    pub(crate) out: Effects<Hosted>,
    /// The key–value store that runs on the library's log.
    pub(crate) store: Store,
    /// The call of each client that waits for an answer of this node.
    pub(crate) waiting: BTreeMap<ClientId, Caller>,
    /// The client call that this node received last.
    pub(crate) latest_call: Call,
    /// The syncs under way, oldest first.
    pending_syncs: VecDeque<SyncPurpose>,
    completed_syncs: u64,
    /// The number of the clone for which the latest [`SyncPurpose::Clone`] began.
    last_awaited_clone: u64,
    messages_since_tick: u64,
    bytes_since_tick: usize,
}

/// Why the node wants to learn that a sync is complete.
enum SyncPurpose {
    /// The library called `sync_in_background` with this number.
    Library(u64),
    /// Once the clone with this number is durable, the earlier ones can be freed.
    Clone(u64),
}

/// A node that sends more than this between two ticks floods the network.
const MAX_MESSAGES: u64 = 10_000;
const MAX_BYTES: usize = 64 << 20;

/// Old clones of a storage are freed after this many new ones.
const MAX_CLONES: u64 = 256;

impl Io {
    /// Sends a message, which leaves when every sync that began before it is complete. `kind` names it in
    /// diagrams, timelines and spans.
    ///
    /// # Panics
    /// Panics if there is no such node, or this node has sent 10,000 messages or 64 MiB since its latest
    /// tick.
    #[track_caller]
    pub fn send(&mut self, to: u64, kind: &'static str, message: impl AsRef<[u8]>) {
        let (to, message) = self.prepare_message(to, kind, message.as_ref());
        self.out.send(to, message);
    }

    /// Sends a message that waits for no sync, as a library does that [syncs in the
    /// background](Io::sync_in_background).
    ///
    /// # Panics
    /// Panics as [`send`](Io::send) does.
    #[track_caller]
    pub fn send_early(&mut self, to: u64, kind: &'static str, message: impl AsRef<[u8]>) {
        let (to, message) = self.prepare_message(to, kind, message.as_ref());
        self.out.send_early(to, message);
    }

    /// Begins a [sync](Disk::sync), and calls [`Library::synced`](crate::Library::synced) with this number
    /// when it is complete.
    pub fn sync_in_background(&mut self, number: u64) {
        self.disk.sync();
        self.persist();
        self.await_disk(SyncPurpose::Library(number));
    }

    /// Returns the time since the boot, in whole ticks.
    pub fn elapsed(&self) -> Duration {
        self.tick * self.ticks
    }

    /// Reads the node's clock, as a lease must: unlike [`elapsed`](Io::elapsed), it goes on while the node is
    /// paused. It never goes back within one life, and its zero differs between nodes. Faults make it drift
    /// and jump.
    pub fn now(&mut self) -> Duration {
        self.out.now() - Time::ZERO
    }

    /// Returns a random number, which is the same whenever the run is repeated.
    pub fn random(&mut self) -> u64 {
        self.random = mix64(self.random);
        self.random
    }

    pub(crate) fn new(boot: &Boot, tick: Duration, out: Effects<Hosted>) -> Io {
        let mut io = Io {
            id: boot.id,
            nodes: boot.nodes,
            incarnation: boot.life,
            disk: boot.disk.clone(),
            // The seed is inverted, so that this stream starts elsewhere than one that the library derives
            // from `Boot::seed`.
            random: !boot.seed,
            tick,
            ticks: 0,
            out,
            store: Store::default(),
            waiting: BTreeMap::new(),
            latest_call: Call { client: 0, number: 0 },
            pending_syncs: VecDeque::new(),
            completed_syncs: 0,
            // The disk has no pending records yet, so this only reads the number of the clone that survived.
            last_awaited_clone: boot.disk.drain_syncing_records(drop),
            messages_since_tick: 0,
            bytes_since_tick: 0,
        };
        // The count of these records gives the next boot its `life`.
        io.out.persist(Record::Boot);
        io
    }

    /// Validates the receiver, checks for a flood, and queues the records that must precede the message.
    #[track_caller]
    fn prepare_message(&mut self, to: u64, kind: &'static str, bytes: &[u8]) -> (NodeId, Message) {
        let to = self.checked_node_id(to, kind);
        self.messages_since_tick += 1;
        self.bytes_since_tick += bytes.len();
        let messages = self.messages_since_tick;
        let size = self.bytes_since_tick;
        assert!(
            messages <= MAX_MESSAGES && size <= MAX_BYTES,
            "the library floods the network: {messages} messages with {size} bytes between two ticks, the last one {kind}"
        );
        self.persist();
        (to, Message::Library { kind: Name(kind), bytes: Bytes(bytes.into()) })
    }

    pub(crate) fn count_tick(&mut self) {
        self.ticks += 1;
        self.messages_since_tick = 0;
        self.bytes_since_tick = 0;
    }

    /// Puts the records whose sync has begun into the list of effects. This precedes every output, which then
    /// waits for them.
    pub(crate) fn persist(&mut self) {
        let latest_clone = self.disk.drain_syncing_records(|record| self.out.persist(record));
        if latest_clone >= self.last_awaited_clone + MAX_CLONES {
            self.last_awaited_clone = latest_clone;
            self.await_disk(SyncPurpose::Clone(latest_clone));
        }
    }

    /// Sends this node a message that arrives once all its records so far are durable.
    fn await_disk(&mut self, sync: SyncPurpose) {
        self.pending_syncs.push_back(sync);
        let nth = self.completed_syncs + self.pending_syncs.len() as u64;
        self.out.send(NodeId(self.id as u32), Message::Synced { life: self.incarnation, nth });
    }

    /// Returns the library's number for its oldest sync up to the `nth` one of this life. [`Message::Synced`]
    /// may be late, repeated or from an earlier life, and the library sees none of that.
    pub(crate) fn next_synced(&mut self, life: u64, nth: u64) -> Option<u64> {
        while life == self.incarnation && self.completed_syncs < nth {
            let sync = self.pending_syncs.pop_front()?;
            self.completed_syncs += 1;
            match sync {
                SyncPurpose::Library(number) => return Some(number),
                SyncPurpose::Clone(number) => self.disk.forget_clones_before(number),
            }
        }
        None
    }

    pub(crate) fn answer(&mut self, to: Caller, response: Response) {
        self.persist();
        self.out.reply(to, response);
    }

    /// Reports an event behind the records that led to it.
    pub(crate) fn note(&mut self, event: Event) {
        self.persist();
        self.out.note(event);
    }

    /// Fails the run with this property.
    pub(crate) fn violate(&mut self, property: &'static str, message: fmt::Arguments<'_>) {
        self.note(Event::Violated(Violation::new(property, format!("n{} {message}", self.id))));
    }
}

impl fmt::Debug for Io {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Io of n{}", self.id)
    }
}
