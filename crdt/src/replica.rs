//! A server with a replica of a document. An update takes effect locally at once, and reaches the other
//! replicas later.
//!
//! There are three modes of [`Replication`]. All give causal consistency: a replica never has an update
//! without those that its author had seen. So a version vector describes which updates a replica has.
//!
//! | | what is sent | what is remembered for it |
//! |---|---|---|
//! | `State` | the whole document | what each member has acknowledged |
//! | `Delta` | what was joined since the member's last acknowledgement | also the latest deltas |
//! | `Op` | each update, once | each update until every member has it, on disk |
//!
//! `intervals.rs` is the anti-entropy of Almeida, Shoker, Baquero, *Delta State Replicated Data Types*, 2018;
//! whole states are the case in which no deltas are kept. `operations.rs` delivers updates in causal order.
use alloc::{collections::BTreeMap, format, string::String, sync::Arc, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Data, Durable, Effects, Message, Node, NodeId, Stable, macros::Event,
};
use synod_vector_clock::{CausalMessage, ProcessId, VersionVector};

use crate::{CrdtError, Lattice};

mod intervals;
mod operations;
mod watch;
mod history;

pub use history::History;
use intervals::Intervals;
use operations::Operations;
pub use watch::{Watch, converge};

/// A state that can be replicated by messages, the changes that clients make to it, and what they read of it.
pub trait Document: Lattice + Data {
    /// An edit that a client can ask for.
    type Change: Data;
    /// The content that a client sees, without the metadata for merging.
    type Reading: Data;

    /// Makes the change as this replica, and returns its delta.
    ///
    /// # Errors
    /// Fails if the change is not possible, and leaves the document unchanged.
    fn carry_out(&mut self, replica: ProcessId, change: &Self::Change) -> Result<Self, CrdtError>;

    /// Returns the delta of a change without applying it. The default clones the document for each change.
    ///
    /// # Errors
    /// If the change cannot be made.
    fn prepare(&self, replica: ProcessId, change: &Self::Change) -> Result<Self, CrdtError> {
        self.clone().carry_out(replica, change)
    }

    /// Returns the part of `other` that is new here: joining it has the same effect as joining `other`. A
    /// replica keeps and relays only that part. The default is [`Lattice::new_part_of`].
    fn news_in(&self, other: &Self) -> Self {
        Lattice::new_part_of(self, other)
    }

    /// Returns the visible content. Replicas with the same updates return the same.
    fn read(&self) -> Self::Reading;
}

/// How updates reach the other replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Replication {
    /// State-based: a replica sends the whole document.
    State,
    /// Delta-state: a replica sends what it has joined since the receiver's last acknowledgement.
    Delta,
    /// Operation-based: a replica sends single updates, which are delivered in causal order.
    Op,
}

/// The settings of a replica. All members must have the same ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// All replicas, this one included.
    pub members: Vec<NodeId>,
    /// Whether replicas exchange states, deltas or operations.
    pub replication: Replication,
    /// How often a replica sends what others may lack.
    pub exchange_interval: Duration,
    /// How many deltas a replica keeps, and how many operations may wait for earlier ones.
    pub most_kept: usize,
}

impl Config {
    /// Uses delta-state replication, with an exchange every 50 ms.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Config {
        Config {
            members: members.into_iter().collect(),
            replication: Replication::Delta,
            exchange_interval: Duration::from_millis(50),
            most_kept: 256,
        }
    }

    /// # Errors
    /// Describes the invalid setting.
    pub fn validate(&self) -> Result<(), String> {
        if self.members.is_empty() {
            return Err("there must be at least one member".into());
        }
        for (index, member) in self.members.iter().enumerate() {
            if self.members[..index].contains(member) {
                return Err(format!("{member} is listed twice"));
            }
        }

        if self.exchange_interval.is_zero() {
            return Err("exchange_interval must be above 0".into());
        }
        if self.most_kept == 0 {
            return Err("most_kept must be at least 1".into());
        }
        Ok(())
    }
}

