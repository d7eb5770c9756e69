//! Random choices, with a node whose defect needs one sequence of them: in its boot, twice in a request, and
//! in a message.
//!
//! A counterexample pins each choice, so that its replay gets the same number.
use std::{cell::RefCell, time::Duration};

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod::node::Message;
use synod::{
    Simulated,
    protocol::{by_hand::Cluster, contract::Checker, *},
    simulator::{Config, Fault},
};
use synod_lab::{
    Draws, Invariants, Subject,
    meter::{Meter, Readings},
    testing::{Sweep, explored},
};

/// The choices so far.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Throws(Vec<u32>);

const BAD: [u32; 4] = [1, 2, 3, 1];

const RIGHT: u8 = 0;
/// The view shows the bad sequence, and an invariant forbids that.
const SHOWS: u8 = 1;
const ASSERTS: u8 = 2;
/// A request draws until a number fits.
const REDRAWS: u8 = 3;
/// The node states a bound on its clock.
const HAS_A_CLOCK: u8 = 4;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Player {
    defect: u8,
    at_boot: u32,
    has_lost: bool,
}

impl Node for Player {
    type Config = u8;
    type Message = Throws;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = bool;

    fn clock_bound(defect: &u8) -> Option<Duration> {
        (*defect == HAS_A_CLOCK).then_some(Duration::from_millis(1))
    }

    fn boot(_: NodeId, defect: &u8, (): (), out: &mut Effects<Self>) -> Self {
        Player { defect: *defect, at_boot: out.choose(2), has_lost: false }
    }

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        while self.defect == REDRAWS && out.choose(3) == 0 {}
        let first = out.choose(3);
        if first == 2 {
            // This choice is made by a nested node, whose choices must be recorded like the outer node's.
            let second = out.nest(|inner: &mut Effects<Self>| inner.choose(4), |_, _| {});
            out.send(NodeId(2), Throws(vec![self.at_boot, first, second]));
        }
        out.reply(from, ());
    }

    fn on_message(&mut self, _: NodeId, Throws(before): &Throws, out: &mut Effects<Self>) {
        let is_bad = [&before[..], &[out.choose(2)]].concat() == BAD;
        assert!(!(is_bad && self.defect == ASSERTS), "the bad sequence");
        self.has_lost |= is_bad && self.defect == SHOWS;
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn view(&self) -> bool {
        self.has_lost
    }
}

struct Dice<const DEFECT: u8>;

impl<const DEFECT: u8> Algorithm for Dice<DEFECT> {
    type Node = Player;
    const NAME: &'static str = "dice";
    const MIN_NODES: u32 = 2;

    fn config(_: u32) -> u8 {
        DEFECT
    }
}

impl<const DEFECT: u8> Simulated for Dice<DEFECT> {
    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn invariants() -> Box<dyn Invariants<Player>> {
        Box::new(NobodyLoses)
    }

    fn meter(_: &u8) -> Option<Box<dyn Meter<Player>>> {
        Some(Box::new(ChoiceLog::default()))
    }
}

#[derive(Clone, Default)]
struct NobodyLoses;

impl Observer<Player> for NobodyLoses {
    fn observe(&mut self, step: &Step<'_, Player>, _: Nodes<'_, Player>) -> Result<(), Violation> {
        match step.what {
            StepKind::Handled { view: true, .. } => Err(Violation::new("Luck", "a node lost")),
            _ => Ok(()),
        }
    }
}

/// All choices of a run, with their nodes.
#[derive(Default)]
struct ChoiceLog(Vec<(Place, Choice)>);

impl Observer<Player> for ChoiceLog {
    fn observe(&mut self, step: &Step<'_, Player>, _: Nodes<'_, Player>) -> Result<(), Violation> {
        if let StepKind::Chose { choices } = &step.what {
            self.0.extend(choices.iter().map(|choice| (step.place, *choice)));
        }
        Ok(())
    }
}

impl Meter<Player> for ChoiceLog {
    fn report(&mut self, _: Time, readings: &mut Readings) {
        for (_, choice) in self.0.iter().filter(|(_, choice)| choice.among == 3) {
            readings.sample("throw", choice.value.into());
        }
    }
}

/// Checks that a report has the shortest way to the defect, with each choice pinned.
fn check_report(report: &str) {
    crate::assert_says(report, &["chose [1] in its first boot", "will choose [2, 3]", "n2 will choose [1]"]);
    assert_eq!(report.matches("will choose").count(), 2, "{report}");
}

fn check_sweep<const DEFECT: u8>(name: &str) {
    let sweep = Sweep::of::<Dice<DEFECT>>(crate::test(name));
    check_report(&sweep.run(0..20).expect_err("some seed throws the bad sequence"));
    // The second sweep fails by the replay file that the first one has kept.
    check_report(&sweep.run(1_000..1_000).expect_err("the kept run fails again"));
}

#[test]
fn a_sweep_finds_the_sequence_and_its_shrunk_run_replays() {
    check_sweep::<SHOWS>("dice-shows");
    check_sweep::<ASSERTS>("dice-asserts");
}

