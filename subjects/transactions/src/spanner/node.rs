//! One server: its state, its changes of role, and dispatch.
use alloc::{collections::BTreeMap, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, Durable, Effects, Node, NodeId, Shared, Stable};

use super::{
    Config, Group, GroupId, Record, Request, Response, Snapshot, SpannerEvent, SpannerMessage, Timestamp,
    TxnId, driver::Run, locks::Active, recovery::Inherited,
};

/// A server. It drives the calls that clients make at it, and is a replica of one group.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Spanner {
    pub(super) id: NodeId,
    pub(super) config: Shared<Config>,
    /// On a leader, this includes records that are not durable yet. Outputs wait for them.
    pub(super) group: Stable<Group>,
    pub(super) leads: bool,
    /// The leader's lock table: the transactions that have not prepared.
    pub(super) active: BTreeMap<TxnId, Active>,
    /// The reads that wait until their timestamp is safe.
    pub(super) snapshots: BTreeMap<TxnId, Snapshot>,
    pub(super) inherited: Inherited,

    /// The call of each client that this server drives.
    pub(super) runs: BTreeMap<ClientId, Run>,
    /// How often this server has booted. With `serial`, which counts attempts since the boot, it makes each
    /// `TxnId` unique.
    pub(super) life: u64,
    pub(super) serial: u64,
}

/// The timers of a server. One that does not lead its group handles only `Again`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The driver repeats its requests.
    Again(ClientId),
    /// The driver of a transaction that has not prepared has been silent, or stuck, for too long.
    Abandon(TxnId),
    /// A participant repeats its vote.
    Vote(TxnId),
    /// The commit timestamp should have passed.
    CommitWait(TxnId),
}

/// The part of a server's state that traces record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The group of which the server is a replica.
    pub group: GroupId,
    /// Whether the server believes that it is the leader of that group.
    pub leads: bool,
    /// This replica's copy of [`Group::floor`].
    pub floor: Timestamp,
    /// How many attempts are prepared or in their commit wait here.
    pub prepared: usize,
    /// How many outcomes the group remembers, including aborts.
    pub ended: usize,
}

impl Node for Spanner {
    type Config = Config;
    type Message = SpannerMessage;
    type Timer = Timer;
    type Request = Request;
    type Response = Response;
    type Event = SpannerEvent;
    type Record = Record;
    type Durable = Group;
    type View = View;

    fn boot(id: NodeId, config: &Config, durable: Group, out: &mut Effects<Self>) -> Self {
        let mut group = Stable::recovered(durable);
        group.write(Record::Booted, out);
        let (active, snapshots, runs) = Default::default();
        let config = Shared::new(config.clone());
        let incarnation = group.boots;
        let mut server = Spanner {
            id,
            config,
            group,
            leads: false,
            active,
            snapshots,
            inherited: Inherited::default(),
            runs,
            life: incarnation,
            serial: 0,
        };
        // A group of one needs no election.
        if server.config.members(server.own_group()).len() == 1 {
            server.lead(out);
        }
        server
    }

    fn clock_bound(config: &Config) -> Option<Duration> {
        Some(config.uncertainty)
    }

    fn on_message(&mut self, from: NodeId, message: &SpannerMessage, out: &mut Effects<Self>) {
        let txn = message.txn();
        if !self.config.knows(from) || !self.config.knows(txn.driver) {
            return out.note(SpannerEvent::IgnoredNonsense { from });
        }

        match message {
            SpannerMessage::Values { lists, .. } | SpannerMessage::ValuesAt { lists, .. } => {
                self.on_values(txn, lists, out);
            }
            SpannerMessage::Uncertain { at, .. } => self.on_uncertain(txn, *at, out),
            SpannerMessage::ReadAt { read, .. } => self.on_read_at(txn, read, out),
            // This server may be the transaction's driver, a participant, or both.
            SpannerMessage::Outcome { at, .. } => {
                self.on_outcome_as_driver(txn, *at, out);
                self.on_outcome(txn, *at, out);
            }
            _ if !self.leads => {}
            SpannerMessage::Read { .. } | SpannerMessage::Commit { .. } if self.waits_until().is_some() => {}
            SpannerMessage::Read { age, keys, .. } => self.on_read(txn, *age, keys, out),
            SpannerMessage::Commit { part, .. } => self.on_commit(txn, part, out),
            SpannerMessage::Prepared { at, .. } => self.on_prepared(from, txn, *at, out),
            SpannerMessage::Abort { .. } => self.abort(txn, out),
            // A follower has a read above the floor. A record is written only if the floor really rises.
            SpannerMessage::RaiseFloor { at, .. } => self.raise_floor(*at, false, out),
        }

        self.wake_waiters(out);
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Again(client) => self.ask_again(client, out),
            _ if !self.leads => {}
            Timer::Abandon(txn) => self.on_abandon(txn, out),
            Timer::Vote(txn) => self.vote(txn, out),
            Timer::CommitWait(txn) => self.wait_out(txn, out),
        }
        self.wake_waiters(out);
    }

    fn on_request(&mut self, from: Caller, request: &Request, out: &mut Effects<Self>) {
        self.begin(from, request, out);
    }

    fn view(&self) -> View {
        let Group { floor, prepared, ended, .. } = &*self.group;
        View {
            group: self.own_group(),
            leads: self.leads,
            floor: *floor,
            prepared: prepared.len(),
            ended: ended.len(),
        }
    }
}

