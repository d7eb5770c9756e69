//! Settings that a policy refuses.
use core::{fmt, time::Duration};

/// Why a policy cannot be made. `what` names the setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PolicyError {
    Zero { what: &'static str },
    TooLarge { what: &'static str, most: u64 },
    CapBelowBase { base: Duration, cap: Duration },
    WindowOutOfRange { window: Duration },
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
