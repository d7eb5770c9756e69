//! Keeps an `f32` from rounding the `f64` of a newer program, which serde does without an error.
use alloc::format;
use core::fmt;

use serde::de::{Error, Visitor};

/// Returns the `f32` that a format writes as this number: widened, or in a text with its shortest digits.
pub(super) fn written_as(number: f64, is_text: bool) -> Option<f32> {
    let nearest = number as f32;
    if f64::from(nearest) == number || number.is_nan() {
        return Some(nearest);
    }
    if !is_text {
        return None;
    }

    // Writers differ in how they round a last digit of 5, and a parser may miss the last bits of an `f64`.
    let has_these_digits = |single: &f32| {
        let digits: f64 = format!("{single:e}").parse().expect("it was just written");
        let distance = |decimal: f64| (decimal - f64::from(*single)).abs();
        (distance(digits) - distance(number)).abs() <= 4.0 * f64::EPSILON * number.abs()
    };
    // The digits have been rounded twice, which may lead to a neighbour.
    [nearest, nearest.next_up(), nearest.next_down()].into_iter().find(has_these_digits)
}

/// Wraps the visitor of an `f32`.
pub(super) struct Single<V> {
    pub(super) inner: V,
    pub(super) is_text: bool,
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Single<V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<V::Value, E> {
        let single = written_as(number, self.is_text).ok_or_else(|| would_round(number))?;
        self.inner.visit_f32(single)
    }
    fn visit_i64<E: Error>(self, number: i64) -> Result<V::Value, E> {
        self.visit_f64(number as f64)
    }
    fn visit_u64<E: Error>(self, number: u64) -> Result<V::Value, E> {
        self.visit_f64(number as f64)
    }
}

pub(super) fn would_round<E: Error>(number: f64) -> E {
    E::custom(format_args!("this version of the program would round the number {number:?}"))
}
