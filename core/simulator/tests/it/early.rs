//! Tests `send_early`, a node's messages to itself, and disk numbers. The fixture `EarlySender` runs in the
//! simulator, in an untimed cluster, and in the manually stepped `by_hand::Cluster`. `Checker` verifies that
//! a run keeps the contract of `Node`.
//!
//! An ordinary send waits until the node's earlier disk records are fsynced (rule 1 of the contract), and an
//! early send does not. Neither may leave twice (rule 5). A disk's number counts how often it was replaced.
use std::collections::BTreeSet;
use std::time::Duration;

use synod_protocol::{
    Caller, ClientId, Effects, Never, Node, NodeId, Nodes, Observer, PacketId, Place, Recording, Stable,
    Step, StepKind, Violation, by_hand::Cluster, contract::Checker,
};
use synod_simulator::untimed::{Action, ActionExtractor, Address, UntimedCluster};
use synod_simulator::{Config, Draws, Fault, LivenessGoal, Simulation};

use crate::toys::Count;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

/// Counts calls on its disk, and sends n2 each count twice: early, and when it is durable. It also sends the
/// count to itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct EarlySender {
    id: NodeId,
    disk: u64,
    /// The number of calls so far. Each `write` to a `Stable` value also emits a disk record.
    count: Stable<Count>,
    /// The highest count that n1 has sent this node.
    heard: u64,
}

/// The indices of a call's sends among its effects. Index 0 is the record.
const ORDINARY: u32 = 1;
const EARLY: u32 = 2;
const TO_ITSELF: u32 = 3;

impl Node for EarlySender {
    type Config = ();
    type Message = Count;
    type Timer = Never;
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = u64;
    type Durable = Count;
    type View = u64;

    fn boot(id: NodeId, (): &(), count: Count, out: &mut Effects<Self>) -> Self {
        EarlySender { id, disk: out.disk(), count: Stable::recovered(count), heard: 0 }
    }

    fn on_message(&mut self, from: NodeId, count: &Count, _: &mut Effects<Self>) {
        if from == N1 {
            self.heard = self.heard.max(count.0);
        }
    }

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        let count = self.count.0 + 1;
        self.count.write(count, out);
        out.send(N2, Count(count));
        out.send_early(N2, Count(count));
        out.send(self.id, Count(count));
        out.reply(from, ());
    }

    fn view(&self) -> u64 {
        self.disk
    }
}

/// Claims that n2 never hears a count that n1 forgets. Only an early send can refute that.
struct NothingForgotten;

impl Observer<EarlySender> for NothingForgotten {
    fn observe(&mut self, _: &Step<'_, EarlySender>, nodes: Nodes<'_, EarlySender>) -> Result<(), Violation> {
        match nodes.get(N1).zip(nodes.get(N2)) {
            Some((n1, n2)) if n2.heard > n1.count.0 => {
                Err(Violation::new("Nothing forgotten", "n2 knows more"))
            }
            _ => Ok(()),
        }
    }
}

fn run(seed: u64, faults: &[Fault], observer: &mut dyn Observer<EarlySender>) -> Option<Violation> {
    // Clients make up to 300 calls, and no progress is required after the faults.
    let liveness = LivenessGoal::new(0, Duration::ZERO);
    let mut config = Config { nodes: 3, operations: 300, liveness, ..Config::new(seed) }.with_faults(faults);
    config.process.may_wipe = faults.contains(&Fault::Wipe);
    config.client.think = Duration::ZERO..Duration::from_millis(400);
    config.disk.sync = Duration::from_millis(50)..Duration::from_millis(100);
    config.set_knob("nemesis.crash", "every 100ms..1s for 50ms..100ms").expect("a knob");
    if config.process.may_wipe {
        config.set_knob("nemesis.wipe", "every 100ms..1s for 50ms..100ms").expect("a knob");
    }
    let workload = |_: ClientId, _: u64, _: &mut Draws| ();
    Simulation::new(config, (), workload, (observer, Checker::new(()))).expect("valid config").run().violation
}

#[test]
fn an_early_send_leaves_in_its_step_unless_a_crash_cuts_that_short() {
    let mut crashes = BTreeSet::new();
    for seed in 0..30 {
        let mut recording = Recording::default();
        let faults = [Fault::Crash, Fault::Disk, Fault::Pause, Fault::SlowNode];
        assert_eq!(run(seed, &faults, &mut recording), None, "seed {seed}");
        for steps in recording.steps().windows(3).filter(|steps| !steps[0].what.effects().is_empty()) {
            let has_left = matches!(steps[1].what, StepKind::Sent { effect: EARLY, .. });
            let next = &steps[1 + usize::from(has_left)];
            let has_crashed = matches!(next.what, StepKind::Crashed { .. }) && next.at == steps[0].at;
            assert!(has_left || has_crashed, "seed {seed}: {steps:?}");
            crashes.extend(has_crashed.then_some(has_left));
        }
    }
    assert_eq!(crashes.len(), 2, "crashes come before and after the early send");
}

#[test]
fn a_run_that_loses_a_record_behind_an_early_send_fails_without_its_times_too() {
    let mut found = 0;
    for seed in 0..40 {
        let mut observers = (ActionExtractor::default(), NothingForgotten);
        let Some(violation) = run(seed, &[Fault::Crash, Fault::Disk], &mut observers) else { continue };
        let mut cluster = UntimedCluster::new(3, (), (Checker::new(()), NothingForgotten));
        let (extractor, _) = &observers;
        for action in extractor.actions() {
            cluster.act(action);
        }
        assert_eq!((cluster.violation(), &*violation.property), (Some(&violation), "Nothing forgotten"));
        found += 1;
    }
    assert!(found > 2, "found in {found} of 40 seeds");
}

