//! The store keeps each key in one place while nodes join, leave and crash.
//!
//! n1 to n3 form the base, in which n2 owns the key `X`. Once n4 and n5 have joined, n5 owns it.
use synod_dht::{ChordEvent, ChordMessage, Request, Response};
use synod_protocol::NodeId;

use crate::{Cluster, X, ask, five, round, rounds, settle, settled_five, up};

const DONE: Option<Response> = Some(Response::Done);
const LEAVE: Request = Request::Leave { node: NodeId(5) };

fn put(cluster: &mut Cluster, call: (u32, u64), value: i64) -> Option<Response> {
    ask(cluster, 1, call, Request::Put { key: X, value })
}

fn get(cluster: &mut Cluster) -> Option<Response> {
    ask(cluster, 1, (9, 1), Request::Get { key: X })
}

fn holders(cluster: &Cluster) -> Vec<u32> {
    up(cluster).iter().filter(|node| node.disk().value(X).is_some()).map(|node| node.id().0).collect()
}

#[test]
fn a_key_moves_to_a_joiner_and_back_when_that_leaves() {
    let mut cluster = five();
    assert_eq!(put(&mut cluster, (1, 1), 7), DONE);
    assert_eq!(holders(&cluster), [2]);
    settle(&mut cluster);
    assert_eq!(holders(&cluster), [5]);

    assert_eq!(ask(&mut cluster, 5, (1, 2), LEAVE), None, "n5 still has the key");
    rounds(&mut cluster, 6);
    assert_eq!(ask(&mut cluster, 5, (1, 2), LEAVE), DONE);
    cluster.crash(5);
    assert_eq!((holders(&cluster), get(&mut cluster)), (vec![2], Some(Response::Value(Some(7)))));

    cluster.restart(5);
    rounds(&mut cluster, 2);
    assert_eq!(cluster.node(5).pointers(), None, "a restart does not undo a leave");
    assert_eq!(ask(&mut cluster, 5, (1, 3), Request::Join { node: NodeId(5) }), DONE);
    assert_eq!(ask(&mut cluster, 5, (1, 2), LEAVE), DONE, "a late copy of the leave changes nothing");
    settle(&mut cluster);
    assert_eq!(holders(&cluster), [5]);
}

#[test]
fn the_keys_of_a_crashed_node_wait_for_it() {
    let mut cluster = settled_five();
    put(&mut cluster, (1, 1), 7);
    cluster.crash(5);
    rounds(&mut cluster, 3);
    assert_eq!(ask(&mut cluster, 1, (1, 2), Request::Find { key: X }), Some(Response::Owner(NodeId(2))));
    assert_eq!((get(&mut cluster), put(&mut cluster, (2, 1), 8)), (None, None));
    cluster.restart(5);
    settle(&mut cluster);
    assert_eq!(get(&mut cluster), Some(Response::Value(Some(7))));
}

#[test]
fn a_put_that_is_tried_again_after_its_key_has_moved_changes_nothing() {
    let mut cluster = five();
    put(&mut cluster, (1, 1), 7);
    put(&mut cluster, (2, 1), 8);
    settle(&mut cluster);
    assert_eq!(put(&mut cluster, (1, 1), 7), DONE);
    assert_eq!(get(&mut cluster), Some(Response::Value(Some(8))));
}

#[test]
fn a_lost_parcel_is_sent_again_after_a_crash_and_taken_once() {
    let mut cluster = five();
    put(&mut cluster, (1, 1), 7);
    cluster.fire(5, synod_dht::Timer::Round);
    cluster.deliver_if(|envelope| !matches!(envelope.message, ChordMessage::Handover(_)));
    let parcel = cluster.network.pop().expect("the parcel is on its way").message;
    cluster.crash(2);
    cluster.restart(2);
    assert_eq!(holders(&cluster), [] as [u32; 0]);
    round(&mut cluster, 2);
    settle(&mut cluster);
    put(&mut cluster, (1, 2), 8);
    cluster.hand(2, 5, parcel);
    assert_eq!(get(&mut cluster), Some(Response::Value(Some(8))));
}

/// The rounds of n5 may be shorter than those of n2, which sends the parcel again.
#[test]
fn a_node_that_leaves_waits_for_a_parcel_that_it_missed_while_it_was_down() {
    let mut cluster = five();
    put(&mut cluster, (1, 1), 7);
    cluster.fire(5, synod_dht::Timer::Round);
    cluster.deliver_if(|envelope| !matches!(envelope.message, ChordMessage::Handover(_)));
    cluster.crash(5);
    cluster.network.clear();
    cluster.restart(5);
    assert_eq!(ask(&mut cluster, 5, (1, 2), LEAVE), None);
    (0..3).for_each(|_| round(&mut cluster, 5));
    assert_eq!(ask(&mut cluster, 5, (1, 2), LEAVE), None, "n2 has not sent its parcel again yet");
    rounds(&mut cluster, 10);
    assert_eq!(ask(&mut cluster, 5, (1, 2), LEAVE), DONE);
    cluster.crash(5);
    assert_eq!(get(&mut cluster), Some(Response::Value(Some(7))));
}

#[test]
fn many_keys_move_in_several_parcels() {
    let mut cluster = Cluster::with(
        // n3 joins at the last point of the circle, and so takes over all keys. A parcel holds at most 1,000.
        synod_dht::Config { ids: vec![1, 0, u64::MAX], ..synod_dht::Config::new(3, 1) },
        3,
        |_| Ok(()),
    );
    for key in 0..1_500 {
        ask(&mut cluster, 1, (1, key + 1), Request::Put { key, value: 1 });
    }
    settle(&mut cluster);
    let size = |(_, event)| if let ChordEvent::Took { keys, .. } = event { Some(keys) } else { None };
    assert_eq!(cluster.events().into_iter().filter_map(size).collect::<Vec<_>>(), [1_000, 500]);
}

#[test]
fn only_known_nodes_outside_the_base_can_leave() {
    let mut cluster = five();
    for (node, refusal) in [(1, Response::InBase), (0, Response::NoSuchNode), (6, Response::NoSuchNode)] {
        assert_eq!(ask(&mut cluster, 1, (1, 1), Request::Leave { node: NodeId(node) }), Some(refusal));
    }
}
