//! Tests leader election on disks that are slower than the election timeout, and with a leader whose disk
//! hangs.
//!
//! The tests of a leader-based algorithm call `leads_on_slow_disks`. Each check simulates a few seeds, and
//! counts the elections and the answers to clients in windows of time.
use std::{ops::Range, time::Duration};

use synod_lab_core::Simulated;
use synod_protocol::{
    Answer, Effect, Event, Node, Nodes, Observer, Step, StepKind, Time, Violation, contract::Checker,
};
use synod_simulator::{Action, Config, Fault, Moment, Scenario, Who};

use crate::{config, node_config, run, run_size};

const SECOND: Duration = Duration::from_secs(1);
/// Aims a fault at the node that leads when the fault begins.
const LEADER: Who = Who::Favourite;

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
    let (event_times, _) = observers;
    event_times
}

fn count_in_seconds(times: &[Duration], seconds: Range<u32>) -> usize {
    times.iter().filter(|at| (SECOND * seconds.start..SECOND * seconds.end).contains(*at)).count()
}

/// Makes a run in which an fsync at the `victims` takes `fsync_time`, from second 3 to second 13.
fn run_with_slow_disks<A: Simulated>(
    seed: u64,
    victims: Who,
    fsync_time: &str,
    election_event: &'static str,
) -> EventTimes {
    let slow = Action::new(Fault::Disk, SECOND * 10..SECOND * 10).who(victims);
    let scenario = Scenario::new("slow disks").at(Moment::After(SECOND * 3), [slow]);
    let nodes = 3;
    let calls = 400;
    let seconds = 20;
    let random_faults: &[Fault] = &[];
    let mut config =
        config::<A>(seed, &run_size(nodes, calls, seconds), random_faults).with_scenario(scenario);
    config.set_knob("disk.slow_sync", fsync_time).expect("a knob");
    record_event_times::<A>(&config, election_event)
}

/// Checks that a leader is elected and stays on slow disks, and is replaced if its disk hangs.
/// `election_event` is the name of the event with which a node begins an election.
pub fn leads_on_slow_disks<A: Simulated>(election_event: &'static str) {
    a_leader_is_elected_on_slow_disks_and_stays::<A>(election_event);
    a_leader_stays_when_its_own_disk_or_all_disks_get_slow::<A>(election_event);
    a_leader_whose_disk_hangs_is_replaced::<A>(election_event);
}

fn a_leader_is_elected_on_slow_disks_and_stays<A: Simulated>(election_event: &'static str) {
    for seed in 0..10 {
        let nodes = 5;
        let calls = 1_000;
        let seconds = 25;
        let random_faults: &[Fault] = &[];
        let mut config = config::<A>(seed, &run_size(nodes, calls, seconds), random_faults);
        config.set_knob("disk.sync", "150ms..300ms").expect("a knob");
        let EventTimes { elections, answers, .. } = record_event_times::<A>(&config, election_event);
        assert!(count_in_seconds(&elections, 0..6) > 0, "{}, seed {seed}: no election was seen", A::NAME);
        assert_eq!(count_in_seconds(&elections, 6..25), 0, "{}, seed {seed}: {elections:?}", A::NAME);
        assert!(answers.len() > 50, "{}, seed {seed}: {} answers", A::NAME, answers.len());
    }
}

fn a_leader_stays_when_its_own_disk_or_all_disks_get_slow<A: Simulated>(election_event: &'static str) {
    for seed in 0..3 {
        for victims in [LEADER, Who::All] {
            let EventTimes { elections, answers, .. } =
                run_with_slow_disks::<A>(seed, victims, "200ms..400ms", election_event);
            assert_eq!(count_in_seconds(&elections, 3..20), 0, "{}, seed {seed}: {elections:?}", A::NAME);
            assert!(count_in_seconds(&answers, 4..13) > 10, "{}, seed {seed}: {answers:?}", A::NAME);
        }
    }
}

/// Issue 503 of hashicorp/raft: heartbeats that wait for no disk keep a leader in office that can write
/// nothing.
fn a_leader_whose_disk_hangs_is_replaced<A: Simulated>(election_event: &'static str) {
    for seed in 0..3 {
        let EventTimes { elections, answers, .. } =
            run_with_slow_disks::<A>(seed, LEADER, "20s..21s", election_event);
        assert!(count_in_seconds(&elections, 3..7) > 0, "{}, seed {seed}: {elections:?}", A::NAME);
        assert!(count_in_seconds(&answers, 7..13) > 20, "{}, seed {seed}: {answers:?}", A::NAME);
    }
}
