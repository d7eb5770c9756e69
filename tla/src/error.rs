//! The errors that prevent a verdict.
use std::{io, path::PathBuf};

use thiserror::Error;

use crate::{Engine, Refusal};

/// Why there is no verdict. Such an error must never be taken for a verdict.
#[derive(Debug, Error)]
pub enum TlaError {
    /// The command line names an unknown model.
    #[error("there is no model {name}; there are: {}", .known.join(", "))]
    NoSuchModel { name: String, known: Vec<String> },
    /// A file of expected results is invalid.
    #[error("{path}: {why}")]
    BadExpectations { path: PathBuf, why: String },
    /// A bundled spec or its cfg is invalid.
    #[error("{engine} cannot check {cfg}: {why}")]
    BadSpec { engine: Engine, cfg: String, why: String },
    /// The search stopped before it covered the whole model.
    #[error("{engine} stopped at a limit ({limit}) in {cfg}, after {distinct} states: there is no verdict")]
    LimitReached { engine: Engine, cfg: String, limit: &'static str, distinct: u64 },
    /// A file operation failed.
    #[error("{path}: {source}; check the permissions and the free disk space")]
    Files { path: PathBuf, source: io::Error },
    /// TLC or Java is not available.
    #[error(
        "TLC is not available ({why}). It needs Java 11 or later on the PATH and tla2tools.jar in TLA2TOOLS_JAR; in a checkout, `export TLA2TOOLS_JAR=$(scripts/tlc --jar)` fetches the jar, and https://github.com/tlaplus/tlaplus/releases has it. The engine tla-checker needs neither"
    )]
    NoTlc { why: String },
    /// The built-in engine does not support a module. `no_tlc` says why TLC could not take over, if it was tried.
    #[error("{refusal}\n{}", remedy(.no_tlc.as_deref()))]
    Refused { refusal: Refusal, no_tlc: Option<String> },
    /// The user's module or its cfg is missing, or TLC finds a mistake in it.
    #[error("{}: {why}", .path.display())]
    BadModule { path: PathBuf, why: String },
}

fn remedy(no_tlc: Option<&str>) -> String {
    let state = no_tlc.map_or(String::new(), |why| format!(", but it is not available ({why})"));
    format!(
        "If the spec is correct, TLC can check it (--engine tlc){state}. TLC needs Java 11 or later, and TLA2TOOLS_JAR set to \
         a tla2tools.jar from https://github.com/tlaplus/tlaplus/releases"
    )
}
