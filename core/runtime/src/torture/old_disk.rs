//! A fault of the torture test: a machine that was replaced boots again, beside its replacement.
//!
//! The torture test injects faults into real processes, whose links run through proxies (`Links`).
//! `FaultInjector` does this to its node `id`:
//!
//! 1. Kill the node, move its data folder aside, and start a replacement with an empty disk.
//! 2. Start a second process on the old folder.
//! 3. Expect that process to exit and say that it was replaced. Otherwise an entry in `report.missing` fails
//!    the test.
//!
//! With Raft, some followers (`old_side`) are kept from meeting the replacement, and are then partitioned off
//! with the old process. Each side now has a majority of the ids, and only the replicated log can tell those
//! followers that the old process must not count.
use std::{
    fs,
    ops::Range,
    path::{Path, absolute},
    time::{Duration, Instant},
};

use synod_protocol::NodeId;
use tokio::time::{sleep, timeout};

use super::{
    Fault,
    added_nodes::ExtraNode,
    mistakes::{EXIT_REFUSED, FaultInjector, POLL_INTERVAL, TIMEOUT},
    proxy::Links,
};
use crate::{Config, Error, free_ports, markers::WAS_REPLACED};

/// The partition lasts long enough for the side of the old process to elect a leader and to answer clients,
/// if it could.
const PARTITION_DURATION: Duration = Duration::from_secs(3);

