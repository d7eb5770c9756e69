//! Bugs of other implementations in elections and replication. Bugs in other features are tested in those
//! features' files.
use synod_kv::Value;
use synod_protocol::Effect;
use synod_raft::{Body, Index, Outcome, RoleName, Term, Timer};

use super::servers::*;
use crate::cluster::{append_entries, n, no_ops, put};

/// nebula 2419.
#[test]
fn the_same_candidate_gets_the_vote_again() {
    let mut cluster = booted(3, defaults);
    assert_eq!(
        [1, 1, 2, 1].map(|candidate| cluster.votes_for(3, candidate, 1, last(0, 0))),
        [true, true, false, true]
    );
}

/// butaneprotocol/oracles 32.
#[test]
fn heartbeats_of_an_old_leader_keep_nobody_from_standing() {
    let mut cluster = with_leader(3, defaults);
    cluster.isolate(1);
    cluster.elect(2);
    cluster.crash(2);
    cluster.heal();
    cluster.fire(1, Timer::Heartbeat);
    cluster.told.clear();
    cluster.deliver_link(1, 3);
    assert!(!cluster.told[0].effects.iter().any(|effect| matches!(effect, Effect::SetTimer(..))));
    cluster.deliver();
    assert_eq!(cluster.leader(), None, "the reply has told n1 the later term");
}

/// canonical/raft 196.
#[test]
fn a_pre_vote_is_no_vote_and_takes_none_back() {
    let mut cluster = booted(3, defaults);
    cluster.fire(1, Timer::Election);
    cluster.deliver_but("RequestVoteReply");
    cluster.hand(2, 1, 1, Body::PreVoteReply { granted: true });
    assert_eq!(cluster.node(1).role_name(), RoleName::Candidate);
    cluster.hand(2, 3, 1, Body::PreVote(last(0, 0)));
    cluster.fire(3, Timer::Election);
    assert_eq!(cluster.node(3).voted_for(), Some(n(1)));
}

/// hashicorp/raft 606.
#[test]
fn followers_help_their_own_leader_after_its_restart() {
    let mut cluster = with_leader(3, defaults);
    cluster.reboot(1);
    cluster.fire(1, Timer::Election);
    cluster.deliver();
    assert_eq!(cluster.leader(), Some(1));
}

/// openraft 1839.
#[test]
fn nothing_makes_a_leader_stand_for_election() {
    let mut cluster = with_leader(3, defaults);
    for body in [Body::PreVoteReply { granted: true }, Body::TimeoutNow] {
        cluster.hand(2, 1, 1, body);
        assert_eq!((cluster.leader(), cluster.network.len()), (Some(1), 0));
    }
}

/// CCF 5674.
#[test]
fn a_later_term_takes_no_acknowledged_entry_away() {
    let mut cluster = with_leader(3, defaults);
    cluster.write(1, 1);
    assert!(!cluster.votes_for(2, 3, 9, last(0, 0)));
    assert_eq!((cluster.node(2).current_term(), cluster.terms(2)), (Term(9), vec![1, 1]));
}

/// ZOOKEEPER-4643.
#[test]
fn a_later_term_does_not_make_up_for_a_shorter_log() {
    let mut cluster = with_leader(3, defaults);
    cluster.isolate(3);
    cluster.write(1, 1);
    cluster.hand(2, 3, 9, Body::RequestVote(last(0, 0)));
    cluster.heal();
    cluster.crash(1);
    for (candidate, leader) in [(3, None), (2, Some(2))] {
        cluster.elect(candidate);
        assert_eq!(cluster.leader(), leader);
    }
}

/// etcd 8501: a server whose later term the others ignore can never follow again.
#[test]
fn a_candidate_that_was_cut_off_comes_back_at_the_cost_of_one_election() {
    let mut cluster = with_leader(3, defaults);
    for id in 2..=3 {
        cluster.fire(id, Timer::LeaderContact);
    }
    cluster.fire(3, Timer::Election);
    cluster.deliver_but("RequestVote");
    cluster.isolate(3);
    for _ in 0..5 {
        cluster.fire(3, Timer::Election);
    }

    cluster.write(1, 1);
    cluster.heal();
    cluster.elect(3);
    cluster.elect(1);
    cluster.check_catches_up(3, 1);
    assert_eq!(cluster.node(1).current_term(), Term(3));
}

/// tarantool 12278 told the client that the write had failed, and arcadedb 4790 never applied it at the old
/// leader.
#[test]
fn a_write_of_a_leader_that_stepped_down_may_still_take_effect_everywhere() {
    let mut cluster = with_leader(3, defaults);
    let write = cluster.call(1, 1, 1, put(0, 5).into());
    cluster.deliver_link(1, 2);
    cluster.resign(1);
    cluster.assert_responses(write, &[]);
    cluster.call(1, 1, 1, put(0, 5).into());
    cluster.elect(2);
    cluster.settle(2);
    cluster.call(1, 1, 1, put(0, 5).into());
    cluster.assert_responses(write, &[TRY_AGAIN, DONE]);
    assert_eq!(cluster.node(1).state_machine().get(0), Some(&Value::Number(5)));
}

/// openraft 1500, scylladb 9965.
#[test]
fn a_heartbeat_commits_only_the_very_entry_that_it_names() {
    let mut cluster = with_leader(3, defaults);
    cluster.ask(1, put(0, 1));
    for committed in [last(2, 2), last(2, 9)] {
        cluster.hand(2, 1, 2, Body::Heartbeat { committed, round: 0 });
        assert_eq!(cluster.node(1).commit_index(), Index(1));
    }
}

/// etcd took the term of an entry that it did not have for 0, and found a match.
#[test]
fn a_compacted_log_matches_neither_another_term_nor_an_entry_beyond_its_end() {
    let mut cluster = with_leader(3, small_snapshots);
    cluster.compact(1);
    for prev in [3, 4] {
        cluster.hand(2, 1, 2, append_entries(prev, 0, no_ops(&[]), 4));
        let reply = cluster.hold_back(1, 2).body;
        assert!(
            matches!(reply, Body::AppendEntriesReply { outcome: Outcome::Conflict { .. }, .. }),
            "{reply:?}"
        );
    }
}

/// Each leadership counts its rounds from 1 (rabbitmq/ra 340).
#[test]
fn a_heartbeat_reply_of_an_earlier_term_confirms_no_read() {
    let mut cluster = with_leader(3, defaults);
    cluster.resign(1);
    cluster.elect(1);
    let read = cluster.read(1);
    for (term, answers) in [(1, 0), (2, 1)] {
        cluster.hand(2, 1, term, Body::HeartbeatReply { round: 1 });
        assert_eq!(cluster.answers_to(read).len(), answers);
    }
}
