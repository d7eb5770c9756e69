//! The measures of a failure detector: how soon it detects the first crash of a run, how often it errs, and
//! what it sends.
use std::{collections::BTreeSet, time::Duration};

use synod_gossip::swim::{Config, State, SwimEvent};
use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Time, Violation};

use super::SwimNode;
use crate::meter::{Meter, Readings};

#[derive(Debug, Default)]
pub(super) struct Detection {
    members: u32,
    period: Duration,
    packets: u64,
    /// The first crash. The three times below count from it.
    crash: Option<(NodeId, Time)>,
    suspected: Option<Duration>,
    failed: Option<Duration>,
    /// The members that have removed the crashed one, and when the last of them did.
    removed: (BTreeSet<NodeId>, Duration),
    /// The nodes that a fault has affected so far. All others are healthy.
    faulty: BTreeSet<NodeId>,
    /// The incarnations of healthy members that were declared failed.
    false_alarms: BTreeSet<(NodeId, u64)>,
}

impl Detection {
    pub(super) fn new(config: &Config) -> Detection {
        Detection { members: config.addresses, period: config.period, ..Detection::default() }
    }

    fn on_event(&mut self, id: NodeId, at: Time, event: &SwimEvent) {
        if let SwimEvent::Confirmed { member, incarnation } = *event
            && !self.faulty.contains(&member)
        {
            self.false_alarms.insert((member, incarnation));
        }
        let Some((crashed, since)) = self.crash.map(|(crashed, then)| (crashed, at - then)) else { return };
        match *event {
            SwimEvent::Suspected { member, .. } if member == crashed => {
                _ = self.suspected.get_or_insert(since)
            }
            SwimEvent::Confirmed { member, .. } if member == crashed => self.on_removal(id, since),
            SwimEvent::Learned { member, status } if member == crashed && status.state == State::Failed => {
                self.on_removal(id, since);
            }
            _ => {}
        }
    }

    fn on_removal(&mut self, id: NodeId, since: Duration) {
        self.failed.get_or_insert(since);
        if self.removed.0.insert(id) {
            self.removed.1 = since;
        }
    }
}

impl Observer<SwimNode> for Detection {
    fn observe(&mut self, step: &Step<'_, SwimNode>, _: Nodes<'_, SwimNode>) -> Result<(), Violation> {
        match (step.place, &step.what) {
            _ if let Some(event) = step.what.fault_event() => self.faulty.extend(event.nodes()),
            (Place::Node(id), StepKind::Crashed { .. }) => {
                self.faulty.insert(id);
                self.crash.get_or_insert((id, step.at));
            }
            (Place::Node(id), what) => what.effects().iter().for_each(|effect| match effect {
                Effect::Send(..) => self.packets += 1,
                Effect::Event(event) => self.on_event(id, step.at, event),
                _ => {}
            }),
            _ => {}
        }
        Ok(())
    }
}

impl Meter<SwimNode> for Detection {
    fn report(&mut self, end: Time, readings: &mut Readings) {
        let all = (self.removed.0.len() as u32 + 1 == self.members).then_some(self.removed.1);
        let in_periods = |time: Option<Duration>| time.map(|time| time.div_duration_f64(self.period));
        // The SWIM paper counts whole periods, up to the one whose probe fails.
        for (name, periods) in [
            ("whole_periods", in_periods(self.suspected).map(f64::floor)),
            ("suspected_after", in_periods(self.suspected)),
            ("failed_after", in_periods(self.failed)),
            ("all_know_after", in_periods(all)),
        ] {
            // A denominator of 0 gives no weight to a run in which this never happened.
            readings.ratio(name, periods.unwrap_or(0.0), if periods.is_some() { 1.0 } else { 0.0 });
        }
        readings.sample("false_alarms", self.false_alarms.len() as f64);
        let periods = (end - Time::ZERO).div_duration_f64(self.period);
        readings.ratio("packets_per_period", self.packets as f64, periods * f64::from(self.members));
    }
}
