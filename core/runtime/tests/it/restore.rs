//! Tests the data folders that a restore leaves behind.
use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_runtime::{
    Config,
    backup::restore,
    driver::{FirstRecords, SalvagedData},
};
use synod_runtime_log::Identity;

use crate::folder;

/// Stands in for the function that writes a node's first records.
fn panic_instead_of_writing(_: &Json, _: NodeId, _: &mut FirstRecords<'_>) {
    panic!("the restore ends here");
}

/// Restores three nodes from data of this term up to their first records, and returns what each has noted.
fn interrupted_restore(term: u64) -> Vec<Json> {
    let node_toml = |id: u32| format!("[[node]]\nid = {id}\naddress = \"127.0.0.1:700{id}\"\n");
    let text = format!("name = \"new\"\n{}", [1, 2, 3].map(node_toml).concat());
    let path = folder(&format!("interrupted-restore-{term}")).join("cluster.toml");
    fs::write(&path, text).expect("it is written");
    let config = Config::read(&path).expect("it is a config");

    let cluster = "old".to_owned();
    let algorithm = "adder".to_owned();
    let backup_origin = Identity { format: 1, cluster, algorithm, node: 1, disk: 0, folder: 1, boots: 1 };
    let seed = Box::new(panic_instead_of_writing);
    let read_backup = || Ok(SalvagedData { keys: 0, position: String::new(), term, digest: 1, seed });
    let run_restore = || restore(&backup_origin, (&config, &Json::Null), &[1, 2, 3].map(NodeId), read_backup);
    assert!(catch_unwind(AssertUnwindSafe(run_restore)).is_err());

    let mut notes = Vec::new();
    for member in &config.nodes {
        let meta = fs::read(member.data.join("meta")).expect("each node has a folder");
        notes.push(serde_json::from_slice::<Json>(&meta).expect("it is JSON")["restored"].take());
    }
    notes
}

/// Nodes without folders could form an empty cluster. So a restore must mark all folders as unfinished before
/// it fills the first.
#[test]
fn an_interrupted_restore_leaves_all_folders_marked_as_unfinished() {
    for restored in interrupted_restore(1) {
        assert_eq!(restored["is_finished"], false);
    }
}

/// Equal data gives different logs if their first terms differ, so those nodes must refuse each other.
#[test]
fn the_digest_has_the_first_term() {
    let digest = |term| interrupted_restore(term)[0]["digest"].take();
    assert_eq!(digest(2), digest(3));
    assert_ne!(digest(2), digest(1_000_000_002));
}
