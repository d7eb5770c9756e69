//! The small run of `synod run --lecture`: few nodes, few calls, and one fault whose consequences a class can follow.
use std::time::Duration;

use synod_simulator::{Config, Scenario, ScenarioError};

use crate::{
    registry::Entry,
    simulated::{Simulated, Usual, scenario},
};

/// The scenario of an algorithm that has none of its own for a lecture.
pub(crate) const CRASH: &str = include_str!("lecture/crash.toml");

/// The scenario of those that keep the key–value store in a log.
pub const LEADER: &str = include_str!("lecture/leader.toml");

/// A text that is no TOML, and stands for the scenario of the algorithm's lecture.
const ITS_LECTURE: &str = "lecture";

/// Reads a scenario for [`Entry::scenario`]. Users build entries field by field, so the lecture cannot have a field of its own.
pub(crate) fn scenario_or_lecture<A: Simulated>(text: &str) -> Result<Scenario, ScenarioError> {
    scenario::<A>(if text == ITS_LECTURE { A::LECTURE } else { text })
}

impl Entry {
    /// What `synod run --lecture` simulates where nobody says more.
    ///
    /// # Errors
    /// [`Simulated::LECTURE`] is no scenario.
    pub fn lecture(&self) -> Result<Usual, ScenarioError> {
        let scenario = (self.scenario)(ITS_LECTURE)?;
        let small = Config {
            nodes: self.subject.least_nodes.max(3),
            clients: 2,
            operations: 16,
            safety: Duration::from_secs(2),
            ..Config::new(0)
        };
        let Config { nodes, clients, operations, safety, .. } = small.with_scenario(scenario.clone());
        Ok(Usual { nodes, clients, operations, sim_time: safety, scenario: Some(scenario) })
    }
}
