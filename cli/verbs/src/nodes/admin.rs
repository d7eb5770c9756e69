//! `synod admin`: the subcommands, and the status of a real cluster.
//!
//! The exit code is 1 if a member is down or the cluster is unavailable.
use std::collections::BTreeMap;

use anyhow::anyhow;
use clap::{Args, Subcommand};
use serde_json::{Value as Json, json};
use synod_protocol::NodeId;
use synod_runtime::{
    Client, Config, Discovery, Operation,
    proto::{Description, StatusResponse},
};

use super::{
    client::{ConnectionArgs, EXITS, call_and_print},
    members::{self, MembersArgs},
    node_id,
};
use crate::{exit::Exit, failure::Failure};

/// The role of a node that is a spare, or was removed.
const NO_MEMBER: &str = "no member";

const ADMIN_EXAMPLES: &str = "\
Examples:
  # Show the status of each node
  synod admin status

  # Make n2 the leader
  synod admin transfer 2

  # Make n4 a voter; start it with `synod node raft --id 4 --join`
  synod admin members add 4 127.0.0.1:7004

  # Remove n3, which may be shut down afterwards
  synod admin members remove 3

  # Let n1 drop the log entries that hold deleted values
  synod admin snapshot 1";

#[derive(Debug, Args)]
#[command(after_help = format!("{ADMIN_EXAMPLES}\n\n{EXITS}"))]
pub(crate) struct AdminArgs {
    #[command(subcommand)]
    task: Admin,

    #[command(flatten)]
    connection: ConnectionArgs,
}

#[derive(Debug, Subcommand)]
enum Admin {
    /// Show the status of each node; fail if a member is down, the cluster cannot commit, or nodes disagree
    /// about their cluster
    Status {
        /// Print the status as JSON
        #[arg(long)]
        json: bool,
    },
    /// Change the membership to exactly these voters, or add or remove members
    Members(MembersArgs),
    /// Transfer the leadership to this voter
    Transfer {
        #[arg(value_parser = node_id)]
        to: u32,
    },
    /// Make a node write a snapshot and compact its log
    Snapshot {
        #[arg(value_parser = node_id)]
        node: u32,
    },
    #[command(flatten)]
    Recovery(super::recovery::Task),
}

pub(super) fn admin(AdminArgs { task, connection }: AdminArgs) -> Result<Exit, Failure> {
    if let Admin::Recovery(task) = &task {
        return super::recovery::execute(task, &connection.config, connection.timeout);
    }
    let config = connection.config.read()?;
    match task {
        Admin::Recovery(_) => unreachable!("a restore may have no config, and has returned"),
        Admin::Status { json } => status(&config, json),
        Admin::Members(args) => members::change(args, &config, connection.timeout),
        Admin::Transfer { to } => {
            call_and_print(Client::new(&config)?, &Operation::Transfer { to }, connection.timeout)
        }
        Admin::Snapshot { node } => snapshot(&config, node),
    }
}

fn snapshot(config: &Config, node: u32) -> Result<Exit, Failure> {
    let client = Client::new(&Discovery::by_client(config)?.config)?;
    let index_in_view = |name: &str| {
        let status = client.statuses().into_iter().flatten().find(|status| status.id == node)?;
        serde_json::from_str::<Json>(&status.view).ok()?[name].as_u64()
    };
    // Raft and Multi-Paxos have their own names for the ends of the log and of its committed part.
    let last = index_in_view("last_log_index").or_else(|| index_in_view("last_voted"));
    let written = client.snapshot(NodeId(node));
    let written =
        written.map_err(|why| Failure::environment(anyhow!("n{node} has written no snapshot: {why}")))?;
    println!(
        "n{node} has written {} bytes in place of its log up to record {}",
        written.bytes, written.records
    );
    if let Some((last, committed)) =
        last.zip(index_in_view("commit_index").or_else(|| index_in_view("chosen")))
        && committed < last
    {
        eprintln!(
            "n{node} does not know that its last {} entries are committed, so they stay, with any deleted values; repeat this when it is ready",
            last - committed
        );
        return Ok(Exit::Violated);
    }
    Ok(Exit::Holds)
}

