//! The measurements under one workload, and the statistics derived from them.
//!
//! A read is dirty if its server had to learn what another server has committed before it could answer, as in
//! CRAQ. Other reads are clean.
use std::{collections::BTreeMap, ops::Range, time::Duration};

use synod_protocol::{NodeId, Time};

/// The message counts and latencies of one simulated run, in virtual time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Measured {
    /// The time in which messages and calls were counted.
    pub window: Range<Duration>,
    /// How many clients made calls.
    pub clients: u32,
    /// The percentage of calls that are reads.
    pub reads_percent: u32,
    /// How many messages of each kind each node received from other nodes.
    pub messages: BTreeMap<(NodeId, &'static str), u64>,
    /// The total size of the messages as JSON.
    pub bytes: u64,
    /// The latencies of clean reads, in ascending order.
    pub clean: Vec<Duration>,
    /// The latencies of dirty reads, in ascending order.
    pub dirty: Vec<Duration>,
    /// The latencies of writes, in ascending order.
    pub writes: Vec<Duration>,
    /// The times at which reads returned, in ascending order.
    pub read_at: Vec<Time>,
    /// The times at which writes returned, in ascending order.
    pub wrote_at: Vec<Time>,
}

impl Measured {
    /// Returns the throughput of clients that never pause, and so always have a call under way: the number of
    /// clients, divided by the average time of a call (Little 1961).
    ///
    /// Counting the calls that returned would depend more on where the window begins and ends, because calls
    /// return in bursts: a server answers all reads that wait for the same confirmation at once, and under
    /// load those are the reads of most clients.
    pub fn calls_per_second(&self) -> f64 {
        let reads = f64::from(self.reads_percent) / 100.0;
        let took =
            reads * mean(self.clean.iter().chain(&self.dirty)) + (1.0 - reads) * mean(self.writes.iter());
        if took > 0.0 { f64::from(self.clients) / took } else { 0.0 }
    }

    /// Returns the share of the throughput that is reads.
    pub fn reads_per_second(&self) -> f64 {
        self.calls_per_second() * f64::from(self.reads_percent) / 100.0
    }

    /// Returns the share of the throughput that is writes.
    pub fn writes_per_second(&self) -> f64 {
        self.calls_per_second() - self.reads_per_second()
    }

    /// Returns the share of the reads that were dirty, between 0 and 1.
    pub fn dirty_share(&self) -> f64 {
        self.dirty.len() as f64 / (self.clean.len() + self.dirty.len()).max(1) as f64
    }

    /// Returns the latency within which `share` of these calls returned.
    pub fn percentile(ascending: &[Duration], share: f64) -> Option<Duration> {
        let rank = (ascending.len() as f64 * share).ceil() as usize;
        ascending.get(rank.max(1) - 1).copied()
    }

    /// Returns the longest gap between two returns that ends at or after `crash`. The first gap begins at the
    /// last return before the crash, and the last one ends with the window.
    pub fn longest_gap(&self, moments: &[Time], crash: Duration) -> Duration {
        let crash = Time::ZERO.after(crash);
        let end = Time::ZERO.after(self.window.end);
        let after = moments.iter().copied().filter(|at| *at >= crash).chain([end]);
        let mut last = moments.iter().copied().filter(|at| *at < crash).max().unwrap_or(crash);
        let mut longest = Duration::ZERO;
        for at in after {
            longest = longest.max(at - last);
            last = at;
        }
        longest
    }
}

/// Returns the mean in seconds; 0 if there are no calls.
fn mean<'a>(took: impl Iterator<Item = &'a Duration>) -> f64 {
    let (calls, sum) = took.fold((0u32, 0.0), |(calls, sum), took| (calls + 1, sum + took.as_secs_f64()));
    sum / f64::from(calls.max(1))
}

/// Splits `time` into intervals of length `piece`, and returns the rate of `moments` per second in each.
pub fn by_piece(moments: &[Time], time: &Range<Duration>, piece: Duration) -> Vec<f64> {
    let pieces = ((time.end - time.start).as_nanos() / piece.as_nanos()) as usize;
    let mut counts = vec![0u32; pieces];
    for since in moments.iter().filter_map(|at| (*at - Time::ZERO).checked_sub(time.start)) {
        if let Some(count) = counts.get_mut((since.as_nanos() / piece.as_nanos()) as usize) {
            *count += 1;
        }
    }
    counts.into_iter().map(|count| f64::from(count) / piece.as_secs_f64()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: fn(u64) -> Duration = Duration::from_millis;

    fn at(ms: impl IntoIterator<Item = u64>) -> Vec<Time> {
        ms.into_iter().map(|ms| Time::ZERO.after(MS(ms))).collect()
    }

    #[test]
    fn the_longest_gap_is_the_one_around_the_crash() {
        let moments = at([0, 40, 100, 110, 400, 410]);
        let measured = Measured { window: MS(0)..MS(500), ..Measured::default() };
        assert_eq!(measured.longest_gap(&moments, MS(120)), MS(290));
        assert_eq!(measured.longest_gap(&moments, MS(405)), MS(90));
        assert_eq!(measured.longest_gap(&[], MS(100)), MS(400));
    }

    #[test]
    fn clients_that_wait_ten_ms_call_a_hundred_times_a_second() {
        let measured = |reads_percent, clean, writes| Measured {
            clients: 3,
            reads_percent,
            clean,
            writes,
            ..Measured::default()
        };
        assert_eq!(measured(100, vec![MS(5), MS(15)], vec![]).calls_per_second().round(), 300.0);
        // A quarter of the calls take 10 ms and the others 30 ms, regardless of how many of each kind
        // returned.
        let mixed = measured(25, vec![MS(10); 9], vec![MS(30)]);
        assert_eq!([mixed.reads_per_second(), mixed.writes_per_second()].map(f64::round), [30.0, 90.0]);
        assert_eq!(Measured::default().calls_per_second(), 0.0);
    }

    #[test]
    fn a_piece_counts_what_is_in_it() {
        let moments = at([5, 99, 100, 109, 110, 129, 130, 400]);
        assert_eq!(by_piece(&moments, &(MS(100)..MS(130)), MS(10)), [200.0, 100.0, 100.0]);
    }

    #[test]
    fn a_percentile_is_a_time_that_was_seen() {
        let times: Vec<Duration> = (1..=10).map(Duration::from_millis).collect();
        let of = |share| Measured::percentile(&times, share).map(|time| time.as_millis());
        assert_eq!([of(0.5), of(0.91), of(1.0), of(0.0)], [Some(5), Some(10), Some(10), Some(1)]);
        assert_eq!(Measured::percentile(&[], 0.5), None);
    }
}
