//! The model checker keeps to the fault model that an algorithm declares for its sweeps.
use insta::assert_snapshot;
use synod::prelude::*;

use crate::{
    Register,
    planted::vr::{Ask, Config, Replica, Vr},
    test,
};

/// The variant of `Vr` without a disk, whose invariants describe faults and not the algorithm.
struct Diskless<const MAX_DOWN: u32>;

impl<const MAX_DOWN: u32> Algorithm for Diskless<MAX_DOWN> {
    type Node = Replica;
    const NAME: &'static str = "diskless";

    fn config(nodes: u32) -> Config {
        Config { nodes, diskless: true, bug: String::new() }
    }
}

impl<const MAX_DOWN: u32> Simulated for Diskless<MAX_DOWN> {
    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn deployment() -> synod::harness::Deployment<Self::Node> {
        synod::harness::Deployment::new().old_disks_never_return()
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        Vr::request(client, nth, draws)
    }

    fn max_down(_: &Config) -> Option<u32> {
        Some(MAX_DOWN)
    }

    fn has_rejoined(replica: &Replica) -> bool {
        replica.rejoined
    }

    fn invariants() -> Box<dyn Invariants<Replica>> {
        let one_recovers = invariant::<Replica>("One Recovers", |nodes| {
            match nodes.iter().filter(|(_, it)| !it.rejoined).count() {
                0 | 1 => Ok(()),
                count => Err(format!("{count} replicas recover at once")),
            }
        });
        let keeps_its_log = invariant::<Replica>("Keeps Its Log", |nodes| {
            let empty = nodes.iter().find(|(_, it)| !it.config.diskless && !it.rejoined);
            empty.map_or(Ok(()), |(id, _)| Err(format!("{id} has lost it")))
        });
        Box::new((one_recovers, keeps_its_log))
    }
}

fn headline(result: Result<impl std::fmt::Debug, String>) -> String {
    let report = result.expect_err("it fails");
    report.lines().find(|line| line.starts_with('✗')).unwrap_or(&report).to_owned()
}

#[test]
fn a_model_check_respects_the_limit_on_recovering_nodes() {
    let budget = Budget { crashes: 2, ..Budget::default() };
    assert!(ModelCheck::<Diskless<1>>::new(budget).run().is_ok());
    assert_snapshot!(headline(ModelCheck::<Diskless<2>>::new(budget).run()), @"✗ One Recovers violated: 2 replicas recover at once");
}

#[test]
fn a_sweep_respects_the_same_limit() {
    assert_eq!(Sweep::of::<Diskless<1>>(test("one-down")).nodes(5).run(0..30), Ok(()));
    assert_snapshot!(headline(Sweep::of::<Diskless<2>>(test("two-down")).nodes(5).run(0..30)), @"✗ seed 0: One Recovers violated: 2 replicas recover at once");
}

#[test]
fn a_model_check_loses_no_disk_of_an_algorithm_that_needs_them_all() {
    assert_snapshot!(headline(ModelCheck::<Register>::new(Budget::default()).wipes(1).run()), @"wipes=1: synod does not tolerate a lost disk: its `FAULTS` lack `Fault::Wipe`");
}

/// With its log on disk, a replica recovers only if it has lost that disk.
#[test]
fn a_model_check_loses_a_disk_only_if_it_is_asked_to() {
    let check = |wipes| {
        let config = Config { nodes: 3, diskless: false, bug: String::new() };
        ModelCheck::<Diskless<1>>::new(Budget { crashes: 1, ..Budget::default() })
            .config(config)
            .wipes(wipes)
            .run()
    };
    assert!(check(0).is_ok());
    assert_snapshot!(headline(check(1)), @"✗ Keeps Its Log violated: n1 has lost it");
}
