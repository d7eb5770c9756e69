//! `synod node`: one real node.
use std::{env, sync::Arc, time::Duration};

use anyhow::anyhow;
use clap::Args;
use synod_lab_core::Entry;
use synod_protocol::NodeId;
use synod_runtime::{
    Config, EmbeddedChannels, NodeOptions,
    config::{MAX_NODES, host},
    metrics::{BOUNDS, Metric, Value},
    signing,
};
use synod_telemetry::{
    Detail,
    real::{self, Export, Measured, Measurement, Resource},
};

use super::{ConfigArg, TelemetryArgs, client::effect_of, disks, join, node_id, settings_from};
use crate::{
    args,
    exit::{self, Exit},
    failure::Failure,
};

const EXAMPLES: &str = "\
Examples:
  # Run n1 of this config (docs/cluster.md describes the file)
  synod node raft --id 1 --config cluster.toml

  # Also export spans to Jaeger
  synod node raft --id 1 --otlp http://127.0.0.1:4317

  # Start a new node, for `synod admin members add 4 ADDRESS`
  synod node raft --id 4 --join

  # Rejoin after the loss of n2's data folder
  synod node raft --id 2 --replaced-disk

  # Do the same, in a form that every node can be given
  synod node raft --id $ID --replaced-disk n2

The node logs to stderr, at the level in RUST_LOG. It reloads addresses and certificates while it runs. \
SIGTERM or Ctrl-C shuts it down; a Raft leader transfers its leadership first. SYNOD_REPLACED_DISK=n2 in \
the environment means --replaced-disk n2.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct NodeArgs {
    /// The algorithm to run
    #[arg(value_parser = args::algorithm())]
    pub(super) algorithm: &'static Entry,

    /// This node's id in the config
    #[arg(long, value_name = "N", value_parser = node_id)]
    pub(super) id: u32,

    #[command(flatten)]
    pub(super) config: ConfigArg,

    #[command(flatten)]
    pub(super) telemetry: TelemetryArgs,

    /// With an empty data folder, wait for the running Raft cluster of the config's other nodes, and never
    /// begin a new one
    #[arg(long)]
    pub(super) join: bool,

    /// Declare that this node, or NODE, has lost its data: move the rest aside, and rejoin. Intact data is
    /// kept. N numbers the new disk [default: ask the peers]
    #[arg(long, value_name = "NODE|N|NODE:N", value_parser = disks::replaced, num_args = 0..=1, default_missing_value = disks::NEXT)]
    pub(super) replaced_disk: Option<disks::Replaced>,

    /// Lose unsynced writes when the process is killed, and use the small limits of a simulated run
    #[arg(long, hide = true)]
    pub(super) tortured: bool,

    /// Shut down when stdin is closed
    #[arg(long, hide = true)]
    pub(super) end_with_stdin: bool,
}

/// Runs the node until it is told to stop.
pub(super) fn node(mut args: NodeArgs) -> Result<Exit, Failure> {
    args.replaced_disk = args.replaced_disk.map_or_else(replaced_disk_of_environment, |it| Ok(Some(it)))?;
    synod_runtime::log_to_stderr();
    let ended = serve(args, None).map(|()| Exit::Holds);
    if !synod_runtime::flush_log() {
        // The log could not be flushed, so stderr is blocked. Printing the error would block too, and a node
        // that never exits is never restarted.
        std::process::exit(ended.unwrap_or_else(|failure| failure.exit) as i32);
    }
    ended
}

