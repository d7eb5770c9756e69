//! An operator follows docs/recovery.md with TLS, and makes the mistakes that the commands guard against.
use std::fs;

use super::{Nodes, has, until};
use crate::{stderr, synod};

pub(super) const LONG_ELECTION_TIMEOUT: &str = "election_timeout = \"1s..2s\"";

impl Nodes {
    fn configure_tls(&self, nodes: u16, settings: &str, certs: &str) {
        self.configure(nodes, &format!("{LONG_ELECTION_TIMEOUT}\n{settings}"));
        self.write_edited_config("cluster.toml", "name =", &format!("certs = \"{certs}\"\nname ="));
    }

    /// Runs `synod admin members` until it succeeds, because a busy machine may let a change time out or make
    /// a peer look down.
    pub(super) fn change_members(&self, line: &str) {
        let run = || synod(&self.folder, &format!("admin members {line}"));
        until(|| stderr(&run()), || run().status.success());
    }
}

#[test]
#[ignore = "slow"]
fn the_steps_of_the_manual_work_with_tls() {
    let mut nodes = Nodes::new("manual", "raft", 1, "");
    nodes.configure_tls(1, "", "certs");
    nodes.prints("certs");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");

    // Adding nodes.
    nodes.configure_tls(3, "", "certs");
    nodes.prints("certs");
    nodes.start(&[2, 3], "--join");
    nodes.change_members("add 2,3");
    nodes.says(1, "to n1 n2 n3\n");

    // Replacing a disk.
    nodes.wait_until_admitted(3);
    nodes.lose_folder(3);
    has(&nodes.is_refused(3, ""), "--replaced-disk");
    nodes.start(&[3], "--replaced-disk 1");
    nodes.says(3, "n3 is ready");

    // Backups, and restoring.
    nodes.prints("admin backup monday.backup --timeout 60s");
    nodes.put("colour", "red");
    nodes.lose_folder(1);
    nodes.lose_folder(2);
    nodes.lose_folder(3);
    nodes.name = "manual-2".into();
    nodes.configure_tls(2, "", "certs");
    let old = fs::read(nodes.path("certs/n1.pem")).expect("it is there");
    has(&nodes.fails("certs", 2), "a `certs` folder of its own");
    assert_eq!(fs::read(nodes.path("certs/n1.pem")).expect("it is there"), old);
    fs::remove_file(nodes.path("certs/ca.pem")).expect("it is there");
    has(&nodes.fails("certs", 2), "has no ca.pem beside it");
    nodes.configure_tls(2, "", "certs-2");
    nodes.prints("certs");
    has(&nodes.prints("admin restore monday.backup --check"), "keys: 1;");
    nodes.prints("admin restore monday.backup --id 1");
    nodes.prints("admin restore monday.backup --id 2");
    nodes.start(&[1, 2], "");
    nodes.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn a_change_of_members_that_leaves_no_live_majority_needs_force() {
    let mut nodes = Nodes::hasty("live-majority", "raft", 3, LONG_ELECTION_TIMEOUT);
    nodes.start(&[1, 2], "");
    nodes.put("colour", "blue");
    let as_json = r#"call {"change_members":{"voters":[1,3],"learners":[]}}"#;
    for line in ["admin members 1,3", "admin members remove 2", as_json] {
        let run = || synod(&nodes.folder, line);
        until(|| stderr(&run()), || run().status.code() == Some(2));
        has(&stderr(&run()), "no live majority");
    }
    has(&nodes.fails("admin members --timeout 60s remove 7", 2), "n7 is not a member");
    nodes.change_members("add 3 --learner");
    nodes.says(2, "to n1 n2 n3 (learner)");
    nodes.assert_value("colour", "blue");
    // Raft does not answer the forced change, because n3 does not catch up.
    let forced = stderr(&synod(&nodes.folder, "admin members --force --timeout 2s 1,3"));
    assert!(forced.contains("may or may not") && !forced.contains("no live majority"), "{forced}");
}

#[test]
#[ignore = "slow"]
fn a_local_cluster_keeps_its_store_limit_when_an_option_rewrites_the_config() {
    let nodes = Nodes::new("keeps-limit", "raft", 1, "");
    nodes.write_edited_config("cluster.toml", "name =", "store_limit = \"1MiB\"\nname =");
    synod(&nodes.folder, &format!("cluster raft --dir . --port {} --for 0s", nodes.port));
    let config = synod_runtime::Config::read(&nodes.path("cluster.toml")).expect("it is a config");
    assert_eq!(config.store_limit, Some(1 << 20));
}
