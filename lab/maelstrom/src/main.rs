//! `cargo maelstrom`: the subcommand `synod maelstrom` as a program of its own, which builds without any algorithm.
use std::{env, process::ExitCode};

fn main() -> ExitCode {
    synod_lab_programs::traced::launch_if_asked();
    synod_lab_maelstrom::command::main("cargo maelstrom", env::args_os().skip(1).collect()).into()
}
