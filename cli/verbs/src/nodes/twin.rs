//! `synod torture --twins 1`: a second process with the identity and the keys of a node.
//!
//! Nodes refuse a peer that changes its data folder, so each node talks to only one of the two copies, for
//! the whole run.
use std::{fs, net::TcpListener, path::Path, thread};

use anyhow::anyhow;
use synod_lab_core::Entry;
use synod_protocol::NodeId;
use synod_runtime::{Config, Launch, Local, torture::Proxies};

use super::CONFIG;
use crate::failure::Failure;

const TWIN: &str = "twin";

/// A twin that is planned, and has its own view of the cluster.
pub(super) struct Twin {
    id: NodeId,
    /// These nodes talk to the twin, and all others to the original.
    side: Vec<NodeId>,
    config: Config,
}

impl Twin {
    /// Gives the first node that may lie a twin on this port (the next one is used too), and routes a third
    /// of the other candidates to it. Clients call the original, so that copy keeps a quorum.
    pub(super) fn plan(
        entry: &Entry,
        config: &mut Config,
        proxies: &mut Proxies,
        port: u16,
    ) -> Result<Twin, Failure> {
        let subject = &entry.subject;
        let nodes = config.nodes.len() as u32;
        let candidates =
            subject.byzantine.candidates(nodes, &(subject.fault_tolerance)(&Default::default(), nodes));
        let [id, others @ ..] = &candidates[..] else {
            return Err(Failure::usage(anyhow!("--twins: no node of this cluster may be Byzantine")));
        };
        if others.len() < 2 {
            return Err(Failure::usage(anyhow!(
                "--twins: each copy needs a node to talk to; use more nodes"
            )));
        }

        let id = *id;
        let side = others[..(others.len() / 3).max(1)].to_vec();
        let address = format!("127.0.0.1:{port}");
        let nowhere = nowhere(port + 1).map_err(Failure::environment)?;
        for from in &side {
            proxies.redirect((*from, id), &address);
        }

        let mut twin_config = config.clone();
        let original = &mut config.nodes[id.0 as usize - 1];
        let twin = &mut twin_config.nodes[id.0 as usize - 1];
        twin.address = address.clone();
        twin.listen = address;
        twin.data = Path::new(TWIN).join("data");
        for (member, is_twin) in [(original, false), (twin, true)] {
            for (to, route) in &mut member.routes {
                if side.contains(to) != is_twin {
                    route.clone_from(&nowhere);
                }
            }
        }
        Ok(Twin { id, side, config: twin_config })
    }

    /// Starts the twin. It runs until the result is dropped, and no fault kills it.
    pub(super) fn start(&self, launch: &Launch, out: &Path) -> Result<Local, Failure> {
        let file = out.join(format!("{TWIN}.toml"));
        let logs = out.join(TWIN);
        let written = fs::create_dir_all(&logs).and_then(|()| fs::write(&file, self.config.to_toml()));
        written.map_err(|error| Failure::environment(anyhow!("{}: {error}", file.display())))?;
        let mut launch = Launch { logs, ..launch.clone() };
        for argument in &mut launch.arguments {
            if *argument == out.join(CONFIG) {
                *argument = file.clone().into();
            }
        }
        Ok(Local::start_one(launch, self.id)?)
    }

    pub(super) fn sentence(&self) -> String {
        let side: Vec<String> = self.side.iter().map(ToString::to_string).collect();
        format!("{} has a twin, which talks to {}", self.id, side.join(" "))
    }
}

/// Returns the address of a port of this process that closes every connection.
fn nowhere(port: u16) -> std::io::Result<String> {
    let listener = TcpListener::bind(("127.0.0.1", port))?;
    let address = listener.local_addr()?.to_string();
    thread::Builder::new().spawn(move || listener.incoming().for_each(drop))?;
    Ok(address)
}
