//! The liveness phase of a timed run: once enough nodes are healthy, a client that keeps retrying a call must
//! get an answer to it.
//!
//! The phase is over when the configured number of new calls have succeeded and no call is open. If that
//! takes longer than the deadline, the cluster may only be overloaded, so the run goes into overtime: the
//! load stops, and clients retry rarely. A cluster is stuck only if it makes no progress even then.
//!
//! The phase follows `Phase::Safety`, in which faults are injected. After a success, clients stop, and the
//! healed nodes must finish their pending work (`Settling`). A run may then heal all nodes, and require that
//! they reach agreement (`Converging`).
use std::time::Duration;

use synod_protocol::{NodeId, Time};

use crate::engine::{Engine, Event};
use crate::outcome::Liveness;
use crate::phase::Phase;

/// The progress that an algorithm promises once enough nodes are healthy. With each variant, some new calls
/// must succeed.
///
/// For timed runs, the setting `liveness.promise` overrides what the algorithm declares.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum LivenessPromise {
    /// A client that keeps retrying a call gets an answer to that call, without help from further calls. A
    /// refusal is an answer.
    #[default]
    EveryCall,
    /// A call may be tied to one node, and wait for it. So every call must be answered only if all nodes are
    /// healthy.
    Sticky,
    /// A call may stay unanswered, for example because it waits for another client to release a lock. Its
    /// client gives it up.
    SomeCalls,
    /// Like `SomeCalls`, but an overload is a violation too: the new calls must succeed by the deadline,
    /// while the load goes on.
    UnderLoad,
}

impl LivenessPromise {
    pub(crate) const SYNTAX: &str = "every-call, sticky, some-calls, under-load or default";

    pub(crate) fn name(self) -> &'static str {
        match self {
            LivenessPromise::EveryCall => "every-call",
            LivenessPromise::Sticky => "sticky",
            LivenessPromise::SomeCalls => "some-calls",
            LivenessPromise::UnderLoad => "under-load",
        }
    }

    pub(crate) fn parse(text: &str) -> Option<LivenessPromise> {
        use LivenessPromise::{EveryCall, SomeCalls, Sticky, UnderLoad};
        [EveryCall, Sticky, SomeCalls, UnderLoad].into_iter().find(|promise| promise.name() == text)
    }

    /// Returns whether each single call must be answered.
    pub(crate) fn covers_every_call(self, all_are_healthy: bool) -> bool {
        self == LivenessPromise::EveryCall || (self == LivenessPromise::Sticky && all_are_healthy)
    }
}

/// Returns for how long a cluster that has missed this deadline may make no progress before it counts as
/// stuck. A backlog takes far longer to drain than to build up, so that is ten times the deadline, and at
/// least 200 s.
pub(crate) fn default_overtime(deadline: Duration) -> Duration {
    deadline.max(Duration::from_secs(20)).saturating_mul(10)
}

/// The state of the liveness phase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Progress {
    /// The healthy nodes that must serve the clients. The result of the phase calls them its `core`.
    pub(crate) healed: Vec<NodeId>,
    healed_at: Time,
    /// Whether clients retry their calls for ever instead of giving up.
    pub(crate) awaits_every_call: bool,
    /// How many of the calls made since the heal have succeeded.
    succeeded: u64,
    first_success: Option<Time>,
    /// For how long the cluster may make no progress after the deadline.
    overtime: Duration,
    /// In overtime, the time at which the cluster counts as stuck. Progress postpones it.
    stuck_at: Option<Time>,
    /// How many calls were made in overtime. The clients take turns, because a workload may give them
    /// different roles.
    probes: u32,
}

/// Overtime is divided into this many ticks. At most one new call begins in each.
const TICKS: u32 = 200;

/// The shortest time between two ticks, or between two attempts of a client in overtime.
const MIN_PAUSE: Duration = Duration::from_millis(1);

