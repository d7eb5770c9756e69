//! After an asynchronous run, the cluster continues without faults, and every client must get a response.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority. With `Bug::Silent` it never
//! answers. `Checker` verifies the contract of `Node`, and the invariant `MajorityHoldsAcked` fails if an
//! acknowledged value is lost.
use std::{collections::BTreeSet, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Never, Node, NodeId, contract::Checker, macros::Message};
use synod_simulator::{
    CONVERGENCE, Disagreement, Draws, Liveness,
    untimed::{LivenessCheck, UntimedCluster, WalkOptions, random_walk, run_fault_free},
};

use crate::toys::{Bug, Ledger, LedgerConfig, MajorityHoldsAcked, unique_values};

type UnfinishedWork = fn(&Ledger) -> Option<String>;

const NO_UNFINISHED_WORK: UnfinishedWork = |_| None;

/// Returns the liveness verdict and any violated property for three ledgers after a random walk. At the end,
/// `pending_work` describes a node's unfinished work, and `disagreement` a difference between the nodes. Both
/// return `None` if all is well.
fn after_random_walk(
    seed: u64,
    bug: Option<Bug>,
    pending_work: UnfinishedWork,
    disagreement: Option<Disagreement<Ledger>>,
) -> (Liveness, Option<String>) {
    // Without `redirects`, each node serves its clients itself.
    let node_config = LedgerConfig { nodes: 3, redirects: false, bug };
    let mut cluster = UntimedCluster::new(
        3,
        node_config.clone(),
        (Checker::new(node_config), MajorityHoldsAcked::default()),
    );

    // No node is spared from crashes, and none is a preferred target of faults. Each request stores a new
    // value.
    let options = WalkOptions {
        clients: 3,
        spared: &BTreeSet::new(),
        request: &unique_values,
        is_favourite: &|_| false,
    };
    random_walk(&mut cluster, seed, &options, None);
    assert_eq!(cluster.violation(), None, "seed {seed}");

    // The cluster gets this much virtual time to answer a new call of each client.
    let within = Duration::from_secs(20);
    let check =
        LivenessCheck { clients: 3, request: &unique_values, unsettled: pending_work, disagreement, within };
    let (liveness, _) = run_fault_free(&mut cluster, &check);
    (liveness, cluster.violation().map(|violation| violation.property.to_string()))
}

#[test]
fn everybody_is_answered_in_the_end() {
    for seed in 0..50 {
        let all_are_answered: UnfinishedWork =
            |ledger| ledger.is_pending().then(|| "has not answered".into());
        let (liveness, violation) = after_random_walk(seed, None, all_are_answered, None);
        assert!(matches!(liveness, Liveness::Live { .. }), "seed {seed}: {liveness:?}");
        assert_eq!(violation, None);
    }
}

#[test]
fn missing_answers_unfinished_work_and_divergence_are_reported() {
    let seed = 1;
    let (silent, _) = after_random_walk(seed, Some(Bug::Silent), NO_UNFINISHED_WORK, None);
    // One successful call is `wanted` from each of the three clients.
    assert!(matches!(silent, Liveness::Stuck { succeeded: 0, wanted: 3, .. }), "{silent:?}");
    let (unfinished, _) =
        after_random_walk(seed, None, |ledger| Some(format!("{} owes something", ledger.id())), None);
    assert!(matches!(unfinished, Liveness::Unsettled { .. }), "{unfinished:?}");
    let (_, violated) =
        after_random_walk(seed, None, NO_UNFINISHED_WORK, Some(|_| Some("they differ".into())));
    assert_eq!(violated.as_deref(), Some(CONVERGENCE));
}

/// Each of two such nodes serves once it has ticked twice without hearing a tick of the other. Nodes that
/// tick in step never do.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Ticker {
    other: NodeId,
    ticks: u32,
    serves: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Tick;

const TICK_INTERVAL: Range<Duration> = Duration::from_millis(150)..Duration::from_millis(300);

impl Node for Ticker {
    type Config = ();
    type Message = Tick;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, (): &(), (): (), out: &mut Effects<Self>) -> Self {
        out.set_timer((), TICK_INTERVAL);
        Ticker { other: NodeId(3 - id.0), ticks: 0, serves: false }
    }
    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        self.ticks += 1;
        self.serves |= self.ticks == 2;
        out.send(self.other, Tick);
        out.set_timer((), TICK_INTERVAL);
    }
    fn on_message(&mut self, _: NodeId, _: &Tick, _: &mut Effects<Self>) {
        self.ticks = 0;
    }
    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        if self.serves {
            out.reply(from, ());
        }
    }
    fn view(&self) {}
}

#[test]
fn an_algorithm_may_rely_on_the_jitter_of_its_timers() {
    let request = &|_, _, _: &mut Draws| ();
    let within = Duration::from_secs(20);
    let check = LivenessCheck { clients: 1, request, unsettled: |_| None, disagreement: None, within };
    let (liveness, _) = run_fault_free(&mut UntimedCluster::<Ticker, _>::new(2, (), ()), &check);
    assert!(matches!(liveness, Liveness::Live { .. }), "{liveness:?}");
}
