//! A form of JSON that survives JavaScript and jq, which round whole numbers from 2⁵³ on.
//!
//! This form has such numbers as strings, and its reader takes both. Ids and timestamps always use it. For
//! 64-bit numbers of your own, wrap a value in [`JsonSafe`], or mark a field:
//!
//! ```
//! #[derive(serde::Serialize, serde::Deserialize)]
//! struct Order(#[serde(with = "synod_vector_clock::json_safe")] u64);
//!
//! assert_eq!(serde_json::to_string(&Order(1 << 53))?, r#""9007199254740992""#);
//! # Ok::<(), serde_json::Error>(())
//! ```
//!
//! serde reads flattened fields, and untagged or internally tagged enums, before it knows their types. So
//! mark the fields inside these, and not the type around them.
use serde::{Deserialize, Deserializer, Serialize, Serializer};

mod read;
mod write;

/// Wraps any value, so that its 64-bit integers are strings in JSON if a double would round them. Binary
/// formats stay as they are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct JsonSafe<T> {
    /// The value, which may hold such integers at any depth.
    pub value: T,
}

impl<T> JsonSafe<T> {
    /// Wraps a value, or a reference to one.
    pub fn new(value: T) -> JsonSafe<T> {
        JsonSafe { value }
    }
}

impl<T: Serialize> Serialize for JsonSafe<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serialize(&self.value, serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for JsonSafe<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserialize(deserializer).map(JsonSafe::new)
    }
}

/// Writes the safe form, for `#[serde(with = "synod_vector_clock::json_safe")]`.
///
/// # Errors
/// The value or the format fails to serialize.
pub fn serialize<T: Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
    if !serializer.is_human_readable() {
        return value.serialize(serializer);
    }
    value.serialize(write::Quoting(serializer))
}

/// Reads the safe form or the plain one.
///
/// # Errors
/// The input is neither.
pub fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    if !deserializer.is_human_readable() {
        return T::deserialize(deserializer);
    }
    T::deserialize(read::Unquoting(deserializer))
}