impl Engine<'_> {
    /// Starts the phase, and schedules its deadline. The run's settings may override the
    /// promise and the overtime.
    pub(crate) fn begin_liveness(&mut self, healed: Vec<NodeId>) {
        self.promise = self.config.liveness.promise.unwrap_or(self.promise);
        self.phase = Phase::Liveness(Progress {
            awaits_every_call: self.promise.covers_every_call(healed.len() == self.servers.len()),
            healed,
            healed_at: self.now,
            succeeded: 0,
            first_success: None,
            overtime: self
                .config
                .liveness
                .overtime
                .unwrap_or_else(|| default_overtime(self.config.liveness.within)),
            stuck_at: None,
            probes: 0,
        });
        self.queue.push(self.now.after(self.config.liveness.within), Event::LivenessDeadline);
    }

    /// Returns whether clients have stopped starting new calls. Further calls could mask a lost message that
    /// no node retransmits, or keep an overload going.
    pub(crate) fn has_load_stopped(&self) -> bool {
        match &self.phase {
            Phase::Safety => false,
            Phase::Liveness(progress) => {
                progress.stuck_at.is_some() || progress.succeeded >= self.config.liveness.operations
            }
            Phase::Settling { .. } | Phase::Converging { .. } | Phase::Over => true,
        }
    }

    /// Returns how long a client waits for an answer in overtime, or `None` outside it. That is 5 s by
    /// default, and less in a large cluster, so that the client can try each healed node four times.
    pub(crate) fn overtime_timeout(&self) -> Option<Duration> {
        let Phase::Liveness(Progress { healed, overtime, stuck_at: Some(_), .. }) = &self.phase else {
            return None;
        };
        let attempts = 4 * healed.len().max(10) as u32;
        Some((*overtime / attempts).max(MIN_PAUSE))
    }

    /// Counts the answer to a call that was made at the time `called`, and ends the phase if nothing more is
    /// required.
    pub(crate) fn count_answer(&mut self, called: Time, is_success: bool) {
        let Phase::Liveness(progress) = &mut self.phase else { return };
        if is_success && called >= progress.healed_at {
            progress.succeeded += 1;
            progress.first_success.get_or_insert(self.now);
        }

        // A refusal of a call made in overtime is no progress, or a cluster that refuses everything would run
        // for ever.
        if let Some(stuck_at) = &mut progress.stuck_at
            && (is_success || progress.probes == 0)
        {
            *stuck_at = self.now.after(progress.overtime);
        }

        let required_successes = self.config.liveness.operations;
        let client_count = self.config.clients;
        if progress.succeeded < required_successes
            || (progress.awaits_every_call && self.clients.any_waits(client_count))
        {
            return;
        }

        let healed = std::mem::take(&mut progress.healed);
        self.liveness = Liveness::Live {
            core: healed.clone(),
            first_commit_after: progress.first_success.unwrap_or(self.now) - progress.healed_at,
            all_after: self.now - progress.healed_at,
        };
        self.begin_settling(healed);
    }

    /// Handles the deadline of the phase, and then each tick of its overtime.
    pub(crate) fn liveness_deadline(&mut self) {
        let Phase::Liveness(progress) = &mut self.phase else { return };
        let overtime = match self.promise {
            LivenessPromise::UnderLoad => Duration::ZERO,
            _ => progress.overtime,
        };

        let is_first_tick = progress.stuck_at.is_none();
        // The first tick sets `stuck_at`, and `count_answer` postpones it whenever the cluster makes
        // progress.
        if self.now >= *progress.stuck_at.get_or_insert(self.now.after(overtime)) {
            self.liveness = Liveness::Stuck {
                core: std::mem::take(&mut progress.healed),
                succeeded: progress.succeeded,
                wanted: self.config.liveness.operations,
                within: self.now - progress.healed_at,
            };
            self.phase = Phase::Over;
            return;
        }

        if is_first_tick {
            self.time_out_open_calls();
        } else if !self.clients.any_waits(self.config.clients) {
            // Every call has ended, but too few have succeeded. One call at a time shows whether the cluster
            // can serve at all.
            let client = progress.probes % self.config.clients;
            progress.probes += 1;
            self.begin_call(client);
        }
        self.queue.push(self.now.after((overtime / TICKS).max(MIN_PAUSE)), Event::LivenessDeadline);
    }
}
