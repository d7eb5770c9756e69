//! Gives each generator of asynchronous runs its own stream of random numbers, so that the runs of one seed
//! are independent of each other.
use crate::{Draws, Site};

/// The generator that a stream is for.
#[derive(Clone, Copy)]
pub(super) enum Purpose {
    /// The moves of a random walk.
    Walk,
    /// The kinds of move that a walk prefers, such as restarts or partitions.
    WalkStyle,
    /// A run in which replies to old requests arrive late.
    LateReplies,
    /// A run in which a disk that was replaced boots again.
    OldDisk,
    /// The search that continues walks from rare states.
    GuidedSearch,
    /// A run in which rival nodes compete for the same voters.
    Race,
}

impl Purpose {
    /// Returns the stream of this generator for a seed.
    pub(super) fn draws(self, seed: u64) -> Draws {
        /// `Site::Strike` also has the streams of fault injection in timed runs, keyed by their source. No
        /// source has this key.
        const UNUSED_FAULT_SOURCE: u64 = u64::MAX;
        // Changing a number would change the run of every seed. `WalkStyle` can share its number, because it
        // is called with another seed.
        let stream = match self {
            Purpose::Walk => 0,
            Purpose::LateReplies => 1,
            Purpose::WalkStyle | Purpose::OldDisk => 2,
            Purpose::GuidedSearch => 3,
            Purpose::Race => 4,
        };
        Draws::new(seed, Site::Strike, UNUSED_FAULT_SOURCE, stream)
    }
}
