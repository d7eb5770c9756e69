//! The defaults of `synod run`.
use std::time::Duration;

use synod_simulator::Scenario;

use super::{Simulated, scenario};

/// The defaults of `synod run` for an algorithm: how large and how long the run is, and its scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct RunDefaults {
    /// The size of the cluster.
    pub nodes: u32,
    /// How many clients make calls concurrently.
    pub clients: u32,
    /// How many calls the clients make in total.
    pub operations: u64,
    /// The virtual time during which faults are injected.
    pub sim_time: Duration,
    /// The fault-injection script. `None` injects all of [`Simulated::FAULTS`] at random.
    pub scenario: Option<Scenario>,
}

/// A minute is long enough for every class of fault to occur.
impl Default for RunDefaults {
    fn default() -> Self {
        RunDefaults {
            nodes: 5,
            clients: 8,
            operations: 3_000,
            sim_time: Duration::from_secs(60),
            scenario: None,
        }
    }
}

impl RunDefaults {
    /// Returns defaults with a scenario, given as the text of a file like those in `scenarios/`.
    ///
    /// # Panics
    /// The scenario is invalid.
    pub fn following<A: Simulated>(text: &str) -> RunDefaults {
        let scenario = scenario::<A>(text).unwrap_or_else(|error| panic!("{}: {error}", A::NAME));
        RunDefaults { scenario: Some(scenario), ..RunDefaults::default() }
    }
}
