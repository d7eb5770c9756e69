//! The program `synod`, for any set of algorithms: [`main`] gives them every subcommand.
use std::process::ExitCode;

use synod_cli_verbs::Repository;
use synod_lab::{ALGORITHM_NAMES, ALGORITHMS, Entry};

/// Parses the command line, and runs it with these algorithms. Exits as `synod` does: `synod --help` has the
/// codes.
pub fn main(entries: &[Entry]) -> ExitCode {
    synod_cli_verbs::main(
        entries,
        Repository { entries: ALGORITHMS, names: ALGORITHM_NAMES },
        env!("CARGO_PKG_VERSION"),
    )
}

#[cfg(feature = "nodes")]
pub use synod_cli_verbs::EmbeddedNode;

/// `synod compare`: the algorithms that replicate the key–value store, side by side.
#[cfg(feature = "algorithms")]
pub mod compare {
    pub use synod_cli_verbs::compare::*;
    use synod_lab::comparison::Contestant;

    /// Returns the algorithms that all tables compare, in the order of the list.
    pub fn contestants() -> Vec<Contestant> {
        synod_lab::ALGORITHMS
            .iter()
            .filter_map(|entry| entry.contestant)
            .filter(Contestant::is_in_all_tables)
            .collect()
    }
}
