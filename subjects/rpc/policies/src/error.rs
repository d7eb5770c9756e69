//! Settings that a policy refuses.
use core::{fmt, time::Duration};

/// Why a policy cannot be made. `what` names the setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PolicyError {
    /// A count or a duration has to be positive.
    Zero {
        /// A phrase such as `the queue's bound`.
        what: &'static str,
    },
    /// A setting is above its limit, which may depend on another setting.
    TooLarge {
        /// A phrase such as `the breaker's window`.
        what: &'static str,
        /// The highest value that is allowed.
        most: u64,
    },
    /// A backoff's longest wait would be shorter than its first.
    CapBelowBase {
        /// The wait that the backoff grows from.
        base: Duration,
        /// The limit, which may equal the base.
        cap: Duration,
    },
    /// A [`WindowBudget`](crate::WindowBudget) needs a window of 1 to 60 seconds.
    WindowOutOfRange {
        /// The window that was asked for.
        window: Duration,
    },
}

impl fmt::Display for PolicyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PolicyError::Zero { what } => write!(f, "{what} is zero: give a value above zero"),
            PolicyError::TooLarge { what, most } => write!(f, "{what} is too large: give at most {most}"),
            PolicyError::CapBelowBase { base, cap } => {
                write!(f, "the backoff's cap of {cap:?} is below its base: give a cap of at least {base:?}")
            }
            PolicyError::WindowOutOfRange { window } => {
                write!(f, "the budget's window is {window:?}: give 1 to 60 seconds")
            }
        }
    }
}

impl core::error::Error for PolicyError {}

/// Refuses a setting outside `1..=most`.
pub(crate) fn one_to(max: u64, value: impl Into<u64>, what: &'static str) -> Result<(), PolicyError> {
    match value.into() {
        0 => Err(PolicyError::Zero { what }),
        value if value > max => Err(PolicyError::TooLarge { what, most: max }),
        _ => Ok(()),
    }
}

pub(crate) fn above_zero(value: impl Into<u64>, what: &'static str) -> Result<(), PolicyError> {
    one_to(u64::MAX, value, what)
}
