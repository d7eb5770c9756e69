//! Clients whose requests come from a proptest strategy.
use std::collections::BTreeSet;

use proptest::prelude::*;
use synod::{Algorithm, Promise, Simulated, simulator::Site};
use synod_lab::{ClientId, Draws, testing::Sweep};

use crate::toy::{Ask, Defect, STALE, Server, Toy};

fn requests() -> impl Strategy<Value = Ask> {
    prop_oneof![
        3 => Just(Ask::Get),
        1 => (0..100_i64).prop_map(Ask::Put),
    ]
}

/// The register whose backups answer reads with stale values.
struct Register;

impl Algorithm for Register {
    type Node = Server;
    const NAME: &'static str = "toy-with-proptest";

    fn config(nodes: u32) -> (u32, Defect) {
        Toy::<STALE>::config(nodes)
    }
}

impl Simulated for Register {
    const FAULTS: &'static [synod_lab::Fault] = &[];

    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Ask {
        synod::sample(&requests(), draws)
    }

    fn promise() -> Promise<Server> {
        Toy::<STALE>::promise()
    }
}

fn drawn(seed: u64) -> Vec<Ask> {
    (1..=400).map(|nth| synod::sample(&requests(), &mut Draws::new(seed, Site::Workload, 1, nth))).collect()
}

#[test]
fn requests_follow_the_strategy_and_depend_on_the_seed_alone() {
    assert_eq!(drawn(1), drawn(1));
    assert_ne!(drawn(1), drawn(2));
    let put = |ask| if let Ask::Put(value) = ask { Some(value) } else { None };
    let puts: Vec<i64> = drawn(1).into_iter().filter_map(put).collect();
    assert!((70..130).contains(&puts.len()), "{} of 400 requests are puts", puts.len());
    assert!(BTreeSet::from_iter(puts).len() > 40);
}

#[test]
fn a_sweep_with_these_requests_finds_a_stale_read() {
    let report = Sweep::of::<Register>(crate::test("proptest")).run(0..50);
    let report = report.expect_err("the other nodes get no copies");
    assert!(report.contains("Linearizability violated"), "{report}");
}

#[test]
#[should_panic = "Loosen its `prop_filter`"]
fn a_strategy_without_values_is_an_error() {
    synod::sample(&Just(1).prop_filter("never", |_| false), &mut Draws::new(1, Site::Workload, 1, 1));
}
