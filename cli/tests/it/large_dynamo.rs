//! Dynamo with many servers, and with many keys.
use crate::{folder, stdout, synod};

/// A server compares its tree with one other member at a time, so a turn takes about 37 s.
#[test]
#[ignore = "slow"]
fn a_cluster_of_51_has_the_time_to_converge() {
    let output =
        synod(&folder("dynamo-51"), "run dynamo --seed 5 --nodes 51 --set load.keys=30 --files none");
    assert_eq!(output.status.code(), Some(0), "{}", stdout(&output));
}

#[cfg(feature = "spec")]
#[test]
#[ignore = "slow"]
fn the_spec_gets_the_homes_of_every_key_that_a_run_uses() {
    let dir = folder("dynamo-keys");
    synod(&dir, "run dynamo --seed 2 --ops 10 --sim-time 1s --set load.keys=10000 --out . --whole");
    let printed = stdout(&synod(&dir, "conform trace.jsonl"));
    assert!(printed.starts_with("accepted: "), "{printed}");
}
