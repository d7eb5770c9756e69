//! Tests the shrinking of failures that depend on timing, on a toy lease algorithm with two planted bugs.
//!
//! `record_deviations` lists how a seeded run differs from an idle, fault-free one: its faults, its calls,
//! and random values such as one packet's delay. The result is a scripted `Config` that replays the run.
//! `minimise` then removes deviations while the run still fails.
use std::time::Duration;

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Effect, Effects, Never, Node, NodeId, Nodes, Observer, Step, Time, Violation,
    macros::{Event, Message},
};
use synod_simulator::deviations::{
    Call, Deviation, Draw, Minimised, TrialResult, minimise, record_deviations,
};
use synod_simulator::untimed::{self, ActionExtractor, Counterexample};
use synod_simulator::{Config, Draws, Fault, Liveness, Outcome, Simulation, Site, Strikes};

use crate::toys::{ObserverJudge, as_dyn_observer};

/// n1 gives a lease to one node at a time, and waits until it ends. The node with the lease answers clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Lease {
    id: NodeId,
    bug: Option<Bug>,
    /// Only on n1: the number of the newest lease, and when it began.
    lent: Option<(u64, Time)>,
    /// On the other nodes: the number of the lease, and its end.
    held: Option<(u64, Time)>,
    asked: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Bug {
    /// n1 waits only as long by its clock as the holder does by its own.
    TrustsClocks,
    /// A node that has asked waits for ever.
    AsksOnce,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum LeaseMessage {
    /// A node asks for the lease, at this reading of its clock.
    Ask(Time),
    /// n1 grants the lease with this number, and echoes that reading.
    Lend(u64, Time),
    /// The previous lease has not expired.
    Wait,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
#[serde(rename_all = "snake_case")]
enum LeaseEvent {
    /// n1 has granted the lease with this number.
    #[event(name = "lent")]
    Borrowed(u64),
    /// A node has answered a client under this lease.
    Served(u64),
}

const ARBITER: NodeId = NodeId(1);
const LEASE_DURATION: Duration = Duration::from_millis(100);

impl Node for Lease {
    type Config = Option<Bug>;
    type Message = LeaseMessage;
    type Timer = Never;
    type Request = ();
    type Response = u64;
    type Event = LeaseEvent;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, bug: &Option<Bug>, (): (), _: &mut Effects<Self>) -> Self {
        Lease { id, bug: *bug, lent: None, held: None, asked: false }
    }

    fn on_message(&mut self, from: NodeId, message: &LeaseMessage, out: &mut Effects<Self>) {
        match *message {
            LeaseMessage::Ask(at) => {
                // Waiting twice the duration is safe even if n1's clock is a third too fast, and the holder's
                // a third too slow.
                let wait =
                    if self.bug == Some(Bug::TrustsClocks) { LEASE_DURATION } else { 2 * LEASE_DURATION };
                let (number, since) = self.lent.map_or((0, None), |(number, since)| (number, Some(since)));
                if since.is_some_and(|since| out.now() < since.after(wait)) {
                    return out.send(from, LeaseMessage::Wait);
                }

                self.lent = Some((number + 1, out.now()));
                out.note(LeaseEvent::Borrowed(number + 1));
                out.send(from, LeaseMessage::Lend(number + 1, at));
            }
            LeaseMessage::Lend(number, asked) => {
                // The holder counts the duration from when it asked, which is before n1 granted the lease.
                self.held = Some((number, asked.after(LEASE_DURATION)));
                self.asked = false;
            }
            LeaseMessage::Wait => self.asked = false,
        }
    }

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
        match self.held {
            _ if self.id == ARBITER => return out.redirect(from, Some(NodeId(2))),
            Some((number, until)) if out.now() < until => {
                out.note(LeaseEvent::Served(number));
                return out.reply(from, number);
            }
            _ => {}
        }
        if !self.asked || self.bug != Some(Bug::AsksOnce) {
            self.asked = true;
            let now = out.now();
            out.send(ARBITER, LeaseMessage::Ask(now));
        }
        out.redirect(from, None);
    }

    fn view(&self) {}
}

/// No node answers by a lease after the next one was given.
#[derive(Debug, Default)]
struct OneHolder {
    lent: u64,
}

