//! Bracha's broadcast with Byzantine nodes. These tests also cover the injection of
//! Byzantine faults.
use synod_byzantine_lab::bracha::Bracha;
use synod_lab_checks as checks;
use synod_lab_core::Simulated;

#[test]
fn a_sweep_of_bracha_holds() {
    checks::sweep_holds::<Bracha>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_bracha_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Bracha>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_bracha_are_as_pinned() {
    checks::scopes_are_as_pinned::<Bracha>(include_str!("../../scopes/bracha.toml"));
}

#[test]
fn the_smallest_scope_of_bracha_holds() {
    checks::smallest_scope_holds::<Bracha>(include_str!("../../scopes/bracha.toml"));
}

/// Four nodes tolerate one Byzantine node. This sweeps four seeds with two, which equivocate through twins.
#[test]
fn one_twin_too_many_breaks_agreement() {
    let tally = checks::run_sweep::<Bracha>(4, Bracha::FAULTS, &[("nodes", "4"), ("liars.twins", "2")]).tally;
    let properties: Vec<_> = tally.violated.iter().map(|violated| &*violated.violation.property).collect();
    assert!(
        !properties.is_empty() && properties.iter().all(|property| *property == "Agreement"),
        "{properties:?}"
    );
}
