//! Settings that are refused, and extremes that must not overflow.
use std::time::Duration;

use insta::assert_snapshot;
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
        Bucket::new(0, SECOND, 1).err(),
        Bucket::new(1, ZERO, 1).err(),
        Bucket::new(1, SECOND, 0).err(),
        Bucket::new(1, Duration::MAX, 2).err(),
        Backoff::new(Jitter::Full, SECOND, MS).err(),
        Backoff::new(Jitter::Full, ZERO, MS).err(),
        Budget::per_success(0, 1).err(),
        Budget::throttle(1, 0).err(),
        window(MS, 1, 1),
        window(SECOND, 0, 0),
        window(SECOND, 0, u32::MAX),
        breaker(BreakerSettings { window: 65, ..SETTINGS }),
        breaker(BreakerSettings { failures: 4, ..SETTINGS }),
        breaker(BreakerSettings { failures: 0, ..SETTINGS }),
        breaker(BreakerSettings { probes: 0, ..SETTINGS }),
        breaker(BreakerSettings { open_for: ZERO, ..SETTINGS }),
        breaker(BreakerSettings { probe_timeout: ZERO, ..SETTINGS }),
        Bulkhead::<()>::new(0).err(),
        Hedge::new(MS, 0).err(),
        Queue::<()>::new(Order::OldestFirst, 0).err(),
    ];
    assert_snapshot!(refusals.map(|error| error.expect("the setting is refused").to_string()).join("\n"), @"
    the bucket's rate is zero: give a value above zero
    the bucket's period is zero: give a value above zero
    the bucket's burst is zero: give a value above zero
    the bucket's burst is too large: give at most 1
    the backoff's cap of 1ms is below its base: give a cap of at least 1s
    the backoff's base is zero: give a value above zero
    the budget's share is zero: give a value above zero
    the budget's ceiling is zero: give a value above zero
    the budget's window is 1ms: give 1 to 60 seconds
    the budget's share is zero: give a value above zero
    the budget's share is too large: give at most 1000000
    the breaker's window is too large: give at most 64
    the breaker's number of failures is too large: give at most 3
    the breaker's number of failures is zero: give a value above zero
    the breaker's number of probes is zero: give a value above zero
    the time for which the breaker stays open is zero: give a value above zero
    the timeout of the breaker's probes is zero: give a value above zero
    the bulkhead's number of permits is zero: give a value above zero
    the number of attempts is zero: give a value above zero
    the queue's bound is zero: give a value above zero
    ");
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
