//! The replica's side of a call: it reports its copy, and keeps the one with the greater tag.
use synod_protocol::{Data, Effects, NodeId};

use super::{Abd, AbdEvent, AbdMessage, Record, Tagged};
use crate::{CallId, Key};

impl<V: Data> Abd<V> {
    /// Spec: Abd!HandleQuery
    pub(super) fn on_query(&self, from: NodeId, call: CallId, key: Key, out: &mut Effects<Self>) {
        let copy = self.copy(key);
        out.note(AbdEvent::Told { call, tag: copy.tag });
        out.send(from, AbdMessage::Value { call, key, copy });
    }

    /// An older copy is acknowledged, too: the caller needs only that nothing older is left here.
    ///
    /// Spec: Abd!HandleStore
    pub(super) fn on_store(
        &mut self,
        from: NodeId,
        call: CallId,
        key: Key,
        copy: &Tagged<V>,
        out: &mut Effects<Self>,
    ) {
        out.note(AbdEvent::Stored { call, tag: copy.tag, had: self.copy(key).tag });
        self.keep_greater(key, copy, out);
        out.send(from, AbdMessage::Stored { call, key, tag: copy.tag });
    }

    /// Keeps the copy with the greater tag. The server's own calls need this too: it may have stored a newer
    /// write while it waited.
    pub(super) fn keep_greater(&mut self, key: Key, copy: &Tagged<V>, out: &mut Effects<Self>) {
        if copy.tag > self.copy(key).tag {
            self.disk.write(Record::Stored { key, copy: copy.clone() }, out);
        }
    }

    /// Returns this server's copy of a register.
    pub fn copy(&self, key: Key) -> Tagged<V> {
        self.disk.copies.get(&key).cloned().unwrap_or(Tagged::EMPTY)
    }
}
