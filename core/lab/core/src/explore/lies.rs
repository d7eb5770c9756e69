//! Parses the Byzantine nodes that a user adds to a model check, as in
//! `--budget crashes=1,liars.twins=1`.
//!
//! The result says which nodes run as two copies (twins), and by which rules nodes mutate their messages. A
//! simulator `Config` serves only to parse and validate the settings.
use synod_protocol::liars::Liars;
use synod_simulator::{Config, Draws, Site, Tolerance};

use crate::byzantine::{ByzantineModel, PREFIX};

/// Splits `crashes=1,liars.twins=1` into the fault budget `crashes=1` and the list of the `liars.*` settings.
pub(super) fn split(budget: &str) -> (String, Vec<&str>) {
    let (settings, others): (Vec<&str>, Vec<&str>) =
        budget.split(',').partition(|part| part.trim().starts_with(PREFIX));
    (others.join(","), settings)
}

/// Chooses the Byzantine nodes and their behaviour as the settings ask, or returns `default_liars` if there
/// are no settings. `model` says how the algorithm's nodes can misbehave, and `liars.seed` seeds the choice
/// of each node's mutation rule. `tolerance` says which failures the cluster is meant to survive.
pub(super) fn plan(
    model: &ByzantineModel,
    default_liars: Liars,
    settings: &[&str],
    nodes: u32,
    tolerance: &Tolerance,
) -> Result<Liars, String> {
    let mut config = Config { nodes, ..Config::new(0) };
    config.liars.plan = Liars { mutator: model.mutator, ..default_liars };
    for part in settings {
        match part.trim().split_once('=').ok_or_else(|| format!("{part}: write NAME=VALUE"))? {
            ("liars.seed", seed) => {
                config.seed = seed.parse().map_err(|_| format!("{part}: write a whole number"))?
            }
            (name, value) => config.set_knob(name, value).map_err(|error| error.to_string())?,
        }
    }

    let rng = &mut Draws::new(config.seed, Site::Swarm, 0, 0);
    // The model checker has no clock, so the misbehaviour has no end time.
    let faults_end = None;
    // A drawn plan replaces the settings that asked for it.
    if let Some(plan) = model.draw_plan(&config.liars, nodes, tolerance, faults_end, rng) {
        config.liars = synod_simulator::Lying { plan, ..Default::default() };
    }
    config.check().map_err(|error| error.to_string())?;
    Ok(config.liars.plan.untimed())
}
