//! `cargo lab`: the subcommand `synod lab` as a program of its own, which builds without any algorithm.
use std::{io, process::ExitCode};

use clap::Parser;
use synod_teaching::{LabArgs, exit_code};

/// Start, test and grade the course labs.
#[derive(Parser)]
#[command(name = "cargo lab", bin_name = "cargo lab", max_term_width = synod_cli_shell::help_width())]
struct Cli {
    #[command(flatten)]
    args: LabArgs,
}

fn main() -> ExitCode {
    exit_code(Cli::parse().args.run(&mut io::stdout(), None))
}
