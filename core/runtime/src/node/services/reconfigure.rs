//! Guards each change of the voters of Multi-Paxos, whether it comes from `synod admin members` or as a
//! `Reconfigure` in JSON.
//!
//! The algorithm enacts any valid change, also one after which it can never choose a value again. So the
//! leader first checks what only the transport knows: that a quorum of the new voters reach each other,
//! and that each added voter has caught up.
use std::{collections::BTreeSet, time::Duration};

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use synod_protocol::{NodeId, deployment::Report, majority};
use tokio::time::{Instant, sleep, timeout};
use tonic::{Request, Status};

use super::{
    Reason, Services, SessionRequest, Unanswered,
    connectivity::BrokenLinks,
    members::{Edit, is_forced},
};
use crate::{
    error::printable,
    kv_json::reused_session_error,
    node::affiliation::Affiliation,
    proto::{Done, StatusRequest, admin_client::AdminClient},
};

/// One try of a call waits this long for nodes to execute a slot. The client then hears who lags, and tries
/// again.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A change of the voters, which serializes like the algorithm's own type.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Reconfiguration {
    /// The epoch that the change replaces.
    after: Option<u64>,
    members: Vec<NodeId>,
    quorums: Quorums,
}

#[derive(Serialize, Deserialize)]
struct Quorums {
    phase_1: usize,
    phase_2: usize,
}

/// The algorithm's answer to a change.
#[derive(Deserialize)]
enum Outcome {
    /// The new voters decide the slots from this one on.
    Reconfigured {
        from: u64,
    },
    Refused(serde::de::IgnoredAny),
}

impl Reconfiguration {
    fn with_majorities(members: Vec<NodeId>, after: Option<u64>) -> Reconfiguration {
        let size = majority(members.len());
        Reconfiguration { after, members, quorums: Quorums { phase_1: size, phase_2: size } }
    }

    /// Returns the change that a call in JSON asks for, if it does. A malformed one is refused, because the
    /// algorithm might read it.
    pub(super) fn of_call(json: &str) -> Result<Option<Reconfiguration>, Status> {
        let call: Json = serde_json::from_str(json).unwrap_or_default();
        call.get("Reconfigure").map(Reconfiguration::deserialize).transpose().map_err(|why| {
            Reason::UnknownRequest.status(printable(&format!("this is not a change of members: {why}")), [])
        })
    }

    fn to_json(&self) -> String {
        json!({ "Reconfigure": self }).to_string()
    }
}

fn names(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(", ")
}

fn denied(why: &str) -> Status {
    Status::aborted(format!("denied: {why}"))
}

impl Services {
    /// Serves a change in JSON, and returns the algorithm's answer.
    pub(super) async fn reconfigure(
        &self,
        rpc: &Request<impl SessionRequest>,
        change: Reconfiguration,
    ) -> Result<String, Unanswered> {
        let (report, connected_peers) = self.report_of_leader(rpc).await?;
        if let Some(stranger) = change.members.iter().find(|node| self.info.config.member(**node).is_none()) {
            return Ok(json!({ "Refused": { "Stranger": { "node": stranger } } }).to_string());
        }
        if !is_forced(rpc) {
            self.check_new_voters(&change, &report, &connected_peers).await?;
        }
        self.call_with_json(rpc, change.to_json()).await
    }

    /// Serves `synod admin members`. It answers when the new voters no longer need the former ones.
    pub(super) async fn edit_acceptors(
        &self,
        rpc: &Request<impl SessionRequest>,
        edit: Edit,
    ) -> Result<Done, Unanswered> {
        let (report, connected_peers) = self.report_of_leader(rpc).await?;
        let voters = self.voters_after(&edit, &report)?;
        let change = Reconfiguration::with_majorities(voters.clone(), report.voters_epoch);
        let checked = match edit.remove.iter().find(|node| !report.voters.contains(node)) {
            Some(node) => Err(denied(&format!("{node} is not a member, so nothing was changed"))),
            None if is_forced(rpc) => Ok(()),
            None => self.check_new_voters(&change, &report, &connected_peers).await,
        };

        // An earlier try of this call may have made the change, and only the log knows that. So a refusal
        // goes through the log too, as a change to no members, and the call's session gives the first
        // outcome.
        let (change, refusal) = match checked {
            Ok(()) => (change, None),
            Err(lag) if lag.code() == tonic::Code::Unavailable => return Err(lag.into()),
            Err(refusal) => (Reconfiguration::with_majorities(Vec::new(), None), Some(refusal)),
        };
        let answer = self.call_with_json(rpc, change.to_json()).await?;
        let Outcome::Reconfigured { from } =
            serde_json::from_str(&answer).map_err(|_| reused_session_error())?
        else {
            let outdated = || {
                denied(
                    "another change came first, so this one was not made; see `synod admin status`, and try again",
                )
            };
            return Err(refusal.unwrap_or_else(outdated).into());
        };

        if !is_forced(rpc) {
            let advice = "the change is chosen, and the former voters must stay up for now";
            self.wait_until_executed(from - 1, majority(voters.len()), &voters, advice).await?;
        }
        Ok(Done {})
    }

