//! Flow control by bytes, for the algorithms that replicate a log.
//!
//! A limit on the number of entries does not bound a message, because one entry may have a megabyte. A link
//! then needs longer for the message than any timeout allows, and a retransmission makes that worse.
use crate::{Effects, Node};

/// The limits on what a node queues, and sends to one peer. Bytes are those of [`weight`](crate::weight).
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// A message carries at most this many bytes of entries. A larger entry travels alone.
    pub message: usize,
    /// No further entries are sent while this many bytes are unacknowledged.
    pub in_flight: usize,
    /// A longer message needs a [keep-alive](Node::KEEP_ALIVES).
    pub piece: usize,
    /// Up to this many bytes are sent again after a timeout, because asking first would save little.
    pub small: usize,
    /// A queue of clients' calls [is full](Limits::admits) at this many bytes.
    pub queued: usize,
}

impl Limits {
    /// The [threshold](Effects::threshold) from which all limits follow, with a value for short runs.
    pub const THRESHOLD: (&'static str, usize) = ("message_bytes", 100);

    /// A harness splits a message with a keep-alive into pieces of this size. A link of 0.5 MB/s carries one
    /// within the shortest default election timeout.
    pub const PIECE_BYTES: usize = 64 << 10;

    /// A node builds a longer answer to a read only while it [has room](Effects::set_answer_room).
    pub const SHORT_ANSWER_BYTES: usize = 16 << 10;

    pub fn of<N: Node>(out: &Effects<N>) -> Limits {
        let (name, _) = Limits::THRESHOLD;
        let message = out.threshold(name, 16 * Limits::PIECE_BYTES);
        Limits {
            message,
            in_flight: message.saturating_mul(4),
            piece: message / 16,
            small: message / 256,
            queued: message.saturating_mul(16),
        }
    }

    /// Returns whether a queue of `count` calls with these weights takes one more of `bytes`.
    ///
    /// A small call is checked only against the count, which avoids summing the queue. The small calls have
    /// at most `queued` bytes together, so the whole queue has at most twice that, plus one call.
    pub fn admits(&self, bytes: usize, count: usize, weights: impl Iterator<Item = usize>) -> bool {
        const MAX_CALLS: usize = 4_096;
        count < MAX_CALLS && (bytes <= self.small || weights.sum::<usize>() < self.queued)
    }
}

/// Returns how many items of these weights fit into one message, and their bytes. The first always fits.
pub fn fitting(weights: impl IntoIterator<Item = usize>, max_bytes: usize) -> (usize, usize) {
    let mut count = 0;
    let mut bytes = 0;
    for weight in weights {
        if count > 0 && bytes + weight > max_bytes {
            break;
        }
        count += 1;
        bytes += weight;
    }
    (count, bytes)
}
