//! After an untimed run, the cluster continues without faults, and every client must get a response.
//!
//! A `World` is a cluster driven by a list of actions instead of a clock. `in_moves` drives it at random, and `run_fault_free` is the
//! phase under test. In that phase, `unsettled` describes a node's unfinished work, and `disagreement` a failure to converge. `Ledger` is
//! a toy set that stores each value on a majority, and with `Bug::Silent` it never answers.
use std::{collections::BTreeSet, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Never, Node, NodeId, contract::Checker, macros::Message};
use synod_simulator::{
    CONVERGENCE, Disagreement, Draws, Liveness,
    untimed::{Expected, Moves, World, in_moves, run_fault_free},
};

use crate::toys::{Bug, Ledger, Rules, Survival, new_values};

type UnfinishedWork = fn(&Ledger) -> Option<String>;

/// Returns the liveness verdict and any violated property for three ledgers after a run in moves.
fn after_moves(
    seed: u64,
    bug: Option<Bug>,
    unsettled: UnfinishedWork,
    disagreement: Option<Disagreement<Ledger>>,
) -> (Liveness, Option<String>) {
    let rules = Rules { nodes: 3, redirects: false, bug };
    let mut world = World::new(3, rules.clone(), (Checker::new(rules), Survival::default()));
    let moves =
        Moves { clients: 3, spared: &BTreeSet::new(), request: &new_values, is_favourite: &|_| false };
    in_moves(&mut world, seed, &moves);
    assert_eq!(world.violation(), None, "seed {seed}");
    let within = Duration::from_secs(20);
    let expected = Expected { clients: 3, request: &new_values, unsettled, disagreement, within };
    let (liveness, _) = run_fault_free(&mut world, &expected);
    (liveness, world.violation().map(|violation| violation.property.to_string()))
}

#[test]
fn everybody_is_answered_in_the_end() {
    for seed in 0..50 {
        let all_are_answered: UnfinishedWork =
            |ledger| ledger.is_pending().then(|| "has not answered".into());
        let (liveness, violation) = after_moves(seed, None, all_are_answered, None);
        assert!(matches!(liveness, Liveness::Live { .. }), "seed {seed}: {liveness:?}");
        assert_eq!(violation, None);
    }
}

#[test]
fn what_never_comes_is_missed() {
    let (silent, _) = after_moves(1, Some(Bug::Silent), |_| None, None);
    assert!(matches!(silent, Liveness::Stuck { succeeded: 0, wanted: 3, .. }), "{silent:?}");
    let (owing, _) = after_moves(1, None, |ledger| Some(format!("{} owes something", ledger.id())), None);
    assert!(matches!(owing, Liveness::Unsettled { .. }), "{owing:?}");
    let (_, violated) = after_moves(1, None, |_| None, Some(|_| Some("they differ".into())));
    assert_eq!(violated.as_deref(), Some(CONVERGENCE));
}

/// A node serves once it has ticked twice without hearing a tick of another. Nodes that tick in step never do.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Ticker {
    other: NodeId,
    ticks: u32,
    serves: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Tick;

const A_TICK: Range<Duration> = Duration::from_millis(150)..Duration::from_millis(300);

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
        out.set_timer((), A_TICK);
        Ticker { other: NodeId(3 - id.0), ticks: 0, serves: false }
    }
    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        self.ticks += 1;
        self.serves |= self.ticks == 2;
        out.send(self.other, Tick);
        out.set_timer((), A_TICK);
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
    let expected = Expected { clients: 1, request, unsettled: |_| None, disagreement: None, within };
    let (liveness, _) = run_fault_free(&mut World::<Ticker, _>::new(2, (), ()), &expected);
    assert!(matches!(liveness, Liveness::Live { .. }), "{liveness:?}");
}
