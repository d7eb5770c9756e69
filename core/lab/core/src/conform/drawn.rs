//! Simulates the random cluster and faults of one seed of a sweep, and translates the run into actions for
//! validation against a TLA+ spec.
use synod_protocol::ConfigOf;
use synod_simulator::{Config, ConfigError, Fault};

use super::{
    Conforms,
    actions::Actions,
    recorded::{Recorded, with_liars},
};
use crate::{
    Subject,
    draw::{Overrides, draw},
    simulate,
    simulated::adapted_to_faults,
};

/// Runs the cluster and the faults of this seed. The nodes have their default settings, adapted to the faults.
///
/// # Errors
/// Fails if the algorithm's description is invalid for this cluster.
pub fn actions_of_seed<A: Conforms>(seed: u64) -> Result<Recorded, ConfigError> {
    let (config, node_settings) = run_of_seed::<A>(seed);
    let nodes = config.nodes;

    // The steps of Byzantine nodes yield no actions. The spec gets those nodes in the constant that
    // `A::LIARS` names.
    let byzantine_nodes = &config.liars.plan;
    let mut translator = Actions::<A>::of(&node_settings).with_liars(byzantine_nodes);
    let outcome = simulate::<A>(&config, node_settings.clone(), &mut translator)?;
    let actions = translator.finish();

    Ok(Recorded {
        nodes,
        constants: with_liars(
            A::constants_of_run(&node_settings, nodes, &actions),
            A::LIARS,
            byzantine_nodes,
        ),
        actions,
        // Unlike a trace file of a long run, this recording omits no step.
        left_out_from: None,
        violation: outcome.violation,
    })
}

/// Draws a run that the algorithm tolerates, and that the trace spec models.
fn run_of_seed<A: Conforms>(seed: u64) -> (Config, ConfigOf<A>) {
    let erased_algorithm = &const { Subject::of::<A>() };
    let config = draw(erased_algorithm, seed, A::FAULTS, &Overrides::default());
    let node_settings = adapted_to_faults::<A>(&config, A::config(config.nodes));
    if A::unsupported_reason(&node_settings, config.nodes).is_none() {
        return (config, node_settings);
    }

    // The spec does not model the adapted settings, and nodes without them need not survive a lost disk.
    let mut faults = A::FAULTS.to_vec();
    faults.retain(|fault| *fault != Fault::Wipe);
    let config = draw(erased_algorithm, seed, &faults, &Overrides::default());
    let node_settings = A::config(config.nodes);
    (config, node_settings)
}
