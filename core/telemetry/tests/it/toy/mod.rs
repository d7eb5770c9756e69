//! Runs to make spans from: a small algorithm, its narrator, and the simulator's configuration for it.
use std::time::Duration;

use synod_protocol::{Recording, Step, contract::Checker};
use synod_simulator::{Client, Config, Delay, Fault, Simulation, Strikes};

pub(crate) mod node;
pub(crate) use node::ToyNode;
mod narrator;
pub(crate) use narrator::ToyNarrator;

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Configures three nodes with slow disks, and two clients. The run has no liveness phase.
pub(crate) fn fault_free(seed: u64, seconds: u64) -> Config {
    // A client pauses between calls (`think`), and after a redirect that names no node (`back_off`). One
    // attempt (`try_for`) may take as long as the whole call (`give_up_after`), so a timeout ends the call.
    let client = Client {
        think: ms(30)..ms(31),
        try_for: ms(700),
        back_off: ms(20)..ms(21),
        give_up_after: ms(700),
        ..Config::new(0).client
    };
    let mut config = Config { nodes: 3, clients: 2, client, safety: ms(1000 * seconds), ..Config::new(seed) };
    // Requiring no successful calls after the faults turns the liveness phase off.
    config.liveness.operations = 0;
    config.network.delay = Delay::Uniform(ms(1)..ms(9));
    config.disk.sync = ms(1)..ms(20);
    config
}

/// Adds loss, duplication, and about one crash or partition per second.
pub(crate) fn faulty(seed: u64, seconds: u64) -> Config {
    let mut config = fault_free(seed, seconds);
    config.network.loss = 0.05;
    config.network.duplication = 0.05;
    for fault in [Fault::Crash, Fault::Partition] {
        config.nemesis.strikes.insert(fault, Strikes { pause: ms(1000)..ms(2000), lasts: ms(400)..ms(500) });
    }
    config
}

/// Simulates the toy, and returns the steps.
pub(crate) fn run(config: Config) -> Vec<Step<'static, ToyNode>> {
    // A toy node's only setting is the size of its cluster.
    let node_config = config.nodes;
    let mut observers = (Recording::default(), Checker::new(node_config));
    let workload = |_, nth, _: &mut _| node::Add(nth);
    let outcome =
        Simulation::new(config, node_config, workload, &mut observers).expect("the config is valid").run();
    assert_eq!(outcome.violation, None, "the toy keeps the contract");
    observers.0.into_steps()
}