/// A client's request, which reaches n1 at once.
const CALL: Action<EarlySender> =
    Action::Request { client: ClientId(1), via: N1, request: (), arrives: true };

#[test]
fn in_an_untimed_cluster_an_early_message_makes_nothing_durable_and_outlives_a_crash() {
    let deliver_newest = |to| Action::Deliver(Address::new(Place::Node(N1), Place::Node(to), "Count"));
    // The crash loses n1's last record, unless that is durable.
    let crash = || Action::Crash { node: N1, lose: 1 };

    // The newest message to n2 is the early one, so the crash can still lose the record. The message to n1
    // itself is ordinary, so its delivery makes the record durable.
    for (first, second, durable_count) in
        [(deliver_newest(N2), crash(), 0), (crash(), deliver_newest(N2), 0), (deliver_newest(N1), crash(), 1)]
    {
        let mut cluster = UntimedCluster::new(2, (), Checker::new(()));
        for action in [CALL, first, second, Action::Boot { node: N1 }] {
            assert!(cluster.act(&action), "{action} cannot happen");
        }
        assert_eq!(
            (cluster.violation(), cluster.nodes().get(N1).map(|node| node.count.0)),
            (None, Some(durable_count))
        );
    }
}

/// Forges a trace in which these effects of a call are sent before and after the fsync, and returns the rule
/// that the checker finds broken. Steps 0 to 3 are the two boots, the call and its handling.
fn broken_rule(sent_before_fsync: &[u32], sent_after_fsync: &[u32]) -> Option<String> {
    let mut cluster = UntimedCluster::new(2, (), Recording::default());
    let nodes_after_boot = [N1, N2].map(|id| cluster.nodes().get(id).cloned());
    cluster.act(&CALL);
    let nodes_after_call = [N1, N2].map(|id| cluster.nodes().get(id).cloned());

    let mut steps = cluster.observer().steps()[..4].to_vec();
    // `None` stands for the fsync.
    let effects = sent_before_fsync.iter().map(Some).chain([None]).chain(sent_after_fsync.iter().map(Some));
    for (effect, number) in effects.zip(4..) {
        let what = effect.map_or(StepKind::Synced { records: 1 }, |&effect| {
            let to = Place::Node(if effect == TO_ITSELF { N1 } else { N2 });
            StepKind::Sent { packet: PacketId(number), to, cause: 3, effect }
        });
        steps.push(Step { number, at: cluster.now(), place: Place::Node(N1), what });
    }

    let mut checker = Checker::new(());
    let nodes = |step: u64| Nodes::new(if step < 3 { &nodes_after_boot } else { &nodes_after_call });
    steps
        .iter()
        .find_map(|step| checker.observe(step, nodes(step.number)).err())
        .map(|violation| violation.property.into())
}

#[test]
fn the_contract_lets_an_early_send_leave_at_any_time_and_no_other() {
    assert_eq!(broken_rule(&[EARLY], &[ORDINARY, TO_ITSELF]), None);
    assert_eq!(broken_rule(&[], &[ORDINARY, EARLY, TO_ITSELF]), None);
    assert_eq!(broken_rule(&[], &[ORDINARY, TO_ITSELF, EARLY]), None);
    assert!(broken_rule(&[EARLY, ORDINARY], &[]).is_some_and(|rule| rule.contains("rule 1")));
    assert!(broken_rule(&[EARLY], &[TO_ITSELF]).is_some_and(|rule| rule.contains("rule 1")));
    assert!(broken_rule(&[EARLY], &[EARLY]).is_some_and(|rule| rule.contains("rule 5")));
}

/// Returns a manually stepped cluster of two nodes, without invariants.
fn two_manual_nodes() -> Cluster<EarlySender, ()> {
    Cluster::<EarlySender, ()>::with((), 2, |_| Ok(()))
}

#[test]
fn by_hand_only_early_sends_pass_a_slow_disk_and_an_isolated_node_hears_itself() {
    let mut cluster = two_manual_nodes();
    // From now on, n1's records become durable only by `sync`.
    cluster.slow_disk(1);
    let node = 1;
    let client = 1;
    let call_number = 1;
    cluster.call(node, client, call_number, ());
    // Only the early message from n1 to n2 is in flight, and n1's durable count is still 0.
    assert_eq!((cluster.kinds_on_the_way(), cluster.disk(1).0), (vec![(1, 2, "Count")], 0));
    cluster.isolate(1);
    cluster.sync(1);
    // All three messages have left now, but only the one to n1 itself arrives.
    assert_eq!((cluster.network.len(), cluster.deliver()), (3, 1));
    assert_eq!((cluster.node(1).heard, cluster.node(2).heard), (1, 0));
}

#[test]
fn a_node_boots_knowing_how_often_its_disk_was_replaced() {
    let mut cluster = two_manual_nodes();
    for id in [1, 1, 2] {
        cluster.crash(id);
        cluster.wipe(id);
        cluster.restart(id);
    }

    let mut recording = Recording::default();
    assert_eq!(run(1, &[Fault::Wipe, Fault::Crash], &mut recording), None);

    for steps in [&cluster.steps, recording.steps()] {
        let mut wipes = [0; 4];
        for step in steps {
            match (&step.what, step.place) {
                (StepKind::Wiped, Place::Node(id)) => wipes[id.0 as usize] += 1,
                (StepKind::Booted { view, .. }, Place::Node(id)) => assert_eq!(*view, wipes[id.0 as usize]),
                _ => {}
            }
        }
        assert!(wipes.iter().any(|wipes| *wipes > 1), "{wipes:?}");
    }
}
