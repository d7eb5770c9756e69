//! Multi-Paxos with quorums for which a majority is not enough, and with acceptors that come and go: what no sweep draws. And ABD and
//! Dynamo in runs that are larger than those of sweeps.
use std::sync::atomic::{AtomicUsize, Ordering};

use synod_lab::{
    Simulated, Subject,
    abd::Abd,
    draw::{Overrides, draw},
    dynamo::{Dynamo, DynamoNode},
    multi_paxos::MultiPaxos,
    simulate,
};
use synod_paxos::{QuorumSizes, multi};
use synod_protocol::NodeId;
use synod_simulator::{ClientCall, Config, Draws, Fault, Liveness, Repeat, Site, Tolerance, repeating};

use crate::{
    runs::complaint,
    support::{config, run, size},
};

/// Runs five servers that are configured so, and fails if something is wrong. Says how often the acceptors changed.
fn changes(config: &Config, node: multi::Config) -> usize {
    let outcome = simulate::<MultiPaxos>(config, node, &mut ()).expect("the knobs make sense");
    assert_eq!(complaint::<MultiPaxos>(&outcome), None, "seed {}", config.seed);
    let is_change =
        |call: &&ClientCall<_>| matches!(call.returned, Some((_, multi::Response::Reconfigured { .. })));
    outcome.calls.iter().filter(is_change).count()
}

/// Logs that are cut all the time.
fn cut_often() -> multi::Config {
    multi::Config { snapshot_every: 20, kept_behind_snapshot: 3, ..multi::Config::new((1..=5).map(NodeId)) }
}

/// Every run has churn, with a window small enough to run ahead of it.
#[test]
fn acceptors_change_under_all_faults() {
    let set = [("load.churn", "5"), ("nodes", "5"), ("operations", "500"), ("safety", "15s")];
    let set = set.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let (subject, overrides) = (Subject::of::<MultiPaxos>(), Overrides { scenario: None, set });
    let changed: usize = (0..30)
        .map(|seed| {
            let config = draw(&subject, seed, &Fault::ALL, &overrides);
            let window = [1, 2, 8, 64][seed as usize % 4];
            changes(&config, multi::Config { window, ..cut_often() })
        })
        .sum();
    assert!(changed > 100, "{changed} changes of acceptors");
}

/// Of five, four must promise and two must vote, or the other way round: while four are whole, it serves.
#[test]
fn flexible_quorums_under_all_faults() {
    for (phase_1, phase_2) in [(4, 2), (2, 4)] {
        for seed in 0..20 {
            let mut config = config::<MultiPaxos>(seed, &size(5, 500, 15), &Fault::ALL);
            config.tolerance = Tolerance { needed: Some(4), ..Tolerance::default() };
            changes(&config, multi::Config { quorums: QuorumSizes { phase_1, phase_2 }, ..cut_often() });
        }
    }
}

#[test]
fn registers_and_dynamo_take_ten_thousand_keys() {
    fn check<A: Simulated>() {
        let mut config = config::<A>(1, &size(3, 300, 5), &[Fault::Crash]);
        config.load.insert("keys".to_owned(), "10000".to_owned());
        assert!(A::load(&config.load).is_ok());
        let outcome = run::<A>(&config, &mut ());
        assert_eq!(outcome.violation, None);
        assert!(matches!(outcome.liveness, Liveness::Live { .. }), "{:?}", outcome.liveness);
    }
    check::<Abd>();
    check::<Dynamo>();
}

/// A get has no place for a context, so no earlier call ends the search for one.
#[test]
fn a_client_looks_at_no_more_earlier_calls_in_a_run_that_is_ten_times_as_long() {
    static LOOKS: AtomicUsize = AtomicUsize::new(0);
    let never: Repeat<DynamoNode> = |_, _| {
        LOOKS.fetch_add(1, Ordering::Relaxed);
        None
    };
    let outcome = run::<Dynamo>(&config::<Dynamo>(1, &size(3, 1, 1), &[]), &mut ());
    let call = outcome.calls.iter().find(|call| call.returned.is_some()).expect("a call is answered");
    let looks = [3_000, 30_000].map(|calls| {
        let mut draws = Draws::new(1, Site::Workload, 0, 0);
        repeating(never, call.request.clone(), call.client, &vec![call.clone(); calls], &mut draws);
        LOOKS.swap(0, Ordering::Relaxed)
    });
    assert_eq!(looks, [2 * 1_024; 2]);
}
