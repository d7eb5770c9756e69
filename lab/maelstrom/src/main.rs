//! `cargo maelstrom`: the subcommand `synod maelstrom` as a program of its own, which builds without any
//! algorithm.
use std::{env, process::ExitCode};

fn main() -> ExitCode {
    // The ptrace driver starts each node through this executable. In such a child, this call executes the
    // node's program and never returns.
    synod_lab_programs::traced::launch_if_asked();
    synod_lab_maelstrom::command::main("cargo maelstrom", env::args_os().skip(1).collect()).into()
}
