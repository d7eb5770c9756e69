//! Resource limits of a check.
use std::time::{Duration, Instant};

use crate::Why;

/// Bounds on a check. Beyond one of them the verdict is [`Unknown`](crate::Verdict::Unknown).
///
/// Without bounds a check always decides; in the worst case (many operations open at once, few values) it
/// needs time and memory exponential in the number of open operations.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// The maximum number of model steps, over all objects. The same limit gives the same verdict on every
    /// machine.
    pub steps: Option<u64>,
    /// The maximum estimated memory of the search, in bytes.
    pub memory: Option<usize>,
    /// The time limit of the check, including the shrinking of a counterexample, which stops early at the
    /// limit. This is the only bound that makes the verdict depend on the machine.
    pub timeout: Option<Duration>,
    /// Whether to shrink a violation to a few operations, and explain it in a sentence (default: true).
    /// Otherwise the counterexample is the one that the check found.
    pub explain: bool,
    /// When the timeout began to run; `None` until a check starts it.
    since: Option<Instant>,
    /// The bytes that the caller holds, which count towards `memory`.
    held: usize,
}

impl Default for Options {
    fn default() -> Self {
        Options { steps: None, memory: None, timeout: None, explain: true, since: None, held: 0 }
    }
}

impl Options {
    /// Bounds the steps of the model.
    pub fn steps(mut self, steps: u64) -> Self {
        self.steps = Some(steps);
        self
    }

    /// Bounds the memory, in bytes. The heap of your own model's states counts only if you implement
    /// [`Model::heap_bytes`](crate::Model::heap_bytes).
    pub fn memory(mut self, bytes: usize) -> Self {
        self.memory = Some(bytes);
        self
    }

    /// Counts these bytes, such as those of the history, towards the memory bound.
    #[doc(hidden)]
    pub fn holding(mut self, bytes: usize) -> Self {
        self.held = bytes;
        self
    }

    /// Sets whether a violation is explained.
    pub fn explain(mut self, explain: bool) -> Self {
        self.explain = explain;
        self
    }

    /// Returns the same bounds with the time that is left since a moment, for several checks that share one
    /// timeout.
    ///
    /// ```
    /// # use synod_linearizability_core as synod_linearizability;
    /// use std::time::{Duration, Instant};
    /// use synod_linearizability::Options;
    ///
    /// let (options, since) = (Options::default().timeout(Duration::from_secs(10)), Instant::now());
    /// // Run the first check here. The second gets the remaining time.
    /// assert!(options.left_since(since).timeout <= options.timeout);
    /// ```
    pub fn left_since(&self, since: Instant) -> Self {
        let timeout = self.timeout.map(|timeout| timeout.saturating_sub(since.elapsed()));
        Options { timeout, since: None, ..self.clone() }
    }

    /// Starts the clock, unless it runs already. All checks that are given the result, or a clone of it,
    /// share one timeout.
    pub fn started(&self) -> Self {
        let mut options = self.clone();
        if options.since.is_none() && options.timeout.is_some() {
            options.since = Some(Instant::now());
        }
        options
    }

    /// Returns the memory or time bound that work holding `bytes` has reached, if any. Every part of a check
    /// calls this.
    ///
    /// The last twentieth of the time is reserved for freeing the memory and writing the verdict.
    #[doc(hidden)]
    pub fn exceeded(&self, bytes: usize) -> Option<Why> {
        let time = || self.timeout.filter(|&limit| self.elapsed() >= limit - limit / 20).map(Why::Time);
        self.memory.filter(|&limit| bytes > limit.saturating_sub(self.held)).map(Why::Memory).or_else(time)
    }

    /// Returns whether there is time to begin more work.
    pub fn has_time(&self) -> bool {
        self.exceeded(0).is_none()
    }

    /// Returns the bounds for writing the verdict, which may use half of the time that `exceeded` reserves.
    pub(crate) fn with_reserve(&self) -> Self {
        Options { timeout: self.timeout.map(|limit| limit.saturating_add(limit / 40)), ..self.clone() }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Bounds the time.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }
}
