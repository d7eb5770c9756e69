//! Lets a caller follow shrinking, and stop it. The simulator reads no clock, so a limit in seconds has to
//! come from outside.
use std::cell::RefCell;

/// How far shrinking has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// How many runs were tried.
    pub tries: u64,
    /// The number of actions or deviations of the last run that failed.
    pub length: usize,
}

type Monitor = Box<dyn FnMut(Progress) -> bool>;

thread_local! {
    static MONITOR: RefCell<Option<Monitor>> = const { RefCell::new(None) };
}

/// Follows all shrinking on this thread until it is dropped.
pub struct Monitoring(Option<Monitor>);

impl Monitoring {
    /// Calls `should_continue` after each try. If that returns `false`, shrinking ends with the shortest run
    /// so far, as it does at its step limit. The first call comes after the violation was reproduced, so
    /// `should_continue` cannot change whether there is a counterexample.
    #[must_use]
    pub fn start(should_continue: impl FnMut(Progress) -> bool + 'static) -> Monitoring {
        // The guard keeps the previous monitor, and restores it when it is dropped.
        Monitoring(MONITOR.replace(Some(Box::new(should_continue))))
    }
}

impl Drop for Monitoring {
    fn drop(&mut self) {
        MONITOR.set(self.0.take());
    }
}

/// Reports a try to the monitor of this thread, if there is one, and says whether shrinking may go on.
pub fn report_progress(progress: Progress) -> bool {
    MONITOR
        .with_borrow_mut(|monitor| monitor.as_mut().is_none_or(|should_continue| should_continue(progress)))
}
