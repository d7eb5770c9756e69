//! The members of a Raft cluster and their addresses are in its log, whatever the config files say.
//! `configs.rs` explains the helpers.
use std::fs;

use serde_json::{Value as Json, json};

use super::{Nodes, has, manual::LONG_ELECTION_TIMEOUT, until};
use crate::{stderr, synod, write_file};

impl Nodes {
    pub(super) fn address(&self, id: u16) -> String {
        format!("127.0.0.1:{}", self.port + id - 1)
    }

    /// Writes a config that has only these nodes.
    fn write_config(&self, file: &str, ids: &[u16]) {
        let nodes: String = ids
            .iter()
            .map(|id| format!("[[node]]\nid = {id}\naddress = '{}'\n", self.address(*id)))
            .collect();
        write_file(
            &self.folder,
            file,
            format!("name = '{}'\n{nodes}[settings]\n{LONG_ELECTION_TIMEOUT}", self.name),
        );
    }

    /// Starts a new node whose file has only itself and n1, and adds it.
    pub(super) fn join(&mut self, id: u16) {
        self.write_config(&format!("n{id}.toml"), &[1, id]);
        self.start(&[id], &format!("--join --config n{id}.toml"));
        self.change_members(&format!("add {id} {}", self.address(id)));
    }

    fn status(&self) -> Json {
        serde_json::from_slice(&synod(&self.folder, "admin status --json").stdout).expect("it is JSON")
    }

    /// Repeats a command until it succeeds, because a busy machine may have no leader for a while.
    pub(super) fn succeeds(&self, line: &str) {
        let run = || synod(&self.folder, line);
        until(|| stderr(&run()), || run().status.success());
    }
}

#[test]
#[ignore = "slow"]
fn members_that_share_no_file_find_each_other_after_a_restart() {
    let mut nodes = Nodes::new("addresses-in-log", "raft", 1, LONG_ELECTION_TIMEOUT);
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.join(2);
    nodes.join(4);
    nodes.says(1, "lacks the voter n2");
    // The client's file has only n1, which redirects it.
    nodes.succeeds("admin transfer 4");
    nodes.assert_value("colour", "blue");
    nodes.succeeds("admin backup grown.backup");
    assert_eq!(nodes.status()["nodes"][2]["address"], nodes.address(4));

    nodes.change_members("2,4");
    nodes.kill(&[1, 2, 4]);
    nodes.write_config("cluster.toml", &[2]);
    nodes.start(&[2], "");
    nodes.start(&[4], "--config n4.toml");
    nodes.assert_value("colour", "blue");
    nodes.succeeds("admin status");

    nodes.write_edited_config("wrong-id.toml", "id = 2", "id = 3");
    has(&nodes.fails("admin snapshot 3 --config wrong-id.toml", 10), "n2 answers at its address");
    // Another node has the address that the client's file gives for n4.
    nodes.write_edited_config("reused.toml", "id = 2", "id = 4");
    nodes.succeeds("admin status --config reused.toml");
}

#[test]
#[ignore = "slow"]
fn a_learner_that_gets_an_address_stays_a_learner() {
    let mut nodes = Nodes::new("update", "raft", 1, LONG_ELECTION_TIMEOUT);
    nodes.start(&[1], "");
    nodes.change_members(&format!("add 2 {} --learner", nodes.address(2)));
    nodes.change_members(&format!("update 2 {}", nodes.address(3)));
    let all = &nodes.status()["nodes"];
    assert_eq!((&all[0]["learners"], &all[1]["address"]), (&json!([2]), &json!(nodes.address(3))));
}

#[test]
#[ignore = "slow"]
fn a_member_that_missed_a_change_votes_for_the_new_node() {
    let mut nodes = Nodes::hasty("missed-change", "raft", 3, LONG_ELECTION_TIMEOUT);
    nodes.start(&[1, 2], "");
    nodes.put("colour", "blue");
    nodes.join(4);
    nodes.change_members("1,3,4");
    nodes.kill(&[1, 2]);
    nodes.start(&[3], "");
    nodes.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn a_pending_change_is_shown_and_cancelled_and_a_wrong_address_is_refused() {
    let mut nodes = Nodes::new("pending", "raft", 2, LONG_ELECTION_TIMEOUT);
    nodes.start(&[1, 2], "");
    nodes.put("colour", "blue");
    for (words, expected) in [
        ("3 localhost".to_owned(), "HOST:PORT"),
        (format!("100 {}", nodes.address(3)), "from 1 to 99"),
        (format!("3 {}", nodes.address(2)), "n2 has the address"),
        (format!("2 {}", nodes.address(3)), "it runs at"),
    ] {
        has(&nodes.fails(&format!("admin members --timeout 60s add {words}"), 2), expected);
    }
    let is_pending = || {
        synod(&nodes.folder, &format!("admin members --timeout 1s add 3 {}", nodes.address(3)));
        nodes.status()["pending"]["voters"] == json!([1, 2, 3])
    };
    until(|| "no change is pending".into(), is_pending);
    // If a busy machine has changed the leader, there is nothing left to cancel.
    synod(&nodes.folder, "admin members --timeout 30s cancel");
    assert_eq!(nodes.status()["pending"], Json::Null);
    nodes.lose_folder(2);
    has(&nodes.is_refused(2, "--join"), "n2 was a first member");
    nodes.kill(&[1]);
    nodes.write_config("gap.toml", &[1, 4]);
    has(&nodes.is_refused(4, "--config gap.toml"), "start the node with --join");
}

#[test]
#[ignore = "slow"]
fn a_snapshot_leaves_no_deleted_value_on_the_disk_although_a_follower_is_down() {
    let mut nodes = Nodes::hasty("forget", "raft", 3, LONG_ELECTION_TIMEOUT);
    nodes.start(&[1, 2], "");
    nodes.put("secret", "forget me");
    nodes.succeeds("kv delete secret");
    for id in [1, 2] {
        let has_value = || {
            let mut files = fs::read_dir(nodes.path(&format!("n{id}"))).expect("it is there").flatten();
            files.any(|file| {
                String::from_utf8_lossy(&fs::read(file.path()).unwrap_or_default()).contains("forget me")
            })
        };
        assert!(has_value());
        nodes.succeeds(&format!("admin snapshot {id}"));
        assert!(!has_value());
    }
    nodes.put("secret", "forget me");
    nodes.kill(&[1, 2]);
    nodes.start(&[1], "");
    has(&nodes.fails("admin snapshot 1", 1), "so they stay");
}
