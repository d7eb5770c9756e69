//! A clock that stretches some moments of a history into several ticks, so that a client's operations within
//! one moment keep their order.
//!
//! Equal timestamps count as concurrent. If a client gets a response and calls again at time 5, that moment
//! is stretched into two ticks, and all later times move up by one.

/// The client and times of an operation. `u64::MAX` means that there was no response.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    pub client: u64,
    pub call: u64,
    pub returned: u64,
}

impl Span {
    /// Returns the sort key for the operations of a client. Those with the same times keep their order in the
    /// file.
    pub fn turn(self, number: usize) -> (u64, u64, usize) {
        (self.call, self.returned, number)
    }
}

/// Stretched time, and how to get back to the time of the history.
#[derive(Clone, Debug)]
pub struct Clock {
    origin: u64,
    /// Each stretched moment: its time in the history, its start in stretched time, and its extra ticks.
    moments: Vec<(u64, u64, u64)>,
}

impl Clock {
    /// Creates the clock from `lengths`: (time, extra ticks) pairs in ascending order of time. Returns `None`
    /// if stretched times would overflow.
    pub fn new(spans: &[Span], lengths: &[(u64, u64)]) -> Option<Clock> {
        let origin = spans.iter().map(|span| span.call).min().unwrap_or(0);
        let returns = spans.iter().map(|span| span.returned).filter(|&at| at < u64::MAX);
        let last = returns.chain(spans.iter().map(|span| span.call)).max().unwrap_or(origin);
        let extra_ticks = lengths.iter().map(|(_, length)| length).sum::<u64>();
        if (last - origin).saturating_add(extra_ticks) == u64::MAX {
            return None;
        }

        let mut moments = Vec::with_capacity(lengths.len());
        let mut ticks_before = 0;
        for &(at, length) in lengths {
            moments.push((at, at - origin + ticks_before, length));
            ticks_before += length;
        }
        Some(Clock { origin, moments })
    }

    /// Returns the stretched time of tick `index` within the moment `at`, or of its last tick if it has
    /// fewer.
    pub fn stretched(&self, at: u64, index: u64) -> u64 {
        // Find the last stretched moment up to `at`. After it, both clocks advance at the same rate.
        let later = self.moments.partition_point(|&(moment, ..)| moment <= at);
        match later.checked_sub(1).map(|last| self.moments[last]) {
            None => at - self.origin,
            Some((moment, start, length)) if moment == at => start + index.min(length),
            Some((moment, start, length)) => start + length + (at - moment),
        }
    }

    /// Converts a stretched time back to the history's time.
    pub(crate) fn original(&self, stretched: u64) -> u64 {
        // All ticks within a stretched moment map back to that moment.
        let later = self.moments.partition_point(|&(_, start, _)| start <= stretched);
        match later.checked_sub(1).map(|last| self.moments[last]) {
            None => self.origin + stretched,
            Some((at, start, length)) => at + (stretched - start).saturating_sub(length),
        }
    }
}