/// Part of a document, or all of it, with the updates that are in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(deserialize = "T: Serialize + Deserialize<'de>"))]
pub struct Known<T> {
    /// For each replica, the number of its latest update that is included.
    pub updates: VersionVector,
    /// The content: a whole state, or a delta. Deserializing refuses data in an unknown field, because
    /// `updates` would still claim it.
    #[serde(deserialize_with = "crate::deserialize_strictly")]
    pub document: T,
}

impl<T: Lattice> Known<T> {
    fn join(&mut self, other: &Known<T>) {
        self.updates.join(&other.updates);
        self.document.join(&other.document);
    }
}

/// One update, with a version vector of those that come before it. The log and all messages share its delta,
/// because an update may be resent many times.
pub type Update<T> = CausalMessage<Arc<T>>;

/// The durable state of a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(deserialize = "T: Serialize + Deserialize<'de>"))]
pub struct Persistent<T> {
    /// The whole document, with the updates that are in it.
    pub known: Known<T>,
    /// Counts the joins, so that others can acknowledge a state by its number.
    pub version: u64,
    /// Updates that some member may lack, in the order in which they were delivered: each after its causes.
    /// Only with [`Replication::Op`].
    pub log: Vec<Update<T>>,
    /// The latest change that each client has made at this replica, so that a retry counts once.
    #[serde(default)]
    pub calls: BTreeMap<ClientId, Call>,
}

/// A client's call, and the update that it became.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Call {
    /// The number of the call among its client's.
    pub number: u64,
    /// The number of the update among the replica's own.
    pub update: u64,
}

/// One atomic change of [`Persistent`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(deserialize = "T: Serialize + Deserialize<'de>"))]
pub enum Record<T> {
    /// Something new was joined.
    Joined(Known<T>),
    /// These updates were delivered, in this order.
    Delivered(Vec<Update<T>>),
    /// All members have these updates, so the log can drop them.
    Forgotten(VersionVector),
    /// The next record has the update of this call.
    Called(ClientId, Call),
}

impl<T: Document> Durable for Persistent<T> {
    type Record = Record<T>;

    fn apply(&mut self, record: &Record<T>) {
        match record {
            Record::Joined(part) => {
                self.known.join(part);
                self.version += 1;
            }
            Record::Delivered(updates) => {
                for update in updates {
                    self.known.updates.join(&update.clock);
                    self.known.document.join(&update.body);
                    self.log.push(update.clone());
                }
            }
            Record::Forgotten(stable) => self.log.retain(|update| !stable.contains(update.dot())),
            Record::Called(client, call) => {
                self.calls.insert(*client, *call);
            }
        }
    }
}

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(deserialize = "T: Serialize + Deserialize<'de>"))]
pub enum CrdtMessage<T> {
    /// A delta-interval: everything that the sender joined between the version that the receiver has
    /// acknowledged and `up_to`. An empty interval, which ends at the acknowledged version, probes whether an
    /// unresponsive member is back.
    Interval {
        /// The sender's [version](Persistent::version) at the end of the interval.
        up_to: u64,
        /// The join of the interval's deltas, or the whole state.
        part: Arc<Known<T>>,
    },
    /// The interval up to this version was joined.
    ///
    /// Only the version identifies the interval, and a delayed acknowledgement is still true. An interval is
    /// sent after its version is durable, so no crash gives that number to another state. The acknowledgement
    /// is sent after the join is durable. A replica does not survive a lost disk: it would reuse its versions
    /// and dots, and others would rely on updates that it no longer has.
    Joined {
        /// Echoes the version of the interval.
        up_to: u64,
    },
    /// Updates that the receiver may lack.
    Updates(#[serde(deserialize_with = "crate::strict::deserialize_each_strictly")] Vec<Update<T>>),
    /// The sender has these updates. This acknowledgement is cumulative, and belongs to no particular
    /// request. It is sent after the updates are durable, so a delayed copy is still valid as long as no disk
    /// is lost.
    Has(VersionVector),
}

// The derive would put other bounds on `T`.
impl<T: Document> Message for CrdtMessage<T> {
    const KINDS: &'static [&'static str] = &["Interval", "Joined", "Updates", "Has"];

