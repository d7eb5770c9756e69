//! Hedged requests (Dean and Barroso, "The Tail at Scale"), with the rules of gRPC's proposal A6.
use core::time::Duration;

use crate::{PolicyError, error::above_zero};

/// The attempts of one call. While no answer has come, a further attempt is sent after each delay, or at once
/// when one fails.
///
/// A new value stands for a call whose first attempt has just left, so copy it for each call. The argument
/// `allowed` of the methods asks a [`Budget`](crate::Budget) or a [`Bulkhead`](crate::Bulkhead). It is called
/// only if its consent sends an attempt, so no token or permit is taken for a hedge that never leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Hedge {
    delay: Duration,
    unsent: u32,
    under_way: u32,
}

/// The caller's next action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[must_use]
pub enum Next {
    /// Send an attempt, and reset the timer if [`Hedge::timer`] returns a span.
    Send,
    /// Do nothing.
    Wait,
    /// Fail the call: no attempt is under way, and none will be sent.
    GiveUp,
}

impl Hedge {
    /// Allows at most `attempts` attempts, the first included. A good delay is the 95th percentile of the
    /// latency.
    ///
    /// # Errors
    /// Fails if the number of attempts is zero.
    pub fn new(delay: Duration, attempts: u32) -> Result<Hedge, PolicyError> {
        above_zero(attempts, "the number of attempts")?;
        Ok(Hedge { delay, unsent: attempts - 1, under_way: 1 })
    }

    /// Returns the span for which to arm the timer after an attempt has left, if another may follow.
    pub fn timer(&self) -> Option<Duration> {
        (self.unsent > 0).then_some(self.delay)
    }

    /// Returns how many attempts of the call are outstanding.
    pub fn under_way(&self) -> u32 {
        self.under_way
    }

    /// Reports that the timer fired.
    pub fn on_timer(&mut self, allowed: impl FnOnce() -> bool) -> Next {
        if self.unsent > 0 && allowed() {
            self.unsent -= 1;
            self.under_way += 1;
            return Next::Send;
        }
        // One refusal ends the hedging of this call.
        self.unsent = 0;
        Next::Wait
    }

    /// Reports that an attempt failed. A failure after the end of the call changes nothing.
    pub fn on_failure(&mut self, allowed: impl FnOnce() -> bool) -> Next {
        let Some(others) = self.under_way.checked_sub(1) else { return Next::Wait };
        self.under_way = others;
        match self.on_timer(allowed) {
            Next::Wait if others == 0 => Next::GiveUp,
            next => next,
        }
    }

    /// Reports that an attempt succeeded, which ends the call. Returns how many other attempts are left to
    /// cancel.
    pub fn on_success(&mut self) -> u32 {
        self.unsent = 0;
        core::mem::take(&mut self.under_way).saturating_sub(1)
    }
}
