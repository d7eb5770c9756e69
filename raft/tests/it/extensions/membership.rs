//! Joint consensus, learners, and servers that leave (§6, dissertation §4).
use synod_raft::{Body, Denial, Index, Payload, RoleName, Term, Timer};

use super::servers::*;
use crate::cluster::{n, put};

/// The members that the entries of the server's log name.
fn changes(cluster: &Servers, id: u32) -> Vec<String> {
    let changes = cluster.node(id).log().iter().filter_map(|(_, entry)| match &entry.payload {
        Payload::Members(members) => Some(members.to_string()),
        _ => None,
    });
    changes.collect()
}

const BOTH_STEPS: [&str; 2] = ["n1 n2 n3 → n1 n4 n5", "n1 n4 n5"];

/// n1 has just appended the first of `BOTH_STEPS`, for call 1 of client 9.
fn joint() -> Servers {
    let mut cluster = with_leader(3, defaults);
    cluster.call(1, 9, 1, members(&[1, 4, 5], &[]));
    cluster.deliver_until(|cluster| cluster.node(1).members().is_joint());
    cluster
}

#[test]
fn a_change_takes_two_entries_and_then_needs_no_old_server() {
    let mut cluster = with_leader(3, defaults);
    cluster.check(1, members(&[1, 4, 5], &[]), CHANGED);
    assert_eq!(changes(&cluster, 4), BOTH_STEPS);
    for id in 1..=3 {
        cluster.crash(id);
    }
    cluster.elect(4);
    cluster.write(4, 1);
}

#[test]
fn joint_consensus_commits_and_reads_only_with_both_majorities() {
    for absent in [[2, 3], [4, 5]] {
        let mut cluster = joint();
        for id in absent {
            cluster.isolate(id);
        }
        let read = cluster.read(1);
        cluster.settle(1);
        assert_eq!(cluster.node(1).commit_index(), Index(1));
        cluster.assert_responses(read, &[]);
        cluster.heal();
        cluster.settle(1);
        assert_eq!((cluster.node(1).commit_index(), cluster.answers_to(read).len()), (Index(3), 1));
    }
}

/// n4 and n5 have to vote although their logs do not say yet that they are voters.
#[test]
fn joint_consensus_elects_only_with_both_majorities_after_a_restart_too() {
    for (absent, leader) in [([2, 3], None), ([4, 5], None), ([3, 5], Some(1))] {
        let mut cluster = joint();
        cluster.network.clear();
        cluster.reboot(1);
        for id in absent {
            cluster.isolate(id);
        }
        cluster.elect(1);
        assert_eq!(cluster.leader(), leader, "without {absent:?}");
    }
}

/// etcd 12582 left joint consensus more than once.
#[test]
fn the_next_leader_finishes_the_change_once() {
    let mut cluster = joint();
    cluster.deliver_link(1, 4);
    cluster.network.clear();
    cluster.crash(1);
    cluster.elect(4);
    let again = cluster.call(4, 9, 1, members(&[1, 4, 5], &[]));
    cluster.settle(4);
    cluster.assert_responses(again, &[CHANGED]);
    assert_eq!(changes(&cluster, 5), BOTH_STEPS);
}

#[test]
fn members_that_are_cut_from_the_log_count_no_more() {
    let mut cluster = joint();
    cluster.isolate(1);
    cluster.elect(2);
    cluster.heal();
    cluster.settle(2);
    assert_eq!(cluster.node(1).members().to_string(), "n1 n2 n3");
    assert_eq!(cluster.answers[0].1, TRY_AGAIN);
}

#[test]
fn a_snapshot_keeps_both_halves_of_joint_consensus() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.write(1, 1);
    cluster.crash(3);
    cluster.ask(1, members(&[1, 4, 5], &[]));
    cluster.deliver_until(|cluster| cluster.node(1).commit_index() == Index(3));
    cluster.fire(1, Timer::Snapshot);
    cluster.restart(3);
    cluster.hand(1, 3, 1, Body::InstallSnapshot(cluster.snapshot_of(1)));
    assert_eq!(cluster.node(3).members().to_string(), BOTH_STEPS[0]);
    cluster.reboot(3);
    assert_eq!(cluster.node(3).members().to_string(), BOTH_STEPS[0]);
}

