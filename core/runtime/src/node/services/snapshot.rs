//! The first half of the gRPC call `Admin/Snapshot`: has Raft or Multi-Paxos compact its log before the
//! node writes a snapshot.
//!
//! That log is part of the durable state, so without this step the snapshot would still hold deleted
//! values.
use std::time::Duration;

use synod_protocol::deployment::Need;
use tokio::time::sleep;
use tonic::{Request, Status};

use super::{Control, Services, Unanswered, shut_down_error};
use crate::{kv_json, proto::CallRequest};

/// The time between checks of whether the log is committed. The node waits at least once, so that its
/// followers receive the entries in flight, and need no snapshot to catch up.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const MAX_POLLS: usize = 10;

impl Services {
    /// Waits up to two seconds for the current log to be committed, and then asks the algorithm to compact
    /// it. Does nothing for an algorithm that has no such log.
    pub(super) async fn compact_log(&self) -> Result<(), Status> {
        // Raft and Multi-Paxos are known by the ways in which their members change.
        let is_raft = self.info.members.changes_are_in_log();
        if !is_raft && !self.info.members.reconfigures() {
            return Ok(());
        }
        // The node's status report lists its conditions for readiness, and that of a replica includes the end
        // of its log.
        let Some(&Need::Leader { last_index }) = self.report().await?.needs.last() else { return Ok(()) };
        for _ in 0..MAX_POLLS {
            sleep(POLL_INTERVAL).await;
            if self.report().await?.commit_index >= Some(last_index) {
                break;
            }
        }

        // The event loop fires the timer that this arms before it takes the request for the snapshot.
        if !is_raft {
            return self.control.send(Control::CompactLog).map_err(|_| shut_down_error());
        }

        // The request takes the path of a client's call, which needs a gRPC request.
        let empty_rpc = Request::new(CallRequest::default());
        let request = kv_json::Request::CompactLog(last_index);
        match self.call_with_kv_request(&empty_rpc, request).await {
            Ok(json) => kv_json::Response::read(&json).map(drop),
            Err(Unanswered::Failed(status)) => Err(status),
            // Raft has redirected the request instead of answering it.
            Err(Unanswered::Elsewhere(..)) => {
                Err(Status::unavailable("another call compacts the log; try again"))
            }
        }
    }
}
