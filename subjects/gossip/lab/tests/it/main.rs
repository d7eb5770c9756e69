//! Rumours and SWIM under the simulator and the model checker.
use synod_gossip_lab::{rumour::Rumour, swim::Swim};
use synod_lab_checks as checks;
use synod_lab_core::Fault;

mod figures;

#[test]
fn a_sweep_of_rumours_holds() {
    checks::sweep_holds::<Rumour>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_rumours_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Rumour>();
}

#[test]
fn a_sweep_of_swim_holds() {
    checks::sweep_holds::<Swim>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_swim_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Swim>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_rumours_are_as_pinned() {
    checks::scopes_are_as_pinned::<Rumour>(include_str!("../../scopes/rumour.toml"));
}

#[test]
fn the_smallest_scope_of_rumours_holds() {
    checks::smallest_scope_holds::<Rumour>(include_str!("../../scopes/rumour.toml"));
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_swim_are_as_pinned() {
    checks::scopes_are_as_pinned::<Swim>(include_str!("../../scopes/swim.toml"));
}

#[test]
fn the_smallest_scope_of_swim_holds() {
    checks::smallest_scope_holds::<Swim>(include_str!("../../scopes/swim.toml"));
}

#[test]
fn only_a_run_with_a_crash_checks_the_bound_on_detection() {
    let checked = |faults| {
        let coverage = checks::run_sweep::<Swim>(5, faults, &[]).coverage;
        coverage.iter().any(|it| it.property == "Bounded Detection" && it.holds > 0)
    };
    assert!(checked(&Fault::DEFAULT) && !checked(&[Fault::Loss]));
}
