//! Reports the longest outage of a run, with the faults that were active in it.
use std::{fmt, time::Duration};

use serde::Serialize;
use synod_protocol::{
    Node, NodeId, Nodes, Observer, Place, Step, StepKind, Time, Violation,
    fault::{Fault, FaultEvent, InjectedFault, Timing},
};
use synod_simulator::{ClientOutage, Config, Outages};

/// The longest period of a run in which clients called and no call, or no write, succeeded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct LongestOutage {
    /// When the outage began and ended.
    #[serde(flatten)]
    pub period: ClientOutage,
    /// The faults that were active in it, ordered by how much of it they covered. A crash is active while its
    /// node is down. The faults that are on all the time, such as loss, come last.
    pub faults: Vec<InjectedFault>,
}

/// The text names this many faults.
const MAX_NAMED: usize = 3;

impl fmt::Display for LongestOutage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut named: Vec<String> = self.faults.iter().take(MAX_NAMED).map(ToString::to_string).collect();
        if self.faults.len() > MAX_NAMED {
            named.push(format!("{} more", self.faults.len() - MAX_NAMED));
        }
        if named.is_empty() {
            write!(f, "{}, with no fault active", self.period)
        } else {
            write!(f, "{}, during: {}", self.period, named.join("; "))
        }
    }
}

/// Records when each fault of a run was active.
#[derive(Default)]
pub(crate) struct FaultPeriods {
    /// Says whether a fault is still active after an event for its end, because faults may overlap.
    fault_tracker: Outages,
    /// The active faults, each with its start.
    open: Vec<(InjectedFault, Time)>,
    /// The faults that are over.
    closed: Vec<FaultPeriod>,
    /// The end of fault injection.
    healed_at: Option<Time>,
}

/// One period in which a fault was active.
struct FaultPeriod {
    fault: InjectedFault,
    from: Time,
    to: Time,
}

impl FaultPeriods {
    fn record(&mut self, event: &FaultEvent, now: Time) {
        self.fault_tracker.record(event);
        match event {
            // The steps of each node say when it is down.
            _ if event.is_crash() => {}
            // Only a fault with this timing has a later event for its end. Any other counts as an instant.
            FaultEvent::Began(fault) if fault.kind.timing() == Timing::Interval => {
                self.open.push((fault.clone(), now))
            }
            FaultEvent::Began(fault) => {
                self.closed.push(FaultPeriod { fault: fault.clone(), from: now, to: now })
            }
            FaultEvent::Ended(fault) if !self.fault_tracker.active_faults().contains(fault) => {
                self.close(fault, now)
            }
            // A new phase of the run begins only when fault injection is over.
            FaultEvent::AllEnded | FaultEvent::Phase(_) => self.healed_at = self.healed_at.or(Some(now)),
            _ => {}
        }
    }

    fn close(&mut self, fault: &InjectedFault, now: Time) {
        let ended = self.open.extract_if(.., |(open, _)| open == fault);
        self.closed.extend(ended.map(|(fault, from)| FaultPeriod { fault, from, to: now }));
    }

    /// Adds the faults that were active in this outage.
    pub(crate) fn explain(self, period: ClientOutage, config: &Config) -> LongestOutage {
        // Each period is clipped to the outage. A fault that was active several times gets the sum of its
        // overlaps.
        let still_open =
            self.open.into_iter().map(|(fault, from)| FaultPeriod { fault, from, to: period.to });
        let mut overlaps: Vec<(InjectedFault, Duration)> = Vec::new();
        for FaultPeriod { fault, from, to } in self.closed.into_iter().chain(still_open) {
            let from = from.max(period.from);
            let to = to.min(period.to);
            if from > to {
                continue;
            }
            match overlaps.iter_mut().find(|(other, _)| *other == fault) {
                Some((_, overlap)) => *overlap += to - from,
                None => overlaps.push((fault, to - from)),
            }
        }

        overlaps.sort_by_key(|(_, overlap)| std::cmp::Reverse(*overlap));
        let mut faults: Vec<InjectedFault> = overlaps.into_iter().map(|(fault, _)| fault).collect();
        // Continuous faults, such as loss, have no periods. They count if the outage began before fault
        // injection ended.
        if self.healed_at.is_none_or(|healed_at| period.from < healed_at) {
            let continuous = config.faults().into_iter().filter(|kind| kind.timing() == Timing::Continuous);
            faults.extend(continuous.map(|kind| InjectedFault::new(kind, &[])));
        }
        LongestOutage { period, faults }
    }
}

fn crash(node: NodeId) -> InjectedFault {
    InjectedFault::new(Fault::Crash, &[node])
}

impl<N: Node> Observer<N> for FaultPeriods {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        match (&step.what, step.place) {
            (StepKind::Crashed { .. } | StepKind::Ended { .. }, Place::Node(node)) => {
                // A node whose disk fails permanently may be down already, and must not count twice.
                self.close(&crash(node), step.at);
                self.open.push((crash(node), step.at));
            }
            (StepKind::Booted { .. }, Place::Node(node)) => self.close(&crash(node), step.at),
            _ if let Some(event) = step.what.fault_event() => self.record(event, step.at),
            _ => {}
        }
        Ok(())
    }
}
