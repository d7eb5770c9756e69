//! Explains a lack of progress by the timeouts that expire before an answer can arrive.
//!
//! `ShortTimers` observes a simulated run, and writes the hint for its liveness failure. For example, an
//! election timeout of 150 ms cannot work on a network whose round trip takes 400 ms.
use std::{collections::BTreeMap, ops::Range, time::Duration};

use serde_json::Value as Json;
use synod_protocol::{Effect, Node, Nodes, Observer, Step, Violation, fault::FaultEvent};
use synod_simulator::Config;

use crate::{commands::format_duration, durations, readable};

/// Collects the timers that nodes set after the faults have ended, if they are shorter than a mean round
/// trip.
pub(crate) struct ShortTimers {
    round_trip: Range<Duration>,
    is_healed: bool,
    /// The latest length of each kind of timer.
    timers: BTreeMap<String, Range<Duration>>,
}

impl ShortTimers {
    pub(crate) fn new(config: &Config) -> ShortTimers {
        ShortTimers {
            round_trip: config.network.delay.round_trip(),
            is_healed: false,
            timers: BTreeMap::new(),
        }
    }

    fn is_below_round_trip(&self, timeout: &Range<Duration>) -> bool {
        let middle = |range: &Range<Duration>| range.start / 2 + range.end / 2;
        !timeout.end.is_zero() && middle(timeout) < middle(&self.round_trip)
    }

    /// Returns a sentence that lists the timeouts below a round trip, if there are any. The sentence prefers
    /// the nodes' settings, which the user can change, to the observed timers.
    pub(crate) fn hint(&self, config: &Config, node_settings: &Json) -> Option<String> {
        let mut short = durations::in_settings(node_settings);
        short.retain(|(_, timeout)| self.is_below_round_trip(timeout));
        if short.is_empty() {
            short
                .extend(self.timers.iter().map(|(kind, after)| (format!("the timer {kind}"), after.clone())));
        }
        let client = [
            ("client.try_for", config.client.try_for),
            ("client.give_up_after", config.client.give_up_after),
        ];
        let client = client.map(|(name, time)| (name.to_owned(), time..time));
        short.extend(client.into_iter().filter(|(_, timeout)| self.is_below_round_trip(timeout)));

        let short: Vec<String> =
            short.iter().map(|(name, timeout)| format!("{name} ({})", format_range(timeout))).collect();
        let round_trip = format_range(&self.round_trip);
        (!short.is_empty())
            .then(|| format!("a round trip takes {round_trip}, which can outlast {}", short.join(", ")))
    }
}

fn format_range(&Range { start, end }: &Range<Duration>) -> String {
    if start == end {
        format_duration(start)
    } else {
        format!("{}..{}", format_duration(start), format_duration(end))
    }
}

impl<N: Node> Observer<N> for ShortTimers {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        if !self.is_healed {
            // The first announced phase is the liveness phase, which begins by healing the cluster.
            self.is_healed = matches!(step.what.fault_event(), Some(FaultEvent::Phase(_)));
            return Ok(());
        }
        for effect in step.what.effects() {
            if let Effect::SetTimer(timer, after) = effect
                && self.is_below_round_trip(after)
            {
                let variant_name = readable(timer).chars().take_while(|c| c.is_alphabetic()).collect();
                self.timers.insert(variant_name, after.clone());
            }
        }
        Ok(())
    }
}
