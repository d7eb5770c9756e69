//! Files and names with a cached and a durable copy, and the effect of a power failure on them.
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use crate::{Rng, content::Content};

/// A name leads to an index of [`Disk::files`].
type Names = BTreeMap<Arc<str>, usize>;

/// Copies of a disk share the files that neither has changed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    pub(crate) files: Vec<Arc<Content>>,
    pub(crate) names: Names,
    durable_names: Names,
    unsynced_names: Vec<NameChange>,
    /// This limits the total length in bytes of the files that have a name.
    pub(crate) capacity: Option<usize>,
}

/// A creation has only `to`, a removal only `from`, and a rename both.
#[derive(Clone, Debug)]
pub(crate) struct NameChange {
    pub(crate) file: usize,
    pub(crate) from: Option<Arc<str>>,
    pub(crate) to: Option<Arc<str>>,
}

/// The unsynced changes that survive a power failure. A pair has the index of a file, and of its change or
/// sector.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Kept {
    Random,
    All,
    Nothing,
    AllButName(usize),
    OnlyName(usize),
    AllButWrite(usize, usize),
    OnlyWrite(usize, usize),
    AllButSector(usize, usize),
}

impl Disk {
    pub(crate) fn change_name(&mut self, change: NameChange) {
        change.apply(&mut self.names);
        self.unsynced_names.push(change);
    }

    pub(crate) fn sync_names(&mut self) {
        self.unsynced_names.drain(..).for_each(|change| change.apply(&mut self.durable_names));
    }

    pub(crate) fn used(&self) -> usize {
        self.names.values().map(|&file| self.files[file].bytes.len()).sum()
    }

    /// Lists the systematic losses. Changes and sectors each have their own limit, so that a large write does
    /// not crowd out a small one.
    pub(crate) fn losses(&self, max: usize, rng: &mut Rng) -> Vec<Kept> {
        let names = 0..self.unsynced_names.len();
        let mut changes = Vec::from_iter(names.flat_map(|it| [Kept::AllButName(it), Kept::OnlyName(it)]));
        let mut sectors = Vec::new();
        let named = self.durable_names.values().chain(self.unsynced_names.iter().map(|change| &change.file));
        for &file in BTreeSet::from_iter(named) {
            let writes = &self.files[file].changes;
            changes.extend(
                (0..writes.len()).flat_map(|it| [Kept::AllButWrite(file, it), Kept::OnlyWrite(file, it)]),
            );
            let dirty = BTreeSet::from_iter(writes.iter().flat_map(|write| write.sectors()));
            sectors.extend(dirty.into_iter().map(|sector| Kept::AllButSector(file, sector)));
        }
        let extremes = if changes.is_empty() || max == 0 { vec![] } else { vec![Kept::All, Kept::Nothing] };
        [extremes, rng.sample(changes, max), rng.sample(sectors, max)].concat()
    }

    /// Drops the unsynced changes that `kept` does not keep, and describes each loss. With `has_garbage`, a
    /// lost append leaves random bytes instead of zeros. Version n of a sector or of a length includes the
    /// first n unsynced changes of its file.
    pub(crate) fn lose_power(&mut self, kept: Kept, has_garbage: bool, rng: &mut Rng) -> Vec<String> {
        let keeps_rest = !matches!(kept, Kept::Nothing | Kept::OnlyName(_) | Kept::OnlyWrite(..));
        let mut lost = Vec::new();
        // One bias for this power failure sets how likely each change of a name is to survive.
        let bias = rng.bias();
        // After a lost rename, the file still holds its old name. A later change that reuses such a name is
        // lost too, or the first file would end up with no name.
        let mut still_held: Vec<Arc<str>> = Vec::new();
        for (index, change) in self.unsynced_names.drain(..).enumerate() {
            let is_kept = match kept {
                Kept::Random => bias.pick(rng, 1) == 1,
                Kept::AllButName(it) | Kept::OnlyName(it) if it == index => !keeps_rest,
                _ => keeps_rest,
            };
            let is_kept = is_kept && change.to.as_ref().is_none_or(|to| !still_held.contains(to));
            match (is_kept, &change.from, &change.to) {
                (true, ..) => change.apply(&mut self.durable_names),
                (_, Some(from), Some(to)) => {
                    still_held.push(from.clone());
                    lost.push(format!("the rename of {from} to {to}"));
                }
                (_, Some(from), _) => lost.push(format!("the removal of {from}")),
                (_, _, to) => lost.extend(to.iter().map(|to| format!("the creation of {to}"))),
            }
        }
        self.names.clone_from(&self.durable_names);
        for (name, &file) in &self.names {
            // A file can lose nothing unless it has unsynced changes, or sectors that a failed sync left only
            // in the cache.
            if self.files[file].changes.is_empty() && self.files[file].unwritten.is_empty() {
                continue;
            }
            let content = Arc::make_mut(&mut self.files[file]);
            let rest = if keeps_rest { content.changes.len() } else { 0 };
            let versions = match kept {
                Kept::Random => content.draw(rng),
                Kept::AllButWrite(it, index) if it == file => content.all_but(index),
                Kept::OnlyWrite(it, index) if it == file => content.only(index),
                _ => content.versions(rest, |it| if kept == Kept::AllButSector(file, it) { 0 } else { rest }),
            };
            let cached = content.tear(versions, has_garbage.then_some(rng));
            let ranges = content.differences(&cached);
            let garbage = if has_garbage { "; garbage where appended" } else { "" };
            if !ranges.is_empty() {
                lost.push(format!("unsynced bytes of {name} ({}{garbage})", ranges.join(", ")));
            }
        }
        lost
    }
}

impl NameChange {
    fn apply(&self, names: &mut Names) {
        if self.from.is_some() {
            // The file may still have an older name if an earlier rename was lost.
            names.retain(|_, file| *file != self.file);
        }
        names.extend(self.to.clone().map(|to| (to, self.file)));
    }
}