fn status(config: &Config, as_json: bool) -> Result<Exit, Failure> {
    let Discovery { config, members, .. } = Discovery::by_client(config)?;
    let pending = members.as_ref().and_then(|list| list.pending.as_ref());
    let client = Client::new(&config)?;
    let (statuses, conflicts) = client.statuses_and_conflicts();

    let up: Vec<_> = statuses.iter().flatten().collect();
    let descriptions =
        BTreeMap::from_iter(up.iter().map(|it| (it.id, client.describe(NodeId(it.id)).unwrap_or_default())));
    let has_detail = |name| descriptions.values().flat_map(|it| &it.details).any(|it| it.name == name);
    let described = |status: &StatusResponse| {
        let Description { role: declared, details } = descriptions[&status.id].clone();
        (declared.unwrap_or_else(|| role(status)), details.into_iter().map(|it| (it.name, it.value)))
    };

    let nodes = config.nodes.iter().zip(&statuses);
    let stranger = nodes.clone().find_map(|(node, status)| {
        Some((node, status.as_ref().err().filter(|why| Client::is_of_another_cluster(why))?))
    });
    if let Some((node, why)) = stranger
        && statuses.iter().all(Result::is_err)
    {
        return Err(Failure::usage(anyhow!("{}: {why}", node.address)));
    }

    if as_json {
        let nodes = nodes.map(|(node, status)| match status {
            Ok(it) => { let (role, details) = described(it); json!({
                "role": role, "details": Json::from_iter(details),
                "id": node.id.0, "address": node.address, "up": true, "leads": it.leads, "term": it.term,
                "commit_index": it.commit_index, "voters": it.voters, "learners": it.learners, "records": it.records,
                "boots": it.boots, "view": serde_json::from_str::<Json>(&it.view).unwrap_or_default(),
                "ready": it.ready, "not_ready_because": (!it.ready).then_some(&it.not_ready_because),
            }) }
            Err(why) => json!({ "id": node.id.0, "address": node.address, "up": false, "why": why }),
        });
        let pending = pending.map(|it| json!({ "voters": it.voters, "learners": it.learners }));
        println!(
            "{:#}",
            json!({ "cluster": config.name, "pending": pending, "conflicts": conflicts, "nodes": nodes.collect::<Vec<_>>() })
        );
    } else {
        let width = config.nodes.iter().map(|node| node.address.len()).max().unwrap_or(0);
        println!("node  {:width$}  role            term   commit  records  boots  ready  voters", "address");
        for (node, status) in nodes {
            let line = status.as_ref().map_or_else(
                |why| format!("down: {why}"),
                |it| {
                    let (role, details) = described(it);
                    let term = number(it.term);
                    let commit = number(it.commit_index);
                    let voters = it.voters.iter().map(u32::to_string).collect::<Vec<_>>().join(",");
                    let voters = if voters.is_empty() { "-".into() } else { voters };
                    let details =
                        details.map(|(name, value)| format!("{name} {value}")).collect::<Vec<_>>().join("; ");
                    let voters = if details.is_empty() { voters } else { format!("{voters:<6}  {details}") };
                    let ready = if it.ready { "yes" } else { "no" };
                    format!(
                        "{role:<14} {term:>5} {commit:>8} {:>8} {:>6}  {ready:<5}  {voters}",
                        it.records, it.boots
                    )
                },
            );
            println!("{:<4}  {:width$}  {line}", node.id.to_string(), node.address);
        }
        for status in up.iter().filter(|it| !it.ready) {
            println!("n{} is not ready: {}", status.id, status.not_ready_because);
        }
        if let Some(line) = members.as_ref().and_then(members::describe_pending) {
            println!("{line}");
        }
    }

    if has_detail(synod_runtime::OTHER_CLUSTER_DETAIL) {
        eprintln!(
            "two clusters named {} answer at these addresses. If no address is wrong, some nodes have started with empty folders; \
             keep all folders, and see docs/recovery.md",
            config.name
        );
        return Ok(Exit::Violated);
    }
    if !conflicts.is_empty() {
        eprintln!(
            "{}\nCheck the config's addresses. If they are right, keep all folders, and see docs/recovery.md",
            conflicts.join("\n")
        );
        return Ok(Exit::Violated);
    }
    if has_detail(synod_runtime::DIVERGED_DETAIL) {
        eprintln!(
            "the replicas have diverged: the same log has given them different states. Check that `apply` is deterministic, and see \
             docs/service.md"
        );
        return Ok(Exit::Violated);
    }

    // Replicated masters are ready with a chain that is too short, so only a server shows that it works.
    let serves = |it: &&StatusResponse| it.ready && !described(it).0.ends_with("master");
    let stopped_chain =
        (has_detail("chain") && !up.iter().any(serves)).then_some("no server of the chain is ready");
    if let Some(why) = outage(&up).or(stopped_chain) {
        eprintln!("the cluster is unavailable: {why}");
        if up.iter().any(|it| role(it) == NO_MEMBER) {
            eprintln!("if nodes were removed, this config may be out of date; put a present member into it");
        }
        return Ok(Exit::Violated);
    }

    // A node that is down is a failure only if it is still a member, which a leader knows best. If an
    // algorithm reports no voters, every node is one.
    let all = || config.nodes.iter().map(|node| node.id.0).collect();
    let members: Vec<u32> = match members.filter(|list| list.leads).and_then(|list| list.present) {
        Some(present) => [present.voters, present.learners].concat(),
        None if up.iter().any(|it| it.voters.is_empty()) => all(),
        None => up.iter().flat_map(|it| it.voters.iter().chain(&it.learners)).copied().collect(),
    };
    if let Some(id) = members.iter().find(|id| config.member(NodeId(**id)).is_none()) {
        eprintln!(
            "n{id} is a member, and no node has told its address; ask again, or put it into the config"
        );
    }
    if statuses.iter().all(Result::is_err) {
        return Ok(Exit::Environment);
    }
    let is_member_down = members.iter().any(|id| up.iter().all(|it| it.id != *id));
    Ok(if is_member_down { Exit::Violated } else { Exit::Holds })
}

