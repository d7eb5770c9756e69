//! Has Raft compact its log before the node writes a snapshot. That log is part of the durable state, and holds deleted values.
//!
//! This is the first half of the gRPC call `Admin/Snapshot`. Only Raft replicates its members, and its report has the end of its log in
//! `Need::Leader`.
use std::time::Duration;

use synod_protocol::deployment::Need;
use tokio::time::sleep;
use tonic::{Request, Status};

use super::{Services, Unanswered, codes};
use crate::{kv_json, proto::CallRequest};

/// In this time a leader's followers get the entries that are in flight, and so need no snapshot. A follower learns that they are
/// committed, for which it may wait several times.
const PAUSE: Duration = Duration::from_millis(200);
const MAX_PAUSES: usize = 10;

impl Services {
    pub(super) async fn compact_log(&self) -> Result<(), Status> {
        if !self.info.members.are_replicated() {
            return Ok(());
        }
        let Some(&Need::Leader { last_index }) = self.report().await?.needs.last() else { return Ok(()) };
        for _ in 0..MAX_PAUSES {
            sleep(PAUSE).await;
            if self.report().await?.commit_index >= Some(last_index) {
                break;
            }
        }
        let call = Request::new(CallRequest::default());
        let request = kv_json::Request::CompactLog(last_index);
        match self
            .call_in_any_form(("synod.v1.Admin/Snapshot", codes::code_name_of_answer), &call, request)
            .await
        {
            Ok(json) => kv_json::Response::read(&json).map(drop),
            Err(Unanswered::Failed(status)) => Err(status),
            Err(Unanswered::Elsewhere(..)) => {
                Err(Status::unavailable("another call compacts the log; try again"))
            }
        }
    }
}
