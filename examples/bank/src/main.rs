//! The bank's servers on each algorithm, with the subcommands of `synod`: `bank cluster bank-raft --nodes 3`.
use bank::Bank;
use synod::machine::{Chain, MultiPaxos, Raft, listing, main_of};

fn main() -> std::process::ExitCode {
    main_of(&[listing::<Raft<Bank>>(), listing::<MultiPaxos<Bank>>(), listing::<Chain<Bank>>()])
}
