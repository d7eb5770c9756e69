//! Counts the work of a search in a way that is the same in each run, and reports progress. The clock decides only when a line is due,
//! and when the time limit, which only mutation testing sets, is reached.
use std::time::{Duration, Instant};

use super::{
    Limits,
    machine::{EvalResult, Stop},
};

/// The limit and the clock are polled after this much work.
const WORK_PER_POLL: u64 = 10_000;
const LONGEST_SILENCE: Duration = Duration::from_secs(60);

pub(super) struct Meter {
    limits: Limits,
    /// One unit is about the time that it takes to bind a name.
    pub(super) work: u64,
    next_poll: u64,
    began: Instant,
    next_line: Duration,
    pub(super) states: usize,
    /// The number of states whose successors are still to come. `None`: liveness is being checked.
    pub(super) open: Option<usize>,
}

impl Meter {
    pub(super) fn new(limits: Limits) -> Meter {
        let next_line = limits.progress.as_ref().map_or(Duration::MAX, |(after, ..)| *after);
        Meter { limits, work: 0, next_poll: 0, began: Instant::now(), next_line, states: 0, open: Some(0) }
    }

    #[inline]
    pub(super) fn spend(&mut self, work: usize) -> EvalResult<()> {
        self.work += work as u64;
        if self.work < self.next_poll { Ok(()) } else { self.poll() }
    }

    #[cold]
    fn poll(&mut self) -> EvalResult<()> {
        self.next_poll = self.work + WORK_PER_POLL;
        let time = self.began.elapsed();
        if let Some((_, on_progress, cfg)) = self.limits.progress.as_ref().filter(|_| time >= self.next_line)
        {
            self.next_line = time + time.min(LONGEST_SILENCE);
            let rest =
                self.open.map_or("checking liveness".into(), |open| format!("{open} still to explore"));
            on_progress(&format!(
                "{cfg}: {} distinct states after {} s, {rest}",
                self.states,
                time.as_secs()
            ));
        }
        if time > self.limits.time {
            return Err(Stop::Limit("time").into());
        }
        if self.work > self.limits.work { Err(Stop::Limit("work").into()) } else { Ok(()) }
    }
}
