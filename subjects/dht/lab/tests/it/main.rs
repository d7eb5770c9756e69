//! Chord under the simulator and the model checker.
use insta::assert_snapshot;
use synod_dht::watch;
use synod_dht_lab::chord::Chord;
use synod_lab_checks as checks;
use synod_lab_core::{
    Fault, Simulated,
    draw::{Overrides, draw},
    scenario,
};
use synod_simulator::CONVERGENCE;

#[test]
fn a_sweep_of_chord_holds() {
    checks::sweep_holds::<Chord>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_chord_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Chord>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_chord_are_as_pinned() {
    checks::scopes_are_as_pinned::<Chord>(include_str!("../../scopes/chord.toml"));
}

#[test]
fn the_smallest_scope_of_chord_holds() {
    checks::smallest_scope_holds::<Chord>(include_str!("../../scopes/chord.toml"));
}

/// The clients' history stays linearizable, although the ring is split permanently.
#[test]
fn after_a_partition_two_rings_never_merge() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../scenarios/two-rings.toml");
    let text = std::fs::read_to_string(file).expect("the scenario is there");
    let two_rings = scenario::<Chord>(&text).expect("it is a scenario");
    let config = checks::config::<Chord>(1, &checks::run_size(5, 200, 8), &[]).with_scenario(two_rings);
    let mut outcome = checks::run::<Chord>(&config, &mut Chord::invariants());
    let violation = outcome.violation.take().expect("the rings stay apart");
    assert_eq!(violation.property, CONVERGENCE);
    assert_snapshot!(violation.message(), @"20s after all were healed, the members form 2 rings: [n1 n2] and [n3 n5 n4]");
    assert_eq!(checks::failure_of::<Chord>(&outcome), None);
}

#[test]
fn the_store_stays_linearizable_when_the_ring_takes_live_members_for_dead() {
    let faults =
        [Fault::Loss, Fault::Duplication, Fault::Delay, Fault::Partition, Fault::Crash, Fault::Pause];
    for seed in 0..6 {
        let config = checks::config::<Chord>(seed, &checks::run_size(7, 200, 8), &faults);
        let mut outcome = checks::run::<Chord>(&config, &mut ());
        outcome.violation.take_if(|violation| violation.property == CONVERGENCE);
        assert_eq!(checks::failure_of::<Chord>(&outcome), None, "seed {seed}");
    }
}

/// The ring's invariants do not cover this, but `synod torture` and real machines do it.
#[test]
fn the_ring_becomes_ideal_again_after_crashes_of_the_base() {
    for seed in 0..checks::seeds().unwrap_or(6) {
        let mut config =
            draw(&const { checks::without_reports::<Chord>() }, seed, Chord::FAULTS, &Overrides::default());
        config.tolerance.spared.clear();
        let outcome = checks::run::<Chord>(&config, &mut Chord::invariants());
        assert_eq!(checks::failure_of::<Chord>(&outcome), None, "seed {seed}");
    }
}

#[test]
fn late_messages_break_the_assumption_of_the_ring() {
    let violated = checks::run_sweep::<Chord>(10, &[Fault::Delay], &[]).tally.violated;
    assert!(format!("{violated:?}").contains(watch::SILENCE), "{violated:?}");
}
