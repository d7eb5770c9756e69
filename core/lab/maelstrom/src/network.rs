//! The simulated network of a Maelstrom test, which decides how long each message takes, and which ones are
//! lost or duplicated.
use std::time::Duration;

use clap::ValueEnum;

use crate::{Fault, Random, Test, random::purpose};

/// The distribution of the latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Latency {
    /// Always the mean, which keeps messages in order
    Constant,
    /// From zero to twice the mean
    Uniform,
    /// Mostly short, and sometimes many times the mean
    Exponential,
}

/// The links between nodes and services. Maelstrom's built-in services, such as `lin-kv`, are numbered after
/// the nodes.
pub(crate) struct Network<'a> {
    test: &'a Test,
    /// The faults that have begun and not ended.
    pub(crate) faults: Vec<&'a Fault>,
    /// How many messages each link has carried.
    messages_per_link: Vec<u64>,
    endpoints: usize,
}

impl<'a> Network<'a> {
    pub(crate) fn new(test: &'a Test) -> Network<'a> {
        let endpoints = test.nodes.len() + crate::Services::NAMES.len();
        Network { test, faults: Vec::new(), messages_per_link: vec![0; endpoints * endpoints], endpoints }
    }

    /// Returns the delay of each copy of the next message on a link: none if it is lost, and two if it is
    /// duplicated.
    pub(crate) fn delays(&mut self, from: usize, to: usize) -> Vec<Duration> {
        let nth = &mut self.messages_per_link[from * self.endpoints + to];
        *nth += 1;
        // Each message has its own random stream, keyed by its link and number. `around(mean)` is uniform
        // from zero to twice the mean.
        let mut random = Random::new(self.test.seed, &[purpose::LINKS, from as u64, to as u64, *nth]);
        let mut copies = 1;
        let mut max_extra_delay = Duration::ZERO;
        for fault in self.faults.iter().filter(|_| self.is_between_nodes(from, to)) {
            match **fault {
                Fault::Loss(percent) if random.below(100) < percent => return Vec::new(),
                Fault::Duplicate(percent) if random.below(100) < percent => copies = 2,
                Fault::Delay(max) => max_extra_delay = Duration::from_millis(max as u64),
                _ => {}
            }
        }
        let mean = self.test.latency;
        let delay = |_| {
            let latency = match self.test.latency_distribution {
                Latency::Constant => mean,
                Latency::Uniform => random.around(mean),
                // Whole microseconds hide the last bit, in which the logarithms of two platforms may differ.
                Latency::Exponential => {
                    Duration::from_micros((mean.as_micros() as f64 * -(1.0 - random.fraction()).ln()) as u64)
                }
            };
            latency + random.around(max_extra_delay / 2)
        };
        (0..copies).map(delay).collect()
    }

    /// Says whether a partition stops a message that arrives now.
    pub(crate) fn is_cut(&self, from: usize, to: usize) -> bool {
        self.is_between_nodes(from, to) && self.faults.iter().any(|fault| fault.cuts(from, to))
    }

    fn is_between_nodes(&self, from: usize, to: usize) -> bool {
        from != to && from.max(to) < self.test.nodes.len()
    }
}
