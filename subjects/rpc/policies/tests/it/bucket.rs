//! Both bounds on the rate of a token bucket.
use std::time::Duration;

use proptest::{collection::vec, prelude::*};
use synod_rpc_policies::{Bucket, Time};

use crate::seeded;

/// The tokens, the period in nanoseconds, and the burst. A token takes ten nanoseconds or more.
fn settings() -> impl Strategy<Value = (u64, u64, u64)> {
    (1..10u64, 100..1_000u64, 2..6u64)
}

fn bucket((tokens, period, burst): (u64, u64, u64)) -> Bucket {
    Bucket::new(tokens as u32, Duration::from_nanos(period), burst as u32).unwrap()
}

fn drain(bucket: &mut Bucket, now: u64) -> u64 {
    (0..100).take_while(|_| bucket.try_take(Time(now))).count() as u64
}

proptest! {
    #![proptest_config(seeded())]

    /// A call is admitted exactly if no span that ends with it would then have more than
    /// `burst + rate * span`.
    #[test]
    fn a_bucket_admits_all_that_the_bound_allows_and_no_more(
        settings in settings(),
        pauses in vec(prop_oneof![5 => 0..40u64, 1 => 0..3_000u64], 0..150),
    ) {
        let (tokens, period, burst) = settings;
        let (mut bucket, mut now, mut admitted) = (bucket(settings), 0, Vec::new());
        for pause in pauses {
            now += pause;
            let fits = |(then, calls): (&u64, u64)| calls * period <= burst * period + tokens * (now - then);
            let should_admit = admitted.iter().rev().zip(2..).all(fits);
            prop_assert_eq!(bucket.try_take(Time(now)), should_admit);
            admitted.extend(should_admit.then_some(now));
        }
    }

    #[test]
    fn the_rate_is_the_same_however_often_one_asks(settings in settings(), step in prop::sample::select(&[1, 2, 5, 10][..])) {
        let (tokens, period, burst) = settings;
        let mut bucket = bucket(settings);
        let admitted: u64 = (0..=2_000).step_by(step).map(|now| drain(&mut bucket, now)).sum();
        prop_assert_eq!(admitted, burst + 2_000 * tokens / period);
    }

    #[test]
    fn the_wait_is_exact_and_a_timer_refills_as_the_clock_does(settings in settings(), now in 0..5_000u64) {
        let mut bucket = bucket(settings);
        prop_assert_eq!(bucket.wait(Time(now)), Duration::ZERO);
        drain(&mut bucket, now);
        let (wait, mut by_timer) = (bucket.wait(Time(now)), bucket);
        let ready_at = Time(now).after(wait);
        prop_assert!(!bucket.try_take(Time(ready_at.0 - 1)) && bucket.try_take(ready_at));
        by_timer.refill(wait);
        prop_assert_eq!(drain(&mut by_timer, 0), 1);
    }

    #[test]
    fn a_clock_that_steps_back_earns_no_token(settings in settings(), readings in vec(0..2_000u64, 1..50)) {
        let (mut bucket, mut steady, mut latest) = (bucket(settings), bucket(settings), 0);
        for now in readings {
            latest = now.max(latest);
            prop_assert_eq!(bucket.try_take(Time(now)), steady.try_take(Time(latest)));
        }
    }
}
