//! The table of an operator's scenarios: each runs against Raft, Multi-Paxos, chain replication, CRAQ and
//! `chain-raft`.
//!
//! n1, n2 and n3 hold the data, and n4 is the master of a chain. No node sees another one's folder.
use std::fs;

use serde_json::Value as Json;

use super::{
    Nodes,
    certificates::{a_client_is_no_operator_and_can_be_revoked, a_renewal_is_half_done},
    eventually,
    guards::{
        a_link_works_one_way, a_refused_start_changes_no_file, a_restarted_leader_does_not_claim_its_term,
        an_old_copy_is_refused_at_every_boot, deleted_values_are_erased,
    },
    has,
    memory::{a_burst_of_large_reads, a_stalled_cluster_keeps_its_store_limit, one_key_is_overwritten},
    slow_links::{
        a_value_crosses_the_slowest_link, catch_up_on_a_slow_link_that_pauses, large_puts_on_slow_links,
        two_nodes_come_back_together,
    },
};
use crate::{stderr, synod};

macro_rules! table {
    ($($scenario:ident),*) => {$(
        mod $scenario {
            use super::{running, $scenario};

            table!($scenario: raft multipaxos chain);

            /// These share nearly all their code with the chain, so CI runs them only once a week.
            mod weekly {
                use super::{running, $scenario};

                table!($scenario: craq chain_raft);
            }
        }
    )*};
    ($scenario:ident: $($algorithm:ident)*) => {$(
        #[test]
        #[ignore = "slow"]
        fn $algorithm() {
            $scenario(running(stringify!($scenario), stringify!($algorithm)));
        }
    )*};
}

table!(boot_in_any_order, missing_volume, large_state, change_of_members, backup_and_restore);
table!(large_puts_on_slow_links, a_value_crosses_the_slowest_link);
table!(catch_up_on_a_slow_link_that_pauses, two_nodes_come_back_together);
table!(one_key_is_overwritten, a_burst_of_large_reads, a_stalled_cluster_keeps_its_store_limit);
table!(a_renewal_is_half_done, a_client_is_no_operator_and_can_be_revoked);
table!(deleted_values_are_erased, an_old_copy_is_refused_at_every_boot, a_link_works_one_way);
table!(a_restarted_leader_does_not_claim_its_term, a_refused_start_changes_no_file);

impl Nodes {
    pub(super) fn is_chain(&self) -> bool {
        ["chain", "craq", "chain-raft"].contains(&self.algorithm)
    }

    pub(super) fn all(&self) -> Vec<u16> {
        (1..=if self.is_chain() { 4 } else { 3 }).collect()
    }

    pub(super) fn with_role(&self, role: &str) -> u16 {
        eventually(role, || (1..=3).find(|id| self.status_of(*id)["role"] == role))
    }

    /// Returns the node that orders the writes.
    pub(super) fn writer(&self) -> u16 {
        self.with_role(if self.is_chain() { "head" } else { "leader" })
    }

    /// Writes the config as the manual has it.
    fn configure_as_documented(&self) {
        self.configure_with_timeout("500ms", "150ms..300ms");
    }

    /// Writes the config with a chain's `detection_interval`, or else this `election_timeout`.
    pub(super) fn configure_with_timeout(&self, detection: &str, election: &str) {
        let settings = match self.algorithm {
            "chain-raft" => {
                format!(
                    "masters.members = [4]\nchain.servers = [1,2,3]\nchain.detection_interval = \"{detection}\""
                )
            }
            "chain" | "craq" => format!("detection_interval = \"{detection}\""),
            _ => format!("election_timeout = \"{election}\""),
        };
        self.configure(self.all().len() as u16, &settings);
    }

    /// Sends what one node says to another to this port instead.
    pub(super) fn route(&self, from: u16, to: u16, port: u16) {
        let node = format!("id = {from}\n");
        self.write_edited_config(
            "cluster.toml",
            &node,
            &format!("{node}routes.{to} = \"127.0.0.1:{port}\"\n"),
        );
    }

    pub(super) fn boot_all(&mut self) {
        self.spawn_apart(&self.all(), "");
        self.wait_until_ready(&self.all());
    }

    /// Kills all nodes, and boots one after the other. A chain's master has time to give up on the servers
    /// that come later.
    fn reboot_in_order(&mut self, order: [u16; 4]) {
        let all = self.all();
        self.kill(&all);
        for id in order.into_iter().filter(|id| all.contains(id)) {
            self.spawn_apart(&[id], "");
            self.says(id, "listens on");
            if self.running.len() == 2 && self.running.contains_key(&4) && id != 4 {
                // A busy machine may have had this server excluded just before the crash.
                let status = || self.status_of(id);
                let is_given_up = || {
                    ["alone", "head and tail", "joining", "outside"]
                        .map(Json::from)
                        .contains(&status()["role"])
                };
                super::until(|| status().to_string(), is_given_up);
            }
        }
        self.wait_until_ready(&all);
    }
}

/// Returns a cluster in which `stock` is `old`, and all nodes have met.
fn running(scenario: &str, algorithm: &'static str) -> Nodes {
    let algorithm = if algorithm == "chain_raft" { "chain-raft" } else { algorithm };
    let mut nodes = Nodes::new(&format!("{}-{algorithm}", scenario.replace('_', "-")), algorithm, 3, "");
    nodes.configure_as_documented();
    nodes.boot_all();
    nodes.put("stock", "old");
    for id in nodes.all() {
        nodes.wait_until_admitted(id);
    }
    nodes
}

fn boot_in_any_order(mut nodes: Nodes) {
    for order in [[1, 2, 3, 4], [4, 3, 2, 1], [2, 4, 1, 3]] {
        let value = format!("{order:?}");
        nodes.put("stock", &value);
        nodes.reboot_in_order(order);
        nodes.assert_value("stock", &value);
    }
}

