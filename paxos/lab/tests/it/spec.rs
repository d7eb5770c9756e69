//! The TLA+ specs in `tla/paxos` hold, and allow every step of simulated runs.
//!
//! The runs must take the listed actions, because any spec accepts a run in which little happens.
use synod::{check_spec_of, validate_covering};
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};

#[test]
fn the_spec_of_paxos_holds() {
    check_spec_of::<Paxos>();
}

#[test]
fn runs_of_paxos_are_behaviours_of_the_spec() {
    let actions = ["Restart", "Phase1a", "Phase1b", "Phase2a", "Phase2b"];
    validate_covering::<Paxos>(0..12, &actions);
}

#[test]
fn the_spec_of_multi_paxos_holds() {
    check_spec_of::<MultiPaxos>();
}

/// Seed 2 chooses more than a thousand slots in one step, to complete a reconfiguration.
#[test]
fn runs_of_multi_paxos_are_behaviours_of_the_spec() {
    let actions = [
        "Restart",
        "Prepare",
        "Promise",
        "HandlePromise",
        "BecomeLeader",
        "Propose",
        "Choose",
        "Learn",
        "AnswerReads",
    ];
    validate_covering::<MultiPaxos>(0..6, &actions);
}
