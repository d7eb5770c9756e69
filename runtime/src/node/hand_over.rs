//! A leader that is told to stop first makes another node the leader, which spares the cluster an election timeout.
use std::time::{Duration, Instant};

use serde_json::json;
use synod_protocol::{Caller, ClientId, NodeId};

use super::event_loop::EventLoop;

/// The node stops after this time even if nobody has taken over.
const PATIENCE: Duration = Duration::from_secs(2);

pub(super) struct HandOver {
    to: NodeId,
    until: Instant,
}

impl EventLoop {
    /// Asks the algorithm for a transfer to the voter that is best prepared. Does nothing if the algorithm has no such request.
    pub(super) fn begin_hand_over(&mut self) {
        let (id, status) = (self.facts.id, self.status());
        let voters =
            self.outputs.peers.reached().into_iter().filter(|(peer, _)| status.voters.contains(&peer.0));
        let best =
            voters.max_by_key(|(_, report)| report.map_or((true, 0), |it| (it.is_ready, it.commit_index)));
        let Some((to, _)) = best.filter(|_| status.leader_id == Some(id.0)) else { return };
        // A recording needs calls that are numbered from 1, so each boot has a client for this one. `Calls::open` gives out no such
        // client, because its clients have a node's id in the bits 10 to 16.
        let client = ClientId(0b111 << 29 | (self.facts.boots as u32 & 0xfff) << 17 | id.0);
        let caller = Caller { client, number: 1, via: id };
        let request = json!({ "transfer_leadership": to.0 }).to_string();
        if self.machine.request(self.now(), caller, &request, None, &mut self.outputs).is_ok() {
            tracing::info!("{id} hands the leadership over to {to}");
            self.hand_over = Some(HandOver { to, until: Instant::now() + PATIENCE });
        }
    }

    /// The node stays until it hears the next leader, who may need its vote.
    pub(super) fn is_handing_over(&mut self) -> bool {
        let Some(HandOver { to, until }) = self.hand_over else { return false };
        let id = self.facts.id;
        if let Some(leader) = self.status().leader_id.filter(|leader| *leader != id.0) {
            tracing::info!("{id} has handed the leadership over to n{leader}");
        } else if self.outputs.peers.reached().iter().all(|(peer, _)| *peer != to) {
            tracing::info!("{id} ends the hand-over: {to} is down");
        } else if Instant::now() >= until {
            tracing::warn!("{id} ends the hand-over: {to} has not taken over in {PATIENCE:?}");
        } else {
            return true;
        }
        self.hand_over = None;
        false
    }
}
