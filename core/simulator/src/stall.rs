//! Stalled nodes: those that a fault has paused, or has made slow. Events for such a node wait in the inbox
//! of its [`Stall`], in order.
//!
//! Before the engine delivers an event, it asks `must_queue`, and calls `hold` if so. A paused node handles
//! nothing. A slow node handles one event, and is then busy until its `Event::StepDone`, which moves the next
//! event from the inbox back to the engine's queue.
use std::collections::VecDeque;

use synod_protocol::fault::Fault;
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
    slowdown: Option<Slowdown>,
}

/// How a slow node works: one step at a time, and each takes time.
#[derive(Clone)]
struct Slowdown {
    /// Distinguishes this slowdown from others, whose events may still be queued.
    slowdown_id: u64,
    /// The range of a step's duration. `duration_seed` seeds the draws from it, and `steps` counts them.
    step_duration: DrawRange,
    duration_seed: DrawKey,
    steps: u64,
    /// A step is in progress.
    is_busy: bool,
    /// An event has moved from the inbox to the engine's queue. `must_queue` lets it through, although the
    /// node counts as busy.
    admits_next_event: bool,
}

/// Counters over all nodes, which let the engine skip the checks for stalls while no node is stalled.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stalls {
    /// How many nodes are paused or slow.
    stalled_nodes: usize,
    /// How many slowdowns have begun in this run.
    slowdowns_begun: u64,
    /// How many held events were released in bulk. They all happen at one instant, so the engine adds them to
    /// its limit on the events at one time.
    pub(crate) released: u64,
}

impl Stalls {
    #[inline]
    pub(crate) fn is_any(self) -> bool {
        self.stalled_nodes > 0
    }
}

impl Engine<'_> {
    /// Pauses or slows the node down as its active faults say, or resumes it. A node that is down has nothing
    /// to handle.
    pub(crate) fn update_stall(&mut self, id: NodeId) {
        let is_paused = self.has_fault(id, Fault::Pause);
        let is_slow = self.has_fault(id, Fault::SlowNode);
        if !self.is_up(id) || !is_paused && !is_slow {
            return self.resume(id);
        }

        let server = &mut self.servers[node_index(id)];
        let stall = server.stall.get_or_insert_with(|| {
            self.stalls.stalled_nodes += 1;
            Box::new(Stall { inbox: VecDeque::new(), is_paused, slowdown: None })
        });
        let pause_has_ended = stall.is_paused && !is_paused;
        stall.is_paused = is_paused;
        if !is_slow {
            stall.slowdown = None;
            return;
        }

        let slowdown = stall.slowdown.get_or_insert_with(|| {
            self.stalls.slowdowns_begun += 1;
            let duration_seed = DrawKey::new(self.config.seed, Site::Pace, id.0.into(), server.incarnation);
            let step_duration = DrawRange::new(&self.config.process.slow_step);
            Slowdown {
                slowdown_id: self.stalls.slowdowns_begun,
                step_duration,
                duration_seed,
                steps: 0,
                is_busy: false,
                admits_next_event: false,
            }
        });

        if is_paused {
            // An event that `step_done` has released goes back to the inbox during the pause, so revoke its
            // admission.
            slowdown.admits_next_event = false;
        } else if pause_has_ended && !slowdown.is_busy {
            // The node handles one by one what arrived during the pause.
            slowdown.is_busy = true;
            let slowdown_id = slowdown.slowdown_id;
            self.step_done(id, slowdown_id);
        }
    }

    /// Ends a pause or a slowdown. The node handles its whole backlog at once.
    pub(crate) fn resume(&mut self, id: NodeId) {
        let Some(stall) = self.servers[node_index(id)].stall.take() else { return };
        self.stalls.stalled_nodes -= 1;
        self.stalls.released += stall.inbox.len() as u64;
        for event in stall.inbox {
            self.requeue(event);
        }
    }

    /// Returns whether an event for this node must wait. If the node is slow and idle, it handles the event
    /// and is busy then.
    #[cold]
    pub(crate) fn must_queue(&mut self, id: NodeId) -> bool {
        let Some(stall) = &mut self.servers[node_index(id)].stall else { return false };
        if stall.is_paused {
            return true;
        }
        let Some(slowdown) = &mut stall.slowdown else { return true };

        if std::mem::take(&mut slowdown.admits_next_event) {
            return false;
        }
        // An idle slow node handles the event at once, and is then busy for the duration of a step.
        if !slowdown.is_busy {
            slowdown.is_busy = true;
            let done_at = slowdown.begin_step(self.now);
            self.queue.push(done_at, Event::StepDone(id, slowdown.slowdown_id));
            return false;
        }
        true
    }

    /// Puts the event into the stalled node's inbox.
    #[cold]
    pub(crate) fn hold(&mut self, id: NodeId, event: Event) {
        if let Some(stall) = &mut self.servers[node_index(id)].stall {
            stall.inbox.push_back(event);
        }
    }

    /// Puts a timer's event into the inbox, unless the timer was reset to a later time.
    #[cold]
    pub(crate) fn hold_timer(&mut self, id: NodeId, timer: TimerId) {
        let event = || Event::Timer(id, timer);
        let Some(alarm) = self.servers[node_index(id)].timers.alarm(timer) else { return };
        // The alarm tracks the timer's deadline and its event in the engine's queue. An alarm that is due
        // stays set until the node handles that event, which `requeue` releases.
        let is_due = alarm.hold(self.now, &mut self.queue, event);
        if is_due {
            self.hold(id, event());
        }
    }

    /// A slow node has finished a step, and takes the next event from its inbox unless it is paused.
    pub(crate) fn step_done(&mut self, id: NodeId, slowdown_id: u64) {
        let now = self.now;
        let Some(stall) = &mut self.servers[node_index(id)].stall else { return };
        let Some(slowdown) = stall.slowdown.as_mut().filter(|slowdown| slowdown.slowdown_id == slowdown_id)
        else {
            return;
        };

        let Some(event) = stall.inbox.pop_front_if(|_| !stall.is_paused) else {
            slowdown.is_busy = false;
            return;
        };

        let done_at = slowdown.begin_step(now);
        self.queue.push(done_at, Event::StepDone(id, slowdown_id));
        let is_queued = self.requeue(event);
        if let Some(stall) = &mut self.servers[node_index(id)].stall
            && let Some(slowdown) = &mut stall.slowdown
        {
            slowdown.admits_next_event = is_queued;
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

impl Slowdown {
    /// Returns the end time of a step that begins now.
    fn begin_step(&mut self, now: Time) -> Time {
        self.steps += 1;
        let random_bits = self.duration_seed.bits(self.steps);
        let duration_ns = self.step_duration.at(random_bits).max(1);
        Time(now.0 + duration_ns)
    }
}
