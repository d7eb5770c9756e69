//! The bytes of one file, and the states in which a power failure can leave them.
use std::{ops::Range, sync::Arc};

use synod_runtime_log::segment::SECTOR;

use crate::Rng;

/// Version `n` of a file has its first `n` unsynced changes, so version 0 is durable.
#[derive(Clone, Debug, Default)]
pub(crate) struct Content {
    pub(crate) bytes: Vec<u8>,
    pub(crate) changes: Vec<Change>,
    /// The disk's contents of the sectors that a failed sync has left only in the cache. No later sync writes
    /// them.
    pub(crate) unwritten: Vec<(usize, Vec<u8>)>,
}

/// A write or a truncation, with what it takes to undo it.
#[derive(Clone, Debug)]
pub(crate) struct Change {
    is_cut: bool,
    range: Range<usize>,
    /// These are fewer than the range has if the change has appended to the file.
    old_bytes: Arc<[u8]>,
    old_length: usize,
}

/// The version of the length, and of each sector.
pub(crate) type Versions = (usize, Vec<usize>);

impl Change {
    pub(crate) fn sectors(&self) -> Range<usize> {
        if self.range.is_empty() { 0..0 } else { self.range.start / SECTOR..self.range.end.div_ceil(SECTOR) }
    }
}

impl Content {
    pub(crate) fn write(&mut self, at: usize, new: &[u8]) {
        let end = at + new.len();
        self.change(false, at..end, at..end);
        self.bytes.resize(self.bytes.len().max(end), 0);
        self.bytes[at..end].copy_from_slice(new);
    }

    pub(crate) fn cut(&mut self, at: usize) {
        self.change(true, at..self.bytes.len(), at.next_multiple_of(SECTOR)..usize::MAX);
        self.bytes.resize(at, 0);
    }

    /// Remembers the present bytes of `range`. The next sync writes the sectors of `dirty`, also if an
    /// earlier sync has dropped them.
    fn change(&mut self, is_cut: bool, range: Range<usize>, dirty: Range<usize>) {
        self.unwritten.retain(|(at, _)| at + SECTOR <= dirty.start || *at >= dirty.end);
        let old_length = self.bytes.len();
        let old_bytes = self.bytes.get(range.start..range.end.min(old_length)).unwrap_or_default().into();
        self.changes.push(Change { is_cut, range, old_bytes, old_length });
    }

    /// Loses unsynced sectors. In half of the cases reads go on showing them, as Linux's do (Rebello et al.
    /// 2020).
    pub(crate) fn fail_sync(&mut self, rng: &mut Rng) {
        let is_cached = rng.below(2) == 0;
        let cached = self.tear(self.draw(rng), None);
        if is_cached {
            let mut disk = std::mem::replace(&mut self.bytes, cached);
            disk.resize(self.bytes.len(), 0);
            let sectors = (0..).step_by(SECTOR).zip(disk.chunks(SECTOR).zip(self.bytes.chunks(SECTOR)));
            let lost = sectors.filter(|(_, (disk, cached))| disk != cached);
            self.unwritten = lost.map(|(at, (disk, _))| (at, disk.to_vec())).collect();
        }
    }

    /// Gives the length and each sector a random version.
    pub(crate) fn draw(&self, rng: &mut Rng) -> Versions {
        let newest = self.changes.len();
        // One bias for the whole file sets how likely `pick` is to choose old or new versions.
        let bias = rng.bias();
        self.versions(bias.pick(rng, newest), |_| bias.pick(rng, newest))
    }

    /// Returns the versions in which only the change at `index` is lost. A later change of the same sector
    /// carries the bytes of the lost change with it. A lost append leaves the file its new length.
    pub(crate) fn all_but(&self, index: usize) -> Versions {
        let newest = self.changes.len();
        // Losing a truncation restores the old length, unless a later change has set another length.
        let is_undone = self.changes[index].is_cut && self.length(index + 1) == self.bytes.len();
        let last = |sector| self.changes.iter().rposition(|change| change.sectors().contains(&sector));
        let version = |sector| if last(sector) == Some(index) { index } else { newest };
        self.versions(if is_undone { index } else { newest }, version)
    }

    /// Returns the versions in which only the length and the sectors of the change at `index` survive.
    pub(crate) fn only(&self, index: usize) -> Versions {
        let sectors = self.changes[index].sectors();
        self.versions(index + 1, |sector| if sectors.contains(&sector) { index + 1 } else { 0 })
    }

    pub(crate) fn versions(&self, length: usize, of_sector: impl FnMut(usize) -> usize) -> Versions {
        (length, (0..self.length(length).div_ceil(SECTOR)).map(of_sector).collect())
    }

    fn length(&self, version: usize) -> usize {
        self.changes.get(version).map_or(self.bytes.len(), |next| next.old_length)
    }

    /// Makes these versions durable, and returns the bytes that were cached. A lost append leaves zeros, or
    /// else `garbage`.
    pub(crate) fn tear(&mut self, (length, versions): Versions, mut garbage: Option<&mut Rng>) -> Vec<u8> {
        let mut torn = self.bytes.clone();
        torn.resize(self.length(length), 0);
        for (index, change @ Change { range, old_bytes, .. }) in self.changes.iter().enumerate().rev() {
            for sector in change.sectors().filter(|&it| versions.get(it).is_some_and(|&kept| kept <= index)) {
                let end = range.end.min((sector + 1) * SECTOR).min(torn.len());
                let start = range.start.max(sector * SECTOR).min(end);
                let old = old_bytes.get(start.saturating_sub(range.start)..).unwrap_or_default();
                let (replaced, appended) = torn[start..end].split_at_mut(old.len().min(end - start));
                replaced.copy_from_slice(&old[..replaced.len()]);
                match &mut garbage {
                    Some(rng) => appended.fill_with(|| rng.next_u64() as u8),
                    None => appended.fill(0),
                }
            }
        }
        for (at, sector) in &self.unwritten {
            torn.iter_mut().skip(*at).zip(sector).for_each(|(byte, on_disk)| *byte = *on_disk);
        }
        std::mem::replace(self, Content { bytes: torn, ..Content::default() }).bytes
    }

    /// Lists the sectors that differ from the cached ones as ranges of offsets, and the length if that
    /// differs.
    pub(crate) fn differences(&self, cached: &[u8]) -> Vec<String> {
        let shared = self.bytes.len().min(cached.len());
        let mut ranges: Vec<Range<usize>> = Vec::new();
        let sectors = (0..shared).step_by(SECTOR).map(|at| at..shared.min(at + SECTOR));
        for lost in sectors.filter(|it| self.bytes[it.clone()] != cached[it.clone()]) {
            match ranges.last_mut() {
                Some(last) if last.end == lost.start => last.end = lost.end,
                _ => ranges.push(lost),
            }
        }
        let mut words = Vec::from_iter(ranges.iter().take(8).map(|range| format!("{range:?}")));
        words.extend((ranges.len() > 8).then(|| format!("{} more ranges", ranges.len() - 8)));
        let length = self.bytes.len();
        let full = cached.len();
        words.extend((length != full).then(|| format!("length {length} instead of {full}")));
        words
    }
}
