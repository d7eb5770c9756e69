//! Helpers for two released types that cannot gain variants or fields, and so keep newer facts in their
//! messages.
//!
//! `ConfigError::other` creates a free-form error. `panic_place` and `panic_step` parse a `Violation` that
//! reports a node's panic.
use synod_protocol::{NodeId, compat};

use crate::ConfigError;

impl ConfigError {
    /// Creates an error that has no variant of its own. The error uses `Liars`, the variant for the settings
    /// of Byzantine nodes, because only that variant prints its text unchanged.
    #[doc(hidden)]
    pub fn other(message: String) -> ConfigError {
        ConfigError::Liars(message)
    }
}

/// Returns the file and line of a panic, if the message of a violation describes one.
/// See also [`Violation::kind`](synod_protocol::Violation::kind).
pub fn panic_place(message: &str) -> Option<&str> {
    compat::panic_location(message)
}

/// Returns the node that panicked and what it was doing, from the message of such a violation.
/// See also [`Violation::kind`](synod_protocol::Violation::kind).
pub fn panic_step(message: &str) -> Option<(NodeId, &str)> {
    let panic = compat::parse_panic(message)?;
    Some((panic.node, panic.activity?))
}
