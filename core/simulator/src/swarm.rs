//! Swarm testing (Groce et al. 2012): the seed draws the configuration of a run. A fault, a size or a load
//! may hide a bug, which then shows in the runs without it.
use std::time::Duration;

use crate::fault::log_interpolate;
use crate::{Config, Delay, Draws, Fault, Priorities, Site};

/// Each choice has its own random stream, so that it does not disturb the others. A fault's stream has the
/// number of its variant.
const CLUSTER_SIZE_STREAM: u64 = 1_000;
const LOAD_STREAM: u64 = 1_001;
const DELIVERY_ORDER_STREAM: u64 = 1_002;
const DELAY_DISTRIBUTION_STREAM: u64 = 1_010;

/// Configurations that the seed draws.
impl Config {
    /// Draws which of these fault classes are enabled, and the intensity of each. The basic classes, which
    /// `Fault` lists up to `Clock`, are enabled more often.
    #[must_use]
    pub fn swarm(mut self, faults: &[Fault]) -> Config {
        for &fault in faults {
            let mut draws = Draws::new(self.seed, Site::Swarm, fault as u64, 0);
            let is_on = draws.chance(if fault <= Fault::Clock { 0.75 } else { 0.4 });
            let intensity = is_on.then(|| draws.unit());
            self.set_intensity(fault, intensity);
        }

        // Some delays are exponential instead: most packets are a little late, instead of a few by much.
        let mut delay_draws = Draws::new(self.seed, Site::Swarm, DELAY_DISTRIBUTION_STREAM, 0);
        if let Delay::Bimodal { near: short_delay, far: long_delay, .. } = &self.network.delay
            && delay_draws.chance(0.3)
        {
            let mean = Duration::from_millis(log_uniform(2.0, 30.0, &mut delay_draws) as u64);
            self.network.delay = Delay::Exponential { least: short_delay.start, mean, most: long_delay.end };
        }
        self
    }

    /// Draws the faults as [`Config::swarm`] does, and also the number of nodes, the load, and occasionally
    /// deliveries by priority.
    #[must_use]
    pub fn swarm_of_all(self, faults: &[Fault]) -> Config {
        let mut config = self.swarm(faults);
        let draws = |stream| Draws::new(config.seed, Site::Swarm, stream, 0);
        let mut size_draws = draws(CLUSTER_SIZE_STREAM);
        let mut load_draws = draws(LOAD_STREAM);
        let mut order_draws = draws(DELIVERY_ORDER_STREAM);

        config.nodes = size_draws.pick(&[1, 2, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7]).copied().unwrap_or(5);
        config.clients = log_uniform(1.0, 24.0, &mut load_draws).ceil() as u32;
        // The more clients there are, the longer each thinks, so that the load spans two orders of magnitude,
        // and not four.
        let think_ms_per_client = log_uniform(5.0, 200.0, &mut load_draws);
        let max_think_ms = (think_ms_per_client * f64::from(config.clients)).min(2_000.0);
        config.client.think = Duration::ZERO..Duration::from_millis(max_think_ms as u64);

        // As in PCT (Burckhardt et al. 2010), the link with the highest priority delivers next, and a few
        // times in a run a link drops to the lowest priority.
        config.network.priorities = order_draws.chance(0.2).then(|| Priorities {
            change_points: order_draws.below(5) as u32,
            among: log_uniform(100.0, 20_000.0, &mut order_draws) as u64,
            slot: Duration::from_micros(50)
                ..Duration::from_micros(log_uniform(100.0, 2_000.0, &mut order_draws) as u64),
        });
        config
    }
}

/// Draws a number between `low` and `high`, with every order of magnitude equally likely.
fn log_uniform(low: f64, high: f64, draws: &mut Draws) -> f64 {
    log_interpolate(low, high, draws.unit())
}
