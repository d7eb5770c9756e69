//! The figures of `subjects/snapshot/README.md` keep their shape: a slow mapper makes aligned barriers block, and
//! unaligned ones store.
use std::{cell::RefCell, time::Duration};

use synod_lab_checks::config;
use synod_lab_core::{Algorithm, RunDefaults, Simulated, simulation, summary::SummaryCollector};
use synod_snapshot_lab::stream::Stream;

/// Returns the means of a checkpoint when each mapper gets about 50 entries a second: how long it takes and
/// blocks, and what it stores.
fn cost(barriers: &str, skew_ms: u64) -> [f64; 3] {
    let size = RunDefaults {
        clients: 8,
        operations: 480,
        sim_time: Duration::from_secs(6),
        ..RunDefaults::default()
    };
    let mut node = Stream::config(size.nodes);
    node.barriers = serde_json::from_value(barriers.into()).expect("there are such barriers");
    node.skew = Duration::from_millis(skew_ms);
    let collector = RefCell::new(SummaryCollector::new(Stream::summary(), false));
    let run = simulation::<Stream>(&config::<Stream>(1, &size, &[]), node, &collector)
        .expect("the knobs make sense");
    assert_eq!(run.run().violation, None);
    let summary = collector.into_inner().algorithm.summary();
    ["mean_ms", "mean_blocked_ms", "mean_stored"]
        .map(|mean| summary["checkpoints"][mean].as_f64().expect("a number"))
}

#[test]
fn aligned_barriers_block_for_longer_as_the_skew_grows_and_store_nothing() {
    let [[_, blocked_without_skew, stored], [took, blocked_with_skew, still_stored]] =
        [0, 25].map(|skew| cost("aligned", skew));
    assert!(
        blocked_without_skew < 5.0 && blocked_with_skew > 200.0 && took > blocked_with_skew,
        "{blocked_without_skew} {blocked_with_skew} {took}"
    );
    assert_eq!([stored, still_stored], [0.0; 2]);
}

#[test]
fn unaligned_barriers_store_more_as_the_skew_grows_and_take_no_longer() {
    let [[took_without_skew, _, few], [took, blocked, many]] = [0, 25].map(|skew| cost("unaligned", skew));
    assert!(
        few < 1.0 && many > 10.0 && took < took_without_skew + 2.0,
        "{few} {many} {took_without_skew} {took}"
    );
    assert_eq!(blocked, 0.0);
}
