//! The store. Each point of the circle is held by one disk, or is in one parcel that its receiver has not
//! taken yet.
//!
//! 1. A node serves only the keys that it holds, whatever the ring says.
//! 2. A node stops holding a span with the same record that puts the span into its outbox, and sends the
//!    parcel until it is confirmed.
//! 3. A receiver takes each parcel once, because senders number their parcels.
//! 4. A parcel carries the numbers of the clients' last calls, so a put that is tried again after its key has
//!    moved changes nothing.
//!
//! None of these rules has a timeout. So the store stays linearizable when the ring is wrong, even when it
//! has split in two.
use synod_protocol::{Caller, NodeId};

use crate::{Chord, ChordEvent, ChordMessage, Parcel, Record, Request, Response, Spans, node::Out, point_of};

/// A larger span moves in several parcels.
const KEYS_PER_PARCEL: usize = 1_000;

impl Chord {
    /// Spec: Chord!Get, Chord!Put
    pub(crate) fn serve(&mut self, caller: Caller, request: Request, out: &mut Out) {
        match request {
            Request::Get { key } | Request::Put { key, .. } if !self.disk.held.contains(point_of(key)) => {
                out.note(ChordEvent::Lacks { key });
                out.redirect(caller, None);
            }
            Request::Get { key } => {
                out.note(ChordEvent::Read { key });
                out.reply(caller, Response::Value(self.disk.value(key)));
            }
            Request::Put { key, value } => {
                if self.disk.has_done(caller) {
                    out.note(ChordEvent::Repeated { key });
                } else {
                    out.note(ChordEvent::Wrote { key });
                    self.disk.write(Record::Put { caller, key, value }, out);
                }
                out.reply(caller, Response::Done);
            }
            Request::Find { .. } => out.reply(caller, Response::Owner(self.me)),
            Request::Leave { .. } | Request::Join { .. } => {
                out.note(ChordEvent::Ignored { from: caller.via })
            }
        }
    }

    /// Sends the first span that the node holds of `theirs`, unless an earlier parcel is still unconfirmed.
    ///
    /// Spec: Chord!Give
    pub(crate) fn give(&mut self, to: NodeId, theirs: &Spans, out: &mut Out) {
        let Some(mut span) = self.disk.held.first_common(theirs) else { return };
        if self.disk.outbox.is_some() {
            return;
        }
        let limit = out.threshold("keys_per_parcel", KEYS_PER_PARCEL);
        if let Some((point, _)) = self.disk.values.range(span.first..=span.last).nth(limit) {
            span.last = point - 1;
        }
        let keys = self.disk.values.range(span.first..=span.last).count();
        out.note(ChordEvent::Gave { to, span, keys });
        self.disk.write(Record::Gave { to, span }, out);
        self.send_parcel(out);
    }

    pub(crate) fn send_parcel(&self, out: &mut Out) {
        if let Some((to, parcel)) = &self.disk.outbox {
            out.send(*to, ChordMessage::Handover(parcel.clone()));
        }
    }

    /// A node takes a parcel even if it is not a member, because the sender cannot take the parcel back. The
    /// node passes it on later.
    ///
    /// Spec: Chord!Take
    pub(crate) fn take(&mut self, from: NodeId, parcel: &Parcel, out: &mut Out) {
        if self.disk.taken.get(&from).is_none_or(|last| *last < parcel.number) {
            out.note(ChordEvent::Took { from, span: parcel.span, keys: parcel.values.len() });
            self.disk.write(Record::Took { from, parcel: parcel.clone() }, out);
            self.empty_rounds = 0;
            self.offer_keys(out);
        }
        out.send(from, ChordMessage::Taken(parcel.number));
    }

    /// Spec: Chord!Forget
    pub(crate) fn forget(&mut self, from: NodeId, number: u64, out: &mut Out) {
        if self.disk.outbox.as_ref().is_some_and(|(to, parcel)| (*to, parcel.number) == (from, number)) {
            out.note(ChordEvent::Delivered { to: from });
            self.disk.write(Record::Delivered, out);
            self.offer_keys(out);
        }
    }

    /// Returns the points that a member passes on to its predecessor: all but those between the two.
    pub(crate) fn not_mine(&self) -> Spans {
        let ring = self.pointers().filter(|ring| ring.predecessor != self.me);
        ring.map(|ring| Spans::arc(self.config.id(self.me), self.config.id(ring.predecessor)))
            .unwrap_or_default()
    }

    /// If this node holds keys to pass on, asks the predecessor to stabilize now. The resulting `Notify`
    /// shows that the predecessor is alive, and starts the handover. A parcel is not sent directly, because
    /// one for a dead node would block the outbox.
    fn offer_keys(&self, out: &mut Out) {
        if let Some(ring) = self.pointers()
            && self.disk.held.first_common(&self.not_mine()).is_some()
        {
            out.send(ring.predecessor, ChordMessage::Hurry);
        }
    }
}
