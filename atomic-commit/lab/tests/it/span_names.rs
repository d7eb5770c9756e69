//! These tests check the span names that a run shows in Jaeger.
//!
//! Numbers are removed from the names before they are compared.
use synod_atomic_commit::{paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase};
use synod_atomic_commit_lab::atomic_commit::Commit;
use synod_lab_checks::assert_has_spans;

#[test]
#[ignore = "slow"]
fn two_phase_commit_tells_who_refused_and_who_is_in_doubt() {
    assert_has_spans::<Commit<TwoPhase>>(
        200,
        &[
            ("answers", "no: another has the lock (Prepare)"),
            ("no answer in time", "in doubt, asks how it ended"),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn three_phase_commit_tells_who_took_over() {
    assert_has_spans::<Commit<ThreePhase>>(
        200,
        &[
            ("answers", "no: another has the lock (Prepare)"),
            ("answers", "yes (PreCommit)"),
            ("no answer in time", "takes over"),
            ("takes over", "all voted yes (AskState)"),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn paxos_commit_tells_which_acceptors_took_a_vote_and_who_went_on() {
    assert_has_spans::<Commit<PaxosCommit>>(
        200,
        &[
            ("answers", "no: another has the lock (Prepare)"),
            ("yes (Prepare)", "yes (accept)"),
            ("yes (Prepare)", "no: promised a later ballot (accept)"),
            ("answers", "begins a later ballot"),
            ("begins a later ballot", "yes (promise)"),
        ],
    );
}
