//! The options of random asynchronous runs, and `random_walk`, the simplest way to generate one.
//!
//! An asynchronous run delivers messages, fires timers and crashes nodes in any order, regardless of
//! realistic delays.
use std::collections::BTreeSet;

use synod_protocol::{ClientId, Node, NodeId, Observer};

use super::seeds::Purpose;
use super::{Action, UntimedCluster, WalkSegment, Walker};
use crate::{Draws, ReuseResponse};

/// What a drawn run needs to know about an algorithm: its clients, its requests and its special nodes.
pub struct WalkOptions<'a, N: Node> {
    /// The clients c1 up to this number make calls.
    pub clients: u32,
    /// The nodes that never crash. All others may crash, lose unsynced records, and restart.
    pub spared: &'a BTreeSet<NodeId>,
    /// Generates a client's n-th request.
    pub request: &'a dyn Fn(ClientId, u64, &mut Draws) -> N::Request,
    /// Selects the preferred targets, such as leaders. Clients call them more often than other nodes.
    pub is_favourite: &'a dyn Fn(&N) -> bool,
}

/// Makes one random walk, up to its first violation, and returns the actions that happened. No node loses its
/// disk. `reuse_response` inserts an earlier call's response into a new request.
pub fn random_walk<N: Node, O: Observer<N>>(
    cluster: &mut UntimedCluster<N, O>,
    seed: u64,
    options: &WalkOptions<'_, N>,
    reuse_response: Option<ReuseResponse<N>>,
) -> Vec<Action<N>> {
    // Each segment is a stretch of the walk with its own probabilities for calls, timers and faults.
    // A blind walk gets no guidance from coverage: its segments depend only on the seed's random stream for
    // walks.
    let segments = WalkSegment::blind_walk(&mut Purpose::Walk.draws(seed));
    let lost_disks = None;
    Walker::default().walk(cluster, &segments, options, reuse_response, lost_disks)
}
