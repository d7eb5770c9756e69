//! `synod kv` and `synod call`: the clients of a real cluster.
use std::{
    env,
    io::{self, IsTerminal, Read, Write},
    time::Duration,
};

use anyhow::anyhow;
use clap::{Args, Subcommand};
use serde_json::{Value as Json, json};
use synod_cli_shell::terminal::{escape, is_control};
use synod_lab_core::Entry;
use synod_protocol::NodeId;
use synod_runtime::{CallError, Client, Config, Operation, Outcome, proto::Effect};
use synod_telemetry::{live::Target, real::ClientExport};

use super::{ConfigArg, duration, node_id};
use crate::{algorithms, exit::Exit, failure::Failure};

pub(super) const EXITS: &str = "Exit codes: 0 done, 1 the key is absent or was not set, a member is down, or there is no leader, 2 usage \
                     error or refused, 3 the call may or may not take effect, 10 no node is reachable.";

const CALL_EXITS: &str = "Exit codes: 0 answered, 1 no member has answered, 2 usage error or refused, as is a failed cas, \
                     3 the call may or may not take effect, 10 no node is reachable.";

#[derive(Debug, Args)]
pub(super) struct ConnectionArgs {
    #[command(flatten)]
    pub(super) config: ConfigArg,

    /// How long to retry the call, at any node
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = duration, global = true)]
    pub(super) timeout: Duration,
}

#[derive(Debug, Args)]
struct TargetNode {
    /// Send the call to this node only; a follower forwards it to the leader
    #[arg(long, value_name = "N", value_parser = node_id, global = true)]
    node: Option<u32>,
}

impl TargetNode {
    fn client(&self, config: &Config) -> Result<Client, Failure> {
        Ok(match self.node.map(NodeId) {
            None => Client::new(config)?,
            Some(node) if config.member(node).is_some() => Client::at(config, node)?,
            Some(node) => Client::at(&synod_runtime::Discovery::by_client(config)?.config, node)?,
        })
    }
}

#[derive(Debug, Args)]
struct TraceArg {
    /// Export the trace of this call, with a span for each attempt, to the OTLP endpoint of the nodes
    #[arg(long, value_name = "ENDPOINT", global = true)]
    otlp: Option<String>,
}

impl TraceArg {
    /// Makes a call, and prints the id of its trace on stderr. A failed export does not change the exit code,
    /// which says whether the call took effect.
    fn around(&self, config: &Config, call: impl FnOnce() -> Result<Exit, Failure>) -> Result<Exit, Failure> {
        let Some(endpoint) = &self.otlp else { return call() };
        let read_env = |name: &str| env::var(name).ok();
        let target = Target::from_environment(Some(endpoint), read_env);
        let target = target.map_err(|error| Failure::usage(anyhow::Error::new(error).context("--otlp")))?;

        let Some(export) = ClientExport::start(target, &config.name, &read_env) else { return call() };
        let result = call();
        match export.finish() {
            Ok(Some(trace)) => eprintln!("trace {trace}"),
            Ok(None) => {}
            Err(error) => eprintln!("warning: --otlp: {error}"),
        }
        result
    }
}

const KV_EXAMPLES: &str = "\
Examples:
  # Set a key, and read it
  synod kv put colour blue
  synod kv get colour

  # Set the key only if its value is blue
  synod kv cas colour blue green

  # Set the key only if it is absent
  synod kv cas lock --absent me

  # Print the keys that begin with users/
  synod kv list users/

  # End the options with `--`
  synod kv put -- -key -value

  # Ask n2, and no other node
  synod kv get colour --node 2

  # Send a trace of the call to Jaeger
  synod kv get colour --otlp http://127.0.0.1:4317";

#[derive(Debug, Args)]
#[command(after_help = format!("{KV_EXAMPLES}\n\n{EXITS}"))]
pub(crate) struct KvArgs {
    #[command(subcommand)]
    operation: Kv,

    #[command(flatten)]
    at: TargetNode,

    #[command(flatten)]
    trace: TraceArg,

    #[command(flatten)]
    connection: ConnectionArgs,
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
        /// Print each key as a JSON string. A key with a control character or a leading `"` always is
        #[arg(long)]
        json: bool,
    },
}

