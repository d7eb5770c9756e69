//! Tests asynchronous runs, which are lists of actions: how a list is extracted from a timed run, executed,
//! and shrunk.
//!
//! The nodes run `Ledger`, a toy set. A node that gets a value writes it, sends `Store` to its peers, and
//! answers once a majority has it, which they report with `Stored`. The invariant `MajorityHoldsAcked` fails
//! if an acknowledged value is lost. `Checker` verifies the contract of `Node` for disks, timers and links.
use synod_protocol::contract::Checker;
use synod_protocol::{ClientId, Input, NodeId, Nodes, Observer, Place, Recording, Step, StepKind, Violation};
use synod_simulator::untimed::{
    Action, ActionExtractor, Address, Counterexample, Judge, UntimedCluster, minimise, play,
};
use synod_simulator::{Config, Fault, Simulation};

use crate::toys::{
    Bug, Ledger, LedgerConfig, LedgerMessage, LedgerTimer, MajorityHoldsAcked, ObserverJudge,
    consecutive_values, run_with, short_config,
};

/// The size of the cluster in `short_config`.
const NODES: u32 = 5;

/// How many actions the shrinker may execute in all its trials.
const SHRINK_BUDGET: u64 = 2_000_000;

/// A run with these faults can be repeated as a list of actions. `Disk` (slow fsyncs) and `Clock` (skew)
/// change only its timing.
const UNTIMED_FAULTS: &[Fault] = &[
    Fault::Loss,
    Fault::Duplication,
    Fault::Delay,
    Fault::Partition,
    Fault::OneWay,
    Fault::Crash,
    Fault::Disk,
    Fault::Clock,
];

/// Returns the `Judge` with which `play` and `minimise` build a cluster of ledgers with this bug, and check
/// its invariant.
fn ledger_judge(bug: Option<Bug>) -> impl Judge<Ledger> {
    ObserverJudge {
        min_nodes: 1,
        config: move |nodes| ledger_config(nodes, bug),
        watch: MajorityHoldsAcked::default,
    }
}

fn ledger_config(nodes: u32, bug: Option<Bug>) -> LedgerConfig {
    LedgerConfig { nodes, redirects: false, bug }
}

/// Returns the actions of a run, and its violation.
fn extract_actions(config: Config, bug: Option<Bug>) -> (Vec<Action<Ledger>>, Option<Violation>) {
    let mut extractor = ActionExtractor::default();
    let node_config = ledger_config(config.nodes, bug);
    let outcome = run_with(config, node_config, (&mut extractor, MajorityHoldsAcked::default()));
    (extractor.into_actions(), outcome.violation)
}

/// Returns the first failing run among `0..seeds`.
fn first_counterexample(bug: Bug, seeds: u64) -> Counterexample<Ledger> {
    let found = (0..seeds).find_map(|seed| {
        let (actions, violation) = extract_actions(short_config(seed).with_faults(UNTIMED_FAULTS), Some(bug));
        violation.map(|violation| Counterexample { nodes: NODES, actions, violation })
    });
    found.expect("a seed that fails")
}

#[test]
#[ignore = "slow"]
fn an_untimed_cluster_keeps_the_contract_whatever_the_list_says() {
    let mut executed = 0;
    let mut lossy_crashes = 0;
    for seed in 0..30 {
        let (actions, violation) = extract_actions(short_config(seed).with_faults(UNTIMED_FAULTS), None);
        assert_eq!(violation, None);

        // As it was, and with every third action left out.
        let kept = actions.iter().enumerate().filter(|(at, _)| at % 3 != 1);
        let with_gaps: Vec<_> = kept.map(|(_, action)| action.clone()).collect();
        for list in [&actions, &with_gaps] {
            let mut cluster = checked_cluster(NODES, MajorityHoldsAcked::default());
            for action in list {
                executed += u64::from(cluster.act(action));
                lossy_crashes += u64::from(matches!(action, Action::Crash { lose, .. } if *lose > 0));
            }
            assert_eq!(cluster.violation(), None, "seed {seed}");
        }
    }

    assert!(
        executed > 10_000 && lossy_crashes > 5,
        "{executed} actions, {lossy_crashes} crashes that lose something"
    );
}

