//! Attaches a run's verdicts to its [`Tally`] of coverage goals, for backward compatibility.
//!
//! The lab's public function for running one seed, `Subject::seed`, has a return type that cannot change.
//! `Tally` is the only part of that type that can take a new field, so the verdicts travel in its private
//! field `compat`.
use synod_protocol::verdicts::Verdicts;

use crate::Tally;

/// The type of the field `Tally::compat`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StoredVerdicts(Verdicts);

impl Tally {
    #[doc(hidden)]
    pub fn verdicts(&self) -> &Verdicts {
        &self.compat.0
    }

    #[doc(hidden)]
    pub fn verdicts_mut(&mut self) -> &mut Verdicts {
        &mut self.compat.0
    }
}
