//! Disks that hold bytes: torn records are cut off, damage is found, and damaged nodes have failed
//! permanently.
//!
//! Five nodes run `Ledger`, a toy set that stores each value on a majority, and a majority must hold every
//! acknowledged value. Some tests slow the fsyncs, so that a crash finds unsynced records.
use std::{collections::BTreeSet, time::Duration};

use synod_protocol::{Place, Step, StepKind, contract::Checker};
use synod_simulator::{Config, Counts, Fault, Liveness, Outcome};

use crate::toys::{
    Ledger, LedgerConfig, MajorityHoldsAcked, fault_text, run, short_config, trace_and_outcome,
};

/// Returns a run whose faults last for a minute or 500 calls, which is long enough for disks to fail.
fn one_minute_config(seed: u64) -> Config {
    Config { operations: 500, safety: Duration::from_secs(60), clients: 6, ..short_config(seed) }
}

fn inject_often(config: &mut Config, fault: Fault) {
    let strikes = config.nemesis.strikes.get_mut(&fault).expect("it is on");
    strikes.pause = Duration::from_millis(500)..Duration::from_secs(4);
}

fn permanent_failures(steps: &[Step<'static, Ledger>]) -> Vec<(Place, String)> {
    steps
        .iter()
        .filter_map(|step| match &step.what {
            StepKind::Ended { why } => Some((step.place, why.to_string())),
            _ => None,
        })
        .collect()
}

#[test]
#[ignore = "slow"]
fn a_torn_record_is_cut_off_and_nothing_else_is_lost() {
    let mut torn = 0;
    let mut lost = 0;
    for seed in 0..15 {
        let mut config = one_minute_config(seed).with_faults(&[Fault::Crash, Fault::Disk, Fault::Torn]);
        let torn_write_probability = 1.0;
        config.disk.torn = torn_write_probability;
        let checker = (Checker::new(LedgerConfig::correct(&config)), MajorityHoldsAcked::default());
        let outcome = run(config, checker);
        assert_eq!(outcome.violation, None, "seed {seed}");
        assert_eq!(outcome.counts.ended, 0, "seed {seed}: torn is not damaged");
        torn += outcome.counts.torn_records;
        lost += outcome.counts.records_lost;
    }
    assert!(torn > 5 && lost > torn, "{torn} torn, {lost} lost");
}

#[test]
fn disks_that_hold_bytes_do_not_change_a_run_without_damage() {
    let without_bytes = |seed| short_config(seed).with_faults(&[Fault::Crash, Fault::Disk, Fault::Loss]);
    for seed in 0..10 {
        // With `Torn`, records are encoded to bytes. A torn record was lost anyway, so the steps stay the
        // same.
        let with_bytes = without_bytes(seed).with_faults(&[Fault::Torn]);
        assert_eq!(run(without_bytes(seed), ()).trace_hash, run(with_bytes, ()).trace_hash, "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn each_kind_of_damage_ends_nodes_for_good_and_no_more_than_a_minority() {
    type InjectionCount = fn(&Counts) -> u64;
    let kinds: [(Fault, InjectionCount, &[&str]); 4] = [
        (Fault::FailedSync, |c| c.failed_syncs, &["a sync failed"]),
        (Fault::BitRot, |c| c.flipped_bits, &["is damaged"]),
        (Fault::LatentError, |c| c.lost_sectors, &["cannot be read"]),
        (Fault::Misdirection, |c| c.misdirected_writes, &["is damaged", "cannot be read"]),
    ];

    for (fault, injections, why) in kinds {
        let mut failed_nodes = 0;
        let mut strikes = 0;
        for seed in 0..12 {
            let mut config = one_minute_config(seed).with_faults(&[fault, Fault::Crash]);
            inject_often(&mut config, fault);
            let (steps, Outcome { counts, .. }) = trace_and_outcome(config);

            let ended = permanent_failures(&steps);
            let places: BTreeSet<Place> = ended.iter().map(|(place, _)| *place).collect();
            assert!(places.len() <= 2 && places.len() == ended.len(), "{fault}, seed {seed}: {ended:?}");
            for (place, reason) in &ended {
                assert!(why.iter().any(|why| reason.contains(why)), "{fault}: {reason}");
                let end = steps
                    .iter()
                    .position(|step| step.place == *place && matches!(step.what, StepKind::Ended { .. }));
                let after = &steps[end.expect("it ended") + 1..];
                assert!(after.iter().all(|step| step.place != *place), "{fault}, seed {seed}: it lives on");
            }
            failed_nodes += counts.ended;
            strikes += injections(&counts);
        }

        assert!(
            failed_nodes > 5 && strikes >= failed_nodes,
            "{fault}: {failed_nodes} ended of {strikes} strikes"
        );
    }
}

#[test]
fn a_full_disk_stops_a_node_until_there_is_space() {
    let mut stopped = 0;
    let mut restarted = 0;
    for seed in 0..15 {
        let (steps, Outcome { counts, .. }) =
            trace_and_outcome(one_minute_config(seed).with_faults(&[Fault::FullDisk]));
        assert_eq!(counts.ended, 0);
        stopped += counts.crashes;
        restarted += counts.restarts;

        // A node crashes only while its disk is full.
        for step in steps.iter().filter(|step| matches!(step.what, StepKind::Crashed { .. })) {
            let announcement = |what: &str| format!("{what}full disk {}", step.place.name());
            let before = &steps[..step.number as usize];
            let last_index_of =
                |text: String| before.iter().rposition(|step| fault_text(step) == Some(&text));
            let full = last_index_of(announcement(""));
            let healed = last_index_of(announcement("healed: "));
            assert!(full.is_some() && full > healed, "seed {seed}: {step:?}");
        }
    }

    assert!(stopped > 10 && restarted > stopped / 2, "{stopped} stopped, {restarted} back");
}

#[test]
fn without_checksums_a_sweep_finds_that_something_was_lost() {
    let config = |seed| {
        let mut config =
            short_config(seed).with_faults(&[Fault::BitRot, Fault::Crash, Fault::Loss, Fault::Partition]);
        config.network.loss = 0.2;
        config
    };
    let violation_of = |config| run(config, MajorityHoldsAcked::default()).violation;
    let found = (0..300).find_map(|seed| {
        let mut config = config(seed);
        config.disk.checksums = false;
        Some((seed, violation_of(config)?))
    });
    let (seed, violation) = found.expect("a violation");
    assert_eq!(violation.property, "Survival", "seed {seed}: {violation}");
    assert_eq!(violation_of(config(seed)), None, "with checksums, seed {seed} holds");
}

#[test]
fn more_than_a_minority_is_damaged_if_the_run_asks_for_it() {
    let mut max = 0;
    for seed in 0..20 {
        let mut config = short_config(seed).with_faults(&[Fault::LatentError, Fault::Crash]);
        config.disk.damaged_at_most = Some(4);
        inject_often(&mut config, Fault::LatentError);
        let outcome = run(config, MajorityHoldsAcked::default());
        assert_eq!(outcome.violation, None, "seed {seed}: who is gone has forgotten nothing");
        max = max.max(outcome.counts.ended);
        if outcome.counts.ended > 2 {
            let ended = outcome.counts.ended as u32;
            assert_eq!(outcome.liveness, Liveness::TooFewLeft { ended }, "seed {seed}");
        }
    }
    assert_eq!(max, 4);
}