/// Explains why the running nodes cannot serve requests. An algorithm needs a leader if its view has a field
/// for one.
fn outage(up: &[&StatusResponse]) -> Option<&'static str> {
    let needs_leader = |it: &&StatusResponse| {
        serde_json::from_str::<Json>(&it.view).is_ok_and(|view| view.get("leader").is_some())
    };
    if up.iter().any(needs_leader) && !up.iter().any(|it| it.leads) {
        let is_followed = up.iter().any(|it| needs_leader(it) && it.ready);
        return Some(if is_followed {
            "no node leads among those that answer this client"
        } else {
            "no node leads"
        });
    }
    (!up.is_empty() && up.iter().all(|it| !it.ready)).then_some("no node is ready")
}

/// Returns the role as the algorithm's view has it.
pub(super) fn role(status: &StatusResponse) -> String {
    let view = serde_json::from_str::<Json>(&status.view).unwrap_or_default();
    match view["role"].as_str() {
        _ if status.learners.contains(&status.id) => "learner".to_owned(),
        _ if !status.voters.is_empty() && !status.voters.contains(&status.id) && !status.leads => {
            NO_MEMBER.to_owned()
        }
        Some(role) => role.to_lowercase(),
        None if status.leads => "leader".to_owned(),
        None => "up".to_owned(),
    }
}

pub(super) fn number(number: Option<u64>) -> String {
    number.map_or("-".to_owned(), |number| number.to_string())
}
