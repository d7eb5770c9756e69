//! Encodes which random decision of a run a [`Draw`] in a replay file stands for.
//!
//! The file format identifies a decision by its kind (`Site`), such as a packet's delay, and by three
//! numbers:
//!
//! | decision about | `a` | `b` | `k` |
//! |---|---|---|---|
//! | a message | sender | receiver | index of the packet |
//! | a request or an answer | client, with flag bits | call number | index of the packet |
//! | a timer, fsync, crash or clock offset | node | incarnation | index of the decision |
//! | a clock's drift | node | 0 | 0 |
//! | a client's pause | client | call number | index of the pause |
use synod_protocol::{ClientId, NodeId};

use crate::Site;
use crate::deviations::Draw;

/// This bit of `a` marks a packet of a client. It is above all numbers of nodes.
const CLIENT: u64 = 1 << 32;
/// This bit of `a` says that a packet of a client is an answer, and not a request.
const ANSWER: u64 = 1 << 33;

/// Tells the draws of one [`Site`] apart. Each `index` counts from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DrawId {
    a: u64,
    b: u64,
    k: u64,
}

/// A sequence of packets that are counted together. The fields are the numbers of nodes, clients and calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Route {
    Message { from: u64, to: u64 },
    Request { client: u64, call: u64 },
    Answer { client: u64, call: u64 },
}

impl DrawId {
    pub(crate) fn of_packet(route: Route, index: u64) -> DrawId {
        match route {
            Route::Message { from, to } => DrawId { a: from, b: to, k: index },
            Route::Request { client, call } => DrawId { a: CLIENT | client, b: call, k: index },
            Route::Answer { client, call } => DrawId { a: ANSWER | CLIENT | client, b: call, k: index },
        }
    }

    /// Names a timer, an fsync, a draw of a crash, or the offset of a clock.
    pub(crate) fn of_node(node: NodeId, incarnation: u64, index: u64) -> DrawId {
        DrawId { a: node.0.into(), b: incarnation, k: index }
    }

    /// Names the drift of a clock, which belongs to no incarnation.
    pub(crate) fn of_drift(node: NodeId) -> DrawId {
        DrawId { a: node.0.into(), b: 0, k: 0 }
    }

    /// Names a pause of a client. The first one is its think time before the call.
    pub(crate) fn of_pause(client: ClientId, call: u64, index: u64) -> DrawId {
        DrawId { a: client.0.into(), b: call, k: index }
    }
}

impl Draw {
    pub(crate) fn new(site: Site, DrawId { a, b, k }: DrawId, value: i64) -> Draw {
        Draw { site, a, b, k, value }
    }

    pub(crate) fn id(&self) -> DrawId {
        DrawId { a: self.a, b: self.b, k: self.k }
    }

    pub(crate) fn is_drift(&self) -> bool {
        self.site == Site::Clock && self.b == 0
    }

    /// Returns the route of a packet's draw.
    pub(crate) fn route(&self) -> Route {
        let Draw { a, b, .. } = *self;
        if a & CLIENT == 0 {
            Route::Message { from: a, to: b }
        } else if a & ANSWER == 0 {
            Route::Request { client: a ^ CLIENT, call: b }
        } else {
            Route::Answer { client: a ^ CLIENT ^ ANSWER, call: b }
        }
    }

    /// Returns the draw after one call was given to another client, or another number. Draws of other calls
    /// stay as they are.
    pub(crate) fn with_call_renamed(
        self,
        (client, call): (ClientId, u64),
        (new_client, new_call): (ClientId, u64),
    ) -> Draw {
        let possible_flags: &[u64] =
            if self.site == Site::Client { &[0] } else { &[CLIENT, CLIENT | ANSWER] };
        match possible_flags.iter().find(|flags| self.a == *flags | u64::from(client.0) && self.b == call) {
            Some(flags) => Draw { a: flags | u64::from(new_client.0), b: new_call, ..self },
            None => self,
        }
    }
}
