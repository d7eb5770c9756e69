//! Deliveries by priority find orders that random delays do not.
//!
//! As in PCT (Burckhardt et al. 2010), each link has a random priority, and the next message comes from the
//! highest link that has one. At a change point, which is one of the first `among` deliveries, that link
//! drops to the lowest priority. Without priorities, each message takes 1 to 5 ms.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{
    Caller, ClientId, Effects, Never, Node, NodeId, Nodes, Observer, Step, Violation, contract::Checker,
    macros::Message,
};
use synod_simulator::{Config, Draws, Fault, LivenessGoal, Outcome, Priorities, Simulation};

/// The first node sends to the last one twice: directly, and through all others.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Relay {
    id: NodeId,
    /// Only on the last node: whether the detour arrived first, in each round.
    detour_won: Vec<(u64, bool)>,
}

const NODES: u32 = 8;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum Rumour {
    Directly(u64),
    ByOthers(u64),
}

impl Node for Relay {
    type Config = ();
    type Message = Rumour;
    type Timer = Never;
    type Request = u64;
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = usize;

    fn boot(id: NodeId, _: &(), _: (), _: &mut Effects<Self>) -> Self {
        Relay { id, detour_won: Vec::new() }
    }

    fn on_message(&mut self, _: NodeId, message: &Rumour, out: &mut Effects<Self>) {
        let (round, by_others) = match *message {
            Rumour::Directly(round) => (round, false),
            Rumour::ByOthers(round) => (round, true),
        };
        if self.id.0 < NODES {
            out.send(NodeId(self.id.0 + 1), message.clone());
        } else if self.detour_won.iter().all(|(known, _)| *known != round) {
            self.detour_won.push((round, by_others));
        }
    }

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, from: Caller, round: &u64, out: &mut Effects<Self>) {
        if self.id.0 == 1 {
            out.send(NodeId(NODES), Rumour::Directly(*round));
            out.send(NodeId(2), Rumour::ByOthers(*round));
        }
        out.reply(from, ());
    }

    fn view(&self) -> usize {
        self.detour_won.len()
    }
}

/// Reports a violation when the order in which the two routes arrive has changed this many times.
struct OrderChanges(usize);

impl Observer<Relay> for OrderChanges {
    fn observe(&mut self, _: &Step<'_, Relay>, nodes: Nodes<'_, Relay>) -> Result<(), Violation> {
        let Some(last) = nodes.get(NodeId(NODES)) else { return Ok(()) };
        let detour_won = last.detour_won.iter().map(|(_, won)| *won);
        // Until then the direct route has always won.
        let changes =
            std::iter::once(false).chain(detour_won.clone()).zip(detour_won).filter(|(a, b)| a != b);
        if changes.count() >= self.0 { Err(Violation::new("Order", "it changed")) } else { Ok(()) }
    }
}

fn simulate(config: Config, changes: usize) -> Outcome<Relay> {
    let node_contract = Checker::new(());
    let observer = (node_contract, OrderChanges(changes));
    let workload = |client: ClientId, nth: u64, _: &mut Draws| u64::from(client.0) * 1_000 + nth;
    Simulation::<Relay, _, _>::new(config, (), workload, observer).expect("valid config").run()
}

fn config(seed: u64, change_points: Option<u32>) -> Config {
    // A goal of no operations turns the liveness check off.
    let liveness = LivenessGoal::new(0, Duration::ZERO);
    let mut config = Config { nodes: NODES, clients: 10, operations: 500, liveness, ..Config::new(seed) };
    let ms = Duration::from_millis;
    config.client.think = ms(0)..ms(20);
    config.network.priorities = change_points.map(|change_points| Priorities {
        change_points,
        among: 800,
        // A slot is the time between two deliveries.
        slot: Duration::from_micros(100)..ms(2),
    });
    config
}

/// Counts the seeds, of 40, in which the order of arrival changes this often. With `None`, the run uses
/// delays instead of priorities.
fn seeds_with_reordering(change_points: Option<u32>, changes: usize) -> usize {
    (0..40)
        .filter(|&seed| {
            let violation = simulate(config(seed, change_points), changes).violation;
            violation.is_some_and(|violation| {
                assert_eq!(violation.property, "Order", "seed {seed}: {violation}");
                true
            })
        })
        .count()
}

#[test]
#[ignore = "slow"]
fn a_message_is_overtaken_by_a_chain_of_seven() {
    assert_eq!(seeds_with_reordering(None, 1), 0, "seven times a millisecond is more than five");
    let by_priority = seeds_with_reordering(Some(0), 1);
    assert!(by_priority > 2, "{by_priority} of 40");
}

#[test]
#[ignore = "slow"]
fn change_points_find_orders_that_change() {
    let without = seeds_with_reordering(Some(0), 2);
    let with = seeds_with_reordering(Some(6), 2);
    assert!(with > without + 2, "{without} of 40 without, {with} with change points");
}

#[test]
#[ignore = "slow"]
fn with_other_faults_the_contract_holds_and_the_run_is_the_same_again() {
    let mut differ = 0;
    for seed in 0..10 {
        let all = |change_points| config(seed, Some(change_points)).with_faults(&Fault::DEFAULT);
        let once = simulate(all(3), usize::MAX);
        let again = simulate(all(3), usize::MAX);
        assert_eq!(once.violation, None, "seed {seed}");
        assert_eq!(once, again, "seed {seed}");
        differ += u32::from(once.trace_hash != simulate(all(0), usize::MAX).trace_hash);
    }
    assert!(differ > 5, "change points made a difference in {differ} of 10");
}
