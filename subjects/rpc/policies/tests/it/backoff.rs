//! The ranges of backoff.
use std::time::Duration;

use proptest::prelude::*;
use synod_rpc_policies::{Backoff, Jitter, draw};

use crate::{MS, seeded};

/// A base of any magnitude, and a cap of at least twice as much.
fn base_and_cap() -> impl Strategy<Value = (Duration, Duration)> {
    (1..1_000u64, 0..40u32, 2..10_000u32).prop_map(|(base, shift, factor)| {
        let base = Duration::from_nanos(base << shift);
        (base, base * factor)
    })
}

#[test]
fn each_kind_of_jitter_has_its_range() {
    let wait = |jitter| Backoff::new(jitter, 5 * MS, 2_000 * MS).unwrap().wait(3, 30 * MS);
    assert_eq!(wait(Jitter::None), 40 * MS..40 * MS);
    assert_eq!(wait(Jitter::Equal), 20 * MS..40 * MS);
    assert_eq!(wait(Jitter::Full), Duration::ZERO..40 * MS);
    assert_eq!(wait(Jitter::Decorrelated), 5 * MS..90 * MS);
    assert_eq!(Backoff::NONE.wait(u32::MAX, MS), Duration::ZERO..Duration::ZERO);
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn the_range_never_shrinks_and_ends_at_the_cap((base, cap) in base_and_cap()) {
        for jitter in [Jitter::None, Jitter::Equal, Jitter::Full, Jitter::Decorrelated] {
            let backoff = Backoff::new(jitter, base, cap).unwrap();
            let mut before = Duration::ZERO..Duration::ZERO;
            for retry in (0..130).chain([u32::MAX]) {
                let range = backoff.wait(retry, before.end);
                prop_assert!(range.start <= range.end && range.end <= cap);
                prop_assert!(before.start <= range.start && before.end <= range.end, "{before:?}, then {range:?}");
                before = range;
            }
            prop_assert_eq!(before.end, cap);
        }
    }

    #[test]
    fn the_range_at_the_cap_has_a_width((base, cap) in base_and_cap(), retry in 14..200u32) {
        for jitter in [Jitter::Equal, Jitter::Full, Jitter::Decorrelated] {
            let range = Backoff::new(jitter, base, cap).unwrap().wait(retry, cap);
            prop_assert!(range.end - range.start >= cap / 2, "{jitter:?}: {range:?}");
        }
    }

    #[test]
    fn a_draw_covers_its_range_evenly((start, end) in base_and_cap(), random: u64) {
        let range = start..end;
        prop_assert!(range.contains(&draw(&range, random)));
        prop_assert_eq!(draw(&range, 0), start);
        prop_assert_eq!(draw(&range, 1 << 63), start + (end - start) / 2);
        prop_assert_eq!(draw(&(start..start), random), start);
    }
}
