//! Runs as `synod run` makes them, for tests that look inside.
use std::time::Duration;

use synod_lab::{ConfigOf, Fault, Observer, Simulated, Subject, Usual, simulate};
use synod_simulator::{Config, Outcome};

/// What `synod run` makes of a seed, a size, and a list of faults.
pub(crate) fn config<A: Simulated>(seed: u64, size: &Usual, faults: &[Fault]) -> Config {
    let mut config = Config::new(seed).with_faults(faults);
    (config.nodes, config.clients) = (size.nodes, size.clients);
    (config.operations, config.safety) = (size.operations, size.sim_time);
    // Clients think so long that the calls, if nothing goes wrong, fill four fifths of the time.
    let per_call = size.sim_time.mul_f64(0.8 * f64::from(size.clients) / size.operations as f64);
    let think = per_call.saturating_sub(Duration::from_millis(20)) * 2;
    config.client.think = Duration::ZERO..think.min(Duration::from_secs(10));
    config.tolerance = A::tolerance(size.nodes);
    config.process.may_wipe = A::FAULTS.contains(&Fault::Wipe);
    config
}

/// So many nodes, and so many calls within so many seconds.
pub(crate) fn size(nodes: u32, calls: u64, seconds: u64) -> Usual {
    Usual { nodes, operations: calls, sim_time: Duration::from_secs(seconds), ..Usual::default() }
}

/// The usual settings of the nodes in such a run.
pub(crate) fn node<A: Simulated>(config: &Config) -> ConfigOf<A> {
    let node = (Subject::of::<A>().node)(config);
    serde_json::from_value(node).expect("settings can be read back")
}

/// Runs such nodes to the end.
pub(crate) fn run<A: Simulated>(config: &Config, observer: &mut dyn Observer<A::Node>) -> Outcome<A::Node> {
    simulate::<A>(config, node::<A>(config), observer).expect("the knobs make sense")
}
