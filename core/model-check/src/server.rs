//! One [`Server`] in a state of the model: the node if it is up, its disk and its timers.
use std::hash::{Hash, Hasher};

use synod_protocol::{Digest, Durable, Node, Shared};

/// The state of one server. Only its disk survives a crash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Server<N: Node> {
    node: Option<Up<N>>,
    /// The state built from the records that are certainly durable.
    pub(crate) disk: Shared<N::Durable>,
    /// Records written after those of the disk. They become durable when an output arrives that waited for
    /// them. A crash may lose the last of them.
    pub(crate) unsynced: Vec<N::Record>,
    /// How often the disk was replaced.
    pub(crate) wipes: u8,
    /// The armed timers, sorted.
    pub(crate) timers: Vec<N::Timer>,
}

/// A node with its cached digest, which is read more often than the node changes.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Up<N> {
    digest: u64,
    node: N,
}

impl<N: Node> Hash for Server<N> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.digest());
        self.disk.hash(state);
        self.unsynced.hash(state);
        self.timers.hash(state);
        if self.wipes > 0 {
            state.write_u8(self.wipes);
        }
    }
}

impl<N: Node> Server<N> {
    pub(crate) fn down(disk: Shared<N::Durable>, wipes: u8) -> Self {
        Server { node: None, disk, wipes, unsynced: Vec::new(), timers: Vec::new() }
    }

    pub(crate) fn node(&self) -> Option<&N> {
        self.node.as_ref().map(|up| &up.node)
    }

    pub(crate) fn is_up(&self) -> bool {
        self.node.is_some()
    }

    /// Returns the node's digest, or 0 if the node is down.
    pub(crate) fn digest(&self) -> u64 {
        self.node.as_ref().map_or(0, |up| up.digest)
    }

    pub(crate) fn set_node(&mut self, node: N) {
        let mut digest = Digest::new(1);
        node.hash(&mut digest);
        self.node = Some(Up { digest: digest.finish(), node });
    }

    pub(crate) fn arm(&mut self, timer: N::Timer) {
        if let Err(index) = self.timers.binary_search(&timer) {
            self.timers.insert(index, timer);
        }
    }

    pub(crate) fn disarm(&mut self, timer: &N::Timer) {
        if let Ok(index) = self.timers.binary_search(timer) {
            self.timers.remove(index);
        }
    }

    /// Makes the first `records` of the unsynced records durable.
    pub(crate) fn sync(&mut self, records: usize) {
        if records > 0 {
            let mut disk = N::Durable::clone(&self.disk);
            for record in self.unsynced.drain(..records) {
                disk.apply(&record);
            }
            self.disk = Shared::new(disk);
        }
    }
}
