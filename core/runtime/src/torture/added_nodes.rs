//! A fault for the torture test of real processes: an operator adds `[[node]]` entries to a config by
//! mistake, and starts those nodes.
//!
//! The new nodes are a majority of that config, and must not begin a second cluster. The test judges them by
//! phrases in their logs, which are the constants of `markers`.
use std::{
    fs::{self, File},
    io,
    net::TcpListener,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant, SystemTime},
};

use synod_protocol::NodeId;
use tokio::time::sleep;

use super::mistakes::{EXIT_REFUSED, POLL_INTERVAL, TIMEOUT};
use crate::{
    Config, Error, Launch, Member, certs,
    config::MAX_NODES,
    free_ports,
    markers::{AWAITS_ADDITION, LISTENS_ON, MEMBERS_DIFFER, WAITS_FOR_MEMBERS},
    signing,
};

/// A node that should not be there. It is killed when this is dropped.
pub(super) struct ExtraNode {
    id: NodeId,
    pub(super) child: Child,
    pub(super) log: PathBuf,
}

impl Drop for ExtraNode {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Starts the new nodes as on other machines: they see no old folder, and they reach the old nodes only if
/// `reach_old_nodes`. Returns how many they were, and a message about each one that takes part. Returns
/// `None` if the cluster cannot grow that much. The nodes listen on `ports`, or on any free ports without
/// that range.
pub(super) async fn add_nodes(
    old_config: &Config,
    launch: &Launch,
    reach_old_nodes: bool,
    ports: Option<std::ops::Range<u16>>,
) -> Result<Option<(usize, Vec<String>)>, Error> {
    let folder = launch.logs.join("added");
    let count = old_config.nodes.len() + 1;
    let port =
        ports.map_or_else(|| free_ports(count as u16 + 1), |it| (it.len() > count).then_some(it.start));
    let Some(port) = port else { return Ok(None) };
    if old_config.nodes.len() + count > MAX_NODES as usize {
        return Ok(None);
    }
    let io_error = Error::file(&folder);
    // A connection to this port is never answered, like one to a machine that is off.
    let silent_listener = TcpListener::bind(("127.0.0.1", port + count as u16)).map_err(&io_error)?;
    let silent_address = silent_listener.local_addr().map_err(&io_error)?.to_string();
    let mut config =
        Config { certs: old_config.certs.as_ref().map(|_| "certs".into()), ..old_config.clone() };
    // Without settings, all nodes of the config are its first members, which is the mistake.
    config.settings.clear();
    for member in &mut config.nodes {
        member.data = "elsewhere".into();
        member.routes = Default::default();
    }
    for (port, id) in (port..).zip(old_config.nodes.len() as u32 + 1..).take(count) {
        let id = NodeId(id);
        let address = format!("127.0.0.1:{port}");
        // A route replaces the address by which this node reaches a peer.
        let routes = if reach_old_nodes {
            Default::default()
        } else {
            old_config.nodes.iter().map(|it| (it.id, silent_address.clone())).collect()
        };
        let listen = address.clone();
        let data = id.to_string().into();
        config.nodes.push(Member { id, address, listen, metrics: None, data, routes });
    }
    let path = folder.join("cluster.toml");
    fs::create_dir_all(&folder).map_err(&io_error)?;
    fs::write(&path, config.to_toml()).map_err(&io_error)?;
    if let Some(authority) = &old_config.certs {
        fs::create_dir_all(folder.join("certs")).map_err(&io_error)?;
        for name in ["ca.pem", "ca.key"] {
            fs::copy(authority.join(name), folder.join("certs").join(name)).map_err(&io_error)?;
        }
        certs::write(&Config::read(&path)?, SystemTime::now() + Duration::from_secs(24 * 3600))?;
    }
    // A node that signs would end for lack of keys, before it meets the mistake.
    signing::write(&signing::folder(&Config::read(&path)?, &path), config.nodes.len() as u32)?;

    let start = |member: &Member| ExtraNode::start(member.id, launch, &path).map_err(&io_error);
    let mut added: Vec<_> =
        config.nodes[old_config.nodes.len()..].iter().map(start).collect::<Result<_, _>>()?;
    let mut failures = Vec::new();
    for node in &mut added {
        failures.extend(node.failure_message().await);
    }
    drop(added);
    if failures.is_empty() {
        super::mistakes::discard_folder(&folder).map_err(&io_error)?;
    }
    Ok(Some((count, failures)))
}

impl ExtraNode {
    /// Starts a node with the command of the cluster's own nodes (`launch`), but with this config and without
    /// `--record`.
    pub(super) fn start(id: NodeId, launch: &Launch, config: &Path) -> io::Result<ExtraNode> {
        let mut arguments = launch.arguments.clone();
        while let Some(at) = arguments.iter().position(|it| it == "--config" || it == "--record") {
            arguments.drain(at..arguments.len().min(at + 2));
        }
        let log = config.with_file_name(format!("{id}.log"));
        let mut command = Command::new(&launch.program);
        command.args(arguments).arg("--config").arg(config).args(["--id", &id.0.to_string()]);
        command
            .env_remove("RUST_LOG")
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(File::create(&log)?);
        Ok(ExtraNode { id, child: command.spawn()?, log })
    }

    /// Returns `None` if the node says that it waits, or exits because its initial members differ from the
    /// cluster's. The reason for an exit is read from the log, because any other bad config has the same exit
    /// code.
    async fn failure_message(&mut self) -> Option<String> {
        let began = Instant::now();
        let what = loop {
            let exit_status = self.child.try_wait();
            let log = fs::read_to_string(&self.log).unwrap_or_default();
            match exit_status.ok().flatten() {
                // The node has found the running cluster, and waits to be added to it.
                None if log.contains(AWAITS_ADDITION) => return None,
                // A node logs this phrase when it begins to serve.
                _ if log.contains(LISTENS_ON) => break "takes part".to_owned(),
                Some(status) if status.code() == Some(EXIT_REFUSED) && log.contains(MEMBERS_DIFFER) => {
                    return None;
                }
                Some(status) => break format!("ended ({status})"),
                // The node does not begin a new cluster without the other nodes of its config.
                None if log.contains(WAITS_FOR_MEMBERS) => return None,
                None if began.elapsed() > TIMEOUT => break "neither ends nor says that it waits".to_owned(),
                None => sleep(POLL_INTERVAL).await,
            }
        };
        Some(format!("the added node {} {what}; see {}", self.id, self.log.display()))
    }
}
