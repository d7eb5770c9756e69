//! Fills a [`Subject`] with the functions that are compiled for one algorithm.
//!
//! The rest of the lab calls an algorithm only through these functions, so it is compiled once. They take the nodes'
//! configuration as JSON.
use std::any::type_name;

use synod_protocol::Node;

use crate::{
    byzantine::ByzantineModel,
    counterexample::{actions, replay, search},
    draw::with_thresholds,
    film,
    simulated::{Mixing, Simulated, adapted_to_faults, properties, why_only_timed},
    stage::{self, live, requests, to_actions::convert_steps},
    subject::{
        Subject,
        compat::{self, Traits, Views},
        deviations, drawn_node_config, node_config_from_json, node_config_to_json, run, sample,
        table::AlgorithmTable,
        timed_run, try_node_config_from_json,
    },
    untimed_runs,
    verdict::resized,
};

impl AlgorithmTable {
    /// Collects the functions for which `Subject` has no public field.
    const fn of<A: Simulated>() -> AlgorithmTable {
        AlgorithmTable {
            byzantine: ByzantineModel::of::<A>(),
            mixing: Mixing::of::<A>(),
            lecture: A::LECTURE,
            boot_debugger: live::start::<A>,
            parse_request: requests::parse::<A>,
            format_request: requests::format::<A>,
            timed_run: timed_run::<A>,
            untimed_runs: untimed_runs::violation::<A>,
            convert_steps: convert_steps::<A>,
            model_check: None,
        }
    }
}

impl Subject {
    /// Erases the type of an algorithm.
    pub const fn of<A: Simulated>() -> Subject {
        // The public fields of `Subject` must keep their signatures, so these closures adapt newer functions to them. `seed` makes a seed's
        // timed run, `moves` makes its untimed runs, and `stage` plays actions for the debugger.
        let adapters = Views {
            seed: |config, node| compat::seed_view(timed_run::<A>(config, node)),
            moves: |config| untimed_runs::violation::<A>(config, &mut compat::report_from_view),
            stage: |run, auto_steps, trace| {
                compat::stage_view(stage::play::<A>, convert_steps::<A>, run, auto_steps, trace)
            },
            explore: None,
        };
        Subject {
            name: A::NAME,
            path: type_name::<A>,
            faults: A::FAULTS,
            least_nodes: A::LEAST_NODES,
            serves_within: A::SERVES_WITHIN,
            tolerance: A::tolerance_under,
            // Despite its released name, this field holds the whole private part of a `Subject`.
            liars: Traits::new(AlgorithmTable::of::<A>(), adapters, why_only_timed::<A>()),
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
            node: |config| node_config_to_json::<A>(&adapted_to_faults::<A>(config, A::config(config.nodes))),
            drawn_node: |config| node_config_to_json::<A>(&drawn_node_config::<A>(config)),
            // This closure adapts a node configuration to another cluster size.
            resized: |node, from, to| {
                node_config_to_json::<A>(&resized::<A>(&node_config_from_json::<A>(node), from, to))
            },
            // The next two closures check that a node configuration parses, and that it suits a cluster of this size.
            read_node: |node| try_node_config_from_json::<A>(node).map(drop),
            validate: |node, nodes| A::validate(&try_node_config_from_json::<A>(node)?, nodes),
            // This closure returns how many nodes must be up to serve, if the configuration decides that.
            needed: |node| A::needed(&node_config_from_json::<A>(node)),
            seed: adapters.seed,
            moves: adapters.moves,
            shrink_moves: untimed_runs::shrunk_violation::<A>,
            run: |config, node| {
                run::<A, _>(config, node_config_from_json::<A>(node), ()).map(|(ended, ..)| ended)
            },
            // This function runs a configuration and measures it.
            sample: sample::<A>,
            // Lists a run's calls, faults and unusual delays, so that the shrinker can remove some.
            deviations: deviations::<A>,
            shrink_run: search::shrink_run::<A>,
            shrink_actions: search::shrink_actions::<A>,
            // Parse the actions of a replay file, and play them for the debugger.
            actions: actions::read_lines::<A::Node>,
            stage: adapters.stage,
            properties: |node| {
                try_node_config_from_json::<A>(node).map(|node| properties::<A>(&node)).unwrap_or_default()
            },
            // Annotates the HTML timeline.
            interpreter: film::interpreter::<A>,
            replay: replay::replay::<A>,
        }
    }
}
