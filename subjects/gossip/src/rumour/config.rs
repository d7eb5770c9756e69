//! The settings of a site, which select among the variants of §1.4.
use alloc::{format, string::String};
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::LONGEST_PERIOD;

/// The direction in which rumours travel between a site and the partner that it picks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Exchange {
    /// The site tells its hot rumours.
    Push,
    /// The site asks for the partner's hot rumours.
    Pull,
    /// The site does both.
    PushPull,
}

/// The settings, which are the same at all sites.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The sites are the nodes 1 to `sites`.
    pub sites: u32,
    /// Whether a site pushes rumours to its partner of a cycle, pulls them, or does both.
    pub exchange: Exchange,
    /// A site loses interest in a rumour after `k` useless cycles.
    pub k: u32,
    /// With feedback, a cycle is useless if the listeners knew the rumour. Without it, the site is *blind*:
    /// every cycle in which it tells the rumour counts.
    pub feedback: bool,
    /// With a coin, a site loses interest with probability 1/`k` after each useless cycle. Without one, it
    /// counts.
    pub coin: bool,
    /// The length of a cycle. Feedback should arrive within it.
    pub cycle: Duration,
    /// The least number of cycles between two rounds of anti-entropy. 0 turns anti-entropy off, and then
    /// sites may differ for ever.
    pub anti_entropy_every: u32,
}

impl Config {
    /// Returns push with feedback and a counter, backed by anti-entropy.
    pub fn new(sites: u32) -> Config {
        Config {
            sites,
            exchange: Exchange::Push,
            k: 2,
            feedback: true,
            coin: false,
            cycle: Duration::from_millis(100),
            anti_entropy_every: 5,
        }
    }

    /// # Errors
    /// Explains why these settings cannot work.
    pub fn validate(&self) -> Result<(), String> {
        if self.sites == 0 {
            Err("sites must be at least 1".into())
        } else if self.k == 0 {
            Err("k must be at least 1: a site has to tell a rumour before it can lose interest".into())
        } else if !(Duration::from_millis(1)..=LONGEST_PERIOD).contains(&self.cycle) {
            Err(format!("cycle is {:?}, but must be between 1ms and 1h", self.cycle))
        } else {
            Ok(())
        }
    }
}
