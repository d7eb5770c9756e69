//! Sweeps an algorithm, to check that it keeps its guarantees under the faults that it tolerates, and reaches
//! its coverage goals.
use std::{collections::BTreeSet, env, sync::atomic::AtomicBool};

use synod_lab_core::{
    Fault, Simulated, Subject,
    draw::{Overrides, draw},
    sweep::{Options, Swept, coverage::Coverage, plan::Seeds, sweep, tally::Tally},
};
use synod_simulator::Tally as Goals;

/// Returns the number of seeds that the environment asks for, if any. For example,
/// `SYNOD_SEEDS=2000 cargo test --release -p synod-raft-lab sweep -- --include-ignored` runs that many seeds.
pub fn seeds() -> Option<u64> {
    env::var("SYNOD_SEEDS").ok().map(|seeds| seeds.parse().expect("SYNOD_SEEDS is a number"))
}

/// Returns the algorithm's table of functions, with stubs for those that shrink, replay and draw a violation.
/// These tests never call them, and they would take longer to compile than the sweep takes to run.
pub const fn without_reports<A: Simulated>() -> Subject {
    Subject {
        shrink_untimed_runs: |_| unreachable!(),
        record_deviations: |_, _| unreachable!(),
        shrink_timed_run: |_, _| unreachable!(),
        shrink_actions: |_| unreachable!(),
        parse_actions: |_| unreachable!(),
        interpreter: |_| unreachable!(),
        replay: |_, _| unreachable!(),
        ..Subject::of::<A>().without_debugger()
    }
}

/// Sweeps the first seeds under these faults and settings, and goes on after a violation.
pub fn run_sweep<A: Simulated>(seeds: u64, faults: &[Fault], settings: &[(&str, &str)]) -> Swept {
    let subject = const { without_reports::<A>() };
    let settings = settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let options = Options {
        faults: faults.to_vec(),
        overrides: Overrides { scenario: None, set: settings },
        keep_going: true,
        ..Options::new(&subject, Seeds { from: 0, to: seeds })
    };
    let interrupted = AtomicBool::new(false);
    let mut no_progress = ();
    let swept = sweep(&subject, &options, &interrupted, &mut no_progress);
    // A sweep refuses a seed whose configuration is invalid.
    assert!(swept.refused.is_none(), "{}: {:?}", A::NAME, swept.refused);
    swept
}

/// Checks that a short sweep finds no violation.
pub fn sweep_holds<A: Simulated>() {
    let lost_disk_seeds = 2;
    sweep_without_violation::<A>(seeds().unwrap_or(6), lost_disk_seeds);
}

/// Checks that a longer sweep finds no violation, reaches each coverage goal of
/// [`Simulated::coverage_goals`], and checks each property in some seed. Each free setting of a built-in
/// algorithm must also change node by node. It belongs in a slow test.
pub fn sweep_reaches_every_goal<A: Simulated>() {
    let name = A::NAME;
    let lost_disk_seeds = 20;
    let (goals, coverage) = sweep_without_violation::<A>(seeds().unwrap_or(60), lost_disk_seeds);
    assert_eq!(goals.unreached().collect::<Vec<_>>(), [] as [&str; 0], "{name}: {goals:?}");
    for checked in coverage.iter() {
        assert!(checked.seeds() > 0, "{name}: no seed checks {}: {}", checked.property, checked.reason());
    }
    if A::IS_BUILT_IN {
        each_free_setting_changes::<A>();
    }
}

/// Checks that a sweep of the usual size varies every free setting, and runs the first seed that varies each.
fn each_free_setting_changes<A: Simulated>() {
    const SEEDS: u64 = 1_000;
    let subject = const { without_reports::<A>() };
    let options = Options::new(&subject, Seeds { from: 0, to: SEEDS });
    assert_eq!(options.check_all_settings_vary(&subject), Ok(()), "{}", A::NAME);

    let mut changed = BTreeSet::new();
    for seed in 0..SEEDS {
        let timed = draw(&subject, seed, &options.faults, &options.overrides);
        let Some(mixed) = options.mixed_config(&subject, &timed) else { continue };
        let before = changed.len();
        changed.extend(mixed.mixed.new_values.keys().cloned());
        if changed.len() > before {
            let one_seed = Options::new(&subject, Seeds { from: seed, to: seed + 1 });
            let swept = sweep(&subject, &one_seed, &AtomicBool::new(false), &mut ());
            assert!(swept.tally.violated.is_empty(), "{}: {:?}", A::NAME, swept.tally.violated);
        }
    }
}

/// Sweeps under the faults that the algorithm tolerates, and returns what the runs covered. If it tolerates
/// the loss of a disk (`Fault::Wipe`), `lost_disk_seeds` further seeds inject only that fault.
fn sweep_without_violation<A: Simulated>(seeds: u64, lost_disk_seeds: u64) -> (Goals, Coverage) {
    let name = A::NAME;
    let Swept { tally, coverage, .. } = run_sweep::<A>(seeds, A::FAULTS, &[]);
    let mut tallies = vec![tally];
    if A::FAULTS.contains(&Fault::Wipe) {
        // The few seeds above rarely lose a disk, because that needs a cluster that can tolerate the loss.
        tallies.push(run_sweep::<A>(lost_disk_seeds, &[Fault::Wipe], &[("nodes", "7")]).tally);
    }
    let mut goals = Goals::default();
    // An `undecided` seed has no verdict, for example because its history was too hard to check.
    for Tally { violated, undecided, sometimes, .. } in &tallies {
        assert!(
            violated.is_empty() && undecided.is_empty(),
            "{name}: {violated:?} {undecided:?}\n`cargo run -- sweep {name}` shrinks a violation and prints its diagram"
        );
        goals += sometimes;
    }
    let count = goals.iter().count();
    assert!(
        count >= 4,
        "{name} names {count} coverage goals in `Simulated::coverage_goals`: name four or more, to see what its runs test"
    );
    (goals, coverage)
}
