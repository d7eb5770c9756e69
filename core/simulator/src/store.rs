//! A simulated disk that holds bytes. Only runs with faults that damage bytes have one.
//!
//! The bytes are one segment of the log that real nodes write, and [`synod_runtime_log::segment`] frames,
//! marks and recovers them. This module is the disk below that code: records stay in its cache until an
//! fsync, and a crash during an fsync leaves a prefix of the writes, the last of which may be torn.
//!
//! A boot does not decode again what an earlier boot has decoded, unless a write or a fault has changed a
//! byte of those frames since. Then it reads everything from the first frame on. So each frame is decoded at
//! the first boot after it was written, and whenever something may have happened to it. The marks are read at
//! each boot. The tests compare this with reading everything each time.
//!
//! A frame is one record with its number and checksum. The two sectors before the first frame each hold a
//! mark: the number of records that were fsynced, by which recovery tells a torn tail from lost data.
use std::collections::VecDeque;

use serde::de::DeserializeOwned;
use synod_protocol::NodeId;
use synod_runtime_log::{
    codec,
    frame::{self, Mark},
    segment::{self, HEADER_BYTES, Position, SECTOR},
};

use crate::draw::{Draws, Probability, Site};

mod device;

use device::Device;

#[derive(Clone, Debug)]
pub(crate) struct ByteStore {
    seed: u64,
    node: u64,
    /// How many faults and crashes have made draws.
    faults_drawn: u64,
    /// How often a crash that loses a record leaves a part of it.
    tear_probability: Probability,
    device: Device,
    /// The end of the frames on the disk.
    end: usize,
    /// How many frames are on the disk.
    records: u64,
    /// Frames that wait for an fsync, and the end of each.
    cache: Vec<u8>,
    cached_frame_ends: VecDeque<usize>,
    /// The next fsync writes one sector to a wrong place.
    misdirects: bool,
    /// What the last boot has decoded.
    read: Option<DecodedPrefix>,
}

/// The frames that a boot has decoded. They are unchanged as long as `Device::is_untouched` holds.
#[derive(Clone, Copy, Debug)]
struct DecodedPrefix {
    end: Position,
    verify_checksums: bool,
}

/// The result of reading a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Recovered<R> {
    /// How many records an earlier boot has decoded, which are not repeated here. `records` follow them.
    pub(crate) already_decoded: u64,
    pub(crate) records: Vec<R>,
    /// Behind the records, a part of another one was cut off.
    pub(crate) was_torn: bool,
}

/// A description of the durable records that are missing.
pub(crate) type Damage = String;

/// Why a disk cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    Damaged(Damage),
    /// A record has a valid checksum but does not decode, so the bug is in its type, and not in the disk.
    Undecodable(String),
}

impl ByteStore {
    pub(crate) fn new(seed: u64, node: NodeId, torn: f64) -> ByteStore {
        ByteStore {
            seed,
            node: node.0.into(),
            faults_drawn: 0,
            tear_probability: Probability::new(torn),
            device: Device::default(),
            end: HEADER_BYTES,
            records: 0,
            cache: Vec::new(),
            cached_frame_ends: VecDeque::new(),
            misdirects: false,
            read: None,
        }
    }

    fn draws(&mut self) -> Draws {
        self.faults_drawn += 1;
        Draws::new(self.seed, Site::Store, self.node, self.faults_drawn)
    }

    /// Writes a record of a built-in algorithm to the cache.
    pub(crate) fn write(&mut self, record: &impl serde::Serialize) {
        self.append(&mut |bytes| codec::write_compact(bytes, record));
    }

    /// Writes a record that may have a user's values, and fails if a real node could not.
    pub(crate) fn write_checked(&mut self, record: &impl codec::Exact) -> Result<(), String> {
        let mut result = Ok(());
        self.append(&mut |bytes| result = codec::write_simulated(bytes, record));
        result
    }

    fn append(&mut self, encode: &mut dyn FnMut(&mut Vec<u8>)) {
        let number = self.records + self.cached_frame_ends.len() as u64;
        frame::append(&mut self.cache, number, encode);
        self.cached_frame_ends.push_back(self.cache.len());
    }

    /// Writes the records up to this number to the disk, and then the marks.
    pub(crate) fn sync(&mut self, records: u64) {
        self.write_frames(records);
        segment::mark(&mut self.device, self.records).expect("simulated writes cannot fail");
    }

    fn write_frames(&mut self, records: u64) {
        let count = (records.saturating_sub(self.records) as usize).min(self.cached_frame_ends.len());
        let Some(length) = self.cached_frame_ends.drain(..count).next_back() else { return };

        if std::mem::take(&mut self.misdirects) {
            let mut draws = self.draws();
            let first = self.end / SECTOR;
            let end = (self.end + length).div_ceil(SECTOR);
            let intended_sector = first + draws.below((end - first) as u64) as usize;
            // It overwrites any other sector of the log, or the free one behind it.
            let others = end.max(self.device.sectors()) - HEADER_BYTES / SECTOR;
            let victim = HEADER_BYTES / SECTOR + draws.below(others as u64) as usize;
            // Skip the intended sector, so that each other one is equally likely.
            let victim = if victim >= intended_sector { victim + 1 } else { victim };
            self.device.write_misdirected(self.end, &self.cache[..length], intended_sector, victim);
        } else {
            self.device.write(self.end, &self.cache[..length]);
        }

        self.cache.drain(..length);
        for end in &mut self.cached_frame_ends {
            *end -= length;
        }
        self.end += length;
        self.records = records;
    }

