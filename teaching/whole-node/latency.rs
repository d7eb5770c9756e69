//! Checks that a leader does not wait for its next heartbeat before it passes a write on.
//!
//! Messages and disks take almost no time in the run that this observes. A leader that waits delays a write
//! by half of its heartbeat interval on average. The limit is a third, which leaves room for batching.
use std::{collections::BTreeMap, time::Duration};

use synod_kv::Command;
use synod_lab::{Answer, Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};
use synod_teaching_judge::CLAIM;

use super::{checks::Checked, hosted::Hosted};

/// The time of a message, and of a write to the disk.
pub(super) const DELAY: Duration = Duration::from_micros(20);

/// The run lasts this many seconds.
pub(super) const SECONDS: u64 = 40;

/// The mean of this many writes is steady enough. A slow server gets fewer done, and is judged at the end.
const WRITES: u32 = 70;

/// A shorter interval would exceed the limit on the messages of an idle cluster.
const MIN_HEARTBEAT_INTERVAL: Duration = Duration::from_millis(4);

/// Observes a run with one client.
#[derive(Default)]
pub(super) struct Latency {
    /// Whether the client waits for an answer.
    is_busy: bool,
    /// The time at which the open write last reached a server, and the highest `last_applied` at that time.
    open: Option<(Duration, usize)>,
    writes: u32,
    total: Duration,
    /// The time at which a timer of the leader last sent a message to each server, since the last answer.
    heartbeats: BTreeMap<NodeId, Duration>,
    intervals: Vec<Duration>,
    is_judged: bool,
}

impl Observer<Hosted> for Latency {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Checked {
        if let StepKind::Returned { answer, .. } = &step.what {
            self.is_busy = !matches!(**answer, Answer::Done(_));
        }
        let (Place::Node(id), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return Ok(());
        };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        let now = Duration::from_nanos(step.at.0);
        let applied = nodes.iter().map(|(_, server)| server.view.last_applied).max().unwrap_or(0);

        match &**input {
            Input::Request(_, command) => {
                self.is_busy = true;
                self.heartbeats.clear();
                // A write before the first one is applied may wait for an election.
                let is_timed = matches!(command, Command::Put { .. }) && applied > 0;
                self.open = is_timed.then_some((now, applied));
            }
            Input::Timer(_) if server.is_leader() && !self.is_busy => self.note_heartbeats(id, now, effects),
            _ => {}
        }
        if let Some((arrived, _)) = self.open.take_if(|(_, before)| applied > *before) {
            self.writes += 1;
            self.total += now - arrived;
        }

        let is_due = self.writes == WRITES || (self.writes > 0 && now.as_secs() >= SECONDS - 2);
        if !is_due || self.is_judged {
            return Ok(());
        }
        self.is_judged = true;
        self.check(server.config.heartbeat_interval)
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

    /// A design may choose its own heartbeat interval. `configured` counts only if no pause of the client has
    /// had two heartbeats.
    fn check(&mut self, configured: Duration) -> Checked {
        self.intervals.sort();
        let (interval, source) = match self.intervals.get(self.intervals.len() / 2) {
            Some(median) => {
                (MIN_HEARTBEAT_INTERVAL.max(*median), "the time between your leader's heartbeats")
            }
            None => (configured, "`config.heartbeat_interval`"),
        };
        let mean = self.total / self.writes;
        if mean <= interval / 3 {
            return Ok(());
        }

        let message = format!(
            "a message takes {DELAY:?} in this run. On average, {mean:.1?} passed between the arrival of a write \
             and the first server that applied it. The limit is a third of {source}, which is {interval:.1?}. \
             Does your leader wait for its next heartbeat before it sends a new call to the others?"
        );
        Err(Violation::new(CLAIM, message))
    }
}
