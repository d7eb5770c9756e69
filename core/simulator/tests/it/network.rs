//! Tests the simulated network: two-way and one-way partitions, loss, duplication, delays and reordering.
//!
//! Five nodes run `Ledger`, a toy set that stores each value on a majority. Faults prefer n1 as their target.
use std::collections::BTreeMap;
use std::time::Duration;

use synod_protocol::{Loss, NodeId, Place, Step, StepKind, Time};
use synod_simulator::{Config, Delay, Fault, LivenessGoal, Partitions, Strikes};

use crate::toys::{Ledger, fault_text, handled_messages, run, short_config, trace_of};

/// Returns each announced cut (`cut a | b` or `one-way cut a -> b`), with its beginning and end.
fn cuts(steps: &[Step<'static, Ledger>]) -> Vec<(Time, Time, String)> {
    let mut cuts = Vec::new();
    for (step, index) in steps.iter().zip(1..) {
        let StepKind::Fault { what, .. } = &step.what else { continue };
        if what.starts_with("cut") || what.starts_with("one-way") || what.starts_with("ring") {
            let healed = format!("healed: {what}");
            // The announcement of the liveness phase also ends a cut.
            let is_end = |what: &str| what == healed || what.starts_with("liveness");
            let end = steps[index..].iter().find(|later| fault_text(later).is_some_and(is_end));
            cuts.push((step.at, end.map_or(Time(u64::MAX), |step| step.at), what.to_string()));
        }
    }
    cuts
}

fn parse_nodes(names: &str) -> Vec<NodeId> {
    names.split_whitespace().filter_map(|name| name.strip_prefix('n')?.parse().ok()).map(NodeId).collect()
}

/// Configures a run that lasts its whole time, without the final phase that heals some nodes and cuts off the
/// others.
fn full_length_config(seed: u64) -> Config {
    // A goal of zero calls turns that phase off.
    let liveness = LivenessGoal::new(0, Duration::ZERO);
    Config { operations: u64::MAX, liveness, ..short_config(seed) }
}

#[test]
fn a_partition_blocks_both_ways_and_heals() {
    let mut partitions_seen = 0;
    let mut healed = 0;
    for seed in 0..8 {
        let steps = trace_of(full_length_config(seed).with_faults(&[Fault::Partition]));
        let arrivals = handled_messages(&steps);
        for (start, end, announcement) in cuts(&steps) {
            let Some((some, others)) =
                announcement.strip_prefix("cut ").and_then(|groups| groups.split_once(" | "))
            else {
                continue;
            };

            let some = parse_nodes(some);
            let others = parse_nodes(others.split(',').next().unwrap_or_default());
            assert!(!some.is_empty() && !others.is_empty(), "{announcement}");

            let crosses = |sender: NodeId, receiver: NodeId| {
                some.contains(&sender) && others.contains(&receiver)
                    || some.contains(&receiver) && others.contains(&sender)
            };
            let crossing = |start, end| {
                arrivals.iter().find(|(at, sender, receiver, _)| {
                    (start..end).contains(at) && crosses(*sender, *receiver)
                })
            };
            assert_eq!(crossing(start, end), None, "seed {seed}: {announcement}");
            partitions_seen += 1;
            healed += u32::from(crossing(end, end.after(Duration::from_millis(200))).is_some());
        }
        assert!(
            steps.iter().any(|step| matches!(step.what, StepKind::Dropped { why: Loss::Partitioned, .. }))
        );
    }

    assert!(
        partitions_seen > 10 && healed > partitions_seen / 2,
        "{healed} of {partitions_seen} were seen to heal"
    );
}

#[test]
fn a_ring_leaves_each_node_a_majority() {
    let mut rings = 0;
    for seed in 0..10 {
        let steps = trace_of(full_length_config(seed).with_faults(&[Fault::Partition]));
        for (start, end, announcement) in cuts(&steps) {
            let Some(circle) = announcement.strip_prefix("ring of majorities ") else { continue };
            let circle = parse_nodes(&circle.replace(" - ", " "));

            let index = |id: &NodeId| circle.iter().position(|other| other == id).expect("a node");
            for (_, sender, receiver, _) in
                handled_messages(&steps).iter().filter(|(at, ..)| (start..end).contains(at))
            {
                let apart = index(sender).abs_diff(index(receiver));
                assert!(
                    apart.min(circle.len() - apart) <= 1,
                    "{sender} reached {receiver} in {announcement}"
                );
            }
            rings += 1;
        }
    }
    assert!(rings > 3, "{rings}");
}

#[test]
fn a_one_way_cut_is_one_way() {
    let mut cut_count = 0;
    let mut reverse_messages = 0;
    for seed in 0..8 {
        let steps = trace_of(full_length_config(seed).with_faults(&[Fault::OneWay]));
        let arrivals = handled_messages(&steps);
        for (start, end, announcement) in cuts(&steps) {
            let (senders, receivers) = announcement
                .strip_prefix("one-way cut ")
                .and_then(|groups| groups.split_once(" -> "))
                .expect("two groups");
            let senders = parse_nodes(senders);
            let receivers = parse_nodes(receivers);

            for (_, sender, receiver, _) in arrivals.iter().filter(|(at, ..)| (start..end).contains(at)) {
                assert!(
                    !(senders.contains(sender) && receivers.contains(receiver)),
                    "seed {seed}: {sender} reached {receiver}: {announcement}"
                );
                reverse_messages += u32::from(senders.contains(receiver) && receivers.contains(sender));
            }
            cut_count += 1;
        }
    }

    assert!(
        cut_count > 10 && reverse_messages > 100,
        "{cut_count} cuts, {reverse_messages} messages the other way"
    );
}

#[test]
fn packets_are_lost_and_doubled_as_often_as_the_knobs_say() {
    let mut config = Config { safety: Duration::from_secs(200), ..full_length_config(1) };
    config.network.loss = 0.1;
    config.network.duplication = 0.2;
    let counts = run(config, ()).counts;
    let share = |part: u64| part as f64 / counts.sent as f64;
    assert!((0.09..0.11).contains(&share(counts.lost)), "{counts:?}");
    assert!((0.17..0.19).contains(&share(counts.duplicated)), "of those that are not lost: {counts:?}");
}

#[test]
fn later_packets_overtake_those_with_long_delays() {
    let overtaken = |config| {
        let mut sent = BTreeMap::new();
        let mut newest = BTreeMap::new();
        let mut overtaken = 0;
        for step in &trace_of(config) {
            match (&step.what, step.place) {
                (StepKind::Sent { packet, .. }, Place::Node(from)) => {
                    sent.insert(*packet, from);
                }
                (StepKind::Handled { packet: Some(packet), .. }, to) if sent.contains_key(packet) => {
                    let newest = newest.entry((sent[packet], to)).or_insert(*packet);
                    overtaken += u32::from(packet < newest);
                    *newest = (*packet).max(*newest);
                }
                _ => {}
            }
        }
        overtaken
    };

    let few = overtaken(full_length_config(1));
    let many = overtaken(full_length_config(1).with_faults(&[Fault::Delay]));
    assert!(many > 2 * few, "{few} without, {many} with tails");
}

#[test]
fn delays_keep_to_their_distribution() {
    let ms = Duration::from_millis;
    let delays = |delay| {
        let mut config = Config { safety: Duration::from_secs(60), ..full_length_config(1) };
        config.network.delay = delay;
        let mut sent = BTreeMap::new();
        let mut delays = Vec::new();
        for step in &trace_of(config) {
            match &step.what {
                StepKind::Sent { packet, to: Place::Node(to), .. } if step.place != Place::Node(*to) => {
                    sent.insert(*packet, step.at);
                }
                StepKind::Handled { packet: Some(packet), .. } => {
                    delays.extend(sent.remove(packet).map(|at| (step.at - at).as_secs_f64() * 1e3));
                }
                _ => {}
            }
        }

        assert!(delays.len() > 2_000);
        let mean = delays.iter().sum::<f64>() / delays.len() as f64;
        let slow_share = delays.iter().filter(|&&delay| delay > 50.0).count() as f64 / delays.len() as f64;
        let max = delays.iter().copied().fold(0.0, f64::max);
        (mean, slow_share, max)
    };

    let (mean, _, max) = delays(Delay::Uniform(ms(2)..ms(4)));
    assert!((2.9..3.1).contains(&mean) && max < 4.0, "uniform: {mean} {max}");
    let (mean, _, max) = delays(Delay::Exponential { least: ms(1), mean: ms(5), most: ms(40) });
    assert!((5.6..6.3).contains(&mean) && max > 30.0 && max <= 40.0, "exponential: {mean} {max}");
    let (_, slow_share, _) =
        delays(Delay::Bimodal { near: ms(1)..ms(2), far: ms(60)..ms(90), far_probability: 0.2 });
    assert!((0.18..0.22).contains(&slow_share), "bimodal: {slow_share}");
}

#[test]
fn a_message_to_a_node_that_is_down_is_lost() {
    let config = full_length_config(1).with_faults(&[Fault::Crash]);
    let steps = trace_of(config);
    let down =
        steps.iter().filter(|step| matches!(step.what, StepKind::Dropped { why: Loss::Down, .. })).count();
    assert!(down > 10);
}

#[test]
fn half_of_the_faults_hit_the_preferred_target() {
    let mut config = Config { operations: u64::MAX, safety: Duration::from_secs(300), ..short_config(1) };
    let ms = Duration::from_millis;
    // `Fault::Disk` slows one disk down for `lasts`, and the next such fault follows after `pause`.
    let schedule = Strikes { pause: ms(100)..ms(200), lasts: ms(100)..ms(200) };
    config.nemesis.strikes.insert(Fault::Disk, schedule);
    let steps = trace_of(config);
    let times_announced = |text| steps.iter().filter(|step| fault_text(step) == Some(text)).count();
    let favourite = times_announced("slow disk n1");
    let other = times_announced("slow disk n2");
    assert!(favourite > 3 * other && other > 50, "n1 {favourite}, n2 {other}");
}

/// Whenever a packet is lost to a partition, `Partitions` knows of one. That type tracks the current cuts
/// from the steps of a run.
#[test]
fn partitions_are_known_while_they_last() {
    for fault in [Fault::Partition, Fault::OneWay, Fault::Flapping] {
        let mut cut_off = 0;
        let mut steps_without_partition = 0;
        for seed in 0..8 {
            let mut partitions = Partitions::default();
            let liveness = LivenessGoal::new(0, Duration::ZERO);
            for step in trace_of(Config { liveness, ..short_config(seed) }.with_faults(&[fault])) {
                partitions.watch(&step);
                steps_without_partition += u64::from(!partitions.is_any());
                if matches!(step.what, StepKind::Dropped { why: Loss::Partitioned, .. }) {
                    cut_off += 1;
                    assert!(partitions.is_any(), "step {}", step.number);
                }
            }
        }

        assert!(cut_off > 0 && steps_without_partition > 0, "{fault}: {cut_off} {steps_without_partition}");
    }
}

#[test]
fn a_range_that_ends_before_it_starts_is_refused_however_it_is_set() {
    let millisecond = Duration::from_millis(1);
    let mut config = Config::new(0);
    assert!(config.set_knob("network.delay", "exponential 1ms..0ms mean 1ms").is_err());

    config.network.delay = Delay::Exponential { least: millisecond, mean: millisecond, most: millisecond };
    assert_eq!(config.check(), Ok(()));
    config.network.delay = Delay::Exponential { least: millisecond, mean: millisecond, most: Duration::ZERO };
    assert!(
        config
            .check()
            .is_err_and(|error| error.to_string().starts_with("network.delay has the range 1ms..0ns"))
    );

    let mut config = Config::new(0);
    config.client.think = 2 * millisecond..millisecond;
    assert!(config.check().is_err_and(|error| error.to_string().starts_with("client.think")));
}
