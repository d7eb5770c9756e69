//! `synod kv`, `synod call` and `synod admin`: the clients of a real cluster.
use std::{
    io::{self, IsTerminal, Read, Write},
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

const EXITS: &str = "Exit codes: 0 done, 1 the key is absent or was not set, a member is down, or there is no leader, 2 usage \
                     error or refused, 3 no answer: the call may or may not take effect, 10 no node is reachable.";

#[derive(Debug, Args)]
struct Reach {
    #[command(flatten)]
    config: ConfigArg,

    /// How long to retry the call, at any node
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = duration, global = true)]
    timeout: Duration,
}

#[derive(Debug, Args)]
struct At {
    /// Send the call to this node only; a follower forwards it to the leader
    #[arg(long, value_name = "N", value_parser = node_id, global = true)]
    node: Option<u32>,
}

impl At {
    fn client(&self, config: &Config) -> Result<Client, Failure> {
        Ok(self.node.map_or_else(|| Client::new(config), |node| Client::at(config, NodeId(node)))?)
    }
}

const KV_EXAMPLES: &str = "\
Examples:
  synod kv put colour blue
  synod kv cas colour blue green      sets it only if its value is blue
  synod kv get colour
  synod kv cas lock --absent me       sets it only if the key is absent
  synod kv list users/                prints the keys that begin with users/
  synod kv put -- -key -value         `--` ends the options
  synod kv get colour --node 2        asks n2, and no other node";

#[derive(Debug, Args)]
#[command(after_help = format!("{KV_EXAMPLES}\n\n{EXITS}"))]
pub(crate) struct KvArgs {
    #[command(subcommand)]
    operation: Kv,

    #[command(flatten)]
    at: At,

    #[command(flatten)]
    reach: Reach,
}

#[derive(Debug, Subcommand)]
enum Kv {
    /// Print the value of a key, and a newline
    Get { key: String },
    /// Set a key to the value, or to all of stdin if no value is given
    #[command(allow_negative_numbers = true)]
    Put { key: String, value: Option<String> },
    /// Append to the value of a key
    #[command(allow_negative_numbers = true)]
    Append { key: String, value: String },
    /// Delete a key
    #[command(alias = "del")]
    Delete { key: String },
    /// Compare and set: write the value only if the key has the expected one
    #[command(
        allow_negative_numbers = true,
        override_usage = "synod kv cas [OPTIONS] <KEY> <EXPECTED> <VALUE>\n       synod kv cas [OPTIONS] <KEY> --absent <VALUE>"
    )]
    Cas {
        key: String,
        /// The value that the key must have; omit it with --absent
        expected: String,
        value: Option<String>,
        /// Expect the key to be absent
        #[arg(long)]
        absent: bool,
    },
    /// Print the keys with this prefix, one per line, in byte order
    #[command(alias = "ls", allow_negative_numbers = true)]
    List {
        prefix: Option<String>,
        /// Print each key as a JSON string, for keys with line breaks
        #[arg(long)]
        json: bool,
    },
}

pub(super) fn kv(KvArgs { operation, at, reach }: KvArgs) -> Result<Exit, Failure> {
    let operation = match operation {
        Kv::Get { key } => Operation::Get { key },
        Kv::Put { key, value: Some(value) } => Operation::Put { key, value },
        Kv::Put { key, value: None } => Operation::Put { key, value: piped()? },
        Kv::Append { key, value } => Operation::Append { key, value },
        Kv::Delete { key } => Operation::Delete { key },
        Kv::Cas { key, expected, value: Some(value), absent: false } => {
            Operation::CompareAndSet { key, expected, value }
        }
        Kv::Cas { key, expected: value, value: None, absent: true } => Operation::PutIfAbsent { key, value },
        Kv::Cas { .. } => {
            return Err(Failure::usage(anyhow!(
                "write `cas KEY EXPECTED VALUE`, or `cas KEY --absent VALUE`"
            )));
        }
        Kv::List { prefix, json } => {
            return list(at.client(&reach.config.read()?)?, &prefix.unwrap_or_default(), json, reach.timeout);
        }
    };
    make(at.client(&reach.config.read()?)?, &operation, reach.timeout)
}

