//! Stores a run's verdicts on its properties in its [`Tally`], the counts of coverage goals. The lab's released `Subject::seed` returns no
//! other type with room for them.
use synod_protocol::verdicts::Verdicts;

use crate::Tally;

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
