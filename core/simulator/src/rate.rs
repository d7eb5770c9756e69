//! Open-loop load: calls arrive as a Poisson process, independently of earlier calls.
//!
//! A client still has one call open at a time. Each arrival takes an idle client, or a new one if all are
//! waiting. So sessions and history checkers see ordinary clients, and about as many as there are calls in
//! progress.
//!
//! A workload that gives clients roles by their number therefore gets another mix of calls.
use std::{fmt, time::Duration};

use synod_protocol::{Time, distribution::exponential};

use crate::config::{ConfigError, format_time, parse_duration};
use crate::draw::{Draws, Site, nanos};

const MAX_PER_SECOND: u32 = 100_000;

/// The most calls that a run may expect. A run keeps all its calls for the check of its history.
const MAX_CALLS: u32 = 1_000_000;

/// The calls a second from each time on. The times ascend, and the first is zero.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rate(Vec<(Time, u32)>);

/// Formats the rate as the setting `client.rate` spells it.
impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (from, rate) in &self.0 {
            if *from == Time::ZERO {
                write!(f, "{rate}")?;
            } else {
                write!(f, " then {rate} at {}", format_time(Duration::from_nanos(from.0)))?;
            }
        }
        Ok(())
    }
}

impl Rate {
    /// The syntax of a rate, for error messages.
    pub(crate) const SYNTAX: &str = "calls a second from 1 to 100000, or \"40 then 80 at 10s then 40 at 15s\" with ascending times, or none";

    /// Reads `300`, or `40 then 80 at 10s then 40 at 15s`.
    pub(crate) fn parse(text: &str) -> Option<Rate> {
        let mut stages: Vec<(Time, u32)> = Vec::new();
        for stage in text.split(" then ") {
            let (rate, from) = match stages.last() {
                None => (stage, Time::ZERO),
                Some((before, _)) => {
                    let (rate, from) = stage.split_once(" at ")?;
                    let from = Time::ZERO.after(parse_duration(from)?);
                    if from <= *before {
                        return None;
                    }
                    (rate, from)
                }
            };

            let rate = rate.trim().replace('_', "").parse().ok()?;
            if !(1..=MAX_PER_SECOND).contains(&rate) {
                return None;
            }
            stages.push((from, rate));
        }
        Some(Rate(stages))
    }

    /// Refuses a rate that makes too many calls in a run of this length.
    pub(crate) fn check(&self, length: Duration) -> Result<(), ConfigError> {
        match (self.calls_within(length) + 0.5) as u32 {
            0..=MAX_CALLS => Ok(()),
            value => Err(ConfigError::TooMany {
                knob: "the number of calls, client.rate times the length of the run (safety),",
                value,
                most: MAX_CALLS,
            }),
        }
    }

    /// Returns the stages with their beginnings, their ends and their calls a nanosecond.
    fn stages(&self) -> impl Iterator<Item = (u64, u64, f64)> {
        self.0.iter().enumerate().map(|(index, (from, rate))| {
            let until = self.0.get(index + 1).map_or(u64::MAX, |(next, _)| next.0);
            (from.0, until, f64::from(*rate) / 1e9)
        })
    }

    /// Returns how many calls are expected in a run of this length.
    fn calls_within(&self, time: Duration) -> f64 {
        self.stages()
            .map(|(from, until, rate)| until.min(nanos(time)).saturating_sub(from) as f64 * rate)
            .sum()
    }

    /// Returns the time by which this many more calls are expected.
    fn after(&self, now: Time, mut calls: f64) -> Time {
        for (from, until, rate) in self.stages().filter(|(_, until, _)| *until > now.0) {
            let from = from.max(now.0);
            let in_stage = (until - from) as f64 * rate;
            if calls < in_stage {
                return Time(from + (calls / rate) as u64);
            }
            calls -= in_stage;
        }
        Time(u64::MAX)
    }
}

/// The arrivals of a run with open-loop load.
#[derive(Clone, Debug)]
pub(crate) struct Arrivals {
    rate: Rate,
    draws: Draws,
    /// The slots of the clients without a call. The one that returned last calls next, which keeps sessions
    /// few.
    pub(crate) idle: Vec<u32>,
}

impl Arrivals {
    pub(crate) fn new(rate: Rate, seed: u64) -> Arrivals {
        // There is no client 0, so these draws collide with no others.
        Arrivals { rate, draws: Draws::new(seed, Site::Client, 0, 0), idle: Vec::new() }
    }

    /// Draws the time of the next call.
    pub(crate) fn next(&mut self, now: Time) -> Time {
        self.rate.after(now, exponential(self.draws.bits()))
    }
}
