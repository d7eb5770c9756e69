//! `synod` for a first run. It leaves out gRPC and stateright, which would be a third of the build.
use std::{
    env,
    process::{Command, ExitCode},
};

use synod_cli_verbs::Repository;
use synod_lab::{ALGORITHM_NAMES, ALGORITHMS};

fn main() -> ExitCode {
    // `cargo x run` hands such a run to the whole program, which has the exporter.
    let exports =
        env::args_os().any(|word| word == "--otlp" || word.as_encoded_bytes().starts_with(b"--otlp="));
    if exports
        && let Some(cargo) = env::var_os("CARGO")
        && let Ok(status) = Command::new(cargo).arg("x").args(env::args_os().skip(1)).status()
    {
        return status
            .code()
            .and_then(|code| u8::try_from(code).ok())
            .map_or(ExitCode::FAILURE, ExitCode::from);
    }
    synod_cli_verbs::main(
        ALGORITHMS,
        Repository { entries: ALGORITHMS, names: ALGORITHM_NAMES },
        env!("CARGO_PKG_VERSION"),
    )
}
