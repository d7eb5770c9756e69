//! Plays the operator in the torture test, a Jepsen-style test of real processes. While faults are injected,
//! the operator edits the nodes' settings, and removes, demotes and adds members. A correct cluster must
//! survive all these changes.
use std::{collections::BTreeMap, fs, path::Path, time::Duration};

use synod_protocol::NodeId;
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep},
};

use super::{
    RECOVERY_TIMEOUT,
    mistakes::{POLL_INTERVAL, chain_view},
};
use crate::{
    Config, Error, Launch, Local, Operation,
    client::Connections,
    proto::{EditMembersRequest, Session, member_list::Roles},
};

/// Names and values, as in [`Config::settings`].
pub(super) type Settings = Vec<(String, String)>;

/// The operator gives up a change after this time, and cancels it.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(3);
/// No client of the workload has this number.
const OPERATOR_CLIENT_ID: u32 = (u32::MAX >> 1) - 1;

/// Replaces the settings in the nodes' config file. Each node takes them at its next start, so the nodes
/// differ for a while.
pub(super) fn write_settings(launch: &Launch, config: &Config, changed: &Settings) -> Result<(), Error> {
    const SETTINGS_HEADER: &str = "\n[settings]\n";
    let path = launch.arguments.iter().skip_while(|it| *it != "--config").nth(1).map(Path::new);
    let path =
        path.ok_or_else(|| Error::Setup("to change settings, start the nodes with --config".into()))?;
    let old = fs::read_to_string(path).map_err(Error::file(path))?;
    let new = Config { settings: [&config.settings[..], changed].concat(), ..config.clone() }.to_toml();
    let nodes = old.split_once(SETTINGS_HEADER).map_or(&*old, |(nodes, _)| nodes);
    let settings = new.split_once(SETTINGS_HEADER).map_or("", |(_, settings)| settings);
    let temp_path = path.with_extension("new");
    fs::write(&temp_path, [nodes, SETTINGS_HEADER, settings].concat())
        .and_then(|()| fs::rename(temp_path, path))
        .map_err(Error::file(path))
}

/// Changes the members of a chain in the only way that it has: a server stops until the master has removed
/// it, and then joins as a new tail. Returns whether the master did remove it.
pub(super) async fn move_to_the_tail(
    server: NodeId,
    processes: &mut Local,
    connections: &Connections,
) -> Result<bool, Error> {
    processes.kill(&[server]);
    let deadline = Instant::now() + CHANGE_TIMEOUT;
    let mut is_removed = false;
    while !is_removed && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
        is_removed = latest_chain(connections).await.is_some_and(|chain| !chain.contains(&server));
    }
    processes.restart(server)?;
    Ok(is_removed)
}

/// Returns the servers of the latest chain that a node knows, or `None` for another algorithm.
pub(super) async fn latest_chain(connections: &Connections) -> Option<Vec<NodeId>> {
    let statuses = connections.statuses().await;
    let latest = statuses
        .iter()
        .flatten()
        .filter(|status| chain_view(status).is_some())
        .max_by_key(|status| status.term)?;
    let details = connections.describe(NodeId(latest.id)).await?.details;
    let chain = details.into_iter().find(|detail| detail.name == "chain")?.value;
    let all = (1..=statuses.len() as u32).map(NodeId);
    Some(all.filter(|node| chain.split(' ').any(|name| name == node.to_string())).collect())
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Role {
    Voter,
    Learner,
    Removed,
}

impl Role {
    fn of(node: NodeId, roles: &Roles) -> Role {
        if roles.voters.contains(&node.0) {
            Role::Voter
        } else if roles.learners.contains(&node.0) {
            Role::Learner
        } else {
            Role::Removed
        }
    }
}

/// Changes the members one node at a time, and checks that no acknowledged change gets lost.
pub(super) struct MemberChanges<'a> {
    config: &'a Config,
    connections: Connections,
    /// All requests share one client session, so the cluster ignores a delayed copy of an earlier request.
    session: Session,
    /// The role that each node must have, or `None` if that is unknown because its last change was not
    /// acknowledged.
    expected_roles: BTreeMap<NodeId, Option<Role>>,
    /// The call that is under way. Its task returns whether it was acknowledged.
    open_call: Option<(NodeId, Role, JoinHandle<bool>)>,
    /// How many changes the cluster has acknowledged.
    pub(super) acknowledged: u64,
}

impl<'a> MemberChanges<'a> {
    pub(super) fn new(config: &'a Config, connections: &Connections) -> Self {
        let session = Session { client: OPERATOR_CLIENT_ID, number: 0 };
        MemberChanges {
            config,
            connections: connections.clone(),
            session,
            expected_roles: BTreeMap::new(),
            open_call: None,
            acknowledged: 0,
        }
    }

