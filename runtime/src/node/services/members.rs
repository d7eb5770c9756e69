//! Refuses a change of members that would stop the cluster. Without a majority of its new voters, not even another change can commit.
use std::{collections::BTreeSet, time::Duration};

use synod_protocol::{NodeId, majority};
use tonic::{Request, Status};

use super::{Control, Reason, Services, ask, gone};
use crate::{client::FORCE, node::outbound, proto::MembersRequest};

/// A client's first try lasts a second, and the refusal has to arrive within it.
const PROBE: Duration = Duration::from_millis(700);

impl Services {
    pub(super) async fn check_members(&self, request: &Request<MembersRequest>) -> Result<(), Status> {
        let (report, reached) = ask(&self.control, Control::Report).await.ok_or_else(gone)?;
        let id = self.facts.id;
        let now = self.facts.latest.get();
        let voters: BTreeSet<_> = request.get_ref().voters.iter().copied().map(NodeId).collect();
        // A follower leaves the decision to its leader, and the algorithm denies invalid lists.
        let is_sound = !voters.is_empty() && voters.iter().all(|it| now.config.member(*it).is_some());
        if !is_sound || report.voters.is_empty() || report.leader.is_some_and(|leader| leader != id) {
            return Ok(());
        }
        // A stream outlives a frozen peer by seconds, so each peer is asked now.
        let peers: Vec<_> = reached.into_iter().filter(|peer| voters.contains(peer)).collect();
        let answers =
            outbound::probe(&now.config, now.tls.as_ref(), &self.facts.greeting, &peers, PROBE).await;
        let answers = answers.map_err(|error| Status::internal(error.to_string()))?;
        let is_up = |node: NodeId| node == id || answers.iter().any(|(peer, it)| *peer == node && it.is_ok());
        let down: Vec<_> = voters.iter().filter(|node| !is_up(**node)).map(NodeId::to_string).collect();
        if voters.len() - down.len() >= majority(voters.len()) {
            if !down.is_empty() {
                tracing::warn!("{id} takes a change of members, and does not reach {}", down.join(", "));
            }
            return Ok(());
        }
        let why =
            format!("the new voters would have no live majority: {id} does not reach {}", down.join(", "));
        if request.metadata().get(FORCE).is_some_and(|it| it == "true") {
            tracing::warn!("a change of members is forced, although {why}");
            return Ok(());
        }
        Err(match report.leader {
            None => Reason::NoLeader.status(format!("{id} knows no leader that takes calls"), []),
            Some(_) => Reason::NoLiveMajority.status(
                format!(
                    "{why}. Start the missing nodes first, or pass --force to stop the cluster until then"
                ),
                [],
            ),
        })
    }
}
