//! How the `round` of a message of Raft or Multi-Paxos also asks for a lease, or grants one.
//!
//! On the wire and in traces, the high bits of the round hold the terms of the lease:
//!
//! ```text
//!   2 bits   20 bits                     42 bits
//!   01       the leader's drift in ppm   the number      a request for a lease
//!   10       the length, in 100 µs       the number      a grant
//!   any other value is a plain number
//! ```
//!
//! A follower that does not know this encoding echoes the request, which grants nothing. A leader that does
//! not know it asks for nothing, and gets its plain number back.
use core::time::Duration;

use super::{Round, Terms};

const NUMBER_BITS: u32 = 42;
const VALUE_BITS: u32 = 20;
const MAX_NUMBER: u64 = (1 << NUMBER_BITS) - 1;
const MAX_VALUE: u32 = (1 << VALUE_BITS) - 1;
const ASKED: u64 = 0b01;
const GRANTED: u64 = 0b10;
const UNIT: Duration = Duration::from_micros(100);

impl Round {
    /// Returns the `round` of a message. A grant is rounded down, to at most 104 s, and a number that is too
    /// large leaves no room for a lease. Both are safe, because they only shorten a lease.
    pub fn encode(self) -> u64 {
        if self.number > MAX_NUMBER {
            return self.number;
        }

        let (tag, value) = match self.lease {
            None => return self.number,
            Some(Terms::Asked { drift_ppm }) => (ASKED, drift_ppm.into()),
            Some(Terms::Granted(length)) => (GRANTED, length.as_nanos() / UNIT.as_nanos()),
        };
        let value = value.min(MAX_VALUE.into()) as u64;
        (tag << (VALUE_BITS + NUMBER_BITS)) | (value << NUMBER_BITS) | self.number
    }

    /// Reads the `round` of a message.
    pub fn decode(round: u64) -> Round {
        let value = (round >> NUMBER_BITS) as u32 & MAX_VALUE;
        let terms = match round >> (VALUE_BITS + NUMBER_BITS) {
            ASKED => Terms::Asked { drift_ppm: value },
            GRANTED => Terms::Granted(UNIT * value),
            _ => return Round { number: round, lease: None },
        };
        Round { number: round & MAX_NUMBER, lease: Some(terms) }
    }
}
