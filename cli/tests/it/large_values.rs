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
