//! Shared helpers for Chord's tests, in which each test fires the timers and delivers the messages itself.
use synod_dht::{Chord, Config, Request, Response, Timer, Watch, point_of, watch};
use synod_protocol::{Answer, by_hand};

mod ring;
mod store;
mod bad_input;

type Cluster = by_hand::Cluster<Chord, Watch>;

/// The key whose point lies between n4 and n5 of [`five`].
const X: u64 = 0;

/// Returns five nodes with successor lists of length two, in the ring order n1, n4, n5, n2, n3. n4 and n5
/// have not joined yet.
fn five() -> Cluster {
    // These are the positions of n1 to n5, on a scale that puts `X` at 25.
    let ids = [10, 40, 50, 20, 30].map(|offset| point_of(X) + offset - 25).into();
    Cluster::with(Config { ids, ..Config::new(5, 2) }, 5, |_| Ok(()))
}

/// Runs a node's round to its end in a synchronous network: a timeout comes only when no message is on its
/// way.
fn round(cluster: &mut Cluster, id: u32) {
    cluster.fire(id, Timer::Round);
    for _ in 0..20 {
        cluster.deliver();
        let mut timeouts = cluster.ids().flat_map(|id| [(id, Timer::StateOverdue), (id, Timer::PongOverdue)]);
        let Some((id, timer)) = timeouts.find(|(id, timer)| cluster.is_armed(*id, *timer)) else { return };
        cluster.fire(id, timer);
    }
}

fn up(cluster: &Cluster) -> Vec<&Chord> {
    cluster.ids().filter(|id| cluster.is_up(*id)).map(|id| cluster.node(id)).collect()
}

/// Runs this many rounds of all nodes.
fn rounds(cluster: &mut Cluster, count: u32) {
    for _ in 0..count {
        let ids: Vec<_> = up(cluster).iter().map(|node| node.id().0).collect();
        ids.into_iter().for_each(|id| round(cluster, id));
    }
}

/// Stabilizes until the ring is ideal, and fails if that takes too long.
fn settle(cluster: &mut Cluster) {
    for _ in 0..40 {
        if watch::not_ideal(&up(cluster)).is_none() {
            return;
        }
        rounds(cluster, 1);
    }
    assert_eq!(watch::not_ideal(&up(cluster)), None);
}

/// Returns [`five`] after n4 and n5 have joined.
fn settled_five() -> Cluster {
    let mut cluster = five();
    settle(&mut cluster);
    cluster
}

fn successors(cluster: &Cluster, id: u32) -> Vec<u32> {
    cluster.node(id).pointers().iter().flat_map(|ring| &ring.successors).map(|node| node.0).collect()
}

/// Makes one try of a call, and returns its result if it has one.
fn ask(cluster: &mut Cluster, via: u32, (client, number): (u32, u64), request: Request) -> Option<Response> {
    cluster.answers.clear();
    let caller = cluster.call(via, client, number, request);
    cluster.deliver();
    match cluster.answers_to(caller).pop() {
        Some(Answer::Done(response)) => Some(*response),
        _ => None,
    }
}
