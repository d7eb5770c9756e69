//! Two processes claim one id, or two clusters one name.
//!
//! Machine N has the Nth port and the folder `nN`, and at first runs the node N.
use std::fs;

use serde_json::Value as Json;

use super::{Nodes, SLOW_FAILURE_DETECTION, has, manual::LONG_ELECTION_TIMEOUT, until};
use crate::{stderr, synod, write_file};

impl Nodes {
    /// Starts the node `id` on this machine, with a file that has it and these peers.
    fn start_on(&mut self, machine: u16, id: u16, peers: &[u16], options: &str) {
        let node = |id: u16, on: u16| format!("[[node]]\nid = {id}\naddress = '{}'\n", self.address(on));
        let peers: String =
            peers.iter().map(|peer| format!("{}data = 'elsewhere-{peer}'\n", node(*peer, *peer))).collect();
        let settings = if self.algorithm == "raft" { LONG_ELECTION_TIMEOUT } else { "" };
        let text = format!(
            "name = '{}'\nbegin_with_all = false\n{peers}{}data = 'n{machine}'\n[settings]\n{settings}",
            self.name,
            node(id, machine)
        );
        write_file(&self.folder, format!("m{machine}.toml"), text);
        self.spawn_on(machine, id, &format!("--config m{machine}.toml {options}"));
        self.says(machine, "listens on");
    }

    /// Returns a cluster of Raft that n1 leads, and in which every node has the log.
    fn of_raft(name: &str, count: u16) -> Nodes {
        let mut nodes = Nodes::new(name, "raft", count, LONG_ELECTION_TIMEOUT);
        nodes.start(&Vec::from_iter(1..=count), "");
        nodes.put("colour", "blue");
        (1..=count).for_each(|id| nodes.says(id, &format!("n{id} is ready")));
        nodes.succeeds("admin transfer 1");
        nodes
    }

    /// Replaces n3 by machine 4, which knows only n1.
    fn replace_n3(&mut self) {
        self.start_on(4, 3, &[1], "--join --replaced-disk");
        let is_admitted = || {
            synod(&self.folder, "admin transfer 1");
            let status = synod(&self.folder, "admin status --json --config m4.toml").stdout;
            serde_json::from_slice::<Json>(&status).is_ok_and(|it| it["nodes"][2]["ready"] == true)
        };
        until(|| "the replacement is not admitted".into(), is_admitted);
    }
}

#[test]
#[ignore = "slow"]
fn a_peer_that_never_met_the_replacement_does_not_count_the_old_machine() {
    let mut nodes = Nodes::of_raft("old-machine", 3);
    nodes.kill(&[3]);
    nodes.replace_n3();
    nodes.kill(&[2]);
    nodes.succeeds("kv put colour red --config m4.toml");
    nodes.kill(&[1, 4]);
    nodes.start(&[2, 3], "");
    let read = synod(&nodes.folder, "kv get colour --timeout 6s");
    assert!(!read.status.success(), "n2 and the old n3 serve the store");
    nodes.start(&[1], "");
    has(&nodes.ends(3, 2), "n3 was replaced");
    nodes.assert_value("colour", "red");
    for option in ["--replaced-disk", "--replaced-disk 1"] {
        has(&nodes.is_refused(3, option), "n3 was replaced");
    }
}

#[test]
#[ignore = "slow"]
fn a_replaced_process_stops_although_its_connections_are_open() {
    let mut nodes = Nodes::of_raft("still-connected", 3);
    // n3 listens where no peer looks for it, so it seems to be down while it still sends.
    nodes.kill(&[3]);
    nodes.write_edited_config("deaf.toml", "id = 3\n", &format!("id = 3\nlisten = '{}'\n", nodes.address(5)));
    nodes.start(&[3], "--config deaf.toml");
    nodes.wait_until_admitted(3);
    nodes.replace_n3();
    has(&nodes.ends(3, 2), "n3 was replaced");
}

#[test]
#[ignore = "slow"]
fn a_process_that_is_never_admitted_leaves_no_trace() {
    // With two voters no quorum is left for an admission, even if the real n2 times out on a busy machine.
    let mut raft = Nodes::of_raft("stray", 2);
    raft.start_on(5, 2, &[1], "--join --replaced-disk");
    raft.says(5, "n1 is reached");
    has(&raft.fails(&format!("admin members --timeout 60s add 2 {}", raft.address(5)), 2), "cannot be added");

    let mut chain = Nodes::new("stray-chain", "chain", 4, SLOW_FAILURE_DETECTION);
    chain.start(&[1, 2, 3, 4], "");
    chain.put("colour", "blue");
    chain.wait_until_admitted(2);
    chain.start_on(5, 2, &[1, 3, 4], "--replaced-disk 1");
    chain.says(5, "n1 takes a new disk of n2 only from the process at");
    for mut nodes in [raft, chain] {
        assert_eq!(nodes.file("n1/peers")["2"]["disk"], 0);
        nodes.kill(&[5, 2]);
        nodes.start(&[2], "");
        nodes.wait_until_admitted(2);
        nodes.assert_value("colour", "blue");
    }
}