/// Runs the node as this process, or inside another program.
pub(super) fn serve(args: NodeArgs, embedding: Option<EmbeddedChannels>) -> Result<(), Failure> {
    let NodeArgs { algorithm: entry, telemetry, replaced_disk, .. } = args;
    let file = args.config.path();
    let config = Config::read(&file).map_err(Failure::usage)?;
    let id = NodeId(args.id);
    let algorithm = entry.name().to_owned();
    let default = if args.tortured { entry.real.node_for_tests } else { entry.real.node };

    let own = replaced_disk.filter(|it| it.node.is_none_or(|node| node == id));
    let join::Known { first_members, size, reuses_id } =
        join::find_cluster(entry, (&config, id), args.join, own.is_some(), embedding.is_some())?;
    // The option may be left over for a node that has left the file.
    let has_existed = |node: NodeId| {
        first_members.iter().flatten().any(|it| *it == node.0) || synod_runtime::next_disk(&config, node) > 1
    };
    if let Some(named) =
        replaced_disk.and_then(|it| it.node).filter(|it| config.member(*it).is_none() && !has_existed(*it))
    {
        return Err(Failure::usage(anyhow!("--replaced-disk: the cluster has no {named}")));
    }

    let node_config = settings_from(default, entry, &config, first_members, &file.display().to_string())?;
    let nodes = config.nodes.len().max(size).max(node_config["members"].as_array().map_or(0, Vec::len));
    // This is the reason why the node could not rejoin after losing its disk, if there is one. The cluster of
    // a node that joins may be larger than its config.
    let obstacle = if args.join { None } else { disks::obstacle(entry, &node_config, nodes as u32, id) };
    // The option may be left over from a replacement that is long done.
    let is_new =
        own.is_some_and(|it| it.disk.is_none_or(|disk| disk >= synod_runtime::next_disk(&config, id)));
    if is_new && let Some(why) = &obstacle {
        return Err(Failure::usage(anyhow!("{why}")));
    }

    let host = config.member(id).and_then(|member| host(&member.address)).unwrap_or_default().to_owned();
    let resource =
        Resource { host, algorithm: algorithm.clone(), cluster: config.name.clone(), node: id.to_string() };
    let start = |endpoint: Option<String>| {
        Export::start(endpoint.as_deref(), &resource, &|name| env::var(name).ok(), synod_runtime::warn)
    };
    let export = telemetry.otlp.map(start).transpose().map_err(Failure::usage)?;
    for warning in export.iter().flat_map(|export| &export.warnings) {
        synod_runtime::warn(warning);
    }
    if let Some(export) = export.clone() {
        synod_runtime::metrics::count_dropped_spans(move || export.dropped());
    }

    let spans = export.as_ref().and_then(|export| {
        let detail = if telemetry.otlp_detail == "all" { Detail::Everything } else { Detail::Messages };
        Some(real::Settings {
            cluster: config.name.clone(),
            node: id,
            detail,
            ratio: export.ratio?,
            sink: export.sink(),
        })
    });
    let meter = export.as_ref().and_then(|export| {
        let mut meter = export.meter();
        let convert = move |metrics: Vec<Metric>| meter(metrics.into_iter().map(measurement).collect());
        Some((export.interval?, Box::new(convert) as _))
    });

    // Any id may become a member later. The runtime decides which nodes may connect.
    let settings = if join::is_possible(entry) {
        join::with_spares(node_config.clone(), MAX_NODES)
    } else {
        node_config.clone()
    };
    // The runtime boots this type-erased node from its data folder.
    let mut booting = (entry.real.unbooted)(&settings, spans);
    if entry.real.signs && config.member(id).is_some() {
        booting.set_keys(signing::read(&signing::folder(&config, &file), config.nodes.len() as u32, id)?);
    }

    let record = telemetry.record;
    // Under `synod torture`, a killed process loses its unsynced writes, as after a power failure.
    let is_forgetful = args.tortured;
    let ends_with_stdin = args.end_with_stdin;
    let options = NodeOptions {
        config,
        file: Some(file),
        id,
        algorithm,
        node_config,
        same_on_all_nodes: entry.real.same_on_all_nodes,
        effect_of: Arc::new(|response| effect_of(entry, response)),
        replaced_disk: own.and_then(|it| it.disk),
        has_lost_disk: reuses_id || own.is_some_and(|it| it.disk.is_none()),
        record,
        is_forgetful,
        ends_with_stdin,
        meter,
        embedding,
    };
    let served = synod_runtime::serve(options, booting);

    if let Some(export) = export {
        export.finish(Duration::from_secs(1));
        if export.dropped() > 0 {
            synod_runtime::warn(&format!("{} spans did not reach the collector", export.dropped()));
        }
    }
    served.map_err(|error| disks::advise(error, entry, obstacle))
}

/// Reads `SYNOD_REPLACED_DISK`, the equivalent of `--replaced-disk`. It exists because Kubernetes restarts
/// all pods when their arguments change, but none when a variable's source does. All pods get the variable,
/// so it has to name its node.
fn replaced_disk_of_environment() -> Result<Option<disks::Replaced>, Failure> {
    let text = env::var_os("SYNOD_REPLACED_DISK").unwrap_or_default();
    let text = text.to_string_lossy();
    match disks::replaced(text.trim()) {
        _ if text.trim().is_empty() => Ok(None),
        Ok(replaced) if replaced.node.is_some() => Ok(Some(replaced)),
        _ => Err(Failure::usage(anyhow!(
            "SYNOD_REPLACED_DISK={text}: write the node whose disk was replaced: n2"
        ))),
    }
}

fn measurement(Metric { name, help, label, value }: Metric) -> Measurement {
    let value = match value {
        Value::Gauge(value) => Measured::Gauge(value),
        Value::Counter(value) => Measured::Counter(value),
        Value::Histogram(it) => {
            Measured::Histogram { bounds: BOUNDS.into(), counts: it.counts.into(), sum: it.sum }
        }
    };
    Measurement {
        name: name.into(),
        help: help.into(),
        label: label.map(|(key, value)| (key.into(), value)),
        value,
    }
}
