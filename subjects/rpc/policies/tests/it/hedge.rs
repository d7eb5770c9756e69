//! One hedged call whose attempts all fail, under a budget and a bulkhead.
use proptest::{collection::vec, prelude::*};
use synod_rpc_policies::{Budget, Bulkhead, Hedge, Next};

use crate::{MS, seeded};

proptest! {
    #![proptest_config(seeded())]

    /// `true` in the steps is the timer, and `false` a failure.
    #[test]
    fn every_call_ends_once(attempts in 1..6u32, tokens in 1..12u32, steps in vec(any::<bool>(), 0..10)) {
        let (mut hedge, mut budget) = (Hedge::new(MS, attempts).unwrap(), Budget::throttle(100, tokens).unwrap());
        let (mut sent, mut failed) = (1, 0);
        for is_timer in steps.into_iter().chain([false; 5]) {
            let next = if is_timer {
                hedge.on_timer(|| budget.try_retry())
            } else {
                failed += 1;
                budget.on_failure();
                hedge.on_failure(|| budget.try_retry())
            };
            sent += u32::from(next == Next::Send);
            prop_assert!(sent <= attempts);
            prop_assert_eq!(next == Next::GiveUp, failed == sent);
            if next == Next::GiveUp {
                prop_assert_eq!([hedge.on_timer(|| true), hedge.on_failure(|| true)], [Next::Wait; 2]);
                return Ok(());
            }
        }
        prop_assert!(false, "the call is still open");
    }

    #[test]
    fn the_permits_in_use_are_the_attempts_under_way(attempts in 1..6u32, permits in 1..6u32, timers in 0..8u32) {
        let (mut hedge, mut bulkhead) = (Hedge::new(MS, attempts).unwrap(), Bulkhead::new(permits).unwrap());
        prop_assert!(bulkhead.try_acquire(()));
        prop_assert_eq!(hedge.timer(), (attempts > 1).then_some(MS));
        for _ in 0..timers {
            let _ = hedge.on_timer(|| bulkhead.try_acquire(()));
            prop_assert_eq!(bulkhead.in_use(&()), hedge.under_way());
        }
        prop_assert_eq!(hedge.on_success(), timers.min(attempts - 1).min(permits - 1));
        prop_assert_eq!((hedge.timer(), hedge.on_timer(|| true)), (None, Next::Wait));
    }
}
