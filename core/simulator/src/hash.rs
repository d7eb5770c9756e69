//! The trace hash: 64 bits that stand for everything that happened in a run.
//!
//! Effects are added to the hash while they are executed, and not with their step. So the program branches on
//! the kind of each effect only once, which saves time because a processor cannot predict these branches.
//!
//! Small fields are packed into one word: the top four bits tag the kind of step or effect, the low 34 bits
//! name a node or client, and a count may start at bit 34.
use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::time::Duration;

use synod_protocol::{Caller, Digest, Loss, NodeId, PacketId, Place, Time};

use crate::draw::nanos;
use crate::stream::UntypedStep;

/// The tag of each kind of step. Stored hashes depend on these numbers.
mod step_tag {
    pub(super) const HANDLED: u64 = 1 << 60;
    pub(super) const SENT: u64 = 2 << 60;
    pub(super) const SYNCED: u64 = 3 << 60;
    pub(super) const CALLED: u64 = 4 << 60;
    pub(super) const RETURNED: u64 = 5 << 60;
    pub(super) const DROPPED: u64 = 6 << 60;
    pub(super) const DUPLICATED: u64 = 7 << 60;
    pub(super) const BOOTED: u64 = 8 << 60;
    pub(super) const CRASHED: u64 = 9 << 60;
    pub(super) const ENDED: u64 = 10 << 60;
    pub(super) const GAVE_UP: u64 = 11 << 60;
    pub(super) const FAULT: u64 = 12 << 60;
    pub(super) const WIPED: u64 = 13 << 60;
    pub(super) const CHOSE: u64 = 14 << 60;
}

/// The tag of each kind of effect. Stored hashes depend on these numbers.
mod effect_tag {
    pub(super) const SEND: u64 = 1 << 60;
    pub(super) const REPLY: u64 = 2 << 60;
    pub(super) const PERSIST: u64 = 3 << 60;
    pub(super) const SET_TIMER: u64 = 4 << 60;
    pub(super) const CANCEL_TIMER: u64 = 5 << 60;
    pub(super) const EVENT: u64 = 6 << 60;
}

/// The hash of the run so far.
#[derive(Clone, Debug)]
pub(crate) struct TraceHash(Digest);

impl TraceHash {
    pub(crate) fn new(seed: u64) -> Self {
        TraceHash(Digest::new(seed))
    }

    pub(crate) fn finish(&self) -> u64 {
        self.0.finish()
    }

    /// Adds a value.
    pub(crate) fn add(&mut self, value: &impl Hash) {
        value.hash(&mut self.0);
    }

    /// Adds a value, and returns how many words it has, which is what hashing it costs.
    pub(crate) fn add_counted(&mut self, value: &impl Hash) -> u64 {
        let mut counting = WordCounter { digest: &mut self.0, words: 0 };
        value.hash(&mut counting);
        counting.words
    }
}

/// Hashes steps. Derived data is omitted: `Node::view`, which depends on the node's state; the content of a
/// packet, which was hashed as an effect or a call; and the effects, which are added one by one.
impl TraceHash {
    /// Hashes a node's step. The caller adds the timer, if the node has handled one.
    #[inline]
    pub(crate) fn handled(
        &mut self,
        at: Time,
        id: NodeId,
        clock: Time,
        packet: Option<PacketId>,
        effects: usize,
    ) {
        self.0.word(at.0);
        self.0.word(step_tag::HANDLED | (effects as u64) << 34 | u64::from(id.0));
        self.0.word(clock.0);
        self.0.word(packet.map_or(u64::MAX, |packet| packet.0));
    }

    pub(crate) fn booted(&mut self, at: Time, id: NodeId, clock: Time, records: u64, effects: usize) {
        for word in [at.0, step_tag::BOOTED | u64::from(id.0), effects as u64, clock.0, records] {
            self.0.word(word);
        }
    }

    /// Hashes a call. The caller adds the request.
    pub(crate) fn called(&mut self, at: Time, packet: PacketId, caller: Caller) {
        for word in [at.0, step_tag::CALLED | place_bits(Place::Client(caller.client)), packet.0] {
            self.0.word(word);
        }
        caller.hash(&mut self.0);
    }

    pub(crate) fn returned(&mut self, at: Time, packet: PacketId, caller: Caller) {
        for word in [at.0, step_tag::RETURNED | place_bits(Place::Client(caller.client)), packet.0] {
            self.0.word(word);
        }
    }

