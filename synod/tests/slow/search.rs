//! The walks, the races and the guided search find deep bugs without code from the user, and keep to the
//! declared fault model.
use std::{ops::Range, sync::atomic::AtomicBool};

use insta::assert_snapshot;
use synod::{
    prelude::*,
    simulator::untimed::{UntimedCluster, WalkOptions, with_race},
};
use synod_lab::{
    Subject,
    sweep::{Options, plan::Seeds, tally::Tally},
};

use crate::{
    planted::{caspaxos::CasPaxos, epaxos::EPaxos, variant::with_bug, vr::Vr, zab::Zab},
    test,
};

/// A combination lock. A wrong digit resets it, so chance opens it once in 4¹² attempts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Safe {
    right_digits: usize,
}

const COMBINATION: [u64; 12] = [3, 1, 0, 2, 2, 1, 3, 0, 0, 3, 1, 2];

#[data(Copy)]
enum Progress {
    D0,
    D1,
    D2,
    D3,
    D4,
    D5,
    D6,
    D7,
    D8,
    D9,
    D10,
    D11,
}

impl Node for Safe {
    type Config = ();
    type Message = Never;
    type Timer = ();
    type Request = u64;
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = Progress;

    fn boot(_: NodeId, (): &(), (): (), _: &mut Effects<Self>) -> Self {
        Safe { right_digits: 0 }
    }

    fn on_request(&mut self, caller: Caller, digit: &u64, out: &mut Effects<Self>) {
        self.right_digits = if *digit == COMBINATION[self.right_digits] { self.right_digits + 1 } else { 0 };
        assert!(self.right_digits < COMBINATION.len(), "the safe opens");
        out.reply(caller, ());
    }

    fn on_message(&mut self, _: NodeId, _: &Never, _: &mut Effects<Self>) {}

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn view(&self) -> Progress {
        use Progress::{D0, D1, D2, D3, D4, D5, D6, D7, D8, D9, D10, D11};
        [D0, D1, D2, D3, D4, D5, D6, D7, D8, D9, D10, D11][self.right_digits]
    }
}

impl Algorithm for Safe {
    type Node = Safe;
    const NAME: &'static str = "safe";

    fn config(_: u32) {}
}

impl Simulated for Safe {
    fn request(_: ClientId, _: u64, draws: &mut Draws) -> u64 {
        draws.below(4)
    }
}

#[test]
fn the_guided_search_opens_a_lock_that_blind_walks_do_not() {
    let sweep = |steps: u64| Sweep::of::<Safe>(test("safe")).nodes(1).set("search.steps", steps);
    assert_eq!(sweep(0).run(0..100), Ok(()));

    let guided = sweep(200_000);
    let report = guided.run(0..1).expect_err("the safe opens");
    assert!(report.contains("  12 actions, shrunk from "), "{report}");
    // The failure was kept, so it now fails without any search.
    assert!(guided.set("search.steps", 0).run(0..1).is_err());
}

fn tally<A: Simulated>(seeds: Range<u64>, jobs: usize, settings: &[(&str, &str)]) -> Tally {
    let subject = Subject::of::<A>();
    let mut options = Options::new(&subject, Seeds { from: seeds.start, to: seeds.end });
    options.jobs = Some(jobs);
    options.overrides.set =
        settings.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
    with_bug("none", || synod_lab::sweep::sweep(&subject, &options, &AtomicBool::new(false), &mut ()).tally)
}

#[test]
fn a_search_depends_only_on_its_seed_and_budget() {
    let settings = [("search.steps", "20000")];
    let searched = tally::<Vr>(0..2, 1, &settings);
    assert_eq!(searched, tally::<Vr>(0..2, 2, &settings));
    assert_snapshot!(searched.searches().expect("both seeds search"), @"2 seeds searched 45,909 steps and kept 458 states; the last quarter of the budget still found 91, so a larger search.steps reaches more");
    // The timed runs are those of a sweep without the setting.
    assert_eq!(searched.hashes, tally::<Vr>(0..2, 1, &[]).hashes);
}

