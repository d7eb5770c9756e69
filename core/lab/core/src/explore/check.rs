//! The model checker's entry points for one algorithm, without its type.
#[cfg(feature = "stateright")]
use std::net::TcpListener;

use synod_model_check::Progress;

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
    pub explore: fn(&Options, &Progress<'_>) -> Result<CheckReport, OptionError>,
    /// Serves the Explorer. The callbacks receive a description of the model, and the progress of its search.
    #[cfg(feature = "stateright")]
    pub serve: fn(&Options, TcpListener, &dyn Fn(&str), &Progress<'_>) -> Result<(), OptionError>,
}
