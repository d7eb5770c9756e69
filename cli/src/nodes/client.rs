//! `synod kv`, `synod call` and `synod admin`: the clients of a real cluster.
use std::{
    io::{self, IsTerminal, Read},
    time::Duration,
};

use anstream::{eprintln, println};
use anyhow::anyhow;
use clap::{Args, Subcommand};
use serde_json::{Value as Json, json};
use synod_protocol::NodeId;
use synod_runtime::{CallError, Client, Config, Operation, Outcome, proto::StatusResponse};

use super::{ConfigArg, duration, node_id};
use crate::{algorithms, exit::Exit, failure::Failure};

const EXITS: &str = "Exit codes: 0 done, 1 the key holds nothing or was not set, or a member is down, 2 usage or refused, 3 no answer: the call \
                     may or may not take effect, 10 no node is reached.";

#[derive(Debug, Args)]
struct Reach {
    #[command(flatten)]
    config: ConfigArg,

    /// How long the call is tried again, at any node
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = duration, global = true)]
    timeout: Duration,
}

const KV_EXAMPLES: &str = "\
Examples:
  synod kv put colour blue
  synod kv cas colour blue green      sets it only if it holds blue
  synod kv get colour
  synod kv append lock ''             makes the key hold the empty text if it holds nothing, …
  synod kv cas lock '' me             … so that exactly one client takes it";

#[derive(Debug, Args)]
#[command(after_help = format!("{KV_EXAMPLES}\n\n{EXITS}"))]
pub(crate) struct KvArgs {
    #[command(subcommand)]
    operation: Kv,

    #[command(flatten)]
    reach: Reach,
}

#[derive(Debug, Subcommand)]
enum Kv {
    /// Print what the key holds
    Get { key: String },
    /// Have the key hold the value; without one, all of stdin
    #[command(allow_negative_numbers = true)]
    Put { key: String, value: Option<String> },
    /// Put the value behind what the key holds
    #[command(allow_negative_numbers = true)]
    Append { key: String, value: String },
    /// Have the key hold nothing
    #[command(alias = "del")]
    Delete { key: String },
    /// Put the value if the key holds the expected one
    #[command(allow_negative_numbers = true)]
    Cas { key: String, expected: String, value: String },
}

pub(super) fn kv(KvArgs { operation, reach }: KvArgs) -> Result<Exit, Failure> {
    let operation = match operation {
        Kv::Get { key } => Operation::Get { key },
        Kv::Put { key, value: Some(value) } => Operation::Put { key, value },
        Kv::Put { key, value: None } => Operation::Put { key, value: piped()? },
        Kv::Append { key, value } => Operation::Append { key, value },
        Kv::Delete { key } => Operation::Delete { key },
        Kv::Cas { key, expected, value } => Operation::CompareAndSet { key, expected, value },
    };
    make(&reach.config.read()?, &operation, reach.timeout)
}

/// Reads a little more than a node takes, so that the node refuses a value that is too long.
fn piped() -> Result<String, Failure> {
    if io::stdin().is_terminal() {
        return Err(Failure::usage(anyhow!("there is no value: write it after the key, or pipe it in")));
    }
    io::read_to_string(io::stdin().take(2 << 20)).map_err(|error| Failure::usage(anyhow!("stdin: {error}")))
}

const CALL_EXAMPLES: &str = "\
Examples:
  synod call '{\"Put\":7}'      a request as JSON, as traces and replay files have it
  synod call '\"Get\"'";

#[derive(Debug, Args)]
#[command(after_help = format!("{CALL_EXAMPLES}\n\n{EXITS}"))]
pub(crate) struct CallArgs {
    /// The request, as JSON or as it is typed on the stage
    request: String,

    #[command(flatten)]
    reach: Reach,
}

pub(super) fn call(CallArgs { request, reach }: &CallArgs) -> Result<Exit, Failure> {
    let config = reach.config.read()?;
    let typed =
        config.algorithm.as_deref().and_then(algorithms::find).map(|entry| (entry.real.typed)(request));
    let json = match typed {
        Some(Ok(json)) => json,
        Some(Err(examples)) if serde_json::from_str::<Json>(request).is_err() => {
            return Err(Failure::usage(anyhow!("{request:?} is no request; write one like {examples}")));
        }
        _ => request.clone(),
    };
    make(&config, &Operation::Call(json), reach.timeout)
}