/// The list does what the run did: each node gets the same inputs in the same order, and has the same disk.
#[test]
fn a_list_repeats_its_run() {
    for seed in 0..8 {
        let config = short_config(seed).with_faults(UNTIMED_FAULTS);
        let mut timed = Recording::default();
        let mut extractor = ActionExtractor::default();
        let outcome =
            run_with(config.clone(), ledger_config(config.nodes, None), (&mut timed, &mut extractor));
        assert_eq!(outcome.violation, None);

        let (violation, untimed) =
            play(&ledger_judge(None), NODES, extractor.actions(), Recording::default());
        assert_eq!(violation, None);

        let at_nodes = |recording: &Recording<Ledger>| -> Vec<_> {
            let steps = recording.steps().iter();
            steps
                .filter_map(|step| match &step.what {
                    StepKind::Handled { input, view, .. } => {
                        Some((step.place, format!("{input:?}"), format!("{view:?}")))
                    }
                    StepKind::Crashed { records } => {
                        Some((step.place, format!("crash {records}"), String::new()))
                    }
                    StepKind::Booted { records, view, .. } if *records > 0 => {
                        Some((step.place, format!("boot {records}"), format!("{view:?}")))
                    }
                    _ => None,
                })
                .filter(|(_, what, _)| !what.starts_with("Request"))
                .collect()
        };
        // The two runs number their clients differently, so requests are compared only by their effect on
        // later steps.
        assert_eq!(at_nodes(&timed), at_nodes(&untimed), "seed {seed}");
    }
}

#[test]
fn an_acknowledgement_before_its_record_shrinks_to_a_few_actions() {
    let found = first_counterexample(Bug::AcknowledgesFirst, 200);
    assert!(found.actions.len() > 100, "{}", found.actions.len());
    let judge = ledger_judge(Some(Bug::AcknowledgesFirst));
    let violation = found.violation.clone();
    assert_eq!(
        minimise(&ledger_judge(None), found.clone(), SHRINK_BUDGET),
        None,
        "it does not fail without the bug"
    );

    let minimised = minimise(&judge, found.clone(), SHRINK_BUDGET).expect("it fails without its times");
    let shrunk: &Counterexample<Ledger> = &minimised.tale;
    let violates_same_property = shrunk.violation.is_same(&violation);
    assert!(violates_same_property);
    assert!(!minimised.is_cut_short);

    // A call, an acknowledgement, the answer, a crash that loses the record, and a boot to see it.
    let lines: Vec<String> = shrunk.actions.iter().map(ToString::to_string).collect();
    assert!(lines.len() <= 8 && shrunk.nodes <= 3, "{} nodes: {lines:#?}", shrunk.nodes);
    assert!(lines.iter().any(|line| line.contains("loses 1 record")), "{lines:#?}");

    // The same list fails again.
    let (replayed_violation, ()) = play(&judge, shrunk.nodes, &shrunk.actions, ());
    assert_eq!(replayed_violation, Some(shrunk.violation.clone()));

    // The list is written and read back.
    let json = serde_json::to_string(&shrunk.actions).expect("json");
    assert_eq!(serde_json::from_str::<Vec<Action<Ledger>>>(&json).expect("a list"), shrunk.actions);

    // The same list shrinks to the same bytes.
    assert_eq!(minimise(&judge, found, SHRINK_BUDGET), Some(minimised));
}

#[test]
fn an_assertion_shrinks_to_one_call() {
    let bug = Bug::PanicsOn13;
    let mut extractor = ActionExtractor::default();
    let config = short_config(1).with_faults(UNTIMED_FAULTS);
    let simulation =
        Simulation::new(config, ledger_config(NODES, Some(bug)), consecutive_values(), &mut extractor)
            .expect("valid config");
    let violation = simulation.run().violation.expect("the 13th call");
    let found = Counterexample { nodes: NODES, actions: extractor.into_actions(), violation };
    let minimised =
        minimise(&ledger_judge(Some(bug)), found, SHRINK_BUDGET).expect("it fails without its times");
    let shrunk: &Counterexample<Ledger> = &minimised.tale;
    let lines: Vec<String> = shrunk.actions.iter().map(ToString::to_string).collect();
    assert_eq!((shrunk.nodes, lines), (1, vec!["c1 asks n1: 13".to_owned()]));
}

#[test]
#[ignore = "slow"]
fn a_spent_budget_ends_shrinking_with_the_best_list_so_far() {
    let found = first_counterexample(Bug::AcknowledgesFirst, 200);
    let judge = ledger_judge(Some(Bug::AcknowledgesFirst));
    let length = found.actions.len();
    let minimised = minimise(&judge, found, length as u64).expect("it fails without its times");
    let shrunk: &Counterexample<Ledger> = &minimised.tale;
    assert!(minimised.is_cut_short);
    assert!((9..=length).contains(&shrunk.actions.len()), "{}", shrunk.actions.len());
    let (replayed_violation, ()) = play(&judge, shrunk.nodes, &shrunk.actions, ());
    assert_eq!(replayed_violation, Some(shrunk.violation.clone()));
}

/// Returns a call whose request reaches the node `via` at once.
fn request(client: u32, via: u32, value: u64) -> Action<Ledger> {
    let client = ClientId(client);
    let via = NodeId(via);
    Action::Request { client, via, request: value, arrives: true }
}

