//! The verdict of a model check on each property.
use synod_protocol::verdicts::{Verdict, Verdicts};

use super::Exploration;

/// [`Exploration::bounds`] ends with a clause that begins like this for each property that the search could not check.
const CLAUSE: &str = "; not checked: ";

/// Separates the name of the property from the reason in such a clause.
const BECAUSE: &str = ", because ";

impl Exploration {
    /// Moves a property from those that were checked to the bounds of the result.
    pub(super) fn exempt(&mut self, property: &str, reason: &str) {
        self.always.retain(|name| *name != property);
        self.bounds += &format!("{CLAUSE}{property}{BECAUSE}{reason}");
    }

    /// Returns the verdict on each property of the scope.
    pub fn verdicts(&self) -> Verdicts {
        let violation = self.found.as_ref().map(|found| &found.counterexample.violation);
        let early = match violation {
            Some(violation) => Some(format!("the search ended when {} was violated", violation.property)),
            None => (!self.is_exhausted).then(|| "the search did not visit every state".to_owned()),
        };
        let mut verdicts = Verdicts::default();
        self.always.iter().for_each(|name| verdicts.set(name, Verdict::unless(early.clone())));
        for (property, reason) in self.bounds.split(CLAUSE).skip(1).filter_map(|it| it.split_once(BECAUSE)) {
            verdicts.set(property, Verdict::NotChecked(reason.to_owned()));
        }
        violation.into_iter().for_each(|violation| verdicts.violate(violation));
        verdicts
    }
}
