//! Builds a [`Subject`], the table of constants and function pointers that stands for an algorithm `A`
//! without its type.
//!
//! The rest of the lab calls an algorithm only through these functions, so it is compiled once. They take the
//! nodes' configuration as JSON.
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
        deviations, node_config_from_json, node_config_to_json, random_node_config, run, sample,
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
            large_values: || Some(A::promise().large_values?.scale),
            lecture: A::LECTURE,
            adapter_crate: None,
            boot_debugger: live::start::<A>,
            parse_request: requests::parse::<A>,
            format_request: requests::format::<A>,
            timed_run: timed_run::<A>,
            untimed_runs: untimed_runs::violation::<A>,
            convert_steps: convert_steps::<A>,
            // `Simulated` does not require support for the model checker, so that function is absent here.
            model_check: None,
        }
    }
}

impl Subject {
    /// Erases the type of an algorithm.
    pub const fn of<A: Simulated>() -> Subject {
        // The public fields of `Subject` must keep their signatures, so these closures adapt newer functions
        // to them.
        let adapters = Views {
            // The verdicts of the properties travel in the tally of coverage goals.
            seed: |config, node_config| compat::seed_view(timed_run::<A>(config, node_config)),
            // This signature has no progress callback, so `report_from_view` finds one in a thread-local.
            moves: |config| untimed_runs::violation::<A>(config, &mut compat::report_from_view),
            // `stage_view` calls `convert_steps` if it is asked for the first steps of a timed run, and
            // `play` otherwise.
            stage: |run, auto_steps, trace| {
                compat::stage_view(stage::play::<A>, convert_steps::<A>, run, auto_steps, trace)
            },
            // This field is the adapter of the absent `model_check`.
            explore: None,
        };

        Subject {
            name: A::NAME,
            path: type_name::<A>,
            faults: A::FAULTS,
            least_nodes: A::MIN_NODES,
            serves_within: A::SERVES_WITHIN,
            tolerance: A::tolerance_under,
            // Despite its released name, this field holds the whole private part of a `Subject`. The last
            // argument is the reason to skip untimed runs, if the algorithm relies on its timers or tolerates
            // no partition.
            liars: Traits::new(AlgorithmTable::of::<A>(), adapters, why_only_timed::<A>()),
            // Validate the workload's parameters, and draw random ones for a seed.
            check_load: |params| A::load(params).map(drop),
            drawn_load: |nodes, draws| {
                // Some seeds lower the node's size thresholds, so that a short run reaches them. The built-in
                // algorithms draw those of their snapshots themselves.
                let is_drawn = |(name, _): &(&str, usize)| !(A::IS_BUILT_IN && name.starts_with("snapshot_"));
                let thresholds =
                    Vec::from_iter(<A::Node as Node>::THRESHOLDS.iter().copied().filter(is_drawn));
                with_thresholds(A::random_workload(nodes, draws), &thresholds, draws)
            },
            // The default and the randomised node configuration, each adapted to the run's faults.
            node: |config| node_config_to_json::<A>(&adapted_to_faults::<A>(config, A::config(config.nodes))),
            drawn_node: |config| node_config_to_json::<A>(&random_node_config::<A>(config)),
            resized: |node_config, old_size, new_size| {
                node_config_to_json::<A>(&resized::<A>(
                    &node_config_from_json::<A>(node_config),
                    old_size,
                    new_size,
                ))
            },
            // The next two closures check that a node configuration parses, and that it suits a cluster of
            // this size.
            read_node: |node_config| try_node_config_from_json::<A>(node_config).map(drop),
            validate: |node_config, nodes| A::validate(&try_node_config_from_json::<A>(node_config)?, nodes),
            needed: |node_config| A::needed(&node_config_from_json::<A>(node_config)),
            seed: adapters.seed,
            moves: adapters.moves,
            shrink_moves: untimed_runs::shrunk_violation::<A>,
            run: |config, node_config| {
                run::<A, _>(config, node_config_from_json::<A>(node_config), ()).map(|(ended, ..)| ended)
            },
            sample: sample::<A>,
            // Lists a run's calls, faults and unusual delays, so that the shrinker can remove some.
            deviations: deviations::<A>,
            shrink_run: search::shrink_run::<A>,
            shrink_actions: search::shrink_actions::<A>,
            // Parse the actions of a replay file, and play them for the debugger.
            actions: actions::read_lines::<A::Node>,
            stage: adapters.stage,
            properties: |node_config| {
                try_node_config_from_json::<A>(node_config)
                    .map(|node_config| properties::<A>(&node_config))
                    .unwrap_or_default()
            },
            // Annotates the HTML timeline.
            interpreter: film::interpreter::<A>,
            replay: replay::replay::<A>,
        }
    }
}
