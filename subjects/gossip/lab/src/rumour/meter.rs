//! The measures of Demers et al. (§1.4), for the first update of a run. A later write to its key cuts the
//! epidemic short, so `scenarios/one-rumour.toml` has only one.
//!
//! The residue is the share of sites that never get the update, and the traffic is the number of times that
//! it is sent per site. `t_ave` and `t_last` are the mean and the last arrival time, in gossip cycles.
use std::time::Duration;

use synod_gossip::rumour::{Config, RumourEvent, RumourMessage, Update};
use synod_protocol::{Effect, Nodes, Observer, Step, Time, Violation};

use super::RumourNode;
use crate::meter::{Meter, Readings};

#[derive(Debug)]
pub(super) struct Epidemic {
    sites: u32,
    cycle: Duration,
    /// The first update, and the cycle in which it was written.
    first: Option<(Update, u128)>,
    /// How often the update was sent as a rumour.
    sent: u64,
    /// For each site that has received the update, the number of cycles that this took.
    delays: Vec<u128>,
}

impl Epidemic {
    pub(super) fn new(config: &Config) -> Epidemic {
        Epidemic { sites: config.sites, cycle: config.cycle, first: None, sent: 0, delays: Vec::new() }
    }
}

impl Observer<RumourNode> for Epidemic {
    fn observe(&mut self, step: &Step<'_, RumourNode>, _: Nodes<'_, RumourNode>) -> Result<(), Violation> {
        for effect in step.what.effects() {
            let now = (step.at - Time::ZERO).as_nanos() / self.cycle.as_nanos();
            match (effect, self.first) {
                (Effect::Event(RumourEvent::Wrote { update }), None) => self.first = Some((*update, now)),
                (
                    Effect::Event(RumourEvent::Heard { update, .. } | RumourEvent::Repaired { update, .. }),
                    Some((first, began)),
                ) if *update == first => self.delays.push(now - began),
                (Effect::Send(_, RumourMessage::Rumours(rumours)), Some((first, _))) => {
                    self.sent += u64::from(rumours.contains(&first));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

impl Meter<RumourNode> for Epidemic {
    fn report(&mut self, _: Time, readings: &mut Readings) {
        let sites = f64::from(self.sites);
        let reached = self.delays.len() as f64;
        // The site that wrote the update has it too. The residue is in percent, because it is often tiny.
        readings.ratio("residue_percent", 100.0 * (sites - reached - 1.0).max(0.0), sites);
        readings.ratio("traffic", self.sent as f64, sites);
        readings.ratio("t_ave", self.delays.iter().sum::<u128>() as f64, reached);
        readings.sample("t_last", self.delays.last().map_or(0.0, |last| *last as f64));
    }
}
