//! The model checker's entry points for one algorithm, without its type.
#[cfg(feature = "stateright")]
use std::net::SocketAddr;

use synod_model_check::Counts;

use super::{CheckReport, Listed, OptionError, Options};

/// The functions that `synod check` calls for an algorithm.
#[allow(
    clippy::type_complexity,
    reason = "each function is named by its field, and its type is written once"
)]
#[derive(Clone, Copy, Debug)]
pub struct Check {
    /// Lists the algorithm's scopes, that is, its model-checking configurations.
    pub scopes: fn() -> Vec<Listed>,
    /// Model-checks one scope. The callback receives the progress, and returns whether to continue.
    pub explore: fn(&Options, &(dyn Fn(Counts) -> bool + Sync)) -> Result<CheckReport, OptionError>,
    /// Serves stateright's Explorer at the address. The callback receives a description of the scope.
    #[cfg(feature = "stateright")]
    pub serve: fn(&Options, SocketAddr, &dyn Fn(String)) -> Result<(), OptionError>,
}
