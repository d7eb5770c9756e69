//! Leadership transfer (Ongaro's dissertation §3.10).
use synod_protocol::Answer;
use synod_raft::{Body, Denial, Request::TransferLeadership, Response, Term, Timer};

use super::servers::*;
use crate::cluster::{n, put};

/// In canonical/raft 203 the successor asked for pre-votes, which all who heard the leader refused.
#[test]
fn the_successor_leads_the_next_term_without_any_timeout() {
    let mut cluster = with_leader(3, defaults);
    cluster.check(1, TransferLeadership(n(2)), Answer::Elsewhere(Some(n(2))));
    cluster.check(2, TransferLeadership(n(2)), Answer::Done(Response::LeadershipTransferred));
    assert_eq!((cluster.leader(), cluster.node(2).current_term()), (Some(2), Term(2)));
    assert!(!cluster.is_armed(1, Timer::Transfer));
}

/// openraft 1805.
#[test]
fn the_successor_gets_the_whole_log_first() {
    let mut cluster = with_leader(3, defaults);
    cluster.isolate(2);
    cluster.write(1, 1);
    cluster.heal();
    cluster.ask(1, TransferLeadership(n(2)));
    assert_eq!(cluster.count(1, "sent_timeout_now"), 0);
    for _ in 0..2 {
        cluster.fire(1, Timer::Heartbeat);
    }
    cluster.deliver();
    assert_eq!((cluster.leader(), cluster.terms(2)), (Some(2), vec![1, 1, 2]));
}

#[test]
fn writes_are_turned_away_until_the_transfer_is_given_up() {
    let mut cluster = with_leader(3, defaults);
    cluster.crash(2);
    let transfer = cluster.ask(1, TransferLeadership(n(2)));
    cluster.check(1, put(0, 1), TRY_AGAIN);
    cluster.fire(1, Timer::Transfer);
    cluster.assert_responses(transfer, &[denied(Denial::TransferTimedOut(n(2)))]);
    cluster.write(1, 1);
}

#[test]
fn a_lost_timeout_now_is_sent_again() {
    let mut cluster = with_leader(3, defaults);
    cluster.ask(1, TransferLeadership(n(2)));
    assert_eq!(cluster.hold_back(1, 2).body, Body::TimeoutNow);
    cluster.fire(1, Timer::Heartbeat);
    cluster.deliver();
    assert_eq!(cluster.leader(), Some(2));
}

#[test]
fn a_timeout_now_of_an_earlier_term_starts_no_election() {
    let mut cluster = with_leader(3, defaults);
    cluster.elect(3);
    cluster.hand(1, 2, 1, Body::TimeoutNow);
    assert_eq!(cluster.node(2).leader(), Some(n(3)));
}

#[test]
fn only_a_voter_can_be_the_successor() {
    let mut cluster = with_leader(3, defaults);
    cluster.check(1, members(&[1, 2, 3], &[4]), CHANGED);
    for other in nodes(&[4, 5, 99]) {
        cluster.check(1, TransferLeadership(other), denied(Denial::NotAVoter(other)));
    }
}

#[test]
fn a_transfer_excludes_another_one_and_a_change_of_members() {
    let mut cluster = with_leader(3, defaults);
    cluster.crash(2);
    cluster.ask(1, TransferLeadership(n(2)));
    cluster.check(1, TransferLeadership(n(3)), denied(Denial::ChangeUnderWay));
    cluster.check(1, members(&[1, 3], &[]), denied(Denial::ChangeUnderWay));
    cluster.fire(1, Timer::Transfer);
    cluster.ask(1, members(&[1, 3], &[]));
    cluster.check(1, TransferLeadership(n(3)), denied(Denial::ChangeUnderWay));
}
