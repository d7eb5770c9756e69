//! A server with a replaced disk finds out when it has its keys again, so that the next disk can be replaced.
//!
//! Equal hash trees cannot tell that, because under steady writes they may never be equal. Instead, each peer
//! lists the keys that the two share. The server is done with a peer when each key of the first list has
//! arrived from it, or was equal in some list. The last list answers a request that has waited for the disk,
//! so the keys are durable by then.
//!
//! These are the messages of anti-entropy, so a peer need not know that it helps a new disk.
use alloc::{collections::BTreeSet, vec, vec::Vec};

use synod_protocol::{Data, Effects, NodeId};
use synod_quorum_hashing::hash;

use super::{Body, Dynamo, tree::Trees};
use crate::Key;

/// The progress of the copy from one peer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Refill {
    /// The keys that have yet to arrive; `None` before the peer's first list.
    missing: Option<BTreeSet<Key>>,
    /// Only a list that was asked for is answered with one, or two new disks would never stop.
    awaits_list: bool,
}

impl<V: Data> Dynamo<V> {
    /// Returns the peers that may have keys which this server lacks, or `None` if it has its first disk.
    #[doc(hidden)]
    pub fn refills_from(&self) -> Option<Vec<NodeId>> {
        (self.disks_replaced > 0).then(|| self.refills.keys().copied().collect())
    }

    /// A server lists all keys if it is told of a branch that its tree does not have.
    pub(super) fn ask_for_list(&mut self, peer: NodeId, out: &mut Effects<Self>) {
        let Some(refill) = self.refills.get_mut(&peer) else { return };
        refill.awaits_list = true;
        self.send(peer, Body::Hashes(vec![(Trees::BELOW_ALL_LEAVES, 0)]), out);
    }

    /// Takes a peer's list of all shared keys, and asks for those that are missing.
    pub(super) fn on_list(&mut self, peer: NodeId, keys: &[(Key, u64)], out: &mut Effects<Self>) {
        let Some(refill) = self.refills.get(&peer).filter(|refill| refill.awaits_list) else { return };
        let mut missing = BTreeSet::new();
        for (key, theirs) in keys {
            let was_missing = refill.missing.as_ref().is_none_or(|before| before.contains(key));
            if was_missing && hash(&self.versions(*key)) != *theirs {
                missing.insert(*key);
            }
        }

        if missing.is_empty() {
            self.refills.remove(&peer);
        } else {
            self.refills.insert(peer, Refill { missing: Some(missing), awaits_list: false });
            self.list_keys(peer, [Trees::ROOT].into(), out);
        }
    }

    /// Notes that this server has joined the peer's versions of a key.
    pub(super) fn note_copied(&mut self, peer: NodeId, key: Key, out: &mut Effects<Self>) {
        if let Some(Refill { missing: Some(missing), .. }) = self.refills.get_mut(&peer)
            && missing.remove(&key)
            && missing.is_empty()
        {
            self.ask_for_list(peer, out);
        }
    }
}
