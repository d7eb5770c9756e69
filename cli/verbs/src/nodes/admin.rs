//! `synod admin`: the status and the members of a real cluster.
//!
//! A status has a `view`, the algorithm's own JSON description of the node. `Exit::Holds` is success here, and `Exit::Violated` (code 1)
//! means that a member is down or the cluster is unavailable.
use std::time::Duration;

use anstream::{eprintln, println};
use anyhow::anyhow;
use clap::{Args, Subcommand};
use serde_json::{Value as Json, json};
use synod_protocol::NodeId;
use synod_runtime::{
    Client, Config, Operation,
    proto::{Description, StatusResponse},
};

use super::{
    client::{ConnectionArgs, EXITS, call_and_print},
    node_id,
};
use crate::{exit::Exit, failure::Failure};

const ADMIN_EXAMPLES: &str = "\
Examples:
  synod admin status
  synod admin transfer 2                    make n2 the leader
  synod admin members 1,2,4 --learners 5    n3 may be shut down afterwards
  synod admin members add 4                 n4 becomes a voter, and all other members stay
  synod admin members remove 3";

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
    /// Show the status of each node; fail if a member is down or there is no leader
    Status {
        /// Print the status as JSON
        #[arg(long)]
        json: bool,
    },
    /// Change the membership to exactly these voters, or add or remove members
    #[command(subcommand_negates_reqs = true)]
    Members {
        #[command(subcommand)]
        change: Option<Change>,
        /// Make the change even if most of the new voters are down, which stops the cluster until they are up
        #[arg(long, global = true)]
        force: bool,
        #[arg(value_parser = node_id, value_delimiter = ',', required = true)]
        voters: Vec<u32>,
        /// Members that receive the log and do not vote
        #[arg(long, value_parser = node_id, value_delimiter = ',')]
        learners: Vec<u32>,
    },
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

#[derive(Debug, Subcommand)]
enum Change {
    /// Make these nodes voters, and keep the other members
    Add {
        #[arg(value_parser = node_id, value_delimiter = ',', required = true)]
        nodes: Vec<u32>,
        /// Make them learners, which receive the log and do not vote
        #[arg(long)]
        learner: bool,
    },
    /// Remove voters or learners
    Remove {
        #[arg(value_parser = node_id, value_delimiter = ',', required = true)]
        nodes: Vec<u32>,
    },
}

/// Applies a change to the leader's members, and returns the voters and the learners.
fn members_after(
    client: &Client,
    change: &Change,
    timeout: Duration,
) -> Result<(Vec<u32>, Vec<u32>), Failure> {
    let (Change::Add { nodes, .. } | Change::Remove { nodes }) = change;
    let began = std::time::Instant::now();
    let StatusResponse { mut voters, mut learners, .. } = loop {
        let statuses = client.statuses().into_iter().flatten();
        match statuses
            .filter(|it| it.leads && !matches!(readiness(it), Some(Err(_))))
            .max_by_key(|it| it.term)
        {
            Some(leader) => break leader,
            None if began.elapsed() < timeout => std::thread::sleep(Duration::from_millis(100)),
            None => {
                return Err(Failure::environment(anyhow!(
                    "no leader is reachable, so nothing was changed; see `synod admin status`"
                )));
            }
        }
    };
    let stranger = nodes.iter().find(|node| !voters.contains(node) && !learners.contains(node)).copied();
    [&mut voters, &mut learners].into_iter().for_each(|list| list.retain(|node| !nodes.contains(node)));
    match (change, stranger) {
        (Change::Add { learner: true, .. }, _) => learners.extend(nodes),
        (Change::Add { .. }, _) => voters.extend(nodes),
        (Change::Remove { .. }, Some(node)) => {
            return Err(Failure::usage(anyhow!("n{node} is not a member, so nothing was changed")));
        }
        (Change::Remove { .. }, None) => {}
    }
    Ok((voters, learners))
}

pub(super) fn admin(AdminArgs { task, connection }: AdminArgs) -> Result<Exit, Failure> {
    if let Admin::Recovery(task) = &task {
        return super::recovery::execute(task, &connection.config, connection.timeout);
    }
    let config = connection.config.read()?;
    match task {
        Admin::Recovery(_) => unreachable!("a restore may have no config, and has returned"),
        Admin::Status { json } => status(&config, json),
        Admin::Members { change, force, voters, learners } => {
            if change.is_some() && voters.len() + learners.len() > 0 {
                return Err(Failure::usage(anyhow!("write either all members, or `add` or `remove`")));
            }
            let client = Client::new(&config)?;
            let (voters, learners) = change
                .map_or(Ok((voters, learners)), |it| members_after(&client, &it, connection.timeout))?;
            eprintln!(
                "changing to the voters {voters:?} and the learners {learners:?}; a new voter must be up, and catches up first"
            );
            call_and_print(
                if force { client.forced() } else { client },
                &Operation::Members { voters, learners },
                connection.timeout,
            )
        }
        Admin::Transfer { to } => {
            call_and_print(Client::new(&config)?, &Operation::Transfer { to }, connection.timeout)
        }
        Admin::Snapshot { node } => {
            let written = Client::new(&config)?.snapshot(NodeId(node));
            let written = written
                .map_err(|why| Failure::environment(anyhow!("n{node} has written no snapshot: {why}")))?;
            println!(
                "n{node} has written {} bytes in place of its first {} records",
                written.bytes, written.records
            );
            Ok(Exit::Holds)
        }
    }
}

