//! The circuit breaker: closed, open, half open.
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::{
    PolicyError, Time,
    error::{above_zero, one_to},
    nanos,
};

/// When a [`Breaker`] opens, and how it closes again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct BreakerSettings {
    /// The breaker opens when this many of the last `window` outcomes are failures.
    pub failures: u32,
    /// At most 64. A window equal to `failures` counts failures in a row.
    pub window: u32,
    /// How long the breaker stays open.
    pub open_for: Duration,
    /// How many calls a half-open breaker admits. It closes when all of them have succeeded.
    pub probes: u32,
    /// The breaker opens again if a probe is still without an outcome this long after the latest probe was
    /// sent.
    pub probe_timeout: Duration,
}

/// The state of a [`Breaker`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Circuit {
    /// All calls pass.
    Closed,
    /// No call passes.
    Open,
    /// Only probes pass.
    HalfOpen,
}

/// Names the period in which a call was admitted, so that a late outcome is not taken for that of a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Ticket(u64);

/// Stops calls to a server that keeps failing, and probes it from time to time.
///
/// Drive a breaker in one of two ways:
/// - **By a clock:** use [`admit_at`](Self::admit_at) and [`record_at`](Self::record_at).
/// - **By one timer:** use [`admit`](Self::admit), [`record`](Self::record) and [`on_timer`](Self::on_timer).
///   After each of them, reset the timer if [`take_timer`](Self::take_timer) returns a span. The timer never
///   needs to be cancelled.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Breaker {
    settings: BreakerSettings,
    circuit: Circuit,
    /// Counts the changes of `circuit`.
    period: u64,
    /// One bit for each outcome in the window, the latest lowest. A set bit is a failure.
    recent: u64,
    probes_sent: u32,
    probes_passed: u32,
    /// The span for which the timer has yet to be armed.
    to_arm: Option<Duration>,
    /// When the timer fires, if a clock drives the breaker.
    due: Option<Time>,
}

impl Breaker {
    /// Returns a closed breaker.
    ///
    /// # Errors
    /// Fails if a setting is zero, the window is above 64, or the failures do not fit into the window.
    pub fn new(settings: BreakerSettings) -> Result<Breaker, PolicyError> {
        one_to(64, settings.window, "the breaker's window")?;
        one_to(settings.window.into(), settings.failures, "the breaker's number of failures")?;
        above_zero(nanos(settings.open_for), "the time for which the breaker stays open")?;
        above_zero(settings.probes, "the breaker's number of probes")?;
        above_zero(nanos(settings.probe_timeout), "the timeout of the breaker's probes")?;
        Ok(Breaker {
            settings,
            circuit: Circuit::Closed,
            period: 0,
            recent: 0,
            probes_sent: 0,
            probes_passed: 0,
            to_arm: None,
            due: None,
        })
    }

    /// Returns the state after the last call of another method. The passing of time alone does not change it.
    pub fn circuit(&self) -> Circuit {
        self.circuit
    }

    /// Returns the failures in the window of a closed breaker.
    pub fn failures(&self) -> u32 {
        self.recent.count_ones()
    }

    /// Returns the probes that a half-open breaker has admitted, and how many of them have succeeded.
    pub fn probes(&self) -> (u32, u32) {
        (self.probes_sent, self.probes_passed)
    }

    /// Returns a ticket if a call may be sent. Hand the ticket back once, with the call's outcome.
    #[must_use]
    pub fn admit(&mut self) -> Option<Ticket> {
        match self.circuit {
            Circuit::Closed => {}
            Circuit::HalfOpen if self.probes_sent < self.settings.probes => {
                self.probes_sent += 1;
                self.to_arm = Some(self.settings.probe_timeout);
            }
            Circuit::HalfOpen | Circuit::Open => return None,
        }
        Some(Ticket(self.period))
    }

    /// Returns whether the outcome of a call with this ticket still counts, because the circuit has not
    /// changed since.
    pub fn is_current(&self, ticket: Ticket) -> bool {
        ticket.0 == self.period
    }

    /// Reports the outcome of an admitted call.
    pub fn record(&mut self, ticket: Ticket, succeeded: bool) {
        if !self.is_current(ticket) {
            return;
        }
        match self.circuit {
            Circuit::Closed => {
                let window = u64::MAX >> (64 - self.settings.window);
                self.recent = (self.recent << 1 | u64::from(!succeeded)) & window;
                if self.failures() >= self.settings.failures {
                    self.enter(Circuit::Open);
                }
            }
            Circuit::HalfOpen if succeeded => {
                self.probes_passed += 1;
                if self.probes_passed == self.settings.probes {
                    self.enter(Circuit::Closed);
                }
            }
            Circuit::HalfOpen => self.enter(Circuit::Open),
            Circuit::Open => {}
        }
    }

    /// Returns the span for which the timer must now be armed, once.
    pub fn take_timer(&mut self) -> Option<Duration> {
        self.to_arm.take()
    }

    /// Reports that the timer fired.
    pub fn on_timer(&mut self) {
        match self.circuit {
            Circuit::Open => self.enter(Circuit::HalfOpen),
            // A probe that was lost or cancelled must not keep the breaker half open for ever.
            Circuit::HalfOpen if self.probes_passed < self.probes_sent => self.enter(Circuit::Open),
            Circuit::HalfOpen | Circuit::Closed => {}
        }
    }

    /// Like [`admit`](Self::admit), by a clock. A clock that steps back keeps the breaker open for that much
    /// longer.
    #[must_use]
    pub fn admit_at(&mut self, now: Time) -> Option<Ticket> {
        self.catch_up(now);
        let ticket = self.admit();
        self.arm(now);
        ticket
    }

    /// Like [`record`](Self::record), by a clock.
    pub fn record_at(&mut self, ticket: Ticket, succeeded: bool, now: Time) {
        self.catch_up(now);
        self.record(ticket, succeeded);
        self.arm(now);
    }

    /// Fires the timer as often as it was due by now, which is twice at most.
    fn catch_up(&mut self, now: Time) {
        while let Some(due) = self.due.take_if(|due| *due <= now) {
            self.on_timer();
            self.arm(due);
        }
    }

    fn arm(&mut self, now: Time) {
        if let Some(span) = self.take_timer() {
            self.due = Some(now.after(span));
        }
    }

    fn enter(&mut self, circuit: Circuit) {
        self.circuit = circuit;
        self.period += 1;
        self.recent = 0;
        self.probes_sent = 0;
        self.probes_passed = 0;
        self.to_arm = (circuit == Circuit::Open).then_some(self.settings.open_for);
    }
}
