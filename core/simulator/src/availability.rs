//! Measures outages as clients see them: the periods in which they call, and no call succeeds.
use std::fmt;
use std::time::Duration;

use serde::Serialize;
use synod_protocol::Time;

/// A period in which clients made calls or waited for them, and none succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ClientOutage {
    /// The virtual time since which clients had waited without a success.
    #[serde(rename = "from_ns")]
    pub from: Time,
    /// The last time at which a client noticed the outage.
    #[serde(rename = "to_ns")]
    pub to: Time,
    /// Whether the outage is one of writes. Reads may have succeeded meanwhile.
    pub of_writes: bool,
}

impl ClientOutage {
    /// Returns the virtual time from its beginning to its end.
    pub fn length(&self) -> Duration {
        self.to - self.from
    }
}

impl fmt::Display for ClientOutage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let calls = if self.of_writes { "write" } else { "call" };
        write!(f, "no {calls} succeeded for {:.3} s from {}", self.length().as_secs_f64(), self.from)
    }
}

/// Follows all calls, and the writes among them separately, because a cluster may serve reads while it cannot
/// write.
#[derive(Clone, Default)]
pub(crate) struct Availability {
    all: Calls,
    writes: Calls,
    longest: Option<ClientOutage>,
    /// The end of fault injection. Later time does not count, because the liveness phase may cut off the
    /// leader itself.
    pub(crate) faults_ended: Option<Time>,
}

impl Availability {
    pub(crate) fn call_began(&mut self, now: Time, is_write: bool) {
        self.all.began(now);
        if is_write {
            self.writes.began(now);
        }
    }

    pub(crate) fn call_ended(&mut self, now: Time, is_write: bool, is_success: bool) {
        self.longest = self.longest(now);
        self.all.ended(now, is_success);
        if is_write {
            self.writes.ended(now, is_success);
        }
        // A failure may have joined two outages.
        self.longest = self.longest(now);
    }

    /// Returns the outages that no success has ended yet.
    pub(crate) fn current(&self, now: Time) -> impl Iterator<Item = ClientOutage> {
        [(&self.writes, true), (&self.all, false)].into_iter().filter_map(move |(calls, of_writes)| {
            let (from, to) = calls.outage(now)?;
            Some(ClientOutage { from, to, of_writes })
        })
    }

    pub(crate) fn longest(&self, now: Time) -> Option<ClientOutage> {
        let end = self.faults_ended.unwrap_or(now);
        let before_the_end = |outage: ClientOutage| {
            (outage.from <= end).then_some(ClientOutage { to: outage.to.min(end), ..outage })
        };
        self.current(now).filter_map(before_the_end).chain(self.longest).max_by_key(ClientOutage::length)
    }
}

/// The calls of one class since its last success.
#[derive(Clone, Default)]
struct Calls {
    open: u64,
    /// The start of the current outage: the last success if other calls were open then, or else the first
    /// call since.
    waiting_since: Option<Time>,
    last_failure: Time,
    /// The time at which clients began to call again, if none had a call open after that failure.
    resumed: Option<Time>,
}

impl Calls {
    fn began(&mut self, now: Time) {
        if self.open == 0 && self.waiting_since.is_some() {
            self.resumed = Some(now);
        }
        self.waiting_since.get_or_insert(now);
        self.open += 1;
    }

    fn ended(&mut self, now: Time, is_success: bool) {
        self.open -= 1;
        self.resumed = None;
        if is_success {
            self.waiting_since = (self.open > 0).then_some(now);
        } else {
            self.last_failure = now;
        }
    }

    /// Returns the start of the present outage, and the last time at which a client noticed it.
    fn outage(&self, now: Time) -> Option<(Time, Time)> {
        let since = self.waiting_since?;
        Some(match self.resumed {
            _ if self.open == 0 => (since, self.last_failure),
            // No client called between the last failure and `resumed`, so the cluster may have recovered
            // unnoticed. This gap counts as part of the outage only if the next call fails too, or waits at
            // least as long as the gap lasted.
            Some(resumed) if now - resumed < resumed - self.last_failure => (resumed, now),
            _ => (since, now),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each call is its start, its end, and whether it succeeds. Returns the start and the end of the longest
    /// outage.
    fn longest(reads: &[(u64, u64, bool)], writes: &[(u64, u64, bool)]) -> Option<(u64, u64)> {
        let mut availability = Availability::default();
        for now in 0..100 {
            for (calls, is_write) in [(reads, false), (writes, true)] {
                for &(start, end, is_success) in calls {
                    if now == start {
                        availability.call_began(Time(now), is_write);
                    } else if now == end {
                        availability.call_ended(Time(now), is_write, is_success);
                    }
                }
            }
        }
        availability.longest(Time(100)).map(|outage| (outage.from.0, outage.to.0))
    }

    #[test]
    fn time_without_calls_is_no_outage() {
        assert_eq!(longest(&[], &[]), None);
        assert_eq!(longest(&[(1, 2, true), (50, 53, true)], &[]), Some((50, 53)));
        assert_eq!(longest(&[(1, 5, false), (50, 51, true)], &[]), Some((1, 5)));
    }

    #[test]
    fn an_outage_outlasts_the_calls_that_fail_in_it() {
        assert_eq!(longest(&[(1, 5, false), (6, 10, false), (11, 14, true)], &[]), Some((1, 14)));
        assert_eq!(longest(&[(1, 2, false), (20, 21, false), (40, 41, true)], &[]), Some((1, 21)));
        assert_eq!(longest(&[(90, 200, true)], &[]), Some((90, 100)));
    }

    #[test]
    fn an_outage_ends_with_the_faults() {
        let mut availability = Availability::default();
        availability.call_began(Time(8), false);
        availability.faults_ended = Some(Time(10));
        availability.call_ended(Time(50), false, true);
        availability.call_began(Time(60), false);
        assert_eq!(availability.longest(Time(99)).map(|outage| (outage.from.0, outage.to.0)), Some((8, 10)));
    }

    #[test]
    fn reads_do_not_end_an_outage_of_writes() {
        assert_eq!(longest(&[(9, 10, true)], &[(1, 30, true)]), Some((1, 30)));
        assert_eq!(longest(&[(1, 30, true)], &[(9, 10, true)]), Some((10, 30)));
    }
}
