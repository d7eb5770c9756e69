//! Tests the harness for existing libraries: it finds the classic bugs of Raft, with the faults, sizes and
//! invariants that a test chooses.
use std::collections::BTreeMap;

use insta::assert_snapshot;
use synod_lab_library::Fault;

use crate::{assert_seeds_pass, assert_violates, failure_report, headline, sweep_seeds};

#[path = "../../examples/planted_raft/raft.rs"]
mod raft;
use raft::{Raft, cluster};

#[test]
#[ignore = "slow"]
fn the_correct_raft_holds_with_any_size() {
    assert_seeds_pass(cluster("none"), 10);
    assert_seeds_pass(cluster("none").nodes([1, 2, 9]), 6);
    assert_seeds_pass(cluster("none").nodes([13]), 1);
}

#[test]
#[ignore = "slow"]
fn a_lease_that_never_ends_is_found_in_100_seeds() {
    assert_violates(cluster("endless-lease"), "Linearizability");
}

#[test]
#[ignore = "slow"]
fn a_forgotten_vote_is_found_and_shrunk_in_the_chosen_size() {
    // With `batch_inputs` at 0, the library hands over its writes and messages after each input.
    let report = sweep_seeds(cluster("vote-not-persisted").nodes([4, 5]).setting("batch_inputs", [0]), 100)
        .unwrap_err();
    assert_snapshot!(headline(&report), @"✗ seed 3: Election Safety violated: n4 and n1 both lead term 1");
    assert!(!report.contains("in a cluster of 3"), "{report}");
}

#[test]
#[ignore = "slow"]
fn only_the_chosen_faults_are_injected() {
    assert_snapshot!(headline(&failure_report(cluster("acknowledged-before-sync"))), @"✗ seed 1: Agreement violated: up to entry 14, n2 has executed different calls than n1 did");
    assert_seeds_pass(cluster("acknowledged-before-sync").faults([Fault::Partition, Fault::Loss]), 20);
    let report = failure_report(cluster("log-not-compared").without_faults([Fault::Pause]));
    assert_snapshot!(headline(&report), @"✗ seed 3: Agreement violated: up to entry 4, n4 has executed different calls than n2 did");
    let timed = report.lines().find(|line| line.contains("timed")).expect("it needs timing");
    assert_snapshot!(timed.split(',').next().expect("it has a first part").trim(), @"fails in a timed run of 4 nodes");
}

#[test]
#[ignore = "slow"]
fn an_invariant_sees_all_nodes_and_remembers_one_run() {
    let with_invariant = |bug| {
        // For each commit index, the term of its entry and the term in which it was first seen committed.
        let mut committed = BTreeMap::new();
        cluster(bug).invariant("Leader Completeness", move |nodes: &[(u64, &Raft)]| {
            for (id, node) in nodes {
                if let Some((entry_term, _)) = node.commit.checked_sub(1).and_then(|at| node.log.get(at)) {
                    committed.entry(node.commit).or_insert((*entry_term, node.term));
                }
                let Some((index, (term, committed_in_term))) = committed.last_key_value() else { continue };
                let has_committed_entry =
                    node.log.get(index - 1).is_some_and(|(entry_term, _)| entry_term == term);
                assert!(
                    has_committed_entry
                        || !crate::library::Log::leads(*node)
                        || node.term <= *committed_in_term,
                    "n{id} leads without entry {index}"
                );
            }
            Ok(())
        })
    };
    assert_seeds_pass(with_invariant("none"), 5);
    assert_snapshot!(headline(&failure_report(with_invariant("log-not-compared"))), @"✗ seed 0: Leader Completeness violated: n1 leads without entry 1 (core/lab/library/tests/it/classics.rs:[line])");
}

#[test]
#[ignore = "slow"]
fn the_named_voters_confirm_a_read() {
    // The correct Raft fails with a single voter, because the majority that it really asks need not include
    // that node.
    let single_voter = |raft: &Raft| vec![1 + raft.term % 3];
    assert_violates(cluster("none").voters(single_voter), "Confirmed Reads");
    assert_snapshot!(headline(&failure_report(cluster("none").voters(|_: &Raft| Vec::new()))), @"✗ seed 0: Confirmed Reads violated: n5 answered read 3 of c2, and its quorum, which has no members, had not confirmed it; a read needs a round trip to a quorum after it begins");
    assert_seeds_pass(cluster("none").nodes([3]).voters(|_: &Raft| vec![1, 2, 3]), 3);
}

#[test]
#[should_panic(
    expected = "the closure takes a it::classics::raft::Raft, and the cluster boots a it::logs::Paxos"
)]
fn an_invariant_for_another_node_type_is_refused() {
    let _ = crate::logs::cluster(crate::logs::Bug::None).invariant("any", |_: &[(u64, &Raft)]| Ok(()));
}
