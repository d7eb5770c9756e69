//! Classic bugs of Raft are found soon, and a test can choose its faults, sizes and invariants.
//!
//! `cluster(name)` is a small Raft with the planted bug of that name. `holds(cluster, n)` expects `n` seeds to pass, `fails(cluster,
//! text)` expects a report with that text within 100 seeds, and `swept(cluster, n)` returns the result of `n` seeds.
use std::collections::BTreeMap;

use synod_lab_library::Fault;

use crate::{fails, holds, swept};

#[path = "../../examples/planted_raft/raft.rs"]
mod raft;
use raft::{Raft, cluster};

#[test]
#[ignore = "slow"]
fn the_correct_raft_holds_with_any_size() {
    holds(cluster("none"), 10);
    holds(cluster("none").nodes([1, 2, 9]), 6);
    holds(cluster("none").nodes([13]), 1);
}

#[test]
#[ignore = "slow"]
fn a_lease_that_never_ends_is_found_in_100_seeds() {
    fails(cluster("endless-lease"), "Linearizability violated");
}

#[test]
#[ignore = "slow"]
fn a_forgotten_vote_is_found_and_shrunk_in_the_chosen_size() {
    let report =
        swept(cluster("vote-not-persisted").nodes([4, 5]).setting("batch_inputs", [0]), 100).unwrap_err();
    assert!(report.contains("both lead term 1") && !report.contains("in a cluster of 3"), "{report}");
}

#[test]
#[ignore = "slow"]
fn only_the_chosen_faults_strike() {
    fails(cluster("acknowledged-before-sync"), "violated");
    holds(cluster("acknowledged-before-sync").faults([Fault::Partition, Fault::Loss]), 20);
    let report = fails(cluster("log-not-compared").without_faults([Fault::Pause]), "violated");
    assert!(report.contains("fails in a timed run"), "{report}");
}

#[test]
#[ignore = "slow"]
fn an_invariant_sees_all_nodes_and_remembers_one_run() {
    let checked = |bug| {
        // For each commit index, the term of its entry and the term in which it was first seen committed.
        let mut committed = BTreeMap::new();
        cluster(bug).invariant("Leader Completeness", move |nodes: &[(u64, &Raft)]| {
            for (id, node) in nodes {
                if let Some(entry) = node.commit.checked_sub(1).and_then(|at| node.log.get(at)) {
                    committed.entry(node.commit).or_insert((entry.0, node.term));
                }
                let Some((index, (term, since))) = committed.last_key_value() else { continue };
                let has_it = node.log.get(index - 1).is_some_and(|entry| entry.0 == *term);
                assert!(
                    has_it || !crate::library::Log::leads(*node) || node.term <= *since,
                    "n{id} leads without entry {index}"
                );
            }
            Ok(())
        })
    };
    holds(checked("none"), 5);
    fails(checked("log-not-compared"), "Leader Completeness violated: n");
}

#[test]
#[ignore = "slow"]
fn the_named_voters_confirm_a_read() {
    // Synod is given a single voter, which the majority that Raft really asks need not include.
    let few = |raft: &Raft| vec![1 + raft.term % 3];
    fails(cluster("none").voters(few), "Confirmed Reads violated");
    fails(cluster("none").voters(|_: &Raft| Vec::new()), "its quorum, which has no members, had not");
    holds(cluster("none").nodes([3]).voters(|_: &Raft| vec![1, 2, 3]), 3);
}

#[test]
#[should_panic(
    expected = "the closure takes a it::classics::raft::Raft, and the cluster boots a it::logs::Paxos"
)]
fn an_invariant_must_take_the_adapter() {
    let _ = crate::logs::cluster(crate::logs::Bug::None).invariant("any", |_: &[(u64, &Raft)]| Ok(()));
}
