//! The engine knows timers by ids, and reuses those that are free. No node may notice that.
use std::{collections::BTreeSet, time::Duration};

use synod_protocol::{Caller, Effects, Never, Node, NodeId};
use synod_simulator::{Config, Fault, LivenessGoal, Simulation};

/// The timer that starts the next three. Every other timer is set once, as one for each transaction would be.
const TICK: u32 = 0;

/// Asserts that only armed timers fire.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Alarms {
    next_timer: u32,
    armed: BTreeSet<u32>,
}

impl Node for Alarms {
    type Config = u32;
    type Message = Never;
    type Timer = u32;
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(_: NodeId, ticks: &u32, (): (), out: &mut Effects<Self>) -> Self {
        out.set_timer(TICK, Duration::ZERO..Duration::ZERO);
        Alarms { next_timer: 3 * ticks, armed: BTreeSet::new() }
    }

    fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) {
        match *message {}
    }

    fn on_timer(&mut self, timer: u32, out: &mut Effects<Self>) {
        let after = |ms| Duration::from_millis(ms)..Duration::from_millis(ms);
        if timer != TICK {
            assert!(self.armed.remove(&timer), "timer {timer} fires, and is not armed");
        } else if self.next_timer > 0 {
            let [soon, late, cancelled] = [self.next_timer, self.next_timer - 1, self.next_timer - 2];
            self.next_timer -= 3;
            self.armed.extend([soon, late]);
            for (timer, ms) in [(soon, 3), (late, 900), (cancelled, 50), (TICK, 5)] {
                out.set_timer(timer, after(ms));
            }
            out.cancel_timer(cancelled);
        }
    }

    fn on_request(&mut self, _: Caller, (): &(), _: &mut Effects<Self>) {}

    fn view(&self) {}
}

#[test]
fn each_of_thousands_of_timers_fires_once_and_as_itself() {
    const TICKS: u32 = 1_000;
    for faults in [&[][..], &[Fault::Pause]] {
        // The run has no clients, so a goal of zero calls turns its liveness phase off.
        let liveness = LivenessGoal::new(0, Duration::ZERO);
        let fault_phase = Duration::from_secs(120);
        let config = Config {
            nodes: 3,
            clients: 0,
            safety: fault_phase,
            liveness,
            ..Config::new(1).with_faults(faults)
        };

        let outcome = Simulation::<Alarms, _, _>::new(config, TICKS, |_, _, _: &mut _| (), ()).unwrap().run();
        assert_eq!(outcome.violation, None);
        assert_eq!(outcome.counts.pauses > 0, !faults.is_empty());
        // Each node fires every tick and two timers for it, and one last tick.
        assert_eq!(outcome.counts.timers, 3 * u64::from(3 * TICKS + 1), "{faults:?}");
    }
}
