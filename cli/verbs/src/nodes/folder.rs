//! The folder of a cluster on this machine, and the command that starts its nodes.
use std::{
    collections::BTreeMap,
    env, fs,
    hash::{BuildHasher, RandomState},
    path::Path,
    time::{Duration, SystemTime},
};

use anyhow::anyhow;
use clap::Args;
use synod_lab_core::{Entry, node_knobs};
use synod_protocol::NodeId;
use synod_runtime::{Config, Launch, Member, certs, signing};
use synod_telemetry::live::{Exporter, Target};

use super::{CONFIG, TelemetryArgs, settings};
use crate::{args, failure::Failure};

#[derive(Debug, Args)]
pub(super) struct ClusterShape {
    /// Number of nodes [default: as in `synod run`]
    #[arg(long, value_name = "N", value_parser = args::integer_in::<u32>(1..=99))]
    pub(super) nodes: Option<u32>,

    /// Override a setting of the nodes, as in `synod run`: node.election_timeout=300ms..600ms
    #[arg(long, value_name = "node.NAME=VALUE", value_parser = setting)]
    pub(super) set: Vec<(String, String)>,

    /// Use mutual TLS, with certificates that are created in the cluster's directory
    #[arg(long)]
    pub(super) tls: bool,
}

fn setting(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("write node.NAME=VALUE")?;
    Ok((name.trim().trim_start_matches(node_knobs::PREFIX).to_owned(), value.trim().to_owned()))
}

impl ClusterShape {
    pub(super) fn count(&self, entry: &Entry) -> u32 {
        self.nodes.unwrap_or((entry.run_defaults)().nodes)
    }

    /// Returns a config whose nodes listen on loopback from this port on. Its name is new, so that two
    /// clusters never take each other's messages.
    pub(super) fn config(&self, entry: &Entry, nodes: u32, port: u16) -> Config {
        let member = |id: u32| {
            let address = format!("127.0.0.1:{}", u32::from(port) + id - 1);
            let id = NodeId(id);
            let listen = address.clone();
            Member {
                id,
                address,
                listen,
                metrics: None,
                data: id.to_string().into(),
                routes: Default::default(),
            }
        };
        let plain: String = entry.name().chars().filter(char::is_ascii_alphanumeric).take(40).collect();
        let name = format!("{}-{:04x}", plain.to_lowercase(), RandomState::new().hash_one(0) as u16);
        Config {
            name: name.trim_start_matches('-').to_owned(),
            algorithm: Some(entry.name().to_owned()),
            certs: self.tls.then(|| "certs".into()),
            plaintext: false,
            begin_with_all: true,
            store_limit: None,
            nodes: (1..=nodes).map(member).collect(),
            settings: BTreeMap::from_iter(self.set.clone()).into_iter().collect(),
        }
    }
}

/// Returns the config with the paths that its data folders have if its file is in this folder.
pub(super) fn placed(config: &Config, folder: &Path) -> Config {
    let mut placed = config.clone();
    for node in &mut placed.nodes {
        node.data = folder.join(&node.data);
    }
    placed
}

/// Writes the config and its certificates into the folder, and returns the config as nodes will read it.
pub(super) fn write(entry: &Entry, config: &Config, folder: &Path) -> Result<Config, Failure> {
    settings(entry, &placed(config, folder), "the cluster cannot be created")?;
    let path = folder.join(CONFIG);
    let written = fs::create_dir_all(folder).and_then(|()| fs::write(&path, config.to_toml()));
    written.map_err(|error| Failure::environment(anyhow!("{}: {error}", path.display())))?;
    let config = Config::read(&path).map_err(Failure::usage)?;
    if config.certs.is_some() {
        certs::write(&config, SystemTime::now() + Duration::from_secs(365 * 24 * 3600))?;
    }
    if entry.real.signs {
        signing::write(&signing::folder(&config, &path), config.nodes.len() as u32)?;
    }
    Ok(config)
}

/// Returns how to start this program as a node. The nodes' warnings go to their logs, so a missing collector
/// is reported here.
pub(super) fn launch(entry: &Entry, folder: &Path, telemetry: &TelemetryArgs) -> Result<Launch, Failure> {
    if let Some(endpoint) = &telemetry.otlp {
        let target = Target::from_environment(endpoint.as_deref(), |name| env::var(name).ok())
            .map_err(Failure::usage)?;
        if let Err(error) = Exporter::to(&target) {
            eprintln!("warning: {error} The nodes keep running, and send their spans once it is reachable.");
        }
    }
    let program = env::current_exe()
        .map_err(|error| Failure::environment(anyhow!("cannot find this program's executable: {error}")))?;
    let mut arguments = ["node", entry.name(), "--end-with-stdin", "--config"].map(Into::into).to_vec();
    arguments.push(folder.join(CONFIG).into());
    arguments.extend(telemetry.arguments());
    Ok(Launch { program, arguments, replaced_disk: None, logs: folder.to_owned() })
}