    fn kind(&self) -> &'static str {
        match self {
            CrdtMessage::Interval { .. } => "Interval",
            CrdtMessage::Joined { .. } => "Joined",
            CrdtMessage::Updates(_) => "Updates",
            CrdtMessage::Has(_) => "Has",
        }
    }
}

/// A client's request. The replica answers it without asking any other.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Request<C> {
    /// Edits the document.
    Change(C),
    /// Asks for the local content, which may lack the latest updates of other replicas.
    Read,
}

/// The answer to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Response<R> {
    /// The change took effect here, and will everywhere.
    Changed,
    /// The current value at this replica.
    Reading(R),
    /// The change was not possible for this reason, and the document is as it was.
    Refused(String),
}

/// The actions are those of `DeltaSet.tla`. There is no spec of [`Replication::Op`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub enum CrdtEvent {
    /// A client changed the document here.
    #[event(action = "Change")]
    Changed {
        /// The number of this update among the replica's own.
        update: u64,
    },
    /// An interval from this member had new updates.
    #[event(action = "HandleInterval")]
    Learned {
        /// The sender of the message.
        from: NodeId,
    },
    /// Updates from this member were delivered, each after its causes.
    Delivered {
        /// The sender of the message.
        from: NodeId,
    },
    /// A message from this member was refused.
    Refused {
        /// The sender of the message.
        from: NodeId,
        /// What was wrong with the message.
        why: String,
    },
}

/// A replica's timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// Fires after [`Config::exchange_interval`], to send what other members may lack.
    Exchange,
}

/// The part of a replica's state that is shown in traces and to observers: the updates that it has.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// For each replica, the number of its latest update that is included.
    pub updates: VersionVector,
}

/// A server with a copy of the document.
///
/// Only the server that has made a change knows its call, so a client must retry it there. The server relies
/// on its disk: starting from an older copy, it would number its updates again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica<T: Document> {
    id: NodeId,
    config: Config,
    disk: Stable<Persistent<T>>,
    exchange: Exchange<T>,
}

/// A replica's volatile state about the other members.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Exchange<T> {
    Intervals(Intervals<T>),
    Operations(Operations<T>),
}

impl<T: Document> Replica<T> {
    /// Returns the local document, with the updates that are in it.
    pub fn known(&self) -> &Known<T> {
        &self.disk.known
    }

    /// Applies a client's change locally, and replicates it.
    ///
    /// Spec: DeltaSet!Change
    fn change(&mut self, from: Caller, change: &T::Change, out: &mut Effects<Self>) -> Result<(), CrdtError> {
        let own = process(self.id);
        let dot = self.disk.known.updates.next(own)?;
        // The document itself changes when the record is written.
        let delta = self.disk.known.document.prepare(own, change)?;
        let called = Record::Called(from.client, Call { number: from.number, update: dot.counter });

        match &mut self.exchange {
            Exchange::Intervals(_) => {
                self.disk.write(called, out);
                out.note(CrdtEvent::Changed { update: dot.counter });
                self.join_own(dot, delta, out);
            }
            Exchange::Operations(operations) => {
                // This fails if the update's dot is already in use: another replica has the same ID, or this
                // one has lost its state.
                let update = operations.buffer.send(own, Arc::new(delta))?;
                self.disk.write(called, out);
                out.note(CrdtEvent::Changed { update: dot.counter });
                self.deliver_own(&update, out);
            }
        }
        Ok(())
    }

    /// Returns how many updates of others wait for earlier ones.
    pub fn waiting(&self) -> usize {
        match &self.exchange {
            Exchange::Intervals(_) => 0,
            Exchange::Operations(operations) => operations.buffer.waiting(),
        }
    }

    /// Returns how many updates this replica knows to exist, and lacks. The true lag may be higher, because a
    /// replica that hears nothing knows of nothing. It is 0 except with [`Replication::Op`], since a state or
    /// an interval brings all the updates that it names. The time depends only on the number of members.
    pub fn lag(&self) -> u64 {
        match &self.exchange {
            Exchange::Intervals(_) => 0,
            Exchange::Operations(operations) => operations.lag(),
        }
    }

