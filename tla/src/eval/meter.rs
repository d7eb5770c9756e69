//! The resource limits of a search, and its progress line. All threads share a `Budget`, and each counts its
//! work in a `Meter`.
//!
//! Work is a count of evaluation steps, which on one thread is the same in each run. The clock decides only
//! when a line is due, and when the time limit is reached.
use std::{
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

use super::machine::{EvalResult, Stop};
use crate::module::Progress;

/// The limits and the clock are polled after this much work.
const WORK_PER_POLL: u64 = 10_000;
const MAX_PROGRESS_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub(crate) struct Limits {
    pub(crate) memory: usize,
    pub(crate) states: usize,
    pub(crate) work: u64,
    pub(crate) time: Duration,
    pub(crate) threads: usize,
    /// The delay before the first progress line, the callback, and the model's name.
    pub(crate) progress: Option<(Duration, Progress, String)>,
}

impl Limits {
    /// Limits only the memory, and uses one thread.
    pub(crate) fn of_memory(memory: usize) -> Limits {
        Limits { memory, states: usize::MAX, work: u64::MAX, time: Duration::MAX, threads: 1, progress: None }
    }
}

/// The resource that ran out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Limit {
    /// The states or the values do not fit into memory.
    Memory,
    /// All states are known and safe, and the check of liveness does not fit.
    LivenessMemory,
    /// There are too many states.
    States,
    /// The evaluation takes too many steps.
    Work,
    /// The time is over.
    Time,
    /// A number is too large for TLC.
    Integers,
    /// A trace leaves too many states of the spec possible.
    Matches,
}

impl Limit {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Limit::Memory => "memory",
            Limit::LivenessMemory => "memory for liveness",
            Limit::States => "states",
            Limit::Work => "work",
            Limit::Time => "time",
            Limit::Integers => "its numbers have 32 bits, and the trace has a larger one",
            Limit::Matches => "the trace matches over 100 states per action; validate fewer steps",
        }
    }
}

/// The limits of a search and its progress, which all its threads share.
pub(crate) struct Budget {
    pub(crate) limits: Limits,
    /// The bytes of the states so far.
    pub(crate) used_bytes: AtomicUsize,
    /// Whether a result may have depended on the order of model values, which can break a `SYMMETRY`.
    pub(crate) has_used_order: AtomicBool,
    began: Instant,
    status: Mutex<Status>,
}

struct Status {
    next_line: Duration,
    states: usize,
    /// The number of states whose successors are still to come. `None`: liveness is being checked.
    unexplored: Option<usize>,
}

impl Budget {
    pub(crate) fn new(limits: Limits) -> Arc<Budget> {
        let next_line = limits.progress.as_ref().map_or(Duration::MAX, |(after, ..)| *after);
        let status = Mutex::new(Status { next_line, states: 0, unexplored: Some(0) });
        Arc::new(Budget {
            limits,
            used_bytes: AtomicUsize::new(0),
            has_used_order: false.into(),
            began: Instant::now(),
            status,
        })
    }

    pub(crate) fn set_progress(&self, states: usize, unexplored: Option<usize>) {
        let mut status = self.status.lock().unwrap_or_else(PoisonError::into_inner);
        status.states = states;
        status.unexplored = unexplored;
    }

    /// Fails unless these bytes fit beside the states.
    pub(crate) fn fits(&self, bytes: usize) -> EvalResult<()> {
        let is_full = self.used_bytes.load(Relaxed).saturating_add(bytes) > self.limits.memory;
        if is_full { Err(Stop::Limit(Limit::Memory).into()) } else { Ok(()) }
    }

    fn report_progress(&self, time: Duration) {
        let Some((_, on_progress, cfg)) = &self.limits.progress else { return };
        let mut status = self.status.lock().unwrap_or_else(PoisonError::into_inner);
        if time >= status.next_line {
            status.next_line = time + time.min(MAX_PROGRESS_INTERVAL);
            let rest =
                status.unexplored.map_or("checking liveness".into(), |it| format!("{it} still to explore"));
            on_progress(&format!(
                "{cfg}: {} distinct states after {} s, {rest}",
                status.states,
                time.as_secs()
            ));
        }
    }
}

/// Counts the work of one thread.
pub(crate) struct Meter {
    pub(crate) budget: Arc<Budget>,
    /// One unit is about the time that it takes to bind a name.
    pub(crate) work: u64,
    next_poll: u64,
}

impl Meter {
    pub(super) fn new(budget: Arc<Budget>) -> Meter {
        Meter { budget, work: 0, next_poll: 0 }
    }

    #[inline(always)]
    pub(crate) fn spend(&mut self, work: usize) -> EvalResult<()> {
        self.work += work as u64;
        if self.work < self.next_poll { Ok(()) } else { self.poll() }
    }

    #[cold]
    fn poll(&mut self) -> EvalResult<()> {
        self.next_poll = self.work + WORK_PER_POLL;
        let time = self.budget.began.elapsed();
        self.budget.report_progress(time);
        if time > self.budget.limits.time {
            return Err(Stop::Limit(Limit::Time).into());
        }
        if self.work > self.budget.limits.work { Err(Stop::Limit(Limit::Work).into()) } else { Ok(()) }
    }
}
