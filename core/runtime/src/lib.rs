//! Runs any node as a real process: gRPC between the nodes and to their clients, mutual TLS, and a log on
//! disk.
//!
//! [`serve`] is one node. [`Client`] calls a cluster, [`Local`] starts one as child processes, and
//! [`torture`] injects faults into such a cluster. All of these block: each has a tokio runtime inside.
//! [`TypedClient`] and [`RunningNode`] are for async programs. The node itself is behind
//! [`synod_runtime_driver::Machine`], so it is not compiled here for each algorithm.
#![warn(missing_docs)]
pub mod config;
pub use config::{Config, ConfigError, Member};

mod error;
pub use error::Error;
pub use synod_runtime_log::LogError;

mod node;
pub use node::{
    Booting, EmbeddedChannels, LAYOUT, NodeOptions, RunningNode, is_unused, next_disk, serve,
    stored_first_members,
};
mod handle;
pub use handle::{HandleChannels, HandleError, Leadership, ReplicaHandle};
pub mod metrics;

mod tls;
mod unary_codec;
pub mod certs;
pub mod signing;

mod kv_json;
mod error_reason;
pub mod backup;
mod client;
pub use client::{CallError, Client, CommandError, Discovery, Operation, Outcome, TypedClient};
mod block_on;

mod ports;
pub use ports::free_ports;
mod local;
pub use local::{Launch, Local};
#[cfg(unix)]
pub mod torture;

mod markers;
#[doc(hidden)]
pub use markers::{DIVERGED_DETAIL, OTHER_CLUSTER_DETAIL};
mod diagnostics;
pub use diagnostics::{flush_log, log_to_stderr, warn};

pub use synod_runtime_driver as driver;

/// The messages, clients and servers of the files in `proto/`.
#[allow(clippy::all, missing_docs, unreachable_pub, rust_2018_idioms, reason = "this code is generated")]
pub mod proto {
    tonic::include_proto!("synod.v1");
    tonic::include_proto!("synod.peer.v1");
    tonic::include_proto!("synod.backup.v1");
    pub(crate) const DESCRIPTORS: &[u8] = tonic::include_file_descriptor_set!("descriptors");
}

/// Makes a runtime of one thread. A node is one loop, and more threads would only pass its inputs around.
fn runtime() -> Result<tokio::runtime::Runtime, Error> {
    let built = tokio::runtime::Builder::new_current_thread().enable_all().build();
    built.map_err(|error| Error::Machine(format!("the runtime cannot start: {error}")))
}

/// Starts a thread that handles a user's values. Those may be nested deeply, so it gets the stack of a main
/// thread.
fn spawn_thread<T: Send + 'static>(
    name: &str,
    run: impl FnOnce() -> T + Send + 'static,
) -> Result<std::thread::JoinHandle<T>, Error> {
    let spawned = std::thread::Builder::new().name(name.into()).stack_size(8 << 20).spawn(run);
    spawned.map_err(|error| Error::Machine(format!("no thread can be started: {error}")))
}
