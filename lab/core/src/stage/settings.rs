//! Lists the settings in which a debugger session differs from the algorithm's defaults, so that the debugger can show them.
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
    let defaults = json!({ "node": (subject.node)(&Config { nodes: run.nodes, ..Config::new(0) }) });
    let given = json!({ "node": byzantine::without_plan(&run.node) });
    let of_nodes = differences(&defaults, &given).into_iter().map(|it| Changed {
        name: it.setting,
        value: format_value(it.new),
        default: format_value(it.old),
    });
    of_nodes.chain(of_liars(&run.liars())).collect()
}

/// A run keeps only the plan that was drawn from the Byzantine nodes' settings, so this derives them from the plan.
fn of_liars(plan: &Liars) -> Vec<Changed> {
    let count = |count: usize| (count > 0).then(|| count.to_string());
    let mutating: BTreeSet<_> = plan.mutations.iter().map(|rule| rule.liar).collect();
    let first = plan.twins.first().or(plan.mutations.first().map(|rule| &rule.liar));
    let side =
        plan.splits.first().map(|split| split.side.iter().map(ToString::to_string).collect::<Vec<_>>());
    let settings = [
        ("twins", count(plan.twins.len()), "0"),
        ("mutations", count(mutating.len()), "0"),
        ("first", first.map(|liar| liar.0.to_string()), "none"),
        ("side", side.map(|side| side.join(" ")), "none"),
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
