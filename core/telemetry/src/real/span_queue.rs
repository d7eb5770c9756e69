//! The bounded queue between a node and the thread that sends its spans.
//!
//! An operator needs the present most. So a request takes the newest spans first, and a full queue drops its
//! oldest. Batches with an election or a failover are rare, and go before all others.
use std::collections::VecDeque;

use super::{Batch, encode::Service};

/// The queue holds this many bytes. A limit on batches would be reached within seconds, even by a node with
/// few spans.
const QUEUE_BYTES: usize = 16 << 20;
/// A batch takes about this much memory beside its spans.
const BATCH_OVERHEAD: usize = 1 << 10;

/// Both lists have their oldest batch in front.
#[derive(Debug, Default)]
pub(super) struct SpanQueue {
    rare: VecDeque<Batch>,
    others: VecDeque<Batch>,
    bytes: usize,
}

impl SpanQueue {
    /// Adds a batch, and returns how many spans were dropped to make room.
    pub(super) fn push(&mut self, batch: Batch) -> u64 {
        self.bytes += batch.bytes() + BATCH_OVERHEAD;
        if batch.has_rare_trace() {
            self.rare.push_back(batch);
        } else {
            self.others.push_back(batch);
        }

        let mut dropped = 0;
        while self.bytes > QUEUE_BYTES
            && let Some(oldest) = self.others.pop_front().or_else(|| self.rare.pop_front())
        {
            self.bytes -= oldest.bytes() + BATCH_OVERHEAD;
            dropped += oldest.count;
        }
        dropped
    }

    /// Takes the spans of one request of at most `room` bytes. `overhead` gives the bytes that each service
    /// takes beside its spans.
    pub(super) fn take(&mut self, mut room: usize, overhead: &dyn Fn(Service) -> usize) -> Batch {
        let mut request = Batch::default();
        for list in [&mut self.rare, &mut self.others] {
            while let Some(newest) = list.back_mut() {
                let before = newest.bytes();
                newest.move_spans(&mut request, &mut room, overhead);
                self.bytes -= before - newest.bytes();
                if newest.count > 0 {
                    return request;
                }
                list.pop_back();
                self.bytes -= BATCH_OVERHEAD;
            }
        }
        request
    }

    pub(super) fn is_empty(&self) -> bool {
        self.rare.is_empty() && self.others.is_empty()
    }

    pub(super) fn span_count(&self) -> u64 {
        self.rare.iter().chain(&self.others).map(Batch::count).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::real::{
        Context,
        encode::{Head, Kind},
    };

    /// Returns a batch of spans of about 1,000 bytes, whose names repeat this letter.
    fn batch(service: Service, letter: &str, spans: usize) -> Batch {
        let context = Context { trace: 1, span: 1, is_sampled: true };
        let name = &[&*letter.repeat(950)];
        let head = Head {
            service,
            context,
            tracestate: "",
            parent: None,
            name,
            kind: Kind::Internal,
            start: 1,
            end: 2,
        };
        let mut batch = Batch::default();
        for _ in 0..spans {
            batch.add(&head, |_| {});
        }
        batch
    }

    fn spans_named(batch: &Batch, letter: u8) -> usize {
        batch.spans.values().flatten().filter(|byte| **byte == letter).count() / 950
    }

    #[test]
    fn a_full_queue_drops_its_oldest_spans_and_sends_elections_and_the_newest_first() {
        let mut queue = SpanQueue::default();
        assert_eq!(queue.push(batch(Service::Algorithm, "e", 2)), 0);
        assert_eq!(queue.push(batch(Service::Node, "o", 7_000)), 0);
        assert_eq!(queue.push(batch(Service::Node, "m", 9_000)), 0);
        assert_eq!(queue.push(batch(Service::Node, "n", 2_000)), 7_000);

        let first = queue.take(100_000, &|_| 5_000);
        assert!(first.bytes() <= 90_000);
        assert_eq!(b"enm".map(|letter| spans_named(&first, letter)), [2, first.count as usize - 2, 0]);

        let rest = queue.take(usize::MAX, &|_| 0);
        assert_eq!((first.count + rest.count, spans_named(&rest, b'o')), (11_002, 0));
        assert!(queue.is_empty() && queue.bytes == 0);
    }
}
