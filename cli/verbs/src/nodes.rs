//! The subcommands of real nodes. `synod-runtime` does their work; here are their options, and what they
//! print.
use std::{
    ffi::OsString,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::anyhow;
use clap::{Args, Subcommand};
use serde_json::Value as Json;
use synod_lab_core::{Entry, node_knobs};
use synod_runtime::Config;

use crate::{exit::Exit, failure::Failure};

mod node;
mod embedded;
pub use embedded::EmbeddedNode;
mod disks;
mod cluster;
mod folder;
#[cfg(unix)]
mod torture;
#[cfg(unix)]
mod twin;
mod client;
mod leave;
mod admin;
mod members;
mod join;
mod recovery;
mod files;

#[derive(Debug, Subcommand)]
pub(crate) enum CliCommand {
    /// Start a cluster of real processes on this machine, and show its status until Ctrl-C
    Cluster(cluster::ClusterArgs),
    /// Run one node of a real cluster
    Node(node::NodeArgs),
    /// Read and write the key-value store of a real cluster
    Kv(client::KvArgs),
    /// Send any request to a real cluster
    Call(client::CallArgs),
    /// Administer a real cluster: status, members, leader, snapshots, backup and restore
    Admin(admin::AdminArgs),
    /// Run a Jepsen-style test: inject faults into real processes, and check the clients' history
    #[cfg(unix)]
    Torture(torture::TortureArgs),
    /// Create TLS certificates for a cluster, with a development CA
    Certs(files::CertsArgs),
    /// Merge the recordings of real nodes into one trace
    Merge(files::MergeArgs),
}

pub(crate) fn execute(verb: CliCommand) -> Result<Exit, Failure> {
    match verb {
        CliCommand::Cluster(args) => cluster::cluster(&args),
        CliCommand::Node(args) => node::node(args),
        CliCommand::Kv(args) => client::kv(args),
        CliCommand::Call(args) => client::call(&args),
        CliCommand::Admin(args) => admin::admin(args),
        #[cfg(unix)]
        CliCommand::Torture(args) => torture::torture(&args),
        CliCommand::Certs(args) => files::certs(&args),
        CliCommand::Merge(args) => files::merge_folder(&args.folder),
    }
}

impl From<synod_runtime::Error> for Failure {
    fn from(error: synod_runtime::Error) -> Failure {
        // The error's text has its causes already.
        let text = anyhow!("{error}");
        if error.is_usage() { Failure::usage(text) } else { Failure::environment(text) }
    }
}

/// `synod cluster` keeps its config and its data here.
const FOLDER: &str = "synod-cluster";
const CONFIG: &str = "cluster.toml";

#[derive(Debug, Args)]
struct ConfigArg {
    /// The cluster's config file [default: cluster.toml, or else synod-cluster/cluster.toml]
    #[arg(long, value_name = "FILE", global = true)]
    config: Option<PathBuf>,
}

impl ConfigArg {
    fn path(&self) -> PathBuf {
        let default =
            || if Path::new(CONFIG).exists() { CONFIG.into() } else { Path::new(FOLDER).join(CONFIG) };
        let path = self.config.clone().unwrap_or_else(default);
        if path.is_dir() { path.join(CONFIG) } else { path }
    }

    fn read(&self) -> Result<Config, Failure> {
        Config::read(&self.path()).map_err(Failure::usage)
    }
}

/// The options for exporting and recording the steps of nodes.
#[derive(Clone, Debug, Args)]
struct TelemetryArgs {
    /// Export spans and metrics to this OTLP endpoint: http://127.0.0.1:4317 for gRPC, http://127.0.0.1:4318
    /// for HTTP [default: OTEL_EXPORTER_OTLP_ENDPOINT, or http://localhost:4317]
    #[arg(long, value_name = "ENDPOINT")]
    otlp: Option<Option<String>>,

    /// With --otlp: make spans of the messages of elections and calls, or of all, including heartbeats
    #[arg(long, value_name = "DETAIL", value_parser = ["messages", "all"], default_value = "all", requires = "otlp")]
    otlp_detail: String,

    /// Record every step, including requests and values, in this directory for `synod trace` and
    /// `synod conform`
    #[arg(long, value_name = "DIR")]
    record: Option<PathBuf>,
}

impl TelemetryArgs {
    /// Returns the options as a child process gets them.
    fn arguments(&self) -> Vec<OsString> {
        let mut arguments: Vec<OsString> = Vec::new();
        if let Some(endpoint) = &self.otlp {
            arguments.push("--otlp".into());
            arguments.extend(endpoint.iter().map(Into::into));
            arguments.extend(["--otlp-detail".into(), (&self.otlp_detail).into()]);
        }
        arguments.extend(self.record.iter().flat_map(|folder| ["--record".into(), folder.into()]));
        arguments
    }
}

/// Returns what the algorithm declares to real nodes.
fn declared(entry: &Entry) -> synod_protocol::deployment::Settings {
    let settings = (entry.real.node)((entry.run_defaults)().nodes);
    (entry.real.unbooted)(&settings, None).settings()
}

/// Returns the algorithm's settings for this cluster. `source_name` names where they were written.
fn settings(entry: &Entry, config: &Config, source_name: &str) -> Result<Json, Failure> {
    let stored = config.nodes.iter().find_map(|node| synod_runtime::stored_first_members(config, node.id));
    let first_members = if join::is_possible(entry) { stored } else { None };
    settings_from(entry.real.node, entry, config, first_members, source_name)
}

/// Applies the config's settings to `default(nodes)`, the algorithm's node configuration, and validates the
/// result. `first_members` are those of a Raft cluster that exists already.
fn settings_from(
    default: fn(u32) -> Json,
    entry: &Entry,
    config: &Config,
    first_members: Option<Vec<u32>>,
    source_name: &str,
) -> Result<Json, Failure> {
    let name = entry.name();
    let nodes = config.nodes.len() as u32;
    let min = entry.subject.min_nodes;
    let refused = |why: String| Failure::usage(anyhow!("{source_name}: {why}"));
    if let Some(other) = config.algorithm.as_ref().filter(|it| *it != name) {
        return Err(refused(format!("this is a cluster of {other}, not of {name}")));
    }
    if nodes < min {
        return Err(refused(format!("{name} needs at least {min} nodes")));
    }

    let prefixed =
        |(name, value): &(String, String)| (format!("{}{name}", node_knobs::PREFIX), value.clone());
    let set: Vec<_> = with_whole_options(&config.settings, &default(nodes)).iter().map(prefixed).collect();
    if first_members.is_none()
        && let Some(gap) = config.gap()
    {
        let or_join = if join::is_possible(entry) {
            ". Number them anew, or to enter a running cluster, start the node with --join"
        } else {
            ""
        };
        return Err(refused(format!(
            "{gap} is missing: the ids of a new cluster of {nodes} nodes are 1 to {nodes}{or_join}"
        )));
    }

    let apply = |set: &[_]| match &first_members {
        Some(first) => join::settings(entry, default(nodes), config, first, set),
        None => {
            node_knobs::apply(&entry.subject, default(nodes), nodes, set).map_err(|error| error.describe(""))
        }
    };
    // Any real node may lose its disk, so the settings for rejoining are on by default. They are dropped if
    // they conflict with the config, as for a chain whose master is also a server.
    let for_lost_disks =
        disks::settings(entry, nodes).into_iter().map(|(name, value)| prefixed(&(name, value.to_string())));
    let applied = apply(&for_lost_disks.chain(set.clone()).collect::<Vec<_>>()).or_else(|_| apply(&set));
    applied.map_err(refused)
}

/// Joins `lease.length` and `lease.drift` into one value if `lease` is off by default, because it then has no
/// fields to set.
fn with_whole_options(settings: &[(String, String)], defaults: &Json) -> Vec<(String, String)> {
    let mut options = serde_json::Map::new();
    let mut others = Vec::new();
    for (name, value) in settings {
        let is_off = |option: &str| {
            defaults.get(option) == Some(&Json::Null) && settings.iter().all(|it| it.0 != option)
        };
        match name.split_once('.').filter(|(option, _)| is_off(option)) {
            Some((option, field)) => {
                let value = serde_json::from_str(value).unwrap_or_else(|_| Json::from(&**value));
                options.entry(option).or_insert(Json::Null)[field] = value;
            }
            None => others.push((name.clone(), value.clone())),
        }
    }
    options.into_iter().map(|(name, value)| (name, value.to_string())).chain(others).collect()
}

fn duration(text: &str) -> Result<Duration, String> {
    let duration =
        humantime::parse_duration(text).map_err(|error| format!("{error}; write 60s, 10m or 1500ms"))?;
    let is_sound = duration <= Duration::from_secs(100 * 365 * 24 * 3600);
    if is_sound { Ok(duration) } else { Err("it must be less than a hundred years".into()) }
}

/// Reads `3` or `n3`.
fn node_id(text: &str) -> Result<u32, String> {
    let number = text.trim().trim_start_matches('n').parse().ok();
    number.filter(|number| *number > 0).ok_or_else(|| "write the number of a node: 1 or n1".into())
}
