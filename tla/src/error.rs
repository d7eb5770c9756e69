//! What can go wrong before there is a verdict, and whose fault it is.
use std::{io, path::PathBuf};

use thiserror::Error;

use crate::{Engine, Refusal};

/// Why there is no verdict. Such an error must never be taken for a verdict.
#[derive(Debug, Error)]
pub enum TlaError {
    /// The operator's fault: the name on the command line.
    #[error("there is no model {name}; there are: {}", .known.join(", "))]
    NoSuchModel { name: String, known: Vec<String> },
    /// Our fault: the file of expectations is wrong.
    #[error("{path}: {why}")]
    BadExpectations { path: PathBuf, why: String },
    /// Our fault: the spec or its cfg is wrong.
    #[error("{engine} cannot check {cfg}: {why}")]
    BadSpec { engine: Engine, cfg: String, why: String },
    /// The verdict would be about less than the whole model.
    #[error("{engine} stopped at a limit ({limit}) in {cfg}, after {distinct} states: the verdict is open")]
    LimitReached { engine: Engine, cfg: String, limit: &'static str, distinct: u64 },
    /// The machine's fault.
    #[error("{path}: {source}; is there space, and may it be written?")]
    Files { path: PathBuf, source: io::Error },
    /// The machine's fault.
    #[error(
        "TLC is not here ({why}). It needs Java 11 or later on the PATH and tla2tools.jar in TLA2TOOLS_JAR; scripts/tlc fetches the jar, and https://github.com/tlaplus/tlaplus/releases has it. The engine tla-checker needs neither"
    )]
    NoTlc { why: String },
    /// The built-in engine cannot be trusted with a module. `no_tlc` says why TLC could not take over, if it was tried.
    #[error("{refusal}\n{}", remedy(.no_tlc.as_deref()))]
    Refused { refusal: Refusal, no_tlc: Option<String> },
    /// The user's fault: a module or its cfg is missing, or TLC finds a mistake in it.
    #[error("{}: {why}", .path.display())]
    BadModule { path: PathBuf, why: String },
}

fn remedy(no_tlc: Option<&str>) -> String {
    let state = no_tlc.map_or(String::new(), |why| format!(", but it is not here ({why})"));
    format!(
        "If this is no mistake in the spec, TLC can check it (--engine tlc){state}. TLC needs Java 11 or later, and TLA2TOOLS_JAR set to \
         a tla2tools.jar from https://github.com/tlaplus/tlaplus/releases"
    )
}