#[test]
fn a_search_says_when_it_finds_nothing_new() {
    /// The clients of this variant of `Safe` never get past the first digit.
    struct Closed;

    impl Algorithm for Closed {
        type Node = Safe;
        const NAME: &'static str = "closed";

        fn config(_: u32) {}
    }

    impl Simulated for Closed {
        fn request(_: ClientId, _: u64, _: &mut Draws) -> u64 {
            0
        }
    }

    let searched = tally::<Closed>(0..1, 1, &[("search.steps", "20000")]);
    assert_snapshot!(searched.searches().expect("the seed searches"), @"1 seed searched 21,016 steps and kept 2 states; the last quarter of the budget found 0, so more steps will hardly help");
}

#[test]
fn a_search_keeps_to_its_memory_limit() {
    let settings = [("nodes", "5"), ("search.steps", "700000"), ("search.memory", "1")];
    let searched = tally::<CasPaxos>(0..1, 1, &settings);
    assert_snapshot!(searched.searches().expect("the seed searches"), @"1 seed searched 702,010 steps and kept 2,048 states; 1 seed reached the memory limit, which search.memory raises");
}

/// Greets each peer once for each call. It survives neither a restart nor a duplicate.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Fragile {
    peers: Vec<NodeId>,
    sent: u64,
    received: BTreeSet<(NodeId, u64)>,
}

#[data(Message)]
struct Greeting(u64);

#[data(Default)]
struct HasGreeted(bool);

impl Durable for HasGreeted {
    type Record = ();

    fn apply(&mut self, (): &()) {
        self.0 = true;
    }
}

impl Node for Fragile {
    type Config = u32;
    type Message = Greeting;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = ();
    type Durable = HasGreeted;
    type View = ();

    fn boot(id: NodeId, nodes: &u32, has_greeted: HasGreeted, _: &mut Effects<Self>) -> Self {
        assert!(!has_greeted.0, "a restart");
        let peers = (1..=*nodes).map(NodeId).filter(|peer| *peer != id).collect();
        Fragile { peers, sent: 0, received: BTreeSet::new() }
    }

    fn on_request(&mut self, caller: Caller, (): &(), out: &mut Effects<Self>) {
        self.sent += 1;
        out.persist(());
        self.peers.iter().for_each(|peer| out.send(*peer, Greeting(self.sent)));
        out.reply(caller, ());
    }

    fn on_message(&mut self, from: NodeId, greeting: &Greeting, _: &mut Effects<Self>) {
        assert!(self.received.insert((from, greeting.0)), "a duplicate");
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn view(&self) {}
}

/// `Fragile`, with the first `COUNT` of the faults in its fault model.
struct Declares<const COUNT: usize>;

impl<const COUNT: usize> Algorithm for Declares<COUNT> {
    type Node = Fragile;
    const NAME: &'static str = "fragile";

    fn config(nodes: u32) -> u32 {
        nodes
    }
}

impl<const COUNT: usize> Simulated for Declares<COUNT> {
    const FAULTS: &'static [Fault] =
        [Fault::Loss, Fault::Delay, Fault::Partition, Fault::Duplication, Fault::Crash].split_at(COUNT).0;

    fn request(_: ClientId, _: u64, _: &mut Draws) {}
}

/// Returns which of its two assertions the asynchronous runs of `Fragile` violate.
fn untimed_faults<const COUNT: usize>() -> Vec<&'static str> {
    let untimed_runs = const { Subject::of::<Declares<COUNT>>().untimed_runs };
    let violations: Vec<_> = (0..30)
        .filter_map(|seed| untimed_runs(&synod::simulator::Config::new(seed), &mut |_| true))
        .collect();
    let is_seen = |fault: &&str| violations.iter().any(|it| it.message().contains(fault));
    ["a duplicate", "a restart"].into_iter().filter(is_seen).collect()
}

#[test]
fn untimed_runs_inject_only_the_declared_faults() {
    assert_eq!(untimed_faults::<3>(), [""; 0]);
    assert_eq!(untimed_faults::<4>(), ["a duplicate"]);
    assert_eq!(untimed_faults::<5>(), ["a duplicate", "a restart"]);
}

fn sweep<A: Simulated>(bug: &'static str, seeds: Range<u64>) -> Result<(), String> {
    with_bug(bug, || Sweep::of::<A>(test(A::NAME)).shrinking_for(Duration::ZERO).run(seeds))
}

