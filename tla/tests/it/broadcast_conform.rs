//! Trace validation of broadcast: the TLA+ spec accepts the traces of simulated runs under faults, and
//! rejects corrupted traces.
//!
//! The required actions must occur in the traces, because any spec accepts a run in which little happens.
use synod_broadcast::{Config, Guarantee};
use synod_lab::{Algorithm, broadcast::Broadcast};
use synod_simulator::Fault;

use crate::conform::{
    Corruptions, Runs, assert_corruptions_rejected, assert_runs_conform_with_config, duplicate_next_action,
};

/// Each of three runs has faults for up to 60 client calls, and its trace is cut off after 300 events.
const RUNS: Runs =
    Runs { seeds: 3, cluster_sizes: &[3, 5], operations: 60, faults: &Fault::DEFAULT, max_events: 300 };

#[test]
#[ignore = "slow"]
fn runs_under_all_faults_are_behaviours_of_the_spec() {
    let required_actions = ["Restart", "Send", "Deliver", "PassOn"];
    assert_runs_conform_with_config::<Broadcast>(&RUNS, Broadcast::config, &required_actions);
    for guarantee in [Guarantee::BestEffort, Guarantee::Reliable, Guarantee::Fifo] {
        let config = |nodes| Config { guarantee, ..Broadcast::config(nodes) };
        let required_actions = ["Send", "Deliver"];
        assert_runs_conform_with_config::<Broadcast>(&Runs { seeds: 1, ..RUNS }, config, &required_actions);
    }
}

#[test]
#[ignore = "slow"]
fn corrupted_traces_are_rejected() {
    let runs = Runs { cluster_sizes: &[3], faults: &[Fault::Loss, Fault::Crash], ..RUNS };
    assert_corruptions_rejected::<Broadcast>(&runs, &CORRUPTIONS);
}

const CORRUPTIONS: Corruptions = Corruptions {
    // Later events depend on these actions, so a trace that lacks one must be rejected.
    actions_to_drop: &["Send", "Deliver"],
    // With an empty list, no corruption moves the receipt of a message before the action that sent it.
    message_sending_actions: &[],
    // The closure repeats the first `Deliver` at or after the index `start`, and returns `None` if there is
    // none.
    custom: &[("delivered twice", |events, start| duplicate_next_action(events, start, "Deliver"))],
};
