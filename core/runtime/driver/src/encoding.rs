//! The two encodings of a real node's records and messages: `Compact` and `Named`. The choice is a type
//! parameter, so that each algorithm compiles only the one that it uses.
use synod_protocol::Data;
use synod_runtime_log::codec;

use crate::fragments::MAX_UNFRAGMENTED_BYTES;

pub(crate) trait Encoding: Send + 'static {
    /// Whether the bytes include the names of fields and variants.
    const HAS_NAMES: bool;

    /// Appends a record or a message to `bytes`.
    fn write<T: Data>(bytes: &mut Vec<u8>, value: &T) -> Result<(), String>;
    /// Works like `write`, and always checks that the bytes decode to the same value.
    fn write_checked<T: Data>(bytes: &mut Vec<u8>, value: &T) -> Result<(), String>;
    fn read<T: Data>(bytes: &[u8]) -> Result<T, String>;
    /// Says whether a message of this [`rough_length`] must be sent in fragments.
    fn is_long<T: Data>(message: &T, rough_length: u64) -> bool;

    /// Serialises a response to a client as text, which `from_text` decodes to an equal value.
    fn to_text<T: Data>(value: &T) -> Option<String>;
    fn from_text<T: Data>(text: &str) -> Result<T, String>;
}

/// Estimates the bytes of a message, but only as far as it matters for fragments.
pub(crate) fn rough_length<T: Data>(message: &T) -> u64 {
    codec::rough_length(message, MAX_UNFRAGMENTED_BYTES)
}

/// Identifies fields and variants by position. That is safe only for Synod's own algorithms, which never
/// reorder them between releases.
pub(crate) struct Compact;

impl Encoding for Compact {
    const HAS_NAMES: bool = false;

    fn write<T: Data>(bytes: &mut Vec<u8>, value: &T) -> Result<(), String> {
        codec::write_compact(bytes, value);
        Ok(())
    }

    fn write_checked<T: Data>(bytes: &mut Vec<u8>, value: &T) -> Result<(), String> {
        let start = bytes.len();
        codec::write_compact(bytes, value);
        if codec::read_compact::<T>(&bytes[start..])? != *value {
            return Err("it decodes to a different value".to_owned());
        }
        Ok(())
    }

    fn read<T: Data>(bytes: &[u8]) -> Result<T, String> {
        codec::read_compact(bytes)
    }

    fn is_long<T: Data>(_: &T, rough_length: u64) -> bool {
        rough_length > MAX_UNFRAGMENTED_BYTES
    }

    fn to_text<T: Data>(value: &T) -> Option<String> {
        serde_json::to_string(value).ok()
    }

    fn from_text<T: Data>(text: &str) -> Result<T, String> {
        serde_json::from_slice(text.as_bytes()).map_err(|error| error.to_string())
    }
}

/// Identifies fields and variants by name, checks each value that it writes, and refuses a field that it does
/// not know.
pub(crate) struct Named;

impl Encoding for Named {
    const HAS_NAMES: bool = true;

    fn write<T: Data>(bytes: &mut Vec<u8>, value: &T) -> Result<(), String> {
        codec::write_exactly(bytes, value)
    }

    fn write_checked<T: Data>(bytes: &mut Vec<u8>, value: &T) -> Result<(), String> {
        Named::write(bytes, value)
    }

    fn read<T: Data>(bytes: &[u8]) -> Result<T, String> {
        codec::read_strictly(bytes)
    }

    /// Leaves a margin of a factor of four, because the binary encoding with names can be several times as
    /// long as the JSON.
    fn is_long<T: Data>(message: &T, unescaped: u64) -> bool {
        const LIMIT: u64 = MAX_UNFRAGMENTED_BYTES / 4;
        const LONGEST_ESCAPE: u64 = 6;

        // Counting the escapes reads each byte, so it is done only if they can decide.
        unescaped > LIMIT || unescaped * LONGEST_ESCAPE > LIMIT && codec::json_length(message) > LIMIT
    }

    fn to_text<T: Data>(value: &T) -> Option<String> {
        codec::to_text(value).ok()
    }

    fn from_text<T: Data>(text: &str) -> Result<T, String> {
        codec::from_text_strictly(text)
    }
}
