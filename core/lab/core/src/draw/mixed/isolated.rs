//! Builds a run of a sweep in which one node misses a change of settings: it is partitioned away, while the
//! others restart and switch between the old and the new settings.
//!
//! An isolated leader may still rely on what its followers promised under their earlier settings. Random
//! faults hardly ever test that, because the nodes with the shorter timeouts win the elections.
use synod_protocol::NodeId;
use synod_simulator::{Action, Config, Draws, Fault, Moment, Scenario, Shape};

use crate::{
    byzantine,
    draw::{MS, Overrides, one_of},
    load::{MIXED_PREFIX, OLD_DISK_PREFIX, SEARCH_PREFIX},
    node_knobs,
};

/// Returns whether such a run keeps to the chosen faults, and replaces nothing that the user has set.
pub(super) fn is_allowed(config: &Config, faults: &[Fault], overrides: &Overrides) -> bool {
    // The run keeps the cluster's size, and the settings for the algorithm's nodes, Byzantine nodes, the
    // guided search, the rolling change and replaced disks. Any other `--set` of the user might be
    // overwritten.
    let is_left_unchanged = |name: &str| {
        name == "nodes"
            || [node_knobs::PREFIX, byzantine::PREFIX, SEARCH_PREFIX, MIXED_PREFIX, OLD_DISK_PREFIX]
                .iter()
                .any(|prefix| name.starts_with(prefix))
    };
    let has_planned_switch = |id: u32| !config.mixed.boots(NodeId(id)).is_empty();
    faults.contains(&Fault::Crash)
        && faults.contains(&Fault::Partition)
        && overrides.scenario.is_none()
        && overrides.set.iter().all(|(name, _)| is_left_unchanged(name))
        && !(1..=config.nodes).any(has_planned_switch)
        && !config.is_open_loop()
}

/// Replaces the faults and the clients of a run. Returns `None` if its cluster has no node to restart.
pub(super) fn run(
    config: &Config,
    has_leader: bool,
    starts_with_new_settings: bool,
    draws: &mut Draws,
) -> Option<Config> {
    let mut config = config.clone().without_faults(&config.faults());
    // Messages arrive after their delays, and not in an order of drawn priorities.
    config.network.priorities = None;
    let nodes: Vec<NodeId> = (1..=config.nodes).map(NodeId).collect();
    let has_new_settings_by_boot = [starts_with_new_settings, !starts_with_new_settings];
    for id in &nodes {
        config.mixed.set_boots(*id, &has_new_settings_by_boot);
    }

    // Some runs are stretched, for algorithms whose timeouts are seconds.
    let stretch = one_of(draws, &[1, 1, 1, 5]);
    let ms = |millis: u64| MS(millis * stretch);
    // With this many clients, some still call the node that is cut off while others call the remaining nodes.
    config.clients = 8;
    config.client.think = ms(0)..ms(400);
    let attempt_timeout = ms(100);
    config.client.try_for = attempt_timeout;
    let unlimited_calls = u64::MAX;
    config.operations = unlimited_calls;
    // The run ends with its phase of faults, and has no liveness check.
    config.safety = ms(4_500);
    config.liveness.operations = 0;

    let isolated = one_of(draws, &nodes);
    let target = |id: &NodeId, role: &str| if has_leader { role.to_owned() } else { id.to_string() };
    // The algorithm assumes that its `spared` nodes never fail, so those are not restarted.
    let others = nodes.iter().filter(|id| **id != isolated && !config.tolerance.spared.contains(id));
    let others: Vec<String> = others.map(|id| target(id, "follower")).collect();
    let fault_time = Moment::After(ms(3_000));
    // Rule 1 separates one node from the rest, and rule 2 briefly crashes the others. The setting
    // `target.RULE.ACTION` names the nodes that an action hits.
    let scenario = Scenario::new("a change that one node misses")
        .at(fault_time, [Action::new(Fault::Partition, ms(1_500)..ms(2_000)).shape(Shape::One)])
        .knob("target.1.1", target(&isolated, "leader"))
        .at(fault_time, [Action::new(Fault::Crash, MS(5)..MS(50))])
        .knob("target.2.1", others.join(" "));
    Some(config.with_scenario(scenario)).filter(|config| config.check().is_ok())
}
