//! Limits on what is uncommitted and on what is in flight, in entries and in bytes. A put of a number weighs
//! 56 bytes.
use synod_kv::Store;
use synod_raft::{AsServer, Timer};

use super::servers::*;
use crate::cluster::{Cluster, put};

fn ask_for_puts(cluster: &mut Servers, puts: i64) {
    for number in 0..puts {
        cluster.ask(1, put(0, number));
    }
}

/// Each round shows that no count leaks, as etcd's once did.
#[test]
fn a_leader_turns_writes_away_while_too_much_is_uncommitted() {
    let limited = [
        with_leader(3, |settings| settings.max_uncommitted_entries = Some(3)),
        with_leader(3, |settings| settings.max_uncommitted_bytes = Some(3 * 56)),
    ];
    for mut cluster in limited {
        for _ in 0..5 {
            ask_for_puts(&mut cluster, 4);
            let read = cluster.read(1);
            cluster.deliver();
            cluster.assert_responses(read, &[value(2)]);
            let answers: Vec<ClientAnswer> = cluster.answers.drain(..).map(|(_, answers)| answers).collect();
            assert_eq!(answers[..4], [TRY_AGAIN, DONE, DONE, DONE]);
        }
    }
}

#[test]
fn a_message_holds_only_so_many_entries_and_bytes() {
    for mut cluster in [
        with_leader(3, |settings| settings.max_entries_per_append = 3),
        with_leader(3, |settings| settings.max_bytes_per_message = Some(4 * 56 - 1)),
    ] {
        ask_for_puts(&mut cluster, 12);
        // Four messages may be in flight. The other eight entries wait, and are then sent in batches of at
        // most three.
        assert_eq!(cluster.appends(1, 3), [1, 1, 1, 1]);
        cluster.deliver_link(1, 3);
        cluster.deliver_link(3, 1);
        assert_eq!(cluster.appends(1, 3), [3, 3, 2]);
    }
}

#[test]
fn only_so_many_bytes_are_in_flight_and_lost_ones_do_not_count_for_ever() {
    let mut cluster = with_leader(3, |settings| settings.max_bytes_in_flight = Some(2 * 56));
    for _ in 0..3 {
        ask_for_puts(&mut cluster, 5);
        assert_eq!(cluster.appends(1, 3), [1, 1]);
        cluster.network.clear();
        cluster.check_catches_up(3, 1);
    }
}

#[test]
fn an_entry_that_is_larger_than_every_limit_still_commits() {
    let mut cluster = with_leader(3, |settings| {
        [settings.max_bytes_per_message, settings.max_bytes_in_flight, settings.max_uncommitted_bytes] =
            [Some(10); 3]
    });
    cluster.isolate(3);
    for key in 0..3 {
        cluster.check(1, put_text(key, "x".repeat(1000)), DONE);
    }
    cluster.heal();
    cluster.check_catches_up(3, 1);
}

#[test]
fn a_silent_follower_is_not_sent_its_entries_with_each_heartbeat() {
    fn entries_in_100_heartbeats(cluster: &mut Cluster<impl AsServer<Store>>) -> usize {
        for _ in 0..100 {
            cluster.fire(1, Timer::Heartbeat);
        }
        cluster.appends(1, 3).iter().sum()
    }

    fn check(mut cluster: Cluster<impl AsServer<Store>>) {
        cluster.crash(3);
        for number in 1..=300 {
            cluster.submit(1, 1, number, put(0, 1).into());
        }
        assert_eq!(entries_in_100_heartbeats(&mut cluster), 0);

        cluster.resign(1);
        cluster.network.clear();
        cluster.elect(1);
        assert_eq!(entries_in_100_heartbeats(&mut cluster), 1, "a new leader repeats its probe once");
        cluster.deliver();
        cluster.restart(3);
        cluster.settle(1);
        // The log has the 300 puts, and the no-op of each of the two terms.
        assert_eq!(cluster.terms(3).len(), 302);
    }

    check(Cluster::with_leader(3));
    check(with_leader(3, defaults));
}
