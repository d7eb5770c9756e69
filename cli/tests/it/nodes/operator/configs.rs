//! Configs with further nodes, nodes that wait with empty folders, and the config of another cluster.
use synod_runtime::Operation;

use super::{Nodes, has, until};
use crate::{stderr, synod};

#[test]
#[ignore = "slow"]
fn added_nodes_start_no_second_cluster_and_spares_grow_the_first() {
    let mut nodes = Nodes::new("grow", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.configure(3, "");
    // On another machine, n2 does not see the folder of n1, and hears it from n1 itself.
    nodes.write_edited_config("apart.toml", "id = 1\n", "id = 1\ndata = \"elsewhere\"\n");
    // On a busy machine n1 may answer too late. Then n2 is tried again.
    let waits_to_be_added = || {
        let node = nodes.spawn(2, "--config apart.toml");
        let waits = node.says("listens on") && node.log().contains("takes part once it is added");
        nodes.lose_folder(2);
        waits
    };
    until(|| "n2 takes part".into(), waits_to_be_added);
    nodes.kill(&[1]);
    let log = nodes.is_refused(3, "");
    has(&log, "n1 has `members = [1]`, and the config has `members = [1,2,3]`");
    has(&log, "--join, and add it with `synod admin members add`");
    nodes.configure(3, "members = [1, 2, 3]");
    has(&nodes.is_refused(1, ""), "n1 has `members = [1]`, and the config has `members = [1,2,3]`");

    nodes.configure(3, "members = [1]\nspares = [2, 3]");
    nodes.start(&[1, 2, 3], "");
    nodes.call(&Operation::Members { voters: vec![1, 2, 3], learners: Vec::new() });
    nodes.put("size", "large");
    nodes.kill(&[1]);
    nodes.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn a_client_with_the_config_of_another_cluster_is_refused() {
    let mut nodes = Nodes::new("ours", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.write_edited_config("other.toml", "ours", "theirs");
    for line in ["kv put colour red", "admin status --json"] {
        // A node that is slow counts as not reached.
        let is_refused = || {
            let output = synod(&nodes.folder, &format!("{line} --config other.toml"));
            output.status.code() == Some(2)
                && stderr(&output).contains("another cluster: ours, and not theirs")
        };
        until(|| format!("{line} is not refused"), is_refused);
    }
    nodes.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn new_nodes_wait_for_the_last_one_and_never_again() {
    let mut nodes = Nodes::new("with-all", "raft", 3, "");
    nodes.write_edited_config("cluster.toml", "name =", "certs = \"certs\"\nname =");
    nodes.prints("certs");
    for id in [1, 2] {
        nodes.spawn(id, "");
    }
    [1, 2].into_iter().for_each(|id| nodes.says(id, "waits for n3:"));
    nodes.terminate(2);
    assert!(!nodes.ends(2, 0).contains("listens on"));
    // This client connects to a node that waits, and has to find the same node when it has begun.
    let client = nodes.client();
    let waits =
        || client.statuses()[0].as_ref().is_err_and(|why| why.contains("waits for the first members"));
    until(|| "n1 does not say that it waits".into(), waits);

    nodes.start(&[2, 3], "");
    nodes.put("colour", "blue");
    until(|| "the client does not reach n1".into(), || client.statuses()[0].is_ok());
    nodes.kill(&[1, 2, 3]);
    nodes.start(&[1, 2], "");
    nodes.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn added_nodes_start_no_second_cluster_while_the_first_is_down() {
    let mut nodes = Nodes::new("grow-apart", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.kill(&[1]);
    nodes.configure(3, "");
    nodes.write_edited_config("apart.toml", "id = 1\n", "id = 1\ndata = \"elsewhere\"\n");
    for id in [2, 3] {
        nodes.spawn(id, "--config apart.toml");
    }
    [2, 3].into_iter().for_each(|id| nodes.says(id, "waits for n1:"));
    nodes.configure(1, "");
    nodes.start(&[1], "");
    for id in [2, 3] {
        let log = nodes.ends(id, 2);
        assert!(log.contains("n1 has `members = [1]`") && !log.contains("listens on"), "{log}");
    }
    nodes.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn the_only_first_member_of_a_grown_cluster_begins_no_second_one_without_its_folder() {
    let mut nodes = Nodes::new("grown-with-all", "raft", 2, "members = [1]\nspares = [2]");
    nodes.start(&[1, 2], "");
    nodes.wait_until_admitted(1);
    nodes.kill(&[2]);
    nodes.lose_folder(1);
    nodes.spawn(1, "");
    nodes.says(1, "waits for n2:");
    nodes.start(&[2], "");
    assert!(!nodes.ends(1, 2).contains("listens on"));
}

#[test]
#[ignore = "slow"]
fn a_node_that_waits_forgets_the_answer_of_a_peer_that_has_gone() {
    let mut nodes = Nodes::new("one-round", "raft", 3, "");
    for id in [1, 2] {
        nodes.spawn(id, "");
    }
    nodes.says(1, "waits for n3:");
    // As far as n1 knows, n2 may now have begun a cluster with n3, whose folder was lost since.
    nodes.kill(&[2]);
    nodes.spawn(3, "");
    nodes.says(1, "waits for n2:");
}

#[test]
#[ignore = "slow"]
fn a_table_in_the_config_turns_on_an_optional_setting() {
    let mut nodes =
        Nodes::new("lease-table", "multipaxos", 1, "lease = { length = '100ms', drift = '10ms' }");
    nodes.start(&[1], "");
    assert_eq!(nodes.file("n1/meta")["settings"]["lease"]["drift"]["nanos"], 10_000_000);
}
