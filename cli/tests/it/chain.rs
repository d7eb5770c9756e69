//! The summary of `synod run chain`, and `chain-raft` as an algorithm like any other.
use crate::{folder, has, has_all, prints};

/// Each position of a chain fails once, and the failed server rejoins as the new tail.
#[test]
fn every_place_of_a_chain_is_lost_and_made_up_for() {
    let dir = folder("chain-places");
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/chain-places.toml");
    let run =
        format!("run chain --nodes 5 --seed 1 --ops 600 --sim-time 20s --scenario {scenario} --files none");
    let text = prints(&dir, &run, 0);
    has_all(&text, &["epoch 2 is n2 → n3 → n4", "lets n1 join", "hands over to n1", "it has a new tail"]);
}

/// A master that leads is lost or cut off, again and again.
#[test]
#[ignore = "slow"]
fn a_chain_lives_on_under_masters_that_come_and_go() {
    let dir = folder("chain-masters");
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/chain-masters.toml");
    let run = format!(
        "run chain-raft --nodes 7 --seed 1 --ops 600 --sim-time 20s --scenario {scenario} --verbose --files none"
    );
    let text = prints(&dir, &run, 0);
    assert!(text.matches("leads the masters").count() >= 3, "masters come and go:\n{text}");
    has(&text, "considers servers dead");
}
