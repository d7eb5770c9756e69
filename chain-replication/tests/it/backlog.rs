//! A slow transfer to a joining server ends, although clients keep writing and other servers wait.
use synod_chain_replication::{Body, ChainEvent, Index, Timer};

use crate::{
    cluster::{Cluster, Envelope, config, done, is, n},
    flow_control::put_megabyte,
};

const STATE_MEGABYTES: u64 = 12;

/// n1 has a large state and answers alone. n2 has answered its first piece, and any other server waits.
fn joining(servers: u32) -> Cluster {
    let mut cluster = Cluster::new(servers);
    for id in 2..=servers {
        cluster.crash(id);
    }
    cluster.reconfigure(&[1]);
    for key in 1..=STATE_MEGABYTES {
        cluster.ask(1, 1, key, put_megabyte(key));
    }

    for id in 2..=servers {
        cluster.restart(id);
    }
    cluster.detect(&Vec::from_iter(1..=servers));
    cluster.deliver_if(|envelope| !is(envelope, 1, 2, "State"));
    round_trip(&mut cluster);
    cluster
}

/// Delivers one message from n1 to n2, and all that is not on that link.
fn round_trip(cluster: &mut Cluster) {
    if cluster.network.iter().any(|envelope| (envelope.from, envelope.to) == (n(1), n(2))) {
        cluster.deliver_one(|envelope| (envelope.from, envelope.to) == (n(1), n(2)));
    }
    cluster.deliver_if(|envelope| (envelope.from, envelope.to) != (n(1), n(2)));
}

/// Overwrites a key until the tail takes no more, and returns how many writes it has answered.
fn write_until_refused(cluster: &mut Cluster) -> u64 {
    for written in 0..30 {
        let number = cluster.node(1).last().next().0;
        let caller = cluster.call(1, 1, number, put_megabyte(1));
        if cluster.responses_to(caller).last() != Some(&done()) {
            return written;
        }
    }
    30
}

fn transfers(cluster: &Cluster) -> usize {
    cluster.events().iter().filter(|(_, event)| matches!(event, ChainEvent::SentState { .. })).count()
}

#[test]
fn writes_slow_down_to_the_pace_of_the_transfer() {
    let mut cluster = joining(2);
    assert_eq!(write_until_refused(&mut cluster), 18);

    let mut written = 0;
    while cluster.node(2).last() == Index::ZERO {
        round_trip(&mut cluster);
        written += write_until_refused(&mut cluster);
    }
    assert!((1..=STATE_MEGABYTES / 3).contains(&written), "{written} writes");

    cluster.deliver();
    assert_eq!((cluster.chain(), transfers(&cluster)), (vec![1, 2], 1));
}

#[test]
fn a_transfer_without_progress_holds_the_chain_up_only_for_a_time() {
    let mut cluster = joining(2);
    write_until_refused(&mut cluster);

    let config = config(2);
    let periods = (8 * config.detection_interval).div_duration_f64(config.resend_interval) as usize;
    for _ in 0..=periods {
        assert_eq!(write_until_refused(&mut cluster), 0);
        cluster.fire(1, Timer::Resend);
    }
    assert_eq!(write_until_refused(&mut cluster), 30);
}

#[test]
fn a_turn_to_join_ends_only_without_progress() {
    let mut cluster = joining(3);
    let check = |cluster: &mut Cluster| {
        cluster.fire(1, Timer::Resend);
        cluster.detect(&[1, 2, 3]);
        cluster.deliver_if(|envelope| (envelope.from, envelope.to) != (n(1), n(2)));
        cluster.decided().2
    };

    for _ in 0..5 {
        for _ in 0..4 {
            assert_eq!(check(&mut cluster), Some(2));
        }
        round_trip(&mut cluster);
        cluster.drop_if(|envelope| envelope.to == n(2) && is_probe(envelope));
    }
    assert!((0..10).any(|_| check(&mut cluster) != Some(2)));
}

fn is_probe(envelope: &Envelope) -> bool {
    matches!(&envelope.message.body, Body::Piece(piece) if piece.number == u64::MAX)
}

#[test]
fn a_server_that_keeps_restarting_does_not_hold_the_chain_up() {
    let mut cluster = joining(2);
    for _ in 0..3 {
        round_trip(&mut cluster);
    }
    write_until_refused(&mut cluster);

    for _ in 0..20 {
        cluster.crash(2);
        cluster.restart(2);
        for _ in 0..3 {
            round_trip(&mut cluster);
            cluster.fire(1, Timer::Resend);
            cluster.drop_if(is_probe);
        }
    }
    assert!(write_until_refused(&mut cluster) > 10);
}
