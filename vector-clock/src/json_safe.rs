//! A form of JSON that survives JavaScript and jq, which round whole numbers above 2⁵³.
//!
//! Random ids and all hybrid timestamps are that large. The plain form has them as numbers, as stored
//! documents do. This form writes them as strings, and reads both.
//!
//! ```
//! use serde::{Deserialize, Serialize};
//! use synod_vector_clock::{JsonSafe, Timestamp};
//!
//! let stamp = Timestamp::from_millis(1_800_000_000_000)?;
//! assert_eq!(serde_json::to_string(&JsonSafe::new(stamp))?, r#""117964800000000000""#);
//!
//! #[derive(Serialize, Deserialize)]
//! struct Message {
//!     #[serde(with = "synod_vector_clock::json_safe")]
//!     sent: Timestamp,
//! }
//! let message: Message = serde_json::from_str(r#"{"sent":"117964800000000000"}"#)?;
//! assert_eq!(message.sent, stamp);
//! # Ok::<(), Box<dyn std::error::Error>>(())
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
    /// A clock, or anything that holds clocks.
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
