//! Each kind of fault can be switched on alone without changing the random draws of the others, and invalid
//! settings are refused.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority. A run's trace announces each
//! injected fault with a text, such as `slow disk`, or `cut` and `ring` for partitions.
use std::time::Duration;

use insta::assert_snapshot;
use synod_protocol::{Place, Step, StepKind, Time};
use synod_simulator::{Action, Config, Fault, Moment, Scenario};

use crate::toys::{Ledger, announcements, run, short_config, trace_of};

/// Returns the announcements that contain this text, with their times, except those of the liveness phase,
/// whose beginning depends on the clients.
fn announcements_with(steps: &[Step<'static, Ledger>], text_part: &str) -> Vec<(Time, String)> {
    announcements(steps).into_iter().filter(|(_, what)| what.contains(text_part)).collect()
}

#[test]
fn removing_one_kind_of_fault_leaves_the_other_injections_unchanged() {
    for seed in 0..10 {
        let mut config = Config { operations: u64::MAX, ..short_config(seed) }.with_faults(&Fault::DEFAULT);
        // Which node is the leader depends on all faults before, so no fault may be aimed at leaders here.
        config.nemesis.at_favourite = 0.0;

        let all = trace_of(config.clone());
        for (fault, unaffected_texts) in [
            (Fault::Crash, ["cut", "ring", "slow disk"]),
            (Fault::Disk, ["cut", "ring", "one-way"]),
            (Fault::Loss, ["cut", "ring", "slow disk"]),
        ] {
            let fewer = trace_of(config.clone().without_faults(&[fault]));
            for text_part in unaffected_texts {
                assert_eq!(
                    announcements_with(&all, text_part),
                    announcements_with(&fewer, text_part),
                    "seed {seed} without {fault}"
                );
            }
        }
        assert!(!announcements_with(&all, "slow disk").is_empty());
    }
}

#[test]
fn a_loss_that_is_removed_leaves_the_delays_of_the_packets_as_they_were() {
    // Both runs are equal until the first loss, because the delay of a packet depends only on its link and
    // its number.
    let lossy = short_config(1).with_faults(&[Fault::Loss]);
    let lossless = short_config(1);
    let lossy = trace_of(lossy);
    let lossless = trace_of(lossless);
    let first = lossy.iter().position(|step| matches!(step.what, StepKind::Dropped { .. })).expect("a loss");
    assert!(first > 10);
    assert_eq!(lossy[..first], lossless[..first]);

    // A client that has lost no packet goes on to call at the same times in both runs.
    let time_of_call = |steps: &[Step<'static, Ledger>], number| {
        steps.iter().find_map(|step| match &step.what {
            StepKind::Called { caller, .. } if caller.client.0 == 3 && caller.number == number => {
                Some(step.at)
            }
            _ => None,
        })
    };
    assert_eq!(time_of_call(&lossy, 1), time_of_call(&lossless, 1));
}

#[test]
fn names_are_read_and_printed() {
    for fault in Fault::DEFAULT {
        assert_eq!(Fault::named(&fault.to_string()), Some(fault));
    }
    assert_eq!(synod_simulator::parse_faults("crash, one-way"), Ok(vec![Fault::Crash, Fault::OneWay]));
    assert_eq!(synod_simulator::parse_faults("all"), Ok(Fault::DEFAULT.to_vec()));
    assert_eq!(synod_simulator::parse_faults("none"), Ok(vec![]));
    let error = synod_simulator::parse_faults("crash,flood").expect_err("no such class");
    assert!(error.contains("\"flood\"") && error.contains("partition"), "{error}");
}

#[test]
fn no_two_kinds_of_fault_share_a_setting() {
    for fault in Fault::DEFAULT {
        let config = Config::new(1).with_faults(&[fault]);
        assert_eq!(config.faults(), [fault]);
        assert_eq!(config.without_faults(&[fault]), Config::new(1));
    }
    assert_eq!(Config::new(1).with_faults(&Fault::DEFAULT).faults(), Fault::DEFAULT);
}

#[test]
fn swarm_testing_draws_the_kinds_of_fault_and_their_intensity() {
    let drawn: Vec<Config> = (0..100).map(|seed| Config::new(seed).swarm(&Fault::DEFAULT)).collect();
    for fault in Fault::DEFAULT {
        let on = drawn.iter().filter(|config| config.faults().contains(&fault)).count();
        // A swarm enables the kinds up to `Clock` with probability 0.75, and the others with 0.4.
        let expected = if fault <= Fault::Clock { 55..95 } else { 22..60 };
        assert!(expected.contains(&on), "{fault} is on in {on} of 100");
    }

    let losses = drawn.iter().map(|config| config.network.loss).filter(|&loss| loss > 0.0);
    let mild = losses.clone().filter(|&loss| loss < 0.02).count();
    assert!(losses.clone().all(|loss| (0.002..0.2).contains(&loss)));
    assert!((losses.count() / 4..75).contains(&mild), "{mild} are mild");

    // Leaving out one kind does not change what is drawn for the others.
    let without_loss = &Fault::DEFAULT[1..];
    assert!((0..20).all(|seed| {
        let without = Config::new(seed).swarm(&Fault::DEFAULT).without_faults(&[Fault::Loss]);
        without == Config::new(seed).swarm(without_loss)
    }));
}

#[test]
fn a_configuration_is_printed_whole_and_read_back() {
    let config = Config::new(7).swarm(&Fault::DEFAULT);
    let text = config.to_string();
    assert!(text.lines().count() >= 24 && text.lines().all(|line| line.contains(" = ")), "{text}");
    let json = serde_json::to_string(&config).expect("json");
    assert_eq!(serde_json::from_str::<Config>(&json).expect("a configuration"), config);
}

#[test]
fn invalid_settings_are_refused_by_name() {
    let refused = |change: fn(&mut Config)| {
        let mut config = Config::new(1);
        change(&mut config);
        config.check().expect_err("it cannot work").to_string()
    };
    assert_snapshot!(refused(|c| c.nodes = 0), @"nodes is 0; it must be at least 1");
    assert_snapshot!(refused(|c| c.nodes = 5_000), @"nodes is 5000; it may be at most 1000");
    assert_snapshot!(refused(|c| c.clients = 0), @"clients is 0; it must be at least 1");
    assert_snapshot!(refused(|c| c.network.loss = 1.5), @"network.loss is 1.5; a probability lies between 0 and 1");
    assert_snapshot!(refused(|c| c.network.duplication = f64::NAN), @"network.duplication is NaN; a probability lies between 0 and 1");
    assert_snapshot!(refused(|c| c.clock.drift_ppm = 1_000_000), @"clock.drift_ppm is 1000000; it may be at most 500000");
    assert_snapshot!(refused(|c| c.network.to_self = Duration::ZERO), @"network.to_self can be shorter than a microsecond, so that time might stand still; make it longer");
    assert_snapshot!(refused(|c| c.client.try_for = Duration::ZERO), @"client.try_for can be shorter than a microsecond, so that time might stand still; make it longer");
}

/// A run with such a configuration would need too much memory, or its times would overflow.
#[test]
fn oversized_settings_are_refused_by_name() {
    let with_setting = |name: &str, value: &str| {
        let mut config = short_config(1);
        config.set_knob(name, value).expect("a value of its kind");
        config
    };
    // This setting delivers messages by link priority, as in PCT, and changes a priority at so many of the
    // first 1,000 deliveries.
    let changes = with_setting("network.priorities", "4000000000 changes in 1000 every 50us..500us");
    let error = changes.check().expect_err("32 GB").to_string();
    assert_snapshot!(error, @"network.priorities (changes) is 4000000000; it may be at most 1000000");
    // Change points may be drawn among any number of deliveries.
    let among = format!("3 changes in {} every 50us..500us", u64::MAX);
    assert_eq!(run(with_setting("network.priorities", &among), ()).violation, None);

    // Each rule of a scenario injects a fault at a given moment.
    let crash = || [Action::new(Fault::Crash, Duration::ZERO..Duration::ZERO)];
    let rule = |scenario: Scenario, _| scenario.at(Moment::After(Duration::ZERO), crash());
    let rules = (0..70_000).fold(Scenario::new("far too many"), rule);
    let error = Config::new(1).with_scenario(rules).check().expect_err("a rule has 16 bits").to_string();
    assert_eq!(error, "the number of rules is 70000; it may be at most 65535");

    let too_long = "300000000000m";
    // The loop tries every setting. Each `nemesis.KIND` schedules one kind of fault, and errors name them all
    // `nemesis.strikes`.
    for name in Config::knobs() {
        let value = match name.as_str() {
            "network.delay" => format!("1ms..5ms but 10ms..{too_long} at 5%"),
            "network.priorities" => format!("3 changes in 1000 every 50us..{too_long}"),
            name if name.starts_with("nemesis.") => format!("every 2s..{too_long} for 1s..2s"),
            _ => too_long.to_owned(),
        };
        let mut config = Config::new(1);
        // Settings that are not durations reject this value, and are skipped.
        if config.set_knob(&name, &value).is_ok() {
            let error = config.check().expect_err(&name).to_string();
            let knob = if name.starts_with("nemesis.") { "nemesis.strikes" } else { &name };
            assert_eq!(error, format!("{knob} can be longer than a year; make it shorter"));
        }
    }
}

#[test]
fn clocks_stay_within_their_bounds_and_differ() {
    let config = short_config(3).with_faults(&[Fault::Clock, Fault::Crash]);
    let max_drift = f64::from(config.clock.drift_ppm) / 1e6;
    let offset = config.clock.offset;

    // For each node's latest boot, the map has pairs of the true time and the node's clock, in nanoseconds.
    let mut readings = std::collections::BTreeMap::<Place, Vec<_>>::new();
    for step in trace_of(config) {
        match step.what {
            StepKind::Booted { clock, .. } => {
                let drift = (step.at.0 as f64 * max_drift) as u64;
                assert!(clock.0 + drift + 1 >= step.at.0 && clock.0 <= step.at.after(offset).0 + drift);
                readings.insert(step.place, vec![(step.at.0, clock.0)]);
            }
            StepKind::Handled { clock, .. } => {
                readings.entry(step.place).or_default().push((step.at.0, clock.0))
            }
            _ => {}
        }
    }

    let rates: Vec<f64> = readings
        .values()
        .filter_map(|incarnation| incarnation.first().zip(incarnation.last()))
        .map(|(&(first_time, first_clock), &(last_time, last_clock))| {
            (last_clock - first_clock) as f64 / (last_time - first_time) as f64 - 1.0
        })
        .collect();
    assert!(rates.iter().all(|rate| rate.abs() <= max_drift + 1e-6), "{rates:?}");
    assert!(rates.iter().any(|rate| rate.abs() > max_drift / 10.0), "{rates:?}");
}