    fn next_session(&mut self) -> Session {
        self.session.number += 1;
        self.session
    }

    /// Returns the members of the latest leader, unless it is changing them.
    async fn stable_members(&self) -> Option<Roles> {
        // Each node lists its `present` members, and the `pending` ones to which an unfinished change leads.
        let lists = self.connections.member_lists().await.into_iter().filter_map(|(_, list)| list.ok());
        lists.max_by_key(|it| (it.term, it.leads)).filter(|it| it.leads && it.pending.is_none())?.present
    }

    fn non_voters(&self) -> Vec<NodeId> {
        self.expected_roles
            .iter()
            .filter(|(_, role)| **role != Some(Role::Voter))
            .map(|(node, _)| *node)
            .collect()
    }

    /// Starts a change, and returns its description for the log, or `None` if the cluster is not ready for
    /// one. The change demotes or removes `victim`. If that node is no voter, or too few voters would remain,
    /// the change makes a node a voter again instead.
    pub(super) async fn begin(&mut self, victim: NodeId, demotes: bool) -> Option<String> {
        if self.open_call.is_some() {
            return None;
        }
        if self.expected_roles.is_empty() {
            let first = self.stable_members().await?;
            self.expected_roles =
                self.config.nodes.iter().map(|node| (node.id, Some(Role::of(node.id, &first)))).collect();
        }
        let non_voters = self.non_voters();
        let (node, role, what) = if non_voters.contains(&victim) {
            (victim, Role::Voter, "added")
        } else if non_voters.len() >= self.expected_roles.len() / 2 {
            (*non_voters.first()?, Role::Voter, "added")
        } else if demotes {
            (victim, Role::Learner, "made a learner")
        } else {
            (victim, Role::Removed, "removed")
        };
        self.request_role(node, role);
        Some(format!("{node} is being {what}"))
    }

    /// Asks the cluster, in a background task, to give the node this role. `finish` awaits the answer.
    fn request_role(&mut self, node: NodeId, role: Role) {
        let mut edit = EditMembersRequest::default();
        match role {
            Role::Voter => {
                edit.voters.push(node.0);
                edit.addresses.extend(self.config.member(node).map(|it| (node.0, it.address.clone())));
            }
            Role::Learner => edit.learners.push(node.0),
            Role::Removed => edit.remove.push(node.0),
        }
        let session = self.next_session();
        let mut connections = self.connections.clone();
        let call = async move {
            connections
                .call(session, &Operation::EditMembers(edit), Instant::now() + CHANGE_TIMEOUT)
                .await
                .is_ok()
        };
        self.open_call = Some((node, role, tokio::spawn(call)));
    }

    /// Waits for the open call in a healed cluster, and says how it ended. The error is a failure of the
    /// test.
    pub(super) async fn finish(&mut self) -> Result<Option<String>, String> {
        let Some((node, role, call)) = self.open_call.take() else { return Ok(None) };
        let is_acknowledged = call.await.expect("a client does not panic");
        self.expected_roles.insert(node, is_acknowledged.then_some(role));
        if !is_acknowledged {
            let session = self.next_session();
            // Usually nothing is left to cancel.
            let _ = self
                .connections
                .call(session, &Operation::CancelMembers, Instant::now() + CHANGE_TIMEOUT)
                .await;
            return Ok(Some(format!("the change of {node} was refused, or got no answer")));
        }
        self.acknowledged += 1;

        let began = Instant::now();
        // A deposed leader may list earlier members for a moment.
        loop {
            match self.stable_members().await {
                Some(actual_roles) if self.agrees_with(&actual_roles) => {
                    return Ok(Some(format!("the voters are {:?}", actual_roles.voters)));
                }
                _ if began.elapsed() < RECOVERY_TIMEOUT => sleep(POLL_INTERVAL).await,
                Some(actual_roles) => {
                    return Err(format!(
                        "an acknowledged change of members is lost: the leader has {actual_roles:?}"
                    ));
                }
                None => return Err(format!("no node leads after the change of {node}")),
            }
        }
    }

    fn agrees_with(&self, actual_roles: &Roles) -> bool {
        self.expected_roles
            .iter()
            .all(|(node, role)| role.is_none_or(|role| role == Role::of(*node, actual_roles)))
    }

    /// Makes all nodes voters again. The test calls this before it destroys a disk, and before it checks that
    /// every node catches up.
    pub(super) async fn restore(&mut self) -> Result<(), String> {
        for node in self.non_voters() {
            let began = Instant::now();
            while self.non_voters().contains(&node) {
                if began.elapsed() > RECOVERY_TIMEOUT {
                    return Err(format!("{node} cannot be made a voter again"));
                }
                self.request_role(node, Role::Voter);
                self.finish().await?;
                sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }
}
