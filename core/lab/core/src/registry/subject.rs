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
        Subject, deviations, node_config_from_json, node_config_to_json, random_node_config, sample,
        simulate, timed_run, try_node_config_from_json,
    },
    untimed_runs,
    verdict::resized,
};

impl Subject {
    /// Erases the type of an algorithm.
    pub const fn of<A: Simulated>() -> Subject {
        Subject {
            name: A::NAME,
            type_path: type_name::<A>,
            faults: A::FAULTS,
            min_nodes: A::MIN_NODES,
            serves_within: A::SERVES_WITHIN,
            fault_tolerance: A::tolerance_under,
            byzantine: ByzantineModel::of::<A>(),
            mixing: Mixing::of::<A>(),
            large_values: || Some(A::promise().large_values?.scale),
            why_only_timed: why_only_timed::<A>(),
            adapter_crate: None,
            // Validate the workload's parameters, and draw random ones for a seed.
            validate_workload: |params| A::load(params).map(drop),
            random_workload: |nodes, draws| {
                // Some seeds lower the node's size thresholds, so that a short run reaches them. The built-in
                // algorithms draw those of their snapshots themselves.
                let is_drawn = |(name, _): &(&str, usize)| !(A::IS_BUILT_IN && name.starts_with("snapshot_"));
                let thresholds =
                    Vec::from_iter(<A::Node as Node>::THRESHOLDS.iter().copied().filter(is_drawn));
                with_thresholds(A::random_workload(nodes, draws), &thresholds, draws)
            },
            // The default and the randomised node configuration, each adapted to the run's faults.
            default_node_settings: |config| {
                node_config_to_json::<A>(&adapted_to_faults::<A>(config, A::config(config.nodes)))
            },
            random_node_settings: |config| node_config_to_json::<A>(&random_node_config::<A>(config)),
            resized_node_settings: |node_config, old_size, new_size| {
                node_config_to_json::<A>(&resized::<A>(
                    &node_config_from_json::<A>(node_config),
                    old_size,
                    new_size,
                ))
            },
            // The next two closures check that a node configuration parses, and that it suits a cluster of
            // this size.
            parse_node_settings: |node_config| try_node_config_from_json::<A>(node_config).map(drop),
            validate_node_settings: |node_config, nodes| {
                A::validate(&try_node_config_from_json::<A>(node_config)?, nodes)
            },
            nodes_needed_to_serve: |node_config| A::needed(&node_config_from_json::<A>(node_config)),
            nodes_needed_by_seed: |config| A::needed(&random_node_config::<A>(config)),
            timed_run: timed_run::<A>,
            untimed_runs: untimed_runs::violation::<A>,
            shrink_untimed_runs: untimed_runs::shrunk_violation::<A>,
            simulate: simulate::<A>,
            measure_run: sample::<A>,
            // Lists a run's calls, faults and unusual delays, so that the shrinker can remove some.
            record_deviations: deviations::<A>,
            shrink_timed_run: search::shrink_run::<A>,
            shrink_actions: search::shrink_actions::<A>,
            // Parse the actions of a replay file, and play them for the debugger.
            parse_actions: actions::read_lines::<A::Node>,
            play: stage::play::<A>,
            boot_debugger: live::start::<A>,
            parse_request: requests::parse::<A>,
            format_request: requests::format::<A>,
            convert_steps: convert_steps::<A>,
            promised_property: || (!A::promise().is_nothing()).then(|| A::promise().property()),
            property_names: |node_config| {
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
