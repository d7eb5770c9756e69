//! Validates each change of a cluster's members at the leader. The gRPC calls `Members` and `EditMembers`,
//! and requests in JSON, all become an `Edit`, and pass through `change_members`.
//!
//! This module finds out what only the transport can know: which nodes reach each other, and at which
//! addresses. Raft gets these facts with the edit. In one step it then applies the edit to its members, and
//! checks that a majority of the new voters is live.
//!
//! Unless the change is forced, the leader also refuses an address at which another node or cluster answers,
//! and a silent address of a node that runs elsewhere.
use std::{collections::BTreeSet, sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use synod_protocol::{NodeId, deployment::Report};
use tonic::{Code, Request, Status};

use super::{
    Control, Reason, RpcResult, Services, SessionRequest, Unanswered, ask_event_loop,
    connectivity::BrokenLinks, done, shut_down_error,
};
use crate::{
    Config,
    client::{FORCE, MAX_PROBE_TIMEOUT},
    error::printable,
    kv_json,
    node::{outbound, start::GreetingReply},
    proto::{Done, EditMembersRequest, MemberList, MembersRequest, member_list::Roles},
};

/// A node counts as live if it answers within the shortest election timeout, or at least this long. A refusal
/// then arrives within the first try of any call.
const MIN_PROBE_TIMEOUT: Duration = Duration::from_millis(700);

/// A change of members, which serializes like Raft's `MembersEdit`. A client cannot set the fields that the
/// leader fills in.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Edit {
    pub(super) voters: Vec<NodeId>,
    pub(super) learners: Vec<NodeId>,
    pub(super) remove: Vec<NodeId>,
    pub(super) remove_others: bool,
    pub(super) addresses: Vec<(NodeId, String)>,
    /// The addresses that this node knows for the members.
    #[serde(skip_deserializing)]
    default_addresses: Vec<(NodeId, String)>,
    /// The nodes that have answered a probe. `None` skips the check for a live majority.
    #[serde(skip_deserializing)]
    live: Option<Vec<NodeId>>,
}

fn ids(numbers: &[u32]) -> Vec<NodeId> {
    numbers.iter().copied().map(NodeId).collect()
}

fn numbers(ids: &[NodeId]) -> Vec<u32> {
    ids.iter().map(|id| id.0).collect()
}

impl From<&MembersRequest> for Edit {
    fn from(request: &MembersRequest) -> Edit {
        Edit::replacing_all(ids(&request.voters), ids(&request.learners))
    }
}

impl From<&EditMembersRequest> for Edit {
    fn from(request: &EditMembersRequest) -> Edit {
        Edit {
            voters: ids(&request.voters),
            learners: ids(&request.learners),
            remove: ids(&request.remove),
            addresses: request.addresses.iter().map(|(id, address)| (NodeId(*id), address.clone())).collect(),
            ..Edit::default()
        }
    }
}

impl Edit {
    fn replacing_all(voters: Vec<NodeId>, learners: Vec<NodeId>) -> Edit {
        Edit { voters, learners, remove_others: true, ..Edit::default() }
    }

    /// Returns the change of members that a call in JSON asks for, if it does. A malformed one is refused,
    /// because Raft might read it.
    pub(super) fn of_call(json: &str) -> Result<Option<Edit>, Status> {
        #[derive(Deserialize)]
        #[serde(rename_all = "snake_case")]
        enum Change {
            ChangeMembers { voters: Vec<NodeId>, learners: Vec<NodeId> },
            EditMembers(Edit),
        }
        let call: Json = serde_json::from_str(json).unwrap_or_default();
        if call.get("change_members").or(call.get("edit_members")).is_none() {
            return Ok(None);
        }
        match Change::deserialize(call) {
            Ok(Change::ChangeMembers { voters, learners }) => Ok(Some(Edit::replacing_all(voters, learners))),
            Ok(Change::EditMembers(edit)) => Ok(Some(edit)),
            Err(why) => Err(Reason::UnknownRequest
                .status(printable(&format!("this is not a change of members: {why}")), [])),
        }
    }

    fn added(&self) -> impl Iterator<Item = NodeId> {
        self.voters.iter().chain(&self.learners).copied()
    }

    /// Returns whether the node is a voter after this edit.
    fn leaves_voter(&self, node: NodeId, report: &Report) -> bool {
        let is_demoted = self.remove_others || self.remove.contains(&node) || self.learners.contains(&node);
        self.voters.contains(&node) || report.voters.contains(&node) && !is_demoted
    }

