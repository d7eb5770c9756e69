//! TrueTime (§3), and what the other clocks have in its place.
//!
//! Sections refer to the Spanner paper (Corbett et al. 2012). ε is the bound on every clock's error. The
//! other clocks, hybrid and plain, use an interval of zero width.
use synod_protocol::{Effects, Interval, Time};

use super::{Clock, Spanner, Timestamp};

/// A server's bounds on the current time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    /// The true time is not before this. Only TrueTime is right about that.
    pub earliest: Timestamp,
    /// The true time is not after this. Only TrueTime is right about that.
    pub latest: Timestamp,
    /// No server with a clock within the bound has seen a greater `latest`.
    pub horizon: Timestamp,
}

impl Spanner {
    /// `TT.now()`, rounded outwards to microseconds. The other clocks take their reading for the true time.
    ///
    /// Spec: Spanner!Tick · §3
    pub(super) fn now(&self, out: &mut Effects<Self>) -> Now {
        let epsilon = self.config.uncertainty;
        let admitted = if self.config.clock == Clock::TrueTime { epsilon } else { Default::default() };
        let Interval { earliest, latest } = Interval::around(out.now(), admitted);
        let rounded_up = |time: Time| Timestamp(time.0.div_ceil(1_000));
        Now {
            earliest: Timestamp(earliest.0 / 1_000),
            latest: rounded_up(latest),
            // This clock may be behind by ε, while another one is ahead by ε.
            horizon: rounded_up(latest.after(epsilon).after(epsilon)),
        }
    }
}
