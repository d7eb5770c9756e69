//! The same seed gives the same run.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority.
use synod_protocol::Recording;
use synod_simulator::{Fault, QueueKind};

use crate::toys::{run, short_config, simulation};

#[test]
fn the_same_seed_twice_gives_the_same_steps_and_the_same_outcome() {
    for seed in 0..20 {
        let run = || {
            let mut recording = Recording::default();
            let outcome = run(short_config(seed).swarm(&Fault::DEFAULT), &mut recording);
            (recording.into_steps(), outcome)
        };
        let (steps, outcome) = run();
        let (steps_again, outcome_again) = run();
        assert_eq!(steps, steps_again, "seed {seed}");
        assert_eq!(outcome, outcome_again, "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn other_seeds_give_other_hashes() {
    let mut hashes: Vec<u64> = (0..200).map(|seed| run(short_config(seed), ()).trace_hash).collect();
    hashes.sort_unstable();
    hashes.dedup();
    assert_eq!(hashes.len(), 200);
}

#[test]
fn observers_do_not_change_a_run() {
    let config = || short_config(3).with_faults(&Fault::DEFAULT);
    assert_eq!(run(config(), ()).trace_hash, run(config(), Recording::default()).trace_hash);
}

#[test]
fn one_event_at_a_time_is_the_same_run() {
    let config = short_config(4).with_faults(&Fault::DEFAULT);
    let at_once = simulation(config.clone(), ()).run();
    let mut simulation = simulation(config, ());
    let mut now = simulation.now();
    while simulation.step() {
        assert!(now <= simulation.now());
        assert!(simulation.nodes().iter().count() <= 5);
        now = simulation.now();
    }
    assert_eq!(simulation.outcome(), at_once);
}

/// The two queues share no code, so that a mistake in one of them changes a run.
#[test]
#[ignore = "slow"]
fn both_event_queues_give_the_same_run() {
    for seed in 0..60 {
        let config = short_config(seed).swarm(&Fault::DEFAULT);
        let outcomes = QueueKind::ALL.map(|kind| simulation(config.clone(), ()).on(kind).run());
        assert_eq!(outcomes[0], outcomes[1], "seed {seed}");
    }
}

/// Timers that were set before the move must still work in the new queue.
#[test]
fn the_events_may_move_to_another_queue_in_the_middle() {
    for seed in 0..20 {
        let config = short_config(seed).swarm(&Fault::DEFAULT);
        let start = || simulation(config.clone(), ());
        let mut simulation = start();
        for kind in QueueKind::ALL {
            let _ = (0..700).take_while(|_| simulation.step()).count();
            simulation = simulation.on(kind);
        }
        assert_eq!(simulation.run(), start().run(), "seed {seed}");
    }
}

/// If this hash changes, every printed seed means another run. The hash is the same in debug and release
/// builds.
#[test]
fn a_seed_replays_after_any_upgrade() {
    // The pinned values are those of a run with the first eight classes of faults.
    let outcome = run(short_config(1).with_faults(&Fault::DEFAULT[..8]), ());
    let end_nanos = outcome.end.0;
    assert_eq!(
        (outcome.trace_hash, outcome.counts.steps, end_nanos),
        (2023501390345616378, 6814, 18054045745)
    );
}
