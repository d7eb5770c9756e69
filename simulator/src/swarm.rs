//! Swarm testing (Groce et al. 2012): the seed draws the configuration of a run. A fault, a size or a load may hide a bug, which
//! then shows in the runs without it.
use std::time::Duration;

use crate::fault::log_interpolate;
use crate::{Config, Delay, Draws, Fault, Priorities, Site};

/// The keys of draws that belong to no class of faults.
const CLUSTER_SIZE: u64 = 1_000;
const LOAD: u64 = 1_001;
const DELIVERY_ORDER: u64 = 1_002;
const DELAY_DISTRIBUTION: u64 = 1_010;

/// Configurations that the seed draws.
impl Config {
    /// Draws which of these fault classes are enabled, and the intensity of each. The basic classes, which `Fault` lists up to
    /// `Clock`, are enabled more often.
    #[must_use]
    pub fn swarm(mut self, faults: &[Fault]) -> Config {
        for &fault in faults {
            let mut draws = Draws::new(self.seed, Site::Swarm, fault as u64, 0);
            let is_on = draws.chance(if fault <= Fault::Clock { 0.75 } else { 0.4 });
            let intensity = is_on.then(|| draws.unit());
            self.set_intensity(fault, intensity);
        }
        // Some delays are exponential instead: most packets are a little late, instead of a few by much.
        let mut tail = Draws::new(self.seed, Site::Swarm, DELAY_DISTRIBUTION, 0);
        if let Delay::Bimodal { near, far, .. } = &self.network.delay
            && tail.chance(0.3)
        {
            let mean = Duration::from_millis(log_interpolate(2.0, 30.0, tail.unit()) as u64);
            self.network.delay = Delay::Exponential { least: near.start, mean, most: far.end };
        }
        self
    }

    /// Draws the faults as [`Config::swarm`] does, and also the number of nodes, the load, and occasionally deliveries by priority.
    #[must_use]
    pub fn swarm_of_all(self, faults: &[Fault]) -> Config {
        let mut config = self.swarm(faults);
        let draws = |key| Draws::new(config.seed, Site::Swarm, key, 0);
        let mut size = draws(CLUSTER_SIZE);
        let mut load = draws(LOAD);
        let mut order = draws(DELIVERY_ORDER);
        config.nodes = size.pick(&[1, 2, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7]).copied().unwrap_or(5);
        config.clients = log_interpolate(1.0, 24.0, load.unit()).ceil() as u32;
        // The more clients there are, the longer each thinks, so that the load spans two orders of magnitude, and not four.
        let per_client = log_interpolate(5.0, 200.0, load.unit());
        let longest = (per_client * f64::from(config.clients)).min(2_000.0);
        config.client.think = Duration::ZERO..Duration::from_millis(longest as u64);
        // As in PCT (Burckhardt et al. 2010), the link with the highest priority delivers next. A link drops to the lowest priority
        // at `change_points` of the first `among` deliveries. `slot` is the time between two deliveries.
        config.network.priorities = order.chance(0.2).then(|| Priorities {
            change_points: order.below(5) as u32,
            among: log_interpolate(100.0, 20_000.0, order.unit()) as u64,
            slot: Duration::from_micros(50)
                ..Duration::from_micros(log_interpolate(100.0, 2_000.0, order.unit()) as u64),
        });
        config
    }
}
