//! The claims of Zave (2017) about the ring, and of Stoica et al. (2001) about lookups.
//!
//! The ring order is n1, n4, n5, n2, n3. n1 to n3 form the base, and n4 and n5 join it.
use synod_dht::{ChordEvent, ChordMessage, Config, Request, Response, Timer, point_of, watch};
use synod_protocol::NodeId;

use crate::{Cluster, ask, five, round, rounds, settle, settled_five, successors, up};

/// Lets n4 join, and loses the message that would tell n1 of it.
fn with_an_appendage() -> Cluster {
    let mut cluster = five();
    cluster.fire(4, Timer::Round);
    cluster.deliver_if(|envelope| envelope.message != ChordMessage::Hurry);
    cluster.network.clear();
    cluster
}

#[test]
fn a_join_closes_the_ring_without_a_further_round() {
    let mut cluster = five();
    round(&mut cluster, 4);
    assert_eq!(watch::rings(&up(&cluster)), [[1, 4, 2, 3].map(NodeId)]);
}

#[test]
fn a_joiner_is_an_appendage_until_its_predecessor_stabilizes() {
    let mut cluster = with_an_appendage();
    assert_eq!(successors(&cluster, 4), [2, 3]);
    assert_eq!(watch::rings(&up(&cluster)), [[1, 2, 3].map(NodeId)]);
    round(&mut cluster, 1);
    assert_eq!(successors(&cluster, 1), [4, 2]);
    assert_eq!(watch::rings(&up(&cluster)), [[1, 4, 2, 3].map(NodeId)]);
}

#[test]
fn a_dead_node_is_not_adopted() {
    let mut cluster = with_an_appendage();
    cluster.crash(4);
    round(&mut cluster, 1);
    assert!(!cluster.events().iter().any(|(_, event)| matches!(event, ChordEvent::Adopted { .. })));
    assert_eq!(successors(&cluster, 1), [2, 3]);
    assert_eq!(cluster.node(2).pointers().map(|ring| ring.predecessor), Some(NodeId(1)));
}

#[test]
fn a_live_predecessor_is_not_replaced_by_a_farther_one() {
    let mut cluster = settled_five();
    cluster.hand(1, 2, ChordMessage::Notify);
    round(&mut cluster, 3);
    assert_eq!(watch::not_ideal(&up(&cluster)), None);
}

#[test]
fn the_ring_survives_the_failure_of_a_whole_list() {
    let mut cluster = settled_five();
    assert_eq!(successors(&cluster, 1), [4, 5]);
    cluster.crash(4);
    cluster.crash(5);
    round(&mut cluster, 1);
    assert_eq!(successors(&cluster, 1), [2, 3]);
}

#[test]
fn a_restarted_node_joins_only_after_its_predecessor_has_dropped_it() {
    let mut cluster = settled_five();
    cluster.crash(4);
    cluster.restart(4);
    round(&mut cluster, 4);
    assert_eq!(cluster.node(4).pointers(), None);
    settle(&mut cluster);
}

/// The proof does not cover this, but `synod torture` kills any node.
#[test]
fn a_member_of_the_base_that_restarts_finds_its_place_again() {
    let mut cluster = settled_five();
    cluster.crash(1);
    rounds(&mut cluster, 3);
    assert_eq!(successors(&cluster, 3), [4, 5]);
    cluster.restart(1);
    settle(&mut cluster);
}

#[test]
fn a_base_that_was_down_as_a_whole_comes_back_as_a_second_ring() {
    let mut cluster = settled_five();
    for id in [2, 3, 1] {
        cluster.crash(id);
        rounds(&mut cluster, 3);
    }
    (1..=3).for_each(|id| cluster.restart(id));
    rounds(&mut cluster, 20);
    let message = watch::not_ideal(&up(&cluster));
    assert_eq!(message.as_deref(), Some("the members form 2 rings: [n1 n2 n3] and [n4 n5]"));
}

#[test]
fn two_rings_never_merge() {
    let mut cluster = settled_five();
    cluster.crash(2);
    cluster.restart(2);
    cluster.isolate(2);
    rounds(&mut cluster, 3);
    cluster.heal();
    rounds(&mut cluster, 20);
    let message = watch::not_ideal(&up(&cluster));
    assert_eq!(message.as_deref(), Some("the members form 2 rings: [n1 n4 n5 n3] and [n2]"));
}

/// Finds 64 keys, checks their owners, and returns the mean number of hops.
fn mean_hops(cluster: &mut Cluster, config: &Config) -> f64 {
    cluster.told.clear();
    for key in 0..64 {
        let owner = (1..=32).map(NodeId).min_by_key(|node| config.id(*node).wrapping_sub(point_of(key)));
        assert_eq!(
            ask(cluster, key as u32 % 32 + 1, (1, key + 1), Request::Find { key }),
            owner.map(Response::Owner)
        );
    }
    let hops = |(_, event)| if let ChordEvent::Found { hops, .. } = event { hops } else { 0 };
    f64::from(cluster.events().into_iter().map(hops).sum::<u32>()) / 64.0
}

#[test]
fn fingers_cut_the_hops_to_half_of_log_n_and_change_no_answer() {
    let config = Config::new(32, 2);
    let mut cluster = Cluster::with(config.clone(), 32, |_| Ok(()));
    settle(&mut cluster);
    assert!(mean_hops(&mut cluster, &config) > 12.0);
    for id in (1..=32).cycle().take(32 * 12) {
        cluster.fire(id, Timer::FixFinger);
        cluster.deliver();
    }
    let hops = mean_hops(&mut cluster, &config);
    assert!((1.5..3.0).contains(&hops), "{hops}");
}
