//! Reads a trace spec: a TLA+ module that steps through a recorded run.
//!
//! Its constant `Trace` is the sequence of events, and its variable `l` the position in that sequence.
use std::{fs, path::PathBuf};

use serde_json::Value as Json;

use crate::{
    Engine, SpecDir, TlaError,
    module::folder_of,
    translate::{Purpose, SpecError, TranslatedModel, translate},
};

/// The constant of every trace spec that holds the events.
pub(super) const TRACE: &str = "Trace";

/// A trace spec defines this name to promise that it reads `msgs`, the set of sent messages, only to check
/// that a received message was sent. Validation may then drop old messages from that set.
pub(super) const ONLY_RECEIVED: &str = "OnlyReceived";

/// An action that a trace spec may define to drop what no later event depends on. It is not part of the
/// spec's behaviours.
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
        let [tla, cfg] =
            ["tla", "follow.cfg"].map(|extension| specs.folder().join(format!("{module}.{extension}")));
        TraceSpec { module, tla, cfg, constants }
    }

    /// Translates the spec for the evaluator. With `keeps_source_text`, conditions keep their text, so that a
    /// rejection can quote them.
    pub(super) fn translate(&self, keeps_source_text: bool) -> Result<TranslatedModel, TlaError> {
        if self.tla.is_file() && !self.cfg.is_file() {
            let why = format!(
                "there is no {}; write one with lines such as `SPECIFICATION TraceSpec` and `INVARIANT TypeOK`",
                self.cfg.display()
            );
            return Err(TlaError::BadModule { path: self.tla.clone(), why });
        }

        let supplied_constants: Vec<&str> =
            self.constants.iter().map(|(name, _)| *name).chain([TRACE]).collect();
        let optional_definitions = [ONLY_RECEIVED, TIDY];
        let purpose = Purpose::Trace {
            supplied_constants: &supplied_constants,
            extra_definitions: &optional_definitions,
            keeps_source_text,
        };
        let model = translate(&self.tla, &self.cfg, purpose).map_err(to_tla_error)?;
        if !model.constraints.is_empty()
            || !model.action_constraints.is_empty()
            || !model.spec.has_only_invariants()
        {
            return Err(to_tla_error(
                // The error points at the SPECIFICATION or INIT.
                model.at.unsupported("a cfg with a CONSTRAINT, or a PROPERTY that is not an invariant"),
            ));
        }
        Ok(model)
    }

    /// Returns whether the trace spec reads the names of actions, but no module in its folder has this one.
    pub(super) fn lacks_action(&self, name: &str) -> bool {
        let mut modules = String::new();
        for file in fs::read_dir(folder_of(&self.tla)).into_iter().flatten().flatten() {
            if file.path().extension().is_some_and(|extension| extension == "tla") {
                let Ok(bytes) = fs::read(file.path()) else { return false };
                modules += &String::from_utf8_lossy(&bytes);
            }
        }

        modules.contains(".action") && !modules.contains(&format!("\"{name}\""))
    }

    pub(super) fn spec_error(&self, why: impl Into<String>) -> TlaError {
        bad_spec(&self.module, why.into())
    }
}

/// Converts an error of the translation. An unsupported construct is reported as a mistake in the trace spec.
pub(super) fn to_tla_error(spec_error: SpecError) -> TlaError {
    // An error that does not blame the spec names an unsupported construct.
    let what = format!("trace validation does not support {}", spec_error.what);
    let mistake = if spec_error.is_invalid { spec_error } else { spec_error.at.invalid(what) };
    let why_tlc_is_unavailable = None;
    mistake.error(why_tlc_is_unavailable)
}

pub(super) fn bad_spec(module: &str, why: String) -> TlaError {
    TlaError::BadSpec { engine: Engine::TlaChecker, cfg: format!("{module}.follow"), why }
}
