//! The built-in scenarios of `synod run --lecture`.

/// The scenario of an algorithm that has none of its own for a lecture.
pub(crate) const CRASH: &str = include_str!("lecture/crash.toml");

/// The scenario of those that keep the key–value store in a log.
pub const LEADER: &str = include_str!("lecture/leader.toml");
