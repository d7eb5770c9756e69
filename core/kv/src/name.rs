//! Text names for keys.
use alloc::{string::String, sync::Arc};
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest, Sha256};

use crate::Key;

/// The keys from here on are hashes of names.
pub(crate) const FIRST_HASH: Key = 1 << 63;

/// Any text, as the name of a [`Key`]. It is written and read as the text alone.
///
/// A decimal number below 2⁶³ without leading zeros stands for itself. Any other text stands for 2⁶³ plus 63
/// bits of its SHA-256. Data folders hold these numbers, so the rule must never change.
///
/// ```
/// use synod_kv::Name;
///
/// assert_eq!(Name::from("7").key(), 7);
/// assert_eq!(Name::from("abc").key(), 0xba78_16bf_8f01_cfea);
/// ```
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Name {
    pub(crate) text: Arc<str>,
    key: Key,
}

impl Name {
    /// Returns the number that the name stands for, which was computed when the name was made.
    pub fn key(&self) -> Key {
        self.key
    }

    /// Returns the text as it was given, without any normalisation.
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl From<&str> for Name {
    fn from(text: &str) -> Name {
        let is_plain = text == "0" || !text.starts_with(['0', '+']);
        let number = text.parse().ok().filter(|number| is_plain && *number < FIRST_HASH);
        Name { text: text.into(), key: number.unwrap_or_else(|| FIRST_HASH | sha256(text.as_bytes())) }
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)
    }
}

impl Serialize for Name {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Name, D::Error> {
        String::deserialize(deserializer).map(|text| text.as_str().into())
    }
}

/// Returns the first 64 bits of the SHA-256 of these bytes.
fn sha256(bytes: &[u8]) -> u64 {
    Sha256::digest(bytes).iter().take(8).fold(0, |bits, byte| bits << 8 | u64::from(*byte))
}
