//! The data folders that an interrupted restore from a backup leaves. `Salvaged` is the backup's data, and its `seed` writes it to a new
//! node.
use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_runtime::{
    Config,
    backup::restore,
    driver::{FirstRecords, Salvaged},
};
use synod_runtime_log::Identity;

use crate::folder;

/// Stands in for the function that writes a node's first records.
fn crash(_: &Json, _: NodeId, _: &mut FirstRecords<'_>) {
    panic!("the restore ends here");
}

/// Nodes without folders could form an empty cluster. So a restore must mark all folders as unfinished before it fills the first.
#[test]
fn a_restore_that_ends_at_the_first_node_leaves_no_majority_without_folders() {
    let node = |id: u32| format!("[[node]]\nid = {id}\naddress = \"127.0.0.1:700{id}\"\n");
    let text = format!("name = \"new\"\n{}", [1, 2, 3].map(node).concat());
    let path = folder("interrupted-restore").join("cluster.toml");
    fs::write(&path, text).expect("it is written");
    let config = Config::read(&path).expect("it is a config");
    let cluster = "old".to_owned();
    let algorithm = "adder".to_owned();
    let old = Identity { format: 1, cluster, algorithm, node: 1, disk: 0, folder: 1, boots: 1 };
    let salvage = || Ok(Salvaged { keys: 0, position: String::new(), digest: 1, seed: Box::new(crash) });
    let run = || restore(&old, (&config, &Json::Null), &[1, 2, 3].map(NodeId), salvage);
    assert!(catch_unwind(AssertUnwindSafe(run)).is_err());
    for member in &config.nodes {
        let meta = fs::read(member.data.join("meta")).expect("each node has a folder");
        let meta: Json = serde_json::from_slice(&meta).expect("it is JSON");
        assert_eq!(meta["restored"]["is_finished"], false, "{}", member.id);
    }
}
