//! Gets read indexes for the handles of an embedded node. Such a request takes the path of a client's call,
//! so a follower forwards it.
use std::time::Duration;

use tokio::{sync::mpsc, time::timeout};
use tonic::{Request, Status, metadata::MetadataValue};

use super::Services;
use crate::{
    client::READ_INDEX,
    handle::ReadIndexReply,
    proto::{CallRequest, calls_server::Calls},
};

/// After this time, another node may lead, so the handle asks again.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);

impl Services {
    /// Reads that wait at the same time share one request, which begins after all of them.
    pub(in crate::node) async fn serve_read_indexes(
        self,
        mut reads: mpsc::UnboundedReceiver<ReadIndexReply>,
    ) {
        let mut waiting = Vec::new();
        while reads.recv_many(&mut waiting, usize::MAX).await > 0 {
            let result = self.read_index().await;
            for reply in waiting.drain(..) {
                let _ = reply.send(result.clone());
            }
        }
    }

    /// Asks the leader by a call that has only metadata, and no JSON.
    async fn read_index(&self) -> Result<u64, Status> {
        let mut request = Request::new(CallRequest::default());
        request.metadata_mut().insert(READ_INDEX, MetadataValue::from_static("true"));

        let answer = timeout(ATTEMPT_TIMEOUT, self.call(request)).await;
        let response = answer.map_err(|_| Status::deadline_exceeded("no leader has confirmed it"))??;
        response.get_ref().json.parse().map_err(|_| Status::internal("the leader's answer is no read index"))
    }
}
