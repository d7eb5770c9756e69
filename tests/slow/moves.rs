//! Runs made of compound moves reach states that single faults rarely do.
//!
//! A move is a group of related actions, such as firing a node's timers and then delivering only on its side
//! of a partition.
use std::{cell::RefCell, collections::BTreeSet};

use synod_lab::{Algorithm, Simulated, Subject, counterexample::replay::Until, raft::Raft};
use synod_protocol::NodeId;
use synod_simulator::{
    Config, Counting, DynObserver, Tally,
    untimed::{Action, UntimedCluster, WalkOptions, random_walk},
};
use synod_tests::wrong::Lazy;

type RaftNode = <Raft as Algorithm>::Node;

/// Returns the actions of a seed's run, the number of answered calls, and the coverage goals that it reached.
fn run(seed: u64, spared: &BTreeSet<NodeId>) -> (Vec<Action<RaftNode>>, usize, Tally) {
    let counting = RefCell::new(Counting::new(Raft::coverage_goals()));
    let observer: DynObserver<'_, RaftNode> = &counting;
    let mut world = UntimedCluster::new(3, Raft::config(3), observer);
    let moves =
        WalkOptions { clients: 3, spared, request: &Raft::request, is_favourite: &Raft::is_fault_target };
    let actions = random_walk(&mut world, seed, &moves, None);
    let answered = world.calls().iter().filter(|call| call.returned.is_some()).count();
    drop(world);
    (actions, answered, counting.into_inner().tally)
}

#[test]
fn moves_lead_to_answers_and_to_two_leaders_at_once() {
    let mut answered = 0;
    let mut situations = Tally::default();
    for seed in 0..100 {
        let (_, calls, tally) = run(seed, &BTreeSet::new());
        answered += calls;
        situations += &tally;
    }
    assert!(answered > 300, "{answered} calls were answered");
    let times = |name: &str| situations.iter().find(|(other, _)| *other == name).map(|(_, times)| times);
    assert!(times("two_servers_led_at_once") > Some(20), "{situations:?}");
    assert_eq!(run(7, &BTreeSet::new()).0, run(7, &BTreeSet::new()).0);
}

#[test]
fn a_spared_node_never_goes_down() {
    let crashes = |spared: &BTreeSet<NodeId>| {
        let actions = (0..50).flat_map(|seed| run(seed, spared).0);
        actions.filter(|action| matches!(action, Action::Crash { node: NodeId(1), .. })).count()
    };
    assert!(crashes(&BTreeSet::new()) > 0);
    assert_eq!(crashes(&BTreeSet::from([NodeId(1)])), 0);
}

/// A run that ends without a leader breaks no rule. But if no server ever starts an election by itself, no
/// client is answered afterwards.
#[test]
fn a_state_that_leads_nowhere_is_found_and_reported() {
    let subject = Subject::of::<Lazy>();
    let config = |seed| Config { nodes: 3, ..Config::new(seed) };
    let seed = (0..500)
        .find(|seed| (subject.untimed_runs)(&config(*seed), &mut |_| true).is_some())
        .expect("a run without a leader");
    let found = (subject.shrink_untimed_runs)(&config(seed)).expect("it is found again").0.counterexample;
    assert_eq!(found.violation.property, "Liveness");
    assert!(found.actions().len() <= 1, "it takes nothing to have no leader: {:?}", found.actions());
    let replayed = (subject.replay)(&found, Until::default()).expect("it can be played");
    assert_eq!(replayed.violation.map(|violation| violation.property), Some(found.violation.property));
}
