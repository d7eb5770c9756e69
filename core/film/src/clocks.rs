//! How far each node's clock is from true time, for the pictures of algorithms that read their clocks.
use std::{collections::BTreeMap, ops::Range};

use synod_protocol::Time;

/// A drifting clock changes its offset in every step, so only changes of this many microseconds are kept.
const RESOLUTION_US: u64 = 20;

#[derive(Clone, Debug, Default)]
pub(crate) struct Clocks {
    /// The index of a step, its lane, and how many microseconds that node's clock is ahead from then on.
    changes: Vec<(usize, u32, i64)>,
    latest: BTreeMap<u32, i64>,
}

impl Clocks {
    pub(crate) fn add(&mut self, step: usize, lane: u32, at: Time, clock: Time) {
        let ahead_us = (clock.0 as i64).wrapping_sub(at.0 as i64) / 1_000;
        let latest = self.latest.entry(lane).or_default();
        if latest.abs_diff(ahead_us) >= RESOLUTION_US {
            *latest = ahead_us;
            self.changes.push((step, lane, ahead_us));
        }
    }

    /// Returns the changes in a range of steps, counted from its start. Each node's last change before the
    /// range is at -1.
    pub(crate) fn within(&self, range: &Range<usize>) -> Vec<(i64, u32, i64)> {
        let [start, end] =
            [range.start, range.end].map(|step| self.changes.partition_point(|it| it.0 < step));
        let before: BTreeMap<_, _> = self.changes[..start].iter().map(|change| (change.1, change)).collect();
        let row = |step: usize| (step as i64 - range.start as i64).max(-1);
        let changes = before.into_values().chain(&self.changes[start..end]);
        changes.map(|&(step, lane, ahead_us)| (row(step), lane, ahead_us)).collect()
    }
}
