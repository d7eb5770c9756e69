//! The forms in which traces and replay files store a run. Only these modules know them, and they must not
//! change.
mod config;
pub(crate) use config::StoredConfig;

mod cut;
pub(crate) use cut::StoredCut;

mod draws;

pub(crate) use config::POWER_FAILURE;
pub(crate) use draws::{DrawId, Route};