    /// Applies an edit to the present voters, and refuses what Multi-Paxos does not have.
    fn voters_after(&self, edit: &Edit, report: &Report) -> Result<Vec<NodeId>, Status> {
        if !edit.learners.is_empty() {
            return Err(denied(
                "Multi-Paxos needs no learners: each node of the config gets the log, also one that is no voter",
            ));
        }
        if report.has_flexible_quorums {
            return Err(denied(
                "the quorums are not majorities, so name the new ones in a `Reconfigure` call; see docs/recovery.md",
            ));
        }

        let mut voters = BTreeSet::from_iter(edit.voters.iter().copied());
        if !edit.remove_others {
            voters.extend(report.voters.iter().filter(|voter| !edit.remove.contains(voter)));
        }
        if voters.is_empty() {
            return Err(denied("a cluster needs at least one voter"));
        }
        if let Some(stranger) = voters.iter().find(|voter| self.info.config.member(**voter).is_none()) {
            let advice = &self.info.members.growth_advice;
            return Err(denied(&format!(
                "the leader {} has started without {stranger} in its config. {advice}",
                self.info.id
            )));
        }
        if let Some((node, _)) =
            edit.addresses.iter().find(|(node, address)| self.info.live_config.address(*node) != *address)
        {
            return Err(denied(&format!(
                "Multi-Paxos takes addresses from the config; write that of {node} into every node's config"
            )));
        }
        Ok(voters.into_iter().collect())
    }

    /// Refuses a change without a live quorum, and waits for the added voters. The status is `Unavailable`
    /// while they catch up.
    async fn check_new_voters(
        &self,
        change: &Reconfiguration,
        report: &Report,
        connected_peers: &[NodeId],
    ) -> Result<(), Status> {
        let peers =
            Vec::from_iter(connected_peers.iter().copied().filter(|peer| change.members.contains(peer)));
        let replies = self.probe(&self.info.live_config.get().config, &peers).await?;
        let is_up = |node: &NodeId| {
            *node == self.info.id || replies.iter().any(|(peer, reply)| peer == node && reply.is_ok())
        };
        let (mut live, down): (Vec<_>, Vec<_>) = change.members.iter().copied().partition(is_up);
        if !down.is_empty() && live.len() < change.quorums.phase_1.max(change.quorums.phase_2) {
            return Err(self.no_live_majority(&names(&down)));
        }

        let added =
            Vec::from_iter(change.members.iter().copied().filter(|node| !report.voters.contains(node)));
        if let Some(node) = added.iter().find(|node| down.contains(node)) {
            let why = format!(
                "{node} has to catch up before it votes, and {} does not reach it. Start it first",
                self.info.id
            );
            return Err(Reason::NoLiveMajority.status(why, []));
        }

        // A node cannot talk to one that its config lacks, so only the others can form a quorum.
        let mut outdated = Vec::new();
        for &node in &live {
            if self
                .nodes_in_config_of(node)
                .await
                .is_some_and(|known| change.members.iter().any(|voter| !known.contains(voter)))
            {
                outdated.push(node);
            }
        }
        if !outdated.is_empty()
            && live.len() - outdated.len() < change.quorums.phase_1.max(change.quorums.phase_2)
        {
            let why = format!(
                "the new voters would have no quorum that can talk; first restart {} with all of them in the config",
                names(&outdated)
            );
            return Err(Reason::NoLiveMajority.status(why, []));
        }

        live.retain(|node| !outdated.contains(node));
        let broken_links = BrokenLinks::among(self.info.id, &live, &replies);
        if live.len() - broken_links.cut_off().len() < change.quorums.phase_1.max(change.quorums.phase_2)
            && let Some(refusal) = broken_links.refusal(&down)
        {
            return Err(refusal);
        }

        let advice = "a new voter catches up first, which may need a longer --timeout";
        self.wait_until_executed(report.commit_index.unwrap_or(0), added.len(), &added, advice).await
    }

    /// Asks a peer which nodes its config has. Returns `None` for this node, and for a peer that does not
    /// say.
    async fn nodes_in_config_of(&self, peer: NodeId) -> Option<Vec<NodeId>> {
        let current = self.info.live_config.get();
        let (_, endpoint) = self.info.greeting.for_peer(peer, &current.config, current.tls.as_ref())?.ok()?;
        let mut admin = AdminClient::new(endpoint.connect_lazy());
        let status = timeout(self.probe_timeout(), admin.status(StatusRequest {})).await.ok()?.ok()?;
        Some(Affiliation::read(status.metadata())?.configured)
    }

    /// Waits until `count` of these nodes have executed the slot.
    async fn wait_until_executed(
        &self,
        slot: u64,
        count: usize,
        nodes: &[NodeId],
        advice: &str,
    ) -> Result<(), Status> {
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        loop {
            let own = self.report().await?.commit_index;
            let executed = |node: NodeId| match self.shared.links.get(node) {
                Some(link) => Some(link.peer_standing().commit_index),
                None => own,
            };
            let lagging = Vec::from_iter(nodes.iter().copied().filter(|node| executed(*node) < Some(slot)));

            if nodes.len() - lagging.len() >= count {
                return Ok(());
            }
            if Instant::now() > deadline {
                return Err(Status::unavailable(format!(
                    "slot {slot} is not executed at {}; {advice}",
                    names(&lagging)
                )));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
