//! Expands an order of blocks into an order of operations.
//!
//! The search over blocks leaves out the failed swaps that are *loose*, so this module inserts them
//! afterwards, and checks that the result respects real time.
use super::{
    Blocks,
    chains::Miss,
    timeline::Part,
    versions::{INITIAL, NONE},
};
use crate::fast::log::overtaken;

impl Blocks<'_> {
    /// Returns an order of the operations, if the failed swaps fit into this order of the blocks.
    pub(super) fn linearization(&self, order: &[u32]) -> Option<Vec<u32>> {
        let mut operations = Vec::with_capacity(self.operations.len());
        for &index in order {
            match self.timeline.parts[index as usize] {
                Part::Whole(block) => operations.extend(self.members_of(block)),
                Part::First(block) => operations.extend(self.members_of(block).first()),
                Part::Rest(block) => operations.extend(&self.members_of(block)[1..]),
                Part::Single(operation) => operations.push(operation),
            }
        }

        let order = self.with_loose(operations)?;
        overtaken(self.operations, &order).is_none().then_some(order)
    }

    /// Inserts each failed swap at a position where the key does not hold the expected value.
    fn with_loose(&self, operations: Vec<u32>) -> Option<Vec<u32>> {
        if self.timeline.loose.is_empty() {
            return Some(operations);
        }

        let found = Replay::new(self, &operations);
        let mut positions = Vec::with_capacity(self.timeline.loose.len());
        for miss in &self.timeline.loose {
            positions.push((found.position_for(self, &operations, *miss)?, miss.operation));
        }
        // Swaps at the same position can stay in call order.
        positions.sort_unstable();

        let mut order = Vec::with_capacity(operations.len() + positions.len());
        let mut rest = positions.into_iter().peekable();
        for index in 0..=operations.len() {
            while let Some((_, miss)) = rest.next_if(|&(position, _)| position == index) {
                order.push(miss);
            }
            order.extend(operations.get(index));
        }
        Some(order)
    }
}

/// The versions that the operations of an order find.
struct Replay {
    /// The version that each operation finds, followed by the final version.
    versions: Vec<u32>,
    /// When each operation can take effect, at the earliest.
    moments: Vec<u64>,
}

impl Replay {
    fn new(blocks: &Blocks<'_>, operations: &[u32]) -> Self {
        let mut versions = Vec::with_capacity(operations.len() + 1);
        let mut moments = Vec::with_capacity(operations.len());
        let mut version = INITIAL;
        let mut moment = 0;
        for &local in operations {
            versions.push(version);
            version = blocks.versions.left_by(local).unwrap_or(version);
            moment = moment.max(blocks.operations.get(local).call);
            moments.push(moment);
        }

        versions.push(version);
        Replay { versions, moments }
    }

    /// Returns an index at which the failed swap respects real time and finds a version other than the
    /// expected one.
    fn position_for(&self, blocks: &Blocks<'_>, operations: &[u32], miss: Miss) -> Option<usize> {
        let swap = blocks.operations.get(miss.operation);
        // Start at the first position at which the swap has been called. Scan forwards while the preceding
        // operation was called by the swap's return, then backwards while the following one had not returned
        // before the swap's call.
        let first = self.moments.partition_point(|&moment| moment < swap.call);
        let fits = |&position: &usize| miss.version == NONE || self.versions[position] != miss.version;
        let is_called = |&position: &usize| {
            position == first || blocks.operations.get(operations[position - 1]).call <= swap.returned
        };
        let is_returned = |&position: &usize| {
            position < first && blocks.operations.get(operations[position]).returned < swap.call
        };

        (first..=operations.len())
            .take_while(is_called)
            .find(fits)
            .or_else(|| (0..first).rev().take_while(|position| !is_returned(position)).find(fits))
    }
}
