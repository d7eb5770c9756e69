//! The settings of a member.
use alloc::{format, string::String};
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::LONGEST_PERIOD;

/// A member keeps a status for each address, so their number is limited.
const MAX_ADDRESSES: u32 = 65_536;

/// The settings, which are the same at all members.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The nodes 1 to `addresses` may be members.
    pub addresses: u32,
    /// The nodes 1 to `founders` list each other from the start. The others join through one of them.
    pub founders: u32,
    /// The protocol period, in which a member probes one other.
    pub period: Duration,
    /// How long a member waits for an `Ack` before it asks others to ping.
    pub round_trip: Duration,
    /// How many others it asks.
    pub k: u32,
    /// A suspicion lasts at least `alpha` × ⌈log₁₀ n⌉ periods in a group of n. 0 gives the basic protocol,
    /// without suspicion.
    pub alpha: u32,
    /// Whether a suspicion lasts up to six times as long while few members share it.
    pub lifeguard: bool,
    /// A member passes each update on `lambda` × ⌈log₂ n⌉ times.
    pub lambda: u32,
    /// How many such updates fit into a packet.
    pub updates_per_packet: u32,
    /// The number of periods between two calls to an address that the member does not list.
    pub reconnect_every: u32,
}

impl Config {
    /// Returns the settings for a local network, in which all nodes are founders.
    pub fn new(nodes: u32) -> Config {
        Config {
            addresses: nodes,
            founders: nodes,
            period: Duration::from_millis(200),
            round_trip: Duration::from_millis(50),
            k: 3,
            alpha: 5,
            lifeguard: true,
            lambda: 3,
            updates_per_packet: 6,
            reconnect_every: 5,
        }
    }

    /// # Errors
    /// Explains why these settings cannot work.
    pub fn validate(&self) -> Result<(), String> {
        let Config { addresses, founders, period, round_trip, .. } = *self;
        if !(1..=MAX_ADDRESSES).contains(&addresses) {
            Err(format!("addresses is {addresses}, but must be between 1 and {MAX_ADDRESSES}"))
        } else if !(1..=addresses).contains(&founders) {
            Err(format!(
                "founders is {founders}, but must be between 1 and {addresses}: others join through them"
            ))
        } else if round_trip < Duration::from_millis(1) || period > LONGEST_PERIOD {
            Err("round_trip must be at least 1ms, and period at most 1h".into())
        } else if period < round_trip.saturating_mul(3) {
            Err(format!(
                "a period of {period:?} is shorter than three round trips of {round_trip:?}: a ping takes one, and an \
                 indirect ping two more. Raise period, or lower round_trip"
            ))
        } else if self.lambda == 0 || self.updates_per_packet == 0 {
            Err("lambda and updates_per_packet must be at least 1, or no update is passed on".into())
        } else if self.reconnect_every == 0 {
            Err("reconnect_every must be at least 1, or a partition never heals".into())
        } else {
            Ok(())
        }
    }
}
