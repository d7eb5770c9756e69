//! Readings of a clock, in nanoseconds, and intervals that contain the true time.
use core::{fmt, ops::Sub, time::Duration};

use serde::{Deserialize, Serialize};

use crate::NodeId;

/// A reading of a clock: nanoseconds since some start.
///
/// A node's own clock may be wrong, but never goes backwards while the node is up. Readings from before and
/// after a restart cannot be compared, unless the node states a [bound](crate::Node::clock_bound). In a
/// [`crate::Step`], this type also holds the harness's time: nanoseconds since the run began.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Time(pub u64);

impl Time {
    /// The origin of a clock.
    pub const ZERO: Time = Time(0);

    /// Adds a duration, and saturates at 584 years.
    pub fn after(self, span: Duration) -> Time {
        Time(self.0.saturating_add(u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)))
    }

    /// Subtracts a duration, and saturates at zero.
    pub fn before(self, span: Duration) -> Time {
        Time(self.0.saturating_sub(Time::ZERO.after(span).0))
    }

    /// Returns the worst reading that a bound allows at this true time: odd nodes are ahead by the bound, and
    /// even nodes are behind. Harnesses that draw no clocks use these readings.
    pub fn skewed(self, node: NodeId, bound: Duration) -> Time {
        if node.0 % 2 == 1 { self.after(bound) } else { self.before(bound) }
    }
}

/// A span that contains the true time, both ends included: `TT.now()` of Spanner's TrueTime (Corbett et al.
/// 2012, §3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Interval {
    /// The true time is not before this.
    pub earliest: Time,
    /// The true time is not after this.
    pub latest: Time,
}

impl Interval {
    /// Returns the interval around a reading of a clock that keeps this [bound](crate::Node::clock_bound).
    ///
    /// ```
    /// # use core::time::Duration;
    /// # use synod_protocol::{Interval, Time};
    /// let now = Interval::around(Time(100), Duration::from_nanos(7));
    /// assert!(now.contains(Time(93)) && now.contains(Time(107)) && !now.contains(Time(108)));
    /// ```
    pub fn around(reading: Time, bound: Duration) -> Interval {
        Interval { earliest: reading.before(bound), latest: reading.after(bound) }
    }

    /// Returns whether this moment lies in the interval.
    pub fn contains(self, moment: Time) -> bool {
        (self.earliest..=self.latest).contains(&moment)
    }
}

/// Returns the time since an earlier reading, and saturates at zero.
impl Sub for Time {
    type Output = Duration;
    fn sub(self, earlier: Time) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// Seconds with milliseconds: `12.345s`.
impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let millis = self.0 / 1_000_000;
        f.pad(&alloc::format!("{}.{:03}s", millis / 1000, millis % 1000))
    }
}
