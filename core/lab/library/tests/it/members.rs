//! Tests the checks for hosted membership libraries (`Membership`), on a failure detector that sends
//! heartbeats to all nodes.
//!
//! After the faults, the simulator heals a majority, which must list exactly itself, and then all nodes,
//! which must list each other. A sweep first replays the failures that are saved in `failure_folder()`.
use std::{collections::BTreeMap, fs, time::Duration};

use insta::assert_snapshot;
use synod_lab_library::{Boot, Cluster, Io, Library, Membership};

use crate::{assert_seeds_pass, failure_folder, failure_report, headline, sweep_seeds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    SendsNoHeartbeats,
    ListsEverybody,
    NeverReadmitsAPeer,
}

struct Heartbeats {
    bug: Bug,
    peers: Vec<u64>,
    /// When each peer was last heard.
    last_heard: BTreeMap<u64, Duration>,
    now: Duration,
}

impl Heartbeats {
    fn is_alive(&self, peer: &u64) -> bool {
        self.last_heard.get(peer).is_some_and(|last_heard| self.now - *last_heard < Duration::from_secs(3))
    }
}

impl Library for Heartbeats {
    fn receive(&mut self, from: u64, _: &[u8], io: &mut Io) {
        if self.bug != Bug::NeverReadmitsAPeer || self.is_alive(&from) || !self.last_heard.contains_key(&from)
        {
            self.last_heard.insert(from, io.elapsed());
        }
    }

    fn tick(&mut self, io: &mut Io) {
        self.now = io.elapsed();
        if self.bug != Bug::SendsNoHeartbeats {
            self.peers.iter().for_each(|peer| io.send(*peer, "Heartbeat", []));
        }
    }
}

impl Membership for Heartbeats {
    fn members(&self) -> Vec<u64> {
        self.peers
            .iter()
            .copied()
            .filter(|peer| self.bug == Bug::ListsEverybody || self.is_alive(peer))
            .collect()
    }
}

fn cluster(bug: Bug) -> Cluster {
    let boot = move |boot: &Boot| Heartbeats {
        bug,
        peers: boot.peers(),
        last_heard: BTreeMap::new(),
        now: Duration::ZERO,
    };
    Cluster::membership("heartbeats", boot).tick_every(Duration::from_millis(500))
}

#[test]
fn the_correct_detector_holds() {
    assert_seeds_pass(cluster(Bug::None), 10);
}

#[test]
fn a_detector_that_sees_nobody_does_not_pass() {
    assert_snapshot!(headline(&failure_report(cluster(Bug::SendsNoHeartbeats))), @"✗ seed 0: Members are the live nodes violated: 15s after the heal, n2 sees n2, and the live nodes are n2 n4 n5");
}

/// Every seed must fail, also one whose clients call only nodes that are cut off.
#[test]
#[ignore = "slow"]
fn nodes_that_are_cut_off_must_be_given_up() {
    let cluster =
        cluster(Bug::ListsEverybody).shrinking_for(Duration::ZERO).keeping_failures_in(failure_folder());
    for seed in 0..12 {
        let _ = fs::remove_dir_all(failure_folder());
        let report = cluster.try_sweep(seed..seed + 1).expect_err("the members were not checked");
        assert!(report.contains("Members are the live nodes violated"), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn nodes_that_come_back_must_be_seen_again() {
    let report = sweep_seeds(cluster(Bug::NeverReadmitsAPeer).keep_going().shrinking_for(Duration::ZERO), 5)
        .unwrap_err();
    assert!(report.contains("Convergence after the heal violated"), "{report}");
}
