//! Keeps a copy that was read from a file from reusing the IDs of updates.
//!
//! A file may be a backup, and its replica may have made more updates since. Continuing under that ID would
//! give their dots to new updates, and one of each pair would be lost. Most types cannot notice that
//! afterwards, so the update is refused. This memory is no part of the state: it is never saved or compared.
use alloc::collections::BTreeSet;
use core::{
    fmt,
    hash::{Hash, Hasher},
};

use crate::{CrdtError, Lattice, ProcessId, VersionVector};

/// The IDs under which a value must not make updates.
#[derive(Clone, Default)]
pub struct Loaded {
    /// The replicas whose latest updates came from a file or a message, and were not made in this value.
    authors: BTreeSet<ProcessId>,
    is_loaded: bool,
}

impl Loaded {
    /// Marks a value that was just deserialized, and has updates of these replicas.
    pub(crate) fn with(authors: impl Iterator<Item = ProcessId>) -> Loaded {
        Loaded { authors: authors.collect(), is_loaded: true }
    }

    pub(crate) fn of(latest: &VersionVector) -> Loaded {
        Loaded::with(latest.iter().map(|(author, _)| author))
    }

    /// Takes over the authors of which `other` brings later updates, since a program may also load a file by
    /// joining it.
    pub(crate) fn join(&mut self, other: &Loaded, is_ahead: impl Fn(ProcessId) -> bool) {
        for &author in &other.authors {
            if is_ahead(author) {
                self.authors.insert(author);
            }
        }
    }

    /// Tells each field of a struct the authors of all, since an ID may so far have updated only another.
    pub(crate) fn share_within(document: &mut impl Lattice) {
        let mut all = BTreeSet::new();
        document.visit_loaded(&mut |field| all.append(&mut field.authors));
        document.visit_loaded(&mut |field| *field = Loaded::with(all.iter().copied()));
    }

    pub(crate) fn resume(&mut self, replica: ProcessId) {
        self.authors.remove(&replica);
        self.is_loaded = false;
    }

    pub(crate) fn check(&self, replica: ProcessId) -> Result<(), CrdtError> {
        // A small ID was not drawn at this start, so it may have made its first update after the backup.
        let is_chosen = replica.0 <= u32::MAX.into();
        if self.is_loaded && is_chosen || self.authors.contains(&replica) {
            return Err(CrdtError::Restored { replica });
        }
        Ok(())
    }
}

impl PartialEq for Loaded {
    fn eq(&self, _: &Loaded) -> bool {
        true
    }
}

impl Eq for Loaded {}

impl Hash for Loaded {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// Equal states print the same.
impl fmt::Debug for Loaded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("_")
    }
}
