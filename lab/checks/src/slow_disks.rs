//! Tests leader election on disks that are slower than the election timeout, and with a leader whose disk hangs.
//!
//! `size(3, 400, 20)` is a run with 3 nodes, 400 calls and 20 seconds. `Who::Favourite` is the current leader. A knob is a setting of the
//! simulator: `disk.sync` is the time of a normal fsync, and `disk.slow_sync` that during a disk fault.
use std::time::Duration;

use synod_lab_core::Simulated;
use synod_protocol::{
    Answer, Effect, Event, Node, Nodes, Observer, Step, StepKind, Time, Violation, contract::Checker,
};
use synod_simulator::{Action, Config, Fault, Moment, Scenario, Who};

use crate::{config, node as node_config, run, size};

const SECOND: Duration = Duration::from_secs(1);

/// When elections were begun, and when clients were answered.
#[derive(Default)]
struct EventTimes {
    /// The name of the event with which a node begins an election.
    election_event: &'static str,
    elections: Vec<Duration>,
    answers: Vec<Duration>,
}

impl<N: Node> Observer<N> for EventTimes {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        let at = step.at - Time::ZERO;
        if step
            .what
            .effects()
            .iter()
            .any(|it| matches!(it, Effect::Event(event) if event.name() == self.election_event))
        {
            self.elections.push(at);
        }
        if matches!(&step.what, StepKind::Returned { answer, .. } if matches!(**answer, Answer::Done(_))) {
            self.answers.push(at);
        }
        Ok(())
    }
}

fn record_event_times<A: Simulated>(config: &Config, election_event: &'static str) -> EventTimes {
    let mut observers =
        (EventTimes { election_event, ..EventTimes::default() }, Checker::new(node_config::<A>(config)));
    assert_eq!(run::<A>(config, &mut observers).violation, None, "{}, seed {}", A::NAME, config.seed);
    observers.0
}

fn count_between(times: &[Duration], from_second: u32, to_second: u32) -> usize {
    times.iter().filter(|at| (SECOND * from_second..SECOND * to_second).contains(*at)).count()
}

/// Makes a run in which an fsync on these disks takes `sync`, from second 3 to second 13.
fn run_with_slow_disks<A: Simulated>(
    seed: u64,
    who: Who,
    sync: &str,
    election_event: &'static str,
) -> EventTimes {
    let slow = Action::new(Fault::Disk, SECOND * 10..SECOND * 10).who(who);
    let scenario = Scenario::new("slow disks").at(Moment::After(SECOND * 3), [slow]);
    let mut config = config::<A>(seed, &size(3, 400, 20), &[]).with_scenario(scenario);
    config.set_knob("disk.slow_sync", sync).expect("a knob");
    record_event_times::<A>(&config, election_event)
}

/// Checks that a leader is elected and stays on slow disks, and is replaced if its disk hangs. `election_event` is the name of the event
/// with which a node begins an election.
pub fn leads_on_slow_disks<A: Simulated>(election_event: &'static str) {
    a_leader_is_elected_on_slow_disks_and_stays::<A>(election_event);
    a_leader_stays_when_its_own_disk_or_all_disks_get_slow::<A>(election_event);
    a_leader_whose_disk_hangs_is_replaced::<A>(election_event);
}

fn a_leader_is_elected_on_slow_disks_and_stays<A: Simulated>(election_event: &'static str) {
    for seed in 0..10 {
        let mut config = config::<A>(seed, &size(5, 1_000, 25), &[]);
        config.set_knob("disk.sync", "150ms..300ms").expect("a knob");
        let EventTimes { elections, answers, .. } = record_event_times::<A>(&config, election_event);
        assert!(count_between(&elections, 0, 6) > 0, "{}, seed {seed}: no election was seen", A::NAME);
        assert_eq!(count_between(&elections, 6, 25), 0, "{}, seed {seed}: {elections:?}", A::NAME);
        assert!(answers.len() > 50, "{}, seed {seed}: {} answers", A::NAME, answers.len());
    }
}

fn a_leader_stays_when_its_own_disk_or_all_disks_get_slow<A: Simulated>(election_event: &'static str) {
    for seed in 0..3 {
        for who in [Who::Favourite, Who::All] {
            let EventTimes { elections, answers, .. } =
                run_with_slow_disks::<A>(seed, who, "200ms..400ms", election_event);
            assert_eq!(count_between(&elections, 3, 20), 0, "{}, seed {seed}: {elections:?}", A::NAME);
            assert!(count_between(&answers, 4, 13) > 10, "{}, seed {seed}: {answers:?}", A::NAME);
        }
    }
}

/// Issue 503 of hashicorp/raft: heartbeats that wait for no disk keep a leader in office that can write nothing.
fn a_leader_whose_disk_hangs_is_replaced<A: Simulated>(election_event: &'static str) {
    for seed in 0..3 {
        let EventTimes { elections, answers, .. } =
            run_with_slow_disks::<A>(seed, Who::Favourite, "20s..21s", election_event);
        assert!(count_between(&elections, 3, 7) > 0, "{}, seed {seed}: {elections:?}", A::NAME);
        assert!(count_between(&answers, 7, 13) > 20, "{}, seed {seed}: {answers:?}", A::NAME);
    }
}