/// This rule is the published fix of the single-server change (raft-dev, 2015).
#[test]
fn a_leader_changes_nothing_before_it_has_committed_in_its_term() {
    let mut cluster = booted(3, defaults);
    cluster.fire(1, Timer::Election);
    cluster.deliver_but("AppendEntries");
    assert_eq!(cluster.leader(), Some(1));
    cluster.check(1, members(&[1, 2], &[]), TRY_AGAIN);
    cluster.check(1, members(&[1, 2], &[]), CHANGED);
}

#[test]
fn a_new_voter_that_does_not_catch_up_stops_no_write_and_is_given_up() {
    let mut cluster = with_leader(1, defaults);
    cluster.crash(2);
    let change = cluster.ask(1, members(&[1, 2], &[]));
    cluster.write(1, 1);
    cluster.fire(1, Timer::CatchUp);
    cluster.assert_responses(change, &[denied(Denial::NotCaughtUp(n(2)))]);
    cluster.fire(1, Timer::Heartbeat);
    assert_eq!(cluster.kinds_on_the_way(), []);
    cluster.check(1, members(&[1, 3], &[]), CHANGED);
}

#[test]
fn a_new_voter_that_is_an_election_timeout_behind_has_not_caught_up() {
    let mut cluster = with_leader(1, defaults);
    cluster.ask(1, members(&[1, 2], &[]));
    cluster.deliver_until(|cluster| cluster.terms(2) == [1]);
    let late = cluster.hold_back(2, 1);
    cluster.write(1, 1);
    cluster.fire(1, Timer::CheckQuorum);
    cluster.0.hand(2, 1, late);
    assert_eq!(changes(&cluster, 1).len(), 0);
    cluster.deliver();
    assert_eq!(changes(&cluster, 1).len(), 2);
}

/// In an idle cluster, a learner that is down still has the whole log.
#[test]
fn a_learner_that_is_down_has_not_caught_up() {
    for checks in [0, 3] {
        let mut cluster = with_leader(3, defaults);
        cluster.check(1, members(&[1, 2, 3], &[4, 5]), CHANGED);
        for id in [4, 5] {
            cluster.crash(id);
        }
        for _ in 0..checks {
            cluster.settle(1);
            cluster.fire(1, Timer::CheckQuorum);
        }
        let change = cluster.ask(1, members(&[1, 4, 5], &[]));
        cluster.write(1, 1);
        cluster.fire(1, Timer::CatchUp);
        cluster.assert_responses(change, &[denied(Denial::NotCaughtUp(n(4)))]);
    }
}

/// n4 and n5 are still learners, or have been removed. Their last replies arrive after the request.
#[test]
fn a_late_reply_does_not_promote_a_server_that_is_down() {
    for learners in [&[4, 5][..], &[]] {
        let mut cluster = with_leader(3, defaults);
        cluster.check(1, members(&[1, 2, 3], &[4, 5]), CHANGED);
        cluster.ask(1, members(&[1, 2, 3], learners));
        cluster.fire(1, Timer::Heartbeat);
        cluster.deliver_if(|envelope| envelope.from.0 < 4);
        let late = std::mem::take(&mut cluster.network);

        for id in [4, 5] {
            cluster.crash(id);
        }
        let change = cluster.ask(1, members(&[1, 4, 5], &[]));
        for reply in late {
            cluster.0.hand(reply.from.0, 1, reply.message);
        }
        cluster.deliver();
        cluster.fire(1, Timer::CatchUp);
        cluster.assert_responses(change, &[denied(Denial::NotCaughtUp(n(4)))]);
    }
}

/// The entry that the learner had to store has members, and only one such entry may be uncommitted.
#[test]
fn a_change_waits_for_the_entry_of_a_promotion_that_was_denied() {
    let mut cluster = with_leader(3, defaults);
    cluster.check(1, members(&[1, 2, 3], &[4]), CHANGED);
    cluster.ask(1, members(&[1, 2, 3, 4], &[]));
    cluster.fire(1, Timer::CatchUp);
    cluster.check(1, members(&[1, 2, 3, 4], &[]), denied(Denial::ChangeUnderWay));
    cluster.check(1, members(&[1, 2, 3, 4], &[]), CHANGED);
}