    fn to_json(&self) -> String {
        json!({ "edit_members": self }).to_string()
    }
}

fn members(report: &Report) -> impl Iterator<Item = NodeId> {
    report.voters.iter().chain(&report.learners).copied()
}

/// Returns whether the operator wants the change even if it leaves no live majority.
pub(super) fn is_forced<T>(rpc: &Request<T>) -> bool {
    rpc.metadata().get(FORCE).is_some_and(|value| value == "true")
}

/// Builds the response with which Raft itself would deny a change. `why` is one of its reasons, such as
/// `Stranger` for an unknown node.
fn denial_json(why: Json) -> String {
    json!({ "denied_by_raft": why }).to_string()
}

impl Services {
    /// Asks the event loop for the algorithm's status, which includes the leader and the current members.
    pub(super) async fn report(&self) -> Result<Report, Status> {
        Ok(ask_event_loop(&self.control, Control::Report).await.ok_or_else(shut_down_error)?.0)
    }

    /// Fails unless the algorithm replicates changes of members in its own log, as Raft and Multi-Paxos do.
    pub(super) fn require_replicated_members(&self) -> Result<(), Status> {
        let members = &self.info.members;
        if members.changes_are_in_log() || members.reconfigures() {
            return Ok(());
        }
        Err(Status::unimplemented(format!(
            "{} has no such request: it takes its nodes from the config file. docs/recovery.md lists what each algorithm supports",
            self.info.algorithm
        )))
    }

    pub(super) async fn member_list(&self) -> Result<MemberList, Status> {
        let report = self.report().await?;
        let current = self.info.live_config.get();
        let roles = |voters, learners| Roles { voters: numbers(voters), learners: numbers(learners) };
        let pending =
            report.pending.iter().flat_map(|(voters, learners)| voters.iter().chain(learners)).copied();
        let nodes = members(&report).chain(pending).filter_map(|id| current.config.member(id));
        // Peers compare the setting as text, so its order has to be kept.
        let first_members = Vec::deserialize(&self.info.node_config["members"]).unwrap_or_default();
        Ok(MemberList {
            present: Some(roles(&report.voters, &report.learners)),
            pending: report.pending.as_ref().map(|(voters, learners)| roles(voters, learners)),
            addresses: nodes.map(|node| (node.id.0, node.address.clone())).collect(),
            first_members,
            term: report.term.unwrap_or(0),
            leads: report.leader == Some(self.info.id),
            id: self.info.id.0,
        })
    }

    /// Serves the gRPC method at `path`. A node that does not lead forwards or redirects the call.
    pub(super) async fn serve_members_edit(
        &self,
        path: &'static str,
        edit: Edit,
        rpc: Request<impl SessionRequest>,
    ) -> RpcResult<Done> {
        self.require_replicated_members()?;
        if self.info.members.reconfigures() {
            let answer = self.edit_acceptors(&rpc, edit).await;
            return self.respond_or_forward(answer, path, rpc).await;
        }

        let answer = self.change_members(&rpc, edit).await;
        // A response of another kind than `Done` belongs to an earlier call with the same session and number.
        let expect_done = |json: String| {
            Ok(done(kv_json::Response::read(&json)?).ok_or_else(kv_json::reused_session_error)?)
        };
        self.respond_or_forward(answer.and_then(expect_done), path, rpc).await
    }

