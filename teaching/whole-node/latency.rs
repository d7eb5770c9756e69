//! Checks that a leader does not wait for its next heartbeat before it passes a write on.
//!
//! Messages and disks take almost no time in the run that this observes. A leader that waits delays a write
//! by half of its heartbeat interval on average. The limit is a third, which leaves room for batching.
use std::{collections::BTreeMap, time::Duration};

use synod_kv::Command;
use synod_lab::{Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_teaching_judge::CLAIM;

use super::{checks::Checked, hosted::Hosted};

/// The time of a message, and of a write to the disk.
pub(super) const DELAY: Duration = Duration::from_micros(20);

/// With this many writes, the mean of a leader that waits is below the limit in one run of a million.
const WRITES: u32 = 70;

/// A shorter interval would exceed the limit on the messages of an idle cluster.
const MIN_HEARTBEAT_INTERVAL: Duration = Duration::from_millis(4);

/// Observes a run with one client.
#[derive(Default)]
pub(super) struct Latency {
    /// The time at which the open write last reached a server, and the highest `last_applied` at that time.
    open: Option<(Duration, usize)>,
    writes: u32,
    total: Duration,
    /// The time at which a timer of the idle leader last sent a message to each server.
    heartbeats: BTreeMap<NodeId, Duration>,
    intervals: Vec<Duration>,
}

impl Observer<Hosted> for Latency {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        let (Place::Node(id), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return Ok(());
        };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        let now = Duration::from_nanos(step.at.0);
        let applied = nodes.iter().map(|(_, server)| server.view.last_applied).max().unwrap_or(0);

        match &**input {
            // A write before the first one is applied may wait for an election.
            Input::Request(_, Command::Put { .. }) if applied > 0 => self.open = Some((now, applied)),
            Input::Request(..) => self.open = None,
            Input::Timer(_) if server.is_leader() && self.open.is_none() => {
                self.note_heartbeats(id, now, effects);
            }
            _ => {}
        }

        let Some((arrived, _)) = self.open.take_if(|(_, before)| applied > *before) else { return Ok(()) };
        self.writes += 1;
        self.total += now - arrived;
        if self.writes == WRITES { self.check(server.config.heartbeat_interval) } else { Ok(()) }
    }
}

impl Latency {
    fn note_heartbeats(&mut self, leader: NodeId, now: Duration, effects: &[Effect<Hosted>]) {
        for effect in effects {
            if let Effect::Send(to, _) = effect
                && *to != leader
                && let Some(previous) = self.heartbeats.insert(*to, now)
                && previous < now
            {
                self.intervals.push(now - previous);
            }
        }
    }

    /// A design may send its heartbeats more often than `configured` suggests.
    fn check(&mut self, configured: Duration) -> Checked {
        self.intervals.sort();
        let median = self.intervals.get(self.intervals.len() / 2).copied().unwrap_or(configured);
        let interval = median.clamp(MIN_HEARTBEAT_INTERVAL, configured);
        let mean = self.total / WRITES;
        if mean <= interval / 3 {
            return Ok(());
        }

        let message = format!(
            "a message takes {DELAY:?} in this run. On average, {mean:.1?} passed between the arrival of a write \
             and the first server that applied it. The limit is a third of the heartbeat interval of {interval:.1?}. \
             Does your leader wait for its next heartbeat before it sends a new call to the others?"
        );
        Err(Violation::new(CLAIM, message))
    }
}
