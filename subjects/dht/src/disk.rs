//! The durable state: the keys, and who holds them. A crash loses the pointers of the ring.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, Durable, NodeId};

use crate::{Key, Point, Span, Spans, Value, point_of};

/// A node keeps its share of the store, and the state of its handovers, over a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk {
    /// A member of the base has taken its first share of the circle.
    pub is_founded: bool,
    /// Whether a client has told the node to leave, and none has told it to join since.
    pub has_left: bool,
    /// The node serves the keys at these points, and no other node does.
    pub held: Spans,
    /// The written keys in `held`, indexed by point so that a span is one range.
    pub values: BTreeMap<Point, (Key, Value)>,
    /// The number of each client's last call that is known to have taken effect, here or at a node that sent
    /// a parcel.
    pub sessions: BTreeMap<ClientId, u64>,
    /// The unconfirmed parcel, with its receiver.
    pub outbox: Option<(NodeId, Parcel)>,
    /// How many parcels the node has made.
    pub given: u64,
    /// The number of the last parcel from each sender.
    pub taken: BTreeMap<NodeId, u64>,
}

/// A span on its way to another node, with all that is needed to serve it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Parcel {
    /// Each sender counts its parcels from 1, so that a receiver takes each once.
    pub number: u64,
    /// The points that the receiver serves once it has taken the parcel.
    pub span: Span,
    /// All keys in the span that have been written.
    pub values: Vec<(Key, Value)>,
    /// The sender's [`Disk::sessions`], so that a put which is retried after the move changes nothing.
    pub sessions: Vec<(ClientId, u64)>,
}

impl Parcel {
    pub(crate) fn is_well_formed(&self) -> bool {
        self.span.first <= self.span.last
            && self.values.iter().all(|(key, _)| self.span.contains(point_of(*key)))
    }
}

/// One atomic change of the [`Disk`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record {
    /// At its first boot, a member of the base takes the arc from its predecessor to itself.
    Founded(Spans),
    /// A client's write takes effect at the node that holds its key.
    Put {
        /// The call, which is remembered so that a retry changes nothing.
        caller: Caller,
        /// A key whose point this node holds.
        key: Key,
        /// Replaces any earlier value of the key.
        value: Value,
    },
    /// A client has told this node to leave the ring, or to join it again.
    Membership {
        /// The call, which is remembered so that a retry changes nothing.
        caller: Caller,
        /// This is true for a leave, and false for a join.
        has_left: bool,
    },
    /// The node stops serving the span, and moves its data to the outbox.
    Gave {
        /// The node's predecessor, or its heir if the node has left.
        to: NodeId,
        /// The points that no node serves until the receiver takes them.
        span: Span,
    },
    /// The node stores a parcel that it has not seen before, and begins to serve its span.
    Took {
        /// The previous holder, which is sent `Taken`.
        from: NodeId,
        /// The node merges these values and sessions into its own.
        parcel: Parcel,
    },
    /// The receiver has confirmed the parcel in the outbox.
    Delivered,
}

impl Disk {
    /// Returns `None` both for a key that was never written and for one that this node does not hold.
    pub fn value(&self, key: Key) -> Option<Value> {
        self.values.get(&point_of(key)).map(|(_, value)| *value)
    }

    /// Returns whether the call has taken effect, or its client has gone on to a later one.
    pub(crate) fn has_done(&self, caller: Caller) -> bool {
        self.sessions.get(&caller.client).is_some_and(|last| *last >= caller.number)
    }

    fn remember(&mut self, client: ClientId, number: u64) {
        let last = self.sessions.entry(client).or_default();
        *last = number.max(*last);
    }
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Founded(share) => (self.is_founded, self.held) = (true, share.clone()),
            Record::Put { caller, key, value } => {
                self.values.insert(point_of(*key), (*key, *value));
                self.remember(caller.client, caller.number);
            }
            Record::Membership { caller, has_left } => {
                self.has_left = *has_left;
                self.remember(caller.client, caller.number);
            }
            Record::Gave { to, span } => {
                self.held.remove(*span);
                self.given += 1;
                let values =
                    self.values.extract_if(span.first..=span.last, |_, _| true).map(|(_, it)| it).collect();
                let sessions = self.sessions.iter().map(|(client, last)| (*client, *last)).collect();
                self.outbox = Some((*to, Parcel { number: self.given, span: *span, values, sessions }));
            }
            Record::Took { from, parcel } => {
                self.held.insert(parcel.span);
                self.taken.insert(*from, parcel.number);
                self.values.extend(parcel.values.iter().map(|(key, value)| (point_of(*key), (*key, *value))));
                parcel.sessions.iter().for_each(|(client, last)| self.remember(*client, *last));
            }
            Record::Delivered => self.outbox = None,
        }
    }
}
