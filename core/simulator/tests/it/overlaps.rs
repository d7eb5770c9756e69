//! Tests faults that overlap in time. Each takes effect when the trace announces it, also on a node that is
//! down, and lasts until the last overlapping fault of its class ends.
//!
//! Five nodes run `Ledger`, a toy set that stores each value on a majority. Its clients call all the time, so
//! a healthy node is never idle, and the gaps between its steps show whether it is stopped or slow. Ranges of
//! time are in milliseconds.
use std::ops::Range;

use synod_protocol::{NodeId, Place, Step, StepKind, Time};
use synod_simulator::{Action, Config, Fault, Moment, Scenario, Strikes, Who};

use crate::toys::{
    Ledger, MS, busy_config, clock_errors, fault_text, handled_messages, short_config, trace_of,
};

const N1: NodeId = NodeId(1);

/// A fault, its victims, and its beginning and end in milliseconds.
type TimedFault = (Fault, NodeId, Range<u64>);

/// Ten seconds with much traffic, and only these faults.
fn with_faults(faults: &[TimedFault]) -> Config {
    let scenario = faults.iter().fold(Scenario::new("overlaps"), |scenario, (fault, who, when)| {
        let lasts = MS(when.end - when.start);
        scenario.at(Moment::After(MS(when.start)), [Action::new(*fault, lasts..lasts).who(Who::Node(*who))])
    });
    let (seed, think_ms) = (1, 10);
    let fault_phase = MS(10_000);
    let mut config = Config { safety: fault_phase, ..busy_config(seed, think_ms) };
    // No calls need to succeed after the faults, and `Fault::Wipe` may restart a node with an empty disk.
    config.liveness.operations = 0;
    config.process.may_wipe = true;
    config.with_scenario(scenario)
}

/// Returns whether the time is in the range, away from its ends, at which both states are possible.
fn is_within(at: Time, window: &Range<u64>) -> bool {
    Time::ZERO.after(MS(window.start)) < at && at < Time::ZERO.after(MS(window.end))
}

/// Returns the times at which n1 handled something or booted.
fn active_times(steps: &[Step<'static, Ledger>], window: Range<u64>) -> Vec<Time> {
    let is_active =
        |what: &StepKind<'_, Ledger>| matches!(what, StepKind::Handled { .. } | StepKind::Booted { .. });
    let is_at_node = |step: &&Step<'_, Ledger>| step.place == Place::Node(N1) && is_within(step.at, &window);
    steps.iter().filter(is_at_node).filter(|step| is_active(&step.what)).map(|step| step.at).collect()
}

/// The state of n1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The node is down, or paused.
    Stopped,
    /// Each step takes 2 ms or more.
    Slow,
    Healthy,
}

use State::{Healthy, Slow, Stopped};

/// Injects these faults at n1, and asserts its state in each range of time.
#[track_caller]
fn assert_states(faults: &[(Fault, Range<u64>)], expected: &[(Range<u64>, State)]) {
    let faults: Vec<TimedFault> = faults.iter().map(|(fault, when)| (*fault, N1, when.clone())).collect();
    let steps = trace_of(with_faults(&faults));
    for (window, expected_state) in expected {
        let times = active_times(&steps, window.clone());
        let shortest = times.windows(2).map(|pair| pair[1] - pair[0]).min();
        let seen = match shortest {
            None => Stopped,
            Some(gap) if gap >= MS(2) => Slow,
            Some(_) => Healthy,
        };
        assert_eq!(seen, *expected_state, "{faults:?}: {} steps in {window:?}", times.len());
    }
}

#[test]
fn a_node_that_is_down_when_a_pause_begins_stays_stopped_until_it_is_over() {
    assert_states(
        &[(Fault::Crash, 1_000..2_000), (Fault::Pause, 1_500..6_000)],
        &[(0..1_000, Healthy), (1_000..6_000, Stopped), (6_000..9_000, Healthy)],
    );
    // The crash lasts longer than the pause.
    assert_states(
        &[(Fault::Crash, 1_000..5_000), (Fault::Pause, 1_500..2_000)],
        &[(1_000..5_000, Stopped), (5_000..9_000, Healthy)],
    );
    // The node crashes while it is paused.
    assert_states(
        &[(Fault::Pause, 1_000..5_000), (Fault::Crash, 2_000..3_000)],
        &[(1_000..5_000, Stopped), (5_000..9_000, Healthy)],
    );
}

