//! Servers that hear only some of the others: what they keep, what they answer, and whom they keep out.
use synod_chain_replication::{Config, Timer};
use synod_kv::Command;
use synod_protocol::{Answer, Caller, ClientId};

use crate::cluster::{Cluster, Envelope, config, done, found, get, put};

/// Counts the redirected calls.
fn redirected(cluster: &Cluster, client: u32) -> usize {
    let is_of_client = |to: &Caller| to.client == ClientId(client);
    cluster
        .answers
        .iter()
        .filter(|(to, answer)| is_of_client(to) && matches!(answer, Answer::Elsewhere(_)))
        .count()
}

/// Makes 2,000 calls at a server, each given up by the client before the next.
fn make_abandoned_calls(cluster: &mut Cluster, via: u32, command: impl Fn(u64) -> Command) {
    for number in 1..=2_000 {
        cluster.call(via, 1, number, command(number));
        cluster.drop_if(|_| true);
    }
}

/// Updates that a partitioned head accepts are never answered, and stay on its disk until it is sent a new
/// state.
#[test]
fn a_head_that_is_cut_off_takes_a_bounded_number_of_writes() {
    let mut cluster = Cluster::new(3);
    cluster.isolate(1);
    cluster.reconfigure(&[2, 3]);
    make_abandoned_calls(&mut cluster, 1, |number| put(7, number as i64));
    let kept = cluster.node(1).sent().len();
    assert!(kept <= 1_024, "{kept} writes are kept");
    assert_eq!(kept + redirected(&cluster, 1), 2_000, "a write that is not taken is sent elsewhere");

    cluster.heal();
    for _ in 0..3 {
        cluster.reconfigure(&[1, 2, 3]);
    }
    assert_eq!(cluster.ask(1, 2, 1, put(7, 42)), [done()], "it is given the state, and is as good as new");
}

/// Nor does a tail that hears no master keep reads without bound.
#[test]
fn a_tail_that_is_cut_off_takes_a_bounded_number_of_reads() {
    let mut cluster = Cluster::new(3);
    cluster.isolate(3);
    make_abandoned_calls(&mut cluster, 3, |_| get(7));
    assert!(redirected(&cluster, 1) >= 2_000 - 1_024, "{} reads were sent away", redirected(&cluster, 1));
}

/// The master detects failed servers, but not failed links. Here n2 is the first that it lets join, and n2
/// cannot hear the tail.
#[test]
fn a_server_that_cannot_join_does_not_block_the_others() {
    let mut cluster = Cluster::with(Config { least: 2, ..config(4) });
    assert_eq!(cluster.ask(1, 9, 1, put(7, 1)), [done()]);
    cluster.reconfigure(&[1]);
    assert_eq!(cluster.chain(), [1]);

    let is_cut = |envelope: &Envelope| matches!((envelope.from.0, envelope.to.0), (1, 2) | (2, 1));
    let deliver = |cluster: &mut Cluster| {
        cluster.deliver_if(|envelope| !is_cut(envelope));
        cluster.drop_if(is_cut);
    };
    for _ in 0..40 {
        for id in 1..=4 {
            cluster.fire(id, Timer::Heartbeat);
            cluster.fire(id, Timer::Resend);
        }
        deliver(&mut cluster);
        cluster.fire(5, Timer::Detect);
        deliver(&mut cluster);
    }

    let (_, mut chain, joining) = cluster.decided();
    chain.sort_unstable();
    assert_eq!((chain, joining), (vec![1, 2, 3, 4], None), "n2 hears the new tail, so it gets in as well");
    assert_eq!(cluster.ask(3, 1, 1, put(7, 2)), [done()]);
    assert_eq!(cluster.ask(4, 1, 2, get(7)), [found(2)]);
}

/// A server that is alone in waiting loses no turn, however long it takes.
#[test]
fn sole_joining_server_is_never_timed_out() {
    let mut cluster = Cluster::new(3);
    cluster.reconfigure(&[1, 2]);
    cluster.detect(&[1, 2, 3]);
    cluster.drop_if(|_| true);
    let (epoch, chain, joining) = cluster.decided();
    assert_eq!(joining, Some(3));

    for _ in 0..40 {
        cluster.detect(&[1, 2, 3]);
        cluster.drop_if(|_| true);
    }
    assert_eq!(cluster.decided(), (epoch, chain, joining));
}
