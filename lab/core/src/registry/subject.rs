//! Fills a [`Subject`] with the functions that are compiled for one algorithm.
//!
//! The rest of the lab calls an algorithm only through this table, so it is compiled once. `node` is the nodes' configuration as JSON:
//! `json` writes it, `read` parses it, and `typed` parses one that is already validated.
use std::any::type_name;

use synod_protocol::Node;

use crate::{
    counterexample::{replay, search},
    draw::with_thresholds,
    film, liars, moves,
    simulated::{Simulated, facing, properties},
    stage::{self, live},
    subject::{Subject, deviations, drawn, json, read, run, sample, seed, typed},
    verdict::resized,
};

impl Subject {
    /// Erases the type of an algorithm.
    pub const fn of<A: Simulated>() -> Subject {
        Subject {
            name: A::NAME,
            path: type_name::<A>,
            faults: A::FAULTS,
            least_nodes: A::LEAST_NODES,
            serves_within: A::SERVES_WITHIN,
            tolerance: A::tolerance_under,
            // The Byzantine fault model. It also carries the debugger's entry point, for which `Subject` has no field.
            liars: liars::Traits::of::<A>().extended(|| &const { live::Boot(live::start::<A>) }),
            // Validate the workload's parameters, and draw random ones for a seed.
            check_load: |params| A::load(params).map(drop),
            drawn_load: |nodes, draws| {
                // The built-in algorithms draw the settings of their snapshots themselves.
                let is_drawn = |(name, _): &(&str, usize)| !(A::IS_BUILT_IN && name.starts_with("snapshot_"));
                let thresholds =
                    Vec::from_iter(<A::Node as Node>::THRESHOLDS.iter().copied().filter(is_drawn));
                with_thresholds(A::drawn_load(nodes, draws), &thresholds, draws)
            },
            // The default and the randomised node configuration, each adapted to the run's faults.
            node: |config| json::<A>(&facing::<A>(config, A::config(config.nodes))),
            drawn_node: |config| json::<A>(&drawn::<A>(config)),
            resized: |node, from, to| json::<A>(&resized::<A>(&typed::<A>(node), from, to)),
            read_node: |node| read::<A>(node).map(drop),
            validate: |node, nodes| A::validate(&read::<A>(node)?, nodes),
            needed: |node| A::needed(&typed::<A>(node)),
            // A sweep makes a timed run (`seed`) and untimed runs (`moves`) for each seed.
            seed: seed::<A>,
            moves: moves::violation::<A>,
            shrink_moves: moves::found::<A>,
            run: |config, node| run::<A, _>(config, typed::<A>(node), ()).map(|(ended, ..)| ended),
            sample: sample::<A>,
            // Lists a run's calls, faults and unusual delays, so that the shrinker can remove some.
            deviations: deviations::<A>,
            shrink_run: search::shrink_run::<A>,
            shrink_actions: search::shrink_actions::<A>,
            // Parse the actions of a replay file, and play them for the debugger.
            actions: stage::read::<A>,
            stage: stage::scene::<A>,
            properties: |node| read::<A>(node).map(|node| properties::<A>(&node)).unwrap_or_default(),
            // Annotates the HTML timeline.
            interpreter: film::interpreter::<A>,
            replay: replay::replay::<A>,
        }
    }
}
