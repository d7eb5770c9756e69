//! The scenarios of the [table](super::scenarios) in which a node keeps to its memory and its disk space.
use std::{fs, thread, time::Duration};

use synod_runtime::{Operation, Outcome};

use super::{Nodes, links::Links, slow_links::MEGABYTE, until};

impl Nodes {
    /// Checks the formula in docs/cluster.md.
    #[track_caller]
    fn assert_documented_memory(&self, store_bytes: usize) {
        let allowed = 4 * store_bytes + (400 << 20);
        for (id, node) in &self.running {
            let peak = node.peak_memory().unwrap_or(0);
            assert!(peak <= allowed, "n{id} has had {peak} bytes in memory, and may have {allowed}");
        }
    }

    fn folder_bytes(&self, id: u16) -> u64 {
        let files = fs::read_dir(self.path(&format!("n{id}"))).expect("it is there").flatten();
        files.filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum()
    }

    /// Makes a call from each of many clients at once. Each tries for this long.
    fn call_at_once(&self, via: u16, operations: Vec<Operation>, timeout: Duration) -> Vec<Outcome> {
        thread::scope(|scope| {
            let mut calls = Vec::new();
            for operation in &operations {
                let mut client = self.client_of(via);
                calls.push(scope.spawn(move || client.call(operation, timeout).ok()));
            }
            calls.into_iter().filter_map(|call| call.join().expect("it does not panic")).collect()
        })
    }
}

/// The others do not reach n3, which a chain's master does not notice.
pub(super) fn one_key_is_overwritten(mut nodes: Nodes) {
    let links = Links::into(&mut nodes);
    nodes.kill(&[3]);
    nodes.put("stock", "new");
    links.pause_to(&[3]);
    nodes.spawn_apart(&[3], "");

    let value = "x".repeat(MEGABYTE);
    for _ in 0..150 {
        nodes.put("stock", &value);
    }

    until(|| format!("the folder has {} bytes", nodes.folder_bytes(1)), || nodes.folder_bytes(1) < 52 << 20);
    let [one, two] = [1, 2].map(|id| nodes.running[&id].peak_memory().unwrap_or(0));
    assert!(one.abs_diff(two) < 100 * MEGABYTE, "n1 has had {one} bytes, and n2 {two}");
    nodes.assert_documented_memory(MEGABYTE);
}

pub(super) fn a_burst_of_large_reads(mut nodes: Nodes) {
    nodes.kill(&nodes.all());
    nodes.configure_with_timeout("5s", "5s..6s");
    nodes.boot_all();
    for _ in 0..4 {
        nodes.call(&Operation::Append { key: "large".into(), value: "x".repeat(990_000) });
    }
    let reader = if nodes.is_chain() { nodes.with_role("tail") } else { nodes.writer() };
    let term = nodes.status_of(reader)["term"].clone();

    let reads = vec![Operation::Get { key: "large".into() }; 200];
    let answers = nodes.call_at_once(reader, reads, Duration::from_secs(3));
    assert!(!answers.is_empty());
    nodes.assert_value("stock", "old");
    assert_eq!(nodes.status_of(reader)["term"], term);
    nodes.assert_documented_memory(4 * MEGABYTE);
}

/// No node reaches another while clients write twenty times the limit.
pub(super) fn a_stalled_cluster_keeps_its_store_limit(mut nodes: Nodes) {
    const LIMIT: usize = 4 << 20;
    nodes.configure_with_timeout("3s", "3s..4s");
    nodes.write_edited_config("cluster.toml", "name =", &format!("store_limit = \"{LIMIT}B\"\nname ="));
    let links = Links::into_configured(&mut nodes);
    let writer = nodes.writer();

    links.pause_to(&[1, 2, 3]);
    let put = |key| Operation::Put { key: format!("large-{key}"), value: "x".repeat(MEGABYTE) };
    assert_eq!(nodes.call_at_once(writer, (0..80).map(put).collect(), Duration::from_secs(2)), []);
    assert!(nodes.folder_bytes(writer) < 2 * LIMIT as u64);

    links.pause_to(&[]);
    nodes.call(&Operation::Delete { key: "stock".into() });
    let is_stored = |key| nodes.call(&Operation::Get { key: format!("large-{key}") }) != Outcome::Value(None);
    assert!((0..80).filter(|key| is_stored(*key)).count() * MEGABYTE <= LIMIT);
    nodes.assert_documented_memory(LIMIT);
}
