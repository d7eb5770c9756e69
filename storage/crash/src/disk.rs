//! Files and names with a cached and a durable copy, and the effect of a power failure on them.
use std::{collections::BTreeMap, ops::Range, sync::Arc};

use synod_runtime_log::segment::SECTOR;

use crate::Rng;

/// A name leads to an index of [`Disk::files`].
type Names = BTreeMap<Arc<str>, usize>;

/// Copies of a disk share the files that neither has changed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    pub(crate) files: Vec<Arc<Content>>,
    pub(crate) names: Names,
    durable_names: Names,
    unsynced_names: Vec<NameChange>,
}

/// A creation has only `to`, a removal only `from`, and a rename both.
#[derive(Clone, Debug)]
pub(crate) struct NameChange {
    pub(crate) file: usize,
    pub(crate) from: Option<Arc<str>>,
    pub(crate) to: Option<Arc<str>>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Content {
    pub(crate) bytes: Vec<u8>,
    /// The earlier versions of `bytes`. The first one is durable, and the list is empty if `bytes` is.
    earlier: Vec<Arc<[u8]>>,
    /// The disk's contents of the sectors that a failed sync has left only in the cache. No later sync writes them.
    unwritten: Vec<(usize, Vec<u8>)>,
}

impl Disk {
    pub(crate) fn change_name(&mut self, change: NameChange) {
        change.apply(&mut self.names);
        self.unsynced_names.push(change);
    }

    pub(crate) fn sync_names(&mut self) {
        self.unsynced_names.drain(..).for_each(|change| change.apply(&mut self.durable_names));
    }

    /// Keeps any subset of the unsynced changes of names, and tears each unsynced file. Returns a description of each loss.
    pub(crate) fn lose_power(&mut self, rng: &mut Rng) -> Vec<String> {
        let mut lost = Vec::new();
        let bias = Bias::draw(rng);
        // A lost rename leaves its file the old name. If another file took that name, the first one would have neither of its names.
        let mut taken: Vec<Arc<str>> = Vec::new();
        for change in self.unsynced_names.drain(..) {
            let is_kept = bias.pick(rng, 1) == 1 && change.to.as_ref().is_none_or(|to| !taken.contains(to));
            match (is_kept, &change.from, &change.to) {
                (true, ..) => change.apply(&mut self.durable_names),
                (_, Some(from), Some(to)) => {
                    taken.push(from.clone());
                    lost.push(format!("the rename of {from} to {to}"));
                }
                (_, Some(from), _) => lost.push(format!("the removal of {from}")),
                (_, _, to) => lost.extend(to.iter().map(|to| format!("the creation of {to}"))),
            }
        }
        self.names.clone_from(&self.durable_names);
        for (name, &file) in &self.names {
            let Content { earlier, unwritten, .. } = &*self.files[file];
            let is_durable = earlier.is_empty() && unwritten.is_empty();
            if !is_durable && Arc::make_mut(&mut self.files[file]).tear(rng) {
                lost.push(format!("unsynced bytes of {name}"));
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

impl Content {
    /// Returns the bytes for a change, and remembers their present version.
    pub(crate) fn change(&mut self) -> &mut Vec<u8> {
        self.earlier.push(self.bytes.as_slice().into());
        &mut self.bytes
    }

    pub(crate) fn sync(&mut self) {
        self.earlier.clear();
    }

    /// Makes the sectors of this range dirty, so that the next sync writes them.
    pub(crate) fn dirty(&mut self, range: Range<usize>) {
        self.unwritten.retain(|(at, _)| at + SECTOR <= range.start || *at >= range.end);
    }

    /// Loses unsynced sectors. In half of the cases reads go on showing them, as Linux's do (Rebello et al. 2020).
    pub(crate) fn fail_sync(&mut self, rng: &mut Rng) {
        let cached = self.bytes.clone();
        if rng.below(2) == 0 && self.tear(rng) {
            let mut disk = std::mem::replace(&mut self.bytes, cached);
            disk.resize(self.bytes.len(), 0);
            let sectors = (0..).step_by(SECTOR).zip(disk.chunks(SECTOR).zip(self.bytes.chunks(SECTOR)));
            let lost = sectors.filter(|(_, (disk, cached))| disk != cached);
            self.unwritten = lost.map(|(at, (disk, _))| (at, disk.to_vec())).collect();
        } else {
            self.tear(rng);
        }
    }

    /// Gives the length and each sector any value that it has had since the last sync. Returns whether that has lost anything.
    fn tear(&mut self, rng: &mut Rng) -> bool {
        let version = |index: usize| self.earlier.get(index).map_or(&self.bytes[..], |bytes| bytes);
        let (newest, bias) = (self.earlier.len(), Bias::draw(rng));
        let mut torn = vec![0; version(bias.pick(rng, newest)).len()];
        for (index, sector) in torn.chunks_mut(SECTOR).enumerate() {
            let source = version(bias.pick(rng, newest)).get(index * SECTOR..).unwrap_or_default();
            let length = source.len().min(sector.len());
            sector[..length].copy_from_slice(&source[..length]);
        }
        for (at, sector) in &self.unwritten {
            torn.iter_mut().skip(*at).zip(sector).for_each(|(byte, on_disk)| *byte = *on_disk);
        }
        let has_lost = torn != self.bytes;
        *self = Content { bytes: torn, ..Content::default() };
        has_lost
    }
}

/// Independent draws would almost never keep or lose all sectors of a file, and many bugs need just that.
#[derive(Clone, Copy)]
enum Bias {
    Oldest,
    Newest,
    MostlyNewest,
    Any,
}

impl Bias {
    fn draw(rng: &mut Rng) -> Bias {
        [Bias::Oldest, Bias::Newest, Bias::MostlyNewest, Bias::Any][rng.below(4)]
    }

    fn pick(self, rng: &mut Rng, newest: usize) -> usize {
        match self {
            Bias::Oldest => 0,
            Bias::Newest => newest,
            Bias::MostlyNewest if rng.below(2) == 0 => newest,
            Bias::MostlyNewest | Bias::Any => rng.below(newest + 1),
        }
    }
}
