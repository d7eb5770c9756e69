//! Helpers with which the tests of an algorithm `A` simulate runs as `synod run` does, and inspect their
//! steps or their outcome.
//!
//! A test builds a `config`, calls `run`, and asks `failure_of` whether an invariant, liveness or
//! linearizability was violated. `failures_in_parallel` repeats such a check for many seeds.
use std::{num::NonZero, ops::ControlFlow, sync::atomic::AtomicBool, thread, time::Duration};

use synod_lab_core::{
    ConfigOf, Fault, NodeId, Observer, RunDefaults, Simulated, Subject, promise::History, simulate,
    sweep::hunt::run_in_parallel,
};
use synod_linearizability::{Options, Verdict, check, verify};
use synod_simulator::{Action, Config, Liveness, Moment, Outcome, Scenario, Who};

/// Returns the configuration that `synod run` uses for this seed, size and list of faults.
pub fn config<A: Simulated>(seed: u64, size: &RunDefaults, faults: &[Fault]) -> Config {
    let mut config = Config::new(seed).with_faults(faults);
    config.nodes = size.nodes;
    config.clients = size.clients;
    config.operations = size.operations;
    // Faults are injected for this long. A phase without new faults follows, in which the cluster must make
    // progress.
    config.safety = size.sim_time;
    // Clients pause ("think") between calls for so long that, without faults, the calls fill four fifths of
    // the time.
    let per_call = size.sim_time.mul_f64(0.8 * f64::from(size.clients) / size.operations as f64);
    // The call itself is allowed 20 ms. The range ends at twice the mean pause.
    let think = per_call.saturating_sub(Duration::from_millis(20)) * 2;
    config.client.think = Duration::ZERO..think.min(Duration::from_secs(10));
    // The algorithm declares which node failures it tolerates, and whether its nodes can rejoin with an empty
    // disk.
    config.tolerance = A::tolerance(size.nodes);
    config.process.may_wipe = A::FAULTS.contains(&Fault::Wipe);
    config
}

/// Returns the size of a run: its nodes, its calls, and its length in seconds.
pub fn run_size(nodes: u32, calls: u64, seconds: u64) -> RunDefaults {
    RunDefaults { nodes, operations: calls, sim_time: Duration::from_secs(seconds), ..RunDefaults::default() }
}

/// Returns the default node settings for this run.
pub fn node_config<A: Simulated>(config: &Config) -> ConfigOf<A> {
    let node = const { Subject::of::<A>().default_node_settings }(config);
    serde_json::from_value(node).expect("settings can be read back")
}

/// Simulates a run with the default node settings.
pub fn run<A: Simulated>(config: &Config, observer: &mut dyn Observer<A::Node>) -> Outcome<A::Node> {
    simulate::<A>(config, node_config::<A>(config), observer).expect("the settings are valid")
}

/// Returns what is wrong with a run, if anything. It also verifies the checker's linearization independently.
pub fn failure_of<A: Simulated>(outcome: &Outcome<A::Node>) -> Option<String> {
    if let Some(violation) = &outcome.violation {
        return Some(violation.to_string());
    }
    if !matches!(outcome.liveness, Liveness::Live { .. }) {
        return Some(format!("{:?}", outcome.liveness));
    }
    // Only an algorithm that promises linearizable objects, such as registers, can be checked here.
    let history = A::promise().history(&outcome.calls).expect("clients call one after the other");
    let History::Objects(history) = history else {
        panic!("{} has no history of objects, and must be checked by a sweep", A::NAME)
    };
    match check(&history, &Options::default().steps(50_000_000)) {
        Verdict::Linearizable { order } => {
            let error = verify(&history, &order).err()?;
            Some(format!("the checker's linearization is invalid: {error}"))
        }
        verdict => Some(format!("{verdict:?}")),
    }
}

/// Runs the checks numbered below `count` on all cores, and returns their failures in order.
pub fn failures_in_parallel(count: u64, check: &(dyn Fn(u64) -> Option<String> + Sync)) -> Vec<String> {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let mut all = Vec::new();
    let interrupted = AtomicBool::new(false);
    run_in_parallel(0..count, cores, &interrupted, &check, &mut |_, failure| {
        all.extend(failure);
        ControlFlow::Continue(())
    });
    all
}

/// Takes these nodes down for `lasts`, starting at 1 s, and injects no other fault.
pub fn with_nodes_down(config: Config, nodes: &[u32], lasts: Duration) -> Config {
    let crash = |node| Action::new(Fault::Crash, lasts..lasts).who(Who::Node(NodeId(node)));
    let scenario = Scenario::new("down")
        .at(Moment::After(Duration::from_secs(1)), nodes.iter().map(|node| crash(*node)));
    config.with_scenario(scenario)
}
