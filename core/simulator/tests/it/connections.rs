//! Links like TCP keep messages in order: in the simulator, in an untimed cluster, and in shrunk
//! counterexamples.
//!
//! The nodes run `Counter`, which panics on a message out of order. `CounterMessage::Reconnected` is the
//! notice that a connection was replaced. `Checker` verifies the contract of `Node`, and with it the order of
//! every message.
use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Durable, Effects, Never, Node, NodeId, Observer, Place, Recording, StepKind,
    contract::Checker, macros::Message,
};
use synod_simulator::shrinking::Monitoring;
use synod_simulator::untimed::{
    Action, ActionExtractor, Address, Counterexample, Judge, LivenessCheck, RandomChoices, UntimedCluster,
    WalkOptions, minimise, play, random_walk, run_fault_free, with_late_replies,
};
use synod_simulator::{Config, Draws, Fault, LivenessGoal, Outcome, Scenario, Simulation, Vocabulary};
use synod_tests_child::redacted;

use crate::toys::{MS, ObserverJudge, handled_messages};

/// Sends each peer 0, 1, 2, … on each connection, and asserts that it hears the same. That is right only on
/// connections.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Counter {
    settings: Settings,
    /// The numbers that each peer gets next and sends next.
    peers: BTreeMap<NodeId, (u64, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Settings {
    nodes: u32,
    has_connections: bool,
    /// A bug: the node panics if a connection breaks after it has carried this many numbers.
    panics_after: Option<u64>,
    /// The node makes a random choice for each message.
    chooses: bool,
}

const CORRECT: Settings = Settings { nodes: 3, has_connections: true, panics_after: None, chooses: false };

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum CounterMessage {
    Number(u64),
    Reconnected,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct NoState;

impl Durable for NoState {
    type Record = ();
    fn apply(&mut self, (): &()) {}
}

impl Counter {
    /// Every third number is an early send, which does not wait for an fsync and so could overtake the
    /// others.
    fn send_next_numbers(&mut self, out: &mut Effects<Self>) {
        for (peer, (next, _)) in &mut self.peers {
            let send = if *next % 3 == 2 { Effects::send_early } else { Effects::send };
            send(out, *peer, CounterMessage::Number(*next));
            *next += 1;
        }
    }
}

impl Node for Counter {
    type Config = Settings;
    type Message = CounterMessage;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = ();
    type Durable = NoState;
    type View = ();

    fn reconnected(settings: &Settings) -> Option<CounterMessage> {
        settings.has_connections.then_some(CounterMessage::Reconnected)
    }

    fn boot(id: NodeId, settings: &Settings, _: NoState, out: &mut Effects<Self>) -> Self {
        let peers = (1..=settings.nodes).map(NodeId).filter(|peer| *peer != id).map(|peer| (peer, (0, 0)));
        let mut node = Counter { settings: *settings, peers: peers.collect() };
        node.on_timer((), out);
        node
    }

    fn on_message(&mut self, from: NodeId, message: &CounterMessage, out: &mut Effects<Self>) {
        if self.settings.chooses {
            out.choose(1_000);
        }
        let (next, expected) = self.peers.get_mut(&from).expect("a peer");
        if let CounterMessage::Number(number) = message {
            assert_eq!(number, expected, "numbers arrive in order");
            *expected += 1;
        } else {
            assert!(self.settings.panics_after.is_none_or(|max| *expected < max), "a used connection broke");
            *next = 0;
            *expected = 0;
        }
    }

    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        self.send_next_numbers(out);
        out.set_timer((), MS(50)..MS(100));
    }

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        out.persist(());
        self.send_next_numbers(out);
        self.send_next_numbers(out);
        out.reply(from, ());
    }

    fn view(&self) {}
}

/// Configures 3 s in which faults may occur. Five calls must then succeed within 5 s.
fn short_config(seed: u64) -> Config {
    let liveness = LivenessGoal::new(5, MS(5_000));
    let mut config =
        Config { nodes: 3, clients: 2, operations: 1_000, safety: MS(3_000), liveness, ..Config::new(seed) };
    config.client.think = MS(0)..MS(200);
    config
}

