//! Current nodes open the data folders of the first release, whose on-disk format is 1, and those of a later
//! one.
//!
//! The folders are in `tests/data-folders`.
use serde_json::json;
use synod_runtime::{Operation, Outcome};

use super::{Nodes, SLOW_FAILURE_DETECTION, is_chain_complete, until};

/// Each node has a snapshot and records after it. n3 was down for a while, and the members were changed
/// twice.
#[test]
#[ignore = "slow"]
fn a_raft_cluster_of_format_1_has_all_its_keys() {
    let mut nodes = Nodes::of_format_1("raft", 3, "snapshot_after_bytes = 600");
    nodes.start(&[1, 2, 3], "");
    assert_eq!(nodes.keys().len(), 50);
    for (key, value) in nodes.keys() {
        assert_eq!(nodes.call(&Operation::Get { key }), Outcome::Value(value.as_str().map(Into::into)));
    }
    nodes.put("key-1", "new");
    nodes.assert_value("key-1", "new");
    assert_eq!(nodes.file("n1/meta")["first_members"], "members = [1,2,3]");
}

#[test]
#[ignore = "slow"]
fn a_multi_paxos_cluster_of_format_1_has_all_its_keys() {
    let mut nodes = Nodes::of_format_1("multipaxos", 3, "snapshot_every = 16\nkept_behind_snapshot = 4");
    nodes.start(&[1, 2, 3], "");
    assert_eq!(nodes.keys().len(), 50);
    for (key, value) in nodes.keys() {
        let get = Operation::Call(format!(r#"{{"Command":{{"get":{{"key":{key}}}}}}}"#));
        assert_eq!(nodes.call(&get), Outcome::Json(json!({ "Output": { "value": value } }).to_string()));
    }
}

/// The chain ran without the setting `rejoins`, so its master (n4) does not know the servers' disks. A disk
/// can be replaced once each node has recorded every peer's `stamp`, which identifies that peer's data
/// folder.
#[test]
#[ignore = "slow"]
fn a_chain_of_format_1_has_its_keys_and_takes_a_replaced_disk() {
    let mut nodes = Nodes::of_format_1("chain", 4, SLOW_FAILURE_DETECTION);
    nodes.start(&[1, 2, 3, 4], "");
    nodes.assert_value("colour", "blue");
    let has_stamp = |at: u32, of: u32| {
        at == of || !nodes.file(&format!("n{at}/peers"))[of.to_string()]["stamp"].is_null()
    };
    let is_ready = || (1..=4).all(|at| (1..=4).all(|of| has_stamp(at, of))) && is_chain_complete(&nodes);
    until(|| "the nodes have not met".to_owned(), is_ready);
    nodes.lose_folder(3);
    nodes.start(&[3], "--replaced-disk 1");
    until(|| "n3 does not join".to_owned(), || is_chain_complete(&nodes));
    nodes.assert_value("colour", "blue");
}

/// Release 80bb256 has refused one change in this log, because it names a stranger, and has enacted another.
#[test]
#[ignore = "slow"]
fn a_change_that_multi_paxos_has_refused_stays_refused_when_the_stranger_becomes_a_spare() {
    let settings =
        |spares| format!("members = [1,2,3]\nspares = [{spares}]\nquorums.phase_1 = 2\nquorums.phase_2 = 2");
    let mut nodes = Nodes::new("multipaxos-sample", "multipaxos", 9, &settings("4,5,6,7,8,9"));
    crate::copy(&crate::own("tests/data-folders/multipaxos-80bb256"), &nodes.folder);
    super::has(&nodes.is_refused(1, ""), "Upgrade all nodes with their earlier config");

    for (count, spares, running) in [(4, "4", &[1, 2, 3, 4][..]), (9, "4,5,6,7,8,9", &[1, 2, 3, 4, 5])] {
        nodes.configure(count, &settings(spares));
        nodes.start(running, "");
        nodes.wait_until_ready(running);
        nodes.assert_value("key-15", "value 15 ü");
        for status in nodes.client().statuses().into_iter().flatten() {
            assert_eq!(status.voters, [1, 2, 4]);
        }
        nodes.kill(running);
    }
}
