//! Ties a node's monotonic clock to the wall clock of its machine, and compares it with the clocks of the
//! peers.
//!
//! Some algorithms are safe only if each clock is within a bound of the true time. Their nodes stop serving
//! when the comparison shows that their own clock is the wrong one. Other algorithms only log a warning.
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use synod_protocol::{NodeId, Time};

use crate::warn;

/// The key of the gRPC metadata in which a node tells a peer its time, in nanoseconds since 1970.
pub(super) const CLOCK: &str = "synod-clock";
/// An algorithm without a bound on clocks gets a warning from this offset on, because logs and spans no
/// longer line up.
const WARNING_OFFSET: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
pub(super) struct Clock {
    /// The algorithm assumes that no clock is further than this from the true time.
    pub(super) bound: Option<Duration>,
    pub(super) booted: Instant,
    /// The wall clock's reading at that moment.
    pub(super) at_boot: Time,
}

fn wall_time() -> Time {
    Time::ZERO.after(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default())
}

impl Clock {
    /// Reads the monotonic clock and the wall clock together. The thread may be preempted between the two, so
    /// this keeps the quickest of five attempts.
    pub(super) fn start(bound: Option<Duration>) -> Clock {
        let read_both = || {
            let moment = Instant::now();
            let wall_time = wall_time();
            (moment.elapsed(), moment, wall_time)
        };
        let (_, booted, at_boot) = (0..4).map(|_| read_both()).fold(read_both(), Ord::min);
        Clock { bound, booted, at_boot }
    }

    /// Returns the time to compare with peers, in nanoseconds since 1970. An algorithm with a bound never
    /// sees a jump of the wall clock, so the comparison must not see one either.
    pub(super) fn read(&self) -> u64 {
        self.bound.map_or_else(wall_time, |_| self.at_boot.after(self.booted.elapsed())).0
    }

    /// Returns how often the clocks are compared.
    pub(super) fn interval(&self) -> Duration {
        Duration::from_secs(if self.bound.is_some() { 1 } else { 10 })
    }

    /// Returns by how many seconds a peer's clock is certainly ahead, or a negative number if it is behind.
    /// The peer read `theirs` during a round trip that began at `before`, so a reading within that round trip
    /// gives 0.
    pub(super) fn offset(&self, before: u64, theirs: u64) -> f64 {
        (i128::from(theirs) - i128::from(theirs.clamp(before, self.read().max(before)))) as f64 / 1e9
    }

    /// Says why the node must not serve. Two clocks within the bound differ by at most twice the bound. Of
    /// two that differ by more, either may be wrong, so the node goes with the majority, and first waits for
    /// half of the cluster.
    pub(super) fn reason_to_pause(&self, offsets: &[(NodeId, Option<f64>)]) -> Option<String> {
        let limit = self.bound.map_or(WARNING_OFFSET, |bound| 2 * bound);
        let compared = offsets.iter().filter_map(|(peer, offset)| Some((peer, (*offset)?)));
        let near_count = compared.clone().filter(|(_, it)| it.abs() <= limit.as_secs_f64()).count();
        let far_peers: Vec<_> = compared.filter(|(_, it)| it.abs() > limit.as_secs_f64()).collect();
        for (peer, offset) in &far_peers {
            let direction = if *offset > 0.0 { "ahead of" } else { "behind" };
            warn(&format!("the clock of {peer} is {:.1} s {direction} this node's", offset.abs()));
        }
        let far_count = far_peers.len();
        let required_peers = (offsets.len() / 2).max(1);
        if self.bound.is_none() || offsets.is_empty() {
            None
        } else if near_count < far_count {
            Some(format!(
                "its clock is more than {limit:?} from those of {far_count} of its peers; correct it, and restart the node"
            ))
        } else {
            (near_count < required_peers)
                .then(|| format!("it has to compare its clock with those of {required_peers} peers first"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_with_a_bound_serves_only_if_most_clocks_agree_with_its_own() {
        let clock = Clock::start(Some(Duration::from_millis(50)));
        let serves = |clock: Clock, offsets: &[Option<f64>]| {
            clock.reason_to_pause(&offsets.iter().map(|it| (NodeId(2), *it)).collect::<Vec<_>>()).is_none()
        };
        let near = Some(-0.09);
        let far = Some(-0.11);
        assert!(serves(clock, &[]) && serves(clock, &[near, None]) && serves(clock, &[near, far]));
        assert!(!serves(clock, &[None]) && !serves(clock, &[far, None]) && !serves(clock, &[near, far, far]));
        assert!(!serves(clock, &[near, None, None, None]), "two of five may share an error");
        assert!(serves(Clock::start(None), &[Some(86_400.0)]));
        let now = clock.read();
        assert_eq!(clock.offset(now - 5_000_000_000, now - 4_000_000_000), 0.0, "a slow answer is no offset");
        assert_eq!(clock.offset(now, now - 2_000_000_000), -2.0);
    }
}