/// After a power cut, most nodes boot first, and without their volumes.
fn missing_volume(mut nodes: Nodes) {
    nodes.kill(&nodes.all());
    nodes.unmount(1);
    nodes.unmount(2);
    nodes.spawn_apart(&[1, 2], "");
    nodes.says(1, "has an empty data folder, and waits for");
    nodes.fails("kv put stock lost --timeout 300ms", 10);

    nodes.spawn_apart(&nodes.all()[2..], "");
    for id in [1, 2] {
        has(&nodes.ends(id, 2), "Bring that folder back");
    }
    nodes.mount(1);
    nodes.mount(2);
    nodes.spawn_apart(&[1, 2], "");
    nodes.wait_until_ready(&nodes.all());
    nodes.assert_value("stock", "old");
}

/// n3 misses 10 MB, which is above each algorithm's threshold for a large state.
fn large_state(mut nodes: Nodes) {
    nodes.kill(&[3]);
    nodes.put_megabytes(10);

    nodes.reboot_in_order([4, 1, 2, 3]);
    nodes.kill(&[1]);
    nodes.put("stock", "new");
    nodes.assert_value("large-9", &"x".repeat(1_000_000));
}

/// n3 loses its disk, and another takes its place.
fn change_of_members(mut nodes: Nodes) {
    nodes.lose_folder(3);
    nodes.put("stock", "new");

    if nodes.is_chain() {
        for change in ["add 5", "remove 3", "1,2"] {
            has(&nodes.fails(&format!("admin members {change}"), 2), "takes its nodes from the config file");
        }
        nodes.spawn_apart(&[3], "--replaced-disk 1");
        nodes.wait_until_ready(&[3]);
    } else {
        let slip = || stderr(&synod(&nodes.folder, "admin members 1,3"));
        super::until(slip, || slip().contains("no live majority"));
        let refused = match nodes.algorithm {
            "raft" => r#"{"transfer_leadership":9}"#,
            _ => r#"{"Reconfigure":{"members":[1,2],"quorums":{"phase_1":1,"phase_2":1}}}"#,
        };
        let call = || synod(&nodes.folder, &format!("call {refused}"));
        super::until(|| stderr(&call()), || stderr(&call()).contains("error: the call was refused"));
        start_a_fourth_node(&mut nodes);
        nodes.change_members("1,2,4");
    }

    nodes.kill(&[1]);
    nodes.assert_value("stock", "new");
    nodes.put("stock", "newer");
}

fn start_a_fourth_node(nodes: &mut Nodes) {
    if nodes.algorithm == "raft" {
        nodes.configure(4, "");
        nodes.spawn_apart(&[4], "--join");
        return nodes.change_members(&format!("add 4 127.0.0.1:{}", nodes.port + 3));
    }

    has(&nodes.fails("admin members add 4", 2), "without n4 in its config");
    nodes.configure(4, "members = [1,2,3]\nspares = [4]\nquorums.phase_1 = 2\nquorums.phase_2 = 2");
    nodes.kill(&[1, 2]);
    nodes.spawn_apart(&[1, 2], "");
    let too_soon = || stderr(&synod(&nodes.folder, "admin members 1,2,4"));
    super::until(too_soon, || too_soon().contains("n4 has to catch up before it votes"));
    nodes.spawn_apart(&[4], "");
}

/// n3 misses a write, and is the last node to run. Then the cluster is given up.
fn backup_and_restore(mut nodes: Nodes) {
    nodes.prints("admin backup nightly --timeout 60s");
    nodes.kill(&[3]);
    nodes.put("stock", "new");
    nodes.kill(&[1, 2]);
    nodes.spawn_apart(&[3], "");
    nodes.shows(3, if nodes.is_chain() { "has not joined the chain" } else { "knows no leader" });
    let master = if nodes.is_chain() { " old-4" } else { "" };
    has(&restore(&mut nodes, &format!("nightly{master} old-3 old-2 old-1")), "is the newest");
    fs::write(nodes.path(&format!("old-2/log-{:020}", 0)), "").expect("the folder is writable");
    has(&nodes.fails("admin restore old-3 old-2 --check", 2), "lacks any write that only it has");

    has(&nodes.fails("admin backup nightly --timeout 60s", 2), "is a backup of another cluster");
    for _ in 0..2 {
        nodes.prints("admin backup second --timeout 60s");
    }
    fs::write(nodes.path("later"), "synod-backup 9\n").expect("the folder is writable");
    has(&nodes.fails("admin backup later --timeout 60s", 2), "may be a backup of another cluster");
    has(&nodes.fails("admin restore nightly second --check", 2), "belong to different clusters");

    // The source may have gone on to far higher terms since its backup.
    let term = |nodes: &Nodes| super::eventually("n1 has a term", || nodes.status_of(1)["term"].as_u64());
    let before = term(&nodes);
    restore(&mut nodes, "second");
    assert!(term(&nodes) > before + 1_000_000);
}

/// Gives the cluster up, and boots one that is restored from these sources. The old folders become `old-N`.
fn restore(nodes: &mut Nodes, sources: &str) -> String {
    nodes.kill(&nodes.all());
    for id in nodes.all() {
        let old = nodes.path(&format!("old-{id}"));
        let _ = fs::remove_dir_all(&old);
        fs::rename(nodes.path(&format!("n{id}")), old).expect("it is there");
    }
    nodes.name += "-2";
    nodes.configure_as_documented();

    let printed = nodes.prints(&format!("admin restore {sources}"));
    nodes.boot_all();
    nodes.assert_value("stock", "new");
    printed
}