/// n3 knows that C_old,new is committed, so it appends two entries in the step in which it wins by false
/// votes.
#[test]
#[should_panic(expected = "n3 was elected in term 2 without entry 3, which a quorum stored in term 1")]
fn the_watch_checks_a_new_leader_that_appends_c_new_at_once() {
    let mut cluster = with_leader(4, defaults);
    cluster.ask(1, members(&[1, 2, 3], &[]));
    cluster.deliver_until(|cluster| cluster.terms(1).len() == 3);
    cluster.deliver_link(1, 2);
    cluster.hand(1, 3, 1, Body::Heartbeat { committed: last(1, 2), round: 0 });
    cluster.hand(1, 3, 1, Body::TimeoutNow);
    for voter in [2, 4] {
        cluster.hand(voter, 3, 2, Body::RequestVoteReply { granted: true });
    }
}

#[test]
fn a_learner_that_answers_becomes_a_voter_without_waiting_for_a_timer() {
    for mut cluster in [with_leader(3, defaults), with_leader(3, |settings| settings.send_early = false)] {
        cluster.check(1, members(&[1, 2, 3], &[4, 5]), CHANGED);
        cluster.check(1, members(&[1, 4, 5], &[]), CHANGED);
    }
}

#[test]
fn a_learner_gets_the_log_and_is_in_no_quorum() {
    let mut cluster = with_leader(2, defaults);
    cluster.check(1, members(&[1, 2], &[3, 4]), CHANGED);
    cluster.crash(2);
    let calls = [cluster.ask(1, put(0, 1)), cluster.read(1)];
    for _ in 0..2 {
        cluster.settle(1);
        for call in calls {
            cluster.assert_responses(call, &[]);
        }
        cluster.fire(1, Timer::CheckQuorum);
    }
    assert_eq!((cluster.terms(3), cluster.leader()), (vec![1, 1, 1], None));
}

/// hashicorp/raft 398.
#[test]
fn removed_servers_learners_and_spares_never_stand_for_election() {
    let mut cluster = with_leader(3, defaults);
    cluster.check(1, members(&[1, 2], &[4]), CHANGED);
    for id in [3, 4, 5] {
        cluster.elect(id);
        cluster.hand(1, id, 1, Body::TimeoutNow);
        assert_eq!(cluster.node(id).role_name(), RoleName::Follower, "n{id}");
    }
}

#[test]
fn a_server_that_missed_its_removal_disturbs_nobody() {
    let mut cluster = with_leader(3, defaults);
    cluster.crash(3);
    cluster.check(1, members(&[1, 2], &[]), CHANGED);
    cluster.restart(3);
    cluster.elect(3);
    assert_eq!((cluster.leader(), cluster.node(1).current_term()), (Some(1), Term(1)));
}

#[test]
fn a_removed_leader_does_not_count_itself_and_hands_over() {
    let mut cluster = with_leader(3, defaults);
    let change = cluster.ask(1, members(&[2, 3], &[]));
    cluster.deliver_until(|cluster| !cluster.node(1).members().is_joint());
    cluster.deliver_if(|envelope| envelope.to != n(3));
    assert_eq!((cluster.leader(), cluster.node(1).commit_index()), (Some(1), Index(2)));
    cluster.deliver();
    cluster.assert_responses(change, &[CHANGED]);
    assert_eq!(cluster.leader(), Some(3), "no election timeout was needed");
}

/// n2 needs the vote of n1, whose log is longer (dissertation §4.2.2).
#[test]
fn a_server_whose_removal_is_not_committed_may_have_to_lead() {
    let mut cluster = with_leader(2, defaults);
    cluster.ask(1, members(&[2], &[]));
    cluster.deliver_until(|cluster| !cluster.node(1).members().is_joint());
    cluster.network.clear();
    cluster.reboot(1);
    cluster.elect(2);
    assert_eq!(cluster.leader(), None);
    cluster.elect(1);
    assert_eq!(cluster.leader(), Some(2));
}

/// noraft 26.
#[test]
fn a_cluster_that_shrinks_to_one_server_goes_on_alone() {
    for mut cluster in [with_leader(2, defaults), with_leader(2, |settings| settings.send_early = false)] {
        cluster.check(1, members(&[1], &[]), CHANGED);
        cluster.crash(2);
        cluster.write(1, 4);
        let read = cluster.read(1);
        cluster.assert_responses(read, &[value(4)]);
    }
}

#[test]
fn a_late_copy_of_a_change_does_not_undo_the_next() {
    let mut cluster = joint();
    cluster.deliver();
    cluster.check(1, members(&[1, 2], &[]), CHANGED);
    cluster.submit(1, 9, 1, members(&[1, 4, 5], &[]));
    assert_eq!(cluster.node(1).members().to_string(), "n1 n2");
}
