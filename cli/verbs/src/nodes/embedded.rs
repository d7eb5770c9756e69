//! Runs what `synod node` does inside another program.
use std::{marker::PhantomData, path::PathBuf};

use synod_lab_core::{Entry, Simulated, machine::Replication};
use synod_protocol::replica::Replica;
use synod_runtime::{Error, HandleChannels, ReplicaHandle, RunningNode};

use super::{
    ConfigArg, TelemetryArgs,
    disks::Replaced,
    node::{NodeArgs, serve},
};
use crate::{exit::Exit, failure::error_chain};

/// Starts a node of the algorithm `A` inside an async program. The node has threads of its own, handles no
/// signals, and logs to the program's `tracing` subscriber.
#[derive(Debug)]
#[must_use = "call `start` to run it"]
#[non_exhaustive]
pub struct EmbeddedNode<A> {
    args: NodeArgs,
    algorithm: PhantomData<fn() -> A>,
}

impl<A: Simulated> EmbeddedNode<A> {
    /// Prepares the node with this id in a config file, such as `cluster.toml`.
    pub fn new(config: impl Into<PathBuf>, id: u32) -> Self {
        let args = NodeArgs {
            algorithm: &const { Entry::of::<A>("").unexplored() },
            id,
            config: ConfigArg { config: Some(config.into()) },
            telemetry: TelemetryArgs { otlp: None, otlp_detail: "all".into(), record: None },
            join: false,
            replaced_disk: None,
            tortured: false,
            end_with_stdin: false,
        };
        EmbeddedNode { args, algorithm: PhantomData }
    }

    /// Enters a running Raft cluster with an empty data folder, as `--join` does.
    pub fn join(mut self) -> Self {
        self.args.join = true;
        self
    }

    /// Declares that the node has lost its data for this many times, as `--replaced-disk` does.
    pub fn replaced_disk(mut self, disk: u64) -> Self {
        self.args.replaced_disk = (disk > 0).then_some(Replaced { node: None, disk: Some(disk) });
        self
    }

    /// Exports spans and metrics to this endpoint, as `--otlp` does.
    pub fn otlp(mut self, endpoint: impl Into<String>) -> Self {
        self.args.telemetry.otlp = Some(Some(endpoint.into()));
        self
    }

    /// Reads the node's log, and returns when the node listens. Its cluster may not have a leader yet, and
    /// a new node may still wait for its peers.
    ///
    /// # Errors
    /// The config is invalid, the port or the data folder is in use, or the log cannot be read.
    pub async fn start(self) -> Result<RunningNode, Error> {
        self.spawn(None).await
    }

    /// Works like [`start`](Self::start), and also returns a handle that reads the replica and follows its
    /// leadership. The handle keeps a second copy of the state.
    ///
    /// # Errors
    /// The node cannot start.
    pub async fn start_with_handle(
        self,
    ) -> Result<(RunningNode, ReplicaHandle<<A::Node as Replica>::Machine>), Error>
    where
        A: Replication,
    {
        let (handle, channels) = ReplicaHandle::new()?;
        Ok((self.spawn(Some(channels)).await?, handle))
    }

    async fn spawn(self, handle: Option<HandleChannels>) -> Result<RunningNode, Error> {
        RunningNode::spawn(move |mut embedding| {
            embedding.handle = handle;
            serve(self.args, Some(embedding)).map_err(|failure| match failure.exit {
                Exit::Usage => Error::Setup(error_chain(&failure.error)),
                _ => Error::Machine(error_chain(&failure.error)),
            })
        })
        .await
    }
}
