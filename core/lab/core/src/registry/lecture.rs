//! The small run of `synod run --lecture`: few nodes, few calls, and one fault whose consequences a class can
//! follow.
//!
//! The algorithm's fault-injection script, `Simulated::LECTURE`, may override the sizes below.
use std::time::Duration;

use synod_simulator::{Config, ScenarioError};

use super::Entry;
use crate::simulated::RunDefaults;

impl Entry {
    /// Returns this algorithm's defaults for `synod run --lecture`.
    ///
    /// # Errors
    /// Fails if [`Simulated::LECTURE`](crate::Simulated::LECTURE) is not a valid scenario.
    pub fn lecture(&self) -> Result<RunDefaults, ScenarioError> {
        let algorithm = &self.subject;
        let parse_scenario = self.scenario;
        let scenario = parse_scenario(self.lecture)?;
        let small = Config {
            nodes: algorithm.min_nodes.max(3),
            clients: 2,
            operations: 16,
            safety: Duration::from_secs(2),
            ..Config::new(0)
        };
        let Config { nodes, clients, operations, safety: sim_time, .. } =
            small.with_scenario(scenario.clone());
        Ok(RunDefaults { nodes, clients, operations, sim_time, scenario: Some(scenario) })
    }
}
