//! Reads a trace spec: a TLA+ module that steps through a recorded run.
//!
//! Its constant `Trace` is the sequence of events, and its variable `l` the position in that sequence.
use std::path::PathBuf;

use serde_json::Value as Json;

use crate::{
    Engine, SpecDir, TlaError,
    translate::{Purpose, SpecError, Translated, translate},
};

/// The constant of every trace spec that holds the events.
pub(super) const TRACE: &str = "Trace";

/// The name that a trace spec defines to say that only `Received` looks into `msgs`. Then old messages may be forgotten.
pub(super) const ONLY_RECEIVED: &str = "OnlyReceived";

/// An action that a trace spec may define to drop what no later event depends on. It is not part of the spec's behaviours.
pub(super) const TIDY: &str = "Tidy";

/// The files of a trace spec, and the values that the caller gives to its constants.
pub(super) struct TraceSpec<'a> {
    pub(super) module: String,
    pub(super) tla: PathBuf,
    cfg: PathBuf,
    pub(super) constants: &'a [(&'a str, Json)],
}

impl<'a> TraceSpec<'a> {
    pub(super) fn new(specs: &SpecDir, spec: &str, constants: &'a [(&'a str, Json)]) -> Self {
        let module = format!("{spec}Trace");
        let [tla, cfg] = ["tla", "follow.cfg"].map(|end| specs.folder().join(format!("{module}.{end}")));
        TraceSpec { module, tla, cfg, constants }
    }

    /// With `has_quotes`, the conditions carry their source text, by which a rejection is explained.
    pub(super) fn translate(&self, has_quotes: bool) -> Result<Translated, TlaError> {
        let given: Vec<&str> = self.constants.iter().map(|(name, _)| *name).chain([TRACE]).collect();
        let purpose = Purpose::Trace { given: &given, wanted: &[ONLY_RECEIVED, TIDY], has_quotes };
        let model = translate(&self.tla, &self.cfg, purpose).map_err(refused)?;
        if !model.constraints.is_empty()
            || !model.action_constraints.is_empty()
            || !model.spec.has_only_invariants()
        {
            return Err(refused(
                model.at.refuse("a cfg with a CONSTRAINT, or a PROPERTY that is not an invariant"),
            ));
        }
        Ok(model)
    }

    pub(super) fn bad(&self, why: impl Into<String>) -> TlaError {
        bad_spec(&self.module, why.into())
    }
}

pub(super) fn refused(fault: SpecError) -> TlaError {
    let what = format!("trace validation does not support {}", fault.what);
    if fault.is_mistake { fault } else { fault.at.mistake(what) }.error(None)
}

pub(super) fn bad_spec(module: &str, why: String) -> TlaError {
    TlaError::BadSpec { engine: Engine::TlaChecker, cfg: format!("{module}.follow"), why }
}
