//! Faults leave every group of nodes as many members as it needs.
//!
//! Two things are checked: which nodes lose their disks, by a wipe or a permanent failure (`Ended`), and
//! which nodes the simulator heals after the faults (`core`). The algorithm, a toy `Ledger`, does not matter
//! here.
use std::collections::BTreeSet;

use synod_protocol::{NodeId, Place, Recording, Step, StepKind};
use synod_simulator::{Config, Fault, Group, Liveness, Tolerance};

use crate::toys::{Ledger, LedgerConfig, as_dyn_observer, short_config, simulation};

/// Three nodes of which two are needed, one that is needed alone, and two that can replace each other. The
/// node n7 is in no group.
fn groups(_: &LedgerConfig) -> Vec<Group> {
    let of = |ids: &[u32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
    vec![Group::majority_of(of(&[1, 2, 3])), Group::majority_of(of(&[4])), Group::any_of(of(&[5, 6]))]
}

/// Configures seven nodes, of which the whole cluster needs `needed`, in addition to what the groups need.
fn config(seed: u64, needed: u32, faults: &[Fault]) -> Config {
    let tolerance = Tolerance { needed: Some(needed), ..Tolerance::default() };
    let mut config =
        Config { nodes: 7, operations: u64::MAX, tolerance, ..short_config(seed) }.with_faults(faults);
    config.clients = 1;
    config.liveness.within /= 10;
    config
}

/// Returns the nodes that lost their disks, and those that were healed.
fn run(config: Config) -> (BTreeSet<u32>, Vec<u32>) {
    let mut recording = Recording::default();
    let healed = match simulation(config, as_dyn_observer(&mut recording)).groups(groups).run().liveness {
        Liveness::Live { core, .. } | Liveness::Stuck { core, .. } => core.iter().map(|id| id.0).collect(),
        _ => Vec::new(),
    };
    let lost = |step: &Step<'static, Ledger>| match (step.place, &step.what) {
        (Place::Node(id), StepKind::Ended { .. } | StepKind::Wiped) => Some(id.0),
        _ => None,
    };
    (recording.steps().iter().filter_map(lost).collect(), healed)
}

fn failing_disks(seed: u64) -> Config {
    let mut config = config(seed, 1, &[Fault::FailedSync]);
    config.set_knob("nemesis.failed-sync", "every 10ms..50ms for 300ms..400ms").expect("a knob");
    config
}

#[test]
fn every_group_keeps_what_it_needs_and_just_that_is_healed() {
    let mut ever_lost = BTreeSet::new();
    for seed in 0..12 {
        let (lost, healed) = run(failing_disks(seed));
        let among = |group: &[u32]| healed.iter().filter(|id| group.contains(id)).count();
        assert_eq!([&[1, 2, 3][..], &[4], &[5, 6], &[7]].map(among), [2, 1, 1, 0], "seed {seed}: {healed:?}");
        assert!(healed.iter().all(|id| !lost.contains(id)), "seed {seed}: {lost:?} and {healed:?}");
        ever_lost.extend(lost);
    }
    assert_eq!(ever_lost, BTreeSet::from([1, 2, 3, 5, 6, 7]));
}

#[test]
fn a_run_that_sets_its_own_limit_damages_any_group() {
    let unlimited = |seed| {
        let mut config = failing_disks(seed);
        config.disk.damaged_at_most = Some(7);
        run(config).0
    };
    assert!((0..12).any(|seed| unlimited(seed).contains(&4)));
}

#[test]
fn the_tolerance_of_the_whole_cluster_holds_too() {
    let (_, healed) = run(config(0, 6, &[]));
    assert!(healed.len() == 6 && healed.contains(&4), "{healed:?}");
}

#[test]
fn no_disk_is_wiped_in_a_group_that_needs_all_its_members() {
    let mut wiped = BTreeSet::new();
    for seed in 0..4 {
        let mut config = config(seed, 1, &[Fault::Wipe]);
        config.process.may_wipe = true;
        config.set_knob("nemesis.wipe", "every 10ms..50ms for 10ms..50ms").expect("a knob");
        wiped.extend(run(config).0);
    }
    assert_eq!(wiped, BTreeSet::from([1, 2, 3, 5, 6, 7]));
}
