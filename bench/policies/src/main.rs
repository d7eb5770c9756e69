//! Times the token bucket beside governor and the window budget beside tower's, and checks that each pair
//! decides alike.
use std::{
    hint::black_box,
    num::NonZeroU32,
    sync::Mutex,
    time::{Duration, Instant},
};

use cpu_time::ProcessTime;
use governor::{
    Quota, RateLimiter,
    clock::{Clock, FakeRelativeClock, MonotonicClock},
    nanos::Nanos,
};
use synod_protocol::mix64;
use synod_rpc_policies::{Bucket, Time, WindowBudget};
use tower::retry::budget::{Budget, TpsBudget};

const SEEDS: u64 = 500;
const STEPS: u64 = 2_000;
const ROUNDS: usize = 15;
const CALLS: u64 = 500_000;

fn main() {
    // The timing comes first, because tokio's clock is slower once it has been paused.
    println!("| ns per decision | Synod | peer |\n|---|---|---|");
    time_buckets();
    time_budgets();
    println!("\nbucket: {} of {} calls admitted, the same as by governor", compare_buckets(), SEEDS * STEPS);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let (allowed, asked) = runtime.expect("a runtime").block_on(compare_budgets());
    println!("budget: {allowed} of {asked} retries allowed, the same as by tower");
}

/// Seeded numbers below a bound.
fn numbers(seed: u64) -> impl FnMut(u64) -> u64 {
    let mut drawn = 0;
    move |bound| {
        drawn += 1;
        mix64(mix64(seed) ^ drawn) % bound
    }
}

/// One token in each period. governor rounds the time for a token down to nanoseconds, so other rates would
/// differ.
fn buckets(period: Duration, burst: u32) -> (Bucket, Quota) {
    let quota = Quota::with_period(period).zip(NonZeroU32::new(burst)).expect("neither is zero");
    (Bucket::new(1, period, burst).expect("neither is zero"), quota.0.allow_burst(quota.1))
}

fn compare_buckets() -> u64 {
    let mut admitted = 0;
    for seed in 0..SEEDS {
        let mut below = numbers(seed);
        // Short periods make calls fall on the very nanosecond at which a token is due.
        let (period, burst) = (1 + below([8, 1_000_000_000][seed as usize % 2]), 1 + below(20));
        let (mut ours, quota) = buckets(Duration::from_nanos(period), burst as u32);
        let (clock, mut now) = (FakeRelativeClock::default(), Time::ZERO);
        let theirs = RateLimiter::direct_with_clock(quota, clock.clone());
        for step in 0..STEPS {
            let max = if below(100) == 0 { 2 * burst * period } else { period + 1 };
            let pause = Duration::from_nanos(below(max));
            clock.advance(pause);
            now = now.after(pause);
            let decision = if ours.try_take(now) { Ok(()) } else { Err(ours.wait(now)) };
            let expected = theirs.check().map_err(|until| until.wait_time_from(clock.now()));
            assert_eq!(decision, expected, "seed {seed}, step {step}");
            admitted += u64::from(decision.is_ok());
        }
    }
    admitted
}

/// Asserts that both retry budgets decide alike. Returns how many retries were allowed, and how many were
/// requested.
async fn compare_budgets() -> (u64, u64) {
    let (mut allowed, mut asked) = (0, 0);
    for seed in 0..SEEDS {
        let mut below = numbers(seed);
        let (seconds, per_second) = (1 + below(60), below(3) as u32);
        // This is the number of retries that 1,000 calls earn.
        let share = [0, 50, 100, 200, 300, 500, 1_000, 1_500, 2_000][below(9) as usize];
        let (window, per_second) = (Duration::from_secs(seconds), per_second.max((share == 0).into()));
        let mut ours = WindowBudget::new(window, per_second, share, Time::ZERO).expect("they are in range");
        let (theirs, mut now) = (TpsBudget::new(window, per_second, share as f32 / 1_000.0), Time::ZERO);
        for step in 0..STEPS {
            if below(20) == 0 {
                // The pauses are quarters of a slot, so that some end exactly with one.
                let max = if below(20) == 0 { 60 } else { 6 };
                let pause = window / 40 * below(max) as u32;
                tokio::time::advance(pause).await;
                now = now.after(pause);
            }
            if below(2) == 0 {
                ours.on_call(now);
                theirs.deposit();
            } else {
                let decision = ours.try_retry(now);
                assert_eq!(decision, theirs.withdraw(), "seed {seed}, step {step}");
                (allowed, asked) = (allowed + u64::from(decision), asked + 1);
            }
        }
    }
    (allowed, asked)
}

