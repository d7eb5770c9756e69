//! The error codes of Maelstrom's protocol that the services send and the checkers interpret.

pub(crate) const NOT_SUPPORTED: u64 = 10;
pub(crate) const MALFORMED_REQUEST: u64 = 12;
pub(crate) const KEY_DOES_NOT_EXIST: u64 = 20;
pub(crate) const PRECONDITION_FAILED: u64 = 22;
