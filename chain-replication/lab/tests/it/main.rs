//! Chain replication and CRAQ under the simulator and the model checker.
use synod_chain_replication_lab::chain::{Chain, Craq};
use synod_lab_checks as checks;

mod span_names;
mod settings;
mod spans;

#[test]
fn a_sweep_of_chain_holds() {
    checks::sweep_holds::<Chain>();
}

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
fn stateright_finds_the_pinned_count_of_chain() {
    checks::stateright_finds_the_pinned_count::<Chain>(include_str!("../../scopes/chain.toml"));
}

#[test]
fn a_sweep_of_craq_holds() {
    checks::sweep_holds::<Craq>();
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