fn make(config: &Config, operation: &Operation, patience: Duration) -> Result<Exit, Failure> {
    let outcome = Client::new(config)?.call(operation, patience).map_err(|error| match error {
        CallError::Refused(_) => Failure::usage(error),
        CallError::Unreachable(_) => Failure::environment(error),
        CallError::Unknown(_) => Failure { exit: Exit::Inconclusive, error: error.into() },
    })?;
    let text = match outcome {
        Outcome::Done | Outcome::Set(true) => "OK".to_owned(),
        Outcome::Value(Some(text)) | Outcome::Json(text) => text,
        Outcome::Value(None) => {
            eprintln!("the key holds nothing");
            return Ok(Exit::Violated);
        }
        Outcome::Set(false) => {
            eprintln!("not set: the key holds another value, or nothing");
            return Ok(Exit::Violated);
        }
    };
    println!("{text}");
    Ok(Exit::Holds)
}

const ADMIN_EXAMPLES: &str = "\
Examples:
  synod admin status
  synod admin transfer 2                    n2 leads from now on
  synod admin members 1,2,4 --learners 5    n3 may be shut down afterwards";

#[derive(Debug, Args)]
#[command(after_help = format!("{ADMIN_EXAMPLES}\n\n{EXITS}"))]
pub(crate) struct AdminArgs {
    #[command(subcommand)]
    task: Admin,

    #[command(flatten)]
    reach: Reach,
}

#[derive(Debug, Subcommand)]
enum Admin {
    /// Show each node as it sees things
    Status {
        /// One JSON document on stdout
        #[arg(long)]
        json: bool,
    },
    /// Make exactly these nodes the members
    Members {
        #[arg(value_parser = node_id, value_delimiter = ',', required = true)]
        voters: Vec<u32>,
        /// These get the log, and do not vote
        #[arg(long, value_parser = node_id, value_delimiter = ',')]
        learners: Vec<u32>,
    },
    /// Make this voter the leader
    Transfer {
        #[arg(value_parser = node_id)]
        to: u32,
    },
    /// Have a node write its state to a snapshot, and remove the log before it
    Snapshot {
        #[arg(value_parser = node_id)]
        node: u32,
    },
}

pub(super) fn admin(AdminArgs { task, reach }: AdminArgs) -> Result<Exit, Failure> {
    let config = reach.config.read()?;
    match task {
        Admin::Status { json } => status(&config, json),
        Admin::Members { voters, learners } => {
            make(&config, &Operation::Members { voters, learners }, reach.timeout)
        }
        Admin::Transfer { to } => make(&config, &Operation::Transfer { to }, reach.timeout),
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
    let statuses = Client::new(config)?.statuses();
    let nodes = config.nodes.iter().zip(&statuses);
    let stranger = nodes.clone().find_map(|(node, status)| {
        Some((node, status.as_ref().err().filter(|why| Client::is_of_another_cluster(why))?))
    });
    if let Some((node, why)) = stranger.filter(|_| statuses.iter().all(Result::is_err)) {
        return Err(Failure::usage(anyhow!("{}: {why}", node.address)));
    }
    if as_json {
        let nodes = nodes.map(|(node, status)| match status {
            Ok(it) => json!({
                "id": node.id.0, "address": node.address, "up": true, "leads": it.leads, "term": it.term,
                "commit_index": it.commit_index, "voters": it.voters, "learners": it.learners, "records": it.records,
                "boots": it.boots, "view": serde_json::from_str::<Json>(&it.view).unwrap_or_default(),
            }),
            Err(why) => json!({ "id": node.id.0, "address": node.address, "up": false, "why": why }),
        });
        println!("{:#}", json!({ "cluster": config.name, "nodes": nodes.collect::<Vec<_>>() }));
    } else {
        let width = config.nodes.iter().map(|node| node.address.len()).max().unwrap_or(0);
        println!("node  {:width$}  role            term   commit  records  boots  voters", "address");
        for (node, status) in nodes {
            let line = status.as_ref().map_or_else(
                |why| format!("down: {why}"),
                |it| {
                    let (role, term, commit) = (role(it), number(it.term), number(it.commit_index));
                    let voters = it.voters.iter().map(u32::to_string).collect::<Vec<_>>().join(",");
                    format!("{role:<14} {term:>5} {commit:>8} {:>8} {:>6}  {voters}", it.records, it.boots)
                },
            );
            println!("{:<4}  {:width$}  {line}", node.id.to_string(), node.address);
        }
    }
    // A node that the others have removed may be down.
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

/// The role as the algorithm's view has it.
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
