//! The program behind `cargo x mutants`.
use std::{env, io, process::ExitCode};

use synod_xtask::{command, mutants};

fn main() -> ExitCode {
    let arguments = env::args().skip(1).collect::<Vec<_>>();
    let run =
        |target: std::path::PathBuf| mutants::run(command::root(), &target, &arguments, &mut io::stdout());
    command::exit(command::target().and_then(run).map(|()| ExitCode::SUCCESS))
}
