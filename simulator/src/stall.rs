//! Stalled nodes: those that a fault has paused, or has made slow. Events for such a node wait in the inbox of its [`Stall`], in order.
use std::collections::VecDeque;

use synod_protocol::fault::FaultKind;
use synod_protocol::{NodeId, Time};

use crate::cluster::TimerId;
use crate::draw::{DrawKey, DrawRange, Site};
use crate::engine::{Engine, Event, node_index};

/// The state of a node that is up, and paused or slow or both.
#[derive(Clone)]
pub(crate) struct Stall {
    pub(crate) inbox: VecDeque<Event>,
    is_paused: bool,
    /// Present if the node is slow.
    pace: Option<Pace>,
}

/// How a slow node works: one step at a time, and each takes time.
#[derive(Clone)]
struct Pace {
    /// Distinguishes this slow phase from others, whose events may still be queued.
    slow_phase: u64,
    /// The range of a step's duration. `key` seeds the draws from it, and `steps` counts them.
    step_duration: DrawRange,
    key: DrawKey,
    steps: u64,
    /// A step is in progress.
    is_busy: bool,
    /// The event that comes up next was taken from the inbox, and the node handles it.
    takes_next: bool,
}

/// Counters over all nodes, by which the engine skips the checks for stalls while there is none.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stalls {
    /// How many nodes are paused or slow.
    stalled_nodes: usize,
    /// How many slow phases have begun in this run.
    slow_phases: u64,
    /// How many events have waited for a node and then happened at once. A long backlog does not mean that time stands still.
    pub(crate) released: u64,
}

impl Stalls {
    #[inline]
    pub(crate) fn is_any(self) -> bool {
        self.stalled_nodes > 0
    }
}

impl Engine<'_> {
    /// Pauses or slows the node down as its active faults say, or resumes it. A node that is down has nothing to handle.
    pub(crate) fn set_pace(&mut self, id: NodeId) {
        let is_paused = self.has_fault(id, FaultKind::Pause);
        let is_slow = self.has_fault(id, FaultKind::SlowNode);
        if !self.is_up(id) || !is_paused && !is_slow {
            return self.resume(id);
        }
        let server = &mut self.servers[node_index(id)];
        let stall = server.stall.get_or_insert_with(|| {
            self.stalls.stalled_nodes += 1;
            Box::new(Stall { inbox: VecDeque::new(), is_paused, pace: None })
        });
        let pause_has_ended = stall.is_paused && !is_paused;
        stall.is_paused = is_paused;
        if !is_slow {
            stall.pace = None;
            return;
        }
        let pace = stall.pace.get_or_insert_with(|| {
            self.stalls.slow_phases += 1;
            let key = DrawKey::new(self.config.seed, Site::Pace, id.0.into(), server.incarnation);
            let step_duration = DrawRange::new(&self.config.process.slow_step);
            Pace {
                slow_phase: self.stalls.slow_phases,
                step_duration,
                key,
                steps: 0,
                is_busy: false,
                takes_next: false,
            }
        });
        if is_paused {
            pace.takes_next = false;
        } else if pause_has_ended && !pace.is_busy {
            // The node handles one by one what arrived during the pause.
            pace.is_busy = true;
            let slow_phase = pace.slow_phase;
            self.step_done(id, slow_phase);
        }
    }

    /// Ends a pause or a slow phase. The node handles its whole backlog at once.
    pub(crate) fn resume(&mut self, id: NodeId) {
        let Some(stall) = self.servers[node_index(id)].stall.take() else { return };
        self.stalls.stalled_nodes -= 1;
        self.stalls.released += stall.inbox.len() as u64;
        for event in stall.inbox {
            self.requeue(event);
        }
    }

    /// Returns whether an event for this node must wait. If the node is slow and idle, it handles the event and is busy then.
    #[cold]
    pub(crate) fn must_queue(&mut self, id: NodeId) -> bool {
        let Some(stall) = &mut self.servers[node_index(id)].stall else { return false };
        let Some(pace) = stall.pace.as_mut().filter(|_| !stall.is_paused) else { return true };
        if std::mem::take(&mut pace.takes_next) {
            return false;
        }
        if !pace.is_busy {
            pace.is_busy = true;
            let done = pace.begin_step(self.now);
            self.queue.push(done, Event::StepDone(id, pace.slow_phase));
            return false;
        }
        true
    }

    #[cold]
    pub(crate) fn hold(&mut self, id: NodeId, event: Event) {
        if let Some(stall) = &mut self.servers[node_index(id)].stall {
            stall.inbox.push_back(event);
        }
    }

    /// Holds the timer if it is due. It may have been postponed.
    #[cold]
    pub(crate) fn hold_timer(&mut self, id: NodeId, timer: TimerId) {
        let event = || Event::Timer(id, timer);
        let Some(alarm) = self.servers[node_index(id)].timers.alarm(timer) else { return };
        if alarm.hold(self.now, &mut self.queue, event) {
            self.hold(id, event());
        }
    }

    /// A slow node has finished a step, and takes the next event from its inbox unless it is paused.
    pub(crate) fn step_done(&mut self, id: NodeId, slow_phase: u64) {
        let now = self.now;
        let Some(stall) = &mut self.servers[node_index(id)].stall else { return };
        let Some(pace) = stall.pace.as_mut().filter(|pace| pace.slow_phase == slow_phase) else { return };
        let Some(event) = stall.inbox.pop_front_if(|_| !stall.is_paused) else {
            pace.is_busy = false;
            return;
        };
        let done = pace.begin_step(now);
        self.queue.push(done, Event::StepDone(id, slow_phase));
        let is_queued = self.requeue(event);
        if let Some(pace) = self.servers[node_index(id)].stall.as_mut().and_then(|stall| stall.pace.as_mut())
        {
            pace.takes_next = is_queued;
        }
    }

    /// Queues an event that was held, unless it is a timer that was reset or cancelled meanwhile.
    fn requeue(&mut self, event: Event) -> bool {
        if let Event::Timer(id, timer) = event {
            let alarm = self.servers[node_index(id)].timers.alarm(timer);
            return alarm.is_some_and(|alarm| alarm.release(self.now, &mut self.queue, || event));
        }
        self.queue.push(self.now, event);
        true
    }
}

impl Pace {
    /// Returns the end time of a step that begins now.
    fn begin_step(&mut self, now: Time) -> Time {
        self.steps += 1;
        Time(now.0 + self.step_duration.at(self.key.bits(self.steps)).max(1))
    }
}
