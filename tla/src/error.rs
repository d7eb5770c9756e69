//! The errors that prevent a verdict.
use std::{io, path::PathBuf};

use thiserror::Error;

use crate::{Engine, Limit, Refusal};

/// Why there is no verdict. Such an error must never be taken for a verdict.
#[derive(Debug, Error)]
pub enum TlaError {
    /// The command line names an unknown model.
    #[error("there is no model {name}; there are: {}", .known.join(", "))]
    NoSuchModel {
        /// The name as it was given.
        name: String,
        /// The names to choose from.
        known: Vec<String>,
    },
    /// A file of expected results is invalid.
    #[error("{path}: {why}")]
    BadExpectations {
        /// The file, such as an `expected.toml`.
        path: PathBuf,
        /// The parser's error, or the rule that an entry breaks.
        why: String,
    },
    /// A bundled spec or its cfg is invalid.
    #[error("{engine} cannot check {cfg}: {why}")]
    BadSpec {
        /// The engine that has failed. The other may accept the spec.
        engine: Engine,
        /// The name of the model.
        cfg: String,
        /// The engine's own message.
        why: String,
    },
    /// The search stopped before it covered the whole model.
    #[error("{engine} stopped at a limit ({}) in {cfg}, after {distinct} states: there is no verdict", .limit.name())]
    LimitReached {
        /// The engine that has stopped. The other has different limits.
        engine: Engine,
        /// The name of the model.
        cfg: String,
        /// The resource that ran out.
        limit: Limit,
        /// The number of distinct states until then.
        distinct: u64,
    },
    /// No violation was found, but the check leaves a part of the question open.
    ///
    /// These are the cases. In the first four, a violation that was found still counts.
    ///
    /// - Nothing could have failed, because there is nothing to check or no initial state.
    /// - The spec uses `RandomElement` or `RandomSubset`, so only one sample was checked.
    /// - There is no fair behaviour within the constraints, so any liveness property would hold.
    /// - TLC has stopped early, as after `TLCSet("exit", TRUE)`.
    /// - TLC has checked liveness under a `SYMMETRY` or a `VIEW`.
    /// - A Toolbox model's copy of the spec differs from the original, or a PlusCal translation may be stale.
    #[error("{}: there is no verdict, because {why}", .path.display())]
    Inconclusive {
        /// The module or the cfg that is the cause.
        path: PathBuf,
        /// The reason, and then the remedy.
        why: String,
    },
    /// A file operation failed.
    #[error("{path}: {source}; check the permissions and the free disk space")]
    Files {
        /// The file or folder, which may be a temporary one.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// TLC or Java is not available.
    #[error(
        "TLC is not available ({why}). It needs Java 11 or later on the PATH and tla2tools.jar in TLA2TOOLS_JAR; in a checkout on Unix, `export TLA2TOOLS_JAR=\"$(scripts/tlc --jar)\"` fetches the jar, and https://github.com/tlaplus/tlaplus/releases has it. The engine tla-checker needs neither"
    )]
    NoTlc {
        /// Says which of the two is missing or does not start.
        why: String,
    },
    /// The built-in engine does not support a module.
    #[error("{refusal}\n{}", remedy(.no_tlc.as_deref()))]
    Refused {
        /// The first such construct that the engine has met.
        refusal: Refusal,
        /// Why TLC could not take over, if it was tried.
        no_tlc: Option<String>,
    },
    /// The user's module or its cfg is missing, or TLC finds a mistake in it.
    #[error("{}: {why}", .path.display())]
    BadModule {
        /// The file. It ends in `:LINE` if the built-in engine has located the mistake.
        path: PathBuf,
        /// The mistake, in the words of the engine that has found it.
        why: String,
    },
}

fn remedy(no_tlc: Option<&str>) -> String {
    let state = no_tlc.map_or(String::new(), |why| format!(", but it is not available ({why})"));
    format!(
        "If the spec is correct, TLC can check it (--engine tlc){state}. TLC needs Java 11 or later, and TLA2TOOLS_JAR set to \
         a tla2tools.jar from https://github.com/tlaplus/tlaplus/releases"
    )
}
