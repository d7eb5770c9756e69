//! `synod torture` runs a cluster of real processes under faults. These tests cover its operator mistakes and
//! machine failures.
use insta::assert_snapshot;
use synod_tests_child::lines_labelled;

use crate::{folder, prints, stderr, synod};

/// Asserts that the run passes, that it injected `fault`, and that its report contains `message`.
#[track_caller]
fn check(algorithm: &str, fault: &str, message: &str) {
    // A busy machine may use the time up before the first mistake.
    let is_made = |time: &str| {
        let line =
            format!("torture {algorithm} --for {time} --nodes 3 --clients 2 --rate 20 --faults {fault}");
        let text = prints(&folder(&format!("nodes-{algorithm}-{fault}")), &line, 0);
        text.contains(&format!("× {fault}")) && text.contains(message)
    };
    assert!(is_made("2500ms") || is_made("20s"), "{fault}");
}

#[test]
#[ignore = "slow"]
fn torture_starts_nodes_with_wrong_folders() {
    check("raft", "lost-folder", "was started with an empty data folder");
    check("raft", "old-copy", "was started with an old copy");
    check("raft", "replaced-disk", "and a sound data folder");
}

#[test]
#[ignore = "slow"]
fn torture_takes_a_disk_for_good_where_the_algorithm_survives_that() {
    check("raft", "lost-disk", "was started with --replaced-disk 1");
    check("raft", "old-disk", "its old disk booted again, cut off with");
}

#[test]
#[ignore = "slow"]
fn torture_does_not_count_a_fault_that_the_node_refuses() {
    let line = "torture multipaxos --for 5s --nodes 3 --clients 2 --rate 20 --faults lost-disk,old-disk";
    let text = prints(&folder("nodes-refused-faults"), line, 0);
    assert!(text.contains("never happened, and so not tested: lost-disk, old-disk"), "{text}");
}

#[test]
#[ignore = "slow"]
fn torture_checks_that_replicas_converge() {
    check("crdt", "partition", "all 3 replicas have the same updates and the same value");
}

#[test]
#[ignore = "slow"]
fn torture_changes_members_and_settings() {
    check("raft", "members", "the voters are [");
    check("multipaxos", "members", "the voters are [");
    check("chain", "members", "was removed from the chain");
    check("raft", "settings", "election_timeout=300ms..600ms");
}

#[test]
#[ignore = "slow"]
fn torture_uses_wrong_configs() {
    check("raft", "added-nodes", "4 nodes that do not reach the old ones");
    check("raft", "other-cluster", "with the config of another cluster");
}

#[test]
#[ignore = "slow"]
fn torture_breaks_the_disk_the_log_and_the_limits_of_a_machine() {
    check("raft", "hung-disk", "noticed that its disk hung");
    check("raft", "full-disk", "with a full disk");
    check("raft", "full-stderr", "with a full stderr");
    check("raft", "few-files", "more connections than it may open files");
}

#[test]
#[ignore = "slow"]
fn torture_keeps_to_its_ports() {
    let dir = folder("nodes-ports");
    let first = synod_runtime::free_ports(10).expect("there are ports");
    let run = |last| {
        synod(&dir, &format!("torture raft --for 0s --nodes 2 --clients 1 --out out --ports {first}-{last}"))
    };
    assert_snapshot!(lines_labelled(&stderr(&run(first + 8)), "error:").replace(&format!("{first}-{}", first + 8), "[ports]"), @"error: --ports: 2 nodes need 10 ports, and the range has 9");
    assert!(run(first + 9).status.success());
    let config = synod_runtime::Config::read(&dir.join("out/cluster.toml")).expect("it is a config");
    let addresses = config.nodes.iter().flat_map(|node| node.routes.values().chain([&node.address]));
    let is_in_range = |it: &&String| (first..first + 10).any(|port| it.ends_with(&format!(":{port}")));
    assert_eq!(addresses.filter(is_in_range).count(), 4);
}
