//! Runs and sweeps with large values on slow links.
use crate::{folder, has, output_of, report};

const ALGORITHMS: [&str; 5] = ["raft", "multipaxos", "chain", "craq", "chain-raft"];

#[test]
fn a_value_crosses_a_slow_link_about_once() {
    let dir = folder("large-values-run");
    for algorithm in ALGORITHMS {
        let run = format!(
            "run {algorithm} --seed 1 --faults none --ops 24 --files none --set client.value_bytes=8192 \
             --set network.slow_links=400000"
        );
        let link = &report(&dir, &run)["busiest_link"];
        let [sent, delivered] =
            ["sent_bytes", "delivered_bytes"].map(|name| link[name].as_u64().expect(name));
        assert!(delivered >= 24 * 8192, "{algorithm}: {link}");
        assert!((delivered / 2..2 * delivered).contains(&sent), "{algorithm}: {link}");
    }
}

#[test]
#[ignore = "slow"]
fn some_seeds_of_a_default_sweep_have_large_values() {
    let dir = folder("large-values-sweep");
    for algorithm in ALGORITHMS {
        let tally = &report(&dir, &format!("sweep {algorithm} --seeds 8"))["tally"];
        assert!(tally["sometimes"]["large_values_on_slow_links"].as_u64() > Some(0), "{algorithm}: {tally}");
    }
}

#[test]
fn an_algorithm_that_has_not_opted_in_gets_no_such_run() {
    let dir = folder("large-values-not-promised");
    let output = output_of(&dir, "sweep basic-raft --seeds 1 --set large_values.share=100%", 3);
    has(&output, "no run has large values, because the algorithm has no");
}

#[test]
fn a_log_that_is_never_compacted_violates_bounded_memory() {
    let dir = folder("large-values-memory");
    let run = "run raft --seed 1 --faults none --ops 120 --sim-time 2s --files none --set nodes=3 \
               --set client.value_bytes=8192 --set require.max_memory=700000";
    output_of(&dir, &format!("{run} --set node.snapshot_after_bytes=65536"), 0);

    let output = output_of(&dir, &format!("{run} --set node.snapshot_after_bytes=null"), 1);
    has(&output, "Bounded Memory");
    has(&output, "bytes for a state of at most 131072");
}

#[test]
fn a_state_that_is_sent_after_each_timeout_violates_transfers_end() {
    let dir = folder("large-values-copies");
    let run = "run chain --seed 1 --faults none --ops 8 --sim-time 2s --files none --set nodes=4 \
               --set client.value_bytes=2048 --set network.slow_links=40000 --set require.max_copies=3";
    output_of(&dir, &format!("{run} --set threshold.message_bytes=8192"), 0);

    // Under this limit, the state counts as so short that the tail repeats it without asking first.
    let output = output_of(&dir, &format!("{run} --set threshold.message_bytes=100000000"), 1);
    has(&output, "has sent it the same value 4 times");
}

#[test]
fn a_burst_of_reads_follows_each_write() {
    let dir = folder("large-values-reads");
    let run = "run raft --seed 1 --faults none --ops 90 --sim-time 2s --files none \
               --set client.value_bytes=8192 --set network.slow_links=400000 --set client.read_burst=8";
    let delivered = report(&dir, run)["busiest_link"]["delivered_bytes"].as_u64().expect("a number");
    assert!((10 * 8192..20 * 8192).contains(&delivered), "{delivered}");
}
