//! The model checker's entry points for one algorithm, without its type.
#[cfg(feature = "stateright")]
use std::net::SocketAddr;

use synod_model_check::Counts;

use super::{Exploration, Listed, OptionError, Options};

/// What `synod check` does with an algorithm.
#[allow(
    clippy::type_complexity,
    reason = "each function is named by its field, and its type is written once"
)]
#[derive(Clone, Copy, Debug)]
pub struct Check {
    pub scopes: fn() -> Vec<Listed>,
    pub explore: fn(&Options, &(dyn Fn(Counts) -> bool + Sync)) -> Result<Exploration, OptionError>,
    #[cfg(feature = "stateright")]
    pub serve: fn(&Options, SocketAddr, &dyn Fn(String)) -> Result<(), OptionError>,
}
