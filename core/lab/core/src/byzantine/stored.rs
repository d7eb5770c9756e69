//! Stores a counterexample's `Liars`, the plan that says which nodes are Byzantine and how they misbehave.
//!
//! A replay file has no key for the plan. So the JSON of the
//! nodes' settings, in `Counterexample::node`, is wrapped as `{"$liars": plan, "$node": settings}`. Without
//! Byzantine nodes, the settings stay bare.
use serde_json::{Value as Json, json};
use synod_protocol::liars::Liars;
use synod_simulator::from_json;

/// The keys under which the settings of a counterexample hold a plan, and the settings of the nodes
/// themselves.
const PLAN: &str = "$liars";
const SETTINGS: &str = "$node";

/// Adds a plan to the settings of the nodes. A list of actions has no configuration of the simulator that
/// could hold the plan.
pub(crate) fn with_plan(node_config: Json, plan: &Liars) -> Json {
    if plan.is_empty() { node_config } else { json!({ PLAN: plan, SETTINGS: node_config }) }
}

/// Returns the settings of the nodes without a plan.
pub(crate) fn without_plan(node_config: &Json) -> &Json {
    node_config.get(SETTINGS).unwrap_or(node_config)
}

/// Reads the plan that [`with_plan`] has added, if any.
pub(crate) fn plan_in(node_config: &Json) -> Result<Liars, String> {
    node_config
        .get(PLAN)
        .map_or_else(|| Ok(Liars::default()), from_json)
        .map_err(|why| format!("the liars: {why}"))
}