fn list(mut client: Client, prefix: &str, as_json: bool, timeout: Duration) -> Result<Exit, Failure> {
    let mut after = None;
    let unnamed = loop {
        let mut page = client.list(prefix, after.as_deref(), timeout).map_err(failure)?;
        let line = |key: &String| if as_json { format!("{}\n", json!(key)) } else { format!("{key}\n") };
        match io::stdout().write_all(page.keys.iter().map(line).collect::<String>().as_bytes()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(Exit::Holds),
            written => written.map_err(|error| Failure::environment(anyhow!("stdout: {error}")))?,
        }
        after = page.keys.pop().filter(|_| page.more);
        if after.is_none() {
            break page.unnamed;
        }
    };
    if unnamed > 0 {
        eprintln!(
            "keys without a stored name: {unnamed}. The first release kept only a hash of each key. `synod kv get KEY` finds such a key, \
             and its next write adds it to the list"
        );
    }
    Ok(Exit::Holds)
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
  synod call '{\"get\":{\"key\":7}}'   a request of raft in JSON, as in traces and replay files
  synod call '{\"Put\":7}'           a request of the register that `synod new` creates
  synod call x=1 --node 2          makes the call at n2, and at no other node";

#[derive(Debug, Args)]
#[command(after_help = format!("{CALL_EXAMPLES}\n\n{EXITS}"))]
pub(crate) struct CallArgs {
    /// The request, in JSON or in the short form of `synod play`, such as x=1
    request: String,

    #[command(flatten)]
    at: At,

    #[command(flatten)]
    reach: Reach,
}

pub(super) fn call(CallArgs { request, at, reach }: &CallArgs) -> Result<Exit, Failure> {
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
    make(at.client(&config)?, &Operation::Call(json), reach.timeout)
}

fn failure(error: CallError) -> Failure {
    match error {
        CallError::Refused(_) => Failure::usage(error),
        CallError::Unreachable(_) => Failure::environment(error),
        CallError::Unknown(_) => Failure { exit: Exit::Inconclusive, error: error.into() },
    }
}

fn make(mut client: Client, operation: &Operation, timeout: Duration) -> Result<Exit, Failure> {
    let text = match client.call(operation, timeout).map_err(failure)? {
        Outcome::Done | Outcome::Set(true) => "OK".to_owned(),
        Outcome::Value(Some(text)) | Outcome::Json(text) => text,
        Outcome::Value(None) => {
            eprintln!("the key holds nothing");
            return Ok(Exit::Violated);
        }
        Outcome::Set(false) => {
            let wants_nothing = matches!(operation, Operation::PutIfAbsent { .. });
            eprintln!(
                "not set: the key holds {}",
                if wants_nothing { "a value" } else { "another value, or nothing" }
            );
            return Ok(Exit::Violated);
        }
    };
    // `anstream` would strip control characters and escape sequences from a value.
    match writeln!(io::stdout(), "{text}") {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::environment(anyhow!("stdout: {error}")))
        }
        _ => Ok(Exit::Holds),
    }
}

const ADMIN_EXAMPLES: &str = "\
Examples:
  synod admin status
  synod admin transfer 2                    make n2 the leader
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
    /// Show the status of each node; fail if a member is down or there is no leader
    Status {
        /// Print the status as JSON
        #[arg(long)]
        json: bool,
    },
    /// Change the membership to exactly these voters
    Members {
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

pub(super) fn admin(AdminArgs { task, reach }: AdminArgs) -> Result<Exit, Failure> {
    if let Admin::Recovery(task) = &task {
        return super::recovery::carry_out(task, &reach.config, reach.timeout);
    }
    let config = reach.config.read()?;
    match task {
        Admin::Recovery(_) => unreachable!("a restore may have no config, and has returned"),
        Admin::Status { json } => status(&config, json),
        Admin::Members { voters, learners } => {
            make(Client::new(&config)?, &Operation::Members { voters, learners }, reach.timeout)
        }
        Admin::Transfer { to } => make(Client::new(&config)?, &Operation::Transfer { to }, reach.timeout),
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
                "ready": readiness(it).map(|ready| ready.is_ok()), "not_ready_because": readiness(it).and_then(Result::err),
            }),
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
                    let (role, term, commit) = (role(it), number(it.term), number(it.commit_index));
                    let voters = it.voters.iter().map(u32::to_string).collect::<Vec<_>>().join(",");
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
        eprintln!("the cluster takes no calls: {why}");
        return Ok(Exit::Violated);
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

/// `None`: the node is of the first release, and does not say.
fn readiness(status: &StatusResponse) -> Option<Result<(), &str>> {
    match status.not_ready_because.as_str() {
        _ if status.ready => Some(Ok(())),
        "" => None,
        why => Some(Err(why)),
    }
}

/// Why these nodes, which are all that are up, take no calls. An algorithm needs a leader if its view has a field for one.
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