/// Two replicas lose their state in turn, while their messages of a view change are in flight (Michael et al.
/// 2017).
#[test]
fn the_published_recovery_bug_is_found() {
    assert!(sweep::<Vr>("paper", 0..1000).is_err());
}

/// An acknowledgement from an earlier view of the same primary is counted.
#[test]
fn a_stale_acknowledgement_is_found() {
    assert!(sweep::<Vr>("any-view-ack", 0..1000).is_err());
}

/// Returns the property that the first failing one of these races of EPaxos violates.
fn raced(bug: &'static str, nodes: u32, spared: &[u32], mut seeds: Range<u64>) -> Option<String> {
    let config = with_bug(bug, || EPaxos::config(nodes));
    let spared = &spared.iter().copied().map(NodeId).collect();
    let moves =
        WalkOptions { clients: 3, spared, request: &EPaxos::request, is_favourite: &EPaxos::is_fault_target };
    seeds.find_map(|seed| {
        let mut world = UntimedCluster::new(nodes, config.clone(), EPaxos::invariants());
        with_race(&mut world, seed, &moves, None);
        world.violation().map(|violation| violation.property.to_string())
    })
}

#[test]
fn a_race_restarts_a_voter_between_two_coordinators_unless_it_is_spared() {
    assert_eq!(raced("promise-not-stored", 3, &[], 0..250).as_deref(), Some("Agreement"));
    assert_eq!(raced("promise-not-stored", 3, &[1, 2, 3], 0..250), None);
}

#[test]
fn a_race_commits_a_command_between_two_phases_of_a_recovery() {
    assert_eq!(raced("validate-forgets", 5, &[], 0..250).as_deref(), Some("Visibility"));
}

#[test]
fn a_race_lets_a_voter_take_over_with_the_other_nodes() {
    assert_eq!(raced("small-fast-quorum", 7, &[], 0..250).as_deref(), Some("Agreement"));
}

/// These bugs need a fault right after one rare kind of message. They are planted through a setting.
#[test]
fn an_ambush_hits_the_fragile_step_of_a_recovery() {
    for bug in ["epoch-before-history", "snapshot-only-in-memory"] {
        let sweep = Sweep::of::<Zab>(test(bug)).set("node.bug", bug).shrinking_for(Duration::ZERO);
        let report = with_bug("none", || sweep.run(0..400)).expect_err("it is found");
        crate::assert_says(&report, &["found in an asynchronous walk"]);
    }
}

/// The exhaustive search is cut off long before these bugs.
#[test]
fn a_check_that_looks_further_finds_what_a_short_sweep_finds() {
    for bug in ["commit-before-sync", "promise-not-stored"] {
        let budget = Budget { crashes: 1, timers: 1, requests: 1, ..Budget::default() };
        let put = serde_json::from_str(r#"{"Put": [0, 1]}"#).expect("it is a request");
        let report = with_bug(bug, || ModelCheck::<EPaxos>::new(budget).client([put]).look_further().run());
        crate::assert_says(&report.expect_err("it is found"), &["violated", "found by `look_further`"]);
    }
}

#[test]
fn a_step_with_two_records_can_be_scripted() {
    let config = with_bug("none", || CasPaxos::config(3));
    let mut cluster =
        synod::protocol::by_hand::Cluster::<<CasPaxos as Algorithm>::Node, ()>::with(config, 3, |_| Ok(()));
    cluster.call(1, 1, 1, serde_json::from_str("\"Get\"").expect("it is a request"));
    // n3 misses the first phase, so it stores its promise together with its vote.
    cluster.drop_if(|envelope| envelope.to == NodeId(3));
    cluster.deliver();
    assert_eq!(cluster.records(3).len(), 2);
}

#[test]
fn races_pass_a_correct_algorithm_of_any_size() {
    for nodes in 1..=7 {
        assert_eq!(raced("none", nodes, &[], 0..20), None, "{nodes} nodes");
    }
}

#[test]
fn the_correct_algorithms_of_the_benchmark_pass() {
    assert_eq!(sweep::<CasPaxos>("none", 0..30), Ok(()));
    assert_eq!(sweep::<Zab>("none", 0..30), Ok(()));
}
