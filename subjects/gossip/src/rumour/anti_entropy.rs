//! Anti-entropy (§1.3): two sites resolve all their differences. It repairs what rumours have missed (§1.5).
//!
//! ```text
//!   n1 ── Checksum ─────────────────▶ n2      equal checksums end the round
//!      ◀─ Versions ──────────────────
//!      ── Missing: updates, wanted ─▶         push
//!      ◀─ Missing: updates ──────────         pull
//! ```
use alloc::{collections::BTreeMap, vec::Vec};

use synod_protocol::{Effects, NodeId};

use super::{Key, Rumour, RumourEvent, RumourMessage, Update, Version};

impl Rumour {
    pub(super) fn begin_anti_entropy(&self, out: &mut Effects<Self>) {
        if let Some(partner) = self.partner(out) {
            out.send(partner, RumourMessage::Checksum(self.database.checksum()));
        }
    }

    pub(super) fn on_checksum(&self, from: NodeId, checksum: u64, out: &mut Effects<Self>) {
        if checksum != self.database.checksum() {
            let versions = self.database.items.iter().map(|(key, item)| (*key, item.version));
            out.send(from, RumourMessage::Versions(versions.collect()));
        }
    }

    pub(super) fn on_versions(&self, from: NodeId, versions: &[(Key, Version)], out: &mut Effects<Self>) {
        let theirs: BTreeMap<Key, Version> = versions.iter().copied().collect();
        let ours = |key: Key| self.database.get(key).map(|item| item.version);
        let newer = self.database.items.keys().filter(|key| ours(**key) > theirs.get(key).copied());
        let older = theirs.iter().filter(|(key, version)| ours(**key) < Some(**version));
        let newer: Vec<Key> = newer.copied().collect();
        let older = older.map(|(key, _)| *key).collect();
        self.supply(from, &newer, older, out);
    }

    /// Stores the updates that are news. They do not become hot, because most sites already have them.
    ///
    /// Spec: Rumour!Repair
    pub(super) fn on_missing(
        &mut self,
        from: NodeId,
        updates: &[Update],
        wanted: &[Key],
        out: &mut Effects<Self>,
    ) {
        for &update in updates {
            if self.database.lacks(&update) {
                out.note(RumourEvent::Repaired { update, from });
                self.database.write(update, out);
                self.hot.remove(&update.key);
            }
        }
        self.supply(from, wanted, Vec::new(), out);
    }

    /// Sends the items of `keys`, death certificates included, and asks for those of `wanted`.
    ///
    /// Spec: Rumour!Supply
    fn supply(&self, to: NodeId, keys: &[Key], wanted: Vec<Key>, out: &mut Effects<Self>) {
        let updates: Vec<Update> = keys.iter().filter_map(|key| self.database.update(*key)).collect();
        if !updates.is_empty() || !wanted.is_empty() {
            out.note(RumourEvent::Supplied { to, updates: updates.len() as u64 });
            out.send(to, RumourMessage::Missing { updates, wanted });
        }
    }
}
