//! A sweep of a replicated data type finds acknowledged edits that were lost, even if all replicas agree.
//!
//! The fixture is `GrowOnlyCounter`, with two planted bugs. On each tick it sends a random peer all its pairs
//! of key and count, 8 bytes a number. The check for lost edits needs the version vector from
//! `DataType::version`, which the setting `version` can switch off.
use std::collections::BTreeMap;

use insta::assert_snapshot;
use synod_lab_library::{Boot, Cluster, DataType, Io, Library};
use synod_tests_child::{Program, lines_labelled};

use crate::{assert_seeds_pass, failure_report, headline, replicas::decode_u64, sweep_seeds};

const ON: u64 = 1;
const OFF: u64 = 0;

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    NeverSyncs,
    MergeClearsCounts,
}

/// A grow-only counter with an entry for each incarnation (`life`) of each node.
struct GrowOnlyCounter {
    counts: BTreeMap<u64, u64>,
    /// The node's id, peers, disk and settings.
    boot: Boot,
    bug: Bug,
}

fn counter_cluster(bug: Bug) -> Cluster {
    let boot = move |boot: &Boot| GrowOnlyCounter {
        counts: boot.disk.saved().unwrap_or_default(),
        boot: boot.clone(),
        bug,
    };
    Cluster::data_type("counts", boot).setting("version", [ON])
}

impl Library for GrowOnlyCounter {
    fn receive(&mut self, _: u64, message: &[u8], _: &mut Io) {
        for pair in message.chunks(16) {
            let count = self.counts.entry(decode_u64(pair)).or_default();
            *count = decode_u64(&pair[8..]).max(*count);
        }
        if self.bug == Bug::MergeClearsCounts {
            self.counts.clear();
        }
    }

    fn tick(&mut self, io: &mut Io) {
        let numbers = self.counts.iter().flat_map(|(incarnation, count)| [*incarnation, *count]);
        let peers = self.boot.peers();
        let peer = peers[io.random() as usize % peers.len()];
        io.send(peer, "Counts", numbers.flat_map(u64::to_le_bytes).collect::<Vec<_>>());
    }
}

impl DataType for GrowOnlyCounter {
    fn edit(&mut self, _: u64, _: &mut Io) {
        let unique_incarnation = self.boot.life * self.boot.nodes + self.boot.id;
        *self.counts.entry(unique_incarnation).or_default() += 1;
        self.boot.disk.save(&self.counts);
        if self.bug != Bug::NeverSyncs {
            self.boot.disk.sync();
        }
    }

    fn value(&self) -> String {
        self.counts.values().sum::<u64>().to_string()
    }

    fn version(&self) -> BTreeMap<u64, u64> {
        if self.boot.is_on("version") { self.counts.clone() } else { BTreeMap::new() }
    }
}

#[test]
fn synced_edits_survive() {
    let seeds = 10;
    assert_seeds_pass(counter_cluster(Bug::None), seeds);
}

#[test]
#[ignore = "slow"]
fn edits_that_are_never_synced_or_that_a_merge_wipes_are_lost() {
    assert_snapshot!(headline(&failure_report(counter_cluster(Bug::NeverSyncs))), @"✗ seed 0: Convergence after the heal violated: 20s after all were healed, n1 lacks an edit that n1 acknowledged: the edit raised counter 1 to 1, and n1 has 0");
    assert_snapshot!(headline(&failure_report(counter_cluster(Bug::MergeClearsCounts))), @"✗ seed 0: Convergence after the heal violated: 20s after all were healed, n1 lacks an edit that n1 acknowledged: the edit raised counter 1 to 1, and n1 has 0");
}

#[test]
fn without_a_version_a_sweep_is_inconclusive_unless_edits_may_be_lost() {
    let (cluster, seeds) = (counter_cluster(Bug::MergeClearsCounts).setting("version", [OFF]), 2);
    let report = sweep_seeds(cluster.clone(), seeds).expect_err("lost edits would pass");
    assert!(report.contains("inconclusive") && report.contains("`DataType::version`"), "{report}");
    assert_seeds_pass(cluster.may_lose_edits(), seeds);
}

/// A sweep writes its notes directly to stderr, past the test harness's capture. This test therefore runs
/// others in child processes.
#[test]
#[ignore = "slow"]
fn a_sweep_notes_what_it_has_not_checked() {
    let stderr_of_test = |test: &str| {
        let output = Program::test(test).output();
        assert!(String::from_utf8_lossy(&output.stdout).contains("1 passed"), "{output:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    assert_eq!(lines_labelled(&stderr_of_test("edits::synced_edits_survive"), "note:"), "");
    let notes = stderr_of_test("services::a_service_is_checked_against_its_model");
    assert!(!notes.contains("warning"), "{notes}");
    assert_snapshot!(lines_labelled(&notes, "note:"), @"note: services-a_service_is_checked_against_its_model: not checked: Election Safety (needs `leads`, `term`)");
}
