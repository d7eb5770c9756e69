//! Tests the workload of Multi-Paxos.
//!
//! With the parameter `churn`, clients sometimes request a reconfiguration to some of that many servers.
use insta::assert_snapshot;
use synod_lab_core::{Simulated, load::WorkloadParams};
use synod_paxos_lab::multi_paxos::{MultiPaxos, Request, wish};
use synod_simulator::{Draws, Site};

#[test]
fn what_is_drawn_is_known() {
    for (seed, nodes) in (0..50).zip([1, 3, 5, 7].into_iter().cycle()) {
        let mut draws = Draws::new(seed, Site::Swarm, 0, 0);
        assert!(MultiPaxos::load(&MultiPaxos::random_workload(nodes, &mut draws)).is_ok());
    }

    let refused = |name: &str, value: &str| {
        let params = WorkloadParams::from([(name.to_owned(), value.to_owned())]);
        MultiPaxos::load(&params).expect_err("it makes no sense").to_string()
    };
    assert!(refused("churn", "2").contains("from 3 to 9"));
    assert_snapshot!(refused("chrn", "3"), @"there is no load.chrn; this algorithm has keys, skew, reads, values and churn");
}

/// For any requested acceptors, quorums of both phases survive the tolerated number of failures.
#[test]
fn a_wish_leaves_what_may_be_lost() {
    for seed in 0..200 {
        let mut draws = Draws::new(seed, Site::Swarm, 0, 0);
        let servers = 3 + (seed % 5) as u32;
        let Request::Reconfigure(wish) = wish(servers, &mut draws) else { panic!("it is a wish") };
        let params = WorkloadParams::from([("churn".to_owned(), servers.to_string())]);
        let lost =
            servers - MultiPaxos::tolerance_under(&params, servers).needed.expect("more than a majority");
        let left = wish.members.len() - lost as usize;
        assert!(left >= wish.quorums.phase_1 && left >= wish.quorums.phase_2, "{wish:?}");
    }
}
