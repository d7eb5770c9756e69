//! Nodes that pause, are slow, and crash in loops; clocks that jump and are strobed.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority, and their clients call all the
//! time. A strobed clock alternates between 8 times and 1/8 of its normal rate.
use std::time::Duration;

use synod_protocol::{Caller, Effects, Never, Node, NodeId, Place, Step, StepKind, Time};
use synod_simulator::{Config, Fault, Simulation, Strikes};

use crate::toys::{Count, Ledger, MS, busy_config, clock_errors, fault_spans, last_node, trace_of};

/// Twenty seconds with much traffic, and only this class of faults, which is injected often.
fn with_frequent(seed: u64, fault: Fault) -> Config {
    let mut config = busy_config(seed, 40);
    config.nemesis.strikes.insert(fault, Strikes { pause: MS(500)..MS(1_500), lasts: MS(300)..MS(1_200) });
    config
}

/// Returns the beginning, the end and the victim of each fault whose announcement starts with this text.
fn victim_spans(steps: &[Step<'static, Ledger>], what: &str) -> Vec<(Time, Time, Place)> {
    let spans = fault_spans(steps, what).into_iter();
    spans.map(|(from, until, text)| (from, until, Place::Node(last_node(&text)))).collect()
}

fn handled<'a>(
    steps: &'a [Step<'static, Ledger>],
    place: Place,
) -> impl Iterator<Item = &'a Step<'static, Ledger>> {
    steps.iter().filter(move |step| step.place == place && matches!(step.what, StepKind::Handled { .. }))
}

#[test]
fn a_paused_node_handles_nothing_and_then_all_that_has_arrived() {
    let mut pauses = 0;
    let mut burst = 0;
    for seed in 0..4 {
        let steps = trace_of(with_frequent(seed, Fault::Pause));
        for (from, until, place) in victim_spans(&steps, "paused") {
            let during = handled(&steps, place).filter(|step| from < step.at && step.at < until).count();
            assert_eq!(during, 0, "seed {seed}: {place:?} from {from} to {until}");
            burst = burst.max(handled(&steps, place).filter(|step| step.at == until).count());
            pauses += 1;
        }
    }
    assert!(pauses > 20 && burst > 20, "{pauses} pauses, at most {burst} steps at once");
}

#[test]
fn a_node_in_a_crash_loop_crashes_again_soon_after_each_boot() {
    let mut max = 0;
    for seed in 0..4 {
        let steps = trace_of(with_frequent(seed, Fault::CrashLoop));
        for (from, until, place) in victim_spans(&steps, "crash loop") {
            let crashes = steps.iter().filter(|step| {
                step.place == place
                    && matches!(step.what, StepKind::Crashed { .. })
                    && (from..=until).contains(&step.at)
            });
            max = max.max(crashes.count());
        }

        let last = steps.iter().rfind(|step| matches!(step.what, StepKind::Crashed { .. })).expect("crashes");
        let back = |step: &&Step<'_, Ledger>| {
            step.place == last.place && matches!(step.what, StepKind::Booted { .. })
        };
        let returns = steps[last.number as usize..].iter().find(back).is_some();
        // Faults end at 20 s, and only a majority is restarted then, so a node that crashed shortly before
        // may stay down.
        assert!(
            returns || last.at >= Time::ZERO.after(Duration::from_secs(18)),
            "seed {seed}: it stays down"
        );
    }
    assert!(max >= 4, "{max} crashes in a loop");
}

#[test]
fn a_clock_that_jumps_goes_forward() {
    let config = with_frequent(1, Fault::ClockJump);
    let max = config.clock.jump.as_nanos() as i64;
    let steps = trace_of(config);
    let mut jumps = 0;
    for node in (1..=5).map(|id| Place::Node(NodeId(id))) {
        let ahead: Vec<i64> = clock_errors(&steps, node).into_iter().map(|(_, ahead)| ahead).collect();
        assert!(ahead[0] >= 0 && ahead.is_sorted(), "{node:?}: it never goes back");
        let by = ahead.windows(2).map(|pair| pair[1] - pair[0]).filter(|&by| by > 0);
        jumps += by.inspect(|&by| assert!(by <= 3 * max)).count();
    }
    assert!(jumps > 5, "{jumps} jumps");
}

#[test]
fn a_strobed_clock_runs_too_fast_and_too_slow_in_turn() {
    let steps = trace_of(with_frequent(1, Fault::ClockStrobe));
    let mut fast = 0;
    let mut slow = 0;

    for (from, until, node) in victim_spans(&steps, "strobed clock") {
        let mut during = clock_errors(&steps, node);
        during.retain(|(at, _)| (from..until).contains(at));
        for pair in during.windows(2).filter(|pair| pair[1].0 > pair[0].0) {
            let (start, error_at_start) = pair[0];
            let (end, error_at_end) = pair[1];
            let rate = 1.0 + (error_at_end - error_at_start) as f64 / (end - start).as_nanos() as f64;
            assert!((0.1..8.1).contains(&rate), "{rate}");
            fast += u32::from(rate > 7.9);
            slow += u32::from(rate < 0.13);
        }
    }

    assert!(fast > 50 && slow > 50, "{fast} fast, {slow} slow");
}

/// Sets one long timer at its first boot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct FirstBootTimer {
    has_restarted: bool,
}

impl Node for FirstBootTimer {
    type Config = ();
    type Message = Never;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = u64;
    type Durable = Count;
    type View = ();

    fn boot(_: NodeId, _: &(), Count(incarnations): Count, out: &mut Effects<Self>) -> Self {
        if incarnations == 0 {
            out.persist(1);
            out.set_timer((), Duration::from_secs(2)..Duration::from_secs(8));
        }
        FirstBootTimer { has_restarted: incarnations > 0 }
    }
    fn on_message(&mut self, _: NodeId, _: &Never, _: &mut Effects<Self>) {}
    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {
        assert!(!self.has_restarted, "this life has armed no timer");
    }
    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        out.reply(from, ());
    }
    fn view(&self) {}
}

#[test]
fn timers_end_with_the_incarnation_that_armed_them() {
    let mut crashes = 0;
    let mut fired = 0;
    for seed in 0..20 {
        let config = with_frequent(seed, Fault::Crash);
        let workload = |_, _, _: &mut synod_simulator::Draws| ();
        let outcome =
            Simulation::<FirstBootTimer, _, _>::new(config, (), workload, ()).expect("valid config").run();
        assert_eq!(outcome.violation, None, "seed {seed}");
        crashes += outcome.counts.crashes;
        fired += outcome.counts.timers;
    }
    assert!(crashes > 100 && fired > 20, "{crashes} crashes, {fired} timers fired");
}