fn deliver(from: u32, to: u32, kind: &'static str) -> Action<Ledger> {
    Action::Deliver(Address::new(Place::Node(NodeId(from)), Place::Node(NodeId(to)), kind))
}

/// Returns an untimed cluster of ledgers without bugs, which the contract's checker watches beside this
/// observer.
fn checked_cluster<O: Observer<Ledger>>(
    nodes: u32,
    observer: O,
) -> UntimedCluster<Ledger, (Checker<Ledger>, O)> {
    UntimedCluster::new(
        nodes,
        ledger_config(nodes, None),
        (Checker::new(ledger_config(nodes, None)), observer),
    )
}

#[test]
fn actions_that_are_not_enabled_are_skipped() {
    let mut cluster = checked_cluster(3, ());
    let boot = Action::Boot { node: NodeId(1) };
    let fire = Action::Fire { node: NodeId(1), timer: LedgerTimer::Resend };

    assert!(!cluster.act(&boot), "it is up");
    assert!(!cluster.act(&fire), "it is not armed");
    assert!(!cluster.act(&deliver(1, 2, "Store")), "nothing is on its way");
    assert!(
        !cluster.act(&Action::Retry { client: ClientId(1), via: NodeId(1), arrives: true }),
        "no call is open"
    );
    assert!(!cluster.act(&request(1, 4, 7)), "there is no such node");

    assert!(cluster.act(&request(1, 1, 7)));
    assert!(cluster.act(&Action::Crash { node: NodeId(2), lose: 0 }));
    assert!(!cluster.act(&deliver(1, 2, "Store")), "it is down");
    assert!(cluster.act(&boot_of(2)) && cluster.act(&deliver(1, 2, "Store")));
    assert!(!cluster.act(&deliver(1, 2, "Store")), "it was delivered");
    assert!(cluster.act(&fire), "it is armed since the call");
    assert!(cluster.act(&deliver(1, 2, "Store")), "it was sent once more");
    assert_eq!(cluster.violation(), None);
}

/// Some algorithms give each client a node by its number, and the new client must get the same node.
#[test]
fn a_client_that_gives_up_is_replaced_by_one_of_the_same_node() {
    let mut cluster = checked_cluster(3, ());
    for client in [2, 2, 5, 2, 3] {
        assert!(cluster.act(&request(client, 1, 7)));
    }
    // No call is answered, so calling again replaces the client. An id that is taken grows in steps of 3, the
    // number of nodes.
    let clients: Vec<u32> = cluster.calls().iter().map(|call| call.client.0).collect();
    assert_eq!(clients, [2, 5, 8, 11, 3]);
}

fn boot_of(node: u32) -> Action<Ledger> {
    Action::Boot { node: NodeId(node) }
}

#[test]
fn a_crash_loses_only_records_that_no_delivered_message_waited_for() {
    let mut cluster = checked_cluster(3, ());
    cluster.act(&request(1, 1, 7));
    // Its Store to n2 arrives, so its record is durable, whatever the crash is to lose.
    cluster.act(&deliver(1, 2, "Store"));
    cluster.act(&request(2, 1, 8));
    cluster.act(&Action::Crash { node: NodeId(1), lose: 5 });
    cluster.act(&boot_of(1));

    let values = |cluster: &UntimedCluster<Ledger, _>| {
        cluster.nodes().get(NodeId(1)).map(|node| node.values.0.clone())
    };
    assert_eq!(values(&cluster), Some([7].into()));
    assert!(!cluster.act(&deliver(1, 3, "Store")) || cluster.violation().is_none());

    // With nothing to lose, the crash keeps all, and sends the pending outputs.
    cluster.act(&request(3, 1, 9));
    cluster.act(&Action::Crash { node: NodeId(1), lose: 0 });
    cluster.act(&boot_of(1));
    assert_eq!(values(&cluster), Some([7, 9].into()));
    assert!(cluster.act(&deliver(1, 3, "Store")));
    assert_eq!(cluster.violation(), None);
}

