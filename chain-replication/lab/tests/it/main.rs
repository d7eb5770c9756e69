//! Chain replication and CRAQ under the simulator and the model checker.
use synod_chain_replication_lab::chain::{Chain, Craq};
use synod_lab_checks as checks;

mod faults;
mod stateright;
mod spec;
mod traces;

mod span_names;
mod settings;
mod spans;

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_chain_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Chain>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_chain_are_as_pinned() {
    checks::scopes_are_as_pinned::<Chain>(include_str!("../../scopes/chain.toml"));
}

#[test]
fn the_smallest_scope_of_chain_holds() {
    checks::smallest_scope_holds::<Chain>(include_str!("../../scopes/chain.toml"));
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_craq_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Craq>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_craq_are_as_pinned() {
    checks::scopes_are_as_pinned::<Craq>(include_str!("../../scopes/craq.toml"));
}

#[test]
fn the_smallest_scope_of_craq_holds() {
    checks::smallest_scope_holds::<Craq>(include_str!("../../scopes/craq.toml"));
}

#[test]
#[ignore = "slow"]
fn the_spec_accepts_rare_runs() {
    let master_confirms_a_server_that_lost_its_disk = 240;
    let read_returns_to_a_former_tail = 357;
    let later_state_replaces_the_pieces = 1_277;
    for seed in [
        master_confirms_a_server_that_lost_its_disk,
        read_returns_to_a_former_tail,
        later_state_replaces_the_pieces,
    ] {
        synod::validate::<Chain>(seed..seed + 1);
    }
}