fn status(config: &Config, as_json: bool) -> Result<Exit, Failure> {
    let client = Client::new(config)?;
    let statuses = client.statuses();
    let described = |status: &StatusResponse| {
        let Description { role: declared, details } = client.describe(NodeId(status.id)).unwrap_or_default();
        (declared.unwrap_or_else(|| role(status)), details.into_iter().map(|it| (it.name, it.value)))
    };
    let nodes = config.nodes.iter().zip(&statuses);
    let stranger = nodes.clone().find_map(|(node, status)| {
        Some((node, status.as_ref().err().filter(|why| Client::is_of_another_cluster(why))?))
    });
    if let Some((node, why)) = stranger.filter(|_| statuses.iter().all(Result::is_err)) {
        return Err(Failure::usage(anyhow!("{}: {why}", node.address)));
    }
    if as_json {
        let nodes = nodes.map(|(node, status)| match status {
            Ok(it) => { let (role, details) = described(it); json!({
                "role": role, "details": Json::from_iter(details),
                "id": node.id.0, "address": node.address, "up": true, "leads": it.leads, "term": it.term,
                "commit_index": it.commit_index, "voters": it.voters, "learners": it.learners, "records": it.records,
                "boots": it.boots, "view": serde_json::from_str::<Json>(&it.view).unwrap_or_default(),
                "ready": readiness(it).map(|ready| ready.is_ok()), "not_ready_because": readiness(it).and_then(Result::err),
            }) }
            Err(why) => json!({ "id": node.id.0, "address": node.address, "up": false, "why": why }),
        });
        println!("{:#}", json!({ "cluster": config.name, "nodes": nodes.collect::<Vec<_>>() }));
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
                    let ready = readiness(it).map_or("-", |ready| if ready.is_ok() { "yes" } else { "no" });
                    format!(
                        "{role:<14} {term:>5} {commit:>8} {:>8} {:>6}  {ready:<5}  {voters}",
                        it.records, it.boots
                    )
                },
            );
            println!("{:<4}  {:width$}  {line}", node.id.to_string(), node.address);
        }
        for status in statuses.iter().flatten() {
            if let Some(Err(why)) = readiness(status) {
                println!("n{} is not ready: {why}", status.id);
            }
        }
    }
    let up: Vec<_> = statuses.iter().flatten().collect();
    if let Some(why) = outage(&up) {
        eprintln!("the cluster is unavailable: {why}");
        return Ok(Exit::Violated);
    }
    // A node that is down is a failure only if it is still a member. If an algorithm reports no voters, every node is one.
    let is_member = |id| {
        statuses
            .iter()
            .flatten()
            .any(|it| it.voters.is_empty() || it.voters.contains(&id) || it.learners.contains(&id))
    };
    Ok(match statuses.iter().zip(1..).any(|(status, id)| status.is_err() && is_member(id)) {
        _ if statuses.iter().all(Result::is_err) => Exit::Environment,
        true => Exit::Violated,
        false => Exit::Holds,
    })
}

/// Returns `None` for a node of the first release, which does not report readiness.
fn readiness(status: &StatusResponse) -> Option<Result<(), &str>> {
    match status.not_ready_because.as_str() {
        _ if status.ready => Some(Ok(())),
        "" => None,
        why => Some(Err(why)),
    }
}

/// Explains why the running nodes cannot serve requests. An algorithm needs a leader if its view has a field for one.
fn outage(up: &[&StatusResponse]) -> Option<&'static str> {
    let needs_leader = |it: &&StatusResponse| {
        serde_json::from_str::<Json>(&it.view).is_ok_and(|view| view.get("leader").is_some())
    };
    if up.iter().any(needs_leader) && !up.iter().any(|it| it.leads) {
        return Some("no node leads");
    }
    (!up.is_empty() && up.iter().all(|it| matches!(readiness(it), Some(Err(_)))))
        .then_some("no node is ready")
}

/// Returns the role as the algorithm's view has it.
pub(super) fn role(status: &StatusResponse) -> String {
    let view = serde_json::from_str::<Json>(&status.view).unwrap_or_default();
    match view["role"].as_str() {
        _ if status.learners.contains(&status.id) => "learner".to_owned(),
        _ if !status.voters.is_empty() && !status.voters.contains(&status.id) && !status.leads => {
            "no member".to_owned()
        }
        Some(role) => role.to_lowercase(),
        None if status.leads => "leader".to_owned(),
        None => "up".to_owned(),
    }
}

pub(super) fn number(number: Option<u64>) -> String {
    number.map_or("-".to_owned(), |number| number.to_string())
}