#[test]
#[ignore = "slow"]
fn an_id_is_used_again_by_the_process_at_the_given_address() {
    let mut nodes = Nodes::of_raft("reused-id", 2);
    nodes.change_members("1");
    nodes.start_on(4, 2, &[1], "--join");
    // With disk 0 it would go by the members of the old entries while it catches up.
    assert_eq!(nodes.file("n4/identity")["disk"], 1);
    nodes.change_members(&format!("add 2 {}", nodes.address(4)));
    has(&nodes.ends(2, 2), "n2 was replaced");
    nodes.succeeds("kv put colour red --config m4.toml");
}

#[test]
#[ignore = "slow"]
fn a_node_of_another_cluster_with_the_same_name_harms_nobody() {
    let mut nodes = Nodes::of_raft("namesake", 1);
    nodes.join(2);
    nodes.kill(&[2]);
    nodes.lose_folder(1);
    nodes.start(&[1], "");
    nodes.put("colour", "red");
    nodes.start(&[2], "--config n2.toml");
    let add = format!("add 2 {}", nodes.address(2));
    let refusal = || stderr(&synod(&nodes.folder, &format!("admin members {add}")));
    until(refusal, || refusal().contains("two clusters that are both named namesake"));
    nodes.change_members(&format!("--force {add} --learner"));
    [1, 2].into_iter().for_each(|id| nodes.says(id, "is unreachable: n"));
    nodes.assert_value("colour", "red");
    let status = || stderr(&synod(&nodes.folder, "admin status"));
    until(status, || status().contains("two clusters"));
    assert_eq!(
        ["n1/meta", "n2/meta"].map(|name| nodes.file(name)["refused"].clone()),
        [Json::Null, Json::Null]
    );
}

#[test]
#[ignore = "slow"]
fn two_empty_folders_that_have_met_are_no_cluster_and_can_rejoin() {
    let mut nodes = Nodes::of_raft("two-empty", 5);
    nodes.kill(&[1, 2, 3]);
    [4, 5].into_iter().for_each(|id| nodes.lose_folder(id));
    nodes.write_edited_config("cluster.toml", "name =", "begin_with_all = false\nname =");
    nodes.start(&[4, 5], "");
    [4, 5].into_iter().for_each(|id| nodes.wait_until_admitted(id));
    nodes.start(&[1, 2, 3], "");
    for id in [4, 5] {
        has(&nodes.ends(id, 2), "--replaced-disk");
        nodes.start(&[id], "--replaced-disk");
        nodes.says(id, &format!("n{id} is ready"));
    }
}

#[test]
#[ignore = "slow"]
fn an_added_node_without_its_folder_does_not_replace_itself_while_its_peers_are_down() {
    let mut nodes = Nodes::hasty("unmounted", "raft", 2, "members = [1]\nspares = [2]");
    nodes.start(&[1, 2], "");
    nodes.change_members("add 2 --learner");
    nodes.says(2, "n2 is ready");
    nodes.kill(&[1]);
    nodes.lose_folder(2);
    nodes.start(&[2], "");
    nodes.start(&[1], "");
    nodes.ends(2, 2);
    assert_eq!(nodes.file("n2/identity")["disk"], 0);
}

#[test]
#[ignore = "slow"]
fn a_refusal_ends_when_the_peer_has_its_right_folder_back() {
    let mut nodes = Nodes::of_raft("lifted", 3);
    nodes.wait_until_admitted(1);
    nodes.kill(&[1, 2, 3]);
    // The wrong folder of n2 knows a later boot of n1.
    crate::copy(&nodes.path("n2"), &nodes.path("right"));
    nodes.edit("n2/identity", |identity| identity["folder"] = 7.into());
    nodes.edit("n2/peers", |peers| peers["1"]["boots"] = 99.into());
    nodes.write_edited_config(
        "mute.toml",
        "id = 2\n",
        &format!("id = 2\nroutes.1 = '{}'\n", nodes.address(2)),
    );
    nodes.start(&[2], "--config mute.toml");
    nodes.is_refused(1, "");
    nodes.lose_folder(2);
    has(&nodes.is_refused(1, ""), "start n2 with the right one");
    fs::rename(nodes.path("right"), nodes.path("n2")).expect("it is there");
    nodes.start(&[2], "");
    // On a busy machine n2 may answer too late.
    let starts = || {
        nodes.kill(&[1]);
        nodes.spawn(1, "").says("listens on")
    };
    until(|| "n1 stays refused".into(), starts);
    nodes.assert_value("colour", "blue");
}