#[test]
fn untimed_runs_choose_by_their_seeds_and_pin_what_they_chose() {
    let subject = Subject::of::<Dice<SHOWS>>();
    let configs = (0..40).map(|seed| Config { nodes: 3, ..Config::new(seed) });
    let failing: Vec<_> =
        configs.filter(|config| (subject.untimed_runs)(config, &mut |_| true).is_some()).collect();
    let mut different = std::collections::BTreeSet::new();
    for config in failing {
        let found = (subject.shrink_untimed_runs)(&config).expect("the list replays").0.counterexample;
        let replayed = (subject.replay)(&found, Default::default()).expect("it is a list of actions");
        assert_eq!((replayed.violation.as_ref(), replayed.skipped), (Some(&found.violation), None));
        // A request and a message are left with their choices, and perhaps a restart that delays the request.
        assert!(found.nodes <= 3 && found.actions().len() <= 11, "{:#?}", found.actions());
        different.insert(format!("{:?}", found.actions()));
    }
    assert!(different.len() > 1, "the seeds must fail in different runs");
}

#[test]
fn the_model_checker_tries_every_choice_and_refuses_endless_ones() {
    fn check<const DEFECT: u8>() -> Result<Option<String>, String> {
        let test = crate::test("dice");
        explored::<Dice<DEFECT>>("requests=1,crashes=1", vec![vec![()]], &test, None)
    }
    assert_eq!(check::<RIGHT>(), Ok(None));
    check_report(&check::<SHOWS>().expect_err("the invariant is violated"));
    check_report(&check::<ASSERTS>().expect_err("the assertion fails"));
    let refusal = check::<REDRAWS>().expect_err("there is no end of choices");
    assert_snapshot!(refusal, @"dice: n2, handling the request () (call 1 of c1), makes random choices with more than 1024 combinations; the checker tries every one: check a smaller cluster, or choose among the candidates instead of drawing until one fits");
    let refusal = check::<HAS_A_CLOCK>().expect_err("its invariant would not be checked");
    assert_snapshot!(refusal, @"dice: the model checker cannot check the invariants of runs for nodes with a clock bound (`Node::clock_bound`): test them with a sweep, or write them as a `Watch` and implement `Explored`");
}

/// Returns the choices of a run, which the contract checker has repeated.
fn choices_of(config: &Config) -> Vec<(Place, Choice)> {
    let observers = RefCell::new((ChoiceLog::default(), Checker::new(RIGHT)));
    let outcome = synod_lab::simulation::<Dice<RIGHT>>(config, RIGHT, &observers).expect("it is valid").run();
    assert_eq!(outcome.violation, None);
    observers.into_inner().0.0
}

#[test]
fn the_draws_of_a_node_do_not_depend_on_other_nodes() {
    let config = |seed, clients| Config { clients, operations: 200, ..Config::new(seed).with_faults(&[]) };
    // Only n2 gets messages, so every other node throws the same sequence for its requests.
    let of = |node, config: Config| -> Vec<Choice> {
        let all = choices_of(&config).into_iter().filter(|(place, _)| *place == Place::Node(NodeId(node)));
        all.map(|(_, choice)| choice).take(12).collect()
    };
    let first = of(1, config(1, 5));
    assert_eq!((first.len(), &first), (12, &of(1, config(1, 10))));
    assert_ne!(first, of(1, config(2, 5)));
    assert_ne!(first, of(3, config(1, 5)));
    let crashing = Config { safety: Duration::from_secs(20), ..Config::new(1).with_faults(&[Fault::Crash]) };
    assert!(!choices_of(&crashing).is_empty());
}

#[test]
#[should_panic(expected = "Luck violated")]
fn a_test_names_the_next_choices() {
    let mut cluster = Cluster::<Player, NobodyLoses>::with(SHOWS, 2, |_| Ok(()));
    cluster.crash(1);
    cluster.choose_next(1, &BAD[..3]);
    cluster.choose_next(2, &BAD[3..]);
    cluster.restart(1);
    // n1 gets call 1 of client 1.
    cluster.call(1, 1, 1, ());
    cluster.deliver();
}

#[test]
fn a_measurement_has_the_common_columns_and_the_algorithms_own() {
    let table =
        synod::measure::<Dice<RIGHT>>("operations=100,400", 0..4, &["network.delay=2ms..2ms", "safety=5s"]);
    let calls = table.column("calls");
    let messages = table.column("messages");
    assert!((100.0..130.0).contains(&calls[0]) && (350.0..430.0).contains(&calls[1]), "{table}");
    // A third of the calls sends a message, unless n2 is asked.
    assert!((0.2..0.34).contains(&(messages[1] / calls[1])), "{table}");
    assert_eq!(table.column("bytes")[1], messages[1] * "[0,2,0]".len() as f64);
    // A call is one round trip of twice 2 ms, and the mean of a choice among 0, 1 and 2 is 1.
    assert_eq!(table.column("p50_ms"), [4.0, 4.0]);
    assert!((0.9..1.1).contains(&table.column("throw")[1]), "{table}");
}

#[test]
#[should_panic(expected = "with nodes=3, seed ")]
fn a_measurement_does_not_average_a_violation() {
    synod::measure::<Dice<SHOWS>>("nodes=3", 0..4, &[]);
}
