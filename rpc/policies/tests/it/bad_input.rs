//! Settings that are refused, and extremes that must not overflow.
//!
//! The constructors are `Bucket::new(tokens, period, burst)`, `Backoff::new(jitter, base, cap)` and `Hedge::new(delay, attempts)`. A
//! `Budget` takes a share in thousandths and a ceiling. `SETTINGS` is a valid breaker with a window of three outcomes.
use std::time::Duration;

use synod_rpc_policies::{
    Backoff, Breaker, BreakerSettings, Bucket, Budget, Bulkhead, Hedge, Jitter, Next, Order, Queue, Time,
    WindowBudget, draw,
};

use crate::{MS, SECOND, breaker::SETTINGS};

const ZERO: Duration = Duration::ZERO;
const END: Time = Time(u64::MAX);

#[test]
fn a_bad_setting_is_refused_by_its_name() {
    let breaker = |settings| Breaker::new(settings).err();
    let window = |window, per_second, share| WindowBudget::new(window, per_second, share, Time::ZERO).err();
    let refusals = [
        (Bucket::new(0, SECOND, 1).err(), "the bucket's rate is zero: give a value above zero"),
        (Bucket::new(1, ZERO, 1).err(), "period is zero"),
        (Bucket::new(1, SECOND, 0).err(), "burst is zero"),
        (Bucket::new(1, Duration::MAX, 2).err(), "burst is too large: give at most 1"),
        (
            Backoff::new(Jitter::Full, SECOND, MS).err(),
            "cap of 1ms is below its base: give a cap of at least 1s",
        ),
        (Backoff::new(Jitter::Full, ZERO, MS).err(), "base is zero"),
        (Budget::per_success(0, 1).err(), "share is zero"),
        (Budget::throttle(1, 0).err(), "ceiling is zero"),
        (window(MS, 1, 1), "window is 1ms: give 1 to 60 seconds"),
        (window(SECOND, 0, 0), "share is zero"),
        (window(SECOND, 0, u32::MAX), "share is too large"),
        (breaker(BreakerSettings { window: 65, ..SETTINGS }), "window is too large: give at most 64"),
        (breaker(BreakerSettings { failures: 4, ..SETTINGS }), "failures is too large: give at most 3"),
        (breaker(BreakerSettings { failures: 0, ..SETTINGS }), "failures is zero"),
        (breaker(BreakerSettings { probes: 0, ..SETTINGS }), "number of probes is zero"),
        (breaker(BreakerSettings { open_for: ZERO, ..SETTINGS }), "stays open is zero"),
        (breaker(BreakerSettings { probe_timeout: ZERO, ..SETTINGS }), "breaker's probes is zero"),
        (Bulkhead::<()>::new(0).err(), "permits is zero"),
        (Hedge::new(MS, 0).err(), "attempts is zero"),
        (Queue::<()>::new(Order::OldestFirst, 0).err(), "bound is zero"),
    ];
    for (error, expected) in refusals {
        assert!(error.is_some_and(|error| error.to_string().contains(expected)), "{error:?}: {expected}");
    }
}

#[test]
fn the_greatest_values_do_not_overflow() {
    for jitter in [Jitter::None, Jitter::Equal, Jitter::Full, Jitter::Decorrelated] {
        let range = Backoff::new(jitter, MS, Duration::MAX).unwrap().wait(u32::MAX, Duration::MAX);
        assert!(draw(&range, u64::MAX) >= Duration::from_nanos(u64::MAX - 1));
    }
    assert!(draw(&(ZERO..Duration::MAX), u64::MAX) > SECOND);

    let mut bucket = Bucket::new(u32::MAX, Duration::MAX, 1).unwrap();
    assert_eq!(
        [Time::ZERO, Time::ZERO, END, END].map(|now| bucket.try_take(now)),
        [true, false, true, false]
    );
    assert!(bucket.wait(Time::ZERO) > SECOND);

    let mut budget = Budget::per_call(u32::MAX, u32::MAX).unwrap();
    budget.on_call();
    assert_eq!(budget.tokens(), u32::MAX.into());
    assert!(WindowBudget::new(60 * SECOND, u32::MAX, 1, Time::ZERO).unwrap().try_retry(END));

    let settings = BreakerSettings { failures: 64, window: 64, open_for: Duration::MAX, ..SETTINGS };
    let mut breaker = Breaker::new(settings).unwrap();
    let fails = |_: &u32| breaker.admit_at(Time(1)).map(|it| breaker.record_at(it, false, Time(1))).is_some();
    assert_eq!((0..100).take_while(fails).count(), 64);

    assert_eq!(Hedge::new(Duration::MAX, u32::MAX).unwrap().on_timer(|| true), Next::Send);
    assert_eq!(Queue::new(Order::NewestFirst, usize::MAX).unwrap().push((), Some(END)), None);
}

#[test]
fn a_clock_that_steps_back_expires_nothing_and_refunds_nothing() {
    let later = Time::ZERO.after(100 * SECOND);
    let mut budget = WindowBudget::new(SECOND, 0, 1_000, later).unwrap();
    budget.on_call(later);
    assert_eq!([Time::ZERO, Time::ZERO, later].map(|now| budget.try_retry(now)), [true, false, false]);
}
