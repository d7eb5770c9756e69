//! `cargo synod`: the subcommands of `synod` for your server, under the name `my-raft`.
use std::process::ExitCode;

fn main() -> ExitCode {
    judge::install(const { &[&judge::Table::of::<yours::Server>()] });
    synod::main(&[synod::Entry::of::<judge::MyRaft>("the Raft of src/solution.rs")])
}
