//! Reads by lease (Ongaro's dissertation §6.4.1).
use std::time::Duration;

use synod_raft::{Request::TransferLeadership, SettingsError, Timer};

use super::servers::*;
use crate::cluster::{get, n, put};

/// n1 has just got a lease. Clocks may be wrong by a fifth, so it lasts 100 ms of the 150 ms that followers
/// promise.
fn leased() -> Servers {
    let mut cluster = with_leader(3, |settings| {
        (settings.lease_drift_ppm, settings.max_entries_per_apply) = (Some(200_000), Some(1))
    });
    cluster.write(1, 1);
    cluster
}

pub(super) fn reads_at_once(cluster: &mut Servers, id: u32) -> bool {
    let read = cluster.read(id);
    !cluster.answers_to(read).is_empty()
}

#[test]
fn a_read_under_a_lease_costs_no_message() {
    let mut cluster = leased();
    cluster.pass_ms(99);
    let read = cluster.read(1);
    cluster.assert_responses(read, &[value(1)]);
    assert_eq!(cluster.kinds_on_the_way(), []);
}

#[test]
fn after_the_lease_a_quorum_confirms_the_read() {
    let mut cluster = leased();
    cluster.pass_ms(100);
    assert!(!reads_at_once(&mut cluster, 1));
    cluster.check(1, get(0), value(1));
}

/// sofa-jraft 34.
#[test]
fn a_heartbeat_renews_the_lease_from_when_it_was_sent() {
    let mut cluster = leased();
    cluster.pass_ms(50);
    cluster.fire(1, Timer::Heartbeat);
    cluster.pass_ms(99);
    cluster.deliver();
    assert!(reads_at_once(&mut cluster, 1));
    cluster.pass_ms(1);
    assert!(!reads_at_once(&mut cluster, 1));
}

#[test]
fn heartbeats_that_no_quorum_answers_renew_nothing() {
    let mut cluster = leased();
    cluster.isolate(1);
    cluster.pass_ms(100);
    cluster.settle(1);
    assert!(!reads_at_once(&mut cluster, 1));
}

/// hashicorp/raft 108.
#[test]
fn a_followers_promise_outlasts_a_later_term_and_a_restart() {
    for restarts in [false, true] {
        let mut cluster = leased();
        if restarts {
            cluster.reboot(3);
        }
        cluster.pass_ms(149);
        assert!(!cluster.votes_for(3, 2, 2, last(1, 2)));
        cluster.pass_ms(1);
        assert!(cluster.votes_for(3, 2, 2, last(1, 2)));
    }
}

#[test]
fn a_new_leader_has_no_lease_before_it_has_committed_in_its_term() {
    let mut cluster = leased();
    cluster.crash(1);
    cluster.pass_ms(150);
    for id in 2..=3 {
        cluster.fire(id, Timer::LeaderContact);
    }
    for timer in [Timer::Election, Timer::Heartbeat] {
        cluster.fire(2, timer);
        cluster.deliver_but("AppendEntries");
    }
    assert!(!reads_at_once(&mut cluster, 2));
}

#[test]
fn a_lease_answers_no_read_before_all_that_is_committed_is_applied() {
    let mut cluster = leased();
    cluster.ask(1, put(0, 2));
    cluster.ask(1, put(0, 3));
    cluster.deliver_but("AppendEntriesReply");
    // The later acknowledgements arrive first, so both writes commit in one step, which may apply only one of
    // them.
    cluster.network.reverse();
    cluster.deliver();
    let read = cluster.read(1);
    cluster.fire(1, Timer::Apply);
    cluster.deliver();
    cluster.assert_responses(read, &[value(3)]);
}

/// openraft 1747. Here TimeoutNow arrives only after the leader has given the transfer up.
#[test]
fn a_leader_that_named_a_successor_has_no_lease_for_the_rest_of_its_term() {
    let mut cluster = leased();
    cluster.ask(1, TransferLeadership(n(2)));
    let late = cluster.hold_back(1, 2);
    cluster.fire(1, Timer::Transfer);
    cluster.settle(1);
    cluster.isolate(1);
    cluster.0.hand(1, 2, late);
    cluster.deliver();
    cluster.write(2, 2);
    assert!(!reads_at_once(&mut cluster, 1));
}

#[test]
fn a_drift_is_refused_if_no_heartbeat_could_renew_the_lease() {
    let too_short = |ms| Err(SettingsError::LeaseTooShort(Duration::from_millis(ms)));
    let mut settings = settings(3, defaults);
    // At a drift of one half, the lease lasts 50 ms, which is exactly the heartbeat interval.
    for (drift, verdict) in [(499_999, Ok(())), (500_000, too_short(50)), (u32::MAX, too_short(0))] {
        settings.lease_drift_ppm = Some(drift);
        assert_eq!(settings.validate(), verdict);
    }
}