/// Enables a random subset of the faults, as in swarm testing, and injects them often.
fn with_frequent_faults(seed: u64) -> Config {
    let mut config = short_config(seed).swarm(&Fault::WITH_DISCONNECT);
    // Some seeds also deliver packets by priority, as in a sweep.
    config.network.priorities = Config::new(seed).swarm_of_all(&[]).network.priorities;
    // The faults that damage a disk stop a node for good, so they stay rare.
    for (_, schedule) in config.nemesis.strikes.iter_mut().filter(|(fault, _)| !Fault::DAMAGE.contains(fault))
    {
        schedule.pause = MS(100)..MS(3_000);
        schedule.lasts = MS(5)..MS(500);
    }
    config
}

fn run(config: Config, settings: Settings, observer: &mut dyn Observer<Counter>) -> Outcome<Counter> {
    let workload = |_: ClientId, _: u64, _: &mut Draws| ();
    Simulation::new(config, settings, workload, observer).expect("valid config").run()
}

/// Lists the handled messages as `(receiver, sender, message)`.
fn received(recording: &Recording<Counter>) -> Vec<(Place, NodeId, CounterMessage)> {
    handled_messages(recording.steps())
        .into_iter()
        .map(|(_, from, to, message)| (Place::Node(to), from, message))
        .collect()
}

#[test]
#[ignore = "slow"]
fn connections_keep_their_order_under_all_faults_and_in_an_untimed_replay() {
    let mut numbers = 0;
    let mut notices = 0;
    for seed in 0..100 {
        let mut observers = (Recording::default(), (ActionExtractor::default(), Checker::new(CORRECT)));
        let Outcome { violation, counts, .. } = run(with_frequent_faults(seed), CORRECT, &mut observers);
        assert_eq!(violation, None, "seed {seed}");
        let ended = counts.delivered + counts.lost + counts.partitioned + counts.down;
        assert_eq!(counts.sent + counts.duplicated, ended + counts.in_flight, "seed {seed}");

        let mut cluster = UntimedCluster::new(3, CORRECT, (Recording::default(), Checker::new(CORRECT)));
        let (timed_recording, (extractor, _)) = &observers;
        for action in extractor.actions() {
            cluster.act(action);
        }
        assert_eq!(cluster.violation(), None, "seed {seed}");
        let transcript = received(timed_recording);
        let (untimed_recording, _) = cluster.observer();
        assert!(
            received(untimed_recording) == transcript,
            "seed {seed} is another run in an untimed cluster"
        );
        notices += transcript.iter().filter(|(.., message)| *message == CounterMessage::Reconnected).count();
        numbers += transcript.len();
    }
    assert!(notices > 500 && numbers > 10 * notices, "{notices} notices in {numbers} messages");
}

