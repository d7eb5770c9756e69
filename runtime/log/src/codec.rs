//! How a record becomes bytes: all of [`synod_protocol_codec`].
//!
//! Released programs call the five functions here. They forward, because `cargo x api` cannot follow a
//! re-export into another crate.
use serde::{Serialize, de::DeserializeOwned};
pub use synod_protocol_codec::*;

/// Writes the record at the end of `bytes`.
pub fn write(bytes: &mut Vec<u8>, record: &impl Serialize) {
    synod_protocol_codec::write(bytes, record);
}

/// Reads what [`write()`] wrote, in this release or an earlier one.
///
/// # Errors
/// The bytes are not exactly one record.
pub fn read<R: DeserializeOwned>(bytes: &[u8]) -> Result<R, String> {
    synod_protocol_codec::read(bytes)
}

/// Reads a value with the types of an algorithm, as [`serde_json::from_value`] does.
///
/// # Errors
/// The JSON is not such a value.
pub fn from_json<T: DeserializeOwned>(value: &serde_json::Value) -> serde_json::Result<T> {
    synod_protocol_codec::from_json(value)
}

/// Returns how many bytes the value takes as JSON.
pub fn json_length(value: &impl Serialize) -> u64 {
    synod_protocol_codec::json_length(value)
}

/// Estimates [`json_length`]. Counting may stop as soon as the length exceeds `enough`.
pub fn rough_length(value: &impl Serialize, enough: u64) -> u64 {
    synod_protocol_codec::rough_length(value, enough)
}