    /// Loses the cache. The records up to this number reach the disk, and perhaps a part of the next write.
    pub(crate) fn crash(&mut self, records: u64) {
        self.misdirects = false;
        let was_writing = !self.cached_frame_ends.is_empty();
        self.write_frames(records);

        let mut draws = self.draws();
        if was_writing && self.tear_probability.hits(draws.bits()) {
            self.tear_next_write(records, &mut draws);
        }

        self.cache.clear();
        self.cached_frame_ends.clear();
    }

    /// Leaves a part of the write that a crash has interrupted, after `records` records have reached the
    /// disk.
    fn tear_next_write(&mut self, records: u64, draws: &mut Draws) {
        // The torn write is the next frame or, if all frames were written, the first mark.
        let (at, whole) = match self.cached_frame_ends.front() {
            Some(&next) => (self.end, self.cache[..next].to_vec()),
            None => (0, Mark { records }.to_bytes().to_vec()),
        };

        let cut = 1 + draws.below(whole.len() as u64 - 1) as usize;
        let mut part = whole[..cut].to_vec();
        if draws.chance(0.25) {
            // The rest of the last sector holds noise.
            let rest = SECTOR - (at + cut) % SECTOR;
            part.extend((0..rest).map(|_| draws.bits() as u8));
        }

        // The zeros or noise after the torn part may happen to equal the missing bytes. The write must
        // stay lost, so corrupt a byte then.
        let bytes_after_cut = part[cut..].iter().chain(std::iter::repeat(&0));
        if whole[cut..].iter().zip(bytes_after_cut).all(|(lost, found)| lost == found) {
            part.truncate(cut);
            part.push(!whole[cut]);
        }
        self.device.write(at, &part);
    }

    /// Reads the records that the last boot has not decoded, or all of them if those may have changed, and
    /// truncates a torn tail. If `verify_checksums` is false, any bytes that parse as a record are accepted.
    /// `known_records` is how many records the caller has from the last boot.
    ///
    /// # Errors
    /// A durable record is missing or damaged, or cannot be decoded.
    pub(crate) fn recover<R: DeserializeOwned>(
        &mut self,
        verify_checksums: bool,
        known_records: u64,
    ) -> Result<Recovered<R>, Failure> {
        // Resume after the decoded prefix only if the caller still has exactly those records, and no write or
        // fault has touched their bytes.
        let from = match self.read {
            Some(DecodedPrefix { end, verify_checksums: was_verified })
                if was_verified == verify_checksums
                    && end.records == known_records
                    && self.device.is_untouched() =>
            {
                end
            }
            _ => Position::first(0),
        };

        let mut records = Vec::new();
        let mut is_undecodable = false;
        let mut decode = |payload: &[u8]| {
            codec::read_compact(payload)
                .map(|record| records.push(record))
                .inspect_err(|_| is_undecodable = true)
        };
        let scanned = segment::recover(&mut self.device, from, verify_checksums, &mut decode);
        let segment::Scanned { end, was_torn } = match scanned {
            Ok(scanned) => scanned,
            Err(damage) if verify_checksums && is_undecodable => {
                return Err(Failure::Undecodable(damage.what));
            }
            Err(damage) => return Err(Failure::Damaged(damage.what)),
        };

        self.end = end.offset;
        self.records = end.records;
        // Track writes to these bytes, so that `is_untouched` tells the next boot whether it can skip them.
        self.device.track_writes(HEADER_BYTES..end.offset);
        self.read = Some(DecodedPrefix { end, verify_checksums });
        Ok(Recovered { already_decoded: from.records, records, was_torn })
    }
}

/// Faults. Each hits a sector that holds something.
impl ByteStore {
    pub(crate) fn flip_bit(&mut self, draws: &mut Draws) {
        let Some(sector) = self.any_sector(draws) else { return };
        // Choose a bit among the bytes that hold data: a mark in a header sector, or else frames.
        let used = (self.end - sector * SECTOR).min(SECTOR);
        let used = if sector < HEADER_BYTES / SECTOR { Mark::LENGTH } else { used };
        self.device.flip(sector * SECTOR * 8 + draws.below(used as u64 * 8) as usize);
    }

    pub(crate) fn lose_sector(&mut self, draws: &mut Draws) {
        let Some(sector) = self.any_sector(draws) else { return };
        self.device.make_unreadable(sector);
    }

    pub(crate) fn misdirect_next_write(&mut self) {
        self.misdirects = true;
    }

    /// Returns whether the disk holds records, and only synced ones. Unsynced records that survived a crash
    /// must stay intact until the next boot, because the trace already says how many survived.
    pub(crate) fn can_be_damaged(&self) -> bool {
        self.end > HEADER_BYTES
            && segment::marked_records(&self.device)
                .is_ok_and(|marked_records| marked_records == self.records)
    }

    /// Picks a sector to damage. Sector 0 with the first mark is spared, so that these faults never destroy
    /// both marks.
    fn any_sector(&self, draws: &mut Draws) -> Option<usize> {
        let sectors = self.end.div_ceil(SECTOR);
        self.can_be_damaged().then(|| 1 + draws.below(sectors as u64 - 1) as usize)
    }
}

#[cfg(test)]
mod tests;
