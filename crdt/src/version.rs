//! The version of a document: what a replica tells a peer, so that the peer can send only what it lacks.
//!
//! A removal takes no dot, so two replicas that have seen the same dots may still differ. A version therefore
//! also lists the removed dots. Both sets are stored as runs of consecutive counters.
use alloc::{collections::BTreeMap, format, string::String, vec::Vec};
use core::ops::RangeInclusive;

use serde::{Deserialize, Serialize};
use synod_vector_clock::{Dot, ProcessId, json_safe};

/// A description of what a replica has, with a digest in place of the data. [`Lattice::document_version`] makes one, and
/// [`Lattice::delta_since`] answers it. The default is the version of an empty document.
///
/// A version grows with the number of replica IDs, and with the number of separate runs of removed or missing
/// updates.
///
/// [`Lattice::document_version`]: crate::Lattice::document_version
/// [`Lattice::delta_since`]: crate::Lattice::delta_since
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DocumentVersion {
    pub(crate) seen: Runs,
    /// The seen updates whose data is gone.
    pub(crate) removed: Runs,
    /// The fields of a struct go by their saved names, so that programs with different fields understand
    /// each other.
    fields: BTreeMap<String, DocumentVersion>,
}

impl DocumentVersion {
    pub(crate) const fn new(seen: Runs, removed: Runs) -> DocumentVersion {
        DocumentVersion { seen, removed, fields: BTreeMap::new() }
    }

    /// Returns the version of a state from which nothing can be removed.
    pub(crate) fn of_seen(seen: Runs) -> DocumentVersion {
        DocumentVersion::new(seen, Runs::NONE)
    }

    /// Adds the digest of the data that a state with this outline has. Both go into the name of an empty field,
    /// so that a version keeps its shape in positional formats.
    pub(crate) fn with_digest(mut self, outline: u32, digest: u32) -> DocumentVersion {
        self.fields.insert(format!("#{outline:x}:{digest:x}"), DocumentVersion::default());
        self
    }

    /// Returns the digest of the replica's data, if its state has this outline.
    pub(crate) fn digest_for(&self, outline: u32) -> Option<u32> {
        let prefix = format!("#{outline:x}:");
        let digits = self.fields.keys().find_map(|name| name.strip_prefix(&prefix))?;
        u32::from_str_radix(digits, 16).ok()
    }

    /// Returns the version of a struct with these fields.
    #[doc(hidden)]
    pub fn of_fields(fields: impl IntoIterator<Item = (String, DocumentVersion)>) -> DocumentVersion {
        DocumentVersion { fields: fields.into_iter().collect(), ..DocumentVersion::default() }
    }

    /// Returns the version of a field. A peer that does not know the field has nothing of it.
    #[doc(hidden)]
    pub fn field(&self, name: &str) -> &DocumentVersion {
        static NOTHING: DocumentVersion = DocumentVersion::new(Runs::NONE, Runs::NONE);
        self.fields.get(name).unwrap_or(&NOTHING)
    }
}

/// A set of dots: for each replica, the first and last counter of each run. Both lists ascend.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Runs(#[serde(with = "json_safe")] Vec<(ProcessId, Vec<(u64, u64)>)>);

impl Runs {
    const NONE: Runs = Runs(Vec::new());

    pub(crate) fn new(runs: impl IntoIterator<Item = (ProcessId, RangeInclusive<u64>)>) -> Runs {
        let mut sorted = Vec::from_iter(runs.into_iter().map(|(process, run)| (process, run.into_inner())));
        sorted.sort_unstable();

        let mut all = Runs::NONE;
        for (process, (first, last)) in sorted {
            all.push(process, first, last);
        }
        all
    }

    pub(crate) fn of_dots(dots: impl IntoIterator<Item = Dot>) -> Runs {
        Runs::new(dots.into_iter().map(|dot| (dot.process, dot.counter..=dot.counter)))
    }

    pub(crate) fn contains(&self, dot: Dot) -> bool {
        self.ending_from(dot.process, dot.counter).first().is_some_and(|(first, _)| *first <= dot.counter)
    }

    pub(crate) fn dots(&self) -> impl Iterator<Item = Dot> {
        self.0.iter().flat_map(|(process, runs)| {
            let counters = runs.iter().flat_map(|(first, last)| *first..=*last);
            counters.map(|counter| Dot { process: *process, counter })
        })
    }

    /// Returns the dots that `other` lacks. The time depends on the runs, however many dots they have.
    pub(crate) fn without(&self, other: &Runs) -> Runs {
        let mut rest = Runs::NONE;
        for (process, runs) in &self.0 {
            'runs: for &(mut first, last) in runs {
                let holes = other.ending_from(*process, first).iter().take_while(|(from, _)| *from <= last);
                for &(from, to) in holes {
                    if first < from {
                        rest.push(*process, first, from - 1);
                    }
                    if last <= to {
                        continue 'runs;
                    }
                    first = first.max(to + 1);
                }
                rest.push(*process, first, last);
            }
        }
        rest
    }

    /// Returns the replica's runs that end at this counter or later.
    fn ending_from(&self, process: ProcessId, counter: u64) -> &[(u64, u64)] {
        let Ok(index) = self.0.binary_search_by_key(&process, |(process, _)| *process) else { return &[] };
        let (_, runs) = &self.0[index];
        &runs[runs.partition_point(|(_, last)| *last < counter)..]
    }

    /// Appends a run that begins no earlier than the others, and merges it with one that it touches.
    fn push(&mut self, process: ProcessId, first: u64, last: u64) {
        let Some((_, runs)) = self.0.last_mut().filter(|(latest, _)| *latest == process) else {
            return self.0.push((process, alloc::vec![(first, last)]));
        };
        match runs.last_mut() {
            Some((_, end)) if first <= end.saturating_add(1) => *end = last.max(*end),
            _ => runs.push((first, last)),
        }
    }
}
