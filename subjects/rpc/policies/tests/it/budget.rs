//! How many retries each budget allows.
use proptest::{collection::vec, prelude::*};
use synod_rpc_policies::{Budget, Time, WindowBudget};

use crate::{MS, SECOND, seeded};

fn succeed(budget: &mut Budget, calls: u32) {
    for _ in 0..calls {
        budget.on_call();
        budget.on_success();
    }
}

/// Counts the retries of this many calls whose attempts all fail. Each call wants four.
fn retries_in_outage(budget: &mut Budget, calls: u32) -> u32 {
    let retries = |_| {
        budget.on_call();
        let is_retried = |_: &u32| {
            budget.on_failure();
            budget.try_retry()
        };
        (0..4).take_while(is_retried).count() as u32
    };
    (0..calls).map(retries).sum()
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn a_long_calm_pays_for_no_more_than_the_ceiling(share in 1..1_000u32, ceiling in 2..50u32, calm in 0..3_000u32) {
        let retries = |mut budget: Budget| {
            succeed(&mut budget, calm);
            retries_in_outage(&mut budget, 201)
        };
        prop_assert_eq!(retries(Budget::per_success(share, ceiling).unwrap()), ceiling);
        prop_assert_eq!(retries(Budget::throttle(share, ceiling).unwrap()), (ceiling - 1) / 2);
        // The first call of the outage finds the budget full. The other 200 earn `share / 5` tokens together.
        prop_assert_eq!(retries(Budget::per_call(share, ceiling).unwrap()), ceiling + share / 5);
        prop_assert_eq!(retries(Budget::UNLIMITED), 4 * 201);
    }

    #[test]
    fn successes_earn_their_share(share in 1..2_000u32, successes in 0..100u32) {
        let mut budget = Budget::per_success(share, 200).unwrap();
        retries_in_outage(&mut budget, 50);
        succeed(&mut budget, successes);
        prop_assert_eq!(budget.tokens(), u64::from(share * successes / 1_000));
        prop_assert_eq!(retries_in_outage(&mut budget, 50), share * successes / 1_000);
    }

    /// A slot lasts 100 ms or more, so what is 0.9 s old has not expired. After a long silence, only the
    /// reserve is left.
    #[test]
    fn a_window_allows_its_share_and_forgets(reserve in 0..20u32, pauses in vec(0..9u32, 0..100)) {
        let mut budget = WindowBudget::new(SECOND, reserve, 250, Time::ZERO).unwrap();
        let mut now = Time::ZERO;
        for pause in &pauses {
            now = now.after(*pause * MS);
            budget.on_call(now);
        }
        let retries = |mut budget: WindowBudget, now| (0..1_000).take_while(|_| budget.try_retry(now)).count();
        prop_assert_eq!(retries(budget.clone(), now), reserve as usize + pauses.len() / 4);
        prop_assert_eq!(retries(budget, now.after(1_001 * MS)), reserve as usize);
    }
}

#[test]
fn the_throttle_allows_retries_again_above_half_of_its_tokens() {
    let mut budget = Budget::throttle(100, 10).unwrap();
    retries_in_outage(&mut budget, 100);
    succeed(&mut budget, 50);
    assert!(!budget.try_retry());
    succeed(&mut budget, 1);
    assert!(budget.try_retry());
}