#[test]
fn a_slow_node_is_slow_after_a_restart() {
    assert_states(
        &[(Fault::Crash, 1_000..2_000), (Fault::SlowNode, 1_500..6_000)],
        &[(1_000..2_000, Stopped), (2_001..6_000, Slow), (6_100..9_000, Healthy)],
    );
    assert_states(
        &[(Fault::SlowNode, 1_000..6_000), (Fault::Crash, 2_000..3_000)],
        &[(1_000..2_000, Slow), (2_000..3_000, Stopped), (3_001..6_000, Slow), (6_100..9_000, Healthy)],
    );
}

#[test]
fn a_slow_node_may_be_paused_and_a_paused_one_slow() {
    assert_states(
        &[(Fault::SlowNode, 1_000..6_000), (Fault::Pause, 2_000..3_000)],
        &[(1_000..2_000, Slow), (2_000..3_000, Stopped), (3_000..6_000, Slow), (6_100..9_000, Healthy)],
    );
    assert_states(
        &[(Fault::Pause, 1_000..6_000), (Fault::SlowNode, 2_000..3_000)],
        &[(1_000..6_000, Stopped), (6_100..9_000, Healthy)],
    );
    assert_states(
        &[(Fault::Pause, 1_000..3_000), (Fault::SlowNode, 2_000..6_000)],
        &[(1_000..3_000, Stopped), (3_000..6_000, Slow), (6_100..9_000, Healthy)],
    );
}

#[test]
fn the_end_of_a_fault_does_not_end_a_longer_one_of_its_kind() {
    for (fault, expected_state) in [(Fault::Pause, Stopped), (Fault::SlowNode, Slow), (Fault::Crash, Stopped)]
    {
        for inner in [2_000..3_000, 3_000..7_000] {
            let end = inner.end.max(5_000);
            assert_states(
                &[(fault, 1_000..5_000), (fault, inner)],
                &[(1_001..end, expected_state), (end + 100..9_000, Healthy)],
            );
        }
    }
}

#[test]
fn a_node_boots_when_its_last_crash_is_over() {
    // A node in a crash loop boots soon after each crash, but not while a longer crash keeps it down.
    assert_states(
        &[(Fault::CrashLoop, 1_000..8_000), (Fault::Crash, 2_000..6_000)],
        &[(2_000..6_000, Stopped)],
    );
    assert_states(
        &[(Fault::Crash, 2_000..6_000), (Fault::CrashLoop, 3_000..4_000)],
        &[(2_000..6_000, Stopped)],
    );
    // Damage to the disk restarts the node, which also has to wait for the longer crash.
    assert_states(&[(Fault::Crash, 2_000..6_000), (Fault::BitRot, 3_000..4_000)], &[(2_000..6_000, Stopped)]);
}

