//! The built-in fault scripts of `synod run --lecture`, a run that is small enough to show to a class.

/// The default lecture scenario.
pub(crate) const CRASH: &str = include_str!("lecture/crash.toml");

/// The lecture scenario of algorithms that replicate the key–value store with a log.
pub const LEADER: &str = include_str!("lecture/leader.toml");
