//! Limits on the faults, timers and requests of a model check.
//!
//! A message that is never delivered is effectively lost, and costs nothing. The budget still has explicit
//! drops, for connections and for the properties that need an empty network.
use std::{fmt, str::FromStr};

use thiserror::Error;

/// The maximum number of faults, timeouts and requests on each path of a model check. All limits are 0 by
/// default.
///
/// Each state includes the remaining budget, which makes the state space finite.
///
/// ```
/// # use synod_model_check::Budget;
/// let budget = Budget { crashes: 1, timers: 3, ..Budget::default() };
/// assert_eq!("crashes=1,timers=3".parse(), Ok(budget));
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Budget {
    /// The number of crashes. A crashed node may restart from its disk at any later time.
    pub crashes: u8,
    /// The number of dropped messages. A message that is merely never delivered does not count. On
    /// [links like TCP](synod_protocol::Node::reconnected), it is the number of broken connections, besides
    /// those of a node that restarts.
    pub drops: u8,
    /// The number of deliveries that leave a duplicate in flight.
    pub duplicates: u8,
    /// The number of timers that fire, on all nodes together.
    pub timers: u8,
    /// The number of calls that clients make from their scripts.
    pub requests: u8,
    /// The number of times that clients retry an open call, at any node.
    pub retries: u8,
}

/// An error from parsing a [`Budget`].
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum BudgetError {
    /// An item is not `name=number` with a known name.
    #[error(
        "`{0}` is not a budget limit: expected a list such as crashes=1,drops=1,duplicates=1,timers=4,requests=2,retries=1"
    )]
    NoSuchPart(String),
    /// A value is not a number from 0 to 255.
    #[error("`{0}` is not a number from 0 to 255")]
    NoNumber(String),
}

impl Budget {
    const NAMES: [&'static str; 6] = ["crashes", "drops", "duplicates", "timers", "requests", "retries"];

    fn parts_mut(&mut self) -> [&mut u8; 6] {
        let Budget { crashes, drops, duplicates, timers, requests, retries } = self;
        [crashes, drops, duplicates, timers, requests, retries]
    }

    /// Returns each limit with its name.
    pub fn parts(mut self) -> [(&'static str, u8); 6] {
        let values = self.parts_mut().map(|part| *part);
        std::array::from_fn(|index| (Budget::NAMES[index], values[index]))
    }

    /// Packs all limits into one number.
    #[inline]
    pub(crate) fn packed(self) -> u64 {
        let Budget { crashes, drops, duplicates, timers, requests, retries } = self;
        u64::from_be_bytes([0, 0, crashes, drops, duplicates, timers, requests, retries])
    }

    /// Overrides the limits that the text names, such as `crashes=1,timers=3`.
    ///
    /// # Errors
    /// Fails if a name is unknown, or if a value is not a number from 0 to 255.
    pub fn with(mut self, text: &str) -> Result<Budget, BudgetError> {
        for part in text.split(',').map(str::trim).filter(|part| !part.is_empty()) {
            let (name, number) = part.split_once('=').ok_or_else(|| BudgetError::NoSuchPart(part.into()))?;
            let index = Budget::NAMES.iter().position(|known| *known == name.trim());
            let index = index.ok_or_else(|| BudgetError::NoSuchPart(part.into()))?;
            *self.parts_mut()[index] =
                number.trim().parse().map_err(|_| BudgetError::NoNumber(number.into()))?;
        }
        Ok(self)
    }
}

impl FromStr for Budget {
    type Err = BudgetError;
    fn from_str(text: &str) -> Result<Budget, BudgetError> {
        Budget::default().with(text)
    }
}

/// `crashes=1,drops=1,duplicates=1,timers=4,requests=2,retries=0`
impl fmt::Display for Budget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = self.parts().map(|(name, number)| format!("{name}={number}"));
        f.write_str(&parts.join(","))
    }
}
