//! The bank's servers on each algorithm, with the subcommands of `synod`: `bank cluster bank-raft --nodes 3`.
use bank::Bank;
use synod::machine::{Chain, MultiPaxos, Raft, listing, main_of};

/// With the system's allocator, a node spends a quarter of its time allocating.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    main_of(&[listing::<Raft<Bank>>(), listing::<MultiPaxos<Bank>>(), listing::<Chain<Bank>>()])
}
