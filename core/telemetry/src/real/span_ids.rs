//! The ids of a real node's spans, from which any node can derive the root of a trace.
//!
//! A `traceparent` names only the packet's span. If every packet were a child of the step that sent it, a
//! trace would grow two levels deeper with each hop, and a viewer would have no room for its names. So the id
//! of a packet contains that of its root:
//!
//! ```text
//!   root     30 random bits | 8 check bits | 26 zeros
//!   packet   the same 38 bits              | 7 bits of the sender | 19 bits of a counter
//! ```
//!
//! The check bits distinguish these ids from others in 255 of 256 cases.
use synod_protocol::NodeId;

use super::Context;
use crate::ids::mix;

const COUNTER_BITS: u32 = 19;
const PACKET_BITS: u32 = 7 + COUNTER_BITS;
const CHECK_MASK: u64 = 0xff << PACKET_BITS;

pub(super) struct SpanIds {
    node: u64,
    random_state: u64,
    packet_counter: u64,
}

impl SpanIds {
    pub(super) fn new(node: NodeId, seed: u64) -> SpanIds {
        SpanIds { node: u64::from(node.0 % 127 + 1), random_state: seed, packet_counter: seed }
    }

    pub(super) fn random(&mut self) -> u64 {
        self.random_state = self.random_state.wrapping_add(1);
        mix(self.random_state).max(1)
    }

    pub(super) fn root(&mut self, trace: u128) -> u64 {
        root_with_check_bits(trace, self.random() | 1 << 63)
    }

    /// Returns a new id for a packet's span. If `root` is `None`, the id encodes that the root is unknown.
    pub(super) fn packet(&mut self, trace: u128, root: Option<u64>) -> u64 {
        self.packet_counter = self.packet_counter.wrapping_add(1);
        let root = root.unwrap_or_else(|| self.root(trace) ^ CHECK_MASK);
        root | self.node << COUNTER_BITS | self.packet_counter & ((1 << COUNTER_BITS) - 1)
    }
}

/// Returns the root span of a packet, if its id encodes one.
pub(super) fn root_of(packet: Context) -> Option<u64> {
    Some(root_with_check_bits(packet.trace, packet.span))
        .filter(|root| root >> PACKET_BITS == packet.span >> PACKET_BITS)
}

/// Makes the id of a root from the first 30 bits.
fn root_with_check_bits(trace: u128, bits: u64) -> u64 {
    let random = bits >> (PACKET_BITS + 8) << (PACKET_BITS + 8);
    random | mix(random ^ trace as u64) & CHECK_MASK
}