pub(super) fn kv(KvArgs { operation, at, trace, connection }: KvArgs) -> Result<Exit, Failure> {
    let operation = match operation {
        Kv::Get { key } => Operation::Get { key },
        Kv::Put { key, value: Some(value) } => Operation::Put { key, value },
        Kv::Put { key, value: None } => Operation::Put { key, value: value_from_stdin()? },
        Kv::Append { key, value } => Operation::Append { key, value },
        Kv::Delete { key } => Operation::Delete { key },
        Kv::Cas { key, expected, value: Some(value), absent: false } => {
            Operation::CompareAndSet { key, expected, value }
        }
        // With `--absent` there is one argument fewer, so clap has put the value into `expected`.
        Kv::Cas { key, expected: value, value: None, absent: true } => Operation::PutIfAbsent { key, value },
        Kv::Cas { .. } => {
            return Err(Failure::usage(anyhow!(
                "write `cas KEY EXPECTED VALUE`, or `cas KEY --absent VALUE`"
            )));
        }
        Kv::List { prefix, json } => {
            let config = connection.config.read()?;
            let prefix = prefix.unwrap_or_default();
            return trace.around(&config, || list(at.client(&config)?, &prefix, json, connection.timeout));
        }
    };

    let config = connection.config.read()?;
    trace.around(&config, || call_and_print(at.client(&config)?, &operation, connection.timeout))
}

fn list(mut client: Client, prefix: &str, as_json: bool, timeout: Duration) -> Result<Exit, Failure> {
    let mut after = None;
    let unnamed = loop {
        let mut page = client.list(prefix, after.as_deref(), timeout).map_err(failure)?;
        let line = |key: &String| {
            let is_plain = !as_json && !key.starts_with('"') && !key.contains(is_control);
            if is_plain { format!("{key}\n") } else { format!("{}\n", escape(&json!(key).to_string())) }
        };
        match io::stdout().write_all(page.keys.iter().map(line).collect::<String>().as_bytes()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(Exit::Holds),
            written => written.map_err(|error| Failure::environment(anyhow!("stdout: {error}")))?,
        }
        after = if page.more { page.keys.pop() } else { None };
        if after.is_none() {
            break page.unnamed;
        }
    };
    doubt_if_second_cluster(&client)?;
    if unnamed > 0 {
        eprintln!(
            "keys without a stored name: {unnamed}. The first release kept only a hash of each key. `synod kv get KEY` finds such a key, \
             and its next write adds it to the list"
        );
    }
    Ok(Exit::Holds)
}

/// Reads a little more than a node takes, so that the node refuses a value that is too long.
fn value_from_stdin() -> Result<String, Failure> {
    if io::stdin().is_terminal() {
        return Err(Failure::usage(anyhow!("there is no value: write it after the key, or pipe it in")));
    }
    io::read_to_string(io::stdin().take(2 << 20)).map_err(|error| Failure::usage(anyhow!("stdin: {error}")))
}

