//! A table of function pointers, through which non-generic code calls an algorithm.
//!
//! The public struct `Subject` serves the same purpose, but it is released and cannot get more fields. A new
//! function that needs the algorithm's type therefore goes here.
use serde_json::Value as Json;
use synod_model_check::Counts;
use synod_protocol::{ClientId, NodeId, Violation};
use synod_simulator::{Config, ConfigError, untimed::Searched as SearchCounts};

use super::TimedRun;
use crate::{
    byzantine::ByzantineModel,
    data::{
        ConvertedSteps, Counterexample, Line as ActionLine,
        live::Cluster,
        model_check::{CheckReport, ExtraOptions, OptionError, Options},
    },
    promise::Scale,
    simulated::Mixing,
};

/// The functions and facts that the public fields of [`Subject`](super::Subject) lack, or offer only in a
/// reduced form.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AlgorithmTable {
    /// Says how many Byzantine nodes the algorithm tolerates, and which nodes are always correct.
    pub(crate) byzantine: ByzantineModel,
    /// Says which settings the nodes of one run may differ in.
    pub(crate) mixing: Mixing,
    /// Says at which scale the algorithm promises progress with large values, if it does.
    pub(crate) large_values: fn() -> Option<Scale>,
    /// The scenario of `synod run --lecture`, as TOML.
    pub(crate) lecture: &'static str,
    /// The crate with the adapter, if the algorithm is a third-party library.
    pub(crate) adapter_crate: Option<&'static str>,
    /// Boots the nodes of a run, and executes none of its actions. The `Counterexample` describes the run,
    /// which need not fail.
    pub(crate) boot_debugger: fn(&Counterexample) -> Box<dyn Cluster>,
    /// Parses a request such as `x=1` into the action that sends it to a node. The error has examples.
    pub(crate) parse_request: fn(ClientId, NodeId, &str) -> Result<ActionLine, String>,
    /// Formats an action as a person types it, if the action is a request.
    pub(crate) format_request: fn(&ActionLine) -> Option<String>,

    // The following functions have counterparts among the public fields, which a program may overwrite. Call
    // them through the methods of `Subject`, which respect that.
    /// Makes the timed run of a seed, with these settings of the nodes, or those that it draws.
    pub(crate) timed_run: TimedRunFn<TimedRun>,
    /// Makes the untimed runs of a seed, and returns what they violate.
    pub(crate) untimed_runs: fn(&Config, SearchProgress<'_>) -> Option<Violation>,
    /// Converts this many steps of a timed run to actions.
    pub(crate) convert_steps: fn(&Config, &Json, u64) -> ConvertedSteps,
    /// The model checker. This is `None` unless the algorithm is registered as a program's `Entry`, so that a
    /// test which only sweeps does not compile it.
    pub(crate) model_check: Option<ModelCheckFn>,
}

pub(crate) type TimedRunFn<Run> = fn(&Config, Option<&Json>) -> Result<Run, ConfigError>;

/// Gets the counts of a guided search from time to time, and returns whether it may go on.
pub(crate) type SearchProgress<'a> = &'a mut dyn FnMut(SearchCounts) -> bool;
/// The boxed form of `SearchProgress`.
pub(crate) type OwnedProgress = Box<dyn FnMut(SearchCounts) -> bool>;

/// Model-checks one scope. The callback receives the progress, and returns whether to continue.
pub(crate) type ModelCheckFn =
    fn(&Options, ExtraOptions, &(dyn Fn(Counts) -> bool + Sync)) -> Result<CheckReport, OptionError>;
