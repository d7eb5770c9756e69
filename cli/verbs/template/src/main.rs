//! The register on the command line: `cargo run --features program -- run register`.
use std::process::ExitCode;

fn main() -> ExitCode {
    synod::main(&[synod::Entry::of::<register::Register>("a register with a primary and backups")])
}
