//! Disks: group commit, and what a crash keeps.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority.
use std::time::Duration;

use synod_protocol::{Effect, NodeId, Place, StepKind};
use synod_simulator::{Config, Disk, Fault};

use crate::toys::{Ledger, short_config, trace_of};

fn with_30_ms_syncs(config: Config) -> Config {
    let sync = Duration::from_millis(30)..Duration::from_millis(31);
    Config { disk: Disk { sync, ..config.disk.clone() }, ..config }
}

fn records_in(effects: &[Effect<Ledger>]) -> u64 {
    effects.iter().filter(|effect| matches!(effect, Effect::Persist(_))).count() as u64
}

#[test]
fn one_sync_covers_all_records_that_were_written_before_it_began() {
    let mut config = Config { clients: 30, ..with_30_ms_syncs(short_config(1)) };
    config.client.think = Duration::ZERO..Duration::from_millis(1);
    let node = Place::Node(NodeId(1));

    let mut written = 0;
    let mut synced = 0;
    let mut largest = 0;
    // When the fsync in progress began, and what it must cover.
    let mut under_way = None;

    for step in trace_of(config).iter().filter(|step| step.place == node) {
        written += records_in(step.what.effects());
        if let StepKind::Synced { records } = step.what {
            let (since, covers) = under_way.take().expect("a sync that began");
            assert_eq!(records, covers, "at {}", step.at);
            let took = step.at - since;
            assert!((30..=31).contains(&took.as_millis()), "{took:?}");
            largest = largest.max(records - synced);
            synced = records;
        }
        if under_way.is_none() && written > synced {
            under_way = Some((step.at, written));
        }
    }

    assert!(largest >= 5, "no group was larger than {largest}");
}

#[test]
fn an_output_leaves_when_the_records_before_it_are_durable_and_not_before() {
    let steps = trace_of(with_30_ms_syncs(short_config(1)));
    let mut at_once = 0;
    for step in &steps {
        let StepKind::Sent { cause, effect, .. } = step.what else { continue };
        let origin = &steps[cause as usize];
        let before = &origin.what.effects()[..effect as usize];
        let waited = step.at - origin.at;
        if records_in(before) > 0 {
            assert!(waited >= Duration::from_millis(30), "{step:?} waited {waited:?}");
        }
        at_once += u32::from(waited.is_zero());
    }
    assert!(at_once > 100, "outputs with no record before them wait for nothing");
}

#[test]
fn a_crash_keeps_what_was_synced_and_a_prefix_of_the_rest() {
    let mut kept_none = 0;
    let mut kept_some = 0;
    let mut kept_all = 0;

    for seed in 0..60 {
        let config = with_30_ms_syncs(short_config(seed).with_faults(&[Fault::Crash, Fault::Disk]));
        let nodes = config.nodes;
        let steps = trace_of(config);
        for id in (1..=nodes).map(NodeId) {
            let mut written: u64 = 0;
            let mut synced: u64 = 0;
            for step in steps.iter().filter(|step| step.place == Place::Node(id)) {
                match step.what {
                    StepKind::Synced { records } => synced = records,
                    StepKind::Crashed { records } => {
                        assert!((synced..=written).contains(&records), "{step:?}: {synced}..={written}");
                        if written - synced >= 2 {
                            kept_none += u32::from(records == synced);
                            kept_all += u32::from(records == written);
                            kept_some += u32::from(synced < records && records < written);
                        }
                        written = records;
                        synced = records;
                    }
                    StepKind::Booted { records, .. } => assert_eq!(records, written),
                    _ => {}
                }
                written += records_in(step.what.effects());
            }
        }
    }

    assert!(
        kept_none > 0 && kept_some > 0 && kept_all > 0,
        "kept of two records or more: none {kept_none}, some {kept_some}, all {kept_all}"
    );
}

#[test]
fn a_crash_may_interrupt_a_step_that_writes_a_record() {
    let mut interrupted = 0;
    for seed in 0..40 {
        let steps = trace_of(short_config(seed).with_faults(&[Fault::Crash]));
        for (crash, index) in
            steps.iter().zip(0usize..).filter(|(step, _)| matches!(step.what, StepKind::Crashed { .. }))
        {
            // The crash has interrupted the node's last step if both have the same time.
            let Some(last) = steps[..index]
                .iter()
                .rfind(|step| step.place == crash.place && !step.what.effects().is_empty())
            else {
                continue;
            };
            interrupted += u32::from(records_in(last.what.effects()) > 0 && last.at == crash.at);
        }
    }
    assert!(interrupted > 10, "{interrupted} crashes in a step that wrote a record");
}
