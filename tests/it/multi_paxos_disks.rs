//! Multi-Paxos on disks that are slower than its election timeout, and with a leader whose disk hangs.
use std::time::Duration;

use synod_lab::multi_paxos::{MultiPaxos, MultiPaxosNode};
use synod_paxos::multi::MultiPaxosEvent;
use synod_protocol::{Answer, Effect, Nodes, Observer, Step, Time, Violation, What, contract::Checker};
use synod_simulator::{Action, Config, Fault, Moment, Scenario, Who};

use crate::support::{config, node, run, size};

const SECOND: Duration = Duration::from_secs(1);

/// When ballots were begun, and when clients were answered.
#[derive(Default)]
struct Times {
    ballots: Vec<Duration>,
    answers: Vec<Duration>,
}

impl Observer<MultiPaxosNode> for Times {
    fn observe(
        &mut self,
        step: &Step<'_, MultiPaxosNode>,
        _: Nodes<'_, MultiPaxosNode>,
    ) -> Result<(), Violation> {
        let at = step.at - Time::ZERO;
        if step.what.effects().iter().any(|it| matches!(it, Effect::Event(MultiPaxosEvent::Prepared { .. })))
        {
            self.ballots.push(at);
        }
        if matches!(&step.what, What::Returned { answer, .. } if matches!(**answer, Answer::Done(_))) {
            self.answers.push(at);
        }
        Ok(())
    }
}

fn times(config: &Config) -> Times {
    let mut observers = (Times::default(), Checker::new(node::<MultiPaxos>(config)));
    assert_eq!(run::<MultiPaxos>(config, &mut observers).violation, None, "seed {}", config.seed);
    observers.0
}

fn between(times: &[Duration], from_second: u32, to_second: u32) -> usize {
    times.iter().filter(|at| (SECOND * from_second..SECOND * to_second).contains(at)).count()
}

/// These disks take so long for a sync from second 3 to second 13.
fn slowed(seed: u64, who: Who, sync: &str) -> Times {
    let slow = Action::new(Fault::Disk, SECOND * 10..SECOND * 10).who(who);
    let scenario = Scenario::new("slow disks").at(Moment::After(SECOND * 3), [slow]);
    let mut config = config::<MultiPaxos>(seed, &size(3, 400, 20), &[]).with_scenario(scenario);
    config.set_knob("disk.slow_sync", sync).expect("a knob");
    times(&config)
}

#[test]
fn a_leader_is_elected_on_slow_disks_and_stays() {
    for seed in 0..10 {
        let mut config = config::<MultiPaxos>(seed, &size(5, 1_000, 25), &[]);
        config.set_knob("disk.sync", "150ms..300ms").expect("a knob");
        let Times { ballots, answers } = times(&config);
        assert_eq!(between(&ballots, 6, 25), 0, "seed {seed}: {ballots:?}");
        assert!(answers.len() > 50, "seed {seed}: {} answers", answers.len());
    }
}

#[test]
fn a_leader_stays_when_its_own_disk_or_all_disks_get_slow() {
    for seed in 0..3 {
        for who in [Who::Favourite, Who::All] {
            let Times { ballots, answers } = slowed(seed, who, "200ms..400ms");
            assert_eq!(between(&ballots, 3, 20), 0, "seed {seed}: {ballots:?}");
            assert!(between(&answers, 4, 13) > 10, "seed {seed}: {answers:?}");
        }
    }
}

/// hashicorp/raft 503: heartbeats that wait for no disk keep a leader in office that can write nothing.
#[test]
fn a_leader_whose_disk_hangs_is_replaced() {
    for seed in 0..3 {
        let Times { ballots, answers } = slowed(seed, Who::Favourite, "20s..21s");
        assert!(between(&ballots, 3, 7) > 0, "seed {seed}: {ballots:?}");
        assert!(between(&answers, 7, 13) > 20, "seed {seed}: {answers:?}");
    }
}
