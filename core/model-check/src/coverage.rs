//! [`Coverage`] counts what a search has exercised, so that a report claims no more than that.
use std::sync::{
    Arc, Mutex,
    atomic::{AtomicBool, AtomicU8, Ordering::Relaxed},
};

use synod_protocol::Node;

use crate::{Cluster, threads::lock};

/// The counts of a search beyond those of its states.
#[derive(Debug, Default)]
pub struct Coverage {
    calls_made: Vec<AtomicU8>,
    pub(crate) has_endless_walk: AtomicBool,
    has_tried_recovery: AtomicBool,
    has_left_nodes_down: AtomicBool,
    undecided: Mutex<Option<String>>,
}

impl Coverage {
    pub(crate) fn new(clients: usize) -> Self {
        Coverage { calls_made: (0..clients).map(|_| AtomicU8::new(0)).collect(), ..Coverage::default() }
    }

    pub(crate) fn note_call(&self, client: u8, number: u8) {
        let max_calls = &self.calls_made[usize::from(client)];
        // Reading first keeps the threads from contending for the cache line.
        if max_calls.load(Relaxed) < number {
            max_calls.fetch_max(number, Relaxed);
        }
    }

    pub(crate) fn note_recovery(&self, nodes_down: usize) {
        let flag = if nodes_down == 0 { &self.has_tried_recovery } else { &self.has_left_nodes_down };
        flag.store(true, Relaxed);
    }

    /// Keeps the least of the reasons, so that the order in which threads report them does not matter.
    pub(crate) fn note_undecided(&self, why: String) {
        let mut undecided = lock(&self.undecided);
        if undecided.as_ref().is_none_or(|other| why < *other) {
            *undecided = Some(why);
        }
    }

    /// Returns why the checker of histories reached no verdict on one of them, if that happened.
    pub fn undecided(&self) -> Option<String> {
        lock(&self.undecided).clone()
    }

    /// Returns the most calls that the client with this index made on any path.
    pub fn calls_made(&self, client: usize) -> usize {
        self.calls_made[client].load(Relaxed).into()
    }

    /// Returns whether a check of recovery has met a path on which the messages seem never to stop.
    pub fn has_endless_walk(&self) -> bool {
        self.has_endless_walk.load(Relaxed)
    }

    /// Returns whether recovery was tried from a state in which all nodes are up.
    pub fn has_tried_recovery(&self) -> bool {
        self.has_tried_recovery.load(Relaxed)
    }

    /// Returns whether recovery was tried from a state in which a node is down.
    pub fn has_left_nodes_down(&self) -> bool {
        self.has_left_nodes_down.load(Relaxed)
    }
}

impl<N: Node, W> Cluster<N, W> {
    /// Returns the counts that a search updates. They outlive the cluster, which a search consumes.
    #[doc(hidden)]
    pub fn coverage(&self) -> Arc<Coverage> {
        self.coverage.clone()
    }
}
