//! `synod` for a first run. It leaves out gRPC and stateright, which would be a third of the build.
use std::process::ExitCode;

use synod_cli_verbs::Repository;
use synod_lab::{ALGORITHM_NAMES, ALGORITHMS, LISTINGS};

fn main() -> ExitCode {
    synod_cli_verbs::main(ALGORITHMS, Repository { listings: LISTINGS, names: ALGORITHM_NAMES })
}