#[test]
fn ordinary_links_fail_the_toy_and_the_checker_of_connections() {
    let ordinary = Settings { has_connections: false, ..CORRECT };
    let config = short_config(1).with_faults(&[Fault::Loss]);
    let message = run(config, ordinary, &mut ()).violation.expect("a number is lost").message().to_owned();
    assert_snapshot!(redacted(&message), @"
    assertion `left == right` failed: numbers arrive in order
      left: 5
     right: 4; n2 at 0.168s, handling Number(5) from n1 (core/simulator/tests/it/connections.rs:[line])
    ");

    // The toy would panic before the checker sees the step, so the packets of two recorded deliveries are
    // swapped.
    let mut cluster = UntimedCluster::new(3, CORRECT, Recording::default());
    cluster.act(&Action::Fire { node: NodeId(1), timer: () });
    cluster.act(&Action::Deliver(Address::new(Place::Node(NodeId(1)), Place::Node(NodeId(2)), "Number")));
    let mut steps = cluster.observer().steps().to_vec();
    let last = steps.pop().expect("the second number arrives");
    steps.last_mut().expect("the first number arrives").what = last.what;
    let mut checker = Checker::new(CORRECT);
    // The checker needs the nodes' states after each step, so the boots and the timer are repeated here.
    let mut nodes = vec![None, None, None];
    let breach = steps.iter().find_map(|step| {
        let mut out = Effects::default();
        match (&step.what, step.place) {
            (StepKind::Booted { .. }, Place::Node(id)) => {
                nodes[id.0 as usize - 1] = Some(out.boot(step.at, id, &CORRECT, NoState))
            }
            (StepKind::Handled { packet: None, .. }, _) => {
                if let Some(node) = &mut nodes[0] {
                    Counter::send_next_numbers(node, &mut out);
                }
            }
            _ => {}
        }
        checker.observe(step, synod_protocol::Nodes::new(&nodes)).err()
    });
    assert_snapshot!(breach.as_ref().unwrap().property, @"Contract rule 5: a connection keeps the order until it breaks");
}

/// Returns the notices of a run in which n1 has this fault from 1 s to 2 s, as `(node, peer, whole seconds)`.
fn notices_of(fault: &str) -> Vec<(u32, u32, u64)> {
    let text = format!("[[rule]]\nat = \"1s\"\npick = [{{ do = {fault}, who = \"n1\", lasts = \"1s\" }}]\n");
    let config =
        short_config(1).with_scenario(Scenario::read(&text, Vocabulary::default()).expect("a scenario"));
    let mut recording = Recording::default();
    let liveness = LivenessGoal::new(0, Duration::ZERO);
    assert_eq!(run(Config { liveness, ..config }, CORRECT, &mut recording).violation, None);
    let notices = handled_messages(recording.steps())
        .into_iter()
        .filter(|(.., message)| *message == CounterMessage::Reconnected);
    let mut notices: Vec<_> = notices.map(|(at, from, to, _)| (to.0, from.0, at.0 / 1_000_000_000)).collect();
    notices.sort_unstable();
    notices
}

#[test]
fn each_end_gets_one_notice_when_the_connection_is_back() {
    assert_eq!(notices_of("\"disconnect\""), [(1, 2, 1), (1, 3, 1), (2, 1, 1), (3, 1, 1)]);
    assert_eq!(notices_of("\"partition\", shape = \"one\""), [(1, 2, 2), (1, 3, 2), (2, 1, 2), (3, 1, 2)]);
    // A restarted node gets no notice, and a clog only delays messages without breaking the connection.
    assert_eq!(notices_of("\"crash\""), [(2, 1, 2), (3, 1, 2)]);
    assert_eq!(notices_of("\"clog\""), []);
}

#[test]
fn heavy_loss_breaks_a_connection_once_a_second_at_most() {
    let mut config = short_config(1);
    config.network.loss = 0.5;
    let mut recording = Recording::default();
    assert_eq!(run(config, CORRECT, &mut recording).violation, None);
    let is_notice = |delivery: &&(Place, NodeId, CounterMessage)| {
        **delivery == (Place::Node(NodeId(1)), NodeId(2), CounterMessage::Reconnected)
    };
    assert_eq!(received(&recording).iter().filter(is_notice).count(), 2);
}

#[test]
#[ignore = "slow"]
fn untimed_schedules_break_connections_and_never_reorder_them() {
    let request = &|_, _, _: &mut Draws| ();
    // No node is spared from crashes, and clients favour all nodes equally.
    let options = WalkOptions { clients: 2, spared: &Default::default(), request, is_favourite: &|_| true };
    // The check requires only answers to the calls: the toy has no background work to finish, and no state
    // that must converge.
    let check =
        LivenessCheck { clients: 2, request, unsettled: |_| None, disagreement: None, within: MS(5_000) };
    let mut notices = 0;
    for seed in 0..100 {
        let mut cluster = UntimedCluster::new(3, CORRECT, (Recording::default(), Checker::new(CORRECT)));
        let (reuse_response, lost_disks) = (None, None);
        let mut actions = match seed % 2 {
            0 => random_walk(&mut cluster, seed, &options, None),
            _ => with_late_replies(&mut cluster, seed, &options, reuse_response, lost_disks),
        };
        let (liveness, _actions) = run_fault_free(&mut cluster, &check);
        assert!(!liveness.is_stuck(), "seed {seed}");
        assert_eq!(cluster.violation(), None, "seed {seed}");
        let (recording, _) = cluster.observer();
        notices += received(recording)
            .iter()
            .filter(|(.., message)| *message == CounterMessage::Reconnected)
            .count();

        // A list that was shuffled and edited, as a replay file may be, keeps the guarantee too.
        let mut draws = Draws::new(seed, synod_simulator::Site::Workload, 0, 0);
        draws.shuffle(&mut actions);
        let mut cluster = UntimedCluster::new(3, CORRECT, (Recording::default(), Checker::new(CORRECT)));
        for action in actions {
            cluster.act(&match (action, draws.below(10)) {
                (Action::Deliver(address), 0) => Action::Drop(address),
                // A duplicate stays in flight.
                (Action::Deliver(address), 1) => Action::Deliver(Address { again: true, ..address }),
                (action, _) => action,
            });
        }
        assert_eq!(cluster.violation(), None, "seed {seed}, shuffled");
    }
    assert!(notices > 300, "{notices} notices");
}

#[test]
fn a_drawn_list_pins_the_choices_of_each_message_of_a_connection() {
    let request = &|_, _, _: &mut Draws| ();
    let settings = Settings { chooses: true, ..CORRECT };
    let options = WalkOptions { clients: 2, spared: &Default::default(), request, is_favourite: &|_| true };
    let chosen = |recording: &Recording<Counter>| {
        let mut all = Vec::new();
        for step in recording.steps() {
            if let StepKind::Chose { choices } = &step.what {
                all.push((step.place, choices.to_vec()));
            }
        }
        all
    };

    for seed in 1..10 {
        let observers = || (Recording::default(), Checker::new(settings));
        let mut cluster =
            UntimedCluster::with_random_choices(3, settings, observers(), RandomChoices::seeded(seed));
        let (reuse_response, lost_disks) = (None, None);
        let actions = with_late_replies(&mut cluster, seed, &options, reuse_response, lost_disks);

        // The second cluster takes its random choices from the list instead of the seed.
        let mut again =
            UntimedCluster::with_random_choices(3, settings, observers(), RandomChoices::of(&actions));
        for action in &actions {
            again.act(action);
        }
        assert_eq!(chosen(&again.observer().0), chosen(&cluster.observer().0), "seed {seed}");
    }
}

/// How many actions the shrinker may execute in all its trials.
const SHRINK_BUDGET: u64 = 100_000;

const PANICS_ON_RECONNECT: Settings = Settings { panics_after: Some(3), ..CORRECT };

/// Tells the shrinker how to build the buggy cluster. There is no invariant, because the node's own panic is
/// the violation.
fn panic_judge() -> impl Judge<Counter> {
    ObserverJudge { min_nodes: 1, config: |nodes| Settings { nodes, ..PANICS_ON_RECONNECT }, watch: || () }
}

fn counterexample_of(seed: u64) -> Option<Counterexample<Counter>> {
    let mut extractor = ActionExtractor::default();
    let violation = run(with_frequent_faults(seed), PANICS_ON_RECONNECT, &mut extractor).violation?;
    Some(Counterexample { nodes: 3, actions: extractor.into_actions(), violation })
}

#[test]
fn a_shrunk_list_names_each_message_of_a_connection_in_its_order() {
    let counterexamples: Vec<_> = (0..10).filter_map(counterexample_of).collect();
    assert!(counterexamples.len() > 5);

    for counterexample in counterexamples {
        let shrunk = minimise(&panic_judge(), counterexample, SHRINK_BUDGET).expect("the list fails").tale;
        let message = shrunk.violation.message();
        assert!(
            message.starts_with("a used connection broke; n") && message.contains("connections.rs:"),
            "{message}"
        );

        let (violation, recording) =
            play(&panic_judge(), shrunk.nodes, &shrunk.actions, Recording::default());
        assert_eq!(violation.as_ref(), Some(&shrunk.violation));
        let messages: Vec<_> = received(&recording).into_iter().map(|(.., message)| message).collect();
        assert_eq!(messages[..3], [0, 1, 2].map(CounterMessage::Number));

        // The last delivery panics, and leaves no step.
        let deliveries = shrunk.actions.iter().filter(|action| matches!(action, Action::Deliver(_))).count();
        assert_eq!((shrunk.nodes, deliveries), (2, messages.len() + 1), "{:?}", shrunk.actions);
    }
}

#[test]
fn a_monitor_cuts_shrinking_short_and_the_violation_stays() {
    let counterexample = (0..10).find_map(counterexample_of).expect("a seed fails");
    let calls = Rc::new(Cell::new(0));
    let counted = calls.clone();
    // The monitor is called after each trial, and `false` asks the shrinker to stop.
    let monitoring = Monitoring::start(move |_| {
        counted.set(counted.get() + 1);
        false
    });
    let cut = minimise(&panic_judge(), counterexample.clone(), SHRINK_BUDGET).expect("the list fails");
    drop(monitoring);
    let whole = minimise(&panic_judge(), counterexample, SHRINK_BUDGET).expect("the list fails");
    assert!(cut.is_cut_short && !whole.is_cut_short && cut.tale.actions.len() > whole.tale.actions.len());
    assert_snapshot!(redacted(cut.tale.violation.message()), @"a used connection broke; n1 at 0.162s, handling Reconnected from n2 (core/simulator/tests/it/connections.rs:[line])");
    assert_eq!((cut.tries, calls.get()), (2, 2), "only the first and the last run are made");
}
