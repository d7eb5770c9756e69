//! The summary traces of a Raft run show its elections.
use synod_lab_checks::{run_size, spans, traces_match_the_run, votes_in_notes};
use synod_lab_core::Fault;
use synod_protocol::StepKind;
use synod_raft::RoleName;
use synod_raft_lab::raft::Raft;

#[test]
fn a_change_of_leader_reads_from_the_fault_to_the_first_commit() {
    let (spans, _) = spans::<Raft>(3, &run_size(5, 300, 10), &Fault::DEFAULT);
    let milestones =
        ["last contact with n", "election timeout", "term ", "yes, its own (vote)", "first commit"];

    let mut complete = 0;
    for trace in spans.traces.iter().filter(|trace| trace.leads_at().is_some()) {
        let mut rest = trace.spans.iter();
        let is_in_order = milestones.iter().all(|start| rest.any(|span| span.name.starts_with(start)));
        complete +=
            usize::from(is_in_order && trace.spans.iter().any(|span| span.name.starts_with("fault: ")));
    }
    assert!(complete > 0);
}

#[test]
#[ignore = "slow"]
fn the_elections_in_the_traces_are_those_of_the_run() {
    // A server also reports the votes that arrive after it has given up.
    traces_match_the_run::<Raft>(20, 30, |step| match &step.what {
        StepKind::Handled { view, .. } if view.role != RoleName::Follower => votes_in_notes::<Raft>(step),
        _ => Vec::new(),
    });
}
