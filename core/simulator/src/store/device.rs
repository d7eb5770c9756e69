//! The sectors of a simulated disk, and the faults that hit them.
use std::{borrow::Cow, io, ops::Range};

use synod_runtime_log::{File, segment::SECTOR};

use crate::sorted_map::SortedMap;

/// The bytes of a disk. There are as many as were written so far, and those between that were never written
/// are zeros.
#[derive(Clone, Debug, Default)]
pub(crate) struct Device {
    bytes: Vec<u8>,
    /// Sectors that fail when they are read.
    unreadable: SortedMap<usize, ()>,
    /// The bytes that the last boot read.
    tracked: Range<usize>,
    /// Whether any of them was written since. If none was, the next boot need not read them again.
    was_touched: bool,
}

/// A sector that cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Unreadable(pub(crate) usize);

impl Device {
    /// Returns how many sectors were ever written.
    pub(crate) fn sectors(&self) -> usize {
        self.bytes.len() / SECTOR
    }

    /// # Errors
    /// The first sector among them that cannot be read.
    pub(crate) fn read(&self, from: usize, to: usize) -> Result<&[u8], Unreadable> {
        let first = from / SECTOR;
        let last = to.max(from).div_ceil(SECTOR);
        match self.unreadable.iter().find(|(sector, ())| (first..last).contains(sector)) {
            Some(&(sector, ())) => Err(Unreadable(sector)),
            None => Ok(&self.bytes[from.min(self.bytes.len())..to.min(self.bytes.len())]),
        }
    }

    /// Records from now on whether a byte of this range is written.
    pub(crate) fn track_writes(&mut self, range: Range<usize>) {
        self.tracked = range;
        self.was_touched = false;
    }

    /// Returns whether no byte of the range was written since [`track_writes`](Device::track_writes).
    pub(crate) fn is_untouched(&self) -> bool {
        !self.was_touched
    }

    fn touch(&mut self, range: Range<usize>) {
        self.was_touched |= range.start < self.tracked.end && self.tracked.start < range.end;
    }

    pub(crate) fn write(&mut self, at: usize, bytes: &[u8]) {
        self.touch(at..at + bytes.len());
        self.grow_to(at + bytes.len());
        self.bytes[at..at + bytes.len()].copy_from_slice(bytes);
    }

    /// Writes as [`write`](Device::write) does, except for one sector: `intended_sector` is written over
    /// `victim`, and keeps its old content.
    pub(crate) fn write_misdirected(
        &mut self,
        at: usize,
        bytes: &[u8],
        intended_sector: usize,
        victim: usize,
    ) {
        self.grow_to(at + bytes.len());
        let sector = intended_sector * SECTOR..(intended_sector + 1) * SECTOR;
        let before = self.bytes[sector.clone()].to_vec();
        self.write(at, bytes);
        let stray = self.bytes[sector.clone()].to_vec();
        self.touch(sector.clone());
        self.bytes[sector].copy_from_slice(&before);
        self.write(victim * SECTOR, &stray);
    }

    pub(crate) fn flip(&mut self, bit: usize) {
        self.touch(bit / 8..bit / 8 + 1);
        if let Some(byte) = self.bytes.get_mut(bit / 8) {
            *byte ^= 1 << (bit % 8);
        }
    }

    pub(crate) fn make_unreadable(&mut self, sector: usize) {
        self.touch(sector * SECTOR..(sector + 1) * SECTOR);
        self.unreadable.insert(sector, ());
    }

    fn grow_to(&mut self, end: usize) {
        let end = end.next_multiple_of(SECTOR);
        if self.bytes.len() < end {
            self.bytes.resize(end, 0);
        }
    }
}

/// A write to the device is durable at once. The cache that a crash loses belongs to `ByteStore`.
impl File for Device {
    fn read(&self, range: Range<usize>) -> io::Result<Cow<'_, [u8]>> {
        let bytes = Device::read(self, range.start, range.end.min(self.bytes.len()));
        let unreadable = |Unreadable(sector)| io::Error::other(format!("sector {sector} cannot be read"));
        bytes.map(Cow::Borrowed).map_err(unreadable)
    }

    fn write(&mut self, at: usize, bytes: &[u8]) -> io::Result<()> {
        Device::write(self, at, bytes);
        Ok(())
    }

    /// Writes zeros from there to the end.
    fn cut(&mut self, at: usize) -> io::Result<()> {
        let at = at.min(self.bytes.len());
        self.touch(at..self.bytes.len());
        self.bytes[at..].fill(0);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}
