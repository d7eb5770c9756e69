//! A clock on which some moments of a history have a length, so that what a client did within one of them keeps its order.

/// The client and times of an operation. `u64::MAX` means that there was no response.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    pub client: u64,
    pub call: u64,
    pub returned: u64,
}

impl Span {
    /// Returns the sort key for the operations of a client. Those with the same times keep their order in the file.
    pub fn turn(self, number: usize) -> (u64, u64, usize) {
        (self.call, self.returned, number)
    }
}

/// Stretched time, and how to get back to the time of the history.
#[derive(Clone, Debug)]
pub struct Clock {
    least: u64,
    /// A moment of the history, where it begins in stretched time, and how long it is there.
    moments: Vec<(u64, u64, u64)>,
}

impl Clock {
    pub fn new(spans: &[Span], lengths: &[(u64, u64)]) -> Option<Clock> {
        let least = spans.iter().map(|span| span.call).min().unwrap_or(0);
        let returns = spans.iter().map(|span| span.returned).filter(|&at| at < u64::MAX);
        let greatest = returns.chain(spans.iter().map(|span| span.call)).max().unwrap_or(least);
        let longer = lengths.iter().map(|(_, length)| length).sum::<u64>();
        (greatest - least).checked_add(longer).filter(|&end| end < u64::MAX)?;
        let mut before = 0;
        let moment = |&(at, length): &(u64, u64)| {
            let start = at - least + before;
            before += length;
            (at, start, length)
        };
        Some(Clock { least, moments: lengths.iter().map(moment).collect() })
    }

    /// Returns a place within a moment, or its end if it is not that long.
    pub fn stretched(&self, at: u64, index: u64) -> u64 {
        let later = self.moments.partition_point(|&(moment, ..)| moment <= at);
        match later.checked_sub(1).map(|last| self.moments[last]) {
            None => at - self.least,
            Some((moment, start, length)) if moment == at => start + index.min(length),
            Some((moment, start, length)) => start + length + (at - moment),
        }
    }

    /// Converts a stretched time back to the history's time.
    pub(crate) fn original(&self, stretched: u64) -> u64 {
        let later = self.moments.partition_point(|&(_, start, _)| start <= stretched);
        match later.checked_sub(1).map(|last| self.moments[last]) {
            None => self.least + stretched,
            Some((at, start, length)) => at + (stretched - start).saturating_sub(length),
        }
    }
}