/// Runs the two sides in turns, and prints the median CPU time of each.
fn row(name: &str, mut ours: impl FnMut(u64) -> bool, mut theirs: impl FnMut(u64) -> bool) {
    fn time(round: u64, decide: &mut impl FnMut(u64) -> bool) -> f64 {
        let began = ProcessTime::now();
        for call in round * CALLS..(round + 1) * CALLS {
            black_box(decide(black_box(call)));
        }
        began.elapsed().as_secs_f64() * 1e9 / CALLS as f64
    }
    let rounds = (0..ROUNDS as u64).map(|round| (time(round, &mut ours), time(round, &mut theirs)));
    let [ours, theirs] = <[Vec<_>; 2]>::from(rounds.collect::<(Vec<_>, Vec<_>)>()).map(|mut times| {
        times.sort_by(f64::total_cmp);
        times[ROUNDS / 2]
    });
    println!("| {name} | {ours:.1} | {theirs:.1} |");
}

/// A clock that costs governor no more than an argument costs Synod.
struct Given<'a>(&'a std::cell::Cell<u64>);

impl Clock for Given<'_> {
    type Instant = Nanos;

    fn now(&self) -> Nanos {
        self.0.get().into()
    }
}

fn clock() -> impl Fn() -> Time {
    let began = Instant::now();
    move || Time::ZERO.after(began.elapsed())
}

fn time_buckets() {
    let (mut ours, quota) = buckets(Duration::from_nanos(2), 10);
    let given = 0.into();
    let theirs = RateLimiter::direct_with_clock(quota, Given(&given));
    let check = |call| {
        given.set(call);
        theirs.check().is_ok()
    };
    row("bucket, time given, half admitted", |call| black_box(&mut ours).try_take(Time(call)), check);

    for (name, nanos) in [("all admitted", 1), ("all refused", 1_000_000_000)] {
        let (mut ours, quota) = buckets(Duration::from_nanos(nanos), 10);
        let (shared, now) = (Mutex::new(ours), clock());
        let theirs = RateLimiter::direct_with_clock(quota, MonotonicClock);
        let check = |_| theirs.check().is_ok();
        row(&format!("bucket, system clock, {name}"), |_| black_box(&mut ours).try_take(now()), check);
        row("the same, with Synod's in a mutex", |_| shared.lock().unwrap().try_take(now()), check);
    }
}

/// Two calls, and then a retry, with tower's default settings.
fn time_budgets() {
    let mut ours =
        WindowBudget::new(Duration::from_secs(10), 10, 200, Time::ZERO).expect("they are in range");
    let (shared, now, theirs) = (Mutex::new(ours.clone()), clock(), TpsBudget::default());
    let our_step = |budget: &mut WindowBudget, call: u64| {
        if call.is_multiple_of(3) {
            return budget.try_retry(now());
        }
        budget.on_call(now());
        true
    };
    let their_step = |call: u64| {
        if call.is_multiple_of(3) {
            return theirs.withdraw();
        }
        theirs.deposit();
        true
    };
    row("budget, system clock", |call| our_step(black_box(&mut ours), call), their_step);
    row("the same, with Synod's in a mutex", |call| our_step(&mut shared.lock().unwrap(), call), their_step);
}
