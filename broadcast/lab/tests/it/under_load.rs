//! Nodes are down for a while under a steady load. When they are back, clients are answered as before, and the load goes on.
use std::time::Duration;

use synod_lab::{
    broadcast::{Broadcast, BroadcastNode},
    mapreduce::MapReduce,
};
use synod_protocol::{NodeId, Nodes, Observer, Step, Time, Violation};
use synod_simulator::{Action, Config, Fault, Moment, Scenario, Who};

use crate::support::{config, run, size};

const SECOND: Duration = Duration::from_secs(1);

/// These nodes are down for so long, from the second second on, and nothing else ever strikes.
fn down(config: Config, nodes: &[u32], lasts: Duration) -> Config {
    let crash = |node| Action::new(Fault::Crash, lasts..lasts).who(Who::Node(NodeId(node)));
    let scenario = Scenario::new("down").at(Moment::After(SECOND), nodes.iter().map(|node| crash(*node)));
    config.with_scenario(scenario)
}

/// While two of three workers are down, clients ask for more than the third one can do, and give up after four seconds. The workers are back,
/// and soon most clients are answered: nobody works first for all those who have gone.
#[test]
fn clients_of_mapreduce_are_answered_soon_after_a_crash() {
    let mut config = down(config::<MapReduce>(1, &size(4, 1_000_000, 20), &[]), &[3, 4], SECOND * 12);
    config.clients = 44;
    let outcome = run::<MapReduce>(&config, &mut ());
    assert_eq!(outcome.violation, None);
    let answered = |from: u64, to: u64| {
        let span = Time(from * 1_000_000_000)..Time(to * 1_000_000_000);
        let calls: Vec<_> = outcome.calls.iter().filter(|call| span.contains(&call.called)).collect();
        calls.iter().filter(|call| call.returned.is_some()).count() * 100 / calls.len()
    };
    let (down, back) = (answered(5, 9), answered(14, 16));
    assert!(
        down > 30 && back > 60,
        "{down} % were answered while the workers were down, and {back} % afterwards"
    );
}

/// How many messages n3 lacks that n1 has, at the end of each second.
#[derive(Default)]
struct Lag(Vec<i64>);

impl Observer<BroadcastNode> for Lag {
    fn observe(
        &mut self,
        step: &Step<'_, BroadcastNode>,
        nodes: Nodes<'_, BroadcastNode>,
    ) -> Result<(), Violation> {
        let has = |id| nodes.get(NodeId(id)).map_or(0, |node| node.log().messages.len() as i64);
        self.0.resize((step.at.0 / 1_000_000_000) as usize + 1, 0);
        *self.0.last_mut().expect("a second has begun") = has(1) - has(3);
        Ok(())
    }
}

/// It was passed on 64 messages at a time, as often as it said what it had, and more came in between.
#[test]
fn a_server_of_a_broadcast_catches_up_while_the_load_goes_on() {
    let mut config = down(config::<Broadcast>(1, &size(3, 1_000_000, 5), &[]), &[3], SECOND);
    config.clients = 20;
    config.client.think = Duration::ZERO..Duration::from_millis(1);
    let mut lag = Lag::default();
    assert_eq!(run::<Broadcast>(&config, &mut lag).violation, None);
    assert!(lag.0[1] > 1_000 && lag.0[3] < 100, "it lacked so many at the end of each second: {:?}", lag.0);
}