impl FaultInjector<'_> {
    /// Injects the fault and describes it, or returns `None` if it did not happen. The old process listens on
    /// the first of `ports`, or else on any free port.
    pub(super) async fn boot_old_disk(
        &mut self,
        links: &Links,
        ports: Option<Range<u16>>,
        may_partition: bool,
    ) -> Result<Option<String>, Error> {
        let (id, config) = (self.id, self.config);
        let Some(port) = ports.map_or_else(|| free_ports(1), |mut ports| ports.next()) else {
            return Ok(None);
        };
        // The old folder must have records, and all peers must have noted this boot, so that they can tell
        // the two folders apart.
        let is_ready = self.wait_until_peers_know_boot().await && self.wait_until_caught_up().await;
        if !is_ready || self.status().await.is_none_or(|it| it.records == 0) {
            return Ok(None);
        }

        let old_machine_dir = self.launch.logs.join("old-machine");
        fs::create_dir_all(&old_machine_dir).map_err(Error::file(&old_machine_dir))?;
        self.kill();
        let old_side = if may_partition { self.followers_for_a_majority().await } else { Vec::new() };
        // Close the links between this node and the old side, so that those followers do not meet the
        // replacement.
        let crosses_sides = |from, to| old_side.contains(&from) != old_side.contains(&to);
        links.change(
            |from, to| crosses_sides(from, to) && [from, to].contains(&id),
            |state| state.is_closed = true,
        );

        // The node's data folder moves to the old machine, and the node starts with an empty one.
        if self.start_replacement(&config.require(id)?.data, &old_machine_dir.join("data")).await?.is_none() {
            // The node cannot run with a replaced disk, like a chain's master, and has its folder back.
            return Ok(None);
        }
        // One of those followers may have become the leader, and then it has to meet the replacement.
        if timeout(TIMEOUT / 6, self.must_rejoin()).await.is_err() {
            links.heal();
            self.must_rejoin().await;
        }

        if old_side.is_empty() {
            self.wait_until_peers_know_boot().await;
        } else {
            self.partition_with_old_process(links, &old_side, port)?;
        }
        let mut old = self.start_old_machine(&old_machine_dir, &old_side, port)?;
        if !old_side.is_empty() {
            sleep(PARTITION_DURATION).await;
        }

        links.heal();
        match check_exits_as_replaced(&mut old).await {
            Some(what) => {
                self.report.missing.push(format!("the old disk of {id} {what}; see {}", old.log.display()))
            }
            None => {
                super::mistakes::discard_folder(&old_machine_dir).map_err(Error::file(&old_machine_dir))?
            }
        }

        let names = String::from_iter(old_side.iter().map(|node| format!(" {node}")));
        let with = if old_side.is_empty() { "" } else { ", cut off with" };
        Ok(Some(format!("{id} was replaced, and its old disk booted again{with}{names}")))
    }

    /// Returns as many followers as are a majority with this node. Returns none unless the cluster is of
    /// Raft, and elects a leader.
    async fn followers_for_a_majority(&self) -> Vec<NodeId> {
        let began = Instant::now();
        loop {
            // Each node reports its view of the membership, its term, and whether it leads.
            let lists = self.connections.member_lists().await;
            let lists = Vec::from_iter(lists.into_iter().filter_map(|(_, list)| list.ok()));
            if let Some(leader) = lists.iter().filter(|list| list.leads).max_by_key(|list| list.term) {
                let voters = leader.present.as_ref().map_or(&[][..], |roles| &roles.voters);
                let followers = voters.iter().filter(|voter| ![leader.id, self.id.0].contains(voter));
                return followers.take(voters.len() / 2).copied().map(NodeId).collect();
            }
            if lists.len() < 2 || began.elapsed() > TIMEOUT {
                return Vec::new();
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Partitions `old_side` from the rest, and redirects its connections for this node to the old process at
    /// `port`.
    fn partition_with_old_process(
        &mut self,
        links: &Links,
        old_side: &[NodeId],
        port: u16,
    ) -> Result<(), Error> {
        links.change(
            |from, to| old_side.contains(&from) != old_side.contains(&to),
            |state| state.is_closed = true,
        );
        links.change(
            |from, to| old_side.contains(&from) && to == self.id,
            |state| {
                state.is_closed = false;
                // New connections go to the old process, and the reset closes the existing ones.
                state.detour = Some(port);
                state.resets += 1;
            },
        );

        let processes = &mut *self.local;
        // A restart makes those followers forget that the log entry which admits the new disk is committed.
        // They then talk to the old process, and Raft has to fence it. Every third such fault leaves them
        // running.
        if self.report.faults.get(&Fault::OldDisk).is_none_or(|count| count % 3 != 2) {
            self.report.kills += old_side.len() as u64;
            processes.kill(old_side);
        }
        for node in old_side {
            processes.restart(*node)?;
        }
        Ok(())
    }

    /// Starts a process with the node's old folder. It reaches only the nodes of its side, if it has one.
    fn start_old_machine(
        &self,
        old_machine_dir: &Path,
        old_side: &[NodeId],
        port: u16,
    ) -> Result<ExtraNode, Error> {
        let failed = Error::file(old_machine_dir);
        let certs = self.config.certs.as_ref().map(absolute).transpose().map_err(&failed)?;
        let mut config = Config { certs, ..self.config.clone() };
        let own = &mut config.nodes[self.id.0 as usize - 1];
        own.listen = format!("127.0.0.1:{port}");
        own.data = "data".into();
        own.metrics = None;
        // A route overrides a peer's address. Routes remain only for the peers across the partition, and
        // point back at this process, which refuses streams that are meant for other nodes.
        own.routes.retain(|peer, _| !old_side.is_empty() && !old_side.contains(peer));
        for route in own.routes.values_mut() {
            route.clone_from(&own.listen);
        }
        let path = old_machine_dir.join("cluster.toml");
        fs::write(&path, config.to_toml()).map_err(&failed)?;
        ExtraNode::start(self.id, self.launch, &path).map_err(failed)
    }
}

/// Waits for the old process to exit and log that it was replaced. Returns what it did instead, or `None` if
/// all is well.
async fn check_exits_as_replaced(old: &mut ExtraNode) -> Option<String> {
    let began = Instant::now();
    while began.elapsed() < TIMEOUT {
        if let Ok(Some(status)) = old.child.try_wait() {
            let says_why = fs::read_to_string(&old.log).is_ok_and(|log| log.contains(WAS_REPLACED));
            return (status.code() != Some(EXIT_REFUSED) || !says_why).then(|| format!("ended ({status})"));
        }
        sleep(POLL_INTERVAL).await;
    }
    Some("goes on beside its replacement".into())
}
