//! Limits the wall-clock time of shrinking, and reports its progress. The limit affects only how short a
//! counterexample gets.
use std::{
    cell::Cell,
    rc::Rc,
    time::{Duration, Instant},
};

use synod_simulator::shrinking::{Monitoring, Progress};

/// The default time limit for shrinking one counterexample.
pub(crate) const DEFAULT_TIME_LIMIT: Duration = Duration::from_secs(60);

/// The time between two reports of progress.
const REPORTS_EVERY: Duration = Duration::from_secs(3);

/// A time limit for all shrinking on this thread, until this value is dropped.
pub struct Limit {
    time_limit: Duration,
    is_reached: Rc<Cell<bool>>,
    _monitoring: Monitoring,
}

impl Limit {
    /// Sets the limit. The clock starts when the violation has been reproduced, which may take a whole guided
    /// search. `report` gets a line of progress every few seconds.
    pub fn start(time_limit: Duration, report: fn(&str)) -> Limit {
        let is_reached = Rc::new(Cell::new(false));
        let mut began = None;
        let mut reported = Duration::ZERO;
        let reached = is_reached.clone();

        // The shrinker reports its progress to this closure, and stops when it returns `false`.
        let monitoring = Monitoring::start(move |Progress { tries, length }| {
            let spent = began.get_or_insert_with(Instant::now).elapsed();
            if spent >= reported + REPORTS_EVERY {
                reported = spent;
                let spent = spent.as_secs();
                let time_limit = time_limit.as_secs();
                report(&format!(
                    "  shrinking: length {length} after {tries} tries, {spent} s of at most {time_limit} s"
                ));
            }
            reached.set(spent >= time_limit);
            !reached.get()
        });
        Limit { time_limit, is_reached, _monitoring: monitoring }
    }

    /// Returns a line for the report if shrinking reached the limit. `setting` names the option that raises
    /// it.
    pub fn note(&self, setting: &str) -> Option<String> {
        let max = self.time_limit;
        self.is_reached.get().then(|| {
            format!("  shrinking stopped at its limit of {max:?}: a shorter run may exist, and {setting} sets the limit")
        })
    }
}