/// Returns how many fsyncs of n1 ended.
fn count_syncs(steps: &[Step<'static, Ledger>], window: Range<u64>) -> usize {
    let is_at_node = |step: &&Step<'_, Ledger>| step.place == Place::Node(N1) && is_within(step.at, &window);
    steps.iter().filter(is_at_node).filter(|step| matches!(step.what, StepKind::Synced { .. })).count()
}

#[test]
fn a_slow_disk_stays_slow_until_its_last_injection_is_over() {
    for (second_fault, when) in
        [(Fault::Disk, 2_000..3_000), (Fault::Crash, 2_000..3_000), (Fault::Wipe, 2_000..3_000)]
    {
        let steps = trace_of(with_faults(&[(Fault::Disk, N1, 1_000..7_000), (second_fault, N1, when)]));
        let slow = count_syncs(&steps, 3_100..7_000);
        let fast = count_syncs(&steps, 7_500..9_500);
        // A slow fsync takes at least 50 ms, so at most 78 fit into 3.9 s.
        assert!(
            (5..=78).contains(&slow) && fast > 200,
            "{second_fault}: {slow} slow syncs, {fast} fast ones"
        );
    }
}

#[test]
fn a_full_disk_stays_full_until_its_last_injection_is_over() {
    for inner in [2_000..3_000, 3_000..7_000] {
        let end = inner.end.max(6_000);
        let steps =
            trace_of(with_faults(&[(Fault::FullDisk, N1, 1_000..6_000), (Fault::FullDisk, N1, inner)]));
        assert_eq!(count_syncs(&steps, 1_050..end), 0, "nothing can be written until {end} ms");
        assert!(count_syncs(&steps, end..9_500) > 100);
    }
}

#[test]
fn a_crash_loop_goes_on_until_its_last_injection_is_over() {
    let steps =
        trace_of(with_faults(&[(Fault::CrashLoop, N1, 1_000..8_000), (Fault::CrashLoop, N1, 2_000..3_000)]));
    let is_crash = |step: &&Step<'_, Ledger>| matches!(step.what, StepKind::Crashed { .. });
    let crashes =
        |window: Range<u64>| steps.iter().filter(is_crash).filter(|s| is_within(s.at, &window)).count();
    assert!(crashes(3_000..8_000) > 4 && crashes(8_000..10_000) == 0);
}

/// `Fault::Clog` holds all messages on a node's links until the fault ends.
#[test]
fn a_clogged_link_stays_so_until_neither_end_is_clogged() {
    let n2 = NodeId(2);
    let steps = trace_of(with_faults(&[(Fault::Clog, N1, 1_000..6_000), (Fault::Clog, n2, 2_000..3_000)]));
    let mut deliveries = handled_messages(&steps);
    deliveries.retain(|&(_, from, to, _)| [(N1, n2), (n2, N1)].contains(&(from, to)));
    let count = |window| deliveries.iter().filter(|(at, ..)| is_within(*at, &window)).count();
    let early = count(1_010..6_000);
    let late = count(6_000..9_000);
    assert!(early == 0 && late > 100, "{early} arrived on the clogged link, and {late} later");
}

/// A message that waits in a clog also waits for the next clog that overlaps with it, but only until
/// everything is healed.
#[test]
fn what_a_clogged_link_holds_arrives_when_it_is_free() {
    let arrivals = |config: Config, window: Range<u64>| {
        let deliveries = handled_messages(&trace_of(config));
        deliveries
            .iter()
            .filter(|&&(at, from, to, _)| from != N1 && to == N1 && is_within(at, &window))
            .count()
    };
    let twice = || with_faults(&[(Fault::Clog, N1, 1_000..3_000), (Fault::Clog, N1, 2_000..7_000)]);
    assert_eq!(arrivals(twice(), 1_020..7_000), 0);
    assert!(arrivals(twice(), 7_000..7_020) > 20);
    let mut healed = with_faults(&[(Fault::Clog, N1, 1_000..8_000)]);
    // All faults are healed after 30 % of the ten seconds.
    healed.scenario = healed.scenario.map(|scenario| scenario.heal_at(Moment::Share(0.3)));
    assert_eq!(arrivals(healed.clone(), 1_020..3_000), 0);
    assert!(arrivals(healed, 3_000..3_020) > 20);
}

#[test]
fn a_fault_is_announced_as_healed_only_when_it_is_over() {
    for fault in [Fault::Pause, Fault::Clog, Fault::SlowNode, Fault::Disk, Fault::FullDisk] {
        let steps = trace_of(with_faults(&[(fault, N1, 1_000..3_000), (fault, N1, 2_000..7_000)]));
        let is_healed =
            |step: &&Step<'_, Ledger>| fault_text(step).is_some_and(|text| text.starts_with("healed"));
        let healed: Vec<Time> = steps.iter().filter(is_healed).map(|step| step.at).collect();
        assert_eq!(healed, [Time::ZERO.after(MS(7_000))], "{fault}");
    }
}

#[test]
fn a_clock_that_jumps_while_its_node_is_down_is_ahead_when_it_is_back() {
    let steps =
        trace_of(with_faults(&[(Fault::Crash, N1, 1_000..3_000), (Fault::ClockJump, N1, 2_000..2_100)]));
    // Each entry is the time of a step of n1, and how far n1's clock was ahead then.
    let errors_ns: Vec<(Time, i64)> = clock_errors(&steps, Place::Node(N1));
    assert!(
        errors_ns.iter().all(|&(at, error_ns)| (error_ns > 0) == is_within(at, &(2_999..20_000))),
        "{errors_ns:?}"
    );
}

#[test]
fn a_clock_that_was_set_forward_is_so_after_a_restart() {
    let steps =
        trace_of(with_faults(&[(Fault::ClockJump, N1, 1_000..1_100), (Fault::Crash, N1, 2_000..3_000)]));
    let errors_ns: Vec<(Time, i64)> = clock_errors(&steps, Place::Node(N1));
    let after: Vec<i64> = errors_ns
        .iter()
        .filter(|(at, _)| is_within(*at, &(1_000..20_000)))
        .map(|(_, error_ns)| *error_ns)
        .collect();
    assert!(
        after.len() > 100 && after[0] > 0 && after.iter().all(|error_ns| *error_ns == after[0]),
        "{after:?}"
    );
}

#[test]
fn a_clock_is_strobed_until_its_last_injection_is_over_and_after_a_restart() {
    for (second_fault, when) in [(Fault::ClockStrobe, 2_000..3_000), (Fault::Crash, 2_000..3_000)] {
        let mut config = with_faults(&[(Fault::ClockStrobe, N1, 1_000..8_000), (second_fault, N1, when)]);
        // The clock switches between too fast and too slow at this interval.
        config.clock.strobe = MS(4_500)..MS(4_500);
        let errors_ns: Vec<(Time, i64)> = clock_errors(&trace_of(config), Place::Node(N1));

        // A strobed clock runs too fast or too slow, so its error changes between any two steps.
        let error_changes = |pair: &&[(Time, i64)]| {
            let [(_, earlier_error), (_, later_error)] = [pair[0], pair[1]];
            earlier_error != later_error
        };
        let pairs = |window: Range<u64>| {
            errors_ns
                .windows(2)
                .filter(move |pair| is_within(pair[0].0, &window) && is_within(pair[1].0, &window))
        };
        let error_always_changes =
            |window| pairs(window).filter(|pair| pair[0].0 != pair[1].0).all(|pair| error_changes(&pair));

        assert!(error_always_changes(3_001..8_000) && pairs(3_001..8_000).count() > 100, "{second_fault}");
        assert!(!error_always_changes(8_001..10_000), "{second_fault}");
    }
}

/// Returns the first and the last step of each announced fault of this kind.
fn fault_intervals(steps: &[Step<'static, Ledger>], what: &str) -> Vec<Range<usize>> {
    let mut begins = None;
    let mut intervals = Vec::new();
    let healed = format!("healed: {what}");
    for (step, at) in steps.iter().zip(0..) {
        match fault_text(step) {
            Some(text) if text == what => begins = Some(at),
            Some(text) if text == healed => intervals.extend(begins.take().map(|from| from..at)),
            _ => {}
        }
    }
    intervals
}

/// Many other faults, so that nodes are often down when they are hit.
#[test]
fn in_ordinary_runs_nodes_are_paused_and_slow_as_announced() {
    let mut pauses = 0;
    let mut slow = 0;
    let mut down = 0;
    for seed in 0..30 {
        let mut config = Config { operations: u64::MAX, ..short_config(seed) }.with_faults(&Fault::DEFAULT);
        for fault in [Fault::Pause, Fault::SlowNode] {
            let often = Strikes { pause: MS(500)..MS(3_000), lasts: MS(500)..MS(3_000) };
            config.nemesis.strikes.insert(fault, often);
        }

        let steps = trace_of(config);
        for id in (1..=5).map(NodeId) {
            let is_at_node = |step: &&Step<'_, Ledger>| step.place == Place::Node(id);
            let handled = |during: Range<usize>| -> Vec<Time> {
                let handled = steps[during].iter().filter(is_at_node);
                handled
                    .filter(|step| matches!(step.what, StepKind::Handled { .. }))
                    .map(|step| step.at)
                    .collect()
            };

            for during in fault_intervals(&steps, &format!("paused {id}")) {
                let last = steps[..during.start].iter().rfind(is_at_node);
                down += u32::from(last.is_some_and(|step| matches!(step.what, StepKind::Crashed { .. })));
                pauses += 1;
                assert_eq!(handled(during), [], "seed {seed}: {id} is paused");
            }

            for during in fault_intervals(&steps, &format!("slow node {id}")) {
                let is_slow = handled(during).windows(2).all(|pair| pair[1] - pair[0] >= MS(2));
                assert!(is_slow, "seed {seed}: {id} is slow");
                slow += 1;
            }
        }
    }

    assert!(
        pauses > 100 && slow > 100 && down > 5,
        "{pauses} pauses, {down} of nodes that were down, {slow} slow"
    );
}
