//! The milestone that is being tested. It decides the workload, the faults and the settings.
use std::sync::atomic::{AtomicUsize, Ordering};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Milestone {
    Elections,
    Replication,
    Persistence,
    Snapshots,
    Store,
}

/// The members of `Simulated` have no `self`, and a type for each milestone would compile the simulator five
/// times. A process tests one part at a time, so one variable is enough. `cargo synod` leaves it at the last
/// milestone.
static CURRENT: AtomicUsize = AtomicUsize::new(Milestone::Store as usize);

impl Milestone {
    pub(crate) fn begin(self) {
        CURRENT.store(self as usize, Ordering::Relaxed);
    }

    pub(crate) fn current() -> Milestone {
        use Milestone::*;
        [Elections, Replication, Persistence, Snapshots, Store][CURRENT.load(Ordering::Relaxed)]
    }

    /// Returns whether the current milestone is this one or a later one.
    pub(crate) fn is_reached(self) -> bool {
        Milestone::current() >= self
    }
}
