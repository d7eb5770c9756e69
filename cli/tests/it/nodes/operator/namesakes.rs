//! Two clusters of one name are noticed by the status, by clients and by backups.
use std::fs;

use super::{Nodes, has, until};
use crate::{stderr, synod};

#[test]
#[ignore = "slow"]
fn a_cluster_that_empty_nodes_have_begun_replaces_no_backup_and_warns_its_clients() {
    let mut nodes = Nodes::hasty("second-cluster", "raft", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.put("stock", "old");
    nodes.wait_until_ready(&[1, 2, 3]);
    nodes.prints("admin backup nightly --timeout 60s");
    let backup = fs::read(nodes.path("nightly")).expect("it is there");

    nodes.kill(&[1, 2, 3]);
    nodes.unmount(1);
    nodes.unmount(2);
    nodes.spawn_apart(&[1, 2], "");
    nodes.put("stock", "stray");
    has(&nodes.fails("admin backup nightly --timeout 60s", 2), "another cluster of the same name");
    assert!(fs::read(nodes.path("nightly")).is_ok_and(|now| now == backup));

    nodes.spawn_apart(&[3], "");
    let complaint = || stderr(&synod(&nodes.folder, "kv get stock"));
    until(complaint, || complaint().contains("a second cluster of this name answers as n3"));
    nodes.fails("kv get stock", 3);
}

/// The two clusters never meet, so only the client can compare them.
#[test]
#[ignore = "slow"]
fn the_status_fails_if_an_address_leads_to_a_namesake() {
    let [ours, theirs] = ["namesake-ours", "namesake-theirs"].map(|folder| {
        let mut nodes = Nodes::new(folder, "multipaxos", 2, "");
        nodes.name = "shop".into();
        nodes.configure(2, "");
        nodes.start(&[1, 2], "");
        nodes.put("stock", folder);
        nodes
    });
    ours.write_edited_config("typo.toml", &format!(":{}", ours.port), &format!(":{}", theirs.port));
    let complaint = || ours.fails("admin status --config typo.toml", 1);
    until(complaint, || complaint().contains("n1 and n2 belong to different clusters"));
}
