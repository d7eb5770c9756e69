//! Re-exports the public items for Byzantine nodes, which settings and files call liars. `docs/scenarios.md`
//! explains what they do.
//!
//! `PREFIX` is `liars.`, with which the names of their settings begin. The methods of `Traits` choose the
//! Byzantine nodes of a run.
pub use crate::{byzantine::PREFIX, subject::compat::Traits};
