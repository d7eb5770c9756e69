//! Five nodes throw balls to each other. The nodes do almost nothing, so the time is the simulator's.
//!
//! A ball is a message that its receiver sends straight back, until it has been delivered `FLIGHTS` times.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Message, Never, Node, NodeId, Observer};
use synod_simulator::{Config, Delay, Draws, Fault, Simulation};

use super::{FLIGHTS, NODES, without_clients};

/// A node that throws back each ball that it catches.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Echo {
    heard: u64,
}

/// A ball has 24 bytes: two nodes and the number of this flight.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ball([u64; 3]);

impl Message for Ball {
    fn kind(&self) -> &'static str {
        "Ball"
    }
}

impl Node for Echo {
    type Config = ();
    type Message = Ball;
    type Timer = Never;
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = u64;

    fn boot(id: NodeId, _: &(), _: (), out: &mut Effects<Self>) -> Self {
        for to in (1..=NODES).map(NodeId).filter(|to| *to != id) {
            out.send(to, Ball([u64::from(id.0), u64::from(to.0), 1]));
        }
        Echo { heard: 0 }
    }

    fn on_message(&mut self, from: NodeId, message: &Ball, out: &mut Effects<Self>) {
        self.heard += 1;
        let Ball([a, b, flight]) = *message;
        if flight < FLIGHTS {
            out.send(from, Ball([a, b, flight + 1]));
        }
    }

    fn on_timer(&mut self, timer: Never, _: &mut Effects<Self>) {
        match timer {}
    }

    fn on_request(&mut self, _: Caller, _: &(), _: &mut Effects<Self>) {}

    fn view(&self) -> u64 {
        self.heard
    }
}

/// Each ball flies for 1 to 10 ms, and no fault is injected. The run lasts long enough for delayed balls too.
pub fn calm() -> Config {
    let mut config = without_clients(Duration::from_millis(100 * FLIGHTS));
    config.network.delay = Delay::Uniform(Duration::from_millis(1)..Duration::from_millis(10));
    config
}

/// The simulator draws loss, duplication, long delays and clock drift for each message. Loss and duplication
/// are so unlikely that they never happen, because they would change the number of messages.
pub fn rough() -> Config {
    let mut config = calm().with_faults(&[Fault::Delay, Fault::Clock]);
    config.network.loss = 1e-12;
    config.network.duplication = 1e-9;
    config
}

/// Returns the number of delivered messages.
pub fn run<O: Observer<Echo>>(config: Config, observer: O) -> u64 {
    let workload = |_, _, _: &mut Draws| ();
    let simulation = Simulation::<Echo, _, _>::new(config, (), workload, observer);
    simulation.expect("the configuration is valid").run().counts.delivered
}
