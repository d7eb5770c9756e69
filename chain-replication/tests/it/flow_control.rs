//! Large values: bounded messages, a window for the successor, and no needless copies.
use synod_chain_replication::{Body, Config, Timer};
use synod_kv::{Command, Value};
use synod_protocol::Answer;

use crate::cluster::{Cluster, config, done, get, n};

pub(crate) fn put_megabyte(key: u64) -> Command {
    Command::Put { key, value: Value::Text("x".repeat(1_000_000)) }
}

/// Returns the number of updates in each message that is on its way, without the probes.
fn updates_on_the_way(cluster: &Cluster) -> Vec<usize> {
    let mut counts = Vec::new();
    for envelope in &cluster.network {
        if let Body::Update { entries, .. } = &envelope.message.body
            && !entries.is_empty()
        {
            counts.push(entries.len());
        }
    }
    counts
}

#[test]
fn a_slow_successor_gets_a_window_of_single_updates_and_no_copies() {
    let mut cluster = Cluster::new(2);
    let callers =
        Vec::from_iter((1..=8).map(|client| cluster.call(1, client, 1, put_megabyte(client.into()))));
    for _ in 0..10 {
        cluster.fire(1, Timer::Resend);
    }
    assert_eq!(updates_on_the_way(&cluster), [1; 5]);

    cluster.deliver();
    for caller in callers {
        assert_eq!(cluster.responses_to(caller), [done()]);
    }
}

#[test]
fn a_lost_update_is_sent_again_once_probes_show_no_progress() {
    let mut cluster = Cluster::new(2);
    let caller = cluster.call(1, 1, 1, put_megabyte(1));
    cluster.drop_if(|_| true);

    let mut probes = 0;
    while updates_on_the_way(&cluster).is_empty() && probes < 10 {
        cluster.deliver();
        cluster.fire(1, Timer::Resend);
        probes += 1;
    }
    // The first period has no answer, and the first answer counts as progress.
    assert_eq!(probes, 2 + 3);

    cluster.deliver();
    assert_eq!(cluster.responses_to(caller), [done()]);
}

#[test]
fn a_large_call_is_redirected_to_the_head() {
    let mut cluster = Cluster::new(2);
    assert_eq!(cluster.ask(2, 1, 1, put_megabyte(1)), [Answer::Elsewhere(Some(n(1)))]);
}

#[test]
fn a_large_answer_is_given_only_by_the_tail_itself() {
    let mut cluster = Cluster::new(2);
    assert_eq!(cluster.ask(1, 1, 1, put_megabyte(1)), [done()]);
    assert_eq!(cluster.ask(1, 2, 1, get(1)), [Answer::Elsewhere(Some(n(2)))]);
    assert!(matches!(cluster.ask(2, 3, 1, get(1))[..], [Answer::Done(_)]));
}

#[test]
fn a_master_that_is_a_server_hears_a_heartbeat_before_each_long_update() {
    let mut cluster = Cluster::with(Config { master: n(2), ..config(2) });
    cluster.drop_if(|_| true);
    for client in 1..=2 {
        cluster.call(1, client, 1, Command::Put { key: 1, value: Value::Text("x".repeat(60_000)) });
    }
    assert_eq!(cluster.kinds_on_the_way(), [(1, 2, "Heartbeat"), (1, 2, "Update")].repeat(2));
}

#[test]
fn a_stalled_head_holds_sixteen_mebibytes_of_updates() {
    let mut cluster = Cluster::new(2);
    let callers = Vec::from_iter((1..=20).map(|client| cluster.call(1, client, 1, put_megabyte(1))));
    assert_eq!(cluster.node(1).sent().len(), 17);
    assert_eq!(cluster.responses_to(callers[17]), [Answer::Elsewhere(None)]);
}