    fn others(&self) -> Vec<NodeId> {
        let mut others = self.config.members.clone();
        others.retain(|member| *member != self.id);
        others
    }

    /// Returns whether some member may lack an update that is here.
    pub fn owes(&self) -> bool {
        let mut others = self.config.members.iter().filter(|member| **member != self.id);
        match &self.exchange {
            Exchange::Intervals(intervals) => {
                others.any(|member| intervals.acknowledged(*member) < self.disk.version)
            }
            // The log keeps an update until every member has acknowledged it.
            Exchange::Operations(_) => others.next().is_some() && !self.disk.log.is_empty(),
        }
    }
}

/// Returns the ID under which a replica makes updates.
fn process(node: NodeId) -> ProcessId {
    ProcessId(node.0.into())
}

impl<T: Document> Node for Replica<T> {
    type Config = Config;
    type Message = CrdtMessage<T>;
    type Timer = Timer;
    type Request = Request<T::Change>;
    type Response = Response<T::Reading>;
    type Event = CrdtEvent;
    type Record = Record<T>;
    type Durable = Persistent<T>;
    type View = View;

    const SHARES_SESSIONS: bool = false;

    /// Spec: DeltaSet!Restart
    fn boot(id: NodeId, config: &Config, mut disk: Persistent<T>, out: &mut Effects<Self>) -> Self {
        // No update has left this replica before it was durable.
        disk.known.document.resume(process(id));
        let exchange = match config.replication {
            Replication::State | Replication::Delta => Exchange::Intervals(Intervals::default()),
            Replication::Op => Exchange::Operations(Operations::new(config, &disk.known.updates)),
        };

        // A crash may keep the record of a call and lose its update, whose number the next change will get.
        let made = disk.known.updates.get(process(id));
        let unmade = disk.calls.iter().find(|(_, call)| call.update > made).map(|(client, _)| *client);
        let mut disk = Stable::recovered(disk);
        if let Some(client) = unmade {
            let earlier = Call { number: disk.calls[&client].number.saturating_sub(1), update: 0 };
            disk.write(Record::Called(client, earlier), out);
        }

        out.set_timer(Timer::Exchange, config.exchange_interval..config.exchange_interval * 2);
        Replica { id, config: config.clone(), disk, exchange }
    }

    fn on_message(&mut self, from: NodeId, message: &CrdtMessage<T>, out: &mut Effects<Self>) {
        match message {
            CrdtMessage::Interval { up_to, part } => self.on_interval(from, *up_to, part, out),
            CrdtMessage::Joined { up_to } => self.on_joined(from, *up_to),
            CrdtMessage::Updates(updates) => self.on_updates(from, updates, out),
            CrdtMessage::Has(updates) => self.on_has(from, updates, out),
        }
    }

    fn on_timer(&mut self, Timer::Exchange: Timer, out: &mut Effects<Self>) {
        match self.exchange {
            Exchange::Intervals(_) => self.send_intervals(out),
            Exchange::Operations(_) => self.send_updates(out),
        }
        let interval = self.config.exchange_interval;
        out.set_timer(Timer::Exchange, interval..interval * 2);
    }

    fn on_request(&mut self, from: Caller, request: &Request<T::Change>, out: &mut Effects<Self>) {
        let change = match request {
            Request::Read => return out.reply(from, Response::Reading(self.disk.known.document.read())),
            Request::Change(change) => change,
        };
        match self.disk.calls.get(&from.client) {
            Some(call) if call.number == from.number && call.update > 0 => {
                return out.reply(from, Response::Changed);
            }
            // The client has made a later call, so it no longer waits for this one, which must not run now.
            Some(call) if call.number >= from.number => return,
            _ => {}
        }

        match self.change(from, change, out) {
            Ok(()) => out.reply(from, Response::Changed),
            Err(why) => out.reply(from, Response::Refused(format!("{why}"))),
        }
    }

    fn view(&self) -> View {
        View { updates: self.disk.known.updates.clone() }
    }
}
