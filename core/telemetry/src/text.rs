//! [`Text`] writes ids and 64-bit numbers as strings in the JSON files for OTLP and Jaeger.
use std::fmt;

use serde::{Serialize, Serializer};

/// Serializes as a string. It wraps ids, and numbers that JSON parsers would round.
pub(crate) struct Text<T>(pub(crate) T);

impl<T: fmt::Display> Serialize for Text<T> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(&self.0)
    }
}
