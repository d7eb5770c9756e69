//! Replicates your own state machine by Raft, Multi-Paxos or a chain.
//!
//! Implement [`StateMachine`](crate::node::StateMachine) and [`Workload`], and choose the algorithm by one
//! type. The page "Replicate your state machine" of the manual has a whole program.
//!
//! | feature | adds |
//! |---|---|
//! | `raft`, `paxos`, `chain` | `Raft<M>`, `MultiPaxos<M>` and `Chain<M>`, for [`Sweep`](crate::Sweep) and [`model_check`] |
//! | `program` | `main`, with the subcommands of `synod`, such as the debugger |
//! | `nodes` | the subcommands of real nodes, `Client`, `EmbeddedNode` and its `ReplicaHandle` |
pub use synod_lab::machine::{Command, Invariant, Replication, Workload, listing, model_check};
pub use synod_lab::protocol::replica::Replica;

#[cfg(feature = "chain")]
pub use synod_chain_replication_lab::own_machine::Chain;
#[cfg(feature = "paxos")]
pub use synod_paxos_lab::own_machine::MultiPaxos;
#[cfg(feature = "raft")]
pub use synod_raft_lab::own_machine::Raft;

/// Runs the subcommands of `synod` for several algorithms, each from [`listing`]. Call it from your `main`.
#[cfg(feature = "program")]
pub fn main_of(entries: &[crate::Entry]) -> std::process::ExitCode {
    // A node starts a tokio runtime, which it cannot do on the thread of an async `main`.
    let entries = entries.to_vec();
    let thread = std::thread::Builder::new().name("main".into()).stack_size(8 << 20);
    let thread = thread.spawn(move || crate::main(&entries)).expect("a thread can be started");
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Runs the subcommands of `synod` for this algorithm. Call it from your `main`.
#[cfg(feature = "program")]
pub fn main<A: Replication>() -> std::process::ExitCode {
    main_of(&[listing::<A>()])
}

#[cfg(feature = "nodes")]
pub use synod_cli::EmbeddedNode;
#[cfg(feature = "nodes")]
pub use synod_runtime::{
    CommandError, Config, Error, HandleError, Leadership, ReplicaHandle, RunningNode, TypedClient as Client,
};
#[cfg(feature = "nodes")]
#[doc(hidden)]
pub use synod_runtime::{ConfigError, LogError, Member};
