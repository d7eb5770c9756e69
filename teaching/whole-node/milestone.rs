//! The milestone that is being tested. It decides the workload, the faults and the settings.
use std::sync::{PoisonError, RwLock};

/// Each milestone adds something to the tests of the one before. A handout has its own names for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Milestone {
    /// The servers elect a leader, or choose one value. The grader answers the clients.
    First,
    /// The servers answer calls that do no harm if they are executed twice.
    Log,
    Crashes,
    Snapshots,
    /// Clients use all commands.
    Store,
}

/// The members of `Simulated` have no `self`, and a type for each milestone would compile the simulator five
/// times. A process tests one part at a time, so one variable is enough. `cargo synod` leaves it at `None`.
static TESTED: RwLock<Option<Milestone>> = RwLock::new(None);

impl Milestone {
    pub(crate) fn begin(self) {
        *TESTED.write().unwrap_or_else(PoisonError::into_inner) = Some(self);
    }

    /// Returns the milestone of the part that is running, if one is.
    pub(crate) fn tested() -> Option<Milestone> {
        *TESTED.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn current() -> Milestone {
        Milestone::tested().unwrap_or(Milestone::Store)
    }

    /// Returns whether the current milestone is this one or a later one.
    pub(crate) fn is_reached(self) -> bool {
        Milestone::current() >= self
    }
}