impl Observer<Lease> for OneHolder {
    fn observe(&mut self, step: &Step<'_, Lease>, _: Nodes<'_, Lease>) -> Result<(), Violation> {
        for effect in step.what.effects() {
            match effect {
                Effect::Event(LeaseEvent::Borrowed(number)) => self.lent = *number,
                Effect::Event(LeaseEvent::Served(number)) if *number < self.lent => {
                    let message = format!("lease {number} served after {} was lent", self.lent);
                    return Err(Violation::new("One holder", message));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

const FAULTS: [Fault; 8] = [
    Fault::Loss,
    Fault::Duplication,
    Fault::Delay,
    Fault::Partition,
    Fault::OneWay,
    Fault::Clock,
    Fault::Pause,
    Fault::ClockJump,
];

/// Injects faults until 60 calls have ended, or for at most 10 s. Clocks drift by
/// up to 20 %, and a client waits up to 60 ms between calls.
fn config(seed: u64, nodes: u32) -> Config {
    let mut config = Config { nodes, clients: 4, operations: 60, ..Config::new(seed) }.with_faults(&FAULTS);
    config.clock.drift_ppm = 200_000;
    config.client.think = Duration::ZERO..Duration::from_millis(60);
    config.safety = Duration::from_secs(10);
    config
}

fn workload(_: ClientId, _: u64, _: &mut Draws) {}

fn run(config: &Config, bug: Option<Bug>) -> Outcome<Lease> {
    Simulation::new(config.clone(), bug, workload, as_dyn_observer(&mut OneHolder::default()))
        .expect("valid config")
        .run()
}

/// Returns the scripted configuration that replays a run from its deviations, and the outcome of the run.
fn run_and_record(config: &Config, bug: Option<Bug>) -> (Config, Outcome<Lease>) {
    // The closure could customise the simulation before it runs.
    record_deviations(config, bug, workload, OneHolder::default(), |simulation| simulation)
        .expect("valid config")
}

fn shrink(config: &Config, bug: Bug, fails: fn(&Outcome<Lease>) -> bool) -> Minimised {
    let (scripted, outcome) = run_and_record(config, Some(bug));
    assert!(fails(&outcome));
    let judge = |config: &Config| {
        let outcome = run(config, Some(bug));
        TrialResult { fails: fails(&outcome), steps: outcome.counts.steps }
    };
    let smaller =
        |config: &Config| (config.nodes > 1).then(|| Config { nodes: config.nodes - 1, ..config.clone() });
    let step_budget = 4_000_000;
    minimise(scripted, step_budget, smaller, judge).expect("the recorded deviations fail too")
}

fn descriptions(config: &Config) -> Vec<String> {
    config.deviations.iter().flatten().map(ToString::to_string).collect()
}

/// The run that the deviations describe is the original run, for every class of faults and every draw.
#[test]
#[ignore = "slow"]
fn deviations_describe_a_run() {
    for seed in 0..40 {
        // The seed draws the faults, the size of the cluster and the load.
        let mut config = config(seed, 4).swarm_of_all(&Fault::DEFAULT);
        config.nodes = config.nodes.max(3);
        config.operations = 60;
        config.safety = Duration::from_secs(4);

        let (scripted, original) = run_and_record(&config, None);
        let replayed = run(&scripted, None);
        let calls = |outcome: &Outcome<Lease>| -> Vec<_> {
            outcome.calls.iter().map(|call| (call.client, call.called, call.returned)).collect()
        };
        assert_eq!(calls(&replayed), calls(&original), "seed {seed}: {scripted}");
        assert_eq!(replayed.counts.crashes, original.counts.crashes, "seed {seed}");
        assert_eq!(replayed.counts.delivered, original.counts.delivered, "seed {seed}");

        // In a smaller cluster, faults hit those of their victims that are there.
        run(&Config { nodes: 2, ..scripted }, None);
    }
}

/// Repeats that test with faults that overlap all the time.
#[test]
#[ignore = "slow"]
fn deviations_describe_a_run_in_which_faults_overlap() {
    let ms = Duration::from_millis;
    let mut crashes = 0;
    let mut pauses = 0;

    for seed in 0..40 {
        // The faults that stop nodes permanently are left out.
        let mut config = config(seed, 4).with_faults(&Fault::DEFAULT).without_faults(&Fault::DAMAGE);
        config.operations = u64::MAX;
        config.safety = Duration::from_secs(6);
        // Each kind of fault returns after a short `pause`.
        for strikes in config.nemesis.strikes.values_mut() {
            *strikes = Strikes { pause: ms(100)..ms(900), lasts: ms(50)..ms(900) };
        }

        let (scripted, original) = run_and_record(&config, None);
        let replayed = run(&scripted, None);
        let counts = |outcome: &Outcome<Lease>| {
            let counts = outcome.counts;
            [counts.ok, counts.crashes, counts.restarts, counts.delivered, counts.down, counts.timers]
        };
        assert_eq!(counts(&replayed), counts(&original), "seed {seed}");

        crashes += original.counts.crashes;
        pauses += original.counts.pauses;
    }

    assert!(crashes > 400 && pauses > 150, "{crashes} crashes and {pauses} pauses");
}

/// Recording the deviations changes nothing in the run.
#[test]
fn recording_deviations_does_not_change_a_run() {
    for seed in 0..20 {
        let config = config(seed, 5).with_faults(&Fault::DEFAULT);
        assert_eq!(run_and_record(&config, None).1.trace_hash, run(&config, None).trace_hash, "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn a_lease_that_trusts_clocks_needs_a_wrong_one_and_little_else() {
    let fails = |outcome: &Outcome<Lease>| outcome.violation.is_some();
    let bug = Bug::TrustsClocks;
    let failing: Vec<u64> = (0..60).filter(|&seed| fails(&run(&config(seed, 3), Some(bug)))).collect();
    assert!(failing.len() >= 3, "{failing:?}");
    for &seed in failing.iter().take(3) {
        let config = config(seed, 3);
        // The list of actions alone does not fail, because the violation needs a wrong clock.
        let mut extractor = ActionExtractor::default();
        let mut observer = (&mut extractor, OneHolder::default());
        let outcome = Simulation::new(config.clone(), Some(bug), workload, as_dyn_observer(&mut observer))
            .expect("valid config")
            .run();
        let violation = outcome.violation.expect("it fails");
        let found = Counterexample { nodes: 3, actions: extractor.into_actions(), violation };
        // The list of actions does not fail if the shrinker returns nothing for it.
        let judge = ObserverJudge { min_nodes: 1, config: |_| Some(bug), watch: OneHolder::default };
        let budget = 2_000_000;
        assert_eq!(untimed::minimise(&judge, found, budget), None, "seed {seed}");

        let minimised = shrink(&config, bug, fails);
        if seed == failing[0] {
            assert_eq!(minimised, shrink(&config, bug, fails), "the same run shrinks to the same bytes");
            let text = serde_json::to_string(&minimised.config).expect("it is written");
            assert_eq!(serde_json::from_str::<Config>(&text).expect("it is read"), minimised.config);
        }
        let Minimised { config, before: unshrunk_len, is_cut_short, .. } = minimised;
        let descriptions = descriptions(&config);
        assert!(
            unshrunk_len > 100 && descriptions.len() <= 8 && !is_cut_short,
            "seed {seed}: {unshrunk_len} to {descriptions:#?}"
        );
        assert!(
            descriptions.iter().any(|description| description.contains("clock of n")),
            "seed {seed}: {descriptions:#?}"
        );
        assert!(config.clients <= 2 && config.operations <= 8, "seed {seed}: {config}");
        // Each deviation is needed: nothing is violated without it, nor if the node allows for wrong clocks.
        assert!(fails(&run(&config, Some(bug))) && !fails(&run(&config, None)));
        for (left_out, description) in descriptions.iter().enumerate() {
            let mut fewer = config.clone();
            if let Some(deviations) = &mut fewer.deviations {
                deviations.remove(left_out);
            }
            assert!(!fails(&run(&fewer, Some(bug))), "seed {seed}: {description} is not needed");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_stuck_cluster_shrinks_to_the_message_that_it_lost() {
    let fails = |outcome: &Outcome<Lease>| matches!(outcome.liveness, Liveness::Stuck { .. });
    let seed = (0..60).find(|&seed| fails(&run(&config(seed, 2), Some(Bug::AsksOnce))));
    let config = config(seed.expect("a seed that is stuck"), 2);
    let Minimised { config, before: unshrunk_len, .. } = shrink(&config, Bug::AsksOnce, fails);
    let descriptions = descriptions(&config);
    assert!(
        unshrunk_len > 100 && descriptions.len() == 1 && config.clients == 1,
        "{unshrunk_len} to {descriptions:#?}"
    );
    assert_snapshot!(descriptions[0], @"the 1st message n1 → n2 is lost");
}

#[test]
fn in_a_smaller_cluster_clients_ask_nodes_that_are_there() {
    let call =
        |via| Deviation::Call(Call { client: ClientId(1), number: 1, at: Time::ZERO, via: NodeId(via) });
    // When the cluster shrinks to four nodes, a call to n5 goes to n4, and a call to n2 stays.
    assert_eq!([5, 2].map(|via| call(via).within(4)), [4, 2].map(|via| Some(call(via))));
}

#[test]
fn deviations_are_described_in_words() {
    // Replay files store these bits beside the number of a client.
    const REQUEST: u64 = 1 << 32;
    const ANSWER: u64 = 3 << 32;
    let (client, call) = (7, 4);
    let (node, peer, incarnation) = (1, 3, 2);

    // The value is in nanoseconds for a time, in parts per million for a clock, and 1 for a loss.
    for (draw, text) in [
        (
            Draw { site: Site::Delay, a: node, b: peer, k: 2, value: 412_000_000 },
            "the 3rd message n1 → n3 takes 412ms",
        ),
        (
            Draw { site: Site::Loss, a: REQUEST | client, b: call, k: 0, value: 1 },
            "the 1st request of call 4 of c7 is lost",
        ),
        (
            Draw { site: Site::Loss, a: ANSWER | client, b: call, k: 1, value: 1 },
            "the 2nd answer to call 4 of c7 is lost",
        ),
        (
            Draw { site: Site::Timer, a: node, b: incarnation, k: 11, value: 5_000_000 },
            "the 12th timer that n1 sets fires after 5ms, in its 2nd incarnation",
        ),
        (
            Draw { site: Site::Clock, a: node, b: 0, k: 0, value: -200_000 },
            "the clock of n1 is 20 % too slow",
        ),
    ] {
        assert_eq!(Deviation::Draw(draw).to_string(), text);
    }
}
