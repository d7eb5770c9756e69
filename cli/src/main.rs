//! The binary `synod`, with the algorithms of this repository.
use std::process::ExitCode;

use synod_cli_verbs::Repository;
use synod_lab::{ALGORITHM_NAMES, ALGORITHMS};

/// With the system's allocator, a real node spends a quarter of its time allocating for gRPC.
#[cfg(feature = "nodes")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let repository = Repository { entries: ALGORITHMS, names: ALGORITHM_NAMES };
    synod_cli_verbs::main(ALGORITHMS, repository, env!("SYNOD_VERSION"))
}
