//! The rules on what the crates export.
use std::collections::BTreeSet;

use crate::files::files;

/// The algorithms, the crates that the manual tells users to depend on, and those that these re-export.
const DOCUMENTED: &str = "
    atomic-commit atomic-commit/coordinator broadcast byzantine chain-replication concurrency
    concurrency/nets concurrency/pi crdt dht gossip kv lab/core lab/library lab/maelstrom lab/programs
    linearizability linearizability/core linearizability/histories linearizability/isolation mapreduce
    mapreduce-files model-check paxos protocol quorum quorum/hashing raft rpc rpc/policies runtime
    runtime/driver runtime/log simulator snapshot storage storage/crash synod telemetry text tla
    transactions vector-clock";

#[test]
fn the_crates_that_users_name_demand_docs() {
    let Some(files) = files() else { return };
    let demanding: BTreeSet<&str> = files
        .iter()
        .filter_map(|file| {
            let folder = file.path.strip_suffix("/src/lib.rs")?;
            file.text.lines().any(|line| line == "#![warn(missing_docs)]").then_some(folder)
        })
        .collect();
    let lacking: Vec<_> = DOCUMENTED.split_whitespace().filter(|it| !demanding.contains(it)).collect();
    assert!(lacking.is_empty(), "add `#![warn(missing_docs)]` to src/lib.rs of {lacking:?}");
}
