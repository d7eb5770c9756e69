//! How long a client waits between two tries: backoff with jitter, and a retry budget.
//!
//! Only a refusal for overload costs a token, so an election never empties the budget. An empty budget fails
//! no call. It slows the client to about one try a second, until successes have earned new tokens.
use std::{
    hash::{BuildHasher, RandomState},
    ops::Range,
    time::Duration,
};

use synod_rpc_policies::{Backoff, Budget, Jitter, draw};

const BASE_DELAY: Duration = Duration::from_millis(20);
const SEARCH_CAP: Duration = Duration::from_millis(160);
/// The search for a leader doubles its pause only after this many pauses, so that the client notices the end
/// of an election soon.
const PAUSES_PER_DOUBLING: u32 = 8;
const OVERLOAD_CAP: Duration = Duration::from_secs(1);
/// Ten successes earn one retry, and a client saves up ten retries at most.
const RETRIES_PER_1000_SUCCESSES: u32 = 100;
const MAX_SAVED_RETRIES: u32 = 10;

#[derive(Clone)]
pub(super) struct Pacing {
    /// The budget lasts over all calls of a client, and the counts below over one call.
    budget: Budget,
    pauses: u32,
    refusals: u32,
}

impl Pacing {
    pub(super) fn new() -> Pacing {
        let budget =
            Budget::per_success(RETRIES_PER_1000_SUCCESSES, MAX_SAVED_RETRIES).expect("neither is zero");
        Pacing { budget, pauses: 0, refusals: 0 }
    }

    pub(super) fn begin_call(&mut self) {
        self.pauses = 0;
        self.refusals = 0;
    }

    pub(super) fn on_success(&mut self) {
        self.budget.on_success();
    }

    /// Returns the delay before trying another node when no leader is known.
    pub(super) fn leader_search_delay(&mut self) -> Duration {
        let retry = self.pauses / PAUSES_PER_DOUBLING;
        self.pauses = self.pauses.saturating_add(1);
        jittered(&backoff_range(SEARCH_CAP, retry))
    }

    /// Returns the wait after a node has refused a try for overload.
    pub(super) fn overload_delay(&mut self) -> Duration {
        // Without a token, the client waits as if it had retried very often, which gives the longest delay.
        let retry = if self.budget.try_retry() { self.refusals } else { u32::MAX };
        self.refusals = self.refusals.saturating_add(1);
        jittered(&backoff_range(OVERLOAD_CAP, retry))
    }
}

/// Returns the range from half of the delay to all of it. The delay doubles with each retry, up to `cap`.
fn backoff_range(cap: Duration, retry: u32) -> Range<Duration> {
    let unused_previous_wait = Duration::ZERO;
    Backoff::new(Jitter::Equal, BASE_DELAY, cap)
        .expect("each cap is above the base")
        .wait(retry, unused_previous_wait)
}

/// Each `RandomState` has new keys, which also differ between processes.
fn jittered(range: &Range<Duration>) -> Duration {
    draw(range, RandomState::new().hash_one(0))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Counts the calls whose first refusal is retried quickly.
    fn quick_retries(pacing: &mut Pacing) -> usize {
        let is_quick = |_: &u32| {
            pacing.begin_call();
            pacing.overload_delay() <= BASE_DELAY
        };
        (0..100).filter(is_quick).count()
    }

    #[test]
    fn quick_retries_are_a_tenth_of_the_successes() {
        let mut pacing = Pacing::new();
        assert_eq!(quick_retries(&mut pacing), 10);
        assert!(pacing.overload_delay() >= OVERLOAD_CAP / 2);
        (0..30).for_each(|_| pacing.on_success());
        assert_eq!(quick_retries(&mut pacing), 3);
    }

    #[test]
    fn an_election_costs_no_token_and_its_pauses_differ() {
        let mut pacing = Pacing::new();
        let pauses: Vec<_> = (0..1_000).map(|_| pacing.leader_search_delay()).collect();
        assert!(pauses[..8].iter().all(|pause| (BASE_DELAY / 2..=BASE_DELAY).contains(pause)));
        assert!(pauses[24..].iter().all(|pause| (SEARCH_CAP / 2..=SEARCH_CAP).contains(pause)));
        assert!(BTreeSet::from_iter(&pauses).len() > 900);
        assert_eq!(quick_retries(&mut pacing), 10);
    }
}