fn call_examples() -> String {
    let get = synod_cli_shell::quote(r#"{"get":{"key":7}}"#);
    let put = synod_cli_shell::quote(r#"{"Put":7}"#);
    format!(
        "\
Examples:
  # Send a request of raft in JSON, as in traces and replay files
  synod call {get}

  # Send a request of the register that `synod new` creates
  synod call {put}

  # Make the call at n2, and at no other node
  synod call x=1 --node 2"
    )
}

#[derive(Debug, Args)]
#[command(after_help = format!("{}\n\n{CALL_EXITS}", call_examples()))]
pub(crate) struct CallArgs {
    /// The request, in JSON or in the short form of `synod play`, such as x=1
    request: String,

    #[command(flatten)]
    at: TargetNode,

    #[command(flatten)]
    trace: TraceArg,

    #[command(flatten)]
    config: ConfigArg,

    /// How long to retry the call, at any node [default: 10s, and 2m more for the handover after Chord's
    /// `leave`]
    #[arg(long, value_name = "TIME", value_parser = duration)]
    timeout: Option<Duration>,
}

pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn call(CallArgs { request, at, trace, config, timeout }: &CallArgs) -> Result<Exit, Failure> {
    let config = config.read()?;
    // A short form such as `x=1` becomes the algorithm's JSON, and so does a command of a user's state
    // machine.
    let asked = || super::recovery::ask_for_algorithm(&config, Duration::ZERO).ok();
    let has_own_machine = algorithms::all().iter().any(|entry| entry.has_own_machine);
    let algorithm = config.algorithm.clone().or_else(|| has_own_machine.then(asked).flatten());
    let entry = algorithm.as_deref().and_then(algorithms::find);
    // Any other object goes to the node as it is, which refuses a misspelt field that a conversion would drop.
    let is_object = serde_json::from_str::<Json>(request).is_ok_and(|json| json.is_object());
    let converter = entry.filter(|entry| entry.has_own_machine || !is_object);
    let json = match converter.map(|entry| (entry.real.typed)(request)) {
        Some(Ok(json)) => json,
        Some(Err(examples)) if serde_json::from_str::<Json>(request).is_err() => {
            return Err(Failure::usage(anyhow!(
                "{request:?} is not a valid request; write one like {examples}"
            )));
        }
        _ => request.clone(),
    };

    trace.around(&config, || {
        let mut client = at.client(&config)?;
        let outcome = super::leave::call(&mut client, &config, &json, at.node.is_some(), *timeout);
        doubt_if_second_cluster(&client)?;
        let response = outcome?;
        // A node of 0.1.3 does not name the effect.
        let effect = match (response.effect(), entry) {
            (Effect::Unspecified, Some(entry)) => effect_of(entry, &response.json),
            (effect, _) => effect,
        };
        let exit = print(Outcome::Json(response.json), &Operation::Call(json))?;

        let why = match effect {
            Effect::Done => return Ok(exit),
            Effect::Refused => return Err(Failure::usage(anyhow!("the call was refused"))),
            Effect::InDoubt => "the call has failed, but a try of it may have taken effect",
            Effect::Unspecified => {
                "the node does not say whether this is a refusal: upgrade it, or name the `algorithm` in the config"
            }
        };
        Err(Failure { exit: Exit::Inconclusive, error: anyhow!(why) })
    })
}

pub(super) fn effect_of(entry: &Entry, response: &str) -> Effect {
    if (entry.real.is_in_doubt)(response) {
        Effect::InDoubt
    } else if (entry.real.is_refusal)(response) {
        Effect::Refused
    } else {
        Effect::Done
    }
}

fn doubt_if_second_cluster(client: &Client) -> Result<(), Failure> {
    let Some(nodes) = client.other_cluster_at() else { return Ok(()) };
    Err(Failure::inconclusive(anyhow!(
        "a second cluster of this name answers as {nodes}, so this call may have gone to the wrong one; see `synod admin status`"
    )))
}

pub(super) fn failure(error: CallError) -> Failure {
    match error {
        CallError::Refused(_) | CallError::Overloaded(_) => Failure::usage(error),
        CallError::Unreachable(_) => Failure::environment(error),
        CallError::Unknown(_) => Failure { exit: Exit::Inconclusive, error: error.into() },
    }
}

pub(super) fn call_and_print(
    mut client: Client,
    operation: &Operation,
    timeout: Duration,
) -> Result<Exit, Failure> {
    let outcome = client.call(operation, timeout);
    doubt_if_second_cluster(&client)?;
    print(outcome.map_err(failure)?, operation)
}

fn print(outcome: Outcome, operation: &Operation) -> Result<Exit, Failure> {
    let text = match outcome {
        Outcome::Done | Outcome::Set(true) => "OK".to_owned(),
        Outcome::Json(text) if text.is_empty() => {
            let error = anyhow!(
                "the call was executed, but JSON cannot express its response; `synod::machine::Client` can read it"
            );
            return Err(Failure { exit: Exit::Inconclusive, error });
        }
        Outcome::Value(Some(text)) | Outcome::Json(text) => text,
        Outcome::Value(None) => {
            eprintln!("the key does not exist");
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

    // A script must get the value exactly as it is stored.
    let text = if io::stdout().is_terminal() { escape(&text).into_owned() } else { text };
    match writeln!(io::stdout(), "{text}") {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::environment(anyhow!("stdout: {error}")))
        }
        _ => Ok(Exit::Holds),
    }
}