    /// Checks a change of members, passes it to the algorithm, and returns the answer in JSON.
    pub(super) async fn change_members(
        &self,
        rpc: &Request<impl SessionRequest>,
        mut edit: Edit,
    ) -> Result<String, Unanswered> {
        let (report, connected_peers) = self.report_of_leader(rpc).await?;
        let id = self.info.id;
        let is_forced = is_forced(rpc);
        let involved: BTreeSet<_> = members(&report).chain(edit.added()).collect();
        let config = self.config_after(&edit, &involved)?;
        let is_unknown =
            |node: &NodeId| config.member(*node).is_none() && members(&report).all(|it| it != *node);
        if let Some(unknown) = edit.added().find(is_unknown) {
            return Ok(denial_json(json!({ "Stranger": unknown })));
        }

        let may_be_up =
            |node: &NodeId| connected_peers.contains(node) || edit.addresses.iter().any(|(it, _)| it == node);
        let peers: Vec<_> = involved.iter().copied().filter(may_be_up).collect();
        let probe_replies = self.probe(&config, &peers).await?;
        let is_up =
            |node: &NodeId| *node == id || probe_replies.iter().any(|(peer, it)| peer == node && it.is_ok());
        let (mut live, down_nodes): (Vec<_>, Vec<_>) = involved.iter().copied().partition(is_up);
        let down = Vec::from_iter(down_nodes.iter().map(NodeId::to_string)).join(", ");
        if !down.is_empty() {
            let how = if is_forced { "forced" } else { "asked" };
            tracing::warn!("{id} is {how} to change the members, and does not reach {down}");
        }

        // A voter counts only if it also reaches the leader and the other voters that count.
        let live_voters =
            Vec::from_iter(live.iter().copied().filter(|node| edit.leaves_voter(*node, &report)));
        let mut broken_links = BrokenLinks::among(id, &live_voters, &probe_replies);
        for (moved, _) in
            edit.addresses.iter().filter(|(node, address)| self.info.live_config.address(*node) != *address)
        {
            broken_links.ignore_to(*moved);
        }
        let cut_off = broken_links.cut_off();
        live.retain(|node| !cut_off.contains(node));

        if !is_forced {
            self.check_new_addresses(&edit, &report, &connected_peers, &probe_replies)?;
            edit.live = Some(live);
        }
        // Raft's log replicates the addresses that this node knows.
        let nodes = involved.iter().filter_map(|id| config.member(*id));
        edit.default_addresses = nodes.map(|node| (node.id, node.address.clone())).collect();
        let Some(_pins) = self.pin_addresses(&edit, &report) else {
            return Ok(denial_json(json!("ChangeUnderWay")));
        };

        let answer = self.call_with_json(rpc, edit.to_json()).await?;
        if answer == denial_json(json!("NoLiveMajority")) {
            return Err(broken_links
                .refusal(&down_nodes)
                .unwrap_or_else(|| self.no_live_majority(&down))
                .into());
        }
        Ok(answer)
    }

    /// Returns the algorithm's report and the connected peers, or redirects the call if this node does not
    /// lead. If the algorithm redirected it, this node could become the leader first, and apply the change
    /// unchecked.
    pub(super) async fn report_of_leader(
        &self,
        rpc: &Request<impl SessionRequest>,
    ) -> Result<(Report, Vec<NodeId>), Unanswered> {
        let (report, connected_peers) =
            ask_event_loop(&self.control, Control::Report).await.ok_or_else(shut_down_error)?;
        if report.leader == Some(self.info.id) {
            return Ok((report, connected_peers));
        }

        // A redirect carries the call's session, so a call without one gets a new one.
        let (new_session, _) = ask_event_loop(&self.control, |answer| Control::OpenSession(None, answer))
            .await
            .ok_or_else(shut_down_error)?;
        Err(Unanswered::Elsewhere(rpc.get_ref().session().unwrap_or(new_session), report.leader))
    }

    /// Asks these peers whether they would admit this node. The connection to a frozen peer stays open for
    /// seconds, so only a fresh probe shows that a peer is live.
    pub(super) async fn probe(
        &self,
        config: &Config,
        peers: &[NodeId],
    ) -> Result<Vec<GreetingReply>, Status> {
        let current = self.info.live_config.get();
        let replies =
            outbound::probe(config, current.tls.as_ref(), &self.info.greeting, peers, self.probe_timeout())
                .await;
        replies.map_err(|error| Status::internal(error.to_string()))
    }

    pub(super) fn probe_timeout(&self) -> Duration {
        let election_timeout = Duration::deserialize(&self.info.node_config["election_timeout"]["start"]);
        election_timeout.unwrap_or_default().clamp(MIN_PROBE_TIMEOUT, MAX_PROBE_TIMEOUT)
    }

    /// Returns the refusal of a change that needs the nodes named in `down`.
    pub(super) fn no_live_majority(&self, down: &str) -> Status {
        let why = format!(
            "the new voters would have no live majority: {} does not reach {down} within {:?}. Start the missing nodes first, or try \
             again if they are only slow. --force stops the cluster until they are up",
            self.info.id,
            self.probe_timeout()
        );
        Reason::NoLiveMajority.status(why, [])
    }

