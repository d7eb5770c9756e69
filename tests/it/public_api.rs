//! The rules on what the crates export.
use std::collections::BTreeSet;

use toml::{Table, Value};

use crate::files::{File, check_repository, fails, files, passes, read};

/// The algorithms, the crates that the manual tells users to depend on, and those that these re-export.
const DOCUMENTED: &str = "
    atomic-commit atomic-commit/coordinator chain-replication core/kv core/lab/core core/lab/library
    core/lab/maelstrom core/lab/programs core/model-check core/protocol core/runtime core/runtime/driver
    core/runtime/log core/simulator core/telemetry crdt linearizability linearizability/core
    linearizability/histories linearizability/isolation mapreduce mapreduce-files paxos raft storage
    storage/crash subjects/broadcast subjects/byzantine subjects/concurrency subjects/concurrency/nets
    subjects/concurrency/pi subjects/dht subjects/gossip subjects/quorum subjects/quorum/hashing
    subjects/rpc subjects/rpc/policies subjects/snapshot subjects/transactions synod text tla vector-clock";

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

/// An internal crate has this sentence at the end of its description, and in the docs of its `lib.rs`.
const INTERNAL: &str = "Internal to Synod: what the manual does not show may change in any release.";

fn is_internal(folder: &str) -> bool {
    let manifest: Table = read(&format!("{folder}/Cargo.toml")).parse().unwrap_or_default();
    let description = manifest.get("package").and_then(|package| package.get("description")?.as_str());
    description.is_some_and(|it| it.ends_with(INTERNAL))
}

#[test]
fn the_docs_of_an_internal_crate_say_so() {
    let rule = |file: &File| {
        let is_internal = is_internal(file.path.strip_suffix("/src/lib.rs")?);
        let says_so = file.text.lines().any(|line| line.strip_prefix("//! ") == Some(INTERNAL));
        (says_so != is_internal)
            .then(|| format!("both or neither of its docs and its description say: {INTERNAL}"))
    };
    check_repository(rule);
    fails(rule, "core/lab/core/src/lib.rs", "//! The lab.\n");
    fails(rule, "raft/src/lib.rs", &format!("//! {INTERNAL}\n"));
    passes(rule, "core/lab/core/src/lib.rs", &format!("//! {INTERNAL}\n"));
}

#[test]
fn exactly_the_internal_crates_have_exact_versions() {
    check_repository(pins_internal_crates);
    let needs = |path: &str, version: &str| {
        format!("[dependencies]\na = {{ path = '{path}', version = '{version}' }}")
    };
    fails(pins_internal_crates, "synod/Cargo.toml", &needs("../core/lab/core", "0.1.3"));
    fails(pins_internal_crates, "synod/Cargo.toml", &needs("../raft", "=0.1.3"));
    passes(pins_internal_crates, "synod/Cargo.toml", &needs("../core/lab/core", "=0.1.3"));
}

fn pins_internal_crates(file: &File) -> Option<String> {
    let folder = file.path.strip_suffix("Cargo.toml")?;
    let manifest = Value::Table(file.text.parse().ok()?);
    let tables = [Some(&manifest), manifest.get("workspace")].into_iter().flatten();
    for (name, dependency) in tables.filter_map(|it| it.get("dependencies")?.as_table()).flatten() {
        let text = |key| dependency.get(key).and_then(Value::as_str);
        let (Some(path), Some(version)) = (text("path"), text("version")) else { continue };
        if version.starts_with('=') != is_internal(&format!("{folder}{path}")) {
            return Some(format!(
                "{name} has an exact version if and only if its description ends with: {INTERNAL}"
            ));
        }
    }
    None
}
