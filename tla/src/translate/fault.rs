//! Why a module has no translation: it has a mistake, or a construct that the built-in engine does not support.
//!
//! A guard is a run-time check that the translation inserts into an expression, and that raises such an error during the search.
use std::{fmt, path::Path, sync::Arc};

use crate::TlaError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Location {
    pub(crate) file: Arc<str>,
    pub(crate) line: usize,
}

/// A construct that the built-in engine does not support, and its location. It may also be a mistake, which TLC will report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub file: String,
    pub line: usize,
    pub construct: String,
}

#[derive(Clone, Debug)]
pub(crate) struct SpecError {
    pub(crate) at: Location,
    /// A sentence for a mistake, and otherwise the name of a construct.
    pub(crate) what: String,
    pub(crate) is_mistake: bool,
}

impl Location {
    /// Returns whether this is an unchanged line in an edited copy of a spec of this crate. TLC evaluates those lines without an error, so
    /// the cautious refusals do not apply there.
    pub(super) fn is_bundled_line(&self) -> bool {
        crate::spec_dir::is_packed_line(Path::new(&*self.file), self.line)
    }

    pub(crate) fn refuse(&self, construct: impl Into<String>) -> SpecError {
        SpecError { at: self.clone(), what: construct.into(), is_mistake: false }
    }

    /// Reports what TLC rejects too.
    pub(crate) fn mistake(&self, sentence: impl Into<String>) -> SpecError {
        SpecError { at: self.clone(), what: sentence.into(), is_mistake: true }
    }
}

impl SpecError {
    /// Expressions have no place, so a guard passes its refusal as the message of an `Assert`, in hexadecimal to need no quoting.
    pub(super) fn encoded(&self) -> String {
        let SpecError { at, what, is_mistake } = self;
        format!("{}\n{is_mistake}\n{what}\n{}", at.line, at.file)
            .bytes()
            .map(|byte| format!("{byte:02x}"))
            .collect()
    }

    pub(crate) fn decoded(digits: &str) -> Option<SpecError> {
        let bytes =
            (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok());
        let text = String::from_utf8(bytes.collect::<Option<_>>()?).ok()?;
        let mut parts = text.splitn(4, '\n');
        let line = parts.next()?.parse().ok()?;
        let is_mistake = parts.next()?.parse().ok()?;
        let what = parts.next()?.into();
        Some(SpecError { at: Location { file: parts.next()?.into(), line }, what, is_mistake })
    }

    pub(crate) fn refusal(&self) -> Refusal {
        let construct = if self.is_mistake { format!("this: {}", self.what) } else { self.what.clone() };
        Refusal { file: self.at.file.to_string(), line: self.at.line, construct }
    }

    /// `no_tlc` says why TLC could not take over, if it was tried.
    pub(crate) fn error(self, no_tlc: Option<String>) -> TlaError {
        match self.is_mistake {
            true => TlaError::BadModule {
                path: format!("{}:{}", self.at.file, self.at.line).into(),
                why: self.what,
            },
            false => TlaError::Refused { refusal: self.refusal(), no_tlc },
        }
    }
}

impl Refusal {
    /// Finds the refusal of a guard in an error of the crate `tla-checker`.
    pub(crate) fn in_error(error: &str) -> Option<Refusal> {
        Some(SpecError::decoded(error.split_once("Assertion failed: \"")?.1.split('"').next()?)?.refusal())
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: the built-in engine does not support {}", self.file, self.line, self.construct)
    }
}

/// Returns the end of a message with the known name that is nearest to a misspelled one, or nothing if none is near.
pub(crate) fn did_you_mean<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let distance = |other: &str| strsim::osa_distance(&name.to_lowercase(), &other.to_lowercase());
    let others = known.into_iter().filter(|other| *other != name);
    let nearest = others
        .map(|other| (distance(other), other))
        .min()
        .filter(|(distance, _)| *distance <= (name.len() / 3).min(2));
    nearest.map_or(String::new(), |(_, other)| format!("; did you mean `{other}`?"))
}
