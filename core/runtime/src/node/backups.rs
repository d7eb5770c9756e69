//! Streams a node's data files as a backup (`proto/backup.proto`).
//!
//! A node answers a read only when its log has every write that was acknowledged before, and a reply leaves
//! only when the records before it are on the disk. So the files have all those writes once the node itself
//! has answered a read.
use std::sync::Arc;

use serde_json::Value as Json;
use synod_protocol::Answer;
use tokio::{
    sync::{Semaphore, mpsc, oneshot},
    task::spawn_blocking,
    time::timeout,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};

use super::{ask_event_loop, calls::QueuedCall, event_loop::Control, members::setting, services::Services};
use crate::{
    backup::{
        IDLE_TIMEOUT,
        archive::{Manifest, Pieces},
    },
    error::other_cluster,
    proto::{
        Piece, TakeRequest,
        backup_server::{Backup, BackupServer},
    },
};

pub(super) struct Service {
    node: Services,
    /// A backup keeps removed files on the disk and reads all of them, so a node sends one at a time.
    permit: Arc<Semaphore>,
}

pub(super) fn service(node: Services) -> BackupServer<Service> {
    BackupServer::new(Service { node, permit: Arc::new(Semaphore::new(1)) })
}

impl Service {
    /// Returns when this node has answered the read from its own state.
    async fn read_barrier(&self, request: String) -> Result<(), Status> {
        let id = self.node.info.id;
        let elsewhere = || Status::unavailable(format!("{id} is not the leader, or not the tail"));
        let is_eventual =
            |name| setting(&self.node.info.node_config, name).is_some_and(|it| it == "eventual");
        if is_eventual("reads") || is_eventual("chain.reads") {
            return Err(Status::invalid_argument(
                "with `reads = eventual` no server knows that it has all writes; stop the tail, and restore from its data folder",
            ));
        }

        // In chain replication, a server other than the tail relays the read, so its answer says nothing
        // about its own log. A role changes only with the epoch, so the same epoch before and after proves
        // that this node was the tail throughout.
        let before = self.role_and_epoch().await?;
        if before.as_ref().is_some_and(|(role, _)| role != "tail" && role != "alone") {
            return Err(elsewhere());
        }

        let (reply, answer) = oneshot::channel();
        self.node
            .call_queue
            .send(QueuedCall {
                session: None,
                request,
                // The answer is not decoded to the algorithm's own type.
                is_typed: false,
                asks_for_read_index: false,
                role: super::roles::Role::Operator,
                traced: None,
                deadline: None,
                reply,
            })
            .await
            .map_err(|_| shut_down_error())?;
        let (_session, answer) = answer.await.map_err(|_| shut_down_error())??;

        // The other outcomes are a timeout and a redirect.
        let is_answered = matches!(answer, Some(Answer::Done(_)));
        if is_answered && self.role_and_epoch().await? == before { Ok(()) } else { Err(elsewhere()) }
    }

    /// Returns the node's role and epoch, if it belongs to a chain.
    async fn role_and_epoch(&self) -> Result<Option<(Json, Json)>, Status> {
        let status = ask_event_loop(&self.node.control, Control::Status).await.ok_or_else(shut_down_error)?;
        let view: Json = serde_json::from_str(&status.view).unwrap_or_default();
        // An algorithm with several kinds of nodes wraps the view of a chain server in the variant `Link`.
        let view = view.get("Link").unwrap_or(&view);
        Ok(view.get("epoch").map(|epoch| (view["role"].clone(), epoch.clone())))
    }
}

fn shut_down_error() -> Status {
    Status::unavailable("this node is shutting down")
}

/// Reads on another thread, so that the node goes on meanwhile.
async fn from_disk<T: Send + 'static>(
    read: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> Result<T, Status> {
    let result = spawn_blocking(read).await.map_err(|_| shut_down_error())?;
    result.map_err(|error| Status::internal(format!("the data folder cannot be read: {error}")))
}

#[tonic::async_trait]
impl Backup for Service {
    type TakeStream = ReceiverStream<Result<Piece, Status>>;

    async fn take(&self, request: Request<TakeRequest>) -> Result<Response<Self::TakeStream>, Status> {
        let TakeRequest { cluster, read } = request.into_inner();
        let info = &self.node.info;
        if cluster != info.config.name {
            return Err(Status::permission_denied(other_cluster(&info.config.name, &cluster)));
        }
        let busy = |_| Status::resource_exhausted("this node is sending another backup");
        let permit = self.permit.clone().try_acquire_owned().map_err(busy)?;
        self.read_barrier(read).await?;

        let id = info.id;
        let data = info.config.member(info.id).expect("a node is in its own config").data.clone();
        let lineage = info.greeting.peer_table.lineage();
        let pieces = from_disk(move || Pieces::of(&data, Manifest::new(lineage))).await?;

        let (sender, stream) = mpsc::channel(2);
        tokio::spawn(async move {
            match send(pieces, &sender).await {
                Ok(bytes) => tracing::info!("{id} has sent a backup of {bytes} bytes"),
                Err(status) => {
                    tracing::warn!("{id} aborts a backup: {}", status.message());
                    let _ = timeout(IDLE_TIMEOUT, sender.send(Err(status))).await;
                }
            }
            drop(permit);
        });
        Ok(Response::new(ReceiverStream::new(stream)))
    }
}

/// Reads the backup chunk by chunk from the open data files, sends it, and returns its length in bytes.
async fn send(mut pieces: Pieces, sender: &mpsc::Sender<Result<Piece, Status>>) -> Result<u64, Status> {
    let mut length = 0;
    loop {
        let next;
        (next, pieces) = from_disk(move || Ok((pieces.read()?, pieces))).await?;
        let Some(bytes) = next else { return Ok(length) };
        length += bytes.len() as u64;
        if !matches!(timeout(IDLE_TIMEOUT, sender.send(Ok(Piece { bytes }))).await, Ok(Ok(()))) {
            return Err(Status::cancelled("the client has gone, or does not read"));
        }
    }
}
