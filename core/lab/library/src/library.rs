//! The traits that an adapter implements.
//!
//! An adapter is the user's type that connects a library to the simulator.
use std::{any::Any, collections::BTreeMap};

use crate::{Io, service::AnyService};

/// One life of one node of a sans-IO library. Nodes are numbered from 1.
///
/// A crash drops the value, and the next life boots from the [`Disk`](crate::Disk). Equal inputs must lead to
/// equal outputs, so take random numbers from [`Boot::seed`](crate::Boot::seed) or [`Io::random`], and the
/// time from [`Io::elapsed`]. A panic fails the test.
#[allow(unused_variables, reason = "the documentation shows the names")]
pub trait Library: Send + 'static {
    /// Handles a message of another node. Messages may be lost, repeated and reordered, unless the cluster
    /// has [`tcp`](crate::Cluster::tcp) links. They are never corrupted.
    fn receive(&mut self, from: u64, message: &[u8], io: &mut Io);

    /// Advances the library's clock by one [tick](crate::Cluster::tick_every).
    fn tick(&mut self, io: &mut Io);

    /// Hands over what the library has queued: writes, messages and decided entries. Synod calls this after
    /// the boot and after each input. In seeds with `batch_inputs = 1`, the inputs of a few milliseconds come
    /// before one flush, as in a server that drains its queue first.
    fn flush(&mut self, io: &mut Io) {}

    /// Reports that the [`Io::sync_in_background`] with this number is complete. Syncs complete once each, in
    /// their order.
    fn synced(&mut self, number: u64, io: &mut Io) {}

    /// Reports that the [`tcp`](crate::Cluster::tcp) connection to this peer broke and is back. Messages may
    /// have been lost.
    fn reconnected(&mut self, peer: u64, io: &mut Io) {}

    /// Does what an operator does now and then, such as a compaction.
    /// [`Cluster::chore`](crate::Cluster::chore) names the chores.
    fn chore(&mut self, name: &str, io: &mut Io) {}
}

/// A replicated log. The adapter passes decided entries to [`Io::apply`], and Synod runs a key–value store
/// with sessions on them.
#[allow(unused_variables, reason = "the documentation shows the names")]
pub trait Log: Library {
    /// Asks the library to replicate an entry, which is never empty. The library may drop it, because clients
    /// try again, or [redirect](Io::redirect) its client.
    fn propose(&mut self, entry: Vec<u8>, io: &mut Io);

    /// Begins a read that bypasses the log, and that the adapter ends with [`Io::may_read`]. If this returns
    /// `false`, the read is proposed like a write.
    fn read(&mut self, ticket: &[u8], io: &mut Io) -> bool {
        false
    }

    /// Says whether this node believes that it leads. Faults prefer leaders, and reads of a leader must be
    /// confirmed by a majority.
    fn leads(&self) -> bool {
        false
    }

    /// Returns the node's term, view or ballot. With it, Synod checks Election Safety: no two nodes ever
    /// [lead](Log::leads) one term.
    fn term(&self) -> Option<u64> {
        None
    }

    /// Returns the library's decided (or commit) index, which must not fall within one life.
    fn decided(&self) -> Option<u64> {
        None
    }
}

/// A membership protocol or failure detector.
pub trait Membership: Library {
    /// Returns the nodes that this node believes to be alive, in any order. The node itself may be left out.
    fn members(&self) -> Vec<u64>;
}

/// A replicated data type, whose replicas take edits without coordination.
pub trait DataType: Library {
    /// Makes one local edit. `draw` is a random number that chooses which. [`value`](DataType::value) must
    /// show the edit when this returns, before any flush.
    fn edit(&mut self, draw: u64, io: &mut Io);

    /// Returns the value as text. Equal values must give equal texts, so sort what has no order.
    fn value(&self) -> String;

    /// Returns counters that tell which edits the state includes, such as the library's version vector. An
    /// edit raises a counter, and a replica that includes the edit has at least that count. A missing counter
    /// is 0, so a set that only grows can map each element to 1.
    ///
    /// Once all nodes are healed, each must include every edit that a client saw acknowledged. This leaves
    /// out edits that raise no counter, and runs in which a damaged disk ends a node. By default there are no
    /// counters, and a sweep fails as inconclusive unless its cluster
    /// [may lose edits](crate::Cluster::may_lose_edits).
    fn version(&self) -> BTreeMap<u64, u64> {
        BTreeMap::new()
    }
}

/// A running library, by what it offers to clients.
pub(crate) enum AnyAdapter {
    Log(Box<dyn AnyLog>),
    Service(Box<dyn AnyService>),
    Membership(Box<dyn AnyMembership>),
    DataType(Box<dyn AnyDataType>),
}

// These traits let a test's invariants get the adapter's own type back.
pub(crate) trait AnyLog: Log + Any {}
impl<L: Log> AnyLog for L {}
pub(crate) trait AnyMembership: Membership + Any {}
impl<L: Membership> AnyMembership for L {}
pub(crate) trait AnyDataType: DataType + Any {}
impl<L: DataType> AnyDataType for L {}

/// The variants of [`AnyAdapter`], for the time before a node boots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LibraryKind {
    Log,
    Service,
    Membership,
    DataType,
}

impl AnyAdapter {
    pub(crate) fn library(&mut self) -> &mut dyn Library {
        match self {
            AnyAdapter::Log(log) => &mut **log,
            AnyAdapter::Service(service) => &mut **service,
            AnyAdapter::Membership(membership) => &mut **membership,
            AnyAdapter::DataType(data_type) => &mut **data_type,
        }
    }

    pub(crate) fn as_any(&self) -> &dyn Any {
        match self {
            AnyAdapter::Log(log) => &**log,
            AnyAdapter::Service(service) => &**service,
            AnyAdapter::Membership(membership) => &**membership,
            AnyAdapter::DataType(data_type) => &**data_type,
        }
    }

    /// Says whether the node leads, and in which term it is.
    pub(crate) fn leadership(&self) -> (bool, Option<u64>) {
        match self {
            AnyAdapter::Log(log) => (log.leads(), log.term()),
            AnyAdapter::Service(service) => service.leadership(),
            AnyAdapter::Membership(_) | AnyAdapter::DataType(_) => (false, None),
        }
    }
}
