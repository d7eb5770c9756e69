//! The adapter between a library and Synod. Replace `GrowOnlySet` by the library that you want to test.
//!
//! This one is a replicated data type. For a replicated log, implement `Log` in place of `DataType`, and for
//! a failure detector `Membership`. Synod's docs/your-library.md explains all three.
use std::collections::{BTreeMap, BTreeSet};

use synod::library::{Boot, Cluster, DataType, Disk, Io, Library};

/// The library under test. It knows nothing of Synod.
#[derive(Clone, Default)]
struct GrowOnlySet(BTreeSet<u32>);

/// One node, from a boot to the next crash.
struct Node {
    set: GrowOnlySet,
    disk: Disk,
    peers: Vec<u64>,
    resends: bool,
}

/// Describes the test. Each seed draws one value of each setting.
pub fn cluster() -> Cluster {
    Cluster::data_type("grow-only-set", boot)
        .setting("resend", [1])
        .label(|message| format!("{:?}", decoded(message)))
}

/// Starts a node, at first and after each crash.
fn boot(boot: &Boot) -> Node {
    let set = boot.disk.saved().unwrap_or_default();
    Node { set, disk: boot.disk.clone(), peers: boot.peers(), resends: boot.is_on("resend") }
}

impl Library for Node {
    fn receive(&mut self, _from: u64, message: &[u8], _: &mut Io) {
        self.set.0.extend(decoded(message));
    }

    /// Messages get lost, so each tick sends the whole set to a random peer.
    fn tick(&mut self, io: &mut Io) {
        if self.resends {
            let peer = self.peers[io.random() as usize % self.peers.len()];
            io.send(peer, "Set", Vec::from_iter(self.set.0.iter().flat_map(|it| it.to_le_bytes())));
        }
    }
}

impl DataType for Node {
    fn edit(&mut self, draw: u64, io: &mut Io) {
        let element = draw as u32;
        self.set.0.insert(element);
        self.disk.save(&self.set);
        self.disk.sync();
        for peer in &self.peers {
            io.send(*peer, "Add", element.to_le_bytes());
        }
    }

    fn value(&self) -> String {
        format!("{:?}", self.set.0)
    }

    /// Tells Synod which edits this replica includes, so that it finds lost ones. Most libraries have a
    /// version vector for this.
    fn version(&self) -> BTreeMap<u64, u64> {
        self.set.0.iter().map(|element| (u64::from(*element), 1)).collect()
    }
}

fn decoded(message: &[u8]) -> Vec<u32> {
    message.as_chunks().0.iter().map(|bytes| u32::from_le_bytes(*bytes)).collect()
}
