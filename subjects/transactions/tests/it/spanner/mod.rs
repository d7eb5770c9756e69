//! Helpers for Spanner's tests, with two groups of one server. n1 holds x and z, and n2 holds y. All clocks
//! show the true time.
use std::time::Duration;

use synod_protocol::{Answer, Caller, Time, by_hand};
use synod_transactions::spanner::{Config, Key, Request, Response, Spanner, Timer, Timestamp, TxnId, Value};

mod bad_input;
mod paper;
mod watch;

type Cluster = by_hand::Cluster<Spanner, ()>;

const X: Key = 0;
const Y: Key = 1;
const Z: Key = 2;

/// The clocks start at 100 ms, and their uncertainty ε is 7 ms.
fn cluster(config: Config) -> Cluster {
    let servers = config.servers;
    let mut cluster = Cluster::with(config, servers, |_| Ok(()));
    cluster.now = Time(100_000_000);
    cluster
}

fn ms(millis: u64) -> Timestamp {
    Timestamp(millis * 1_000)
}

fn txn(reads: &[Key], appends: &[(Key, Value)]) -> Request {
    Request::Transaction { reads: reads.to_vec(), appends: appends.to_vec() }
}

fn advance_micros(cluster: &mut Cluster, micros: u64) {
    cluster.now = cluster.now.after(Duration::from_micros(micros));
}

/// Returns the attempt that is prepared at this server, or in its commit wait.
fn prepared(cluster: &Cluster, id: u32) -> TxnId {
    *cluster.node(id).group().prepared.keys().next().expect("a transaction is prepared")
}

/// Delivers all messages and ends all commit waits.
fn settle(cluster: &mut Cluster) {
    for _ in 0..10 {
        cluster.deliver();
        advance_micros(cluster, 20_000);
        for id in cluster.ids() {
            for txn in cluster.node(id).group().prepared.keys().copied().collect::<Vec<_>>() {
                if cluster.is_armed(id, Timer::CommitWait(txn)) {
                    cluster.fire(id, Timer::CommitWait(txn));
                }
            }
        }
    }
}

/// Returns the timestamp and the lists of a call's answer.
fn result_of(cluster: &Cluster, caller: Caller) -> Option<(Timestamp, Vec<Vec<Value>>)> {
    cluster.answers_to(caller).first().map(|answer| match answer {
        Answer::Done(Response::Done { at, lists }) => (*at, lists.clone()),
        other => panic!("{caller:?} is told {other:?}"),
    })
}
