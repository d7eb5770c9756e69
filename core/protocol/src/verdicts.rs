//! The verdict on each property of a run: it holds, it is violated, or it was not checked.
use alloc::{borrow::ToOwned, string::String, vec::Vec};

use serde::{Serialize, Serializer};

use crate::Violation;

/// The result of checking one property.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    /// The property was checked to the end, and nothing violates it.
    Holds,
    /// The property is violated, as the sentence explains.
    Violated(String),
    /// The property was not checked, or not to the end, for this reason.
    NotChecked(String),
}

impl Verdict {
    /// Returns [`NotChecked`](Verdict::NotChecked) if there is a reason for it, and otherwise
    /// [`Holds`](Verdict::Holds).
    pub fn holds_unless_unchecked(reason: Option<impl Into<String>>) -> Verdict {
        reason.map_or(Verdict::Holds, |reason| Verdict::NotChecked(reason.into()))
    }
}

/// The verdicts on all properties, in the order in which reports list them.
///
/// ```
/// use synod_protocol::verdicts::{Verdict, Verdicts};
///
/// let mut verdicts = Verdicts::default();
/// verdicts.set("Agreement", Verdict::Holds);
/// verdicts.set("Fresh Reads", Verdict::NotChecked("no client has read".into()));
/// assert_eq!(verdicts.holding(), ["Agreement"]);
/// assert_eq!(verdicts.not_checked(), [("Fresh Reads".to_owned(), "no client has read")]);
/// ```
///
/// In JSON, this is a list of objects with the keys `property`, `verdict` (`holds`, `violated` or
/// `not-checked`) and, unless the property holds, `reason`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdicts(Vec<(String, Verdict)>);

impl Verdicts {
    /// Adds a verdict, or replaces the one that the property has.
    pub fn set(&mut self, property: &str, verdict: Verdict) {
        match self.0.iter_mut().find(|(name, _)| name == property) {
            Some((_, old)) => *old = verdict,
            None => self.0.push((property.to_owned(), verdict)),
        }
    }

    /// Sets the verdict on the property that this violation names.
    pub fn violate(&mut self, violation: &Violation) {
        self.set(&violation.property, Verdict::Violated(violation.message().to_owned()));
    }

    /// Returns the verdict on a property, if it has one.
    pub fn get(&self, property: &str) -> Option<&Verdict> {
        self.iter().find(|(name, _)| *name == property).map(|(_, verdict)| verdict)
    }

    /// Returns each property with its verdict.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Verdict)> {
        self.0.iter().map(|(name, verdict)| (name.as_str(), verdict))
    }

    /// Returns the verdicts on the properties for which `keep` is true.
    #[must_use]
    pub fn only(&self, keep: &dyn Fn(&str) -> bool) -> Verdicts {
        Verdicts(self.0.iter().filter(|(name, _)| keep(name)).cloned().collect())
    }

    /// Returns the names of the properties that hold.
    pub fn holding(&self) -> Vec<&str> {
        self.iter().filter(|(_, verdict)| **verdict == Verdict::Holds).map(|(name, _)| name).collect()
    }

    /// Groups the properties that were not checked by their reason. Each entry has their names, separated by
    /// commas, and the reason.
    pub fn not_checked(&self) -> Vec<(String, &str)> {
        let mut groups: Vec<(String, &str)> = Vec::new();
        for (name, verdict) in self.iter() {
            let Verdict::NotChecked(reason) = verdict else { continue };
            match groups.iter_mut().find(|(_, known)| known == reason) {
                Some((names, _)) => names.extend([", ", name]),
                None => groups.push((name.to_owned(), reason)),
            }
        }
        groups
    }
}

impl Serialize for Verdicts {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct Entry<'a> {
            property: &'a str,
            verdict: &'static str,
            #[serde(skip_serializing_if = "Option::is_none")]
            reason: Option<&'a String>,
        }

        serializer.collect_seq(self.iter().map(|(property, verdict)| {
            let (verdict, reason) = match verdict {
                Verdict::Holds => ("holds", None),
                Verdict::Violated(message) => ("violated", Some(message)),
                Verdict::NotChecked(reason) => ("not-checked", Some(reason)),
            };
            Entry { property, verdict, reason }
        }))
    }
}

impl Verdict {}
