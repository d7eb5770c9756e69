//! Chain replication and CRAQ under the simulator and the model checker.
use synod_chain_replication_lab::chain::{Chain, Craq};
use synod_lab_checks as checks;

mod rows;
mod settings;
mod spans;

#[test]
fn a_sweep_of_chain_holds() {
    checks::sweep_holds::<Chain>();
}

#[test]
fn the_scopes_of_chain_are_as_pinned() {
    checks::scopes_are_as_pinned::<Chain>(include_str!("../../scopes/chain.toml"));
}

#[test]
fn a_sweep_of_craq_holds() {
    checks::sweep_holds::<Craq>();
}

#[test]
fn the_scopes_of_craq_are_as_pinned() {
    checks::scopes_are_as_pinned::<Craq>(include_str!("../../scopes/craq.toml"));
}
