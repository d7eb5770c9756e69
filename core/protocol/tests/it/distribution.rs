//! Random times: their distributions, their ends, and that each is one choice.
//!
//! A random time is computed from one recorded choice, its quantile, which a test can dictate. The second
//! argument of `pareto` is the shape in tenths, so 15 means 1.5.
use std::time::Duration;

use synod_protocol::{Choice, Effects, Time};

use crate::toy::Toy;

const MS: Duration = Duration::from_millis(1);
const LAST: u32 = Choice::QUANTILES - 1;

/// Returns what `draw` gives at this quantile, in milliseconds.
fn at(quantile: u32, draw: impl Fn(&mut Effects<Toy>) -> Duration) -> f64 {
    let mut out = Effects::default();
    out.begin(Time::ZERO);
    out.dictate_choices(&[quantile]);
    let time = draw(&mut out);
    assert_eq!(out.choices(), [Choice { value: quantile, among: Choice::QUANTILES }]);
    time.as_secs_f64() * 1e3
}

#[test]
fn times_follow_the_inverse_of_their_distribution() {
    for quantile in (0..LAST).step_by(1_000_003).chain([LAST]) {
        let above = (f64::from(LAST - quantile) + 0.5) / f64::from(Choice::QUANTILES);
        let is_near = |got: f64, expected: f64| (got - expected).abs() < 2e-6 + expected * 1e-8;
        assert!(is_near(at(quantile, |out| out.exponential(10 * MS)), -10.0 * above.ln()), "{quantile}");
        let pareto = at(quantile, |out| out.pareto(2 * MS..5_000 * MS, 15));
        assert!(is_near(pareto, (2.0 * above.powf(-1.0 / 1.5)).min(5_000.0)), "{quantile}");
    }
}

#[test]
fn seeded_times_have_their_mean_and_their_tail() {
    let mut out = Effects::<Toy>::default();
    out.seed_choices(7);
    let sum: Duration = (0..20_000).map(|_| out.exponential(MS)).sum();
    assert!((19_600 * MS..20_400 * MS).contains(&sum), "{sum:?}");
    let slow = (0..20_000).filter(|_| out.pareto(MS..1_000 * MS, 20) > 10 * MS).count();
    assert!((160..240).contains(&slow), "{slow} of 20,000, where one in 100 is due");
}

#[test]
fn extreme_arguments_saturate() {
    assert_eq!(at(LAST, |out| out.exponential(Duration::ZERO)), 0.0);
    assert!(at(LAST, |out| out.exponential(MS)) < 22.0);
    assert!(at(LAST, |out| out.exponential(Duration::MAX)) > 1e13);
    assert!(at(LAST, |out| out.pareto(MS..Duration::MAX, 1)) > 1e13);
    assert_eq!(at(0, |out| out.pareto(MS..1_000 * MS, 0)), 1_000.0);
    assert_eq!(at(LAST, |out| out.pareto(1_000 * MS..MS, 20)), 1_000.0);
}
