//! The old name of [`summary`]. The aliases inherit this module's deprecation, which a re-export does not.
use crate::summary;
pub use crate::summary::*;

pub type Line = summary::Line;
pub type Story = summary::RunSummary;
pub type Storyteller<N> = summary::SummaryCollector<N>;
