//! The limit on the steps of a run. Without it, a run whose messages multiply would take hours, or all
//! memory.
use synod_protocol::Time;

use crate::{Config, Counts};

/// Every run may take this many steps.
const BASE_STEPS: u64 = 10_000_000;
const TEN_MS_IN_NANOS: u64 = 10_000_000;

/// The limit of one run. The default grows with the work that the run was asked to do, so that long runs and
/// large clusters do not reach it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StepLimit {
    base: u64,
    /// The further steps for each request that a client sends, and for each 10 ms of virtual time.
    allowance: u64,
}

impl StepLimit {
    pub(crate) fn new(max_steps: Option<u64>, nodes: u32) -> StepLimit {
        match max_steps {
            Some(base) => StepLimit { base, allowance: 0 },
            // One call may make every node send a few messages to every other node.
            None => StepLimit { base: BASE_STEPS, allowance: 1_000 + 10 * u64::from(nodes).pow(2) },
        }
    }

    /// Returns whether `steps` is above the limit at this time. `counts.tries` counts the requests that
    /// clients have sent, including retries.
    #[inline]
    pub(crate) fn is_exceeded(self, steps: u64, counts: &Counts, now: Time) -> bool {
        steps > self.base
            && steps - self.base > self.allowance.saturating_mul(counts.tries + now.0 / TEN_MS_IN_NANOS)
    }
}

impl Config {
    /// Returns whether a run with these counts and this end was stopped at its limit of steps.
    ///
    /// The limit is 10 million steps, plus 1,000 + 10 × nodes² for each request that a client sends and for
    /// each 10 ms of virtual time. The setting `max_steps` replaces it by a fixed number.
    pub fn reached_step_limit(&self, counts: &Counts, end: Time) -> bool {
        // A Byzantine node that runs as two copies counts twice.
        let nodes = self.nodes_and_twins();
        StepLimit::new(self.max_steps, nodes).is_exceeded(counts.steps, counts, end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_limit_grows_with_requests_time_and_nodes() {
        let stops = |nodes, steps, tries, seconds: u64| {
            let counts = Counts { steps, tries, ..Counts::default() };
            Config { nodes, ..Config::new(0) }.reached_step_limit(&counts, Time(seconds * 1_000_000_000))
        };
        assert!(!stops(5, 10_001_250, 1, 0) && stops(5, 10_001_251, 1, 0));
        assert!(!stops(5, 10_125_000, 0, 1) && stops(5, 10_125_001, 0, 1));
        assert!(!stops(1_000, 20_001_000, 1, 0) && stops(1_000, 20_001_001, 1, 0));
    }
}
