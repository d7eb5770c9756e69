//! The codes of Maelstrom's `error` replies.

// These errors are definite: the request did not take effect.
pub(crate) const NOT_SUPPORTED: u64 = 10;
pub(crate) const TEMPORARILY_UNAVAILABLE: u64 = 11;
pub(crate) const MALFORMED_REQUEST: u64 = 12;
pub(crate) const KEY_DOES_NOT_EXIST: u64 = 20;
pub(crate) const PRECONDITION_FAILED: u64 = 22;
pub(crate) const TXN_CONFLICT: u64 = 30;

// These errors are indefinite: the request may have taken effect.
pub(crate) const TIMEOUT: u64 = 0;
pub(crate) const CRASH: u64 = 13;
pub(crate) const USER_DEFINED: u64 = 1000;