#[test]
fn a_dropped_message_makes_its_record_durable_and_never_arrives() {
    let mut cluster = checked_cluster(3, Recording::default());
    cluster.act(&request(1, 1, 7));
    let lose = Action::Drop(Address::new(Place::Node(NodeId(1)), Place::Node(NodeId(2)), "Store"));
    let line = serde_json::to_string(&lose).expect("json");
    assert!(line.starts_with(r#"{"drop":"#), "{line}");
    assert!(cluster.act(&lose));
    assert!(!cluster.act(&lose) && !cluster.act(&deliver(1, 2, "Store")), "it is gone");
    // It had left, so the record that it waited for is durable.
    cluster.act(&Action::Crash { node: NodeId(1), lose: 5 });
    cluster.act(&boot_of(1));
    assert_eq!(cluster.nodes().get(NodeId(1)).map(|node| node.values.0.clone()), Some([7].into()));
    assert_eq!(cluster.violation(), None);
    let (_, recording) = cluster.into_observer();
    assert!(recording.steps().iter().any(|step| matches!(step.what, StepKind::Dropped { .. })));
}

#[test]
fn an_address_selects_by_age_and_can_leave_a_copy_in_flight() {
    let mut cluster = checked_cluster(3, ());
    cluster.act(&request(1, 1, 7));
    cluster.act(&request(2, 1, 8));
    let deliver_and_copy = |older| {
        let at = |id| Place::Node(NodeId(id));
        Action::Deliver(Address { older, again: true, ..Address::new(at(1), at(2), "Store") })
    };

    assert!(!cluster.act(&deliver_and_copy(2)), "two are on their way");
    assert!(cluster.act(&deliver_and_copy(1)), "the one before the newest, and a copy of it stays");
    let values = |cluster: &UntimedCluster<Ledger, _>| {
        cluster.nodes().get(NodeId(2)).map(|node| node.values.0.clone())
    };
    assert_eq!(values(&cluster), Some([7].into()));

    assert!(cluster.act(&deliver(1, 2, "Store")), "its copy is the newest now");
    assert_eq!(values(&cluster), Some([7].into()));
    assert!(cluster.act(&deliver(1, 2, "Store")));
    assert_eq!(values(&cluster), Some([7, 8].into()));
    assert_eq!(cluster.violation(), None);
}

/// Finds a violation when a client asks for 100 after another has asked for 1, if there were two stores and
/// two answers for each call. It may also want an odd number of calls.
#[derive(Default)]
struct FailsWhenBalanced {
    after_an_odd_number: bool,
    calls: Vec<u64>,
    stores: usize,
    answers: usize,
}

impl Observer<Ledger> for FailsWhenBalanced {
    fn observe(&mut self, step: &Step<'_, Ledger>, _: Nodes<'_, Ledger>) -> Result<(), Violation> {
        let FailsWhenBalanced { after_an_odd_number, calls, stores, answers } = self;
        match &step.what {
            StepKind::Called { request, .. } if **request == 100 => {
                let is_balanced = calls.contains(&1) && *stores == 2 * calls.len() && answers == stores;
                let is_wanted = !*after_an_odd_number || calls.len() % 2 == 1;
                return if is_balanced && is_wanted {
                    Err(Violation::new("Imbalance", "the counts are balanced"))
                } else {
                    Ok(())
                };
            }
            StepKind::Called { request, .. } => calls.push(**request),
            StepKind::Handled { input, .. } => match **input {
                Input::Message(_, LedgerMessage::Store(_)) => *stores += 1,
                Input::Message(_, LedgerMessage::Stored(_)) => *answers += 1,
                _ => {}
            },
            _ => {}
        }
        Ok(())
    }
}

/// The second call can only be removed with everything that follows from it. Otherwise n4 and n5 would store
/// what the first call has sent to them. If the number of calls must be odd, it can only be removed together
/// with the third.
#[test]
fn a_call_is_removed_with_everything_that_follows_from_it() {
    let store = |to| deliver(1, to, "Store");
    let stored = |from| deliver(from, 1, "Stored");
    let first = [request(1, 1, 1), store(2), store(3)];
    let second = [request(2, 1, 2), store(4), stored(2), store(5), stored(3), stored(4), stored(5)];
    let third = [request(3, 1, 3), store(4), store(5), stored(4), stored(5)];
    let two: Vec<_> = first.into_iter().chain(second).collect();
    let three: Vec<_> = two.iter().cloned().chain(third).collect();

    for (mut actions, after_an_odd_number) in [(two, false), (three, true)] {
        actions.push(request(4, 1, 100));
        let watch = || FailsWhenBalanced { after_an_odd_number, ..FailsWhenBalanced::default() };
        let judge = ObserverJudge { min_nodes: 5, config: |nodes| ledger_config(nodes, None), watch };
        let (violation, ()) = play(&judge, 5, &actions, ());
        let found =
            Counterexample { nodes: 5, actions, violation: violation.expect("the counts are balanced") };

        let minimised = minimise(&judge, found, SHRINK_BUDGET).expect("it fails");
        let shrunk: &Counterexample<Ledger> = &minimised.tale;
        let lines: Vec<String> = shrunk.actions.iter().map(ToString::to_string).collect();
        // The first call remains, with its two stores and two answers, and so does the call for 100.
        assert_eq!(lines.len(), 6, "{lines:#?}");
    }
}
