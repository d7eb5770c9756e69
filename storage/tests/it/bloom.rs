//! The claims about Bloom filters.
use std::ops::Range;

use synod_storage::bloom::{Bloom, hash};

fn filter_of(keys: Range<u64>, room: usize, bits_per_key: f64) -> Bloom {
    let mut filter = Bloom::new(room, bits_per_key);
    keys.for_each(|key| filter.insert(key.to_be_bytes()));
    filter
}

#[test]
fn no_key_that_was_added_is_denied() {
    for bits_per_key in [f64::NAN, -1.0, 0.0, 0.1, 1.0, 10.0, f64::INFINITY] {
        for room in [0, 1, 300] {
            let filter = filter_of(0..300, room, bits_per_key);
            assert!((0..300_u64).all(|key| filter.contains(key.to_be_bytes())), "{room}, {bits_per_key}");
            assert_eq!(Bloom::from_bytes(&filter.to_bytes()), Some(filter));
        }
    }
}

#[test]
fn false_positives_follow_the_formula() {
    for (bits_per_key, formula) in [(5.0, 0.0918), (10.0, 0.0082)] {
        let filter = filter_of(0..20_000, 20_000, bits_per_key);
        assert!((filter.false_positive_rate(20_000) - formula).abs() < 0.0001);
        let claimed = (20_000..220_000_u64).filter(|key| filter.contains(key.to_be_bytes())).count();
        let rate = claimed as f64 / 200_000.0;
        assert!((rate / formula - 1.0).abs() < 0.08, "{rate} at {bits_per_key} bits");
    }
}

#[test]
fn the_union_of_two_filters_is_the_filter_of_the_union() {
    let low = filter_of(0..60, 100, 10.0);
    let high = filter_of(40..100, 100, 10.0);
    assert_eq!(low.union(&high), Some(filter_of(0..100, 100, 10.0)));
    assert_eq!(low.union(&filter_of(0..1, 200, 10.0)), None);
    assert_eq!(low.union(&filter_of(0..1, 200, 5.0)), None, "the size is equal, and the probes differ");
}

#[test]
fn impossible_bytes_are_refused() {
    for bytes in [&[][..], &[7], &[0, 255]] {
        assert_eq!(Bloom::from_bytes(bytes), None);
    }
}

/// Tables hold these bytes, so they must be the same on every machine and in every release.
#[test]
fn the_bytes_of_a_filter_are_pinned() {
    let mut filter = Bloom::new(4, 10.0);
    ["", "apple", "exactly8", "more than two words: é"].iter().for_each(|key| filter.insert(key));
    assert_eq!(hash(b"apple"), 0xa91f_6b8e_13bf_bbd8);
    assert_eq!(filter.to_bytes(), [7, 65, 88, 86, 55, 200]);
}
