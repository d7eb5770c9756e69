//! A [`Config`] in the header of a trace or a replay file.
//!
//! The file has no keys for the optional settings, such as `client.rate`. It stores them as texts under `load`,
//! beside the parameters of the workload.
use std::{collections::BTreeMap, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};

use crate::config::format_time;
use crate::deviations::Deviation;
use crate::{
    Client, Clock, Config, Disk, Fault, LivenessGoal, Lying, Nemesis, Network, Process, Scenario, Strikes,
    Tolerance,
};

/// This one schedule is stored under `load` too.
pub(crate) const POWER_FAILURE: &str = "nemesis.power-failure";

#[derive(Serialize, Deserialize)]
pub(crate) struct StoredConfig {
    seed: u64,
    nodes: u32,
    clients: u32,
    operations: u64,
    safety: Duration,
    liveness: LivenessGoal,
    client: Client,
    network: Network,
    disk: Disk,
    clock: Clock,
    process: Process,
    nemesis: Nemesis,
    tolerance: Tolerance,
    #[serde(default, skip_serializing_if = "Lying::is_empty")]
    liars: Lying,
    scenario: Option<Scenario>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    load: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    deviations: Option<Vec<Deviation>>,
}

impl From<Config> for StoredConfig {
    fn from(mut config: Config) -> StoredConfig {
        let mut load = config.optional_settings();
        load.extend(config.load);
        if let Some(Strikes { pause, lasts }) = config.nemesis.strikes.remove(&Fault::PowerFailure) {
            let range =
                |range: Range<Duration>| format!("{}..{}", format_time(range.start), format_time(range.end));
            load.insert(POWER_FAILURE.to_owned(), format!("every {} for {}", range(pause), range(lasts)));
        }

        StoredConfig {
            seed: config.seed,
            nodes: config.nodes,
            clients: config.clients,
            operations: config.operations,
            safety: config.safety,
            liveness: config.liveness,
            client: config.client,
            network: config.network,
            disk: config.disk,
            clock: config.clock,
            process: config.process,
            nemesis: config.nemesis,
            tolerance: config.tolerance,
            liars: config.liars,
            scenario: config.scenario,
            load,
            deviations: config.deviations,
        }
    }
}

impl From<StoredConfig> for Config {
    fn from(stored: StoredConfig) -> Config {
        let mut config = Config {
            nodes: stored.nodes,
            clients: stored.clients,
            operations: stored.operations,
            safety: stored.safety,
            liveness: stored.liveness,
            client: stored.client,
            network: stored.network,
            disk: stored.disk,
            clock: stored.clock,
            process: stored.process,
            nemesis: stored.nemesis,
            tolerance: stored.tolerance,
            liars: stored.liars,
            scenario: stored.scenario,
            deviations: stored.deviations,
            ..Config::new(stored.seed)
        };
        config.set_load(stored.load);

        if let Some(schedule) = config.load.get(POWER_FAILURE).cloned()
            && config.set_knob(POWER_FAILURE, &schedule).is_ok()
        {
            config.load.remove(POWER_FAILURE);
        }
        config
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_optional_setting_is_stored_as_text_and_read_back() {
        let settings = [
            ("client.call.1", "7% n2 leave"),
            ("client.call.2", "1500ms n1 put x 1"),
            ("client.keeps_id", "true"),
            ("client.rate", "40 then 80 at 10s"),
            ("client.read_burst", "8"),
            ("client.value_bytes", "4096"),
            ("large_values.share", "0.25"),
            ("liveness.overtime", "0s"),
            ("liveness.promise", "sticky"),
            ("max_steps", "1000"),
            ("mixed.n2", "old new"),
            ("mixed.node.lease", "2s"),
            ("mixed.share", "0.5"),
            ("nemesis.power-failure", "every 700ms..2s for 1s..1s"),
            ("network.slow_links", "2000 to n3 pausing 500ms every 65536"),
            ("old_disk.share", "1"),
            ("require.max_copies", "3"),
            ("require.max_memory", "100000"),
            ("require.max_outage", "750us"),
            ("require.stable_leader", "true"),
            ("search.memory", "64"),
            ("search.steps", "0"),
            ("target.1.2", "leader -> n2"),
            ("threshold.piece", "8"),
        ];
        let mut config = Config::new(1);
        for (name, value) in settings {
            config.set_knob(name, value).unwrap();
        }

        let json = serde_json::to_value(&config).unwrap();
        assert_eq!(json["load"], serde_json::to_value(BTreeMap::from(settings)).unwrap());
        assert_eq!(serde_json::from_value::<Config>(json).unwrap(), config);
        assert!(config.load.is_empty());
    }

    #[test]
    fn an_invalid_schedule_of_power_failures_is_refused() {
        let mut json = serde_json::to_value(Config::new(1)).unwrap();
        json["load"] = serde_json::json!({ POWER_FAILURE: "often" });
        let error = serde_json::from_value::<Config>(json).unwrap().check().unwrap_err();
        assert!(error.to_string().contains(POWER_FAILURE), "{error}");
    }
}
