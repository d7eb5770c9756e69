//! What goes beyond Figure 2, as `docs/raft.md` has users ask for it.
use crate::{folder, stderr, stdout, synod};

const LEASE_HUNT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/lease-hunt.toml");

#[test]
fn leases_are_safe_within_their_bound_on_drift_and_caught_beyond_it() {
    let here = folder("raft-leases");
    let sweep = |set: &str| synod(&here, &format!("sweep raft --scenario {LEASE_HUNT} {set}"));

    let within = sweep("--seeds 0..40 --set node.heartbeat_interval=15ms --set node.lease_drift_ppm=500000");
    assert_eq!(within.status.code(), Some(0), "{}{}", stdout(&within), stderr(&within));

    let beyond = sweep("--set node.lease_drift_ppm=1000");
    assert_eq!(beyond.status.code(), Some(1), "{}{}", stdout(&beyond), stderr(&beyond));
    assert!(stdout(&beyond).contains("inearizab"), "{}", stdout(&beyond));
}
