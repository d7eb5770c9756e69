//! Retry budgets that need no clock: tokens that successes or calls earn, and gRPC's throttle.
use crate::{PolicyError, error::above_zero};

/// Budgets count in thousandths of a token.
const TOKEN: u64 = 1_000;

/// Limits retries to a share of the calls. A budget starts full, and never holds back the first attempt of a
/// call.
///
/// The caller reports every event, and the kind of budget decides which of them count. The ceiling matters:
/// without one, a calm day would pay for all the retries of an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Budget {
    kind: Kind,
    earns: u64,
    ceiling: u64,
    balance: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Unlimited,
    PerSuccess,
    PerCall,
    Throttle,
}

impl Budget {
    /// No budget: every retry is allowed.
    pub const UNLIMITED: Budget = Budget { kind: Kind::Unlimited, earns: 0, ceiling: 0, balance: 0 };

    /// A retry costs a token, and a success earns `per_mille` thousandths of one. During an outage, retries
    /// stop.
    ///
    /// # Errors
    /// Fails if the share or the ceiling, in tokens, is zero.
    pub fn per_success(per_mille: u32, ceiling: u32) -> Result<Budget, PolicyError> {
        Budget::new(Kind::PerSuccess, per_mille, ceiling)
    }

    /// A retry costs a token, and a new call earns `per_mille` thousandths of one. During an outage, retries
    /// go on at that share.
    ///
    /// # Errors
    /// Fails if the share or the ceiling, in tokens, is zero.
    pub fn per_call(per_mille: u32, ceiling: u32) -> Result<Budget, PolicyError> {
        Budget::new(Kind::PerCall, per_mille, ceiling)
    }

    /// The throttle of gRPC (proposal A6), with its `tokenRatio` in thousandths and its `maxTokens`. A
    /// failure costs a token, a success earns the ratio, and retries are allowed while more than half of the
    /// tokens are left.
    ///
    /// # Errors
    /// Fails if the share or the ceiling is zero.
    pub fn throttle(per_mille: u32, ceiling: u32) -> Result<Budget, PolicyError> {
        Budget::new(Kind::Throttle, per_mille, ceiling)
    }

    fn new(kind: Kind, per_mille: u32, ceiling: u32) -> Result<Budget, PolicyError> {
        above_zero(per_mille, "the budget's share")?;
        above_zero(ceiling, "the budget's ceiling")?;
        let ceiling = u64::from(ceiling) * TOKEN;
        Ok(Budget { kind, earns: per_mille.into(), ceiling, balance: ceiling })
    }

    /// Reports that a new call begins. A retry is not a new call.
    #[inline]
    pub fn on_call(&mut self) {
        if self.kind == Kind::PerCall {
            self.earn();
        }
    }

    /// Reports that an attempt succeeded.
    #[inline]
    pub fn on_success(&mut self) {
        if matches!(self.kind, Kind::PerSuccess | Kind::Throttle) {
            self.earn();
        }
    }

    /// Reports that an attempt failed. Call this before [`try_retry`](Self::try_retry).
    #[inline]
    pub fn on_failure(&mut self) {
        if self.kind == Kind::Throttle {
            self.balance = self.balance.saturating_sub(TOKEN);
        }
    }

    /// Returns whether a retry or a hedge may be sent. If so, the budget has been charged for it.
    #[inline]
    #[must_use]
    pub fn try_retry(&mut self) -> bool {
        match self.kind {
            Kind::Unlimited => true,
            Kind::Throttle => self.balance > self.ceiling / 2,
            Kind::PerSuccess | Kind::PerCall => {
                let Some(left) = self.balance.checked_sub(TOKEN) else { return false };
                self.balance = left;
                true
            }
        }
    }

    /// Returns the whole tokens that are left.
    pub fn tokens(&self) -> u64 {
        self.balance / TOKEN
    }

    #[inline]
    fn earn(&mut self) {
        self.balance = (self.balance + self.earns).min(self.ceiling);
    }
}
