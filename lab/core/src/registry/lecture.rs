//! The small run of `synod run --lecture`: few nodes, few calls, and one fault whose consequences a class can follow.
//!
//! A scenario is a fault-injection script in TOML, and `Simulated::LECTURE` is the one that an algorithm offers for teaching. It may
//! override the sizes below. `safety` is the length of the phase with faults.
use std::time::Duration;

use synod_simulator::{Config, Scenario, ScenarioError};

use super::Entry;
use crate::simulated::{RunDefaults, Simulated, scenario};

/// A sentinel that is not valid TOML. It selects the algorithm's lecture scenario.
const ITS_LECTURE: &str = "lecture";

/// Reads a scenario for [`Entry::scenario`]. Users build entries field by field, so the lecture cannot have a field of its own.
pub(super) fn scenario_or_lecture<A: Simulated>(text: &str) -> Result<Scenario, ScenarioError> {
    scenario::<A>(if text == ITS_LECTURE { A::LECTURE } else { text })
}

impl Entry {
    /// Returns the defaults of `synod run --lecture`.
    ///
    /// # Errors
    /// Fails if [`Simulated::LECTURE`] is not a valid scenario.
    pub fn lecture(&self) -> Result<RunDefaults, ScenarioError> {
        let scenario = (self.scenario)(ITS_LECTURE)?;
        let small = Config {
            nodes: self.subject.least_nodes.max(3),
            clients: 2,
            operations: 16,
            safety: Duration::from_secs(2),
            ..Config::new(0)
        };
        let Config { nodes, clients, operations, safety, .. } = small.with_scenario(scenario.clone());
        Ok(RunDefaults { nodes, clients, operations, sim_time: safety, scenario: Some(scenario) })
    }
}
