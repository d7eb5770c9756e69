//! PBFT in the simulator and the model checker.
use synod_byzantine_lab::pbft::Pbft;
use synod_lab_checks as checks;
use synod_lab_core::Simulated;

#[test]
fn a_sweep_of_pbft_holds() {
    checks::sweep_holds::<Pbft>();
}

#[test]
#[ignore = "slow"]
fn a_long_sweep_of_pbft_reaches_every_goal() {
    checks::sweep_reaches_every_goal::<Pbft>();
}

#[test]
#[ignore = "slow"]
fn the_scopes_of_pbft_are_as_pinned() {
    checks::scopes_are_as_pinned::<Pbft>(include_str!("../../scopes/pbft.toml"));
}

#[test]
fn the_smallest_scope_of_pbft_holds() {
    checks::smallest_scope_holds::<Pbft>(include_str!("../../scopes/pbft.toml"));
}

/// Four replicas and the gateway tolerate one Byzantine replica. In these five seeds, two equivocate by
/// running as two copies (twins).
#[test]
fn one_liar_too_many_breaks_pbft() {
    let tally = checks::run_sweep::<Pbft>(5, Pbft::FAULTS, &[("nodes", "5"), ("liars.twins", "2")]).tally;
    assert!(!tally.violated.is_empty());
}

/// Checks the Jaeger spans of runs with 30 calls. Each pair names a span and a child that must appear below
/// it. Numbers are stripped from the names, which leaves the gaps.
#[test]
#[ignore = "slow"]
fn a_view_change_reads_like_an_election_and_a_call_like_its_three_phases() {
    let rows = [
        ("view : n leads after n", "view : won,  of  votes"),
        ("view : won,  of  votes", "yes (view change)"),
        ("view : n leads after n", "new view"),
        ("new view", "yes (new view)"),
        ("pre-prepare", "yes (pre-prepare)"),
        ("prepare:  of  votes", "yes (prepare)"),
        ("answers", "commit:  of  votes"),
        ("commit:  of  votes", "no vote in time (commit)"),
    ];
    checks::assert_has_spans::<Pbft>(30, &rows);
}

#[test]
#[ignore = "slow"]
fn the_view_changes_in_the_traces_are_those_of_the_run() {
    checks::traces_match_the_run::<Pbft>(12, 40, |step| {
        let mut voters = Vec::new();
        for effect in step.what.effects() {
            if let synod_protocol::Effect::Persist(synod_byzantine::pbft::Record::Entered(new_view)) = effect
            {
                voters.extend(new_view.body.view_changes.iter().map(|change| change.signer));
            }
        }
        voters
    });
}