    /// Returns the config with the edit's addresses, if those are valid.
    fn config_after(&self, edit: &Edit, involved: &BTreeSet<NodeId>) -> Result<Config, Status> {
        let mut config = self.info.live_config.get().config.clone();
        for (id, address) in &edit.addresses {
            self.info.check_address(*id, address).map_err(Status::invalid_argument)?;
            if !involved.contains(id) {
                return Err(Status::invalid_argument(format!(
                    "{id} has an address, and is neither a voter nor a learner"
                )));
            }
            let mut others = config.nodes.iter().filter(|it| it.id != *id && involved.contains(&it.id));
            if let Some(other) = others.find(|it| it.address == *address && !edit.remove.contains(&it.id)) {
                return Err(Status::invalid_argument(format!(
                    "{} has the address {address}; give {id} another, or remove that member first",
                    other.id
                )));
            }
            config.set_address(*id, address.clone());
        }
        Ok(config)
    }

    /// Refuses an address that is evidently wrong. One at which nothing answers may be that of a node which
    /// has yet to start.
    fn check_new_addresses(
        &self,
        edit: &Edit,
        report: &Report,
        connected_peers: &[NodeId],
        probe_replies: &[GreetingReply],
    ) -> Result<(), Status> {
        for (id, address) in &edit.addresses {
            let known = self.info.live_config.address(*id);
            // Raft waits only for new voters, so nothing else would look at the process there.
            let stays_voter = edit.voters.contains(id) && report.voters.contains(id) && *id != self.info.id;
            // A peer that accepts the probe sends a `profile`, which describes its disk.
            let why = match probe_replies.iter().find(|(peer, _)| peer == id).map(|(_, answer)| answer) {
                Some(Ok(profile)) if stays_voter && !profile.has_records => {
                    format!(
                        "{id} is a voter already, and the process there has no log. A replacement rejoins by itself once the earlier {id} is off"
                    )
                }
                Some(Ok(_)) => continue,
                // These codes mean that a process answers at the address, but the handshake with it is
                // refused.
                Some(Err(refusal))
                    if [Code::FailedPrecondition, Code::Aborted, Code::DataLoss]
                        .contains(&refusal.code()) =>
                {
                    outbound::why_unusable(refusal)
                }
                _ if known != *address && (connected_peers.contains(id) || *id == self.info.id) => {
                    format!("it runs at {known}")
                }
                // A peer that is only slow must not fail the retry of the call that has added it.
                _ if stays_voter && !connected_peers.contains(id) => {
                    "it is a voter already, and does not answer there. `members update` only sets the address"
                        .into()
                }
                _ => continue,
            };

            let what = if edit.added().any(|it| it == *id) { "added at" } else { "moved to" };
            return Err(Status::invalid_argument(format!("{id} cannot be {what} {address}: {why}")));
        }
        Ok(())
    }

    /// Routes the messages for each added node only to its given address, so that the process there is the
    /// one that catches up. Each route lasts until its returned token is dropped. Returns `None` if another
    /// change has pinned such a node elsewhere.
    fn pin_addresses(&self, edit: &Edit, report: &Report) -> Option<Vec<Arc<()>>> {
        let is_added = |id: &NodeId| edit.added().any(|it| it == *id) && !report.voters.contains(id);
        let mut tokens = Vec::new();
        for (id, address) in edit.addresses.iter().filter(|(id, _)| is_added(id)) {
            match self.info.live_config.get().addresses.pin_of(*id) {
                Some(other) if other != address => return None,
                Some(_) => {}
                // Redialling closes the open stream, which may lead to the node's previous address.
                None => {
                    if let Some(link) = self.shared.links.get(*id) {
                        link.redial();
                    }
                }
            }
            self.info.live_config.edit_addresses(|addresses| tokens.push(addresses.pin(*id, address)));
        }
        Some(tokens)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_spelling_of_a_change_in_json_gets_past_the_guard() {
        for json in [
            r#"{"change_members":{"voters":[1],"learners":[]}}"#,
            r#"{"change_m\u0065mbers":[[1],[]]}"#,
            r#"{"edit_members":{"remove":[2],"live":[1,2,3]}}"#,
            r#"{"edit_members":[[],[],[2],false,[],[],[1,2,3]]}"#,
        ] {
            let is_guarded =
                Edit::of_call(json).map_or(true, |edit| edit.is_some_and(|it| it.live.is_none()));
            assert!(is_guarded, "{json}");
        }
        assert!(Edit::of_call(r#"{"put":{"key":1,"value":"change_members"}}"#).is_ok_and(|it| it.is_none()));
    }
}
