//! Reports the progress of a long sweep as plain lines, for a file, a pipe or a test. The clock decides only
//! when a line is printed.
use std::{
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use super::{Progress, SearchMonitor, tally::Violated};
use crate::styles::grouped;

/// A short sweep prints nothing. After the first line, the pauses double up to a limit, so that the log of an
/// overnight sweep stays small.
const FIRST_AFTER: Duration = Duration::from_secs(10);
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// Passes the progress of a sweep on, and prints a line about it from time to time.
pub struct ProgressLog<'a> {
    inner: &'a mut dyn Progress,
    log: Arc<Log>,
}

/// The part that the threads of guided searches share.
struct Log {
    seeds: u64,
    done: AtomicU64,
    next_line_at: Mutex<Duration>,
    elapsed: Box<dyn Fn() -> Duration + Send + Sync>,
    print: Box<dyn Fn(&str) + Send + Sync>,
}

impl<'a> ProgressLog<'a> {
    /// Starts the clock for a sweep of this many seeds.
    pub fn new(
        inner: &'a mut dyn Progress,
        seeds: u64,
        print: impl Fn(&str) + Send + Sync + 'static,
    ) -> Self {
        let began = Instant::now();
        let log = Log {
            seeds,
            done: AtomicU64::new(0),
            next_line_at: Mutex::new(FIRST_AFTER),
            elapsed: Box::new(move || began.elapsed()),
            print: Box::new(print),
        };
        ProgressLog { inner, log: Arc::new(log) }
    }
}

impl Progress for ProgressLog<'_> {
    /// Notes that `runs` seeds have finished.
    fn done(&mut self, runs: u64, new_violation: Option<&Violated>) {
        self.inner.done(runs, new_violation);
        self.log.done.store(runs, Ordering::Relaxed);
        self.log.print_if_due(None);
    }

    /// Returns the callback by which a guided search reports its steps during one long seed. Its result says
    /// whether the search may go on.
    fn search_monitor(&self) -> SearchMonitor {
        let (inner, log) = (self.inner.search_monitor(), self.log.clone());
        Arc::new(move |seed, steps| {
            log.print_if_due(Some((seed, steps)));
            inner(seed, steps)
        })
    }
}

impl Log {
    /// Prints a line if the pause is over. `search` has the seed and the steps of a guided search that is
    /// under way.
    fn print_if_due(&self, search: Option<(u64, u64)>) {
        let elapsed = (self.elapsed)();
        let mut next_line_at = self.next_line_at.lock().unwrap_or_else(PoisonError::into_inner);
        if elapsed < *next_line_at {
            return;
        }
        *next_line_at = elapsed + elapsed.min(MAX_PAUSE);

        let done = grouped(self.done.load(Ordering::Relaxed));
        let mut line = format!("{done} of {} seeds after {} s", grouped(self.seeds), elapsed.as_secs());
        if let Some((seed, steps)) = search {
            line += &format!("; seed {seed} has searched {} steps", grouped(steps));
        }
        (self.print)(&line);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn seeds_and_searches_are_reported_with_growing_pauses() {
        let (print, lines) = mpsc::channel();
        let mut inner = ();
        let mut progress =
            ProgressLog::new(&mut inner, 1_000, move |line| print.send(line.to_owned()).unwrap());
        // A second passes between two readings of this clock.
        let seconds = AtomicU64::new(1);
        Arc::get_mut(&mut progress.log).unwrap().elapsed =
            Box::new(move || Duration::from_secs(seconds.fetch_add(1, Ordering::Relaxed)));
        for runs in 1..=50 {
            progress.done(runs, None);
        }
        let monitor = progress.search_monitor();
        assert!((1..=100).all(|steps| monitor(50, steps)));
        insta::assert_snapshot!(Vec::from_iter(lines.try_iter()).join("\n"), @"
        10 of 1,000 seeds after 10 s
        20 of 1,000 seeds after 20 s
        40 of 1,000 seeds after 40 s
        50 of 1,000 seeds after 80 s; seed 50 has searched 30 steps
        50 of 1,000 seeds after 140 s; seed 50 has searched 90 steps
        ");
    }
}
