//! Lists the settings in which a debugger session differs from the algorithm's defaults, so that the debugger
//! can show them.
use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::json;
use synod_protocol::liars::Liars;
use synod_simulator::Config;

use crate::{
    byzantine,
    counterexample::Counterexample,
    node_fields::{differences, format_value},
    subject::Subject,
};

/// A setting that does not have its default. The name and the value are as `--set` takes them.
#[derive(Clone, Debug, Serialize)]
pub struct Changed {
    pub name: String,
    pub value: String,
    pub default: String,
}

/// Lists the changed settings of the nodes, and then those of the Byzantine nodes.
pub fn changed(subject: &Subject, run: &Counterexample) -> Vec<Changed> {
    let defaults =
        json!({ "node": (subject.default_node_settings)(&Config { nodes: run.nodes, ..Config::new(0) }) });
    // A run stores the plan of its Byzantine nodes among the nodes' settings. That plan is listed separately.
    let given = json!({ "node": byzantine::without_plan(&run.node) });
    let node_settings = differences(&defaults, &given).into_iter().map(|difference| Changed {
        name: difference.setting,
        value: format_value(difference.new),
        default: format_value(difference.old),
    });
    node_settings.chain(byzantine_settings(&run.liars())).collect()
}

/// Derives the settings of the Byzantine nodes from the plan that was drawn from them, because a run keeps
/// only the plan.
///
/// A node in `twins` runs as two copies with one identity, and `splits` says which peers talk to the second
/// copy. A rule in `mutations` corrupts a node's messages.
fn byzantine_settings(plan: &Liars) -> Vec<Changed> {
    let unless_zero = |count: usize| (count > 0).then(|| count.to_string());
    let corrupting_nodes: BTreeSet<_> = plan.mutations.iter().map(|rule| rule.liar).collect();
    let first_byzantine_node = plan.twins.first().or(plan.mutations.first().map(|rule| &rule.liar));
    let peers_of_twins =
        plan.splits.first().map(|split| split.side.iter().map(ToString::to_string).collect::<Vec<_>>());

    let settings = [
        ("twins", unless_zero(plan.twins.len()), "0"),
        ("mutations", unless_zero(corrupting_nodes.len()), "0"),
        ("first", first_byzantine_node.map(|liar| liar.0.to_string()), "none"),
        ("side", peers_of_twins.map(|peers| peers.join(" ")), "none"),
    ];
    let changed = settings.into_iter().filter_map(|(name, value, default)| {
        Some(Changed {
            name: format!("{}{name}", byzantine::PREFIX),
            value: value?,
            default: default.to_owned(),
        })
    });
    changed.collect()
}
