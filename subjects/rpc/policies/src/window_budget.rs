//! A retry budget whose tokens expire, which decides as `TpsBudget` of the crate `tower` does.
use core::time::Duration;

use crate::{PolicyError, Time, nanos};

const SLOTS: usize = 10;

/// Allows retries for a share of the recent calls, and a few each second besides. Old calls expire, so no
/// ceiling is needed.
///
/// The window moves in ten steps. While the clock is behind an earlier reading, nothing expires.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WindowBudget {
    earns: i64,
    costs: i64,
    /// The length of a slot, in nanoseconds.
    step: u64,
    /// The tokens earned minus those spent, in each past slot.
    slots: [i64; SLOTS],
    /// The slot that `current` will replace.
    oldest: usize,
    current: i64,
    current_since: Time,
    /// The reserve, plus `current`, plus all slots.
    balance: i64,
}

impl WindowBudget {
    /// Over any `window`, allows `per_second` retries a second, and `per_mille` retries for a thousand calls.
    ///
    /// As in `tower`, a share below one is rounded up to the next of 1/2, 1/3, 1/4 and so on.
    ///
    /// # Errors
    /// Fails if the window is not 1 to 60 seconds, the share is above 1,000 retries a call, or both rates are
    /// zero.
    pub fn new(window: Duration, per_second: u32, per_mille: u32, now: Time) -> Result<Self, PolicyError> {
        if !(Duration::from_secs(1)..=Duration::from_secs(60)).contains(&window) {
            return Err(PolicyError::WindowOutOfRange { window });
        }
        let (earns, costs) = match i64::from(per_mille) {
            0 if per_second == 0 => return Err(PolicyError::Zero { what: "the budget's share" }),
            0 => (0, 1),
            share @ ..=1_000 => (1, 1_000 / share),
            share @ ..=1_000_000 => (1_000, 1_000_000 / share),
            _ => return Err(PolicyError::TooLarge { what: "the budget's share", most: 1_000_000 }),
        };
        Ok(WindowBudget {
            earns,
            costs,
            step: nanos(window) / SLOTS as u64,
            slots: [0; SLOTS],
            oldest: 0,
            current: 0,
            current_since: now,
            balance: i64::from(per_second) * window.as_secs() as i64 * costs,
        })
    }

    /// Reports a call that earns its share: `deposit` in `tower`.
    #[inline]
    pub fn on_call(&mut self, now: Time) {
        self.expire(now);
        self.add(self.earns);
    }

    /// Returns whether a retry may be sent: `withdraw` in `tower`. If so, the budget has been charged for it.
    #[inline]
    #[must_use]
    pub fn try_retry(&mut self, now: Time) -> bool {
        self.expire(now);
        let allowed = self.balance >= self.costs;
        if allowed {
            self.add(-self.costs);
        }
        allowed
    }

    #[inline]
    fn add(&mut self, amount: i64) {
        self.current += amount;
        self.balance += amount;
    }

    #[inline]
    fn expire(&mut self, now: Time) {
        let passed = now.0.saturating_sub(self.current_since.0);
        if passed < self.step {
            return;
        }
        // The current slot closes, and an empty slot follows for each step that is wholly past. Ten of those
        // empty the window.
        for _ in 0..=((passed - 1) / self.step).min(SLOTS as u64) {
            self.balance -= self.slots[self.oldest];
            self.slots[self.oldest] = core::mem::take(&mut self.current);
            self.oldest = (self.oldest + 1) % SLOTS;
        }
        self.current_since = now;
    }
}
