//! Lookups and fingers. Each hop goes to the known member that is closest before the point, so a lookup never
//! passes its point. Only first successors decide the answer: fingers change the speed.
use synod_protocol::NodeId;

use crate::{Chord, ChordEvent, ChordMessage, Lookup, Point, Purpose, Request, circle::between, node::Out};

impl Chord {
    pub(crate) fn lookup(&self, point: Point, purpose: Purpose) -> Lookup {
        Lookup { point, origin: self.me, purpose, hops: 0 }
    }

    /// Forwards a lookup. If the next node is dead, the lookup is lost, and its origin or the client tries
    /// again.
    pub(crate) fn route(&self, lookup: Lookup, out: &mut Out) {
        let Some(ring) = &self.ring else { return };
        let Lookup { point, origin, purpose, hops } = lookup;
        let key = match purpose {
            Purpose::Call(_, Request::Get { key } | Request::Put { key, .. } | Request::Find { key }) => {
                Some(key)
            }
            _ => None,
        };

        let is_before = |node: &NodeId| between(self.config.id(self.me), self.config.id(*node), point);
        if !is_before(&ring.head()) {
            if purpose == Purpose::Join {
                return self.tell_state(origin, out);
            }
            if let Some(key) = key {
                out.note(ChordEvent::Found { key, owner: ring.head(), hops });
            }
            return out.send(ring.head(), ChordMessage::Yours(lookup));
        }

        let known = ring.fingers.values().copied().chain([ring.head()]).filter(is_before);
        let to = known.max_by_key(|node| self.config.distance(self.me, *node)).unwrap_or(ring.head());
        if let Some(key) = key {
            let bits_left = Point::BITS - point.wrapping_sub(self.config.id(to)).leading_zeros();
            out.note(ChordEvent::Forwarded { key, to, bits_left });
        }
        out.send(to, ChordMessage::Find(Lookup { hops: hops.saturating_add(1), ..lookup }));
    }

    /// The member at the end of a lookup answers itself, so that no client or node is sent to a dead node.
    pub(crate) fn end_lookup(&mut self, lookup: Lookup, out: &mut Out) {
        match lookup.purpose {
            Purpose::Call(caller, request) => self.serve(caller, request, out),
            purpose => out.send(lookup.origin, ChordMessage::Found(purpose)),
        }
    }

    /// Refreshes one finger, from near to far, so that each lookup can use the fingers before it. The old
    /// finger is removed first: a dead one is gone after one pass, even if the lookup is lost.
    pub(crate) fn fix_finger(&mut self, out: &mut Out) {
        let Some(ring) = &mut self.ring else { return };
        let id = self.config.id(self.me);
        let to_head = self.config.id(ring.head()).wrapping_sub(id);
        // Lower fingers would equal the first successor, and are not kept. A node that is its own successor
        // keeps none.
        let nearest = if to_head == 0 { 64 } else { 64 - to_head.leading_zeros() as u8 };
        let bit = ring.next_finger.max(nearest);
        ring.fingers.retain(|other, _| *other >= nearest && *other != bit);
        ring.next_finger = if bit < 63 { bit + 1 } else { 0 };
        if bit < 64 {
            self.route(self.lookup(id.wrapping_add(1 << bit), Purpose::Finger(bit)), out);
        }
    }

    pub(crate) fn set_finger(&mut self, bit: u8, node: NodeId) {
        if let Some(ring) = &mut self.ring {
            ring.fingers.insert(bit, node);
        }
    }
}
