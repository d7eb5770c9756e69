//! Lost disks, and `--replaced-disk`.
//!
//! `--replaced-disk N` declares that a node has lost its data and rejoins with its Nth replacement disk. In a
//! chain of four nodes, n4 is the master.
use std::{fs, time::Duration};

use insta::assert_snapshot;
use synod_runtime::Operation;
use synod_tests_child::{lines_labelled, redacted};

use super::{Nodes, SLOW_FAILURE_DETECTION, has, is_chain_complete, until};

#[test]
#[ignore = "slow"]
fn the_option_for_a_replaced_disk_harms_no_other_node() {
    let mut nodes = Nodes::new("replaced", "raft", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.put("colour", "blue");
    nodes.wait_until_admitted(1);
    let have_it = || nodes.client().statuses().iter().all(|it| it.as_ref().is_ok_and(|it| it.records > 1));
    until(|| "a node has no records".into(), have_it);
    nodes.lose_folder(1);
    has(&nodes.is_refused(1, ""), "start the node with --replaced-disk 1");
    for id in [3, 2, 1] {
        nodes.kill(&[id]);
        nodes.start(&[id], "--replaced-disk 1");
    }
    nodes.says(2, "is sound, so --replaced-disk leaves it alone");
    nodes.assert_value("colour", "blue");
    let disks = |nodes: &Nodes| [1, 2, 3].map(|id| nodes.file(&format!("n{id}/identity"))["disk"].clone());
    assert_eq!(disks(&nodes), [1, 0, 0]);

    // n1 must have rejoined before another disk is lost. A successful transfer of leadership to it proves
    // that.
    nodes.call(&Operation::Transfer { to: 1 });
    nodes.kill(&[2]);
    nodes.empty_log(2);
    // The prefix limits the option to n3, so n2 ignores it and fails on its emptied log.
    nodes.spawn(2, "--replaced-disk n3:1");
    has(&nodes.ends(2, 10), "start it with --replaced-disk");
    has(&nodes.is_refused(2, "--replaced-disk n4:1"), "the cluster has no n4");
    nodes.start(&[2], "--replaced-disk n2:1");
    nodes.call(&Operation::Transfer { to: 2 });
    nodes.assert_value("colour", "blue");
    assert_eq!(disks(&nodes), [1, 1, 0]);
}

#[test]
#[ignore = "slow"]
fn each_server_of_a_chain_survives_a_lost_disk_and_the_master_refuses() {
    let mut nodes = Nodes::new("chain", "chain", 4, SLOW_FAILURE_DETECTION);
    nodes.start(&[1, 2, 3, 4], "");
    nodes.put("colour", "blue");
    // On a busy machine the master may exclude a server that is only slow.
    until(|| "the chain is not whole".to_owned(), || is_chain_complete(&nodes));
    // Each joins as the new tail, so these are the tail, the head and the middle.
    for id in [3, 1, 3] {
        let disk = nodes.file(&format!("n{id}/identity"))["disk"].as_u64().expect("a number");
        nodes.lose_folder(id);
        nodes.start(&[id], &format!("--replaced-disk {}", disk + 1));
        let has_joined = || {
            nodes.put(&format!("after-{id}"), "x");
            nodes.assert_value("colour", "blue");
            is_chain_complete(&nodes)
        };
        until(|| format!("n{id} does not join"), has_joined);
        nodes.assert_value("colour", "blue");
    }
    nodes.wait_until_admitted(4);
    nodes.lose_folder(4);
    has(&nodes.is_refused(4, "--replaced-disk 1"), "n4 is a master");
    let log = nodes.is_refused(4, "");
    assert!(log.contains("Bring that folder back; n4 is a master") && !log.contains("--replaced"), "{log}");
}

#[test]
#[ignore = "slow"]
fn the_option_for_a_replaced_disk_is_refused_where_it_cannot_work() {
    let mut errors = Vec::new();
    for (algorithm, count, settings) in [
        ("raft", 1, ""),
        ("raft", 2, ""),
        ("multipaxos", 3, ""),
        ("chain", 4, "rejoins = false"),
        ("craq", 4, "master = 1\nservers = [2, 3, 4]"),
        ("chain", 3, "master = 3\nservers = [1, 2, 3]"),
        ("chain-raft", 4, ""),
        ("dynamo", 4, "collects = true"),
    ] {
        let mut nodes = Nodes::new("cannot", algorithm, count, settings);
        errors.push(redacted(&lines_labelled(&nodes.is_refused(1, "--replaced-disk 1"), "error:")));
    }
    assert_snapshot!(errors.join("\n"), @"
    error: n1 cannot rejoin after the loss of its disk: too few other nodes are left to let it in. If the cluster has grown, put a running member into the config
    error: n1 cannot rejoin after the loss of its disk: too few other nodes are left to let it in. If the cluster has grown, put a running member into the config
    error: a node of multipaxos cannot rejoin after the loss of its disk; continue without n1, and put a node with a new id in its place by `synod admin members`
    error: a node of chain can rejoin after the loss of its disk only with the setting rejoins = true
    error: n1 is a master of this craq cluster, and cannot rejoin after the loss of its disk: no server knows what it decided
    error: a node of chain can rejoin after the loss of its disk only with the setting rejoins = true
    error: n1 is a master of this chain-raft cluster, and cannot rejoin after the loss of its disk: no server knows what it decided
    error: a node of dynamo can rejoin after the loss of its disk only with the setting collects = false
    ");
}

#[test]
#[ignore = "slow"]
fn multi_paxos_is_not_advised_an_option_that_it_refuses() {
    let mut nodes = Nodes::new("advice", "multipaxos", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.wait_until_admitted(1);
    nodes.kill(&[1]);
    nodes.empty_log(1);
    nodes.spawn(1, "");
    let damaged = nodes.ends(1, 10);
    nodes.lose_folder(1);
    for log in [damaged, nodes.is_refused(1, "")] {
        assert!(log.contains("continue without n1") && !log.contains("--replaced"), "{log}");
    }
}

#[test]
#[ignore = "slow"]
fn a_node_whose_files_are_removed_ends_and_acknowledges_nothing() {
    let mut nodes = Nodes::new("removed", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    fs::rename(nodes.path("n1"), nodes.path("gone")).expect("it is there");
    let put = Operation::Put { key: "colour".into(), value: "green".into() };
    assert!(nodes.client().call(&put, Duration::from_secs(1)).is_err());
    has(&nodes.ends(1, 10), "removed or replaced while the node ran");

    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    fs::remove_file(nodes.path(&format!("n1/log-{:020}", 0))).expect("it is there");
    has(&nodes.ends(1, 10), "removed or replaced while the node ran");
}

#[test]
#[ignore = "slow"]
fn a_disk_that_the_master_has_not_accepted_does_not_shut_out_the_only_good_folder() {
    let mut nodes = Nodes::new("only-good-folder", "chain", 3, "detection_interval = \"500ms\"");
    nodes.start(&[1, 2, 3], "");
    nodes.wait_until_ready(&[1, 2, 3]);
    nodes.kill(&[2]);
    nodes.put("stock", "new");

    nodes.unmount(1);
    nodes.start(&[2], "");
    nodes.start(&[1], "--replaced-disk 1");
    nodes.wait_until_admitted(1);
    nodes.mount(1);
    nodes.start(&[1], "");
    nodes.assert_value("stock", "new");
}

/// The config lists three nodes, and the cluster began with one.
#[test]
#[ignore = "slow"]
fn an_empty_node_that_boots_before_its_peers_is_not_bound_by_a_guess() {
    let mut nodes = Nodes::hasty("no-guess", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.configure(3, "");
    nodes.start(&[2, 3], "--join");
    nodes.change_members("add 2,3");

    for has_guessed in [false, true] {
        nodes.wait_until_ready(&[1, 2, 3]);
        nodes.kill(&[1, 2]);
        nodes.lose_folder(3);
        if has_guessed {
            nodes.spawn_apart(&[3], "");
            nodes.says(3, "listens on");
            nodes.kill(&[3]);
        }
        nodes.spawn_apart(&[3], "--replaced-disk n3:1");
        nodes.says(3, "waits for a running member");
        nodes.start(&[1, 2], "");
        nodes.says(3, "n3 is ready");
    }
}

#[test]
#[ignore = "slow"]
fn a_dynamo_node_is_ready_only_with_its_keys_and_needs_all_peers_only_once() {
    let mut nodes = Nodes::new("dynamo-refill", "dynamo", 3, "");
    nodes.start(&[1, 2, 3], "");
    for key in 0..10 {
        nodes.call(&synod_runtime::Operation::Call(format!(r#"{{"Put":{{"key":{key},"value":7}}}}"#)));
    }
    until(|| nodes.view(1).to_string(), || nodes.view(1)["keys"] == 10);

    nodes.kill(&[1]);
    nodes.lose_folder(3);
    nodes.start(&[3], "--replaced-disk 1");
    nodes.shows(3, "has yet to copy the keys of n1");
    nodes.start(&[1], "");
    nodes.wait_until_ready(&[3]);
    assert_eq!(nodes.view(3)["keys"], 10);

    nodes.kill(&[1, 3]);
    nodes.start(&[3], "");
    nodes.wait_until_ready(&[3]);
}
