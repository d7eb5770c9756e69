//! The program `synod`, for any set of algorithms: [`main`] gives them every subcommand.
use std::process::ExitCode;

use synod_cli_verbs::Repository;
use synod_lab::{ALGORITHM_NAMES, Entry, LISTINGS, Listing};

/// Parses the command line, and runs it with these algorithms. Exits as `synod` does: `synod --help` has the
/// codes.
pub fn main(entries: &[Entry]) -> ExitCode {
    synod_cli_verbs::main(entries, Repository { listings: LISTINGS, names: ALGORITHM_NAMES })
}

/// Works like [`main`], for state machines of your own. `synod::machine::listing` makes each element, which
/// adds backups to its entry.
pub fn main_of(listings: &[Listing]) -> ExitCode {
    synod_cli_verbs::main_of(listings, Repository { listings: LISTINGS, names: ALGORITHM_NAMES })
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