/// The interface for the replicated log of a group.
impl Spanner {
    /// Makes this server the leader. It must have learned all records that earlier leaders have committed or
    /// ever will.
    ///
    /// The read locks of the last leader are lost, so [`Part::reads`](super::Part::reads) are checked when a
    /// transaction commits.
    pub fn lead(&mut self, out: &mut Effects<Self>) {
        self.leads = true;
        self.inherit();
        self.compare_clock_with_inherited(out);
        for txn in self.group.prepared.keys().copied().collect::<Vec<_>>() {
            if self.has_committed(txn) {
                // Only the clock can show how much of the wait has passed under the last leader.
                self.begin_wait(txn, out);
            } else {
                self.vote(txn, out);
            }
        }
    }

    /// Makes a leader a follower that knows no record. Some of its records may never be committed, so it has
    /// to learn the log again.
    pub fn follow(&mut self) {
        self.leads = false;
        self.group = Stable::recovered(Group::default());
        self.active.clear();
        self.snapshots.clear();
    }

    /// Applies the next committed records at a follower.
    pub fn learn(&mut self, records: &[&Record], out: &mut Effects<Self>) {
        self.apply_committed(records);
        self.wake_waiters(out);
    }

    /// Works like [`learn`](Spanner::learn), for records that include the last ones of all earlier leaders.
    #[doc(hidden)]
    pub fn learn_from_new_leader(&mut self, records: &[&Record], out: &mut Effects<Self>) {
        self.apply_committed(records);
        self.inherit();
        self.wake_waiters(out);
    }

    fn apply_committed(&mut self, records: &[&Record]) {
        let mut group =
            core::mem::replace(&mut self.group, Stable::recovered(Group::default())).into_durable();
        for record in records {
            group.apply(record);
        }
        self.group = Stable::recovered(group);
    }
}

impl Spanner {
    /// Returns the settings that this server booted with.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns this replica's copy of the group's state. On a leader, it includes records that are not
    /// durable yet.
    pub fn group(&self) -> &Group {
        &self.group
    }

    /// Returns the group of which this server is a replica, which follows from its ID.
    pub fn own_group(&self) -> GroupId {
        self.config.group_of(self.id)
    }

    /// Returns whether this server acts as its group's leader. It may have been deposed without knowing.
    pub fn leads(&self) -> bool {
        self.leads
    }

    /// Lists the reads that wait until their timestamp is safe.
    pub fn snapshots(&self) -> impl Iterator<Item = (TxnId, &Snapshot)> {
        self.snapshots.iter().map(|(txn, read)| (*txn, read))
    }

    /// Any input may have freed a lock or made a timestamp safe.
    fn wake_waiters(&mut self, out: &mut Effects<Self>) {
        self.compare_clock_with_inherited(out);
        self.grant_locks(out);
        self.serve_snapshots(out);
    }

    /// Sends the message to all servers of the group.
    pub(super) fn tell(&self, group: GroupId, message: &SpannerMessage, out: &mut Effects<Self>) {
        for member in self.config.members(group) {
            out.send(member, message.clone());
        }
    }
}

impl AsRef<Spanner> for Spanner {
    fn as_ref(&self) -> &Spanner {
        self
    }
}
