//! Both algorithms share these types for calls: their names, their keys, and how long a server waits for
//! answers.
use alloc::{format, string::String};
use core::{fmt, ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId};

/// The name of a register, or of an object of the store.
pub type Key = u64;

/// One call of a client, at whichever server it is tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CallId {
    /// The caller, which has one call open at a time.
    pub client: ClientId,
    /// Rises with each new call of the client. A retry keeps it.
    pub number: u64,
}

impl From<Caller> for CallId {
    fn from(Caller { client, number, .. }: Caller) -> CallId {
        CallId { client, number }
    }
}

/// `c1#2`
impl fmt::Display for CallId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.client, self.number)
    }
}

/// Refuses a range of times in which a timer would fire without a pause, or never.
pub(crate) fn check_pause(name: &str, range: &Range<Duration>) -> Result<(), String> {
    if range.start.is_zero() || range.start > range.end {
        return Err(format!(
            "{name} is {range:?}: it must begin above 0 and not end before that, as in 50ms..100ms"
        ));
    }
    Ok(())
}
