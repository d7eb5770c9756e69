//! `synod-wrong`: the `synod` command line with deliberately broken variants of Raft, for end-to-end tests of
//! its failure reports.
use std::process::ExitCode;

use synod::{Entry, raft::Raft};
use synod_tests::wrong::{Doomed, Forgetful, Leaky, Restless};

fn main() -> ExitCode {
    synod::main(&[
        // Unchanged Raft is the control, which passes.
        Entry::of::<Raft>("as it is"),
        // This fails an invariant, which falsely claims that no server leads a third term.
        Entry::of::<Doomed>("held to a property that no cluster keeps").with_model_checking::<Doomed>(),
        // This fails the linearizability check, because its history has a read of a value that was never
        // written.
        Entry::of::<Forgetful>("a client mishears what it reads").with_model_checking::<Forgetful>(),
        // These two fail the determinism check: their requests depend on a global counter and on the process
        // id.
        Entry::of::<Leaky>("asks something else in the first run of a process"),
        Entry::of::<Restless>("asks something else in each process"),
    ])
}
