//! A leader that is shutting down first makes another node the leader, which spares the cluster an election
//! timeout.
use std::time::{Duration, Instant};

use serde_json::json;
use synod_protocol::{Answer, Caller, ClientId, NodeId};
use tokio::sync::oneshot;
use tonic::Status;

use super::event_loop::EventLoop;
use crate::{kv_json::Response, proto::Session};

/// The node stops after this time even if no other node has taken over.
const TIMEOUT: Duration = Duration::from_secs(2);

type CallResult = Result<(Session, Option<Answer<String>>), Status>;

/// A leadership transfer in progress. `answer` receives the algorithm's response to the transfer request.
pub(super) struct HandOver {
    to: NodeId,
    deadline: Instant,
    answer: oneshot::Receiver<CallResult>,
}

impl HandOver {
    /// Returns the error if the algorithm has refused the transfer.
    ///
    /// Raft denies a transfer during a change of members. To wait then would only prolong the outage, because
    /// the node takes no calls.
    fn denial(&mut self) -> Option<Status> {
        let Ok(Ok((_, Some(Answer::Done(json))))) = self.answer.try_recv() else { return None };
        Response::read(&json).err()
    }
}

impl EventLoop {
    /// Asks the algorithm for a transfer to the voter that is best prepared. Does nothing if the algorithm
    /// has no such request.
    pub(super) fn begin_hand_over(&mut self) {
        let id = self.info.id;
        let status = self.status();
        let voters =
            self.outputs.peers.reachable().into_iter().filter(|(peer, _)| status.voters.contains(&peer.0));
        // Each peer comes with its latest progress report. A ready voter is preferred, and then the highest
        // commit index.
        let best = voters.max_by_key(|(_, report)| (report.is_ready, report.commit_index));
        let Some((to, _)) = best else { return };
        // A node is paused while its disk hangs or its clock is wrong, and then takes no step.
        let is_active_leader = status.leader_id == Some(id.0) && self.pause_reason.is_none();
        if !is_active_leader {
            return;
        }

        // The node requests the transfer as its own client. Recorded calls must be numbered from 1 for each
        // client, so the id includes the boot count. The id cannot collide with one from `Calls::open`, whose
        // bits 10 to 16 hold a node's id and are zero here.
        let client = ClientId(0b111 << 29 | (self.info.boots as u32 & 0xfff) << 17 | id.0);
        let caller = Caller { client, number: 1, via: id };
        let request = json!({ "transfer_leadership": to.0 }).to_string();
        let (reply, answer) = oneshot::channel();
        let no_deadline = None;
        let no_parent_span = None;
        // A node with too many calls still transfers leadership, and only misses a denial.
        let _ = self.outputs.calls.admit(
            Some(Session { client: client.0, number: 1 }),
            no_deadline,
            reply,
            Instant::now(),
        );

        // This fails if the JSON is none of the algorithm's requests.
        if self.machine.request(self.now(), caller, &request, no_parent_span, &mut self.outputs).is_ok() {
            tracing::info!("{id} hands the leadership over to {to}");
            self.hand_over = Some(HandOver { to, deadline: Instant::now() + TIMEOUT, answer });
        } else {
            self.outputs.calls.fail(
                caller,
                Status::unimplemented("the algorithm has no transfer"),
                Instant::now(),
            );
        }
    }

    /// Returns whether the transfer is still running. The node stays until it hears from the next leader,
    /// which may need its vote.
    pub(super) fn is_handing_over(&mut self) -> bool {
        let Some(hand_over) = &mut self.hand_over else { return false };
        let to = hand_over.to;
        let deadline = hand_over.deadline;
        let denial = hand_over.denial();
        let id = self.info.id;
        if let Some(leader) = self.status().leader_id.filter(|leader| *leader != id.0) {
            tracing::info!("{id} has handed the leadership over to n{leader}");
        } else if let Some(denial) = denial {
            tracing::warn!("{id} ends the hand-over: {}", denial.message());
        } else if self.outputs.peers.reachable().iter().all(|(peer, _)| *peer != to) {
            tracing::info!("{id} ends the hand-over: {to} is down");
        } else if Instant::now() >= deadline {
            tracing::warn!("{id} ends the hand-over: {to} has not taken over in {TIMEOUT:?}");
        } else {
            return true;
        }
        self.hand_over = None;
        false
    }
}