    /// Hashes a step that holds no message, record or other type of the algorithm.
    #[inline]
    pub(crate) fn untyped(&mut self, at: Time, place: Place, what: UntypedStep<'_>) {
        let hash = &mut self.0;
        let place = place_bits(place);
        // A send needs no time or node, because the step before it has the same ones.
        if !matches!(what, UntypedStep::Sent { .. }) {
            hash.word(at.0);
        }

        match what {
            UntypedStep::Sent { packet, to, cause: sending_step, effect: effect_index } => {
                hash.word(step_tag::SENT | u64::from(effect_index) << 34 | place_bits(to));
                hash.word(packet.0);
                hash.word(sending_step);
            }
            UntypedStep::Synced { records } => {
                hash.word(step_tag::SYNCED | place);
                hash.word(records);
            }
            UntypedStep::Dropped { packet, why } => {
                hash.word(step_tag::DROPPED | place);
                hash.word(match why {
                    Loss::Lost => 1,
                    Loss::Partitioned => 2,
                    Loss::Down => 3,
                });
                hash.word(packet.0);
            }
            UntypedStep::Duplicated { packet, twin: copy } => {
                hash.word(step_tag::DUPLICATED | place);
                hash.word(packet.0);
                hash.word(copy.0);
            }
            UntypedStep::Crashed { records } => {
                hash.word(step_tag::CRASHED | place);
                hash.word(records);
            }
            UntypedStep::Ended { why: disk_failure } => {
                hash.word(step_tag::ENDED | place);
                disk_failure.hash(hash);
            }
            UntypedStep::Wiped => hash.word(step_tag::WIPED | place),
            UntypedStep::GaveUp { caller } => {
                hash.word(step_tag::GAVE_UP | place);
                caller.hash(hash);
            }
            UntypedStep::Fault { text, .. } => {
                hash.word(step_tag::FAULT | place);
                text.hash(hash);
            }
            UntypedStep::Chose { choices } => {
                hash.word(step_tag::CHOSE | place);
                choices.hash(hash);
            }
        }
    }
}

/// Hashes effects. Each is added where it is executed: effects are most of a run's data, and a second match
/// on their kind would be slow.
impl TraceHash {
    #[inline]
    pub(crate) fn sends(&mut self, to: NodeId, message: &impl Hash) {
        self.0.word(effect_tag::SEND | u64::from(to.0));
        message.hash(&mut self.0);
    }

    #[inline]
    pub(crate) fn replies(&mut self, caller: Caller, answer: &impl Hash) {
        self.0.word(effect_tag::REPLY | u64::from(caller.via.0));
        self.0.word(u64::from(caller.client.0));
        self.0.word(caller.number);
        answer.hash(&mut self.0);
    }

    #[inline]
    pub(crate) fn persists(&mut self, record: &impl Hash) {
        self.0.word(effect_tag::PERSIST);
        record.hash(&mut self.0);
    }

    #[inline]
    pub(crate) fn sets_timer(&mut self, timer: impl Hash, after: &Range<Duration>) {
        self.0.word(effect_tag::SET_TIMER | nanos(after.start));
        self.0.word(nanos(after.end));
        timer.hash(&mut self.0);
    }

    #[inline]
    pub(crate) fn cancels_timer(&mut self, timer: impl Hash) {
        self.0.word(effect_tag::CANCEL_TIMER);
        timer.hash(&mut self.0);
    }

    #[inline]
    pub(crate) fn emits(&mut self, event: &impl Hash) {
        self.0.word(effect_tag::EVENT);
        event.hash(&mut self.0);
    }
}

#[inline]
fn place_bits(place: Place) -> u64 {
    match place {
        Place::Node(id) => u64::from(id.0),
        Place::Client(id) => 1 << 32 | u64::from(id.0),
        Place::Network => 2 << 32,
    }
}

/// Passes words on to the digest, and counts them.
struct WordCounter<'a> {
    digest: &'a mut Digest,
    words: u64,
}

impl Hasher for WordCounter<'_> {
    fn finish(&self) -> u64 {
        self.digest.finish()
    }
    fn write(&mut self, bytes: &[u8]) {
        self.words += bytes.len().div_ceil(8) as u64;
        self.digest.write(bytes);
    }
    fn write_u8(&mut self, i: u8) {
        self.write_u64(i.into());
    }
    fn write_u16(&mut self, i: u16) {
        self.write_u64(i.into());
    }
    fn write_u32(&mut self, i: u32) {
        self.write_u64(i.into());
    }
    #[inline]
    fn write_u64(&mut self, i: u64) {
        self.words += 1;
        self.digest.word(i);
    }
    fn write_u128(&mut self, i: u128) {
        self.write_u64(i as u64);
        self.write_u64((i >> 64) as u64);
    }
    fn write_usize(&mut self, i: usize) {
        self.write_u64(i as u64);
    }
    fn write_isize(&mut self, i: isize) {
        self.write_u64(i as i64 as u64);
    }
}
