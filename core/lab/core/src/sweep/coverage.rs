//! Counts in how many seeds of a sweep each property was checked.
use serde::{Deserialize, Serialize};
use synod_protocol::verdicts::{Verdict, Verdicts};

/// The verdicts of all seeds on each property, ordered by name. Only the timed run of a seed counts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Coverage(Vec<Checked>);

/// The verdicts of all seeds on one property. A seed whose settings do not promise the property is in none of
/// the counts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Checked {
    /// The name of the property.
    pub property: String,
    /// The number of seeds in which it holds.
    pub holds: u64,
    /// The number of seeds that violate it.
    pub violated: u64,
    /// The number of seeds that did not check it to the end.
    pub not_checked: u64,
    /// The first of these seeds, and its reason.
    pub first_not_checked: Option<(u64, String)>,
}

impl Checked {
    /// Returns the number of seeds that have checked the property.
    pub fn seeds(&self) -> u64 {
        self.holds + self.violated
    }

    /// Says why the property was not checked in all seeds.
    pub fn reason(&self) -> String {
        match &self.first_not_checked {
            Some((seed, reason)) => format!("in seed {seed}, {reason}"),
            None => "the settings of the other seeds do not promise it".to_owned(),
        }
    }
}

impl Coverage {
    /// Returns the counts of each property.
    pub fn iter(&self) -> impl Iterator<Item = &Checked> {
        self.0.iter()
    }

    /// Adds the verdicts of one seed.
    pub fn add(&mut self, seed: u64, verdicts: &Verdicts) {
        for (property, verdict) in verdicts.iter() {
            let checked = self.entry(property);
            match verdict {
                Verdict::Holds => checked.holds += 1,
                Verdict::NotChecked(reason) => {
                    checked.not_checked += 1;
                    checked.first_not_checked.get_or_insert_with(|| (seed, reason.clone()));
                }
                _ => checked.violated += 1,
            }
        }
    }

    /// Adds the counts of another part of the same sweep.
    pub fn merge(&mut self, other: &Coverage) {
        for part in other.iter() {
            let checked = self.entry(&part.property);
            checked.holds = checked.holds.saturating_add(part.holds);
            checked.violated = checked.violated.saturating_add(part.violated);
            checked.not_checked = checked.not_checked.saturating_add(part.not_checked);
            let firsts = checked.first_not_checked.take().into_iter().chain(part.first_not_checked.clone());
            checked.first_not_checked = firsts.min();
        }
    }

    pub(super) fn entry(&mut self, property: &str) -> &mut Checked {
        let index = self.0.iter().position(|checked| *checked.property >= *property).unwrap_or(self.0.len());
        if self.0.get(index).is_none_or(|checked| checked.property != property) {
            self.0.insert(index, Checked { property: property.to_owned(), ..Checked::default() });
        }
        &mut self.0[index]
    }
}
