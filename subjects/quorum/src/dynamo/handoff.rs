//! Hinted handoff (§4.6): a stand-in keeps offering its hint to the home, and drops it when the home has it.
use synod_protocol::{Data, Effects, NodeId};
use synod_vector_clock::VersionVector;

use super::{Body, Dynamo, DynamoEvent, Record, Timer, Versions};
use crate::Key;

impl<V: Data> Dynamo<V> {
    pub(super) fn hand_off(&mut self, out: &mut Effects<Self>) {
        for &key in &self.hints {
            let entry = self.entry(key);
            for home in entry.hint_for {
                self.send(home, Body::Handoff { key, versions: entry.versions.clone() }, out);
            }
        }
        if !self.hints.is_empty() {
            out.set_timer(Timer::HandOff, self.config.hand_off_every.clone());
        }
    }

    /// Spec: Dynamo!HandleHandoff
    pub(super) fn on_handoff(
        &mut self,
        from: NodeId,
        key: Key,
        versions: &Versions<V>,
        out: &mut Effects<Self>,
    ) {
        out.note(DynamoEvent::TookHint { key, from });
        self.join(key, versions, None, out);
        self.send(from, Body::Taken { key, seen: versions.context() }, out);
    }

    /// The hint stays if it has got more versions since it was offered.
    ///
    /// Spec: Dynamo!HandleTaken
    pub(super) fn on_taken(&mut self, home: NodeId, key: Key, seen: &VersionVector, out: &mut Effects<Self>) {
        let mut entry = self.entry(key);
        let has_all = entry.versions.context() <= *seen;
        if has_all && entry.hint_for.remove(&home) {
            out.note(DynamoEvent::HandedOff { key, home });
            let is_last = entry.hint_for.is_empty();
            self.change(
                key,
                if is_last { Record::Dropped { key } } else { Record::Kept { key, entry, by: None } },
                out,
            );
        }
    }
}
