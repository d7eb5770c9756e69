//! The errors of translating a TLA+ module for the built-in model checker.
//!
//! A module is either invalid, so that TLC would reject it too, or it uses a construct that this engine
//! lacks. `SpecError` covers both cases within this crate, and users see the second one as a `Refusal`.
use std::{fmt, sync::Arc};

use crate::TlaError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Location {
    pub(crate) file: Arc<str>,
    pub(crate) line: usize,
}

/// A construct that the built-in engine does not support, and its location. It may also be a mistake, which
/// TLC will report.
///
/// A construct matters only if the model uses it. These are left to TLC:
///
/// - Nested modules, `!` before a label, `Reals`, and modules with Java code.
/// - `\cdot`, building a set of over a million elements, filtering a product of over 100 million, values
///   nested over 2,000 deep, and a recursion over 1,000 deep.
/// - A recursion that passes on a new `LAMBDA` or a variable to assign, or has `ENABLED` and a primed
///   argument.
/// - An action that reaches `ENABLED`, `WF` or `SF` of an instance through an argument or a `LET`.
/// - An `Assert` that fails within a `\A`, a constructor or a recursion.
/// - Over 200 nested expressions (1,000 with definitions expanded), 1,000 operators in a chain, 5,000 items
///   in a list, `CASE`, `EXCEPT`, `UNCHANGED` or quantifier, or 400,000 parts in all.
/// - A `CHOOSE`, fold or `SetToSeq` whose result depends on an uncertain order, as of computed strings or
///   those without a letter.
/// - A comparison that a difference in nested types decides, and liveness if a step changes a value's type.
/// - A specification other than `Init /\ [][Next]_v` with `WF` and `SF`, and a property that is not made of
///   `[]`, `<>`, `~>`, `IF`, quantifiers, `[][A]_v` and fairness.
/// - A cfg with `POSTCONDITION`, `_POSSIBLE`, `_PERIODIC` or `_RL_REWARD`, or one that replaces an operator
///   of a community module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The file with the construct, which need not be the root module.
    pub file: String,
    /// The first line is 1.
    pub line: usize,
    /// The name of the construct, as it appears in the message after "does not support".
    pub construct: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SpecError {
    pub(crate) at: Location,
    /// The error message if `is_invalid`, and otherwise the name of the unsupported construct.
    pub(crate) what: String,
    /// Whether the spec has a mistake. Otherwise it uses a construct that this engine lacks.
    pub(crate) is_invalid: bool,
}

impl Location {
    /// Returns the error for a construct that this engine lacks, and that TLC may accept.
    pub(crate) fn unsupported(&self, construct: impl Into<String>) -> SpecError {
        SpecError { at: self.clone(), what: construct.into(), is_invalid: false }
    }

    /// Creates the error for a mistake at this location, which TLC would reject too.
    pub(crate) fn invalid(&self, sentence: impl Into<String>) -> SpecError {
        SpecError { at: self.clone(), what: sentence.into(), is_invalid: true }
    }
}

impl SpecError {
    pub(crate) fn refusal(&self) -> Refusal {
        let construct = if self.is_invalid { format!("this: {}", self.what) } else { self.what.clone() };
        Refusal { file: self.at.file.to_string(), line: self.at.line, construct }
    }

    /// Converts this to the crate's public error. `no_tlc` says why the fallback to TLC failed, if it was
    /// tried.
    pub(crate) fn error(self, no_tlc: Option<String>) -> TlaError {
        if self.is_invalid {
            TlaError::BadModule { path: format!("{}:{}", self.at.file, self.at.line).into(), why: self.what }
        } else {
            TlaError::Refused { refusal: self.refusal(), no_tlc }
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: the built-in engine does not support {}", self.file, self.line, self.construct)
    }
}

/// Returns the end of a message with the known name that is nearest to a misspelled one, or nothing if none
/// is near.
pub(crate) fn did_you_mean<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let distance = |other: &str| strsim::osa_distance(&name.to_lowercase(), &other.to_lowercase());
    let others = known.into_iter().filter(|other| *other != name);
    let nearest = others
        .map(|other| (distance(other), other))
        .min()
        .filter(|(distance, _)| *distance <= (name.len() / 3).min(2));
    nearest.map_or(String::new(), |(_, other)| format!("; did you mean `{other}`?"))
}
