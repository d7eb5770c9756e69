//! The data folders of the first release.
use serde_json::json;
use synod_runtime::{Operation, Outcome};

use super::{CALM_CHAIN, Nodes, is_whole, until};

/// Each node has a snapshot and records after it. n3 was down for a while, and the members were changed twice.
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
    nodes.holds("key-1", "new");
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

/// The chain ran without `rejoins`, so its master knows no names of disks.
#[test]
#[ignore = "slow"]
fn a_chain_of_format_1_has_its_keys_and_takes_a_replaced_disk_once_all_are_upgraded() {
    let mut nodes = Nodes::of_format_1("chain", 4, CALM_CHAIN);
    nodes.start(&[1, 2, 3, 4], "");
    nodes.holds("colour", "blue");
    let has_stamp = |at: u32, of: u32| {
        at == of || !nodes.file(&format!("n{at}/peers"))[of.to_string()]["stamp"].is_null()
    };
    let is_ready = || (1..=4).all(|at| (1..=4).all(|of| has_stamp(at, of))) && is_whole(&nodes);
    until(|| "the nodes have not met".to_owned(), is_ready);
    nodes.lose(3);
    nodes.start(&[3], "--replaced-disk 1");
    until(|| "n3 does not join".to_owned(), || is_whole(&nodes));
    nodes.holds("colour", "blue");
}
