//! The TLA+ specs in `tla/chain-replication` hold, and allow every step of simulated runs.
//!
//! The runs must take the listed actions, because any spec accepts a run in which little happens.
use synod::{check_spec_of, validate_covering};
use synod_chain_replication_lab::chain::{Chain, Craq};

/// The tail answers updates in `Commit`. The master removes a server in `Exclude`, and the others adopt the new
/// chain in `Configure`. A read waits until the master has confirmed that the chain is current. `DiscardState`
/// begins to receive a state in pieces.
const ACTIONS: &[&str] = &[
    "Restart",
    "ClientRequest",
    "SendUpdate",
    "HandleUpdate",
    "Commit",
    "HandleAck",
    "Exclude",
    "Configure",
    "AskRead",
    "AskMaster",
    "Confirm",
    "AnswerReads",
    "DiscardState",
];

#[test]
fn the_spec_of_a_chain_holds() {
    check_spec_of::<Chain>();
}

#[test]
fn runs_of_a_chain_are_behaviours_of_the_spec() {
    validate_covering::<Chain>(0..16, ACTIONS);
}

#[test]
fn the_spec_of_craq_holds() {
    check_spec_of::<Craq>();
}

/// To read a dirty object, a server asks the tail for the committed version.
#[test]
fn runs_of_craq_are_behaviours_of_the_spec() {
    let actions = [ACTIONS, &["AskTail", "TellVersion"]].concat();
    validate_covering::<Craq>(0..16, &actions);
}
